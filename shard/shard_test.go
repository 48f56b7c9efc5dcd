package shard

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// change sends a command whose result is an Ack.
func change(ctx context.Context, s *Shard, tenant core.TenantID) (*license.Ack, Written, error) {
	return Do(ctx, s, tenant, license.OpRules, &license.SetRules{})
}

// TestDefaults checks what a Shard uses that is given nothing but an engine and a domain.
func TestDefaults(t *testing.T) {
	_, s := newScript(t)
	require.Equal(t, "https://mercedes.example.test", s.AccountURL("mercedes"))
	require.Equal(t, "https://vendors.example.test", s.AccountURL(core.VendorID("vector").Account()))
	require.Equal(t, "example.test", s.Domain())
	require.Same(t, slog.Default(), s.Logger())
	require.WithinDuration(t, time.Now(), s.Now(), time.Minute)

	s = New(Config{TenantURL: func(id core.TenantID) string { return "of " + string(id) }, VendorsURL: func() string { return "of vendors" }})
	require.Equal(t, []string{"of mercedes", "of vendors"}, []string{s.AccountURL("mercedes"), s.AccountURL("@vector")})
}

func TestDoSendsToTheTenantsGroup(t *testing.T) {
	engine, s := newScript(t)
	engine.active("mercedes", 2, 5)
	engine.propose = func(_ int, group cluster.GroupID, h fsm.Header, tenant string) (cluster.Reply, error) {
		require.Equal(t, cluster.GroupID(2), group)
		require.Equal(t, fsm.Header{Op: license.OpRules.Op, Format: fsm.LatestFormat, Epoch: 5}, h)
		require.Equal(t, "mercedes", tenant)
		r := ackReply(t, 1042, core.NotFound)
		r.LeaderURL = "http://n2"
		return r, nil
	}
	ack, w, err := change(t.Context(), s, "mercedes")
	require.True(t, RefusedWith(err, core.NotFound))
	require.Equal(t, Written{Applied: "g2:1042", LeaderURL: "http://n2"}, w)
	require.Equal(t, core.NotFound, ack.Code)
	_, _, err = change(t.Context(), s, "mercedes")
	require.True(t, IsRefusal(err))
	require.Equal(t, 1, engine.asked, "the placement is cached")
}

// TestUnknownTenantIsConfirmed checks that the leader is asked about a tenant that the
// local replica lacks before it is reported as unknown.
func TestUnknownTenantIsConfirmed(t *testing.T) {
	engine, s := newScript(t)
	engine.propose = func(int, cluster.GroupID, fsm.Header, string) (cluster.Reply, error) {
		return ackReply(t, 1, core.OK), nil
	}
	_, _, err := change(t.Context(), s, "mercedes")
	require.ErrorIs(t, err, ErrTenantNotFound)
	require.Equal(t, 1, engine.barriers)

	engine.active("mercedes", 1, 1)
	delete(engine.lagging, "mercedes")
	_, _, err = change(t.Context(), s, "mercedes")
	require.NoError(t, err)
	require.Equal(t, 2, engine.barriers)

	_, _, err = change(t.Context(), s, "No Such Name")
	require.ErrorIs(t, err, ErrTenantNotFound)
	require.Equal(t, 2, engine.barriers, "what can't be a tenant is not asked for")
}

func TestInactiveTenantIsNotFound(t *testing.T) {
	engine, s := newScript(t)
	pending := engine.active("mercedes", 1, 1)
	pending.Status = core.TenantPending
	engine.tenants["mercedes"], engine.lagging["mercedes"] = pending, pending
	_, _, err := change(t.Context(), s, "mercedes")
	require.ErrorIs(t, err, ErrTenantNotFound)
}

