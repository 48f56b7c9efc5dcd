package fsm

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/panics"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/plant"
)

// cut holds everything that changed between two points in the log. It is written to Pebble as
// one batch, together with the index of its last entry.
type cut struct {
	layer  *layer
	dirty  *layer        // the owner's records that are yet to be encrypted
	batch  *pebble.Batch // the owner's other records; the layers follow at the commit
	index  uint64
	format Format
	debris uint32 // records of that in its batch, see sweep.go
}

// Writer receives the records that a machine keeps in memory and writes behind. Keys and
// values are copied.
type Writer struct {
	ring *keyring
	cut  *cut
}

// Set writes a record. Records to be encrypted are only set aside, since the owner's lock is
// held.
func (w *Writer) Set(key, value []byte) {
	if w.cut.layer.imports { // the layer is written last
		w.cut.layer.set(key, value)
		return
	}
	if w.ring != nil {
		if _, sealed, err := w.ring.sealing.Scope(key); sealed || err != nil {
			w.cut.dirty.set(key, value)
			return
		}
	}
	_ = w.cut.batch.Set(key, value, nil) // fails only on a closed batch
}

// Delete removes a record.
func (w *Writer) Delete(key []byte) {
	if w.cut.layer.imports {
		w.cut.layer.put(key, nil)
		return
	}
	_ = w.cut.batch.Delete(key, nil)
}

// keptBatch is the largest batch whose memory is reused.
const keptBatch = 16 << 20

// seal turns the pending changes into a cut. The caller holds the owner's lock, between two
// entries.
func (s *Store) seal() {
	defer func() {
		if recovered := recover(); recovered != nil {
			_ = s.failStoring(recovered) // the next commit or Apply returns it
		}
	}()
	batch := s.db.NewBatchWithSize(int(s.batchBytes.Load()), pebble.WithMaxRetainedSizeBytes(keptBatch))
	c := &cut{layer: s.pending, dirty: newLayer(s.dirtyKeys), batch: batch, index: s.applied, format: s.format}
	s.owner.WriteDirty(&Writer{ring: s.ring, cut: c})
	if plant.On(plant.TornCut) {
		// Older than the records in the cut: their entries would be applied again.
		c.index = s.sealed
	}
	// Size hints: the next cut is probably similar.
	s.dirtyKeys, s.pending = len(c.dirty.changes), newLayer(c.layer.keys())
	s.sealed = s.applied
	s.mu.Lock()
	s.cuts = append(s.cuts, c)
	s.mu.Unlock()
}

// failStoring is Recovered for a panic of the write-behind.
func (s *Store) failStoring(recovered any) error {
	return s.fail(fmt.Errorf("%w: %w", panics.ErrInStorage, panics.Report(s.log, panics.Machine, recovered)))
}

// handOver seals the pending changes. It returns false if some are left, because a snapshot
// holds back the write-behind or an earlier cut is not committed yet.
func (s *Store) handOver() (done bool) {
	s.owner.Lock()
	defer s.owner.Unlock()
	if s.stopped || s.applied == s.sealed || s.Err() != nil {
		return true
	}
	if s.held {
		return false
	}
	s.mu.Lock()
	waiting := len(s.cuts)
	s.mu.Unlock()
	if waiting > 0 {
		return false
	}
	s.seal()
	return true
}

// commit writes the sealed cuts to Pebble, oldest first.
func (s *Store) commit() (err error) {
	s.commitMu.Lock()
	defer s.commitMu.Unlock()
	defer func() {
		if recovered := recover(); recovered != nil {
			err = s.failStoring(recovered)
		}
	}()
	for {
		s.mu.Lock()
		if len(s.cuts) == 0 {
			s.mu.Unlock()
			return s.Err()
		}
		c := s.cuts[0]
		s.mu.Unlock()
		if err := s.commitCut(c); err != nil {
			return s.fail(fmt.Errorf("data folder %s: write: %w", s.cfg.Dir, err))
		}
		// Only now: records may leave memory once they are in Pebble, not before.
		s.mu.Lock()
		s.cuts = append([]*cut(nil), s.cuts[1:]...)
		s.mu.Unlock()
	}
}

