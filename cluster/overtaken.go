package cluster

import "github.com/hashicorp/raft"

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
