package intents

import (
	"hash/maphash"
	"iter"
)

// clientIntents maps client-supplied intents, scoped to their API keys, to lease ids. There are millions, so a lookup misses the
// CPU caches. A Go map would miss three times in a row; this table misses once, at an address that fsm/tenant/warm.go can prefetch.
// It is split into many tables so that no resize takes long.
type clientIntents [1 << intentTableBits]intentTable

const intentTableBits = 10

// intentTable is a hash table with linear probing.
type intentTable struct {
	cells []Cell // none, or a power of two
	used  int
}

// Cell is a slot in the hash table of client-supplied intents.
type Cell struct {
	key   Key
	lease uint64 // 0: the cell is free
}

func (c *clientIntents) tableOf(key Key) (t *intentTable, hash uint64) {
	hash = maphash.Comparable(requestSeed, key)
	return &c[hash>>(64-intentTableBits)], hash
}

func (t *intentTable) wrap(at uint64) uint64 { return at & uint64(len(t.cells)-1) }

// probe returns the index of a key's cell, or of the free cell where the key would be inserted.
func (t *intentTable) probe(key Key, hash uint64) uint64 {
	at := t.wrap(hash)
	for t.cells[at].lease != 0 && t.cells[at].key != key {
		at = t.wrap(at + 1)
	}
	return at
}

func (t *intentTable) resize(size int) {
	old := t.cells
	t.cells = make([]Cell, size)
	for _, cell := range old {
		if cell.lease != 0 {
			t.cells[t.probe(cell.key, maphash.Comparable(requestSeed, cell.key))] = cell
		}
	}
}

// home returns the cell at which the search for a key begins, or nil.
func (c *clientIntents) home(key Key) *Cell {
	if t, hash := c.tableOf(key); t.used > 0 {
		return &t.cells[t.wrap(hash)]
	}
	return nil
}

// get returns 0 for an unknown intent.
func (c *clientIntents) get(key Key) (lease uint64) {
	if t, hash := c.tableOf(key); t.used > 0 {
		return t.cells[t.probe(key, hash)].lease
	}
	return 0
}

func (c *clientIntents) set(key Key, lease uint64) {
	t, hash := c.tableOf(key)
	if 4*t.used >= 3*len(t.cells) {
		t.resize(max(4, 2*len(t.cells)))
	}
	cell := &t.cells[t.probe(key, hash)]
	if cell.lease == 0 {
		t.used++
	}
	*cell = Cell{key, lease}
}

// drop forgets an intent, unless another lease has been granted to it since.
func (c *clientIntents) drop(key Key, lease uint64) {
	t, hash := c.tableOf(key)
	if t.used == 0 {
		return
	}
	gap := t.probe(key, hash)
	if t.cells[gap].lease != lease {
		return
	}
	for at := t.wrap(gap + 1); t.cells[at].lease != 0; at = t.wrap(at + 1) {
		if t.wrap(at-maphash.Comparable(requestSeed, t.cells[at].key)) >= t.wrap(at-gap) { // its search would end at the gap
			t.cells[gap], gap = t.cells[at], at
		}
	}
	t.cells[gap] = Cell{}
	t.used--
	if t.used < len(t.cells)/8 {
		t.resize(len(t.cells) / 2)
	}
}

// all returns the intents and their leases, in any order.
func (c *clientIntents) all() iter.Seq2[Key, uint64] {
	return func(yield func(Key, uint64) bool) {
		for i := range c {
			for _, cell := range c[i].cells {
				if cell.lease != 0 && !yield(cell.key, cell.lease) {
					return
				}
			}
		}
	}
}
