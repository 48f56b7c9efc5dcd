package acme

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"io/fs"
	"log/slog"
	"path"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/caddyserver/certmagic"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/panics"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

const (
	// lockLife is after how long the lock of a node that died is free. A living one extends it
	// three times in that time.
	lockLife = time.Minute
	// lockPause is how often a node that waits for a lock looks at it. Only its own replica is
	// asked.
	lockPause = time.Second
	// writePatience is how long a write is repeated while the directory has no leader. A new
	// certificate would be lost otherwise.
	writePatience = time.Minute
)

// storage implements certmagic.Storage in the directory. Everything but locks is wrapped with the key
// of --kek-file.
//
// Reads are answered by the node's own replica, once it has what this node has written. So they
// include all that others wrote before they released a lock.
type storage struct {
	shard  *shard.Shard
	keys   *secrets.Keys
	logger *slog.Logger
	seen   atomic.Uint64 // the directory's applied index of the last write

	mu    sync.Mutex
	locks map[string]*lock // held by this node
}

// lock is a lock that this node extends until it is released.
type lock struct {
	holder []byte
	stop   context.CancelFunc
	done   chan struct{}
}

var _ certmagic.Storage = (*storage)(nil)

func newStorage(s *shard.Shard, keys *secrets.Keys, logger *slog.Logger) *storage {
	return &storage{shard: s, keys: keys, logger: logger, locks: map[string]*lock{}}
}

// Store implements certmagic.Storage.
func (s *storage) Store(ctx context.Context, key string, value []byte) error {
	err := s.put(ctx, key, s.keys.WrapSecret(shard.CertFileUse(key), value), 0)
	if err != nil && ctx.Err() == nil {
		s.logger.Error("a file of the public certificates could not be stored", "file", key, "error", err)
	}
	return err
}

// Delete implements certmagic.Storage.
func (s *storage) Delete(ctx context.Context, key string) error { return s.remove(ctx, key, nil) }

func (s *storage) put(ctx context.Context, name string, content []byte, life time.Duration) error {
	return write(ctx, s, directory.OpCertFilePut, &directory.PutCertFile{Name: name, Content: content, ForMillis: life.Milliseconds()})
}

func (s *storage) remove(ctx context.Context, name string, holder []byte) error {
	return write(ctx, s, directory.OpCertFileDelete, &directory.DeleteCertFiles{Name: name, Holder: holder})
}

// write commits a command, which reads then include.
func write[P any, PM fsm.Message[P]](ctx context.Context, s *storage, c directory.Command[P, directory.Ack], payload PM) error {
	ctx, cancel := context.WithTimeout(ctx, writePatience)
	defer cancel()
	_, w, err := shard.DoDirectory(ctx, s.shard, c, payload)
	if err != nil {
		return err
	}
	index, err := shard.ParseAppliedIndex(w.Applied, shard.DirectoryGroup)
	for err == nil {
		old := s.seen.Load()
		if index <= old || s.seen.CompareAndSwap(old, index) {
			break
		}
	}
	return err
}

// pause returns after a while, or with ctx's error.
func pause(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-timer.C:
		return nil
	}
}

// page returns a page of a file and those below it, or fs.ErrNotExist.
func (s *storage) page(ctx context.Context, q *directory.ListCertFiles) (*directory.CertFilePage, error) {
	page, _, err := shard.ReadDirectory(ctx, s.shard, directory.QueryCertFiles, q, shard.ReadOptions{
		MinIndex: shard.FormatAppliedIndex(shard.DirectoryGroup, s.seen.Load()),
	})
	if shard.RefusedWith(err, core.NotFound) {
		return nil, fs.ErrNotExist
	}
	return page, err
}

// file returns the file of this very name, or fs.ErrNotExist.
func (s *storage) file(ctx context.Context, name string) (*directory.CertFile, error) {
	page, err := s.page(ctx, &directory.ListCertFiles{Name: name, Limit: 1})
	if err != nil {
		return nil, err
	}
	if page.Items[0].Name != name {
		return nil, fs.ErrNotExist
	}
	return &page.Items[0], nil
}

// Load implements certmagic.Storage.
func (s *storage) Load(ctx context.Context, key string) ([]byte, error) {
	f, err := s.file(ctx, key)
	if err != nil {
		return nil, err
	}
	return s.keys.UnwrapSecret(shard.CertFileUse(key), f.Content)
}

// Exists implements certmagic.Storage.
func (s *storage) Exists(ctx context.Context, key string) bool {
	_, err := s.page(ctx, &directory.ListCertFiles{Name: key, Limit: 1})
	return err == nil
}

