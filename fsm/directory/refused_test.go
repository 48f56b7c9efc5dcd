package directory

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestRegistrationIsKept checks that a registration has all that was sent, and which ones are refused.
func TestRegistrationIsKept(t *testing.T) {
	s := newState(discard{})
	s.cluster = twoRegions()
	s.advance(5000)
	tenant := *sampleRegister()
	require.Equal(t, Registration{
		Intent: [16]byte{1}, ID: "mercedes", Company: "Mercedes-Benz AG", Domain: "mercedes.com", Region: "eu", Plan: "enterprise", EmailHash: [32]byte{2},
		Group: 1, Status: RegistrationPending, CreatedMillis: 5000, ExpiresMillis: 5000 + RegistrationLifeMillis,
	}, s.register(&tenant).Registration)

	tenant.ID, tenant.Domain = "bmw", "bmw.com"
	vendor := tenant
	vendor.ID, vendor.Plan, vendor.Prefix = "@vector", "", "vector"
	for name, change := range map[string]func(tenant, vendor *Register){
		"no plan":            func(r, _ *Register) { r.Plan = "" },
		"a tenant's prefix":  func(r, _ *Register) { r.Prefix = "bmw" },
		"a vendor's plan":    func(_, r *Register) { r.Plan = "free" },
		"no prefix":          func(_, r *Register) { r.Prefix = "" },
		"no tenant id":       func(r, _ *Register) { r.ID = "b_w" },
		"no vendor id":       func(_, r *Register) { r.ID = "@v_r" },
		"no company":         func(r, _ *Register) { r.Company = "" },
		"a long company":     func(r, _ *Register) { r.Company = strings.Repeat("c", core.MaxNameLength+1) },
		"no domain":          func(_, r *Register) { r.Domain = "" },
		"a long domain":      func(r, _ *Register) { r.Domain = strings.Repeat("d", 254) },
		"a reserved look":    func(r, _ *Register) { r.ID = "adrnin" },
		"a reserved account": func(_, r *Register) { r.ID = "@admin" },
	} {
		one, other := tenant, vendor
		change(&one, &other)
		codes := []core.Code{s.refused(&one), s.refused(&other)}
		require.ElementsMatch(t, []core.Code{core.InvalidField, core.OK}, codes, name)
	}
	tenant.Company, tenant.Domain = strings.Repeat("c", core.MaxNameLength), strings.Repeat("d", 253)
	require.Equal(t, core.OK, s.refused(&tenant))
}

// refused returns the code with which a registration would be refused.
func (s *state) refused(c *Register) core.Code {
	if r := s.refuseRegistration(c); r != nil {
		return r.Code
	}
	return core.OK
}

// TestTextsAreBounded checks that each text may be as long as its limit, in characters or bytes, and
// no longer.
func TestTextsAreBounded(t *testing.T) {
	s := newState(discard{})
	peopled(s)
	set := func(member VendorMember, settings VendorSettings, name string) core.Code {
		return s.setVendor(&SetVendor{ID: "vector-de", Set: member, Name: name, Settings: settings}).Code
	}
	require.Equal(t, core.OK, set(VendorName, VendorSettings{}, "Vector")) // no settings without a name
	for what, c := range map[string]struct {
		most int
		code func(text string) core.Code
	}{
		"company": {core.MaxNameLength, func(text string) core.Code {
			return s.createTenant(&CreateTenant{ID: "bmw", Company: text, Region: "eu", Plan: "free"}).Code
		}},
		"vendor": {core.MaxNameLength, func(text string) core.Code {
			return s.putVendor(&PutVendor{ID: "other", Name: text, LicensePrefix: "other", Region: "eu"}).Code
		}},
		"product": {core.MaxNameLength, func(text string) core.Code {
			c := sampleGenerate()
			c.OpportunityID, c.ProductID, c.ProductName = "SF-2", "a", text
			return s.generateLicense(c).Code
		}},
		"customer": {core.MaxNameLength, func(text string) core.Code {
			c := sampleGenerate()
			c.OpportunityID, c.ProductID, c.Company = "SF-3", "b", text
			return s.generateLicense(c).Code
		}},
		"vendor's new name": {core.MaxNameLength, func(text string) core.Code { return set(VendorName, VendorSettings{}, text) }},
		"brand":             {core.MaxNameLength, func(text string) core.Code { return set(VendorBrandName, VendorSettings{BrandName: text}, "") }},
		"color": {core.MaxIDLength / 2, func(text string) core.Code {
			return set(VendorBrandColor, VendorSettings{BrandColor: text}, "")
		}},
		"logo": {core.MaxURLLength / 2, func(text string) core.Code { return set(VendorBrandLogo, VendorSettings{BrandLogo: text}, "") }},
		"host": {maxDomainLength / 2, func(text string) core.Code { return set(VendorHost, VendorSettings{Host: text}, "") }},
		"intent": {core.MaxIdempotencyKeyLength / 2, func(text string) core.Code {
			return s.reserveLicenses(&ReserveLicenses{Intent: text, VendorID: "vector-de", TenantID: "mercedes", Year: 2025, Count: 1}).Code
		}},
	} {
		require.Equal(t, core.InvalidField, c.code(strings.Repeat("ü", c.most+1)), what)
		require.Equal(t, core.OK, c.code(strings.Repeat("ü", c.most)), what)
	}
}

