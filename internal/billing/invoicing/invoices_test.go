package invoicing_test

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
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
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

var byPlatform = license.By{Platform: true}

// year is the coming calendar year of a vendor whose account was created in January.
type year struct {
	c      *shardtest.Trio
	s      *shard.Shard
	key    string // of mercedes
	offset atomic.Int64
}

const vectorAccount = core.TenantID("@vector-de")

func newYear(t *testing.T) *year {
	y := &year{c: shardtest.New(t)}
	y.at(ofYear(time.January).First().UnixMillis() + time.Hour.Milliseconds())
	y.c.Now = func() time.Time { return time.Now().Add(time.Duration(y.offset.Load())) }
	y.c.Start(0, 1, 2)
	y.s = y.c.Shards[y.c.Leader(shard.DirectoryGroup)]
	_, _, err := platform.CreateVendor(t.Context(), y.s, platform.CreateVendorRequest{ID: "vector-de", Name: "Vector", LicensePrefix: "vector"})
	require.NoError(t, err)
	made, err := platform.CreateTenant(t.Context(), y.s, platform.CreateTenantRequest{ID: "mercedes"})
	require.NoError(t, err)
	y.key = made.APIKey
	y.settings(t, "vector-de", "INV-", license.InvoiceSettings{})
	y.enter(t, "mercedes", party("Mercedes", "DE"))
	return y
}

// ofYear returns a month of that year; 13 is the January after it.
func ofYear(m time.Month) billing.Month { return billing.NewMonth(nextYear, m) }

var nextYear = time.Now().UTC().Year() + 1

// at sets the clock of all nodes.
func (y *year) at(millis int64) {
	y.offset.Store((millis - time.Now().UnixMilli()) * int64(time.Millisecond))
}

// runs makes the automatic invoice runs for [from, to], each an hour after the end of its
// month.
func (y *year) runs(t *testing.T, from, to time.Month) {
	for m := from; m <= to; m++ {
		y.at(ofYear(m+1).First().UnixMillis() + time.Hour.Milliseconds())
		require.NoError(t, invoicing.InvoiceVendors(t.Context(), y.s, ofYear(m), make(invoicing.InvoicedThrough)))
	}
}

func (y *year) byHand(t *testing.T, m time.Month) invoicing.InvoiceRun {
	run, err := invoicing.RunInvoices(t.Context(), y.s, "vector-de", ofYear(m), byPlatform, true)
	require.NoError(t, err)
	return run
}

// generate generates a license for mercedes, at 5,000.00 a month.
func (y *year) generate(t *testing.T, product string, change func(*directory.GenerateLicense)) directory.License {
	g, contact := shardtest.Wish("mercedes", product)
	g.Terms.StartMillis, g.Terms.EndMillis = ofYear(time.January).First().UnixMillis(), ofYear(13).First().UnixMillis()
	if change != nil {
		change(&g)
	}
	r, _, err := platform.GenerateLicense(t.Context(), y.s, g, contact)
	require.NoError(t, err)
	return r.License
}

func (y *year) amend(t *testing.T, l *directory.License, fields license.AmendFields, terms license.Contract) {
	_, _, err := platform.AmendLicense(t.Context(), y.s, directory.AmendLicense{VendorID: "vector-de", ID: l.ID, Fields: fields, Terms: terms})
	require.NoError(t, err)
}

// kept returns the invoices in the vendor's account, newest month first.
func (y *year) kept(t *testing.T) (all []license.Invoice) {
	list := license.ListInvoices{Limit: 100}
	for more := true; more; {
		page, err := shard.ReadNow(t.Context(), y.s, vectorAccount, license.QueryInvoices, &list)
		require.NoError(t, err)
		all = append(all, page.Items...)
		list.Cursor, more = page.Next, page.Next != ""
	}
	return all
}

// billed requires that the total billed so far is that many months' fees of one license.
func (y *year) billed(t *testing.T, months int64) {
	t.Helper()
	var lines string
	var total int64
	for _, v := range y.kept(t) {
		for _, line := range v.Lines {
			lines += fmt.Sprintf("\n%s: %s %d", v.ID, line.Description, line.Amount)
		}
		total += v.Total
	}
	require.Equal(t, months*500_000, total, lines)
}

