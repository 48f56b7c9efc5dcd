package fsm

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"
)

// Background work rewrites a database one table at a time, so the space that it needs doesn't grow with the state. It asks for that
// space before each table, and after each slice has the old files released, which the last snapshot still links.

const (
	// tableBytes is the size of the tables that Pebble writes, on every level.
	tableBytes = 4 << 20
	// sliceBytes is how much is rewritten before the old files are released. That links all others anew, so a large
	// database has larger slices. A node that is short of space releases them earlier by itself.
	sliceBytes = 32 << 20
	mostSlices = 100
)

// Work is a kind of background work that needs disk space.
type Work struct {
	What  string // for operators
	Frees bool   // it leaves more space than it finds
}

var (
	sweeping  = Work{"deleting history", true}
	scrubbing = Work{"removing deleted records", true}
	resealing = Work{"encrypting with a new data key", false}
)

// span is the keys in [lo, hi).
type span struct{ lo, hi []byte }

var allKeys = span{[]byte{0}, []byte{0xff, 0xff}}

// after returns the least key that is greater.
func after(key []byte) []byte { return append(slices.Clone(key), 0) }

func spanOf(t *pebble.SSTableInfo) span { return span{t.Smallest.UserKey, after(t.Largest.UserKey)} }

func (a span) empty() bool { return bytes.Compare(a.lo, a.hi) >= 0 }

// within returns the keys that are in both spans.
func (a span) within(b span) span {
	if bytes.Compare(b.lo, a.lo) > 0 {
		a.lo = b.lo
	}
	if bytes.Compare(b.hi, a.hi) < 0 {
		a.hi = b.hi
	}
	return a
}

// around returns the least span that has both.
func (a span) around(b span) span {
	switch {
	case a.empty():
		return b
	case b.empty():
		return a
	}
	return span{slices.MinFunc([][]byte{a.lo, b.lo}, bytes.Compare), slices.MaxFunc([][]byte{a.hi, b.hi}, bytes.Compare)}
}

// tables flushes, and returns the tables that have keys in a span.
func (s *Store) tables(keys span) ([]pebble.SSTableInfo, error) {
	if err := s.flushUnlessClosed(); err != nil {
		return nil, err
	}
	levels, err := s.db.SSTables(pebble.WithKeyRangeFilter(keys.lo, keys.hi))
	return slices.Concat(levels...), err
}

// byTable calls work with the pieces of a span, in order. A piece ends where a table does.
func (s *Store) byTable(keys span, work func(piece span) error) error {
	tables, err := s.tables(keys)
	ends := [][]byte{keys.hi}
	for i := range tables {
		ends = append(ends, spanOf(&tables[i]).within(keys).hi)
	}
	slices.SortFunc(ends, bytes.Compare)
	for _, end := range slices.CompactFunc(ends, bytes.Equal) {
		if err == nil {
			err = work(span{keys.lo, end})
		}
		keys.lo = end
	}
	return err
}

// edit changes records in a piece of byTable, and reports whether there were any. some fills a batch, and returns where to go on;
// nil: it is done.
//
// Each batch is flushed alone. Together with a cut, its table would reach from old history to the newest, and Pebble would rewrite all
// that lies between.
func (s *Store) edit(piece span, some func(*pebble.Iterator, *pebble.Batch) (next []byte, err error)) (changed bool, err error) {
	step := func() error {
		s.commitMu.Lock()
		defer s.commitMu.Unlock()
		s.hurried.Add(1) // cuts wait for these flushes
		defer s.hurried.Add(-1)
		if err := errors.Join(s.Err(), s.erasing.Err()); err != nil {
			return err
		}
		it, err := s.db.NewIter(&pebble.IterOptions{LowerBound: piece.lo, UpperBound: piece.hi})
		if err != nil {
			return err
		}
		batch := s.db.NewBatch()
		piece.lo, err = some(it, batch)
		if err = errors.Join(err, it.Close()); err == nil && !batch.Empty() {
			changed, err = true, s.flushUnlessClosed()
		}
		if err != nil || batch.Empty() {
			return errors.Join(err, batch.Close())
		}
		return errors.Join(s.commitBatch(batch), s.flushUnlessClosed())
	}
	for ; piece.lo != nil && err == nil; s.rest(resealEvery) {
		err = step()
	}
	return changed, err
}

