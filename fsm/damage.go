package fsm

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2"
)

// A damaged table fails the query or the background work that reads it, and the store goes on. Only if an entry or a cut needs it does the
// store fail, since its state would differ from that of the other replicas.

const (
	// damagePause slows down the jobs of Pebble that try a damaged table again at once, and damageRetry the store's own.
	damagePause = 100 * time.Millisecond
	damageRetry = 10 * time.Minute
	// stopWrites is how many flushes Pebble lets pile up before it blocks writes.
	stopWrites = 1000
)

// IsDamage reports whether an error comes from a damaged file, or from a bad sector in a table.
func IsDamage(err error) bool {
	if file := (*os.PathError)(nil); errors.As(err, &file) && file.Op == "read" && strings.HasSuffix(file.Path, ".sst") && errors.Is(file, syscall.EIO) {
		return true
	}
	return errors.Is(err, ErrDamaged) || pebble.IsCorruptionError(err)
}

// backgroundError is told of a flush or a compaction that has failed.
func (s *Store) backgroundError(err error) {
	switch {
	case errors.Is(err, errNoSpace):
	case s.survives(err):
		s.mergeFailed.Store(true)
	default:
		_ = s.fail(fmt.Errorf("data folder %s: %w", s.cfg.Dir, err))
	}
}

// piledUp returns an error before Pebble would block writes for good, since it can't merge a damaged table.
func (s *Store) piledUp() error {
	if s.damaged.Load() && s.db.Metrics().Levels[0].Sublevels > stopWrites/2 {
		return fmt.Errorf("a table that has to be merged is %w", ErrDamaged)
	}
	return nil
}

// survives reports whether an error is damage that doesn't end the node, and passes it on if so.
func (s *Store) survives(err error) bool {
	if s.cfg.Options.Damaged == nil || !IsDamage(err) {
		return false
	}
	s.damaged.Store(true)
	s.cfg.Options.Damaged(err)
	return true
}

// corrupted replaces Pebble's default, which ends the process. The reader gets the error too.
func (s *Store) corrupted(info pebble.DataCorruptionInfo) {
	if !s.serving.Load() {
		return
	}
	if err := damagedFile(info.Path, info.Details); s.survives(err) {
		s.rest(damagePause)
	} else {
		_ = s.fail(err)
	}
}

// failRead returns the error of a read. The caller holds the owner's lock, at least for reading.
func (s *Store) failRead(err error) error {
	if err = fmt.Errorf("data folder %s: read: %w", s.cfg.Dir, err); !s.applying && s.survives(err) {
		return err
	}
	return s.fail(err)
}

// damagedFile keeps the first line of the reason, since Pebble adds more for its own developers.
func damagedFile(path string, why error) error {
	line, _, _ := strings.Cut(why.Error(), "\n")
	return fmt.Errorf("%s is %w: %s", path, ErrDamaged, line)
}
