package audit

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	txn.Answer(&Part, license.QueryAudit, queryAudit)
	txn.Answer(&Part, license.QueryVerify, queryVerify)
}

// queryAudit answers QueryAudit. The cursor is "<millis>-<sequence>" of the last record seen. Its
// time, like the time range of the query, refers to blocks, not to individual records.
func queryAudit(read txn.Reader[View], ask *license.ListAudit) (*license.AuditPage, error) {
	at, after, ok := parseAuditCursor(ask.Cursor)
	if !ok {
		return &license.AuditPage{Code: core.InvalidField}, nil
	}
	var scan *fsm.Scan
	code, err := read(func(v View) (err error) {
		scan, err = v.Scan(ask, at, after)
		return err
	})
	if err != nil || code != core.OK {
		return &license.AuditPage{Code: code}, err
	}
	return ReadPage(ask, scan, after, nil)
}

// Scan opens a scan of the blocks that may contain records after the cursor.
func (v View) Scan(ask *license.ListAudit, at int64, after uint64) (*fsm.Scan, error) {
	key := func(millis int64, sequence uint64) []byte {
		return layout.Key488(nil, layout.PrefixAudit, v.Number, uint64(max(millis, 0)), sequence)
	}
	end := layout.Successor(layout.Key4(layout.PrefixAudit, v.Number))
	if !ask.Newest {
		return v.Store.Scan(key(max(at, ask.FromMillis), 0), end)
	}
	switch {
	case after > 0: // include that record's block, for the records before it
		end = key(at, after)
	case ask.ToMillis > 0 && ask.ToMillis < calendar.End:
		end = key(ask.ToMillis+1, 0)
	}
	return v.Store.ScanBack(key(ask.FromMillis, 0), end)
}

// ReadPage fills a page from a scan of blocks, and closes the scan. The items are appended to room, which is
// empty.
func ReadPage(ask *license.ListAudit, scan *fsm.Scan, after uint64, room []license.Audit) (*license.AuditPage, error) {
	page, err := auditPage(ask, scan, after, room)
	if closeErr := scan.Close(); err == nil {
		err = closeErr
	}
	return page, err
}

func auditPage(ask *license.ListAudit, scan *fsm.Scan, after uint64, room []license.Audit) (*license.AuditPage, error) {
	page := &license.AuditPage{Items: room}
	limit, search := txn.PageSize(ask.Limit), fsm.ParseSearch(ask.Search)
	most := int(min(cmp.Or(ask.MostScanned, txn.MaxScanned), txn.MaxScanned))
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
