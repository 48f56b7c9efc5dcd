package invoicing_test

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

var latest = shard.ReadOptions{Linearizable: true}

func (y *year) settings(t *testing.T, vendor core.VendorID, prefix string, s license.InvoiceSettings) {
	s.Seller, s.Tax = cmp.Or(s.Seller, party("Vector", "DE")), cmp.Or(s.Tax, vat(19))
	_, _, err := shard.Do(t.Context(), y.s, vendor.Account(), license.OpInvoiceSettings, &license.SetInvoiceSettings{By: byPlatform, Prefix: prefix, Settings: s})
	require.NoError(t, err)
}

// on sets the clock to noon of a day.
func (y *year) on(m time.Month, day billing.Day) {
	y.at((ofYear(m).First() + day - 1).UnixMillis() + 12*time.Hour.Milliseconds())
}

// sums requires what has been billed so far, in euros by product.
func (y *year) sums(t *testing.T, want map[core.ProductID]int64) {
	t.Helper()
	got, cents := make(map[core.ProductID]int64), make(map[core.ProductID]int64)
	for _, v := range y.kept(t) {
		for _, line := range v.Lines {
			require.NotZero(t, line.Amount, line.Description)
			got[line.Facts.ProductID] += line.Amount
		}
	}
	for product, euros := range want {
		cents[product] = euros * 100
	}
	require.Equal(t, cents, got)
}

// numbers requires that the vendor's invoices have these numbers.
func (y *year) numbers(t *testing.T, counts map[string]int) {
	t.Helper()
	var got, want []string
	for _, v := range y.kept(t) {
		got = append(got, v.Details.Number)
	}
	for prefix, count := range counts {
		for n := range count {
			want = append(want, fmt.Sprintf("%s%04d", prefix, n+1))
		}
	}
	require.ElementsMatch(t, want, got)
}

func (y *year) void(t *testing.T, m time.Month) {
	kept := y.kept(t)
	at := slices.IndexFunc(kept, func(v license.Invoice) bool { return v.Month == uint32(ofYear(m)) && !v.Void && v.Voids == "" })
	_, _, _, err := invoicing.VoidInvoice(t.Context(), y.s, "vector-de", kept[at].ID, byPlatform, "")
	require.NoError(t, err)
}

func (y *year) draftMonth(t *testing.T) billing.Month {
	standing, _, err := invoicing.ReadStanding(t.Context(), y.s, "vector-de", latest)
	require.NoError(t, err)
	return standing.DraftMonth(y.s)
}

type euros = map[core.ProductID]int64

// TestFeesInAdvance checks that every month ends up billed with what it costs, whatever happens to contracts,
// invoices and the option after it was billed. Each license costs 5,000.00 a month.
func TestFeesInAdvance(t *testing.T) {
	t.Parallel()
	y := newYear(t)
	cycle := func(c core.BillingCycle) func(*directory.GenerateLicense) {
		return func(g *directory.GenerateLicense) { g.Terms.Cycle, g.Terms.AutoRenew = c, false }
	}
	end := func(l *directory.License, m time.Month) {
		y.amend(t, l, license.AmendEnd, license.Contract{EndMillis: ofYear(m + 1).First().UnixMillis()})
	}
	y.generate(t, "month", cycle(core.BillingMonthly))
	y.generate(t, "quarter", cycle(core.BillingQuarterly))
	lowered, ended, revoked := y.generate(t, "lowered", cycle("yearly")), y.generate(t, "ended", cycle("yearly")), y.generate(t, "revoked", cycle("yearly"))
	y.runs(t, time.January, time.January)
	y.sums(t, euros{"month": 5000})

	y.settings(t, "vector-de", "INV-", license.InvoiceSettings{InAdvance: true})
	y.runs(t, time.February, time.March)
	want := euros{"month": 20_000, "quarter": 30_000, "lowered": 60_000, "ended": 60_000, "revoked": 60_000}
	y.sums(t, want)

	y.on(time.April, 16)
	y.amend(t, &lowered, license.AmendCommitFee, license.Contract{CommitFeeMinor: 200_000})
	end(&ended, time.August)
	y.on(time.April, 18)
	_, _, err := platform.SetLicenseStatus(t.Context(), y.s, directory.SetLicenseStatus{VendorID: "vector-de", ID: revoked.ID, Status: core.LicenseRevoked})
	require.NoError(t, err)
	require.Empty(t, y.byHand(t, time.January).Issued, "an old month takes no differences")
	y.settings(t, "vector-de", "INV-", license.InvoiceSettings{})
	y.runs(t, time.April, time.April)
	want["lowered"], want["ended"], want["revoked"] = 15_000+2500+1000+8*2000, 40_000, 15_000+3000
	y.sums(t, want)
	require.True(t, y.kept(t)[0].CreditNote)
	require.Empty(t, y.byHand(t, time.April).Issued)

	// April's credit note goes with the invoice that it corrects. What is void waits for its month to be run by hand, which bills it as it is by then.
	y.void(t, time.February)
	y.runs(t, time.May, time.May)
	y.sums(t, euros{"month": 15_000, "quarter": 15_000, "lowered": 0, "ended": 0, "revoked": 0})
	require.Len(t, y.byHand(t, time.February).Issued, 1)
	require.Empty(t, y.byHand(t, time.April).Issued)
	want["month"] = 25_000
	y.sums(t, want)

	end(&ended, time.October)
	y.runs(t, time.June, time.December)
	want["month"], want["quarter"], want["ended"] = 60_000, 60_000, 50_000
	y.sums(t, want)
	y.numbers(t, map[string]int{"INV-": len(y.kept(t))})
}

