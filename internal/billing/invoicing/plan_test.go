package invoicing

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// totals returns the buyer and the total of each invoice.
func totals(all []Invoice) (lines []string) {
	for _, v := range all {
		lines = append(lines, fmt.Sprintf("%s (%s) %d", v.Details.Buyer.Name, v.Details.Buyer.ID, v.Total))
	}
	return lines
}

func (m *market) drafts(vendor core.VendorID) []Invoice {
	m.t.Helper()
	return report(m, func(ctx context.Context, s *shard.Shard) ([]Invoice, shard.Freshness, error) {
		return Drafts(ctx, s, vendor, march, true)
	})
}

// TestDraftHasTheTermsOfBothParties follows one draft: it is read, corrected and issued.
func TestDraftHasTheTermsOfBothParties(t *testing.T) {
	m, id := newMarket(t).billedThrough(february), invoiceID("vector", "ACC-bmw", march)
	seller, tax := license.Party{Name: "Vector GmbH", Country: "DE"}, license.Tax{Category: "S", Rate: 19_00}
	m.terms["@vector"] = license.InvoiceTerms{Settings: license.InvoiceSettings{
		Seller: seller, IBAN: "DE89", BIC: "COBA", Note: "HRB 1", Tax: tax, Payment: license.PaymentTerms{Stated: true, Days: 30}, DraftDays: 14,
	}}
	m.terms["bmw"] = license.InvoiceTerms{Buyer: license.Buyer{Party: license.Party{Name: "Own"}, Reference: "own", Language: "de"}}
	m.terms["@vector ACC-bmw"] = license.InvoiceTerms{Buyer: license.Buyer{PurchaseOrder: "PO-1", Orders: []license.LicenseOrder{{LicenseID: "lic-2", PurchaseOrder: "PO-2"}}}}
	corrections := []license.Correction{{Description: "Goodwill", Amount: -80_00}}
	m.terms[id] = license.InvoiceTerms{Corrections: corrections}
	first, last := uint32(march.First()-unixDay(0)), uint32(march.Last()-unixDay(0))
	facts := func(kind string) license.LineFacts {
		return license.LineFacts{Kind: kind, ProductID: "cad", Name: "cad", Seats: 5, FirstDay: first, LastDay: last, PurchaseOrder: "PO-2"}
	}
	want := Invoice{Vendor: "vector", Draft: true,
		ID: id, Revision: 1, CRMAccount: "ACC-bmw", CustomerName: "bmw AG", Month: uint32(march), Currency: "EUR", Total: 1000_00, CreatedMillis: (april.First() + 14).UnixMillis(),
		Lines: []license.InvoiceLine{
			{LicenseID: "lic-2", Description: "cad - Commit (5 licenses)", Amount: 1000_00, Quantity: 1, UnitPrice: 1000_00, Facts: facts("commit")},
			{LicenseID: "lic-2", Description: "cad - Overage (8 checkouts)", Amount: 80_00, Quantity: 8, UnitPrice: 10_00, PerUnit: true, Facts: facts("overage")},
			{Description: "Goodwill", Amount: -80_00, Quantity: 1, Facts: license.LineFacts{Kind: license.LineCorrection, FirstDay: first, LastDay: last}},
		},
		Details: license.InvoiceDetails{
			Seller: seller, Buyer: license.Party{ID: "ACC-bmw", Name: "Own"}, IBAN: "DE89", BIC: "COBA", Note: "HRB 1", Reference: "own", Language: "de",
			PurchaseOrder: "PO-1", Payment: license.PaymentTerms{Stated: true, Days: 30}, Tax: tax, TaxMinor: 190_00, OwnEntry: true, Withheld: true,
		}}
	draft := func() Invoice {
		return report(m, func(ctx context.Context, s *shard.Shard) (Invoice, shard.Freshness, error) {
			return Draft(ctx, s, "vector", id)
		})
	}
	require.Equal(t, want, draft())

	shardtest.Command(m.Script, license.OpCorrections, nil)
	var corrected Invoice
	require.Equal(t, []any{shardtest.To("@vector", &license.SetCorrections{By: operator, ID: id, Items: corrections})}, m.EachFailure(func() (err error) {
		corrected, _, err = CorrectDraft(t.Context(), m.Shard, "vector", id, operator, func(core.Currency) ([]license.Correction, error) { return corrections, nil })
		return err
	}))
	require.Equal(t, want, corrected)

	var run InvoiceRun
	sent := m.EachFailure(func() (err error) {
		run, err = IssueDraft(t.Context(), m.Shard, "vector", id, operator)
		return err
	})
	want.CreatedMillis = 0
	require.Equal(t, InvoiceRun{Month: march, Issued: []license.Invoice{want.Invoice}, Applied: "g1:7"}, run)
	billed := BilledInvoice("vector", &want.Invoice)
	body, err := billed.AppendWebhook(nil, "example.test")
	require.NoError(t, err)
	require.Equal(t, []any{shardtest.To("@vector", &license.IssueInvoice{By: operator, Invoice: want.Invoice, Body: body, Shares: []license.Share{
		{LicenseID: "lic-2", First: uint32(march), Last: uint32(march), Prepaid: true, Minor: 1000_00},
		{LicenseID: "lic-2", Overage: true, First: uint32(march), Last: uint32(march), Of: uint32(march)},
	}})}, sent)

	entered := license.Buyer{Party: license.Party{Name: "Entered"}, Reference: "entered", Language: "en", Payment: license.PaymentTerms{Stated: true}}
	m.terms["@vector ACC-bmw"], m.Now = license.InvoiceTerms{Buyer: entered}, m.Now.AddDate(0, 0, 10)
	v := draft()
	d := &v.Details
	require.Equal(t, []any{"Entered", "entered", "en", entered.Payment, false}, []any{d.Buyer.Name, d.Reference, d.Language, d.Payment, d.OwnEntry}, "the vendor's entry comes first")
	require.Equal(t, (april.First() + 19).UnixMillis(), v.CreatedMillis, "it is overdue")
	corrections[0].Amount = -2000_00
	v = draft()
	require.Equal(t, []any{true, license.PaymentTerms{}, int64(-174_80)}, []any{v.CreditNote, v.Details.Payment, v.Details.TaxMinor})

	m.billedThrough(march).charges = nil
	m.invoices["@vector"] = []license.Invoice{want.Invoice}
	require.Equal(t, []any{shardtest.To("@vector", &license.ResendInvoice{By: operator, ID: id, Body: body})}, m.EachFailure(func() (err error) {
		run, err = IssueDraft(t.Context(), m.Shard, "vector", id, operator)
		return err
	}))
	require.Equal(t, InvoiceRun{Month: march, Issued: []license.Invoice{want.Invoice}, Known: 1, Applied: "g1:7,d:7"}, run)
}

