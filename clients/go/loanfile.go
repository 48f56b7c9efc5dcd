package licenseclient

import (
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"
)

const (
	loanSuffix = ".go.json" // the clients in other languages have files of their own
	lockPause  = 20 * time.Millisecond
)

// loan is the content of a borrowed seat's file. The seat is being asked for (Request), borrowed (Token), or
// being returned (neither). Whatever a crash or an outage cuts short, the next call finishes.
type loan struct {
	ProductID string `json:"product_id"`
	Request   string `json:"request,omitempty"` // the checkout's body
	Key       string `json:"idempotency_key,omitempty"`

	LeaseID   string     `json:"lease_id,omitempty"`
	ExpiresAt time.Time  `json:"expires_at,omitzero"` // proves nothing
	Shortened bool       `json:"shortened,omitempty"`
	End       LicenseEnd `json:"end,omitzero"`

	Token       string                       `json:"token,omitempty"`
	Keys        map[string]ed25519.PublicKey `json:"keys,omitempty"`
	Fingerprint string                       `json:"fingerprint,omitempty"`
	Seen        time.Time                    `json:"seen,omitzero"` // the latest time that the clock has shown
}

// loanFile is the path of a loan. Anybody may read it; it is replaced as a whole, and only under its lock.
type loanFile string

// errDamaged is what a file that holds no loan gives.
var errDamaged = errors.New("is damaged")

// loanPrefix starts the names of this tenant's files. Key, fingerprint and host name may change while a seat
// is away, and machines may share a home folder.
func (c *Client) loanPrefix() string {
	sum := sha256.Sum256([]byte(strings.ToLower(c.home.Hostname()) + "\n" + machineID()))
	return fmt.Sprintf("borrowed-%x-", sum[:8])
}

func (c *Client) loanFile(productID string) loanFile {
	sum := sha256.Sum256([]byte(productID))
	return loanFile(filepath.Join(c.notes.dir, fmt.Sprintf("%s%x%s", c.loanPrefix(), sum[:8], loanSuffix)))
}

// loans reads all of this tenant's files, except for damaged ones.
func (c *Client) loans() (all []*loan, _ error) {
	if c.notes.dir == "" {
		return nil, nil
	}
	entries, err := os.ReadDir(c.notes.dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	prefix := c.loanPrefix()
	for _, entry := range entries {
		if name := entry.Name(); strings.HasPrefix(name, prefix) && strings.HasSuffix(name, loanSuffix) {
			if l, _ := loanFile(filepath.Join(c.notes.dir, name)).read(); l != nil {
				all = append(all, l)
			}
		}
	}
	return all, nil
}

// noteTime reads a product's loan, nil if there is none, and notes the time in it. A disk that is full or
// read-only must not cost the seat, so a failure to note is ignored.
func (c *Client) noteTime(productID string) (l *loan, err error) {
	if c.notes.dir == "" {
		return l, nil
	}
	file, now := c.loanFile(productID), c.now()
	due := func() bool { return l != nil && l.Token != "" && now.Sub(l.Seen) >= noteEvery }
	if l, err = file.read(); due() {
		if unlock, busy := file.lock(); busy == nil {
			defer unlock()
			if l, err = file.read(); due() { // it may have been returned meanwhile
				l.Seen = now
				_ = file.write(l)
			}
		}
	}
	if l != nil && l.ProductID != productID {
		return nil, fmt.Errorf("%s %w", file, errDamaged)
	}
	return l, err
}

// changeLoan calls change with a product's loan, nil if there is none, while other calls and processes wait.
func (c *Client) changeLoan(ctx context.Context, productID string, change func(context.Context, loanFile, *loan) error) error {
	if c.notes.dir == "" {
		return fmt.Errorf("%w: a borrowed seat needs a LeaseDir", ErrConfig)
	}
	ctx, cancel := c.limit(ctx)
	defer cancel()
	file := c.loanFile(productID)
	if err := os.MkdirAll(c.notes.dir, 0o700); err != nil {
		return unfitDir(err)
	}
	unlock, err := file.lock()
	for ; err != nil; unlock, err = file.lock() {
		if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
			return unfitDir(err)
		}
		if !sleep(ctx, lockPause) {
			return (&UnfinishedError{Err: fmt.Errorf("another call is busy with the seat of %s: %w", productID, err)}).endedBy(context.Cause(ctx))
		}
	}
	defer unlock()
	old, err := file.read()
	if err != nil && !errors.Is(err, errDamaged) {
		return unfitDir(err)
	}
	return change(ctx, file, old)
}

func unfitDir(err error) error {
	return fmt.Errorf("%w: LeaseDir can't keep a borrowed seat: %w", ErrConfig, err)
}

// lock fails if somebody has the lock. Its file stays: after deleting it, two could lock one each.
func (f loanFile) lock() (unlock func(), _ error) {
	path := string(f) + ".lock"
	if made, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600); err == nil {
		_ = made.Close()
	}
	file, err := lockExisting(path)
	if errors.Is(err, errors.ErrUnsupported) {
		return func() {}, nil
	}
	return func() { _ = file.Close() }, err
}

// read returns nil if there is no file.
func (f loanFile) read() (l *loan, _ error) {
	text, err := readTextFile(string(f))
	if errors.Is(err, fs.ErrNotExist) {
		return l, nil
	} else if err != nil {
		return nil, err
	}
	if json.Unmarshal(text, &l) != nil || l == nil || l.LeaseID+l.Request == "" {
		return nil, fmt.Errorf("%s %w", f, errDamaged)
	}
	return l, nil
}

// write replaces the file, so that a loss of power leaves the old or the new one.
func (f loanFile) write(l *loan) error {
	text, err := json.Marshal(l)
	if err != nil {
		return err
	}
	next := string(f) + ".new"
	file, err := os.OpenFile(next, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return unfitDir(err)
	}
	_, err = file.Write(text)
	if err = errors.Join(err, file.Sync(), file.Close()); err == nil {
		err = os.Rename(next, string(f))
	}
	if err != nil {
		_ = os.Remove(next)
		return unfitDir(err)
	}
	if dir, err := os.Open(filepath.Dir(next)); err == nil {
		_ = dir.Sync() // not every system can
		_ = dir.Close()
	}
	return nil
}

func (f loanFile) remove() error {
	if err := os.Remove(string(f)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return unfitDir(err)
	}
	return nil
}
