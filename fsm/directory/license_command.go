package directory

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// The commands about licenses, customers and links; numbers 30–49 are reserved for them.
// Append only, like those in command.go.
var (
	OpLicenseGenerate  = Command[GenerateLicense, LicenseResult]{Op: 30}  // starts the saga
	OpLicenseProvision = Command[ProvisionLicense, LicenseResult]{Op: 31} // the same, later
	OpLicenseSynced    = Command[LicenseSynced, LicenseResult]{Op: 32}    // the saga succeeded
	OpLicenseFailed    = Command[LicenseFailed, Ack]{Op: 33}              // the saga failed
	OpLicenseAmend     = Command[AmendLicense, LicenseResult]{Op: 34}     // up to format 3
	OpLicenseStatus    = Command[SetLicenseStatus, LicenseResult]{Op: 35}
	OpLicensesEnd      = Command[EndLicenses, Ack]{Op: 36} // by the leader, when contracts end
	OpCustomer         = Command[SetCustomer, CustomerResult]{Op: 37}
	OpVendorBlock      = Command[BlockVendor, LinkResult]{Op: 38}
	OpLinkTold         = Command[LinkTold, Ack]{Op: 39}
	OpLicensesEnter    = Command[EnterLicenses, Ack]{Op: 40, Since: 2} // from the tenant's group
	OpVendorAccept     = Command[AcceptVendor, LinkResult]{Op: 41, Since: 2}
)

// The queries about licenses, customers and links; numbers 30–49 are reserved for them.
var (
	QueryLicense       = Query[GetLicense, LicenseResult]{Op: 30}
	QueryLicenses      = Query[ListLicenses, LicensePage]{Op: 31}
	QueryCustomers     = Query[ListCustomers, CustomerPage]{Op: 32}
	QueryLinks         = Query[ListLinks, LinkPage]{Op: 33}
	QueryUnprovisioned = Query[List, Unprovisioned]{Op: 34}
)

// Price is a license's price from a certain time on: as generated, or as changed by an
// amendment.
//
//msgp:tuple Price
type Price struct {
	FromMillis      int64
	CommitFeeMinor  int64
	OverageFeeMinor int64
	CommitQty       int64 // seats covered by the fee
}

// NoticePlace says where the notice to a license's contact is stored. The directory holds no
// personal data, so this is all it knows about the notice.
type NoticePlace uint8

// The places of a notice. Values are stored: append only.
const (
	NoticeNowhere  NoticePlace = 0 // there is none
	NoticeAtTenant NoticePlace = 1 // in the tenant's group
	NoticeAtVendor NoticePlace = 2 // in the vendor's own account, until the tenant exists
)

// License is a license as the platform knows it: whose it is, what was agreed and its
// progress. The tenant's group holds a copy of what the license grants, as of revision Synced.
//
// Revision 0 means that the group does not know the license and is not to be told yet. After
// that, every change creates a revision, and the saga brings the group up to it.
//
//msgp:vartuple License
type License struct {
	ID            core.LicenseID
	VendorID      core.VendorID
	TenantID      core.TenantID
	OpportunityID string
	ProductID     core.ProductID
	ProductName   string
	CRMAccount    string // empty: see Account
	Company       string // the customer's name as given by the vendor
	RequestHash   [32]byte
	Terms         license.Contract
	Prices        []Price // oldest first; the first one applies from the contract's start
	// TermMonths or else TermDays is the contract's original length, for which it is renewed;
	// both 0: open-ended.
	TermMonths int64
	TermDays   int64
	Status     core.LicenseStatus
	Revision   uint64
	Synced     uint64
	// Fresh marks a license whose generation is not complete: if its group refuses it, the
	// license is deleted, unless it is only Unfit.
	Fresh             bool
	Notice            NoticePlace
	NoticeKey         [16]byte
	Notified          bool // the notice has been passed to the tenant's outbox
	CreatedMillis     int64
	ProvisionedMillis int64 // 0: not yet
	SuspendedMillis   int64 // start of the current suspension; 0: none
	RevokedMillis     int64 // 0: not revoked
	// Refused is the last revision that the group refused. The next one is larger, so that a
	// late answer about an old revision is not taken for one about a new one.
	Refused uint64
	// Before is the state before an amendment that the group has not accepted yet; nil: there
	// is none.
	Before *Amended
	// Ended lists the licenses whose renewal was turned off by this one's generation or
	// amendment, as long as the group may still refuse it. Only formats up to 5 add to it.
	Ended []core.LicenseID
	// Unfit means that the group refused to provision the license because it does not fit the
	// tenant's plan. It is retried when the plan or the tenant's status changes.
	Unfit   bool
	Deal    Deal    `since:"3"`
	Outlook Outlook `since:"6"`
}

