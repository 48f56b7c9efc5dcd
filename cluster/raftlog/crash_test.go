package raftlog

import (
	"fmt"
	"runtime"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/logtest"
)

// killedAt makes a file system's n-th change and everything after it fail, as if the process
// had been killed before it.
func killedAt(fs vfs.FS, n int64) vfs.FS {
	var changes atomic.Int64
	return errorfs.Wrap(fs, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind.ReadOrWrite() == errorfs.OpIsWrite && op.Kind != errorfs.OpFileClose && changes.Add(1) >= n {
			return errorfs.ErrInjected
		}
		return nil
	}))
}

// writeUntilKilled appends and cuts entries until that fails, and returns the last entry of
// group 2 that was acknowledged.
func writeUntilKilled(fs vfs.FS) (acknowledged uint64) {
	s, err := openLogStore("log", fs, 1<<10, func(error) {})
	if err != nil {
		return 0
	}
	defer s.Close()
	idle, busy := s.Group(1), s.Group(2)
	if idle.storeSynced(logtest.Entries(1, 2, 1)) != nil {
		return 0
	}
	for i := uint64(1); i <= 60; i += 3 {
		if busy.storeSynced(logtest.Entries(i, i+2, 1)) != nil {
			return acknowledged
		}
		if acknowledged = i + 2; i%15 == 1 {
			s.Renew()
		}
		if i > 9 && busy.DeleteRange(i-9, i-7) != nil {
			return acknowledged
		}
	}
	return acknowledged
}

// A process is killed at any change to the file system, and repeatedly while it recovers, with
// the page cache intact. It then starts, acknowledges one more entry, and power is lost:
// whatever it had found in the cache must have become durable before it relied on it.
func TestKilledThenPowerLoss(t *testing.T) {
	for n := int64(1); n < 400; n++ {
		what := fmt.Sprintf("killed at change %d", n)
		fs := vfs.NewCrashableMem()
		acknowledged := writeUntilKilled(killedAt(fs, n))
		for m := int64(1); m < 12; m++ {
			if s, err := openLogStore("log", killedAt(fs, m), 1<<10, func(error) {}); err == nil {
				_ = s.Close()
			}
		}
		s, err := openLogStore("log", fs, 1<<10, func(error) {})
		require.NoError(t, err, what)
		busy := s.Group(2)
		last, _ := busy.LastIndex()
		require.GreaterOrEqual(t, last, acknowledged, what)
		require.NoError(t, busy.storeSynced(logtest.Entries(last+1, last+1, 2)), what)
		lost := fs.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 0})
		require.NoError(t, s.Close())
		again, err := openLogStore("log", lost, 1<<10, func(error) {})
		require.NoError(t, err, what)
		got, _ := again.Group(2).LastIndex()
		require.Equal(t, last+1, got, what)
		require.NoError(t, again.Close())
	}
}

// An entry written ahead of the disk is not counted as durable after it was cut.
func TestNothingIsConfirmedAfterItWasCut(t *testing.T) {
	s, err := openLogStore("log", vfs.NewMem(), 1<<20, func(error) {})
	require.NoError(t, err)
	defer s.Close()
	g := s.Group(1)
	require.NoError(t, g.StoreLogs(logtest.Entries(1, 5, 1)))
	require.NoError(t, g.Await(5))
	for round := range 5000 {
		require.NoError(t, g.StoreLogs(logtest.Entries(6, 10, 1)))
		for s.synced.Load() < s.position() {
			runtime.Gosched()
		}
		require.NoError(t, g.DeleteRange(6, 10))
		for range 50 {
			require.LessOrEqual(t, g.Durable.Load(), uint64(5), "round %d", round)
		}
	}
}

