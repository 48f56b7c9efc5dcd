package cluster

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"math"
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
	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster/raftlog"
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

	skew         atomic.Int64 // of its wall clock
	free         atomic.Uint64
	cut          atomic.Bool
	noForwarding atomic.Bool // its new forwarding connections lose everything
	mute         atomic.Bool // its answers are lost
	fatal        atomic.Pointer[error]
	diary        diary
}

// diary keeps what a node logs.
type diary struct {
	mu   sync.Mutex
	text strings.Builder
}

func (d *diary) Write(line []byte) (int, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.text.Write(line)
}

// said returns how often the node has logged a text.
func (n *simNode) said(text string) int {
	synctest.Wait()
	n.diary.mu.Lock()
	defer n.diary.mu.Unlock()
	return strings.Count(n.diary.text.String(), text)
}

// simProcessors is GOMAXPROCS for a sim; 0 leaves it unchanged.
var simProcessors int

// simulate runs a test with a sim. The test must not be parallel: callPool keeps channels, which can't pass
// between a bubble and other tests, and two collections empty it.
func simulate(t *testing.T, test func(t *testing.T, s *sim)) {
	t.Helper()
	empty := func() { runtime.GC(); runtime.GC() }
	empty()
	defer empty()
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(simProcessors))
	synctest.Test(t, func(t *testing.T) {
		s := &sim{t: t, dir: t.TempDir(), nodes: map[string]*simNode{}, logs: map[string]vfs.FS{}, heard: map[string]memberlist.Node{}}
		t.Cleanup(func() {
			for _, n := range s.all() {
				n.SkipHandover() // Raft never answers one that is still queued when it shuts down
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
	n := newNode(cfg)
	n.log, sn.Node = cfg.Logger, n
	require.NoError(s.t, os.MkdirAll(cfg.DataDir, 0o700))
	var err error
	n.stable, err = raftlog.OpenStableWith(raftboltdb.Options{Path: filepath.Join(cfg.DataDir, "stable.db"), NoSync: true}, n.log)
	require.NoError(s.t, errors.Join(err, n.loadIdentity(), n.loadPlacement()))
	n.logs, err = openLogStore("log", s.logs[name], 64<<10, n.fail)
	require.NoError(s.t, err)
	n.port = &port{
		node: cfg.NodeID, listener: simListener{sn}, clusterID: n.ClusterID, logger: n.log, forward: n.serveForward, starved: &n.starved,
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
		BootstrapExpect: s.expect, Groups: 1, Replicas: 3, Format: 2, MinFreeDisk: 1000, Logger: slog.New(slog.NewTextHandler(&n.diary, nil)),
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
	n.begin(n.watchSpace, n.pulse, n.fit.watch, n.watchHistories, n.run)
	return n
}

// begin starts some of a node's background work.
func (n *simNode) begin(works ...func()) {
	for _, work := range works {
		n.background.Add(1)
		go work()
	}
}

// script answers a request that a node has sent to another.
type script func(m method, group GroupID, payload []byte) ([]byte, error)

// serve answers the requests of a connection, one after the other.
func (answer script) serve(conn net.Conn, _ time.Time) {
	defer conn.Close()
	for {
		var head [21]byte
		if _, err := io.ReadFull(conn, head[:]); err != nil {
			return
		}
		payload := make([]byte, binary.BigEndian.Uint32(head[:])-17)
		if _, err := io.ReadFull(conn, payload); err != nil {
			return
		}
		reply, err := answer(method(head[12]), GroupID(binary.BigEndian.Uint32(head[13:])), payload)
		if err != nil {
			reply = []byte(err.Error())
		}
		if _, err := conn.Write(appendFrame(nil, append(append(head[4:12:12], statusOf(err)), reply...))); err != nil {
			return
		}
	}
}

// scripted opens a node that knows one method only.
func (s *sim) scripted(name string, known method, answer func(group GroupID, payload []byte) ([]byte, error)) *simNode {
	n := s.open(name)
	n.port.forward = script(func(m method, group GroupID, payload []byte) ([]byte, error) {
		if m != known {
			return nil, errUnknownMethod
		}
		return answer(group, payload)
	}).serve
	return n
}

// noElections makes the replicas of nodes that are opened from now on wait for a leader for good.
func (s *sim) noElections() { s.change = func(c *Config) { c.Tuning.ElectionTimeout = time.Hour } }

// hears tells a node that another leads a group, and how far it has come.
func (n *simNode) hears(leader string, id GroupID, index uint64) {
	n.heard(encodeAnnouncement(leader, []announced{{id, 1, index, time.Now()}}, time.Now()), 0)
}

// servers returns the nodes in a replica's configuration, sorted. Learners have a question mark.
func (n *simNode) servers(id GroupID) string {
	var names []string
	for _, s := range n.group(id).raft.GetConfiguration().Configuration().Servers {
		names = append(names, string(s.ID)+map[raft.ServerSuffrage]string{raft.Nonvoter: "?"}[s.Suffrage])
	}
	slices.Sort(names)
	return strings.Join(names, " ")
}

// lone opens a node that leads the directory and group 1 by itself, and does no background work.
func (s *sim) lone() *simNode {
	n := s.open("n1")
	require.NoError(s.t, errors.Join(n.keepPlacement(place("f", map[string]string{"n1": "n1"}, 1, 1)), n.form(s.t.Context())))
	s.until("it leads", func() bool { return n.Leads(0) && n.Leads(1) })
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
		case to.accepted <- muted{far, &to.mute}:
			return noForwarding{near, &from.noForwarding}, nil
		case <-to.closed:
		}
	}
	return nil, &net.OpError{Op: "dial", Err: errors.New("no route")}
}

// muted is a connection that loses what is written while on is set.
type muted struct {
	net.Conn
	on *atomic.Bool
}

func (c muted) Write(b []byte) (int, error) {
	if c.on.Load() {
		return len(b), nil
	}
	return c.Conn.Write(b)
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

// unknownRoom is what is free on a disk that does not tell.
const unknownRoom = math.MaxUint64

type simDisk struct {
	vfs.FS
	node *simNode
}

func (d simDisk) GetDiskUsage(string) (vfs.DiskUsage, error) {
	if d.node.free.Load() == unknownRoom {
		return vfs.DiskUsage{}, errors.ErrUnsupported
	}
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
