// Package machinefuzz fuzzes a state machine in an ordinary test. It replays logs that populate the
// machine, and puts mutated commands, mutated queries and leaps of time between their entries. A run
// depends only on the variable FUZZ_SEED.
package machinefuzz

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
)

// Machine is a state machine.
type Machine interface {
	Admit(nowMillis int64, command []byte) []byte
	Apply(index uint64, stampMillis int64, commands [][]byte, wantResults bool) ([][]byte, error)
	AppliedIndex() uint64
	Due(nowMillis int64) []byte
	Query(query []byte) ([]byte, error)
	Flush() error
	Close() error
}

// Entry is an entry of a log.
type Entry struct {
	StampMillis int64
	Commands    [][]byte
}

// Target describes a machine.
type Target struct {
	Open              func(t *testing.T) Machine // returns an empty one
	Decodes           func(command []byte) bool
	Commands, Queries [][]byte // a sample of each kind
}

// Seed returns FUZZ_SEED, or 1, and logs it.
func Seed(t *testing.T) uint64 {
	seed, err := strconv.ParseUint(cmp.Or(os.Getenv("FUZZ_SEED"), "1"), 10, 64)
	require.NoError(t, err, "FUZZ_SEED")
	t.Logf("FUZZ_SEED=%d", seed)
	return seed
}

// Run fuzzes a new machine along a log, for about that many steps. A panic fails the test, and so does
// an error of Apply: either would stop a group.
func (target *Target) Run(t *testing.T, seed uint64, log []Entry, steps int) {
	log = slices.DeleteFunc(slices.Clone(log), func(e Entry) bool { return len(e.Commands) == 0 })
	if len(log) == 0 {
		return
	}
	m := &mutator{Rand: rand.New(rand.NewPCG(seed, uint64(len(log)))), seen: map[shape][][]byte{}}
	r := &run{Target: target, t: t, machine: target.Open(t)}
	defer func() {
		if recovered := recover(); recovered != nil { // the machine may hold its lock, so it stays open
			t.Fatalf("panic: %v, at %s\n%s", recovered, show(r.last), debug.Stack())
		}
		if err := r.machine.Close(); !t.Failed() {
			require.NoError(t, err)
		}
	}()
	// Mutants soon suspend a tenant or revoke a key, and what follows is refused. So the first entries
	// build the state undisturbed, and half of the steps go to the next one alone.
	intact := m.IntN(len(log))
	var past [][]byte
	for i, e := range log {
		r.now = max(r.now, e.StampMillis)
		past = append(past, e.Commands...)
		for n := 0; i == intact && n < steps/2; n++ {
			r.apply(m.mutate(oneOf(m, e.Commands...)))
		}
		for n := 0; i >= intact && n <= steps/2/(len(log)-intact); n++ {
			r.step(m, e.Commands, past)
		}
		for _, command := range e.Commands {
			m.learn(command)
			r.apply(command)
		}
	}
	r.wait(40 * 24 * time.Hour)
}

type run struct {
	*Target
	t       *testing.T
	machine Machine
	now     int64
	last    []byte // the command or query in progress
}

func (r *run) step(m *mutator, next, past [][]byte) {
	switch n := m.IntN(100); {
	case n < 35:
		r.apply(m.mutate(oneOf(m, next...)))
	case n < 60:
		r.apply(m.mutate(oneOf(m, past...)))
	case n < 70:
		r.apply(m.mutate(oneOf(m, r.Commands...)))
	case n < 99:
		r.last = m.mutate(oneOf(m, r.Queries...))
		_, _ = r.machine.Query(r.last) // an error fails only that request
	default:
		r.wait(oneOf(m, time.Second, 10*time.Second, time.Minute, 10*time.Minute, time.Hour, time.Duration(oneOf(m, 1, 8, 32))*24*time.Hour))
	}
}

// wait lets time pass, and applies what falls due.
func (r *run) wait(d time.Duration) {
	r.now += d.Milliseconds()
	for range 3 {
		if due := r.machine.Due(r.now); due != nil {
			r.apply(due)
		}
	}
	require.NoError(r.t, r.machine.Flush())
}

func (r *run) apply(command []byte) {
	r.last = command
	if !r.Decodes(command) || r.machine.Admit(r.now, command) != nil {
		return
	}
	if _, err := r.machine.Apply(r.machine.AppliedIndex()+1, r.now, [][]byte{command}, true); err != nil {
		r.t.Fatalf("%v, at %s", err, show(command))
	}
}

func show(message []byte) string {
	h, tenant, payload, _ := fsm.SplitHeader(message)
	var text strings.Builder
	_, _ = msgp.UnmarshalAsJSON(&text, payload)
	return fmt.Sprintf("op %d of %q: %s", h.Op, tenant, &text)
}