// TestSuspendedTenantIsServed checks that the tenant's group decides what is refused.
func TestSuspendedTenantIsServed(t *testing.T) {
	for _, status := range []core.TenantStatus{core.TenantSuspended, core.TenantDeleting} {
		engine, s := newScript(t)
		engine.propose = func(int, cluster.GroupID, fsm.Header, string) (cluster.Reply, error) {
			return ackReply(t, 1, core.OK), nil
		}
		tenant := engine.active("mercedes", 1, 1)
		tenant.Status = status
		engine.tenants["mercedes"], engine.lagging["mercedes"] = tenant, tenant
		_, _, err := change(t.Context(), s, "mercedes")
		require.NoError(t, err)
	}
}

// TestRemovalIsSeen: a cached placement does not outlive placementLife.
func TestRemovalIsSeen(t *testing.T) {
	engine, s := newScript(t)
	now := time.Unix(1000, 0)
	s.places.now = func() time.Time { return now }
	engine.propose = func(int, cluster.GroupID, fsm.Header, string) (cluster.Reply, error) {
		return ackReply(t, 1, core.OK), nil
	}
	engine.active("mercedes", 1, 1)
	_, _, err := change(t.Context(), s, "mercedes")
	require.NoError(t, err)
	delete(engine.tenants, "mercedes")
	delete(engine.lagging, "mercedes")
	now = now.Add(placementLife)
	_, _, err = change(t.Context(), s, "mercedes")
	require.ErrorIs(t, err, ErrTenantNotFound)
}

// TestDirectoryOutOfReach checks that known tenants keep working without the directory.
func TestDirectoryOutOfReach(t *testing.T) {
	engine, s := newScript(t)
	now := time.Unix(1000, 0)
	s.places.now = func() time.Time { return now }
	engine.active("mercedes", 1, 1)
	engine.propose = func(int, cluster.GroupID, fsm.Header, string) (cluster.Reply, error) {
		return ackReply(t, 1, core.OK), nil
	}
	_, _, err := change(t.Context(), s, "mercedes")
	require.NoError(t, err)
	engine.away = true
	now = now.Add(placementLife)
	_, _, err = change(t.Context(), s, "mercedes")
	require.NoError(t, err)
	_, _, err = change(t.Context(), s, "bmw")
	require.ErrorIs(t, err, cluster.ErrClosed)
}

// TestLaggingDirectory checks that known tenants keep working if the local replica falls
// behind while the directory has no leader.
func TestLaggingDirectory(t *testing.T) {
	engine, s := newScript(t)
	now := time.Unix(1000, 0)
	s.places.now = func() time.Time { return now }
	engine.active("mercedes", 1, 1)
	engine.propose = func(int, cluster.GroupID, fsm.Header, string) (cluster.Reply, error) {
		return ackReply(t, 1, core.OK), nil
	}
	_, _, err := change(t.Context(), s, "mercedes")
	require.NoError(t, err)
	now = now.Add(placementLife)
	delete(engine.tenants, "mercedes") // what a leader would say, if there were one
	delete(engine.lagging, "mercedes")
	engine.index--
	_, _, err = change(t.Context(), s, "mercedes")
	require.NoError(t, err)
	require.Zero(t, engine.barriers)
}

// TestConfirmationsDoNotPileUp checks that many concurrent requests for unknown tenants
// cost the leader two reads, not one each.
func TestConfirmationsDoNotPileUp(t *testing.T) {
	engine, s := newScript(t)
	engine.mu.Lock() // blocks the first read until all callers are waiting
	var crowd sync.WaitGroup
	const callers = 50
	for range callers {
		crowd.Go(func() {
			_, err := s.places.barrier(t.Context())
			require.NoError(t, err)
		})
	}
	require.Eventually(t, func() bool {
		s.places.barrierMu.Lock()
		defer s.places.barrierMu.Unlock()
		return s.places.waiting != nil && s.places.waiting.waiters+s.places.running.waiters == callers
	}, time.Minute, time.Millisecond)
	engine.mu.Unlock()
	crowd.Wait()
	require.Equal(t, 2, engine.barriers)
}

