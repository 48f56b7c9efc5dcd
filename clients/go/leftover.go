package licenseclient

import (
	"context"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

const (
	// leftLimit bounds how long a checkout waits for leases that were left.
	leftLimit = 2 * time.Second
	// leftMemory is after how long without a change files are cleared away whose process has ended,
	// and which are about another server, key or machine.
	leftMemory = 30 * 24 * time.Hour
)

// endLeft ends the leases of processes that have ended without returning them, and learns which leases were lost.
func (c *Client) endLeft(ctx context.Context) { c.swept.Do(func() { c.endAllLeft(ctx) }) }

func (c *Client) endAllLeft(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, leftLimit)
	defer cancel()
	if c.notes.dir == "" {
		return
	}
	files, returned, metOwn := filesIn(c.notes.dir), map[string]bool{}, false
	for _, info := range files {
		own := strings.HasPrefix(info.Name(), c.notes.prefix)
		if !strings.HasSuffix(info.Name(), notesSuffix) || !own && time.Since(info.ModTime()) < leftMemory {
			continue
		}
		metOwn = metOwn || own
		path := filepath.Join(c.notes.dir, info.Name())
		file, err := lockExisting(path)
		if err != nil {
			continue // its process lives
		}
		if !own || c.endNoted(ctx, file, returned) {
			discard(file, path)
		} else {
			_ = file.Close()
		}
	}
	if metOwn { // this or another start may have made files of its leases
		files = filesIn(c.notes.dir)
	}
	c.lost.learn(files, returned)
}

func filesIn(dir string) (files []fs.FileInfo) {
	entries, _ := os.ReadDir(dir) // there may be none
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil {
			files = append(files, info)
		}
	}
	return files
}

// endNoted notes the leases of one file as lost, ends them, and adds them to returned. It reports whether the file needs no other try.
func (c *Client) endNoted(ctx context.Context, file *os.File, returned map[string]bool) bool {
	text, err := io.ReadAll(file)
	if err != nil {
		return false
	}
	notes := noted(string(text))
	for i, note := range notes {
		c.lost.create(note)
		notes[i].kind = ""
	}
	rewrite(file, notes) // without the kinds, or a later start would offer a lease again that has been continued by then
	if !c.returnCrashed(ctx, notes) {
		return false
	}
	for _, note := range notes {
		returned[note.id] = true
	}
	return true
}

// returnCrashed ends leases in the order in which they were taken, and reports whether the server has answered. A refusal is
// final, since the lease has ended, or the server is of a release that doesn't know crashes, and lets it expire.
func (c *Client) returnCrashed(ctx context.Context, notes []leaseNote) bool {
	for some := range slices.Chunk(notes, MaxBatch) {
		returns := make([]operation, len(some))
		for i, note := range some {
			returns[i] = operation{path: pathReturn, lease: note.id, crashed: true}
		}
		reply := &batchReply{}
		if err := c.batch(ctx, returns, false, reply); err != nil {
			if !refusedByServer(err) {
				return false
			}
			continue
		}
		for i := range returns {
			if _, _, err := reply.outcome(i, &returns[i], &Receipt{}); err != nil && !refusedByServer(err) {
				return false
			}
		}
	}
	return true
}
