package fsm

import (
	"fmt"
	"slices"
)

// A list is a record that grows: what is added to it between two cuts is written as one part
// after the existing ones (a Pebble merge). If many small records arrive at once, this costs
// one write and one encryption instead of one each.
//
//	+-----------+---------------------------------------+
//	| size      | items, one after the other, kept as a |  per part, oldest first
//	| (uint32)  | record of their kind is               |
//	+-----------+---------------------------------------+
//
// Items must be self-delimiting: the store only sees their bytes. The parts of history lie elsewhere, see history.go.
const partHeader = 4

// Add appends an item to the list under key (StoreConfig.Lists), copying both. It returns the item's copy, which must not be modified. The caller
// holds the owner's lock.
func (s *Store) Add(key, item []byte) []byte {
	if !s.isList(key) {
		panic(fmt.Sprintf("add to %x, which is no list", key))
	}
	return s.pending.add(key, item)
}

// isList reports whether the record under key is a list.
func (s *Store) isList(key []byte) bool { return slices.Contains(s.cfg.Lists, key[0]) }

// ListReader reads lists as of one point in time.
type ListReader struct {
	s      *Store
	disk   *diskReader
	layers []*layer
}

// Lists returns a reader of lists. The caller holds the owner's lock, at least for reading,
// until the reader is closed.
func (s *Store) Lists() (*ListReader, error) {
	disk, layers, err := s.view()
	if err != nil {
		return nil, s.failRead(err)
	}
	return &ListReader{s, disk, layers}, nil
}

// Get returns all items of the list under key, nil if there are none. They must not be
// modified.
func (r *ListReader) Get(key []byte) ([]byte, error) {
	parts := make([][]byte, 0, len(r.layers)+1) // newest first
	known := false
	for i := len(r.layers) - 1; i >= 0 && !known; i-- {
		var value []byte
		value, known = r.layers[i].get(key)
		parts = append(parts, value)
	}
	if !known {
		kept, err := seek(r.disk.Iterator, key)
		if err == nil && kept != nil {
			kept, err = r.disk.opened(key, kept)
		}
		if err != nil {
			return nil, r.s.failRead(err)
		}
		parts = append(parts, kept)
	}
	return joined(parts), nil
}

// Close releases the reader.
func (r *ListReader) Close() error {
	if err := r.disk.Close(); err != nil {
		return r.s.failRead(err)
	}
	return nil
}

// joined concatenates a value's parts, given newest first; nil: there is no value.
func joined(parts [][]byte) (value []byte) {
	for _, part := range slices.Backward(parts) {
		switch {
		case value == nil:
			value = part
		case part != nil:
			value = slices.Concat(value, part)
		}
	}
	return value
}
