package fsm

import (
	"context"
	"errors"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"
)

// TestPacedFilesRest checks that flushes and compactions pause regularly, and that other
// writes don't.
func TestPacedFilesRest(t *testing.T) {
	for category, want := range map[vfs.DiskWriteCategory]bool{
		flushFiles: true, mergeFiles: true, vfs.WriteCategoryUnspecified: false,
	} {
		f, err := pacedFS{vfs.NewMem(), new(Store)}.Create("000001.sst", category)
		require.NoError(t, err)
		paced, is := f.(*pacedFile)
		require.Equal(t, want, is, category)
		if !is {
			continue
		}
		rests := 0
		paced.rest = func() { rests++ }
		for range 3 * restAfter / 1000 {
			_, err := paced.Write(make([]byte, 1000))
			require.NoError(t, err)
		}
		require.Equal(t, 2, rests)
		require.NoError(t, f.Close())

		full := errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
			if op.Kind == errorfs.OpFileWrite || op.Kind == errorfs.OpCreate && op.Path == "000003.sst" {
				return syscall.ENOSPC
			}
			return nil
		}))
		f, err = pacedFS{full, new(Store)}.Create("000002.sst", category)
		require.NoError(t, err)
		_, err = f.Write(make([]byte, restAfter))
		require.ErrorIs(t, err, syscall.ENOSPC)
		for _, end := range []func() error{f.Sync, f.SyncData, func() error { _, err := f.SyncTo(1); return err }, f.Close} {
			_, err = f.Write([]byte("the end of a table"))
			require.NoError(t, err)
			require.ErrorIs(t, end(), syscall.ENOSPC)
		}
		_, err = pacedFS{full, new(Store)}.Create("000003.sst", category)
		require.ErrorIs(t, err, syscall.ENOSPC)
	}
}

// seenFS records the categories under which files are written.
type seenFS struct {
	vfs.FS
	as *sync.Map
}

func (f seenFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	f.as.Store(category, true)
	return f.FS.Create(name, category)
}

// TestPacedFilesAreThere checks that Pebble writes flushes and compactions under the paced
// categories.
func TestPacedFilesAreThere(t *testing.T) {
	var seen sync.Map
	db, err := pebble.Open("db", &pebble.Options{FS: seenFS{vfs.NewMem(), &seen}, DisableWAL: true})
	require.NoError(t, err)
	for _, value := range []string{"1", "2"} {
		require.NoError(t, db.Set([]byte("a"), []byte(value), pebble.NoSync))
		require.NoError(t, db.Set([]byte("z"), []byte(value), pebble.NoSync))
		require.NoError(t, db.Flush())
	}
	require.NoError(t, db.Compact(t.Context(), []byte("a"), []byte("zz"), false))
	require.NoError(t, db.Close())
	for _, category := range []vfs.DiskWriteCategory{flushFiles, mergeFiles} {
		_, there := seen.Load(category)
		require.True(t, there, category)
	}
}

// TestWorkThatIsBehindDoesNotRest checks when flushes and compactions leave out their pauses.
func TestWorkThatIsBehindDoesNotRest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &Store{erasing: t.Context(), cfg: StoreConfig{Options: Options{FlushBytes: 400}}}
		takes := func(rest func()) time.Duration {
			began := time.Now()
			rest()
			return time.Since(began)
		}
		var events pebble.EventListener
		s.merges.listen(&events)
		for range 12 {
			require.Equal(t, 2*time.Millisecond, takes(s.restMerge))
			events.FlushEnd(pebble.FlushInfo{})
		}
		for _, input := range [][]pebble.LevelInfo{nil, {{Level: 1}}, {{Level: 0}}} {
			require.Zero(t, takes(s.restMerge))
			events.CompactionBegin(pebble.CompactionInfo{Input: input})
		}
		require.NotZero(t, takes(s.restMerge))

		for unflushed, want := range map[int64]time.Duration{99: time.Millisecond, 100: 0} {
			s.unflushed.Store(unflushed)
			require.Equal(t, want, takes(s.restFlush))
		}
		s.unflushed.Store(0)
		for category, want := range map[vfs.DiskWriteCategory]time.Duration{flushFiles: time.Millisecond, mergeFiles: 2 * time.Millisecond} {
			f, err := pacedFS{vfs.NewMem(), s}.Create("000001.sst", category)
			require.NoError(t, err)
			require.Zero(t, takes(func() { _, _ = f.Write(make([]byte, 64<<10-1)) }))
			require.Equal(t, want, takes(func() { _, _ = f.Write([]byte{1}) }))
		}
		s.hurried.Add(1)
		require.Zero(t, takes(s.restFlush))
		s.erasing, s.stopErasing = context.WithCancel(t.Context())
		s.stopErasing()
		require.Zero(t, takes(s.restMerge), "the store is closed")
	})
}

func TestOnlyAFlushThatIsWaitedForHurries(t *testing.T) {
	var s *Store
	hurried := make(chan int32, 9)
	fs := errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind == errorfs.OpCreate && strings.HasSuffix(op.Path, ".sst") && s != nil {
			hurried <- s.hurried.Load()
		}
		return nil
	}))
	s = openOnRequest(t, fs)
	s.change(func() {})
	require.NoError(t, s.Flush())
	require.EqualValues(t, 1, <-hurried)
	s.change(func() {})
	require.NoError(t, errors.Join(fs.MkdirAll("snapshot", 0o700), s.hold(t).Persist("snapshot")))
	require.Zero(t, <-hurried)
}