// Paid is what a vendor's books say about the commit fees of a license.
//
//msgp:vartuple Paid
type Paid struct {
	InAdvance bool // they are billed when their cycle begins
	// BilledMillis is the first moment after the last calendar month whose fee is on an invoice; 0: none is.
	BilledMillis int64
}

// Amended is the state that an amendment replaced, and the revision that the amendment
// created. If the group refuses that revision, the state is restored.
//
//msgp:vartuple Amended
type Amended struct {
	Revision   uint64
	Terms      license.Contract
	Prices     []Price
	TermMonths int64
	TermDays   int64
	Agreed     Price `since:"3"`
	Deal       *Deal `since:"4"` // nil: only Agreed is restored
}

// EnterLicenses enters licenses that a tenant's group already has: those that were made with the
// tenant. Known ones are left unchanged, as are those of a tenant that has been removed since.
//
//msgp:tuple EnterLicenses
type EnterLicenses struct {
	TenantID core.TenantID
	Company  string
	Licenses []license.License
	// RemovedMillis is when the tenant was removed, which ended its licenses; 0: it is there.
	RemovedMillis int64
	// All says that no group has any other license that the directory doesn't know.
	All bool
}

// GenerateLicense creates a license. It is idempotent by vendor, opportunity and product.
// Refusals: opportunity_conflict, already_exists (Other: the conflicting license; none if the CRM
// account belongs to another tenant),
// invalid_entitlement, invalid_field, license_not_active (the tenant is suspended or has
// blocked the vendor), not_found (no such vendor).
//
//msgp:vartuple GenerateLicense
type GenerateLicense struct {
	VendorID      core.VendorID
	OpportunityID string
	ProductID     core.ProductID
	ProductName   string
	CRMAccount    string
	Company       string
	TenantID      core.TenantID // empty: the tenant that the CRM account belongs to
	RequestHash   [32]byte      // over the decoded request
	Terms         license.Contract
	AutoProvision bool
	NoticeKey     [16]byte
	Notice        NoticePlace // where the contact's notice has been stored
	// Without says which seat terms Terms lack on purpose. A successor or an add-on inherits the others.
	Without license.AmendFields `since:"3"`
	// Decision comes with Terms that have what they inherit; nil: the rules of format 3 apply.
	Decision *Decision `since:"4"`
}

// ProvisionLicense provisions a license that was only generated. Repeating it changes nothing.
// Refusals are like those of GenerateLicense.
//
//msgp:tuple ProvisionLicense
type ProvisionLicense struct {
	VendorID   core.VendorID
	ID         core.LicenseID
	CRMAccount string
	NoticeKey  [16]byte
	Notice     NoticePlace // NoticeNowhere: the notice given at generation stands
}

// LicenseSynced reports that the license's group knows a revision, and whether it has mailed
// the notice: a notice that waited for too long no longer exists. Revision 0 says that it has mailed an offer.
//
//msgp:tuple LicenseSynced
type LicenseSynced struct {
	ID       core.LicenseID
	Revision uint64
	Notified bool
}

// LicenseFailed reports that the license's group refused a revision. If it is the first one, a
// fresh license is deleted, and another one is only generated again. If it is an amendment, it
// is undone by a new revision.
//
//msgp:tuple LicenseFailed
type LicenseFailed struct {
	ID       core.LicenseID
	Revision uint64
	Code     core.Code // of the refusal
}

// AmendLicense asks for other terms. The currency can't be changed.
//
//msgp:vartuple AmendLicense
type AmendLicense struct {
	VendorID core.VendorID
	ID       core.LicenseID
	Fields   license.AmendFields
	Terms    license.Contract
	// Revision is the one that the terms were worked out from, which must still be the license's; 0: any.
	Revision uint64 `since:"2"`
	// FromMillis is a past day from which the commit fee and the committed seats are corrected, or from which
	// the tenant accepts the fee; 0: none.
	FromMillis int64 `since:"3"`
	Paid       Paid  `since:"3"`
	// Asked means that the tenant has asked for AskedQty committed seats, or accepts them with AmendFormer.
	Asked    bool  `since:"3"`
	AskedQty int64 `since:"3"`
	// EffectiveMillis is the day that the vendor has named; 0: none.
	EffectiveMillis int64 `since:"5"`
}