// TestLongTextIsNamed in its refusal.
func TestLongTextIsNamed(t *testing.T) {
	s, _ := provisioned()
	long := strings.Repeat("x", 301)
	for member, refusal := range map[string]string{
		"company":       outcome(s.createTenant(&CreateTenant{ID: "bmw", Company: long})),
		"name":          outcome(s.putVendor(&PutVendor{ID: "other", Name: long, LicensePrefix: "other"})),
		"display_name":  outcome(s.setVendor(&SetVendor{ID: "vector-de", Set: VendorName, Name: long})),
		"branding":      outcome(s.setVendor(&SetVendor{ID: "vector-de", Set: VendorName | VendorBrandName, Name: "V", Settings: VendorSettings{BrandName: long}})),
		"product/name":  outcome(s.generated(func(c *GenerateLicense) { c.ProductName = long })),
		"customer/name": outcome(s.generated(func(c *GenerateLicense) { c.Company = long })),
		"intent":        outcome(s.reserveLicenses(&ReserveLicenses{Intent: long})),
	} {
		require.Equal(t, "invalid_field "+core.WhyTooLong.In(member), refusal)
	}
}

// TestPricesAndTokensAreBounded checks limits on what a license, a token and the cluster keep.
func TestPricesAndTokensAreBounded(t *testing.T) {
	s := newState(discard{})
	peopled(s)
	l := s.licenses.order[0]
	s.advance(l.Terms.StartMillis + 5000)
	amend := &AmendLicense{VendorID: l.VendorID, ID: l.ID, Fields: license.AmendTotal, Terms: l.Terms}
	amend.Terms.Total--
	full := make([]Price, maxPrices)
	for i := range full {
		full[i].FromMillis = l.Terms.StartMillis + int64(i)
	}
	l.Prices = full
	require.Equal(t, "overloaded "+core.WhyAmendedTooOften.Text(), outcome(s.amendLicense(amend)))
	l.Prices = full[:maxPrices-1]
	require.Equal(t, core.OK, s.amendLicense(amend).Code)

	for people, most := range map[string]int{"": core.MaxSessions, "group": core.MaxOpenIDSessions} {
		token := &AdminToken{People: []byte(people)}
		for n := range most + 1 {
			require.Len(t, token.Sessions, n)
			token.openSession(&AdminSession{TokenHash: [32]byte{byte(n), byte(n >> 8)}, SeenMillis: 1, ExpiresMillis: 100}, 1)
			if n == most {
				break
			}
		}
		require.Len(t, token.Sessions, most)
		require.Nil(t, token.Session([32]byte{}), "the oldest makes room")
	}

	create := func(n int) core.Code {
		return s.tokens.create(&CreateToken{Name: fmt.Sprint("t", n), TokenHash: [32]byte{1, byte(n), byte(n >> 8)}, AtMillis: 1}).Code
	}
	for n := range core.MaxAdminTokens {
		require.Equal(t, core.OK, create(n))
	}
	require.Equal(t, core.PlanLimitExceeded, create(core.MaxAdminTokens))
	s.tokens.revoke(&RevokeToken{Name: "t0"})
	require.Empty(t, outcome(s.tokens.create(&CreateToken{Name: "t0", TokenHash: [32]byte{2}})), "it takes the place of a revoked one")
}