// TestStalePlacementIsRefreshedOnce covers a tenant that moved, and one whose new group
// does not know it either.
func TestStalePlacementIsRefreshedOnce(t *testing.T) {
	engine, s := newScript(t)
	engine.active("mercedes", 1, 1)
	engine.propose = func(n int, group cluster.GroupID, h fsm.Header, _ string) (cluster.Reply, error) {
		if h.Epoch == 1 {
			moved := engine.tenants["mercedes"]
			moved.Group, moved.Epoch = 2, 2
			engine.tenants["mercedes"] = moved
			return ackReply(t, 1, core.StalePlacement), nil
		}
		require.Equal(t, cluster.GroupID(2), group)
		if n > 1 {
			return ackReply(t, 1, core.StalePlacement), nil
		}
		return ackReply(t, 9, core.OK), nil
	}
	_, w, err := change(t.Context(), s, "mercedes")
	require.NoError(t, err)
	require.Equal(t, "g2:9", w.Applied)
	_, _, err = change(t.Context(), s, "mercedes")
	require.ErrorIs(t, err, ErrTenantMoving)
	require.Equal(t, 4, engine.proposed)
}

// TestLaggingReplicaDoesNotUndoARefresh checks that the old placement, which the local
// replica may still have after a refresh, does not replace the new one.
func TestLaggingReplicaDoesNotUndoARefresh(t *testing.T) {
	engine, s := newScript(t)
	now := time.Unix(1000, 0)
	s.places.now = func() time.Time { return now }
	engine.active("mercedes", 1, 1)
	moved := engine.tenants["mercedes"]
	moved.Group, moved.Epoch = 2, 2
	engine.tenants["mercedes"] = moved
	at, err := s.places.refresh(t.Context(), "mercedes")
	require.NoError(t, err)
	require.Equal(t, uint32(2), at.epoch)
	now = now.Add(placementLife)
	at, err = s.places.find(t.Context(), "mercedes")
	require.NoError(t, err)
	require.Equal(t, uint32(2), at.epoch)
}

func TestCommitAllRepeatsOnlyWhatWasStale(t *testing.T) {
	engine, s := newScript(t)
	engine.active("mercedes", 1, 1)
	engine.propose = func(n int, _ cluster.GroupID, h fsm.Header, tenant string) (cluster.Reply, error) {
		require.Equal(t, fsm.Header{Op: license.OpRules.Op, Format: fsm.LatestFormat, Epoch: 1}, h)
		require.Equal(t, "mercedes", tenant)
		switch n {
		case 0:
			return ackReply(t, 3, core.OK), nil
		case 1:
			return ackReply(t, 4, core.StalePlacement), nil
		default:
			return ackReply(t, 5, core.NotFound), nil
		}
	}
	var first, second license.Ack
	command := func(result *license.Ack) Command {
		return CommandOf(license.OpRules, &license.SetRules{}, result)
	}
	w, err := s.CommitAll(t.Context(), "mercedes", []Command{command(&first), command(&second)})
	require.NoError(t, err)
	require.Equal(t, "g1:5", w.Applied)
	require.Equal(t, core.OK, first.Code)
	require.Equal(t, core.NotFound, second.Code)
	require.Equal(t, 3, engine.proposed)
}

// TestFencedTenant checks that callers are told of a move, and don't try again by themselves.
func TestFencedTenant(t *testing.T) {
	for code, proposed := range map[core.Code]int{core.TenantMoving: 1, core.StalePlacement: 2} {
		engine, s := newScript(t)
		placed := engine.active("mercedes", 1, 1)
		engine.propose = func(int, cluster.GroupID, fsm.Header, string) (cluster.Reply, error) {
			return ackReply(t, 1, code), nil
		}
		var ack license.Ack
		_, err := s.CommitAll(t.Context(), "mercedes", []Command{CommandOf(license.OpRules, &license.SetRules{}, &ack)})
		require.ErrorIs(t, err, ErrTenantMoving)
		require.Equal(t, proposed, engine.proposed)
		_, _, err = change(t.Context(), s, "mercedes")
		require.ErrorIs(t, err, ErrTenantMoving)
		require.Equal(t, 2*proposed, engine.proposed)
		_, _, err = DoPlaced(t.Context(), s, &placed, license.OpRules, &license.SetRules{})
		require.ErrorIs(t, err, ErrTenantMoving)
	}
	_, s := newScript(t)
	w, err := s.CommitAll(t.Context(), "nobody", nil)
	require.NoError(t, err)
	require.Empty(t, w, "nothing to do")
}

