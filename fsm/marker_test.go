package fsm

import (
	"errors"
	"os"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"
)

func TestFoldersThatAreNotOpened(t *testing.T) {
	for _, c := range []struct {
		file, content string
		want          error
	}{
		{"ACTIVE", "db-000001", ErrDamaged}, {"ACTIVE", "db-00001\n", ErrDamaged}, {"ACTIVE", "db-000000\n", ErrDamaged}, {"ACTIVE", "000001\n", ErrDamaged},
		{"db-000002", "", ErrDamaged}, {"notes.txt", "", ErrForeign},
	} {
		dir := t.TempDir()
		require.NoError(t, os.WriteFile(dir+"/"+c.file, []byte(c.content), 0o600))
		_, err := OpenStore(StoreConfig{Dir: dir})
		require.ErrorIs(t, err, c.want, c)
		require.ErrorContains(t, err, "marker ACTIVE", c)
	}
}

func TestWhatAStartRemoves(t *testing.T) {
	fs := vfs.NewMem()
	require.NoError(t, openOnRequest(t, fs).Close())
	for _, name := range []string{"db-000002", "ACTIVE.tmp", "notes"} {
		require.NoError(t, fs.MkdirAll("data/"+name, 0o700))
	}
	s := openOnRequest(t, fs)
	require.NoError(t, errors.Join(s.db.Set(keyApplied, []byte{1}, pebble.NoSync), s.Close()))
	_, err := OpenStore(sealedConfig(fs, &hashedKeys{}))
	require.ErrorIs(t, err, ErrDamaged)
	require.ErrorContains(t, err, "its applied index has 1 bytes")
	names, err := fs.List("data")
	require.NoError(t, err)
	require.ElementsMatch(t, []string{"ACTIVE", "db-000001", "notes"}, names, "a damaged database is for its operator to remove")
}

func TestNewFoldersOutlastALossOfPower(t *testing.T) {
	fs := vfs.NewCrashableMem()
	require.NoError(t, makeDir(fs, "a/b/c"))
	_, err := fs.CrashClone(vfs.CrashCloneCfg{}).Stat("a/b/c")
	require.NoError(t, err)

	table, err := fs.Create("a/b/c/1.sst", vfs.WriteCategoryUnspecified)
	require.NoError(t, err)
	_, err = table.Write([]byte("not synced"))
	require.NoError(t, errors.Join(err, table.Close(), makeDir(fs, "copy"), copyFlat(fs, "a/b/c", "copy")))
	info, err := fs.CrashClone(vfs.CrashCloneCfg{}).Stat("copy/1.sst")
	require.NoError(t, err)
	require.EqualValues(t, 10, info.Size())
}

// failingOnce is a file system on which the first operation of a kind on a path fails.
func failingOnce(fs vfs.FS, kind errorfs.OpKind, path string) vfs.FS {
	var failed atomic.Bool
	return errorfs.Wrap(fs, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind == kind && op.Path == path && !failed.Swap(true) {
			return syscall.EIO
		}
		return nil
	}))
}

func TestFailuresOfAFoldersOwnFilesAreTold(t *testing.T) {
	for _, c := range []struct {
		kind errorfs.OpKind
		path string
		used bool // the folder has a database, and one that is left over
	}{
		{errorfs.OpStat, "data", false}, {errorfs.OpMkdirAll, "data", false}, {errorfs.OpOpenDir, ".", false}, {errorfs.OpList, "data", false},
		{errorfs.OpCreate, "data/ACTIVE.tmp", false}, {errorfs.OpFileWrite, "data/ACTIVE.tmp", false}, {errorfs.OpFileSync, "data/ACTIVE.tmp", false},
		{errorfs.OpRename, "data/ACTIVE.tmp", false},
		{errorfs.OpOpen, "data/ACTIVE", true}, {errorfs.OpList, "data", true}, {errorfs.OpRemoveAll, "data/db-000002", true},
	} {
		fs := vfs.NewMem()
		if c.used {
			require.NoError(t, errors.Join(openOnRequest(t, fs).Close(), fs.MkdirAll("data/db-000002", 0o700)))
		}
		_, err := OpenStore(sealedConfig(failingOnce(fs, c.kind, c.path), nil))
		require.ErrorIs(t, err, syscall.EIO, c)
		require.NoError(t, openOnRequest(t, fs).Close(), "the next start succeeds")
	}
}

func TestCreationThatWasInterruptedBeginsAnew(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, errors.Join(os.Mkdir(dir+"/db-000001", 0o700), os.WriteFile(dir+"/ACTIVE.tmp", nil, 0o600)))
	require.NoError(t, errors.Join(os.WriteFile(dir+"/db-000001/marker.manifest.000001.MANIFEST-000001", nil, 0o600), os.WriteFile(dir+"/notes", nil, 0o600)))
	_, err := OpenStore(StoreConfig{Dir: dir})
	require.ErrorIs(t, err, ErrForeign, "whatever else is there")
	require.NoError(t, os.Remove(dir+"/notes"))
	s, err := OpenStore(StoreConfig{Dir: dir})
	require.NoError(t, err)
	require.NoError(t, errors.Join(s.db.Delete(keyKind, pebble.NoSync), s.db.Delete(keyApplied, pebble.NoSync), s.db.Flush()))
	_, err = s.Scan([]byte("a"), []byte("b"))
	require.ErrorContains(t, err, "the applied index is missing")
	_, err = s.Lists()
	require.Equal(t, []bool{true, true}, []bool{err != nil, s.Err() != nil})
	require.NoError(t, s.Discard())
	marker, err := os.ReadFile(dir + "/ACTIVE")
	require.Equal(t, []any{"db-000001\n", nil}, []any{string(marker), err})
	_, err = OpenStore(StoreConfig{Dir: dir})
	require.ErrorIs(t, err, ErrDamaged, "only a new database may be empty")
}

// A link to a file that Pebble appends to would change the snapshot.
func TestOnlyImmutableFilesAreLinked(t *testing.T) {
	from, to := t.TempDir(), t.TempDir()
	linked := map[string]bool{"1.sst": true, "2.blob": true, "MANIFEST-3": false}
	for name := range linked {
		require.NoError(t, os.WriteFile(from+"/"+name, nil, 0o600))
	}
	require.NoError(t, copyFlat(vfs.Default, from, to))
	for name, want := range linked {
		a, err := os.Stat(from + "/" + name)
		require.NoError(t, err)
		b, err := os.Stat(to + "/" + name)
		require.NoError(t, err)
		require.Equal(t, want, os.SameFile(a, b), name)
	}
}
