package cluster

import (
	"context"
	"encoding/binary"
	"fmt"
	"math/bits"
	"sync"
	"sync/atomic"
	"time"
)

// handicap is a set of reasons why a replica should not lead. They are ordered by weight, so a leader hands
// its group to a replica with a smaller value, and never gets it back for the same reason.
type handicap uint8

const (
	slowDisk handicap = 1 << iota
	damagedReplica
	drainedNode
	lowSpace   // it refuses checkouts
	wrongClock // it refuses everything
	stuckDisk
	stoppingNode
)

// String names the weightiest reason.
func (h handicap) String() string {
	return [...]string{
		"none", "this disk is slow", "this replica is damaged or to be rebuilt", "this node is drained", "this disk has little room",
		"this clock is off", "this disk is stuck", "this node is stopping",
	}[bits.Len8(uint8(h))]
}

// Fitness knows how fit this node and its peers are to lead. Clocks and disks can only be judged by
// comparison, so nodes ask each other for theirs every clockInterval.
type Fitness struct {
	node     *Node
	clock    clockGuard
	disk     diskGuard
	drained  atomic.Bool
	stopping atomic.Bool
	urgent   chan struct{} // a write is overdue: compare now
	second   time.Time     // when the disk's current second began; only used by the pulse

	mu     sync.Mutex
	peers  map[string]condition // of those that answered the last time
	slowAt map[string]time.Time // when a peer last said that it is slow
}

// condition is what a node tells others with its time.
type condition struct {
	// Ahead is how far its clock is ahead of the right time; nil: it doesn't know.
	Ahead *time.Duration `json:"ahead,omitempty"`
	Write time.Duration  `json:"write"`
	Slow  bool           `json:"slow,omitempty"`
	Stuck bool           `json:"stuck,omitempty"`

	offset time.Duration // how far its clock is ahead of the asking node's
}

func newFitness(n *Node) *Fitness {
	f := &Fitness{node: n, urgent: make(chan struct{}, 1), slowAt: map[string]time.Time{}}
	f.clock.limit = n.cfg.Tuning.MaxClockOffset
	f.disk.overdue = max(overdueWrite, 2*n.cfg.Tuning.ElectionTimeout)
	f.disk.waiting = func() time.Duration { return max(0, n.logs.Waiting()-writeTurns*n.starved.delay()) }
	return f
}

// Fitness returns how fit this node is to lead.
func (n *Node) Fitness() *Fitness { return n.fit }

// Drain makes this node hand over the groups that it leads, or comes to lead, until it is restarted or
// Drain(false).
func (f *Fitness) Drain(on bool) {
	f.drained.Store(on)
	f.node.tellMeta()
}

// ClockState is the verdict on a node's clock.
type ClockState struct {
	// Ahead is how far it is ahead of the median, and Off whether that is too far for the node to lead.
	Ahead time.Duration
	Off   bool
	// Tied is set if half of the clocks disagree with the other half, and nothing tells which are right.
	Tied bool
}

// Clock returns the verdict on this node's clock.
func (f *Fitness) Clock() ClockState { return f.clock.state() }

// DiskState is the verdict on the speed of a node's disk.
type DiskState struct {
	// Write is how long a write of the log takes, or took when the disk was last found slow.
	Write time.Duration
	// Slow is set if the node leaves leading to faster ones, and Overdue while a write doesn't return.
	Slow, Overdue bool
}

// Disk returns the verdict on this node's disk.
func (f *Fitness) Disk() DiskState {
	write, slow := f.disk.speed()
	if slow {
		write = max(write, f.disk.lastSlowWrite())
	}
	return DiskState{Write: write, Slow: slow, Overdue: f.disk.waiting() >= f.disk.overdue}
}

// when returns h if a condition holds, else no handicap.
func (h handicap) when(holds bool) handicap {
	if holds {
		return h
	}
	return 0
}

// of returns the handicap of a replica of this node.
func (f *Fitness) of(g *group) handicap {
	_, slow := f.disk.speed()
	return slowDisk.when(slow) |
		damagedReplica.when(f.node.damage.of(g.id) != "" || g.yields()) |
		drainedNode.when(f.drained.Load()) |
		lowSpace.when(f.node.space.low.Load()) |
		wrongClock.when(!f.clock.ok()) |
		stuckDisk.when(f.disk.stuck()) |
		stoppingNode.when(f.stopping.Load())
}

// ofPeer returns the handicap of another node. It has to be asked whether it is stopping, or its replica is damaged.
func (f *Fitness) ofPeer(id string) handicap {
	m := f.node.metaOf(id)
	f.mu.Lock()
	peer := f.peers[id]
	f.mu.Unlock()
	if write, slow := f.disk.speed(); slow { // it may be as slow, and not know yet
		peer.Slow = peer.Slow || slowFactor*peer.Write > write
	}
	return slowDisk.when(peer.Slow) | drainedNode.when(m.Drained) | lowSpace.when(m.Low) |
		wrongClock.when(!f.clock.right(id)) | stuckDisk.when(peer.Stuck)
}

// writeOf returns how long a peer's writes take.
func (f *Fitness) writeOf(id string) time.Duration {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.peers[id].Write
}

// wasSlow reports whether a peer has been slow within a time.
func (f *Fitness) wasSlow(id string, within time.Duration) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return time.Since(f.slowAt[id]) < within
}

