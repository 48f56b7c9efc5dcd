package cluster

import (
	"context"
	"crypto/cipher"
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/hashicorp/raft"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/logtest"
)

// scraped returns the metrics that are read from the node at a scrape.
func (n *simNode) scraped() map[string]float64 {
	registry := prometheus.NewPedanticRegistry()
	registry.MustRegister(n.StateMetrics())
	return Gathered(registry)
}

// observed returns how many values a histogram has had, and their sum.
func observed(histogram prometheus.Collector) (count, sum float64) {
	registry := prometheus.NewRegistry()
	registry.MustRegister(histogram)
	h := failureless(registry.Gather())[0].GetMetric()[0].GetHistogram()
	return float64(h.GetSampleCount()), h.GetSampleSum()
}

func TestUnitsOfMetrics(t *testing.T) {
	registry := prometheus.NewRegistry()
	m := newMetrics(registry)
	g := m.group(12)
	for range 2 {
		m.logWrite(time.Second / 4)
		m.late(time.Second / 2)
		m.late(-time.Second)
		m.room(77, true)
		g.batch(3)
		g.snapshot(2 * time.Second)
	}
	g.elected()
	g.leader(true)
	g.differing.Set(5)
	require.Equal(t, map[string]float64{
		"log_write_seconds": 2, "tick_late_seconds": 4, "disk_free_bytes": 77, "storage_full": 1, "commands_total 12": 6, "log_entries_total 12": 2,
		"snapshot_seconds 12": 2, "elections_won_total 12": 1, "leads 12": 1, "replicas_differing 12": 5,
	}, Gathered(registry))
	histograms := map[string][]float64{} // the sum, and the first and last bound
	for _, f := range failureless(registry.Gather()) {
		if h := f.GetMetric()[0].GetHistogram(); h != nil {
			histograms[f.GetName()] = []float64{h.GetSampleSum(), h.GetBucket()[0].GetUpperBound(), h.GetBucket()[len(h.GetBucket())-1].GetUpperBound()}
		}
	}
	require.Equal(t, map[string][]float64{
		"cloudlicenses_log_write_seconds": {0.5, 0.00005, 1.6384}, "cloudlicenses_tick_late_seconds": {1, 0.001, 1.024}, "cloudlicenses_snapshot_seconds": {4, 0.001, 32.768},
	}, histograms)
}

func TestWhatALeaderTellsItsMachine(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		n := s.lone()
		g, j := n.group(1), n.journal(1)
		n.skew.Store(int64(300 * time.Millisecond))
		n.begin(n.pulse)
		s.pass(TickInterval)
		require.NoError(t, failureOf(n.ProposeAll(t.Context(), 1, make([][]byte, 3))))
		now := time.Now().UnixMilli() + 300
		require.Equal(t, []any{"n1", now, now, now}, []any{j.leader.Load(), j.admitAt.Load(), j.lookedAt.Load(), j.now().Stamp})
		require.Equal(t, []float64{4, 2, 1}, []float64{testutil.ToFloat64(g.metrics.commands), testutil.ToFloat64(g.metrics.entries), testutil.ToFloat64(g.metrics.elections)})

		s.pass(30 * time.Millisecond)
		g.resign()
		s.propose(n, "after a pause")
		require.Equal(t, now+100, j.now().Stamp, "it waits until the term is open again, and no longer")

		s.pass(0)
		n.fit.clock.off.Store(true)
		require.ErrorIs(t, failureOf(n.ProposeAll(t.Context(), 1, [][]byte{[]byte("stranger"), nil})), ErrNoLeader)
		j.broken = io.ErrUnexpectedEOF
		require.ErrorIs(t, failureOf(n.Query(t.Context(), 1, nil, ReadOptions{})), j.broken)
		require.ErrorIs(t, n.Forget(1, 1), j.broken)
		require.ErrorIs(t, n.Shutdown(t.Context()), j.broken)
		j.broken = nil
		require.ErrorIs(t, n.Forget(1, 1), raft.ErrRaftShutdown)
	})
}

// Other nodes may have the default timeout, and elect a successor that soon.
func TestStalenessOfALeaderWithALongTimeout(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.change = func(c *Config) { c.Tuning.ElectionTimeout = time.Second }
		n := s.lone()
		n.group(1).resign()
		require.NoError(t, n.group(1).openTerm(t.Context()))
		s.pass(time.Second)
		require.EqualValues(t, 800, failureless(n.Query(t.Context(), 1, nil, ReadOptions{})).StalenessMillis)
	})
}

func TestHalfOfTheVotersConfirmNoLeader(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.form(4)
		leader, others := s.leader(0)
		others[0].cutOff()
		require.NoError(t, leader.group(0).confirm())
		s.pass(0)
		require.NoError(t, leader.AskForVote(0, others[1].name, others[1].name, others[2].name))
		require.True(t, leader.Leads(0))
		require.ErrorIs(t, leader.group(0).confirm(), ErrNoLeader, "one is cut off, and one in a later term")
	})
}

