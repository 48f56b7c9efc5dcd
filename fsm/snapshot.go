package fsm

import (
	"errors"
	"fmt"
	"sync"
)

// Snapshot is a captured state; its methods are those of cluster.Snapshot.
type Snapshot interface {
	// Persist writes the state into dir, an empty folder on the store's file system, as flat
	// files (immutable ones hard-linked). When it returns, the store itself holds the state
	// durably, too.
	Persist(dir string) error
	// Release lets the write-behind continue, whether or not the snapshot was persisted.
	Release()
}

// snapshot holds back the write-behind, so that Pebble stays exactly at the snapshot's index
// once the cut sealed by Snapshot is committed.
type snapshot struct {
	s    *Store
	once sync.Once
}

// Snapshot captures the state as of the last applied entry. It is called between two entries,
// with the owner's lock held.
func (s *Store) Snapshot() (Snapshot, error) {
	switch {
	case s.Err() != nil:
		return nil, s.Err()
	case s.stopped:
		return nil, ErrClosed
	case s.held:
		return nil, ErrSnapshotTaken
	}
	if s.applied != s.sealed {
		s.seal()
		signal(s.wake)
	}
	s.held = true
	return &snapshot{s: s}, nil
}

func (p *snapshot) Persist(dir string) error {
	defer p.Release()
	s := p.s
	s.owner.Lock()
	if s.stopped {
		s.owner.Unlock()
		return ErrClosed
	}
	s.persists.Add(1)
	s.owner.Unlock()
	defer s.persists.Done()

	if err := s.commit(); err != nil {
		return err
	}
	if err := s.flush(); err != nil { // paced: the log grows meanwhile, and nobody waits
		return s.fail(fmt.Errorf("data folder %s: flush: %w", s.cfg.Dir, err))
	}
	if err := s.Err(); err != nil {
		return err
	}
	// Checkpoint creates the folder itself and refuses an existing one.
	if err := s.fs.Remove(dir); err != nil {
		return fmt.Errorf("snapshot folder %s: want an empty folder: %w", dir, err)
	}
	if err := s.db.Checkpoint(dir); err != nil {
		return fmt.Errorf("snapshot into %s: %w", dir, err)
	}
	return nil
}

func (p *snapshot) Release() {
	p.once.Do(func() {
		p.s.owner.Lock()
		p.s.held = false
		p.s.owner.Unlock()
	})
}

// Restored opens the state in dir, filled by a snapshot's Persist, as a second database beside
// the active one. The machine loads and checks it, then calls Replace, or Discard on any
// failure. After a crash before Replace the old state is still the active one.
func (s *Store) Restored(dir string) (*Store, error) {
	number := s.number + 1
	path := s.fs.PathJoin(s.cfg.Dir, folderName(number))
	if err := s.fs.RemoveAll(path); err != nil {
		return nil, fmt.Errorf("restore %s: %w", dir, err)
	}
	err := copyFlat(s.fs, dir, path)
	if err == nil {
		err = syncDir(s.fs, s.cfg.Dir)
	}
	var next *Store
	if err == nil {
		err = checkFiles(s.fs, path) // before Pebble rewrites any of them
	}
	if err == nil {
		next, err = open(s.cfg, number, false)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("restore the snapshot in %s: %w", dir, err), s.fs.RemoveAll(path))
	}
	return next, nil
}

// Discard closes a store that was not started, and removes its database unless it is the
// active one.
func (s *Store) Discard() error {
	err := s.closeDB()
	active, markerErr := readMarker(s.fs, s.cfg.Dir)
	if markerErr != nil || active == s.number {
		return errors.Join(err, markerErr)
	}
	return errors.Join(err, s.fs.RemoveAll(s.path))
}

// Replace durably makes next the active database and stops s, which then only serves scans
// that are still open. The caller holds the owner's lock, and calls CloseReplaced after
// releasing it.
func (s *Store) Replace(next *Store) error {
	if s.stopped {
		return ErrClosed
	}
	if err := writeMarker(s.fs, s.cfg.Dir, next.number); err != nil {
		// It is unknown whether the switch is durable: neither store may continue.
		return s.fail(fmt.Errorf("data folder %s: switch to the restored state: %w", s.cfg.Dir, err))
	}
	s.stopped = true
	return nil
}

// CloseReplaced closes and removes the database that Replace deactivated. The caller must not
// hold the owner's lock.
func (s *Store) CloseReplaced() error {
	s.end()
	err := s.closeDB()
	return errors.Join(err, s.fs.RemoveAll(s.path))
}

// Close flushes everything applied and closes the store. The caller must not hold the owner's
// lock.
func (s *Store) Close() error {
	s.owner.Lock()
	if s.stopped {
		s.owner.Unlock()
		return nil
	}
	s.stopped = true
	healthy := s.Err() == nil
	if healthy && s.applied != s.sealed {
		s.seal()
	}
	s.owner.Unlock()
	s.end()
	var err error
	if healthy {
		err = s.commit()
		if err == nil {
			err = s.db.Flush()
		}
	}
	return errors.Join(err, s.closeDB())
}

// end stops the write-behind and waits for remaining users of the database.
func (s *Store) end() {
	close(s.stop)
	s.stopErasing()
	<-s.done
	s.persists.Wait()
	s.readers.Wait()
}

func (s *Store) closeDB() error {
	s.stopErasing()
	if s.stuck.Load() {
		return s.Err()
	}
	s.mu.Lock()
	for _, c := range s.cuts {
		if c.batch != nil {
			_ = c.batch.Close()
		}
	}
	s.cuts = nil
	s.mu.Unlock()
	return s.db.Close()
}
