package accounts_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// cutOff is a node that reaches no leader: only its replicas answer.
type cutOff struct {
	staleMillis int64
	facts       license.SessionFacts
	asked       license.FindSession
}

func (c *cutOff) Format() uint8 { return uint8(fsm.LatestFormat) }

func (c *cutOff) Propose(context.Context, cluster.GroupID, []byte) (cluster.Reply, error) {
	return cluster.Reply{}, cluster.ErrNoLeader
}

func (c *cutOff) ProposeAll(context.Context, cluster.GroupID, [][]byte) ([]cluster.Reply, error) {
	return nil, cluster.ErrNoLeader
}

func (c *cutOff) Query(_ context.Context, group cluster.GroupID, query []byte, opt cluster.ReadOptions) (cluster.Reply, error) {
	if opt.Linearizable {
		return cluster.Reply{}, cluster.ErrNoLeader
	}
	var answer msgp.Marshaler = &c.facts
	if group == shard.DirectoryGroup {
		answer = &directory.TenantResult{Tenant: directory.Tenant{ID: "mercedes", Status: core.TenantActive, Group: 1, Epoch: 1}}
	} else if _, _, payload, err := fsm.SplitHeader(query); err == nil {
		_, _ = c.asked.UnmarshalMsg(payload) // the test compares it
	}
	b, err := fsm.Append(nil, answer, fsm.LatestFormat)
	return cluster.Reply{Value: b, Index: 7, StalenessMillis: c.staleMillis}, err
}

// TestReplicaVouchesForASession checks that without a leader a replica vouches for sessions only
// if it is known to lag by no more than MaxSessionStaleness.
func TestReplicaVouchesForASession(t *testing.T) {
	const most = int64(core.MaxSessionStaleness / time.Millisecond)
	for stale, vouches := range map[int64]bool{0: true, most: true, most + 1: false, -1: false} { // -1: not known
		synctest.Test(t, func(t *testing.T) {
			node := &cutOff{staleMillis: stale, facts: license.SessionFacts{User: license.User{ID: "user-1"}}}
			begun := time.Now()
			facts, err := accounts.ReadSession(t.Context(), shard.New(shard.Config{Engine: node}), "mercedes", [32]byte{1})
			if !vouches {
				require.ErrorIs(t, err, cluster.ErrNoLeader, "stale by %d ms", stale)
				return
			}
			require.NoError(t, err, "stale by %d ms", stale)
			require.Equal(t, node.facts.User, facts.User)
			require.InDelta(t, time.Second, time.Since(begun), float64(100*time.Millisecond), "how long the leader is waited for")
			require.Equal(t, license.FindSession{Session: [32]byte{1}, NowMillis: time.Now().UnixMilli()}, node.asked)
		})
	}
}

// TestReplicaIsAskedOnlyWithoutALeader, and refuses no session on its own, but for its rate limit.
func TestReplicaIsAskedOnlyWithoutALeader(t *testing.T) {
	s := shardtest.NewScript(t)
	var code core.Code
	shardtest.Query(s, license.QuerySession, func(_ core.TenantID, q *license.FindSession) license.SessionFacts {
		return license.SessionFacts{Code: code, Session: license.Session{SeenMillis: q.NowMillis}}
	})
	read := func(ctx context.Context) error {
		return lastError(accounts.ReadSession(ctx, s.Shard, "mercedes", [32]byte{1}))
	}
	s.EachFailure(func() error { return read(t.Context()) })
	require.Empty(t, s.Lagging())
	s.Leaderless(1)
	var err error
	code = core.Unauthenticated
	s.Run(time.Minute, func(ctx context.Context) { err = read(ctx) })
	require.ErrorIs(t, err, cluster.ErrNoLeader)
	code = core.RateLimited
	s.Run(time.Minute, func(ctx context.Context) { err = read(ctx) })
	require.True(t, shard.RefusedWith(err, code))

	shardtest.Query(s, license.QuerySession, nil) // long unused
	asked := 0
	s.Before = func(_ cluster.GroupID, atLeader bool) error {
		if atLeader {
			if asked++; asked > 1 {
				return cluster.ErrOutcomeUnknown
			}
		}
		return nil
	}
	s.Run(time.Minute, func(ctx context.Context) { err = read(ctx) })
	require.NoError(t, err, "the leader is lost while the use is recorded")
}