// TestCommitFeesOfAmendedContracts checks that every month of a contract is billed once,
// whatever the contract was when the invoices were made.
func TestCommitFeesOfAmendedContracts(t *testing.T) {
	t.Parallel()
	y := newYear(t)
	cad := y.generate(t, "cad", nil)
	ide := y.generate(t, "ide", func(g *directory.GenerateLicense) { g.Terms.Cycle = core.BillingYearly })
	sim := y.generate(t, "sim", func(g *directory.GenerateLicense) {
		g.Terms.Cycle, g.Terms.AutoRenew = core.BillingYearly, false
	})
	y.runs(t, time.January, time.April)
	june := ofYear(time.June).First().UnixMillis()
	y.at(june - time.Hour.Milliseconds())
	y.amend(t, &sim, license.AmendEnd, license.Contract{EndMillis: june})
	y.runs(t, time.May, time.September)
	y.billed(t, 9+5)
	y.generate(t, "late", func(g *directory.GenerateLicense) { g.Terms.StartMillis = ofYear(time.August).First().UnixMillis() })
	y.amend(t, &cad, license.AmendCycle, license.Contract{Cycle: core.BillingYearly})
	y.amend(t, &ide, license.AmendCycle, license.Contract{Cycle: core.BillingMonthly})
	y.runs(t, time.October, time.October)
	y.billed(t, 9+10+5+3)
	for m := time.January; m <= time.October; m++ {
		require.Empty(t, y.byHand(t, m).Issued, "by hand, nothing is billed again")
	}
	y.runs(t, time.November, time.December)
	y.billed(t, 12+12+5+5)
}

// TestBackdatedByHand checks that whatever a month's invoice lacks is billed in another
// part.
func TestBackdatedByHand(t *testing.T) {
	t.Parallel()
	y := newYear(t)
	y.generate(t, "cad", nil)
	y.runs(t, time.January, time.March)
	y.generate(t, "ide", nil)
	for m := time.January; m <= time.March; m++ {
		run := y.byHand(t, m)
		require.Equal(t, 1, run.Known)
		require.Len(t, run.Issued, 1)
		require.Regexp(t, `^inv-\d{4}-0\d-[0-9a-f]{20}-p2$`, run.Issued[0].ID)
		require.Equal(t, "ide - Commit (5 licenses)", run.Issued[0].Lines[0].Description)
	}
	y.billed(t, 6)
}

// TestVoidIsBilledByHand checks that the items of a void invoice are billed again by its
// next revision, and by no other invoice.
func TestVoidIsBilledByHand(t *testing.T) {
	t.Parallel()
	y := newYear(t)
	y.generate(t, "cad", nil)
	y.generate(t, "ide", func(g *directory.GenerateLicense) { g.Terms.Cycle = core.BillingQuarterly })
	y.runs(t, time.January, time.March)
	y.billed(t, 6)
	for _, v := range y.kept(t) {
		if v.Month == uint32(ofYear(time.March)) {
			for _, reason := range []string{"a wrong price", "another reason"} { // the first one stays
				void, mirror, _, err := invoicing.VoidInvoice(t.Context(), y.s, "vector-de", v.ID, byPlatform, reason)
				require.NoError(t, err)
				require.Equal(t, []string{"a wrong price", "a wrong price"}, []string{void.VoidReason, mirror.VoidReason})
			}
		}
	}
	y.billed(t, 2)
	y.runs(t, time.April, time.April)
	y.billed(t, 3)
	require.Empty(t, y.byHand(t, time.February).Issued)
	run := y.byHand(t, time.March)
	require.Len(t, run.Issued, 1)
	require.Zero(t, run.Known, "neither the void invoice nor its credit note counts")
	require.EqualValues(t, 2, run.Issued[0].Revision)
	require.Len(t, run.Issued[0].Lines, 4)
	run = y.byHand(t, time.March)
	require.Empty(t, run.Issued)
	require.Equal(t, 1, run.Known)
	y.billed(t, 7)
}

