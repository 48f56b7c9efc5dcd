package fsm

import (
	"errors"
	"os"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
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
