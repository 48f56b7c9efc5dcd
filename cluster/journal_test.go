package cluster

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// journal is a machine that lists its commands. Each is its own result, and "stranger" is refused.
type journal struct {
	mu    sync.Mutex
	state journalState
	due   string // proposed until it is applied
	asked func() // called by each query; may be nil

	broken error // of queries, Purge and Close

	leader            atomic.Value // the node that last asked for the command that opens a term
	admitAt, lookedAt atomic.Int64 // the times that Admit and Due were last given

	empty  atomic.Bool
	slow   atomic.Bool // each entry takes 100 ms
	closes atomic.Int32
	purges atomic.Int32
	offers atomic.Int32 // of what is due; they end at 1000, since a leader that spins would stop the clock
}

type journalState struct {
	Applied  uint64
	Stamp    int64
	Leads    int
	Commands []string
}

func (j *journal) Apply(e Entry) ([][]byte, error) {
	if j.slow.Load() {
		time.Sleep(100 * time.Millisecond)
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.state.Applied, j.state.Stamp = e.Index, e.StampMillis
	for _, c := range e.Commands {
		if string(c) == "lead" {
			j.state.Leads++
		} else if j.state.Commands = append(j.state.Commands, string(c)); string(c) == j.due {
			j.due = ""
		}
	}
	if !e.WantResults {
		return nil, nil
	}
	return slices.Clone(e.Commands), nil // the next entry reuses that list
}

func (j *journal) now() journalState {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.state
}

func (j *journal) Empty() bool                      { return j.empty.Load() }
func (j *journal) AppliedIndex() uint64             { return j.now().Applied }
func (j *journal) AllowedWhenDiskLow(c []byte) bool { return string(c) == "small" }
func (j *journal) Lead(node string) []byte          { j.leader.Store(node); return []byte("lead") }
func (j *journal) Snapshot() (Snapshot, error)      { return j.now(), nil }
func (j *journal) Close() error                     { j.closes.Add(1); return j.broken }
func (j *journal) Purge() error                     { j.purges.Add(1); return j.broken }

func (j *journal) Format() uint8 {
	if slices.Contains(j.now().Commands, "format 2") {
		return 2
	}
	return 1
}

func (j *journal) Admit(nowMillis int64, c []byte) []byte {
	j.admitAt.Store(nowMillis)
	if string(c) == "stranger" {
		return []byte("refused")
	}
	return nil
}

func (j *journal) Due(nowMillis int64) []byte {
	j.lookedAt.Store(nowMillis)
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.due == "" || j.offers.Add(1) > 1000 {
		return nil
	}
	return []byte(j.due)
}

func (j *journal) Query(q []byte) ([]byte, error) {
	if j.asked != nil {
		j.asked()
	}
	return append(slices.Clone(q), strings.Join(j.now().Commands, " ")...), j.broken
}

func (j *journal) Restore(dir string) error {
	b, err := os.ReadFile(filepath.Join(dir, "state"))
	j.mu.Lock()
	defer j.mu.Unlock()
	j.state = journalState{}
	return errors.Join(err, json.Unmarshal(b, &j.state))
}

func (s journalState) Persist(dir string) error {
	b, err := json.Marshal(s)
	return errors.Join(err, os.WriteFile(filepath.Join(dir, "state"), b, 0o600))
}

func (journalState) Release() {}

// slowDown makes the journal slow. Call undo before its node stops: the virtual clock stands still while that waits for an entry.
func (j *journal) slowDown() (undo func()) {
	j.slow.Store(true)
	return func() {
		j.slow.Store(false)
		time.Sleep(time.Second)
	}
}
