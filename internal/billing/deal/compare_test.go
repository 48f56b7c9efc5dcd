package deal

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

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

func TestWhatCostsMoreOrGivesLess(t *testing.T) {
	type terms = license.Contract
	unchanged := func(*terms) {}
	for name, c := range map[string]struct {
		had, gets func(*terms)
		worse     bool
	}{
		"more overage seats":                     {unchanged, seats(5, 20), true},
		"more that are free":                     {free, seats(5, 20), false},
		"a committed seat becomes free overage":  {free, seats(4, 16), true},
		"another meter":                          {unchanged, hourly, true},
		"another meter, for nothing":             {unchanged, func(c *terms) { hourly(c); free(c) }, false},
		"fewer free minutes":                     {func(c *terms) { c.Seats.Metering.FreeMinutes = 5 }, func(c *terms) { c.Seats.Metering.FreeMinutes = 4 }, true},
		"fewer included uses":                    {func(c *terms) { c.Seats.Metering.IncludedUses = 5 }, func(c *terms) { c.Seats.Metering.IncludedUses = 4 }, true},
		"a price for overage that is gone":       {unchanged, func(c *terms) { seats(20, 0)(c); dearerUse(c) }, false},
		"named users in place of anybody":        {unchanged, named(50), true},
		"fewer versions":                         {unchanged, func(c *terms) { c.Constraint = "<=2027" }, true},
		"a range that can't be read stays":       {func(c *terms) { c.Constraint = "latest!" }, unchanged, false},
		"fewer versions of a product in a suite": {func(c *terms) { c.Seats.Weights = "fem 10 \n" }, func(c *terms) { c.Seats.Weights = "fem 10 <=2027\n" }, true},
	} {
		had := tell(t, c.had).license().Terms
		gets := had
		c.gets(&gets)
		require.Equal(t, c.worse, isWorse(&had, &gets), name)
	}
}
