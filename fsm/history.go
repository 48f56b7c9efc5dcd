package fsm

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2"
)

// History is lists that only accumulate (StoreConfig.History). If their parts lay under the lists' own keys, each flush
// would overlap all earlier ones, and Pebble would merge them again and again. So the parts of one cut form a
// segment of their own, and a list holds only their numbers:
//
//	the list:  key                       →  per part: 0xffffffff, segment(8)
//	a part:    shelf(2) segment(8) key   →  the items, compressed and encrypted like a record
//
// A segment's number is the index of its cut. There is a shelf of segments at each end of the key space, with the newest
// next to the live records. A flush then overlaps no older segment, so Pebble moves those down without writing them again.
//
// Segments differ between replicas, and nothing outside the store sees them.

// historyFormat is the first format that has segments.
const historyFormat Format = 3

const (
	segmentSize = 8
	partKeyAt   = 2 + segmentSize
	// elsewhere stands for the size of a part that is in a segment.
	elsewhere = 1<<32 - 1
)

// shelf is the first byte of the keys of its segments.
type shelf byte

var shelves = [...]shelf{0, 0xff}

// shelfOf returns where the parts of a list are kept, if it is history.
func (s *Store) shelfOf(key []byte) (shelf, bool) {
	for i, first := range s.cfg.History {
		if first != 0 && first == key[0] {
			return shelves[i], true
		}
	}
	return 0, false
}

// place turns a segment's number into its place on the shelf, and back.
func (h shelf) place(segment uint64) uint64 {
	if h == shelves[0] {
		return segment
	}
	return ^segment
}

// key appends the key of a list's part in a segment.
func (h shelf) key(b []byte, segment uint64, list []byte) []byte {
	return append(binary.BigEndian.AppendUint64(append(b, byte(h), 0), h.place(segment)), list...)
}

// segments returns the keys of the segments from first to last.
func (h shelf) segments(first, last uint64) span {
	if h.place(first) > h.place(last) {
		first, last = last, first
	}
	return span{h.key(nil, first, nil), h.key(nil, last, []byte{0xff})}
}

// splitPartKey is the reverse of shelf.key. list is nil for any other key.
func splitPartKey(key []byte) (segment uint64, list []byte) {
	if h := shelf(key[0]); len(key) > partKeyAt && key[1] == 0 && (h == shelves[0] || h == shelves[1]) {
		return h.place(binary.BigEndian.Uint64(key[2:])), key[partKeyAt:]
	}
	return 0, nil
}

// eachPart calls visit with the parts of a list on disk: each is there, or else in a segment.
func eachPart(key, kept []byte, visit func(part []byte, segment uint64) error) error {
	for len(kept) > 0 {
		size := uint64(0)
		if len(kept) >= partHeader {
			size = uint64(binary.BigEndian.Uint32(kept))
		}
		end := partHeader + size
		if size == elsewhere {
			end = partHeader + segmentSize
		}
		if end > uint64(len(kept)) {
			return fmt.Errorf("list %x is cut short", key)
		}
		part, segment := kept[partHeader:end], uint64(0)
		if size == elsewhere {
			part, segment = nil, binary.BigEndian.Uint64(part)
		}
		if err := visit(part, segment); err != nil {
			return err
		}
		kept = kept[end:]
	}
	return nil
}

// shelve adds a change of a list to a batch as a part of a segment.
func (s *Store) shelve(batch *pebble.Batch, h shelf, segment uint64, c *change) error {
	key := c.bytes()
	kept, err := s.ring.of(key)
	if err != nil {
		return err
	}
	value := s.ring.pack(&kept, c.value)
	op := batch.SetDeferred(partKeyAt+len(key), kept.size(value))
	h.key(op.Key[:0], segment, key)
	s.ring.seal(op.Value, &kept, key, value)
	return op.Finish()
}