// TestOverageOutlivesItsTenant checks that reports still have the overage of a removed tenant, by day.
func TestOverageOutlivesItsTenant(t *testing.T) {
	t.Parallel()
	y := newYear(t)
	y.generate(t, "cad", func(g *directory.GenerateLicense) { g.Terms.CommitQty, g.Terms.MaxOverage = 0, 20 })
	day := ofYear(time.January).First() + 9
	y.at(day.UnixMillis() + time.Hour.Milliseconds())
	lease, _ := y.c.Checkout(0, y.key, "cad", 1)
	require.Equal(t, core.OK, lease.Code, lease.Detail)
	y.runs(t, time.January, time.January)
	_, _, err := platform.ChangeTenant(t.Context(), y.s, "mercedes", platform.TenantChange{Status: core.TenantDeleting, Actor: "operator"})
	require.NoError(t, err)
	for _, door := range y.c.Shards {
		go platform.ResumeLives(t.Context(), door)
	}
	require.Eventually(t, func() bool {
		_, _, err := platform.Life(t.Context(), y.s, "mercedes")
		return shard.RefusedWith(err, core.TenantNotFound)
	}, 30*time.Second, 20*time.Millisecond)
	for days, uses := range map[billing.Range]int64{{Start: day, End: day}: 1, {Start: day - 1, End: day - 1}: 0, {Start: day + 1, End: day + 40}: 0} {
		v, _, err := invoicing.ReadVendorCharges(t.Context(), y.s, "vector-de", "", days, shard.ReadOptions{})
		require.NoError(t, err)
		require.Len(t, v.Charges, 1)
		require.Equal(t, uses, v.Charges[0].Sum.Uses, days.String())
		require.Equal(t, uses*500_00, v.Charges[0].Sum.Minor, days.String())
	}
}

// TestHeatmapAddsLicenses checks that a vendor's hours hold what all its licenses were used for.
func TestHeatmapAddsLicenses(t *testing.T) {
	t.Parallel()
	y := newYear(t)
	begun := y.c.Now()
	products := []core.ProductID{"cad", "ide"}
	intent := byte(0)
	checkout := func(product core.ProductID, want core.Code) {
		intent++
		lease, _ := y.c.Checkout(0, y.key, product, intent)
		require.Equal(t, want, lease.Code, lease.Detail)
	}
	for _, product := range products {
		y.generate(t, string(product), func(g *directory.GenerateLicense) { g.Terms.Total, g.Terms.CommitQty, g.Terms.MaxOverage = 2, 1, 1 })
		checkout(product, core.OK)
		checkout(product, core.OK)
	}
	const held = 2 * time.Minute // the leases live longer
	y.at(begun.Add(held).UnixMilli())
	for _, product := range products {
		checkout(product, core.OverageMaxExceeded)
	}
	from := license.PeriodOf(license.ByHour, begun)
	cells, _, err := invoicing.VendorHeatmap(t.Context(), y.s, "vector-de", invoicing.UsageFilter{}, from, from+2, shard.ReadOptions{Linearizable: true})
	require.NoError(t, err)
	var sum license.HeatmapCell
	for _, cell := range cells {
		sum.Checkouts, sum.OverageUses, sum.Refused, sum.SeatMillis = sum.Checkouts+cell.Checkouts, sum.OverageUses+cell.OverageUses, sum.Refused+cell.Refused, sum.SeatMillis+cell.SeatMillis
	}
	require.Equal(t, license.HeatmapCell{Checkouts: 4, OverageUses: 2, Refused: 2, SeatMillis: sum.SeatMillis}, sum)
	require.Greater(t, sum.SeatMillis, 3*held.Milliseconds(), "each has two seats for that long")
}

