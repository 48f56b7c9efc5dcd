package license

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// The queries about what needs somebody's attention.
var (
	// QueryConcerns covers its tenant or, if it names none, a vendor's licenses in the whole group.
	QueryConcerns = Query[ListConcerns, Concerns]{Op: 213, Since: 2}
	QueryLastDay  = Query[SumLastDay, Series]{Op: 214, Since: 2}
)

// The messages about what expires.
var (
	QueryExpiring  = Query[ListExpiring, Expiring]{Op: 238, Since: 3}
	OpMailExpiring = Command[MailExpiring, Ack]{Op: 238, Since: 3}
)

// ListConcerns asks for what needs attention.
//
//msgp:tuple ListConcerns
type ListConcerns struct {
	VendorID  core.VendorID // if the query names no tenant
	NowMillis int64         // the asking node's clock: the machine's own stands still without writes
}

// Concerns is what needs attention. A vendor gets only Licenses.
//
//msgp:vartuple Concerns
type Concerns struct {
	Code     core.Code
	Licenses []Concern
	Caps     []CapUse // that are nearly used
	Wanted   int64    // open alerts about a seat that somebody asks for
	Alerts   int64    // all open alerts, unless each is a request or has a Concern
	// What this month's overage has cost that Rules.DenyWaiting, or Rules.DenyKept, would have declined. Empty
	// if that rule is on.
	WaitingCosts []Cost `since:"3"`
	KeptCosts    []Cost `since:"3"`

	Sizes []SizeUse `since:"3"` // that are nearly at their limits

	Refused []RefusalRun `since:"3"`
}

// RefusalRun counts checkouts of a key that were refused alike, as far as the replica that answers has seen them.
//
//msgp:tuple RefusalRun
type RefusalRun struct {
	Code        core.Code
	Why         string // a core.Why; empty: the code says it all. For rate_limited, a core.Reason with the policy and its limit
	KeyID       core.KeyID
	AppName     string
	LicenseID   core.LicenseID // empty: none was found, or the key is at fault
	Product     string         // its name, or else what was asked for; empty: the key is at fault
	Count       int64
	FirstMillis int64
	LastMillis  int64
}

// Concern is what is the matter with a license. Days are those of UTC.
//
//msgp:vartuple Concern
type Concern struct {
	TenantID  core.TenantID
	LicenseID core.LicenseID
	VendorID  core.VendorID
	Product   string // its name, or else its id
	Total     int64  // of its pool, while it is in force and usable

	// These are for the tenant alone.
	Full        bool
	Waiting     int64
	TurnedAway  int64 // users who found no seat today
	Denied      int64 // checkouts refused today for overage, while the tenant's rules deny it
	SinceMillis int64 // start of the hour in which the first of those was refused
	RaiseMillis int64 // from when a raised price counts; 0: none is ahead

	// Of the last core.LostDemandDays:
	LostDays   int64 // those on which users found no seat
	LostPeople int64 // the most users on one of them
	Missing    int64 // by how much the peak and those users of a day exceed the license's seats

	EndMillis int64 // 0: the contract doesn't end soon, or another follows it
	Renews    bool

	// The request for seats, while it is open, and for the tenant also core.AnswerDays after its answer.
	Request       RequestStatus
	RequestMillis int64 // when it was made, or answered
	WantedQty     int64
	CommitQty     int64 // now

	Unusable string `since:"3"` // core.CauseSuspended, core.CauseCustomerSuspended, core.CauseRevoked or core.CauseExpired; empty: none
	Units    bool   `since:"3"` // it has weights

	GraceMillis int64 `since:"3"` // until when the leases of a revoked or expired license are extended; 0: it has none
	Shrinks     bool  `since:"3"` // at EndMillis a successor with fewer seats or products begins

	TakesOver      string `since:"5"` // the name of another pool, from which it takes a product over; empty: none
	TakeOverMillis int64  `since:"5"` // when
}

// CapUse is how much of a cap is used, in uses or, with a Currency, in its minor units.
//
//msgp:tuple CapUse
type CapUse struct {
	LicenseID core.LicenseID
	KeyID     core.KeyID
	Name      string // of the product or the application
	Used      int64
	Limit     int64
	Currency  core.Currency
}

// SumLastDay asks for the 24 hours up to the current one. Each point has the sums of the licenses'
// peaks and of their users who found no seat.
//
//msgp:tuple SumLastDay
type SumLastDay struct {
	NowMillis int64
}

// ListExpiring asks for an account's keys and allotments that expire soon, or lately have.
//
//msgp:tuple ListExpiring
type ListExpiring struct {
	NowMillis int64
}

// Expiring is what expires.
//
//msgp:tuple Expiring
type Expiring struct {
	Code         core.Code
	Items        []Expiry
	MailedMillis int64 // see MailExpiring
}

// Expiry is the things of one kind that expire on one day.
//
//msgp:tuple Expiry
type Expiry struct {
	What       string // such as core.ExpiryKey
	Name       string // of the first
	Count      int64
	AtMillis   int64 // of the first
	NewsMillis int64 // when one of them has last come near enough for a mail; 0: none has
}

// Add counts something that was made at a time and expires at another, if that is near.
func (e *Expiring) Add(what, name string, made, at, now int64) {
	const day = 24 * 60 * 60 * 1000
	if at == 0 || at-now > core.ExpiresDays*day || now-at > core.ExpiredDays*day {
		return
	}
	i := slices.IndexFunc(e.Items, func(x Expiry) bool {
		return x.AtMillis/day == at/day && x.AtMillis > now == (at > now) && x.What == what
	})
	if i < 0 {
		i, e.Items = len(e.Items), append(e.Items, Expiry{What: what, Name: name, AtMillis: at})
	}
	x := &e.Items[i]
	x.Count++
	for _, ahead := range [...]int64{core.ExpiresDays, 7, 1} {
		// Who has just made it knows when it expires.
		if mark := at - ahead*day; made+day/2 < mark && mark <= now {
			x.NewsMillis = max(x.NewsMillis, mark)
		}
	}
	if what == core.ExpiryCRL && at <= now { // a daily list lives too short for the marks above
		x.NewsMillis = max(x.NewsMillis, at)
	}
}

// MailExpiring tells the owners and administrators what expires, unless they were told after AfterMillis.
//
//msgp:tuple MailExpiring
type MailExpiring struct {
	AfterMillis int64  // the MailedMillis that the sender has read
	NowMillis   int64  // the next one
	Today       []byte // a core.Today as JSON
}
