package cluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// echoMachine answers each command with itself.
type echoMachine struct {
	applied uint64
	entries []uint64
	broken  bool
}

func (m *echoMachine) Apply(e Entry) ([][]byte, error) {
	if m.broken {
		return nil, errors.New("broken")
	}
	m.applied = e.Index
	m.entries = append(m.entries, e.Index)
	if !e.WantResults {
		return nil, nil
	}
	return slices.Clone(e.Commands), nil
}
func (m *echoMachine) AppliedIndex() uint64           { return m.applied }
func (m *echoMachine) Format() uint8                  { return 1 }
func (m *echoMachine) Admit(int64, []byte) []byte     { return nil }
func (m *echoMachine) AllowedWhenDiskLow([]byte) bool { return false }
func (m *echoMachine) Lead(string) []byte             { return []byte("lead") }
func (m *echoMachine) Due(int64) []byte               { return nil }
func (m *echoMachine) Query(q []byte) ([]byte, error) { return q, nil }
func (m *echoMachine) Snapshot() (Snapshot, error)    { return nil, errors.New("no") }
func (m *echoMachine) Restore(string) error           { return nil }
func (m *echoMachine) Close() error                   { return nil }

func command(index, origin uint64, commands ...string) *raft.Log {
	var bs [][]byte
	for _, c := range commands {
		bs = append(bs, []byte(c))
	}
	return &raft.Log{Index: index, Type: raft.LogCommand, Data: appendEntry(nil, entryVersion, origin, 1, bs)}
}

// ApplyBatch also receives configuration entries, and Raft panics unless it returns one answer
// per log.
func TestApplierAnswersEveryLogAndSkipsWhatIsOnDisk(t *testing.T) {
	m := &echoMachine{applied: 4}
	a := newApplier(1, m, 99, func(err error) { t.Error(err) })
	answers := a.ApplyBatch([]*raft.Log{
		command(3, 99, "old"), {Index: 4, Type: raft.LogConfiguration}, command(5, 99, "a", "b"),
		{Index: 6, Type: raft.LogConfiguration}, command(7, 98, "not ours"),
	})
	require.Len(t, answers, 5)
	require.Nil(t, answers[0])
	require.Nil(t, answers[1])
	require.Equal(t, [][]byte{[]byte("a"), []byte("b")}, answers[2])
	require.Nil(t, answers[3])
	require.Equal(t, [][]byte(nil), answers[4])
	require.Equal(t, []uint64{5, 7}, m.entries)
	require.Equal(t, uint64(7), a.applied.Load())
}

func TestApplierStopsAtTheFirstFailure(t *testing.T) {
	for name, bad := range map[string]*raft.Log{
		"undecodable entry": {Index: 2, Type: raft.LogCommand, Data: []byte{9}},
		"machine":           command(2, 99, "x"),
	} {
		t.Run(name, func(t *testing.T) {
			m := &echoMachine{}
			failures := 0
			a := newApplier(1, m, 99, func(error) { failures++ })
			a.ApplyBatch([]*raft.Log{command(1, 99, "a")})
			m.broken = name == "machine"
			answers := a.ApplyBatch([]*raft.Log{bad, command(3, 99, "c")})
			require.Equal(t, []any{errMachineFailed, errMachineFailed}, answers, "nobody is told success")
			require.Equal(t, uint64(1), a.applied.Load())
			require.Equal(t, 1, failures)
		})
	}
}

// restored is a machine whose state is from entry 9 once it is restored.
type restored struct{ echoMachine }

func (m *restored) Restore(string) error {
	if m.broken {
		return errors.New("broken")
	}
	m.applied = 9
	return nil
}

// TestRestoredReplicaAnswers checks that a read that waits for an entry is answered from a snapshot that
// holds it, and that a snapshot that can't be restored counts for nothing.
func TestRestoredReplicaAnswers(t *testing.T) {
	m := &restored{echoMachine{broken: true}}
	a := newApplier(1, m, 99, func(error) {})
	require.ErrorContains(t, a.restore(""), "broken")
	require.Zero(t, a.applied.Load())
	m.broken = false
	done := make(chan error, 1)
	go func() { done <- a.wait(context.Background(), 9) }()
	require.Eventually(t, func() bool { return a.waiting.Load() > 0 }, 20*time.Second, time.Millisecond)
	require.NoError(t, a.restore(""))
	require.NoError(t, <-done)
	require.EqualValues(t, 9, a.applied.Load())
}

