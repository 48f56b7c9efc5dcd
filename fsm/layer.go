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
	arena   arena
	// items are additions to lists. With many tenants, finding a list costs a command several misses of the processor's
	// cache, so that is done for many items at once, when somebody needs them. Readers do it too.
	items   itemLog
	unfiled atomic.Int32 // items that no change has yet
	filed   int32        // place in changes of the last item that was filed
	filing  sync.Mutex   // guards what readers change: the filing of items, and their joining
	// imports means that the owner may have newer values in memory, see Store.Import.
	imports  bool
	rewrites rewrites
	scrubs   bool      // see Store.Scrub
	listed   [256]bool // first bytes of the keys that have had items
	full     bool      // it is to be sealed soon
}

// change is the new value of a key; nil: deleted.
type change struct {
	key   string
	value []byte
	items chain // follow the value; see layer.join
	added bool  // appended to what older layers and the disk have for the key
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

// keys estimates how many keys the layer has. The caller holds the owner's lock.
func (l *layer) keys() int { return len(l.changes) + int(l.unfiled.Load())/8 }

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
		l.changes[i] = change{key: l.changes[i].key, value: value}
		return
	}
	l.note(l.arena.copy(key), value, false)
}

// note adds a key that the layer does not have yet, and that nobody changes. It returns the key's place.
func (l *layer) note(key, value []byte, added bool) int32 {
	kept := unsafe.String(unsafe.SliceData(key), len(key))
	l.index[kept] = int32(len(l.changes))
	l.kinds[key[0]] = append(l.kinds[key[0]], int32(len(l.changes)))
	l.changes = append(l.changes, change{key: kept, value: value, added: added})
	return int32(len(l.changes) - 1)
}

// sorted returns copies of the changes in the order of their keys. Their items are not joined.
func (l *layer) sorted() []change {
	l.file()
	l.filing.Lock()
	sorted := slices.Clone(l.changes)
	l.filing.Unlock()
	slices.SortFunc(sorted, func(a, b change) int { return strings.Compare(a.key, b.key) })
	return sorted
}

// mostItems is how many items wait to be filed. It bounds what a reader may have to do first.
const mostItems = 64 << 10

// add appends an item to the list under a key, and returns its copy.
func (l *layer) add(key, item []byte) []byte {
	l.bytes, l.listed[key[0]] = l.bytes+int64(itemHeader+len(key)+len(item)), true
	item = l.items.add(key, item)
	if l.unfiled.Add(1) >= mostItems {
		l.file()
	}
	return item
}

// file links the waiting items to the changes of their lists.
func (l *layer) file() {
	if l.unfiled.Load() == 0 {
		return
	}
	l.filing.Lock()
	defer l.filing.Unlock()
	for at, key := range l.items.arrivals() {
		if len(key) > 0 {
			var known bool
			if l.filed, known = l.index[string(key)]; !known {
				l.filed = l.note(l.arena.copy(key), nil, true) // beside the other keys, which the index compares
			}
		}
		l.items.link(&l.changes[l.filed].items, at)
	}
	l.unfiled.Store(0)
}

// join returns the change at a place with its items as part of its value.
func (l *layer) join(place int32) *change {
	c := &l.changes[place]
	if l.listed[c.key[0]] {
		l.filing.Lock()
		defer l.filing.Unlock()
		if c.items != (chain{}) {
			if c.value == nil { // which would mean deleted, if the items are empty
				c.value = []byte{}
			}
			c.value, c.items = l.items.appendChain(c.value, c.items), chain{}
		}
	}
	return c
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
				if key := l.changes[at].key; key >= string(lo) && key < string(hi) && !yield(l.join(at)) {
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
	} else if l.unfiled.Load() > 0 { // another reader may be filing
		l.filing.Lock()
		defer l.filing.Unlock()
	}
	if i, ok := l.index[string(key)]; ok {
		c := l.join(i)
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
