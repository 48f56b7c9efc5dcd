package directory

import (
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
)

// diskKind identifies the machine and its disk format; see records.go.
const diskKind = "directory/6"

// Config configures a directory.
type Config struct {
	// Dir is the machine's own folder.
	Dir string
	// FS is the file system; nil: the operating system's.
	FS     vfs.FS
	Store  fsm.Options
	Logger *slog.Logger
	Group  uint32
}

// Machine is the directory's replica on one node. Apply is called from one goroutine; every
// other method may be called concurrently with it.
type Machine struct {
	cfg Config

	format atomic.Uint32 // for Format, without the lock

	mu     sync.RWMutex
	state  *state
	store  *fsm.Store
	closed bool
}

// owner is the machine as seen by its store.
type owner struct{ m *Machine }

func (o owner) Lock()   { o.m.mu.Lock() }
func (o owner) Unlock() { o.m.mu.Unlock() }

// WriteDirty writes the record that changes with every entry; all others are written when they
// change.
func (o owner) WriteDirty(w *fsm.Writer) {
	w.Set([]byte{kindMeta}, o.m.state.encoded(&o.m.state.meta))
}

// Open opens the directory in cfg.Dir, or creates a new one.
func Open(cfg Config) (*Machine, error) {
	store, err := fsm.OpenStore(cfg.store())
	if err != nil {
		return nil, err
	}
	m := &Machine{cfg: cfg, store: store}
	if m.state, err = loadState(store); err != nil {
		m.state = newState(store)
		store.Start(owner{m}) // closing requires an owner
		return nil, errors.Join(fsm.Damaged(cfg.Dir, err), store.Close())
	}
	m.format.Store(uint32(store.Format()))
	store.Start(owner{m})
	return m, nil
}

// CheckSnapshot returns an error unless Restore would take the state in cfg.Dir.
func CheckSnapshot(cfg Config) error {
	return fsm.CheckSnapshot(cfg.store(), func(s *fsm.Store) error { _, err := loadState(s); return err })
}

func (cfg *Config) store() fsm.StoreConfig {
	return fsm.StoreConfig{Dir: cfg.Dir, FS: cfg.FS, Kind: diskKind, Group: cfg.Group, Options: cfg.Store, Logger: cfg.Logger}
}

// loadState reads all records of a store.
func loadState(store *fsm.Store) (*state, error) {
	s := newState(store)
	scan, err := store.Scan([]byte{1}, []byte{0xff}) // the store's own keys begin with 0
	if err != nil {
		return nil, err
	}
	for scan.Next() {
		if err := s.load(scan.Key(), scan.Value()); err != nil {
			return nil, errors.Join(err, scan.Close())
		}
	}
	return s, scan.Close()
}

