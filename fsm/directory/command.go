package directory

import (
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Command identifies a command of the directory by its number, and ties it to its payload and
// result types, so that the compiler checks the handler and the callers.
type Command[P, R any] struct {
	Op    fsm.Op
	Since fsm.Format // the first format that has it; 0: all
}

// Query does the same for a query. Queries are numbered separately.
type Query[P, R any] struct {
	Op    fsm.Op
	Since fsm.Format // the first format that has it; 0: all
}

// The commands of the directory. Append only: numbers are never reused. Headers have no tenant
// and epoch 0.
var (
	OpLead     = Command[Lead, Ack]{Op: 1}
	OpInit     = Command[Init, Ack]{Op: 2} // the first one wins
	OpVendor   = Command[PutVendor, VendorResult]{Op: 3}
	OpTenant   = Command[CreateTenant, TenantResult]{Op: 4}
	OpTenantUp = Command[SetTenantStatus, TenantResult]{Op: 5}
	OpReserve  = Command[ReserveLicenses, Reserved]{Op: 6}

	OpVendorStatus = Command[SetVendorStatus, VendorResult]{Op: 20}
	OpVendorSet    = Command[SetVendor, VendorResult]{Op: 21}
	OpVendorHost   = Command[VerifyVendorHost, VendorResult]{Op: 22}
	OpVendorShare  = Command[SetVendorShare, VendorResult]{Op: 50}
)

// The queries of the directory.
var (
	QueryCluster = Query[fsm.Nothing, ClusterResult]{Op: 1}
	QueryTenant  = Query[GetTenant, TenantResult]{Op: 2}
	QueryTenants = Query[List, TenantPage]{Op: 3}
	QueryVendor  = Query[GetVendor, VendorResult]{Op: 4}
	QueryVendors = Query[List, VendorPage]{Op: 5}
	QueryHash    = Query[fsm.Nothing, StateHash]{Op: 9}

	QueryVendorHosts = Query[fsm.Nothing, VendorHosts]{Op: 20}
)

// Lead opens a leader's term.
//
//msgp:tuple Lead
type Lead struct {
	Node string
}

// Init is a cluster's birth record: every leader of the directory may propose one, and the
// first one applied is kept. Any later one with another cluster id is refused with
// already_exists.
//
//msgp:vartuple Init
type Init struct {
	ClusterID string // UUID
	Domain    string
	// Groups lists the license groups and the region and nodes of each.
	Groups []Group
	// Secrets holds the HMAC secret of API keys, the Ed25519 seed of lease tokens and the
	// admin token, wrapped with the key of --kek-file (AES-256-GCM, bound to the cluster id).
	Secrets []byte
	// JoinTokenHash is no longer used. The first release checked newcomers' join tokens against it, so
	// that a cluster could never get another one.
	JoinTokenHash []byte
	AtMillis      int64
	// AllLicenses means that the directory knows every license. In a cluster from before format 2,
	// it has yet to learn of those that were made with their tenants.
	AllLicenses bool `since:"2"`
	// SigningKeys are those that followed the first one, oldest first.
	SigningKeys []SigningKey `since:"2"`
	// Revision counts the changes of Groups, Directory and Nodes, and the steps that decide or end a move; 0: none yet.
	Revision uint64 `since:"2"`
	// Directory lists the nodes whose replicas of the directory vote; empty: as they were formed.
	Directory []string `since:"2"`
	Nodes     []Node   `since:"2"`
	// RestoredMillis is when this cluster took over a backup or a recovered folder; 0: it did not. It is later
	// for every further restore, also of the same backup.
	RestoredMillis int64 `since:"3"`
	// AsOfMillis is the time of the state that it took over.
	AsOfMillis int64 `since:"3"`
	// Expected lists the nodes that the restore named, and Replicas is how many of them it asked to hold each group.
	Expected []string `since:"3"`
	Replicas int64    `since:"3"`
	// Renames are those of regions, oldest first.
	Renames []Rename `since:"4"`
}

// Group is a license group with its placement.
//
//msgp:vartuple Group
type Group struct {
	ID     uint32
	Region string
	Nodes  []string
	// Founders are the first voters of a group that was added later, with the data folders that they had.
	Founders []Node `since:"2"`
}

// Vendor is a software vendor, with the placement of its account, which is placed like a
// tenant. It contains no personal data.
//
//msgp:vartuple Vendor
type Vendor struct {
	ID             core.VendorID
	Name           string
	LicensePrefix  string // "vector" of lic-vector-mercedes-2025-001: 1–30 of a–z and 0–9
	Region         string
	Status         core.TenantStatus
	Group          uint32
	Epoch          uint32 // incremented by every move
	CreatedMillis  int64
	VerifiedMillis int64
	Settings       VendorSettings
	// ShareRate is the platform's share of overage, in hundredths of a percent; 0: the default.
	ShareRate int64
	// PastShares are the rates of earlier months, oldest first; none: it was always ShareRate.
	PastShares []PastShare `since:"2"`
	// Trusted means that an operator vouches for a vendor that signed up by itself: tenants need not
	// accept it.
	Trusted bool `since:"2"`
}

// PastShare is a vendor's ShareRate for the months before a time that the one before it in the list
// does not cover.
//
//msgp:tuple PastShare
type PastShare struct {
	BeforeMillis int64 // start of the month from which the next rate holds
	Rate         int64
}

// ShareAt returns the ShareRate of the month that contains a time.
func (v *Vendor) ShareAt(millis int64) int64 {
	for _, past := range v.PastShares {
		if millis < past.BeforeMillis {
			return past.Rate
		}
	}
	return v.ShareRate
}

// VendorSettings are a vendor's settings, except for secret ones.
//
//msgp:tuple VendorSettings
type VendorSettings struct {
	AutoProvision bool // provision licenses as soon as they are generated
	BrandName     string
	BrandColor    string // #rrggbb
	BrandLogo     string // URL
	// Host is the white-label host in A-labels; empty: none. Once verified, it replaces the
	// vendors' common host for this vendor.
	Host         string
	HostVerified bool
}

// Account returns the vendor's account as a tenant, with its name and placement.
func (v *Vendor) Account() Tenant {
	return Tenant{
		ID: v.ID.Account(), Company: v.Name, Region: v.Region, Status: v.Status, Group: v.Group, Epoch: v.Epoch,
		CreatedMillis: v.CreatedMillis, VerifiedMillis: v.VerifiedMillis,
	}
}

// PutVendor creates a vendor and places its account in the group of its region that has the
// fewest. The vendor is pending until SetVendorStatus, so that the saga (directory → group →
// active) can resume. It is refused with already_exists if the id or license prefix is taken
// by a different vendor; the result then has the vendor with that id, if any. Repeating the
// command for the same vendor succeeds.
//
//msgp:vartuple PutVendor
type PutVendor struct {
	ID            core.VendorID
	Name          string
	LicensePrefix string
	Region        string   // empty if the vendor exists: unchanged
	AtMillis      int64    // 0: the entry's time
	Outside       []uint32 `since:"3"` // as in CreateTenant
}

// SetVendorShare sets the platform's share of a vendor's overage revenue, in
// hundredths of a percent: 200 to 500 (seed G), 0 for the default. Idempotent.
//
//msgp:tuple SetVendorShare
type SetVendorShare struct {
	ID   core.VendorID
	Rate int64
}

// SetVendorStatus changes a vendor's status. Idempotent.
//
//msgp:tuple SetVendorStatus
type SetVendorStatus struct {
	ID       core.VendorID
	Status   core.TenantStatus
	AtMillis int64
}

// VendorMember is a set of the members that a SetVendor changes.
type VendorMember uint8

// The members of a vendor that SetVendor can change.
const (
	VendorName          VendorMember = 1 << 0
	VendorAutoProvision VendorMember = 1 << 1
	VendorBrandName     VendorMember = 1 << 2
	VendorBrandColor    VendorMember = 1 << 3
	VendorBrandLogo     VendorMember = 1 << 4
	VendorHost          VendorMember = 1 << 5 // a new host is unverified
	VendorTrusted       VendorMember = 1 << 6 // for operators
)

// SetVendor changes the members in Set. Idempotent. A host that another vendor has verified is
// refused with already_exists.
//
//msgp:vartuple SetVendor
type SetVendor struct {
	ID       core.VendorID
	Set      VendorMember
	Name     string
	Settings VendorSettings // HostVerified is ignored
	Check    bool           // only validate, change nothing
	Trusted  bool           `since:"2"`
}

// VerifyVendorHost activates a vendor's white-label host, if Host is still the current one.
// Idempotent.
//
//msgp:tuple VerifyVendorHost
type VerifyVendorHost struct {
	ID   core.VendorID
	Host string
}

// Tenant is a customer's tenant with its placement.
//
//msgp:vartuple Tenant
type Tenant struct {
	ID             core.TenantID
	CustomerID     string // CUST-00001, from the platform's own sequence
	Company        string
	Region         string
	Plan           string
	Status         core.TenantStatus
	Group          uint32
	Epoch          uint32 // incremented by every attempt to move it
	CreatedMillis  int64
	VerifiedMillis int64
	Move           *Move `since:"2"` // nil: it is not being moved
}

// CreateTenant creates a tenant, places it in the group of its region that has the fewest
// tenants, and assigns its customer id. The tenant is pending until SetTenantStatus, so that
// the saga (directory → group → active) can resume. If there is a tenant with that id, the
// command is refused with already_exists, and the result has that tenant.
//
//msgp:vartuple CreateTenant
type CreateTenant struct {
	ID       core.TenantID
	Company  string
	Region   string
	Plan     string
	AtMillis int64
	// Outside lists the region's groups that it can't go to, because they have a replica elsewhere.
	Outside []uint32 `since:"3"`
}

// SetTenantStatus changes a tenant's status. Idempotent.
//
//msgp:tuple SetTenantStatus
type SetTenantStatus struct {
	ID       core.TenantID
	Status   core.TenantStatus
	AtMillis int64
}

// ReserveLicenses reserves Count license ids lic-<prefix>-<tenant>-<year>-<nnn> from the
// sequence of that vendor, tenant and year. Idempotent by Intent.
//
//msgp:tuple ReserveLicenses
type ReserveLicenses struct {
	Intent   string // the request's own id
	VendorID core.VendorID
	TenantID core.TenantID
	Year     int64
	Count    int64
}

// Every result is a tuple whose first element is its Code.

// Ack is the result of a command that returns no data.
//
//msgp:tuple Ack
type Ack struct {
	Code   core.Code
	Detail string
}

// Refusal implements fsm.Result.
func (r *Ack) Refusal() (core.Code, string) { return r.Code, r.Detail }

// TenantResult is a tenant, or the reason for a refusal.
//
//msgp:tuple TenantResult
type TenantResult struct {
	Code   core.Code
	Detail string
	Tenant Tenant
}

// Refusal implements fsm.Result.
func (r *TenantResult) Refusal() (core.Code, string) { return r.Code, r.Detail }

// Reserved stands for the license ids First … First+Count-1 with Prefix, each number with at
// least three digits.
//
//msgp:tuple Reserved
type Reserved struct {
	Code   core.Code
	Detail string
	Prefix string // "lic-vector-mercedes-2025-"
	First  int64
	Count  int64
}

// Refusal implements fsm.Result.
func (r *Reserved) Refusal() (core.Code, string) { return r.Code, r.Detail }

// GetTenant queries one tenant, or a vendor's account by its name.
//
//msgp:tuple GetTenant
type GetTenant struct {
	ID core.TenantID
}

// GetVendor queries one vendor.
//
//msgp:tuple GetVendor
type GetVendor struct {
	ID core.VendorID
}

// List queries a page of items after Cursor, ordered by id.
//
//msgp:tuple List
type List struct {
	Cursor string
	Limit  int64
}

// ClusterResult is the cluster's birth record; not_found if there is none yet.
//
//msgp:tuple ClusterResult
type ClusterResult struct {
	Code core.Code
	Init Init
}

// VendorResult is a vendor, or the reason for a refusal.
//
//msgp:tuple VendorResult
type VendorResult struct {
	Code   core.Code
	Detail string
	Vendor Vendor
}

// Refusal implements fsm.Result.
func (r *VendorResult) Refusal() (core.Code, string) { return r.Code, r.Detail }

// WhiteLabel is a verified white-label host.
//
//msgp:tuple WhiteLabel
type WhiteLabel struct {
	Host     string
	VendorID core.VendorID
}

// VendorHosts lists all verified white-label hosts, ordered by vendor.
//
//msgp:tuple VendorHosts
type VendorHosts struct {
	Code  core.Code
	Items []WhiteLabel
}

// TenantPage is a page of tenants; Next is empty on the last page.
//
//msgp:tuple TenantPage
type TenantPage struct {
	Code  core.Code
	Items []Tenant
	Next  string
}

// VendorPage is a page of vendors.
//
//msgp:tuple VendorPage
type VendorPage struct {
	Code  core.Code
	Items []Vendor
	Next  string
}

// StateHash is a hash over the whole logical state. It is equal on all replicas that have
// applied the same entries.
//
//msgp:tuple StateHash
type StateHash struct {
	Code         core.Code
	AppliedIndex uint64
	Hash         [32]byte
}