// TestOutcomesAreSettled checks that an unknown outcome or a missing leader is retried
// while there is time, and that the caller finally learns whether the command may have
// taken effect.
func TestOutcomesAreSettled(t *testing.T) {
	for name, c := range map[string]struct {
		errs []error // one per try; the last one repeats
		want error
	}{
		"granted after a failover":   {[]error{cluster.ErrNoLeader, cluster.ErrOutcomeUnknown, cluster.ErrNoGroup, nil}, nil},
		"never a leader":             {[]error{cluster.ErrNoLeader}, cluster.ErrNoLeader},
		"no such group":              {[]error{cluster.ErrNoGroup}, cluster.ErrNoLeader},
		"unknown stays unknown":      {[]error{cluster.ErrOutcomeUnknown, cluster.ErrNoLeader}, cluster.ErrOutcomeUnknown},
		"overloaded at once":         {[]error{cluster.ErrOverloaded}, cluster.ErrOverloaded},
		"overloaded after a doubt":   {[]error{cluster.ErrOutcomeUnknown, cluster.ErrOverloaded}, cluster.ErrOutcomeUnknown},
		"closed at once":             {[]error{cluster.ErrClosed}, cluster.ErrClosed},
		"deadline inside the engine": {[]error{context.DeadlineExceeded}, cluster.ErrOutcomeUnknown},
	} {
		synctest.Test(t, func(t *testing.T) {
			t.Log(name)
			engine, s := newScript(t)
			engine.active("mercedes", 1, 1)
			engine.propose = func(n int, _ cluster.GroupID, _ fsm.Header, _ string) (cluster.Reply, error) {
				if err := c.errs[min(n, len(c.errs)-1)]; err != nil {
					return cluster.Reply{}, err
				}
				return ackReply(t, 1, core.OK), nil
			}
			ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
			defer cancel()
			_, _, err := change(ctx, s, "mercedes")
			require.ErrorIs(t, err, c.want)
			if c.want == nil {
				require.NoError(t, err)
			}
			var silent *unreached
			require.Equal(t, errors.Is(c.want, cluster.ErrNoLeader) || errors.Is(c.want, cluster.ErrOutcomeUnknown), errors.As(err, &silent), "a pass leaves such groups")
		})
	}
}

// TestLaterTriesSaySo checks that a retried checkout carries the number of earlier tries,
// and is otherwise the same request.
func TestLaterTriesSaySo(t *testing.T) {
	var tries []license.Checkout
	engine, s := newScript(t)
	engine.active("mercedes", 1, 1)
	engine.commands = func(_ int, _ fsm.Header, payload []byte) {
		var c license.Checkout
		require.NoError(t, decode(payload, &c))
		tries = append(tries, c)
	}
	engine.propose = func(n int, _ cluster.GroupID, _ fsm.Header, _ string) (cluster.Reply, error) {
		if n%3 < 2 {
			return cluster.Reply{}, []error{cluster.ErrOutcomeUnknown, cluster.ErrNoLeader}[n%3]
		}
		b, err := (&license.LeaseResult{}).MarshalMsg(nil)
		return cluster.Reply{Value: b, Index: 1}, err
	}
	asked := &license.Checkout{User: "alice", Request: [16]byte{7}}
	command := CommandOf(license.OpCheckout, asked, &license.LeaseResult{})
	_, err := s.Commit(t.Context(), "mercedes", command)
	require.NoError(t, err)
	_, err = s.CommitAll(t.Context(), "mercedes", []Command{command})
	require.NoError(t, err)
	require.Len(t, tries, 6)
	for i, c := range tries {
		require.Equal(t, license.Checkout{User: "alice", Request: [16]byte{7}, Metadata: []byte{}, Try: uint8(i % 3)}, c)
	}
	require.Zero(t, asked.Try, "the caller's own is left alone")
}

