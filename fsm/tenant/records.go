package tenant

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/delivery"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

//go:generate go run github.com/cloudlicenses/cloudlicenses/internal/codecgen records_gen.go -file=records.go -unexported
//msgp:shim core.Currency as:string using:string/core.Currency mode:cast
//msgp:shim core.EndReason as:uint8 using:uint8/core.EndReason mode:cast
//msgp:shim core.LicenseID as:string using:string/core.LicenseID mode:cast
//msgp:shim core.Plan as:string using:string/core.Plan mode:cast
//msgp:shim core.TenantID as:string using:string/core.TenantID mode:cast
//msgp:shim core.TenantStatus as:string using:string/core.TenantStatus mode:cast
//msgp:shim core.UserID as:string using:string/core.UserID mode:cast
//msgp:shim core.VendorID as:string using:string/core.VendorID mode:cast

// metaRecord is the state of the machine as a whole.
//
//msgp:vartuple metaRecord
type metaRecord struct {
	ClockMillis     int64
	LeadSinceMillis int64
	Tenants         uint32 // highest tenant number
	OutboxSequence  uint64 // last one assigned
	Outbox          delivery.Counts
	EndedFloor      int64 // Unix hours; ended leases of earlier hours are deleted

	Restore license.Restore `since:"3"`
}

// tenantRecord is a tenant without the records that belong to it.
//
//msgp:vartuple tenantRecord
type tenantRecord struct {
	Name            core.TenantID
	Epoch           uint32
	URL             string
	Rules           license.Rules
	Licenses        uint32 // highest number in use, also for Keys
	Keys            uint32
	LeaseSequence   uint64
	OverageSequence uint64
	CreditSequence  uint64
	AuditSequence   uint64
	AuditHead       [32]byte
	// CheckoutsPerMinute limits all keys together; 0: no limit.
	CheckoutsPerMinute int64
	Minute             keys.WindowRecord
	Plan               core.Plan
	Status             core.TenantStatus
	Revision           uint64 // of Plan and Status, assigned by the directory
	Country            string
	TaxID              string
	Removed            bool // a tombstone: only the name is left
	Notes              []audit.Intent
	AuditDays          int64              `since:"2"` // this and the next two: see audit.State
	AuditFrom          audit.Mark         `since:"2"`
	AuditMarks         []audit.Mark       `since:"2"`
	Logins             license.LoginRules `since:"2"`
	Place              uint8              `since:"2"` // a presence, see move.go
	Pages              uint64             `since:"2"` // received, of a tenant that moves here
	SeatSequence       uint64             `since:"2"` // the last number of a hold, meter, named user, group or product's rules
	AuditRuns          audit.Runs         `since:"3"`
	Regrouping         stored.Regrouping  `since:"3"`
	RestoredMillis     int64              `since:"3"` // this and the next: see restore.go
	Untold             bool               `since:"3"`
	Sizes              []license.SetSize  `since:"3"`
	RateSet            bool               `since:"3"` // CheckoutsPerMinute is an operator's
}

// linkRecord is a vendor that was announced to the tenant. Its key is its number, in order of
// creation.
//
//msgp:tuple linkRecord
type linkRecord struct {
	VendorID core.VendorID
	Name     string
	AtMillis int64
}

// rejectedRecord is the latest refused revision of a license. Its key is its number, in order
// of time.
//
//msgp:vartuple rejectedRecord
type rejectedRecord struct {
	LicenseID core.LicenseID
	Revision  uint64
	AtMillis  int64
	Ack       license.Ack
	Told      bool `since:"3"` // a mail about licenses that don't fit the plan stands for it, see mailUnfit
}

// gatheredRecord is the latest gathered mail of a kind to somebody, sent or still to be sent. Its
// key is the mail's number in the outbox.
//
//msgp:tuple gatheredRecord
type gatheredRecord struct {
	To        recipient
	DueMillis int64
}

// recipient is somebody who gets gathered mails of one kind.
//
//msgp:vartuple recipient
type recipient struct {
	Email   string
	UserID  core.UserID // empty: a license's contact
	Message string      // written by the vendor, for a contact
	Kind    string      `since:"4"` // empty: mails.KindProvisioned
}
