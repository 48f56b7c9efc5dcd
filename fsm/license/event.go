package license

import (
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// OpTellVendor passes the directory's events on to a vendor's account. Append only.
var OpTellVendor = Command[TellVendor, Ack]{Op: 116}

// TellVendor delivers events to a vendor's account, in order of Sequence. Events up to the
// last Sequence delivered are ignored.
//
//msgp:tuple TellVendor
type TellVendor struct {
	Events []VendorEvent
}

// VendorEvent is an event about one of a vendor's licenses or customers. It contains ids but
// no personal data.
//
//msgp:tuple VendorEvent
type VendorEvent struct {
	Sequence   uint64 // assigned by the directory
	AtMillis   int64
	Kind       core.EventKind
	TenantID   core.TenantID
	CRMAccount string         // empty: not about a single customer
	LicenseID  core.LicenseID // empty: not about a license
	ProductID  core.ProductID
}