// TestEndingsInParts checks that a vendor's many licenses are ended some at a time.
func TestEndingsInParts(t *testing.T) {
	s := newState(discard{})
	peopled(s)
	many := &EnterLicenses{TenantID: "mercedes"}
	for i := range MaxEndings {
		id := fmt.Sprintf("lic-vector-mercedes-2026-%04d", i)
		many.Licenses = append(many.Licenses, license.License{ID: core.LicenseID(id), VendorID: "vector-de", ProductID: core.ProductID(id)})
	}
	s.enterLicenses(many)
	block := &BlockVendor{TenantID: "mercedes", VendorID: "vector-de", Blocked: true, EndLicenses: true}
	require.Equal(t, "overloaded "+core.WhyLicensesEnd.Text(), outcome(s.blockVendor(block)), "one is left")
	require.Equal(t, core.OK, s.blockVendor(block).Code)
	require.False(t, slices.ContainsFunc(s.licenses.order, func(l *License) bool { return !l.over() }))
}

// TestLongListsEndEarly checks that a page of a filtered list looks at so many records only.
func TestLongListsEndEarly(t *testing.T) {
	s := newState(discard{})
	peopled(s)
	many := &EnterLicenses{TenantID: "mercedes"}
	for i := range maxScanned {
		many.Licenses = append(many.Licenses, license.License{ID: core.LicenseID(fmt.Sprintf("lic-%05d", i)), VendorID: "vector-de"})
	}
	s.enterLicenses(many)
	q := &ListLicenses{VendorID: "vector-de", ProductID: "davinci"}
	page := s.licensePage(q)
	require.Empty(t, page.Items)
	require.Equal(t, "lic-09999", page.Next)
	q.Cursor = page.Next
	page = s.licensePage(q)
	require.Len(t, page.Items, 1)
	require.Empty(t, page.Next)
}

// TestEnteredOfARemovedTenant checks that its licenses are over, and that those of a tenant that has
// been removed meanwhile are left out.
func TestEnteredOfARemovedTenant(t *testing.T) {
	s := newState(discard{})
	peopled(s)
	for _, c := range []EnterLicenses{
		{TenantID: "gone", Licenses: []license.License{{ID: "lic-a"}}},
		{TenantID: "mercedes", RemovedMillis: 7, Licenses: []license.License{{ID: "lic-b"}}},
		{TenantID: "gone", RemovedMillis: 7, Licenses: []license.License{{ID: "lic-c"}}},
	} {
		require.Equal(t, core.OK, s.enterLicenses(&c).Code)
	}
	require.Nil(t, s.licenses.byID["lic-a"])
	require.Nil(t, s.licenses.byID["lic-b"])
	require.Equal(t, core.LicenseRevoked, s.licenses.byID["lic-c"].Status)
	require.EqualValues(t, 7, s.licenses.byID["lic-c"].RevokedMillis)
}

func TestVendorIsKnownByItsDomain(t *testing.T) {
	for want, r := range map[string]LicenseResult{
		"Vector": {VendorName: "Vector"}, "vector.com": {VendorName: "vector.com", VendorDomain: "vector.com"}, "Vector (vector.com)": {VendorName: "Vector", VendorDomain: "vector.com"},
	} {
		require.Equal(t, want, r.Vendor())
	}
}

// TestSharesOfPastMonths checks that a new rate counts from the month in which it was set.
func TestSharesOfPastMonths(t *testing.T) {
	s := newState(discard{})
	peopled(s)
	at := func(day string, rate int64) (v Vendor) {
		s.advance(dayMillisOf(day))
		r := s.setVendorShare(&SetVendorShare{ID: "vector-de", Rate: rate})
		require.Equal(t, core.OK, r.Code, r.Detail)
		return r.Vendor
	}
	at("2025-02-10", 300)
	at("2025-02-20", core.MinShareRate)
	v := at("2025-04-10", core.MaxShareRate)
	for day, want := range map[string]int64{"2025-01-31": 0, "2025-02-01": core.MinShareRate, "2025-03-31": core.MinShareRate, "2025-04-01": core.MaxShareRate} {
		require.Equal(t, want, v.ShareAt(dayMillisOf(day)), day)
	}
	for _, rate := range []int64{core.MinShareRate - 1, core.MaxShareRate + 1} {
		require.Equal(t, core.InvalidField, s.setVendorShare(&SetVendorShare{ID: "vector-de", Rate: rate}).Code)
	}
}