func TestResultsAreDecodedStrictly(t *testing.T) {
	engine, s := newScript(t)
	engine.active("mercedes", 1, 1)
	for name, value := range map[string][]byte{
		"nothing":  nil,
		"no tuple": {0xc0},
		"trailing": append(ackReply(t, 1, core.OK).Value, 0),
		"short":    {0x91, 0xa0},
	} {
		engine.propose = func(int, cluster.GroupID, fsm.Header, string) (cluster.Reply, error) {
			return cluster.Reply{Value: value, Index: 1}, nil
		}
		_, _, err := change(t.Context(), s, "mercedes")
		require.Error(t, err, name)
		_, _, err = DoGroup(t.Context(), s, 1, license.OpRules, &license.SetRules{})
		require.Error(t, err, name)
		engine.query = func(int, cluster.ReadOptions) (cluster.Reply, error) {
			return cluster.Reply{Value: value, Index: 1}, nil
		}
		_, _, err = listKeys(t.Context(), s, ReadOptions{})
		require.Error(t, err, name)
		_, err = ReadNow(t.Context(), s, "mercedes", license.QueryKeys, &license.ListKeys{Limit: 10})
		require.Error(t, err, name)
	}
}

func listKeys(ctx context.Context, s *Shard, opt ReadOptions) (*license.KeyPage, Freshness, error) {
	return Read(ctx, s, "mercedes", license.QueryKeys, &license.ListKeys{Limit: 10}, opt)
}

// TestReadConfirmsRefusals checks that a local replica's answer is accepted, but its
// refusal must be confirmed by the leader.
func TestReadConfirmsRefusals(t *testing.T) {
	engine, s := newScript(t)
	engine.active("mercedes", 1, 1)
	var linearizable []bool
	engine.query = func(n int, opt cluster.ReadOptions) (cluster.Reply, error) {
		linearizable = append(linearizable, opt.Linearizable)
		if n == 0 {
			return reply(t, 3, &license.KeyPage{Code: core.NotFound}), nil
		}
		return reply(t, 4, &license.KeyPage{Next: "x"}), nil
	}
	page, f, err := listKeys(t.Context(), s, ReadOptions{MinIndex: "d:5,g1:3"})
	require.NoError(t, err)
	require.Equal(t, "g1:4", f.Applied)
	require.Equal(t, "x", page.Next)
	require.Equal(t, []bool{false, true}, linearizable)
}

// TestReadKeepsARateLimit checks that a replica's rate limit is not evaded by asking the leader,
// which counts only what it answers itself.
func TestReadKeepsARateLimit(t *testing.T) {
	engine, s := newScript(t)
	engine.active("mercedes", 1, 1)
	engine.query = func(int, cluster.ReadOptions) (cluster.Reply, error) {
		return reply(t, 3, &license.KeyPage{Code: core.RateLimited}), nil
	}
	_, _, err := listKeys(t.Context(), s, ReadOptions{})
	require.True(t, RefusedWith(err, core.RateLimited))
	require.Equal(t, 1, engine.queried)
}

// TestReadLeavesTimeForItsIndex checks that a read is not given up while its replica may still
// catch up.
func TestReadLeavesTimeForItsIndex(t *testing.T) {
	engine, s := newScript(t)
	engine.active("mercedes", 1, 1)
	engine.query = func(int, cluster.ReadOptions) (cluster.Reply, error) { return reply(t, 3, &license.KeyPage{}), nil }
	clocked := &clocked{script: engine}
	s.engine = clocked
	for _, index := range []string{"", "g1:3"} {
		_, _, err := listKeys(t.Context(), s, ReadOptions{MinIndex: index})
		require.NoError(t, err)
	}
	require.Greater(t, clocked.left[0], core.MinIndexWait, "a slow read is not sent again")
	require.Greater(t, clocked.left[1], core.MinIndexWait)
}

