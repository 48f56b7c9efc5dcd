package deal

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// offer annuls the license, and stores another for its days as format 4 did: as an offer until March.
func (y *story) offer() {
	y.revoke(true)
	y.sell("01-01", 5, 2000)
	l := y.license()
	l.Status, l.Revision, l.Synced, l.ProvisionedMillis = core.LicenseWaitingForTenant, 0, 0, 0
	l.Deal.OfferMillis, l.Deal.AcceptedMillis, l.Deal.OfferTold = at("03-01"), at("03-01"), true
}

// asFormat4 leaves of the items what format 4 stored.
func (y *story) asFormat4() {
	for i := range y.license().Deal.Items {
		item := &y.license().Deal.Items[i]
		item.Fields, item.Prices, item.Before = 0, nil, license.Contract{Terms: item.Before.Terms}
	}
}

func TestStoredChangesKeepTheirDays(t *testing.T) {
	stories{
		"an offer": {func(y *story) { y.offer(); y.on("02-28") }, "01-01 5 for 2000, offer until 03-01, license?"},
		"amended":  {func(y *story) { y.offer(); y.price(5, 3000) }, "01-01 5 for 3000, offer until 03-01, license?"},
		"accepted": {func(y *story) {
			y.offer()
			y.on("02-15")
			y.accept(0)
			require.Equal(y, at("01-01"), y.license().Deal.AcceptedMillis)
		}, "01-01 5 for 2000, 02-10 0 for 0, 02-15 5 for 2000"},
		"refused": {func(y *story) {
			y.offer()
			y.refuse("license", false)
			require.True(y, y.license().Deal.Annulled)
		}, "01-01 5 for 2000"},
		"a raise for past days": {func(y *story) {
			y.price(5, 9000)
			y.license().Deal.Items, y.license().Terms.Raise.FromMillis = nil, at("01-01")
			y.end("12-01")
			y.accept(at("01-01"))
		}, "01-01 5 for 9000"},
		"seats and an end": {func(y *story) {
			y.price(50, 90000, from("03-01"))
			y.end("2029-01-01")
			y.asFormat4()
			y.refuse("seats-2027-03-01", false)
			require.Equal(y, sold+", end-2028-01-01?", y.shown())
			y.refuse("end-2028-01-01", false)
			require.Equal(y, tell(y.T).license().Terms, y.license().Terms)
		}, sold},
	}.check(t)
}

// TestPendingRaiseOfFormat3: its seats apply already and its fee waits, and so it stays.
func TestPendingRaiseOfFormat3(t *testing.T) {
	y := tell(t).yearly()
	l := y.license()
	l.Deal, l.Terms.CommitQty, l.Terms.Total, l.Terms.CommitFeeMinor = directory.Deal{}, 50, 65, 10000_00
	l.Terms.Former = license.FormerFees{UntilMillis: at("2028-01-01"), CommitFeeMinor: 1000_00, OverageFeeMinor: 500_00}
	l.SetPrice(at("02-01"), directory.Price{CommitFeeMinor: 1000_00, OverageFeeMinor: 500_00, CommitQty: 50})
	l.SetPrice(at("2028-01-01"), directory.PriceOf(&l.Terms.Terms))
	const pending = sold + ", 02-01 50 for 1000, 2028-01-01 50 for 10000"
	y.price(50, 10000)
	require.Equal(t, pending, y.shown())
	y.amend(license.AmendBorrow, func(c *license.Contract) { c.Seats.BorrowDays = 3 })
	require.Equal(t, pending, y.shown())
}

// Releases 1.0 and 1.1 stored such items while their cluster was in format 4.
func TestAmendmentWithoutItsFieldsCanBeRefused(t *testing.T) {
	y := tell(t)
	had := y.license().Terms
	y.do(y.amendment(license.AmendNamedUsers|license.AmendCommitFee, func(c *directory.AmendLicense) {
		c.Terms.Seats.NamedUsers, c.Terms.CommitFeeMinor, c.EffectiveMillis = 1, 9000_00, at("02-01")
	}))
	for i := range y.license().Deal.Items {
		item := &y.license().Deal.Items[i]
		item.Fields, item.Prices, item.FirstNotedMillis, item.Replaced = 0, nil, 0, nil
	}
	y.license().Deal.WholeMonths = false
	require.EqualValues(t, 4, fsm.Needs(y.license()))
	y.refuse("price-2027-02-01", false)
	require.Equal(t, sold, y.shown())
	require.Equal(t, had, y.license().Terms)
}

// An offer took the place of an annulled license, and so its customer pays for the days on which that one gave the seats.
func TestFirstDayThatAnOfferCharges(t *testing.T) {
	after := func(y *story, change func(old *directory.License)) {
		y.offer()
		change(y.of("lic-1"))
		y.on("02-15").accept(0)
	}
	replace := func(y *story) *story { return y.revoke(true).sell("01-01", 5, 2000) }
	stories{
		"the old license was only revoked": {func(y *story) { after(y, func(old *directory.License) { old.Deal.Annulled = false }) }, "02-15"},
		"it was never delivered":           {func(y *story) { after(y, func(old *directory.License) { old.Synced = 0 }) }, "02-15"},
		"it was refused":                   {func(y *story) { after(y, func(old *directory.License) { old.Deal.CutMillis = 1 }) }, "02-15"},
		"it was an add-on":                 {func(y *story) { after(y, func(old *directory.License) { old.Terms.AddOn = true }) }, "02-15"},
		"it had not begun":                 {func(y *story) { after(y, func(old *directory.License) { old.Terms.StartMillis = at("04-01") }) }, "02-15"},
		"an offer is refused after use": {func(y *story) {
			replace(y).record(func(l *directory.License) { l.Deal.OfferTold = true }).refuse("license", true)
		}, "01-01"},
		"so is a license for paid days": {func(y *story) {
			replace(y).record(func(l *directory.License) { l.Deal.HeldMillis = at("03-01") }).refuse("license", true)
		}, "01-01"},
		"a license of this release, only since its mail": {func(y *story) { replace(y).refuse("license", true) }, "02-10"},
	}.see(t, func(y *story) string { return short(y.license().Deal.AcceptedMillis) })
}

func TestStoredRaiseCanBeAcceptedWithoutItsPastDays(t *testing.T) {
	y := tell(t).price(5, 2000).record(func(l *directory.License) { l.Terms.Raise.FromMillis = at("01-01") })
	require.Equal(t, sold+", 02-10 5 for 2000", y.accept(0).shown())
}
