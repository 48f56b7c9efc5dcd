package raftlog

import (
	"bytes"
	"encoding/binary"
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

	"github.com/cloudlicenses/cloudlicenses/internal/testing/plant"
)

// StableStore is the StableStore (term and vote) of all groups of a node, in one file of
// raft-boltdb. It is written only at elections.
type StableStore struct {
	db interface {
		raft.StableStore
		io.Closer
	}
	sum sumFile
	log *slog.Logger
	// Fail is called when a write fails: the node must end. May be nil.
	Fail func(error)
}

// OpenStable opens or creates the file at path. It refuses one that is damaged.
func OpenStable(path string, log *slog.Logger) (*StableStore, error) {
	return OpenStableWith(raftboltdb.Options{Path: path}, log)
}

// OpenStableWith is OpenStable with the options of raft-boltdb.
func OpenStableWith(options raftboltdb.Options, log *slog.Logger) (*StableStore, error) {
	path := options.Path
	s := &StableStore{sum: sumFile{path: path}, log: log}
	if err := s.sum.check(); err != nil {
		return nil, damagedStable(path, err)
	}
	var err error
	s.db, err = openBolt(options)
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

// writeSum writes the file's checksum. Without it the file still serves.
func (s *StableStore) writeSum() {
	if err := s.sum.write(); err != nil {
		s.log.Warn("write the checksum of "+s.sum.path, "err", err)
	}
}

// openBolt opens the file. It recovers from bbolt's panics on invalid content, and from reads
// outside of the file, which it maps into memory.
func openBolt(options raftboltdb.Options) (db *raftboltdb.BoltStore, err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("%v", r)
		}
	}()
	options.BoltOptions = &bbolt.Options{Timeout: time.Second}
	return raftboltdb.New(options)
}

func damagedStable(path string, err error) error {
	return fmt.Errorf("%s is damaged (%w): %s", path, err, Advice(filepath.Dir(path)))
}

// Group returns the part of the store that is one group's.
func (s *StableStore) Group(id GroupID) *Stable {
	return &Stable{store: s, prefix: fmt.Sprintf("g%d/", id), Beats: new(sync.RWMutex)}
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

// Stable is one group's part of the store. Raft's main goroutine writes to it, and a
// heartbeat handled outside that goroutine may repeat the current term.
type Stable struct {
	store  *StableStore
	prefix string
	// Beats is held for reading by such heartbeats, so that no term begins while one is
	// handled.
	Beats *sync.RWMutex
	// term is the current term, as last read or written.
	term atomic.Uint64
	// voteTerm is the term of a vote whose candidate is not written yet.
	voteTerm []byte
}

// Keys of hashicorp/raft.
var (
	KeyCurrentTerm  = []byte("CurrentTerm")
	keyLastVoteTerm = []byte("LastVoteTerm")
	keyLastVoteCand = []byte("LastVoteCand")
)

var _ raft.StableStore = (*Stable)(nil)

// Set implements raft.StableStore. Raft writes a vote's term first and then its candidate
// (hashicorp/raft#661), so a crash in between would leave a vote for the candidate of an earlier term.
// Here the candidate comes first. With it alone the vote is still that of an earlier term, in which
// Raft answers no request: it has written the current term before.
func (g *Stable) Set(k, v []byte) error {
	if err := g.write(k, v); err != nil || !bytes.Equal(k, keyLastVoteCand) || g.voteTerm == nil {
		return err
	}
	term := g.voteTerm
	g.voteTerm = nil
	return g.write(keyLastVoteTerm, term)
}

// SetUint64 implements raft.StableStore.
func (g *Stable) SetUint64(k []byte, v uint64) error {
	value := binary.BigEndian.AppendUint64(nil, v)
	switch {
	case bytes.Equal(k, keyLastVoteTerm) && !plant.On(plant.HalfVote):
		g.voteTerm = value
		return nil
	case bytes.Equal(k, KeyCurrentTerm):
		switch now := g.term.Load(); {
		case v == now:
			return nil
		case v < now && !plant.On(plant.TermBack): // a heartbeat overtaken by a later term
			runtime.Goexit()
		}
		g.Beats.Lock()
		defer g.Beats.Unlock()
		if err := g.write(k, value); err != nil {
			return err
		}
		g.term.Store(v)
		return nil
	}
	return g.write(k, value)
}

// BeginAnew prepares the keys of a group that has neither log nor snapshot for
// BootstrapCluster. BootstrapCluster writes term 1 before the log, so term 1 alone is left
// over from a crash. A later term means that the group has elected leaders.
func (g *Stable) BeginAnew() error {
	switch term, err := g.GetUint64(KeyCurrentTerm); {
	case errors.Is(err, raftboltdb.ErrKeyNotFound):
		return nil
	case err != nil:
		return err
	case term > 1:
		return errors.New("its log and its snapshots are gone")
	}
	g.term.Store(0)
	return g.write(KeyCurrentTerm, make([]byte, 8))
}

// write stores a value durably.
func (g *Stable) write(k, v []byte) error {
	g.store.sum.order.Lock()
	err := g.store.db.Set(append([]byte(g.prefix), k...), v)
	g.store.sum.order.Unlock()
	g.store.sum.timer.Reset(sumDelay)
	if err != nil && g.store.Fail != nil {
		g.store.Fail(fmt.Errorf("write %s: %w", g.store.sum.path, err))
		runtime.Goexit() // Raft would panic or continue: its goroutine ends with the node
	}
	return err
}

// Get implements raft.StableStore.
func (g *Stable) Get(k []byte) ([]byte, error) {
	return g.store.db.Get(append([]byte(g.prefix), k...))
}

// GetUint64 implements raft.StableStore.
func (g *Stable) GetUint64(k []byte) (uint64, error) {
	v, err := g.Get(k)
	if err != nil {
		return 0, err
	}
	if len(v) != 8 {
		return 0, fmt.Errorf("%s has %d bytes for %s%s", g.store.sum.path, len(v), g.prefix, k)
	}
	if bytes.Equal(k, KeyCurrentTerm) {
		g.term.Store(binary.BigEndian.Uint64(v))
	}
	return binary.BigEndian.Uint64(v), nil
}
