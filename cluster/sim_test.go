package cluster

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/memberlist"
	"github.com/stretchr/testify/require"
)

// sim is a cluster of real nodes that are connected by pipes, and hear each other's gossip at once. Its clock
// moves only while all of them wait, so no timeout depends on how busy the machine is.
type sim struct {
	t      *testing.T
	dir    string
	expect int           // the BootstrapExpect of nodes that are opened from now on
	change func(*Config) // of their settings; may be nil
	apart  bool          // they don't hear each other's gossip

	mu    sync.Mutex
	nodes map[string]*simNode // by name, which is also the address
	logs  map[string]vfs.FS   // outlast their nodes
	heard map[string]memberlist.Node
}

type simNode struct {
	*Node
	name     string
	accepted chan net.Conn
	closed   chan struct{}

	skew  atomic.Int64 // of its wall clock
	free  atomic.Uint64
	cut   atomic.Bool
	fatal atomic.Pointer[error]
}

// simulate runs a test with a sim. The test must not be parallel: callPool keeps channels, which can't pass
// between a bubble and other tests, and two collections empty it.
func simulate(t *testing.T, test func(t *testing.T, s *sim)) {
	t.Helper()
	empty := func() { runtime.GC(); runtime.GC() }
	empty()
	defer empty()
	synctest.Test(t, func(t *testing.T) {
		s := &sim{t: t, dir: t.TempDir(), nodes: map[string]*simNode{}, logs: map[string]vfs.FS{}, heard: map[string]memberlist.Node{}}
		t.Cleanup(func() {
			for _, n := range s.all() {
				s.stop(n)
			}
			time.Sleep(time.Minute) // for calls that nobody waits for
		})
		test(t, s)
	})
}

func (s *sim) all() []*simNode {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.SortedFunc(maps.Values(s.nodes), func(a, b *simNode) int { return cmp.Compare(a.name, b.name) })
}

// open returns a node that answers others, and does nothing by itself. It is what Start makes, without sockets.
func (s *sim) open(name string) *simNode {
	s.t.Helper()
	sn := &simNode{name: name, accepted: make(chan net.Conn), closed: make(chan struct{})}
	sn.free.Store(1 << 30)
	if s.logs[name] == nil {
		s.logs[name] = vfs.NewMem()
	}
	cfg := s.config(sn)
	n := &Node{
		cfg: cfg, log: cfg.Logger, raftLogger: newRaftLogger(cfg.Logger), born: time.Now().UnixMilli(), began: time.Now(), ready: make(chan struct{}),
		members: map[string]*member{}, groups: map[GroupID]*group{}, leaders: map[GroupID]heardLeader{}, metrics: newMetrics(nil),
		clock: newClock(cfg.Now, cfg.Tuning.MaxClockOffset, cfg.Tuning.ClockPatience), guard: clockGuard{limit: cfg.Tuning.MaxClockOffset}, space: space{reserve: cfg.MinFreeDisk},
	}
	sn.Node = n
	n.ctx, n.cancel = context.WithCancel(context.Background())
	require.NoError(s.t, os.MkdirAll(cfg.DataDir, 0o700))
	var err error
	n.stable, err = openStableStore(filepath.Join(cfg.DataDir, "stable.db"), n.log)
	require.NoError(s.t, errors.Join(err, n.loadIdentity(), n.loadPlacement()))
	n.stable.db.NoSync = true
	n.logs, err = openLogStore("log", s.logs[name], 64<<10, time.Hour, n.fail)
	require.NoError(s.t, err)
	n.port = &port{
		node: cfg.NodeID, listener: simListener{sn}, clusterID: n.ClusterID, format: n.Format, logger: n.log, forward: n.serveForward,
		connect: func(addr string, _ time.Duration) (net.Conn, error) { return s.dial(sn, addr) },
		groups:  map[GroupID]*raftStream{}, conns: map[net.Conn]*tls.Conn{},
	}
	proofs := joinProofs(cfg.Keys.JoinTokens)
	n.port.proofs.Store(&proofs)
	n.port.wg.Add(1)
	go n.port.serve()

	s.mu.Lock()
	s.nodes[name] = sn
	others := maps.Clone(s.heard)
	s.mu.Unlock()
	require.NoError(s.t, n.startGossip())
	for other, m := range others {
		if other != cfg.NodeID && !s.apart {
			n.noteMember(&m, "joined")
		}
	}
	return sn
}

func (s *sim) config(n *simNode) Config {
	cfg := Config{
		NodeID: n.name, DataDir: filepath.Join(s.dir, n.name), GossipAddr: "127.0.0.1:1", HTTPURL: "http://" + n.name,
		BootstrapExpect: s.expect, Groups: 1, Replicas: 3, Format: 2, MinFreeDisk: 1000, Logger: slog.New(slog.DiscardHandler),
		NewMachine: func(GroupID, string) (Machine, error) { return new(journal), nil },
		Now:        func() time.Time { return time.Now().Add(time.Duration(n.skew.Load())) },
		Fatal:      func(err error) { n.fatal.Store(&err) },
	}
	cfg.Tuning.FS = simDisk{node: n}
	cfg.Tuning.Gossip = func(c *memberlist.Config) {
		c.Transport, c.Events = new(memberlist.MockNetwork).NewTransport(n.name), simGossip{s, n, s.apart}
		c.ProbeInterval, c.PushPullInterval, c.GossipInterval = 0, 0, 0
	}
	if s.change != nil {
		s.change(&cfg)
	}
	cfg.Tuning.defaults()
	return cfg
}

