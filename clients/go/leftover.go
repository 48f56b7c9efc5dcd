package licenseclient

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"
)

// leaseNotes is a file with the leases that a process keeps alive. The process has it locked, and the
// system frees the lock however the process ends. So whoever starts next knows which leases were left,
// and ends them: their seats are free at once, and their use goes on without a second charge.
//
// All errors are ignored: without the file, those leases expire.
type leaseNotes struct {
	dir    string // empty: keep no file
	prefix string // of the files about the same server, key and machine

	left sync.Once // ends what earlier processes left

	mu   sync.Mutex
	live map[string]int // lease → its place in their order
	next int            // the next place
	file *os.File       // nil while live is empty
	path string
	// size of the file, and the one at which it is written anew, with the live leases alone.
	size, limit int
}

const (
	notesSuffix = ".leases"
	// longNotes is the least size at which a file is written anew.
	longNotes = 64 << 10
	// leftLimit bounds how long a checkout waits for leases that were left.
	leftLimit = 2 * time.Second
	// leftMemory is after how long without a change files are cleared away whose process has ended,
	// and which are about another server, key or machine.
	leftMemory = 30 * 24 * time.Hour
)

func newLeaseNotes(o *Options, server string) *leaseNotes {
	n := &leaseNotes{dir: o.LeaseDir, live: make(map[string]int)}
	if n.dir == "" {
		if cache, err := os.UserCacheDir(); err == nil {
			n.dir = filepath.Join(cache, "cloudlicenses", "leases")
		}
	}
	if n.dir == os.DevNull {
		n.dir = ""
	}
	// A key in a file may be rotated between a crash and the next start.
	sum := sha256.Sum256([]byte(server + "\n" + cmp.Or(o.ConfigFile, o.APIKey) + "\n" + o.Hostname))
	n.prefix = fmt.Sprintf("%x-", sum[:8])
	return n
}

// add notes a lease that this process keeps alive from now on.
func (n *leaseNotes) add(id string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if _, noted := n.live[id]; noted || n.dir == "" {
		return
	}
	if n.file == nil {
		if os.MkdirAll(n.dir, 0o700) != nil {
			return
		}
		name := n.prefix + NewIdempotencyKey() + notesSuffix
		file, err := createLocked(n.dir, name)
		if err != nil {
			return
		}
		n.file, n.path, n.size, n.limit = file, filepath.Join(n.dir, name), 0, longNotes
	}
	n.live[id] = n.next
	n.next++
	n.write("+" + id + "\n")
}

// remove forgets a lease that has ended.
func (n *leaseNotes) remove(id string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if _, noted := n.live[id]; !noted {
		return
	}
	if delete(n.live, id); len(n.live) > 0 {
		n.write("-" + id + "\n")
		return
	}
	discard(n.file, n.path)
	n.file = nil
}

func (n *leaseNotes) write(line string) {
	if n.size += len(line); n.size > n.limit {
		line = "+" + strings.Join(inOrder(n.live), "\n+") + "\n"
		n.size, n.limit = len(line), max(longNotes, 2*len(line))
		_ = n.file.Truncate(0)
		_, _ = n.file.Seek(0, io.SeekStart)
	}
	_, _ = n.file.WriteString(line)
}

// discard deletes a locked file. Some systems can't delete an open one.
func discard(file *os.File, path string) {
	_ = os.Remove(path)
	_ = file.Close()
	_ = os.Remove(path)
}

// noted returns the leases that a file says were live, oldest first.
func noted(text string) []string {
	live, place := make(map[string]int), 0
	for line := range strings.Lines(text) {
		switch id := strings.TrimSpace(line); {
		case !strings.HasSuffix(line, "\n"): // cut short, and so perhaps the ID of another lease
		case strings.HasPrefix(id, "+"):
			live[id[1:]] = place
			place++
		case strings.HasPrefix(id, "-"):
			delete(live, id[1:])
		}
	}
	return inOrder(live)
}

func inOrder(live map[string]int) []string {
	return slices.SortedFunc(maps.Keys(live), func(a, b string) int { return cmp.Compare(live[a], live[b]) })
}

// endLeft ends the leases of processes that have ended without returning them.
func (c *Client) endLeft(ctx context.Context) { c.notes.left.Do(func() { c.endAllLeft(ctx) }) }

func (c *Client) endAllLeft(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, leftLimit)
	defer cancel()
	if c.notes.dir == "" {
		return
	}
	entries, err := os.ReadDir(c.notes.dir)
	if err != nil {
		return
	}
	for _, entry := range entries {
		info, err := entry.Info()
		if err != nil || !strings.HasSuffix(entry.Name(), notesSuffix) {
			continue
		}
		own := strings.HasPrefix(entry.Name(), c.notes.prefix)
		if !own && time.Since(info.ModTime()) < leftMemory {
			continue
		}
		path := filepath.Join(c.notes.dir, entry.Name())
		file, err := lockExisting(path)
		if err != nil {
			continue // its process lives
		}
		if !own || c.endNoted(ctx, file) {
			discard(file, path)
		} else {
			_ = file.Close()
		}
	}
}

// endNoted ends the leases of one file, in the order in which they were taken. It reports whether they
// need no other try: a refusal is final, since the lease has ended, or the server is of a release that
// doesn't know crashes, and lets it expire.
func (c *Client) endNoted(ctx context.Context, file io.Reader) bool {
	text, err := io.ReadAll(file)
	if err != nil {
		return false
	}
	for ids := range slices.Chunk(noted(string(text)), MaxBatch) {
		returns := make([]operation, len(ids))
		for i, id := range ids {
			returns[i] = operation{path: pathReturn, lease: id, crashed: true}
		}
		var refusal *Error
		if err := c.batch(ctx, returns, false, &batchReply{}); err != nil && !errors.As(err, &refusal) {
			return false
		}
	}
	return true
}
