package directory

import (
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// The commands and queries about events for vendors; numbers 76–79 are reserved for them.
// Append only, like those in command.go.
var (
	OpVendorTold = Command[VendorTold, Ack]{Op: 76}

	QueryVendorEvents = Query[ListVendorEvents, VendorEvents]{Op: 76}
)

// VendorEvent is an event that has not been delivered to its vendor's account yet. It is also
// a record on disk.
//
//msgp:tuple VendorEvent
type VendorEvent struct {
	Sequence   uint64 // one sequence for the whole cluster
	AtMillis   int64
	VendorID   core.VendorID
	Kind       core.EventKind
	TenantID   core.TenantID
	CRMAccount string         // empty: not about a single customer
	LicenseID  core.LicenseID // empty: not about a license
	ProductID  core.ProductID
}

// VendorTold reports that a vendor's account has received the events up to a sequence.
//
//msgp:tuple VendorTold
type VendorTold struct {
	VendorID core.VendorID
	UpTo     uint64
}

// ListVendorEvents queries waiting events: those of a vendor after a sequence, then those of
// the vendors that follow. It skips vendors that are not active, since nothing can be
// delivered to their accounts.
//
//msgp:tuple ListVendorEvents
type ListVendorEvents struct {
	VendorID core.VendorID
	After    uint64 // sequence
	Limit    int64
}

// VendorEvents is a page of events, ordered by vendor and sequence.
//
//msgp:tuple VendorEvents
type VendorEvents struct {
	Items []VendorEvent
}
