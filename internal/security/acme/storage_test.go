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
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestStorage: what one node stores, another reads; locks keep others out until they are released or
// their node is gone.
func TestStorage(t *testing.T) {
	t.Parallel()
	var ahead atomic.Int64
	trio := shardtest.New(t)
	trio.Now = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	trio.Start(0, 1, 2)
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

	// A lock lapses while its node is cut off, and another routine of the node takes it.
	require.NoError(t, one.Lock(ctx, "lapses"))
	first := one.locks["lapses"]
	require.NoError(t, one.remove(ctx, lockFile("lapses"), nil)) // as if it had expired
	require.NoError(t, one.Lock(ctx, "lapses"))
	select {
	case <-first.done:
	case <-time.After(within):
		t.Fatal("the first one extends the lock for ever")
	}
	require.NoError(t, one.Unlock(ctx, "lapses"))
	require.False(t, one.Exists(ctx, lockFile("lapses")))
}

// scripted returns a directory that takes every write, and has these files for every query.
func scripted(t *testing.T, files ...directory.CertFile) *shardtest.Script {
	script := shardtest.NewScript(t)
	shardtest.DirectoryCommand(script, directory.OpCertFilePut, nil)
	shardtest.DirectoryCommand(script, directory.OpCertFileDelete, nil)
	shardtest.DirectoryQuery(script, directory.QueryCertFiles, func(q *directory.ListCertFiles) (page directory.CertFilePage) {
		if page.Items, page.Next = shardtest.Page(files, q.Cursor); len(files) == 0 {
			page.Code = core.NotFound
		}
		return page
	})
	return script
}

func TestLockIsExtendedUntilItIsReleased(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		script := scripted(t)
		s := newStorage(script.Shard, kek(t, 1), slog.New(slog.DiscardHandler))
		ctx, cancel := context.WithCancel(t.Context())
		require.NoError(t, s.Lock(ctx, "x"))
		cancel()
		holder := s.locks["x"].holder
		put := &directory.PutCertFile{Name: "locks/x", Content: holder, ForMillis: 60_000}
		time.Sleep(61 * time.Second)
		require.Equal(t, []any{put, put, put, put}, script.Commands())
		require.NoError(t, s.Unlock(t.Context(), "x"))
		time.Sleep(time.Minute)
		require.Equal(t, []any{&directory.DeleteCertFiles{Name: "locks/x", Holder: holder}}, script.Commands())

		script.Lagging()
		require.NoError(t, s.Lock(t.Context(), "x"))
		require.Empty(t, script.Lagging(), "reads include what was written")
		require.NotEqual(t, holder, s.locks["x"].holder)
		require.NoError(t, s.Lock(t.Context(), "y"))
		require.NoError(t, s.close(t.Context()))
		require.Empty(t, s.locks)
	})
}

func TestWaitingForALockWritesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		script := scripted(t, directory.CertFile{Name: "locks/x", Content: []byte("other"), ExpiresMillis: 1000})
		s := newStorage(script.Shard, kek(t, 1), slog.New(slog.NewTextHandler(&log, nil)))
		wait := func() {
			ctx, cancel := context.WithTimeout(t.Context(), 2500*time.Millisecond)
			defer cancel()
			require.ErrorIs(t, s.Lock(ctx, "x"), context.DeadlineExceeded)
		}
		script.Now = time.UnixMilli(999)
		wait()
		require.Empty(t, script.Commands())

		// The replica is behind: another node has just taken it.
		script.Now = time.UnixMilli(1000)
		shardtest.DirectoryCommand(script, directory.OpCertFilePut, func(*directory.PutCertFile) directory.Ack { return directory.Ack{Code: core.AlreadyExists} })
		wait()
		require.Len(t, script.Commands(), 3, "one attempt each second")
		require.Empty(t, log.String())
	})
}

func TestFilesInTheDirectory(t *testing.T) {
	keys := kek(t, 1)
	script := scripted(t, directory.CertFile{Name: "a/b", Content: keys.WrapSecret(shard.CertFileUse("a/c"), nil)}, directory.CertFile{Name: "a/c"})
	s := newStorage(script.Shard, keys, slog.New(slog.DiscardHandler))
	names, err := s.List(t.Context(), "a", true)
	require.NoError(t, err)
	require.Equal(t, []string{"a/b", "a/c"}, names, "of all pages")
	_, err = s.Load(t.Context(), "a/b")
	require.Error(t, err, "it is another file's content")
	require.NoError(t, s.Store(t.Context(), "a/b", nil))
	require.Zero(t, script.Commands()[0].(*directory.PutCertFile).ForMillis)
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
