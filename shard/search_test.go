package shard

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// moving lets mercedes be on its way from group 1 to group 2.
func (s *script) moving() {
	t := s.active("mercedes", 1, 1)
	t.Move = &directory.Move{From: 1, To: 2}
	s.tenants[t.ID] = t
}

func TestCommandWaitsForAMove(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		engine, s := newScript(t)
		engine.moving()
		var sentAt []int64
		begun := time.Now()
		engine.propose = func(n int, group cluster.GroupID, h fsm.Header, _ string) (cluster.Reply, error) {
			sentAt = append(sentAt, time.Since(begun).Milliseconds())
			if n == 5 {
				engine.active("mercedes", 2, 2)
			}
			if group == 1 {
				return ackReply(t, 1, core.StalePlacement), nil
			}
			require.EqualValues(t, 2, h.Epoch)
			return ackReply(t, 9, core.OK), nil
		}
		_, w, err := change(t.Context(), s, "mercedes")
		require.NoError(t, err)
		require.Equal(t, "g2:9", w.Applied)
		require.Equal(t, []int64{0, 0, 2, 6, 14, 30, 46}, sentAt)
	})
}

// TestWaitForAMoveEnds a second before the deadline, which leaves time for an answer, or when the caller leaves.
func TestWaitForAMoveEnds(t *testing.T) {
	for leaves, want := range map[time.Duration]time.Duration{time.Hour: 3998 * time.Millisecond, time.Second: time.Second} {
		synctest.Test(t, func(t *testing.T) {
			engine, s := newScript(t)
			engine.moving()
			engine.propose = func(int, cluster.GroupID, fsm.Header, string) (cluster.Reply, error) {
				return ackReply(t, 1, core.StalePlacement), nil
			}
			ctx, cancel := context.WithCancel(t.Context())
			time.AfterFunc(leaves, cancel)
			begun := time.Now()
			_, _, err := change(ctx, s, "mercedes")
			require.ErrorIs(t, err, ErrTenantMoving)
			require.Equal(t, want, time.Since(begun))
		})
	}
}

// TestDoubtOutlastsAMove checks that a try without an answer is told of, whatever fails after the move.
func TestDoubtOutlastsAMove(t *testing.T) {
	rules := CommandOf(license.OpRules, &license.SetRules{}, &license.Ack{})
	for _, send := range []func(*Shard) (Written, error){
		func(s *Shard) (Written, error) { return s.Commit(t.Context(), "mercedes", rules) },
		func(s *Shard) (Written, error) { return s.CommitAll(t.Context(), "mercedes", []Command{rules}) },
	} {
		engine, s := newScript(t)
		engine.moving()
		engine.propose = func(n int, _ cluster.GroupID, _ fsm.Header, _ string) (cluster.Reply, error) {
			return ackReply(t, 1, core.StalePlacement), []error{cluster.ErrOutcomeUnknown, nil, cluster.ErrOverloaded}[n]
		}
		_, err := send(s)
		require.ErrorIs(t, err, cluster.ErrOutcomeUnknown)
		require.ErrorIs(t, err, cluster.ErrOverloaded)
	}
}

// TestMoveThatIsHeldUp checks that tenant_moving is only said of commands that have had no effect.
func TestMoveThatIsHeldUp(t *testing.T) {
	rules := func() Command { return CommandOf(license.OpRules, &license.SetRules{}, &license.Ack{}) }
	for name, c := range map[string]struct {
		first    error // what becomes of the first command; nil: it is applied
		commands int
		unknown  bool
	}{
		"a refused one":       {ErrTenantMoving, 1, false},
		"refused ones":        {ErrTenantMoving, 2, false},
		"one without answer":  {cluster.ErrOutcomeUnknown, 1, true},
		"two without answer":  {cluster.ErrOutcomeUnknown, 2, true},
		"one of two is there": {nil, 2, true},
	} {
		engine, s := newScript(t)
		engine.moving()
		engine.propose = func(n int, _ cluster.GroupID, _ fsm.Header, _ string) (cluster.Reply, error) {
			if n > 0 || c.first == ErrTenantMoving { //nolint:errorlint // the row's own value
				return ackReply(t, 1, core.StalePlacement), nil
			}
			return ackReply(t, 1, core.OK), c.first
		}
		ctx, cancel := context.WithTimeout(t.Context(), answerTime) // leaves no time to wait
		var err error
		if c.commands == 1 {
			_, err = s.Commit(ctx, "mercedes", rules())
		} else {
			_, err = s.CommitAll(ctx, "mercedes", []Command{rules(), rules()})
		}
		cancel()
		require.ErrorIs(t, err, ErrTenantMoving, name)
		if c.unknown {
			require.ErrorIs(t, err, cluster.ErrOutcomeUnknown, name)
		} else {
			require.NotErrorIs(t, err, cluster.ErrOutcomeUnknown, name)
		}
	}
}

