package licenseclient

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const (
	lostSuffix = ".lost"
	// lostMemory is for how long the server continues the use of a lease.
	lostMemory = 24 * time.Hour
)

// lostName matches the name of a lost lease's file after its prefix. It is compiled late, since few programs need it.
var lostName = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(([0-9a-f]{16})-[0-9]+)-([A-Za-z0-9_-]{1,64})\.lost$`)
})

// tagOf returns what the checkouts of one product and user have in common.
func tagOf(r *CheckoutRequest) string {
	sum := sha256.Sum256([]byte(r.ProductID + "\n" + r.User))
	return fmt.Sprintf("%x", sum[:8])
}

func kindOf(tag string, count int) string { return fmt.Sprintf("%s-%d", tag, max(count, 1)) }

// lostLeases are the leases that were lost in an outage or a crash, and whose paid use a checkout may continue. Each has an
// empty file beside the leaseNotes, which is locked by whoever is about to continue it. All errors are ignored, as there.
type lostLeases struct {
	notes *leaseNotes
	any   atomic.Bool // spares other checkouts the lock

	mu    sync.Mutex
	byID  map[string]*lostLease
	byTag map[string][]*lostLease // the newest last
}

type lostLease struct {
	id, kind, tag, path string
	returned            bool // as crashed, by this client; whoever has claimed it may set that

	// lostLeases.mu guards these.
	file     *os.File // nil unless this client has it locked
	claimed  bool     // by a call that is under way
	reserved bool     // it stays locked between calls
}

// add notes that this client has lost a lease.
func (s *lostLeases) add(note leaseNote) {
	if lost := s.create(note); lost != nil {
		s.know(lost)
	}
}

// create makes the file of a lost lease, or returns nil.
func (s *lostLeases) create(note leaseNote) *lostLease {
	lost := s.named(s.notes.prefix + note.kind + "-" + note.id + lostSuffix)
	if lost == nil || s.notes.dir == "" || os.MkdirAll(s.notes.dir, 0o700) != nil {
		return nil
	}
	file, err := os.OpenFile(lost.path, os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return nil
	}
	_ = file.Close()
	return lost
}

// named returns the lease that a file is about; nil if it is no such file of this server, key and machine.
func (s *lostLeases) named(name string) *lostLease {
	rest, own := strings.CutPrefix(name, s.notes.prefix)
	if !own {
		return nil
	}
	parts := lostName().FindStringSubmatch(rest)
	if parts == nil {
		return nil
	}
	return &lostLease{kind: parts[1], tag: parts[2], id: parts[3], path: filepath.Join(s.notes.dir, name)}
}

func (s *lostLeases) know(lost *lostLease) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byID[lost.id] != nil {
		return
	}
	if s.byID == nil {
		s.byID, s.byTag = map[string]*lostLease{}, map[string][]*lostLease{}
	}
	s.byID[lost.id], s.byTag[lost.tag] = lost, append(s.byTag[lost.tag], lost)
	s.any.Store(true)
}

func (s *lostLeases) forget(lost *lostLease) {
	delete(s.byID, lost.id)
	if s.byTag[lost.tag] = slices.DeleteFunc(s.byTag[lost.tag], func(l *lostLease) bool { return l == lost }); len(s.byTag[lost.tag]) == 0 {
		delete(s.byTag, lost.tag)
	}
	s.any.Store(len(s.byID) > 0)
}

// learn finds the lost leases among the files of the folder, and deletes those that are too old, whoever they are of.
func (s *lostLeases) learn(files []fs.FileInfo, returned map[string]bool) {
	files = slices.DeleteFunc(files, func(f fs.FileInfo) bool { return !strings.HasSuffix(f.Name(), lostSuffix) })
	slices.SortStableFunc(files, func(a, b fs.FileInfo) int { return a.ModTime().Compare(b.ModTime()) })
	for _, f := range files {
		if time.Since(f.ModTime()) > lostMemory {
			_ = os.Remove(filepath.Join(s.notes.dir, f.Name()))
		} else if lost := s.named(f.Name()); lost != nil {
			lost.returned = returned[lost.id]
			s.know(lost)
		}
	}
}

// take claims a lease, unless another call or process has, or its file is gone. The caller holds mu.
func (s *lostLeases) take(lost *lostLease) bool {
	if lost == nil || lost.claimed {
		return false
	}
	if lost.file == nil {
		file, err := lockExisting(lost.path)
		if errors.Is(err, fs.ErrNotExist) {
			s.forget(lost)
		}
		if err != nil {
			return false
		}
		lost.file = file
	}
	lost.claimed = true
	return true
}

// claim returns the lease that a checkout is to continue, or nil: the newest of its kind, or else of its tag.
func (s *lostLeases) claim(r *CheckoutRequest) *lostLease {
	tag := tagOf(r)
	kind := kindOf(tag, r.Count)
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, sameCount := range []bool{true, false} {
		for _, lost := range slices.Backward(slices.Clone(s.byTag[tag])) {
			if (lost.kind == kind) == sameCount && s.take(lost) {
				return lost
			}
		}
	}
	return nil
}

// reserve claims the lease with an ID, or returns nil. Its program still runs, so other processes are kept off it from now on.
func (s *lostLeases) reserve(id string) *lostLease {
	s.mu.Lock()
	defer s.mu.Unlock()
	lost := s.byID[id]
	if !s.take(lost) {
		return nil
	}
	lost.reserved = true
	return lost
}

// settle ends a claim; lost may be nil.
func (s *lostLeases) settle(lost *lostLease, continued bool) {
	if lost == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if lost.claimed = false; continued {
		discard(lost.file, lost.path)
		s.forget(lost)
	} else {
		lost.unlockIfIdle()
	}
}

// release undoes reserve for all leases.
func (s *lostLeases) release() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, lost := range s.byID {
		lost.reserved = false
		lost.unlockIfIdle()
	}
}

func (l *lostLease) unlockIfIdle() {
	if l.file != nil && !l.claimed && !l.reserved {
		_ = l.file.Close()
		l.file = nil
	}
}

// continueLost is checkOut for a client that knows of lost leases.
func (c *Client) continueLost(ctx context.Context, one *operation) (l *Lease, err error) {
	var lost *lostLease
	named, callerNames := strings.CutPrefix(one.key, replacesPrefix)
	if callerNames {
		id, _, _ := strings.Cut(named, ":")
		lost = c.lost.reserve(id)
	} else if r := &one.asks.CheckoutRequest; strings.TrimSpace(r.IdempotencyKey) == "" && !r.Regain {
		lost = c.lost.claim(r)
	}
	if lost == nil || callerNames {
		l, err = c.checkOut(ctx, one)
	} else {
		l, err = c.restart(ctx, one, lost)
	}
	c.lost.settle(lost, err == nil)
	if err == nil && lost != nil {
		l.again.tag = lost.tag // the caller may have asked for a fallback by its name
	}
	return l, err
}

// restart checks out as a new start of the program that has lost a lease.
func (c *Client) restart(ctx context.Context, ordinary *operation, lost *lostLease) (*Lease, error) {
	if !lost.returned { // the server may still hold its seats
		returning, cancel := context.WithTimeout(ctx, leftLimit)
		lost.returned = c.returnCrashed(returning, []leaseNote{{id: lost.id}})
		cancel()
	}
	naming := *ordinary
	naming.key = replacementKey(lost.id, 0)
	l, err := c.checkOut(ctx, &naming)
	if errors.Is(err, ErrLeaseReleased) || errors.Is(err, ErrInvalidField) { // says a server or an agent of an earlier release
		return c.checkOut(ctx, ordinary)
	}
	return l, err
}
