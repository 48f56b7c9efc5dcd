package license

import "github.com/cloudlicenses/cloudlicenses/internal/core"

// The weekly mail. A group's leader asks which accounts are due, finds out what there is to say, and
// proposes that. An account's week is done by the first such command, so a mail is queued once however
// leaders change.
var (
	OpMailWeek    = Command[MailWeek, Ack]{Op: 213, Since: 2}
	QueryDueWeeks = Query[ListDueWeeks, DueWeeks]{Op: 215, Since: 2} // no tenant
)

// ListDueWeeks asks for the accounts whose weekly mail is due.
//
//msgp:vartuple ListDueWeeks
type ListDueWeeks struct {
	NowMillis int64
	From      int64 // the Next of the page before
	Everybody bool  `since:"3"` // all active customers and vendors instead, whatever is due
}

// DueWeeks is a page of accounts whose weekly mail is due.
//
//msgp:tuple DueWeeks
type DueWeeks struct {
	Code  core.Code
	Items []DueWeek
	Next  int64 // 0 on the last page
}

// DueWeek is an account whose weekly mail is due.
//
//msgp:tuple DueWeek
type DueWeek struct {
	TenantID  core.TenantID
	Monday    int64 // in Unix days
	DueMillis int64 // when that day's morning was for the account
}

// MailWeek ends an account's week, unless that has been done. It mails Today to the owners and
// administrators who were there at DueMillis and have not turned it off.
//
//msgp:tuple MailWeek
type MailWeek struct {
	Monday    int64
	DueMillis int64
	Today     []byte // a core.Today as JSON; empty: there is nothing to say, and no mail
	// To is the address of the operators, whose account has no users. Today is then a notify.OperatorsWeek.
	To string
}
