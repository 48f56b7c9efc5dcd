package cluster

import (
	"bytes"
	"math/rand/v2"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"
)

// goOn returns a log with some more terms, each of a leader with an origin of its own.
func goOn(rng *rand.Rand, log []*raft.Log, terms int) []*raft.Log {
	log = log[:len(log):len(log)]
	term := uint64(1)
	if len(log) > 0 {
		term = log[len(log)-1].Term
	}
	for range terms {
		term += 1 + rng.Uint64N(2)
		data := appendEntry(nil, entryVersion, rng.Uint64(), 0, nil)
		for i := range 2 + rng.IntN(9) {
			l := &raft.Log{Index: uint64(len(log) + 1), Term: term, Type: raft.LogCommand, Data: data}
			if i == 0 || i > 1 && rng.IntN(4) == 0 {
				l.Type, l.Data = raft.LogNoop, nil
			}
			log = append(log, l)
		}
	}
	return log
}

// historyOf is that of a replica which got a snapshot at the index after, and has applied the rest. A start must
// find the same one in its log.
func historyOf(t *testing.T, log []*raft.Log, after int) history {
	var running, started chronicle
	applied := uint64(after)
	for _, l := range log[after:] {
		if l.Type == raft.LogCommand {
			running.note(applied, l)
			applied = l.Index
		}
	}
	store := raft.NewInmemStore()
	require.NoError(t, store.StoreLogs(log))
	require.NoError(t, started.reread(store, uint64(after), applied))
	require.Equal(t, running.history(), started.history())
	sent, err := readHistory(bytes.NewReader(appendHistory(nil, running.history())))
	require.NoError(t, err)
	require.ElementsMatch(t, running.history(), sent)
	return sent
}

// TestReplicasOfOneLogNeverDiffer, however far they lag and wherever their snapshots end.
func TestReplicasOfOneLogNeverDiffer(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		log := goOn(rng, nil, 1+rng.IntN(6))
		replica := func() history {
			end := rng.IntN(len(log) + 1)
			return historyOf(t, log[:end], rng.IntN(end+1))
		}
		a, b := replica(), replica()
		require.False(t, a.differs(b), "%v %v", a, b)
	}
}

// TestForksDiffer as soon as each has applied a command since the copy.
func TestForksDiffer(t *testing.T) {
	rng := rand.New(rand.NewPCG(3, 4))
	for range 2000 {
		log := goOn(rng, nil, 1+rng.IntN(6))
		copied := rng.IntN(len(log))
		if !historyOf(t, log, copied).agrees(historyOf(t, log, 0)) {
			continue // no command since the copy
		}
		a, b := historyOf(t, log, 0), historyOf(t, goOn(rng, log[:copied], 1+rng.IntN(3)), 0)
		require.True(t, a.differs(b) && b.differs(a), "%v %v", a, b)
		require.False(t, a.agrees(b))
	}
}

func TestHistoryIsBounded(t *testing.T) {
	log := goOn(rand.New(rand.NewPCG(5, 6)), nil, maxReigns+10)
	h := historyOf(t, log, 0)
	require.Len(t, h, 512)
	require.Equal(t, log[len(log)-1].Term, h[maxReigns-1].Term)
	_, err := readHistory(bytes.NewReader(appendHistory(nil, append(h, reign{}))))
	require.Error(t, err)
}

// BenchmarkNote is what a history costs each entry that is applied.
func BenchmarkNote(b *testing.B) {
	var c chronicle
	l := &raft.Log{Term: 2, Type: raft.LogCommand, Data: appendEntry(nil, entryVersion, 7, 0, nil)}
	for b.Loop() {
		l.Index++
		c.note(l.Index-1, l)
	}
}

func TestAgreeing(t *testing.T) {
	of := func(origin uint64) history { return history{{From: 1, To: 9, Term: 2, Origin: origin}} }
	later := history{{From: 20, To: 29, Term: 3, Origin: 7}}
	require.Nil(t, agreeing(nil, 1))
	require.False(t, append(of(1), later...).agrees(append(of(2), later...)))
	require.Nil(t, agreeing(map[string]history{"a": of(1)}, 2))
	require.Nil(t, agreeing(map[string]history{"a": of(1), "b": of(2)}, 2))
	require.Nil(t, agreeing(map[string]history{"a": of(1), "b": later}, 2), "nothing shows that they agree")
	require.Nil(t, agreeing(map[string]history{"a": of(1), "b": of(2), "c": of(1), "d": of(2)}, 3))
	require.Equal(t, []string{"a", "c", "d"}, agreeing(map[string]history{"a": of(1), "b": of(2), "c": of(1), "d": of(1)}, 3))
}

func TestAppliedEntriesStay(t *testing.T) {
	store := raft.NewInmemStore()
	require.NoError(t, store.StoreLogs(goOn(rand.New(rand.NewPCG(7, 8)), nil, 5)[:10]))
	log := appliedLog{store, &applier{}}
	log.apply.applied.Store(6)
	require.ErrorIs(t, log.DeleteRange(6, 10), errOtherTime)
	require.NoError(t, log.DeleteRange(7, 10), "not applied")
	require.NoError(t, log.DeleteRange(1, 4), "after a snapshot")
	require.Equal(t, []uint64{5, 6}, []uint64{failureless(store.FirstIndex()), failureless(store.LastIndex())})
}

