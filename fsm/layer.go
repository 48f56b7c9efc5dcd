package fsm

import (
	"bytes"
	"iter"
	"slices"
	"strings"
	"unsafe"
)

// arena copies small byte strings into large chunks, so that a record waiting to be written
// needs no allocation of its own.
type arena struct{ free []byte }

const arenaChunk = 64 << 10

func (a *arena) copy(b []byte) []byte {
	if len(b) > arenaChunk/4 {
		return bytes.Clone(b)
	}
	if len(b) > len(a.free) {
		a.free = make([]byte, arenaChunk)
	}
	kept := a.free[:len(b):len(b)]
	a.free = a.free[len(b):]
	copy(kept, b)
	return kept
}

// layer is a set of changes that are not in Pebble yet. It is modified under the machine's
// lock until it is sealed, and never afterwards.
type layer struct {
	changes []change         // one per key, in the order in which the keys were first changed
	index   map[string]int32 // key → place in changes
	kinds   map[byte][]int32 // first byte of a key → places in changes
	ranges  [][2][]byte      // deleted [lo, hi); older than changes
	bytes   int64
	arena   arena
	// firstList is the initial capacity of a list when it gets its second item, estimated from
	// the lists of the previous layer.
	firstList int
	// imports means that the owner may have newer values in memory, see Store.Import.
	imports bool
	full    bool // it is to be sealed soon
}

// change is the new value of a key; nil: deleted.
type change struct {
	key   string
	value []byte
	added bool // appended to what older layers and the disk have for the key
}

// bytes returns the key, which must not be modified.
func (c *change) bytes() []byte { return unsafe.Slice(unsafe.StringData(c.key), len(c.key)) }

// maxLayerHint bounds the capacity reserved for a new layer.
const maxLayerHint = cutRecords

// newLayer returns a layer with room for about the given number of keys.
func newLayer(keys int) *layer {
	keys = min(keys, maxLayerHint)
	return &layer{index: make(map[string]int32, keys), changes: make([]change, 0, keys), kinds: make(map[byte][]int32), firstList: leastList}
}

// next returns a new layer with capacity for about as much as l holds.
func (l *layer) next() *layer {
	n := newLayer(len(l.changes))
	lists, bytes := 0, 0
	for i := range l.changes {
		if c := &l.changes[i]; c.added {
			lists++
			bytes += len(c.value)
		}
	}
	if lists > 0 {
		n.firstList = min(max(leastList, bytes/lists), mostList)
	}
	return n
}

const recordOverhead = 64

func (l *layer) set(key, value []byte) {
	v := l.arena.copy(value)
	if v == nil {
		v = []byte{}
	}
	l.put(key, v)
}

func (l *layer) put(key, value []byte) {
	l.bytes += int64(len(key) + len(value) + recordOverhead)
	if i, ok := l.index[string(key)]; ok {
		l.changes[i].value, l.changes[i].added = value, false
		return
	}
	l.note(key, value, false)
}

// note adds a key that the layer does not have yet.
func (l *layer) note(key, value []byte, added bool) {
	k := l.arena.copy(key)
	kept := unsafe.String(unsafe.SliceData(k), len(k))
	l.index[kept] = int32(len(l.changes))
	l.kinds[key[0]] = append(l.kinds[key[0]], int32(len(l.changes)))
	l.changes = append(l.changes, change{kept, value, added})
}

// sorted returns the changes in the order of their keys.
func (l *layer) sorted() []*change {
	sorted := make([]*change, len(l.changes))
	for i := range l.changes {
		sorted[i] = &l.changes[i]
	}
	slices.SortFunc(sorted, func(a, b *change) int { return strings.Compare(a.key, b.key) })
	return sorted
}

// leastList and mostList bound the initial capacity of a list that gets its second item.
const (
	leastList = 512
	mostList  = 16 << 10
)

// add appends an item to the list under a key.
func (l *layer) add(key, item []byte) {
	l.bytes += int64(len(item))
	i, ok := l.index[string(key)]
	if !ok {
		l.bytes += int64(len(key) + recordOverhead)
		l.note(key, l.arena.copy(item), true)
		return
	}
	c := &l.changes[i]
	if need := len(c.value) + len(item); need > cap(c.value) {
		c.value = append(make([]byte, 0, max(l.firstList, 2*need)), c.value...)
		l.bytes += int64(cap(c.value) - need)
	}
	c.value = append(c.value, item...)
}

// within returns the changes of the keys in [lo, hi), in any order.
func (l *layer) within(lo, hi []byte) iter.Seq[*change] {
	return func(yield func(*change) bool) {
		for kind, places := range l.kinds {
			if len(lo) > 0 && kind < lo[0] || len(hi) == 0 || kind > hi[0] {
				continue
			}
			for _, at := range places {
				if c := &l.changes[at]; c.key >= string(lo) && c.key < string(hi) && !yield(c) {
					return
				}
			}
		}
	}
}

func (l *layer) deleteRange(lo, hi []byte) {
	for c := range l.within(lo, hi) {
		c.value, c.added = nil, false
	}
	l.ranges = append(l.ranges, [2][]byte{bytes.Clone(lo), bytes.Clone(hi)})
	l.bytes += int64(len(lo) + len(hi) + recordOverhead)
}

// get returns the layer's value for key (nil: deleted or none). If known is false, older
// layers and the disk must be consulted too; value is then appended to theirs.
func (l *layer) get(key []byte) (value []byte, known bool) {
	if i, ok := l.index[string(key)]; ok {
		c := &l.changes[i]
		return c.value, !c.added || covers(l.ranges, key)
	}
	return nil, covers(l.ranges, key)
}

// covers reports whether one of the ranges contains key.
func covers(ranges [][2][]byte, key []byte) bool {
	for _, r := range ranges {
		if bytes.Compare(key, r[0]) >= 0 && bytes.Compare(key, r[1]) < 0 {
			return true
		}
	}
	return false
}