// Stat implements certmagic.Storage.
func (s *storage) Stat(ctx context.Context, key string) (certmagic.KeyInfo, error) {
	page, err := s.page(ctx, &directory.ListCertFiles{Name: key, Limit: 1})
	if err != nil {
		return certmagic.KeyInfo{}, err
	}
	f := page.Items[0]
	return certmagic.KeyInfo{Key: key, Modified: time.UnixMilli(f.ModifiedMillis), Size: int64(len(f.Content)), IsTerminal: f.Name == key}, nil
}

// List implements certmagic.Storage.
func (s *storage) List(ctx context.Context, folder string, recursive bool) (names []string, err error) {
	for q := (&directory.ListCertFiles{Name: folder, Limit: core.MaxListLimit}); ; {
		page, err := s.page(ctx, q)
		if err != nil {
			return nil, err
		}
		for _, f := range page.Items {
			name := f.Name
			if !recursive {
				child, _, _ := strings.Cut(strings.TrimPrefix(name, folder+"/"), "/")
				name = path.Join(folder, child)
			}
			if name != folder && (len(names) == 0 || names[len(names)-1] != name) {
				names = append(names, name)
			}
		}
		if page.Next == "" {
			return names, nil
		}
		q.Cursor = page.Next
	}
}

func lockFile(name string) string { return "locks/" + name }

// Lock implements certmagic.Locker. It waits for as long as it takes, also for a leader.
func (s *storage) Lock(ctx context.Context, name string) error {
	holder := make([]byte, 16)
	_, _ = rand.Read(holder) // never fails
	for told := false; ; {
		err := s.tryLock(ctx, name, holder)
		if err == nil {
			return nil
		}
		if !errors.Is(err, errHeld) && ctx.Err() == nil && !told {
			told = true
			s.logger.Warn("an order of a public certificate waits for the directory", "lock", name, "error", err)
		}
		if err := pause(ctx, lockPause); err != nil {
			return err
		}
	}
}

// errHeld: another one has the lock.
var errHeld = errors.New("the lock is held")

func (s *storage) tryLock(ctx context.Context, name string, holder []byte) error {
	// Its own replica tells a node that it has to wait, so that waiting writes nothing.
	f, err := s.file(ctx, lockFile(name))
	if err == nil && s.shard.Now().UnixMilli() < f.ExpiresMillis && !bytes.Equal(f.Content, holder) {
		return errHeld
	}
	err = s.put(ctx, lockFile(name), holder, lockLife)
	switch {
	case shard.RefusedWith(err, core.AlreadyExists):
		return errHeld
	case err != nil:
		return err
	}
	extending, stop := context.WithCancel(context.WithoutCancel(ctx))
	l := &lock{holder: holder, stop: stop, done: make(chan struct{})}
	s.mu.Lock()
	if lapsed := s.locks[name]; lapsed != nil {
		lapsed.stop() // of another routine, which lost it while this node was cut off
	}
	s.locks[name] = l
	s.mu.Unlock()
	go func() {
		defer close(l.done)
		panics.Restart(extending, s.logger, "certificate lock", func(ctx context.Context) { s.extend(ctx, name, l) })
	}()
	return nil
}

// extend holds on to a lock until it is released. Where that fails, another node may order the same
// certificate, which does no harm.
func (s *storage) extend(ctx context.Context, name string, l *lock) {
	for pause(ctx, lockLife/3) == nil {
		if err := s.put(ctx, lockFile(name), l.holder, lockLife); err != nil && ctx.Err() == nil {
			s.logger.Debug("extend the lock "+name, "error", err)
		}
	}
}

// Unlock implements certmagic.Locker.
func (s *storage) Unlock(ctx context.Context, name string) error {
	s.mu.Lock()
	l := s.locks[name]
	s.mu.Unlock()
	if l == nil {
		return nil
	}
	l.stop()
	<-l.done
	if err := s.remove(ctx, lockFile(name), l.holder); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.locks[name] == l { // nobody has taken it since
		delete(s.locks, name)
	}
	return nil
}

// close releases all locks, so that other nodes need not wait until they expire.
func (s *storage) close(ctx context.Context) error {
	s.mu.Lock()
	names := make([]string, 0, len(s.locks))
	for name := range s.locks {
		names = append(names, name)
	}
	s.mu.Unlock()
	var err error
	for _, name := range names {
		err = errors.Join(err, s.Unlock(ctx, name))
	}
	return err
}
