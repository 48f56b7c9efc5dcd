package fsm

import (
	"errors"
	"io"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"
)

// What the owner has in memory is older than a change of the same cut, unless that is an import.
func TestImportedRecordsYieldToTheOwner(t *testing.T) {
	for imports, want := range map[bool][]string{false: {"set", "set", "set"}, true: {"dirty", "dirty", ""}} {
		s, keys := openOnRequest(t, vfs.NewMem()), [][]byte{[]byte("a"), tenantKey('s', 0, 1), []byte("b")}
		s.change(func() {
			s.owner.(*idleOwner).dirty = func(w *Writer) {
				w.Set(keys[0], []byte("dirty"))
				w.Set(keys[1], []byte("dirty"))
				w.Delete(keys[2])
			}
			s.DeleteRange([]byte("a"), []byte("z"))
			for _, key := range keys {
				map[bool]func(key, value []byte){false: s.Set, true: s.Import}[imports](key, []byte("set"))
			}
		})
		require.NoError(t, s.WriteBehind())
		requireRecords(t, s, map[string]string{string(keys[0]): want[0], string(keys[1]): want[1], string(keys[2]): want[2]})
	}
}

func TestOwnersRecordsAreEncrypted(t *testing.T) {
	s, key := openOnRequest(t, vfs.NewMem()), tenantKey('s', 0, 1)
	s.change(func() { s.Set([]byte("gone"), []byte("a")) })
	require.NoError(t, s.WriteBehind())
	s.change(func() {
		s.Set([]byte("empty"), nil)
		s.owner.(*idleOwner).dirty = func(w *Writer) {
			w.Set(key, []byte("secret"))
			w.Set([]byte("plain"), []byte("open"))
			w.Delete([]byte("gone"))
		}
	})
	require.NoError(t, s.WriteBehind())
	requireRecords(t, s, map[string]string{string(key): "secret", "plain": "open", "gone": ""})
	kept, err := s.read(key)
	require.NoError(t, err)
	require.NotContains(t, string(kept), "secret")
	empty, err := s.read([]byte("empty"))
	require.NoError(t, err)
	require.NotNil(t, empty, "an empty value is no deletion")
}

func TestNothingReachesTheDiskAfterAFailure(t *testing.T) {
	fs, first, told := vfs.NewMem(), errors.New("half applied"), make(chan error, 2)
	s := openOnRequest(t, fs)
	s.cfg.Options.Fatal = func(err error) { told <- err }
	s.change(func() { s.Set([]byte("a"), []byte("1")) })
	require.Equal(t, []error{first, first, first}, []error{s.Fail(first), s.Fail(errors.New("later")), <-told})
	_, err := s.Snapshot()
	require.ErrorIs(t, err, first)
	require.ErrorIs(t, s.Flush(), first)
	require.ErrorIs(t, s.WriteBehind(), first)
	require.NoError(t, s.Close())
	require.Zero(t, openOnRequest(t, fs).Applied())
}

func TestReplacedStoreServesNobody(t *testing.T) {
	fs := vfs.NewMem()
	s := openOnRequest(t, fs)
	s.change(func() { s.Set([]byte("a"), []byte("1")) })
	require.NoError(t, fs.MkdirAll("snapshot", 0o700))
	snapshot := func() (Snapshot, error) {
		s.owner.Lock()
		defer s.owner.Unlock()
		return s.Snapshot()
	}
	first, err := snapshot()
	require.NoError(t, err)
	require.NoError(t, first.Persist("snapshot"))
	second, err := snapshot()
	require.NoError(t, err)
	first.Release()
	_, err = snapshot()
	require.ErrorIs(t, err, ErrSnapshotTaken, "the first one does not release the second")

	next, err := s.Restored("snapshot")
	require.NoError(t, err)
	s.change(func() { require.NoError(t, s.Replace(next)) })
	_, unscanned := s.Scan(nil, []byte("z"))
	_, untaken := snapshot()
	for i, err := range []error{unscanned, untaken, second.Persist("snapshot"), s.Purge(), s.Replace(next)} {
		require.ErrorIs(t, err, ErrClosed, i)
	}
	require.NoError(t, errors.Join(s.CloseReplaced(), next.Discard()))
	names, err := fs.List("data")
	require.NoError(t, err)
	require.ElementsMatch(t, []string{"ACTIVE", "db-000002"}, names)
	requireRecords(t, openOnRequest(t, fs), map[string]string{"a": "1"})
}

