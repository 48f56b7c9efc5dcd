package cluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sort"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"

	"github.com/cloudlicenses/cloudlicenses/cluster/raftlog"
)

// snapshotStore keeps a group's snapshots as folders:
//
//	<dir>/<term>-<index>/meta.json   raft's SnapshotMeta
//	<dir>/<term>-<index>/data/…      the machine's files, hard links to its own
//	<dir>/<term>-<index>.tmp/…       an incomplete one
//
// A local snapshot does not copy the state; it is turned into a stream only when a follower
// needs it.
type snapshotStore struct {
	dir string

	// begins is called before a snapshot is written. May be nil.
	begins func() error
	// installed is called with a snapshot received from the leader, before Raft uses it. May
	// be nil.
	installed func(*raft.SnapshotMeta) error
	// taken is called with a snapshot of this replica, before Raft shortens the log. May be nil.
	taken func(*raft.SnapshotMeta)

	// check examines the files of a received snapshot before it is kept, and full ends its transfer.
	check func(dir string) error
	full  func() bool

	// stale means that the newest snapshot links files that the machine has deleted. The next one replaces it even at the same index.
	stale atomic.Bool

	mu    sync.Mutex
	inUse map[string]int // readers by snapshot id
}

// trimLog removes log entries that an installed snapshot makes doubtful. Raft keeps the
// entries below the snapshot. If the log does not hold the snapshot's own last entry, they may
// never have been committed, and if this node later led and sent them on, they would be
// applied elsewhere. Entries above the snapshot are left to Raft, which checks the first of
// them against the term of the snapshot's last entry.
func trimLog(log raft.LogStore, m *raft.SnapshotMeta) error {
	if own, ok := log.(ownLog); ok {
		own.log.NoteSnapshot(m)
	}
	first, err := log.FirstIndex()
	if err != nil || first == 0 || first > m.Index {
		return err
	}
	has, err := holds(log, m)
	if err != nil || has {
		return err
	}
	return log.DeleteRange(first, m.Index)
}

// holds reports whether a log has a snapshot's last entry.
func holds(log raft.LogStore, m *raft.SnapshotMeta) (bool, error) {
	var at raft.Log
	err := log.GetLog(m.Index, &at)
	if errors.Is(err, raft.ErrLogNotFound) {
		return false, nil
	}
	return err == nil && at.Term == m.Term && at.Type != noEntry, err
}

var _ raft.SnapshotStore = (*snapshotStore)(nil)

// openSnapshotStore opens a store and removes incomplete snapshots left by a crash.
func openSnapshotStore(dir string) (*snapshotStore, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		if strings.HasSuffix(e.Name(), ".tmp") {
			if err := os.RemoveAll(filepath.Join(dir, e.Name())); err != nil {
				return nil, err
			}
		}
	}
	return &snapshotStore{dir: dir, inUse: map[string]int{}, check: func(string) error { return nil }, full: func() bool { return false }}, nil
}

// dataDir returns the folder with a snapshot's files.
func (s *snapshotStore) dataDir(id string) string { return filepath.Join(s.dir, id, "data") }

// Create implements raft.SnapshotStore.
func (s *snapshotStore) Create(version raft.SnapshotVersion, index, term uint64, configuration raft.Configuration,
	configurationIndex uint64, _ raft.Transport,
) (raft.SnapshotSink, error) {
	if version != 1 {
		return nil, fmt.Errorf("unsupported snapshot version %d", version)
	}
	if s.begins != nil {
		if err := s.begins(); err != nil {
			return nil, err
		}
	}
	id := fmt.Sprintf("%020d-%020d", term, index)
	if s.stale.Swap(false) {
		metas, err := s.List()
		if err != nil {
			return nil, err
		}
		if len(metas) > 0 && strings.HasPrefix(metas[0].ID, id) {
			repeats, _ := strconv.Atoi(strings.TrimPrefix(metas[0].ID[len(id):], "-")) // 0: it is the first
			id = fmt.Sprintf("%s-%09d", id, repeats+1)
		}
	}
	tmp := filepath.Join(s.dir, id+".tmp")
	if err := os.RemoveAll(tmp); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(filepath.Join(tmp, "data"), 0o700); err != nil {
		return nil, err
	}
	return &snapshotSink{store: s, tmp: tmp, meta: snapshotMeta{SnapshotMeta: raft.SnapshotMeta{
		Version: version, ID: id, Index: index, Term: term,
		Configuration: configuration, ConfigurationIndex: configurationIndex,
	}}}, nil
}

