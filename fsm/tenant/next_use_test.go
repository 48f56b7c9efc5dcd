package tenant_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestNextUse says what one more seat would cost, of one committed seat and two of overage.
func TestNextUse(t *testing.T) {
	oneUse := license.Rules{Caps: []license.Cap{{LicenseID: "lic-1", MaxUses: 1, MaxMinor: -1}}}
	full := func(d *desk) { d.seat("ann", 1) }
	over := func(d *desk) { d.seat("ann", 2) }
	back := func(d *desk) { full(d); d.giveBack(d.seat("bob", 1)) }
	capped := func(d *desk) { d.setRules(oneUse); over(d) }
	const midnight, nextMonth = 14 * hour, 11 * 24 * hour
	for name, c := range map[string]struct {
		metering license.Metering
		prepare  func(d *desk)
		later    int64
		outcome  string
		included int64
	}{
		"a seat is free":         {license.Metering{}, func(*desk) {}, 0, "committed", 0},
		"it is taken":            {license.Metering{}, full, 0, "charged", 0},
		"all are taken":          {license.Metering{}, func(d *desk) { d.seat("ann", 3) }, 0, "refused", 0},
		"overage is denied":      {license.Metering{}, func(d *desk) { full(d); d.setRules(license.Rules{DenyOverage: true}) }, 0, "refused", 0},
		"below a cap":            {license.Metering{}, func(d *desk) { full(d); d.setRules(oneUse) }, 0, "charged", 0},
		"at a cap":               {license.Metering{}, capped, 0, "refused", 0},
		"at last month's cap":    {license.Metering{}, capped, nextMonth, "charged", 0},
		"uses are included":      {license.Metering{IncludedUses: 2}, over, 0, "included", 1},
		"they are spent":         {license.Metering{IncludedUses: 1}, over, 0, "charged", 0},
		"they are new":           {license.Metering{IncludedUses: 1}, over, nextMonth, "included", 1},
		"no peak yet":            {license.Metering{Unit: core.UnitPeakDay}, full, 0, "charged", 0},
		"at the peak":            {license.Metering{Unit: core.UnitPeakDay}, over, 0, "charged", 0},
		"below the day's peak":   {license.Metering{Unit: core.UnitPeakDay}, back, midnight - 1, "paid", 0},
		"below yesterday's peak": {license.Metering{Unit: core.UnitPeakDay}, back, midnight, "charged", 0},
		"below the month's peak": {license.Metering{Unit: core.UnitPeakMonth}, back, midnight, "paid", 0},
		"hours have no peak":     {license.Metering{Unit: core.UnitSeatHour}, func(d *desk) { full(d); id := d.seat("bob", 1); d.giveBack(id) }, 0, "charged", 0},
		"the seat is reserved": {license.Metering{}, func(d *desk) {
			d.setSeatRules(license.SeatRule{Kind: license.RuleReserve, By: license.TraitUser, Name: "bob", Number: 1})
		}, 0, "charged", 0},
	} {
		d := newDesk(t, "acme")
		d.provide("lic-1", 1, 2, licensedTerms(license.SeatTerms{Metering: c.metering}))
		c.prepare(d)
		require.Equal(t, []license.NextUse{{
			LicenseID: "lic-1", Outcome: c.outcome, PriceMinor: 50_000, Currency: "EUR", Metering: c.metering, IncludedLeft: c.included,
		}}, inquire(d, license.QueryNextUses, &license.ListNextUses{NowMillis: d.now + c.later}).Items, name)
	}
}

// TestNextUsesAreOfLicensesInForce, at the price that counts by the asking node's clock.
func TestNextUsesAreOfLicensesInForce(t *testing.T) {
	d := newDesk(t, "acme")
	for _, id := range []core.LicenseID{"d", "c", "b", "a"} {
		d.provide(id, 1, 0, licensedProduct(core.ProductID(id)), func(l *license.License) {
			l.OverageFeeMinor, l.Former = 9, license.FormerFees{UntilMillis: epochStart + hour, OverageFeeMinor: 7}
		})
	}
	d.provide("b", 1, 0, func(l *license.License) { l.StartMillis += hour })
	for q, want := range map[license.ListNextUses]string{
		{}: "a7 c7 d7 >", {Limit: 2}: "a7 c7 >c", {Limit: 3}: "a7 c7 d7 >", {Cursor: "c"}: "d7 >", {Cursor: "bb"}: "c7 d7 >", {LicenseID: "c"}: "c7 >",
		{NowMillis: epochStart + hour}: "a9 b9 c9 d9 >",
	} {
		page, got := inquire(d, license.QueryNextUses, &q), ""
		for _, next := range page.Items {
			got += fmt.Sprintf("%s%d ", next.LicenseID, next.PriceMinor)
		}
		require.Equal(t, want, got+">"+page.Next, "%+v", q)
	}
}
