package seats

import (
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
)

// appendToken appends a signed token for a lease. It is valid from when the lease was granted
// or, unless it is borrowed, last extended, until it expires or its announced grace ends.
func (c *call) appendToken(b []byte, l *license.Lease) []byte {
	s := c.service.signers.Current()
	claims := wire.AppendLeaseID(append(make([]byte, 0, 512), `{"jti":`...), l.ID)
	claims = wire.AppendMember(claims, `,"sub":`, l.User)
	claims = wire.AppendMember(claims, `,"iss":`, c.URLs.TenantURL(c.Tenant))
	from, until := l.ExpiresMillis-l.TTLMillis, l.ExpiresMillis
	if l.Borrowed() {
		claims, from = append(claims, `,"brw":true`...), l.IssuedMillis
	} else if x := l.Extra; x != nil && x.GraceMillis != 0 {
		until = min(until, x.GraceMillis)
	}
	claims = wire.AppendNumber(claims, `,"iat":`, from/1000)
	claims = wire.AppendNumber(claims, `,"exp":`, until/1000)
	claims = wire.AppendMember(claims, `,"lic":`, string(l.LicenseID))
	claims = wire.AppendMember(claims, `,"prd":`, string(l.ProductID))
	claims = wire.AppendMember(claims, `,"typ":`, string(l.Type()))
	claims = wire.AppendNumber(claims, `,"cnt":`, l.Count)
	claims = wire.AppendMember(claims, `,"fpr":`, l.Fingerprint)
	claims = append(claims, '}')

	return s.Sign(b, s.Header, claims)
}