// TestDraftsWait checks that a month is issued once its days are over, with its corrections, and that the
// platform bills its plans and shares.
func TestDraftsWait(t *testing.T) {
	t.Parallel()
	y, ctx := newYear(t), t.Context()
	seller := party("Vector", "DE")
	y.settings(t, "vector-de", "RE-", license.InvoiceSettings{Seller: seller, DraftDays: 5, Tax: license.Tax{Category: "S", Rate: 19_00}})
	require.NoError(t, platform.EnsureOperatorVendor(ctx, y.s))
	_, _, err := shard.Do(ctx, y.s, core.OperatorVendor.Account(), license.OpInvoiceSettings, &license.SetInvoiceSettings{
		By: byPlatform, Prefix: "CL-", SetRates: true, Settings: license.InvoiceSettings{
			Seller: party("Platform", "DE"), Tax: vat(19), Rates: []license.ExchangeRate{{Currency: "USD", Month: uint32(ofYear(time.January)), Rate: billing.RateOne}},
		},
	})
	require.NoError(t, err)
	_, _, err = platform.ChangeTenant(ctx, y.s, "mercedes", platform.TenantChange{Plan: core.PlanProfessional, Actor: "operator"})
	require.NoError(t, err)
	y.generate(t, "cad", func(g *directory.GenerateLicense) { g.Terms.CommitQty, g.Terms.MaxOverage = 0, 20 })
	lease, _ := y.c.Checkout(0, y.key, "cad", 1)
	require.Equal(t, core.OK, lease.Code, lease.Detail)

	through := make(invoicing.InvoicedThrough)
	y.on(time.February, 5)
	require.NoError(t, invoicing.InvoiceVendors(ctx, y.s, ofYear(time.January), through))
	require.Empty(t, y.kept(t))
	month := y.draftMonth(t)
	drafts, _, err := invoicing.Drafts(ctx, y.s, "vector-de", month, false)
	require.NoError(t, err)
	require.Len(t, drafts, 1)
	require.Equal(t, ofYear(time.February).First()+5, drafts[0].Document("").Issued)
	correct := func(amount int64) {
		_, _, err := invoicing.CorrectDraft(ctx, y.s, "vector-de", drafts[0].ID, byPlatform, func(core.Currency) ([]license.Correction, error) {
			return []license.Correction{{Description: "Goodwill", Amount: amount}}, nil
		})
		require.NoError(t, err)
	}
	correct(-100_00)
	y.on(time.February, 6)
	node := y.c.Nodes[0] // a correction that comes while the invoice is on its way counts
	late := shard.New(shard.Config{Node: node, Engine: &beside{node, func() { correct(-500_00) }}, Domain: "example.test", Now: y.c.Now})
	require.NoError(t, invoicing.InvoiceVendors(ctx, late, ofYear(time.January), through))
	y.runs(t, time.January, time.January)
	month = y.draftMonth(t)
	require.Zero(t, month)

	received := func(account core.TenantID) (all []string) {
		page, _, err := invoicing.Received(ctx, y.s, account, invoicing.Filter{Limit: 10}, latest)
		require.NoError(t, err)
		for _, v := range page.Items {
			all = append(all, fmt.Sprint(v.Details.Number, " ", v.Details.Buyer.Name, ": ", v.Lines[0].Facts.Kind, " ", v.Total, " + ", v.Details.TaxMinor, " ", v.Currency))
		}
		return all
	}
	pro, _ := core.PlanProfessional.Terms()
	tax, err := billing.TaxOn(pro.FeeMinor, 19_00)
	require.NoError(t, err)
	require.ElementsMatch(t, []string{
		"RE-0001 Mercedes: commit 500000 + 95000 EUR", fmt.Sprintf("CL-0001 Mercedes: plan %d + %d USD", pro.FeeMinor, tax),
	}, received("mercedes"))
	require.Equal(t, []string{"CL-0002 Vector: share 1250 + 238 EUR"}, received(vectorAccount))
	again, err := invoicing.RunInvoices(ctx, y.s, core.OperatorVendor, ofYear(time.January), byPlatform, true)
	require.NoError(t, err)
	require.Empty(t, again.Issued)
}

