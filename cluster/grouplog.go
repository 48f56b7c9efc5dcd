package cluster

import (
	"errors"
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/cloudlicenses/cloudlicenses/cluster/raftlog"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/plant"
)

// ownLog is a group's log, with a cache, and with the term of the entry at which its snapshot ends.
type ownLog struct {
	*raft.LogCache
	log   *raftlog.Log
	leads func() bool
}

// GetLog implements raft.LogStore.
func (l ownLog) GetLog(index uint64, out *raft.Log) error {
	err := l.LogCache.GetLog(index, out)
	if m := l.log.Snapshot.Load(); m != nil && m.Index == index && errors.Is(err, raft.ErrLogNotFound) && !l.leads() {
		// A follower whose log continues beyond its snapshot looks only in the log for the
		// term of the entry before the next one.
		*out = raft.Log{Index: m.Index, Term: m.Term, Type: noEntry}
		return nil
	}
	return err
}

// noEntry is the type of an entry of which only the term is known. Raft would not apply it.
const noEntry raft.LogType = 255

// appliedLog wraps ownLog, and is what Raft gets. No leader can replace in it what the replica has applied. Only a leader
// from another time tries that.
type appliedLog struct {
	raft.LogStore
	apply *applier
}

// DeleteRange implements raft.LogStore. After an error Raft refuses the leader's entries, and goes on.
func (l appliedLog) DeleteRange(low, high uint64) error {
	first, err := l.FirstIndex()
	if err != nil {
		return err
	}
	if low > first && low <= l.apply.applied.Load() && !plant.On(plant.AckBeforeCommit) {
		return fmt.Errorf("entry %d is applied here: %w", low, errOtherTime)
	}
	return l.LogStore.DeleteRange(low, high)
}

// StoreLogs implements raft.LogStore. Every term begins with an entry that is no command, so a new leader doesn't rest (rest.go).
func (l appliedLog) StoreLogs(logs []*raft.Log) error {
	for _, entry := range logs {
		if entry.Type != raft.LogCommand || entry.Index >= l.apply.applied.Load()+restEntries {
			l.apply.rouse()
		}
	}
	return l.LogStore.StoreLogs(logs)
}
