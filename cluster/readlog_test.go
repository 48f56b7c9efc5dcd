package cluster

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster/raftlog"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/logtest"
)

// TestReadLog checks that the whole log can be read in order, although it has several files, and
// entries that were cut, while the node has it open.
func TestReadLog(t *testing.T) {
	dir, key := t.TempDir(), logtest.LogKey(t, 1)
	s, err := raftlog.Open(filepath.Join(dir, "log"), vfs.Default, 4<<10, func(err error) { t.Error(err) })
	require.NoError(t, err)
	s.Encrypt(key)
	s.Run()
	defer func() { require.NoError(t, s.Close()) }()
	var want []LoggedEntry
	put := func(group GroupID, l *raft.Log, as LoggedEntry) {
		require.NoError(t, errors.Join(s.Group(group).StoreLogs([]*raft.Log{l}), s.Group(group).Await(l.Index)))
		as.Group, as.Index, as.Term = group, l.Index, l.Term
		want = append(want, as)
	}
	stamped := time.UnixMilli(1_700_000_000_000)
	for i := range uint64(300) { // more than nine files, whose names are sorted as text
		data := appendEntry(nil, entryVersion, 1, stamped.UnixMilli(), [][]byte{make([]byte, 100), []byte("b")})
		put(1, &raft.Log{Index: i + 1, Term: 2, Type: raft.LogCommand, Data: data}, LoggedEntry{Type: "command", At: stamped, Commands: [][]byte{make([]byte, 100), []byte("b")}})
	}
	put(2, &raft.Log{Index: 1, Term: 1, Type: raft.LogConfiguration, Data: []byte("x")}, LoggedEntry{Type: "configuration"})
	require.NoError(t, s.Group(1).DeleteRange(300, 300))
	put(1, &raft.Log{Index: 300, Term: 3, Type: raft.LogNoop}, LoggedEntry{Type: "noop"})

	var got []LoggedEntry
	require.NoError(t, ReadLog(dir, key, func(e *LoggedEntry) error { got = append(got, *e); return nil }))
	require.Equal(t, want, got)
	require.Error(t, ReadLog(dir, logtest.LogKey(t, 2), func(*LoggedEntry) error { return nil }))
	require.ErrorIs(t, ReadLog(dir, key, func(*LoggedEntry) error { return io.EOF }), io.EOF)
	require.ErrorIs(t, ReadLog(t.TempDir(), key, nil), os.ErrNotExist)

	got = nil
	second := failureless(filepath.Glob(filepath.Join(dir, "log", "*02.log")))[0]
	require.NoError(t, ReadLog(dir, key, func(e *LoggedEntry) error {
		got = append(got, *e)
		return os.RemoveAll(second) // as the node does meanwhile
	}))
	require.Less(t, len(got), len(want))
	require.Equal(t, want[len(want)-1], got[len(got)-1])
	require.NoError(t, errors.Join(s.Group(3).StoreLogs(logtest.Entries(1, 1, 1)), s.Group(3).Await(1)))
	require.NoError(t, os.Mkdir(second, 0o700))
	require.ErrorIs(t, ReadLog(dir, key, func(*LoggedEntry) error { return nil }), syscall.EISDIR)
	require.NoError(t, os.Remove(second))
	require.ErrorIs(t, ReadLog(dir, key, func(*LoggedEntry) error { return nil }), errEntry)
}