// TestDraftsIssuedEarly checks that sending one again issues no other, and that no draft waits for a void one,
// since the month's run would not issue it.
func TestDraftsIssuedEarly(t *testing.T) {
	t.Parallel()
	y, ctx, january := newYear(t), t.Context(), ofYear(time.January)
	y.settings(t, "vector-de", "INV-", license.InvoiceSettings{DraftDays: 5})
	y.generate(t, "cad", nil)
	y.generate(t, "ide", func(g *directory.GenerateLicense) { g.Terms.Currency = "USD" })
	y.on(time.February, 2)
	drafts := func(byHand bool) (ids []string) {
		all, _, err := invoicing.Drafts(ctx, y.s, "vector-de", january, byHand)
		require.NoError(t, err)
		for _, v := range all {
			ids = append(ids, v.ID)
		}
		return ids
	}
	ids := drafts(false)
	require.Len(t, ids, 2)
	issue := func() core.DeliveryState {
		run, err := invoicing.IssueDraft(ctx, y.s, "vector-de", ids[0], byPlatform)
		require.NoError(t, err)
		return run.Issued[0].Sent.State
	}
	require.Empty(t, issue())
	_, _, err := shard.Do(ctx, y.s, vectorAccount, license.OpVendorSettings, &license.VendorSettings{
		By: byPlatform, Set: license.ChangedURL | license.ChangedToken, Invoice: license.InvoiceHook{URL: "https://127.0.0.1:1/invoices", Token: "key-1"},
	})
	require.NoError(t, err)
	require.Equal(t, core.DeliveryPending, issue())
	y.numbers(t, map[string]int{"INV-": 1})

	y.void(t, time.January)
	require.Equal(t, ids[1:], drafts(false))
	require.Equal(t, []string{ids[0] + "-r2", ids[1]}, drafts(true))
	y.on(time.February, 6)
	require.NoError(t, invoicing.InvoiceVendors(ctx, y.s, january, make(invoicing.InvoicedThrough)))
	y.billed(t, 1)
}

// TestStartIsPutOff checks that a fee billed in advance is credited then, and that the customer still finds both.
func TestStartIsPutOff(t *testing.T) {
	t.Parallel()
	y := newYear(t)
	y.settings(t, "vector-de", "INV-", license.InvoiceSettings{InAdvance: true})
	l := y.generate(t, "cad", func(g *directory.GenerateLicense) {
		g.Terms.StartMillis = (ofYear(time.April).First() + 15).UnixMillis()
	})
	y.runs(t, time.January, time.March)
	y.amend(t, &l, license.AmendStart, license.Contract{StartMillis: ofYear(time.August).First().UnixMillis()})
	y.runs(t, time.April, time.April)
	received, _, err := invoicing.Received(t.Context(), y.s, "mercedes", invoicing.Filter{Limit: 10}, latest)
	require.NoError(t, err)
	require.Len(t, received.Items, 2)
	require.Equal(t, []int64{-2500_00, 2500_00}, []int64{received.Items[0].Total, received.Items[1].Total})
	issued, _, err := invoicing.Issued(t.Context(), y.s, "vector-de", invoicing.Filter{Customer: l.CRMAccount, Limit: 10}, latest)
	require.NoError(t, err)
	require.Equal(t, received, issued)
	y.runs(t, time.May, time.July)
	y.billed(t, 1)
}

