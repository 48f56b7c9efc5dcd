package fsm

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// DefaultWriteEvery is the default of Options.WriteEvery.
const DefaultWriteEvery = 40 * time.Second

// Options tune the storage of a machine. Zero values mean the defaults; the machine's results
// never depend on them.
type Options struct {
	// WriteEvery is how often changed records are written to Pebble, unless they are many.
	// Negative: only on request (WriteBehind, Flush, Snapshot, Close).
	WriteEvery time.Duration
	// FlushEvery is how often Pebble is made durable if something was written (default 2 s).
	// Negative: only on request.
	FlushEvery time.Duration
	// FlushBytes makes Pebble durable earlier, once this many bytes were written (default 32
	// MiB).
	FlushBytes int64
	// DirtyBytes is how many bytes, by estimate, may be waiting to be written before applying
	// entries has to wait as well (default 96 MiB).
	DirtyBytes int64
	// MemTableBytes is the size of Pebble's memtable (default 32 MiB; up to
	// four wait for their flush).
	MemTableBytes uint64
	// CacheBytes is the least size of Pebble's block cache (default 32 MiB). It may also use what
	// two memtables of full size would take and don't.
	CacheBytes int64
	// Fatal is called once, on its own goroutine, when the storage has failed: the node has to
	// stop. If nil, the failure is logged and returned by every later Apply; a failure that
	// Pebble can't survive ends the process.
	Fatal func(error)
	// Damaged, if set, is called in place of Fatal whenever a damaged file is met. It must not call the machine.
	Damaged func(error)
	// Shrunk, if set, is called when background work has removed files. Snapshots may still have them.
	Shrunk func()
	// Tight, if set, reports whether the disk has little to spare.
	Tight func() bool
	// Claim, if set, waits until the disk can spare so many bytes for background work, which calls done once they are written.
	Claim func(ctx context.Context, w Work, bytes uint64) (done func(), err error)
}

func (o Options) withDefaults() Options {
	if o.WriteEvery == 0 {
		o.WriteEvery = DefaultWriteEvery
	}
	if o.FlushEvery == 0 {
		o.FlushEvery = 2 * time.Second
	}
	if o.FlushBytes <= 0 {
		o.FlushBytes = 32 << 20
	}
	if o.DirtyBytes <= 0 {
		o.DirtyBytes = 96 << 20
	}
	if o.MemTableBytes == 0 {
		o.MemTableBytes = 32 << 20
	}
	if o.CacheBytes <= 0 {
		o.CacheBytes = 32 << 20
	}
	return o
}

// StoreConfig configures a store.
type StoreConfig struct {
	// Dir is the machine's own folder; created if missing.
	Dir string
	// FS is the file system; nil: the operating system's.
	FS vfs.FS
	// Kind names the machine and its layout on disk in FirstFormat, such as "license/8". The
	// number grows with the format. A folder of another kind is refused.
	Kind string
	// Group is the Raft group. A folder of another group is refused.
	Group   uint32
	Options Options
	// Lists holds the first bytes of the keys whose records are lists; see Store.Add.
	Lists []byte
	// History holds up to two of Lists, whose parts are written once; see history.go.
	History [2]byte
	// Sealing determines which records are encrypted on disk; nil: none.
	Sealing *Sealing
	Logger  *slog.Logger

	readOnly bool // see ReadRecords
}

var (
	// ErrDamaged means that a store can't have left the folder's content like this.
	ErrDamaged = errors.New("damaged")
	// ErrForeign means that the folder belongs to something else.
	ErrForeign = errors.New("foreign")
	// ErrClosed means that the store is closed or was replaced by a restored one.
	ErrClosed = errors.New("the machine's store is closed")
	// ErrSnapshotTaken means that another snapshot is held; there can only be one at a time.
	ErrSnapshotTaken = errors.New("another snapshot of this machine is still held")
)

// Damaged returns an error about a damaged folder. If the reason is
// that the system could not read it, for example because too many files are open, its content may
// be fine, and the error is no ErrDamaged.
func Damaged(dir string, why error) error {
	if info := pebble.ExtractDataCorruptionInfo(why); info != nil {
		return damagedFile(info.Path, info.Details)
	}
	if errors.As(why, new(syscall.Errno)) && !errors.Is(why, os.ErrNotExist) {
		return fmt.Errorf("open data folder %s: %w", dir, why)
	}
	return fmt.Errorf("data folder %s is %w: %w", dir, ErrDamaged, why)
}

func foreign(dir, why string) error {
	return fmt.Errorf("data folder %s is %w: %s; point this node to its own data folder", dir, ErrForeign, why)
}