func TestWitnessRemembersWhoDiffers(t *testing.T) {
	own, other := history{{From: 1, To: 2, Term: 1, Origin: 1}}, history{{From: 1, To: 2, Term: 1, Origin: 2}}
	var warned []string
	w := &comparer{own: &chronicle{reigns: own}, metric: newMetrics(nil).group(1).differing, differing: map[string]bool{}, warn: func(node string) { warned = append(warned, node) }}
	remembers := func(nodes ...string) {
		t.Helper()
		require.Equal(t, nodes, w.others())
		require.EqualValues(t, len(nodes), testutil.ToFloat64(w.metric))
	}
	for _, node := range []string{"n4", "n3", "n2", "n2"} {
		require.True(t, w.compare(node, other))
	}
	require.Equal(t, []string{"n4", "n3", "n2"}, warned)
	require.False(t, w.compare("n3", own), "it has been rebuilt")
	remembers("n2", "n4")
	w.keepTo(onlyVoter("n4"))
	remembers("n4")

	require.Equal(t, []string{"n2", "n3", "n4"}, differsFrom(map[string][]ownStatus{
		"n1": {{Group: 1, Differs: []string{"n4", "n3"}}}, "n2": {{Group: 1, Differs: []string{"n1"}}}, "n3": {{Group: 1, Differs: []string{"n1"}}},
		"n5": {{Group: 1, Differs: []string{"n2"}}, {Group: 2, Differs: []string{"n1"}}},
	}, 1, "n1"))
}

func TestSnapshotEndsAReplicasHistory(t *testing.T) {
	a := newApplier(1, new(restored), 99, func(err error) { t.Error(err) })
	a.Apply(command(1, 7, "a"))
	require.Equal(t, history{{From: 1, To: 1, Origin: 7}}, a.chronicle.history())
	require.NoError(t, a.restore(""))
	a.Apply(command(10, 7, "b"))
	require.Equal(t, history{{From: 10, To: 10, Origin: 7}}, a.chronicle.history())
}

func TestHistoryOutlastsARestart(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		machines := []*journal{{}, {}} // they keep their state
		s.change = func(c *Config) {
			c.NewMachine = func(id GroupID, _ string) (Machine, error) { return machines[id], nil }
		}
		n := s.lone()
		require.NoError(t, n.Forget(1, s.propose(n, "in a snapshot").Index))
		s.stop(n)
		n = s.lone()
		s.propose(n, "in the log")
		want := n.group(1).comparer.history()
		require.Equal(t, history{{1, 4, 2, want[0].Origin}, {5, 7, 3, want[1].Origin}}, want)
		require.NotEqual(t, want[0].Origin, want[1].Origin)
		s.stop(n)
		n = s.open("n1")
		require.NoError(t, n.form(t.Context()))
		require.Equal(t, want, n.group(1).comparer.history())
	})
}

func TestReplicaComparesItselfWithTheVoters(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.noElections()
		n := s.open("n1")
		n.metrics.group(1).differing.Set(2) // by a replica that was here before
		g := failureless(n.openGroup(1, []raft.Server{{ID: "n1", Address: "n1"}, {ID: "n2", Address: "n2"}, {ID: "n3", Address: "n3"}, {ID: "n4", Address: "n4", Suffrage: raft.Nonvoter}}))
		n.groups[1] = g
		require.Zero(t, testutil.ToFloat64(g.metrics.differing))
		own, other := history{{1, 2, 1, 1}}, history{{1, 2, 1, 2}}
		g.apply.chronicle.replace(own)
		var asked, odd atomic.Int32 // odd is how many of the voters differ
		for i, name := range []string{"n4", "n2", "n3"} {
			s.scripted(name, methodHistory, func(id GroupID, payload []byte) ([]byte, error) {
				require.Equal(t, []any{GroupID(1), string(appendHistory(nil, own)) + "n1"}, []any{id, string(payload)})
				if asked.Add(1); i <= int(odd.Load()) {
					return appendHistory(nil, other), nil
				}
				return appendHistory(nil, own), nil
			})
		}
		require.Equal(t, appendHistory(nil, own), failureless(n.answer(t.Context(), methodHistory, 1, append(appendHistory(nil, other), "n9"...))))
		require.Error(t, failureOf(g.answerHistory([]byte{0})))
		require.Equal(t, []string{"n9"}, n.ownStatus()[0].Differs)

		n.begin(n.watchHistories)
		for _, step := range []struct{ odd, seconds, rounds int32 }{{0, 29, 29}, {0, 11, 1}, {1, 3, 3}} {
			odd.Store(step.odd)
			s.pass(time.Duration(step.seconds) * time.Second)
			require.Equal(t, 2*step.rounds, asked.Swap(0), step)
		}
		require.Equal(t, []any{[]string{"n2"}, 1, nil}, []any{g.comparer.others(), n.said("group=1 member=n2"), n.ended()})
		odd.Store(2)
		s.pass(time.Second)
		require.ErrorContains(t, n.ended(), n.cfg.DataDir+" is from another time than those of n2, n3, which agree with each other and are the majority of group 1")
	})
}
