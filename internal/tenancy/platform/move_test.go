package platform

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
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

// dying is an engine whose node dies at a command: that one may still be committed, and no later one is.
type dying struct {
	shard.Engine
	left      int // commands until then
	committed bool
	before    func(group cluster.GroupID, op fsm.Op) // called for each command; may be nil
}

func (d *dying) Propose(ctx context.Context, group cluster.GroupID, command []byte) (cluster.Reply, error) {
	if d.before != nil {
		d.before(group, fsm.Op(command[0]))
	}
	if d.left--; d.left >= 0 {
		return d.Engine.Propose(ctx, group, command)
	}
	if d.left == -1 && d.committed {
		if _, err := d.Engine.Propose(ctx, group, command); err != nil {
			return cluster.Reply{}, err
		}
	}
	return cluster.Reply{}, errFailing
}

// movable returns a cluster with the tenant acme, its API key, and a shard on node 0 that uses the engine.
func movable(t *testing.T, engine *dying) (*shardtest.Trio, string, *shard.Shard) {
	c := shardtest.New(t)
	c.Start(0, 1, 2)
	made, err := CreateTenant(t.Context(), c.Shards[0], CreateTenantRequest{ID: "acme", Licenses: []LicenseSpec{{ProductID: "cad", CommitQty: 200}}})
	require.NoError(t, err)
	engine.Engine, engine.left = c.Nodes[0], 1<<30
	s := shard.New(shard.Config{Node: c.Nodes[0], Engine: engine, Domain: "example.test", Logger: slog.New(slog.DiscardHandler)})
	require.NoError(t, s.Boot(t.Context(), c.Boot(0)))
	return c, made.APIKey, s
}

func attemptMove(ctx context.Context, s *shard.Shard, id core.TenantID, source uint32) error {
	return (&move{shard: s}).attempt(ctx, id, source)
}

// TestFencedTenantComesFirst checks that no other tenant is copied while one waits behind its fence.
func TestFencedTenantComesFirst(t *testing.T) {
	t.Parallel()
	engine := &dying{}
	c, _, _ := movable(t, engine)
	ctx, from := t.Context(), c.Tenant("acme").Group
	var moving []directory.Tenant
	for _, id := range []core.TenantID{"bmw", "ford"} {
		_, err := CreateTenant(ctx, c.Shards[0], CreateTenantRequest{ID: id})
		require.NoError(t, err)
	}
	for _, id := range []core.TenantID{"acme", "ford"} {
		asked, err := MoveTenant(ctx, c.Shards[0], id, 3-from)
		require.NoError(t, err)
		moving = append(moving, asked)
	}
	require.Eventually(t, func() bool { // until one node has led the group throughout
		leader := c.Leader(cluster.GroupID(from))
		engine.Engine = c.Nodes[leader]
		s := shard.New(shard.Config{Node: c.Nodes[leader], Engine: engine, Domain: "example.test", Logger: slog.New(slog.DiscardHandler)})
		require.NoError(t, s.Boot(ctx, c.Boot(leader)))
		engine.before = func(_ cluster.GroupID, op fsm.Op) {
			if engine.left = 1; op == license.OpSettle.Op {
				engine.left = 0
			}
		}
		moveAll(ctx, s, from, moving)
		return c.Tenant("acme").Move.Stage == directory.MoveSettling
	}, time.Minute, time.Millisecond)
	require.Equal(t, moving[1], c.Tenant("ford"))
}

// TestMoveGoesOnAfterEachStep lets the node that moves a tenant die before and after each of its commands.
// Another one finishes the move, and the tenant has all its leases, each once.
func TestMoveGoesOnAfterEachStep(t *testing.T) {
	engine := &dying{}
	c, key, s := movable(t, engine)
	ctx, good, leases := t.Context(), c.Shards[1], byte(0)
	for step, whole := 0, false; !whole; step++ {
		require.Less(t, step, 100)
		leases++
		granted, _ := c.Checkout(2, key, "cad", leases)
		from := c.Tenant("acme").Group
		_, err := MoveTenant(ctx, good, "acme", 3-from)
		require.NoError(t, err)
		engine.left, engine.committed = step/2, step%2 == 1
		whole = attemptMove(ctx, s, "acme", from) == nil && engine.left >= 0
		require.Eventually(t, func() bool {
			return attemptMove(ctx, good, "acme", from) == nil && c.Tenant("acme").Move == nil
		}, time.Minute, time.Millisecond, "step %d", step)

		require.Equal(t, 3-from, c.Tenant("acme").Group, "step %d", step)
		again, _ := c.Checkout(step%3, key, "cad", leases)
		require.Equal(t, license.LeaseResult{Replayed: true, Lease: granted.Lease}, again, "step %d", step)
		page, err := shard.ReadNow(ctx, good, "acme", license.QueryLeases, &license.ListLeases{Limit: 1000})
		require.NoError(t, err)
		require.Len(t, page.Items, int(leases), "step %d", step)
	}
	require.Greater(t, leases, byte(16), "a move has more than eight commands")
	for group := range cluster.GroupID(3) {
		c.SameState(group)
	}
}

