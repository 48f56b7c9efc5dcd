package deal

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestPlacesFollowTheSeats(t *testing.T) {
	places := func(c *license.Contract) { c.Seats.NamedUsers = 2 }
	y := tell(t, places)
	for _, step := range [][2]int64{{8, 4}, {0, 4}, {8, 4}, {2, 1}} {
		y.price(step[0], 1000, from("02-10"))
		require.EqualValues(t, step[1], y.license().Terms.Seats.NamedUsers)
	}
	y = tell(t, places, free)
	y.price(4, 1000)
	require.EqualValues(t, 4, y.license().InForce(y.now).Seats.NamedUsers, "a trial that is sold has a place for each seat")
}

func TestOmittedTermsAreInherited(t *testing.T) {
	terms := license.SeatTerms{
		Share: core.ShareUserHost, LingerSeconds: 60, BorrowDays: 7, NamedUsers: 9, NamedChangeDays: 30, ExpiryGrace: 5, RevocationGrace: 6,
		Metering: license.Metering{Unit: core.UnitPersonHour, FreeMinutes: 5}, Weights: "fem 10 \n", Attributes: `{"a":"b"}`,
	}
	y := tell(t, func(c *license.Contract) { c.Seats = terms })
	y.sell("02-10", 3, 600, addOn)
	y.sell("2028-01-01", 5, 1000, nextYear, func(c *license.Contract) { c.Seats.BorrowDays = 1 })
	stated := terms
	stated.BorrowDays, terms.NamedUsers = 1, 6 // for 3 of 5 seats, rounded up
	require.Equal(t, terms, y.of("lic-2").Terms.Seats)
	require.Equal(t, stated, y.of("lic-3").Terms.Seats)

	y.id = "lic-1"
	y.amend(license.AmendWeights|license.AmendBorrow, func(c *license.Contract) { c.Seats.Weights, c.Seats.BorrowDays = "cam 1 \nfem 10 \n", 9 })
	stated.Weights = "cam 1 \nfem 10 \n"
	terms.Weights, terms.BorrowDays = stated.Weights, 9
	require.Equal(t, terms, y.of("lic-2").InForce(y.now).Seats)
	require.Equal(t, stated, y.of("lic-3").Terms.Seats)

	y.amend(license.AmendShare, func(c *license.Contract) { c.Seats.Share = core.ShareNone })
	require.Equal(t, core.ShareUserHost, y.of("lic-2").InForce(y.now).Seats.Share, "it changes on the same day")
	require.Equal(t, core.ShareNone, y.of("lic-2").InForce(at("03-01")).Seats.Share)
	require.Equal(t, core.ShareNone, y.of("lic-3").InForce(y.now).Seats.Share)
	y.accept(0)
	require.Equal(t, core.ShareNone, y.of("lic-2").InForce(y.now).Seats.Share, "one acceptance is enough")

	y.do(y.amendment(license.AmendNamedUsers, func(c *directory.AmendLicense) { c.Terms.Seats.NamedUsers = 5; from("02-10")(c) }))
	require.EqualValues(t, 3, y.of("lic-2").InForce(y.now).Seats.NamedUsers)
	y.refuse("price-2027-02-10", false)
	require.EqualValues(t, 6, y.of("lic-2").InForce(y.now).Seats.NamedUsers, "and so is one refusal")
}

func TestTrialPassesNothingOnToAPaidLicense(t *testing.T) {
	for name, c := range map[string]struct {
		opportunity string
		trial, next func(*license.Contract)
		want        int32
	}{
		"paid": {"", free, nextYear, 0}, "another trial": {"", free, free, 2}, "imported": {"import-acme-1", free, nextYear, 2},
		"an overage price without overage seats": {"", func(c *license.Contract) { c.CommitFeeMinor, c.Total = 0, 5 }, nextYear, 0},
		"only an overage price":                  {"", func(c *license.Contract) { c.CommitFeeMinor = 0 }, nextYear, 2},
	} {
		y := tell(t, c.trial, func(c *license.Contract) { c.Seats.NamedUsers = 2 })
		y.license().OpportunityID = c.opportunity
		y.sell("2028-01-01", 5, 1000, nextYear, c.next)
		require.Equal(t, c.want, y.license().Terms.Seats.NamedUsers, name)
	}
}

func TestPlacesOfATrial(t *testing.T) {
	stories{
		"more free seats keep the proportion": {func(y *story) { y.with(free, named(2)).price(10, 0) }, "4 places, borrow 0, linger 0"},
		"a sale can state fewer than seats":   {func(y *story) { y.with(free, named(2)).price(10, 1000, also(named(3))) }, "3 places, borrow 0, linger 0"},
		"a sale without places has none":      {func(y *story) { y.with(free).price(10, 1000) }, "0 places, borrow 0, linger 0"},
	}.see(t, (*story).seatTerms)
}

// The first license has 10 places, and its successor 20. Each story says what becomes of the successor.
func TestWhichLicensePassesItsTermsOn(t *testing.T) {
	succeed := func(y *story) *story { return y.sell("2028-01-01", 5, 1000, nextYear, named(20)) }
	held := func(y *story) *story { y.held = true; return succeed(y) }
	stories{
		"it stands":                                 {func(y *story) { succeed(y) }, "20"},
		"it is revoked in its term":                 {func(y *story) { succeed(y).on("2028-02-01").revoke(false) }, "20"},
		"it is revoked before it begins":            {func(y *story) { succeed(y).revoke(false) }, "10"},
		"it is revoked before delivery":             {func(y *story) { held(y).on("2028-02-01").revoke(false) }, "10"},
		"it is annulled":                            {func(y *story) { succeed(y).on("2028-02-01").revoke(true) }, "10"},
		"it is refused after use":                   {func(y *story) { succeed(y).on("2028-01-10").refuse("license", true) }, "10"},
		"it doesn't fit the plan":                   {func(y *story) { held(y).record(unfit) }, "10"},
		"it is on its way":                          {func(y *story) { held(y).license().Status = core.LicenseGenerated }, "20"},
		"it didn't fit, and waits for its customer": {func(y *story) { held(y).license().Refused = 1 }, "20"},
		"an amendment of it didn't fit":             {func(y *story) { succeed(y).license().Refused = 1 }, "20"},
	}.see(t, func(y *story) string {
		return fmt.Sprint(y.sell("2029-01-01", 5, 1000, endless).license().Terms.Seats.NamedUsers)
	}, named(10))
}

// The license has 10 places for 5 seats, and so its add-on has 4 for 2.
func TestAddOnFollowsItsLicense(t *testing.T) {
	add := func(y *story) *story { return y.sell("02-10", 2, 400, addOn) }
	const unchanged = "4 places, borrow 0, linger 0"
	stories{
		"seats with more places each":            {func(y *story) { add(y).first().price(10, 2000, also(named(40))) }, "8 places, borrow 0, linger 0"},
		"fewer places, accepted early":           {func(y *story) { add(y).first().set(named(5)).accept(0) }, "2 places, borrow 0, linger 0"},
		"not in a term that it has stated since": {func(y *story) { add(y).amend(license.AmendBorrow, func(*license.Contract) {}).first().set(borrows) }, unchanged},
		"not once it is revoked":                 {func(y *story) { add(y).revoke(false).first().set(borrows) }, unchanged},
		"not the license of another year":        {func(y *story) { add(y).sell("2028-01-01", 5, 1000, nextYear).set(borrows) }, unchanged},
	}.see(t, func(y *story) string { y.id = "lic-2"; return y.seatTerms() }, named(10))
}
