package raftlog

import (
	"bytes"
	"errors"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/logtest"
)

// sized returns an entry whose record has a size.
func sized(index uint64, size int) *raft.Log {
	return &raft.Log{Index: index, Data: make([]byte, size-recordHeader-logValueHeader)}
}

// storeSized appends entries from an index on, one at a time, whose records have the sizes.
func storeSized(g *Log, index uint64, sizes ...int) error {
	for i, size := range sizes {
		if err := g.storeSynced([]*raft.Log{sized(index+uint64(i), size)}); err != nil {
			return err
		}
	}
	return nil
}

type logStage struct {
	do    func() error
	steps string
}

// lifeOfALog is what happens to a log, with the steps that each stage takes on the disk.
func lifeOfALog(fs vfs.FS) []logStage {
	var s *Store
	open := func() (err error) {
		s, err = Open("log", fs, 4096, func(error) {})
		return err
	}
	cut := func(index uint64) func() error {
		return func() error { return errors.Join(s.Group(1).DeleteRange(1, index), s.tidy()) }
	}
	return []logStage{
		{open, "make log, sync ., list log, create spare-1, write spare-1, sync spare-1, rename spare-1, open 1.log, sync log"},
		{func() error { return storeSized(s.Group(1), 1, 2048, 2048) }, "write 1.log, sync 1.log, write 1.log, sync 1.log"},
		{func() error { return storeSized(s.Group(1), 3, 5000) }, "write 1.log, sync 1.log, open 2.log, sync log, write 2.log, sync 2.log"},
		{func() error { return storeSized(s.Group(1), 4, 4096) }, "write 2.log, sync 2.log, open 3.log, sync log, write 3.log, sync 3.log"},
		{func() error { return storeSized(s.Group(1), 5, 1024) }, "write 3.log, sync 3.log, open 4.log, sync log, write 4.log, sync 4.log"},
		{cut(1), "write 4.log, sync 4.log"},
		// The cut is on disk before a segment goes, and each segment is gone before the next.
		{cut(4), "write 4.log, sync 4.log, rename 1.log, sync log, rename 2.log, sync log, rename 3.log, sync log"},
		{func() error { s.ensureSpare(nil); return nil }, ""},
		{func() error { return storeSized(s.Group(1), 6, 3072) }, "write 4.log, sync 4.log, rename spare-4, open 5.log, sync log, write 5.log, sync 5.log"},
		{func() error { return errors.Join(s.Group(1).DeleteRange(5, 5), s.Close()) }, "write 5.log, sync 5.log"},
		{open, "make log, sync ., list log, remove spare-2, remove spare-3, open 4.log, read 4.log, open 4.log, open 5.log, read 5.log, open 5.log, write 5.log, sync 5.log, sync log"},
		{func() error { return s.tidy() }, "remove 4.log, sync log"}, // less than half of it was used
		{func() error { s.ensureSpare(nil); return s.Close() }, "create spare-1, write spare-1, sync spare-1"},
	}
}

func TestOrderOfALogsStepsOnDisk(t *testing.T) {
	var steps []string
	for i, stage := range lifeOfALog(logtest.TracedDisk(vfs.NewMem(), func(step string) error { steps = append(steps, step); return nil })) {
		steps = nil
		require.NoError(t, stage.do())
		require.Equal(t, stage.steps, strings.Join(steps, ", "), "stage %d", i)
	}
}

// Only a spare can be done without.
func TestEveryStepOfALogThatFailsIsTold(t *testing.T) {
	for n, failed := 0, "none yet"; failed != "" && n < 200; n++ {
		fs, left := vfs.NewMem(), n
		failed = ""
		for _, stage := range lifeOfALog(logtest.TracedDisk(fs, func(step string) error {
			if left--; left != -1 {
				return nil
			}
			failed = step
			return syscall.EIO
		})) {
			err := stage.do()
			if failed == "" {
				require.NoError(t, err)
				continue
			}
			if slices.Contains([]string{"create spare-1", "write spare-1", "sync spare-1"}, failed) {
				require.NoError(t, err)
				require.ErrorIs(t, failureOf(fs.Stat("log/spare-1")), os.ErrNotExist)
			} else {
				require.ErrorIs(t, err, syscall.EIO, failed)
			}
			break
		}
	}
}

