package license

import (
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// The commands that record in an account what happens elsewhere. Append only.
var (
	OpLogAction           = Command[ExternalAction, Ack]{Op: 110}
	OpSetMinClientVersion = Command[MinClientVersion, Ack]{Op: 111}
	OpAdjust              = Command[Adjust, AdjustResult]{Op: 112}
	OpReprice             = Command[Reprice, Ack]{Op: 119, Since: 3}
	OpLogIntent           = Command[ExternalAction, Ack]{Op: 114} // before the action
	OpDropIntent          = Command[DropIntent, Ack]{Op: 115}     // the action was refused
)

// ExternalAction records in an account's audit log what one of its users or API keys did in
// the directory, or what an operator did anywhere.
//
//msgp:vartuple ExternalAction
type ExternalAction struct {
	// ID matches the action to its OpLogIntent, which identified the actor; zero: no intent
	// was logged.
	ID        [16]byte
	By        By
	Action    string // license.generate, license.amend, vendor.block, …
	LicenseID core.LicenseID
	ProductID core.ProductID
	Subject   string // what else it affected: a CRM account, a vendor
	// Operator names who acted, if By is the platform; empty: the platform itself.
	Operator string `since:"2"`
	// Outcome is OK, or why the action failed, perhaps after a part of it.
	Outcome core.Code `since:"2"`
}

// DropIntent discards a logged intent.
//
//msgp:tuple DropIntent
type DropIntent struct {
	ID       [16]byte
	Reserved bool // the last field must not be an array: msgp accepts a truncated one
}

// MinClientVersion is what a vendor's catalog demands of a product's clients, and knows of them: the
// lowest version of the client library that may check it out, and the files of its releases. It is
// ignored if a newer one is known.
//
//msgp:vartuple MinClientVersion
type MinClientVersion struct {
	VendorID      core.VendorID
	ProductID     core.ProductID
	MinLibVersion string           // semver; empty: any
	AtMillis      int64            // when the catalog changed
	Releases      []ProductRelease `since:"2"`
}

// Adjust reverses uses of an overage record. Idempotent by ID.
//
//msgp:vartuple Adjust
type Adjust struct {
	ID        [16]byte
	VendorID  core.VendorID  // must be the license's vendor
	LicenseID core.LicenseID // must be the record's license
	Month     uint32         // month of the charge: year × 12 + month, January = 0
	Sequence  uint64         // of the record
	Uses      int64          // to reverse
	Reason    string         // for the tenant's audit log
	// CommittedMillis is the time of a charge whose seats have turned out to be committed, so that its period's peak no
	// longer counts them as paid for. 0: the uses are waived, and stay paid.
	CommittedMillis int64 `since:"6"`
}

// Reprice lowers the price of a license's overage records: for each dearer one, what is left of its uses is
// reversed and booked again at PriceMinor. Idempotent.
//
//msgp:tuple Reprice
type Reprice struct {
	VendorID   core.VendorID
	LicenseID  core.LicenseID
	PriceMinor int64
	Month      uint32   // of the charges, as in Adjust
	Sequences  []uint64 // at most core.MaxListLimit
}

// AdjustResult holds the adjusting record, or the reason for a refusal.
//
//msgp:tuple AdjustResult
type AdjustResult struct {
	Code     core.Code
	Detail   string
	Record   Overage
	Left     int64 // uses that can still be reversed
	Replayed bool
}

// Refusal implements fsm.Result.
func (r *AdjustResult) Refusal() (core.Code, string) { return r.Code, r.Detail }

// OpLogRead records in a tenant's audit log that an operator has read personal data. One record covers
// the same reads for core.OperatorReadSpan.
var OpLogRead = Command[OperatorRead, LoggedRead]{Op: 59, Since: 3}

// OperatorRead says who has read what, and when.
//
//msgp:tuple OperatorRead
type OperatorRead struct {
	Operator string
	What     string // such as "leases"
	AtMillis int64
}

// OperatorReads holds the latest recorded reads of a tenant, the oldest first.
//
//msgp:tuple OperatorReads
type OperatorReads struct {
	Reads []OperatorRead
}

// LoggedRead is the result of OpLogRead.
//
//msgp:tuple LoggedRead
type LoggedRead struct {
	Code        core.Code
	Detail      string
	UntilMillis int64 // the record covers the reads before this time
}

// Refusal implements fsm.Result.
func (r *LoggedRead) Refusal() (core.Code, string) { return r.Code, r.Detail }
