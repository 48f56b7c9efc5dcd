package license

import (
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Command is a command of the tenant machine. Its type parameters are its payload and its
// result, so that the compiler checks handler and callers.
type Command[P, R any] struct {
	Op    fsm.Op
	Since fsm.Format // the first format that has it; 0: all
}

// Query is a read-only query to the tenant machine. Query numbers are separate from command
// numbers.
type Query[P, R any] struct {
	Op    fsm.Op
	Since fsm.Format // the first format that has it; 0: all
}

// The commands of the tenant machine. Append only: a number is never reused.
var (
	OpLead      = Command[Lead, Ack]{Op: 1}   // a leader's first command in its term
	OpExpire    = Command[Expire, Ack]{Op: 2} // end leases that are due
	OpTenant    = Command[PutTenant, Ack]{Op: 3}
	OpLicenses  = Command[PutLicenses, Ack]{Op: 4}
	OpKey       = Command[PutKey, KeyResult]{Op: 7}
	OpRevokeKey = Command[RevokeKey, KeyResult]{Op: 8}
	OpCheckout  = Command[Checkout, LeaseResult]{Op: 9}
	OpHeartbeat = Command[Heartbeat, LeaseResult]{Op: 10}
	OpReturn    = Command[Return, LeaseResult]{Op: 11}
	OpPreview   = Command[Checkout, LeaseResult]{Op: 175, Since: 3} // what a checkout would get
	OpRelease   = Command[Release, LeaseResult]{Op: 12}             // by an administrator
	OpRules     = Command[SetRules, Ack]{Op: 13}
	// 14 is retired; see OpOutboxTried. So are 5 and 6; see OpProvision.
)

// Caller identifies who is making a request, as seen by the node that received it. The machine
// decides access from it; only the machine knows the keys.
//
//msgp:vartuple Caller
type Caller struct {
	KeyHash     [32]byte // HMAC-SHA-256 of the presented key under the cluster's secret
	Hostname    string   // X-Hostname
	Address     string   // client address, no port
	Fingerprint string   // X-App-Fingerprint
	LibVersion  string   // X-Lib-Version
	CertName    string   // common name of the verified client certificate; empty with Certificate
	Binary      string   `since:"2"` // X-App-Binary: hash of the program's file
	// Certificate is nil if the client presented none.
	Certificate *Certificate `since:"2"`
}

// Checkout requests seats. The sender has already validated each field on its own.
//
//msgp:vartuple Checkout
type Checkout struct {
	Caller Caller
	// Intent identifies the request for deduplication: the first 16 bytes of SHA-256 over the
	// client's Idempotency-Key, or the server's own request id. The machine scopes it to the
	// API key.
	Intent [16]byte
	// IntentByClient distinguishes an Idempotency-Key (kept until 15 minutes after the lease
	// ends) from the server's request id (kept for RequestIDMemory).
	IntentByClient bool
	// BodyHash is a hash of the decoded body. It detects an Idempotency-Key reused with a
	// different body, which is refused.
	BodyHash     uint64
	VendorID     core.VendorID // empty: any
	ProductID    core.ProductID
	User         string
	Count        int64  // seats, ≥ 1
	AppVersion   string // empty: any
	TTLMillis    int64
	AllowOverage bool
	Metadata     []byte // the JSON object as sent, or empty
	// Request is the server's request id, and Try counts how many times it was sent before. An
	// earlier try may still be in flight at a deposed leader; once a later try has been
	// refused, earlier ones have no effect.
	Request [16]byte
	Try     uint8
	Options *CheckoutOptions `since:"2"` // nil: a plain checkout
}

// Heartbeat extends a lease to the entry's time plus its TTL.
//
//msgp:vartuple Heartbeat
type Heartbeat struct {
	Caller  Caller
	LeaseID core.LeaseID
	Idle    bool `since:"2"` // nobody uses its program
	// BorrowMillis extends a borrowed lease to the entry's time plus so much; its TTL doesn't.
	BorrowMillis int64  `since:"2"`
	Machine      string `since:"3"` // that it borrows for; may be empty
}

// Return ends a lease at its holder's request.
//
//msgp:vartuple Return
type Return struct {
	Caller  Caller
	LeaseID core.LeaseID
	Crashed bool `since:"2"` // its program ended without returning it
	// Settled says that the sender has verified a site's signed settlement for the lease, and that the caller's
	// fingerprint is that site's. A borrowed lease can then be returned with any key.
	Settled bool `since:"3"`
	// Machine is the caller's. A lease that is borrowed for it can be returned with any key, too. May be empty.
	Machine string `since:"3"`
}

// Release ends a lease at the request of the tenant's administrator, named by Actor.
//
//msgp:tuple Release
type Release struct {
	Actor   string
	LeaseID core.LeaseID
}

// Lead opens a leader's term. No live lease expires until at least a third of its TTL, one
// heartbeat interval, after this entry's time.
//
//msgp:vartuple Lead
type Lead struct {
	Node string
	// Restore is the cluster's latest one. It counts only in an entry's first command.
	Restore Restore `since:"3"`
}

// Expire ends up to Limit leases that are due at the entry's time.
//
//msgp:vartuple Expire
type Expire struct {
	Limit int64
	// ErasuresWait leaves out the step of an erasure that it otherwise takes.
	ErasuresWait bool `since:"4"`
}

// PutTenant creates a tenant in this group, or raises its epoch. Idempotent.
//
//msgp:tuple PutTenant
type PutTenant struct {
	Epoch uint32
	URL   string // for its mails, fixed at creation; the outbox may replace it
	// CheckoutsPerMinute is the initial limit across all of the tenant's keys; 0: no limit.
	CheckoutsPerMinute int64
	Plan               core.Plan // initial plan; empty: no limits
	// DataKey is the tenant's wrapped data key for encryption at rest (fsm.Sealer); empty: its
	// records are stored unencrypted.
	DataKey []byte
}

// License is a license as provisioned.
//
//msgp:vartuple License
type License struct {
	ID          core.LicenseID
	VendorID    core.VendorID
	ProductID   core.ProductID
	ProductName string
	Terms       `msg:",flatten"`
	Status      core.LicenseStatus
	// Revision is the directory's change counter; 0: made with its tenant, and never changed.
	Revision uint64
	Notified bool       // a mail to its contact is, or was, in the outbox
	Former   FormerFees `since:"2"`
	Seats    SeatTerms  `since:"2"`
	AddOn    bool       `since:"3"` // it may overlap the product's other licenses
	// EndedMillis is when the machine learned that the license is revoked, or had expired before its pool had
	// a grace. The machine sets it; 0: neither.
	EndedMillis int64 `since:"3"`
	// Follows is the machine's number for the license whose place this one has taken as its successor; 0: none.
	Follows uint32 `since:"3"`
	Raise   Raise  `since:"3"`
	// Inherited are the terms that an add-on has from the license beside it.
	Inherited AmendFields `since:"4"`
	// PaidMillis ends the day on which the tenant last refused seats of it; 0: never. It owes them for that day, so until then no
	// committed seat in use becomes overage.
	PaidMillis int64 `since:"4"`
}

// PutLicenses provisions licenses, all or none. Idempotent by license id: existing licenses
// are left unchanged. Apart from add-ons, only one license per vendor and product may be in force
// at a time; an overlap fails the whole command with already_exists.
//
//msgp:tuple PutLicenses
type PutLicenses struct {
	Licenses []License
}

// Rules are a tenant's own rules on overage and vendors.
//
//msgp:vartuple Rules
type Rules struct {
	DenyOverage bool
	// Caps apply per calendar month (UTC).
	Caps []Cap
	// AcceptDomains are the domains whose vendors need not be accepted one by one: example.com and
	// what is below it.
	AcceptDomains []string `since:"2"`
	// DefaultVendors say whose license a checkout gets where several vendors have the product.
	DefaultVendors []DefaultVendor `since:"2"`
	// Fingerprints is what happens to unknown application fingerprints; empty: learn.
	Fingerprints core.FingerprintMode `since:"2"`
	Alerts       AlertRules           `since:"2"`
	// DenyWaiting declines overage for checkouts that wait, and DenyKept while committed seats are not in use
	// but reserved, lingering or kept for a ticket.
	DenyWaiting bool `since:"3"`
	DenyKept    bool `since:"3"`
	// Privacy is changed by SetPrivacy alone.
	Privacy Privacy `since:"3"`
}

// DefaultVendor is the vendor of a product for checkouts that name none.
//
//msgp:tuple DefaultVendor
type DefaultVendor struct {
	ProductID core.ProductID
	VendorID  core.VendorID
}

// AcceptsDomain reports whether vendors that own a domain are accepted at once.
func (r *Rules) AcceptsDomain(domain string) bool {
	return domain != "" && slices.ContainsFunc(r.AcceptDomains, func(accepted string) bool {
		return domain == accepted || strings.HasSuffix(domain, "."+accepted)
	})
}

// VendorOf returns the default vendor of a product, if there is one.
func (r *Rules) VendorOf(product core.ProductID) core.VendorID {
	at := slices.IndexFunc(r.DefaultVendors, func(d DefaultVendor) bool { return d.ProductID == product })
	if at < 0 {
		return ""
	}
	return r.DefaultVendors[at].VendorID
}

// Cap limits the monthly overage of a license's pool or of a key. Exactly one of LicenseID and KeyID
// is set.
//
//msgp:tuple Cap
type Cap struct {
	LicenseID core.LicenseID
	KeyID     core.KeyID
	MaxUses   int64 // -1: no cap
	MaxMinor  int64 // in Currency; -1: no cap
	// Currency is the currency of MaxMinor. Charges in any other currency neither count
	// against the cap nor are limited by it. Empty: the cap applies to every currency, each on
	// its own.
	Currency core.Currency
}

// SetRules replaces the tenant's rules, except for the parts in Keep. Changes of different parts at the
// same time then all count.
//
//msgp:vartuple SetRules
type SetRules struct {
	By    By
	Rules Rules
	Keep  RuleParts `since:"2"`
}

// RuleParts is a set of the fields of Rules.
type RuleParts uint8

// The fields of Rules.
const (
	RuleDenyOverage RuleParts = 1 << iota
	RuleCaps
	RuleAcceptDomains
	RuleDefaultVendors
	RuleFingerprints
	RuleAlerts
	RuleDenyWaiting
	RuleDenyKept
)

// Over returns the rules that result where old are in force.
func (s *SetRules) Over(old *Rules) Rules {
	r := s.Rules
	r.Privacy = old.Privacy
	if s.Keep&RuleDenyOverage != 0 {
		r.DenyOverage = old.DenyOverage
	}
	if s.Keep&RuleCaps != 0 {
		r.Caps = old.Caps
	}
	if s.Keep&RuleAcceptDomains != 0 {
		r.AcceptDomains = old.AcceptDomains
	}
	if s.Keep&RuleDefaultVendors != 0 {
		r.DefaultVendors = old.DefaultVendors
	}
	if s.Keep&RuleFingerprints != 0 {
		r.Fingerprints = old.Fingerprints
	}
	if s.Keep&RuleAlerts != 0 {
		r.Alerts = old.Alerts
	}
	if s.Keep&RuleDenyWaiting != 0 {
		r.DenyWaiting = old.DenyWaiting
	}
	if s.Keep&RuleDenyKept != 0 {
		r.DenyKept = old.DenyKept
	}
	return r
}

// Every result is a tuple whose first element is its Code, so that callers can detect a
// refusal without knowing the command.

// Ack is the result of commands that return no data of their own.
//
//msgp:tuple Ack
type Ack struct {
	Code   core.Code
	Layer  core.Layer // the layer of the access chain that refused
	Detail string     // a core.Reason, as in all results; empty: the code says it all
	// LicenseID is the conflicting license, with already_exists.
	LicenseID core.LicenseID
	// Use is the current usage, without the refused licenses, with plan_limit_exceeded.
	Use PlanUse
	// Notified reports, for Provision, that the license's contact was mailed.
	Notified bool
}

// Refusal implements fsm.Result.
func (r *Ack) Refusal() (core.Code, string) { return r.Code, r.Detail }

// LeaseResult is the result of Checkout, Heartbeat, Return and Release. Which fields are set
// depends on the command and the Code.
//
//msgp:vartuple LeaseResult
type LeaseResult struct {
	Code     core.Code
	Layer    core.Layer
	Detail   string
	Replayed bool // a repeated checkout, answered with its original reply
	Lease    Lease
	Rate     Rate // of a checkout that was counted or rate-limited
	// Ticket is set in place of Lease if the checkout waits.
	Ticket *Ticket `since:"2"`
	// With has the other leases of a job that is granted or extended. If a job is refused for one of its
	// products, Lease.ProductID names that.
	With []Lease `since:"3"`
	// Shortage is set if a checkout is refused for lack of seats.
	Shortage *Shortage `since:"5"`
}

// Refusal implements fsm.Result.
func (r *LeaseResult) Refusal() (core.Code, string) { return r.Code, r.Detail }

// Shortage has the figures of a refusal for lack of seats. They count the licenses that may serve the checkout.
//
//msgp:vartuple Shortage
type Shortage struct {
	LicenseID        core.LicenseID // one of the pool's
	Units            bool           // the pool has weights, and the figures are units
	Declines         bool           // the checkout doesn't allow overage
	Asked            int64          // by all parts of a job that need this pool
	Total, Commit    int64
	Free, FreeCommit int64 // held by no lease, but perhaps kept for others
	Borrowed         int64
	Reserved         int64 // for others, and not borrowed
	Unfit            int64 // the seats of the pool's other licenses
}

// RatePolicy names a rate limit.
type RatePolicy uint8

// The rate limits on checkouts. Reads are limited per key only.
const (
	RateNone         RatePolicy = 0 // no limit
	RateKeyMinute    RatePolicy = 1 // checkouts per minute, by key
	RateTenantMinute RatePolicy = 2 // checkouts per minute, by tenant
	RateKeyHour      RatePolicy = 3 // requests per hour, by key
)

// Rate describes the limit that the caller is closest to, or the one that refused it.
//
//msgp:tuple Rate
type Rate struct {
	Policy      RatePolicy
	Limit       int64
	Remaining   int64
	AfterMillis int64 // until the oldest counted request leaves the window
}

// Lease is the public view of a lease. Times are Unix milliseconds.
//
//msgp:vartuple Lease
type Lease struct {
	ID            core.LeaseID
	LicenseID     core.LicenseID
	VendorID      core.VendorID
	ProductID     core.ProductID
	KeyID         core.KeyID
	User          string
	Hostname      string
	Fingerprint   string
	Count         int64 // as asked for, including overage
	OverageCount  int64 // seats taken from overage
	TTLMillis     int64
	IssuedMillis  int64
	ExpiresMillis int64 // in a checkout's result the initial expiry, even if replayed
	EndedMillis   int64
	End           core.EndReason
	Extra         *LeaseExtra `since:"2"` // nil: a plain lease
	Version       string      `since:"3"` // the application's; may be empty
}

// LeaseExtra is what a plain lease doesn't have.
//
//msgp:vartuple LeaseExtra
type LeaseExtra struct {
	Project     string
	SharedCount int64 // of Count: held by another lease
	Borrowed    bool
	IdleMillis  int64 // since when; 0: it is in use
	// Shortened says that the lease is borrowed for less time than was last asked for.
	Shortened bool `since:"3"`
	// Parts lists the lease's own seats by license, if they are of several.
	Parts []LeasePart `since:"3"`
	// EndsMillis is when the last license that could serve the lease ends, if that is within core.EndWarning or
	// has passed, and GraceMillis when heartbeats stop extending the lease; 0: no end is near.
	EndsMillis  int64 `since:"3"`
	GraceMillis int64 `since:"3"`
	// Machine is the one that the lease is borrowed for; empty: it is bound to its fingerprint.
	Machine string `since:"3"`
	// Pool is the product whose seats the lease has by a weight, and Units how many; its OverageCount, SharedCount
	// and Parts are in units then. Empty: it has seats of its own product.
	Pool  core.ProductID `since:"3"`
	Units int64          `since:"3"`
	// Attributes are those of its license, see SeatTerms.
	Attributes string `since:"3"`
	// Job is the first lease of the job that it is part of; 0: none.
	Job core.LeaseID `since:"3"`
	// Versions is the range that a borrowed lease was sold for; empty: any.
	Versions string `since:"4"`
	// Person is the address of the user whom the lease's name means, in a list for the portal; empty: nobody, or that is the name.
	Person string `since:"4"`
}

// LeasePart is the seats that a lease has of one license.
//
//msgp:tuple LeasePart
type LeasePart struct {
	LicenseID    core.LicenseID
	Count        int64
	OverageCount int64 // of Count
}

// Borrowed reports whether the lease is for use without a network.
func (l *Lease) Borrowed() bool { return l.Extra != nil && l.Extra.Borrowed }

// Type is LeaseOverage if at least one seat is overage.
func (l *Lease) Type() core.LeaseType {
	if l.OverageCount > 0 {
		return core.LeaseOverage
	}
	return core.LeaseCommit
}

// OpSkipIDs leaves a gap in the ids of leases, overage records and deliveries. Restores did that in format 2; see Restore.
var OpSkipIDs = Command[SkipIDs, Ack]{Op: 141, Since: 2}

// SkipIDs has no fields.
//
//msgp:tuple SkipIDs
type SkipIDs struct{}

// Name returns the policy's name in replies, or "" for RateNone.
func (p RatePolicy) Name() string {
	switch p {
	case RateKeyMinute:
		return "key-minute"
	case RateTenantMinute:
		return "tenant-minute"
	case RateKeyHour:
		return "key-hour"
	default:
		return ""
	}
}