// SetLicenseStatus suspends, resumes (provisioned) or revokes a license.
//
//msgp:vartuple SetLicenseStatus
type SetLicenseStatus struct {
	VendorID core.VendorID
	ID       core.LicenseID
	Status   core.LicenseStatus
	Paid     Paid `since:"3"`
	Annul    bool `since:"3"` // revokes it from its start, also if it is over
	// WaiveMillis is a midnight from which a license that is revoked already costs nothing; 0: none.
	WaiveMillis int64 `since:"3"`
}

// EndLicenses renews or expires at most Limit licenses whose contracts have ended by the
// entry's time.
//
//msgp:tuple EndLicenses
type EndLicenses struct {
	Limit int64
}

// Switch is a setting that can be left unset, so that a more general one applies.
type Switch uint8

// The values of a switch. They are stored: append only.
const (
	SwitchUnset Switch = 0
	SwitchOn    Switch = 1
	SwitchOff   Switch = 2
)

// Customer is a vendor's customer, identified by its account in the vendor's CRM.
//
//msgp:vartuple Customer
type Customer struct {
	VendorID      core.VendorID
	CRMAccount    string
	TenantID      core.TenantID
	Company       string // the name given by the vendor
	LinkedMillis  int64  // 0: the tenant does not exist yet
	AutoProvision Switch // unset: the vendor's own setting applies
	// InvitedAs is the tenant ID that the vendor gave before another tenant accepted its invitation. Its CRM may go on sending it.
	InvitedAs core.TenantID `since:"4"`
}

// SetCustomer sets a customer's auto-provisioning.
//
//msgp:tuple SetCustomer
type SetCustomer struct {
	VendorID      core.VendorID
	CRMAccount    string
	AutoProvision Switch
}

// Link is the relationship between a tenant and a vendor.
//
//msgp:vartuple Link
type Link struct {
	TenantID      core.TenantID
	VendorID      core.VendorID
	LinkedMillis  int64 // 0: the tenant has not accepted the vendor yet
	BlockedMillis int64 // 0: not blocked
	// NotifiedMillis is when an event about being blocked was last queued for the vendor; 0:
	// never.
	NotifiedMillis int64
	Told           bool // the tenant's group knows the link
	// AskedMillis is when a vendor that signed up by itself first had a license for the tenant,
	// which has not accepted the vendor yet; 0: it has, or need not.
	AskedMillis int64 `since:"2"`
	// AcceptedMillis is when the vendor stopped asking; 0: it still does, or never did.
	AcceptedMillis int64 `since:"3"`
}

// BlockVendor blocks or unblocks a vendor that the tenant is linked with. A blocked vendor
// can't generate, provision, amend or resume licenses. Idempotent.
//
//msgp:vartuple BlockVendor
type BlockVendor struct {
	TenantID core.TenantID
	VendorID core.VendorID
	Blocked  bool
	// EndLicenses also revokes the vendor's licenses for the tenant, see License.Leave. It ends many in parts, and is
	// overloaded until none is left.
	EndLicenses bool `since:"2"`
}

// AcceptVendor lets a vendor provide licenses to a tenant: those that wait are provisioned. It also
// unblocks the vendor. Idempotent.
//
//msgp:tuple AcceptVendor
type AcceptVendor struct {
	TenantID core.TenantID
	VendorID core.VendorID
	ByRule   bool // leaves a blocked vendor blocked
}

// LinkTold reports that the tenant's group knows a link.
//
//msgp:tuple LinkTold
type LinkTold struct {
	TenantID core.TenantID
	VendorID core.VendorID
}

// LicenseResult is a license, or the reason for a refusal.
//
//msgp:vartuple LicenseResult
type LicenseResult struct {
	Code     core.Code
	Detail   string
	License  License
	Other    core.LicenseID // for already_exists: the conflicting license
	Replayed bool           // it already existed
	// Further data for the saga.
	VendorName string
	Untold     bool // the tenant's group must be told about the vendor
	Asked      bool `since:"2"` // the license waits for the tenant to accept the vendor
	// The domains that vendor and tenant have proved; empty: an operator made the account.
	VendorDomain string `since:"2"`
	TenantDomain string `since:"2"`
	// Revised lists other licenses that the command has made renew or lapse, which their group is yet to learn.
	Revised []core.LicenseID `since:"6"`
}

