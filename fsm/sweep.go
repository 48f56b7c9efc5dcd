package fsm

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cockroachdb/pebble/v2"
)

// When history is deleted or replaced, its lists are gone at once. Their parts lie in many segments, so each replica
// sweeps them away later, a little at a time. Until then it has a record:
//
//	"\0sweep" applied index(8) number(4)  →  first segment(8) last segment(8) length of lo(2) lo hi
var keySweep = []byte("\x00sweep")

const (
	// sweepKeys is how many keys are looked at before commits have their turn.
	sweepKeys = 4096
	// From longRun parts in a row on, they are deleted as a range.
	longRun = 16
	// In more than smallSweep bytes of segments, a table is left to the next scrub unless 1/sweptShare of it is deleted: one small tenant must not
	// cause all history to be rewritten.
	smallSweep = 4 << 30
	sweptShare = 8
)

// debris is the parts of the lists in [lo, hi) that some segments still have.
type debris struct {
	record      []byte // its key
	lo, hi      []byte
	first, last uint64 // segments
}

// include adds the segments of a list on disk.
func (d *debris) include(key, kept []byte) error {
	return eachPart(key, kept, func(part []byte, segment uint64) error {
		if part == nil {
			d.first, d.last = min(cmp.Or(d.first, segment), segment), max(d.last, segment)
		}
		return nil
	})
}

// note adds the record to a cut, unless there are no segments.
func (d *debris) note(c *cut) error {
	if d.last == 0 {
		return nil
	}
	c.debris++
	record := binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(slices.Clone(keySweep), c.index), c.debris)
	value := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, d.first), d.last)
	return c.batch.Set(record, slices.Concat(binary.BigEndian.AppendUint16(value, uint16(len(d.lo))), d.lo, d.hi), nil)
}

// noteRange notes the debris of a range that a cut deletes.
func (s *Store) noteRange(c *cut, keys span) error {
	if _, history := s.shelfOf(keys.lo); !history {
		return nil
	}
	it, err := s.db.NewIter(&pebble.IterOptions{LowerBound: keys.lo, UpperBound: keys.hi})
	if err != nil {
		return err
	}
	d := debris{lo: keys.lo, hi: keys.hi}
	for it.First(); it.Valid() && err == nil; it.Next() {
		var kept []byte
		if kept, err = it.ValueAndErr(); err == nil {
			err = d.include(it.Key(), kept)
		}
	}
	return errors.Join(err, it.Close(), d.note(c))
}

// noteList notes the debris of a list that a cut replaces or deletes.
func (s *Store) noteList(c *cut, key []byte) error {
	kept, err := s.read(key)
	if kept == nil {
		return err
	}
	d := debris{lo: key, hi: after(key)}
	return errors.Join(err, d.include(key, kept), d.note(c))
}

// debrisNow returns all debris, by its first segment.
func (s *Store) debrisNow() (all []debris, err error) {
	it, err := s.db.NewIter(&pebble.IterOptions{LowerBound: keySweep, UpperBound: slices.Concat(keySweep, []byte{0xff})})
	if err != nil {
		return nil, err
	}
	const keysAt = 2*segmentSize + 2
	for it.First(); it.Valid() && err == nil; it.Next() {
		var value []byte
		if value, err = it.ValueAndErr(); err != nil {
			break
		}
		if len(value) <= keysAt || len(value) <= keysAt+int(binary.BigEndian.Uint16(value[keysAt-2:])) {
			err = fmt.Errorf("record %x makes no sense", it.Key())
			break
		}
		keys, split := slices.Clone(value[keysAt:]), binary.BigEndian.Uint16(value[keysAt-2:])
		all = append(all, debris{slices.Clone(it.Key()), keys[:split], keys[split:], binary.BigEndian.Uint64(value), binary.BigEndian.Uint64(value[segmentSize:])})
	}
	slices.SortFunc(all, func(a, b debris) int { return cmp.Compare(a.first, b.first) })
	return all, errors.Join(err, it.Close())
}

// sweeper sweeps whenever there is debris, and scrubs, until the store is closed.
func (s *Store) sweeper() {
	defer s.readers.Done()
	var rested <-chan time.Time // nil: it may scrub
	for s.erasing.Err() == nil {
		scrubbed, err := s.tidy(rested == nil)
		if s.retries(sweeping, err) {
			continue
		}
		if err != nil {
			return
		}
		if scrubbed {
			rested = time.NewTimer(scrubEvery).C
		}
		select {
		case <-s.littered:
		case <-rested:
			rested = nil
		case <-s.erasing.Done():
		}
	}
}

