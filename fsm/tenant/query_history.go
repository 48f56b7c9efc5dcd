package tenant

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	answer(license.QueryUsage, (*question).usage)
	answer(license.QueryOverage, (*question).overage)
	answer(license.QueryAudit, (*question).audit)
	answer(license.QueryVerify, (*question).verify)
}

// usage answers QueryUsage: the licenses with usage or refusals in the month, in order of id.
func (q *question) usage(ask *license.ListUsage) (*license.UsagePage, error) {
	page := &license.UsagePage{}
	month, ok := parseMonth(ask.Month)
	if !ok {
		page.Code = core.InvalidField
		return page, nil
	}
	limit, after := pageSize(ask.Limit), ask.Cursor
	const few = 128 // per lock, as each may need a read from disk
	for more := true; more; {
		code, err := q.read(func(v view) error {
			order := v.tenant.licenseOrder[v.tenant.licensesAfter(after):]
			more = len(order) > few
			for _, l := range order[:min(len(order), few)] {
				u, err := v.usageOf(l, grainMonth, month)
				if err != nil {
					return err
				}
				if u.used() {
					if len(page.Items) == limit {
						page.Next, more = after, false
						return nil
					}
					page.Items = append(page.Items, u.public(l.ID))
				}
				after = string(l.ID)
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
		if code != core.OK {
			return &license.UsagePage{Code: code}, nil
		}
	}
	return page, nil
}

// usageOf reads a license's record for a period from memory or from disk.
func (v view) usageOf(l *pool, g grain, number uint32) (usageRecord, error) {
	u, inMemory := v.state.usageIn(l, g, number)
	if inMemory {
		return u, nil
	}
	value, err := v.store.Get(seriesKey(g, l, number))
	if err != nil || value == nil {
		return usageRecord{Period: number}, err
	}
	return u, decode(&u, value)
}

// overage answers QueryOverage.
func (q *question) overage(ask *license.ListOverage) (*license.OveragePage, error) {
	page := &license.OveragePage{}
	month, ok := parseMonth(ask.Month)
	after, fine := parseCursor(ask.Cursor)
	if !ok || !fine {
		page.Code = core.InvalidField
		return page, nil
	}
	var scan *fsm.Scan
	code, err := q.read(func(v view) (err error) {
		number := v.tenant.number
		scan, err = v.store.Scan(key448(nil, prefixOverage, number, month, after+1), key444(nil, prefixOverage, number, month+1, 0))
		return err
	})
	if err != nil || code != core.OK {
		return &license.OveragePage{Code: code}, err
	}
	limit := pageSize(ask.Limit)
	for scan.Next() {
		var o license.Overage
		if len(page.Items) == limit {
			page.Next = strconv.FormatUint(page.Items[limit-1].Sequence, 10)
			break
		}
		if err = decode(&o, scan.Value()); err != nil {
			break
		}
		if ask.LicenseID == "" || ask.LicenseID == o.LicenseID {
			page.Items = append(page.Items, o)
		}
	}
	if closeErr := scan.Close(); err == nil {
		err = closeErr
	}
	return page, err
}

// audit answers QueryAudit. The cursor is "<millis>-<sequence>" of the last record seen. Its
// time, like the time range of the query, refers to blocks, not to individual records.
func (q *question) audit(ask *license.ListAudit) (*license.AuditPage, error) {
	at, after, ok := parseAuditCursor(ask.Cursor)
	if !ok {
		return &license.AuditPage{Code: core.InvalidField}, nil
	}
	var scan *fsm.Scan
	code, err := q.read(func(v view) (err error) {
		scan, err = scanAudit(ask, v, at, after)
		return err
	})
	if err != nil || code != core.OK {
		return &license.AuditPage{Code: code}, err
	}
	page, err := auditPage(ask, scan, after, nil)
	if closeErr := scan.Close(); err == nil {
		err = closeErr
	}
	return page, err
}

// scanAudit opens a scan of the blocks that may contain records after the cursor.
func scanAudit(ask *license.ListAudit, v view, at int64, after uint64) (*fsm.Scan, error) {
	key := func(millis int64, sequence uint64) []byte {
		return key488(nil, prefixAudit, v.tenant.number, uint64(max(millis, 0)), sequence)
	}
	end := successor(key4(prefixAudit, v.tenant.number))
	if !ask.Newest {
		return v.store.Scan(key(max(at, ask.FromMillis), 0), end)
	}
	switch {
	case after > 0: // include that record's block, for the records before it
		end = key(at, after)
	case ask.ToMillis > 0 && ask.ToMillis < maxStamp:
		end = key(ask.ToMillis+1, 0)
	}
	return v.store.ScanBack(key(ask.FromMillis, 0), end)
}

// auditPage fills a page from a scan of blocks. Its items are appended to room, which is empty.
func auditPage(ask *license.ListAudit, scan *fsm.Scan, after uint64, room []license.Audit) (*license.AuditPage, error) {
	page := &license.AuditPage{Items: room}
	limit, search := pageSize(ask.Limit), fsm.ParseSearch(ask.Search)
	most := int(min(cmp.Or(ask.MostScanned, maxScanned), maxScanned))
	scanned, full := 0, false
	var last auditPosition // of the last record looked at
	var at int64           // the time of the block
	look := func(a *license.Audit) (more bool) {
		if after != 0 && (a.Sequence == after || a.Sequence > after == ask.Newest) {
			return true
		}
		if wantsRecord(ask, a) && findsRecord(search, a) {
			if full = len(page.Items) == limit; full {
				page.Next = last.cursor()
				return false
			}
			page.Items = append(page.Items, *a)
		}
		scanned++
		last = auditPosition{at, a.Sequence}
		return true
	}
	var records []license.Audit
	for !full && scan.Next() {
		block, err := parseAuditBlock(scan.Value())
		if err != nil {
			return page, err
		}
		if !ask.Newest && ask.ToMillis != 0 && block.at > ask.ToMillis {
			return page, nil
		}
		if scanned >= most {
			page.Next = last.cursor()
			return page, nil
		}
		if at = block.at; !ask.Newest {
			if err := block.each(look); err != nil {
				return page, err
			}
			continue
		}
		records = records[:0]
		if err := block.each(func(a *license.Audit) bool { records = append(records, *a); return true }); err != nil {
			return page, err
		}
		for i := range slices.Backward(records) {
			if !look(&records[i]) {
				break
			}
		}
	}
	return page, nil
}

// auditPosition is the place of a record in a log: its block's time, and its number.
type auditPosition struct {
	millis   int64
	sequence uint64
}

func (p auditPosition) cursor() string {
	if p.sequence == 0 {
		return ""
	}
	return license.AuditCursor(p.millis, p.sequence)
}

func wantsRecord(ask *license.ListAudit, a *license.Audit) bool {
	return (ask.User == "" || a.User == ask.User) && (ask.KeyID == "" || a.KeyID == ask.KeyID) &&
		(ask.Result == "" || a.Result == ask.Result) && (ask.Action == "" || isAction(a.Action, ask.Action)) &&
		(ask.ProductID == "" || a.ProductID == ask.ProductID) && (ask.LicenseID == "" || a.LicenseID == ask.LicenseID)
}

// isAction reports whether an action is the wanted one, or of its family. Some name what was chosen after a space.
func isAction(action, wanted string) bool {
	rest, begins := strings.CutPrefix(action, wanted)
	return begins && (rest == "" || rest[0] == '.' || rest[0] == ' ')
}

func findsRecord(search fsm.Search, a *license.Audit) bool {
	if len(search) == 0 {
		return true
	}
	lease := ""
	if a.LeaseID != 0 {
		lease = a.LeaseID.String()
	}
	return search.Finds(a.User, a.Actor, a.Hostname, a.Address, a.Fingerprint, string(a.ProductID), string(a.LicenseID), string(a.KeyID), lease)
}

func parseAuditCursor(text string) (millis int64, sequence uint64, ok bool) {
	if text == "" {
		return 0, 0, true
	}
	left, right, _ := strings.Cut(text, "-")
	millis, err := strconv.ParseInt(left, 10, 64)
	if err != nil {
		return 0, 0, false
	}
	sequence, err = strconv.ParseUint(right, 10, 64)
	return millis, sequence, err == nil
}

// verify answers QueryVerify: it recomputes the tenant's chain from its first block and
// compares the result with the head, both as of the same moment.
func (q *question) verify(ask *license.VerifyAudit) (*license.AuditProof, error) {
	var scan *fsm.Scan
	var want auditChain
	code, err := q.read(func(v view) (err error) {
		want.head, want.sequence, want.from = v.tenant.audit.head, v.tenant.audit.sequence, v.tenant.audit.from
		if ask.HeadOnly {
			return nil
		}
		prefix := key4(prefixAudit, v.tenant.number)
		scan, err = v.store.Scan(prefix, successor(prefix))
		return err
	})
	if err != nil || code != core.OK {
		return &license.AuditProof{Code: code}, err
	}
	switch {
	case ask.HeadOnly:
		return &license.AuditProof{Valid: true, Records: int64(want.sequence), Head: want.head}, nil
	case uint64(ask.Records) < want.from.Sequence && ask.Records > 0:
		return &license.AuditProof{Code: core.InvalidField, Detail: core.WhyRecordsGone.In("signed")}, scan.Close()
	}
	proof := recompute(scan, want, ask)
	return proof, scan.Close()
}

// recompute walks the blocks and reports where the chain is broken, if it is.
func recompute(scan *fsm.Scan, want auditChain, ask *license.VerifyAudit) *license.AuditProof {
	head, sequence := want.from.Head, want.from.Sequence
	asked := func() bool { return sequence == uint64(ask.Records) && head == ask.Head }
	known := ask.Records == 0 || asked() // whether the chain has the head that was read before
	broken := func(format string, args ...any) *license.AuditProof {
		return &license.AuditProof{Records: int64(sequence), Head: want.head, Detail: fmt.Sprintf(format, args...)}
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
		case string(key488(nil, prefixAudit, binary.BigEndian.Uint32(scan.Key()[1:]), uint64(b.at), b.first)) != string(scan.Key()):
			return broken("the block of record %d was moved", b.first)
		}
		if err := b.each(func(*license.Audit) bool { return true }); err != nil {
			return broken("the block of record %d: %v", b.first, err)
		}
		head = sha256.Sum256(scan.Value())
		sequence += uint64(b.count)
		known = known || asked()
	}
	if head != want.head || sequence != want.sequence {
		return broken("the log ends at record %d, the tenant's head is at %d", sequence, want.sequence)
	}
	if !known {
		return broken("the first %d records are not those that the given head is of", ask.Records)
	}
	return &license.AuditProof{Valid: true, Records: int64(sequence), Head: head}
}
