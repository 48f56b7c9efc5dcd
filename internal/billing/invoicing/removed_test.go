package invoicing_test

import (
	"context"
	"errors"
	"fmt"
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

// behindKept answers reads of an account's kept data like a replica that has not applied
// it yet.
type behindKept struct {
	shard.Engine
}

func (l *behindKept) Query(ctx context.Context, group cluster.GroupID, query []byte, opt cluster.ReadOptions) (cluster.Reply, error) {
	reply, err := l.Engine.Query(ctx, group, query, opt)
	h, _, _, malformed := fsm.SplitHeader(query)
	if err != nil || malformed != nil || group == shard.DirectoryGroup || h.Op != license.QueryKept.Op || opt.Linearizable {
		return reply, err
	}
	var none license.KeptPage
	reply.Value, err = none.MarshalMsg(nil)
	return reply, err
}

// TestKeptIsReadAsOfNow checks that a node with a lagging replica does not leave removed
// tenants out of a month's charges and invoices, also where the directory doesn't know their
// licenses yet.
func TestKeptIsReadAsOfNow(t *testing.T) {
	t.Parallel()
	for _, unentered := range []bool{true, false} {
		t.Run(fmt.Sprint("unentered ", unentered), func(t *testing.T) {
			t.Parallel()
			keptIsReadAsOfNow(t, unentered)
		})
	}
}

func keptIsReadAsOfNow(t *testing.T, unentered bool) {
	c := shardtest.New(t)
	c.Unentered = unentered
	var ahead atomic.Int64
	c.Now = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	c.Start(0, 1, 2)
	s, ctx := c.Shards[c.Leader(shard.DirectoryGroup)], t.Context()
	for _, id := range []core.TenantID{"mercedes", "bmw"} {
		_, err := platform.CreateTenant(ctx, s, platform.CreateTenantRequest{ID: id, Licenses: []platform.LicenseSpec{
			{ProductID: "own", MaxOverage: 9, OverageFeeMinor: 333, CommitFeeMinor: 10_000, CommitQty: 1},
		}})
		require.NoError(t, err)
	}
	month := billing.DayAt(c.Now().UnixMilli()).Month()
	_, _, err := platform.ChangeTenant(ctx, s, "mercedes", platform.TenantChange{Status: core.TenantDeleting, Actor: "operator"})
	require.NoError(t, err)
	for _, door := range c.Shards {
		go platform.ResumeLives(ctx, door)
	}
	require.Eventually(t, func() bool {
		_, _, err := platform.Life(ctx, s, "mercedes")
		return shard.RefusedWith(err, core.TenantNotFound)
	}, 20*time.Second, 20*time.Millisecond)
	ahead.Store(((month+1).First().UnixMillis()-time.Now().UnixMilli())*int64(time.Millisecond) + int64(time.Hour))

	node := c.Nodes[c.Leader(shard.DirectoryGroup)]
	behind := shard.New(shard.Config{Node: node, Engine: &behindKept{node}, Domain: "example.test", Now: c.Now})
	v, _, err := invoicing.ReadVendorCharges(ctx, behind, core.OperatorVendor, "", month.Days(), shard.ReadOptions{})
	require.NoError(t, err)
	require.Len(t, v.Contracts, 2)
	require.Len(t, v.Charges, 2)
	costs, _, err := invoicing.NewCosts(s).Tenant(ctx, "bmw", month, shard.ReadOptions{Linearizable: true})
	require.NoError(t, err)
	require.Len(t, costs.Lines, 1)
	require.Equal(t, "own", costs.Lines[0].Contract.ProductName)
	run, err := invoicing.RunInvoices(ctx, behind, core.OperatorVendor, month, license.By{Platform: true}, true)
	require.NoError(t, err)
	var billed []core.TenantID
	for i := range run.Issued {
		billed = append(billed, run.Issued[i].TenantID)
	}
	require.ElementsMatch(t, []core.TenantID{"mercedes", "bmw"}, billed)
	everyReadCounts(t, c, month)
	if unentered {
		require.ElementsMatch(t, v.Contracts, contractsAfterUpgrade(t, c, month))
	}
}

// contractsAfterUpgrade returns the operator's contracts of a month once the directory knows all licenses.
func contractsAfterUpgrade(t *testing.T, c *shardtest.Trio, month billing.Month) []billing.ContractLine {
	c.Upgrade()
	ctx, now := t.Context(), shard.ReadOptions{Linearizable: true}
	for _, s := range c.Shards {
		go platform.EnterLicenses(ctx, s)
	}
	require.Eventually(t, func() bool {
		known, _, err := shard.ReadDirectory(ctx, c.Shards[0], directory.QueryCluster, nil, now)
		return err == nil && known.Init.AllLicenses
	}, 30*time.Second, 20*time.Millisecond)
	v, _, err := invoicing.ReadVendorCharges(ctx, c.Shards[0], core.OperatorVendor, "", month.Days(), now)
	require.NoError(t, err)
	for i := range v.Contracts {
		v.Contracts[i].MadeMillis, v.Contracts[i].KnownMillis = 0, 0 // only the directory knows them
	}
	return v.Contracts
}

var errBroken = errors.New("the disk is broken")

// broken is a node on which one query fails.
type broken struct {
	shard.Engine
	left int // queries until then
}

func (b *broken) Query(ctx context.Context, group cluster.GroupID, query []byte, opt cluster.ReadOptions) (cluster.Reply, error) {
	if b.left--; b.left == -1 {
		return cluster.Reply{}, errBroken
	}
	return b.Engine.Query(ctx, group, query, opt)
}

// everyReadCounts checks that nothing is added up, billed or kept from a part of what there is, whichever
// query fails.
func everyReadCounts(t *testing.T, c *shardtest.Trio, month billing.Month) {
	const vendor = core.OperatorVendor
	ctx, node, bmw := t.Context(), c.Nodes[c.Leader(shard.DirectoryGroup)], c.Tenant("bmw")
	hour := license.PeriodOf(license.ByHour, c.Now())
	for i, read := range []func(s *shard.Shard, opt shard.ReadOptions) error{
		func(s *shard.Shard, _ shard.ReadOptions) error {
			return invoicing.KeepOverage(ctx, s, &directory.LifeResult{Tenant: bmw})
		},
		func(s *shard.Shard, opt shard.ReadOptions) error {
			v, _, err := invoicing.ReadVendorCharges(ctx, s, vendor, "", month.Days(), opt)
			require.True(t, err != nil || len(v.Charges) == 2, "what is kept of bmw counts once while it is being removed")
			return err
		},
		func(s *shard.Shard, opt shard.ReadOptions) error {
			_, _, err := invoicing.ReadVendorMonth(ctx, s, vendor, month, opt)
			return err
		},
		func(s *shard.Shard, opt shard.ReadOptions) error {
			_, _, err := invoicing.RevenueShare(ctx, s, month, opt)
			return err
		},
		func(s *shard.Shard, opt shard.ReadOptions) error {
			_, _, _, err := invoicing.PlanFees(ctx, s, month, "", 100, opt)
			return err
		},
		func(s *shard.Shard, opt shard.ReadOptions) error {
			_, _, err := invoicing.ReadCostMonths(ctx, s, "bmw", month, month, opt)
			return err
		},
		func(s *shard.Shard, opt shard.ReadOptions) error {
			_, _, _, err := invoicing.VendorUsage(ctx, s, vendor, invoicing.UsageFilter{}, invoicing.Periods{Grain: license.ByHour, From: hour, To: hour + 1}, "", 100, opt)
			return err
		},
		func(s *shard.Shard, opt shard.ReadOptions) error {
			_, _, err := invoicing.VendorHeatmap(ctx, s, vendor, invoicing.UsageFilter{}, hour, hour+1, opt)
			return err
		},
		func(s *shard.Shard, _ shard.ReadOptions) error {
			_, err := invoicing.Uninvoiced(ctx, s, &bmw)
			return err
		},
		func(s *shard.Shard, _ shard.ReadOptions) error {
			_, err := invoicing.RunInvoices(ctx, s, vendor, month, license.By{Platform: true}, true)
			return err
		},
	} {
		for queries := 0; ; queries++ {
			engine := &broken{Engine: node, left: queries}
			err := read(shard.New(shard.Config{Node: node, Engine: engine, Domain: "example.test", Now: c.Now}), shard.ReadOptions{Linearizable: true})
			if engine.left >= 0 {
				require.NoError(t, err, "read %d", i)
				require.Positive(t, queries, "read %d", i)
				break
			}
			require.ErrorIs(t, err, errBroken, "read %d: query %d", i, queries)
		}
	}
}
