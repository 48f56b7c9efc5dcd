package licenseclient

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
)

// leaseNotes is a file with the leases that a process keeps alive. The process has it locked, and the
// system frees the lock however the process ends. So whoever starts next knows which leases were left,
// and ends them: their seats are free at once, and their use goes on without a second charge.
//
// All errors are ignored: without the file, those leases expire.
type leaseNotes struct {
	dir    string // empty: keep no file
	prefix string // of the files about the same server, key and machine

	mu   sync.Mutex
	live map[string]leaseNote // by ID
	next int                  // the next place
	file *os.File             // nil while live is empty
	path string
	// size of the file, and the one at which it is written anew, with the live leases alone.
	size, limit int
}

// leaseNote is what the file says of one lease.
type leaseNote struct {
	id    string
	kind  string // see kindOf; empty in the files of earlier releases
	place int    // in the order of their checkouts
}

const (
	notesSuffix = ".leases"
	// longNotes is the least size at which a file is written anew.
	longNotes = 64 << 10
)

func newLeaseNotes(o *Options, server string) *leaseNotes {
	n := &leaseNotes{dir: o.LeaseDir, live: make(map[string]leaseNote)}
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
func (n *leaseNotes) add(id, kind string) {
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
	note := leaseNote{id, kind, n.next}
	n.live[id] = note
	n.next++
	n.write(linesOf(note))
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
		n.size = rewrite(n.file, inOrder(n.live))
		n.limit = max(longNotes, 2*n.size)
		return
	}
	_, _ = n.file.WriteString(line)
}

// rewrite makes a file say only this, and returns its size.
func rewrite(file *os.File, notes []leaseNote) int {
	text := linesOf(notes...)
	_ = file.Truncate(0)
	_, _ = file.Seek(0, io.SeekStart)
	_, _ = file.WriteString(text)
	return len(text)
}

func linesOf(notes ...leaseNote) string {
	var text []byte
	for _, note := range notes {
		if text = fmt.Appendf(text, "+%s\n", note.id); note.kind != "" {
			text = fmt.Appendf(text, "=%s\n", note.kind)
		}
	}
	return string(text)
}

// discard deletes a locked file. Some systems can't delete an open one.
func discard(file *os.File, path string) {
	_ = os.Remove(path)
	_ = file.Close()
	_ = os.Remove(path)
}

// noted returns the leases that a file says were live, oldest first.
func noted(text string) []leaseNote {
	live, last := make(map[string]leaseNote), leaseNote{}
	for line := range strings.Lines(text) {
		switch entry := strings.TrimSpace(line); {
		case !strings.HasSuffix(line, "\n"): // cut short, and so perhaps the ID of another lease
		case strings.HasPrefix(entry, "+"):
			last = leaseNote{id: entry[1:], place: last.place + 1}
			live[last.id] = last
		case strings.HasPrefix(entry, "=") && live[last.id].id != "":
			last.kind = entry[1:]
			live[last.id] = last
		case strings.HasPrefix(entry, "-"):
			delete(live, entry[1:])
		}
	}
	return inOrder(live)
}

func inOrder(live map[string]leaseNote) []leaseNote {
	return slices.SortedFunc(maps.Values(live), func(a, b leaseNote) int { return cmp.Compare(a.place, b.place) })
}
