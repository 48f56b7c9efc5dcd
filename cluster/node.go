package cluster

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/memberlist"
	"github.com/hashicorp/raft"
	"golang.org/x/sync/singleflight"

	"github.com/cloudlicenses/cloudlicenses/cluster/raftlog"
	"github.com/cloudlicenses/cloudlicenses/internal/socket"
)

// Tuning holds limits and hooks that tests override. Zero values mean the defaults.
type Tuning struct {
	ElectionTimeout time.Duration
	SnapshotBytes   int64
	SegmentBytes    int64
	SnapshotEntries int64
	MaxClockOffset  time.Duration
	// ClockPatience is how long a jump of the wall clock is distrusted; negative: not at all.
	ClockPatience time.Duration
	// LogWriteLimit is how long a node goes on with a stuck disk while others lead its groups.
	LogWriteLimit time.Duration
	// LeaderRest is how long all leaders must have been in office before one of them hands a group over only
	// to spread the work.
	LeaderRest time.Duration
	// LogPeriod is how often a node removes the entries that it had the time before, however few they are.
	LogPeriod time.Duration
	// FS is the log's file system; nil: the operating system's.
	FS vfs.FS
	// Gossip adjusts memberlist's settings; nil: unchanged.
	Gossip func(*memberlist.Config)
	// Dial connects to another node's port; nil: plain TCP.
	Dial func(addr string, timeout time.Duration) (net.Conn, error)
}

func (t *Tuning) defaults() {
	if t.ElectionTimeout == 0 {
		t.ElectionTimeout = ElectionTimeout
	}
	if t.SegmentBytes == 0 {
		t.SegmentBytes = raftlog.SegmentBytes
	}
	if t.SnapshotBytes == 0 {
		t.SnapshotBytes = raftlog.SnapshotBytes
	}
	if t.SnapshotEntries == 0 {
		t.SnapshotEntries = snapshotEntries
	}
	if t.MaxClockOffset == 0 {
		t.MaxClockOffset = 500 * time.Millisecond
	}
	if t.ClockPatience == 0 {
		t.ClockPatience = clockPatience
	}
	if t.LogWriteLimit == 0 {
		t.LogWriteLimit = stuckLimit
	}
	if t.LeaderRest == 0 {
		t.LeaderRest = time.Minute
	}
	if t.LogPeriod == 0 {
		t.LogPeriod = logPeriod
	}
	if t.FS == nil {
		t.FS = vfs.Default
	}
	if t.Dial == nil {
		t.Dial = func(addr string, timeout time.Duration) (net.Conn, error) {
			conn, err := net.DialTimeout("tcp", addr, timeout)
			return socket.Direct(conn), err
		}
	}
}

// Node is one member of the cluster, with its replicas.
type Node struct {
	cfg        Config
	log        *slog.Logger
	raftLogger hclog.Logger
	born       int64 // this process's start, Unix milliseconds
	logs       *raftlog.Store
	stable     *raftlog.StableStore
	port       *port
	gossip     *memberlist.Memberlist
	keyring    *memberlist.Keyring // nil: gossip is plain
	rekeying   sync.Mutex          // one UseKeys at a time
	telling    sync.Mutex          // one update of this node's metadata at a time
	gossipAddr string
	crowded    atomic.Bool // as it tells the others
	clock      *clock
	fit        *Fitness
	starved    starvation
	space      Disk
	damage     Damage
	past       past
	answerer   atomic.Pointer[Answerer] // nil: nobody answers
	metrics    *metrics
	directory  atomic.Pointer[group] // nil until it is open

	ctx         context.Context // ends when the node shuts down
	cancel      context.CancelFunc
	background  sync.WaitGroup
	ready       chan struct{}
	ticked      atomic.Int64 // when the pulse last ran, nanoseconds since born
	began       time.Time
	opened      atomic.Bool // the groups that it had at its start
	ending      atomic.Bool
	lastOut     atomic.Bool // see SkipHandover
	joined      atomic.Bool // its first round of joins is over
	rejoined    sync.Map    // has the groups as its keys whose leaders have made this empty folder a learner
	loading     sync.Map    // has the groups as its keys that are being opened
	lastLeaders lastLeaders // only used by run
	meetings    meetings
	failOnce    sync.Once
	changing    sync.Mutex // held while a replica is opened or dropped after the start
	// heardFormat is the cluster's format by gossip, for the time in which the directory's replica is damaged or being rebuilt.
	heardFormat atomic.Uint32
	checking    singleflight.Group // lets health checks share their questions to other nodes

	mu            sync.Mutex
	identity      identity
	placed        *placement
	promised      string // the formation this node has promised to join
	promisedUntil time.Time
	members       map[string]*member
	groups        map[GroupID]*group
	leaders       map[GroupID]heardLeader
	refused       *membershipError
}

