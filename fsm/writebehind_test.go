package fsm

import (
	"errors"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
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
		items, err := s.opened([]byte("l"), []byte(kept[:size]))
		require.Equal(t, size == 0 || size == 6 || size == 10, err == nil, size)
		require.Equal(t, size == 6 || size == 10, string(items) == "ab", size)
	}
	s.pending = newLayer(0)
	require.Panics(t, func() { s.Add([]byte("record"), nil) })
	s.Add([]byte("list"), nil)
	s.Delete([]byte("list"))
	require.Panics(t, func() { _, _ = s.Get([]byte("list")) })
}