// TestRunAtMidnight checks that a run at the very moment when the month ends uses
// contracts that were renewed at that moment, and waits for no others.
func TestRunAtMidnight(t *testing.T) {
	t.Parallel()
	y := newYear(t)
	y.settings(t, "vector-de", "INV-", license.InvoiceSettings{InAdvance: true})
	ends := func(month time.Month, fee int64) func(*directory.GenerateLicense) {
		return func(g *directory.GenerateLicense) {
			g.Terms.EndMillis, g.Terms.Cycle, g.Terms.CommitFeeMinor = ofYear(month).First().UnixMillis(), core.BillingYearly, fee
		}
	}
	y.generate(t, "later", ends(time.December, 500_000))
	y.generate(t, "cad", ends(time.March, 500_000))
	y.generate(t, "open", func(g *directory.GenerateLicense) {
		ends(time.March, 500_000)(g)
		g.Terms.EndMillis, g.Terms.AutoRenew = 0, false
	})
	revoked := y.generate(t, "revoked", ends(time.February, 0))
	_, _, err := platform.SetLicenseStatus(t.Context(), y.s, directory.SetLicenseStatus{VendorID: "vector-de", ID: revoked.ID, Status: core.LicenseRevoked})
	require.NoError(t, err)
	unknown, _ := shardtest.Wish("mercedes", "unknown") // its tenant's group hasn't been told yet
	ends(time.February, 0)(&unknown)
	unknown.Terms.StartMillis = ofYear(time.January).First().UnixMillis()
	_, _, err = shard.DoDirectory(t.Context(), y.s, directory.OpLicenseGenerate, &unknown)
	require.NoError(t, err)

	y.at(ofYear(time.March).First().UnixMillis() - 50)
	require.Eventually(t, func() bool {
		_, err := invoicing.RunInvoices(t.Context(), y.s, "vector-de", ofYear(time.February), byPlatform, true)
		if err != nil {
			require.ErrorIs(t, err, invoicing.ErrMonthRuns)
		}
		return err == nil
	}, 10*time.Second, time.Millisecond)
	y.billed(t, 11+2*2+12) // cad with its renewal
}

// beside runs something just before the first invoice is put into an account.
type beside struct {
	shard.Engine
	run func()
}

func (b *beside) Propose(ctx context.Context, group cluster.GroupID, command []byte) (cluster.Reply, error) {
	if h, _, _, err := fsm.SplitHeader(command); err == nil && h.Op == license.OpIssueInvoice.Op && b.run != nil {
		run := b.run
		b.run = nil
		run()
	}
	return b.Engine.Propose(ctx, group, command)
}

// TestRunsBesideEachOther checks that a run bills whatever another one, which it meets, leaves.
func TestRunsBesideEachOther(t *testing.T) {
	t.Parallel()
	y := newYear(t)
	y.generate(t, "cad", nil)
	y.runs(t, time.January, time.March)
	node := y.c.Nodes[0]
	for i, c := range []struct {
		other time.Month
		left  []string
	}{
		{time.February, []string{"p-0 - Commit (5 licenses)"}}, // and not the months before
		{time.March, nil},
	} {
		y.generate(t, fmt.Sprint("p-", i), nil)
		s := shard.New(shard.Config{Node: node, Engine: &beside{node, func() { y.byHand(t, c.other) }}, Domain: "example.test", Now: y.c.Now})
		run, err := invoicing.RunInvoices(t.Context(), s, "vector-de", ofYear(time.March), byPlatform, true)
		require.NoError(t, err)
		var lines []string
		for _, v := range run.Issued {
			for _, line := range v.Lines {
				lines = append(lines, line.Description)
			}
		}
		require.Equal(t, c.left, lines)
		y.billed(t, int64(6+3*i))
	}
}

