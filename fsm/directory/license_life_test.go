package directory

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func amendment(fields license.AmendFields, change func(*license.Contract)) *AmendLicense {
	c := &AmendLicense{VendorID: "vector-de", ID: firstLicense, Fields: fields, Terms: sampleTerms()}
	change(&c.Terms)
	return c
}

// TestAnswerAboutAnEarlierRevisionLeavesAnAmendmentOpen: the group may still refuse it.
func TestAnswerAboutAnEarlierRevisionLeavesAnAmendmentOpen(t *testing.T) {
	for _, answer := range []func(*state){
		func(s *state) { s.licenseSynced(&LicenseSynced{ID: firstLicense, Revision: 2}) },
		func(s *state) { s.licenseFailed(&LicenseFailed{ID: firstLicense, Revision: 2}) },
	} {
		s, l := provisioned()
		s.setLicenseStatus(&SetLicenseStatus{VendorID: "vector-de", ID: l.ID, Status: core.LicenseSuspended})
		require.Empty(t, outcome(s.amendLicense(amendment(license.AmendTotal, func(c *license.Contract) { c.Total = 10 }))))
		answer(s)
		require.EqualValues(t, 10, l.Terms.Total)
		s.licenseFailed(&LicenseFailed{ID: l.ID, Revision: 3})
		require.Equal(t, []any{int64(20), uint64(4)}, []any{l.Terms.Total, l.Revision})
	}
}

func TestMeteringIsFixedOnceALicenseCanBeUsed(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*GenerateLicense)
		fixed  bool
	}{
		"begun":            {func(*GenerateLicense) {}, true},
		"just beginning":   {func(c *GenerateLicense) { c.Terms.StartMillis = midYear }, false},
		"only generated":   {func(c *GenerateLicense) { c.AutoProvision = false }, false},
		"without a tenant": {func(c *GenerateLicense) { c.TenantID, c.CRMAccount = "bmw", "bmw" }, false},
	} {
		s, _ := provisioned()
		l := s.generated(func(g *GenerateLicense) { g.ProductID = "cam"; c.change(g) }).License
		s.licenseSynced(&LicenseSynced{ID: l.ID, Revision: l.Revision})
		amend := amendment(license.AmendMetering, func(c *license.Contract) { c.Seats.Metering.FreeMinutes = 5 })
		amend.ID = l.ID
		want := ""
		if c.fixed {
			want = "invalid_field " + core.WhyMeteringFixed.In("entitlement/metering")
		}
		require.Equal(t, want, outcome(s.amendLicense(amend)), name)
	}
}

func TestAmendmentRepeatedOnceItsRaiseCountsChangesNothing(t *testing.T) {
	s, l := provisioned()
	raise := amendment(license.AmendCommitFee, func(c *license.Contract) { c.CommitFeeMinor++ })
	require.Empty(t, outcome(s.amendLicense(raise)))
	s.licenseSynced(&LicenseSynced{ID: l.ID, Revision: 2})
	before := *l
	s.advance(dayMillisOf("2025-07-01"))
	require.Equal(t, before, s.amendLicense(raise).License)
}

func TestOpenEndedContractsOverlapAllLaterOnes(t *testing.T) {
	s, _ := provisioned()
	from := func(start, end string) *LicenseResult {
		return s.generated(func(c *GenerateLicense) {
			c.Terms.StartMillis, c.Terms.EndMillis, c.Terms.AutoRenew = dayMillisOf(start), dayMillisOf(end), false
		})
	}
	const open = "1970-01-01"
	require.Equal(t, refuseOverlap(&License{ID: firstLicense}), from("2024-01-01", open))
	require.Empty(t, outcome(from("2026-01-01", open)))
	require.Equal(t, refuseOverlap(&License{ID: "lic-vector-mercedes-2026-001"}), from("2040-01-01", "2041-01-01"))
	require.Empty(t, outcome(from("2024-01-01", "2025-01-01")))
}

// TestOnlyWhatIsProvisionedAtOncePassesTheWaitingLicenses of a vendor that has as many as it may.
func TestOnlyWhatIsProvisionedAtOncePassesTheWaitingLicenses(t *testing.T) {
	s, _ := provisioned()
	s.licenses.waiting["vector-de"] = core.MaxWaitingLicenses
	require.Equal(t, core.PlanLimitExceeded, s.generated(func(c *GenerateLicense) { c.ProductID, c.AutoProvision = "cam", false }).Code)
	require.Empty(t, outcome(s.generated(func(c *GenerateLicense) { c.ProductID = "cam" })))
}

// TestBothFormsOfASalesforceIDAreOneCustomer, but not for nodes of the first release.
func TestBothFormsOfASalesforceIDAreOneCustomer(t *testing.T) {
	const short, long = "001A0000006Vm9r", "001A0000006Vm9rIAC"
	for out, want := range map[sink]core.Code{discard{}: core.OK, firstFormat{}: core.InvalidField} {
		s, _ := provisioned()
		s.writeTo(out)
		l := s.generated(func(c *GenerateLicense) { c.ProductID, c.CRMAccount, c.AutoProvision = "cam", short, false }).License
		require.Equal(t, want, s.provisionLicense(&ProvisionLicense{VendorID: "vector-de", ID: l.ID, CRMAccount: long}).Code)
		require.Len(t, s.licensePage(&ListLicenses{VendorID: "vector-de", CRMAccount: long}).Items, 1)
	}
}

