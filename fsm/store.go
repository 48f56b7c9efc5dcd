package fsm

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/sstable/block"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/panics"
)

// Owner is the machine that a store belongs to. Its lock protects the store's changes, too.
// The store also takes it itself, to seal a cut between two entries.
type Owner interface {
	sync.Locker
	// WriteDirty writes every record that is changed in memory but neither in Pebble nor among
	// the store's pending records. It is called with the lock held, between two entries.
	WriteDirty(w *Writer)
}

// Store holds a machine's records: a Pebble database without a WAL, behind a layer of pending
// records and at most a few sealed cuts that are being written.
//
//	Set, Delete → pending ─seal→ cut ─one batch, with the applied index→ Pebble
//	              └────────────── Get and Scan see all three ──────────────┘
//
// A crash loses the entries since the last flush; they are recovered from the Raft log.
type Store struct {
	cfg    StoreConfig
	fs     vfs.FS
	number uint64
	path   string
	db     *pebble.DB
	log    *slog.Logger
	ring   *keyring // nil: nothing is encrypted

	// Guarded by the owner's lock.
	owner   Owner
	pending *layer
	applied uint64 // last entry applied
	sealed  uint64 // last entry in a cut
	format  Format // of the last entry applied; see Raise
	// dirtyKeys is how many records to be encrypted the owner wrote into the last cut.
	dirtyKeys int
	applying  bool // an entry is being applied
	held      bool // a snapshot holds back the write-behind
	stopped   bool // closed, or replaced by a restored store

	mu   sync.Mutex // guards cuts; taken after the owner's lock
	cuts []*cut     // sealed but not committed, oldest first

	commitMu   sync.Mutex           // one committer at a time; taken before mu
	written    Format               // on disk; guarded by commitMu
	resealing  bool                 // reseal runs; guarded by commitMu
	committed  uint64               // last entry in Pebble; guarded by commitMu
	bundles    [len(shelves)]bundle // guarded by commitMu
	unswept    rewrites             // in Pebble, and new to the sweeper; guarded by commitMu
	watch      atomic.Pointer[Watch]
	unflushed  atomic.Int64
	batchBytes atomic.Int64 // room for the next cut, going by the last one
	merges     merges
	hurried    atomic.Int32 // flushes that a caller waits for
	persists   sync.WaitGroup
	readers    sync.WaitGroup // scans and gets outside the owner's lock

	backlog    atomic.Int64  // see backlog.go
	behind     atomic.Bool   // the last entry has added to a long backlog
	unreleased atomic.Uint64 // bytes rewritten since the last release

	erasing     context.Context // for background work; ends when the store is closed
	stopErasing context.CancelFunc

	failure     atomic.Pointer[error]
	damaged     atomic.Bool // it has met a damaged file
	mergeFailed atomic.Bool // so has the last compaction
	stuck       atomic.Bool // Pebble hit a fatal error: closing it may hang
	serving     atomic.Bool // started: from now on a failure stops the machine

	changed  chan struct{} // buffered 1: there is something to seal
	full     chan struct{} // buffered 1: that is not to wait
	urgent   chan struct{} // buffered 1: nor is its flush
	littered chan struct{} // buffered 1: there is debris, see sweep.go
	wake     chan struct{}
	stop     chan struct{}
	done     chan struct{}
}

// The store's own keys. A machine's keys start with any other byte below 0xff.
var (
	keyApplied = []byte("\x00applied")
	keyKind    = []byte("\x00kind")
)

// OpenStore opens the active database in cfg.Dir, or creates the first one. The machine loads
// its records with Scan, then calls Start.
func OpenStore(cfg StoreConfig) (*Store, error) {
	cfg.fill()
	fs, dir := cfg.FS, cfg.Dir
	if err := makeDir(fs, dir); err != nil {
		return nil, fmt.Errorf("data folder %s: %w", dir, err)
	}
	number, err := readMarker(fs, dir)
	if err != nil {
		return nil, err
	}
	fresh := number == 0
	if fresh {
		if err := checkUnmarked(fs, dir); err != nil {
			return nil, err
		}
		number = 1
	} else if err := removeOrphans(fs, dir, number); err != nil {
		return nil, fmt.Errorf("data folder %s: remove leftovers: %w", dir, err)
	}
	s, err := open(cfg, number, fresh)
	if fresh && errors.Is(err, ErrDamaged) {
		// Its creation was interrupted by a crash, before it became active.
		if err := fs.RemoveAll(fs.PathJoin(dir, folderName(number))); err != nil {
			return nil, fmt.Errorf("data folder %s: %w", dir, err)
		}
		s, err = open(cfg, number, fresh)
	}
	if err != nil || !fresh {
		return s, err
	}
	if s.applied > 0 {
		return nil, errors.Join(Damaged(dir, fmt.Errorf("its marker %s is missing", markerName)), s.db.Close())
	}
	if err := s.found(); err != nil {
		return nil, errors.Join(fmt.Errorf("data folder %s: %w", dir, err), s.db.Close())
	}
	return s, nil
}