func TestSpareIsAWholeSegmentOfZeros(t *testing.T) {
	rests := 0
	for _, rest := range []func(time.Duration) error{nil, func(time.Duration) error { rests++; return nil }} {
		path := t.TempDir() + "/spare" // under the race detector, a MemFS overwrites the buffers that it is given
		require.NoError(t, makeSpare(vfs.Default, path, 2<<20+1, rest))
		require.True(t, bytes.Equal(make([]byte, 2<<20+1), failureless(os.ReadFile(path))))
	}
	require.Equal(t, 8, rests)
}

// While the log is in use, a spare gets a quarter of the disk's time, and does not hold up the log's end.
func TestSpareIsMadeInPieces(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fs, began := vfs.NewMem(), time.Now()
		var synced []time.Duration
		s, err := Open("log", logtest.TracedDisk(fs, func(step string) error {
			if step == "sync spare-2" {
				synced = append(synced, time.Since(began))
				time.Sleep(time.Millisecond)
			}
			return nil
		}), 1<<20, func(error) {})
		require.NoError(t, err)
		s.Run()
		time.Sleep(10 * time.Millisecond)
		require.NoError(t, s.Close())
		require.Equal(t, []time.Duration{0, 4 * time.Millisecond, 8 * time.Millisecond}, synced)
		require.Equal(t, 10*time.Millisecond, time.Since(began))
		require.Equal(t, []string{segmentName(1)}, failureless(fs.List("log")))

		began = time.Now()
		require.NoError(t, new(Store).giveWay(time.Minute))
		require.Equal(t, 100*time.Millisecond, time.Since(began), "after a stall")
	})
}

func TestWhatASnapshotFreesIsKeptForReuse(t *testing.T) {
	for free, spares := range map[uint64]int{spareRoom * testSegmentBytes: 5, spareRoom*testSegmentBytes - 1: 1} {
		fs := vfs.NewMem()
		fs.TestingSetDiskUsage(vfs.DiskUsage{AvailBytes: free})
		s := restingLog(t, fs)
		require.NoError(t, storeSized(s.Group(1), 1, slices.Repeat([]int{4096}, 8)...))
		require.NoError(t, errors.Join(s.Group(1).DeleteRange(1, 7), s.tidy(), s.Close()))
		require.Len(t, s.spares, spares)
		require.Len(t, failureless(fs.List("log")), spares+2, "beside the last entry and the cut")
	}
}

func TestSegmentWithoutItsEndIsRefused(t *testing.T) {
	fs := vfs.NewMem()
	s := restingLog(t, fs)
	require.NoError(t, errors.Join(storeSized(s.Group(1), 1, 4096, 4096), s.Close()))
	const first = "log/0000000000000001.log"
	writeFile(t, fs, first, failureless(readFile(fs, first))[:4096])
	require.EqualError(t, failureOf(Open("log", fs, testSegmentBytes, nil)), "open log log: segment 0000000000000001.log: it has no end")
}

// Idle entries move once there are more than eight segments, and four more than twice what is live.
func TestWhenIdleEntriesAreMoved(t *testing.T) {
	for liveSegments, most := range map[int]int{1: 8, 3: 10} {
		s := restingLog(t, vfs.NewMem())
		for id := range GroupID(2) {
			require.NoError(t, storeSized(s.Group(id), 5, slices.Repeat([]int{2048}, liveSegments)...))
		}
		for want := liveSegments; want <= most; want++ {
			require.NoError(t, s.tidy())
			require.Equal(t, []any{uint64(1), want}, []any{s.segments[0].number, len(s.segments)})
			require.NoError(t, errors.Join(storeSized(s.Group(2), 1, 4096-recordHeader-8), s.Group(2).DeleteRange(1, 1))) // together a segment
		}
		require.NoError(t, s.tidy())
		require.Equal(t, []any{uint64(most + 2), liveSegments}, []any{s.segments[0].number, len(s.segments)})
		require.NoError(t, errors.Join(s.Group(0).Passed(0, 4), s.Group(1).GetLog(5, new(raft.Log)), s.Close()))
	}
}

func TestWhatWakesTheCleaner(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fs := vfs.NewMem()
		s := testLogStore(t, fs)
		defer s.Close()
		has := func(names ...string) {
			t.Helper()
			synctest.Wait()
			require.ElementsMatch(t, names, failureless(fs.List("log")))
		}
		has(segmentName(1), "spare-2")
		require.NoError(t, storeSized(s.Group(1), 1, 2048, 3072))
		has(segmentName(1), segmentName(2), "spare-3")
		first, _ := s.Group(1).place(1)
		require.NoError(t, s.Group(1).DeleteRange(1, 1))
		has(segmentName(2), "spare-3", "spare-4")
		require.Equal(t, errMoved, s.read(first, nil))
		require.NoError(t, movingEntry{s.Group(1), 1, first}.move(), "it was cut meanwhile")
	})
}

