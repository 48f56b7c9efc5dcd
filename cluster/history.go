package cluster

import (
	"encoding/binary"
	"fmt"
	"io"
	"slices"
	"sort"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/plant"
)

// Nodes that are started from copies of their data folders elect leaders and commit entries a second time,
// under indexes and terms that a node with a later folder has used for others. Raft takes those for the same.
// What tells them apart is an entry's origin, which every start of a replica draws anew. So each replica
// remembers whose entries it has applied. See docs/adr/0034.

// reign is a stretch of the committed log whose commands were all made by one leader in one term. It ends with
// a command, and may begin with entries that are none.
type reign struct {
	From, To     uint64 // indexes
	Term, Origin uint64
}

// overlaps reports whether two reigns have an index in common.
func (a reign) overlaps(b reign) bool { return a.From <= b.To && b.From <= a.To }

// excludes reports whether no log can have both: an index has one entry, and terms never fall.
func (a reign) excludes(b reign) bool {
	switch {
	case a.Term < b.Term:
		return a.To >= b.From
	case a.Term > b.Term:
		return b.To >= a.From
	}
	return a.Origin != b.Origin && a.overlaps(b)
}

// history is the latest reigns that a replica has applied, oldest first. It says nothing about what the replica
// got by a snapshot. Between nodes:
//
//	+---------+-----------------------------------------------+
//	| n (u16) | n × from, to, term, origin (u64, big endian)  |
//	+---------+-----------------------------------------------+
type history []reign

// maxReigns bounds a history.
const maxReigns = 512

// differs reports whether two histories can't be of the same log. One that lags does not differ.
func (h history) differs(other history) bool { return h.anyPair(other, reign.excludes) }

// agrees reports whether two histories are known to be of the same log.
func (h history) agrees(other history) bool {
	return !h.differs(other) && h.anyPair(other, reign.overlaps)
}

func (h history) anyPair(other history, holds func(a, b reign) bool) bool {
	for _, a := range h {
		for _, b := range other {
			if holds(a, b) {
				return true
			}
		}
	}
	return false
}

func appendHistory(b []byte, h history) []byte {
	b = binary.BigEndian.AppendUint16(b, uint16(len(h)))
	for _, r := range h {
		for _, n := range []uint64{r.From, r.To, r.Term, r.Origin} {
			b = binary.BigEndian.AppendUint64(b, n)
		}
	}
	return b
}

// readHistory is the reverse of appendHistory. It reads nothing beyond the history.
func readHistory(r io.Reader) (history, error) {
	var count uint16
	if err := binary.Read(r, binary.BigEndian, &count); err != nil {
		return nil, err
	}
	if count > maxReigns {
		return nil, fmt.Errorf("a history of %d reigns: at most %d", count, maxReigns)
	}
	h := make(history, count)
	return h, binary.Read(r, binary.BigEndian, h)
}

// chronicle keeps a replica's history. Its snapshots store it, and the log has the rest.
type chronicle struct {
	mu     sync.Mutex
	reigns history
}

// note records an applied command. There is no other between the index after and it.
func (c *chronicle) note(after uint64, l *raft.Log) {
	if len(l.Data) < entryHeader || plant.On(plant.AckBeforeCommit) { // that bug applies entries without a term
		return
	}
	next := reign{From: after + 1, To: l.Index, Term: l.Term, Origin: binary.BigEndian.Uint64(l.Data[1:])}
	c.mu.Lock()
	defer c.mu.Unlock()
	if n := len(c.reigns); n > 0 && c.reigns[n-1].Term == next.Term && c.reigns[n-1].Origin == next.Origin {
		c.reigns[n-1].To = next.To
		return
	}
	c.reigns = append(c.reigns, next)
	c.reigns = c.reigns[max(0, len(c.reigns)-maxReigns):]
}

func (c *chronicle) history() history {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.reigns)
}

func (c *chronicle) replace(h history) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.reigns = h
}

// reread records the commands of a log that follow the index after, up to the index applied. Of each term it
// reads only a few entries.
func (c *chronicle) reread(log raft.LogStore, after, applied uint64) (err error) {
	read := func(index uint64) *raft.Log {
		l := new(raft.Log)
		if err == nil {
			err = log.GetLog(index, l)
		}
		return l
	}
	for at := after + 1; at <= applied && err == nil; at++ {
		first := read(at)
		if first.Type != raft.LogCommand {
			continue
		}
		c.note(after, first)
		end := at + uint64(sort.Search(int(applied-at), func(i int) bool { return read(at+1+uint64(i)).Term != first.Term }))
		for after = end; after > at; after-- {
			if last := read(after); last.Type == raft.LogCommand {
				c.note(after-1, last)
				break
			}
		}
		at = end
	}
	return err
}

// recall brings the replica's history up to its machine at a start.
func (g *group) recall() error {
	metas, err := g.snaps.List()
	if err != nil {
		return err
	}
	var after uint64
	if len(metas) > 0 {
		newest, err := g.snaps.describe(metas[0].ID)
		if err != nil {
			return err
		}
		after = newest.Index
		g.apply.chronicle.replace(newest.History)
	}
	return g.apply.chronicle.reread(g.log, after, g.apply.applied.Load())
}