// Vendor returns how tenants know the vendor: a name that anybody can choose comes with the domain.
func (r *LicenseResult) Vendor() string {
	if r.VendorDomain == "" || r.VendorName == r.VendorDomain {
		return r.VendorName
	}
	return r.VendorName + " (" + r.VendorDomain + ")"
}

// Refusal implements fsm.Result.
func (r *LicenseResult) Refusal() (core.Code, string) { return r.Code, r.Detail }

// GetLicense queries a license of a vendor (empty: of any vendor).
//
//msgp:tuple GetLicense
type GetLicense struct {
	VendorID core.VendorID
	ID       core.LicenseID
}

// ListLicenses queries a vendor's licenses or, if only TenantID is set, a tenant's, after
// Cursor, ordered by id. Empty filters match everything.
//
//msgp:vartuple ListLicenses
type ListLicenses struct {
	VendorID   core.VendorID
	TenantID   core.TenantID
	Status     core.LicenseStatus
	ProductID  core.ProductID
	CRMAccount string
	Cursor     string
	Limit      int64
	Search     string `since:"2"` // words in the ids of license and opportunity, the customer or the product
	// OpenMillis keeps to offers, and to licenses with a change or an item that is of this time or later.
	OpenMillis int64 `since:"4"`
	// RefusedMillis keeps to licenses of which the tenant has refused something since this time.
	RefusedMillis int64 `since:"4"`
}

// LicensePage is a page of licenses; Next is empty on the last page.
//
//msgp:tuple LicensePage
type LicensePage struct {
	Code  core.Code
	Items []License
	Next  string
}

// ListCustomers queries a vendor's linked customers after Cursor, ordered by CRM account.
// Empty filters match everything; Name matches parts of names, ignoring case.
//
//msgp:tuple ListCustomers
type ListCustomers struct {
	VendorID   core.VendorID
	CRMAccount string
	TenantID   core.TenantID
	Name       string
	Cursor     string
	Limit      int64
}

// FoundCustomer is a customer with its tenant.
//
//msgp:tuple FoundCustomer
type FoundCustomer struct {
	Customer Customer
	Tenant   Tenant
	Blocked  bool // the tenant has blocked the vendor
}

// CustomerPage is a page of customers; Next is empty on the last page.
//
//msgp:tuple CustomerPage
type CustomerPage struct {
	Code  core.Code
	Items []FoundCustomer
	Next  string
}

// CustomerResult is a customer, or the reason for a refusal.
//
//msgp:tuple CustomerResult
type CustomerResult struct {
	Code     core.Code
	Detail   string
	Customer FoundCustomer
}

// Refusal implements fsm.Result.
func (r *CustomerResult) Refusal() (core.Code, string) { return r.Code, r.Detail }

// ListLinks queries a tenant's vendors after Cursor, ordered by id.
//
//msgp:tuple ListLinks
type ListLinks struct {
	TenantID core.TenantID
	Cursor   string
	Limit    int64
	VendorID core.VendorID // if set, only this one
}

// LinkedVendor is a link with the vendor's name.
//
//msgp:vartuple LinkedVendor
type LinkedVendor struct {
	Link     Link
	Name     string
	Licenses int64 // the tenant's licenses from this vendor
	// Domain is what the vendor proved to own when it signed up; empty: an operator made the vendor.
	Domain string `since:"2"`
}

// LinkPage is a page of links; Next is empty on the last page.
//
//msgp:tuple LinkPage
type LinkPage struct {
	Code  core.Code
	Items []LinkedVendor
	Next  string
}

// LinkResult is a link, or the reason for a refusal.
//
//msgp:tuple LinkResult
type LinkResult struct {
	Code   core.Code
	Detail string
	Link   LinkedVendor
}

// Refusal implements fsm.Result.
func (r *LinkResult) Refusal() (core.Code, string) { return r.Code, r.Detail }

// Unprovisioned is a page of work left for sagas: licenses whose groups lag behind, ordered by
// id, and, on the first page, links that tenants' groups don't know yet.
//
//msgp:tuple Unprovisioned
type Unprovisioned struct {
	Code     core.Code
	Licenses []LicenseResult
	Links    []LinkedVendor
	Next     string
}
