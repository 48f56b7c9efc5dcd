package cluster

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/logtest"
)

func takeSnapshot(t *testing.T, s *snapshotStore, index uint64, files map[string]string) string {
	sink, err := s.Create(1, index, 1, raft.Configuration{}, 1, nil)
	require.NoError(t, err)
	for name, content := range files {
		require.NoError(t, os.WriteFile(filepath.Join(sink.(*snapshotSink).dataDir(), name), []byte(content), 0o600))
	}
	require.NoError(t, sink.Close())
	return sink.ID()
}

func TestSnapshotsAreKeptStreamedAndPruned(t *testing.T) {
	s, err := openSnapshotStore(filepath.Join(t.TempDir(), "a"))
	require.NoError(t, err)
	files := map[string]string{"MANIFEST-1": "m", "000001.sst": string(bytes.Repeat([]byte("s"), 300_000)), "empty": ""}
	old := takeSnapshot(t, s, 10, files)
	meta, reading, err := s.Open(old)
	require.NoError(t, err)

	newest := takeSnapshot(t, s, 20, map[string]string{"x": "y"})
	metas, err := s.List()
	require.NoError(t, err)
	require.Len(t, metas, 2, "what is being read stays")
	require.Equal(t, newest, metas[0].ID)

	// The stream of one store becomes the same snapshot in another.
	other, err := openSnapshotStore(filepath.Join(t.TempDir(), "b"))
	require.NoError(t, err)
	sink, err := other.Create(1, 10, 1, raft.Configuration{}, 1, nil)
	require.NoError(t, err)
	n, err := io.Copy(sink, reading)
	require.NoError(t, err)
	require.Equal(t, meta.Size, n, "raft sends exactly the size that the description names")
	require.NoError(t, sink.Close())
	for name, content := range files {
		b, err := os.ReadFile(filepath.Join(other.dir, sink.ID(), "data", name))
		require.NoError(t, err)
		require.Equal(t, content, string(b))
	}
	require.NoError(t, reading.Close())
	takeSnapshot(t, s, 30, files)
	metas, err = s.List()
	require.NoError(t, err)
	require.Len(t, metas, 1)
	require.NoError(t, os.Truncate(filepath.Join(s.dir, metas[0].ID, "data", "MANIFEST-1"), 0))
	_, _, err = s.Open(metas[0].ID)
	require.ErrorContains(t, err, "its description says")
	require.Empty(t, s.inUse)

	// Without its description a snapshot is of no use, and the log does not have what is in it.
	require.NoError(t, os.Truncate(filepath.Join(s.dir, metas[0].ID, "meta.json"), 10))
	_, listed := s.List()
	_, _, opened := s.Open(metas[0].ID)
	_, held := s.hold()
	for _, err := range []error{listed, opened, held, s.prune()} {
		require.ErrorIs(t, err, ErrDamaged)
	}
	require.Empty(t, s.inUse)

	// Incomplete snapshots left by a crash are removed at the next start.
	require.NoError(t, os.MkdirAll(filepath.Join(s.dir, "00-1.tmp", "data"), 0o700))
	_, err = openSnapshotStore(s.dir)
	require.NoError(t, err)
	require.NoDirExists(t, filepath.Join(s.dir, "00-1.tmp"))
}

func TestSnapshotStreamThatIsDamagedIsRefused(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "a"), []byte("alpha"), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "b"), []byte("beta"), 0o600))
	files, size, err := streamFiles(dir)
	require.NoError(t, err)
	var whole bytes.Buffer
	require.NoError(t, writeStream(&whole, dir, files))
	require.Equal(t, int(size), whole.Len())
	require.NoError(t, readStream(bytes.NewReader(whole.Bytes()), t.TempDir()))

	for _, name := range []string{".", "..", "../c", "a/b", `a\b`, "a\x00"} {
		stream := binary.BigEndian.AppendUint16([]byte(streamMagic), uint16(len(name)))
		stream = binary.BigEndian.AppendUint64(append(stream, name...), 0)
		stream = binary.BigEndian.AppendUint32(stream, crc32.Checksum([]byte(name), castagnoli))
		require.ErrorContains(t, readStream(bytes.NewReader(stream), t.TempDir()), "file name", name)
	}

	s, err := openSnapshotStore(t.TempDir())
	require.NoError(t, err)
	receive := func(b []byte) error {
		sink, err := s.Create(1, 5, 1, raft.Configuration{}, 1, nil)
		require.NoError(t, err)
		if _, err := sink.Write(b); err != nil {
			return errors.Join(err, sink.Cancel())
		}
		return sink.Close()
	}
	for i := range whole.Len() {
		flipped := bytes.Clone(whole.Bytes())
		flipped[i] ^= 0x41
		require.Error(t, receive(flipped), "byte %d flipped", i)
		require.Error(t, receive(whole.Bytes()[:i]), "cut at %d", i)
	}
	require.Error(t, receive(append(bytes.Clone(whole.Bytes()), 0)), "trailing byte")
	metas, err := s.List()
	require.NoError(t, err)
	require.Empty(t, metas)
	left, err := os.ReadDir(s.dir)
	require.NoError(t, err)
	require.Empty(t, left)
}

func FuzzReadStream(f *testing.F) {
	f.Add([]byte(streamMagic + "\x00\x00\x00\x00\x00\x00"))
	f.Add([]byte(streamMagic + "\x00\x05../ab\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"))
	f.Fuzz(func(t *testing.T, b []byte) {
		parent := t.TempDir()
		dir := filepath.Join(parent, "in")
		require.NoError(t, os.Mkdir(dir, 0o700))
		_ = readStream(bytes.NewReader(b), dir)
		outside, err := os.ReadDir(parent)
		require.NoError(t, err)
		require.Len(t, outside, 1, "nothing is written outside of the folder")
	})
}

// After a snapshot is installed, entries that may never have been committed must not stay in
// the log.
func TestInstalledSnapshotTrimsADoubtfulLog(t *testing.T) {
	for name, c := range map[string]struct {
		log             []*raft.Log
		from, to, terms uint64 // what remains
	}{
		"the log ends below":            {log: logtest.Entries(10, 20, 1)},
		"it holds the snapshot's entry": {log: logtest.Entries(10, 40, 2), from: 10, to: 40, terms: 2},
		"it holds another entry there":  {log: logtest.Entries(10, 40, 1), from: 31, to: 40, terms: 1},
		"it begins above":               {log: logtest.Entries(31, 40, 1), from: 31, to: 40, terms: 1},
		"it begins with another one":    {log: logtest.Entries(30, 40, 1), from: 31, to: 40, terms: 1},
		"it is empty":                   {},
	} {
		t.Run(name, func(t *testing.T) {
			s := testLogStore(t, vfs.NewMem())
			defer s.Close()
			g := s.Group(1)
			cache, err := raft.NewLogCache(logCacheEntries, g)
			require.NoError(t, err)
			require.NoError(t, cache.StoreLogs(c.log))
			require.NoError(t, trimLog(cache, &raft.SnapshotMeta{Index: 30, Term: 2}))
			logtest.RequireLog(t, g, c.from, c.to, c.terms)
			var gone raft.Log
			if c.from != 10 {
				require.ErrorIs(t, cache.GetLog(15, &gone), raft.ErrLogNotFound, "nor does the cache have it")
			}
		})
	}
}
