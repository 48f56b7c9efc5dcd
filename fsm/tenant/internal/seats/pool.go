package seats

import (
	"cmp"
	"iter"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Pool is a tenant's seats of a vendor's product. Licenses add seats to it for a time. Leases, tickets,
// holds, named users, caps and meters are the pool's, and so outlast a license.
type Pool struct {
	supply.Line
	stored stored.Pool
	tenant *Tenant

	seats   core.Pool  // in use, also of licenses that are not in force
	index   *poolIndex // nil: it has only ever had plain leases
	watched int        // licenses with watchers
	dirty   bool       // in Ledger.dirtyPools

	leases  []*Lease // heap, ordered by lower bound of expiry; see ledger_expiry.go
	bound   int64    // lower bound of the next expiry, the key in Ledger.due
	heapPos int32    // in Ledger.due; −1: not in it
}

// poolsOf returns the pools of some licenses, each once. The list must include all licenses of those pools.
func poolsOf(licenses []*supply.License) iter.Seq[*Pool] {
	return func(yield func(*Pool) bool) {
		for _, l := range licenses {
			if PoolOf(l).Number() == l.Number() && !yield(PoolOf(l)) {
				return
			}
		}
	}
}

// Pools returns each of the tenant's pools once.
func (t *Tenant) Pools() iter.Seq[*Pool] { return poolsOf(t.LicenseByNumber) }

// adoptTerms gives a pool an index if its licenses or its product's rules need one.
func (p *Pool) adoptTerms() {
	set := p.withComponents(p.ShareOf(cmp.Or(p.tenant.Rules.ByProduct[p.Lead().ProductID], rules.None)))
	if p.index != nil || set != rules.None || !p.hasPlainTerms() {
		p.indexed().rules = set
	}
}

// hasPlainTerms reports whether a pool has at most one license in force, and none of its terms bears on a checkout.
func (p *Pool) hasPlainTerms() bool {
	terms := p.Lead().Seats
	terms.ExpiryGrace, terms.RevocationGrace, terms.Attributes = 0, 0, ""
	return len(p.InForce()) <= 1 && terms == license.SeatTerms{} && p.Metering == license.Metering{}
}

// hasTickets reports whether a ticket waits for an offer of the pool.
func (p *Pool) hasTickets() bool { return p.index != nil && p.index.waiting.Size > 0 }

// belowCommitment reports whether a pool's licenses in force have committed seats that no lease uses. Those may be kept for somebody.
func (p *Pool) belowCommitment() bool { return p.seats.Commit < p.Limit().CommitQty }

func (p *Pool) rules() *rules.Set {
	if p.index == nil {
		return rules.None
	}
	return p.index.rules
}

// unusedCommitted returns how many committed seats are not in use, including those that are kept for somebody. If no license is in
// force, it counts the licenses that still have leases.
func (p *Pool) unusedCommitted() int64 {
	committed := p.Limit().CommitQty
	for _, l := range p.Licenses() {
		if len(p.InForce()) == 0 && l.InUse.InUse() > 0 {
			committed += l.CommitQty
		}
	}
	return max(0, committed-p.seats.Commit)
}

// Unavailable is the free seats of a license that nobody can have, see license.LicenseState.
type Unavailable struct{ carried, reserved, kept int64 }

// Unavailable returns the unavailable seats by license. It visits every license in force, so call it once outside a loop over them.
func (p *Pool) Unavailable() (all map[*supply.License]Unavailable) {
	free := func(l *supply.License) int64 { return max(0, l.Total-l.InUse.InUse()-l.Aside.InUse()) }
	taken, reserved, kept := p.taken(), int64(0), p.Kept
	if ix := p.index; ix != nil {
		reserved = min(max(0, ix.unusedInAll()), max(0, p.Limit().CommitQty-taken.Commit))
	}
	carried := -taken.Available(p.Limit())
	for _, l := range p.InForce() {
		carried += free(l)
	}
	for _, l := range p.InForce() {
		committed := max(0, l.CommitQty-l.InUse.Commit-l.Aside.Commit)
		its := Unavailable{min(carried, free(l)), min(reserved, committed), min(kept, max(0, committed-reserved))}
		carried, reserved, kept = carried-its.carried, reserved-its.reserved, kept-its.kept
		if its != (Unavailable{}) {
			container.Set(&all, l, its)
		}
	}
	return all
}

// PoolOf returns a license's pool.
func PoolOf(l *supply.License) *Pool { return whole(l.Line()) }

// TenantOf returns a license's tenant.
func TenantOf(l *supply.License) *Tenant { return PoolOf(l).tenant }

func whole(line *supply.Line) *Pool {
	p, _ := line.Owner.(*Pool) // see addLicense
	return p
}

func byPoolNumber(a, b *Pool) int { return cmp.Compare(a.Number(), b.Number()) }
