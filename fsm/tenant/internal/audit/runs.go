package audit

import (
	"cmp"
	"encoding/binary"
	"errors"
	"iter"
	"math"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/auditlog"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
)

// position is the place of a record in a log: its block's time, and its number.
type position struct {
	millis   int64
	sequence uint64
}

var lastPosition = position{math.MaxInt64, math.MaxUint64}

func positionOf(key []byte) position {
	return position{int64(binary.BigEndian.Uint64(key[5:])), binary.BigEndian.Uint64(key[13:])}
}

// Reader reads the runs of a log as of one moment, without the machine's lock. It must be closed.
type Reader struct {
	scans  []*fsm.Scan
	key    []byte        // of the current run
	recent []recentBlock // in place of the scans
}

func (v View) key(prefix byte, at position) []byte {
	return runKey(nil, prefix, v.Number, at.millis, at.sequence)
}

// runs opens a reader of the runs that begin in [from, to).
func (v View) runs(from, to position, back bool) (*Reader, error) {
	r, open := &Reader{}, v.Store.Scan
	if back {
		open = v.Store.ScanBack
	}
	for _, prefix := range prefixes {
		scan, err := open(v.key(prefix, from), v.key(prefix, to))
		if err != nil {
			return nil, errors.Join(err, r.Close())
		}
		r.scans = append(r.scans, scan)
	}
	if back {
		slices.Reverse(r.scans)
	}
	return r, nil
}

// runAround returns where the run begins that may have a position and began before it.
func (v View) runAround(at position) (position, error) {
	if at.millis <= 0 {
		return at, nil
	}
	key, err := v.Store.LastKey(v.key(layout.PrefixAuditRun, position{}), v.key(layout.PrefixAuditRun, at))
	if key == nil { // a run of an earlier format has one time
		return position{millis: at.millis}, err
	}
	return positionOf(key), err
}

// Recent returns a reader of the records after one, oldest first, if they are all in memory; else nil.
func (l *Log) Recent(after uint64) *Reader {
	if len(l.recent) == 0 || l.recent[0].after > after {
		return nil
	}
	return &Reader{recent: l.recent}
}

// all returns the stored runs. Each is valid until the next.
func (r *Reader) all() iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for _, scan := range r.scans {
			for scan.Next() {
				if r.key = scan.Key(); !yield(scan.Value()) {
					return
				}
			}
		}
	}
}

// blocks calls visit with the blocks until it returns false.
func (r *Reader) blocks(back bool, visit func(*auditlog.Block) bool) error {
	var blocks []auditlog.Block
	each := func(run *auditlog.Run) (more bool, err error) {
		blocks = blocks[:0]
		for b, err := range run.Blocks() {
			if err != nil {
				return false, err
			}
			if back {
				blocks = append(blocks, b)
			} else if !visit(&b) {
				return false, nil
			}
		}
		for i := range slices.Backward(blocks) {
			if !visit(&blocks[i]) {
				return false, nil
			}
		}
		return true, nil
	}
	for _, b := range r.recent {
		run := auditlog.RunOf(b.after, b.bytes)
		if more, err := each(&run); !more {
			return err
		}
	}
	for value := range r.all() {
		run, err := auditlog.ParseRun(value)
		if err != nil {
			return err
		}
		if more, err := each(&run); !more {
			return err
		}
	}
	return nil
}

// Each calls visit with the records after one, oldest first, until it returns false. It leaves out the blocks before a
// time, and closes the reader. A record is valid during the call, and its texts afterwards too.
func (r *Reader) Each(after uint64, fromMillis int64, visit func(*license.Audit) bool) (err error) {
	defer func() { err = cmp.Or(err, r.Close()) }() // also after a panic, since the store waits for its readers
	var damaged error
	more := true
	later := func(a *license.Audit) bool {
		more = a.Sequence <= after || visit(a)
		return more
	}
	err = r.blocks(false, func(b *auditlog.Block) bool {
		if b.Millis >= fromMillis && b.Last() > after {
			damaged = b.Each(later)
		}
		return more && damaged == nil
	})
	return cmp.Or(err, damaged)
}

// Close ends the reader, and returns the first error that reading has met.
func (r *Reader) Close() (err error) {
	for _, scan := range r.scans {
		err = errors.Join(err, scan.Close())
	}
	return err
}