// start opens a node and lets it run.
func (s *sim) start(name string) *simNode {
	s.t.Helper()
	n := s.open(name)
	n.lookAtSpace()
	for _, work := range []func(){n.watchSpace, n.pulse, n.watchClocks, n.watchHistories, n.run} {
		n.background.Add(1)
		go work()
	}
	return n
}

// form starts n1, n2, … and returns them once they are a cluster at rest.
func (s *sim) form(size int) []*simNode {
	s.t.Helper()
	s.expect = size
	for i := range size {
		s.start(fmt.Sprint("n", i+1))
	}
	s.expect = 0
	for _, n := range s.all() {
		s.until(n.name+" is ready", n.isReady)
	}
	s.pass(time.Second)
	return s.all()
}

func (s *sim) stop(n *simNode) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	require.NoError(s.t, n.Shutdown(ctx))
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.nodes, n.name)
}

func (s *sim) pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func (s *sim) until(what string, holds func() bool) {
	s.t.Helper()
	for range 1000 {
		if synctest.Wait(); holds() {
			return
		}
		time.Sleep(20 * time.Millisecond)
	}
	s.t.Fatalf("waited in vain until %s", what)
}

// leader waits for a group's leader, and returns it with the other nodes that have a replica.
func (s *sim) leader(id GroupID) (leader *simNode, others []*simNode) {
	s.t.Helper()
	s.until("the group has a leader", func() bool {
		leader, others = nil, nil
		for _, n := range s.all() {
			if n.Leads(id) && !n.cut.Load() {
				leader = n
			} else if n.Holds(id) {
				others = append(others, n)
			}
		}
		return leader != nil
	})
	return leader, others
}

// propose commits a command in group 1.
func (s *sim) propose(at *simNode, command string) Reply {
	s.t.Helper()
	reply, err := at.Propose(s.t.Context(), 1, []byte(command))
	require.NoError(s.t, err)
	return reply
}

// cutOff breaks a node's connections, and lets it have no new ones.
func (n *simNode) cutOff() {
	n.cut.Store(true)
	n.port.mu.Lock()
	defer n.port.mu.Unlock()
	for conn := range n.port.conns {
		_ = conn.Close()
	}
}

// ended returns why the node can't go on; nil: it can.
func (n *simNode) ended() error {
	synctest.Wait()
	if err := n.fatal.Load(); err != nil {
		return *err
	}
	return nil
}

func (n *simNode) journal(id GroupID) *journal { return n.group(id).machine.(*journal) }

func (n *simNode) term(id GroupID) uint64 { return n.group(id).raft.CurrentTerm() }

func (s *sim) dial(from *simNode, addr string) (net.Conn, error) {
	s.mu.Lock()
	to := s.nodes[addr]
	s.mu.Unlock()
	if to != nil && !to.cut.Load() && !from.cut.Load() {
		near, far := net.Pipe()
		select {
		case to.accepted <- far:
			return near, nil
		case <-to.closed:
		}
	}
	return nil, &net.OpError{Op: "dial", Err: errors.New("no route")}
}

type simListener struct{ node *simNode }

func (l simListener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.node.accepted:
		return conn, nil
	case <-l.node.closed:
		return nil, net.ErrClosed
	}
}

func (l simListener) Close() error   { close(l.node.closed); return nil }
func (l simListener) Addr() net.Addr { return &net.UnixAddr{Name: l.node.name} }

type simDisk struct {
	vfs.FS
	node *simNode
}

func (d simDisk) GetDiskUsage(string) (vfs.DiskUsage, error) {
	return vfs.DiskUsage{AvailBytes: d.node.free.Load()}, nil
}

// simGossip tells all nodes what one says about itself.
type simGossip struct {
	sim   *sim
	from  *simNode
	apart bool
}

func (g simGossip) NotifyJoin(m *memberlist.Node)   { g.tell(*m, "joined") }
func (g simGossip) NotifyUpdate(m *memberlist.Node) { g.tell(*m, "") }
func (g simGossip) NotifyLeave(m *memberlist.Node)  { g.tell(*m, "left") }

func (g simGossip) tell(m memberlist.Node, what string) {
	if g.apart {
		g.from.noteMember(&m, what)
		return
	}
	g.sim.mu.Lock()
	defer g.sim.mu.Unlock()
	if g.sim.heard[m.Name] = m; what == "left" {
		delete(g.sim.heard, m.Name)
	}
	for _, n := range g.sim.nodes {
		n.noteMember(&m, what)
	}
}

// journal is a machine that lists its commands. Each is its own result, and "stranger" is refused.
type journal struct {
	mu    sync.Mutex
	state journalState
	due   string // proposed until it is applied
	asked func() // called by each query; may be nil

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
	return e.Commands, nil
}

func (j *journal) now() journalState {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.state
}

func (j *journal) AppliedIndex() uint64             { return j.now().Applied }
func (j *journal) AllowedWhenDiskLow(c []byte) bool { return string(c) == "small" }
func (j *journal) Lead(string) []byte               { return []byte("lead") }
func (j *journal) Snapshot() (Snapshot, error)      { return j.now(), nil }
func (j *journal) Close() error                     { return nil }
func (j *journal) Purge() error                     { j.purges.Add(1); return nil }

func (j *journal) Format() uint8 {
	if slices.Contains(j.now().Commands, "format 2") {
		return 2
	}
	return 1
}

func (j *journal) Admit(_ int64, c []byte) []byte {
	if string(c) == "stranger" {
		return []byte("refused")
	}
	return nil
}

func (j *journal) Due(int64) []byte {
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
	return append(slices.Clone(q), strings.Join(j.now().Commands, " ")...), nil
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