func TestGenerationIsTriedWithoutEffect(t *testing.T) {
	s, l := provisioned()
	before := s.hash()
	try := func(change func(*GenerateLicense)) msgp.Marshaler {
		c := sampleGenerate()
		change(c)
		answer, _, err := s.query(command(QueryGeneration.Op, c))
		require.NoError(t, err)
		return answer
	}
	require.Equal(t, &LicenseResult{License: *l, Replayed: true, Untold: true}, try(func(*GenerateLicense) {}))
	require.Equal(t, refuseOverlap(l), try(func(c *GenerateLicense) { c.OpportunityID = "other" }))
	require.Equal(t, &LicenseResult{}, try(func(c *GenerateLicense) { c.ProductID = "cam" }))
	require.Equal(t, before, s.hash())
}

// TestLicenseWaitsUntilItIsProvisionedOrOver, and counts against its vendor's limit that long.
func TestLicenseWaitsUntilItIsProvisionedOrOver(t *testing.T) {
	s, _ := provisioned()
	var ids []core.LicenseID
	for _, product := range []core.ProductID{"a", "b", "c"} {
		ids = append(ids, s.generated(func(c *GenerateLicense) { c.ProductID, c.AutoProvision = product, false }).License.ID)
	}
	require.Equal(t, 3, s.licenses.waiting["vector-de"])
	s.provisionLicense(&ProvisionLicense{VendorID: "vector-de", ID: ids[0], CRMAccount: "ACC-98765"})
	s.setLicenseStatus(&SetLicenseStatus{VendorID: "vector-de", ID: ids[1], Status: core.LicenseRevoked})
	require.Equal(t, 1, s.licenses.waiting["vector-de"])
}

// TestLicenseThatIsOnlyGeneratedHoldsItsTime, and if open-ended never expires.
func TestLicenseThatIsOnlyGeneratedHoldsItsTime(t *testing.T) {
	s, _ := provisioned()
	next := s.generated(func(c *GenerateLicense) {
		c.AutoProvision, c.Terms.StartMillis, c.Terms.EndMillis, c.Terms.AutoRenew = false, c.Terms.EndMillis, 0, false
	}).License
	require.Equal(t, refuseOverlap(&next), s.amendLicense(amendment(license.AmendEnd, func(c *license.Contract) { c.EndMillis += millisPerDay })))
	s.advance(dayMillisOf("2040-01-01"))
	s.endLicenses(&EndLicenses{Limit: 10})
	require.Equal(t, core.LicenseGenerated, s.licenses.byID[next.ID].Status)
}

func TestAmendmentOfAnotherRevisionIsRefused(t *testing.T) {
	s, _ := provisioned()
	c := amendment(license.AmendTotal, func(c *license.Contract) { c.Total = 10 })
	c.Revision = 2
	require.Equal(t, "invalid_field "+core.WhyLicenseChanged.In("license_revision"), outcome(s.amendLicense(c)))
	c.Revision = 1
	for range 2 {
		require.EqualValues(t, 2, s.amendLicense(c).License.Revision, "it can be repeated")
	}
}

// TestContractsEndInParts, by the later of the leader's clock and the machine's.
func TestContractsEndInParts(t *testing.T) {
	s := newSession(t)
	s.apply(OpInit.Op, twoRegions(), &Ack{})
	s.open("bmw")
	many := &EnterLicenses{TenantID: "bmw"}
	for i := range 2*MaxEndings + 2 {
		id := fmt.Sprint("lic-", i)
		many.Licenses = append(many.Licenses, license.License{ID: core.LicenseID(id), ProductID: core.ProductID(id), EndMillis: s.stamp})
	}
	s.apply(OpLicensesEnter.Op, many, &Ack{})
	require.Equal(t, command(OpLicensesEnd.Op, &EndLicenses{Limit: 1024}), s.m.Due(0))
	for _, c := range [][2]int{{1, 2049}, {1025, 1025}} { // the limit, and how many are left
		s.apply(OpLicensesEnd.Op, &EndLicenses{Limit: int64(c[0])}, &Ack{})
		require.Len(t, s.m.state.licenses.ending, c[1])
	}
	require.NoError(t, s.m.Close())
}

// TestSuccessorRevisesWhatGroupsKnow: neither a license that was only generated, nor a tenant that is not verified.
func TestSuccessorRevisesWhatGroupsKnow(t *testing.T) {
	s, l := provisioned()
	waits := s.licenses.byID[s.generated(func(c *GenerateLicense) { c.ProductID, c.AutoProvision = "cam", false }).License.ID]
	lags := s.licenses.byID[s.generated(func(c *GenerateLicense) { c.ProductID = "ide" }).License.ID]
	s.createTenant(&CreateTenant{ID: "audi", Region: "eu", Plan: "free"})
	s.activeTenant("bmw")
	for _, want := range []uint64{2000, 4000} {
		s.reviseAll()
		require.Equal(t, []uint64{want, 0, want}, []uint64{l.Revision, waits.Revision, lags.Revision})
		require.Equal(t, []*License{l, lags}, s.licenses.unfinished)
		require.Equal(t, []core.TenantID{"bmw", "mercedes"}, s.lives.ids)
		require.Equal(t, want, s.lives.byID["bmw"].Revision)
	}
}
