package raftlog

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
)

// failureless returns the result of a call that can't fail.
func failureless[T any](result T, err error) T {
	if err != nil {
		panic(err)
	}
	return result
}

// storeSynced returns when a follower would acknowledge the entries.
func (g *Log) storeSynced(logs []*raft.Log) error {
	if err := g.StoreLogs(logs); err != nil {
		return err
	}
	return g.Await(^uint64(0))
}

// restingLog opens a log that does nothing by itself.
func restingLog(t *testing.T, fs vfs.FS) *Store {
	s, err := Open("log", fs, testSegmentBytes, func(err error) { t.Error(err) })
	require.NoError(t, err)
	return s
}

// openLogStore opens a log without encryption or metrics, and runs it.
func openLogStore(dir string, fs vfs.FS, segmentBytes int64, fail func(error)) (*Store, error) {
	s, err := Open(dir, fs, segmentBytes, fail)
	if err == nil {
		s.Run()
	}
	return s, err
}

func failureOf[T any](_ T, err error) error { return err }

// testSegmentBytes is small, so that segments are often begun and freed.
const testSegmentBytes = 4 << 10

func testLogStore(t *testing.T, fs vfs.FS) *Store {
	fail := func(err error) { t.Errorf("log store failed: %v", err) }
	s, err := openLogStore("log", fs, testSegmentBytes, fail)
	require.NoError(t, err)
	return s
}
