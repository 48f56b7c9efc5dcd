package fsm

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cockroachdb/pebble/v2"
)

// A data key is replaced like any record. Each replica then encrypts what lies under the old key
// anew, a little at a time, and keeps the old key until that is done:
//
//	"\0replaced" scope(4) applied index(8)  →  the old key, wrapped; empty: that of Sealer.GroupKey
//
// These records are in the database's files alone, and so in snapshots. A replica that restarts, or
// gets such a snapshot, goes on.
var keyReplaced = []byte("\x00replaced")

const (
	// How much is looked through before commits have their turn.
	resealRecords = 1000
	resealBytes   = 1 << 20
	// resealEvery leaves most of the disk and the processors to others.
	resealEvery = 20 * time.Millisecond
)

func replacedKeys(scope uint32) []byte {
	return binary.BigEndian.AppendUint32(slices.Clone(keyReplaced), scope)
}

// keepReplaced keeps the data key that a cut replaces, if it does.
func (s *Store) keepReplaced(c *cut, changed *change) (kept bool, err error) {
	old, err := s.read([]byte(changed.key))
	scope := binary.BigEndian.Uint32([]byte(changed.key[1:]))
	if err != nil || old == nil && scope != 0 || old != nil && bytes.Equal(old, changed.value) {
		return false, err
	}
	record := replacedKeys(scope)
	return true, c.batch.Set(binary.BigEndian.AppendUint64(record, c.index), old, nil)
}

// replacedNow returns the records of replaced keys on disk, by their keys.
func (s *Store) replacedNow() (map[string][]byte, error) {
	it, err := s.db.NewIter(&pebble.IterOptions{LowerBound: keyReplaced, UpperBound: append(keyReplaced[:len(keyReplaced):len(keyReplaced)], 0xff)})
	if err != nil {
		return nil, err
	}
	found := make(map[string][]byte)
	for it.First(); it.Valid() && err == nil; it.Next() {
		var wrapped []byte
		if wrapped, err = it.ValueAndErr(); err == nil {
			found[string(it.Key())] = slices.Clone(wrapped)
		}
		if len(it.Key()) != len(keyReplaced)+12 {
			err = fmt.Errorf("record %x makes no sense", it.Key())
		}
	}
	return found, errors.Join(err, it.Close())
}

// startReseal starts reseal, unless it is running. The caller holds commitMu.
func (s *Store) startReseal() {
	if s.resealing || s.erasing.Err() != nil { // closing: the next start goes on
		return
	}
	s.resealing = true
	s.readers.Go(func() {
		for again := true; again; {
			again = s.retries(resealing, s.reseal())
		}
	})
}

// reseal encrypts everything that lies under replaced keys with their successors, and forgets the
// replaced ones, until there are none.
func (s *Store) reseal() error {
	for {
		s.commitMu.Lock()
		replaced, err := s.replacedNow()
		if err != nil || len(replaced) == 0 {
			s.resealing = err != nil
			s.commitMu.Unlock()
			return err
		}
		s.commitMu.Unlock()
		scopes := make(map[uint32]bool)
		for key := range replaced {
			scopes[binary.BigEndian.Uint32([]byte(key[len(keyReplaced):]))] = true
		}
		if err := s.byTable(allKeys, func(piece span) error { return s.resealPiece(piece, scopes) }); err != nil {
			return err
		}
		s.release()
		if err := s.forgetReplaced(replaced); err != nil {
			return err
		}
		s.log.Info("records are encrypted with new data keys, and the old keys are deleted", "group", s.cfg.Group, "tenants", len(scopes))
	}
}

// resealPiece is reseal for a piece of byTable.
func (s *Store) resealPiece(piece span, scopes map[uint32]bool) error {
	var changed bool
	err := s.withSpace(resealing, 2*s.size(piece), func() (err error) { // once as changes, once merged
		changed, err = s.edit(piece, func(it *pebble.Iterator, batch *pebble.Batch) ([]byte, error) { return s.resealSome(it, batch, scopes) })
		return err
	})
	if err != nil || !changed {
		return err
	}
	return s.compact(resealing, piece)
}

// resealSome is a step of edit.
func (s *Store) resealSome(it *pebble.Iterator, batch *pebble.Batch, scopes map[uint32]bool) (next []byte, err error) {
	records, size := 0, 0
	for it.First(); it.Valid() && err == nil; it.Next() {
		if records++; records > resealRecords || size > resealBytes {
			next = slices.Clone(it.Key())
			break
		}
		segment, key := splitPartKey(it.Key())
		if key == nil {
			key = it.Key()
		}
		if key[0] == 0 { // the store's own
			continue
		}
		var how keeping
		if how, err = s.ring.of(key); err != nil || !how.sealed || !scopes[how.scope] {
			continue
		}
		var kept []byte
		if kept, err = it.ValueAndErr(); err == nil {
			size += len(kept)
			err = s.resealOne(batch, segment, key, kept)
		}
	}
	return next, err
}