// speeds returns how long each peer's writes take.
func (f *Fitness) speeds() (writes []time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, peer := range f.peers {
		writes = append(writes, peer.Write)
	}
	return writes
}

// slowestWrite returns how long a write takes on the slowest disk that is known to be slow and to work; 0: there is none.
func (f *Fitness) slowestWrite() (slowest time.Duration) {
	if write, slow := f.disk.speed(); slow {
		slowest = write
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, peer := range f.peers {
		if peer.Slow && !peer.Stuck {
			slowest = max(slowest, peer.Write)
		}
	}
	return slowest
}

// beat looks at the disk. Only the pulse may call it.
func (f *Fitness) beat(now time.Time) {
	if f.disk.waiting() >= f.disk.overdue && !f.disk.stuck() {
		poke(f.urgent)
	}
	if now.Sub(f.second) < time.Second {
		return
	}
	f.second = now
	if f.disk.endSecond(f.speeds()) {
		f.node.background.Go(func() { _ = f.node.logs.Probe() }) // on an error, the node has been told
	}
	if f.disk.suspected() {
		f.node.background.Go(f.disk.sampleProcessor)
	}
}

// watch compares clocks and disks until the node stops.
func (f *Fitness) watch() {
	n := f.node
	defer n.background.Done()
	ticker := time.NewTicker(firstClockInterval)
	defer ticker.Stop()
	var told DiskState
	for {
		f.compare()
		if f.settleClock() {
			continue
		}
		if f.clock.compared.Load() {
			ticker.Reset(clockInterval)
		}
		told = f.logDisk(told)
		if limit := n.cfg.Tuning.LogWriteLimit; f.disk.stuckFor() >= limit && f.replaced() {
			n.fail(fmt.Errorf("a write in %s has not returned for %s, and other nodes lead the groups: the disk is stuck", n.cfg.DataDir, limit))
		}
		select {
		case <-n.ctx.Done():
			return
		case <-f.urgent:
		case <-ticker.C:
		}
	}
}

// compare asks the peers, and judges this node by their answers.
func (f *Fitness) compare() {
	waited := f.disk.waiting()
	peers := f.ask()
	f.mu.Lock()
	f.peers = peers
	for id, peer := range peers {
		if peer.Slow {
			f.slowAt[id] = time.Now()
		}
	}
	f.mu.Unlock()
	f.clock.update(peers)
	f.disk.compare(waited, f.speeds())
}

// settleClock adopts a jump of the wall clock that most others confirm or that has lasted long enough, and reports whether it did.
func (f *Fitness) settleClock() bool {
	n := f.node
	jump := n.clock.doubted()
	if jump == 0 || !f.clock.confirms(jump) && !n.clock.lasted() {
		return false
	}
	n.log.Warn("this machine's clock has jumped, and its new time is taken over", "by", jump.Round(time.Millisecond).String())
	f.clock.forget()
	n.resignAll() // leases get a fresh start: no time has passed for them
	n.clock.settle()
	return true
}

// logDisk logs the disk's state if it differs from the one that was told, and returns it.
func (f *Fitness) logDisk(told DiskState) DiskState {
	now := f.Disk()
	switch took := now.Write.Round(time.Millisecond).String(); {
	case now.Overdue && !told.Overdue:
		f.node.log.Warn("a write of the log is overdue", "waiting", took)
	case now.Slow && !told.Slow:
		f.node.log.Warn("the disk is slow: this node leads only if no faster one can", "write", took)
	case told.Slow && !now.Slow:
		f.node.log.Info("the disk is no longer slow", "write", took)
	}
	return now
}

// replaced reports whether other nodes lead all groups that have a replica here.
func (f *Fitness) replaced() bool {
	for _, g := range f.node.localGroups() {
		if leader := f.node.LeaderOf(g.id); leader == "" || leader == f.node.cfg.NodeID {
			return false
		}
	}
	return true
}

// wantCondition is the payload of methodClock. Without it, a node of release 1.1 tells only its time.
var wantCondition = []byte{1}

// answer returns this node's time (Unix microseconds, u64), followed by its condition.
func (f *Fitness) answer() ([]byte, error) {
	own := condition{Ahead: f.clock.known(), Stuck: f.disk.stuck()}
	own.Write, own.Slow = f.disk.speed()
	reply, err := Marshal(&own)
	return append(binary.BigEndian.AppendUint64(nil, uint64(f.node.clock.now().UnixMicro())), reply...), err
}

// ask returns the conditions of the voters that answer quickly enough to compare clocks.
func (f *Fitness) ask() map[string]condition {
	n := f.node
	ctx, cancel := context.WithTimeout(n.ctx, min(f.clock.limit, clockInterval)+time.Millisecond)
	defer cancel()
	var mu sync.Mutex
	var asked sync.WaitGroup
	peers := map[string]condition{}
	for id, p := range n.alivePeers() {
		if !n.foundedWith(id) {
			continue
		}
		asked.Go(func() {
			sent, start := n.clock.now(), time.Now()
			b, err := p.call(ctx, methodClock, 0, wantCondition)
			trip := time.Since(start)
			var peer condition
			if err != nil || trip > f.clock.limit || len(b) < 8 || Unmarshal(b[8:], &peer) != nil {
				return
			}
			peer.offset = time.UnixMicro(int64(binary.BigEndian.Uint64(b))).Sub(sent.Add(trip / 2))
			mu.Lock()
			defer mu.Unlock()
			peers[id] = peer
		})
	}
	asked.Wait()
	return peers
}
