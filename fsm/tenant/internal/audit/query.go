package audit

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/auditlog"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	txn.Answer(&Part, license.QueryAudit, queryAudit)
}

// queryAudit answers QueryAudit. The cursor is "<millis>-<sequence>" of the last record seen. Its
// time, like the time range of the query, refers to blocks, not to individual records.
func queryAudit(read txn.Reader[View], ask *license.ListAudit) (*license.AuditPage, error) {
	at, after, ok := parseAuditCursor(ask.Cursor)
	if !ok {
		return &license.AuditPage{Code: core.InvalidField}, nil
	}
	var scan *Reader
	code, err := read(func(v View) (err error) {
		scan, err = v.Scan(ask, at, after)
		return err
	})
	if err != nil || code != core.OK {
		return &license.AuditPage{Code: code}, err
	}
	return ReadPage(ask, scan, after)
}

// Scan opens a reader of the runs that may contain records after the cursor. It may narrow ask.
func (v View) Scan(ask *license.ListAudit, at int64, after uint64) (*Reader, error) {
	from, to := position{millis: ask.FromMillis}, lastPosition
	switch {
	case !ask.Newest && at >= from.millis:
		from, ask.FromMillis = position{at, after}, at
	case !ask.Newest:
	case after > 0: // include that record's run, for the records before it
		to = position{at, after}
	case ask.ToMillis > 0 && ask.ToMillis < calendar.End:
		to = position{millis: ask.ToMillis + 1}
	}
	from, err := v.runAround(from)
	if err != nil {
		return nil, err
	}
	if from.millis > to.millis {
		from = to
	}
	return v.runs(from, to, ask.Newest)
}

// ReadPage fills a page from a reader, and closes it.
func ReadPage(ask *license.ListAudit, scan *Reader, after uint64) (*license.AuditPage, error) {
	page, err := auditPage(ask, scan, after)
	if closeErr := scan.Close(); err == nil {
		err = closeErr
	}
	return page, err
}

func auditPage(ask *license.ListAudit, scan *Reader, after uint64) (*license.AuditPage, error) {
	page := &license.AuditPage{}
	limit, search := txn.PageSize(ask.Limit), fsm.ParseSearch(ask.Search)
	most := int(min(cmp.Or(ask.MostScanned, txn.MaxScanned), txn.MaxScanned))
	scanned, full := 0, false
	var last position // of the last record looked at
	var at int64      // the time of the block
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
		last = position{at, a.Sequence}
		return true
	}
	var records []license.Audit
	var damaged error
	err := scan.blocks(ask.Newest, func(b *auditlog.Block) bool {
		early, late := b.Millis < ask.FromMillis, ask.ToMillis != 0 && b.Millis > ask.ToMillis
		switch {
		case early && ask.Newest, late && !ask.Newest:
			return false
		case early, late && after == 0, !ask.Newest && b.Last() <= after, ask.Newest && after != 0 && b.First >= after:
			return true
		case scanned >= most:
			page.Next = last.cursor()
			return false
		}
		if at = b.Millis; !ask.Newest {
			damaged = b.Each(look)
			return damaged == nil && !full
		}
		records = records[:0]
		damaged = b.Each(func(a *license.Audit) bool { records = append(records, *a); return true })
		for i := range slices.Backward(records) {
			if !look(&records[i]) {
				break
			}
		}
		return damaged == nil && !full
	})
	return page, cmp.Or(err, damaged)
}

func (p position) cursor() string {
	if p.sequence == 0 {
		return ""
	}
	return license.AuditCursor(p.millis, p.sequence)
}

func wantsRecord(ask *license.ListAudit, a *license.Audit) bool {
	if ask.About != nil {
		if subject, actor := ask.About.At(a.AtMillis).In(a); !subject && !actor {
			return false
		}
	}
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
