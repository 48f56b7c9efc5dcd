package deal

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestChangeScheduledBeforeDeliveryCanBeRefused(t *testing.T) {
	y := tell(t)
	y.license().Revision = 0
	y.price(5, 1100, from("07-01"))
	y.on("07-31")
	y.refuse("price-2027-07-01", false)
	require.Equal(t, sold, y.shown())
}

func TestCustomerRefusesSeats(t *testing.T) {
	stories{
		"unused":   {func(y *story) { y.price(50, 10000); y.on("03-12"); y.refuse("seats-2027-02-10", false) }, sold},
		"used":     {func(y *story) { y.price(50, 10000); y.on("02-20"); y.refuse("seats-2027-02-10", true) }, sold + ", 02-10 50 for 10000, 02-21 5 for 1000"},
		"too late": {func(y *story) { y.price(50, 10000); y.on("03-13") }, sold + ", 02-10 50 for 10000"},
		"asked back in part": {func(y *story) {
			y.price(50, 10000)
			y.on("02-11")
			y.price(49, 9800, asked(5))
			y.refuse("seats-2027-02-10", false)
		}, sold},
		"gone, but not their fee": {func(y *story) {
			y.price(50, 10000)
			y.on("02-28")
			y.price(5, 10000)
			y.on("03-01")
			y.price(5, 9999)
			y.refuse("seats-2027-02-10", false)
		}, sold},
		"scheduled": {func(y *story) { y.price(50, 90000, from("03-01")); y.refuse("seats-2027-03-01", false) }, sold},
		"over several prices": {func(y *story) {
			y.price(5, 500, from("01-20"))
			y.price(50, 10000, fromJanuary)
			y.refuse("seats-2027-01-01", true)
		}, sold + ", 01-20 5 for 500, 02-10 50 for 10000, 02-11 5 for 500"},
		"unused, over several prices": {func(y *story) {
			y.price(5, 500, from("01-20"))
			y.price(50, 10000, fromJanuary)
			y.refuse("seats-2027-01-01", false)
		}, sold + ", 01-20 5 for 500"},
		"corrected upwards after use": {func(y *story) {
			y.price(10, 2000)
			y.on("02-20")
			y.price(10, 90000, from("02-10"))
			y.refuse("seats-2027-02-10", true)
		}, sold + ", 02-10 10 for 2000, 02-20 10 for 90000, 02-21 5 for 1000"},
		"the later": {func(y *story) {
			y.price(10, 2000)
			y.on("02-20")
			y.price(50, 10000)
			y.refuse("seats-2027-02-20", false)
		}, sold + ", 02-10 10 for 2000, seats-2027-02-10?"},
		"the former": {func(y *story) {
			y.price(10, 2000)
			y.on("02-20")
			y.price(50, 10000)
			y.refuse("seats-2027-02-10", false)
		}, sold},
	}.check(t)

	y := tell(t)
	_, refusal := y.try(func(d *Draft) *Refusal { return d.Refuse(y.id, "license", d.Now, false) })
	require.Equal(t, invalid(core.WhyNotRefusable.In("item")), refusal)
}

func TestCustomerRefusesALicense(t *testing.T) {
	billed := func(c *license.Contract) { c.BilledMillis = at("06-01") }
	for name, c := range map[string]struct {
		terms  func(*license.Contract)
		needed bool
		want   string // the first day that is not owed
	}{
		"unused": {addOn, false, "02-01"}, "used": {addOn, true, "02-16"}, "billed elsewhere": {func(c *license.Contract) { addOn(c); billed(c) }, false, "06-01"},
	} {
		t.Run(name, func(t *testing.T) {
			y := tell(t)
			y.sell("02-01", 1, 1_000_000, c.terms)
			y.on("02-15")
			y.refuse("license", c.needed)
			require.Equal(t, core.LicenseRevoked, y.license().Status)
			require.Equal(t, "2027-"+c.want, day(y.license().Deal.CutMillis))
			require.Equal(t, c.want == "02-01", y.license().Deal.Annulled)
			require.Equal(t, c.needed, y.license().Deal.AcceptedMillis == at("02-10"), "days before its mail are free")
			require.Equal(t, core.LicenseProvisioned, y.of("lic-1").Status)
		})
	}
}