func TestEachStepOfAWriteGetsTheWholeLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s *Store
		var took []time.Duration
		fs := vfs.NewMem()
		slow := logtest.TracedDisk(fs, func(step string) error {
			if s != nil {
				require.Equal(t, s.moment(time.Now()), s.since.Load(), step)
				time.Sleep(time.Second)
			}
			return nil
		})
		opened := restingLog(t, slow)
		opened.ensureSpare(nil)
		s, opened.Latency = opened, func(d time.Duration) { took = append(took, d) }
		require.NoError(t, errors.Join(storeSized(s.Group(1), 1, 4096, 4096), s.Close()))
		require.Equal(t, []time.Duration{2 * time.Second, 7 * time.Second}, took)
		s.gotOn()
		require.Zero(t, s.since.Load(), "nothing waits")
	})
}

func TestWritesThatWaitAreJoined(t *testing.T) {
	var s Store
	small, large := []chunk{{data: []byte("ab")}, {data: []byte("cd")}, {data: []byte("e")}}, make([]byte, 256<<10-2)
	for room, want := range []string{"ab", "ab", "ab", "ab", "abcd", "abcde"} {
		data, n := s.piece(small, int64(room))
		require.Equal(t, []any{want, (len(want) + 1) / 2}, []any{string(data), n}, room)
	}
	data, n := s.piece(append([]chunk{{data: large}}, small...), 1<<20)
	require.Equal(t, []int{256 << 10, 2}, []int{len(data), n})
}

func TestOnlyWhatIsWrittenIsConfirmed(t *testing.T) {
	s := restingLog(t, vfs.NewMem())
	defer s.Close()
	one, two := s.Group(1), s.Group(2)
	require.NoError(t, errors.Join(one.StoreLogs(logtest.Entries(1, 2, 1)), two.StoreLogs(logtest.Entries(5, 6, 1))))
	end := s.position()
	require.NoError(t, one.StoreLogs(logtest.Entries(3, 3, 1)))
	require.Equal(t, int64(s.position()), one.Appended.Load()+two.Appended.Load())
	s.confirm(end)
	require.Equal(t, []uint64{2, 6}, []uint64{one.Durable.Load(), two.Durable.Load()})
	require.NotZero(t, s.since.Load(), "one still waits")
	require.NoError(t, one.Await(99))
	require.EqualValues(t, 3, one.Durable.Load())
}

func TestMovingEndsWithTheLog(t *testing.T) {
	s := restingLog(t, vfs.NewMem())
	require.NoError(t, s.Group(1).storeSynced([]*raft.Log{{Index: 1, Data: make([]byte, pieceBytes)}, {Index: 2}}))
	s.segmentBytes = 1 << 20 // by which it is not much
	for range 8 {
		require.NoError(t, failureOf(s.rotate(s.current())))
	}
	before := slices.Clone(s.Group(1).places)
	close(s.stop)
	require.False(t, failureless(s.relocate()))
	require.Equal(t, []bool{false, true}, []bool{s.Group(1).places[0] == before[0], s.Group(1).places[1] == before[1]}, "after one piece")
}

// One write may fill a segment and go on in the next. Until the segment is synced, the disk may have its
// end without the records before that.
func TestPowerLossWhileASegmentIsSealed(t *testing.T) {
	const first = "log/0000000000000001.log"
	fs := vfs.NewMem()
	var torn []byte
	armed := false
	s := restingLog(t, logtest.TracedDisk(fs, func(step string) error {
		if armed && step == "sync 1.log" {
			torn = failureless(readFile(fs, first))
			clear(torn[2048:4096])
		}
		return nil
	}))
	require.NoError(t, storeSized(s.Group(1), 1, 2048))
	armed = true
	require.NoError(t, errors.Join(s.Group(1).StoreLog(sized(2, 2048)), s.Group(1).StoreLog(sized(3, 2048)), s.Close()))

	lost := vfs.NewMem()
	require.NoError(t, lost.MkdirAll("log", 0o700))
	writeFile(t, lost, first, torn)
	s = restingLog(t, lost)
	require.EqualValues(t, 1, failureless(s.Group(1).LastIndex()), "only the first was acknowledged")
	require.NoError(t, s.Close())
}
