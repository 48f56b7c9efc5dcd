package cluster

import (
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// An election needs a sync on the candidate and on a voter. If those take longer than the timeout, the next
// election begins before the last one is decided, for ever. So each election without a leader doubles the timeout.

const (
	// longestElection bounds the doubling.
	longestElection = 4 * time.Second
	// electionWrites is how many writes of the log an election may last where a disk is known to be slow. A vote
	// costs two, and may wait for another group's.
	electionWrites = 5
)

// elections counts the terms that a replica has seen begin since it last knew a leader. Terms don't advance
// without a majority, or while disks are paused, so neither makes the next election slower.
type elections struct {
	term    uint64        // at the last look; only used by the pulse
	starved time.Duration // starvation's timeout, likewise
	begun   atomic.Int32
}

// note looks at the replica's term, and reports whether the count has changed.
func (e *elections) note(term uint64, led bool) bool {
	before := e.begun.Load()
	switch {
	case led:
		e.begun.Store(0)
	case term != e.term && e.term != 0:
		e.begun.Add(1)
	}
	e.term = term
	return e.begun.Load() != before
}

// doubled returns a timeout that has been doubled so many times, up to longestElection.
func doubled(timeout time.Duration, times int) time.Duration {
	for ; times > 0 && timeout < longestElection; times-- {
		timeout = min(2*timeout, longestElection)
	}
	return timeout
}

// timeout returns the replica's election timeout, which is longer while a node is starved.
func (g *group) timeout() time.Duration {
	return max(g.node.electionTimeout(g.id), g.node.starved.timeout())
}

// pace sets Raft's timeouts for the replica's role, and for the elections that have failed.
func (g *group) pace() {
	g.tune(func(rc *raft.ReloadableConfig) {
		if g.raft.State() == raft.Leader {
			timeout := g.node.electionTimeout(g.id) // it paces the heartbeats, so starvation doesn't stretch it
			rc.HeartbeatTimeout, rc.ElectionTimeout = leaderStretch*timeout, leaderStretch*timeout
			if write, _ := g.node.fit.disk.speed(); write >= slowWrite {
				rc.HeartbeatTimeout = slowLeaderStretch * timeout
			}
			return
		}
		timeout, begun := g.timeout(), int(g.elections.begun.Load())
		// A voter waits for the election in progress. A candidate has read its timeout already, so this one is for the next.
		rc.HeartbeatTimeout, rc.ElectionTimeout = doubled(timeout, begun-1), doubled(timeout, begun)
		if begun > 0 {
			rc.ElectionTimeout = max(rc.ElectionTimeout, min(electionWrites*g.node.fit.slowestWrite(), longestElection))
		}
	})
}

// noteElections paces the replica if an election has begun or ended, or its timeout has changed. Only the pulse may call it.
func (g *group) noteElections() {
	if starved := g.node.starved.timeout(); starved != g.elections.starved {
		g.elections.starved = starved
		g.pace()
	}
	_, leader := g.raft.LeaderWithID()
	switch {
	case !g.elections.note(g.raft.CurrentTerm(), leader != ""):
	case g.raft.State() == raft.Candidate && g.node.fit.slowestWrite() > 0:
		g.paceNow() // this election needs the time already
	default:
		g.pace()
	}
}

// paceNow is pace, and makes Raft restart its running timer, which it does only when a timeout shrinks.
func (g *group) paceNow() {
	g.tune(func(rc *raft.ReloadableConfig) {
		longer := 2 * max(rc.ElectionTimeout, longestElection)
		rc.HeartbeatTimeout, rc.ElectionTimeout = longer, longer
	})
	g.pace()
}