// found makes a new database durable, with its kind, and then makes it the active one. From
// then on, a database without a kind is damaged.
func (s *Store) found() error {
	err := s.db.Set(keyKind, s.kind(FirstFormat), pebble.NoSync)
	if err == nil {
		err = s.db.Set(keyApplied, make([]byte, 8), pebble.NoSync)
	}
	if err == nil {
		err = s.db.Flush()
	}
	if err == nil {
		err = writeMarker(s.fs, s.cfg.Dir, s.number)
	}
	return err
}

// kind returns the record that says whose folder it is and in which format: for format 2 of
// "license/8" it is "license/9 group 1".
func (s *Store) kind(f Format) []byte {
	name, number, _ := strings.Cut(s.cfg.Kind, "/")
	first, _ := strconv.Atoi(number)
	return fmt.Appendf(nil, "%s/%d group %d", name, first+int(f-FirstFormat), s.cfg.Group)
}

// formatOf is the inverse of kind.
func (s *Store) formatOf(kind []byte) (Format, error) {
	for f := FirstFormat; f < math.MaxUint8; f++ {
		if bytes.Equal(kind, s.kind(f)) {
			if err := f.Check(); err != nil {
				return 0, fmt.Errorf("data folder %s: %w", s.cfg.Dir, err)
			}
			return f, nil
		}
	}
	return 0, foreign(s.cfg.Dir, fmt.Sprintf("it is of %q, not of %q", kind, s.kind(FirstFormat)))
}

func (c *StoreConfig) fill() {
	c.Options = c.Options.withDefaults()
	if c.FS == nil {
		c.FS = vfs.Default
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.NewTextHandler(io.Discard, nil))
	}
}

// open opens the numbered database and checks that it belongs to this machine.
func open(cfg StoreConfig, number uint64, create bool) (*Store, error) {
	return openAt(cfg, cfg.FS.PathJoin(cfg.Dir, folderName(number)), number, create)
}

func openAt(cfg StoreConfig, path string, number uint64, create bool) (*Store, error) {
	s := &Store{
		cfg: cfg, fs: cfg.FS, number: number, format: FirstFormat, written: FirstFormat, log: cfg.Logger, pending: newLayer(0), path: path,
		changed: make(chan struct{}, 1), full: make(chan struct{}, 1), urgent: make(chan struct{}, 1), littered: make(chan struct{}, 1),
		wake: make(chan struct{}, 1), stop: make(chan struct{}), done: make(chan struct{}),
	}
	s.erasing, s.stopErasing = context.WithCancel(context.Background())
	var err error
	s.db, err = pebble.Open(s.path, s.pebbleOptions(create))
	if err != nil {
		return nil, s.openError(err)
	}
	err = s.identify(create)
	if err == nil {
		err = s.openKeyring()
	}
	if err != nil {
		return nil, errors.Join(err, s.db.Close())
	}
	return s, nil
}

func (s *Store) openError(err error) error {
	if errors.Is(err, syscall.EAGAIN) || errors.Is(err, syscall.EACCES) || strings.Contains(err.Error(), "lock held") {
		return fmt.Errorf("data folder %s is in use by another process, or not accessible: %w", s.cfg.Dir, err)
	}
	return Damaged(s.cfg.Dir, err)
}