// heardLeader is what a leader has announced about itself.
type heardLeader struct {
	node string
	term uint64
	at   time.Time // of the latest announcement
	// succeeded is closed when another node is known to lead, so that calls to this
	// one, which may be stopped or cut off, stop waiting.
	succeeded chan struct{}
}

// Start opens the data folder, starts joining the cluster and returns immediately; Ready tells
// when the node serves.
func Start(cfg Config) (*Node, error) {
	cfg.Tuning.defaults()
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	cfg.Format = max(cfg.Format, 1)
	if cfg.Logger == nil {
		cfg.Logger = slog.Default()
	}
	n := newNode(cfg)
	if err := n.open(); err != nil {
		n.cancel()
		return nil, errors.Join(err, n.closeStores())
	}
	n.lookAtSpace()
	n.background.Add(7)
	go n.ageLogs()
	go n.watchSpace()
	go n.pulse()
	go n.keepJoining()
	go n.fit.watch()
	go n.watchHistories()
	go n.run()
	return n, nil
}

// newNode returns a node that has opened nothing yet.
func newNode(cfg Config) *Node {
	n := &Node{
		cfg: cfg, log: cfg.Logger.With("node", cfg.NodeID), born: time.Now().UnixMilli(), began: time.Now(),
		ready: make(chan struct{}), members: map[string]*member{}, groups: map[GroupID]*group{},
		leaders: map[GroupID]heardLeader{}, metrics: newMetrics(cfg.Metrics),
		clock: newClock(cfg.Now, cfg.Tuning.MaxClockOffset, cfg.Tuning.ClockPatience),
	}
	n.space, n.damage = Disk{cfg: &n.cfg, log: n.log, reserve: cfg.MinFreeDisk}, Damage{cfg: &n.cfg, log: n.log}
	n.fit = newFitness(n)
	n.meetings.node, n.meetings.strangers, n.meetings.older = n, map[string]*stranger{}, map[string]meta{}
	n.ctx, n.cancel = context.WithCancel(context.Background())
	n.raftLogger = newRaftLogger(n.log)
	return n
}

// open opens storage, the port and gossip, in that order.
func (n *Node) open() error {
	dir := n.cfg.DataDir
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return fmt.Errorf("data folder: %w", err)
	}
	var err error
	// The stable store's lock guards the whole folder.
	if n.stable, err = raftlog.OpenStable(filepath.Join(dir, "stable.db"), n.log); err != nil {
		return err
	}
	n.stable.Fail = n.fail
	n.space.removeLeftovers()
	if err := n.loadIdentity(); err != nil {
		return err
	}
	if err := n.loadPlacement(); err != nil {
		return err
	}
	logs, err := raftlog.Open(filepath.Join(dir, "log"), n.cfg.Tuning.FS, n.cfg.Tuning.SegmentBytes, n.fail)
	if errors.Is(err, os.ErrPermission) {
		return err
	} else if err != nil {
		return fmt.Errorf("%w; %s", err, raftlog.Advice(dir))
	}
	logs.Latency = func(took time.Duration) {
		n.metrics.logWrite(took)
		n.fit.disk.wrote(took)
	}
	logs.Encrypt(n.cfg.LogKey)
	logs.Run()
	n.logs = logs
	if err := n.openPort(); err != nil {
		return err
	}
	longest := n.ownMeta()
	longest.Formed, longest.Low, longest.Ready, longest.Drained = true, true, true, true
	longest.Used, longest.Hold, longest.Incarnation = n.cfg.Format, n.cfg.Format, 9999
	b, err := json.Marshal(longest)
	if err != nil {
		return err
	}
	if size := len(b); size > maxMetaBytes {
		return fmt.Errorf("addresses, region, zone and version take %d bytes together, %d at most: choose shorter ones", size, maxMetaBytes)
	}
	return n.startGossip()
}