func TestUnknownDrafts(t *testing.T) {
	m := newMarket(t).billedThrough(february)
	for _, id := range []string{"", "2026-03", "inv-2026-13", invoiceID("vector", "ACC-bmw", april), invoiceID("rival", "ACC-mercedes", march)} {
		_, _, err := Draft(t.Context(), m.Shard, "vector", id)
		requireRefusal(t, core.NotFound, err)
		_, _, err = CorrectDraft(t.Context(), m.Shard, "vector", id, operator, nil)
		requireRefusal(t, core.NotFound, err)
		_, err = IssueDraft(t.Context(), m.Shard, "vector", id, operator)
		requireRefusal(t, core.NotFound, err)
	}
	_, _, err := CorrectDraft(t.Context(), m.Shard, "vector", invoiceID("vector", "ACC-bmw", march), operator,
		func(core.Currency) ([]license.Correction, error) { return nil, io.EOF })
	require.ErrorIs(t, err, io.EOF)
}

// TestDraftThatCannotBeComputed checks that it does not pass for missing, and holds up no other.
func TestDraftThatCannotBeComputed(t *testing.T) {
	m, id := newMarket(t).billedThrough(february), invoiceID("vector", "ACC-bmw", march)
	m.charges[4].Sum.Minor++
	_, _, err := Drafts(t.Context(), m.Shard, "vector", march, true)
	require.ErrorIs(t, err, billing.ErrRecord)
	_, _, err = Draft(t.Context(), m.Shard, "vector", id)
	require.ErrorIs(t, err, billing.ErrRecord)
	_, _, err = CorrectDraft(t.Context(), m.Shard, "vector", id, operator, nil)
	require.ErrorIs(t, err, billing.ErrRecord)
	_, err = IssueDraft(t.Context(), m.Shard, "vector", id, operator)
	require.ErrorIs(t, err, billing.ErrRecord)

	run, err := IssueDraft(t.Context(), m.Shard, "vector", invoiceID("vector", "ACC-mercedes", march), operator)
	require.NoError(t, err)
	require.Len(t, run.Issued, 1)
}