func TestFlushBeginsAtItsLimit(t *testing.T) {
	s := openOnRequest(t, vfs.NewMem())
	write := func() int64 {
		s.change(func() { s.Set([]byte("a"), []byte("1")) })
		require.NoError(t, s.WriteBehind())
		return s.unflushed.Load()
	}
	size := write()
	s.cfg.Options.FlushBytes = 3 * size
	require.Equal(t, []int64{2 * size, 0, size}, []int64{write(), write(), write()})
	require.NoError(t, s.Flush())
	require.Zero(t, s.unflushed.Load())
}

func TestListThatIsCutShort(t *testing.T) {
	s := &Store{cfg: StoreConfig{Lists: []byte("l")}}
	const kept = "\x00\x00\x00\x02ab" + "\x00\x00\x00\x00"
	for size := range len(kept) + 1 {
		items, err := (&diskReader{s: s}).opened([]byte("l"), []byte(kept[:size]))
		require.Equal(t, size == 0 || size == 6 || size == 10, err == nil, size)
		require.Equal(t, size == 6 || size == 10, err == nil && string(items) == "ab", size)
	}
	s.pending = newLayer(0)
	require.Panics(t, func() { s.Add([]byte("record"), nil) })
	s.Add([]byte("list"), nil)
	s.Delete([]byte("list"))
	require.Panics(t, func() { _, _ = s.Get([]byte("list")) })
}

func TestRecordThatCannotBeWrittenEndsTheStore(t *testing.T) {
	for want, change := range map[string]func(s *Store){
		"write: an unknown kind of record": func(s *Store) { s.Set([]byte("?"), nil) },
		"an unknown kind of record":        func(s *Store) { s.owner.(*idleOwner).dirty = func(w *Writer) { w.Set([]byte("?"), nil) } },
		"this key is gone":                 func(s *Store) { s.Set(dataKey(1), nil); s.Set(dataKey(2), []byte("fine")) },
	} {
		fs := vfs.NewMem()
		s := openOnRequest(t, fs)
		w := s.Watch(watched)
		s.change(func() { change(s) })
		_, err := w.Take()
		require.ErrorContains(t, err, want)
		require.Equal(t, []error{err, nil}, []error{s.Err(), s.Close()})

		s = openOnRequest(t, fs)
		require.Zero(t, s.Applied())
		s.change(func() { change(s) })
		require.ErrorContains(t, s.hold(t).Persist("snapshot"), want)
		require.NoError(t, s.Close())

		s = openOnRequest(t, fs)
		s.change(func() { change(s) })
		require.ErrorContains(t, s.Close(), want)
	}
}

func TestRecordThatCannotBeReadIsNotSkipped(t *testing.T) {
	record, list, unknown := tenantKey('s', 0, 1), tenantKey('l', 0, 1), []byte("?")
	scan := func(key []byte) func(s *Store) error {
		return func(s *Store) error {
			c, err := s.Scan(key, []byte("z"))
			require.NoError(t, err)
			require.Equal(t, []bool{false, false}, []bool{c.Next(), c.Next()})
			return c.Close()
		}
	}
	watch := func(read func(r *WatchReader) ([]byte, error)) func(s *Store) error {
		return func(s *Store) error {
			r, err := s.Watch(watched).Reader()
			require.NoError(t, err)
			_, err = read(r)
			require.NoError(t, r.Close())
			return err
		}
	}
	for name, c := range map[string]struct {
		read func(s *Store) error
		ends bool // the machine, which has asked while it applied an entry
	}{
		"a record":        {func(s *Store) error { _, err := s.Get(record); return err }, true},
		"an unknown kind": {func(s *Store) error { _, err := s.Get(unknown); return err }, true},
		"a list": {func(s *Store) error {
			lists, err := s.Lists()
			require.NoError(t, err)
			_, err = lists.Get(list)
			require.NoError(t, lists.Close())
			return err
		}, true},
		"scan of a record":        {read: scan(record)},
		"scan of a list":          {read: scan(list)},
		"scan of an unknown kind": {read: scan(unknown)},
		"watch of one":            {read: watch(func(r *WatchReader) ([]byte, error) { return r.Get(record) })},
		"watch of all":            {read: watch(func(r *WatchReader) ([]byte, error) { return r.Each(list, []byte("m"), nil) })},
	} {
		s := openOnRequest(t, vfs.NewMem())
		for _, key := range [][]byte{record, list, unknown, []byte("t")} {
			require.NoError(t, s.db.Set(key, []byte("\x07\x00\x00\x00\x01\x07")[map[byte]int{'l': 1}[key[0]]:], pebble.NoSync))
		}
		s.Add(list, []byte("item"))
		err := c.read(s)
		require.Regexp(t, "does not know|unknown kind", err, name)
		require.Equal(t, c.ends, s.Err() != nil, name)
		require.NoError(t, s.Close())
	}
}