// snapshotMeta is the content of meta.json: Raft's metadata and our own.
type snapshotMeta struct {
	raft.SnapshotMeta
	// MachineIndex is the index of the last command in the snapshot. Raft's index may belong
	// to a later entry that is not a command. 0: unknown, since the snapshot came from the
	// leader.
	MachineIndex uint64
	// History is the replica's, up to the snapshot; none if that came from the leader.
	History history `json:",omitempty"`
}

// machineIndex returns the index from which on a machine already has everything in a snapshot.
func (s *snapshotStore) machineIndex(m *raft.SnapshotMeta) uint64 {
	if own, err := s.describe(m.ID); err == nil && own.MachineIndex > 0 {
		return own.MachineIndex
	}
	return m.Index
}

// List implements raft.SnapshotStore: newest first.
func (s *snapshotStore) List() ([]*raft.SnapshotMeta, error) {
	entries, err := os.ReadDir(s.dir)
	if err != nil {
		return nil, err
	}
	var metas []*raft.SnapshotMeta
	for _, e := range entries {
		if strings.HasSuffix(e.Name(), ".tmp") {
			continue
		}
		meta, err := s.meta(e.Name())
		if _, gone := os.Stat(filepath.Join(s.dir, e.Name())); errors.Is(gone, os.ErrNotExist) {
			continue // just pruned
		}
		if err != nil {
			return nil, err
		}
		metas = append(metas, meta)
	}
	sort.Slice(metas, func(i, j int) bool {
		if metas[i].Index != metas[j].Index {
			return metas[i].Index > metas[j].Index
		}
		if metas[i].Term != metas[j].Term {
			return metas[i].Term > metas[j].Term
		}
		return metas[i].ID > metas[j].ID
	})
	return metas, nil
}

func (s *snapshotStore) meta(id string) (*raft.SnapshotMeta, error) {
	own, err := s.describe(id)
	if err != nil {
		return nil, err
	}
	return &own.SnapshotMeta, nil
}

func (s *snapshotStore) describe(id string) (*snapshotMeta, error) {
	b, err := os.ReadFile(filepath.Join(s.dir, id, "meta.json"))
	if err != nil {
		return nil, err
	}
	meta := new(snapshotMeta)
	if err := json.Unmarshal(b, meta); err != nil {
		return nil, fmt.Errorf("%w: snapshot %s: %w", ErrDamaged, filepath.Join(s.dir, id), err)
	}
	return meta, nil
}

// Open implements raft.SnapshotStore.
func (s *snapshotStore) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	s.mu.Lock()
	s.inUse[id]++
	s.mu.Unlock()
	meta, err := s.meta(id)
	if err != nil {
		s.release(id)
		return nil, nil, err
	}
	dir := s.dataDir(id)
	files, size, err := streamFiles(dir)
	if err == nil && size != meta.Size {
		err = fmt.Errorf("%w: snapshot %s has %d bytes, its description says %d", ErrDamaged, id, size, meta.Size)
	}
	if err != nil {
		s.release(id)
		return nil, nil, err
	}
	r, w := io.Pipe()
	go func() { w.CloseWithError(writeStream(w, dir, files)) }()
	return meta, &snapshotReader{PipeReader: r, store: s, id: id, size: size}, nil
}

// hold returns the newest snapshot, which stays until it is released.
func (s *snapshotStore) hold() (*snapshotMeta, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	metas, err := s.List()
	if err != nil {
		return nil, err
	}
	if len(metas) == 0 {
		return nil, errors.New("there is no snapshot yet")
	}
	own, err := s.describe(metas[0].ID)
	if err == nil {
		s.inUse[own.ID]++
	}
	return own, err
}

func (s *snapshotStore) release(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.inUse[id]--; s.inUse[id] == 0 {
		delete(s.inUse, id)
		_ = s.pruneLocked() // the next snapshot tries again, and reports it
	}
}

// prune removes all but the newest snapshot, except those being read.
func (s *snapshotStore) prune() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.pruneLocked()
}