func TestCustomerRefusesMoreTime(t *testing.T) {
	const item = "end-2028-01-01"
	for name, c := range map[string]struct {
		play func(*story)
		want string // the first day after the contract
	}{
		"a later end":   {func(y *story) { y.end("2100-01-01"); y.on("2028-01-31"); y.refuse(item, false) }, "2028-01-01"},
		"that was used": {func(y *story) { y.end("2100-01-01"); y.on("2028-01-10"); y.refuse(item, true) }, "2028-01-11"},
		"moved twice":   {func(y *story) { y.end("2029-01-01"); y.end("2030-01-01"); y.refuse(item, false) }, "2028-01-01"},
		"no end": {func(y *story) {
			y.amend(license.AmendEnd, func(c *license.Contract) { c.EndMillis = 0 })
			y.refuse(item, false)
		}, "2028-01-01"},
		"a renewal": {func(y *story) { y.amend(license.AmendAutoRenew, renews); y.refuse("renewal", false) }, "2028-01-01"},
		"a last-minute one": {func(y *story) {
			y.on("12-31")
			y.amend(license.AmendAutoRenew, renews)
			y.license().Terms.EndMillis = at("2029-01-01")
			y.on("2028-01-05")
			y.refuse(item, false)
		}, "2028-01-01"},
	} {
		t.Run(name, func(t *testing.T) {
			y := tell(t)
			c.play(y)
			require.Equal(t, c.want, day(y.license().Terms.EndMillis))
			require.False(t, y.license().Terms.AutoRenew)
		})
	}
}

func TestWhatAnAcceptanceMustState(t *testing.T) {
	accept := func(y *story, change func(*directory.AmendLicense)) {
		c := &directory.AmendLicense{ID: y.id, Terms: y.price(9, 2000, from("03-01")).license().Terms}
		change(c)
		y.risk().do(func(d *Draft) *Refusal { return d.Accept(c, "") })
	}
	stories{
		"the seats that wait": {func(y *story) { accept(y, asked(9)) }, "done"},
		"other seats":         {func(y *story) { accept(y, asked(8)) }, core.WhyPriceChanged.In("commit_qty")},
	}.see(t, (*story).answer)
}

func TestWhatAnAcceptanceCovers(t *testing.T) {
	stories{
		"earlier seats too":                {func(y *story) { y.price(9, 1800).on("02-11").price(9, 2000).accept(0) }, sold + ", 02-10 9 for 1800, 02-11 9 for 2000"},
		"the year that comes with it":      {func(y *story) { y.price(5, 2000, until("2029-01-01")).accept(0) }, sold + ", 02-10 5 for 2000"},
		"not a year that was added before": {func(y *story) { y.price(5, 900, until("2029-01-01")).on("02-11").price(5, 2000).accept(0) }, sold + ", 02-10 5 for 900, 02-11 5 for 2000, end-2027-02-10?"},
		"nor one that begins on its day":   {func(y *story) { y.end("2029-01-01").set(borrows, from("2028-01-01")).accept(0) }, sold + ", end-2028-01-01?"},
		"not the new license itself":       {func(y *story) { y.fresh("02-01").on("02-11").price(5, 2000).accept(0) }, "02-01 5 for 1000, 02-11 5 for 2000, license?"},
	}.check(t)
}