func (s *Store) pebbleOptions(create bool) *pebble.Options {
	o := &pebble.Options{
		FS:         pacedFS{s.fs, s},
		Logger:     pebbleLogger{s},
		DisableWAL: true, // the Raft log is the WAL
		// Not FormatNewest: a later one needs a later Format, or there is no way back.
		FormatMajorVersion: pebble.FormatValueSeparation,
		ErrorIfNotExists:   !create,
		ReadOnly:           s.cfg.readOnly,
		// Pebble takes its memtables out of the cache: the one in use, and one that it keeps for reuse.
		CacheSize:                   s.cfg.Options.CacheBytes + 2*int64(s.cfg.Options.MemTableBytes),
		MemTableSize:                s.cfg.Options.MemTableBytes,
		MemTableStopWritesThreshold: 4,
		L0CompactionThreshold:       mergeTables,
		L0StopWritesThreshold:       stopWrites,
		CompactionConcurrencyRange:  func() (int, int) { return 1, 1 },
		EventListener: &pebble.EventListener{
			BackgroundError: s.backgroundError,
			DataCorruption:  s.corrupted,
		},
	}
	if s.cfg.readOnly {
		o.MaxOpenFiles = 100 // those of a backup are in memory
	}
	o.Experimental.SpanPolicyFunc = apartFromHistory
	s.merges.listen(o.EventListener)
	o.Experimental.CompactionScheduler = newScheduler()
	// Much of what is flushed is soon overwritten or deleted, so L0 is compacted rarely and
	// not compressed.
	o.ApplyCompressionSettings(func() pebble.DBCompressionSettings {
		settings := pebble.DBCompressionFastest
		settings.Levels[0] = block.NoCompression
		return settings
	})
	for i := range o.Levels {
		o.Levels[i].FilterPolicy = filterPolicy
		o.TargetFileSizes[i] = tableBytes
		o.Levels[i].BlockSize = 16 << 10 // of the default 4 KiB, most parts of history would each fill one
	}
	return o
}

// identify reads kind and applied index, which only a new database may lack.
func (s *Store) identify(fresh bool) error {
	kind, err := s.read(keyKind)
	if err != nil {
		return Damaged(s.cfg.Dir, err)
	}
	index, err := s.read(keyApplied)
	if err != nil {
		return Damaged(s.cfg.Dir, err)
	}
	switch {
	case fresh && kind == nil && index == nil:
		return nil
	case len(index) != 8:
		return Damaged(s.cfg.Dir, fmt.Errorf("its applied index has %d bytes", len(index)))
	}
	if s.format, err = s.formatOf(kind); err != nil {
		return err
	}
	s.written = s.format
	s.applied = binary.BigEndian.Uint64(index)
	s.sealed, s.committed = s.applied, s.applied
	return nil
}

// read returns the value of key in Pebble alone; nil if it is missing.
func (s *Store) read(key []byte) ([]byte, error) {
	value, closer, err := s.db.Get(key)
	if errors.Is(err, pebble.ErrNotFound) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	kept := append(make([]byte, 0, len(value)), value...)
	return kept, closer.Close()
}

// Start starts the write-behind for owner.
func (s *Store) Start(owner Owner) {
	s.owner = owner
	s.serving.Store(true)
	go s.run()
	if s.cfg.History != [2]byte{} {
		s.readers.Add(1)
		go s.sweeper()
	}
	if s.ring != nil && len(s.ring.replaced) > 0 {
		s.commitMu.Lock()
		s.startReseal()
		s.commitMu.Unlock()
	}
}

// Applied returns the index of the last entry applied. The caller holds the owner's lock.
func (s *Store) Applied() uint64 { return s.applied }

// Applying records that an entry begins. The caller holds the owner's lock until SetApplied.
func (s *Store) Applying() { s.applying = true }

// SetApplied records that an entry was applied completely. The caller holds the owner's lock.
func (s *Store) SetApplied(index uint64) {
	// The first entry after a cut arms the write timer. If changed is full, the timer is about
	// to be armed already.
	if s.applied == s.sealed && s.cfg.Options.WriteEvery >= 0 {
		signal(s.changed)
	}
	s.applied, s.applying = index, false
}

// signal wakes the goroutine that receives from c, unless it is about to wake up.
func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// Format returns the format of the machine: the highest that an entry had. The caller holds the
// owner's lock.
func (s *Store) Format() Format { return s.format }

// Raise is called with the format of every command, before it is applied. From the first one in
// a later format on, the machine's records are in that format, too. The caller holds the owner's
// lock.
func (s *Store) Raise(f Format) error {
	if f <= s.format {
		return nil
	}
	if err := f.Check(); err != nil {
		return err
	}
	s.format = f
	return nil
}

// Set writes a record, copying key and value. The caller holds the owner's lock.
func (s *Store) Set(key, value []byte) { s.pending.set(key, value) }

// Delete removes a record. The caller holds the owner's lock.
func (s *Store) Delete(key []byte) { s.pending.put(key, nil) }

// Import is Set for a record that Owner.WriteDirty may write later, even in the same cut, and that
// may lie in a range deleted before.
func (s *Store) Import(key, value []byte) {
	s.pending.imports = true
	s.pending.set(key, value)
}