func TestSnapshotInPlaceOfTheLastEntryEndsTheNode(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.noElections()
		n := s.open("n1")
		require.NoError(t, n.logs.Group(1).StoreLogs(logtest.Entries(1, 5, 1)))
		g := failureless(n.openGroup(1, nil))
		n.groups[1] = g
		require.NoError(t, errors.Join(g.snaps.installed(&raft.SnapshotMeta{Index: 5, Term: 1}), g.snaps.installed(&raft.SnapshotMeta{Index: 3, Term: 2}), n.ended()))
		logtest.RequireLog(t, g.log, 4, 5, 1)
		require.NoError(t, g.snaps.installed(&raft.SnapshotMeta{Index: 5, Term: 2}))
		require.ErrorContains(t, n.ended(), "group 1: a snapshot has taken the place of the log's last entry, 5")
		require.Equal(t, 1<<10, g.capped.TimeoutScale, "a snapshot is given time by the kilobyte")
	})
}

func TestWhatANodeSaysOfItsDisk(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		n := s.open("n1")
		for _, c := range []struct {
			free, shown        uint64
			little, full, back int
		}{{1000, 1000, 0, 0, 0}, {999, 999, 1, 0, 0}, {unknownRoom, 999, 1, 0, 0}, {249, 249, 1, 1, 0}, {5, 5, 1, 1, 0}, {1000, 1000, 1, 1, 1}, {2000, 2000, 1, 1, 1}} {
			n.free.Store(c.free)
			n.lookAtSpace()
			require.Equal(t, []int{c.little, c.full, c.back}, []int{n.said("has little room"), n.said("is nearly full"), n.said("has room again")}, c)
			require.Equal(t, []any{float64(c.shown), c.shown < 1000}, []any{testutil.ToFloat64(n.metrics.freeBytes), n.members["n1"].meta.Low}, c)
		}
		n.space.reserve = 0
		n.space.free.Store(0)
		n.space.low.Store(false)
		n.lookAtSpace()
		require.Zero(t, n.space.free.Load(), "it is not watched")
	})
}

func TestNodeServesWithoutAGroupInTrouble(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		n := s.open("n1")
		own := []string{"n1"}
		require.NoError(t, n.keepPlacement(&placement{Nodes: map[string]string{"n1": "n1"}, Groups: []placedGroup{{ID: 0, Nodes: own}, {ID: 1, Nodes: own}, {ID: 2, Nodes: []string{"n2"}}}}))
		n.begin(n.run)
		s.pass(20*time.Second - 1)
		require.False(t, n.isReady())
		s.pass(1)
		require.True(t, n.isReady())
	})
}

func TestNodeIsReadyOnceItHasCaughtUp(t *testing.T) {
	for catchesUp, ready := range map[bool]time.Duration{true: 2 * time.Second, false: 20 * time.Second} {
		simulate(t, func(t *testing.T, s *sim) {
			n, began := s.open("n1"), time.Now()
			s.open("n2")
			require.NoError(t, os.MkdirAll(n.cfg.DataDir+"/groups/1", 0o700)) // a replica that is to move away
			require.NoError(t, n.keepPlacement(&placement{Nodes: map[string]string{"n1": "n1"}, Groups: []placedGroup{{ID: 0, Nodes: []string{"n1"}}, {ID: 1, Nodes: []string{"n2"}}}}))
			n.begin(n.run)
			for s.pass(0); !n.isReady() && time.Since(began) < time.Minute; s.pass(time.Second) {
				if catchesUp && time.Since(began) == time.Second {
					n.group(1).apply.applied.Store(9)
				}
				n.hears("n2", 1, 9)
			}
			require.Equal(t, ready, time.Since(began))
		})
	}
}

