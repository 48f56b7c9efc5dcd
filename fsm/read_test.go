package fsm

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"
)

// sealedFolder returns a closed store's folder and its records, in the order of their keys: plain and
// encrypted ones, lists of several parts, records of the owner, and some under a replaced data key.
func sealedFolder(t *testing.T) (fs *vfs.MemFS, records []string) {
	t.Helper()
	fs = vfs.NewMem()
	s := openSealed(t, fs, &hashedKeys{})
	s.commitMu.Lock()
	s.resealing = true // replaced keys stay as they are
	s.commitMu.Unlock()
	want := map[string]string{} // under the owner's lock, since the write-behind adds to it
	for _, wrapped := range []string{"first", "second"} {
		text := func(key []byte, i int) []byte {
			return fmt.Appendf(nil, "value of %q under the %s key. %s", key, wrapped, strings.Repeat("long ", i%2*packFrom))
		}
		dirty := func(w *Writer) {
			for i := range 10 {
				for _, key := range [][]byte{fmt.Appendf(nil, "owned %d", i), tenantKey('s', 1, 100+i)} {
					w.Set(key, text(key, i))
					want[string(key)] = string(text(key, i))
				}
			}
			w.Delete([]byte("owned 5"))
			delete(want, "owned 5")
		}
		key := dataKey(1)
		s.change(func() {
			s.owner.(*idleOwner).dirty = dirty //nolint:forcetypeassert // openSealed's
			s.Set(key, []byte(wrapped))
			want[string(key)] = wrapped
		})
		require.NoError(t, s.WriteBehind())
		s.change(func() {
			for i := range 20 {
				for _, key := range [][]byte{{1}, {0xfe, 0xff}, fmt.Appendf(nil, "plain %d", i), tenantKey('s', 0, i), tenantKey('s', 1, i), tenantKey('l', 1, i)} {
					switch {
					case key[0] == 'l':
						s.Add(key, text(key, i))
						want[string(key)] += string(text(key, i))
					case i < 10 || wrapped == "first":
						s.Set(key, text(key, i))
						want[string(key)] = string(text(key, i))
					}
				}
			}
		})
		require.NoError(t, s.Flush())
	}
	require.NoError(t, s.Close())
	for key, text := range want {
		records = append(records, key+" is "+text)
	}
	slices.Sort(records)
	return fs, records
}

// readFolder returns a folder's records as ReadRecords finds them.
func readFolder(fs vfs.FS) (records []string, err error) {
	err = ReadRecords(sealedConfig(fs, &hashedKeys{}), func(key, value []byte) error {
		records = append(records, string(key)+" is "+string(value))
		return nil
	})
	return records, err
}

func TestReadRecords(t *testing.T) {
	fs, want := sealedFolder(t)
	files := func() []string {
		names, err := fs.List("data/db-000001")
		require.NoError(t, err)
		return names
	}
	before := files()
	for range 2 {
		got, err := readFolder(fs)
		require.NoError(t, err)
		require.Equal(t, want, got)
	}
	require.ElementsMatch(t, before, files(), "reading changes nothing")
	for what, plain := range map[string]bool{"plain": true, "owned": true, "s": false, "l": false} {
		require.Equal(t, plain, inFiles(t, fs, `value of "`+what), what)
	}

	enough, seen := errors.New("enough"), 0
	require.ErrorIs(t, ReadRecords(sealedConfig(fs, &hashedKeys{}), func([]byte, []byte) error {
		seen++
		return enough
	}), enough)
	require.Equal(t, 1, seen)

	err := ReadRecords(sealedConfig(fs, nil), func(key, _ []byte) error {
		require.NotEqual(t, byte('s'), key[0])
		return nil
	})
	require.ErrorContains(t, err, "its data key 1 is not there")

	_, err = readFolder(vfs.NewMem())
	require.ErrorIs(t, err, os.ErrNotExist)
	require.ErrorContains(t, err, "no database")
}

// TestReadErrorsSurface lets each read fail once, while a folder is opened and read. What comes back is
// everything or an error, never a part. Nobody is told that the folder is damaged, and to remove it.
func TestReadErrorsSurface(t *testing.T) {
	fs, want := sealedFolder(t)
	failed := 0
	for n := int32(0); ; n++ {
		failing := errorfs.OnIndex(n)
		got, err := readFolder(errorfs.Wrap(fs, errorfs.InjectorFunc(func(op errorfs.Op) error {
			if op.Kind.ReadOrWrite() == errorfs.OpIsRead && failing.MaybeError(op) != nil {
				return syscall.EIO
			}
			return nil
		})))
		if err != nil {
			require.ErrorIs(t, err, syscall.EIO)
			require.NotErrorIs(t, err, ErrDamaged)
			failed++
			continue
		}
		require.Equal(t, want, got, "read %d", n)
		if failing.Load() >= 0 { // there were fewer
			require.Greater(t, failed, 10)
			return
		}
	}
}

// TestOpenErrors: whoever finds a folder in use, or a disk full, must not take it for damaged.
func TestOpenErrors(t *testing.T) {
	fs, _ := sealedFolder(t)
	for errno, says := range map[syscall.Errno]string{
		syscall.EAGAIN: "in use by another process, or not accessible", syscall.EACCES: "in use by another process, or not accessible", syscall.ENOSPC: "open data folder data",
	} {
		_, err := OpenStore(sealedConfig(errorfs.Wrap(fs, errorfs.InjectorFunc(func(op errorfs.Op) error {
			if op.Kind == errorfs.OpLock {
				return errno
			}
			return nil
		})), &hashedKeys{}))
		require.ErrorIs(t, err, errno)
		require.ErrorContains(t, err, says)
		require.NotErrorIs(t, err, ErrDamaged)
	}
}

func TestReadErrorsOfARunningStoreSurface(t *testing.T) {
	for name, read := range map[string]func(s *Store) error{
		"data keys": func(s *Store) error { _, err := s.DataKeys(func(uint32, []byte) {}); return err },
		"watch": func(s *Store) error {
			r, err := s.Watch(watched).Reader()
			require.NoError(t, err)
			_, err = r.Each([]byte("a"), []byte("z"), func(_, _ []byte) bool { return true })
			require.ErrorIs(t, err, syscall.EIO)
			return r.Close()
		},
		"scan": func(s *Store) error {
			scan, err := s.Scan([]byte("a"), []byte("z"))
			require.NoError(t, err)
			require.False(t, scan.Next())
			return scan.Close()
		},
		"lists": func(s *Store) error {
			lists, err := s.Lists()
			require.NoError(t, err)
			_, err = lists.Get(tenantKey('l', 0, 1))
			require.ErrorIs(t, err, syscall.EIO)
			return lists.Close()
		},
	} {
		var broken atomic.Bool
		s := openOnRequest(t, errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
			if op.Kind == errorfs.OpFileReadAt && broken.Load() {
				return syscall.EIO
			}
			return nil
		})))
		s.change(func() {
			s.Set([]byte{1}, noise(40_000))
			s.Set(dataKey(1), noise(40_000))
			s.Add(tenantKey('l', 0, 1), noise(30_000))
		})
		require.NoError(t, s.Flush())
		lists, err := s.Lists() // opens the tables, and has their first blocks in the cache
		require.NoError(t, errors.Join(err, lists.Close()))
		broken.Store(true)
		require.ErrorIs(t, read(s), syscall.EIO, name)
	}
}
