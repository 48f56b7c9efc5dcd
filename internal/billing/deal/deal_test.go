package deal

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

type stories map[string]struct {
	play func(*story)
	want string
}

func (all stories) check(t *testing.T, terms ...func(*license.Contract)) {
	for name, c := range all {
		t.Run(name, func(t *testing.T) {
			y := tell(t, terms...)
			c.play(y)
			require.Equal(t, c.want, y.shown())
		})
	}
}

func asked(seats int64) func(*directory.AmendLicense) {
	return func(c *directory.AmendLicense) { c.Asked, c.AskedQty = true, seats }
}

func from(day string) func(*directory.AmendLicense) {
	return func(c *directory.AmendLicense) { c.EffectiveMillis = at(day) }
}

func until(first string) func(*directory.AmendLicense) {
	return func(c *directory.AmendLicense) { c.Fields, c.Terms.EndMillis = c.Fields|license.AmendEnd, at(first) }
}

func fromJanuary(c *directory.AmendLicense) { c.FromMillis = at("01-01") }
func addOn(c *license.Contract)             { c.AddOn = true }
func renews(c *license.Contract)            { c.AutoRenew = true }
func free(c *license.Contract)              { c.CommitFeeMinor, c.OverageFeeMinor = 0, 0 }
func nextYear(c *license.Contract)          { c.EndMillis = at("2029-01-01") }

func endless(c *license.Contract) { c.EndMillis = 0 }

const sold = "01-01 5 for 1000"

