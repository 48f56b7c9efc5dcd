package fsm

import (
	"bytes"
	"iter"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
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
	added   int // items
	arena   arena
	// items are additions to lists that are not among the changes yet. With many tenants, finding a list costs a command several
	// misses of the processor's cache, so that is done for many items at once, when somebody needs them. Readers do it too.
	items   []listItem
	unfiled atomic.Bool
	filing  sync.Mutex
	sizes   []int // by place in changes, of the items that are being filed
	// imports means that the owner may have newer values in memory, see Store.Import.
	imports bool
	listed  [256]bool // first bytes of the keys that have had items
	full    bool      // it is to be sealed soon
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
	return &layer{index: make(map[string]int32, keys), changes: make([]change, 0, keys), kinds: make(map[byte][]int32)}
}

// next returns a new layer with capacity for about as much as l holds.
func (l *layer) next() *layer {
	n := newLayer(len(l.changes) + len(l.items)/8)
	n.items = make([]listItem, 0, min(l.added, mostItems))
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
	if l.listed[key[0]] {
		l.file()
	}
	l.bytes += int64(len(key) + len(value) + recordOverhead)
	if i, ok := l.index[string(key)]; ok {
		l.changes[i].value, l.changes[i].added = value, false
		return
	}
	l.note(l.arena.copy(key), value, false)
}

// note adds a key that the layer does not have yet, and that nobody changes. It returns the key's place.
func (l *layer) note(key, value []byte, added bool) int32 {
	kept := unsafe.String(unsafe.SliceData(key), len(key))
	l.index[kept] = int32(len(l.changes))
	l.kinds[key[0]] = append(l.kinds[key[0]], int32(len(l.changes)))
	l.changes = append(l.changes, change{kept, value, added})
	return int32(len(l.changes) - 1)
}

// sorted returns the changes in the order of their keys.
func (l *layer) sorted() []*change {
	l.file()
	sorted := make([]*change, len(l.changes))
	for i := range l.changes {
		sorted[i] = &l.changes[i]
	}
	slices.SortFunc(sorted, func(a, b *change) int { return strings.Compare(a.key, b.key) })
	return sorted
}

type listItem struct{ key, value []byte }

// mostItems is how many items wait to be filed. It bounds what a reader may have to do first.
const mostItems = 64 << 10

// add appends an item to the list under a key, and returns its copy.
func (l *layer) add(key, item []byte) []byte {
	if len(l.items) == mostItems {
		l.file()
	}
	l.bytes, l.added, l.listed[key[0]] = l.bytes+int64(len(item)), l.added+1, true
	one := listItem{value: l.arena.copy(item)}
	if n := len(l.items); n > 0 && bytes.Equal(l.items[n-1].key, key) {
		one.key = l.items[n-1].key
	} else {
		one.key, l.bytes = l.arena.copy(key), l.bytes+int64(len(key))
	}
	if l.items = append(l.items, one); len(l.items) == 1 {
		l.unfiled.Store(true)
	}
	return one.value
}

// file appends the waiting items to their lists. Each list grows once.
func (l *layer) file() {
	if !l.unfiled.Load() {
		return
	}
	l.filing.Lock()
	defer l.filing.Unlock()
	places := make([]int32, len(l.items))
	l.sizes = append(l.sizes, make([]int, max(0, len(l.changes)+len(l.items)-len(l.sizes)))...)
	sizes := l.sizes
	for i, one := range l.items {
		var at int32
		known := i > 0 && &one.key[0] == &l.items[i-1].key[0]
		if known {
			at = places[i-1]
		} else if at, known = l.index[string(one.key)]; !known {
			at = l.note(one.key, nil, true)
		}
		places[i], sizes[at] = at, sizes[at]+len(one.value)
	}
	for i, one := range l.items {
		c, size := &l.changes[places[i]], &sizes[places[i]]
		switch {
		case c.value == nil && *size == len(one.value):
			c.value = one.value
		case c.value == nil:
			c.value = append(make([]byte, 0, *size), one.value...)
		default:
			c.value = append(slices.Grow(c.value, *size), one.value...)
		}
		*size -= len(one.value)
	}
	l.items = l.items[:0]
	l.unfiled.Store(false)
}

// within returns the changes of the keys in [lo, hi), in any order.
func (l *layer) within(lo, hi []byte) iter.Seq[*change] {
	l.file()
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
	if l.listed[key[0]] {
		l.file()
	} else if l.unfiled.Load() { // another reader may be filing
		l.filing.Lock()
		defer l.filing.Unlock()
	}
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
