package tenant_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestAnEndIsFollowedIntoOtherPools by the metric, Today and the alert.
func TestAnEndIsFollowedIntoOtherPools(t *testing.T) {
	type change = func(*license.License)
	type sale = func(*desk, core.LicenseID)
	later := midnight + 100*day
	own := func(product core.ProductID, seats int64, changes ...change) sale {
		return func(d *desk, id core.LicenseID) {
			d.provide(id, seats, 0, append(changes, licensedProduct(product))...)
		}
	}
	tokens := func(units int64, changes ...change) sale {
		return func(d *desk, id core.LicenseID) { d.tokens(id, units, 0, changes...) }
	}
	old, next := until(midnight), func(l *license.License) { from(midnight)(l); until(later)(l) }
	renews, rival := func(l *license.License) { l.AutoRenew = true }, func(l *license.License) { l.VendorID = "rival" }
	solver := own("solver", 2, old)
	for name, c := range map[string]struct {
		sold  []sale
		end   int64
		today string
	}{
		"into tokens":         {[]sale{solver, tokens(10, next)}, later, ""},
		"which renew":         {[]sale{solver, tokens(10, next, renews)}, core.NoEnd, ""},
		"which are fewer":     {[]sale{solver, tokens(9, next)}, later, "smaller"},
		"with an add-on":      {[]sale{solver, own("solver", 1, old, addOn), tokens(15, next)}, later, ""},
		"without the add-on":  {[]sale{solver, own("solver", 1, old, addOn), tokens(10, next)}, later, "smaller"},
		"after a gap":         {[]sale{solver, tokens(10, next, from(midnight+day))}, midnight, "ends"},
		"of another vendor":   {[]sale{solver, tokens(10, next, rival)}, midnight, "ends"},
		"which are revoked":   {[]sale{solver, tokens(10, next, licensedStatus(core.LicenseRevoked))}, midnight, "ends"},
		"which run already":   {[]sale{solver, tokens(10, until(later))}, midnight, "ends"},
		"out of tokens":       {[]sale{tokens(10, old), own("solver", 2, next), own("mesher", 5, next, renews)}, later, ""},
		"and their add-on":    {[]sale{tokens(5, old), tokens(5, old, addOn, weighing()), own("solver", 2, next), own("mesher", 5, next)}, later, ""},
		"one product is left": {[]sale{tokens(10, old), own("solver", 2, next)}, midnight, "ends"},
		"one product leaves":  {[]sale{tokens(10, old), tokens(10, next, weighing(mesher2)), own("solver", 2, next)}, later, ""},
		"one product ends":    {[]sale{tokens(10, old), tokens(10, next, weighing(mesher2))}, midnight, "smaller"},
	} {
		d := poolDesk(t)
		for i, sell := range c.sold {
			sell(d, core.LicenseID(rune('a'+i)))
		}
		require.Equal(t, c.end, d.use("acme", license.SumUse{}).Items[0].EndMillis, name)
		today := ""
		for _, found := range d.concerns("acme", "", d.now) {
			if found.EndMillis != 0 {
				today = map[bool]string{true: "smaller", false: "ends"}[found.Shrinks]
			}
		}
		require.Equal(t, c.today, today, name)
		require.Equal(t, c.today == "ends", len(d.concerns("", "vector", d.now)) > 0, name)
		d.sweep()
		require.Equal(t, c.today == "ends", slices.ContainsFunc(d.alerts(), func(a license.Alert) bool { return a.Rule == core.AlertLicenseEnds }), name)
	}
}

func TestTokensReplaceARevokedLicense(t *testing.T) {
	d := poolDesk(t)
	d.provide("old", 2, 0, licensedProduct("solver"))
	d.provide("old", 2, 0, licensedProduct("solver"), licensedStatus(core.LicenseRevoked))
	require.Len(t, d.concerns("acme", "", d.now), 1)
	d.tokens("new", 10, 0)
	require.Empty(t, d.concerns("acme", "", d.now))
}

func TestTakeOverIsAConcernUntilAWeekAfterIt(t *testing.T) {
	for name, c := range map[string]struct {
		old  func(*license.License)
		want bool
	}{
		"it ends": {until(midnight), true}, "it ends much later": {until(midnight + 99*day), false},
		"it renews": {func(l *license.License) { l.EndMillis, l.AutoRenew = midnight, true }, false},
	} {
		d := poolDesk(t)
		d.provide("old", 2, 0, c.old, licensedProduct("solver"))
		d.tokens("new", 10, 0, from(midnight))
		told := func(now int64) bool {
			return slices.ContainsFunc(d.concerns("acme", "", now), func(c license.Concern) bool {
				return c.LicenseID == "new" && c.TakesOver != "" && c.TakeOverMillis == midnight
			})
		}
		require.Equal(t, []bool{c.want, c.want, false}, []bool{told(d.now), told(midnight + 6*day), told(midnight + 7*day)}, name)
	}
}
