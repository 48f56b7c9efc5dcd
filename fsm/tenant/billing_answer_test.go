package tenant_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestSumsOfOverageArePaged(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.provideAll(floating("cad", 10, 0))
	for i, user := range []string{"alice", "bob", "carl"} {
		d.hourSeat("cad", user, int64(i+1))
	}
	ask := &license.SumOverage{ToMillis: d.now + 1, Limit: 2}
	sum := license.OverageSum{LicenseID: "lic-cad", Month: november, Currency: "EUR", PriceMinor: 500_00, Uses: 3, Minor: 1500_00}
	day := license.OverageDay{LicenseID: "lic-cad", Sum: license.DaySum{Day: uint32(d.now / day), Currency: "EUR", PriceMinor: 500_00, Uses: 3, Minor: 1500_00}}
	for _, next := range []string{"24322-2", ""} {
		require.Equal(t, license.OverageSums{Items: []license.OverageSum{sum}, Next: next, ClockMillis: d.now}, inquire(d.of("acme"), license.QueryOverageSums, ask))
		require.Equal(t, license.OverageDays{Items: []license.OverageDay{day}, Next: next, ClockMillis: d.now}, inquire(d.of("acme"), license.QueryOverageDays, ask))
		ask.Cursor = next
	}
	end := time.Date(10000, 1, 1, 0, 0, 0, 0, time.UTC).UnixMilli()
	for period, want := range map[[2]int64]core.Code{{0, end}: core.OK, {0, end + 1}: core.InvalidField, {-1, 5}: core.InvalidField, {5, 5}: core.InvalidField, {5, 6}: core.OK} {
		require.Equal(t, want, inquire(d.of("acme"), license.QueryOverageSums, &license.SumOverage{FromMillis: period[0], ToMillis: period[1]}).Code, period)
	}
}

// TestCapIsShownInItsLicensesCurrency also checks that showing it changes nothing.
func TestCapIsShownInItsLicensesCurrency(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.provideAll(floating("cad", 10, 0))
	d.setRules(license.Rules{Caps: []license.Cap{{LicenseID: "lic-cad", MaxMinor: 1}, {KeyID: "k1", MaxMinor: 2}}})
	before := hashOf(t, d.m)
	require.Equal(t, []license.Cap{{LicenseID: "lic-cad", MaxMinor: 1, Currency: "EUR"}, {KeyID: "k1", MaxMinor: 2}}, inquire(d.of("acme"), license.QueryRules, &license.GetRules{}).Rules.Caps)
	require.Equal(t, before, hashOf(t, d.m))
}

// TestSumsAreOfOneVendor, each license by itself.
func TestSumsAreOfOneVendor(t *testing.T) {
	d, rival := memoryDesk(t, "acme"), floating("sim", 10, 0)
	rival.VendorID = "rival"
	d.provideAll(floating("cad", 10, 0), rival, floating("cam", 10, 0))
	for i, product := range []core.ProductID{"cad", "sim", "cam", "cad"} {
		d.hourSeat(product, "alice", int64(i+1))
	}
	require.Equal(t, []license.OverageSum{
		{LicenseID: "lic-cad", Month: november, Currency: "EUR", PriceMinor: 500_00, Uses: 5, Minor: 2500_00},
		{LicenseID: "lic-cam", Month: november, Currency: "EUR", PriceMinor: 500_00, Uses: 3, Minor: 1500_00},
	}, inquire(d.of("acme"), license.QueryOverageSums, &license.SumOverage{VendorID: "vector", ToMillis: d.now + 1}).Items)
}

// TestOwnSumsLeaveOutEarlierCharges that are taken back, of an earlier month and of an earlier day of the first one.
func TestOwnSumsLeaveOutEarlierCharges(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.provideAll(floating("cad", 100, 0))
	var months []uint32
	for i, days := range []int64{0, 35, 1} {
		d.now += days * day
		d.hourSeat("cad", "alice", 10<<i)
		months = append(months, license.PeriodAt(license.ByMonth, d.now))
	}
	for i, month := range months {
		carryOut(d, license.OpAdjust, &license.Adjust{ID: [16]byte{byte(i + 1)}, VendorID: "vector", LicenseID: "lic-cad", Month: month, Sequence: uint64(i + 1), Uses: 1 << i, Reason: "a mistake"})
	}
	for own, want := range map[bool]int64{true: 40 - 4, false: 40 - 7} {
		ask, uses := &license.SumOverage{FromMillis: d.now, ToMillis: d.now + day, Limit: 1, OwnOnly: own}, int64(0)
		for more := true; more; more = ask.Cursor != "" {
			page := inquire(d.of("acme"), license.QueryOverageSums, ask)
			for _, sum := range page.Items {
				uses += sum.Uses
			}
			ask.Cursor = page.Next
		}
		require.Equal(t, want, uses)
	}
}