// line is a log that answers only when told to.
type line struct {
	mu      sync.Mutex
	entries [][]string
	gate    chan struct{} // a token lets one entry through
	fails   []error       // outcomes of the first entries
	stamps  []int64
}

type lineFuture struct {
	l       *line
	fail    error
	index   uint64
	results [][]byte
}

func (f lineFuture) Error() error  { <-f.l.gate; return f.fail }
func (f lineFuture) Index() uint64 { return f.index }
func (f lineFuture) Response() any { return f.results }

func (l *line) apply(data []byte) raft.ApplyFuture {
	_, e, err := splitEntry(data)
	if err != nil {
		panic(err)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	var names []string
	for _, c := range e.Commands {
		names = append(names, string(c))
	}
	l.entries = append(l.entries, names)
	l.stamps = append(l.stamps, e.StampMillis)
	f := lineFuture{l: l, index: uint64(len(l.entries)), results: e.Commands}
	if n := len(l.stamps); n <= len(l.fails) {
		f.fail = l.fails[n-1]
	}
	return f
}

func startBatcher(t *testing.T, l *line, admit func() error) *batcher {
	b := newBatcher(1, time.Now, admit, l.apply)
	b.start()
	t.Cleanup(b.close)
	return b
}

// The clock stands still, so no entry leaves because of entryGap.
func TestBatcherPacksWhatGathered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := &line{gate: make(chan struct{})}
		b := startBatcher(t, l, func() error { return nil })
		var callers sync.WaitGroup
		sentAfter := func(prefix string, count int) int {
			for i := range count {
				callers.Go(func() {
					name, replies := fmt.Sprint(prefix, i), make([]Reply, 1)
					assert.NoError(t, b.propose(t.Context(), [][]byte{[]byte(name)}, replies))
					assert.Equal(t, name, string(replies[0].Value))
				})
			}
			synctest.Wait()
			l.mu.Lock()
			defer l.mu.Unlock()
			return len(l.entries)
		}
		assert.Equal(t, 1, sentAfter("a", 1))
		assert.Equal(t, 1, sentAfter("b", secondEntryCommands-1), "a small entry waits for the one on its way")
		assert.Equal(t, 2, sentAfter("c", 1), "a large one goes")
		assert.Equal(t, 2, sentAfter("d", maxEntryCommands+50), "and no third, even a full one")
		close(l.gate)
		callers.Wait()
		require.Len(t, l.entries, 4)
		require.Len(t, l.entries[1], secondEntryCommands)
		require.Len(t, l.entries[2], maxEntryCommands)
		require.Len(t, l.entries[3], 50)
	})
}

func TestEntriesDontWaitForEachOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := &line{gate: make(chan struct{})}
		b := startBatcher(t, l, func() error { return nil })
		var callers sync.WaitGroup
		sentAfter := func(pause time.Duration) int {
			time.Sleep(pause)
			callers.Go(func() { assert.NoError(t, b.propose(t.Context(), [][]byte{{1}}, make([]Reply, 1))) })
			synctest.Wait()
			l.mu.Lock()
			defer l.mu.Unlock()
			return len(l.entries)
		}
		require.Equal(t, 1, sentAfter(0))
		for sent := 1; sent <= entriesInFlight; sent++ {
			require.Equal(t, sent, sentAfter(entryGap-1), "a command that comes too soon waits")
			require.Equal(t, min(sent+1, entriesInFlight), sentAfter(1))
		}
		close(l.gate)
		callers.Wait()
		require.Len(t, l.entries, entriesInFlight+1, "the rest share one entry")
	})
}

func TestBatcherKeepsOrderAndBounds(t *testing.T) {
	l := &line{gate: make(chan struct{})}
	close(l.gate)
	b := startBatcher(t, l, func() error { return nil })
	var commands [][]byte
	var want []string
	for i := range 5000 {
		name := fmt.Sprintf("%05d%0100d", i, 0)
		commands = append(commands, []byte(name))
		want = append(want, name)
	}
	replies := make([]Reply, len(commands))
	require.NoError(t, b.propose(context.Background(), commands, replies))
	var got []string
	for _, e := range l.entries {
		require.LessOrEqual(t, len(e), maxEntryCommands)
		require.LessOrEqual(t, len(e)*109, maxEntryBytes+109)
		got = append(got, e...)
	}
	require.Equal(t, want, got)
	for i := range replies {
		require.Equal(t, want[i], string(replies[i].Value))
	}
	require.ErrorIs(t, b.propose(context.Background(), make([][]byte, maxWaiting+1), make([]Reply, maxWaiting+1)), ErrOverloaded)
}

