package directory

// QueryGeneration asks what OpLicenseGenerate would come to: a refusal, the license that the same
// request has generated (Replayed), or else an empty result.
var QueryGeneration = Query[GenerateLicense, LicenseResult]{Op: 150, Since: 2}

func init() {
	answer(QueryGeneration, func(s *state, c *GenerateLicense) *LicenseResult {
		if settled, _ := s.checkGeneration(c); settled != nil {
			return settled
		}
		return &LicenseResult{}
	})
}
