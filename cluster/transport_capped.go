package cluster

import (
	"errors"
	"net"
	"os"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/cloudlicenses/cloudlicenses/cluster/raftlog"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/plant"
)

// cappedTransport is layer 4 of the transport, next to the network (see doc.go). It sends followers no commit index past what
// is durable here, keeps heartbeats from changing Raft's state behind its back, retries unreachable peers, and does
// not repeat what a follower already knows.
type cappedTransport struct {
	*raft.NetworkTransport
	log     *raftlog.Log
	leads   func() bool
	follows func() bool
	stop    <-chan struct{} // closed when the group ends
	doubts  *atomic.Uint64  // about what peers know, see sentIndexes
}

// errNoFollower answers a heartbeat to a node that is not a follower in that term. The sender
// repeats it as a call that Raft's main goroutine handles.
var errNoFollower = errors.New("heartbeat to a node that does not follow yet")

// SetHeartbeatHandler implements raft.Transport. Raft handles heartbeats outside its main
// goroutine, where they change state and term behind its back (hashicorp/raft#695). A leader
// could write a waiting command under its successor's term, an entry that the successor would
// take for its own; and a node about to vote in a later term would fall back to the
// heartbeat's. So only heartbeats that change nothing are handled there: those to a follower,
// in its current term, and while no other term begins. The others go through the main
// goroutine.
func (t cappedTransport) SetHeartbeatHandler(handle func(raft.RPC)) {
	if handle == nil {
		t.NetworkTransport.SetHeartbeatHandler(nil)
		return
	}
	t.NetworkTransport.SetHeartbeatHandler(func(rpc raft.RPC) {
		if plant.On(plant.TermBack) && t.follows() {
			handle(rpc)
			return
		}
		t.log.Beats.RLock()
		defer t.log.Beats.RUnlock()
		if !t.follows() || !ofTerm(rpc, termOf(handle)) {
			rpc.Respond(nil, errNoFollower)
			return
		}
		handle(rpc)
	})
}

func ofTerm(rpc raft.RPC, term uint64) bool {
	asked, ok := rpc.Command.(*raft.AppendEntriesRequest)
	return ok && asked.Term == term
}

// termOf asks Raft for its term. Raft answers a caller from term 0 with its own term and does
// nothing else.
func termOf(handle func(raft.RPC)) uint64 {
	answer := make(chan raft.RPCResponse, 1)
	handle(raft.RPC{Command: &raft.AppendEntriesRequest{}, RespChan: answer})
	select {
	case reply := <-answer:
		if r, ok := reply.Response.(*raft.AppendEntriesResponse); ok {
			return r.Term
		}
	default: // Raft is ending
	}
	return 0
}

// cap limits the commit index to what is durable here and to the last entry that the call
// contains or refers to: beyond that a follower may have different entries, which Raft would
// take for committed. An error means that the call must not be made.
func (t cappedTransport) cap(args *raft.AppendEntriesRequest) error {
	last := args.PrevLogEntry
	for _, entry := range args.Entries {
		if last = entry.Index; entry.Type == noEntry {
			return raft.ErrLogNotFound
		}
	}
	args.LeaderCommitIndex = min(args.LeaderCommitIndex, last)
	if !plant.On(plant.AnswerAhead) {
		args.LeaderCommitIndex = min(args.LeaderCommitIndex, t.log.Durable.Load())
	}
	return nil
}

// AppendEntries implements raft.Transport. After each failure Raft doubles its wait before it
// replicates to the peer again, up to 10 s. The peer would lag for that long after a partition
// has healed, a pause of its disk has ended, or a restarted node has opened its groups. Retrying for
// unreachPatience keeps the failures few. Heartbeats fail immediately, since Raft never delays them by more
// than half of a leader's timeout.
func (t cappedTransport) AppendEntries(id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	if isHeartbeat(args) {
		return t.heartbeat(id, target, args, resp)
	}
	if err := t.cap(args); err != nil {
		return err
	}
	for began := time.Now(); ; {
		err := t.NetworkTransport.AppendEntries(id, target, args, resp)
		if err == nil && !resp.Success {
			resp.Success, err = t.continueAtItsEnd(id, target, args, resp)
		}
		if err == nil || !unreached(err) && !unanswered(err) || !t.leads() || time.Since(began) > unreachPatience {
			return err
		}
		select {
		case <-t.stop:
			return err
		case <-time.After(unreachPause):
		}
	}
}

// unreached reports whether a call failed without reaching a replica of the group.
func unreached(err error) bool {
	var network net.Error
	return errors.As(err, &network) || errors.Is(err, errNoReplica) || errors.Is(err, errNoAddress) ||
		errors.Is(err, errOtherNode) || errors.Is(err, errOtherTime)
}

// unanswered reports whether a peer has got a call, and has not answered in time. Raft's codec wraps that error
// without an Unwrap.
func unanswered(err error) bool {
	var codec interface{ Cause() error }
	return errors.As(err, &codec) && errors.Is(codec.Cause(), os.ErrDeadlineExceeded)
}

