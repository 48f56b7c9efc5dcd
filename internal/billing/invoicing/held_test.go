package invoicing_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
)

// watched is a year whose leader remembers which vendors it has finished, as a running node does.
type watched struct {
	*year
	through invoicing.InvoicedThrough
}

func newWatched(t *testing.T, s license.InvoiceSettings) *watched {
	y := &watched{newYear(t), make(invoicing.InvoicedThrough)}
	y.settings(t, "vector-de", "INV-", s)
	return y
}

// look does what the leader does every few seconds.
func (y *watched) look(t *testing.T) {
	t.Helper()
	require.NoError(t, invoicing.InvoiceVendors(t.Context(), y.s, billing.DayAt(y.s.Now().UnixMilli()).Month()-1, y.through))
}

// create chooses "Create invoices" in the portal, and returns how many drafts that holds.
func (y *watched) create(t *testing.T, m time.Month) int64 {
	t.Helper()
	run, err := invoicing.RunComplete(t.Context(), y.s, "vector-de", ofYear(m), byPlatform)
	require.NoError(t, err)
	return run.Held
}

// holds requires the totals of the drafts that are listed, and that Home counts as many.
func (y *watched) holds(t *testing.T, euros ...int64) {
	t.Helper()
	waiting, _, err := invoicing.WaitingDrafts(t.Context(), y.s, "vector-de", "", latest)
	require.NoError(t, err)
	drafts := waiting.Items
	var got []int64
	for i := range drafts {
		require.Equal(t, invoicing.HeldForDetails, drafts[i].HeldFor)
		got = append(got, drafts[i].Total/100)
	}
	require.Equal(t, euros, got)
	standing, _, err := invoicing.ReadStanding(t.Context(), y.s, "vector-de", latest)
	require.NoError(t, err)
	var counted int64
	for _, m := range standing.Ledger.Months {
		counted += m.Held
	}
	require.EqualValues(t, len(euros), counted)
}

func (y *watched) asks(t *testing.T, tenant core.TenantID) bool {
	t.Helper()
	wanted, err := invoicing.DetailsWanted(t.Context(), y.s, tenant, []core.VendorID{"vector-de"}, latest)
	require.NoError(t, err)
	return wanted
}

// sell signs a customer up, without an address, and sells it a license from the first of a month.
func (y *watched) sell(t *testing.T, tenant core.TenantID, from time.Month) {
	_, err := platform.CreateTenant(t.Context(), y.s, platform.CreateTenantRequest{ID: tenant})
	require.NoError(t, err)
	y.generate(t, "cad", func(g *directory.GenerateLicense) {
		g.TenantID, g.CRMAccount, g.OpportunityID = tenant, "ACC-"+string(tenant), "SF-"+string(tenant)
		g.Terms.StartMillis = ofYear(from).First().UnixMillis()
	})
}

// TestAHeldDraftIsFoundAndIssued sells to a new customer after the month has ended, and before it is run.
func TestAHeldDraftIsFoundAndIssued(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		month, from              time.Month // of the sale, and of the license's first day; the vendor is new in January
		arrears, automatic, late bool       // late: the details come after the next month's run
		by                       string     // who enters what is missing
	}{
		"a new vendor's first invoice":  {month: time.January, from: time.January, by: "vendor"},
		"completed by the customer":     {month: time.January, from: time.January, by: "customer"},
		"without the seller's address":  {month: time.January, from: time.January, by: "seller"},
		"completed a month later":       {month: time.January, from: time.January, by: "customer", late: true},
		"after the automatic run":       {month: time.March, from: time.March, by: "vendor"},
		"backdated, in arrears":         {month: time.March, from: time.February, by: "customer", arrears: true},
		"by a late automatic run":       {month: time.March, from: time.March, by: "customer", automatic: true},
		"by a late run, and in arrears": {month: time.March, from: time.February, by: "vendor", arrears: true, automatic: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			settings := license.InvoiceSettings{InAdvance: !c.arrears}
			y := newWatched(t, settings)
			if y.on(c.month, 4); !c.automatic {
				y.look(t)
			}
			y.sell(t, "hella", c.from)
			if c.by == "seller" {
				y.enter(t, "hella", party("Hella", "DE"))
				y.settings(t, "vector-de", "INV-", license.InvoiceSettings{InAdvance: true, Seller: license.Party{Name: "Vector"}})
			}
			if !c.automatic {
				require.EqualValues(t, 1, y.create(t, c.month-1))
			}
			y.look(t)
			y.holds(t, 5000)
			require.Equal(t, c.by != "seller", y.asks(t, "hella"))

			y.on(c.month, 5) // what is sold afterward waits for the next run
			y.sell(t, "bosch", c.from)
			require.False(t, y.asks(t, "bosch"))
			y.enter(t, "bosch", party("Bosch", "DE"))
			y.look(t)
			y.holds(t, 5000)
			require.Empty(t, y.kept(t))

			issued := int64(5000)
			if c.late {
				y.on(c.month+1, 1)
				y.look(t)
				y.holds(t, 5000, 5000)
				issued = 20_000
			}
			switch c.by {
			case "vendor":
				_, _, err := invoicing.SetCustomer(t.Context(), y.s, "vector-de", "ACC-hella", &license.Buyer{Party: party("Hella", "DE")}, byPlatform)
				require.NoError(t, err)
			case "customer":
				y.enter(t, "hella", party("Hella", "DE"))
			default:
				y.settings(t, "vector-de", "INV-", settings)
			}
			y.look(t)
			y.holds(t)
			y.sums(t, map[core.ProductID]int64{"cad": issued})
			require.False(t, y.asks(t, "hella"))

			y.on(c.month+1, 2)
			y.look(t)
			require.Zero(t, y.create(t, c.month))
			y.sums(t, map[core.ProductID]int64{"cad": 20_000}) // two months for each, once
		})
	}
}

// TestAHeldReplacementIsIssued voids two invoices, but asks only for the first one's replacement.
func TestAHeldReplacementIsIssued(t *testing.T) {
	t.Parallel()
	y := newWatched(t, license.InvoiceSettings{})
	y.sell(t, "hella", time.January)
	y.on(time.February, 1)
	y.byHand(t, time.January) // without an address
	y.voidNumber(t, "INV-0001")
	y.generate(t, "ide", nil)
	require.EqualValues(t, 1, y.create(t, time.January))
	y.voidNumber(t, "INV-0003")
	y.look(t)
	y.holds(t, 5000)
	require.True(t, y.asks(t, "hella"))

	y.enter(t, "hella", party("Hella", "DE"))
	y.look(t)
	y.look(t)
	y.holds(t)
	require.Equal(t, "INV-0001", y.numbered(t, "INV-0005").Details.ReplacesNumber)
	require.Len(t, y.kept(t), 5)
}

// TestAHeldPastMonthBillsNothingInAdvance runs January in April, which leaves a yearly fee to the latest month's run.
func TestAHeldPastMonthBillsNothingInAdvance(t *testing.T) {
	t.Parallel()
	y := newWatched(t, license.InvoiceSettings{InAdvance: true})
	y.on(time.April, 4)
	y.look(t)
	y.sell(t, "hella", time.January)
	y.generate(t, "ide", yearly)
	require.EqualValues(t, 1, y.create(t, time.January))
	y.look(t)
	y.holds(t, 5000)
	y.enter(t, "hella", party("Hella", "DE"))
	y.look(t)
	y.sums(t, map[core.ProductID]int64{"cad": 5000})
}