// pointAt adds the number of the segment that has a change of a list to that list.
func pointAt(batch *pebble.Batch, segment uint64, key []byte, c *change) error {
	set := batch.SetDeferred
	if c.added {
		set = batch.MergeDeferred
	}
	op := set(len(key), partHeader+segmentSize)
	copy(op.Key, key)
	binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32(op.Value[:0], elsewhere), segment)
	return op.Finish()
}

// apartFromHistory ends tables where the shelves do, so that merging live records rewrites no history.
func apartFromHistory(first []byte) (_ pebble.SpanPolicy, end []byte, _ error) {
	for _, end := range [][]byte{{0, 1}, {0xff}} {
		if bytes.Compare(first, end) < 0 {
			return pebble.SpanPolicy{}, end, nil
		}
	}
	return pebble.SpanPolicy{}, nil, nil
}

// bundle is the latest segments of a shelf, while they are too small for a table of their own.
type bundle struct {
	first uint64
	bytes int
	// closed is the earlier ones that the sweeper has yet to lower.
	closed span
}

const bundleBytes = 2 << 20

// add has Pebble merge a new segment with the bundle: deleting an unused key at its far end makes their tables overlap.
func (b *bundle) add(batch *pebble.Batch, h shelf, segment uint64, size int) error {
	switch {
	case size == 0:
		return nil
	case b.bytes+size > bundleBytes:
		*b = bundle{segment, size, b.closed.around(h.segments(cmp.Or(b.first, segment), segment))}
		return nil
	case b.first == 0:
		b.first, b.bytes = segment, size
		return nil
	}
	b.bytes += size
	return batch.Delete(h.key(nil, b.first, []byte{byte(h)}), nil)
}

// lower takes the tables of some segments out of the top level, where Pebble would rewrite them along with live records. Taken one at a
// time, they are only moved, unless they are a bundle.
func (s *Store) lower(segments span) error {
	if segments.empty() {
		return nil
	}
	if err := s.flushUnlessClosed(); err != nil {
		return err
	}
	for {
		levels, err := s.db.SSTables(pebble.WithKeyRangeFilter(segments.lo, segments.hi))
		if err != nil || len(levels[0]) == 0 {
			return err
		}
		table := spanOf(&levels[0][0])
		if err := s.db.Compact(s.erasing, table.lo, table.hi, false); err != nil && !errors.Is(err, errNoSpace) {
			return err
		}
	}
}

// diskReader reads the disk as of one moment.
type diskReader struct {
	*pebble.Iterator
	s     *Store
	parts *pebble.Iterator // over the same moment; nil: no segment was read yet
	key   []byte
}

// opened decodes the value under key from its form on disk.
func (r *diskReader) opened(key, kept []byte) ([]byte, error) {
	how, err := r.s.ring.of(key)
	switch {
	case err != nil:
		return nil, err
	case !r.s.isList(key) && !how.sealed:
		return kept, nil
	case !r.s.isList(key):
		return how.open([]byte{}, key, kept)
	}
	items := make([]byte, 0, len(kept))
	err = eachPart(key, kept, func(part []byte, segment uint64) (err error) {
		if part == nil {
			if part, err = r.part(segment, key); err != nil {
				return err
			}
		}
		items, err = how.open(items, key, part)
		return err
	})
	return items, err
}

// part returns a list's part in a segment, which is valid until the next call.
func (r *diskReader) part(segment uint64, key []byte) (part []byte, err error) {
	if r.parts == nil {
		if r.parts, err = r.Clone(pebble.CloneOptions{IterOptions: &pebble.IterOptions{UseL6Filters: true}}); err != nil {
			return nil, err
		}
	}
	h, _ := r.s.shelfOf(key)
	r.key = h.key(r.key[:0], segment, key)
	if part, err = seek(r.parts, r.key); err == nil && part == nil {
		err = fmt.Errorf("list %x lacks its part in segment %d", key, segment)
	}
	return part, err
}

// Close releases the reader.
func (r *diskReader) Close() error {
	if r.parts == nil {
		return r.Iterator.Close()
	}
	return errors.Join(r.parts.Close(), r.Iterator.Close())
}