// interrupted does something once, just after the third invoice has been put into an account.
type interrupted struct {
	shard.Engine
	count atomic.Int64
	do    func()
}

func (e *interrupted) Propose(ctx context.Context, group cluster.GroupID, command []byte) (cluster.Reply, error) {
	reply, err := e.Engine.Propose(ctx, group, command)
	if h, _, _, bad := fsm.SplitHeader(command); bad == nil && h.Op == license.OpIssueInvoice.Op && e.count.Add(1) == 3 {
		e.do()
		return cluster.Reply{}, cluster.ErrOutcomeUnknown
	}
	return reply, err
}

// TestNumbersHaveNoGaps checks numbers across a lost answer and leader, runs beside each other and changes of
// the prefix; and that an invoice for two tenants is shown to neither.
func TestNumbersHaveNoGaps(t *testing.T) {
	t.Parallel()
	y, ctx := newYear(t), t.Context()
	const customers = 6
	var licenses []directory.License
	for i := range customers {
		id := core.TenantID(fmt.Sprint("customer-", i))
		_, err := platform.CreateTenant(ctx, y.s, platform.CreateTenantRequest{ID: id})
		require.NoError(t, err)
		licenses = append(licenses, y.generate(t, "cad", func(g *directory.GenerateLicense) {
			g.TenantID, g.CRMAccount, g.OpportunityID = id, "ACC-"+string(id), string(id)
		}))
	}
	vendor, _, err := platform.Vendor(ctx, y.s, "vector-de", latest)
	require.NoError(t, err)
	leader := y.c.Leader(cluster.GroupID(vendor.Group))
	node := y.c.Nodes[(leader+1)%3]
	y.s = y.c.Shards[(leader+2)%3]
	y.on(time.February, 1)
	losing := shard.New(shard.Config{Node: node, Engine: &interrupted{Engine: node, do: func() { y.c.Stop(leader) }}, Domain: "example.test", Now: y.c.Now})
	run := func(s *shard.Shard, m time.Month) error {
		_, err := invoicing.RunInvoices(ctx, s, "vector-de", ofYear(m), byPlatform, true)
		return err
	}
	require.Eventually(t, func() bool { return run(losing, time.January) == nil }, time.Minute, 50*time.Millisecond)
	y.numbers(t, map[string]int{"INV-": customers})

	y.settings(t, "vector-de", "RE-", license.InvoiceSettings{})
	y.on(time.March, 1)
	var runs sync.WaitGroup
	for _, s := range []*shard.Shard{losing, y.s} {
		runs.Go(func() { _ = run(s, time.February) }) // one may give up
	}
	runs.Wait()
	require.NoError(t, run(y.s, time.February))
	y.settings(t, "vector-de", "INV-", license.InvoiceSettings{})
	y.void(t, time.January)
	y.numbers(t, map[string]int{"INV-": customers + 1, "RE-": customers})
	y.billed(t, 2*customers-1)

	shared := billing.Invoice{Vendor: "vector-de", CRMAccount: licenses[0].CRMAccount, Currency: "EUR", Period: ofYear(time.February)}
	read := func(part int, of ...directory.License) error {
		v := license.Invoice{ID: string(shared.WithPart(part).ID), Revision: 1, CRMAccount: shared.CRMAccount, Month: uint32(shared.Period), Currency: "EUR"}
		for _, l := range of {
			v.Lines, v.Total = append(v.Lines, license.InvoiceLine{LicenseID: l.ID, Amount: 1}), v.Total+1
		}
		_, _, err := shard.Do(ctx, y.s, vectorAccount, license.OpIssueInvoice, &license.IssueInvoice{By: byPlatform, Invoice: v})
		require.NoError(t, err)
		_, _, err = invoicing.ReadReceived(ctx, y.s, licenses[0].TenantID, v.ID, latest)
		return err
	}
	require.NoError(t, read(2, licenses[0]))
	require.True(t, shard.RefusedWith(read(3, licenses[0], licenses[1]), core.NotFound))
	require.True(t, shard.RefusedWith(read(4, licenses[1]), core.NotFound))
}
