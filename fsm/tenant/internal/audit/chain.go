package audit

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Log is a tenant's audit log, a chain of blocks. Each entry that creates audit records for a tenant adds
// one block to the tenant's chain:
//
//	 0..31       32..39        40..47        48..51      52..
//	+-----------+-------------+-------------+-----------+---------------------+
//	| hash of   | sequence of | clock (Unix | number of | records: Audit in   |
//	| the block | the first   | ms) of the  | records   | msgpack, Sequence   |
//	| before    | record      | entry       |           | left 0              |
//	+-----------+-------------+-------------+-----------+---------------------+
//
// A record's time is its block's clock, unless it has a time of its own (AtMillis) because it
// is logged after the fact.
//
// A block's hash is SHA-256 over the whole block; the first block's "hash of the block before"
// is zero. The tenant's record holds the head: the hash of the last block.
type Log struct {
	state State
	block []byte // for the entry being applied; nil: none yet
	count uint32 // records in block
}

// State is what the tenant's own record holds of its log.
type State struct {
	Sequence uint64   // of the last record
	Head     [32]byte // hash of the last block
	// Days is for how long records are kept, by the plan that the tenant chose since format 2; 0: for
	// good. The log begins at From, and can be cut at each mark once that is old enough.
	Days    int64
	From    Mark
	Marks   []Mark
	Intents []Intent // in order of time
}

// Open returns the log that has a state.
func Open(s State) Log { return Log{state: s} }

// State returns what is to be stored of the log.
func (l *Log) State() State { return l.state }

// Len returns the number of the last record.
func (l *Log) Len() uint64 { return l.state.Sequence }

const (
	auditHeader = 52
	auditCount  = 48
)

// Up to keptBlocks buffers of at most keptBlock bytes are kept for the blocks of later
// entries, of any tenant.
const (
	keptBlocks = 64
	keptBlock  = 256 << 10
)

// Writer appends records to the logs of one machine. It reuses its buffers, as every checkout has a record.
type Writer struct {
	blocks [][]byte // free
	key    []byte
}

// Append adds a record to the block of the entry being applied. It reports whether that is the block's
// first one: the caller then seals the block at the end of the entry.
func (w *Writer) Append(l *Log, store *fsm.Store, tenant uint32, now int64, record *license.Audit) (first bool) {
	s := &l.state
	if first = len(l.block) == 0; first {
		s.trim(store, tenant, now)
		if n := len(w.blocks); n > 0 {
			l.block, w.blocks = w.blocks[n-1], w.blocks[:n-1]
		}
		l.block = append(l.block, s.Head[:]...)
		l.block = binary.BigEndian.AppendUint64(l.block, s.Sequence+1)
		l.block = binary.BigEndian.AppendUint64(l.block, uint64(now))
		l.block = binary.BigEndian.AppendUint32(l.block, 0)
	}
	l.block = txn.Append(l.block, record, store.Format())
	s.Sequence++
	l.count++
	return first
}

// Seal completes the entry's block, stores it and links it into the chain.
func (w *Writer) Seal(l *Log, store *fsm.Store, tenant uint32, now int64) {
	binary.BigEndian.PutUint32(l.block[auditCount:], l.count)
	first := binary.BigEndian.Uint64(l.block[32:])
	l.state.Head = sha256.Sum256(l.block)
	w.key = layout.Key488(w.key, layout.PrefixAudit, tenant, uint64(now), first)
	store.Set(w.key, l.block)
	if cap(l.block) <= keptBlock && len(w.blocks) < keptBlocks {
		w.blocks = append(w.blocks, l.block[:0])
	}
	l.block, l.count = nil, 0
}

// auditPeriod is the time between two marks.
const auditPeriod = 30 * calendar.Day

// trim removes the records that are too old, by whole periods. A tenant that chooses a smaller plan
// begins with its first mark then, so nothing goes before that plan's days are over.
func (s *State) trim(store *fsm.Store, tenant uint32, now int64) {
	if n := len(s.Marks); s.Days == 0 || n > 0 && s.Marks[n-1].AtMillis/auditPeriod == now/auditPeriod {
		return
	}
	s.Marks = append(s.Marks, Mark{now, s.Sequence, s.Head})
	old := 0
	for s.Marks[old].AtMillis <= now-s.Days*calendar.Day {
		old++
	}
	if old > 0 {
		s.From, s.Marks = s.Marks[old-1], slices.Clone(s.Marks[old:])
		store.DeleteRange(layout.Key488(nil, layout.PrefixAudit, tenant, 0, 0), layout.Key488(nil, layout.PrefixAudit, tenant, uint64(s.From.AtMillis), s.From.Sequence+1))
	}
}

// Retain sets for how long records are kept, after a change of the plan.
func (l *Log) Retain(plan core.Plan, f fsm.Format) {
	if terms, known := plan.Terms(); known && f > fsm.FirstFormat {
		l.state.Days, l.state.Marks = terms.AuditDays, nil
	}
}

// Messages returns the encoded records of a stored block.
func Messages(block []byte) []byte {
	if len(block) < auditHeader {
		return block
	}
	return block[auditHeader:]
}

// auditBlock is a decoded block.
type auditBlock struct {
	before  [32]byte
	first   uint64
	at      int64
	count   uint32
	records []byte
}

var errAuditBlock = errors.New("not an audit block")

func parseAuditBlock(value []byte) (b auditBlock, err error) {
	if len(value) < auditHeader {
		return b, errAuditBlock
	}
	copy(b.before[:], value)
	b.first = binary.BigEndian.Uint64(value[32:])
	b.at = int64(binary.BigEndian.Uint64(value[40:]))
	b.count = binary.BigEndian.Uint32(value[auditCount:])
	b.records = value[auditHeader:]
	return b, nil
}

// each calls visit with every record of the block until it returns false.
func (b *auditBlock) each(visit func(a *license.Audit) bool) error {
	var a license.Audit
	rest := b.records
	var err error
	for i := range b.count {
		a = license.Audit{} // fields of later formats may be missing
		if rest, err = a.UnmarshalMsg(rest); err != nil {
			return fmt.Errorf("record %d: %w", b.first+uint64(i), err)
		}
		if a.Sequence = b.first + uint64(i); a.AtMillis == 0 {
			a.AtMillis = b.at
		}
		if !visit(&a) {
			return nil
		}
	}
	if len(rest) > 0 {
		return txn.ErrTrailing
	}
	return nil
}