func (n *Node) openPort() error {
	listener, err := net.Listen("tcp", n.cfg.RaftAddr)
	if err != nil {
		return fmt.Errorf("cluster port: %w", err)
	}
	n.port = &port{
		node: n.cfg.NodeID, listener: listener, tlsServer: n.cfg.TLSServer, tlsClient: clientTLS(n.cfg.TLSClient),
		clusterID: n.ClusterID, logger: n.log, forward: n.serveForward, connect: n.cfg.Tuning.Dial,
		patience: 2 * n.cfg.Tuning.ElectionTimeout, starved: &n.starved, groups: map[GroupID]*raftStream{}, conns: map[net.Conn]*tls.Conn{},
	}
	proofs := joinProofs(n.cfg.Keys.JoinTokens)
	n.port.proofs.Store(&proofs)
	n.port.wg.Add(1)
	go n.port.serve()
	return nil
}

// clientTLS enables TLS session resumption for connections to peers.
func clientTLS(cfg *tls.Config) *tls.Config {
	if cfg == nil || cfg.ClientSessionCache != nil {
		return cfg
	}
	cfg = cfg.Clone()
	cfg.ClientSessionCache = tls.NewLRUClientSessionCache(64)
	return cfg
}

// run forms or joins the cluster, waits until the node can serve, and then promotes learners
// that have caught up.
func (n *Node) run() {
	defer n.background.Done()
	if n.space.await(n.ctx, 0, WorkStart, func() uint64 { return n.space.lacking(n.space.floor()) }) != nil {
		return
	}
	if err := n.form(n.ctx); err != nil {
		if n.ctx.Err() == nil {
			n.fail(err)
		}
		return
	}
	n.opened.Store(true)
	n.background.Add(1)
	go n.patrol()
	ticker := time.NewTicker(50 * time.Millisecond)
	defer ticker.Stop()
	patience := time.Now().Add(catchUpPatience)
	for !n.reaches(time.Now().Before(patience)) || (!n.caughtUp() && time.Now().Before(patience)) {
		select {
		case <-n.ctx.Done():
			return
		case <-ticker.C:
		}
	}
	n.meetings.noteEmptiness()
	used := n.Format()
	close(n.ready)
	n.tellMetaWithin(time.Nanosecond) // whoever has waited for Ready is about to tell the cluster's id
	n.log.Info("ready")
	ticker.Reset(time.Second)
	for {
		select {
		case <-n.ctx.Done():
			return
		case <-ticker.C:
			if n.tend(n.ctx) {
				ticker.Reset(TickInterval)
			} else {
				ticker.Reset(time.Second)
			}
			if now := n.Format(); n.meetings.noteEmptiness() || now != used {
				used = now
				n.tellMeta()
			}
		}
	}
}

// reaches reports whether this node knows a leader for the directory and for every license
// group, or, if every is false, for at least one of them: a group in trouble must not keep
// this node from serving the others.
func (n *Node) reaches(every bool) bool {
	n.mu.Lock()
	groups := n.placed.Groups
	n.mu.Unlock()
	led := 0
	for _, g := range groups {
		if n.LeaderOf(g.ID) != "" {
			led++
		} else if g.ID == 0 || every {
			return false
		}
	}
	return led > 1 || led == len(groups)
}

// caughtUp reports whether each replica here is known to have held everything committed at
// some moment since the start. After a long absence, Raft's leader may take a while to contact
// it again.
func (n *Node) caughtUp() bool {
	for _, g := range n.localGroups() {
		if g.halted() == nil && !g.isLeader() && g.fresh.stalenessMillis(time.Now(), g.apply.applied.Load()) < 0 {
			return false
		}
	}
	return true
}

// Ready is closed once this node knows a leader for every group or, after some time, for the
// directory and at least one license group.
func (n *Node) Ready() <-chan struct{} { return n.ready }

func (n *Node) isReady() bool {
	select {
	case <-n.ready:
		return true
	default:
		return false
	}
}

