package license

import "github.com/cloudlicenses/cloudlicenses/internal/core"

// A tenant moves to another group page by page, see docs/adr/0035-moving-a-tenant.md. Each attempt has an
// epoch of its own: the one that the tenant has afterwards, whichever group it is in then. The commands
// can be repeated.
var (
	OpExpect  = Command[Expect, Ack]{Op: 160, Since: 2}
	OpReceive = Command[Page, Ack]{Op: 161, Since: 2}
	OpFence   = Command[Attempt, Ack]{Op: 162, Since: 2} // stops everything that the tenant does in the source
	OpSettle  = Command[Settle, Ack]{Op: 163, Since: 2}
	// OpResume lets another node go on with an attempt. The target keeps the history that it has, and refuses the pages of earlier senders.
	OpResume = Command[Attempt, Resumed]{Op: 164, Since: 3}

	QueryPage = Query[GetPage, PageResult]{Op: 160, Since: 2}
	// QueryStored measures a tenant's records on one replica's disk, a stretch at a time.
	QueryStored = Query[GetStored, Stored]{Op: 161, Since: 4}
)

// Attempt identifies an attempt to move a tenant.
//
//msgp:tuple Attempt
type Attempt struct {
	TenantID core.TenantID
	Epoch    uint32
}

// Expect makes room for a tenant in the target.
//
//msgp:tuple Expect
type Expect struct {
	Attempt Attempt
	DataKey []byte // as in PutTenant
}

// Page is a part of a tenant's records, or of their changes. In keys the tenant's number is 0.
//
//msgp:tuple Page
type Page struct {
	Attempt Attempt
	Number  uint64  // from 1
	Ranges  []Range // deleted before the records are stored
	Records []Record
	// Last completes the copy. It is refused with not_caught_up while the target's clock is before
	// ClockMillis, and as invalid if the target does not have as many live Leases with as many Seats.
	Last        bool
	ClockMillis int64
	Leases      int64
	Seats       int64
}

// Range is the keys in [From, To); an empty To is the end of the tenant's records of that kind.
//
//msgp:tuple Range
type Range struct {
	From, To []byte
}

// Record is a record of the machine; an empty Value deletes it.
//
//msgp:tuple Record
type Record struct {
	Key   []byte
	Value []byte
}

// GetPage asks the source for the next page, or for the latest one again. All pages of an attempt come from
// the replica that was asked for the first; others answer not_found.
//
//msgp:vartuple GetPage
type GetPage struct {
	Attempt Attempt
	Number  uint64
	From    [][]byte `since:"3"` // with the first page after OpResume: see Resumed
}

// PagesOfASender is how many numbers of pages each sender of an attempt has.
const PagesOfASender = 1 << 32

// Resumed answers OpResume.
//
//msgp:vartuple Resumed
type Resumed struct {
	Code    core.Code
	Arrived bool   // the target has everything
	Number  uint64 // of the next page
	// From has a key for each kind of history of which the target has all records before that key.
	From [][]byte
}

// Refusal implements fsm.Result.
func (r *Resumed) Refusal() (core.Code, string) { return r.Code, "" }

// PageResult answers QueryPage.
//
//msgp:tuple PageResult
type PageResult struct {
	Code core.Code
	Page Page
	// CaughtUp means that the pages so far have all that was applied when this round of changes began.
	CaughtUp bool
}

// Settle tells a group what the directory has decided: whether the tenant is there from the attempt's epoch
// on. If it is not, the group deletes what it has of it.
//
//msgp:tuple Settle
type Settle struct {
	Attempt Attempt
	Here    bool
}

// GetStored asks for the size of a stretch of a tenant's records.
//
//msgp:tuple GetStored
type GetStored struct {
	From []byte // the last answer's Next; empty at first
}

// Stored answers QueryStored.
//
//msgp:tuple Stored
type Stored struct {
	Code  core.Code
	Bytes uint64
	Next  []byte // empty after the last stretch
}