// TestSharedAccountHasNoOwnEntry checks that one tenant's address is not put on an invoice that also bills another.
func TestSharedAccountHasNoOwnEntry(t *testing.T) {
	m := newMarket(t).billedThrough(february)
	own := license.InvoiceTerms{Buyer: license.Buyer{Party: license.Party{Name: "Own"}}}
	m.terms["mercedes"], m.terms["bmw"], m.licenses[1].CRMAccount = own, own, ""
	require.Equal(t, []string{"Own (bmw) 108000", "Own (ACC-mercedes) 203000"}, totals(m.drafts("vector")))
	m.licenses[1].CRMAccount = "ACC-mercedes"
	require.Equal(t, []string{"mercedes AG (ACC-mercedes) 311000"}, totals(m.drafts("vector")))
}

func TestReplacementOfAVoidInvoiceIsADraft(t *testing.T) {
	m, id := newMarket(t).billedThrough(february), invoiceID("rival", "ACC-mercedes", march)
	m.invoices["@rival"] = []license.Invoice{{ID: id, Month: uint32(march), Void: true, Revision: 1}}
	m.billed[3].Spans = append(m.billed[3].Spans, license.Span{First: uint32(march), Last: uint32(march), Void: true, Invoice: id})
	v, _, err := Draft(t.Context(), m.Shard, "rival", id+"-r2")
	require.NoError(t, err)
	require.EqualValues(t, 1160_00, v.Total)

	m.terms[id+"-r2"] = license.InvoiceTerms{Corrections: []license.Correction{{Amount: 1}, {Amount: 2}}}
	require.EqualValues(t, 1160_03, m.drafts("rival")[0].Total)
	require.NotContains(t, m.Lagging(), "*license.GetInvoiceTerms", "corrections are read as of the plan")
	m.terms[id+"-r2"].Corrections[1].Amount = math.MaxInt64
	_, _, err = Draft(t.Context(), m.Shard, "rival", id+"-r2")
	require.ErrorIs(t, err, billing.ErrOverflow)
}

func TestDraftsOfNothing(t *testing.T) {
	m := newMarket(t).billedThrough(march)
	m.charges = []license.OverageDay{usedOn("lic-1", march.First(), 1), usedOn("lic-2", march.First(), 1)}
	m.charges[0].Sum.PriceMinor, m.charges[0].Sum.Minor = 0, 0
	m.terms[invoiceID("vector", "ACC-bmw", march)] = license.InvoiceTerms{Corrections: []license.Correction{{Amount: -10_00}}}
	require.Equal(t, []string{"bmw AG (ACC-bmw) 0"}, totals(m.drafts("vector")), "only its correction makes it nothing")
	m.terms[invoiceID("vector", "ACC-mercedes", march)] = license.InvoiceTerms{Corrections: []license.Correction{{Amount: 1}}}
	require.Len(t, m.drafts("vector"), 2)
}

func TestMonthThatWaitsAsDrafts(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*market)
		want   billing.Month
	}{
		"waits":                   {func(*market) {}, march},
		"issued":                  {func(m *market) { m.through = march }, 0},
		"no drafts":               {func(m *market) { clear(m.terms) }, 0},
		"unknown vendor":          {func(m *market) { m.vendors = nil }, 0},
		"new in that month":       {func(m *market) { m.vendors[1].CreatedMillis = march.Last().UnixMillis() }, march},
		"new since":               {func(m *market) { m.vendors[1].CreatedMillis = april.First().UnixMillis() }, 0},
		"a clock may be in April": {func(m *market) { m.Now = time.UnixMilli((april + 1).First().UnixMillis() + 999) }, march},
		"no clock is":             {func(m *market) { m.Now = time.UnixMilli((april + 1).First().UnixMillis() + 1000) }, april},
	} {
		m := newMarket(t)
		m.terms["@vector"] = license.InvoiceTerms{Settings: license.InvoiceSettings{DraftDays: 1}}
		c.change(m)
		require.Equal(t, c.want, report(m, func(ctx context.Context, s *shard.Shard) (billing.Month, shard.Freshness, error) {
			v, fresh, err := ReadStanding(ctx, s, "vector", anyReplica)
			return v.DraftMonth(s), fresh, err
		}), name)
	}
}