// countedOwner counts how often it is locked.
type countedOwner struct {
	idleOwner
	locks atomic.Int32
}

func (o *countedOwner) Lock() { o.locks.Add(1); o.idleOwner.Lock() }

func TestWhenAStoreTriesToWrite(t *testing.T) {
	for every, want := range map[time.Duration][]int32{time.Second: {0, 0, 1, 11, 12}, -1: {0, 0, 0, 0, 0}} {
		synctest.Test(t, func(t *testing.T) {
			owner := new(countedOwner)
			s := &Store{
				cfg: StoreConfig{Options: Options{WriteEvery: every, FlushEvery: time.Second}}, held: true,
				changed: make(chan struct{}, 1), stop: make(chan struct{}), done: make(chan struct{}),
			}
			s.Start(owner)
			var tries []int32
			after := func(d time.Duration, change func()) {
				time.Sleep(d)
				synctest.Wait()
				tries = append(tries, owner.locks.Load())
				owner.idleOwner.Lock()
				defer owner.Unlock()
				change()
			}
			after(2*time.Hour, func() { s.SetApplied(1) })
			after(time.Second-1, func() { s.SetApplied(2) }) // which puts nothing off
			after(1, func() {})
			after(2*time.Second, func() { s.sealed = 2 }) // for as long as a snapshot holds it back
			after(time.Minute, func() { close(s.stop) })
			require.Equal(t, want, tries)
		})
	}
}

func TestOneCutWaitsAtATime(t *testing.T) {
	fs := vfs.NewCrashableMem()
	s := openOnRequest(t, fs)
	require.Equal(t, []any{true, 0}, []any{s.handOver(), len(s.cuts)}, "nothing has changed")
	for _, want := range []bool{true, false} {
		s.change(func() {})
		require.Equal(t, []any{want, 1}, []any{s.handOver(), len(s.cuts)})
	}
	require.NoError(t, s.Flush())
	require.EqualValues(t, 2, openOnRequest(t, fs.CrashClone(vfs.CrashCloneCfg{})).Applied())

	s.change(func() {})
	s.hold(t)
	require.Eventually(t, func() bool {
		s.commitMu.Lock()
		defer s.commitMu.Unlock()
		return s.committed == 3
	}, time.Minute, time.Millisecond, "a snapshot's cut is written without being asked for")
}

func TestStoreStaysOpenForItsReaders(t *testing.T) {
	for _, open := range []func(s *Store) (io.Closer, error){
		func(s *Store) (io.Closer, error) { return s.Scan([]byte("a"), []byte("b")) },
		func(s *Store) (io.Closer, error) { return s.Watch(watched).Reader() },
	} {
		s, closed := openOnRequest(t, vfs.NewMem()), make(chan error)
		reader, err := open(s)
		require.NoError(t, err)
		go func() { closed <- s.Close() }()
		<-s.erasing.Done()
		require.NoError(t, errors.Join(s.db.Flush(), reader.Close(), <-closed))
	}
}

func TestSnapshotsThatFail(t *testing.T) {
	mem := vfs.NewMem()
	require.NoError(t, errors.Join(openOnRequest(t, mem).Close(), mem.MkdirAll("used/folder", 0o700), mem.MkdirAll("broken", 0o700), mem.MkdirAll("snapshot", 0o700)))
	s := openOnRequest(t, failingOnce(failingOnce(mem, errorfs.OpMkdirAll, "broken"), errorfs.OpRename, "data/ACTIVE.tmp"))
	require.ErrorContains(t, s.hold(t).Persist("used"), "want an empty folder")
	require.ErrorIs(t, s.hold(t).Persist("broken"), syscall.EIO)
	require.NoError(t, s.hold(t).Persist("snapshot"), "the store goes on")

	s.fs = failingOnce(s.fs, errorfs.OpOpenDir, "data")
	_, err := s.Restored("snapshot")
	require.ErrorIs(t, err, syscall.EIO, "the new database is durable before the marker names it")

	require.NoError(t, mem.MkdirAll("data/db-000002/left.sst", 0o700))
	next, err := s.Restored("snapshot")
	require.NoError(t, err)
	require.ErrorIs(t, s.Replace(next), syscall.EIO)
	require.ErrorIs(t, s.Err(), syscall.EIO, "nobody knows which database is active")
	next.fs = failingOnce(mem, errorfs.OpOpen, "data/ACTIVE")
	require.ErrorIs(t, next.Discard(), syscall.EIO)
	_, err = mem.Stat("data/db-000002")
	require.NoError(t, err, "it may be the active one")
}
