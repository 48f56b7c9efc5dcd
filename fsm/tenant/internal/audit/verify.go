package audit

import (
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm/auditlog"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	txn.Answer(&Part, license.QueryVerify, queryVerify)
	txn.Answer(&Part, license.QueryAuditRuns, queryRuns)
}

// queryVerify answers QueryVerify: it recomputes the tenant's chain, from its first block or from where the page before has
// ended. The last page compares the result with the head as of the same moment.
func queryVerify(read txn.Reader[View], ask *license.VerifyAudit) (*license.AuditProof, error) {
	from, ok := parseVerifyCursor(ask.Cursor)
	if !ok {
		return &license.AuditProof{Code: core.InvalidField, Detail: core.WhyUnknown.In("cursor")}, nil
	}
	var runs *Reader
	var want State
	code, err := read(func(v View) (err error) {
		if want = v.Log.state; !ask.HeadOnly {
			runs, err = v.runs(position{from.AtMillis, from.Sequence + 1}, lastPosition, false)
		}
		return err
	})
	if err != nil || code != core.OK {
		return &license.AuditProof{Code: code}, err
	}
	switch signed := uint64(ask.Records); {
	case ask.HeadOnly:
		return &license.AuditProof{Valid: true, Records: int64(want.Sequence), Head: want.Head}, nil
	case from.Sequence > want.Sequence: // another replica has answered the page before
		return &license.AuditProof{Code: core.NotCaughtUp}, runs.Close()
	case from.Sequence < signed && signed < want.From.Sequence:
		return &license.AuditProof{Code: core.InvalidField, Detail: core.WhyRecordsGone.In("signed")}, runs.Close()
	case from.Sequence < want.From.Sequence:
		from = want.From
	}
	proof := recompute(runs, from, &want, ask)
	return proof, runs.Close()
}

// recompute walks the runs after a mark, and reports where the chain is broken, if it is.
func recompute(runs *Reader, from Mark, want *State, ask *license.VerifyAudit) *license.AuditProof {
	chain := auditlog.Chain{Records: from.Sequence, Hash: from.Head}
	signed := auditlog.Head{Records: uint64(ask.Records), Hash: ask.Head}
	known := signed.Records == 0 || signed.Records < from.Sequence || signed == chain.Head // whether the chain has the head that was read before
	broken := func(format string, args ...any) *license.AuditProof {
		return &license.AuditProof{Records: int64(chain.Records), Head: want.Head, Detail: fmt.Sprintf(format, args...)}
	}
	next, lost := "", false
	for value := range runs.all() {
		run, err := auditlog.ParseRun(value)
		if err != nil {
			return broken("after record %d: %v", chain.Records, err)
		}
		lost = lost || chain.Records < signed.Records && signed.Records <= run.Before.Records
		if err := chain.Follow(&run, func(*auditlog.Block) { known = known || signed == chain.Head }); err != nil {
			return broken("%v", err)
		}
		if positionOf(runs.key) != (position{run.Millis, run.Before.Records + 1}) {
			return broken("the block of record %d was moved", run.Before.Records+1)
		}
		if ask.Limit > 0 && chain.Records-from.Sequence >= uint64(ask.Limit) && chain.Records < want.Sequence {
			next = license.AuditCursor(run.Millis, chain.Records) + "." + hex.EncodeToString(chain.Hash[:])
			break
		}
	}
	if next == "" && chain.Head != (auditlog.Head{Records: want.Sequence, Hash: want.Head}) {
		return broken("the log ends at record %d, the tenant's head is at %d", chain.Records, want.Sequence)
	}
	if lost {
		proof := broken("the given head is of records that were lost in a restore: see the action %s", ActionRestore)
		proof.Lost = true
		return proof
	}
	if !known && (next == "" || signed.Records <= chain.Records) {
		return broken("the first %d records are not those that the given head is of", ask.Records)
	}
	return &license.AuditProof{Valid: true, Records: int64(chain.Records), Head: chain.Hash, Next: next}
}

// parseVerifyCursor returns the time of the last run of the page before, and the head after it.
func parseVerifyCursor(text string) (m Mark, ok bool) {
	place, head, _ := strings.Cut(text, ".")
	hash, err := hex.DecodeString(head)
	m.AtMillis, m.Sequence, ok = parseAuditCursor(place)
	copy(m.Head[:], hash)
	return m, text == "" || ok && err == nil && len(hash) == len(m.Head)
}

// exportBytes is the size after which a page of runs ends.
const exportBytes = 512 << 10

// queryRuns answers QueryAuditRuns.
func queryRuns(read txn.Reader[View], ask *license.ListAuditRuns) (*license.AuditRuns, error) {
	at, first, ok := parseAuditCursor(ask.Cursor)
	if !ok || at >= ask.ToMillis || ask.FromMillis > ask.ToMillis {
		return &license.AuditRuns{Code: core.InvalidField, Detail: core.WhyUnknown.In("cursor")}, nil
	}
	from := position{at, first}
	if at < ask.FromMillis {
		from = position{millis: ask.FromMillis}
	}
	var runs *Reader
	code, err := read(func(v View) (err error) {
		runs, err = v.runs(from, position{millis: ask.ToMillis}, false)
		return err
	})
	if err != nil || code != core.OK {
		return &license.AuditRuns{Code: code}, err
	}
	page, size := &license.AuditRuns{}, 0
	for value := range runs.all() {
		if size >= exportBytes {
			page.Next = positionOf(runs.key).cursor()
			break
		}
		page.Runs, size = append(page.Runs, slices.Clone(value)), size+len(value)
	}
	return page, runs.Close()
}
