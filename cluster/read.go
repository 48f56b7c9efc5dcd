package cluster

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/panics"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/plant"
)

// verifier coalesces leadership checks: callers that arrive while one is running share the
// next.
type verifier struct {
	ask func() error

	mu      sync.Mutex
	running bool
	next    *verification
}

type verification struct {
	done chan struct{}
	err  error
}

// check returns nil if this node was the leader at some moment after the call began.
func (v *verifier) check(ctx context.Context) error {
	v.mu.Lock()
	if v.next == nil {
		v.next = &verification{done: make(chan struct{})}
	}
	mine := v.next
	if !v.running {
		v.running = true
		go v.run()
	}
	v.mu.Unlock()
	select {
	case <-mine.done:
		return mine.err
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (v *verifier) run() {
	for {
		v.mu.Lock()
		current := v.next
		v.next = nil
		if current == nil {
			v.running = false
			v.mu.Unlock()
			return
		}
		v.mu.Unlock()
		current.err = v.ask()
		close(current.done)
	}
}

// confirm returns nil if this node led the group at some moment after the call began: a
// majority of the voters, including itself, have answered a heartbeat of its term sent since
// then. A voter that answers has not voted in a later term by then. Raft's own VerifyLeader
// also counts answers to earlier heartbeats, which may have been in transit for longer than a
// successor needs to get elected, and answers from learners.
func (g *group) confirm() error {
	if plant.On(plant.LateReplies) {
		return g.raft.VerifyLeader().Error()
	}
	term := g.leads.Load()
	if term == 0 || !g.isLeader() {
		return ErrNoLeader
	}
	future := g.raft.GetConfiguration()
	if err := future.Error(); err != nil {
		return err
	}
	own := raft.ServerID(g.node.cfg.NodeID)
	beat := raft.AppendEntriesRequest{Term: term,
		ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(own), Addr: g.capped.EncodePeer(own, g.capped.LocalAddr())}
	voters := slices.DeleteFunc(slices.Clone(future.Configuration().Servers), func(s raft.Server) bool { return s.Suffrage != raft.Voter })
	missing := len(voters)/2 + 1
	answers := make(chan bool, len(voters))
	for _, s := range voters {
		if s.ID == own {
			answers <- true
			continue
		}
		asked := g.asked[s.ID]
		if asked == nil {
			asked = make(chan struct{}, heartbeatsInFlight)
			g.asked[s.ID] = asked
		}
		select {
		case asked <- struct{}{}:
		default: // it has not answered for some time
			answers <- false
			continue
		}
		go func() {
			args, reply := beat, raft.AppendEntriesResponse{}
			err := g.capped.heartbeat(s.ID, s.Address, &args, &reply)
			<-asked
			answers <- err == nil && reply.Success
		}()
	}
	patience := time.NewTimer(confirmPatience + g.node.starved.timeout())
	defer patience.Stop()
	for range voters {
		select {
		case yes := <-answers:
			if yes {
				missing--
			}
			if missing == 0 {
				return nil
			}
		case <-patience.C:
			return ErrNoLeader
		}
	}
	return ErrNoLeader
}

// read reads from this replica. A linearizable read needs the verified leader: its machine
// holds every acknowledged command, since commands are answered only after the leader has
// applied them.
func (g *group) read(ctx context.Context, query []byte, opt ReadOptions) (Reply, error) {
	var stale int64
	if opt.Linearizable {
		if err := g.awaitLead(ctx); err != nil {
			return Reply{}, err
		}
		if err := g.verify.check(ctx); err != nil {
			return Reply{}, ErrNoLeader
		}
	} else {
		stale = g.fresh.stalenessMillis(time.Now(), g.apply.applied.Load())
		if g.isLeader() { // no successor within the shortest election timeout of its confirmation
			stale = max(0, stale-stretched(g.id, min(g.node.cfg.Tuning.ElectionTimeout, ElectionTimeout)).Milliseconds())
		}
	}
	if opt.MinIndex > 0 {
		if err := g.apply.wait(ctx, opt.MinIndex); err != nil {
			return Reply{}, err
		}
	}
	index := g.apply.applied.Load()
	value, err := g.ask(query)
	if errors.Is(err, panics.ErrInStorage) {
		g.halt(0, err)
	}
	if errors.Is(g.node.damage.noted(g.id, err), ErrDamaged) || err != nil && g.halted() != nil {
		return Reply{}, ErrNoLeader // another replica may answer
	}
	if err != nil {
		return Reply{}, err
	}
	if opt.Linearizable && !g.isLeader() {
		return Reply{}, ErrNoLeader // the state may have been replaced by a snapshot
	}
	return Reply{Value: value, Index: index, StalenessMillis: stale}, nil
}

// ask queries the machine. A query changes nothing, so its panic fails only the query.
func (g *group) ask(query []byte) (value []byte, err error) {
	defer func() {
		if recovered := recover(); recovered != nil {
			err = panics.Report(g.node.log, panics.Machine, recovered, "group", g.id)
		}
	}()
	return g.machine.Query(query)
}

// freshness remembers the announcements of the group's leader: its applied index at moments
// when its leadership had just been confirmed.
type freshness struct {
	mu    sync.Mutex
	heard []announcement // oldest first, indexes growing
	upTo  announcement   // the newest whose index this replica has applied
}

type announcement struct {
	index uint64
	at    time.Time
}

// maxAnnouncements bounds how many announcements a lagging replica remembers.
const maxAnnouncements = 256

func (f *freshness) hear(index uint64, at time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if k := len(f.heard); k > 0 && f.heard[k-1].index >= index {
		// Nothing new was written: the same index is still current.
		f.heard[k-1].at = at
		return
	}
	if len(f.heard) == maxAnnouncements {
		f.heard = append(f.heard[:0], f.heard[1:]...)
	}
	f.heard = append(f.heard, announcement{index, at})
}

// stalenessMillis returns how long ago a replica at the applied index was known to hold
// everything committed; -1: never.
func (f *freshness) stalenessMillis(now time.Time, applied uint64) int64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	reached := 0
	for reached < len(f.heard) && f.heard[reached].index <= applied {
		f.upTo = f.heard[reached]
		reached++
	}
	f.heard = append(f.heard[:0], f.heard[reached:]...)
	if f.upTo.at.IsZero() || f.upTo.index > applied { // restored from an older snapshot
		return -1
	}
	return max(0, now.Sub(f.upTo.at).Milliseconds())
}

// pending reports whether the leader has announced an index beyond the one that stalenessMillis
// was last given.
func (f *freshness) pending() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.heard) > 0
}

// Applied returns the index of the last command that this node's replica of a group has applied; 0: it has none that works.
func (n *Node) Applied(id GroupID) uint64 {
	if g := n.group(id); g != nil && g.halted() == nil && !g.arriving.Load() {
		return g.apply.applied.Load()
	}
	return 0
}
