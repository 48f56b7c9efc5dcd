package fsm

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"syscall"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
	"github.com/cockroachdb/pebble/v2/record"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// CheckFile reads a file of a database that is no longer written, and returns an ErrDamaged unless its checksums hold.
func CheckFile(path string) error { return checkFile(vfs.Default, path) }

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
	switch name := fs.PathBase(path); {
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
