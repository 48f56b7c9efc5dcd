package raftlog

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/logtest"
)

// A call that does not return shows, whichever step of a write it is.
func TestLogCallThatHangs(t *testing.T) {
	for _, kind := range []errorfs.OpKind{errorfs.OpFileWriteAt, errorfs.OpFileSyncData, errorfs.OpFileSync, errorfs.OpOpen, errorfs.OpOpenDir} {
		synctest.Test(t, func(t *testing.T) {
			var armed atomic.Bool
			hung := make(chan struct{})
			s := restingLog(t, errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
				if armed.Load() && op.Kind == kind {
					<-hung
				}
				return nil
			})))
			require.NoError(t, s.Group(1).storeSynced(logtest.Entries(1, 1, 1)))
			time.Sleep(time.Hour)
			require.Zero(t, s.Waiting())
			armed.Store(true)
			written := make(chan error)
			go func() { written <- s.Group(1).storeSynced(logtest.Entries(2, testSegmentBytes/10, 1)) }() // into the next segment
			time.Sleep(time.Minute)
			require.Equal(t, time.Minute, s.Waiting(), kind)
			require.NoError(t, s.Probe(), "it doesn't queue up")
			close(hung)
			require.NoError(t, <-written)
			require.Zero(t, s.Waiting())
			require.NoError(t, s.Close())
		})
	}
}

// What waits to be written may take long together if each call returns soon.
func TestLogCallsThatAreSlow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const call, groups = 50 * time.Millisecond, 10
		var s *Store
		var longest time.Duration
		s = restingLog(t, errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
			if s != nil && op.Kind == errorfs.OpFileWriteAt {
				time.Sleep(call)
				longest = max(longest, s.Waiting())
			}
			return nil
		})))
		defer func() { require.NoError(t, s.Close()) }()
		time.Sleep(time.Second)
		for id := range GroupID(groups) {
			require.NoError(t, s.Group(id).StoreLogs(logtest.Entries(1, testSegmentBytes/100, 1)))
		}
		began := time.Now()
		require.NoError(t, s.sync(s.position()))
		require.Greater(t, time.Since(began), groups*call)
		require.Equal(t, call, longest)
	})
}

func TestProbeMeasuresAndChangesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		mem := vfs.NewMem()
		s := restingLog(t, errorfs.Wrap(mem, errorfs.InjectorFunc(func(op errorfs.Op) error {
			if op.Kind == errorfs.OpFileSyncData {
				time.Sleep(40 * time.Millisecond)
			}
			return nil
		})))
		const entries = testSegmentBytes / 10 // they fill several segments
		for i := uint64(1); i <= entries; i++ {
			require.NoError(t, s.Group(1).storeSynced(logtest.Entries(i, i, 1)))
			var took time.Duration
			s.Latency = func(d time.Duration) { took = d }
			require.NoError(t, s.Probe())
			require.Equal(t, 40*time.Millisecond, took)
			require.Zero(t, s.Waiting())
		}
		require.NoError(t, s.Close())
		require.ErrorIs(t, s.Probe(), ErrClosed)
		s = restingLog(t, mem)
		logtest.RequireLog(t, s.Group(1), 1, entries, 1)
		require.NoError(t, s.Close())
	})
}