func TestWhenAChangeApplies(t *testing.T) {
	const raised = sold + ", 03-01 5 for 2000, price-2027-03-01?"
	stories{
		"a cut":                  {func(y *story) { y.price(5, 500) }, sold + ", 02-10 5 for 500"},
		"more seats for nothing": {func(y *story) { y.price(6, 1000) }, sold + ", 02-10 6 for 1000"},
		"more seats":             {func(y *story) { y.yearly().price(50, 10000) }, sold + ", 02-10 50 for 10000, seats-2027-02-10?"},
		"each dearer":            {func(y *story) { y.yearly().price(50, 10001) }, sold + ", 02-10 50 for 10001, seats-2027-02-10?"},
		"a raise":                {func(y *story) { y.price(5, 2000) }, raised},
		"once it applies":        {func(y *story) { y.price(5, 2000); y.on("03-31") }, raised},
		"silence accepts":        {func(y *story) { y.price(5, 2000); y.on("04-01") }, sold + ", 03-01 5 for 2000"},
		"accepted early":         {func(y *story) { y.price(5, 2000); y.on("02-12"); y.accept(0) }, sold + ", 02-12 5 for 2000"},
		"a yearly cycle":         {func(y *story) { y.yearly().price(0, 0) }, sold + ", 2028-01-01 0 for 0, seats-2028-01-01?"},
		"days billed elsewhere":  {func(y *story) { y.license().Terms.BilledMillis = at("09-10"); y.price(5, 2000) }, sold + ", 09-10 5 for 2000, price-2027-09-10?"},
		"a longer term":          {func(y *story) { y.price(9, 9000, until("2029-01-01")) }, sold + ", 2028-01-01 9 for 9000, end-2028-01-01?"},
		"in two requests":        {func(y *story) { y.end("2029-01-01"); y.price(5, 1100) }, sold + ", 2028-01-01 5 for 1100, end-2028-01-01?"},
		"with a discount":        {func(y *story) { y.price(5, 900, until("2029-01-01")) }, sold + ", 02-10 5 for 900, end-2027-02-10?"},
		"before it begins":       {func(y *story) { y.sell("2028-01-01", 5, 1000, nextYear); y.on("03-20"); y.price(4, 9000) }, "2028-01-01 4 for 9000, license?"},
		"delivered today":        {func(y *story) { y.revoke(false); y.sell("02-01", 5, 1000); y.price(4, 9000) }, "02-01 5 for 1000, 02-10 4 for 9000, license?, seats-2027-02-10?"},

		"a future day":     {func(y *story) { y.price(5, 500, from("06-01")) }, sold + ", 06-01 5 for 500"},
		"today":            {func(y *story) { y.price(2, 400, from("02-10")) }, sold + ", 02-10 2 for 400, seats-2027-02-10?"},
		"a past day":       {func(y *story) { y.price(5, 9000, from("01-20")) }, sold + ", 01-20 5 for 9000, price-2027-01-20?"},
		"before the start": {func(y *story) { y.price(5, 500, from("2026-01-01")) }, "01-01 5 for 500"},
		"a correction":     {func(y *story) { y.price(50, 10000, fromJanuary) }, "01-01 50 for 10000, seats-2027-01-01?"},

		"a slip put right":         {func(y *story) { y.price(5, 50); y.price(5, 1000) }, sold},
		"a slip and a raise":       {func(y *story) { y.price(5, 200); y.price(5, 2000) }, raised},
		"a discount, then a raise": {func(y *story) { y.price(5, 900); y.price(5, 2000, from("07-01")) }, sold + ", 02-10 5 for 900, 07-01 5 for 2000, price-2027-07-01?"},
		"seats taken back at once": {func(y *story) { y.price(50, 10000); y.price(5, 1000) }, sold},
		"and from their first day": {func(y *story) { y.price(50, 10000); y.on("02-20"); y.price(5, 1000, from("02-10")) }, sold},
		"their price put right":    {func(y *story) { y.price(10, 2000); y.price(10, 3000) }, sold + ", 02-10 10 for 3000, seats-2027-02-10?"},

		"a later change joins":              {func(y *story) { y.price(5, 9000); y.on("02-12"); y.price(5, 2000) }, raised},
		"or withdraws it":                   {func(y *story) { y.price(4, 9000); y.on("02-12"); y.price(5, 1000) }, sold},
		"or moves it":                       {func(y *story) { y.price(5, 2000); y.price(5, 3000, from("07-01")) }, sold + ", 07-01 5 for 3000, price-2027-07-01?"},
		"and is back once they are refused": {func(y *story) { y.price(5, 2000); y.price(10, 4000); y.refuse("seats-2027-02-10", false) }, raised},
		"also after its day":                {func(y *story) { y.price(3, 600); y.price(10, 4000); y.on("03-05"); y.refuse("seats-2027-02-10", false) }, sold + ", 03-01 3 for 600"},
		"a discount is withdrawn":           {func(y *story) { y.price(5, 500, from("07-01")); y.price(5, 1000) }, sold + ", price-2027-07-01?"},
		"which is refused":                  {func(y *story) { y.price(5, 500, from("07-01")); y.price(5, 900); y.refuse("price-2027-07-01", false) }, sold + ", 07-01 5 for 500"},
		"or adds seats":                     {func(y *story) { y.price(5, 2000); y.on("02-12"); y.price(10, 4000) }, sold + ", 02-12 10 for 4000, seats-2027-02-12?"},
		"a day alone":                       {func(y *story) { y.price(5, 2000); y.do(y.amendment(0, from("02-01"))) }, sold + ", 02-01 5 for 2000, price-2027-02-01?"},
		"scheduled seats put right":         {func(y *story) { y.price(100, 20000, from("07-01")); y.price(10, 2000) }, sold + ", 07-01 10 for 2000, seats-2027-07-01?"},

		"seats asked for":        {func(y *story) { y.yearly().price(10, 2000, asked(10)) }, sold + ", 02-10 10 for 2000"},
		"fewer asked for":        {func(y *story) { y.yearly().price(2, 400, asked(2)) }, sold + ", 02-10 2 for 400"},
		"fewer, and each dearer": {func(y *story) { y.price(2, 1000, asked(2)) }, sold + ", 02-10 2 for 1000, seats-2027-02-10?"},
		"more than asked for":    {func(y *story) { y.price(20, 4000, asked(10)) }, sold + ", 02-10 20 for 4000, seats-2027-02-10?"},
		"dearer than asked for":  {func(y *story) { y.price(10, 9000, asked(10)) }, sold + ", 02-10 10 for 9000, seats-2027-02-10?"},
		"free only for a while": {func(y *story) {
			y.amend(license.AmendCommitFee|license.AmendOverageFee, free)
			y.on("02-11")
			y.price(5, 9000)
		}, sold + ", 02-10 5 for 0, 03-01 5 for 9000, price-2027-03-01?"},
	}.check(t)
	stories{
		"a first price":                   {func(y *story) { y.price(3, 1000) }, "01-01 5 for 0, 02-10 3 for 1000, seats-2027-02-10?"},
		"from the first day":              {func(y *story) { y.price(5, 1000, fromJanuary) }, sold + ", price-2027-01-01?"},
		"put right":                       {func(y *story) { y.price(5, 100); y.price(5, 1000) }, "01-01 5 for 0, 02-10 5 for 1000, price-2027-02-10?"},
		"refused":                         {func(y *story) { y.price(9, 1000); y.refuse("seats-2027-02-10", false) }, "01-01 5 for 0"},
		"refused after use":               {func(y *story) { y.price(9, 1000, fromJanuary); y.on("02-12"); y.refuse("seats-2027-01-01", true) }, "01-01 5 for 0, 02-10 9 for 1000, 02-13 5 for 0"},
		"withdrawn, but not for the past": {func(y *story) { y.price(5, 1000, fromJanuary); y.on("02-11"); y.price(5, 0) }, sold + ", 02-11 5 for 0, price-2027-01-01?"},
	}.check(t, free)
}

