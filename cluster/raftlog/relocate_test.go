package raftlog

import (
	"context"
	"errors"
	"io"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/logtest"
)

const manyEntries = 100_000

// slowWrites is a disk on which every write takes a moment and calls each.
func slowWrites(fs vfs.FS, each func()) vfs.FS {
	return errorfs.Wrap(fs, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind == errorfs.OpFileWriteAt {
			each()
			time.Sleep(50 * time.Microsecond)
		}
		return nil
	}))
}

// A node with many small entries is restarted repeatedly: each time it serves, and its log
// does not grow.
func TestManyRestarts(t *testing.T) {
	fs := slowWrites(vfs.NewMem(), func() {})
	for start := uint64(1); start <= relocateFrom+4; start++ {
		s, err := openLogStore("log", fs, 8<<20, func(err error) { t.Errorf("start %d: %v", start, err) })
		require.NoError(t, err)
		if start == 1 {
			require.NoError(t, s.Group(1).storeSynced(logtest.Entries(1, manyEntries, 1)))
		}
		require.NoError(t, s.Group(2).storeSynced(logtest.Entries(start, start, 1)))
		last, _ := s.Group(1).LastIndex()
		require.Equal(t, uint64(manyEntries), last)
		require.NoError(t, s.Close())
		require.LessOrEqual(t, len(segmentsOf(t, fs)), 2, "start %d", start)
	}
}

// Many small entries of an idle group are moved while another group commits: no commit waits
// for more than one piece of them, and the watchdog does not consider the disk stuck.
func TestCommitsGoOnWhileEntriesAreMoved(t *testing.T) {
	const segment = 8 << 20
	var s *Store
	var longest atomic.Uint64 // most bytes that a sync has had to write
	// Once for each piece, the move waits for a commit: it is not over before the writer has had its turn.
	patience, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	committed := make(chan struct{})
	var reads atomic.Int64
	paced := errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind != errorfs.OpFileReadAt {
			return nil
		}
		if moved := reads.Add(1) - 1; moved < manyEntries && moved%(pieceBytes/64) == 0 {
			select {
			case <-committed:
			case <-patience.Done():
			}
		}
		return nil
	}))
	fs := slowWrites(paced, func() { longest.Store(max(longest.Load(), s.position()-s.synced.Load())) })
	s, err := Open("log", fs, segment, func(err error) { t.Error(err) })
	require.NoError(t, err)
	idle, busy := s.Group(1), s.Group(2)
	require.NoError(t, idle.storeSynced(logtest.Entries(1, manyEntries, 1)))
	large := logtest.Entries(1, 1, 1)
	large[0].Data = make([]byte, segment/2)
	for index := uint64(1); len(segmentsOf(t, fs)) <= relocateFrom; index++ {
		large[0].Index = index
		require.NoError(t, busy.storeSynced(large))
		require.NoError(t, busy.DeleteRange(index, index))
	}
	longest.Store(0)

	s.Run()
	commits := uint64(0)
	for oldest := segmentsOf(t, fs)[0]; s.err() == nil && segmentsOf(t, fs)[0] == oldest; {
		commits++
		require.NoError(t, busy.storeSynced(logtest.Entries(1000+commits, 1000+commits, 1)))
		wake(committed)
	}
	require.Greater(t, commits, uint64(manyEntries*64/pieceBytes), "one for each piece at least")
	require.Less(t, longest.Load(), uint64(2*pieceBytes))
	logtest.RequireLog(t, idle, 1, manyEntries, 1)
	require.NoError(t, s.Close())

	s = testLogStore(t, fs)
	logtest.RequireLog(t, s.Group(1), 1, manyEntries, 1)
	require.NoError(t, s.Close())
}

// An entry that is cut or replaced just before it would be moved stays so, also after a restart.
func TestMovedEntryDoesNotComeBack(t *testing.T) {
	fs := vfs.NewMem()
	s := testLogStore(t, fs)
	g := s.Group(1)
	require.NoError(t, g.storeSynced(logtest.Entries(1, 5, 1)))
	var moving []movingEntry
	for index := uint64(1); index <= 5; index++ {
		place, there := g.place(index)
		require.True(t, there)
		moving = append(moving, movingEntry{g, index, place})
	}
	require.NoError(t, g.DeleteRange(3, 5))
	require.NoError(t, g.storeSynced(logtest.Entries(3, 4, 2)))
	require.NoError(t, g.DeleteRange(1, 1))
	for _, e := range moving {
		require.NoError(t, e.move())
	}
	for range 2 {
		first, _ := s.Group(1).FirstIndex()
		last, _ := s.Group(1).LastIndex()
		require.Equal(t, [2]uint64{2, 4}, [2]uint64{first, last})
		for index, term := range map[uint64]uint64{2: 1, 3: 2, 4: 2} {
			var got raft.Log
			require.NoError(t, s.Group(1).GetLog(index, &got))
			require.Equal(t, *logtest.Entries(index, index, term)[0], got)
		}
		require.NoError(t, s.Close())
		s = testLogStore(t, fs)
	}
	require.NoError(t, s.Close())
}

// An entry that is moved, replaced or cut while its old place is read is answered from where it is now.
func TestEntryThatLeavesWhileItIsRead(t *testing.T) {
	var during func() error
	fs := errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind != errorfs.OpFileReadAt || during == nil {
			return nil
		}
		do := during
		during = nil
		require.NoError(t, do())
		return io.ErrUnexpectedEOF
	}))
	s := testLogStore(t, fs)
	defer s.Close()
	g := s.Group(1)
	require.NoError(t, g.storeSynced(logtest.Entries(1, 4, 1)))
	var got raft.Log
	read := func(index uint64, do func() error) error {
		during = do
		defer func() { require.Nil(t, during, "the disk was asked") }()
		return g.GetLog(index, &got)
	}
	require.NoError(t, read(1, func() error {
		place, _ := g.place(1)
		return movingEntry{g, 1, place}.move()
	}))
	require.Equal(t, *logtest.Entries(1, 1, 1)[0], got)
	require.NoError(t, read(4, func() error { return errors.Join(g.DeleteRange(4, 4), g.storeSynced(logtest.Entries(4, 4, 2))) }))
	require.Equal(t, *logtest.Entries(4, 4, 2)[0], got)
	require.ErrorIs(t, read(4, func() error { return g.DeleteRange(4, 4) }), raft.ErrLogNotFound)
	require.ErrorContains(t, read(3, func() error { return nil }), "read log entry 3 of group 1", "it is still there")
}
