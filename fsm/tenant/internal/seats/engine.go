package seats

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/intents"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
)

// Engine answers requests for seats, and runs timers. The result of a request is valid until the next one.
type Engine struct {
	*Env
	Decider Decider
	Ledger  *Ledger
	Charges *Charges
	meters  *meters
	Leases  *Leases
	queue   *queue
	Pools   *Pools
	refunds *refunds

	StaleAttempts intents.Attempts
	result        license.LeaseResult
}

// Decider computes what a request would get and what reports show. It has no access to the ledger or the store.
type Decider struct{ *supply.Moment }

// Ledger is the only writer of leases, holds and their counters. It tracks which pools need settling.
type Ledger struct {
	*Env
	decider Decider

	EndedFloor    int64    // Unix hours; ended leases of earlier hours are deleted
	due           poolHeap // by lower bound of their next expiry; includes idle pools
	idle          int      // number of pools in due without leases
	Intents       intents.Table
	dirtyLicenses []*supply.License
	dirtyLeases   []*Lease
	liveAndDirty  int     // length of dirtyLeases when ended leases were last removed from it
	dirtyPools    []*Pool // pools to settle at the end of this command
	watched       []*Pool // pools with watchers that were marked dirty; may contain duplicates
	record        stored.Lease
}

// Charges books overage records.
type Charges struct {
	*Env
	decider Decider
	ledger  *Ledger
	refunds leaseEvents

	overage license.Overage
}

// meters decides when overage is charged: by use, or by a meter of time.
type meters struct {
	*Env
	decider Decider
	ledger  *Ledger
	charges *Charges
	pools   improver
}

// Leases extends, reallocates and ends leases, and updates the meters, shared seats and refunds that this affects.
type Leases struct {
	*Env
	ledger  *Ledger
	meters  *meters
	queue   *queue
	refunds leaseEvents
}

// queue chooses among pools, keeps seats for tickets, makes offers, and lets seats linger.
type queue struct {
	*Env
	decider Decider
	ledger  *Ledger
	leases  *Leases
}

// Pools keeps each pool's leases and holds in line with its licenses and rules.
type Pools struct {
	*Env
	supply.Catalog
	decider Decider
	ledger  *Ledger
	meters  *meters
	leases  *Leases
	queue   *queue
	refunds leaseEvents
}

// refunds reverses charges that arose only because a crashed program still held its lease.
type refunds struct {
	*Env
	decider Decider
	ledger  *Ledger
	charges *Charges
	meters  *meters
	leases  *Leases
	pools   improver

	credits        container.Queue[*credit] // ordered by expiry
	recent         container.Queue[*credit] // those that may be in Tenant.credits
	continued      bool                     // a lease of its own pool has continued the one that is dying
	continuedSeats int64                    // with so many seats
	charged        map[uint64]bool          // leases, for nextInLine
}

// improver gives a lease better seats than its overage.
type improver interface {
	improveAfterTickets(l *Lease, most int64)
	avoidOverage(l *Lease)
	transferTogether(leases []*Lease, to *Pool, overage bool, kept *ahead) bool
}

// New returns an engine without tenants.
func New(in *Env) *Engine {
	e := &Engine{Env: in, Decider: Decider{&in.Moment}, Ledger: &Ledger{}, Charges: &Charges{}, meters: &meters{}, Leases: &Leases{}, queue: &queue{}, Pools: &Pools{}, refunds: &refunds{}}
	*e.Ledger = Ledger{Env: in, decider: e.Decider}
	*e.Charges = Charges{Env: in, decider: e.Decider, ledger: e.Ledger, refunds: e.refunds}
	*e.meters = meters{Env: in, decider: e.Decider, ledger: e.Ledger, charges: e.Charges, pools: e.Pools}
	*e.Leases = Leases{Env: in, ledger: e.Ledger, meters: e.meters, queue: e.queue, refunds: e.refunds}
	*e.queue = queue{Env: in, decider: e.Decider, ledger: e.Ledger, leases: e.Leases}
	*e.Pools = Pools{Env: in, decider: e.Decider, ledger: e.Ledger, meters: e.meters, leases: e.Leases, queue: e.queue, refunds: e.refunds}
	*e.refunds = refunds{Env: in, decider: e.Decider, ledger: e.Ledger, charges: e.Charges, meters: e.meters, leases: e.Leases, pools: e.Pools}

	return e
}