// TestBatcherForgetsWhatIsDone checks that only waiting commands count toward the bound on
// their size.
func TestBatcherForgetsWhatIsDone(t *testing.T) {
	l := &line{gate: make(chan struct{})}
	close(l.gate)
	b := startBatcher(t, l, func() error { return nil })
	command := make([]byte, maxWaitingBytes/8)
	for range 10 {
		require.NoError(t, b.propose(context.Background(), [][]byte{command}, make([]Reply, 1)))
		l.mu.Lock()
		l.entries = nil
		l.mu.Unlock()
	}
}

// ErrNoLeader is returned only if nothing can have happened.
func TestBatcherTellsUnknownFromNotProposed(t *testing.T) {
	open := make(chan struct{})
	close(open)
	for _, c := range []struct {
		raft, want error
	}{
		{raft.ErrNotLeader, ErrNoLeader},
		{raft.ErrLeadershipTransferInProgress, ErrNoLeader},
		{raft.ErrLeadershipLost, ErrOutcomeUnknown},
		{raft.ErrRaftShutdown, ErrOutcomeUnknown},
		{raft.ErrEnqueueTimeout, ErrOutcomeUnknown},
		{errors.New("disk"), ErrOutcomeUnknown},
	} {
		b := startBatcher(t, &line{gate: open, fails: []error{c.raft}}, func() error { return nil })
		require.ErrorIs(t, b.propose(context.Background(), [][]byte{nil}, make([]Reply, 1)), c.want, "%v", c.raft)
	}
	refusing := startBatcher(t, &line{}, func() error { return ErrNoLeader })
	require.ErrorIs(t, refusing.propose(context.Background(), [][]byte{nil}, make([]Reply, 1)), ErrNoLeader)

	stuck := &line{gate: make(chan struct{})}
	b := startBatcher(t, stuck, func() error { return nil })
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Millisecond)
	defer cancel()
	require.ErrorIs(t, b.propose(ctx, [][]byte{nil}, make([]Reply, 1)), ErrOutcomeUnknown)
	close(stuck.gate)
	b.close()
	require.ErrorIs(t, b.propose(context.Background(), [][]byte{nil}, make([]Reply, 1)), ErrClosed)
}

// With two entries in flight, each answers its own callers, and closing waits for both.
func TestBatcherWithTwoOnTheirWay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := &line{gate: make(chan struct{}), fails: []error{raft.ErrLeadershipLost, raft.ErrNotLeader}}
		b := startBatcher(t, l, func() error { return nil })
		answers := func(n int, name string) chan error {
			c := make(chan error, 1)
			go func() { c <- b.propose(t.Context(), slices.Repeat([][]byte{[]byte(name)}, n), make([]Reply, n)) }()
			synctest.Wait()
			return c
		}
		first, second, third := answers(1, "first"), answers(secondEntryCommands, "second"), answers(1, "third")
		assert.Len(t, b.onWay, 2)
		assert.Equal(t, 1, b.waiting)
		closed := make(chan struct{}, 1)
		go func() { b.close(); closed <- struct{}{} }()
		synctest.Wait()
		assert.Empty(t, closed, "closed while entries were on their way")
		close(l.gate)
		require.ErrorIs(t, <-first, ErrOutcomeUnknown)
		require.ErrorIs(t, <-second, ErrNoLeader)
		require.NoError(t, <-third)
		<-closed
		require.IsNonDecreasing(t, l.stamps)
	})
}

