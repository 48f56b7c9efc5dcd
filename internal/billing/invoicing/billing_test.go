package invoicing_test

import (
	"context"
	"fmt"
	"slices"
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

// billed starts three nodes with a vendor and two of its customers.
func billed(t *testing.T) (c *shardtest.Trio, mercedes, bmw platform.CreatedTenant) {
	c = shardtest.New(t)
	c.Start(0, 1, 2)
	_, _, err := platform.CreateVendor(t.Context(), c.Shards[0], platform.CreateVendorRequest{ID: "vector-de", Name: "Vector GmbH", LicensePrefix: "vector"})
	require.NoError(t, err)
	made := map[core.TenantID]platform.CreatedTenant{}
	for _, id := range []core.TenantID{"mercedes", "bmw"} {
		created, err := platform.CreateTenant(t.Context(), c.Shards[0], platform.CreateTenantRequest{ID: id})
		require.NoError(t, err)
		made[id] = created
		for _, product := range []string{"cad", "ide"} {
			g, contact := shardtest.Wish(id, product)
			g.OpportunityID += "-" + string(id)
			_, _, err := platform.GenerateLicense(t.Context(), c.Shards[0], g, contact)
			require.NoError(t, err)
		}
	}
	c.SameState(shard.DirectoryGroup)
	return c, made["mercedes"], made["bmw"]
}

// TestReportsAskNoLeader checks that exports and costs are read from the local replica,
// so that the groups' leaders see no reports of other nodes, and that reports keep
// working, marked as stale, while there is no leader at all.
func TestReportsAskNoLeader(t *testing.T) {
	c, mercedes, bmw := billed(t)
	var written shard.Written
	for i := range byte(8) {
		_, written = c.Checkout(0, mercedes.APIKey, "cad", i)
	}
	_, more := c.Checkout(0, bmw.APIKey, "cad", 9)
	opt := shard.ReadOptions{MinIndex: shard.JoinAppliedIndexes(written.Applied, more.Applied)}
	month := billing.DayAt(time.Now().UnixMilli()).Month()
	var costs [3]*invoicing.Costs
	for i := range costs {
		costs[i] = invoicing.NewCosts(c.Shards[i])
	}
	report := func(i int, opt shard.ReadOptions) (int64, shard.Freshness) {
		found, fresh, err := invoicing.ReadVendorCharges(t.Context(), c.Shards[i], "vector-de", "", month.Days(), opt)
		require.NoError(t, err)
		uses := int64(0)
		for _, charge := range found.Charges {
			uses += charge.Sum.Uses
		}
		costs, _, err := costs[i].Tenant(t.Context(), "mercedes", month, opt)
		require.NoError(t, err)
		require.Equal(t, "EUR", string(costs.Totals[0].Currency))
		require.EqualValues(t, 1_000_000+150_000, costs.Totals[0].Total, "two commit fees and three uses")
		return uses, fresh
	}
	for i := range c.Shards {
		report(i, opt) // every replica has all the data
	}
	asked := func(i int, group cluster.GroupID) int64 { return c.Asked[i][group].Load() }
	for i := range c.Shards {
		for group := range cluster.GroupID(3) {
			leader := c.Leader(group)
			if leader == i {
				continue
			}
			leaders, own := asked(leader, group), asked(i, group)
			uses, fresh := report(i, shard.ReadOptions{})
			require.EqualValues(t, 3, uses)
			require.Less(t, fresh.StalenessMillis, int64(5000))
			require.Equal(t, leaders, asked(leader, group), "node %d asked the leader of group %d", i, group)
			if group == shard.DirectoryGroup {
				require.Greater(t, asked(i, group), own, "the counter counts")
			}
		}
	}
	const left = 1
	stopped := time.Now()
	_, before := report(left, shard.ReadOptions{})
	c.LoseQuorum(left)
	require.Eventually(t, func() bool {
		uses, fresh := report(left, shard.ReadOptions{})
		require.EqualValues(t, 3, uses)
		require.NotEqualValues(t, -1, fresh.StalenessMillis)
		require.Less(t, fresh.StalenessMillis, before.StalenessMillis+time.Since(stopped).Milliseconds()+2000, "it was up to date until then, also where it led")
		return fresh.StalenessMillis > 500
	}, 20*time.Second, 50*time.Millisecond, "it says how old it is")
}

// TestChargesAreGroupedByCustomer checks the charges for all customers and for a single one,
// where two CRM accounts share a tenant.
func TestChargesAreGroupedByCustomer(t *testing.T) {
	t.Parallel()
	c, mercedes, bmw := billed(t)
	g, contact := shardtest.Wish("mercedes", "cam")
	g.CRMAccount = "ACC-a"
	_, _, err := platform.GenerateLicense(t.Context(), c.Shards[0], g, contact)
	require.NoError(t, err)
	var written shard.Written
	for i, product := range []string{"cad", "cad", "cad", "cad", "cad", "cad", "cad", "cam", "cam", "cam", "cam", "cam", "cam"} {
		var lease license.LeaseResult
		lease, written = c.Checkout(0, mercedes.APIKey, core.ProductID(product), byte(i))
		require.Equal(t, core.OK, lease.Code, lease.Detail)
	}
	c.Checkout(0, bmw.APIKey, "ide", 99)
	month := billing.DayAt(time.Now().UnixMilli()).Month()
	charges := func(account string) (all []string) {
		found, _, err := invoicing.ReadVendorCharges(t.Context(), c.Shards[1], "vector-de", account, month.Days(), shard.ReadOptions{Linearizable: true})
		require.NoError(t, err)
		for _, charge := range found.Charges {
			all = append(all, fmt.Sprintf("%s %s %s %d", charge.Contract.CRMAccount, charge.Contract.Tenant, charge.Contract.Product, charge.Sum.Uses))
		}
		return all
	}
	all := []string{"ACC-a mercedes cam 1", "ACC-bmw bmw cad 0", "ACC-bmw bmw ide 0", "ACC-mercedes mercedes cad 2", "ACC-mercedes mercedes ide 0"}
	require.Equal(t, all, charges(""))
	require.Equal(t, all[:1], charges("ACC-a"))
	require.Equal(t, all[1:3], charges("ACC-bmw"))
	require.Equal(t, all[3:], charges("ACC-mercedes"))
	sum, _, err := invoicing.ReadVendorMonth(t.Context(), c.Shards[1], "vector-de", month, shard.ReadOptions{Linearizable: true})
	require.NoError(t, err)
	require.Equal(t, invoicing.VendorMonth{
		Month: month, Customers: 2, Licenses: 5, Checkouts: 14, OverageCheckouts: 3,
		Totals:      []billing.CostTotal{{Currency: "EUR", CommitFee: 5 * 500_000, OverageCost: 3 * 50_000, Total: 5*500_000 + 3*50_000}},
		Differences: billing.Differences{"EUR": {NotInvoiced: 5*500_000 + 3*50_000}},
	}, sum)

	node := c.Nodes[1]
	for _, missing := range []core.ProductID{"cad", "cam"} {
		behind := shard.New(shard.Config{Node: node, Engine: &behindLicenses{Engine: node, product: missing}, Domain: "example.test", Now: c.Now})
		found, _, err := invoicing.ReadVendorCharges(t.Context(), behind, "vector-de", "", month.Days(), shard.ReadOptions{MinIndex: written.Applied})
		require.NoError(t, err)
		require.Len(t, found.Charges, len(all), "a license that was charged is missing, so the leader is asked")
		for _, charge := range found.Charges {
			require.Equal(t, "Vector GmbH", charge.Contract.VendorName)
		}
	}

	lost := shard.New(shard.Config{Node: node, Engine: &behindLicenses{Engine: node, product: "cad", leader: true}, Domain: "example.test", Now: c.Now})
	for name, total := range map[string]func() error{
		"charges": func() error {
			_, _, err := invoicing.ReadVendorCharges(t.Context(), lost, "vector-de", "", month.Days(), shard.ReadOptions{})
			return err
		},
		"month": func() error {
			_, _, err := invoicing.ReadVendorMonth(t.Context(), lost, "vector-de", month, shard.ReadOptions{})
			return err
		},
		"share": func() error {
			_, _, err := invoicing.RevenueShare(t.Context(), lost, month, shard.ReadOptions{})
			return err
		},
		"costs": func() error {
			_, _, err := invoicing.NewCosts(lost).Tenant(t.Context(), "mercedes", month, shard.ReadOptions{})
			return err
		},
	} {
		require.Error(t, total(), "%s: a total would lack something", name)
	}
}

// behindLicenses answers like a replica of the directory that does not know the licenses of a
// product yet.
type behindLicenses struct {
	shard.Engine
	product core.ProductID
	leader  bool // does not know them either
}

func (l *behindLicenses) Query(ctx context.Context, group cluster.GroupID, query []byte, opt cluster.ReadOptions) (cluster.Reply, error) {
	reply, err := l.Engine.Query(ctx, group, query, opt)
	h, _, _, malformed := fsm.SplitHeader(query)
	if err != nil || malformed != nil || group != shard.DirectoryGroup || h.Op != directory.QueryLicenses.Op || opt.Linearizable && !l.leader {
		return reply, err
	}
	var page directory.LicensePage
	if _, err = page.UnmarshalMsg(reply.Value); err == nil {
		page.Items = slices.DeleteFunc(page.Items, func(of directory.License) bool { return of.ProductID == l.product })
		reply.Value, err = page.MarshalMsg(nil)
	}
	return reply, err
}

// TestInvoiceSaga checks that a node that dies at any step of a month's run leaves
// nothing unfinished and nothing duplicated: the next run completes it.
func TestInvoiceSaga(t *testing.T) {
	t.Parallel()
	c, _, _ := billed(t)
	byPlatform := license.By{Platform: true}
	account := core.VendorID("vector-de").Account()
	_, _, err := shard.Do(t.Context(), c.Shards[0], account, license.OpVendorSettings, &license.VendorSettings{
		By: byPlatform, Set: license.ChangedURL | license.ChangedToken, Invoice: license.InvoiceHook{URL: "https://vector.com/invoices", Token: "key"},
	})
	require.NoError(t, err)
	group, _, err := shard.ReadDirectory(t.Context(), c.Shards[0], directory.QueryVendor, &directory.GetVendor{ID: "vector-de"}, shard.ReadOptions{Linearizable: true})
	require.NoError(t, err)

	month := billing.NewMonth(2026, time.January)
	for _, late := range []bool{false, true} {
		for left, died := 0, true; died; left, month = left+1, month+1 {
			_, err := invoicing.RunInvoices(t.Context(), c.Mortal(left, late), "vector-de", month, byPlatform, false)
			died = err != nil
			if died {
				require.ErrorIs(t, err, shardtest.ErrDied)
				require.Less(t, left, 4)
			} else {
				require.Equal(t, 3, left, "two invoices, and the end")
			}
			run, err := invoicing.RunInvoices(t.Context(), c.Shards[1], "vector-de", month, byPlatform, false)
			require.NoError(t, err)
			require.Equal(t, 2, len(run.Issued)+run.Known)
			again, err := invoicing.RunInvoices(t.Context(), c.Shards[2], "vector-de", month, byPlatform, false)
			require.NoError(t, err)
			require.Empty(t, again.Issued)
			page, err := shard.ReadNow(t.Context(), c.Shards[0], account, license.QueryInvoices, &license.ListInvoices{Month: uint32(month), Limit: 100})
			require.NoError(t, err)
			require.Len(t, page.Items, 2)
			for _, v := range page.Items {
				require.EqualValues(t, 1_000_000, v.Total, "%+v", v)
				require.Len(t, v.Lines, 2)
				require.Equal(t, "cad - Commit (5 licenses)", v.Lines[0].Description)
			}
			sent := map[string]int{}
			for _, line := range c.Outgoing(cluster.GroupID(group.Vendor.Group)) {
				sent[line]++
			}
			for line, n := range sent {
				require.Equal(t, 1, n, line)
			}
		}
	}
	through, err := shard.ReadNow(t.Context(), c.Shards[0], account, license.QueryInvoiced, &license.GetInvoiced{})
	require.NoError(t, err)
	require.Equal(t, uint32(month-1), through.Month)
	count := 0
	for _, line := range c.Outgoing(cluster.GroupID(group.Vendor.Group)) {
		var name, kind string
		_, err := fmt.Sscan(line, &name, &kind)
		require.NoError(t, err)
		if name == string(account) && kind == "invoice.issued" {
			count++
		}
	}
	require.EqualValues(t, 2*(month-billing.NewMonth(2026, time.January)), count, "each once")
	_, err = invoicing.RunInvoices(t.Context(), c.Shards[0], "vector-de", billing.DayAt(time.Now().UnixMilli()).Month(), byPlatform, true)
	require.ErrorIs(t, err, invoicing.ErrMonthRuns)
}

// TestEveryVendorIsInvoiced includes a suspended vendor, and one that is still to be
// invoiced when all others are done. Whatever waited for the invoices then continues.
func TestEveryVendorIsInvoiced(t *testing.T) {
	t.Parallel()
	c := shardtest.New(t)
	var ahead atomic.Int64
	c.Now = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	c.Start(0, 1, 2)
	s, ctx := c.Shards[c.Leader(shard.DirectoryGroup)], t.Context()
	for id, prefix := range map[core.VendorID]string{"vector-de": "vector", "late": "late"} {
		_, _, err := platform.CreateVendor(ctx, s, platform.CreateVendorRequest{ID: id, Name: prefix, LicensePrefix: prefix})
		require.NoError(t, err)
		_, _, err = shard.Do(ctx, s, id.Account(), license.OpInvoiceSettings, &license.SetInvoiceSettings{By: byPlatform, Settings: license.InvoiceSettings{Issuer: license.IssuerVendor}})
		require.NoError(t, err)
	}
	created, err := platform.CreateTenant(ctx, s, platform.CreateTenantRequest{ID: "mercedes"})
	require.NoError(t, err)
	for product, vendor := range map[string]core.VendorID{"cad": "vector-de", "sim": "late"} {
		g, contact := shardtest.Wish("mercedes", product)
		g.VendorID = vendor
		_, _, err = platform.GenerateLicense(ctx, s, g, contact)
		require.NoError(t, err)
	}
	for intent := range byte(7) { // two more than the five committed seats
		lease, _ := c.Checkout(0, created.APIKey, "cad", intent+1)
		require.Equal(t, core.OK, lease.Code, lease.Detail)
	}
	_, _, err = platform.SetVendor(ctx, s, "vector-de", "", core.TenantSuspended, nil)
	require.NoError(t, err)
	month := billing.DayAt(c.Now().UnixMilli()).Month()
	ahead.Store(((month+1).First().UnixMillis()-time.Now().UnixMilli())*int64(time.Millisecond) + int64(time.Hour))

	r, _, err := platform.ChangeTenant(ctx, s, "mercedes", platform.TenantChange{Status: core.TenantDeleting, Actor: "operator"})
	require.NoError(t, err)
	owed, err := invoicing.Uninvoiced(ctx, s, &r.Tenant)
	require.NoError(t, err)
	require.NotNil(t, owed, "its removal waits")

	through := invoicing.InvoicedThrough{"late": month} // pretend that it was
	require.NoError(t, invoicing.InvoiceVendors(ctx, s, month, through))
	require.Equal(t, month, through["vector-de"])
	_, _, err = platform.SetVendor(ctx, s, "vector-de", "", core.TenantActive, nil)
	require.NoError(t, err)
	invoices := func(vendor core.VendorID) []license.Invoice {
		page, err := shard.ReadNow(ctx, s, vendor.Account(), license.QueryInvoices, &license.ListInvoices{Month: uint32(month), Limit: 100})
		require.NoError(t, err)
		return page.Items
	}
	made := invoices("vector-de")
	require.Len(t, made, 1)
	require.Equal(t, "cad - Overage (2 checkouts)", made[0].Lines[1].Description)
	owed, err = invoicing.Uninvoiced(ctx, s, &r.Tenant)
	require.NoError(t, err)
	require.Nil(t, owed)

	require.Empty(t, invoices("late"))
	delete(through, "late")
	require.NoError(t, invoicing.InvoiceVendors(ctx, s, month, through))
	require.Len(t, invoices("late"), 1, "the others' month is through, and its own is not")
}
