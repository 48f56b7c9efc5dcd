package shard

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses"
	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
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
		return ackReply(t, 1, cloudlicenses.OK), err
	}
	timed := &timed{script: engine}
	s.engine = timed
	return timed, s
}

// TestEveryCommandHasItsTime checks that a command's first attempt gets attemptTimeout, however long
// after others it comes, but never more time than the caller has.
func TestEveryCommandHasItsTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		engine, s := newTimed(t, nil)
		for _, later := range []time.Duration{0, tryShare / 2, tryShare / 2, tryShare - 1, attemptTimeout, time.Hour} {
			time.Sleep(later)
			_, _, err := change(t.Context(), s, "mercedes")
			require.NoError(t, err)
			left := engine.left[len(engine.left)-1]
			require.Greater(t, left, attemptTimeout, "%s later", later)
			require.LessOrEqual(t, left, attemptTimeout+tryShare, "%s later", later)
		}
		hurried, cancel := context.WithTimeout(t.Context(), attemptTimeout/2)
		defer cancel()
		_, _, err := change(hurried, s, "mercedes")
		require.NoError(t, err)
		require.Equal(t, attemptTimeout/2, engine.left[len(engine.left)-1])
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
		require.LessOrEqual(t, took, cloudlicenses.RequestTimeout)
		require.Greater(t, took, cloudlicenses.RequestTimeout-2*maxRetryWait)
		tries := len(engine.left)
		require.Greater(t, tries, int(took/(2*maxRetryWait)))
		require.Less(t, tries, int(took/(maxRetryWait/2))+8)
		require.Greater(t, engine.left[3], 2*attemptTimeout, "a later attempt gets more time")
		require.LessOrEqual(t, engine.left[tries-1], cloudlicenses.RequestTimeout-took+2*maxRetryWait)
	})
}

func TestCanceledTryMayHaveTakenEffect(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, s := newTimed(t, context.Canceled)
		_, _, err := change(t.Context(), s, "mercedes")
		require.ErrorIs(t, err, cluster.ErrOutcomeUnknown)
	})
}