func (s *Store) commitCut(c *cut) error {
	if err := cmp.Or(s.Err(), s.piledUp()); err != nil {
		return err
	}
	keys, err := s.followKeys(c)
	if err != nil {
		return err
	}
	for _, l := range [...]*layer{c.dirty, c.layer} {
		if err := s.fill(c, l); err != nil {
			return err
		}
	}
	if err := errors.Join(noteScrub(c), c.batch.Set(keyApplied, binary.BigEndian.AppendUint64(nil, c.index), nil)); err != nil {
		return err
	}
	if c.format != s.written {
		if err := c.batch.Set(keyKind, s.kind(c.format), nil); err != nil {
			return err
		}
		s.written = c.format
	}
	batch := c.batch
	c.batch = nil // Pebble may reuse it
	s.batchBytes.Store(int64(min(batch.Len()+batch.Len()/4, cutBytes)))
	if w := s.watch.Load(); w != nil {
		w.note(batch)
	}
	if err := s.commitBatch(batch); err != nil {
		return err
	}
	s.committed = c.index
	s.unswept.add(c.layer.rewrites)
	closed := slices.ContainsFunc(s.bundles[:], func(b bundle) bool { return !b.closed.empty() })
	if closed || c.debris > 0 || c.layer.scrubs || s.unswept.bytes > 0 {
		signal(s.littered)
	}
	if keys.destroyed {
		s.eraseKeys()
	}
	if keys.replaced {
		s.startReseal()
	}
	return nil
}

// commitBatch writes and closes a batch, and flushes now and then. The caller holds commitMu.
func (s *Store) commitBatch(batch *pebble.Batch) error {
	size := int64(batch.Len())
	if err := batch.Commit(pebble.NoSync); err != nil {
		return errors.Join(err, batch.Close())
	}
	if err := batch.Close(); err != nil {
		return err
	}
	if s.unflushed.Add(size) >= s.cfg.Options.FlushBytes {
		return s.beginFlush()
	}
	return nil
}

// fill adds a layer's changes to a cut's batch, encrypting them as configured.
func (s *Store) fill(c *cut, l *layer) error {
	for _, r := range l.ranges {
		if err := errors.Join(s.noteRange(c, span{r[0], r[1]}), c.batch.DeleteRange(r[0], r[1], nil)); err != nil {
			return err
		}
	}
	var shelved [len(shelves)][]*change
	var room []byte
	whole := func(c *change) *change { // valid until the next call
		if c.items != (chain{}) {
			room = l.items.appendChain(append(room[:0], c.value...), c.items)
			c.value = room
		}
		return c
	}
	changes := l.sorted() // Pebble inserts a key much faster next to the one before
	for i := range changes {
		change := &changes[i]
		key := change.bytes()
		h, history := s.shelfOf(key)
		history = history && c.format >= historyFormat
		var err error
		if history && !change.added {
			err = s.noteList(c, key)
		}
		switch {
		case err != nil:
		case change.value == nil && change.items == (chain{}):
			err = c.batch.Delete(key, nil)
		case history:
			at := slices.Index(shelves[:], h)
			shelved[at], err = append(shelved[at], change), pointAt(c.batch, c.index, key, change)
		default:
			err = s.write(c.batch, key, whole(change))
		}
		if err != nil {
			return err
		}
	}
	for i, h := range shelves {
		before := c.batch.Len()
		for _, change := range shelved[i] {
			if err := s.shelve(c.batch, h, c.index, whole(change)); err != nil {
				return err
			}
		}
		if err := s.bundles[i].add(c.batch, h, c.index, c.batch.Len()-before); err != nil {
			return err
		}
	}
	return nil
}

// write adds a value to a batch in its encoding on disk.
func (s *Store) write(batch *pebble.Batch, key []byte, c *change) error {
	kept, err := s.ring.of(key)
	if err != nil {
		return err
	}
	value := s.ring.pack(&kept, c.value)
	set, size, header := batch.SetDeferred, kept.size(value), 0
	if c.added {
		set = batch.MergeDeferred
	}
	if s.isList(key) {
		header = partHeader
	}
	op := set(len(key), header+size)
	copy(op.Key, key)
	if header > 0 {
		binary.BigEndian.PutUint32(op.Value, uint32(size))
	}
	s.ring.seal(op.Value[header:], &kept, key, value)
	return op.Finish()
}

// beginFlush starts making the committed records durable, without waiting for it.
func (s *Store) beginFlush() error {
	if s.unflushed.Swap(0) == 0 {
		return nil
	}
	_, err := s.db.AsyncFlush()
	return err
}

