package fsm

import (
	"errors"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// The replicas of a group apply the same entries, so their databases flush and compact at
// about the same time, each as fast as it can, and checkouts would wait for the processors.
// Both have more time than they need until the next one is due, so they pause in between.

const (
	// restAfter is how many bytes a flush or a compaction writes before it pauses: about half
	// a millisecond's work.
	restAfter = 64 << 10
	flushRest = time.Millisecond
	mergeRest = 2 * time.Millisecond
	// The categories under which Pebble writes these files.
	flushFiles vfs.DiskWriteCategory = "pebble-memtable-flush"
	mergeFiles vfs.DiskWriteCategory = "pebble-compaction"
	// mergeTables is how many L0 tables are compacted at a time.
	mergeTables = 12
	// A compaction gives up rather than take the last mergeFloor bytes of the disk, which the log needs. Pebble then deletes
	// what it has written, and tries again after floorRest.
	mergeFloor = 6 * tableBytes
	floorRest  = 5 * time.Second
)

var errNoSpace = errors.New("the disk has no space for a compaction")

// pacedFS makes flushes and compactions pause between their writes.
type pacedFS struct {
	vfs.FS
	store *Store
}

// Create implements vfs.FS.
func (p pacedFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	if category == mergeFiles && p.store.cfg.Options.Claim != nil {
		if p.store.mergeFailed.Swap(false) { // Pebble repeats it at once
			p.store.rest(floorRest)
		}
		if disk, err := p.GetDiskUsage(p.store.path); err == nil && disk.AvailBytes < mergeFloor {
			p.store.rest(floorRest)
			return nil, errNoSpace
		}
	}
	f, err := p.FS.Create(name, category)
	switch {
	case err != nil:
		return nil, err
	case category == flushFiles:
		return &pacedFile{File: f, rest: p.store.restFlush}, nil
	case category == mergeFiles:
		return &pacedFile{File: f, rest: p.store.restMerge}, nil
	}
	return f, nil
}

// Unwrap implements vfs.FS.
func (p pacedFS) Unwrap() vfs.FS { return p.FS }

// pacedFile is written by the single goroutine of a flush or compaction. It collects restAfter bytes for each write, since
// Pebble's small ones would cost the kernel more.
type pacedFile struct {
	vfs.File
	rest      func()
	collected []byte
}

// Write implements io.Writer.
func (f *pacedFile) Write(b []byte) (int, error) {
	if f.collected = append(f.collected, b...); len(f.collected) < restAfter {
		return len(b), nil
	}
	if err := f.pass(); err != nil {
		return 0, err
	}
	f.rest()
	return len(b), nil
}

// pass writes what is collected.
func (f *pacedFile) pass() (err error) {
	if len(f.collected) > 0 {
		_, err = f.File.Write(f.collected)
	}
	f.collected = f.collected[:0]
	return err
}

// Sync implements vfs.File.
func (f *pacedFile) Sync() error { return errors.Join(f.pass(), f.File.Sync()) }

// SyncData implements vfs.File.
func (f *pacedFile) SyncData() error { return errors.Join(f.pass(), f.File.SyncData()) }

// SyncTo implements vfs.File.
func (f *pacedFile) SyncTo(length int64) (whole bool, err error) {
	if err := f.pass(); err != nil {
		return false, err
	}
	return f.File.SyncTo(length)
}

// Close implements io.Closer.
func (f *pacedFile) Close() error { return errors.Join(f.pass(), f.File.Close()) }

// merges tracks whether compactions keep up with flushes.
type merges struct {
	flushes atomic.Int64 // tables added to L0
	begun   atomic.Int64 // value of flushes when the last L0 compaction began
}

func (m *merges) listen(l *pebble.EventListener) {
	l.FlushEnd = func(pebble.FlushInfo) { m.flushes.Add(1) }
	l.CompactionBegin = func(info pebble.CompactionInfo) {
		if len(info.Input) > 0 && info.Input[0].Level == 0 {
			m.begun.Store(m.flushes.Load())
		}
	}
}

// restMerge pauses, unless the next compaction is due.
func (s *Store) restMerge() {
	if s.merges.flushes.Load()-s.merges.begun.Load() < mergeTables {
		s.rest(mergeRest)
	}
}

// restFlush pauses, unless a caller is waiting for the flush or much has been written since it
// began.
func (s *Store) restFlush() {
	if s.hurried.Load() == 0 && s.unflushed.Load() < s.cfg.Options.FlushBytes/4 {
		s.rest(flushRest)
	}
}

// rest returns after d, or when the store is closed.
func (s *Store) rest(d time.Duration) {
	pause := time.NewTimer(d)
	defer pause.Stop()
	select {
	case <-pause.C:
	case <-s.erasing.Done():
	}
}
