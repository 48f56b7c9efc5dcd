package deal

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestRenewalIntoAnotherPoolInherits(t *testing.T) {
	type (
		old    = directory.License
		asking = directory.GenerateLicense
	)
	const (
		one, two = "cad 5 \n", "cad 1 \nfem 1 \n"
		metering = "metering=peak month, free_minutes=10"
		all      = "share=user_host, max_borrow_days=7, named_users=9, " + metering
	)
	had := func(product core.ProductID, changes ...func(*old)) old {
		l := tell(t).license()
		l.ProductID, l.Terms.Seats = product, license.SeatTerms{
			Share: core.ShareUserHost, BorrowDays: 7, NamedUsers: 9, Attributes: `{"a":"b"}`,
			Metering: license.Metering{Unit: core.UnitPeakMonth, FreeMinutes: 10, IncludedUses: 3},
		}
		for _, change := range changes {
			change(l)
		}
		return *l
	}
	ask := func(product core.ProductID, weights license.Weights, changes ...func(*asking)) asking {
		c := asking{ProductID: product}
		c.Terms.Currency, c.Terms.StartMillis, c.Terms.Seats.Weights = "EUR", at("2028-01-01"), weights
		for _, change := range changes {
			change(&c)
		}
		return c
	}
	revoked := func(day string) func(*old) {
		return func(l *old) { l.Status, l.RevokedMillis, l.Terms.EndMillis = core.LicenseRevoked, at(day)+1, 0 }
	}
	cad, suite, tokens := had("cad"), had("suite", func(l *old) { l.Terms.Seats.Weights = two }), ask("tokens", one)
	other := had("fem", func(l *old) { l.Terms.Seats.BorrowDays, l.Terms.Seats.Metering.IncludedUses = 1, 1 })
	stated := ask("tokens", one, func(c *asking) { c.Without, c.Terms.Seats.BorrowDays = license.AmendShare|license.AmendMetering, 2 })
	for name, c := range map[string]struct {
		had  []old
		ask  asking
		want string
	}{
		"own to tokens":      {[]old{other, cad}, tokens, all},
		"suite to own":       {[]old{suite}, ask("cad", ""), all},
		"suite to suite":     {[]old{suite}, ask("pro", two), all},
		"two to a suite":     {[]old{cad, had("fem")}, ask("pro", two), "max_borrow_days=7, " + metering},
		"two that differ":    {[]old{cad, other}, ask("pro", two), metering},
		"two of one product": {[]old{cad, suite}, tokens, "share=user_host, max_borrow_days=7, " + metering},
		"a new product too":  {[]old{cad}, ask("pro", two), ""},
		"another product":    {[]old{cad}, ask("fem", ""), ""},
		"stated terms":       {[]old{cad}, stated, "max_borrow_days=2, named_users=9"},
		"to an add-on":       {[]old{cad}, ask("tokens", one, func(c *asking) { c.Terms.AddOn = true }), ""},
		"from an add-on":     {[]old{had("cad", func(l *old) { l.Terms.AddOn = true })}, tokens, ""},
		"revoked that day":   {[]old{had("cad", revoked("2028-01-01"))}, tokens, all},
		"revoked earlier":    {[]old{had("cad", revoked("06-01"))}, tokens, ""},
		"it runs on":         {[]old{had("cad", func(l *old) { l.Terms.EndMillis = 0 })}, tokens, ""},
		"it renews":          {[]old{had("cad", func(l *old) { l.Terms.AutoRenew = true })}, tokens, ""},
	} {
		t.Run(name, func(t *testing.T) {
			d, weights := New(nil, at("2028-01-01")+2), c.ask.Terms.Seats.Weights
			d.Others = c.had
			c.ask.Decision = &directory.Decision{Deal: d.Generate(&c.ask)}
			var quoted []string
			for _, term := range Describe(nil, c.ask.License(d.Now), d.Now).Terms[8:] { // after those that every quote has
				if term.Term != "weights" {
					quoted = append(quoted, term.Term+"="+term.Value)
				}
			}
			require.Equal(t, c.want, strings.Join(quoted, ", "))
			require.Equal(t, weights, c.ask.Terms.Seats.Weights)
		})
	}
}