func TestChangeBesideAScheduledOne(t *testing.T) {
	y := tell(t, func(c *license.Contract) { c.Seats.Share = core.ShareUser }).yearly()
	y.amend(license.AmendShare, func(c *license.Contract) { c.Seats.Share = core.ShareNone })
	y.price(10, 2000)
	require.Equal(t, sold+", 02-10 10 for 2000, seats-2027-02-10?, price-2028-01-01?", y.shown())
	for _, item := range []string{"seats-2027-02-10", "price-2028-01-01"} {
		require.Equal(t, core.ShareUser, y.license().InForce(y.now).Seats.Share)
		require.Equal(t, core.ShareNone, y.license().Terms.Seats.Share)
		y.refuse(item, false)
	}
	require.Equal(t, sold, y.shown())
	require.Equal(t, core.ShareUser, y.license().Terms.Seats.Share)
	require.False(t, Waits(y.license(), y.now))
}

func TestDayThatNoRenewalCouldBeginOnIsRefused(t *testing.T) {
	y := tell(t)
	_, refusal := y.try(y.amendment(license.AmendCommitFee, from("2028-01-02")))
	require.Equal(t, invalid(core.WhyAfterEnd.In("effective_date")), refusal)
}

func TestEndThatIsCorrectedOnTheDayOfDeliverySetsTheLength(t *testing.T) {
	y := tell(t)
	y.revoke(true)
	y.sell("01-01", 5, 1000, renews, func(c *license.Contract) { c.EndMillis = at("2038-01-01") })
	y.end("2028-01-01")
	require.EqualValues(t, 12, y.license().TermMonths)
}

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

func TestChangeScheduledBeforeDeliveryCanBeRefused(t *testing.T) {
	y := tell(t)
	y.license().Revision = 0
	y.price(5, 1100, from("07-01"))
	y.on("07-31")
	y.refuse("price-2027-07-01", false)
	require.Equal(t, sold, y.shown())
}

func TestFirstPriceLeavesOutTermsThatAreOver(t *testing.T) {
	y := tell(t, free, renews)
	y.license().Terms.EndMillis, y.license().Deal.RenewedMillis = at("2029-01-01"), at("2028-01-01")
	y.on("2028-02-10")
	y.price(5, 1000)
	require.EqualValues(t, 12, y.license().TermMonths)
}

func TestFirstPriceSetsTheLengthOfRenewals(t *testing.T) {
	for end, months := range map[string]int64{"2028-01-01": 12, "2028-02-10": 12, "2028-02-15": 12, "05-10": 3, "04-01": 3} {
		y := tell(t, free, func(c *license.Contract) { c.EndMillis = at("02-15") })
		y.price(5, 1000, until(end))
		require.Equal(t, months, y.license().TermMonths, end)
	}
}