// TestPlatformBillsPlansAndShares checks the invoices of the operator's vendor, which has none without a seller.
func TestPlatformBillsPlansAndShares(t *testing.T) {
	m := newMarket(t)
	m.scriptPlans()
	m.vendors = append(m.vendors, directory.Vendor{ID: core.OperatorVendor, CreatedMillis: march.First().UnixMillis()})
	m.licenses = append(m.licenses, agreed("lic-6", core.OperatorVendor, "bmw", "own"))
	m.charges = append(m.charges, usedOn("lic-6", march.First(), 100))
	m.Tenants["mercedes"], m.Tenants["gone"] = directory.Tenant{ID: "mercedes", Company: "Mercedes-Benz", Group: 1}, directory.Tenant{}
	require.Equal(t, []string{"bmw AG (ACC-bmw) 200000"}, totals(m.drafts(core.OperatorVendor)))

	seller := func(name string) license.InvoiceTerms {
		return license.InvoiceTerms{Settings: license.InvoiceSettings{Seller: license.Party{Name: name}}}
	}
	m.terms[string(core.OperatorVendor.Account())], m.terms["@rival"] = seller("Platform"), seller("Rival Ltd")
	var run InvoiceRun
	m.EachFailure(func() (err error) {
		run, err = RunInvoices(t.Context(), m.Shard, core.OperatorVendor, march, operator, false)
		return err
	})
	named, err := run.Named(t.Context(), m.Shard, core.OperatorVendor)
	require.NoError(t, err)
	require.Equal(t, []string{"bmw AG (ACC-bmw) 200000", "Mercedes-Benz (mercedes) 158", "gone (gone) 158", "Rival Ltd (rival) 400", "Vector (vector) 275"}, totals(named))
	require.Len(t, m.billedThrough(february).drafts("rival"), 1, "no other vendor bills them")

	credit := license.OverageDay{LicenseID: "lic-4", Sum: license.DaySum{Day: m.charges[5].Sum.Day, Currency: "EUR", Minor: -60_00, Adjustment: true}}
	m.charges = append(m.charges, credit)
	require.Equal(t, []string{"mercedes AG (ACC-mercedes) 110000"}, totals(m.drafts("rival")), "a credit without uses")
	require.Contains(t, totals(m.drafts(core.OperatorVendor)), "Rival Ltd (rival) 250")

	m.charges[5].Sum.Minor++
	run, err = RunInvoices(t.Context(), m.Shard, core.OperatorVendor, march, operator, false)
	require.ErrorIs(t, err, billing.ErrRecord)
	require.Len(t, run.Issued, 4, "a vendor whose records are wrong holds up no other")

	m.charges[5].Sum.Minor--
	m.licenses[2].Terms.Currency, m.charges = "USD", append(m.charges, usedOn("lic-3", march.First(), 4))
	m.charges[len(m.charges)-1].Sum.Currency = "USD"
	require.Subset(t, totals(m.drafts(core.OperatorVendor)), []string{"Vector (vector) 275", "Vector (vector) 100"}, "one for each currency")
}

// TestWhichMonthsAreRun checks the vendors and months of a pass of the directory's leader.
func TestWhichMonthsAreRun(t *testing.T) {
	m := newMarket(t)
	m.licenses, m.through = nil, january
	made := func(id core.VendorID, in billing.Month) directory.Vendor {
		return directory.Vendor{ID: id, CreatedMillis: in.First().UnixMillis()}
	}
	m.vendors = []directory.Vendor{
		made("old", january), made("new", march), made("newer", april), made("done", january), made("waits", january), made("due", march), {ID: "pending", Status: core.TenantPending},
	}
	m.terms["@waits"], m.terms["@due"] = license.InvoiceTerms{Settings: license.InvoiceSettings{DraftDays: 10}}, license.InvoiceTerms{Settings: license.InvoiceSettings{DraftDays: 9}}
	done := func(account core.TenantID, month billing.Month) any {
		return shardtest.To(account, &license.Invoiced{Month: uint32(month)})
	}
	var through invoicedThrough
	require.Equal(t, []any{
		done("@old", february), done("@old", january), // the script forgets February, and March must not skip it
		done("@new", march), done("@waits", february), done("@due", march),
	}, m.EachFailure(func() error {
		through = invoicedThrough{"done": march}
		return invoiceVendors(t.Context(), m.Shard, march, through, true)
	}))
	require.Equal(t, invoicedThrough{"old": march, "new": march, "newer": march, "done": march, "due": march}, through)
}

