package cluster

import (
	"math/rand/v2"
	"time"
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

// busyness is how busy a follower is. Only Raft's goroutine for the machine uses it.
type busyness struct {
	since    time.Time
	commands int
}

// rest is called when the machine has applied what Raft has delivered.
func (a *applier) rest() {
	if time.Since(a.busyness.since) > longestRest {
		a.busyness = busyness{since: time.Now()}
	}
	if a.busyness.commands < busyCommands {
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
	a.busyness = busyness{since: time.Now()}
}

// rouse ends a rest.
func (a *applier) rouse() {
	select {
	case a.roused <- struct{}{}:
	default:
	}
}
