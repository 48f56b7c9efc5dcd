package cluster

import (
	"errors"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/panics"
)

// Halt says why a replica has stopped. After a panic, or an entry that needs a damaged file, a machine's state can't be trusted, so its
// replica leaves Raft until the node is restarted. The node's other groups go on, and so does this
// one if a majority of its replicas is left. skip.go has the way past an entry that halts them all.
type Halt struct {
	// Entry is the index of the log entry that was being applied; 0: the panic was elsewhere.
	Entry  uint64 `json:"entry,omitempty"`
	Reason string `json:"reason"`

	at      time.Time
	waiting bool // restarted, and undecided
}

// halted returns why the replica has stopped; nil: it runs.
func (g *group) halted() *Halt { return g.haltedBy.Load() }

// halt stops the replica. It does not wait for that, since Raft's own goroutines call it.
func (g *group) halt(entry uint64, cause error) {
	g.apply.failed.Store(true)
	if errors.Is(g.node.damage.noted(g.id, cause), ErrDamaged) || errors.Is(cause, panics.ErrInStorage) {
		entry = 0 // which is not at fault
	}
	if entry > 0 {
		m := markHalted
		if g.apply.applied.Load() >= entry || g.marks.of(entry) == markAnswered {
			m = markAnswered
		}
		if err := g.marks.set(entry, m); err != nil {
			g.node.log.Error("record the entry that halted a replica", "group", g.id, "entry", entry, "err", err)
		}
	}
	if g.haltedBy.CompareAndSwap(nil, &Halt{Entry: entry, Reason: cause.Error(), at: time.Now()}) {
		g.node.log.Error("the replica has halted; see 'cluster status'", "group", g.id, "entry", entry, "err", cause)
		close(g.halting)
	}
}

// closeOnHalt closes the replica once it halts.
func (g *group) closeOnHalt() {
	select {
	case <-g.stop:
	case <-g.halting:
		if err := g.close(); err != nil {
			g.node.log.Warn("close a halted replica", "group", g.id, "err", err)
		}
		g.metrics.leader(false)
	}
}

// guard runs f, which calls the machine outside of an entry, and halts the replica if it panics.
func (a *applier) guard(f func() error) (err error) {
	defer func() {
		if recovered := recover(); recovered != nil {
			err = panics.Report(a.log, panics.Machine, recovered, "group", a.group)
			a.halt(0, err)
		}
	}()
	return f()
}

// due returns the command that the machine wants proposed now, or nil.
func (g *group) due() (command []byte) {
	_ = g.apply.guard(func() error { command = g.machine.Due(g.node.clock.now().UnixMilli()); return nil })
	return command
}
