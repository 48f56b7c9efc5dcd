package cluster

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math/bits"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize"
)

// Background work asks for disk space before it writes, and waits rather than take what checkouts need.

const (
	// claimMargin stays free above the reserve, for what the log and the machines write meanwhile.
	claimMargin = 16 << 20
	// spareStep is the unit in which nodes tell each other what they have above the reserve.
	spareStep = 8 << 20
	// tightSpare is the bound of Disk.Tight.
	tightSpare = 256 << 20
	// mostFloor bounds Disk.floor.
	mostFloor = 64 << 20
	// waitMemory is how long a wait is shown after its last try. Raft offers a snapshot at least every 10 s.
	waitMemory = 15 * time.Second
)

// The work of the cluster itself.
const (
	WorkStart   = "starting"
	WorkInstall = "copying the leader's state"
)

// Wait is background work that lacks disk space.
type Wait struct {
	Group GroupID
	What  string
	Node  string // whose disk it is; several have commas between them
	Bytes uint64 // that are missing
	tried time.Time
}

func (w Wait) String() string {
	what := w.What
	if what != WorkStart {
		what += fmt.Sprintf(" in group %d", w.Group)
	}
	return fmt.Sprintf("%s waits for %s more free disk space on %s", what, humanize.IBytes(w.Bytes), w.Node)
}

type waiter struct {
	group GroupID
	what  string
}

// excess returns by how much a is greater than b.
func excess(a, b uint64) uint64 { return a - min(a, b) }

// grain returns the precision with which so much spare space is announced, so that a large disk seldom has news.
func grain(bytes uint64) uint64 { return max(spareStep, uint64(1)<<bits.Len64(bytes>>5)) }

// floor is the free space without which replicas don't start, since their next write could end the node.
func (s *Disk) floor() uint64 { return min(s.reserve/smallShare, mostFloor) }

// besideSnapshot is what stays free while a snapshot arrives: the reserve, unless checkouts are refused already.
func (s *Disk) besideSnapshot() uint64 {
	if s.low.Load() {
		return s.floor()
	}
	return s.reserve
}

// lacking returns what the disk lacks to have so many bytes free.
func (s *Disk) lacking(bytes uint64) uint64 {
	if free, known := s.measure(); known {
		return excess(bytes, free)
	}
	return 0
}

// fits reports whether work lacks nothing, and otherwise remembers that it waits.
func (s *Disk) fits(w Wait) bool {
	key := waiter{w.Group, w.What}
	s.mu.Lock()
	defer s.mu.Unlock()
	if w.Bytes == 0 {
		delete(s.waits, key)
		return true
	}
	if time.Since(s.waits[key].tried) > waitMemory {
		s.log.Warn("waiting for disk space", "work", w.What, "group", w.Group, "disk", w.Node, "missing_bytes", w.Bytes)
	}
	if s.waits == nil {
		s.waits = map[waiter]Wait{}
	}
	w.tried = time.Now()
	s.waits[key] = w
	return false
}

// Waits returns this node's work that waits for disk space.
func (s *Disk) Waits() []Wait {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.waits, func(_ waiter, w Wait) bool { return time.Since(w.tried) > waitMemory })
	return slices.SortedFunc(maps.Values(s.waits), func(a, b Wait) int { return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(a.What, b.What)) })
}

// await waits until work on this node lacks nothing.
func (s *Disk) await(ctx context.Context, id GroupID, what string, lacks func() uint64) error {
	for !s.fits(Wait{Group: id, What: what, Node: s.cfg.NodeID, Bytes: lacks()}) {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(spaceInterval):
		}
	}
	return nil
}

// Claim waits until this node's disk can spare so many bytes, and counts them as used until done is called. Work that frees space
// may use half of the reserve if checkouts are refused already, since it is the way out.
func (s *Disk) Claim(ctx context.Context, id GroupID, what string, bytes uint64, frees bool) (done func(), err error) {
	err = s.await(ctx, id, what, func() uint64 {
		keep := s.reserve + claimMargin
		switch {
		case frees && s.low.Load():
			keep = s.reserve / 2
		case frees:
			keep = s.reserve
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		lacks := s.lacking(keep + s.claimed + bytes)
		if lacks == 0 {
			s.claimed += bytes
		}
		return lacks
	})
	if err != nil {
		return nil, err
	}
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.claimed -= bytes
	}, nil
}

// Tight reports whether this node has little space above its reserve.
func (s *Disk) Tight() bool {
	return s.spare.Load() > 0 && excess(s.free.Load(), s.reserve) < tightSpare
}

// HasSpace reports whether each present replica of a group has so many bytes above its reserve. It is for work that
// goes through the log, which a replica can't refuse.
func (n *Node) HasSpace(id GroupID, what string, bytes uint64) bool {
	w, step := Wait{Group: id, What: what}, grain(bytes)
	needed := (bytes + step - 1) / step * step
	for _, node := range n.Voters(id) {
		spare := n.metaOf(node).Spare
		if spare == 0 || !n.present(node) {
			continue
		}
		if lacks := excess(needed, (spare-1)*spareStep); lacks > 0 {
			w.Node, w.Bytes = strings.TrimPrefix(w.Node+", "+node, ", "), max(w.Bytes, lacks)
		}
	}
	return n.space.fits(w)
}

// offerSnapshot returns an error if a node has no space for a snapshot.
func (g *group) offerSnapshot(node string, size int64) error {
	p := g.node.peerByID(node)
	if p == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(g.node.ctx, callTimeout)
	defer cancel()
	if _, err := p.call(ctx, methodOffer, g.id, binary.BigEndian.AppendUint64(nil, uint64(size))); errors.Is(err, ErrStorageFull) {
		return err
	}
	return nil
}

// answerOffer is the other end of offerSnapshot.
func (s *Disk) answerOffer(id GroupID, payload []byte) error {
	if len(payload) != 8 {
		return errShortFrame
	}
	if !s.fits(Wait{Group: id, What: WorkInstall, Node: s.cfg.NodeID, Bytes: s.lacking(binary.BigEndian.Uint64(payload) + s.besideSnapshot())}) {
		return ErrStorageFull
	}
	return nil
}