// TestFreeOverageIsOwed checks that a removal also waits for the invoice of overage that costs
// nothing, since the invoice lists it.
func TestFreeOverageIsOwed(t *testing.T) {
	t.Parallel()
	y := newYear(t)
	y.generate(t, "cad", func(g *directory.GenerateLicense) {
		g.Terms.CommitQty, g.Terms.MaxOverage, g.Terms.OverageFeeMinor = 0, 20, 0
	})
	of := y.c.Tenant("mercedes")
	owed := func() *billing.OverageSum {
		sum, err := invoicing.Uninvoiced(t.Context(), y.s, &of)
		require.NoError(t, err)
		return sum
	}
	require.Nil(t, owed())
	lease, _ := y.c.Checkout(0, y.key, "cad", 1)
	require.Equal(t, core.OK, lease.Code, lease.Detail)
	require.NotNil(t, owed())
	y.runs(t, time.January, time.January)
	require.Nil(t, owed())
	require.Equal(t, "cad - Overage (1 checkout)", y.kept(t)[0].Lines[1].Description)
}

// hook sets the URL that the vendor's invoices are sent to.
func (y *year) hook(t *testing.T) {
	_, _, err := shard.Do(t.Context(), y.s, vectorAccount, license.OpVendorSettings, &license.VendorSettings{
		By: byPlatform, Set: license.ChangedURL | license.ChangedToken, Invoice: license.InvoiceHook{URL: "https://vector.com/invoices", Token: "key"},
	})
	require.NoError(t, err)
}

// sent returns the invoices being sent to the vendor's billing system, by id.
func (y *year) sent(t *testing.T) map[string]string {
	of, _, err := shard.ReadDirectory(t.Context(), y.s, directory.QueryVendor, &directory.GetVendor{ID: "vector-de"}, shard.ReadOptions{Linearizable: true})
	require.NoError(t, err)
	bodies := make(map[string]string)
	for _, line := range y.c.Outgoing(cluster.GroupID(of.Vendor.Group)) {
		payload, ours := strings.CutPrefix(line, string(vectorAccount)+" invoice.issued ")
		if !ours {
			continue
		}
		var message license.InvoiceMessage
		require.NoError(t, json.Unmarshal([]byte(payload), &message))
		require.NotContains(t, bodies, message.ID, "sent twice")
		bodies[message.ID] = string(message.Body)
	}
	return bodies
}

// TestResentAsKept checks that an invoice is resent as it was stored, whatever the
// month's invoice would be now.
func TestResentAsKept(t *testing.T) {
	t.Parallel()
	y := newYear(t)
	y.generate(t, "cad", nil)
	y.runs(t, time.January, time.January) // there is no URL yet
	require.Empty(t, y.sent(t))
	y.generate(t, "ide", nil)
	y.hook(t)
	kept := y.kept(t)[0]
	y.byHand(t, time.January)
	y.byHand(t, time.January)
	sent := y.sent(t)
	require.Len(t, sent, 2)
	require.Contains(t, sent[kept.ID], `"total":5000.00`)
	require.Contains(t, sent[kept.ID+"-p2"], `"total":5000.00`)
}

// TestBillingSystemGetsNoHalfOfAVoid sets the webhook up after two invoices, voids one, and runs both months.
func TestBillingSystemGetsNoHalfOfAVoid(t *testing.T) {
	t.Parallel()
	y := newYear(t)
	y.generate(t, "cad", nil)
	y.runs(t, time.January, time.February)
	y.hook(t)
	kept := y.kept(t) // February's and January's
	y.void(t, time.January)
	y.byHand(t, time.January)
	require.Equal(t, []string{kept[1].ID + "-r2"}, slices.Collect(maps.Keys(y.sent(t))))

	y.byHand(t, time.February)
	y.void(t, time.February)
	require.Contains(t, y.sent(t)[kept[0].ID], `"number":"INV-0002"`)
	require.Contains(t, y.sent(t)["void-"+kept[0].ID], `"total_with_tax":-5950.00,"voids_number":"INV-0002"}`)
}