// DeleteRange removes the records in [lo, hi). The range must not include records that
// Owner.WriteDirty writes, unless Import follows. One of history must begin within it. The caller holds the owner's lock.
func (s *Store) DeleteRange(lo, hi []byte) { s.pending.deleteRange(lo, hi) }

// Get returns the newest value of key, nil if it is missing; for lists see ListReader. The
// value must not be modified. The caller holds the owner's lock, at least for reading.
func (s *Store) Get(key []byte) ([]byte, error) {
	if s.isList(key) {
		panic(fmt.Sprintf("read list %x as a record", key))
	}
	if value, known := s.pending.get(key); known {
		return value, nil
	}
	s.mu.Lock()
	for _, v := range slices.Backward(s.cuts) {
		if value, known := v.layer.get(key); known {
			s.mu.Unlock()
			return value, nil
		}
	}
	s.mu.Unlock()
	value, err := s.read(key)
	if err == nil && value != nil {
		value, err = s.ring.open(key, value)
	}
	if err != nil {
		return nil, s.failRead(err)
	}
	return value, nil
}

// view returns an iterator over the disk's current state, and the layers that are not in it,
// oldest first: each cut is in one or the other, never in both. The caller holds the owner's
// lock, at least for reading.
func (s *Store) view() (disk *diskReader, layers []*layer, err error) {
	s.mu.Lock()
	cuts := s.cuts
	s.mu.Unlock()
	// A Pebble snapshot would also work, but closing one waits for flushes.
	it, err := s.db.NewIter(&pebble.IterOptions{UseL6Filters: true})
	if err != nil {
		return nil, nil, err
	}
	disk = &diskReader{Iterator: it, s: s}
	reached, err := seek(it, keyApplied)
	if err == nil && len(reached) != 8 {
		err = errors.New("the applied index is missing")
	}
	if err != nil {
		return nil, nil, errors.Join(err, disk.Close())
	}
	layers = make([]*layer, 0, len(cuts)+1)
	for _, c := range cuts {
		if c.index > binary.BigEndian.Uint64(reached) { // else it has been written since
			layers = append(layers, c.layer)
		}
	}
	return disk, append(layers, s.pending), nil
}

// seek reads key with an iterator; nil if it is missing. The value belongs to the iterator.
func seek(disk *pebble.Iterator, key []byte) ([]byte, error) {
	if !disk.SeekPrefixGE(key) || !bytes.Equal(disk.Key(), key) {
		return nil, disk.Error()
	}
	return disk.ValueAndErr()
}

// enter keeps the database open until the caller, who must not hold the owner's lock, calls readers.Done.
func (s *Store) enter() error {
	s.owner.Lock()
	defer s.owner.Unlock()
	if s.stopped {
		return ErrClosed
	}
	s.readers.Add(1)
	return nil
}

// Err returns the storage's first failure, or nil.
func (s *Store) Err() error {
	if err := s.failure.Load(); err != nil {
		return *err
	}
	return nil
}

// fail stores the first failure and returns it. Corruption found by Pebble, in whatever
// operation, becomes an ErrDamaged.
func (s *Store) fail(err error) error {
	if info := pebble.ExtractDataCorruptionInfo(err); info != nil {
		err = damagedFile(info.Path, info.Details)
	} else if pebble.IsCorruptionError(err) && !errors.Is(err, ErrDamaged) {
		err = fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	if s.failure.CompareAndSwap(nil, &err) && !errors.Is(err, panics.ErrPanic) && !s.survives(err) { // those stop only this replica
		s.log.Error("storage of the machine failed", "group", s.cfg.Group, "error", err)
		if s.cfg.Options.Fatal != nil {
			go s.cfg.Options.Fatal(err) // the caller may hold locks that it needs
		}
	}
	return s.Err()
}

// Fail makes the store refuse everything from now on, so that a half-changed state never
// reaches the disk. It returns the first failure.
func (s *Store) Fail(err error) error { return s.fail(err) }

// Recovered is Fail for a panic, which it reports. The deferred function that recovered it calls
// this while it still holds the owner's lock. doing says what the machine was doing.
func (s *Store) Recovered(recovered any, doing string) error {
	return s.fail(fmt.Errorf("%s: %w", doing, panics.Report(s.log, panics.Machine, recovered, "doing", doing)))
}

// Panicked returns the error of Recovered, if any. The owner's state may be half changed.
func (s *Store) Panicked() error {
	if err := s.Err(); errors.Is(err, panics.ErrPanic) {
		return err
	}
	return nil
}
