package cluster

import (
	"errors"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// leaderTransport is layer 3 of the transport (see doc.go). It sends a leader's snapshots, and keeps it in office while its
// voters answer late. Raft makes a leader step down when a majority has not answered within an election timeout, which happens on a
// machine short of CPU time, and each election then adds to the load. Nothing depends on that
// timeout for safety: reads from a leader have it confirmed first, and a leader that is cut
// off commits nothing. So a voter counts as heard for patience after its last answer, and it
// is sent further heartbeats before it has answered the last one.
type leaderTransport struct {
	cappedTransport
	patience  func() time.Duration
	transfers *transfers
	maySend   func(to string, r *snapshotReader) error

	mu     sync.Mutex
	voters map[raft.ServerID]*voterAnswers // state per voter in its latest term; mu
}

// voterAnswers tracks a voter's answers to heartbeats in one term.
type voterAnswers struct {
	term     uint64
	returned atomic.Pointer[time.Time] // when Raft last got the result of a heartbeat

	mu      sync.Mutex
	waiting int       // unanswered heartbeats; mu
	last    time.Time // when one was last answered; mu
	follows bool      // the one that ended last was accepted; mu
	// refusal is the answer of a voter that is in a later term, and refused when it arrived;
	// such a voter refuses all later heartbeats, too. mu.
	refusal *raft.AppendEntriesResponse
	refused time.Time
}

// errSilent is returned for a voter that has left several heartbeats unanswered.
var errSilent = errors.New("no answer to earlier heartbeats yet")

// AppendEntries implements raft.Transport.
func (t *leaderTransport) AppendEntries(id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	if !isHeartbeat(args) {
		return t.cappedTransport.AppendEntries(id, target, args, resp)
	}
	v := t.voter(id, args.Term)
	if v == nil { // Raft is about to end this term's replication
		return t.heartbeat(id, target, args, resp)
	}
	defer func() { v.returned.Store(new(time.Now())) }()
	room, refusal := v.begin(t.patience())
	if refusal != nil {
		*resp = *refusal
		return nil
	}
	type answer struct {
		resp raft.AppendEntriesResponse
		err  error
	}
	var answers chan answer // nil if nothing is sent
	if room {
		answers = make(chan answer, 1)
		sent := *args
		go func() {
			var a answer
			a.err = t.heartbeat(id, target, &sent, &a.resp)
			v.end(a.err, &a.resp)
			answers <- a
		}()
	}
	wait := time.NewTimer(answerPatience)
	defer wait.Stop()
	select {
	case a := <-answers:
		*resp = a.resp
		return a.err
	case <-wait.C:
	}
	switch {
	case v.since() < t.patience():
		*resp = raft.AppendEntriesResponse{Term: args.Term, Success: true}
		return nil
	case !room:
		return errSilent
	}
	a := <-answers
	*resp = a.resp
	return a.err
}

// InstallSnapshot implements raft.Transport.
func (t *leaderTransport) InstallSnapshot(id raft.ServerID, target raft.ServerAddress, args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	if needless, err := t.overtookSnapshot(id, target, args); needless || err != nil {
		*resp = raft.InstallSnapshotResponse{Term: args.Term, Success: needless}
		return err
	}
	t.transfers.running.Add(1)
	defer t.transfers.running.Add(-1)
	if r, ok := data.(*snapshotReader); ok {
		if err := t.maySend(string(id), r); err != nil {
			return err
		}
	}
	err := t.cappedTransport.InstallSnapshot(id, target, args, resp, data)
	if err == nil && resp.Success {
		t.transfers.arrived.Store(true)
	}
	return err
}

// voter returns a voter's state in a term; nil: a later term has begun.
func (t *leaderTransport) voter(id raft.ServerID, term uint64) *voterAnswers {
	t.mu.Lock()
	defer t.mu.Unlock()
	v := t.voters[id]
	if v == nil || v.term < term {
		v = &voterAnswers{term: term, last: time.Now()} // it has just taken part in an election
		t.voters[id] = v
	}
	if v.term > term {
		return nil
	}
	return v
}

// owesResult reports whether a voter that counts as heard has had no heartbeat's result since a time. One voter is left out.
func (t *leaderTransport) owesResult(since time.Time, except raft.ServerID) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	for id, v := range t.voters {
		if at := v.returned.Load(); id != except && v.since() < t.patience() && (at == nil || at.Before(since)) {
			return true
		}
	}
	return false
}

// follows reports whether a voter has accepted a heartbeat of a term within a time, and none has failed since.
func (t *leaderTransport) follows(id raft.ServerID, term uint64, within time.Duration) bool {
	v := t.voter(id, term)
	if v == nil {
		return false
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.follows && time.Since(v.last) < within
}

// begin reports whether another heartbeat may be sent, or returns the voter's refusal. After
// patience the voter is asked again, since Raft takes a refusal for a sign of life.
func (v *voterAnswers) begin(patience time.Duration) (room bool, refusal *raft.AppendEntriesResponse) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.refusal != nil && time.Since(v.refused) < patience {
		return false, v.refusal
	}
	v.refusal = nil
	if v.waiting == heartbeatsInFlight {
		return false, nil
	}
	v.waiting++
	return true, nil
}

// end records the answer to a heartbeat.
func (v *voterAnswers) end(err error, resp *raft.AppendEntriesResponse) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.waiting--
	v.follows = err == nil && resp.Success
	switch {
	case err != nil:
	case resp.Success:
		v.last = time.Now()
	case resp.Term > v.term:
		refusal := *resp
		v.refusal, v.refused = &refusal, time.Now()
	}
}

// since returns the time since the voter last answered.
func (v *voterAnswers) since() time.Duration {
	v.mu.Lock()
	defer v.mu.Unlock()
	return time.Since(v.last)
}
