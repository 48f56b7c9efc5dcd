package cluster

import (
	"errors"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// patientTransport keeps a leader in office while its voters answer late. Raft makes a leader
// step down when a majority has not answered within an election timeout, which happens on a
// machine short of CPU time, and each election then adds to the load. Nothing depends on that
// timeout for safety: reads from a leader have it confirmed first, and a leader that is cut
// off commits nothing. So a voter counts as heard for patience after its last answer, and it
// is sent further heartbeats before it has answered the last one.
type patientTransport struct {
	cappedTransport
	patience  time.Duration
	transfers *transfers
	maySend   func(to string, r *snapshotReader) error

	mu     sync.Mutex
	voters map[raft.ServerID]*heard // state per voter in its latest term; mu
}

// heard tracks a voter's answers to heartbeats in one term.
type heard struct {
	term uint64

	mu      sync.Mutex
	waiting int       // unanswered heartbeats; mu
	last    time.Time // when one was last answered; mu
	// refusal is the answer of a voter that is in a later term, and refused when it arrived;
	// such a voter refuses all later heartbeats, too. mu.
	refusal *raft.AppendEntriesResponse
	refused time.Time
}

// errSilent is returned for a voter that has left several heartbeats unanswered.
var errSilent = errors.New("no answer to earlier heartbeats yet")

// AppendEntries implements raft.Transport.
func (t *patientTransport) AppendEntries(id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	if !isHeartbeat(args) {
		return t.cappedTransport.AppendEntries(id, target, args, resp)
	}
	v := t.voter(id, args.Term)
	if v == nil { // Raft is about to end this term's replication
		return t.heartbeat(id, target, args, resp)
	}
	room, refusal := v.begin(t.patience)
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
	case v.since() < t.patience:
		*resp = raft.AppendEntriesResponse{Term: args.Term, Success: true}
		return nil
	case !room:
		return errSilent
	}
	a := <-answers
	*resp = a.resp
	return a.err
}

// voter returns a voter's state in a term; nil: a later term has begun.
func (t *patientTransport) voter(id raft.ServerID, term uint64) *heard {
	t.mu.Lock()
	defer t.mu.Unlock()
	v := t.voters[id]
	if v == nil || v.term < term {
		v = &heard{term: term, last: time.Now()} // it has just taken part in an election
		t.voters[id] = v
	}
	if v.term > term {
		return nil
	}
	return v
}

// begin reports whether another heartbeat may be sent, or returns the voter's refusal. After
// patience the voter is asked again, since Raft takes a refusal for a sign of life.
func (v *heard) begin(patience time.Duration) (room bool, refusal *raft.AppendEntriesResponse) {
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
func (v *heard) end(err error, resp *raft.AppendEntriesResponse) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.waiting--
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
func (v *heard) since() time.Duration {
	v.mu.Lock()
	defer v.mu.Unlock()
	return time.Since(v.last)
}