// TestReadOfAWriteInAnotherGroup checks that a node that has not heard of a move does not answer from the
// tenant's former group, which would ignore the index.
func TestReadOfAWriteInAnotherGroup(t *testing.T) {
	engine, s := newScript(t)
	moved := engine.active("mercedes", 1, 1)
	moved.Group, moved.Epoch = 2, 2
	engine.tenants["mercedes"] = moved
	engine.query = func(_ int, opt cluster.ReadOptions) (cluster.Reply, error) {
		return reply(t, opt.MinIndex, &license.KeyPage{}), nil
	}
	for _, c := range [][2]string{{"d:5", "g1:0"}, {"g1:3,g2:4", "g1:3"}, {"g2:40", "g2:40"}} {
		_, fresh, err := listKeys(t.Context(), s, ReadOptions{MinIndex: c[0]})
		require.NoError(t, err)
		require.Equal(t, c[1], fresh.Applied)
	}
	engine.away = true
	_, fresh, err := listKeys(t.Context(), s, ReadOptions{MinIndex: "g7:1"})
	require.NoError(t, err, "without the directory, the index is taken for another tenant's")
	require.Equal(t, "g2:0", fresh.Applied)
}

func TestReadWaitsBrieflyForTheDirectory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		engine, s := newScript(t)
		engine.active("mercedes", 1, 1)
		s.engine = &slow{engine, time.Second}
		begun := time.Now()
		at, err := s.places.findAfter(t.Context(), "mercedes", "g2:4")
		require.NoError(t, err)
		require.Equal(t, []any{cluster.GroupID(1), 1250 * time.Millisecond}, []any{at.group, time.Since(begun)}, "its replica, and then 250 ms")
		time.Sleep(time.Second) // the leader's answer
	})
}

// TestTriesCountOnDuringAMove checks that a refusal after a move still ends a try that was never answered.
func TestTriesCountOnDuringAMove(t *testing.T) {
	checkout := CommandOf(license.OpCheckout, &license.Checkout{}, &license.LeaseResult{})
	for _, together := range []bool{false, true} {
		engine, s := newScript(t)
		engine.moving()
		var tries []uint8
		engine.commands = func(_ int, _ fsm.Header, payload []byte) {
			var c license.Checkout
			require.NoError(t, decode(payload, &c))
			tries = append(tries, c.Try)
		}
		engine.propose = func(n int, _ cluster.GroupID, _ fsm.Header, _ string) (cluster.Reply, error) {
			if n == 0 {
				return cluster.Reply{}, cluster.ErrOutcomeUnknown
			}
			return reply(t, 1, &license.LeaseResult{Code: []core.Code{core.StalePlacement, core.LicenseUnavailable}[n-1]}), nil
		}
		var err error
		if together {
			_, err = s.CommitAll(t.Context(), "mercedes", []Command{checkout})
		} else {
			_, err = s.Commit(t.Context(), "mercedes", checkout)
		}
		require.NoError(t, err)
		require.Equal(t, []uint8{0, 1, 1}, tries)
	}
}

// TestPlacedCommandFollowsItsTenant checks that it is sent again only to a tenant that moves, or has moved.
func TestPlacedCommandFollowsItsTenant(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*script)
		want   string // where it is committed
	}{
		"has moved": {func(e *script) { e.active("mercedes", 2, 2) }, "g2:9"},
		"moves":     {(*script).moving, "g1:9"},
		"stays":     {func(*script) {}, ""},
	} {
		engine, s := newScript(t)
		placed := engine.active("mercedes", 1, 1)
		c.change(engine)
		engine.propose = func(n int, group cluster.GroupID, h fsm.Header, _ string) (cluster.Reply, error) {
			require.EqualValues(t, group, h.Epoch, name)
			if n == 0 {
				return ackReply(t, 1, core.StalePlacement), nil
			}
			return ackReply(t, 9, core.OK), nil
		}
		_, w, err := DoPlaced(t.Context(), s, &placed, license.OpRules, &license.SetRules{})
		require.Equal(t, c.want, w.Applied, name)
		require.Equal(t, c.want == "", errors.Is(err, ErrTenantMoving), name)
	}
}