func TestVerifierSharesChecksButNeverAnOlderOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		asked := 0
		gate := make(chan struct{})
		v := verifier{ask: func() error { asked++; <-gate; return nil }}
		results := make(chan error, 200)
		check := func() { results <- v.check(context.Background()) }
		go check()
		synctest.Wait()
		for range 100 {
			go check()
		}
		synctest.Wait()
		require.Equal(t, 1, asked)
		gate <- struct{}{}
		synctest.Wait()
		require.Len(t, results, 1, "who came during a check waits for the next one")
		require.Equal(t, 2, asked)
		close(gate)
		synctest.Wait()
		require.Len(t, results, 101)
		require.Equal(t, 2, asked, "one check serves them all")

		slow := verifier{ask: func() error { time.Sleep(time.Second); return ErrNoLeader }}
		ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
		defer cancel()
		require.ErrorIs(t, slow.check(ctx), context.DeadlineExceeded)
		require.ErrorIs(t, slow.check(t.Context()), ErrNoLeader)
	})
}

func TestFreshnessCountsFromWhatWasReached(t *testing.T) {
	var f freshness
	at := func(ms int) time.Time { return time.Unix(1000, 0).Add(time.Duration(ms) * time.Millisecond) }
	require.Equal(t, int64(-1), f.stalenessMillis(at(0), 7))
	f.hear(10, at(100))
	require.Equal(t, int64(-1), f.stalenessMillis(at(150), 9))
	require.Equal(t, int64(50), f.stalenessMillis(at(150), 10))
	f.hear(10, at(200)) // idle: the same index is still current
	require.Equal(t, int64(20), f.stalenessMillis(at(220), 10))
	f.hear(30, at(300))
	require.Equal(t, int64(150), f.stalenessMillis(at(350), 29), "behind since the announcement it has not reached")
	require.Equal(t, int64(50), f.stalenessMillis(at(350), 31))
	require.Equal(t, int64(-1), f.stalenessMillis(at(360), 29), "restored from a snapshot before what it had reached")
	for i := range uint64(3 * maxAnnouncements) {
		f.hear(100+i, at(400+int(i)))
	}
	require.LessOrEqual(t, len(f.heard), maxAnnouncements)
}

func TestPlacementSpreadsReplicas(t *testing.T) {
	nodes := map[string]string{}
	for i := range 5 {
		nodes[fmt.Sprint("n", i)] = fmt.Sprint("a", i)
	}
	p := place("f", nodes, 10, 3)
	require.Len(t, p.Groups, 11)
	held := map[string]int{}
	for _, g := range p.Groups[1:] {
		require.Len(t, g.Nodes, 3)
		require.IsIncreasing(t, g.Nodes)
		for _, n := range g.Nodes {
			held[n]++
		}
	}
	require.Equal(t, map[string]int{"n0": 6, "n1": 6, "n2": 6, "n3": 6, "n4": 6}, held)
	nodes["n5"] = "a5"
	require.Equal(t, []placedGroup{{ID: 0, Nodes: []string{"n0", "n1", "n2", "n3", "n4"}}, {ID: 1, Nodes: []string{"n0", "n1"}}, {ID: 2, Nodes: []string{"n1", "n2"}}}, place("f", nodes, 2, 2).Groups)
	require.Equal(t, []raft.Server{{ID: "n1", Address: "a1"}, {ID: "n2", Address: "a2"}}, place("f", nodes, 2, 2).servers(2))
	require.Len(t, place("f", map[string]string{"n": "a"}, 3, 3).servers(2), 1)
}

func FuzzSplitEntry(f *testing.F) {
	f.Add(appendEntry(nil, entryVersion, 1, 2, [][]byte{[]byte("a"), nil}))
	f.Add(appendEntry(nil, sharingEntry, 1, 2, [][]byte{[]byte("abcdefghi"), []byte("abcdefghj")}))
	f.Add([]byte{entryVersion, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff, 0xff, 0xff})
	f.Fuzz(func(t *testing.T, b []byte) {
		if origin, e, err := splitEntry(b); err == nil {
			again := appendEntry(nil, b[0], origin, e.StampMillis, e.Commands)
			_, same, err := splitEntry(again)
			require.NoError(t, err)
			require.Equal(t, e, same)
			require.True(t, b[0] == sharingEntry || bytes.Equal(b, again), "only what is shared can be encoded in several ways")
		}
		if frames, err := splitFrames(b); err == nil {
			var again []byte
			for _, frame := range frames {
				again = appendFrame(again, frame)
			}
			require.Equal(t, len(b), len(again))
		}
	})
}