func TestAnotherNodeGoesOnWithACopy(t *testing.T) {
	t.Parallel()
	engine := &dying{}
	c, _, s := movable(t, engine)
	before := c.Tenant("acme")
	_, err := MoveTenant(t.Context(), c.Shards[1], "acme", 3-before.Group)
	require.NoError(t, err)
	engine.left, engine.committed = 2, true // the first page arrives
	require.Error(t, attemptMove(t.Context(), s, "acme", before.Group))
	require.NoError(t, attemptMove(t.Context(), c.Shards[1], "acme", before.Group))
	after := c.Tenant("acme")
	require.Equal(t, []uint32{3 - before.Group, before.Epoch + 1}, []uint32{after.Group, after.Epoch}, "in the same attempt")
}

// TestRequestsFollowAMove sends requests while the tenant is fenced. They are answered where it goes on.
func TestRequestsFollowAMove(t *testing.T) {
	t.Parallel()
	engine := &dying{}
	c, key, s := movable(t, engine)
	ctx, before := t.Context(), c.Tenant("acme")
	for _, cancel := range []bool{true, false} {
		answered := make(chan shard.Written, 1)
		asked := false
		engine.before = func(_ cluster.GroupID, op fsm.Op) {
			switch {
			case op == license.OpFence.Op && cancel:
				_, _, err := shard.DoDirectory(ctx, c.Shards[1], directory.OpMoveTenant, &directory.MoveTenant{ID: "acme", Cancel: true})
				require.NoError(t, err)
			case op == license.OpSettle.Op && !asked:
				asked = true
				go func() {
					defer close(answered)
					_, w := c.Checkout(2, key, "cad", 1)
					answered <- w
				}()
			}
		}
		_, err := MoveTenant(ctx, s, "acme", 3-before.Group)
		require.NoError(t, err)
		require.NoError(t, attemptMove(ctx, s, "acme", before.Group))
		now := c.Tenant("acme")
		require.Nil(t, now.Move)
		require.Equal(t, cancel, now.Group == before.Group)
		index, err := shard.ParseAppliedIndex((<-answered).Applied, cluster.GroupID(now.Group))
		require.NoError(t, err)
		require.NotZero(t, index)
	}

	_, _, err := shard.DoPlaced(ctx, c.Shards[2], &before, license.OpRelease, &license.Release{LeaseID: 1})
	require.NoError(t, err, "a saga that has read the tenant before")
	_, _, err = ChangeTenant(ctx, c.Shards[2], "acme", TenantChange{Status: core.TenantDeleting})
	require.NoError(t, err)
	require.NoError(t, removeTenant(ctx, c.Shards[2], &before))
}

