package raftlog

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"
)

// StableStore is the StableStore (term and vote) of all groups of a node, in one file of
// raft-boltdb. It is written only at elections.
//
// raft-boltdb writes one key in a transaction, which costs two syncs. So the ballots of all groups are the
// value of one key, and groups that vote at the same time share a transaction:
//
//	ballots: {"0":{"term":7,"vote_term":7,"candidate":"n2@10.0.0.2:7000"},"1":{…}}
//
// Releases before format 5 don't know that key, and still open a folder that isn't switched. They would forget terms and
// votes, and elect two leaders in one term. So it is used only after Share, and a group that it lacks has the keys of format4.go.
type StableStore struct {
	db interface {
		raft.StableStore
		io.Closer
	}
	sum sumFile
	log *slog.Logger
	// Fail is called when a write fails: the node must end. May be nil.
	Fail func(error)

	shared atomic.Bool

	mu      sync.Mutex
	ballots map[GroupID]ballot // as the next transaction will store them
	next    *transaction       // nil: none waits for its turn
}

var keyBallots = []byte("ballots")

// transaction is a write of the ballots. err is set before done is closed.
type transaction struct {
	done chan struct{}
	err  error
}

// OpenStable opens or creates the file at path. It refuses one that is damaged.
func OpenStable(path string, log *slog.Logger) (*StableStore, error) {
	return OpenStableWith(raftboltdb.Options{Path: path}, log)
}

// OpenStableWith is OpenStable with the options of raft-boltdb.
func OpenStableWith(options raftboltdb.Options, log *slog.Logger) (*StableStore, error) {
	path := options.Path
	s := &StableStore{sum: sumFile{path: path}, log: log, ballots: map[GroupID]ballot{}}
	err := s.sum.check()
	if err == nil {
		s.db, err = openBolt(options)
	}
	if err == nil {
		if err = s.readBallots(); err != nil {
			err = errors.Join(err, s.db.Close())
		}
	}
	switch {
	case errors.Is(err, bolterrors.ErrTimeout):
		return nil, fmt.Errorf("%s is locked: another process uses this data folder", path)
	case errors.Is(err, os.ErrPermission), errors.Is(err, syscall.ENOSPC):
		return nil, fmt.Errorf("open %s: %w", path, err)
	case err != nil:
		return nil, damagedStable(path, err)
	}
	s.sum.timer = time.AfterFunc(sumDelay, s.writeSum)
	return s, nil
}

// readBallots loads the shared key, if the file has it.
func (s *StableStore) readBallots() (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer recoverAs(&err)
	value, err := s.db.Get(keyBallots)
	if errors.Is(err, raftboltdb.ErrKeyNotFound) {
		return nil
	} else if err != nil {
		return err
	}
	s.Share()
	return json.Unmarshal(value, &s.ballots)
}

// Share lets groups share transactions from now on, also after a restart. No release before format 5 may use the file afterwards.
func (s *StableStore) Share() { s.shared.Store(true) }

// writeSum writes the file's checksum. Without it the file still serves.
func (s *StableStore) writeSum() {
	if err := s.sum.write(); err != nil {
		s.log.Warn("write the checksum of "+s.sum.path, "err", err)
	}
}

// recoverAs turns a panic into an error. bbolt panics on invalid content, and may read outside of the file,
// which it maps into memory.
func recoverAs(err *error) {
	if r := recover(); r != nil {
		*err = fmt.Errorf("%v", r)
	}
}

func openBolt(options raftboltdb.Options) (db *raftboltdb.BoltStore, err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer recoverAs(&err)
	options.BoltOptions = &bbolt.Options{Timeout: time.Second}
	return raftboltdb.New(options)
}

func damagedStable(path string, err error) error {
	return fmt.Errorf("%s is damaged (%w): %s", path, err, Advice(filepath.Dir(path)))
}

// Group returns the part of the store that is one group's.
func (s *StableStore) Group(id GroupID) (*Stable, error) {
	s.mu.Lock()
	stored, shared := s.ballots[id]
	s.mu.Unlock()
	if !shared {
		var err error
		if stored, err = s.readKeys(id); err != nil {
			return nil, err
		}
	}
	g := &Stable{store: s, id: id, stored: stored, Beats: new(sync.RWMutex)}
	g.term.Store(stored.Term)
	return g, nil
}

// write replaces a group's ballot durably.
func (s *StableStore) write(id GroupID, old, next ballot) (err error) {
	if s.shared.Load() {
		err = s.writeShared(id, next)
	} else {
		err = s.writeKeys(id, old, next)
	}
	s.sum.timer.Reset(sumDelay)
	if err != nil && s.Fail != nil {
		s.Fail(fmt.Errorf("write %s: %w", s.sum.path, err))
		runtime.Goexit() // Raft would panic or continue: its goroutine ends with the node
	}
	return err
}

// writeShared adds a ballot to the next transaction and waits for that. The first group to join a transaction carries it out.
func (s *StableStore) writeShared(id GroupID, b ballot) error {
	s.mu.Lock()
	s.ballots[id] = b
	first := s.next == nil
	if first {
		s.next = &transaction{done: make(chan struct{})}
	}
	t := s.next
	s.mu.Unlock()
	if first {
		t.err = s.commit()
		close(t.done)
	}
	<-t.done
	return t.err
}

// commit waits for the transaction in progress, and then stores all ballots.
func (s *StableStore) commit() error {
	s.sum.order.Lock()
	defer s.sum.order.Unlock()
	s.mu.Lock()
	s.next = nil
	value, err := json.Marshal(s.ballots)
	s.mu.Unlock()
	if err != nil {
		return err
	}
	return s.db.Set(keyBallots, value)
}

// Close writes the checksum, and closes the file.
func (s *StableStore) Close() error {
	s.sum.timer.Stop()
	s.writeSum()
	s.sum.writing.Lock()
	s.sum.closed = true
	s.sum.writing.Unlock()
	return s.db.Close()
}
