package platform

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// leaderless is an engine in which one group has no leader until goOn is closed.
type leaderless struct {
	shard.Engine
	group cluster.GroupID
	goOn  chan struct{}
}

func (l *leaderless) Propose(ctx context.Context, group cluster.GroupID, command []byte) (cluster.Reply, error) {
	if group == l.group {
		<-l.goOn
		ctx = context.WithoutCancel(ctx) // however long the other groups took
	}
	return l.Engine.Propose(ctx, group, command)
}

// resumedAtOnce is how many sagas of a group a pass resumes at a time.
const resumedAtOnce = 8

// TestLeaderlessGroupHoldsUpNoOther checks that licenses of tenants in other groups are
// provisioned while one group has no leader.
func TestLeaderlessGroupHoldsUpNoOther(t *testing.T) {
	c := shardtest.New(t)
	c.Start(0, 1, 2)
	leader := c.Leader(shard.DirectoryGroup)
	s, ctx := c.Shards[leader], t.Context()
	_, _, err := CreateVendor(ctx, s, CreateVendorRequest{ID: "vector-de", Name: "Vector", LicensePrefix: "vector"})
	require.NoError(t, err)
	groups := make(map[cluster.GroupID]core.LicenseID)
	// spread over two groups
	for _, id := range []core.TenantID{"aaa", "bbb", "ccc", "ddd"} {
		_, err := CreateTenant(ctx, s, CreateTenantRequest{ID: id})
		require.NoError(t, err)
		life, _, err := Life(ctx, s, id)
		require.NoError(t, err)
		g, _ := shardtest.Wish(id, "cad")
		g.OpportunityID += "-" + string(id)
		r, _, err := shard.DoDirectory(ctx, s, directory.OpLicenseGenerate, &g)
		require.NoError(t, err)
		groups[cluster.GroupID(life.Tenant.Group)] = r.License.ID
	}
	require.Len(t, groups, 2)
	synced := func(id core.LicenseID) bool {
		r, _, err := shard.ReadDirectory(ctx, s, directory.QueryLicense, &directory.GetLicense{ID: id}, shard.ReadOptions{Linearizable: true})
		require.NoError(t, err)
		return r.License.Synced == 1
	}
	const dead, alive = 1, 2
	c.SameState(shard.DirectoryGroup) // a pass reads its own replica
	without := &leaderless{Engine: c.Nodes[leader], group: dead, goOn: make(chan struct{})}
	door := shard.New(shard.Config{Node: c.Nodes[leader], Engine: without, Domain: "example.test"})
	done := make(chan error, 1)
	go func() { done <- resumeLicenses(ctx, door) }()
	require.Eventually(t, func() bool { return synced(groups[alive]) }, time.Minute, 10*time.Millisecond)
	require.False(t, synced(groups[dead]))
	close(without.goOn)
	require.NoError(t, <-done)
	require.True(t, synced(groups[dead]))
}