// clocked notes how much time each read of a license group has.
type clocked struct {
	*script
	left []time.Duration
}

func (c *clocked) Query(ctx context.Context, group cluster.GroupID, query []byte, opt cluster.ReadOptions) (cluster.Reply, error) {
	if deadline, _ := ctx.Deadline(); group != DirectoryGroup {
		c.left = append(c.left, time.Until(deadline))
	}
	return c.script.Query(ctx, group, query, opt)
}

func TestReadRefreshesAStalePlacement(t *testing.T) {
	engine, s := newScript(t)
	engine.active("mercedes", 1, 1)
	engine.query = func(n int, _ cluster.ReadOptions) (cluster.Reply, error) {
		if n < 2 {
			return reply(t, 3, &license.KeyPage{Code: core.StalePlacement}), nil
		}
		return reply(t, 4, &license.KeyPage{}), nil
	}
	_, _, err := listKeys(t.Context(), s, ReadOptions{})
	require.NoError(t, err)
	require.Equal(t, 1, engine.barriers)
	engine.query = func(int, cluster.ReadOptions) (cluster.Reply, error) {
		return reply(t, 3, &license.KeyPage{Code: core.StalePlacement}), nil
	}
	_, _, err = listKeys(t.Context(), s, ReadOptions{})
	require.ErrorIs(t, err, ErrTenantMoving)
	require.Equal(t, 2, engine.barriers, "it is looked for once")
}

func TestReadErrors(t *testing.T) {
	engine, s := newScript(t)
	engine.active("mercedes", 1, 1)
	_, _, err := listKeys(t.Context(), s, ReadOptions{MinIndex: "g1"})
	require.ErrorIs(t, err, ErrAppliedIndex)
	for _, c := range []struct{ err, want error }{
		{cluster.ErrNotCaughtUp, cluster.ErrNotCaughtUp},
		{cluster.ErrOutcomeUnknown, cluster.ErrNoLeader},
		{cluster.ErrNoLeader, cluster.ErrNoLeader},
	} {
		engine.query = func(int, cluster.ReadOptions) (cluster.Reply, error) { return cluster.Reply{}, c.err }
		ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
		_, _, err = listKeys(ctx, s, ReadOptions{})
		cancel()
		require.ErrorIs(t, err, c.want)
		require.False(t, errors.Is(err, cluster.ErrOutcomeUnknown))
	}
}

func BenchmarkCommit(b *testing.B) {
	engine := &constant{}
	s := New(Config{Engine: engine, Domain: "example.test"})
	s.places.known["mercedes"] = placement{group: 1, epoch: 1, until: time.Now().Add(time.Hour)}
	engine.reply = reply(b, 1, &license.LeaseResult{})
	ctx, cancel := context.WithTimeout(b.Context(), time.Hour)
	defer cancel()
	checkout := &license.Checkout{ProductID: "davinci-configurator-se", User: "alice@example.test", Count: 1, TTLMillis: 300_000}
	var result license.LeaseResult
	b.ReportAllocs()
	for b.Loop() {
		if _, err := s.Commit(ctx, "mercedes", CommandOf(license.OpCheckout, checkout, &result)); err != nil {
			b.Fatal(err)
		}
	}
}

// constant gives the same answer to everything.
type constant struct{ reply cluster.Reply }

func (c *constant) Propose(context.Context, cluster.GroupID, []byte) (cluster.Reply, error) {
	return c.reply, nil
}

func (c *constant) Format() uint8 { return uint8(fsm.LatestFormat) }

func (c *constant) ProposeAll(context.Context, cluster.GroupID, [][]byte) ([]cluster.Reply, error) {
	return []cluster.Reply{c.reply}, nil
}

func (c *constant) Query(context.Context, cluster.GroupID, []byte, cluster.ReadOptions) (cluster.Reply, error) {
	return c.reply, nil
}
