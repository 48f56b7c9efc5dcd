package raftlog

import (
	"bytes"
	"errors"
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/plant"
)

// ballot is what a replica must remember of elections. It is stored: never rename a field.
type ballot struct {
	Term      uint64 `json:"term"`
	VoteTerm  uint64 `json:"vote_term"`
	Candidate string `json:"candidate"`
}

// Stable is one group's part of the StableStore. A vote costs one write, although Raft makes three calls:
//
//   - A new term is only noted. It becomes durable with the vote, or before the replica stores an entry or a
//     snapshot (Sync). A replica that crashes earlier has promised nothing in that term. It may have asked for votes,
//     and may ask in that term again, which is safe because a candidate names only a durable log (docs/adr/0010).
//   - The vote's term waits for its candidate. Raft sets them one after the other (hashicorp/raft#661), and a
//     crash in between would leave a vote for the candidate of an earlier term.
//
// Raft's main goroutine writes to it, and a heartbeat handled outside that goroutine may repeat the current term.
type Stable struct {
	store *StableStore
	id    GroupID
	// Beats is held for reading by such heartbeats, so that no term begins while one is
	// handled.
	Beats *sync.RWMutex

	term     atomic.Uint64 // the current one, durable or not
	voteTerm uint64        // of the vote whose candidate comes next; only used by Raft's main goroutine

	mu     sync.Mutex // held during a write
	stored ballot
}

// Keys of hashicorp/raft.
var (
	KeyCurrentTerm  = []byte("CurrentTerm")
	keyLastVoteTerm = []byte("LastVoteTerm")
	keyLastVoteCand = []byte("LastVoteCand")
)

var _ raft.StableStore = (*Stable)(nil)

func errKey(k []byte) error { return fmt.Errorf("%q is no key of Raft's term and vote", k) }

// SetUint64 implements raft.StableStore.
func (g *Stable) SetUint64(k []byte, v uint64) error {
	switch {
	case bytes.Equal(k, keyLastVoteTerm):
		g.voteTerm = v
		if plant.On(plant.HalfVote) {
			return g.write(func(b *ballot) { b.VoteTerm = v })
		}
		return nil
	case !bytes.Equal(k, KeyCurrentTerm):
		return errKey(k)
	}
	switch now := g.term.Load(); {
	case v == now:
		return nil
	case v < now && !plant.On(plant.TermBack): // a heartbeat overtaken by a later term
		runtime.Goexit()
	}
	g.Beats.Lock()
	defer g.Beats.Unlock()
	g.term.Store(v)
	return nil
}

// Set implements raft.StableStore. The vote is durable when it returns.
func (g *Stable) Set(k, v []byte) error {
	if !bytes.Equal(k, keyLastVoteCand) {
		return errKey(k)
	}
	return g.write(func(b *ballot) { b.VoteTerm, b.Candidate = g.voteTerm, string(v) })
}

// Sync returns once the current term is durable.
func (g *Stable) Sync() error { return g.write(func(*ballot) {}) }

// write stores the current term and a change of the vote, if either is new.
func (g *Stable) write(change func(*ballot)) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	next := g.stored
	next.Term = g.term.Load()
	change(&next)
	if next == g.stored {
		return nil
	}
	if err := g.store.write(g.id, g.stored, next); err != nil {
		return err
	}
	g.stored = next
	return nil
}

// BeginAnew prepares a group that has neither log nor snapshot for
// BootstrapCluster. BootstrapCluster writes term 1 before the log, so term 1 alone is left
// over from a crash. A later term means that the group has elected leaders.
func (g *Stable) BeginAnew() error {
	if g.term.Load() > 1 {
		return errors.New("its log and its snapshots are gone")
	}
	g.term.Store(0)
	return nil
}

// Get implements raft.StableStore. A value that was never set is empty.
func (g *Stable) Get(k []byte) ([]byte, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	switch {
	case !bytes.Equal(k, keyLastVoteCand):
		return nil, errKey(k)
	case g.stored.Candidate == "":
		return nil, nil
	}
	return []byte(g.stored.Candidate), nil
}

// GetUint64 implements raft.StableStore. A value that was never set is 0.
func (g *Stable) GetUint64(k []byte) (uint64, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	switch {
	case bytes.Equal(k, KeyCurrentTerm):
		return g.term.Load(), nil
	case bytes.Equal(k, keyLastVoteTerm):
		return g.stored.VoteTerm, nil
	}
	return 0, errKey(k)
}
