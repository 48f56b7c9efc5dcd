package fsm

import (
	"io"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/batchrepr"
	"github.com/cockroachdb/pebble/v2/sstable/block"
)

// No field or method of an exported type leads to Pebble's DB, Batch, Iterator or Options. Otherwise Go compiles all
// generic code behind them again in each package that uses a Store, which for most is more than their own code.

func pebbleOf(s *Store) *pebble.DB { return s.db.(*pebble.DB) }

// writeBatch is a *pebble.Batch.
type writeBatch interface {
	io.Closer
	Set(key, value []byte, _ *pebble.WriteOptions) error
	SetDeferred(keyLen, valueLen int) *pebble.DeferredBatchOp
	MergeDeferred(keyLen, valueLen int) *pebble.DeferredBatchOp
	Delete(key []byte, _ *pebble.WriteOptions) error
	DeleteRange(lo, hi []byte, _ *pebble.WriteOptions) error
	Len() int
	Reader() batchrepr.Reader
	Commit(*pebble.WriteOptions) error
}

// iterator is a *pebble.Iterator.
type iterator interface {
	io.Closer
	SetBounds(lo, hi []byte)
	First() bool
	Last() bool
	Next() bool
	Prev() bool
	SeekGE(key []byte) bool
	SeekLT(key []byte) bool
	SeekPrefixGE(key []byte) bool
	Valid() bool
	Key() []byte
	ValueAndErr() ([]byte, error)
	LazyValue() pebble.LazyValue
	Error() error
}

func pebbleOptions(s *Store, create bool) *pebble.Options {
	o := &pebble.Options{
		FS:         pacedFS{s.fs, s},
		Logger:     pebbleLogger{s},
		DisableWAL: true, // the Raft log is the WAL
		// Not FormatNewest: a later one needs a later Format, or there is no way back.
		FormatMajorVersion: pebble.FormatValueSeparation,
		ErrorIfNotExists:   !create,
		ReadOnly:           s.cfg.readOnly,
		// Pebble takes its memtables out of the cache: the one in use, and one that it keeps for reuse.
		CacheSize:                   s.cfg.Options.CacheBytes + 2*int64(s.cfg.Options.MemTableBytes),
		MemTableSize:                s.cfg.Options.MemTableBytes,
		MemTableStopWritesThreshold: 4,
		L0CompactionThreshold:       mergeTables,
		L0StopWritesThreshold:       stopWrites,
		CompactionConcurrencyRange:  func() (int, int) { return 1, 1 },
		EventListener: &pebble.EventListener{
			BackgroundError: s.backgroundError,
			DataCorruption:  s.corrupted,
		},
	}
	if s.cfg.readOnly {
		o.MaxOpenFiles = 100 // those of a backup are in memory
	}
	o.Experimental.SpanPolicyFunc = apartFromHistory
	s.merges.listen(o.EventListener)
	o.Experimental.CompactionScheduler = newScheduler()
	// Much of what is flushed is soon overwritten or deleted, so L0 is compacted rarely and
	// not compressed.
	o.ApplyCompressionSettings(func() pebble.DBCompressionSettings {
		settings := pebble.DBCompressionFastest
		settings.Levels[0] = block.NoCompression
		return settings
	})
	for i := range o.Levels {
		o.Levels[i].FilterPolicy = filterPolicy
		o.TargetFileSizes[i] = tableBytes
		o.Levels[i].BlockSize = 16 << 10 // of the default 4 KiB, most parts of history would each fill one
	}
	return o
}