// run writes behind until the store is closed.
func (s *Store) run() {
	defer close(s.done)
	// Armed by the first entry after a cut, so an idle machine costs nothing.
	write := time.NewTimer(time.Hour)
	write.Stop()
	defer write.Stop()
	cut := func() {
		if !s.handOver() {
			write.Reset(min(s.cfg.Options.WriteEvery, cutPause)) // held back: try again
		}
		_ = s.commit() // the error is stored: the next Apply returns it
	}
	beginFlush := func() {
		if err := s.beginFlush(); err != nil {
			_ = s.fail(fmt.Errorf("data folder %s: flush: %w", s.cfg.Dir, err))
		}
	}
	flush, stopFlush := ticker(s.cfg.Options.FlushEvery)
	defer stopFlush()
	for {
		select {
		case <-s.stop:
			return
		case <-s.changed:
			write.Reset(s.cfg.Options.WriteEvery)
		case <-s.full:
			cut()
		case <-s.urgent:
			cut()
			beginFlush()
		case <-write.C:
			cut()
		case <-s.wake:
			_ = s.commit()
		case <-flush:
			beginFlush()
		}
	}
}

// ticker returns a channel that ticks every d, or never if d is negative.
func ticker(d time.Duration) (<-chan time.Time, func()) {
	if d < 0 {
		return nil, func() {}
	}
	t := time.NewTicker(d)
	return t.C, t.Stop
}

// WriteBehind seals the pending changes and waits until they are in Pebble. The caller must
// not hold the owner's lock.
func (s *Store) WriteBehind() error {
	s.handOver()
	return s.commit()
}

// Flush makes everything applied durable. The caller must not hold the owner's lock.
func (s *Store) Flush() error {
	if err := s.commit(); err != nil { // an uncommitted cut would keep handOver from sealing
		return err
	}
	if err := s.WriteBehind(); err != nil {
		return err
	}
	if err := s.flushNow(); err != nil {
		return s.fail(fmt.Errorf("data folder %s: flush: %w", s.cfg.Dir, err))
	}
	return s.Err()
}

// flushNow flushes without pauses, since a caller is waiting.
func (s *Store) flushNow() error {
	s.hurried.Add(1)
	defer s.hurried.Add(-1)
	return s.flush()
}

func (s *Store) flush() error {
	s.unflushed.Store(0)
	return s.db.Flush()
}

// Cuts are rare, so that a record that changes often is written seldom, and a tenant's history is compressed together.
// One comes early once there is this much, since the owner waits while its records are encoded, and scans look through the rest.
const (
	cutRecords = 32 << 10
	cutBytes   = 48 << 20
	cutRanges  = 256
	// cutPause is the pause after a cut was held back.
	cutPause = 200 * time.Millisecond
	// dirtyRecordBytes is the estimated size of a record in the owner's memory.
	dirtyRecordBytes = 384
)

// Crowded is called after each entry, with the number of records that WriteDirty would write. It reports whether so
// much is waiting that applying entries has to wait, too: the owner releases its lock and
// calls WriteBehind. The caller holds the owner's lock.
func (s *Store) Crowded(dirty int) bool {
	if s.held {
		return false
	}
	p := s.pending
	keys := s.ring != nil && len(p.kinds[s.ring.sealing.KeyPrefix]) > 0 // a deleted or replaced data key leaves the disk at once
	if keys || max(dirty, len(p.changes)) > cutRecords || p.bytes > cutBytes || len(p.ranges) > cutRanges || p.rewrites.bytes >= backlogBytes {
		s.CutSoon()
	}
	return p.bytes+int64(dirty)*dirtyRecordBytes > s.cfg.Options.DirtyBytes
}

// CutSoon has the changes so far written early, without waiting for that. The caller holds the owner's lock.
func (s *Store) CutSoon() {
	if p := s.pending; !s.held && !p.full && s.cfg.Options.WriteEvery >= 0 {
		p.full = true
		signal(s.full)
	}
}

// FlushSoon has the changes so far made durable, without waiting for that. The caller holds the owner's lock.
func (s *Store) FlushSoon() {
	if s.cfg.Options.WriteEvery >= 0 {
		signal(s.urgent)
	}
}

// pebbleLogger keeps Pebble quiet. After a fatal error, which leaves Pebble's state undefined,
// it ends the process or the calling goroutine's work.
type pebbleLogger struct{ s *Store }

// Infof discards Pebble's progress reports.
func (pebbleLogger) Infof(string, ...any) {}

// Errorf logs a warning.
func (l pebbleLogger) Errorf(format string, args ...any) {
	l.s.log.Warn("pebble: "+fmt.Sprintf(format, args...), "group", l.s.cfg.Group)
}

// Fatalf never returns, as Pebble requires. Without a Fatal callback it exits.
func (l pebbleLogger) Fatalf(format string, args ...any) {
	l.s.stuck.Store(true)
	_ = l.s.fail(fmt.Errorf("data folder %s: %s", l.s.cfg.Dir, fmt.Sprintf(format, args...)))
	if l.s.cfg.Options.Fatal == nil {
		os.Exit(1)
	}
	select {}
}
