package shard

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// timed notes how much time the engine gets for each command.
type timed struct {
	*script
	left []time.Duration
}

func (e *timed) Propose(ctx context.Context, group cluster.GroupID, command []byte) (cluster.Reply, error) {
	deadline, _ := ctx.Deadline()
	e.left = append(e.left, time.Until(deadline))
	return e.script.Propose(ctx, group, command)
}

func newTimed(t *testing.T, err error) (*timed, *Shard) {
	engine, s := newScript(t)
	engine.active("mercedes", 1, 1)
	engine.propose = func(int, cluster.GroupID, fsm.Header, string) (cluster.Reply, error) {
		return ackReply(t, 1, core.OK), err
	}
	timed := &timed{script: engine}
	s.engine = timed
	return timed, s
}

// TestEveryCommandHasItsTime checks that a command's first attempt gets the request's time, however long
// after others it comes, but never more time than the caller has.
func TestEveryCommandHasItsTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		engine, s := newTimed(t, nil)
		for _, later := range []time.Duration{0, tryShare / 2, tryShare / 2, tryShare - 1, time.Second, time.Hour} {
			time.Sleep(later)
			_, _, err := change(t.Context(), s, "mercedes")
			require.NoError(t, err)
			left := engine.left[len(engine.left)-1]
			require.Greater(t, left, core.RequestTimeout-2*tryShare, "%s later", later)
			require.LessOrEqual(t, left, core.RequestTimeout, "%s later", later)
		}
		hurried, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_, _, err := change(hurried, s, "mercedes")
		require.NoError(t, err)
		require.Equal(t, time.Second, engine.left[len(engine.left)-1])
	})
}

// TestWaitForALeaderEnds checks that a caller without a deadline learns within RequestTimeout that
// there is no leader, and that the leader is not asked incessantly until then.
func TestWaitForALeaderEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		engine, s := newTimed(t, cluster.ErrNoLeader)
		begun := time.Now()
		_, _, err := change(t.Context(), s, "mercedes")
		require.ErrorIs(t, err, cluster.ErrNoLeader)
		took := time.Since(begun)
		require.LessOrEqual(t, took, core.RequestTimeout)
		require.Greater(t, took, core.RequestTimeout-tryShare-2*maxRetryWait)
		tries := len(engine.left)
		require.Greater(t, tries, int(took/(2*maxRetryWait)))
		require.Less(t, tries, int(took/(maxRetryWait/2))+8)
		require.InDelta(t, engine.left[0], engine.left[1], float64(2*firstRetryWait), "a later attempt gets all the time that is left")
		require.LessOrEqual(t, engine.left[tries-1], core.RequestTimeout-took+2*maxRetryWait)
	})
}

func TestCanceledTryMayHaveTakenEffect(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, s := newTimed(t, context.Canceled)
		_, _, err := change(t.Context(), s, "mercedes")
		require.ErrorIs(t, err, cluster.ErrOutcomeUnknown)
	})
}

// TestFirstRetriesComeSoon checks that the wait begins at 4 ms and doubles up to 64 ms, each give or take a half.
func TestFirstRetriesComeSoon(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		last, want, tries := time.Now(), 4*time.Millisecond, 0
		require.NoError(t, settle(t.Context(), last.Add(time.Hour), cluster.ErrNoLeader, func(context.Context) error {
			require.InDelta(t, want, time.Since(last), float64(want/2))
			last, want = time.Now(), min(2*want, 64*time.Millisecond)
			if tries++; tries < 20 {
				return cluster.ErrNoLeader
			}
			return nil
		}))
	})
}

func TestNumberOfATryNeverFalls(t *testing.T) {
	for try, want := range map[int]uint8{1: 1, 255: 255, 256: 255} {
		require.Equal(t, &license.Checkout{Try: want}, retried(&license.Checkout{}, try))
	}
}

// TestBatchHasEachCommandsOwnResult and the index of the last entry, whichever command is in it.
func TestBatchHasEachCommandsOwnResult(t *testing.T) {
	engine, s := newScript(t)
	engine.active("mercedes", 2, 5)
	var sent []fsm.Op
	engine.propose = func(n int, group cluster.GroupID, h fsm.Header, _ string) (cluster.Reply, error) {
		require.EqualValues(t, 2, group)
		sent = append(sent, h.Op)
		r := ackReply(t, []uint64{8, 9, 7}[n], []core.Code{core.NotFound, core.OK, core.RateLimited}[n])
		r.LeaderURL = "http://n2"
		return r, nil
	}
	var acks [3]license.Ack
	commands := []Command{
		CommandOf(license.OpRules, &license.SetRules{}, &acks[0]), CommandOf(license.OpTouchKey, &license.TouchKey{}, &acks[1]),
		CommandOf(license.OpDropNotice, &license.DropNotice{}, &acks[2]),
	}
	w, err := s.CommitAll(t.Context(), "mercedes", commands)
	require.NoError(t, err)
	require.Equal(t, Written{Applied: "g2:9", LeaderURL: "http://n2"}, w)
	require.Equal(t, []fsm.Op{license.OpRules.Op, license.OpTouchKey.Op, license.OpDropNotice.Op}, sent)
	require.Equal(t, [3]license.Ack{{Code: core.NotFound}, {}, {Code: core.RateLimited}}, acks)

	engine.proposed = 1
	_, w, err = DoGroup(t.Context(), s, 2, license.OpRules, &license.SetRules{})
	require.NoError(t, err)
	require.Equal(t, Written{Applied: "g2:9", LeaderURL: "http://n2"}, w)
	_, err = s.CommitAll(t.Context(), "bmw", commands)
	require.ErrorIs(t, err, ErrTenantNotFound)
}

// slowLeader is an engine whose leader takes a while for each command.
type slowLeader struct {
	*timed
	takes time.Duration
}

func (e slowLeader) Propose(ctx context.Context, group cluster.GroupID, command []byte) (cluster.Reply, error) {
	reply, err := e.timed.Propose(ctx, group, command)
	select {
	case <-time.After(e.takes):
		return reply, err
	case <-ctx.Done():
		return cluster.Reply{}, cluster.ErrOutcomeUnknown
	}
}

func TestSlowCommandIsProposedOnce(t *testing.T) {
	for _, c := range []struct {
		takes, limit time.Duration
		want         error
	}{
		{4 * time.Second, core.RequestTimeout, nil},
		{26 * time.Second, core.RequestTimeout, cluster.ErrOutcomeUnknown},
		{26 * time.Second, time.Minute, nil},
	} {
		synctest.Test(t, func(t *testing.T) {
			engine, s := newTimed(t, nil)
			s.engine = slowLeader{engine, c.takes}
			ctx, cancel := context.WithTimeout(t.Context(), c.limit)
			defer cancel()
			_, _, err := change(ctx, s, "mercedes")
			require.ErrorIs(t, err, c.want)
			require.Len(t, engine.left, 1, "%+v", c)
		})
	}
}
