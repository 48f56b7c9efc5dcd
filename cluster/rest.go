package cluster

import (
	"math/rand/v2"
	"time"

	"github.com/hashicorp/raft"
)

// Nobody waits for a follower's machine, except some reads. So a busy follower that has caught up rests, and then applies
// several entries in a row, with its code and data in the processor's caches. It stores and acknowledges entries meanwhile.

const (
	// A rest has a random length, so that replicas on one machine don't wake together.
	shortestRest = 20 * time.Millisecond
	longestRest  = 50 * time.Millisecond
	// busyCommands within longestRest make a follower busy.
	busyCommands = 32
	// restEntries end a rest. Raft stops acknowledging entries once 128 wait for the machine.
	restEntries = 48
)

// pace is how busy a follower is. Only Raft's goroutine for the machine uses it.
type pace struct {
	since    time.Time
	commands int
}

// rest is called when the machine has applied what Raft has delivered.
func (a *applier) rest() {
	if time.Since(a.pace.since) > longestRest {
		a.pace = pace{since: time.Now()}
	}
	if a.pace.commands < busyCommands {
		return
	}
	select {
	case <-a.roused: // an earlier cause; those that still hold are checked next
	default:
	}
	if a.waiting.Load() > 0 || !a.mayRest(a.seen) {
		return
	}
	select {
	case <-a.roused:
	case <-time.After(shortestRest + rand.N(longestRest-shortestRest)):
	}
	a.pace = pace{since: time.Now()}
}

// rouse ends a rest.
func (a *applier) rouse() {
	select {
	case a.roused <- struct{}{}:
	default:
	}
}

// StoreLogs implements raft.LogStore. Every term begins with an entry that is no command, so a new leader doesn't rest.
func (l appliedLog) StoreLogs(logs []*raft.Log) error {
	for _, entry := range logs {
		if entry.Type != raft.LogCommand || entry.Index >= l.apply.applied.Load()+restEntries {
			l.apply.rouse()
		}
	}
	return l.LogStore.StoreLogs(logs)
}
