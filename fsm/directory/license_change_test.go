package directory

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// decided returns the command that makes a change to a license as it is now.
func decided(s *state, l *License, change func(*License)) *ChangeLicenses {
	next := *l
	change(&next)
	return &ChangeLicenses{Revision: readProduct(s, &GetProduct{ID: l.ID}).Revision, Changes: []Change{{License: next}}, Amends: true}
}

// waitForJuly has two of a license's five seats wait to go.
func waitForJuly(l *License) {
	was := l.Terms
	l.Before = &Amended{Revision: l.Revision + 1, Terms: was, Prices: l.Prices, Deal: new(l.Deal)}
	l.Terms.CommitQty, l.Terms.Total, l.Terms.Former.UntilMillis, l.Deal.Kept = 3, 18, dayMillisOf("2025-07-01"), &was
	l.Revision++
}

func TestDecisionNeedsTheProductAsItWasRead(t *testing.T) {
	s, l := provisioned()
	change, generation := decided(s, l, waitForJuly), sampleGenerate()
	generation.OpportunityID, generation.Terms.AddOn, generation.Decision = "SF-2", true, &Decision{Revision: change.Revision}
	require.Empty(t, outcome(s.generateLicense(generation)))
	require.True(t, changeLicenses(s, change).Stale(), "another license has come")
	require.True(t, s.generateLicense(generation).Replayed)
	generation.OpportunityID = "SF-3"
	require.True(t, s.generateLicense(generation).Stale())
	require.True(t, changeLicenses(s, decided(s, l, func(l *License) { l.TenantID = "bmw" })).Stale())
	require.EqualValues(t, 5, l.Terms.CommitQty)

	s.blockVendor(&BlockVendor{TenantID: l.TenantID, VendorID: l.VendorID, Blocked: true})
	change = decided(s, l, waitForJuly)
	require.Equal(t, core.LicenseNotActive, changeLicenses(s, change).Code)
	change.Amends = false
	require.Empty(t, outcome(changeLicenses(s, change)))
}

func TestChangeThatWaitsAppliesByItself(t *testing.T) {
	s, l := provisioned()
	require.Empty(t, outcome(changeLicenses(s, decided(s, l, waitForJuly))))
	s.licenseSynced(&LicenseSynced{ID: l.ID, Revision: l.Revision})
	require.Equal(t, core.Overloaded, s.amendLicense(&AmendLicense{VendorID: l.VendorID, ID: l.ID, Fields: license.AmendAutoRenew}).Code, "not by the rules of format 3")
	for _, c := range []struct {
		day   string
		seats int64
	}{{"2025-06-30", 5}, {"2025-07-01", 3}} {
		s.advance(dayMillisOf(c.day))
		s.endLicenses(&EndLicenses{Limit: 10})
		require.Equal(t, c.seats, l.Granted().CommitQty)
	}
	require.True(t, l.lags(), "its group is told")
}

func TestRefusedRevisionTakesTheDealBack(t *testing.T) {
	s, l := provisioned()
	was := *l
	changeLicenses(s, decided(s, l, waitForJuly))
	s.licenseFailed(&LicenseFailed{ID: l.ID, Revision: l.Revision, Code: core.PlanLimitExceeded})
	require.Equal(t, was.Terms, l.Terms)
	require.Equal(t, was.Deal, l.Deal)
}

func TestOfferIsToldAndThenDelivered(t *testing.T) {
	s, _ := provisioned()
	july := dayMillisOf("2025-07-01")
	l := s.licenses.byID[s.generated(func(c *GenerateLicense) {
		c.Terms.AddOn = true
		c.Decision = &Decision{readProduct(s, &GetProduct{ID: firstLicense}).Revision, Deal{OwnPrice: true, OfferMillis: july, AcceptedMillis: july}}
	}).License.ID]
	require.Equal(t, core.LicenseWaitingForTenant, l.Status)
	require.Equal(t, []*License{l}, s.licenses.unfinished)
	s.licenseSynced(&LicenseSynced{ID: l.ID})
	s.acceptVendor(&AcceptVendor{TenantID: l.TenantID, VendorID: l.VendorID})
	require.Empty(t, s.licenses.unfinished)

	s.advance(july)
	s.endLicenses(&EndLicenses{Limit: 10})
	require.EqualValues(t, 1, l.Revision)
	require.Equal(t, july, l.Deal.AcceptedMillis)
}

func TestEndingByTheTenantIsListedWithRefusals(t *testing.T) {
	for want, end := range []func(*story){func(y *story) { y.revoke(SetLicenseStatus{}) }, (*story).leave} {
		y := tell(t, end)
		require.Len(t, y.licensePage(&ListLicenses{VendorID: y.l.VendorID, RefusedMillis: y.l.RevokedMillis}).Items, want)
	}
}