// Apply applies the commands of one log entry and returns their results if wanted. All
// commands are decoded before the first one takes effect. An error means that the replica
// can't go on.
func (m *Machine) Apply(index uint64, stampMillis int64, commands [][]byte, wantResults bool) (results [][]byte, err error) {
	changes := make([]change, len(commands))
	formats := make([]fsm.Format, len(commands))
	for i, command := range commands {
		if changes[i], formats[i], err = decodeCommand(command); err != nil {
			return nil, fmt.Errorf("directory: entry %d, command %d: %w", index, i, err)
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	defer func() {
		if recovered := recover(); recovered != nil {
			results, err = nil, m.store.Recovered(recovered, "applying a command of the directory")
		}
	}()
	switch {
	case m.store.Err() != nil:
		return nil, m.store.Err()
	case m.closed:
		return nil, fsm.ErrClosed
	case index <= m.store.Applied():
		return nil, fmt.Errorf("directory: entry %d comes after entry %d", index, m.store.Applied())
	}
	m.store.Applying()
	m.state.advance(stampMillis)
	if wantResults {
		results = make([][]byte, 0, len(changes))
	}
	for i, change := range changes {
		had := m.state.hasOutlooks()
		if err := m.store.Raise(formats[i]); err != nil {
			return nil, err
		}
		if m.state.hasOutlooks() && !had {
			m.state.beginOutlooks()
		}
		result := change(m.state)
		if decidesAccess(fsm.Op(commands[i][0])) {
			m.store.FlushSoon()
		}
		if wantResults {
			results = append(results, encode(result, formats[i]))
		}
	}
	m.format.Store(uint32(m.store.Format()))
	m.store.SetApplied(index)
	return results, nil
}

// decidesAccess reports whether a command changes which tokens operators have. A node that starts without a majority
// can't replay its log, and checks tokens against what its store has on disk.
func decidesAccess(op fsm.Op) bool {
	switch op {
	case OpInit.Op, OpSucceed.Op, OpRewrap.Op, OpTokenCreate.Op, OpTokenRevoke.Op, OpTokenLogIn.Op, OpTokenLogOut.Op, OpTokenOpenID.Op:
		return true
	}
	return false
}

// Empty reports whether the cluster never had a tenant or a vendor, and succeeds none.
func (m *Machine) Empty() bool {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.state.meta.Customers == 0 && len(m.state.vendors) == 0 // a restore advances Customers, and vendors are never deleted
}

// AppliedIndex is the index of the last entry applied.
func (m *Machine) AppliedIndex() uint64 {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.store.Applied()
}

// Tables is fsm.Store.Tables.
func (m *Machine) Tables() []string {
	m.mu.RLock()
	store := m.store
	m.mu.RUnlock()
	return store.Tables()
}

// Format implements cluster.Machine.
func (m *Machine) Format() uint8 { return uint8(m.format.Load()) }

// Admit accepts everything: only the platform's own nodes propose to the directory.
func (m *Machine) Admit(int64, []byte) []byte { return nil }

// AllowedWhenDiskLow implements cluster.Machine. A move has to go on or be canceled: its tenant may be fenced.
func (m *Machine) AllowedWhenDiskLow(command []byte) bool {
	return len(command) > 0 && (fsm.Op(command[0]) == OpAdvanceMove.Op || fsm.Op(command[0]) == OpMoveTenant.Op)
}

// Lead returns the command that opens a leader's term.
func (m *Machine) Lead(node string) []byte {
	return m.command(OpLead.Op, &Lead{Node: node})
}

// command encodes a command of the machine itself.
func (m *Machine) command(op fsm.Op, payload msgp.Marshaler) []byte {
	header := fsm.Header{Op: op, Format: fsm.Format(m.Format())}
	return append(header.Append(nil), encode(payload, header.Format)...)
}

// Query answers a read from the local state.
func (m *Machine) Query(query []byte) ([]byte, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	if err := m.store.Panicked(); err != nil {
		return nil, err
	}
	result, format, err := m.state.query(query)
	if err != nil {
		return nil, fmt.Errorf("directory: %w", err)
	}
	return encode(result, format), nil
}

// Snapshot captures the state as of the last applied entry.
func (m *Machine) Snapshot() (fsm.Snapshot, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.store.Snapshot()
}

// Restore replaces the state with the one that a snapshot's Persist left in dir. A crash at
// any step leaves either the old or the new state.
func (m *Machine) Restore(dir string) error {
	m.mu.RLock()
	old := m.store
	m.mu.RUnlock()
	next, err := old.Restored(dir)
	if err != nil {
		return fmt.Errorf("directory: %w", err)
	}
	state, err := loadState(next)
	if err != nil {
		return errors.Join(fmt.Errorf("directory: restore the snapshot in %s: %w", dir, err), next.Discard())
	}
	m.mu.Lock()
	if err := old.Replace(next); err != nil {
		m.mu.Unlock()
		return fmt.Errorf("directory: %w", err)
	}
	m.store, m.state = next, state
	m.format.Store(uint32(next.Format()))
	m.mu.Unlock()
	next.Start(owner{m})
	if err := old.CloseReplaced(); err != nil {
		return fmt.Errorf("directory: %w", err)
	}
	return nil
}

// Flush makes everything applied durable.
func (m *Machine) Flush() error { return m.current().Flush() }

// Close flushes and closes the store.
func (m *Machine) Close() error {
	m.mu.Lock()
	m.closed = true
	m.mu.Unlock()
	return m.current().Close()
}

func (m *Machine) current() *fsm.Store {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.store
}
