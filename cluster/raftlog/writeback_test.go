package raftlog

import (
	"errors"
	"io"
	"sync"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/logtest"
)

const pageBytes = 4096

// pageCache is a file system that behaves like Linux: writes are visible immediately and reach
// the disk with a sync. A failed sync returns an error once and marks its pages clean: the
// disk never gets them, but reads see them until the cache is dropped.
type pageCache struct {
	vfs.FS
	mu     sync.Mutex
	pages  map[string]map[int64]*cachedPage // by path and number: pages that the disk lacks
	syncs  int                              // of files, so far
	failAt int                              // which of them fails
}

type cachedPage struct {
	disk  []byte // what the disk has instead
	dirty bool   // the next sync writes it
}

func newPageCache(failAt int) *pageCache {
	return &pageCache{FS: vfs.NewMem(), pages: map[string]map[int64]*cachedPage{}, failAt: failAt}
}

// drop empties the cache, so that reads see what is on disk.
func (c *pageCache) drop(t *testing.T) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for path, pages := range c.pages {
		f, err := c.FS.OpenReadWrite(path, logCategory)
		require.NoError(t, err)
		for number, page := range pages {
			_, err := f.WriteAt(page.disk, number*pageBytes)
			require.NoError(t, err)
		}
		require.NoError(t, f.Close())
	}
	clear(c.pages)
}

func (c *pageCache) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	c.forget(name)
	f, err := c.FS.Create(name, category)
	return &cachedFile{File: f, cache: c, path: name}, err
}

func (c *pageCache) OpenReadWrite(name string, category vfs.DiskWriteCategory, opts ...vfs.OpenOption) (vfs.File, error) {
	f, err := c.FS.OpenReadWrite(name, category, opts...)
	return &cachedFile{File: f, cache: c, path: name}, err
}

func (c *pageCache) Rename(from, to string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.pages[to] = c.pages[from]
	delete(c.pages, from)
	return c.FS.Rename(from, to)
}

func (c *pageCache) Remove(name string) error {
	c.forget(name)
	return c.FS.Remove(name)
}

func (c *pageCache) forget(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.pages, name)
}

type cachedFile struct {
	vfs.File
	cache *pageCache
	path  string
	at    int64 // where Write continues
}

func (f *cachedFile) Write(p []byte) (int, error) {
	if err := f.touch(f.at, int64(len(p))); err != nil {
		return 0, err
	}
	n, err := f.File.Write(p)
	f.at += int64(n)
	return n, err
}

func (f *cachedFile) WriteAt(p []byte, at int64) (int, error) {
	if err := f.touch(at, int64(len(p))); err != nil {
		return 0, err
	}
	return f.File.WriteAt(p, at)
}

// touch marks pages dirty, and saves what the disk has for them.
func (f *cachedFile) touch(at, size int64) error {
	f.cache.mu.Lock()
	defer f.cache.mu.Unlock()
	pages := f.cache.pages[f.path]
	if pages == nil {
		pages = map[int64]*cachedPage{}
		f.cache.pages[f.path] = pages
	}
	for number := at / pageBytes; number*pageBytes < at+size; number++ {
		if pages[number] == nil {
			pages[number] = &cachedPage{disk: make([]byte, pageBytes)}
			if _, err := f.File.ReadAt(pages[number].disk, number*pageBytes); err != nil && !errors.Is(err, io.EOF) {
				return err
			}
		}
		pages[number].dirty = true
	}
	return nil
}

func (f *cachedFile) SyncData() error { return f.Sync() }

func (f *cachedFile) Sync() error {
	c := f.cache
	c.mu.Lock()
	defer c.mu.Unlock()
	c.syncs++
	for number, page := range c.pages[f.path] {
		switch {
		case !page.dirty:
		case c.syncs == c.failAt:
			page.dirty = false
		default:
			delete(c.pages[f.path], number)
		}
	}
	if c.syncs == c.failAt {
		return syscall.EIO
	}
	return nil
}

// Whichever sync fails, the next node to start relies only on entries that it has written to
// disk itself: they survive the loss of the page cache.
func TestRestartAfterAFailedWriteBack(t *testing.T) {
	const segment, batch = 8 * pageBytes, 100 // entries of two pages
	open := func(fs vfs.FS) *Store {
		s, err := openLogStore("log", fs, segment, func(error) {})
		require.NoError(t, err)
		return s
	}
	failed := 0
	for n := 1; ; n++ {
		fs := newPageCache(n)
		s := open(fs)
		var acknowledged uint64
		for acknowledged < 12*batch && s.Group(1).storeSynced(logtest.Entries(acknowledged+1, acknowledged+batch, 1)) == nil {
			acknowledged += batch
		}
		if err := s.Close(); err != nil {
			failed++
		} else if fs.syncs < n {
			break
		}

		s = open(fs)
		last, _ := s.Group(1).LastIndex()
		require.GreaterOrEqual(t, last, acknowledged, "sync %d failed", n)
		require.NoError(t, s.Group(1).storeSynced(logtest.Entries(last+1, last+batch, 1)))
		require.NoError(t, s.Close())

		fs.drop(t)
		s = open(fs)
		logtest.RequireLog(t, s.Group(1), 1, last+batch, 1)
		require.NoError(t, s.Close())
	}
	// How many syncs are of entries depends on when the next segment is prepared.
	require.GreaterOrEqual(t, failed, 6, "failures of the entries' own syncs")
}