// TestAutomaticRunIsThePlatforms checks who issues the invoices, and that it reads the books as they are now.
func TestAutomaticRunIsThePlatforms(t *testing.T) {
	m := newMarket(t).billedThrough(february)
	require.NoError(t, invoiceVendor(t.Context(), m.Shard, "rival", march, true))
	sent, _ := m.Commands()[0].(shardtest.Sent)
	issue, _ := sent.Payload.(*license.IssueInvoice)
	require.Equal(t, operator, issue.By)
	require.Equal(t, []string{"*license.SumOverage"}, m.Lagging(), "charges are final by their group's clock")
}

// TestFailedPassRests checks that the directory's leader tries again after a minute, and not every ten seconds.
func TestFailedPassRests(t *testing.T) {
	t.Parallel()
	s, passes := shardtest.NewScript(t).Join(), 0
	shardtest.DirectoryQuery(s, directory.QueryVendors, func(*directory.List) directory.VendorPage {
		passes++
		return directory.VendorPage{Code: core.Overloaded}
	})
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 135*time.Second)
		defer cancel()
		RunInvoicesMonthly(ctx, s.Shard)
	})
	require.Equal(t, 3*2, passes, "after 10, 70 and 130 seconds, each refusal confirmed by the leader")
}

// TestMonthIsFinalEverywhere checks that a run waits for contracts that end and for groups whose clocks are behind.
func TestMonthIsFinalEverywhere(t *testing.T) {
	m, end := newMarket(t), april.First().UnixMillis()
	clocks := map[core.TenantID]int64{"bmw": end, "mercedes": end - 1}
	shardtest.Query(m.Script, license.QueryOverageSums, func(tenant core.TenantID, _ *license.SumOverage) license.OverageSums {
		return license.OverageSums{ClockMillis: clocks[tenant]}
	})
	shardtest.Command(m.Script, license.OpTick, nil)
	shardtest.DirectoryCommand(m.Script, directory.OpLicensesEnd, nil)
	final := func() error { _, err := finalCharges(t.Context(), m.Shard, "vector", march); return err }
	tick, ending := shardtest.To("", &license.Tick{}), &directory.EndLicenses{Limit: directory.MaxEndings}
	require.ErrorIs(t, final(), ErrMonthRuns)
	require.Equal(t, []any{tick, tick}, m.Commands(), "it gives up")
	require.Equal(t, []string{"*license.SumOverage", "*license.SumOverage"}, m.Lagging(), "after a tick, only replicas that have it answer")
	clocks["bmw"], clocks["mercedes"] = end-1, end
	require.ErrorIs(t, final(), ErrMonthRuns, "whichever is behind")
	require.Len(t, m.Commands(), 2)
	clocks["bmw"], clocks["mercedes"] = end, end-1
	m.licenses[0].Terms.EndMillis, m.licenses[1].Terms.EndMillis, m.licenses[2].Terms.EndMillis = end+1, end, end+1
	require.ErrorIs(t, final(), ErrMonthRuns)
	require.Equal(t, slices.Repeat([]any{ending}, maxEndings), m.Commands())

	shardtest.Command(m.Script, license.OpTick, func(core.TenantID, *license.Tick) (ok license.Ack) { clocks["mercedes"] = end; return ok })
	shardtest.DirectoryCommand(m.Script, directory.OpLicensesEnd, func(*directory.EndLicenses) (ok directory.Ack) {
		m.licenses[1].Status = core.LicenseExpired
		return ok
	})
	require.Equal(t, []any{ending, tick}, m.EachFailure(func() error {
		clocks["mercedes"], m.licenses[1].Status = end-1, core.LicenseProvisioned
		return final()
	}))
	require.NotContains(t, m.Lagging(), "*directory.ListLicenses", "contracts are read as of now")
}

