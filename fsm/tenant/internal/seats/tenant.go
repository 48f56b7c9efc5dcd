package seats

import (
	"unsafe"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/usage"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/users"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Tenant is the engine's state of a tenant. The host sets its status and settings, stores its sequences, and only reads its licenses.
type Tenant struct {
	supply.Table
	Owner  Owner
	Number uint32
	Status core.TenantStatus
	Keys   keys.Table
	Rules  rules.Book

	unpooled int // licenses that still have a pool of their own

	LeaseSequence   uint64
	OverageSequence uint64
	CreditSequence  uint64
	Sequence        uint64 // of holds, meters, rules and other numbered records
	Regrouping      stored.Regrouping

	running map[core.ProductID][]*Pool // those in which a product has leases by a weight
	lending []*Pool                    // those with borrowed leases, oldest first
	paying  []*Pool                    // those with metered overage that could be committed, oldest first
	leases  leaseTable
	held    map[string]*Lease // the newest live lease of each user
	seats   seatTables

	credits       map[holder][]*credit     // the recent ones, oldest first
	creditOf      map[uint64]*credit       // all of them, by the lease that ended
	sharedCredits map[share][]*credit      // those whose seats could be shared, oldest first
	openCharges   map[string][]*openCharge // by user, oldest first
	restarts      map[string][]*restart    // by user, oldest first
}

// Owner is the host's side of a tenant, which provides its size limits.
type Owner interface{ Limit(core.Size) int }

// NewTenant returns an active tenant that has nothing yet.
func NewTenant(owner Owner, number uint32, people *users.Table) Tenant {
	return Tenant{
		Owner: owner, Number: number, Status: core.TenantActive, Keys: keys.NewTable(number), Rules: rules.Book{People: people},
		Licenses: make(map[core.LicenseID]*supply.License), Products: make(map[core.ProductID][]*supply.License),
	}
}

// seatTables are a tenant's holds, meters and backlogs.
type seatTables struct {
	holds    map[uint64]*Hold
	tickets  map[ticketKey]*Hold
	meters   map[uint64]*meter
	backlogs map[uint64]*stored.Backlog
}

// RefuseStanding refuses checkouts unless the tenant is active. Existing leases can still be extended and returned.
func (t *Tenant) RefuseStanding() (core.Code, string) {
	switch t.Status {
	case core.TenantSuspended:
		return core.LicenseNotActive, core.WhyTenantSuspended.Text()
	case core.TenantDeleting:
		return core.LicenseNotActive, core.WhyTenantDeleting.Text()
	default:
		return core.OK, ""
	}
}

// Warm prefetches what the tenants' next checkouts probably need, each step for all tenants so that reads overlap. The sum is meaningless.
func Warm(all []*Tenant) (sum byte) {
	for _, t := range all {
		sum += Touch(t.Keys.Usual) + Touch(t.Usual.License) + Touch(unsafe.SliceData(t.Usual.Licenses)) + byte(len(t.held))
		if n := len(t.leases.order); n > 0 {
			sum += byte(t.leases.order[0].id + t.leases.order[n-1].id)
		}
	}
	for _, t := range all {
		if l := t.Usual.License; l != nil {
			sum += Touch(PoolOf(l)) + Touch(l.Usage.Recent) + Touch(unsafe.StringData(string(l.ID))) + Touch(unsafe.StringData(string(l.ProductID))) +
				Touch(unsafe.StringData(string(t.Keys.Usual.ID))) + Touch(&t.LicenseByNumber[0])
		}
	}
	for _, t := range all {
		if l := t.Usual.License; l != nil && l.Usage.Recent != nil {
			sum += Touch(l.Usage.Recent.People[usage.Served]) + Touch(unsafe.SliceData(PoolOf(l).leases)) + Touch(unsafe.SliceData(PoolOf(l).InForce()))
		}
	}
	for _, t := range all {
		sum += Touch(t.leases.get(t.LeaseSequence))
	}
	return sum
}

// Touch reads a byte of each of a value's cache lines.
func Touch[T any](p *T) (sum byte) {
	const cacheLine = 64
	if p == nil {
		return 0
	}
	all := unsafe.Slice((*byte)(unsafe.Pointer(p)), unsafe.Sizeof(*p))
	for i := 0; i < len(all); i += cacheLine {
		sum += all[i]
	}
	return sum
}
