package intents

import (
	"hash/maphash"
	"iter"
	"slices"
)

// requestIDs remembers server-generated intents. Nearly every checkout adds one for a minute, and few are ever looked up again.
// They are therefore appended to small tables, which stay in the CPU caches while they fill and are dropped as a whole.
type requestIDs struct {
	tables [intentMoments][]*requestTable // indexed by intentSlot.moment
	swept  int64                          // the second in which tables were last dropped
	spare  []*requestTable
}

// requestTable holds the intents of one moment that expire in the same second.
type requestTable struct {
	second  int64
	entries []requestID
	index   []uint32 // hash table with linear probing; a slot holds the top byte of the hash and 1 + the index in entries; 0: free
}

type requestID struct {
	key    Key
	lease  uint64
	tenant uint32 // 0: it is dropped
	millis uint16 // when it expires, as an offset into its table's second
}

const (
	placeBits    = 24
	spareTables  = 16
	mostReserved = 16 << 10
)

var requestSeed = maphash.MakeSeed()

// probe returns the entry of a key, or nil and the free index slot for the key.
func (t *requestTable) probe(key Key) (found *requestID, free *uint32, tag uint32) {
	hash, mask := maphash.Comparable(requestSeed, key), uint64(len(t.index)-1)
	tag = uint32(hash>>56) << placeBits
	for at := hash & mask; ; at = (at + 1) & mask {
		switch slot := t.index[at]; {
		case slot == 0:
			return nil, &t.index[at], tag
		case slot^tag < 1<<placeBits && t.entries[(slot^tag)-1].key == key:
			return &t.entries[(slot^tag)-1], nil, tag
		}
	}
}

func (t *requestTable) put(id requestID) {
	if 2*len(t.entries) >= len(t.index) {
		t.index = make([]uint32, max(16, 4*len(t.index)))
		for i := range t.entries {
			_, free, tag := t.probe(t.entries[i].key)
			*free = tag | uint32(i+1)
		}
	}
	found, free, tag := t.probe(id.key)
	if found != nil {
		*found = id
		return
	}
	t.entries = append(t.entries, id)
	*free = tag | uint32(len(t.entries))
}

func (t *requestTable) remembers(id *requestID, now int64) bool {
	return id != nil && id.tenant != 0 && t.second*1000+int64(id.millis) > now
}

// add remembers an intent until f.at.
func (r *requestIDs) add(f forgetting) {
	tables, second := r.tables[f.slot.moment], f.at/1000
	at := slices.IndexFunc(tables, func(t *requestTable) bool { return t.second == second })
	if at < 0 {
		t := &requestTable{}
		if n := len(r.spare); n > 0 {
			t, r.spare = r.spare[n-1], r.spare[:n-1]
		} else if before := r.tables[(f.slot.moment+intentMoments-1)%intentMoments]; len(before) > 0 {
			t.reserve(min(len(before[0].entries), mostReserved))
		}
		t.second, at, tables = second, len(tables), append(tables, t)
		r.tables[f.slot.moment] = tables
	}
	tables[at].put(requestID{f.slot.key, f.lease, f.tenant, uint16(f.at % 1000)})
}

// reserve sizes an empty table for about the given number of entries.
func (t *requestTable) reserve(entries int) {
	size := 16
	for size <= 2*entries {
		size *= 2
	}
	t.entries, t.index = make([]requestID, 0, entries+entries/4), make([]uint32, size)
}

// lease returns the lease that was granted to an intent.
func (r *requestIDs) lease(s intentSlot, now int64) (uint64, bool) {
	for _, t := range r.tables[s.moment] {
		if id, _, _ := t.probe(s.key); t.remembers(id, now) {
			return id.lease, true
		}
	}
	return 0, false
}

// forget drops the tables of past seconds.
func (r *requestIDs) forget(now int64) {
	if now/1000 == r.swept {
		return
	}
	r.swept, r.spare = now/1000, nil
	for moment, tables := range &r.tables {
		r.tables[moment] = slices.DeleteFunc(tables, func(t *requestTable) bool {
			if t.second < r.swept && len(r.spare) < spareTables && 4*len(t.entries) >= cap(t.entries) { // reusing sparse tables would retain the memory of a peak
				clear(t.index)
				t.entries, r.spare = t.entries[:0], append(r.spare, t)
			}
			return t.second < r.swept
		})
	}
}

// all returns the intents that are remembered at a time, in any order.
func (r *requestIDs) all(now int64) iter.Seq[*requestID] {
	return func(yield func(*requestID) bool) {
		for _, tables := range &r.tables {
			for _, t := range tables {
				for i := range t.entries {
					if id := &t.entries[i]; t.remembers(id, now) && !yield(id) {
						return
					}
				}
			}
		}
	}
}