// commitOwn commits a batch of the store's own records, between two cuts.
func (s *Store) commitOwn(fill func(*pebble.Batch) error) error {
	s.commitMu.Lock()
	defer s.commitMu.Unlock()
	if err := s.Err(); err != nil {
		return err
	}
	batch := s.db.NewBatch()
	if err := fill(batch); err != nil {
		return errors.Join(err, batch.Close())
	}
	return s.commitBatch(batch)
}

// flushUnlessClosed is flush for background work. Pebble repeats a failed flush for ever.
func (s *Store) flushUnlessClosed() error {
	s.unflushed.Store(0)
	flushed, err := s.db.AsyncFlush()
	if err != nil {
		return err
	}
	select {
	case <-flushed:
		return nil
	case <-s.erasing.Done():
		return ErrClosed
	}
}

// compact removes from the files what has been deleted or replaced in a span. A table that overlaps no other has nothing of that kind,
// and stays as it is.
func (s *Store) compact(w Work, keys span) error {
	tables, err := s.tables(keys)
	if err != nil {
		return err
	}
	var newest pebble.SeqNum
	for i := range tables {
		newest = max(newest, tables[i].LargestSeqNum)
	}
	for {
		levels, err := s.db.SSTables()
		if err != nil {
			return err
		}
		piece := firstOverlap(levels, keys, newest)
		if piece.empty() {
			return nil
		}
		size := mergeSize(levels, piece)
		err = s.withSpace(w, size, func() error { return s.db.Compact(s.erasing, piece.lo, piece.hi, false) })
		if errors.Is(err, errNoSpace) && s.erasing.Err() == nil {
			continue
		}
		if err != nil {
			return err
		}
		if keys.lo = piece.hi; s.unreleased.Add(size) >= max(sliceBytes, mergeSize(levels, allKeys)/mostSlices) {
			s.release()
		}
	}
}

// firstOverlap returns the first keys of a span that lie in two tables. Tables whose records are all later than newest don't count.
func firstOverlap(levels [][]pebble.SSTableInfo, keys span, newest pebble.SeqNum) span {
	var spans []span
	for _, tables := range levels {
		for i := range tables {
			if in := spanOf(&tables[i]).within(keys); !in.empty() && tables[i].SmallestSeqNum <= newest {
				spans = append(spans, in)
			}
		}
	}
	slices.SortFunc(spans, func(a, b span) int { return bytes.Compare(a.lo, b.lo) })
	for i := 1; i < len(spans); i++ {
		if both := spans[i].within(spans[i-1]); !both.empty() {
			return both
		}
	}
	return span{}
}

// mergeSize estimates how much a compaction writes: each level's tables in the span are merged with those of the next that they overlap.
func mergeSize(levels [][]pebble.SSTableInfo, keys span) (size uint64) {
	reach := keys
	for _, tables := range levels {
		if len(tables) == 0 {
			continue
		}
		above := reach
		reach = keys
		for i := range tables {
			table := spanOf(&tables[i])
			if !table.within(above).empty() {
				size += tables[i].Size
			}
			if !table.within(keys).empty() {
				reach = reach.around(table)
			}
		}
	}
	return size
}

// withSpace calls write once the disk can spare so many bytes.
func (s *Store) withSpace(w Work, size uint64, write func() error) error {
	if claim := s.cfg.Options.Claim; claim != nil {
		done, err := claim(s.erasing, w, size)
		if err != nil {
			return err
		}
		defer done()
	}
	return write()
}

// release has the files that were rewritten removed from the snapshots.
func (s *Store) release() {
	if s.unreleased.Store(0); s.cfg.Options.Shrunk != nil {
		s.cfg.Options.Shrunk()
	}
}

// retries handles an error of background work, and reports whether to try again. It rests first after damage, which may pass.
func (s *Store) retries(w Work, err error) bool {
	if err == nil || s.erasing.Err() != nil || s.Err() != nil {
		return false
	}
	if !s.survives(err) {
		_ = s.fail(fmt.Errorf("data folder %s: %s: %w", s.cfg.Dir, w.What, err))
		return false
	}
	s.rest(damageRetry)
	return true
}