// TestFirstPageHasTheClock checks that a charge made between two pages can't pass for counted.
func TestFirstPageHasTheClock(t *testing.T) {
	m := newMarket(t)
	shardtest.Query(m.Script, license.QueryOverageSums, func(_ core.TenantID, q *license.SumOverage) license.OverageSums {
		require.Equal(t, []int64{0, 1}, []int64{q.FromMillis, q.ToMillis}, "records have no time before 1970")
		return map[string]license.OverageSums{"": {ClockMillis: 5, Next: "1"}, "1": {ClockMillis: 9}}[q.Cursor]
	})
	_, clock, err := newReader(m.Shard, anyReplica).sums(t.Context(), "bmw", "", billing.Range{Start: 1, End: 2})
	require.NoError(t, err)
	require.EqualValues(t, 5, clock)
}

// TestInvoiceThatAnotherRunHasPut checks that a run plans again, unless the invoice is of nothing.
func TestInvoiceThatAnotherRunHasPut(t *testing.T) {
	m := newMarket(t).billedThrough(february)
	for _, c := range []struct {
		result license.InvoiceResult
		want   error
	}{
		{license.InvoiceResult{Code: core.AlreadyExists}, errBilledBeside}, {license.InvoiceResult{Invoice: license.Invoice{Total: -1}}, errBilledBeside}, {},
	} {
		shardtest.Command(m.Script, license.OpIssueInvoice, func(core.TenantID, *license.IssueInvoice) license.InvoiceResult { return c.result })
		run, err := IssueDraft(t.Context(), m.Shard, "rival", invoiceID("rival", "ACC-mercedes", march), operator)
		require.ErrorIs(t, err, c.want)
		require.Empty(t, run.Issued)
		require.Equal(t, c.want != nil, len(m.Commands()) == 4)
	}
}

// leaderless is a cluster whose replicas answer, and that commits nothing.
type leaderless struct {
	shard.Engine
	commands map[string]bool
}

func (l *leaderless) Propose(_ context.Context, _ cluster.GroupID, command []byte) (cluster.Reply, error) {
	l.commands[string(command)] = true
	return cluster.Reply{}, cluster.ErrNoLeader
}

func TestRunEndsWithoutALeader(t *testing.T) {
	for err, want := range map[error]bool{
		nil: false, billing.ErrOverflow: false, cluster.ErrNoLeader: true, cluster.ErrOutcomeUnknown: true, context.Canceled: true, context.DeadlineExceeded: true,
	} {
		require.Equal(t, want, stops([]error{cluster.ErrNoLeader, err}), err)
	}
	m := newMarket(t).billedThrough(february)
	m.issue("unsent", "vector", "ACC-1", "EUR", march)
	m.issue("unsent", "vector", "ACC-2", "EUR", march)
	for _, unsent := range [][]license.Invoice{m.invoices["@vector"], nil} {
		m.invoices["@vector"] = unsent
		lost := &leaderless{m.Script, map[string]bool{}}
		synctest.Test(t, func(t *testing.T) {
			s := shard.New(shard.Config{Engine: lost, Now: m.Shard.Now})
			err := invoiceVendor(t.Context(), s, "vector", april, true)
			require.ErrorIs(t, err, cluster.ErrNoLeader)
			require.NotErrorIs(t, err, ErrMonthRuns, "no later month is tried")
		})
		require.Len(t, lost.commands, 1, "nor another invoice")
	}

	run, err := retried(func() (InvoiceRun, error) { return InvoiceRun{Issued: make([]license.Invoice, 1)}, errBilledBeside })
	require.ErrorIs(t, err, errBilledBeside)
	require.Len(t, run.Issued, 4, "what each try has issued")
}

func TestSharesAreNotPlannedWithoutALeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMarket(t)
		m.scriptPlans()
		shardtest.Query(m.Script, license.QueryOverageSums, func(core.TenantID, *license.SumOverage) license.OverageSums {
			return license.OverageSums{ClockMillis: 1}
		})
		s := shard.New(shard.Config{Engine: &leaderless{m.Script, map[string]bool{}}, Now: m.Shard.Now})
		p := plan{seller: &seller{s: s, r: newReader(s, atLeader)}, books: &books{}}
		require.ErrorIs(t, p.addPlatform(t.Context(), march), cluster.ErrNoLeader)
		require.Len(t, p.failed, 1, "no other vendor is tried")
	})
}