// scriptMove lets acme wait for a move from group 1 to group 2, in which page n is the last before the source has
// caught up if caughtUp(n). It returns the tenant, and what the groups are told.
func scriptMove(s *shardtest.Script, caughtUp func(page uint64) bool) (*directory.Tenant, *[]string) {
	t, told, fenced := &directory.Tenant{ID: "acme", Group: 1, Epoch: 1, Move: &directory.Move{From: 1, To: 2}}, new([]string), false
	shardtest.DirectoryQuery(s, directory.QueryLife, func(*directory.GetTenant) directory.LifeResult { return directory.LifeResult{Tenant: *t} })
	shardtest.DirectoryCommand(s, directory.OpAdvanceMove, func(c *directory.AdvanceMove) directory.TenantResult {
		t.Move.Stage++
		if c.Stage == directory.MoveCopying {
			t.Epoch++
		}
		if c.Copied {
			t.Group = t.Move.To
		}
		return directory.TenantResult{Tenant: *t}
	})
	var page uint64
	shardtest.Query(s, license.QueryPage, func(_ core.TenantID, q *license.GetPage) license.PageResult {
		page = q.Number
		return license.PageResult{Page: license.Page{Attempt: q.Attempt, Number: page, Records: []license.Record{{}}, Last: fenced && caughtUp(page)}, CaughtUp: caughtUp(page)}
	})
	shardtest.Command(s, license.OpFence, func(core.TenantID, *license.Attempt) (ok license.Ack) {
		fenced, *told = true, append(*told, fmt.Sprint("fence after ", page))
		return ok
	})
	shardtest.Command(s, license.OpExpect, func(_ core.TenantID, c *license.Expect) (ok license.Ack) {
		c.DataKey = c.DataKey[:min(6, len(c.DataKey))] // its format and owner
		return ok
	})
	shardtest.Query(s, license.QueryStored, nil)
	shardtest.Command(s, license.OpReceive, nil)
	shardtest.Command(s, license.OpSettle, nil)
	return t, told
}

// TestTenantIsFencedOnceLittleIsLeft checks the steps of a move, and how long a busy tenant goes on working.
func TestTenantIsFencedOnceLittleIsLeft(t *testing.T) {
	t.Parallel()
	s := shardtest.NewScript(t).Join()
	move := func() error { return attemptMove(t.Context(), s.Shard, "acme", 1) }
	for pages, want := range map[uint64]string{2: "fence after 4", 3: "fence after 63"} {
		_, told := scriptMove(s, func(page uint64) bool { return page%pages == 0 })
		require.NoError(t, move())
		require.Equal(t, []string{want}, *told, "rounds of %d pages", pages)
	}

	attempt := license.Attempt{TenantID: "acme", Epoch: 2}
	to := func(group cluster.GroupID, payload any) any { return shardtest.Sent{Group: group, Payload: payload} }
	page := func(n uint64) any {
		return to(2, &license.Page{Attempt: attempt, Number: n, Records: []license.Record{{}}, Last: n == 3})
	}
	settled := &directory.AdvanceMove{ID: "acme", Epoch: 2, Stage: directory.MoveSettling}
	require.Equal(t, []any{
		&directory.AdvanceMove{ID: "acme", Epoch: 1}, to(2, &license.Expect{Attempt: attempt, DataKey: []byte("\x01\x04acme")}),
		page(1), page(2), to(1, &attempt), page(3), &directory.AdvanceMove{ID: "acme", Epoch: 1, Stage: directory.MoveCopying, Copied: true},
		to(2, &license.Settle{Attempt: attempt, Here: true}), to(1, &license.Settle{Attempt: attempt}), settled,
	}, s.EachFailure(func() error { scriptMove(s, func(uint64) bool { return true }); return move() }))
	require.Empty(t, s.Lagging())

	tenant, _ := scriptMove(s, nil)
	require.NoError(t, attemptMove(t.Context(), s.Shard, "acme", 2), "it is another group's turn")
	moveAll(t.Context(), s.Shard, 3, []directory.Tenant{{Move: &directory.Move{}}})
	tenant.Move.Stage = directory.MoveCopying
	shardtest.Command(s, license.OpResume, func(core.TenantID, *license.Attempt) license.Resumed { return license.Resumed{Code: core.NotFound} })
	shardtest.Query(s, license.QueryVerify, nil)
	require.Error(t, move())
	require.Equal(t, directory.MoveCopying, tenant.Move.Stage, "another sender goes on")
	s.Commands()
	shardtest.Query(s, license.QueryVerify, func(core.TenantID, *license.VerifyAudit) license.AuditProof {
		return license.AuditProof{Code: core.StalePlacement}
	})
	require.Error(t, move())
	require.Equal(t, []any{
		&directory.AdvanceMove{ID: "acme", Epoch: 1, Stage: directory.MoveCopying}, to(1, &license.Settle{Attempt: attempt, Here: true}), to(2, &license.Settle{Attempt: attempt}), settled,
	}, s.Commands()[2:], "an attempt that was interrupted behind the fence is given up")
}