// TestManyOfALeaderlessGroup checks that each kind of pass waits only once for a group without a
// leader, however many tenants need it, and meanwhile continues with those of other groups.
func TestManyOfALeaderlessGroup(t *testing.T) {
	t.Parallel()
	s := shardtest.NewScript(t).Join()
	var tenants []directory.Tenant
	var unsettled directory.Unsettled
	var unprovisioned directory.Unprovisioned
	var events directory.VendorEvents
	for i := range resumedAtOnce + 2 { // only the last one is in a group that answers
		tenant := directory.Tenant{ID: core.TenantID(fmt.Sprint("tenant-", i)), Status: core.TenantActive, Group: uint32(1 + i/(resumedAtOnce+1))}
		vendor := directory.Vendor{ID: core.VendorID(tenant.ID), Status: tenant.Status, Group: tenant.Group}
		s.Tenants[tenant.ID], s.Tenants[vendor.ID.Account()], tenants = tenant, vendor.Account(), append(tenants, tenant)
		unsettled.Items = append(unsettled.Items, directory.LifeResult{Tenant: tenant, Life: directory.Life{Revision: 1}})
		unprovisioned.Links = append(unprovisioned.Links, directory.LinkedVendor{Link: directory.Link{TenantID: tenant.ID}})
		events.Items = append(events.Items, directory.VendorEvent{VendorID: vendor.ID, Sequence: 1})
	}
	shardtest.DirectoryQuery(s, directory.QueryUnsettled, func(*directory.ListUnsettled) directory.Unsettled { return unsettled })
	shardtest.DirectoryQuery(s, directory.QueryUnprovisioned, func(*directory.List) directory.Unprovisioned { return unprovisioned })
	shardtest.DirectoryQuery(s, directory.QueryRegistrations, func(*fsm.Nothing) directory.Unfinished { return directory.Unfinished{Items: tenants} })
	shardtest.DirectoryQuery(s, directory.QueryTenants, func(*directory.List) directory.TenantPage { return directory.TenantPage{Items: tenants} })
	shardtest.DirectoryQuery(s, directory.QueryVendorEvents, func(q *directory.ListVendorEvents) directory.VendorEvents {
		return map[uint64]directory.VendorEvents{0: events}[q.After]
	})
	scriptSaga(s)
	scriptOpening(t, s)
	shardtest.Command(s, license.OpTerms, nil)
	shardtest.Command(s, license.OpOwnSignUp, nil)
	shardtest.Command(s, license.OpTellVendor, nil)
	shardtest.Query(s, license.QueryLicenses, func(core.TenantID, *license.ListLicenses) license.LicensePage {
		return license.LicensePage{Items: []license.LicenseState{{}}}
	})
	shardtest.DirectoryCommand(s, directory.OpTenantSettled, nil)
	shardtest.DirectoryCommand(s, directory.OpAdmitted, nil)
	shardtest.DirectoryCommand(s, directory.OpVendorTold, nil)
	shardtest.DirectoryCommand(s, directory.OpLicensesEnter, nil)
	s.Leaderless(1)
	s.Init.AllLicenses = false
	for _, c := range []struct {
		work func(context.Context, *shard.Shard)
		last any
	}{
		{ResumeLives, &directory.TenantSettled{ID: "tenant-9", Revision: 1}}, {ResumeLicenses, &directory.LinkTold{TenantID: "tenant-9"}},
		{ResumeSignUps, &directory.TenantAdmitted{ID: "tenant-9"}}, {TellVendors, &directory.VendorTold{VendorID: "tenant-9", UpTo: 1}},
		{EnterLicenses, &directory.EnterLicenses{TenantID: "tenant-9", Licenses: []license.License{{}}}},
	} {
		s.Run(1500*time.Millisecond, func(ctx context.Context) { c.work(ctx, s.Shard) })
		require.Contains(t, s.Commands(), c.last, "while the others wait")
		s.Run(11500*time.Millisecond, func(ctx context.Context) { c.work(ctx, s.Shard) })
		logged := s.Logged()
		require.NotEmpty(t, logged, "%T", c.last)
		require.Equal(t, resumedAtOnce, strings.Count(logged[0], cluster.ErrNoLeader.Error()), logged[0])
		s.Commands()
	}
	s.Before = nil // the group has a leader again
	require.NoError(t, resumeLicenses(t.Context(), s.Shard))
	sent := s.Commands()
	for _, tenant := range tenants {
		require.Contains(t, sent, &directory.LinkTold{TenantID: tenant.ID})
	}
}

// TestVendorsOfALeaderlessGroup checks that vendors are informed of events while the
// accounts of others have no leader.
func TestVendorsOfALeaderlessGroup(t *testing.T) {
	c := shardtest.New(t)
	c.Start(0, 1, 2)
	leader := c.Leader(shard.DirectoryGroup)
	s, ctx := c.Shards[leader], t.Context()
	_, err := CreateTenant(ctx, s, CreateTenantRequest{ID: "mercedes"})
	require.NoError(t, err)
	const dead = 1
	vendors := map[bool]int{} // by whether the group is dead
	for i := range 8 {
		id := core.VendorID(fmt.Sprintf("vendor-%d", i))
		_, _, err := CreateVendor(ctx, s, CreateVendorRequest{ID: id, Name: string(id), LicensePrefix: fmt.Sprintf("v%d", i)})
		require.NoError(t, err)
		g, _ := shardtest.Wish("mercedes", fmt.Sprintf("cad-%d", i))
		g.VendorID = id
		_, _, err = shard.DoDirectory(ctx, s, directory.OpLicenseGenerate, &g)
		require.NoError(t, err)
		vendors[groupOf(ctx, s, id.Account()) == dead]++
	}
	require.NotZero(t, vendors[true])
	require.NotZero(t, vendors[false])
	untold := func() int {
		page, _, err := shard.ReadDirectory(ctx, s, directory.QueryVendorEvents, &directory.ListVendorEvents{Limit: 100}, shard.ReadOptions{Linearizable: true})
		require.NoError(t, err)
		return len(toldOf(page))
	}
	require.Equal(t, 8, untold())
	c.SameState(shard.DirectoryGroup) // a pass reads its own replica
	without := &leaderless{Engine: c.Nodes[leader], group: dead, goOn: make(chan struct{})}
	door := shard.New(shard.Config{Node: c.Nodes[leader], Engine: without, Domain: "example.test"})
	done := make(chan error, 1)
	go func() { done <- tellVendors(ctx, door) }()
	require.Eventually(t, func() bool { return untold() == vendors[true] }, time.Minute, 10*time.Millisecond)
	close(without.goOn)
	require.NoError(t, <-done)
	require.Zero(t, untold())
}
