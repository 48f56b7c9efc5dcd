package license

import (
	"cmp"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// The messages about requests for another number of committed seats. A request is kept in the
// customer's group; the vendor grants it by amending the license.
var (
	OpRequestSeats    = Command[RequestSeats, SeatRequestResult]{Op: 195, Since: 2}
	OpWithdrawRequest = Command[WithdrawRequest, SeatRequestResult]{Op: 196, Since: 2}
	OpDeclineRequest  = Command[DeclineRequest, SeatRequestResult]{Op: 197, Since: 2}
	OpAnnounceRequest = Command[AnnounceRequest, Ack]{Op: 198, Since: 2} // in the vendor's account
	QuerySeatRequests = Query[ListSeatRequests, SeatRequests]{Op: 195, Since: 2}
)

// RequestStatus says what has become of a request.
type RequestStatus string

// The states of a request. Values are stored.
const (
	RequestOpen      RequestStatus = "open"
	RequestGranted   RequestStatus = "granted" // perhaps with another number than was asked for
	RequestDeclined  RequestStatus = "declined"
	RequestWithdrawn RequestStatus = "withdrawn"
	RequestClosed    RequestStatus = "closed" // the license has ended, or its seats were changed the other way
)

// SeatRequest is the latest request about a license. Times are Unix milliseconds.
//
//msgp:vartuple SeatRequest
type SeatRequest struct {
	ID          string
	LicenseID   core.LicenseID
	VendorID    core.VendorID
	ProductName string
	Status      RequestStatus
	BeforeQty   int64 // committed seats at the time
	CommitQty   int64 // committed seats wanted
	Note        string
	AskedBy     string // a user's address
	AskedMillis int64
	OfDay       int64 // how many requests the license has had on that day, with this one

	AnsweredMillis int64
	GrantedQty     int64  // committed seats after the amendment that answered it
	Answer         string // why the vendor declined

	Units bool `since:"4"` // the seats are units of a pool with weights
}

// RequestSeats asks a license's vendor for a number of committed seats. It replaces an open request,
// unless that asks for the same; the result then has the earlier ID.
//
//msgp:tuple RequestSeats
type RequestSeats struct {
	By        By
	ID        string
	LicenseID core.LicenseID
	CommitQty int64
	Note      string
}

// WithdrawRequest withdraws a license's open request. One that is not open stays as it is.
//
//msgp:tuple WithdrawRequest
type WithdrawRequest struct {
	By        By
	LicenseID core.LicenseID
	ID        string // empty: whichever it is
}

// DeclineRequest declines an open request for its vendor. Repeating it changes nothing.
//
//msgp:tuple DeclineRequest
type DeclineRequest struct {
	VendorID   core.VendorID
	VendorName string
	LicenseID  core.LicenseID
	ID         string
	Answer     string
}

// AnnounceRequest mails a request to the vendor's owners and administrators.
//
//msgp:tuple AnnounceRequest
type AnnounceRequest struct {
	Request SeatRequest
	Company string
}

// SeatRequestResult holds a request after a change, or the reason for a refusal.
//
//msgp:tuple SeatRequestResult
type SeatRequestResult struct {
	Code    core.Code
	Detail  string
	Request SeatRequest
}

// Refusal implements fsm.Result.
func (r *SeatRequestResult) Refusal() (core.Code, string) { return r.Code, r.Detail }

// ListSeatRequests asks for a tenant's requests. Empty filters match everything.
//
//msgp:tuple ListSeatRequests
type ListSeatRequests struct {
	VendorID  core.VendorID
	LicenseID core.LicenseID
}

// SeatRequests are at most MaxSeatRequestsListed requests, in the order of CompareRequests.
//
//msgp:tuple SeatRequests
type SeatRequests struct {
	Code  core.Code
	Items []SeatRequest
}

// CompareRequests puts open requests first, and otherwise the latest.
func CompareRequests(a, b *SeatRequest) int {
	if first := a.Status == RequestOpen; first != (b.Status == RequestOpen) {
		if first {
			return -1
		}
		return 1
	}
	return cmp.Or(cmp.Compare(b.AskedMillis, a.AskedMillis), cmp.Compare(a.LicenseID, b.LicenseID))
}