func TestCopyEndsWhenItIsInVain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := shardtest.NewScript(t)
		for name, c := range map[string]struct {
			now    directory.Tenant
			fenced time.Time
			want   string
		}{
			"under way":        {directory.Tenant{Epoch: 2, Move: &directory.Move{}}, time.Time{}, "<nil>"},
			"the replica lags": {directory.Tenant{Epoch: 1}, time.Now().Add(-10 * time.Second), "<nil>"},
			"canceled":         {directory.Tenant{Epoch: 2, Move: &directory.Move{Canceled: true}}, time.Time{}, "canceled"},
			"taken over":       {directory.Tenant{Epoch: 3}, time.Time{}, "taken it over"},
			"fenced too long":  {directory.Tenant{Epoch: 2}, time.Now().Add(-10*time.Second - 1), "within 10s"},
			"gone":             {directory.Tenant{}, time.Time{}, "tenant_not_found"},
		} {
			if c.now.Epoch > 0 {
				c.now.ID = "acme"
			}
			s.Tenants["acme"] = c.now
			m := move{shard: s.Shard, tenant: directory.Tenant{ID: "acme", Epoch: 2}, fenced: c.fenced}
			require.Contains(t, fmt.Sprint(m.inVain(t.Context())), c.want, name)
		}
	})
}

// TestCanceledCopyIsNoFailure cancels a move whose source has nothing to send yet.
func TestCanceledCopyIsNoFailure(t *testing.T) {
	t.Parallel()
	s := shardtest.NewScript(t).Join()
	synctest.Test(t, func(t *testing.T) {
		tenant, told := scriptMove(s, nil)
		s.Tenants["acme"] = directory.Tenant{ID: "acme", Move: &directory.Move{Canceled: true}}
		pages := 0
		shardtest.Query(s, license.QueryPage, func(core.TenantID, *license.GetPage) license.PageResult {
			pages++
			return license.PageResult{Page: license.Page{Last: pages == 1000}}
		})
		require.NoError(t, attemptMove(t.Context(), s.Shard, "acme", 1))
		require.Equal(t, []any{201, uint32(1), 0}, []any{pages, tenant.Group, len(*told)}, "a page every 5 ms, and a look after a second")
	})
}

func TestMoveStaysInItsRegion(t *testing.T) {
	t.Parallel()
	s := shardtest.NewScript(t).Join() // with the groups 1 and 2 in eu-central
	s.Init.Groups = []directory.Group{{ID: 1, Region: "eu-central"}, {ID: 2, Region: "us"}, {ID: 3, Region: "eu-central"}}
	for groups, refused := range map[[2]uint32]bool{{1, 2}: false, {1, 3}: true, {3, 3}: false, {2, 3}: false, {1, 4}: false, {4, 1}: false} {
		require.Equal(t, refused, shard.RefusedWith(checkRegion(t.Context(), s.Shard, groups[0], groups[1]), core.RegionUnavailable), groups)
	}
}

// TestMoveIsAskedFor only within the region, and begins only if that still holds.
func TestMoveIsAskedFor(t *testing.T) {
	t.Parallel()
	s, ctx := shardtest.NewScript(t).Join(), t.Context()
	s.Init.Groups = []directory.Group{{ID: 1, Region: "eu-central"}, {ID: 2, Region: "eu-central"}, {ID: 3, Region: "eu-central"}}
	tenant, _ := scriptMove(s, nil)
	shardtest.DirectoryCommand(s, directory.OpMoveTenant, nil)
	require.Equal(t, []any{&directory.MoveTenant{ID: "acme", To: 2}}, s.EachFailure(func() error { return errorOf(MoveTenant(ctx, s.Shard, "acme", 2)) }))
	require.Equal(t, &shard.Refusal{Code: core.RegionUnavailable, Detail: core.WhyGroupElsewhere.Text(3, "eu-central")}, errorOf(MoveTenant(ctx, s.Shard, "acme", 3)))
	require.True(t, s.AtLeader)
	require.Empty(t, s.Commands())

	tenant.Move.To, tenant.Move.Attempts = 3, 10
	shardtest.DirectoryCommand(s, directory.OpAdvanceMove, func(c *directory.AdvanceMove) directory.TenantResult {
		if tenant.Move.Stage++; c.Stage == directory.MoveSettling {
			tenant.Move = nil
		}
		return directory.TenantResult{Tenant: *tenant}
	})
	require.True(t, shard.RefusedWith(attemptMove(ctx, s.Shard, "acme", 1), core.RegionUnavailable))
	require.Equal(t, []string{`WARN msg="a tenant stays where it is" tenant=acme group=1 attempts=10 canceled=false`}, s.Logged())
	require.NoError(t, attemptMove(ctx, s.Shard, "acme", 1), "it is over")
}

