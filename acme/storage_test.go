package acme

import (
	"bytes"
	"context"
	"io/fs"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/secrets"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestStorage: what one node stores, another reads; locks keep others out until they are released or
// their node is gone.
func TestStorage(t *testing.T) {
	var ahead atomic.Int64
	trio := startTrio(t, func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) })
	logger := slog.New(slog.DiscardHandler)
	one, other := newStorage(trio.Shards[0], kek(t, 1), logger), newStorage(trio.Shards[1], kek(t, 1), logger)
	ctx := t.Context()

	_, err := one.Load(ctx, "a/b")
	require.ErrorIs(t, err, fs.ErrNotExist)
	_, err = one.List(ctx, "a", true)
	require.ErrorIs(t, err, fs.ErrNotExist)
	for _, name := range []string{"a/b/c.key", "a/b/d.key", "a/e", "ab"} {
		require.NoError(t, one.Store(ctx, name, []byte("secret of "+name)))
	}
	value, err := other.Load(ctx, "a/b/c.key")
	require.NoError(t, err)
	require.Equal(t, "secret of a/b/c.key", string(value))
	names, err := one.List(ctx, "a", true)
	require.NoError(t, err)
	require.Equal(t, []string{"a/b/c.key", "a/b/d.key", "a/e"}, names)
	names, err = one.List(ctx, "a", false)
	require.NoError(t, err)
	require.Equal(t, []string{"a/b", "a/e"}, names)
	names, err = one.List(ctx, "a/e", true)
	require.NoError(t, err)
	require.Empty(t, names, "a file has nothing below it")
	require.True(t, one.Exists(ctx, "a/b"))
	_, err = one.Load(ctx, "a/b")
	require.ErrorIs(t, err, fs.ErrNotExist, "a folder")
	folder, err := one.Stat(ctx, "a/b")
	require.NoError(t, err)
	require.False(t, folder.IsTerminal)
	file, err := one.Stat(ctx, "a/e")
	require.NoError(t, err)
	require.True(t, file.IsTerminal)
	require.Equal(t, "a/e", file.Key)
	require.Greater(t, file.Size, int64(len("secret of a/e")))
	require.WithinDuration(t, time.Now(), file.Modified, time.Minute)
	_, err = one.Stat(ctx, "b")
	require.ErrorIs(t, err, fs.ErrNotExist)
	require.NoError(t, one.Delete(ctx, "a/b"))
	require.NoError(t, one.Delete(ctx, "a/b"))
	require.False(t, one.Exists(ctx, "a/b/c.key"))
	require.NoError(t, one.Unlock(ctx, "never locked"))

	page, _, err := shard.ReadDirectory(ctx, trio.Shards[0], directory.QueryCertFiles, &directory.ListCertFiles{Name: "a/e"}, shard.ReadOptions{})
	require.NoError(t, err)
	require.False(t, bytes.Contains(page.Items[0].Content, []byte("secret")), "it is stored in the clear")
	_, err = newStorage(trio.Shards[0], kek(t, 2), logger).Load(ctx, "a/e")
	require.ErrorIs(t, err, secrets.ErrKEK)

	require.NoError(t, one.Lock(ctx, "x"))
	require.ErrorIs(t, other.tryLock(ctx, "x", []byte("other")), errHeld)
	require.ErrorIs(t, one.tryLock(ctx, "x", []byte("another routine")), errHeld)
	waited := make(chan error)
	go func() { waited <- other.Lock(ctx, "x") }()
	require.NoError(t, one.Unlock(ctx, "x"))
	require.NoError(t, <-waited)

	// The other node is gone: its lock is not extended any more.
	gone := other.locks["x"]
	gone.stop()
	<-gone.done
	brief, cancel := context.WithTimeout(ctx, 10*time.Millisecond)
	defer cancel()
	require.ErrorIs(t, one.Lock(brief, "x"), context.DeadlineExceeded)
	ahead.Store(int64(lockLife))
	require.NoError(t, one.Lock(ctx, "x"))
	require.NoError(t, one.close(ctx))
	require.NoError(t, other.Lock(ctx, "x"), "closing releases")
	require.NoError(t, other.close(ctx))
	require.Empty(t, other.locks)
	require.False(t, other.Exists(ctx, lockFile("x")))

	for range 2 { // the reply to the first attempt was lost
		require.NoError(t, one.tryLock(ctx, "y", []byte("the same")))
	}
	require.NoError(t, one.put(ctx, lockFile("z"), []byte("the next"), lockLife))
	one.locks["z"] = gone
	require.NoError(t, one.close(ctx))
	require.True(t, one.Exists(ctx, lockFile("z")), "only its holder releases a lock")
}

// gone is a directory that answers nothing.
type gone struct{}

func (gone) Propose(context.Context, cluster.GroupID, []byte) (cluster.Reply, error) {
	return cluster.Reply{}, cluster.ErrClosed
}

func (gone) ProposeAll(context.Context, cluster.GroupID, [][]byte) ([]cluster.Reply, error) {
	return nil, cluster.ErrClosed
}

func (gone) Query(context.Context, cluster.GroupID, []byte, cluster.ReadOptions) (cluster.Reply, error) {
	return cluster.Reply{}, cluster.ErrClosed
}

func (gone) Format() uint8 { return uint8(fsm.LatestFormat) }

// TestStorageWithoutTheDirectory: an order waits for the directory and tells so once, and a file that is
// lost is told every time, unless the node stops.
func TestStorageWithoutTheDirectory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		s := newStorage(shard.New(shard.Config{Engine: gone{}}), kek(t, 1), slog.New(slog.NewTextHandler(&log, nil)))
		ctx, cancel := context.WithTimeout(t.Context(), 5*lockPause+1)
		defer cancel()
		require.ErrorIs(t, s.Lock(ctx, "x"), context.DeadlineExceeded)
		require.Equal(t, 1, strings.Count(log.String(), "waits for the directory"), log.String())
		require.ErrorIs(t, s.Store(t.Context(), "a", nil), cluster.ErrClosed)
		require.ErrorIs(t, s.Store(ctx, "a", nil), cluster.ErrClosed)
		require.Equal(t, 1, strings.Count(log.String(), "could not be stored"), log.String())
		_, err := s.Load(t.Context(), "a")
		require.ErrorIs(t, err, cluster.ErrClosed)
		_, err = s.List(t.Context(), "a", true)
		require.ErrorIs(t, err, cluster.ErrClosed)
		require.False(t, s.Exists(t.Context(), "a"))

		s.locks["x"] = &lock{stop: func() {}, done: make(chan struct{})}
		close(s.locks["x"].done)
		require.ErrorIs(t, s.close(t.Context()), cluster.ErrClosed)
		require.Len(t, s.locks, 1, "it is still held")
	})
}