func TestWhichTermsAreWorse(t *testing.T) {
	base := func(c *license.Contract) {
		c.Constraint = ">=8.0.0, <=2027"
		c.Seats = license.SeatTerms{Share: core.ShareUser, LingerSeconds: 60, BorrowDays: 7, NamedUsers: 9, NamedChangeDays: 30, Weights: "fem 10 \n"}
	}
	type terms = license.Contract
	for name, c := range map[string]struct{ better, worse func(*terms) }{
		"sharing":        {func(*terms) {}, func(c *terms) { c.Seats.Share = core.ShareUserHost }},
		"linger":         {func(c *terms) { c.Seats.LingerSeconds = 0 }, func(c *terms) { c.Seats.LingerSeconds = 61 }},
		"borrowing":      {func(c *terms) { c.Seats.BorrowDays = 8 }, func(c *terms) { c.Seats.BorrowDays = 0 }},
		"names":          {func(c *terms) { c.Seats.NamedUsers = 0 }, func(c *terms) { c.Seats.NamedUsers = 1 }},
		"changing names": {func(c *terms) { c.Seats.NamedChangeDays = 0 }, func(c *terms) { c.Seats.NamedChangeDays = 90 }},
		"grace":          {func(c *terms) { c.Seats.ExpiryGrace = license.NoGrace }, func(c *terms) { c.Seats.Share = core.ShareNone }},
		"versions":       {func(c *terms) { c.Constraint = ">=7.5.0, <=2028" }, func(c *terms) { c.Constraint = ">=8.0.1, <=2028" }},
		"weights":        {func(c *terms) { c.Seats.Weights = "cam 99 \nfem 9 \n" }, func(c *terms) { c.Seats.Weights = "fem 11 \n" }},
		"products":       {func(c *terms) { c.Seats.Attributes = `{"a":"b"}` }, func(c *terms) { c.Seats.Weights = "" }},
		"overage":        {func(c *terms) { c.OverageFeeMinor-- }, func(c *terms) { c.OverageFeeMinor++ }},
		"overage seats":  {func(c *terms) { c.Total++; c.MaxOverage++ }, func(c *terms) { c.Total-- }},
	} {
		t.Run(name, func(t *testing.T) {
			const all = license.AmendSeatTerms | license.AmendConstraint | license.AmendTotal | license.AmendMaxOverage | license.AmendCommitFee | license.AmendOverageFee
			y := tell(t, base)
			y.amend(all, c.better)
			require.Equal(t, y.license().Terms, y.license().InForce(y.now))

			y = tell(t, base)
			had := y.license().Terms
			y.amend(all|license.AmendEnd, func(t *terms) { c.worse(t); t.CommitFeeMinor, t.EndMillis = 1, at("12-01") })
			had.EndMillis = at("12-01")
			require.Equal(t, had, y.license().InForce(y.now), "the lower fee waits too, and the date does not")
			require.EqualValues(t, 1, y.license().InForce(at("03-01")).CommitFeeMinor)

			y.on("03-20")
			y.refuse(Name(&y.license().Deal.Items[0]), false)
			require.Equal(t, had, y.license().Terms, "a refusal brings all back, except for the earlier end")
		})
	}
}

