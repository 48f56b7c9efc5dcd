package fsm

import (
	"errors"
	"slices"
)

// A call of Measure ends once it has read so many bytes, or records and parts.
const measureBytes, measureReads = 8 << 20, 4096

// Measure returns about how many bytes the records in [lo, hi) take on disk, with their history. If they are many, it stops before
// the key next. It leaves out what is not written behind yet. The caller must not hold the owner's lock.
func (s *Store) Measure(lo, hi []byte) (size uint64, next []byte, err error) {
	if err := s.enter(); err != nil {
		return 0, nil, err
	}
	defer s.readers.Done()
	it, err := s.db.NewIter(nil)
	if err != nil {
		return 0, nil, s.failRead(err)
	}
	r, reads := &diskReader{Iterator: it, s: s}, 0
	defer func() { err = errors.Join(err, r.Close()) }()
	count := func(value []byte) { size, reads = size+uint64(len(r.Key())+len(value)), reads+1 }
	r.SetBounds(lo, hi)
	for r.First(); r.Valid(); r.Next() {
		if size >= measureBytes || reads >= measureReads {
			return size, slices.Clone(r.Key()), nil
		}
		kept, err := r.ValueAndErr()
		if count(kept); err == nil && s.isList(r.Key()) {
			err = eachPart(r.Key(), kept, func(part []byte, segment uint64) (err error) {
				if part == nil {
					part, err = r.part(segment, r.Key())
					count(part)
				}
				return err
			})
		}
		if err != nil {
			return 0, nil, err
		}
	}
	return size, nil, r.Error()
}
