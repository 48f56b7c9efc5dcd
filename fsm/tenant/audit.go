package tenant

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// The audit log is a chain of blocks. Each entry that creates audit records for a tenant adds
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
type auditChain struct {
	sequence uint64   // of the last record
	head     [32]byte // hash of the last block
	block    []byte   // for the entry being applied; nil: none yet
	count    uint32   // records in block
	// days is for how long records are kept, by the plan that the tenant chose since format 2; 0: for
	// good. The log begins at from, and can be cut at each mark once that is old enough.
	days  int64
	from  auditMark
	marks []auditMark
}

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

// Actions and results in audit records.
const (
	actionCheckout  = "checkout"
	actionHeartbeat = "heartbeat"
	actionReturn    = "return"
	actionExpire    = "expire"
	actionRelease   = "release"
	actionContinue  = "overage.continue" // a charge is taken back, see holder.go

	resultSuccess = "success"
)

// describeLease initializes m.entry from a lease.
func (m *Machine) describeLease(action, result string, l *lease) {
	m.entry = license.Audit{
		Action: action, Result: result, KeyID: l.key.ID, LicenseID: l.pool.ID, ProductID: l.pool.ProductID,
		LeaseID: core.LeaseID(l.id), User: l.user, Hostname: l.hostname, Fingerprint: l.fingerprint,
		Count: l.seats(), OverageCount: int64(l.overage),
	}
}

// describeCaller initializes m.entry for the refusal of a caller.
func (m *Machine) describeCaller(action string, code core.Code, k *key, c *license.Caller) {
	m.entry = license.Audit{
		Action: action, Result: string(code), KeyID: k.ID,
		Hostname: c.Hostname, Address: c.Address, Fingerprint: c.Fingerprint, LibVersion: c.LibVersion, Binary: c.Binary,
	}
}

// recordAudit appends m.entry to the tenant's block for this entry.
func (m *Machine) recordAudit(t *tenant) {
	a := &t.audit
	if len(a.block) == 0 {
		m.cutAudit(t)
		if n := len(m.blocks); n > 0 {
			a.block, m.blocks = m.blocks[n-1], m.blocks[:n-1]
		}
		a.block = append(a.block, a.head[:]...)
		a.block = binary.BigEndian.AppendUint64(a.block, a.sequence+1)
		a.block = binary.BigEndian.AppendUint64(a.block, uint64(m.state.clock))
		a.block = binary.BigEndian.AppendUint32(a.block, 0)
		m.audited = append(m.audited, t)
	}
	a.block = appendRecord(a.block, &m.entry, m.store.Format())
	a.sequence++
	a.count++
}

// sealAudit completes the entry's blocks and links each one into its tenant's chain.
func (m *Machine) sealAudit() {
	for i, t := range m.audited {
		a := &t.audit
		binary.BigEndian.PutUint32(a.block[auditCount:], a.count)
		first := binary.BigEndian.Uint64(a.block[32:])
		a.head = sha256.Sum256(a.block)
		m.keyBytes = key488(m.keyBytes, prefixAudit, t.number, uint64(m.state.clock), first)
		m.store.Set(m.keyBytes, a.block)
		if cap(a.block) <= keptBlock && len(m.blocks) < keptBlocks {
			m.blocks = append(m.blocks, a.block[:0])
		}
		a.block, a.count = nil, 0
		m.state.touchTenant(t)
		m.state.noteUnreviewed(t)
		m.audited[i] = nil
	}
	m.audited = m.audited[:0]
}

// auditPeriod is the time between two marks.
const auditPeriod = 30 * millisPerDay

// cutAudit removes the records that are too old, by whole periods. A tenant that chooses a smaller plan
// begins with its first mark then, so nothing goes before that plan's days are over.
func (m *Machine) cutAudit(t *tenant) {
	a, now := &t.audit, m.state.clock
	if n := len(a.marks); a.days == 0 || n > 0 && a.marks[n-1].AtMillis/auditPeriod == now/auditPeriod {
		return
	}
	a.marks = append(a.marks, auditMark{now, a.sequence, a.head})
	old := 0
	for a.marks[old].AtMillis <= now-a.days*millisPerDay {
		old++
	}
	if old > 0 {
		a.from, a.marks = a.marks[old-1], slices.Clone(a.marks[old:])
		m.store.DeleteRange(key488(nil, prefixAudit, t.number, 0, 0), key488(nil, prefixAudit, t.number, uint64(a.from.AtMillis), a.from.Sequence+1))
	}
}

// keepAudit sets for how long records are kept, after a change of the plan.
func (m *Machine) keepAudit(t *tenant) {
	if terms, known := t.plan.Terms(); known && m.store.Format() > fsm.FirstFormat {
		t.audit.days, t.audit.marks = terms.AuditDays, nil
	}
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
		return errTrailing
	}
	return nil
}