// LeaderOf returns the node that leads a group and may answer as its leader, as far as this
// node knows; empty: none known.
func (n *Node) LeaderOf(id GroupID) string {
	if g := n.group(id); g != nil && g.halted() == nil && !n.fit.disk.stuck() {
		if g.isLeader() {
			return n.cfg.NodeID
		}
		// Raft does not notice a silent leader while it installs a snapshot.
		if _, leader := g.raft.LeaderWithID(); leader != raft.ServerID(n.cfg.NodeID) && leader != "" &&
			time.Since(g.raft.LastContact()) < leaderStretch*g.timeout() {
			return string(leader)
		}
		if !g.arriving.Load() && g.stays() {
			return ""
		}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	heard := n.leaders[id]
	if m := n.members[heard.node]; m == nil || m.gone || time.Since(heard.at) > leaderSilence {
		return "" // it may live, but has lost its followers
	}
	return heard.node
}

func (n *Node) group(id GroupID) *group {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.groups[id]
}

// Leads reports whether this node is the group's leader and has applied everything that its
// predecessors acknowledged.
func (n *Node) Leads(id GroupID) bool {
	g := n.group(id)
	return g != nil && g.isLeader()
}

// ServerAddr implements raft.ServerAddressProvider. A node's address is the one gossip
// currently reports, or, until gossip reports one, its address when the cluster was formed. An unknown
// one is empty, and no error: Raft would then call the address in its configuration, whoever has that now.
func (n *Node) ServerAddr(id raft.ServerID) (raft.ServerAddress, error) {
	node := string(id)
	if node == n.cfg.NodeID {
		return nodeAddress(node, n.RaftAddr()), nil // a candidate sends one vote to itself
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if m := n.members[node]; m != nil {
		return nodeAddress(node, m.meta.Raft), nil
	}
	if _, old := n.meetings.older[node]; old || n.placed == nil {
		return nodeAddress(node, ""), nil
	}
	return nodeAddress(node, n.placed.Nodes[node]), nil
}

// RaftAddr returns where other nodes reach the cluster port.
func (n *Node) RaftAddr() string { return cmp.Or(n.cfg.AdvertiseRaft, n.port.listener.Addr().String()) }

// GossipAddr returns where other nodes reach this one by gossip.
func (n *Node) GossipAddr() string { return n.gossipAddr }

// setPlaced puts a placement into use. The caller holds n.mu or is the only goroutine.
func (n *Node) setPlaced(p *placement) {
	n.placed = p
	_, founder := p.Nodes[n.cfg.NodeID]
	n.fit.clock.alone.Store(founder && len(p.Nodes) == 1)
}

// fail ends the node: its data can no longer be trusted or persisted.
func (n *Node) fail(err error) {
	n.failOnce.Do(func() {
		if n.cfg.Fatal != nil {
			go n.cfg.Fatal(err)
			return
		}
		n.log.Error("node can't go on", "err", err)
		os.Exit(1)
	})
}

// Shutdown hands over leadership, answers requests in flight and closes the node.
func (n *Node) Shutdown(ctx context.Context) error {
	if n.ending.Swap(true) {
		return nil
	}
	if !n.lastOut.Load() {
		n.leaveOffice(ctx)
	}
	n.sayGoodbye(ctx)
	if err := n.gossip.Leave(leaveTimeout); err != nil {
		n.log.Debug("leave", "err", err)
	}
	n.cancel()
	n.background.Wait()
	n.changing.Lock()
	defer n.changing.Unlock()
	groups := n.localGroups()
	errs := make([]error, len(groups))
	var closing sync.WaitGroup
	for i, g := range groups {
		closing.Go(func() { errs[i] = g.close() })
	}
	closing.Wait()
	n.mu.Lock()
	for _, m := range n.members {
		if m.peer != nil {
			m.peer.close()
		}
	}
	n.mu.Unlock()
	return errors.Join(errors.Join(errs...), n.closeStores())
}

// sayGoodbye tells the others that this node is leaving on purpose; from gossip alone they
// would consider it dead.
func (n *Node) sayGoodbye(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, leaveTimeout)
	defer cancel()
	var wg sync.WaitGroup
	for _, p := range n.alivePeers() {
		wg.Go(func() {
			if _, err := p.call(ctx, methodGoodbye, 0, []byte(n.cfg.NodeID)); err != nil {
				n.log.Debug("say goodbye", "err", err)
			}
		})
	}
	wg.Wait()
}

func (n *Node) closeStores() error {
	var errs []error
	if n.gossip != nil {
		errs = append(errs, n.gossip.Shutdown())
	}
	if n.port != nil {
		n.port.close()
	}
	if n.logs != nil {
		errs = append(errs, n.logs.Close())
	}
	if n.stable != nil {
		errs = append(errs, n.stable.Close())
	}
	return errors.Join(errs...)
}