// A disk without room for a spare does not end the node: the current segment has room, and the
// next one can grow.
func TestLogWithoutRoomForASpare(t *testing.T) {
	var full atomic.Bool
	var tried atomic.Int64
	fs := errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
		if full.Load() && op.Kind == errorfs.OpCreate && strings.Contains(op.Path, sparePrefix) {
			tried.Add(1)
			return syscall.ENOSPC
		}
		return nil
	}))
	s := testLogStore(t, fs)
	g := s.Group(1)
	require.NoError(t, g.storeSynced(logtest.Entries(1, 3, 1)))
	full.Store(true)
	for i := uint64(4); i < 300; i++ {
		require.NoError(t, g.storeSynced(logtest.Entries(i, i, 1)))
	}
	require.Eventually(t, func() bool { return tried.Load() > 0 }, 10*time.Second, time.Millisecond)
	require.NoError(t, s.Close())
	s = testLogStore(t, fs)
	defer s.Close()
	logtest.RequireLog(t, s.Group(1), 1, 299, 1)
}

// On a nearly full disk the log reserves no space in advance, and continues.
func TestNoSpareOnADiskThatIsNearlyFull(t *testing.T) {
	fs := vfs.NewMem()
	fs.TestingSetDiskUsage(vfs.DiskUsage{AvailBytes: spareRoom*testSegmentBytes - 1})
	s := testLogStore(t, fs)
	require.NoError(t, s.Group(1).storeSynced(logtest.Entries(1, 200, 1)))
	require.NoError(t, s.Group(1).storeSynced(logtest.Entries(201, 201, 1)))
	require.Greater(t, len(segmentsOf(t, fs)), 1)
	require.NoError(t, s.Close())
	s.ensureSpare(nil)
	require.Empty(t, s.spares)
	fs.TestingSetDiskUsage(vfs.DiskUsage{AvailBytes: spareRoom * testSegmentBytes})
	s.ensureSpare(nil)
	require.Len(t, s.spares, 1)
}

// A node that ended because a segment could not grow starts while the disk is still full, with
// all its entries, and continues once there is room.
func TestLogStartsOnAFullDisk(t *testing.T) {
	var full atomic.Bool
	fs := errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
		if full.Load() && (op.Kind == errorfs.OpCreate || op.Kind == errorfs.OpFileWriteAt && op.Offset > 0) {
			return syscall.ENOSPC
		}
		return nil
	}))
	s, err := openLogStore("log", fs, testSegmentBytes, func(error) {})
	require.NoError(t, err)
	require.NoError(t, s.Group(1).storeSynced(logtest.Entries(1, 9, 1)))
	full.Store(true)
	require.ErrorIs(t, s.Group(1).storeSynced(logtest.Entries(10, 10, 1)), syscall.ENOSPC)
	require.ErrorIs(t, s.Close(), syscall.ENOSPC)

	s = testLogStore(t, fs)
	logtest.RequireLog(t, s.Group(1), 1, 9, 1)
	full.Store(false)
	require.NoError(t, s.Group(1).storeSynced(logtest.Entries(10, 10, 1)))
	logtest.RequireLog(t, s.Group(1), 1, 10, 1)
	require.NoError(t, s.Close())
}

// A corrupted record ends the node when it is to be moved. If it were skipped, it would hold
// its segment, and all later ones, forever.
func TestRotIsToldWhenARecordIsMoved(t *testing.T) {
	fs := vfs.NewMem()
	var failed atomic.Pointer[error]
	s, err := openLogStore("log", fs, testSegmentBytes, func(err error) { failed.Store(&err) })
	require.NoError(t, err)
	idle, busy := s.Group(1), s.Group(2)
	require.NoError(t, idle.storeSynced(logtest.Entries(1, 3, 1)))
	f, err := fs.OpenReadWrite("log/"+segmentsOf(t, fs)[0], logCategory)
	require.NoError(t, err)
	_, err = f.WriteAt([]byte{0xff}, recordHeader+10)
	require.NoError(t, err)
	require.NoError(t, f.Close())
	for i := uint64(1); failed.Load() == nil && i < 100_000; i += 10 {
		if busy.storeSynced(logtest.Entries(i, i+9, 1)) != nil || i > 100 && busy.DeleteRange(i-100, i-91) != nil {
			break
		}
	}
	// Writes are refused as soon as the store has failed; fail is called right after.
	require.Eventually(t, func() bool { return failed.Load() != nil }, 10*time.Second, time.Millisecond)
	require.ErrorContains(t, *failed.Load(), "entry 1 of group 1")
	_ = s.Close()
}
