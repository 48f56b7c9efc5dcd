package fsm

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
	"github.com/cockroachdb/pebble/v2/record"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// A damaged table fails the query or the background work that reads it, and the store goes on. Only if an entry or a cut needs it does the
// store fail, since its state would differ from that of the other replicas.

// damagePause slows down the jobs of Pebble that try a damaged table again at once.
const damagePause = 100 * time.Millisecond

// IsDamage reports whether an error comes from a damaged file.
func IsDamage(err error) bool { return errors.Is(err, ErrDamaged) || pebble.IsCorruptionError(err) }

// survives reports whether an error is damage that doesn't end the node, and passes it on if so.
func (s *Store) survives(err error) bool {
	if s.cfg.Options.Damaged == nil || !IsDamage(err) {
		return false
	}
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

// CheckFile reads a file of a database that is no longer written, and returns an ErrDamaged unless its checksums hold.
func CheckFile(path string) error { return checkFile(vfs.Default, path) }

// CheckContent is CheckFile for a file in memory.
func CheckContent(name string, content []byte) error {
	return check(name, name, vfs.NewMemFile(content))
}

// checkFiles checks a database that is not open.
func checkFiles(fs vfs.FS, dir string) error {
	names, err := fs.List(dir)
	for _, name := range names {
		if err == nil {
			err = checkFile(fs, fs.PathJoin(dir, name))
		}
	}
	return err
}

func checkFile(fs vfs.FS, path string) error {
	f, err := fs.Open(path, vfs.SequentialReadsOption)
	if err != nil {
		return err
	}
	return check(path, fs.PathBase(path), f)
}

// check closes the file.
func check(path, name string, f vfs.File) (err error) {
	switch {
	case strings.HasSuffix(name, ".sst"):
		err = checkTable(unclosed{f})
	case strings.HasPrefix(name, "MANIFEST-"):
		err = checkManifest(f)
	}
	switch {
	case errors.Is(err, syscall.EIO): // a bad sector
		err = fmt.Errorf("%s is %w: %w", path, ErrDamaged, err)
	case err != nil && !errors.As(err, new(syscall.Errno)):
		err = damagedFile(path, err)
	}
	return errors.Join(err, f.Close())
}

// unclosed is a file that its reader doesn't close.
type unclosed struct{ vfs.File }

// Close implements io.Closer.
func (unclosed) Close() error { return nil }

const filterPolicy = bloom.FilterPolicy(10)

func checkTable(f vfs.File) error {
	readable, err := sstable.NewSimpleReadable(f)
	if err != nil {
		return err
	}
	var options pebble.Options
	options.Levels[0].FilterPolicy = filterPolicy
	options.EnsureDefaults()
	table, err := sstable.NewReader(context.Background(), readable, options.MakeReaderOptions())
	if err != nil {
		return err
	}
	return errors.Join(table.ValidateBlockChecksums(), table.Close())
}

// checkManifest is stricter than Pebble, which takes a damaged record for the end of the list of tables.
func checkManifest(f io.Reader) error {
	for records := record.NewReader(f, 0); ; {
		r, err := records.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil {
			_, err = io.Copy(io.Discard, r)
		}
		if err != nil {
			return err
		}
	}
}

// CheckSnapshot checks the files in cfg.Dir, which a snapshot's Persist has filled, and has a machine load them. It leaves them as they are.
func CheckSnapshot(cfg StoreConfig, load func(*Store) error) error {
	cfg.fill()
	cfg.readOnly = true
	if err := checkFiles(cfg.FS, cfg.Dir); err != nil {
		return err
	}
	s, err := openAt(cfg, cfg.Dir, 0, false)
	if err != nil {
		return err
	}
	if err = load(s); err != nil {
		err = Damaged(cfg.Dir, err)
	}
	return errors.Join(err, s.closeDB(), cfg.FS.Remove(cfg.FS.PathJoin(cfg.Dir, "LOCK")))
}

// Tables returns the paths of the database's tables. The caller must not hold the owner's lock.
func (s *Store) Tables() (paths []string) {
	if s.enter() != nil {
		return nil
	}
	defer s.readers.Done()
	levels, _ := s.db.SSTables() // without options it reads no file
	for _, tables := range levels {
		for i := range tables {
			paths = append(paths, s.fs.PathJoin(s.path, tables[i].BackingSSTNum.String()+".sst"))
		}
	}
	return paths
}
