package cluster

import (
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// leaseGuard keeps a leader in office whose own process was held up. Raft steps down unless a majority has answered within
// LeaderLeaseTimeout, which can neither be changed nor exceed a follower's timeout. After a pause, that check runs before the
// heartbeats do. But it logs each silent voter before it looks at the next, so the logger can let the heartbeats go first.
// That comes too late for the first voter, so a leader with no voter to spare may step down all the same (see standAgain).
// Safety doesn't rest on that check (see leaderTransport).
type leaseGuard struct {
	hclog.Logger
	trans      electionTransport
	lease      time.Duration
	handedOver *atomic.Uint64
}

// Warn implements hclog.Logger.
func (l leaseGuard) Warn(msg string, args ...any) {
	l.Logger.Warn(msg, args...)
	l.awaitHeartbeats(msg, args)
	if msg == "failed to contact quorum of nodes, stepping down" {
		l.standAgain()
	}
}

// Debug implements hclog.Logger. Raft uses it after a longer silence.
func (l leaseGuard) Debug(msg string, args ...any) {
	l.Logger.Debug(msg, args...)
	l.awaitHeartbeats(msg, args)
}

// awaitHeartbeats returns once Raft has fresh results of its heartbeats to the voters that a message doesn't call silent.
func (l leaseGuard) awaitHeartbeats(msg string, args []any) {
	if msg != "failed to contact" || len(args) < 2 {
		return
	}
	silent, _ := args[1].(raft.ServerID)
	began, excuse := time.Now(), l.trans.starved.excuse()
	for time.Since(began) < excuse && l.trans.owesResult(began.Add(-l.lease), silent) {
		time.Sleep(answerPatience)
	}
}

// standAgain makes a leader that is stepping down a candidate at once, if a majority still follows it. While a node is starved,
// they would wait for it for seconds, and elect nobody else. Such an election has no pre-vote, so it would depose a successor.
func (l leaseGuard) standAgain() {
	t, r := l.trans, l.trans.raft.Load()
	if r == nil || t.stuck() || l.handedOver.Load() == r.CurrentTerm() {
		return
	}
	margin := 0
	for _, s := range r.GetConfiguration().Configuration().Servers {
		switch {
		case s.Suffrage != raft.Voter:
		case s.ID == t.own || t.follows(s.ID, r.CurrentTerm(), t.starved.timeout()):
			margin++
		default:
			margin--
		}
	}
	if margin <= 0 {
		return
	}
	request := &raft.TimeoutNowRequest{ProtocolVersion: raft.ProtocolVersionMax}
	go func() { // the caller is the goroutine that takes it
		select {
		case t.stream.calls <- raft.RPC{Command: request, RespChan: make(chan raft.RPCResponse, 1)}:
		case <-t.stream.open.Done():
		}
	}()
}
