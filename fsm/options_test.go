package fsm

import (
	"bytes"
	"errors"
	"log/slog"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
	"github.com/cockroachdb/pebble/v2/sstable/block"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

func TestOptionsAndTheirDefaults(t *testing.T) {
	require.Equal(t, Options{
		WriteEvery: 40 * time.Second, FlushEvery: 2 * time.Second, FlushBytes: 32 << 20, DirtyBytes: 96 << 20, MemTableBytes: 32 << 20, CacheBytes: 32 << 20,
	}, Options{}.withDefaults())
	require.Equal(t, Options{}.withDefaults(), Options{FlushBytes: -1, DirtyBytes: -1, CacheBytes: -1}.withDefaults())
	own := Options{WriteEvery: -1, FlushEvery: -1, FlushBytes: 1, DirtyBytes: 2, MemTableBytes: 3, CacheBytes: 4}
	require.Equal(t, own, own.withDefaults())

	cfg := StoreConfig{Options: own}
	cfg.fill()
	require.NotNil(t, cfg.Logger)
	s := &Store{cfg: cfg, fs: cfg.FS}
	o := s.pebbleOptions(false)
	least, most := o.CompactionConcurrencyRange()
	require.Equal(t, []int{4, 12, 1000, 1, 1}, []int{o.MemTableStopWritesThreshold, o.L0CompactionThreshold, o.L0StopWritesThreshold, least, most})
	require.Equal(t, []any{pacedFS{vfs.Default, s}, vfs.Default, pebbleLogger{s}}, []any{o.FS, o.FS.Unwrap(), o.Logger})
	require.NotNil(t, o.Experimental.CompactionScheduler)
	for i, level := range o.Levels {
		require.Equal(t, []any{i == 0, bloom.FilterPolicy(10)}, []any{level.Compression() == block.NoCompression, level.FilterPolicy}, i)
	}
	o.EventListener.FlushEnd(pebble.FlushInfo{})
	require.EqualValues(t, 1, s.merges.flushes.Load())
	require.Equal(t, []any{uint64(3), int64(10), true, true, pebble.FormatValueSeparation}, []any{o.MemTableSize, o.CacheSize, o.DisableWAL, o.ErrorIfNotExists, o.FormatMajorVersion})
}

// Memtables grow under load and never shrink. They must not leave the cache without room.
func TestCacheWorksBesideFullMemtables(t *testing.T) {
	s, err := OpenStore(StoreConfig{Dir: "data", FS: vfs.NewMem(), Kind: "cache/1", Options: Options{WriteEvery: -1, FlushEvery: -1, MemTableBytes: 4 << 20, CacheBytes: 2 << 20}})
	require.NoError(t, err)
	owner := new(idleOwner)
	s.Start(owner)
	defer func() { require.NoError(t, s.Close()) }()
	for i := range uint64(40) {
		owner.Lock()
		s.Set([]byte{'r', byte(i)}, make([]byte, 512<<10))
		s.Set([]byte("small"), []byte("value"))
		s.SetApplied(i + 1)
		owner.Unlock()
		require.NoError(t, s.WriteBehind())
	}
	require.NoError(t, s.Flush())
	require.NoError(t, s.db.Compact(t.Context(), []byte{0}, []byte{0xff}, false))
	require.EqualValues(t, 4<<20, s.db.Metrics().MemTable.Size)
	read := func() {
		value, err := s.read([]byte("small"))
		require.NoError(t, err)
		require.Equal(t, "value", string(value))
	}
	read()
	before := s.db.Metrics().BlockCache.Hits
	for range 100 {
		read()
	}
	require.GreaterOrEqual(t, s.db.Metrics().BlockCache.Hits-before, int64(100))
}

// An operator who reads "damaged" removes the folder.
func TestWhatCountsAsDamage(t *testing.T) {
	for why, damaged := range map[error]bool{errors.New("bad checksum"): true, syscall.ENOENT: true, syscall.EMFILE: false} {
		require.Equal(t, damaged, errors.Is(Damaged("data", why), ErrDamaged), why)
	}
	for _, why := range []error{syscall.EAGAIN, syscall.EACCES, errors.New("lock held by current process")} {
		require.ErrorContains(t, new(Store).openError(why), "in use by another process, or not accessible")
	}
}

func TestWhatPebbleReports(t *testing.T) {
	var out bytes.Buffer
	open := func() (*Store, *pebble.Options) {
		s := &Store{cfg: StoreConfig{Dir: "data", Group: 7}, log: slog.New(slog.NewTextHandler(&out, nil))}
		return s, s.pebbleOptions(false)
	}
	s, o := open()
	o.Logger.Infof("progress")
	require.Empty(t, out.String())
	o.Logger.Errorf("slow for %ds", 3)
	require.Contains(t, out.String(), `level=WARN msg="pebble: slow for 3s" group=7`)

	rot := pebble.DataCorruptionInfo{Path: "1.sst", Details: errors.New("bad checksum")}
	o.EventListener.DataCorruption(rot)
	require.NoError(t, s.Err(), "whoever opens it is told by the read")
	started := openOnRequest(t, vfs.NewMem())
	started.pebbleOptions(false).EventListener.DataCorruption(rot)
	require.EqualError(t, started.Err(), "1.sst is damaged: bad checksum")

	for why, want := range map[error]string{
		syscall.ENOSPC: "data folder data: no space left on device", pebble.ErrCorruption: "damaged: data folder data: pebble: corruption",
		Damaged("db", pebble.ErrCorruption): "data folder data: data folder db is damaged: pebble: corruption",
	} {
		out.Reset()
		s, o = open()
		o.EventListener.BackgroundError(why)
		o.EventListener.BackgroundError(why)
		require.EqualError(t, s.Err(), want)
		require.Equal(t, 1, strings.Count(out.String(), `level=ERROR msg="storage of the machine failed" group=7`))
	}

	s, o = open()
	told := make(chan error)
	s.cfg.Options.Fatal, s.stopErasing = func(err error) { told <- err }, func() {}
	go func() {
		o.Logger.Fatalf("manifest %d", 5)
		t.Error("Pebble goes on")
	}()
	require.EqualError(t, <-told, "data folder data: manifest 5")
	require.Equal(t, s.Err(), s.closeDB(), "closing it might hang")
}
