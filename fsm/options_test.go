package fsm

import (
	"errors"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/stretchr/testify/require"
)

func TestOptionsAndTheirDefaults(t *testing.T) {
	require.Equal(t, Options{
		WriteEvery: 200 * time.Millisecond, FlushEvery: 2 * time.Second, FlushBytes: 64 << 20, DirtyBytes: 64 << 20, MemTableBytes: 64 << 20, CacheBytes: 32 << 20,
	}, Options{}.withDefaults())
	own := Options{WriteEvery: -1, FlushEvery: -1, FlushBytes: 1, DirtyBytes: 2, MemTableBytes: 3, CacheBytes: 4}
	require.Equal(t, own, own.withDefaults())

	cfg := StoreConfig{Options: own}
	cfg.fill()
	require.NotNil(t, cfg.Logger)
	o := (&Store{cfg: cfg}).pebbleOptions(false)
	require.Equal(t, []any{uint64(3), int64(4), true, true, pebble.FormatValueSeparation}, []any{o.MemTableSize, o.CacheSize, o.DisableWAL, o.ErrorIfNotExists, o.FormatMajorVersion})
}

// An operator who reads "damaged" removes the folder.
func TestWhatCountsAsDamage(t *testing.T) {
	for why, damaged := range map[error]bool{errors.New("bad checksum"): true, syscall.ENOENT: true, syscall.EMFILE: false} {
		require.Equal(t, damaged, errors.Is(Damaged("data", why), ErrDamaged), why)
	}
	for _, why := range []error{syscall.EAGAIN, syscall.EACCES, errors.New("lock held by current process")} {
		require.ErrorContains(t, new(Store).openError(why), "in use by another process, or not accessible")
	}
}
