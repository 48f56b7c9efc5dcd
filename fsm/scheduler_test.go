package fsm

import (
	"context"
	"log/slog"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

func TestCompactionIsCanceledWhileItWaits(t *testing.T) {
	s := &Store{fs: vfs.NewMem(), log: slog.New(slog.DiscardHandler), erasing: t.Context(), cfg: StoreConfig{Options: Options{}.withDefaults()}}
	options := s.pebbleOptions(true)
	db, err := pebble.Open("db", options)
	require.NoError(t, err)
	require.NoError(t, db.Set([]byte("b"), []byte("kept"), pebble.NoSync))
	require.NoError(t, db.Flush())

	granted, other := options.Experimental.CompactionScheduler.TrySchedule()
	require.True(t, granted)
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	require.ErrorIs(t, db.Compact(canceled, []byte("a"), []byte("c"), false), context.Canceled)
	other.Done()

	require.NoError(t, db.Compact(t.Context(), []byte("a"), []byte("c"), false))
	require.Zero(t, db.Metrics().Levels[0].TablesCount, "later compactions run")
	require.NoError(t, db.Close())
}