func TestCovers(t *testing.T) {
	for narrow, wide := range map[string]string{
		">=8.0.0": "", "<=2027": "<=2028", "8.1": "8.x", "~8.1.2": "^8.1.0", ">8.0.0": ">=8.0.0", "<=R2026a": "<=R2026b", "<9.0.0": "<=9.0.0",
		"decimal <=11.10": "decimal <=11.9", "1.x || 3.x": ">=1.0.0, <4.0.0", "<=8.1.0.2153": "<=8.1.0.2154", ">=17.0.0, <19.0.0": ">=17.0.0",
	} {
		require.True(t, covers(wide, narrow), "%q has %q", wide, narrow)
		require.False(t, covers(narrow, wide), "%q lacks some of %q", narrow, wide)
	}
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

func TestWhatALeaverOwes(t *testing.T) {
	for name, c := range map[string]struct {
		play        func(*story)
		want, until string
	}{
		"a scheduled cut":       {func(y *story) { y.price(2, 400) }, sold + ", 03-01 2 for 400", "2028-01-01"},
		"a scheduled raise":     {func(y *story) { y.price(5, 9000) }, sold, "2028-01-01"},
		"one that counts":       {func(y *story) { y.price(5, 9000); y.on("04-10") }, sold + ", 03-01 5 for 9000", "2028-01-01"},
		"one that was accepted": {func(y *story) { y.price(5, 9000); y.accept(0) }, sold + ", 02-10 5 for 9000", "2028-01-01"},
		"an end that was withdrawn": {func(y *story) {
			y.end("2100-01-01")
			y.end("2028-01-01")
			y.amend(license.AmendEnd, endless)
			y.on("06-01")
		}, sold, "2028-01-01"},
		"no end, and none again": {func(y *story) { endless(&y.license().Terms); y.end("2100-01-01"); y.amend(license.AmendEnd, endless) }, sold, "2027-03-01"},
		"a refused end before another license": {func(y *story) {
			endless(&y.license().Terms)
			y.end("2100-01-01")
			y.sell("2100-01-01", 5, 1000, endless)
			y.id = "lic-1"
			y.refuse("end-2027-03-01", false)
		}, sold, "2027-03-01"},
		"silence accepts": {func(y *story) { y.end("2029-01-01"); y.on("2028-03-01") }, sold, "2029-01-01"},
	} {
		t.Run(name, func(t *testing.T) {
			y := tell(t)
			c.play(y)
			l := y.license()
			l.Leave(y.now, y.now, fsm.LatestFormat)
			l.Status, l.RevokedMillis, l.Deal.Items = core.LicenseRevoked, y.now, nil
			require.Equal(t, c.want, y.shown())
			require.Equal(t, c.until, day(l.Deal.OwedMillis))
		})
	}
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

func TestNeeded(t *testing.T) {
	y := tell(t)
	y.sell("01-01", 2, 400, addOn)
	y.on("03-20")
	y.sell("03-20", 3, 600, addOn)
	y.sell("03-20", 3, 600, addOn)
	hour := license.PeriodAt(license.ByHour, y.now)
	y.on("03-21")
	y.id = "lic-1"
	y.price(8, 1600)
	needed := func(id core.LicenseID, name string, overage int64, peaks ...int64) bool {
		d, use := New(y.licenses, y.now), Use{}
		for i, peak := range peaks {
			use[y.licenses[i].ID] = []license.SeriesPoint{{Period: hour, PeakInUse: peak, OveragePeak: overage}}
		}
		item, open := OpenItem(d.License(id), name, y.now)
		require.True(t, open)
		return d.Needed(d.License(id), &item, use)
	}
	require.False(t, needed("lic-3", "license", 0, 4, 1, 2), "two older seats were free")
	require.True(t, needed("lic-3", "license", 0, 4, 1, 3), "seats that can be refused too don't count")
	require.False(t, needed("lic-1", "seats-2027-03-21", 0, 7, 0), "the first add-on was free")
	require.True(t, needed("lic-1", "seats-2027-03-21", 0, 6, 2))
	require.False(t, needed("lic-1", "seats-2027-03-21", 4, 9, 2), "that was overage from before the change")
	y.do(y.amendment(license.AmendOverageFee, func(c *directory.AmendLicense) { c.Terms.OverageFeeMinor++; from("03-22")(c) }))
	require.False(t, needed("lic-1", "price-2027-03-22", 0, 20, 2), "a price gives nothing")
	y.of("lic-2").Status = core.LicenseSuspended
	require.True(t, needed("lic-3", "license", 0, 5, 0, 1))
}

func TestQuoteLeavesOutWhatWasWaitingAlready(t *testing.T) {
	y := tell(t)
	quote := func(change func()) string {
		was := *y.license()
		change()
		q := Describe(&was, y.license(), at("02-10"))
		return fmt.Sprint(q.Waits, " ", q.From, " ", q.Monthly)
	}
	require.Equal(t, "true 2027-03-01 2000.00", quote(func() { y.price(5, 2000) }))
	require.Equal(t, "true 2027-03-01 2000.00", quote(func() { y.price(5, 2000) }), "a repeated request")
	require.Equal(t, "false 2027-02-10 1000.00", quote(func() { y.amend(license.AmendEnd, nextYear) }))
	require.Equal(t, "false 2027-02-10 1000.00", quote(func() { y.refuse("end-2028-01-01", false) }))
	require.Equal(t, "true 2027-03-01 3000.00", quote(func() {
		y.amend(license.AmendEnd, nextYear)
		y.price(5, 3000)
	}))
}

func TestRefusedRenewalThatIsTurnedOnAgainIsAnItem(t *testing.T) {
	y := tell(t, renews)
	y.refuse("renewal", false)
	y.amend(license.AmendAutoRenew, renews)
	_, open := OpenItem(y.license(), "end-2028-01-01", at("2028-01-31"))
	require.True(t, open)
	y.refuse("end-2028-01-01", false)
	require.False(t, y.license().Terms.AutoRenew)
}
