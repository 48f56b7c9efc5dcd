package tenant

import (
	"strconv"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() { answer(license.QueryLogLengths, (*question).logLengths) }

// logLengths answers QueryLogLengths. The cursor is the number of the last tenant seen.
func (q *question) logLengths(ask *license.ListLogLengths) (*license.LogLengths, error) {
	after, ok := txn.ParseCursor(ask.Cursor)
	if !ok {
		return &license.LogLengths{Code: core.InvalidField}, nil
	}
	q.m.mu.RLock()
	defer q.m.mu.RUnlock()
	if q.m.closed {
		return nil, fsm.ErrClosed
	}
	s := q.m.state
	page := &license.LogLengths{ClockMillis: s.Now}
	for _, t := range s.byNumber[min(after, uint64(len(s.byNumber))):] {
		if s.tenants[t.name] != t || !t.isCustomer() {
			continue
		}
		if len(page.Items) == txn.PageSize(ask.Limit) {
			page.Next = strconv.FormatUint(uint64(t.Number-1), 10)
			break
		}
		page.Items = append(page.Items, license.LogLength{TenantID: t.name, Records: t.audit.Len(), Charges: t.OverageSequence, Erased: t.erasedThrough(), NamesFromMillis: t.namesFrom()})
	}
	return page, nil
}