// TestValuesAtTheirLimits are accepted, and those just beyond are not.
func TestValuesAtTheirLimits(t *testing.T) {
	s, _ := provisioned()
	text, intents := func(n int) string { return strings.Repeat("x", n) }, 0
	reserve := func(length int, year, count int64) core.Code {
		intents++
		return s.reserveLicenses(&ReserveLicenses{Intent: fmt.Sprintf("%0*d", length, intents), VendorID: "vector-de", TenantID: "mercedes", Year: year, Count: count}).Code
	}
	file := func(name, content int, millis int64) core.Code {
		return s.certFiles.put(&PutCertFile{Name: text(name), Content: make([]byte, content), ForMillis: millis}).Code
	}
	host := func(length int) core.Code {
		return s.setVendor(&SetVendor{ID: "vector-de", Set: VendorName | VendorHost, Name: "V", Settings: VendorSettings{Host: text(length)}}).Code
	}
	found := func(ids ...uint32) core.Code {
		birth := &Init{ClusterID: "c"}
		for _, id := range ids {
			birth.Groups = append(birth.Groups, Group{ID: id})
		}
		return newState(discard{}).initCluster(birth).Code
	}
	for i, c := range [][2]core.Code{
		{reserve(255, 2025, 1), reserve(256, 2025, 1)},
		{reserve(1, 1970, 1), reserve(1, 1969, 1)},
		{reserve(1, 9999, 1), reserve(1, 10_000, 1)},
		{reserve(1, 2025, 1_000_000), reserve(1, 2025, 1_000_001)},
		{file(1024, 1, 0), file(1025, 1, 0)},
		{file(1, 64<<10, 0), file(1, 64<<10+1, 0)},
		{file(2, 1, 1), file(3, 1, -1)},
		{host(253), host(254)},
		{found(1), found(0)},
		{found(1, 2), found(1, 1)},
	} {
		require.Equal(t, [2]core.Code{core.OK, core.InvalidField}, c, "row %d", i)
	}
}

// TestTextsInTheFirstFormat follow the first release's rules: lengths in bytes, and ids in ASCII without a slash.
func TestTextsInTheFirstFormat(t *testing.T) {
	first, latest := newState(firstFormat{}), newState(discard{})
	for name, want := range map[string][2]bool{
		strings.Repeat("x", 300): {false, false}, strings.Repeat("x", 301): {true, true}, strings.Repeat("ü", 300): {true, false},
	} {
		require.Equal(t, want, [2]bool{first.tooLong(name), latest.tooLong(name)}, name)
	}
	for id, want := range map[string][2]bool{"a~": {true, true}, "aü": {false, true}, "a/": {false, true}, "": {false, false}} {
		require.Equal(t, want, [2]bool{first.foreignID(id), latest.foreignID(id)}, id)
	}
}

func TestNothingIsPlacedBeforeTheClusterIsFounded(t *testing.T) {
	s := newState(discard{})
	require.Equal(t, core.NotFound, s.addGroup(&AddGroup{}).Code)
	require.Equal(t, core.NotFound, s.placement(nil).Code)
	require.Equal(t, core.InvalidField, s.rewrap(&Rewrap{Old: []byte("a"), New: []byte("b")}).Code)
	require.Equal(t, core.TenantNotFound, s.oneTenant(&GetTenant{ID: core.OperatorsAccount}).Code)
	s.cluster = twoRegions()
	require.Equal(t, Tenant{ID: core.OperatorsAccount, Region: "eu", Status: core.TenantActive, Group: 1, Epoch: 1},
		s.oneTenant(&GetTenant{ID: core.OperatorsAccount}).Tenant)
}