// TestPageWaitsForTheTargetsClock, but not for ever. The leader of the source sees to the move by itself.
func TestPageWaitsForTheTargetsClock(t *testing.T) {
	t.Parallel()
	s := shardtest.NewScript(t).Join()
	for behind, want := range map[int]string{
		2:    `^INFO msg="a tenant has moved" tenant=acme from=1 to=2 pause_ms=10$`,
		2000: `^WARN msg="a tenant's move can't be finished yet" tenant=acme error="send page 3 to group 2: the group's clock is behind that of group 1: not_caught_up"$`,
	} {
		tenant, _ := scriptMove(s, func(uint64) bool { return true })
		shardtest.DirectoryQuery(s, directory.QueryPlacement, func(*fsm.Nothing) (p directory.Placement) {
			if tenant.Move.Stage <= directory.MoveSettling {
				p.Moving = []directory.Tenant{*tenant}
			}
			return p
		})
		shardtest.Command(s, license.OpReceive, func(_ core.TenantID, page *license.Page) (ack license.Ack) {
			if page.Last && behind > 0 {
				ack.Code, behind = core.NotCaughtUp, behind-1
			}
			return ack
		})
		s.Run(time.Minute, func(ctx context.Context) { MoveTenants(ctx, s.Shard) })
		require.Regexp(t, want, strings.Join(s.Logged(), "\n"))
	}
}

// TestInterruptedMovesComeFirst, and one that has failed after its tenant was served again holds up no other.
func TestInterruptedMovesComeFirst(t *testing.T) {
	t.Parallel()
	s := shardtest.NewScript(t).Join()
	tenants := map[core.TenantID]directory.Tenant{}
	var moving []directory.Tenant
	for stage, id := range []core.TenantID{"waits", "copies", "settles"} {
		tenants[id] = directory.Tenant{ID: id, Group: 1, Move: &directory.Move{From: 1, To: 2, Stage: directory.MoveStage(stage)}}
		moving = append(moving, tenants[id])
	}
	var tried []core.TenantID
	shardtest.DirectoryQuery(s, directory.QueryLife, func(q *directory.GetTenant) directory.LifeResult {
		tried = append(tried, q.ID)
		return directory.LifeResult{Tenant: tenants[q.ID]}
	})
	shardtest.Query(s, license.QueryStored, nil)
	shardtest.Command(s, license.OpSettle, nil)
	shardtest.Command(s, license.OpExpect, func(core.TenantID, *license.Expect) license.Ack { return license.Ack{Code: core.AlreadyExists} })
	shardtest.DirectoryCommand(s, directory.OpAdvanceMove, func(*directory.AdvanceMove) directory.TenantResult {
		return directory.TenantResult{Code: core.Overloaded}
	})
	moveAll(t.Context(), s.Shard, 1, slices.Clone(moving))
	require.Equal(t, []core.TenantID{"settles", "copies"}, tried, "the second may still be fenced")
	tried = nil
	moveAll(t.Context(), s.Shard, 1, slices.Delete(moving, 1, 2))
	require.Equal(t, []core.TenantID{"settles", "waits"}, tried)
}

// TestEveryMoveIsLookedAt each second, by the leader of its source.
func TestEveryMoveIsLookedAt(t *testing.T) {
	t.Parallel()
	s := shardtest.NewScript(t).Join()
	shardtest.DirectoryQuery(s, directory.QueryPlacement, func(*fsm.Nothing) (p directory.Placement) {
		for id, from := range map[core.TenantID]uint32{"audi": 1, "bmw": 1, "ford": 2, "elsewhere": 3} {
			p.Moving = append(p.Moving, directory.Tenant{ID: id, Move: &directory.Move{From: from}})
		}
		return p
	})
	looks := map[core.TenantID]int{}
	shardtest.DirectoryQuery(s, directory.QueryLife, func(q *directory.GetTenant) (over directory.LifeResult) {
		looks[q.ID]++
		return over
	})
	s.Run(2500*time.Millisecond, func(ctx context.Context) { MoveTenants(ctx, s.Shard) })
	require.Equal(t, map[core.TenantID]int{"audi": 2, "bmw": 2, "ford": 2}, looks)
	require.Empty(t, s.Logged())
}
