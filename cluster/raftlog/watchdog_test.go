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

// A single call that does not return ends the node, whichever step of a write it is.
func TestLogCallThatHangs(t *testing.T) {
	for _, kind := range []errorfs.OpKind{
		errorfs.OpFileWriteAt, errorfs.OpFileSyncData, errorfs.OpFileSync, errorfs.OpRename, errorfs.OpOpen, errorfs.OpOpenDir,
	} {
		var armed atomic.Bool
		hung := make(chan struct{})
		fs := errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
			if armed.Load() && op.Kind == kind {
				<-hung
			}
			return nil
		}))
		failed := make(chan error, 1)
		s, err := openLogStore("log", fs, testSegmentBytes, 100*time.Millisecond, func(err error) { failed <- err })
		require.NoError(t, err)
		require.Eventually(t, func() bool { s.mu.Lock(); defer s.mu.Unlock(); return len(s.spares) > 0 }, 10*time.Second, time.Millisecond)
		armed.Store(true)
		written := make(chan error, 1)
		go func() { // continues into the next segment
			var err error
			for i := uint64(1); err == nil; i++ {
				err = s.Group(1).StoreLogs(logtest.Entries(i, i, 1))
			}
			written <- err
		}()
		require.ErrorContains(t, <-failed, "the disk is stuck")
		close(hung)
		require.Error(t, <-written)
		_ = s.Close()
	}
}

// What waits to be written may take long together if each call returns in time.
func TestLogCallsThatAreSlow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const limit, groups = 250 * time.Millisecond, 10
		s := restingLog(t, errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
			if op.Kind == errorfs.OpFileWriteAt {
				time.Sleep(limit / 5)
			}
			return nil
		})))
		defer func() { require.NoError(t, s.Close()) }()
		// Only the watchdog runs: a goroutine that waits for the writer's lock would stop the fake clock.
		s.stopped.Add(1)
		go s.watch(limit)
		for id := range GroupID(groups) {
			require.NoError(t, goAhead(s.Group(id)).StoreLogs(logtest.Entries(1, testSegmentBytes/100, 1)))
		}
		began := time.Now()
		require.NoError(t, s.sync(s.position()))
		require.Greater(t, time.Since(began), 3*limit)
	})
}

// The watchdog only counts time during which the process ran, separately for each call.
func TestWatchdog(t *testing.T) {
	const limit = 2 * time.Second
	at := func(seconds float64) int64 { return int64(seconds * float64(time.Second)) }
	for name, c := range map[string]struct {
		since []float64 // start of the call in progress at each tick
		ticks []float64
		hangs int // the tick at which a call is considered stuck; −1: none
	}{
		"one call hangs":            {[]float64{0.1, 0.1, 0.1, 0.1, 0.1, 0.1}, []float64{0.5, 1, 1.5, 2, 2.5, 3}, 4},
		"many calls, one after one": {[]float64{0.1, 0.6, 1.4, 1.9, 2.4, 2.6}, []float64{0.5, 1, 1.5, 2, 2.5, 3}, -1},
		"a pause of the process":    {[]float64{0.1, 0.1, 0.1, 0}, []float64{0.5, 1, 60, 60.5}, -1},
		"a pause, then it hangs":    {[]float64{0.1, 0.1, 0.1, 0.1, 0.1}, []float64{0.5, 60, 60.5, 61, 61.5}, 4},
		"nothing waits":             {[]float64{0, 0, 0, 0, 0, 0}, []float64{0.5, 1, 1.5, 2, 2.5, 3}, -1},
	} {
		t.Run(name, func(t *testing.T) {
			var w watchdog
			found := -1
			for i, tick := range c.ticks {
				if w.hangs(at(c.since[i]), at(tick), limit) && found < 0 {
					found = i
				}
			}
			require.Equal(t, c.hangs, found)
		})
	}
}

// Ticks that were held up come in a burst, and a write's goroutine may only be waiting for a processor.
func TestSlowProcessIsNoStuckDisk(t *testing.T) {
	var w watchdog
	for range 10 {
		require.False(t, w.hangs(1, 101, 100))
	}
	require.True(t, w.hangs(1, 102, 100))
	synctest.Test(t, func(t *testing.T) {
		var s Store
		s.since.Store(1)
		require.False(t, s.returns(1))
		time.AfterFunc(190*time.Millisecond, func() { s.since.Store(0) })
		require.True(t, s.returns(1))
	})
}

func TestWhenADiskCountsAsStuck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, err := openLogStore("log", vfs.NewMem(), testSegmentBytes, 2*time.Second, func(error) {})
		require.NoError(t, err)
		after := func(d time.Duration) error {
			time.Sleep(d)
			synctest.Wait()
			return s.err()
		}
		s.begun()
		require.NoError(t, after(2600*time.Millisecond))
		s.gotOn() // while the watchdog lets others have their turn
		require.NoError(t, after(time.Second))
		s.begun() // another write joins the one that waits
		require.NoError(t, after(1599*time.Millisecond))
		require.ErrorContains(t, after(time.Millisecond), "a write has not returned for 2s")
		require.NoError(t, s.Close())
	})
}