// TestBooksOfVoidInvoices checks that only a run by hand of its month replaces a void invoice, and only once.
func TestBooksOfVoidInvoices(t *testing.T) {
	const once, again = billing.MarkBilled, billing.MarkAgain
	span := func(of, invoice billing.Month, s license.Span) license.Span {
		s.First, s.Last, s.Invoice = uint32(of), uint32(of), "inv-"+invoice.String()+"-a"
		return s
	}
	void, paid := license.Span{Void: true}, license.Span{Prepaid: true, Minor: 5}
	spans := []license.Span{
		span(january, march, license.Span{}), span(january, march, void), span(february, march, void), span(february, february, void), span(january-1, february, void),
		span(march, march, license.Span{Void: true, Overage: true}), span(february, february, license.Span{Overage: true}),
		span(april, march, license.Span{Prepaid: true, Void: true, Minor: 100}), span(april, february, license.Span{Prepaid: true, Void: true}), span(april, january, paid), span(april, february, paid),
	}
	m := newMarket(t)
	m.billed = []license.Billed{{LicenseID: "lic-1", Spans: spans}}
	for byHand, mark := range map[bool]billing.Mark{false: once, true: again} {
		got, err := newReader(m.Shard, anyReplica).readBooks(t.Context(), "vector", nil, &books{month: march, again: map[bool]replacing{true: replaceMonth(march)}[byHand]})
		require.NoError(t, err)
		fee := got.Sources[billing.Supply{License: "lic-1", Month: april}]
		require.Empty(t, fee.Invoice, "the first one is void, and a replacement corrects none of the others")
		require.Equal(t, byHand, fee.Void == "inv-2026-03-a")
		got.Sources = nil
		require.Equal(t, billing.Books{
			Overage: map[core.LicenseID]billing.Mark{"lic-1": mark},
			Fees:    map[billing.Term]map[billing.Month]billing.Mark{{License: "lic-1"}: {january - 1: once, january: once, february: mark, april: once}},
			Amounts: map[billing.Term]map[billing.Month]billing.Amount{{License: "lic-1"}: {april: {Minor: 10, Mark: mark}}},
			Terms:   map[core.LicenseID][]billing.Day{},
		}, got.Books)
	}
}

// TestVoidInvoiceIsSentWithItsCreditNote checks that a billing system gets both or neither.
func TestVoidInvoiceIsSentWithItsCreditNote(t *testing.T) {
	m := newMarket(t)
	const never, failed, delivered = core.DeliveryState(""), core.DeliveryFailed, core.DeliveryDelivered
	for states, want := range map[[2]core.DeliveryState]int{
		{never, never}: 0, {failed, failed}: 2, {failed, delivered}: 1, {never, delivered}: 1, {delivered, never}: 1, {delivered, delivered}: 0,
	} {
		pair := []license.Invoice{
			{ID: "inv", Void: true, Total: 1, Currency: "EUR", Sent: license.InvoiceDelivery{State: states[0]}},
			{ID: "void-inv", Voids: "inv", Total: -1, Currency: "EUR", Sent: license.InvoiceDelivery{State: states[1]}},
		}
		v := &seller{s: m.Shard, vendor: "vector", hooked: true}
		require.Len(t, m.EachFailure(func() error { return errors.Join(v.resend(t.Context(), pair, operator)...) }), want, states)
	}
}

// TestDraftInAdvance checks the setting's effect, and that a month that is settled for nothing is no line.
func TestDraftInAdvance(t *testing.T) {
	m := newMarket(t).billedThrough(february)
	m.terms["@rival"] = license.InvoiceTerms{Settings: license.InvoiceSettings{InAdvance: true}}
	require.Equal(t, []string{"mercedes AG (ACC-mercedes) 216000"}, totals(m.drafts("rival")))

	m.licenses[3].RevokedMillis, m.charges[5].Sum.PriceMinor, m.charges[5].Sum.Minor = march.Last().UnixMillis(), 0, 0
	m.billed[3].Spans = append(m.billed[3].Spans, license.Span{First: uint32(april), Last: uint32(april), Prepaid: true, Void: true, Invoice: "inv-2026-03-a"})
	m.invoices["@rival"] = []license.Invoice{{ID: "inv-2026-03-a", Month: uint32(march), Void: true, Revision: 1}}
	lines := m.drafts("rival")[0].Lines
	require.Len(t, lines, 2)
	require.Equal(t, "sim - Overage (16 checkouts)", lines[1].Description)
}