// TestHandSkipsNoMonth checks that running a month by hand ahead of its turn does not
// skip earlier months.
func TestHandSkipsNoMonth(t *testing.T) {
	t.Parallel()
	y := newYear(t)
	y.generate(t, "cad", nil)
	y.at(ofYear(time.April).First().UnixMillis() + time.Hour.Milliseconds())
	require.Len(t, y.byHand(t, time.March).Issued, 1)
	y.billed(t, 1)
	require.NoError(t, invoicing.InvoiceVendors(t.Context(), y.s, ofYear(time.March), make(invoicing.InvoicedThrough)))
	y.billed(t, 3)
	require.Len(t, y.kept(t), 3, "each month has its own")
	through, err := invoicing.InvoicedBefore(t.Context(), y.s, "vector-de")
	require.NoError(t, err)
	require.Equal(t, ofYear(time.April), through)
}

// TestOneCustomerHoldsUpNoLaterMonth checks that a customer who can't be billed does not
// keep the others from being billed in any month.
func TestOneCustomerHoldsUpNoLaterMonth(t *testing.T) {
	t.Parallel()
	y := newYear(t)
	_, err := platform.CreateTenant(t.Context(), y.s, platform.CreateTenantRequest{ID: "aaa"})
	require.NoError(t, err)
	for _, product := range []string{"p-0", "p-1"} { // their sum overflows
		g, contact := shardtest.Wish("aaa", product)
		g.CRMAccount, g.Terms.CommitFeeMinor = "ACC-0", math.MaxInt64/2+1
		g.Terms.StartMillis, g.Terms.EndMillis = ofYear(time.January).First().UnixMillis(), ofYear(13).First().UnixMillis()
		_, _, err := platform.GenerateLicense(t.Context(), y.s, g, contact)
		require.NoError(t, err)
	}
	y.generate(t, "cad", nil)
	y.at(ofYear(time.April).First().UnixMillis() + time.Hour.Milliseconds())
	for range 2 {
		require.ErrorIs(t, invoicing.InvoiceVendors(t.Context(), y.s, ofYear(time.March), make(invoicing.InvoicedThrough)), billing.ErrOverflow)
		y.billed(t, 3)
	}
	through, err := invoicing.InvoicedBefore(t.Context(), y.s, "vector-de")
	require.NoError(t, err)
	require.LessOrEqual(t, through, ofYear(time.January), "none is through")
}

// TestOneCustomerHoldsUpNoOther checks that a customer with very many lines is billed in
// parts, and that one who can't be billed does not hold up the others.
func TestOneCustomerHoldsUpNoOther(t *testing.T) {
	t.Parallel()
	y := newYear(t)
	_, err := platform.CreateTenant(t.Context(), y.s, platform.CreateTenantRequest{ID: "aaa"})
	require.NoError(t, err)
	const licenses = 80
	for i := range licenses {
		g, contact := shardtest.Wish("aaa", fmt.Sprint("p-", i))
		g.ProductName = strings.Repeat("<", 300)
		g.Terms.StartMillis, g.Terms.EndMillis = ofYear(time.January).First().UnixMillis(), ofYear(13).First().UnixMillis()
		g.Terms.Cycle = core.BillingYearly
		if i == 0 { // the yearly sum overflows
			g.CRMAccount, g.Terms.CommitFeeMinor, g.Terms.Cycle = "ACC-0", math.MaxInt64/6, core.BillingYearly
		}
		_, _, err := platform.GenerateLicense(t.Context(), y.s, g, contact)
		require.NoError(t, err)
	}
	y.generate(t, "cad", func(g *directory.GenerateLicense) { g.Terms.Cycle = core.BillingYearly })
	y.hook(t)
	y.at(ofYear(13).First().UnixMillis() + time.Hour.Milliseconds())
	_, err = invoicing.RunInvoices(t.Context(), y.s, "vector-de", ofYear(time.December), byPlatform, false)
	require.ErrorIs(t, err, billing.ErrOverflow)
	y.billed(t, 12*licenses) // everything except what can't be billed
	for id, body := range y.sent(t) {
		require.Less(t, len(body), 50<<10, id)
	}
	require.Greater(t, len(y.sent(t)), 30)
	through, err := invoicing.InvoicedBefore(t.Context(), y.s, "vector-de")
	require.NoError(t, err)
	require.Less(t, through, ofYear(time.December), "the month is not through")
}
