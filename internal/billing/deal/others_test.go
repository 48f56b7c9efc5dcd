package deal

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestAddOnsStopRenewingInFormat5(t *testing.T) {
	withAddOn := func(y *story) *story { return y.old().sell("02-10", 2, 400, addOn, renews) }
	renewing := func(y *story) string {
		var all []string
		for _, l := range y.licenses {
			if l.Terms.AutoRenew {
				all = append(all, string(l.ID))
			}
		}
		return strings.Join(all, " ")
	}
	stories{
		"the vendor cancels":            {func(y *story) { withAddOn(withAddOn(y)).first().set(stops) }, ""},
		"and changes what they inherit": {func(y *story) { withAddOn(y).first().set(stops, also(borrows)) }, ""},
		"the customer refuses":          {func(y *story) { withAddOn(y).first().refuse("renewal", false) }, ""},
		"it refuses a sudden renewal": {func(y *story) {
			withAddOn(y.set(stops)).first().on("12-20").set(renews).refuse("end-2028-01-01", false)
		}, ""},
		"an add-on is canceled":          {func(y *story) { withAddOn(withAddOn(y)).set(stops) }, "lic-1 lic-2"},
		"another term changes":           {func(y *story) { withAddOn(y).first().price(9, 1800) }, "lic-1 lic-2"},
		"the license has never renewed":  {func(y *story) { withAddOn(y.set(stops)).first().price(9, 1800) }, "lic-2"},
		"the license is revoked":         {func(y *story) { withAddOn(y).first().revoke(false) }, "lic-1 lic-2"},
		"a revoked add-on is left alone": {func(y *story) { withAddOn(y).revoke(false).first().set(stops) }, "lic-2"},
	}.see(t, renewing, renews)

	y := withAddOn(tell(t, renews))
	y.license().Before = &directory.Amended{}
	_, refusal := y.try(func(d *Draft) *Refusal { return d.Refuse("lic-1", "renewal", d.Now, false) })
	require.Equal(t, core.Overloaded, refusal.Code, "the add-on's own amendment is under way")
}

func TestQuoteNamesTheLicensesThatEnd(t *testing.T) {
	annul := func(y *story) { y.revoke(true) }
	successor := func(y *story) { y.sell("2028-01-01", 5, 1100, nextYear) }
	for name, c := range map[string]struct {
		before, change func(*story)
		want           string
	}{
		"add-ons": {
			func(y *story) { y.set(renews).sell("02-10", 2, 400, addOn, renews).sell("02-10", 2, 400, addOn) },
			func(y *story) { y.first().set(stops) }, "[{lic-2 true 2027-12-31}]",
		},
		"a successor is annulled":    {successor, annul, "[{lic-1 false 2027-12-31}]"},
		"a successor is refused":     {successor, func(y *story) { y.refuse("license", false) }, "[{lic-1 false 2027-12-31}]"},
		"a successor is amended":     {successor, func(y *story) { y.price(9, 1800) }, "[]"},
		"the earlier one is over":    {func(y *story) { y.revoke(false); successor(y) }, annul, "[]"},
		"another successor remains":  {func(y *story) { successor(y); y.sell("2029-01-01", 5, 1200, ends("2030-01-01")); y.id = "lic-2" }, annul, "[]"},
		"an add-on is annulled":      {func(y *story) { y.sell("2028-01-01", 2, 400, addOn, nextYear) }, annul, "[]"},
		"the license before it ends": {successor, func(y *story) { y.first().revoke(false) }, "[]"},
	} {
		y := tell(t)
		c.before(y)
		before := New(y.licenses, y.now).After()
		c.change(y)
		require.Equal(t, c.want, fmt.Sprint(Ending(before, y.licenses, y.license())), name)
	}
}