func TestStartUsesItsSettings(t *testing.T) {
	server, client := certified(t)
	key, failed, tuned := logtest.LogKey(t, 1), make(chan error, 1), new(memberlist.Config)
	began := time.Now().UnixMilli()
	n, err := Start(Config{
		NodeID: "n1", DataDir: t.TempDir() + "/new", RaftAddr: "127.0.0.1:0", GossipAddr: "127.0.0.1:0", TLSServer: server, TLSClient: client, LogKey: key, MinFreeDisk: 7,
		Keys: Keys{JoinTokens: []string{"token"}}, Fatal: func(err error) { failed <- err }, Logger: slog.New(slog.DiscardHandler),
		Tuning: Tuning{SegmentBytes: testSegmentBytes, MaxClockOffset: time.Second, ClockPatience: time.Hour, LogWriteLimit: time.Minute, Gossip: func(c *memberlist.Config) { tuned = c }},
	})
	require.NoError(t, err)
	defer func() { require.NoError(t, n.Shutdown(context.Background())) }()
	free, reserve, _ := n.Space()
	require.Positive(t, free)
	require.Equal(t, []any{uint64(7), uint8(1)}, []any{reserve, n.ownMeta().Format})
	for i := range uint64(3) {
		require.NoError(t, n.logs.Group(9).StoreLog(&raft.Log{Index: i + 1, Term: 1, Type: raft.LogNoop, Data: make([]byte, testSegmentBytes)}))
	}
	require.GreaterOrEqual(t, n.logs.Segments(), 3)
	read := func(key cipher.AEAD) error {
		return ReadLog(n.cfg.DataDir, key, func(*LoggedEntry) error { return nil })
	}
	require.NoError(t, read(key))
	require.Error(t, read(nil), "the log is encrypted")
	require.Equal(t, []time.Duration{time.Second, time.Second, time.Hour}, []time.Duration{n.fit.clock.limit, n.clock.limit, n.clock.patience})
	require.GreaterOrEqual(t, n.born, began)
	require.LessOrEqual(t, n.born, time.Now().UnixMilli())
	require.Equal(t, os.ModeDir|0o700, failureless(os.Stat(n.cfg.DataDir)).Mode())

	conn, err := n.port.dial(n.RaftAddr(), connForward, 0, "", time.Minute)
	require.NoError(t, err)
	require.IsType(t, new(tls.Conn), conn.(*trackedConn).Conn)
	require.NotNil(t, n.port.tlsClient.ClientSessionCache)
	require.Equal(t, joinProofs([]string{"token"}), *n.port.proofs.Load())

	require.Equal(t, []time.Duration{time.Second, 500 * time.Millisecond, 300 * time.Millisecond, 15 * time.Second, 500 * time.Millisecond},
		[]time.Duration{tuned.DeadNodeReclaimTime, tuned.ProbeInterval, tuned.ProbeTimeout, tuned.PushPullInterval, tuned.GossipInterval})
	require.False(t, tuned.EnableCompression)
	for i, delegate := range []any{tuned.Delegate, tuned.Conflict, tuned.Merge, tuned.Events} {
		require.Same(t, (*gossipDelegate)(n), delegate, i)
	}
	require.NotNil(t, tuned.Logger)

	for want, change := range map[string]func(*Config){
		"data folder: ":               func(c *Config) { c.DataDir = n.cfg.DataDir + "/node.json" },
		"cluster port: ":              func(c *Config) { c.RaftAddr = n.RaftAddr() },
		"gossip on " + n.GossipAddr(): func(c *Config) { c.GossipAddr = n.GossipAddr() },
	} {
		second := n.cfg
		second.DataDir, second.Tuning.Gossip = t.TempDir(), nil
		change(&second)
		require.ErrorContains(t, failureOf(Start(second)), want)
	}

	n.stable.Fail(io.EOF)
	require.Equal(t, io.EOF, <-failed)
}

// Only a leader from another time tries that.
func TestNoLeaderReplacesWhatIsApplied(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.noElections()
		n := s.open("n1")
		n.groups[1] = failureless(n.openGroup(1, []raft.Server{{ID: "n1", Address: "n1"}, {ID: "n2", Address: "n2"}}))
		leader := raft.NewNetworkTransport(s.open("n2").port.stream(1, nil, onDisk), 1, time.Second, io.Discard)
		defer leader.Close()
		for term := uint64(2); term <= 3; term++ {
			entry, reply := command(2, term, "a"), new(raft.AppendEntriesResponse)
			entry.Term = term
			require.NoError(t, leader.AppendEntries("n1", "n1@n1", &raft.AppendEntriesRequest{
				RPCHeader: headerOf("n2"), Term: term, PrevLogEntry: 1, PrevLogTerm: 1, Entries: []*raft.Log{entry}, LeaderCommitIndex: 2,
			}, reply))
			require.Equal(t, term == 2, reply.Success)
			s.pass(0)
		}

		require.Equal(t, "n2", n.LeaderOf(1))
		delete(n.members, "n2")
		require.ErrorIs(t, failureOf(n.Propose(t.Context(), 1, nil)), ErrNoLeader, "gossip has not told its address")

		near, far := net.Pipe()
		go func() {
			_, _ = near.Write(appendFrame(nil, []byte("\x00\x00\x00\x00\x00\x00\x00\x01\x03\x00\x00\x00\x01\x00\x00\x00\x00"+"\x00\x00\x00\x00\x00\x00\x00\x00\x09")))
			_ = near.Close()
		}()
		began := time.Now()
		n.serveForward(far, began)
		require.Zero(t, time.Since(began), "a read does not wait for its index once its caller is gone")
	})
}

// The node is this test binary, started again.
func TestFailureEndsTheProcessByDefault(t *testing.T) {
	if os.Getenv("CLUSTER_TEST_FAIL") != "" {
		(&Node{log: slog.Default()}).fail(io.EOF)
		return
	}
	node := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	node.Env = append(os.Environ(), "CLUSTER_TEST_FAIL=1")
	out, err := node.CombinedOutput()
	require.EqualError(t, err, "exit status 1")
	require.Contains(t, string(out), "ERROR node can't go on err=EOF")
}

func TestNodeSaysWhichGroupItLoads(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.change = func(c *Config) {
			c.NewMachine = func(id GroupID, _ string) (Machine, error) {
				time.Sleep(time.Duration(id) * time.Second)
				return new(journal), nil
			}
		}
		s.expect = 1
		n := s.start("n1")
		s.until("it loads group 1", func() bool { id, loading := n.Loading(); return loading && id == 1 })
		s.until("it is ready", n.isReady)
		_, loading := n.Loading()
		require.False(t, loading)
	})
}
