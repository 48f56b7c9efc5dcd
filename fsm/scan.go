package fsm

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
)

// Scan iterates over records in key order, as of the moment it was opened. It is used without
// the owner's lock, by one goroutine.
type Scan struct {
	s        *Store
	it       *diskReader
	overlay  []change // changes in the range, in scan order
	ranges   [][2][]byte
	back     bool // from the last record to the first
	started  bool
	applying bool // an entry depends on it
	bare     bool // it reads no values from the disk

	key, value []byte
	err        error
}

// Scan opens a scan of [lo, hi). The caller holds the owner's lock, at least for reading. The
// scan itself is used after the lock is released, and must be closed.
func (s *Store) Scan(lo, hi []byte) (*Scan, error) { return s.scan(lo, hi, false) }

// ScanBack is like Scan, but goes from the last record to the first.
func (s *Store) ScanBack(lo, hi []byte) (*Scan, error) { return s.scan(lo, hi, true) }

// LastKey returns the last key in [lo, hi), or nil. The caller holds the owner's lock, at least for reading.
func (s *Store) LastKey(lo, hi []byte) ([]byte, error) {
	c, err := s.scan(lo, hi, true)
	if err != nil {
		return nil, err
	}
	c.bare = true
	c.Next()
	return c.key, c.Close()
}

func (s *Store) scan(lo, hi []byte, back bool) (*Scan, error) {
	if s.stopped {
		return nil, ErrClosed
	}
	if len(lo) == 0 || lo[0] == 0 { // the store's own records lie at both ends
		lo = []byte{1}
	}
	if len(hi) > 0 && hi[0] == 0xff {
		hi = []byte{0xff}
	}
	c := &Scan{s: s, back: back, applying: s.applying}
	newest := make(map[string]change)
	disk, layers, err := s.view()
	if err != nil {
		return nil, c.failed(err)
	}
	for _, l := range layers {
		for _, r := range l.ranges {
			for key := range newest {
				if key >= string(r[0]) && key < string(r[1]) {
					delete(newest, key)
				}
			}
			c.ranges = append(c.ranges, r)
		}
		for change := range l.within(lo, hi) {
			top := *change
			if under, ok := newest[top.key]; ok && top.added {
				top.value, top.added = joined([][]byte{top.value, under.value}), under.added
			}
			newest[top.key] = top
		}
	}
	for _, top := range newest {
		c.overlay = append(c.overlay, top)
	}
	slices.SortFunc(c.overlay, func(a, b change) int { return c.compare(a.key, b.key) })
	disk.SetBounds(lo, hi)
	c.it = disk
	s.readers.Add(1)
	return c, nil
}

// compare returns a negative number if the scan visits a before b.
func (c *Scan) compare(a, b string) int {
	if c.back {
		a, b = b, a
	}
	return strings.Compare(a, b)
}

// step advances the iterator over the disk.
func (c *Scan) step() {
	switch {
	case c.started && c.back:
		c.it.Prev()
	case c.started:
		c.it.Next()
	case c.back:
		c.it.Last()
	default:
		c.it.First()
	}
	c.started = true
}

// Next moves to the next record and reports whether there is one.
func (c *Scan) Next() bool {
	if c.err != nil {
		return false
	}
	if !c.started || c.it.Valid() && bytes.Equal(c.it.Key(), c.key) {
		c.step()
	}
	for {
		onDisk := c.it.Valid()
		if onDisk && c.skipDeleted() {
			continue
		}
		if len(c.overlay) == 0 {
			return onDisk && c.take()
		}
		top := c.overlay[0]
		if onDisk && c.compare(string(c.it.Key()), top.key) < 0 {
			return c.take()
		}
		if onDisk && string(c.it.Key()) == top.key {
			if top.added {
				if !c.take() {
					return false
				}
				top.value = joined([][]byte{top.value, c.value})
			}
			c.step() // the newer value wins
		}
		c.overlay = c.overlay[1:]
		if top.value == nil {
			continue
		}
		c.key, c.value = append(c.key[:0], top.key...), top.value
		return true
	}
}

// skipDeleted moves the iterator past a range that is not deleted on disk yet, and reports whether it was in one.
func (c *Scan) skipDeleted() bool {
	for i, r := range c.ranges {
		if !covers(c.ranges[i:i+1], c.it.Key()) {
			continue
		}
		if c.back {
			c.it.SeekLT(r[0])
		} else {
			c.it.SeekGE(r[1])
		}
		return true
	}
	return false
}

func (c *Scan) take() bool {
	c.key = append(c.key[:0], c.it.Key()...)
	if c.bare {
		return true
	}
	if c.value, c.err = c.it.ValueAndErr(); c.err == nil {
		c.value, c.err = c.it.opened(c.key, c.value)
	}
	return c.err == nil
}

// Key returns the current key, valid until Next.
func (c *Scan) Key() []byte { return c.key }

// Value returns the current value, valid until Next.
func (c *Scan) Value() []byte { return c.value }

// Close ends the scan and returns the first error that occurred.
func (c *Scan) Close() error {
	err := c.err
	if itErr := c.it.Close(); err == nil {
		err = itErr
	}
	c.s.readers.Done()
	if err != nil {
		return c.failed(err)
	}
	return nil
}

func (c *Scan) failed(err error) error {
	if err = fmt.Errorf("data folder %s: read: %w", c.s.cfg.Dir, err); c.applying && IsDamage(err) {
		return c.s.fail(err)
	}
	return err
}
