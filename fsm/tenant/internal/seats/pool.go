package seats

import (
	"cmp"
	"iter"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Pool is a tenant's seats of a vendor's product. Licenses add seats to it for a time. Leases, tickets,
// holds, named users, caps and meters are the pool's, and so outlast a license.
type Pool struct {
	stored.Pool
	stored   stored.Pool
	tenant   *Tenant
	number   uint32     // the number of one of its licenses
	licenses []*License // in order of creation
	pooled   bool       // false: it has one license and the rules of earlier formats, see format2.go

	// These fields are derived from the licenses as of SettledMillis.
	force    []*License       // those in force, in the order in which their committed seats are taken
	lead     *License         // stands for the pool: one in force, or else the latest
	limit    core.Entitlement // the sum of force
	named    int              // how many named users there may be
	boundary int64            // when the next license begins or ends
	graceEnd int64            // when a meter of hours next stops for a license whose grace is over
	last     *License         // the license after whose end none is in force; nil: no such end is ahead

	seats   core.Pool  // in use, also of licenses that are not in force
	index   *poolIndex // nil: it has only ever had plain leases
	watched int        // licenses with watchers
	dirty   bool       // in Ledger.dirtyPools

	leases  []*Lease // heap, ordered by lower bound of expiry; see ledger_expiry.go
	bound   int64    // lower bound of the next expiry, the key in Ledger.due
	heapPos int32    // in Ledger.due; −1: not in it
}

// License returns the tenant's license with the given number, which must exist.
func (t *Tenant) License(number uint32) *License { return t.LicenseByNumber[number-1] }

// poolsOf returns the pools of some licenses, each once. The list must include all licenses of those pools.
func poolsOf(licenses []*License) iter.Seq[*Pool] {
	return func(yield func(*Pool) bool) {
		for _, l := range licenses {
			if l.pool.number == l.number && !yield(l.pool) {
				return
			}
		}
	}
}

// Pools returns each of the tenant's pools once.
func (t *Tenant) Pools() iter.Seq[*Pool] { return poolsOf(t.LicenseByNumber) }

// survey works out what the pool's licenses add up to, and gives it an index if it needs one.
func (p *Pool) survey() {
	at := p.SettledMillis
	p.findSuccessors()
	p.force, p.lead, p.limit, p.named, p.boundary = p.force[:0], nil, core.Entitlement{}, 0, calendar.Never
	for _, l := range p.licenses {
		l.serving = !p.pooled || l.InForce(at) && !l.superseded(at)
		if l.serving {
			p.force = append(p.force, l)
			p.limit.Total += l.Total
			p.limit.CommitQty += l.CommitQty
			p.limit.MaxOverage += l.Entitlement().OverageCapacity()
			p.named += int(l.Seats.NamedUsers)
		}
		if p.lead == nil || l.leads(p.lead, at) {
			p.lead = l
		}
	}
	// The most restricted seats are taken first.
	slices.SortStableFunc(p.force, func(a, b *License) int {
		return cmp.Or(container.TrueFirst(a.Seats.NamedUsers > 0, b.Seats.NamedUsers > 0), container.TrueFirst(a.constraint != nil, b.constraint != nil),
			container.TrueFirst(a.Seats.BorrowDays == 0, b.Seats.BorrowDays == 0), cmp.Compare(a.origin(), b.origin()))
	})
	p.graceEnd = p.graceEndAfter(at)
	if p.pooled {
		p.boundary, p.last = p.boundaryAfter(at), p.lastAfter(at)
	} else {
		p.Metering = p.lead.Seats.Metering
	}
	p.adoptTerms()
}

// superseded reports whether a later license has taken the place of one that is in force. They overlap only until the
// directory's revision arrives that ends the earlier one, and must not add up meanwhile.
func (l *License) superseded(at int64) bool {
	return !l.AddOn && slices.ContainsFunc(l.pool.licenses, func(o *License) bool {
		return !o.AddOn && o.InForce(at) && cmp.Or(cmp.Compare(o.StartMillis, l.StartMillis), cmp.Compare(o.number, l.number)) > 0
	})
}

// leads reports whether l stands for its pool rather than an older license.
func (l *License) leads(older *License, at int64) bool {
	begun := func(l *License) bool { return l.StartMillis <= at && l.Status != core.LicenseRevoked }
	return cmp.Or(container.TrueFirst(l.serving, older.serving), container.TrueFirst(begun(l), begun(older)),
		container.TrueFirst(!l.Over(at), !older.Over(at)), container.TrueFirst(!l.AddOn, !older.AddOn), cmp.Compare(older.StartMillis, l.StartMillis)) < 0
}

// leadFor returns the license that represents the pool to a requester of the given version.
func (p *Pool) leadFor(version string) *License {
	if at := slices.IndexFunc(p.force, func(l *License) bool { return l.covers(version) }); at >= 0 && !p.lead.covers(version) {
		return p.force[at]
	}
	return p.lead
}

// covers is acceptsVersion for queries, which must not write to its cache.
func (l *License) covers(version string) bool {
	return l.constraint == nil || version == "" || l.constraint.Check(version, PooledFormat) == core.OK
}

// boundaryAfter returns when one of the pool's licenses next begins or ends.
func (p *Pool) boundaryAfter(at int64) int64 {
	next := calendar.Never
	for _, l := range p.licenses {
		switch {
		case l.Status == core.LicenseRevoked:
		case l.StartMillis > at:
			next = min(next, l.StartMillis)
		case l.EndMillis > at && !l.AutoRenew:
			next = min(next, l.EndMillis)
		}
	}
	return next
}

// lastAfter follows the licenses that are in force one after the other from a time on, and returns the last; nil: there
// is none, or it has no end.
func (p *Pool) lastAfter(at int64) (last *License) {
	for more := true; more; {
		more = false
		for _, l := range p.licenses {
			switch {
			case !l.InForce(at):
			case l.EndMillis == 0 || l.AutoRenew:
				return nil
			default:
				last, at, more = l, l.EndMillis, true
			}
		}
	}
	return last
}

// adoptTerms gives a pool an index if its licenses or its product's rules need one.
func (p *Pool) adoptTerms() {
	plain := func(l *License) bool {
		terms := l.Seats
		terms.ExpiryGrace, terms.RevocationGrace, terms.Attributes = 0, 0, ""
		return terms == license.SeatTerms{}
	}
	set := p.withComponents(p.share(cmp.Or(p.tenant.Rules.ByProduct[p.lead.ProductID], rules.None)))
	if set != rules.None || p.index != nil || len(p.force) > 1 || !plain(p.lead) || p.Metering != (license.Metering{}) {
		p.indexed().rules = set
	}
}

func (p *Pool) rules() *rules.Set {
	if p.index == nil {
		return rules.None
	}
	return p.index.rules
}

// timed reports whether a meter of time counts the pool's use above its commitment.
func (p *Pool) timed() bool { return p.pooled && p.Metering.Unit != core.UnitUse }

// unusedCommitted returns how many committed seats are not in use, including those that are kept for somebody. If no license is in
// force, it counts the licenses that still have leases.
func (p *Pool) unusedCommitted() int64 {
	committed := p.limit.CommitQty
	for _, l := range p.licenses {
		if len(p.force) == 0 && l.seats.InUse() > 0 {
			committed += l.CommitQty
		}
	}
	return max(0, committed-p.seats.Commit)
}

// lingerSeconds returns the longest time for which seats of the pool linger.
func (p *Pool) lingerSeconds() (seconds int32) {
	for _, l := range p.force {
		seconds = max(seconds, l.Seats.LingerSeconds)
	}
	return seconds
}

// Unavailable is the free seats of a license that nobody can have, see license.LicenseState.
type Unavailable struct{ carried, reserved, kept int64 }

// Unavailable returns the unavailable seats by license. It visits every license in force, so call it once outside a loop over them.
func (p *Pool) Unavailable() (all map[*License]Unavailable) {
	free := func(l *License) int64 { return max(0, l.Total-l.seats.InUse()-l.aside.InUse()) }
	taken, reserved, kept := p.taken(), int64(0), p.Kept
	if ix := p.index; ix != nil {
		reserved = min(max(0, ix.unusedInAll()), max(0, p.limit.CommitQty-taken.Commit))
	}
	carried := -taken.Available(p.limit)
	for _, l := range p.force {
		carried += free(l)
	}
	for _, l := range p.force {
		committed := max(0, l.CommitQty-l.seats.Commit-l.aside.Commit)
		its := Unavailable{min(carried, free(l)), min(reserved, committed), min(kept, max(0, committed-reserved))}
		carried, reserved, kept = carried-its.carried, reserved-its.reserved, kept-its.kept
		if its != (Unavailable{}) {
			container.Set(&all, l, its)
		}
	}
	return all
}