// resealOne adds a record, or its part in a segment, to the batch if it lies under a replaced key.
func (s *Store) resealOne(batch *pebble.Batch, segment uint64, key, kept []byte) error {
	if segment == 0 && s.isList(key) {
		return s.resealList(batch, key, kept)
	}
	anew, err := s.resealed(key, kept)
	switch h, _ := s.shelfOf(key); {
	case err != nil && segment != 0: // debris has lost its key if the tenant was removed
		if listed, readErr := s.hasPart(key, segment); readErr != nil || !listed {
			return readErr
		}
		return err
	case anew == nil:
		return err
	case segment != 0:
		key = h.key(nil, segment, key)
	}
	return batch.Set(key, anew, nil)
}

// resealList is resealOne for the parts that a list has under its own key.
func (s *Store) resealList(batch *pebble.Batch, key, kept []byte) error {
	var list []byte
	err := eachPart(key, kept, func(part []byte, segment uint64) error {
		if part == nil {
			list = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32(list, elsewhere), segment)
			return nil
		}
		anew, err := s.resealed(key, part)
		if anew != nil {
			part = anew
		}
		list = append(binary.BigEndian.AppendUint32(list, uint32(len(part))), part...)
		return err
	})
	if err != nil || bytes.Equal(list, kept) {
		return err
	}
	return batch.Set(key, list, nil)
}

// resealed returns a value under the present data key, or nil if it does not lie under a replaced one.
func (s *Store) resealed(key, kept []byte) ([]byte, error) {
	how, err := s.ring.of(key)
	if err != nil {
		return nil, err
	}
	value, err := how.open(nil, key, kept)
	if err != nil || !how.replaced {
		return nil, err
	}
	value = s.ring.pack(&how, value)
	anew := make([]byte, how.size(value))
	s.ring.seal(anew, &how, key, value)
	return anew, nil
}

// hasPart reports whether a list has a part in a segment.
func (s *Store) hasPart(key []byte, segment uint64) (has bool, err error) {
	kept, err := s.read(key)
	if err != nil {
		return false, err
	}
	err = eachPart(key, kept, func(_ []byte, in uint64) error {
		has = has || in == segment
		return nil
	})
	return has, err
}

// forgetReplaced deletes replaced keys that nothing is encrypted with any more.
func (s *Store) forgetReplaced(replaced map[string][]byte) error {
	err := s.commitOwn(func(batch *pebble.Batch) (err error) {
		for key := range replaced {
			err = errors.Join(err, batch.Delete([]byte(key), nil))
		}
		return err
	})
	if err == nil {
		s.eraseKeys()
	}
	return err
}

// DataKeys calls each with every data key on disk, wrapped, and reports whether anything may still lie
// under one that was replaced. The caller holds the owner's lock, at least for reading.
func (s *Store) DataKeys(each func(scope uint32, wrapped []byte)) (replacing bool, err error) {
	it, err := s.db.NewIter(nil)
	if err != nil {
		return false, s.failRead(err)
	}
	replacing = it.SeekGE(keyReplaced) && bytes.HasPrefix(it.Key(), keyReplaced)
	err = it.Error() // the next seek forgets it
	prefix := []byte{s.cfg.Sealing.KeyPrefix}
	for ok := it.SeekGE(prefix); ok && bytes.HasPrefix(it.Key(), prefix) && err == nil; ok = it.Next() {
		var wrapped []byte
		if wrapped, err = it.ValueAndErr(); err == nil {
			each(binary.BigEndian.Uint32(it.Key()[1:]), slices.Clone(wrapped))
		}
	}
	if err = errors.Join(err, it.Error(), it.Close()); err != nil {
		return false, s.failRead(err)
	}
	return replacing, nil
}

// Purge rewrites the database's files without what has been deleted or replaced.
func (s *Store) Purge() error {
	if err := s.enter(); err != nil {
		return err
	}
	defer s.readers.Done()
	err := s.WriteBehind()
	if err == nil {
		_, err = s.sweepAll()
	}
	if err == nil {
		err = s.compact(scrubbing, allKeys)
	}
	if err != nil {
		return fmt.Errorf("data folder %s: rewrite the database: %w", s.cfg.Dir, err)
	}
	return nil
}
