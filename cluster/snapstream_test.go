package cluster

import (
	"errors"
	"io"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster/raftlog"
)

// watchedFolders is the real disk. It calls folderSync, if there is one, before a folder is synced.
type watchedFolders struct{ vfs.FS }

func (w watchedFolders) OpenDir(dir string) (vfs.File, error) {
	if before := folderSync.Load(); before != nil {
		if err := (*before)(dir); err != nil {
			return nil, err
		}
	}
	return w.FS.OpenDir(dir)
}

func TestMain(m *testing.M) {
	vfs.Default = watchedFolders{vfs.Default}
	m.Run()
}

// Nodes of different releases send each other streams like this.
const twoFiles = "CLSNAP1\n" +
	"\x00\x011" + "\x00\x00\x00\x00\x00\x00\x00\x08" + "23456789" + "\xe3\x06\x92\x83" +
	"\x00\x09123456789" + "\x00\x00\x00\x00\x00\x00\x00\x00" + "\xe3\x06\x92\x83" +
	"\x00\x00" + "\x00\x00\x00\x02"

func TestStreamOnTheWire(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, readStream(strings.NewReader(twoFiles), dir))
	require.Equal(t, "23456789", string(failureless(os.ReadFile(dir+"/1"))))
	require.EqualValues(t, 0o600, failureless(os.Stat(dir+"/1")).Mode())
	require.ErrorIs(t, readStream(strings.NewReader(twoFiles), dir), os.ErrExist, "no file is written over")

	files, size, err := streamFiles(dir)
	require.NoError(t, err)
	var sent strings.Builder
	require.NoError(t, writeStream(&sent, dir, files))
	require.Equal(t, []any{twoFiles, int64(len(twoFiles))}, []any{sent.String(), size})

	require.NoError(t, os.Truncate(dir+"/1", 7))
	require.ErrorIs(t, writeStream(io.Discard, dir, files), io.EOF)
	require.NoError(t, os.Remove(dir+"/1"))
	require.ErrorIs(t, writeStream(io.Discard, dir, files), os.ErrNotExist)
}

func TestReceivedSnapshotIsDurable(t *testing.T) {
	const id = "00000000000000000002-00000000000000000009"
	want := []string{"/" + id + ".tmp/data[1 123456789]", "/" + id + ".tmp/data[1 123456789]", "/" + id + ".tmp[data meta.json]", "[" + id + "]"}
	for failing := range len(want) + 1 {
		s := failureless(openSnapshotStore(t.TempDir()))
		var installed []string
		s.installed = func(m *raft.SnapshotMeta) error { installed = append(installed, m.ID); return io.ErrShortWrite }
		require.NoError(t, os.MkdirAll(s.dir+"/"+id+".tmp/data/left over", 0o700))
		synced, err := syncsBelow(s.dir, failing, func() error {
			sink := failureless(s.Create(1, 9, 2, raft.Configuration{}, 1, nil))
			return errors.Join(failureOf(io.WriteString(sink, twoFiles)), sink.Close(), sink.Close(), sink.Cancel())
		})
		require.NoDirExists(t, s.dir+"/"+id+".tmp")
		if failing > 0 {
			require.ErrorIs(t, err, syscall.EIO)
			require.Empty(t, installed)
			continue
		}
		require.ErrorIs(t, err, io.ErrShortWrite)
		takeSnapshot(t, s, 10, nil)
		require.Equal(t, [][]string{want, {id}}, [][]string{synced, installed}, "a snapshot of its own is not installed")
	}
}

func TestSmallFileIsReplacedWhole(t *testing.T) {
	dir := t.TempDir()
	path := dir + "/file"
	require.NoError(t, os.WriteFile(path+".tmp", []byte("left over by a crash"), 0o600))
	require.Equal(t, []string{"[file]"}, failureless(syncsBelow(dir, 0, func() error { return raftlog.WriteFile(path, []byte("old")) })))
	// One device takes no write, the other no sync.
	for device, want := range map[string]error{"/dev/full": syscall.ENOSPC, "/dev/null": syscall.EINVAL} {
		require.NoError(t, os.Symlink(device, path+".tmp"))
		require.ErrorIs(t, raftlog.WriteFile(path, []byte("new")), want)
		require.NoError(t, os.Remove(path+".tmp"))
	}
	require.Equal(t, "old", string(failureless(os.ReadFile(path))))
	require.NoError(t, raftlog.WriteFile(path, nil))
	require.EqualValues(t, 0o600, failureless(os.Stat(path)).Mode())
	require.NoError(t, os.Mkdir(dir+"/folder", 0o700))
	require.Error(t, raftlog.WriteFile(dir+"/folder", nil))
}