func (s *snapshotStore) pruneLocked() error {
	metas, err := s.List()
	if err != nil {
		return err
	}
	var errs []error
	for _, m := range metas[min(1, len(metas)):] {
		if s.inUse[m.ID] > 0 {
			continue
		}
		tmp := filepath.Join(s.dir, m.ID+".tmp")
		if err := os.Rename(filepath.Join(s.dir, m.ID), tmp); err != nil {
			errs = append(errs, err)
			continue
		}
		errs = append(errs, os.RemoveAll(tmp))
	}
	return errors.Join(errs...)
}

type snapshotReader struct {
	*io.PipeReader
	store *snapshotStore
	id    string
	size  int64
	once  sync.Once
}

// Close ends the stream.
func (r *snapshotReader) Close() error {
	err := r.PipeReader.Close()
	r.once.Do(func() { r.store.release(r.id) })
	return err
}

// snapshotSink receives a snapshot: a local one as files written to data/, one from the leader
// as a stream that is unpacked there.
type snapshotSink struct {
	store *snapshotStore
	tmp   string
	meta  snapshotMeta

	stream   *io.PipeWriter
	unpacked chan error
	ended    bool
}

// ID implements raft.SnapshotSink.
func (k *snapshotSink) ID() string { return k.meta.ID }

// dataDir returns the empty folder for a local snapshot's files.
func (k *snapshotSink) dataDir() string { return filepath.Join(k.tmp, "data") }

// Write implements raft.SnapshotSink: p is a part of the stream.
func (k *snapshotSink) Write(p []byte) (int, error) {
	if k.store.full() { // others have taken the space since it was offered
		return 0, ErrStorageFull
	}
	if k.stream == nil {
		r, w := io.Pipe()
		k.stream, k.unpacked = w, make(chan error, 1)
		go func() {
			err := readStream(r, k.dataDir())
			r.CloseWithError(err) // later writes get the error, too
			k.unpacked <- err
		}()
	}
	return k.stream.Write(p)
}

// Close implements raft.SnapshotSink. When it returns, the snapshot is complete and durable.
func (k *snapshotSink) Close() error {
	if k.ended {
		return nil
	}
	if k.stream != nil {
		_ = k.stream.Close()
		err := <-k.unpacked
		if err == nil {
			err = k.store.check(k.dataDir())
		}
		if err != nil {
			k.ended = true
			return errors.Join(fmt.Errorf("receive snapshot: %w", err), os.RemoveAll(k.tmp))
		}
	}
	k.ended = true
	if err := k.seal(); err != nil {
		return errors.Join(fmt.Errorf("keep snapshot: %w", err), os.RemoveAll(k.tmp))
	}
	if k.stream == nil {
		if k.store.taken != nil {
			k.store.taken(&k.meta.SnapshotMeta)
		}
		return k.store.prune()
	}
	if k.store.installed != nil {
		if err := k.store.installed(&k.meta.SnapshotMeta); err != nil {
			return fmt.Errorf("trim the log below an installed snapshot: %w", err)
		}
	}
	_ = k.store.prune() // the log is trimmed, so Raft has to restore it; the next snapshot reports a failure
	return nil
}

func (k *snapshotSink) seal() error {
	_, size, err := streamFiles(k.dataDir())
	if err != nil {
		return err
	}
	k.meta.Size = size
	b, err := json.Marshal(k.meta)
	if err != nil {
		return err
	}
	if err := raftlog.SyncDir(vfs.Default, k.dataDir()); err != nil {
		return err
	}
	if err := raftlog.WriteFile(filepath.Join(k.tmp, "meta.json"), b); err != nil {
		return err
	}
	final := filepath.Join(k.store.dir, k.meta.ID)
	if _, err := os.Stat(final); err == nil {
		// The same index was captured before; the older snapshot is as good.
		return os.RemoveAll(k.tmp)
	}
	if err := os.Rename(k.tmp, final); err != nil {
		return err
	}
	return raftlog.SyncDir(vfs.Default, k.store.dir)
}

// Cancel implements raft.SnapshotSink.
func (k *snapshotSink) Cancel() error {
	if k.ended {
		return nil
	}
	k.ended = true
	if k.stream != nil {
		_ = k.stream.CloseWithError(errors.New("snapshot canceled"))
		<-k.unpacked
	}
	return os.RemoveAll(k.tmp)
}
