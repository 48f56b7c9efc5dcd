package cluster

import (
	"errors"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// electionTransport is layer 1 of the transport, which Raft calls (see doc.go). It asks for votes with a durable log,
// waits for them as long as their election lasts, and keeps a node whose disk is stuck from holding or seeking office.
type electionTransport struct {
	sharedTransport
	stuck   func() bool
	starved *starvation
	raft    *atomic.Pointer[raft.Raft] // nil until it has started
}

// campaigns reports whether the replica is a candidate in a term.
func (t electionTransport) campaigns(term uint64) bool {
	r := t.raft.Load()
	return r != nil && r.State() == raft.Candidate && r.CurrentTerm() == term
}

var (
	errStuck       = errors.New("this node's disk is stuck")
	errNoCandidate = errors.New("the replica is no candidate any more")
)

// AppendEntries implements raft.Transport. Followers that get no heartbeats elect another leader. A handover would
// need Raft's main goroutine, which may be waiting for the disk.
func (t electionTransport) AppendEntries(id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	if t.stuck() {
		return errStuck
	}
	return t.sharedTransport.AppendEntries(id, target, args, resp)
}

// RequestPreVote implements raft.WithPreVote. Raft's timer also counts the time in which this process didn't run, so
// the leader first gets its chance to be heard.
func (t electionTransport) RequestPreVote(id raft.ServerID, target raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	if t.stuck() {
		return errStuck
	}
	for r := t.raft.Load(); r != nil && time.Since(r.LastContact()) < t.starved.excuse(); time.Sleep(answerPatience) {
		if !t.campaigns(args.Term - 1) { // it asks for the next term
			return errNoCandidate
		}
	}
	return t.sharedTransport.RequestPreVote(id, target, args, resp)
}

// RequestVote implements raft.Transport. A voter that is asked again in a term repeats its vote, without comparing logs.
// That helps when its write takes longer than a call. But a candidate that crashes before its term is durable asks in
// the same term again, so it must still have the log that it named the first time.
func (t electionTransport) RequestVote(id raft.ServerID, target raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	if err := t.log.Await(args.LastLogIndex); err != nil {
		return err
	}
	for {
		err := t.sharedTransport.RequestVote(id, target, args, resp)
		if !unanswered(err) || !t.campaigns(args.Term) {
			return err
		}
	}
}
