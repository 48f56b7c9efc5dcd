package crashfs_test

import (
	"errors"
	"math/rand/v2"
	"sync"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/crashfs"
)

// On a plain MemFS this ends in a deadlock.
func TestClonesAreTakenWhileFilesChange(t *testing.T) {
	fs := crashfs.New()
	done := make(chan struct{})
	var cloning sync.WaitGroup
	defer cloning.Wait()
	defer close(done)
	cloning.Go(func() {
		for {
			select {
			case <-done:
				return
			default:
				fs.CrashClone(vfs.CrashCloneCfg{})
			}
		}
	})
	for range 2000 {
		lock, err := fs.Lock("lock")
		require.NoError(t, err)
		require.NoError(t, errors.Join(lock.Close(), fs.Link("lock", "link")))
		reused, err := fs.ReuseForWrite("link", "reused", vfs.WriteCategoryUnspecified)
		require.NoError(t, err)
		require.NoError(t, reused.Close())
	}
	for percent, want := range map[int][]string{0: nil, 100: {"lock", "reused"}} {
		names, err := fs.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: percent, RNG: rand.New(rand.NewPCG(1, 2))}).List("/")
		require.NoError(t, err)
		require.ElementsMatch(t, want, names)
	}
}
