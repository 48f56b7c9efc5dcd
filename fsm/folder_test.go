package fsm_test

import (
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/crashfs"
)

// TestRestoreErrors lets each file operation of a Restore fail once, but for those of the new database,
// after some of which Pebble ends the process. A machine that goes on has the old state or the new one. So
// has a restarted one, and nothing else is left in its folder.
func TestRestoreErrors(t *testing.T) {
	byHand := fsm.Options{WriteEvery: -1, FlushEvery: -1, MemTableBytes: 64 << 10}
	states, source := straight(t, 60), vfs.NewMem()
	giver, err := openLedger(source, byHand)
	require.NoError(t, err)
	for i := uint64(1); i <= 60; i++ {
		require.NoError(t, giver.apply(i))
	}
	require.NoError(t, takeSnapshot(giver, source, "given"))
	require.NoError(t, giver.s.Close())
	failed, linked := 0, false
	for n := int32(0); ; n++ {
		fs, failing := crashfs.New(), errorfs.OnIndex(n)
		copyDir(t, source, "given", fs, "given")
		var mu sync.Mutex // Pebble also reads in the background
		restoring, opened := false, false
		l, err := openLedger(errorfs.Wrap(fs, errorfs.InjectorFunc(func(op errorfs.Op) error {
			mu.Lock()
			defer mu.Unlock()
			if !restoring || strings.HasPrefix(op.Path, "data/db-000001") || opened && strings.HasPrefix(op.Path, "data/db-") {
				return nil
			}
			opened, linked = opened || op.Kind == errorfs.OpLock, linked || op.Kind == errorfs.OpLink
			if failing.MaybeError(op) != nil {
				return syscall.EIO
			}
			return nil
		})), byHand)
		require.NoError(t, err)
		for i := uint64(1); i <= 30; i++ {
			require.NoError(t, l.apply(i))
		}
		require.NoError(t, l.s.Flush())
		mu.Lock()
		restoring = true
		mu.Unlock()
		err = l.restore("given")
		mu.Lock()
		restoring = false
		mu.Unlock()
		if err == nil {
			requireState(t, states[60], l)
		} else {
			failed++
			require.ErrorIs(t, err, syscall.EIO)
			requireState(t, states[30], l)
		}
		_ = l.s.Close()
		clone := fs.CrashClone(vfs.CrashCloneCfg{})
		again, err := openLedger(clone, byHand)
		require.NoError(t, err)
		requireState(t, states[again.appliedIndex()], again)
		require.NoError(t, again.s.Close())
		names, err := clone.List("data")
		require.NoError(t, err)
		require.Len(t, names, 2, "%v", names)
		if failing.Load() >= 0 { // there were fewer
			break
		}
	}
	require.Greater(t, failed, 20)
	require.True(t, linked, "tables are not copied")
}

// TestCrashDuringCreation crashes before every operation of the first Open. The next one begins anew.
func TestCrashDuringCreation(t *testing.T) {
	states, fs := straight(t, 2), crashfs.New()
	var mu sync.Mutex
	var clones []*vfs.MemFS
	rng, watching := rand.New(rand.NewPCG(1, 2)), true
	l, err := openLedger(errorfs.Wrap(fs, errorfs.InjectorFunc(func(op errorfs.Op) error {
		mu.Lock()
		defer mu.Unlock()
		if watching && op.Kind.ReadOrWrite() == errorfs.OpIsWrite {
			clones = append(clones, fs.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: len(clones) % 2 * 100, RNG: rng}))
		}
		return nil
	})), fsm.Options{WriteEvery: -1, FlushEvery: -1})
	require.NoError(t, err)
	mu.Lock()
	watching = false
	mu.Unlock()
	require.NoError(t, l.s.Close())
	require.Greater(t, len(clones), 20)
	for i, clone := range clones {
		again, err := openLedger(clone, fsm.Options{WriteEvery: -1, FlushEvery: -1})
		require.NoError(t, err, "crash %d", i)
		require.Equal(t, uint64(0), again.appliedIndex())
		require.NoError(t, again.apply(1))
		require.NoError(t, again.s.Close())
		again, err = openLedger(clone, fsm.Options{WriteEvery: -1, FlushEvery: -1})
		require.NoError(t, err, "crash %d", i)
		requireState(t, states[1], again)
		require.NoError(t, again.s.Close())
	}
}

// TestDiscard: a restored database that is not to be used is removed, the active one never is.
func TestDiscard(t *testing.T) {
	states, fs := straight(t, 3), vfs.NewMem()
	l, err := openLedger(fs, fsm.Options{WriteEvery: -1, FlushEvery: -1})
	require.NoError(t, err)
	folder := func() []string {
		names, err := fs.List("data")
		require.NoError(t, err)
		slices.Sort(names)
		return names
	}
	for i := uint64(1); i <= 3; i++ {
		require.NoError(t, l.apply(i))
	}
	require.NoError(t, takeSnapshot(l, fs, "given"))
	next, err := l.s.Restored("given")
	require.NoError(t, err)
	require.Equal(t, []string{"ACTIVE", "db-000001", "db-000002"}, folder())
	require.NoError(t, next.Discard())
	require.Equal(t, []string{"ACTIVE", "db-000001"}, folder())
	require.NoError(t, l.s.Close())

	active, err := fsm.OpenStore(fsm.StoreConfig{Dir: "data", FS: fs, Kind: ledgerKind, Group: 7, Lists: []byte("l")})
	require.NoError(t, err)
	require.NoError(t, active.Discard())
	l, err = openLedger(fs, eager())
	require.NoError(t, err)
	requireState(t, states[3], l)
	require.NoError(t, l.s.Close())
}

// TestScansOutliveARestore: who has begun to read goes on with the state that was replaced.
func TestScansOutliveARestore(t *testing.T) {
	states, fs := straight(t, 60), vfs.NewMem()
	l, err := openLedger(fs, fsm.Options{WriteEvery: -1, FlushEvery: -1})
	require.NoError(t, err)
	for i := uint64(1); i <= 60; i++ {
		require.NoError(t, l.apply(i))
		if i == 30 {
			require.NoError(t, takeSnapshot(l, fs, "given"))
		}
	}
	require.NoError(t, l.s.Flush())
	l.RLock()
	scan, err := l.s.Scan([]byte("j"), []byte("m"))
	l.RUnlock()
	require.NoError(t, err)
	restored := make(chan error)
	go func() { restored <- l.restore("given") }()
	require.Eventually(t, func() bool { return l.appliedIndex() == 30 }, time.Minute, time.Millisecond)
	read := map[string]string{}
	for scan.Next() {
		read[string(scan.Key())] = string(scan.Value())
	}
	require.NoError(t, scan.Close())
	require.NoError(t, <-restored)
	for key, value := range states[60] {
		if key >= "j" {
			require.Equal(t, value, read[key], key)
		}
	}
	requireState(t, states[30], l)
	require.NoError(t, l.s.Close())
}