func TestWhatARefusalBringsBack(t *testing.T) {
	const added, discounted = "seats-2027-02-10", sold + ", 07-01 5 for 500"
	stories{
		"one refusal after another": {func(y *story) {
			y.price(9, 1800).on("02-20").price(20, 4000).refuse("seats-2027-02-20", false).refuse(added, false)
		}, sold},
		"seats that were asked for on the same day": {func(y *story) { y.price(9, 1800, asked(9)).price(12, 2400).refuse(added, false) }, sold + ", 02-10 9 for 1800"},
		"a scheduled discount":                      {func(y *story) { y.price(5, 500, from("07-01")).price(9, 1800).refuse(added, false) }, discounted},
		"also if the seats were put right":          {func(y *story) { y.price(5, 500, from("07-01")).price(9, 1800).price(10, 2000).refuse(added, false) }, discounted},
		"a discount for the added year": {func(y *story) {
			y.with(renews).end("2029-01-01").price(5, 500, from("2028-01-01")).price(5, 2000).refuse("end-2028-01-01", false)
		}, sold + ", 2028-01-01 5 for 500, renewal?"},
		"a raise joins what was scheduled since": {func(y *story) {
			y.price(5, 2000).price(9, 3600).on("02-11").set(lingers, from("06-01")).refuse(added, false)
		}, sold + ", 06-01 5 for 2000, price-2027-06-01?"},
		"a raise whose day had a refusal": {func(y *story) {
			y.price(9, 1800, from("03-01")).refuse("seats-2027-03-01", false).price(5, 2000).price(9, 3600).refuse(added, false)
		}, sold + ", 03-01 5 for 2000, price-2027-03-01?"},
		"not the first draft of a raise":               {func(y *story) { y.price(5, 2000).price(5, 3000).refuse("price-2027-03-01", false) }, sold},
		"the fee of backdated seats, also a lower one": {func(y *story) { y.price(9, 500, from("02-01"), also(dearerUse)).refuse("seats-2027-02-01", true) }, sold + ", 02-10 9 for 500, 02-11 5 for 1000"},
		"a change that has an item already": {func(y *story) {
			y.price(3, 600, until("2029-01-01")).price(5, 1100, fromToday).refuse("price-2027-02-10", false)
		}, sold + ", 2028-01-01 3 for 600, end-2028-01-01?"},
		"a cut that was replaced on a day of two changes": {func(y *story) { y.set(lingers, fromToday).price(3, 600).price(9, 1800).refuse(added, false) }, sold + ", 03-01 3 for 600, seats-2027-03-01?"},
		"the price of a renewal":                          {func(y *story) { y.with(renews).price(5, 2000, from("2028-01-01")).refuse("price-2028-01-01", false) }, sold + ", renewal?"},
		"terms, and a later discount stays": {func(y *story) {
			y.set(lingers, from("02-01")).on("02-11").set(fee(500)).refuse("price-2027-02-01", false)
		}, sold + ", 02-11 5 for 500"},
	}.check(t)
	const year = "end-2028-01-01"
	stories{
		"not a renewal that was turned off":     {func(y *story) { y.with(renews).end("2029-01-01").set(stops).refuse(year, false) }, "2028-01-01 false"},
		"a renewal, which covers the used days": {func(y *story) { y.with(renews).end("2030-01-01").on("2028-01-10").refuse(year, true) }, "2028-01-01 true"},
		"no end":                                {func(y *story) { y.with(endless).end("2029-01-01").refuse("end-2027-03-01", false) }, " false"},
		"in format 5 no renewal if a successor follows": {func(y *story) {
			y.with(renews).old().price(9, 1800).sell("2028-01-01", 5, 1000, nextYear).first().refuse(added, false)
		}, "2028-01-01 false"},
	}.see(t, func(y *story) string {
		return fmt.Sprint(day(y.license().Terms.EndMillis), " ", y.license().Terms.AutoRenew)
	})
	stories{
		"an unknown item after another": {func(y *story) { y.price(9, 1800).refuse(added, false).risk().refuse(year, false) }, core.WhyNotRefusable.In("item")},
	}.see(t, (*story).answer)
}

func TestWhatCanBeBroughtForward(t *testing.T) {
	july, cheaperUse := from("07-01"), func(c *license.Contract) { c.OverageFeeMinor -= 100_00 }
	early := func(y *story) string {
		l := y.license()
		c := &directory.AmendLicense{ID: y.id, Terms: l.Terms}
		refusal := New(y.licenses, y.now).Accept(c, "")
		require.Equal(y, refusal == nil, Acceptable(l, y.now))
		switch {
		case refusal != nil:
			return refusal.Detail
		case Describe(l, l, y.now).EarlySeats:
			return "offered"
		}
		return "allowed"
	}
	const never = `not_early "2027-07-01"`
	stories{
		"more seats for more":           {func(y *story) { y.price(9, 1001, july) }, "offered"},
		"a rise":                        {func(y *story) { y.price(5, 1100, july) }, "allowed"},
		"fewer seats for the same":      {func(y *story) { y.price(4, 1000, july) }, "allowed"},
		"a downsell":                    {func(y *story) { y.price(4, 800, july) }, never},
		"more seats for less":           {func(y *story) { y.price(9, 900, july) }, never},
		"committed in place of overage": {func(y *story) { y.set(seats(9, 11), july) }, never},
		"more overage seats":            {func(y *story) { y.set(seats(5, 20), july) }, never},
		"an upsell with cheaper use":    {func(y *story) { y.price(9, 1800, july, also(cheaperUse)) }, never},
		"overage and its price go":      {func(y *story) { y.set(seats(20, 0), july, also(fee(4000)), also(cheaperUse)) }, "offered"},
		"the first overage seats":       {func(y *story) { y.with(seats(5, 0)).price(9, 1800, july, also(seats(9, 15)), also(cheaperUse)) }, "offered"},
	}.see(t, early)
}

func TestReplacedRaiseCanBeRefusedAfterItsDay(t *testing.T) {
	y := tell(t).price(5, 1500, from("03-01")).on("02-20").price(7, 1400).on("03-05").refuse("seats-2027-02-20", false)
	require.Equal(t, sold+", 03-01 5 for 1500, price-2027-03-01?", y.shown())
	require.Equal(t, sold, y.refuse("price-2027-03-01", false).shown())
}