// tidy does what the cuts so far have left to the sweeper.
func (s *Store) tidy(mayScrub bool) (scrubbed bool, err error) {
	s.commitMu.Lock()
	rewritten, bundles := s.unswept, s.bundles
	s.unswept, s.bundles[0].closed, s.bundles[1].closed = rewrites{}, span{}, span{}
	s.commitMu.Unlock()
	defer s.backlog.Add(-rewritten.bytes)
	if err := errors.Join(s.lower(bundles[0].closed), s.lower(bundles[1].closed)); err != nil {
		return false, err
	}
	asked, err := s.read(keyScrub) // before the debris, which it has to cover
	if err != nil {
		return false, err
	}
	swept, err := s.sweepAll()
	if err == nil && !rewritten.keys.empty() {
		swept, err = true, s.compact(sweeping, rewritten.keys)
	}
	if err == nil && mayScrub && asked != nil {
		scrubbed, err = true, s.scrub(asked)
	}
	if swept || scrubbed {
		s.release()
	}
	return scrubbed, err
}

// sweepAll sweeps the debris that there is now, and reports whether there was any. That in the same tables is swept in one pass.
func (s *Store) sweepAll() (some bool, err error) {
	all, err := s.debrisNow()
	for _, h := range shelves {
		left := slices.DeleteFunc(slices.Clone(all), func(d debris) bool { on, _ := s.shelfOf(d.lo); return on != h })
		for len(left) > 0 && err == nil {
			n, last := 1, left[0].last
			for ; n < len(left) && (left[n].first <= last || s.size(h.segments(last, left[n].first)) < tableBytes); n++ {
				last = max(last, left[n].last)
			}
			err, left = s.sweep(h, h.segments(left[0].first, last), left[:n]), left[n:]
		}
	}
	return len(all) > 0, err
}

// size estimates what a span takes on disk.
func (s *Store) size(keys span) uint64 {
	size, _ := s.db.EstimateDiskUsage(keys.lo, keys.hi) // whoever reads the span gets the error
	return size
}

// sweep deletes some debris, which is all in these segments, and frees the disk.
func (s *Store) sweep(h shelf, segments span, all []debris) error {
	slices.SortFunc(all, func(a, b debris) int { return bytes.Compare(a.lo, b.lo) })
	b, small := broom{shelf: h, all: all}, s.size(segments) <= smallSweep
	err := s.byTable(segments, func(piece span) error {
		b.swept = 0
		if _, err := s.edit(piece, b.sweepSome); err != nil || !small && b.swept < s.size(piece)/sweptShare {
			return err
		}
		return s.compact(sweeping, piece)
	})
	if err != nil {
		return err
	}
	return s.commitOwn(func(batch *pebble.Batch) (err error) {
		for _, d := range all {
			err = errors.Join(err, batch.Delete(d.record, nil))
		}
		return err
	})
}

// broom goes through the segments of a shelf, and skips the lists that have no debris.
type broom struct {
	shelf shelf
	all   []debris // by lo
	swept uint64   // bytes

	segment uint64
	ahead   []debris // of that segment, without what is behind
	run     [][]byte // keys to be deleted that follow each other; of a long run, the first ones and the last
}

// sweepSome deletes debris from the iterator's beginning on. It returns where to go on; nil: it has come to the end.
func (b *broom) sweepSome(it *pebble.Iterator, batch *pebble.Batch) (next []byte, err error) {
	it.First()
	for n := 0; it.Valid() && err == nil; n++ {
		if n == sweepKeys {
			next = slices.Clone(it.Key())
			break
		}
		segment, list := splitPartKey(it.Key())
		if segment != b.segment {
			b.segment, b.ahead = segment, slices.DeleteFunc(slices.Clone(b.all), func(d debris) bool { return segment < d.first || segment > d.last })
		}
		for len(b.ahead) > 0 && bytes.Compare(list, b.ahead[0].hi) >= 0 {
			b.ahead = b.ahead[1:]
		}
		if len(b.ahead) > 0 && bytes.Compare(list, b.ahead[0].lo) >= 0 {
			value := it.LazyValue()
			b.run, b.swept = append(b.run[:min(len(b.run), longRun-1)], slices.Clone(it.Key())), b.swept+uint64(len(list)+value.Len())
			it.Next()
			continue
		}
		to := []byte{0xff}
		if err = b.endRun(batch); len(b.ahead) > 0 {
			to = b.ahead[0].lo
		}
		it.SeekGE(b.shelf.key(nil, segment, to))
	}
	return next, errors.Join(err, b.endRun(batch))
}

func (b *broom) endRun(batch *pebble.Batch) (err error) {
	run := b.run
	if b.run = b.run[:0]; len(run) == longRun {
		return batch.DeleteRange(run[0], append(run[longRun-1], 0), nil)
	}
	for _, key := range run {
		err = errors.Join(err, batch.Delete(key, nil))
	}
	return err
}
