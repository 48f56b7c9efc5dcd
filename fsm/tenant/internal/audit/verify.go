package audit

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// queryVerify answers QueryVerify: it recomputes the tenant's chain from its first block and
// compares the result with the head, both as of the same moment.
func queryVerify(read txn.Reader[View], ask *license.VerifyAudit) (*license.AuditProof, error) {
	var scan *fsm.Scan
	var want State
	code, err := read(func(v View) (err error) {
		want = v.Log.state
		if ask.HeadOnly {
			return nil
		}
		prefix := layout.Key4(layout.PrefixAudit, v.Number)
		scan, err = v.Store.Scan(prefix, layout.Successor(prefix))
		return err
	})
	if err != nil || code != core.OK {
		return &license.AuditProof{Code: code}, err
	}
	switch {
	case ask.HeadOnly:
		return &license.AuditProof{Valid: true, Records: int64(want.Sequence), Head: want.Head}, nil
	case uint64(ask.Records) < want.From.Sequence && ask.Records > 0:
		return &license.AuditProof{Code: core.InvalidField, Detail: core.WhyRecordsGone.In("signed")}, scan.Close()
	}
	proof := recompute(scan, want, ask)
	return proof, scan.Close()
}

// recompute walks the blocks and reports where the chain is broken, if it is.
func recompute(scan *fsm.Scan, want State, ask *license.VerifyAudit) *license.AuditProof {
	head, sequence := want.From.Head, want.From.Sequence
	asked := func() bool { return sequence == uint64(ask.Records) && head == ask.Head }
	known := ask.Records == 0 || asked() // whether the chain has the head that was read before
	broken := func(format string, args ...any) *license.AuditProof {
		return &license.AuditProof{Records: int64(sequence), Head: want.Head, Detail: fmt.Sprintf(format, args...)}
	}
	for scan.Next() {
		b, err := parseAuditBlock(scan.Value())
		switch {
		case err != nil:
			return broken("after record %d: %v", sequence, err)
		case b.first != sequence+1:
			return broken("record %d follows record %d", b.first, sequence)
		case b.before != head:
			return broken("the block of record %d does not follow from the one before it", b.first)
		case string(layout.Key488(nil, layout.PrefixAudit, binary.BigEndian.Uint32(scan.Key()[1:]), uint64(b.at), b.first)) != string(scan.Key()):
			return broken("the block of record %d was moved", b.first)
		}
		if err := b.each(func(*license.Audit) bool { return true }); err != nil {
			return broken("the block of record %d: %v", b.first, err)
		}
		head = sha256.Sum256(scan.Value())
		sequence += uint64(b.count)
		known = known || asked()
	}
	if head != want.Head || sequence != want.Sequence {
		return broken("the log ends at record %d, the tenant's head is at %d", sequence, want.Sequence)
	}
	if !known {
		return broken("the first %d records are not those that the given head is of", ask.Records)
	}
	return &license.AuditProof{Valid: true, Records: int64(sequence), Head: head}
}