// isHeartbeat is Raft's own test for the calls that it handles outside its main goroutine.
func isHeartbeat(args *raft.AppendEntriesRequest) bool {
	return args.PrevLogEntry == 0 && args.PrevLogTerm == 0 && len(args.Entries) == 0 && args.LeaderCommitIndex == 0
}

// heartbeat sends a heartbeat. If the peer is not a follower in this term yet, it is repeated
// as a call to the peer's main goroutine, since Raft's own next call may be seconds away.
// Setting PrevLogTerm has that effect and no other: a receiver reads it only together with
// PrevLogEntry.
func (t cappedTransport) heartbeat(id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	err := t.NetworkTransport.AppendEntries(id, target, args, resp)
	if err != nil && err.Error() == errNoFollower.Error() { // it crossed the wire as text
		again := *args
		again.PrevLogTerm = again.Term
		err = t.NetworkTransport.AppendEntries(id, target, &again, resp)
	}
	if err != nil || !resp.Success { // refused by a peer in a later term
		t.doubts.Add(1)
	}
	return err
}

// cappedPipeline belongs to one term of a leader and one follower. Only Raft's goroutine for
// that follower sends on it.
type cappedPipeline struct {
	raft.AppendPipeline
	trans cappedTransport
	told  sentIndexes
	asked time.Time // when Raft last called
}

// sentIndexes are what a call without entries conveys.
type sentIndexes struct {
	last, committed uint64 // indexes
	// doubts counts, for the whole group, events after which a follower may have restarted and
	// know nothing, or be in a later term: heartbeats that failed or were refused, and new
	// connections.
	doubts uint64
}

// AppendEntries implements raft.AppendPipeline. Every commitTimeout Raft sends followers the
// commit index, changed or not. What was already sent over the same connection is not
// repeated, since that would be a good part of an idle group's cost; heartbeats keep in touch.
// After a new doubt all followers are told once more: only this detects one that is gone or in
// a later term. A call that comes sooner than commitTimeout has a purpose, such as a
// leadership transfer, which repeats it until the follower has everything.
func (p *cappedPipeline) AppendEntries(args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	if err := p.trans.cap(args); err != nil {
		return nil, err
	}
	now := sentIndexes{args.PrevLogEntry, args.LeaderCommitIndex, p.trans.doubts.Load()}
	before := p.asked
	p.asked = time.Now()
	if n := len(args.Entries); n > 0 {
		now.last = args.Entries[n-1].Index
	} else if now == p.told && p.asked.Sub(before) >= commitTimeout {
		return nil, nil //nolint:nilnil // the library drops it, and waits for no answer
	}
	future, err := p.AppendPipeline.AppendEntries(args, resp)
	if err == nil {
		p.told = now
	}
	return future, err
}

// While a follower's answers are lost, it goes on to apply and compact the entries that it receives. Afterwards
// the leader sends them again. The follower no longer finds them in its log and refuses, and Raft only ever
// steps back after a refusal: to its first entry, or to a snapshot that would leave a gap in the follower's log.

// continueAtItsEnd repeats a call that a follower has refused, from where the follower's log ends, if that is further on.
// It reports whether the follower has accepted that, and so has all of the call's entries.
func (t cappedTransport) continueAtItsEnd(id raft.ServerID, target raft.ServerAddress, call *raft.AppendEntriesRequest, refusal *raft.AppendEntriesResponse) (bool, error) {
	var last raft.Log
	if refusal.Success || refusal.Term != call.Term || refusal.LastLog <= call.PrevLogEntry || t.log.GetLog(refusal.LastLog, &last) != nil {
		return false, nil
	}
	rest := *call
	rest.PrevLogEntry, rest.PrevLogTerm = last.Index, last.Term
	rest.Entries = call.Entries[min(last.Index-call.PrevLogEntry, uint64(len(call.Entries))):]
	var answer raft.AppendEntriesResponse
	err := t.NetworkTransport.AppendEntries(id, target, &rest, &answer)
	return err == nil && answer.Success, err
}

// overtookSnapshot reports whether a follower already has all entries of a snapshot that it is about to be sent.
// It may then have a newer snapshot of its own, and would refuse this one.
func (t cappedTransport) overtookSnapshot(id raft.ServerID, target raft.ServerAddress, snapshot *raft.InstallSnapshotRequest) (bool, error) {
	ask := raft.AppendEntriesRequest{RPCHeader: snapshot.RPCHeader, Term: snapshot.Term, PrevLogEntry: snapshot.LastLogIndex, PrevLogTerm: snapshot.LastLogTerm}
	var answer raft.AppendEntriesResponse
	if err := t.NetworkTransport.AppendEntries(id, target, &ask, &answer); err != nil || answer.Success {
		return err == nil, err
	}
	return t.continueAtItsEnd(id, target, &ask, &answer)
}
