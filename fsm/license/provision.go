package license

import (
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// The commands that provision vendors' licenses to a tenant; numbers 60–69 are reserved for
// them. Append only.
var (
	OpProvision  = Command[Provision, Ack]{Op: 60}
	OpLinkVendor = Command[LinkVendor, Ack]{Op: 61}
	OpPutNotice  = Command[PutNotice, Ack]{Op: 62}
	OpDropNotice = Command[DropNotice, Ack]{Op: 63}
	OpTellQuote  = Command[TellQuote, Ack]{Op: 67, Since: 4}
)

// The queries about provisioning; numbers 60–69 are reserved for them.
var (
	QueryNotice = Query[FindNotice, NoticeResult]{Op: 60}
)

// Provision brings a license up to its Revision, a counter kept by the directory: the license
// is created, or its terms and status are replaced. A license already at that revision or a
// later one is left unchanged, so that the saga can repeat the step. A new license may be
// refused with already_exists if it conflicts with one that was made with the tenant
// (LicenseID); a later revision is never refused for that. A refused revision stays refused,
// with the same Ack: to try again, send a new revision.
//
// When a license is created, its contact is mailed, using either Notice or the notice stored
// here under NoticeKey. Since format 2 the contact must belong to the tenant.
//
//msgp:vartuple Provision
type Provision struct {
	License    License
	VendorName string
	NoticeKey  [16]byte
	Notice     Notice
	// TenantDomain is the one that the tenant has proved; empty: none.
	TenantDomain string `since:"2"`
	// Waits means that the tenant is told if the license does not fit the plan.
	Waits bool `since:"3"`
	// Quoted means that a change is mailed only if it comes with a Quote, which is a core.Quote as JSON.
	Quoted bool   `since:"4"`
	Quote  string `since:"4"`
}

// TellQuote mails a quote that comes with no revision to those who pay: that of an offer, an ending or a renewal.
//
//msgp:vartuple TellQuote
type TellQuote struct {
	LicenseID   core.LicenseID
	ProductName string
	VendorName  string
	Quote       string // a core.Quote as JSON
	Ended       bool   // the license is over
	Renews      bool   `since:"5"` // it is about to renew. With neither, it is an offer
}

// Notice is a mail to a license's contact. If Email is empty, there is no notice.
//
//msgp:tuple Notice
type Notice struct {
	Email   string
	Message string // may be empty
}

// LinkVendor tells a tenant about a vendor that may provision licenses to it, or asks to. Idempotent.
//
//msgp:vartuple LinkVendor
type LinkVendor struct {
	VendorID core.VendorID
	Name     string
	Domain   string `since:"2"` // that the vendor owns; empty: an operator made the vendor
	Asks     bool   `since:"2"` // the tenant has not accepted the vendor yet
}

// PutNotice stores a notice until it is sent, dropped or expired. It replaces a notice with
// the same key.
//
//msgp:tuple PutNotice
type PutNotice struct {
	Key           [16]byte
	VendorID      core.VendorID
	Notice        Notice
	ExpiresMillis int64
}

// DropNotice deletes a notice. Idempotent.
//
//msgp:tuple DropNotice
type DropNotice struct {
	Key []byte // 16 bytes
}

// FindNotice asks for a notice.
//
//msgp:tuple FindNotice
type FindNotice struct {
	Key []byte // 16 bytes
}

// NoticeResult holds a notice; the Code is not_found if there is none.
//
//msgp:tuple NoticeResult
type NoticeResult struct {
	Code   core.Code
	Notice Notice
}
