package agent

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	bolt "go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"github.com/cloudlicenses/cloudlicenses/internal/files/atomicfile"
)

// The kinds of a ledger's records. A record's key is "<kind>/<id>", and its value is JSON. The agent's key
// is one of them, so that whoever loses the records loses the allotments too.
const (
	recordKey        = "key"        // no id
	recordClock      = "clock"      // no id
	recordAllotment  = "allotment"  // by its lease's id; kept for good, so that it can't be loaded again
	recordLease      = "lease"      // by id
	recordEnding     = "ending"     // of a lease that is forgotten, by its id
	recordUsage      = "usage"      // by product
	recordSettlement = "settlement" // the last one of a product
)

var ledgerBucket = []byte("site")

// ledger is a site's state on the disk. Its lock keeps a second agent out.
type ledger struct {
	db      *bolt.DB
	changed map[string]any // to be written; nil: to be deleted
	// failed is the error of a write. The disk's state is unknown from then on, so nothing is answered.
	failed error
}

func openLedger(dir string) (*ledger, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	db, err := bolt.Open(filepath.Join(dir, "site.db"), 0o600, &bolt.Options{Timeout: time.Second})
	if errors.Is(err, bolterrors.ErrTimeout) {
		return nil, fmt.Errorf("another agent uses %s", dir)
	} else if err != nil {
		return nil, fmt.Errorf("%s: %w", dir, err)
	}
	if err := errors.Join(atomicfile.SyncDir(dir), atomicfile.SyncDir(filepath.Dir(filepath.Clean(dir)))); err != nil {
		return nil, errors.Join(err, db.Close())
	}
	return &ledger{db: db, changed: map[string]any{}}, nil
}

// load decodes each record into what place returns for it. A kind for which that is nil is an error.
func (l *ledger) load(place func(kind, id string) any) error {
	return l.db.View(func(tx *bolt.Tx) error {
		bucket := tx.Bucket(ledgerBucket)
		if bucket == nil {
			return nil
		}
		return bucket.ForEach(func(key, value []byte) error {
			kind, id, _ := strings.Cut(string(key), "/")
			into := place(kind, id)
			if into == nil {
				return fmt.Errorf("%s has a record %q of a later release", l.db.Path(), key)
			}
			if err := json.Unmarshal(value, into); err != nil {
				return fmt.Errorf("%s, record %q: %w", l.db.Path(), key, err)
			}
			return nil
		})
	})
}

// put notes a record for the next commit, which encodes it as it is then; nil deletes it.
func (l *ledger) put(kind, id string, value any) { l.changed[kind+"/"+id] = value }

// commit writes and syncs all that has changed, or nothing.
func (l *ledger) commit() error {
	if l.failed != nil || len(l.changed) == 0 {
		return l.failed
	}
	l.failed = l.db.Update(func(tx *bolt.Tx) error {
		bucket, err := tx.CreateBucketIfNotExists(ledgerBucket)
		for key, value := range l.changed {
			switch {
			case err != nil:
			case value == nil:
				err = bucket.Delete([]byte(key))
			default:
				err = bucket.Put([]byte(key), encode(value))
			}
		}
		return err
	})
	clear(l.changed)
	return l.failed
}

// clockSlack is how far the machine's clock may be behind the latest time that a site has seen.
const clockSlack = time.Hour

// clock is a site's time. It follows the machine's clock forward, but never back: then it runs on by
// itself.
type clock struct {
	wall  func() time.Time
	noted time.Time // without a monotonic reading
	at    time.Time // when that was, by the monotonic clock
}

// reach moves the clock forward to a time that is known to have come.
func (c *clock) reach(t time.Time) time.Time {
	if own := c.noted.Add(time.Since(c.at)); own.After(t) {
		return own
	}
	c.noted, c.at = t.Round(0), time.Now()
	return c.noted
}

func (c *clock) now() time.Time { return c.reach(c.wall()) }

// setBack reports whether the machine's clock is wrong for certain. How long the agent was stopped is
// then unknown, and so is whether an allotment has ended.
func (c *clock) setBack() bool { return c.now().Sub(c.wall().Round(0)) > clockSlack }
