package fsm

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/cockroachdb/pebble/v2"
)

// maxWatched bounds the changes that a watch keeps for a reader that has stopped taking them.
const maxWatched = 4 << 20

// ErrWatchEnded means that a watch has missed changes: it was replaced, or they were too many.
var ErrWatchEnded = errors.New("the watch has ended")

// Watch lets a reader copy records while they change: it reads them all, and then those that have
// changed since, again and again. It sees only what is in Pebble, so reading doesn't hold up the machine.
// It is no part of the machine's state, and belongs to one replica.
type Watch struct {
	s     *Store
	wants func(key []byte) bool
	// Guarded by the store's commitMu.
	keys   map[string]struct{}
	ranges [][2][]byte
}

// Changes is what has happened to the watched records. A copy is up to date once it has deleted the ranges,
// and then read the keys again.
type Changes struct {
	Ranges [][2][]byte // [lo, hi)
	Keys   []string    // set or deleted, in order
	// Through is the last entry whose changes have all been reported.
	Through uint64
}

// Watch begins to note the changes of the keys that wants accepts, and the deletions of ranges that begin
// at one. It ends the store's earlier watch.
func (s *Store) Watch(wants func(key []byte) bool) *Watch {
	w := &Watch{s: s, wants: wants, keys: make(map[string]struct{})}
	s.commitMu.Lock() // a cut is either in Pebble already, or will be noted
	defer s.commitMu.Unlock()
	s.watch.Store(w)
	return w
}

// End stops noting changes.
func (w *Watch) End() { w.s.watch.CompareAndSwap(w, nil) }

// note adds the changes of a batch that is being committed. The caller holds commitMu.
func (w *Watch) note(batch *pebble.Batch) {
	for r := batch.Reader(); ; {
		kind, key, value, ok, err := r.Next()
		switch {
		case err != nil || len(w.keys) > maxWatched:
			w.End()
			w.keys = nil
			return
		case !ok:
			return
		case !w.wants(key):
		case kind == pebble.InternalKeyKindRangeDelete:
			w.ranges = append(w.ranges, [2][]byte{slices.Clone(key), slices.Clone(value)})
		default:
			w.keys[string(key)] = struct{}{}
		}
	}
}

// Take writes behind, unless a snapshot holds that back, and returns the changes since the last call. The
// caller must not hold the owner's lock.
func (w *Watch) Take() (Changes, error) {
	s := w.s
	if err := s.enter(); err != nil {
		return Changes{}, err
	}
	defer s.readers.Done()
	if err := s.commit(); err != nil { // an uncommitted cut would keep WriteBehind from sealing
		return Changes{}, err
	}
	if err := s.WriteBehind(); err != nil {
		return Changes{}, err
	}
	s.commitMu.Lock()
	keys, taken, ended := w.keys, Changes{Ranges: w.ranges, Through: s.committed}, s.watch.Load() != w
	w.keys, w.ranges = make(map[string]struct{}), nil
	s.commitMu.Unlock()
	if ended {
		return Changes{}, ErrWatchEnded
	}
	taken.Keys = slices.Sorted(maps.Keys(keys))
	return taken, nil
}

// WatchReader reads the records in Pebble as of one moment. The values are valid until the next call.
type WatchReader struct {
	s  *Store
	it *diskReader
}

// Reader opens a reader, which must be closed. The caller holds the owner's lock, at least for reading,
// and may release it afterwards.
func (w *Watch) Reader() (*WatchReader, error) {
	if w.s.stopped {
		return nil, ErrClosed
	}
	it, err := w.s.db.NewIter(nil)
	if err != nil {
		return nil, w.s.failRead(err)
	}
	w.s.readers.Add(1)
	return &WatchReader{w.s, &diskReader{Iterator: it, s: w.s}}, nil
}

// Get returns the value of a key, or all items of a list; nil if it is missing.
func (r *WatchReader) Get(key []byte) ([]byte, error) {
	r.it.SetBounds(nil, nil)
	kept, err := seek(r.it.Iterator, key)
	if err != nil || kept == nil {
		return nil, err
	}
	return r.it.opened(key, kept)
}

// Each calls visit with the records in [lo, hi) until it returns false. It returns the key of that record,
// or nil if it has come to the end.
func (r *WatchReader) Each(lo, hi []byte, visit func(key, value []byte) bool) (stopped []byte, err error) {
	r.it.SetBounds(lo, hi)
	for r.it.First(); r.it.Valid(); r.it.Next() {
		value, err := r.it.ValueAndErr()
		if err == nil {
			value, err = r.it.opened(r.it.Key(), value)
		}
		if err != nil {
			return nil, err
		}
		if !visit(r.it.Key(), value) {
			return slices.Clone(r.it.Key()), nil
		}
	}
	return nil, r.it.Error()
}

// Close releases the reader.
func (r *WatchReader) Close() error {
	defer r.s.readers.Done()
	if err := r.it.Close(); err != nil {
		return fmt.Errorf("data folder %s: read: %w", r.s.cfg.Dir, err)
	}
	return nil
}
