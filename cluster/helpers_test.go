package cluster

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster/raftlog"
)

// failureless returns the result of a call that can't fail.
func failureless[T any](result T, err error) T {
	if err != nil {
		panic(err)
	}
	return result
}

func always() bool        { return true }
func never() bool         { return false }
func onDisk(uint64) error { return nil }

// restingLog opens a log that does nothing by itself.
func restingLog(t *testing.T, fs vfs.FS) *raftlog.Store {
	s, err := raftlog.Open("log", fs, testSegmentBytes, func(err error) { t.Error(err) })
	require.NoError(t, err)
	return s
}

// openLogStore opens a log without encryption or metrics, and runs it.
func openLogStore(dir string, fs vfs.FS, segmentBytes int64, fail func(error)) (*raftlog.Store, error) {
	s, err := raftlog.Open(dir, fs, segmentBytes, fail)
	if err == nil {
		s.Run()
	}
	return s, err
}

func failureOf[T any](_ T, err error) error { return err }

// testSegmentBytes is small, so that segments are often begun and freed.
const testSegmentBytes = 4 << 10

func testLogStore(t *testing.T, fs vfs.FS) *raftlog.Store {
	fail := func(err error) { t.Errorf("log store failed: %v", err) }
	s, err := openLogStore("log", fs, testSegmentBytes, fail)
	require.NoError(t, err)
	return s
}

var folderSync atomic.Pointer[func(dir string) error]

// syncsBelow runs do, and returns the folders below root that it syncs, each with what it holds then. The
// sync with the number failing, counted from 1, fails.
func syncsBelow(root string, failing int, do func() error) (synced []string, err error) {
	before := func(dir string) error {
		name, below := strings.CutPrefix(dir, root)
		if !below {
			return nil
		}
		names := failureless(vfs.Default.List(dir))
		slices.Sort(names)
		if synced = append(synced, fmt.Sprint(name, names)); len(synced) == failing {
			return syscall.EIO
		}
		return nil
	}
	folderSync.Store(&before)
	defer folderSync.Store(nil)
	err = do()
	return synced, err
}
