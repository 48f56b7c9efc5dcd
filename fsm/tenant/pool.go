package tenant

import (
	"cmp"
	"iter"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// pool is a tenant's seats of a vendor's product. Licenses add seats to it for a time. Leases, tickets,
// holds, named users, caps and meters are the pool's, and so outlast a license.
type pool struct {
	poolRecord
	stored   poolRecord
	tenant   *tenant
	number   uint32    // that of one of its licenses
	supplies []*supply // in order of creation
	pooled   bool      // false: it has one license and the rules of earlier formats, see format2.go

	// What follows from the licenses at SettledMillis.
	force    []*supply        // those in force, in the order in which their committed seats are taken
	lead     *supply          // stands for the pool: one in force, or else the latest
	limit    core.Entitlement // the sum of force
	named    int              // how many named users there may be
	boundary int64            // when the next license begins or ends
	graceEnd int64            // when a meter of hours next stops for a license whose grace is over
	last     *supply          // after whose end none is in force; nil: no such end is ahead

	seats   core.Pool // in use, also of licenses that are not in force
	seating *seating  // nil: it has only ever had plain leases
	watched int       // licenses with watchers
	stirred bool      // in Machine.stirred

	leases  []*lease // heap, ordered by lower bound of expiry; see expiry.go
	bound   int64    // lower bound of the next expiry, the key in state.due
	heapPos int32    // in state.due; −1: not in it
}

func (t *tenant) supply(number uint32) *supply { return t.licenseByNumber[number-1] }

// poolsOf returns the pools of some licenses, each once. They must include all licenses of each.
func poolsOf(licenses []*supply) iter.Seq[*pool] {
	return func(yield func(*pool) bool) {
		for _, l := range licenses {
			if l.pool.number == l.number && !yield(l.pool) {
				return
			}
		}
	}
}

func (t *tenant) pools() iter.Seq[*pool] { return poolsOf(t.licenseByNumber) }

// survey works out what the pool's licenses add up to, and gives it a seating if it needs one.
func (p *pool) survey() {
	at := p.SettledMillis
	p.findHeirs()
	p.force, p.lead, p.limit, p.named, p.boundary = p.force[:0], nil, core.Entitlement{}, 0, calendar.Never
	for _, l := range p.supplies {
		if l.serving = !p.pooled || l.inForce(at) && !l.superseded(at); l.serving {
			p.force = append(p.force, l)
			p.limit.Total += l.Total
			p.limit.CommitQty += l.CommitQty
			p.limit.MaxOverage += l.entitlement().OverageCapacity()
			p.named += int(l.Seats.NamedUsers)
		}
		if p.lead == nil || l.leads(p.lead, at) {
			p.lead = l
		}
	}
	// Seats that fewer can use go first.
	slices.SortStableFunc(p.force, func(a, b *supply) int {
		return cmp.Or(container.TrueFirst(a.Seats.NamedUsers > 0, b.Seats.NamedUsers > 0), container.TrueFirst(a.constraint != nil, b.constraint != nil),
			container.TrueFirst(a.Seats.BorrowDays == 0, b.Seats.BorrowDays == 0), cmp.Compare(a.origin(), b.origin()))
	})
	if p.graceEnd = p.graceEndAfter(at); p.pooled {
		p.boundary, p.last = p.boundaryAfter(at), p.lastAfter(at)
	} else {
		p.Metering = p.lead.Seats.Metering
	}
	p.adoptTerms()
}

// superseded reports whether a later license has taken the place of one that is in force. They overlap only until the
// directory's revision arrives that ends the earlier one, and must not add up meanwhile.
func (l *supply) superseded(at int64) bool {
	return !l.AddOn && slices.ContainsFunc(l.pool.supplies, func(o *supply) bool {
		return !o.AddOn && o.inForce(at) && cmp.Or(cmp.Compare(o.StartMillis, l.StartMillis), cmp.Compare(o.number, l.number)) > 0
	})
}

// leads reports whether l stands for its pool rather than an older license.
func (l *supply) leads(older *supply, at int64) bool {
	begun := func(l *supply) bool { return l.StartMillis <= at && l.Status != core.LicenseRevoked }
	return cmp.Or(container.TrueFirst(l.serving, older.serving), container.TrueFirst(begun(l), begun(older)),
		container.TrueFirst(!l.over(at), !older.over(at)), container.TrueFirst(!l.AddOn, !older.AddOn), cmp.Compare(older.StartMillis, l.StartMillis)) < 0
}

// leadFor returns the license that stands for the pool towards somebody who asks for a version.
func (p *pool) leadFor(version string) *supply {
	if at := slices.IndexFunc(p.force, func(l *supply) bool { return l.covers(version) }); at >= 0 && !p.lead.covers(version) {
		return p.force[at]
	}
	return p.lead
}

// covers is acceptsVersion for queries, which must not write to its cache.
func (l *supply) covers(version string) bool {
	return l.constraint == nil || version == "" || l.constraint.Check(version, pooledFormat) == core.OK
}

// boundaryAfter returns when one of the pool's licenses next begins or ends.
func (p *pool) boundaryAfter(at int64) int64 {
	next := calendar.Never
	for _, l := range p.supplies {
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
func (p *pool) lastAfter(at int64) (last *supply) {
	for more := true; more; {
		more = false
		for _, l := range p.supplies {
			switch {
			case !l.inForce(at):
			case l.EndMillis == 0 || l.AutoRenew:
				return nil
			default:
				last, at, more = l, l.EndMillis, true
			}
		}
	}
	return last
}

// adoptTerms gives a pool a seating if its licenses or its product's rules need one.
func (p *pool) adoptTerms() {
	plain := func(l *supply) bool {
		terms := l.Seats
		terms.ExpiryGrace, terms.RevocationGrace, terms.Attributes = 0, 0, ""
		return terms == license.SeatTerms{}
	}
	set := p.withComponents(cmp.Or(p.tenant.rules.ByProduct[p.lead.ProductID], rules.None))
	if set != rules.None || p.seating != nil || len(p.force) > 1 || !plain(p.lead) || p.Metering != (license.Metering{}) {
		p.seated().rules = set
	}
}

// rules returns those of the pool's product.
func (p *pool) rules() *rules.Set {
	if p.seating == nil {
		return rules.None
	}
	return p.seating.rules
}

// timed reports whether a meter of time counts the pool's use above its commitment.
func (p *pool) timed() bool { return p.pooled && p.Metering.Unit != core.UnitUse }

// unusedCommitted returns how many committed seats are not in use, for whomever they are kept. Once no license
// is in force, those count that still have leases.
func (p *pool) unusedCommitted() int64 {
	committed := p.limit.CommitQty
	for _, l := range p.supplies {
		if len(p.force) == 0 && l.seats.InUse() > 0 {
			committed += l.CommitQty
		}
	}
	return max(0, committed-p.seats.Commit)
}

// lingerSeconds returns the longest time for which seats of the pool linger.
func (p *pool) lingerSeconds() (seconds int32) {
	for _, l := range p.force {
		seconds = max(seconds, l.Seats.LingerSeconds)
	}
	return seconds
}

// unavailable is the free seats of a license that nobody can have, see license.LicenseState.
type unavailable struct{ carried, reserved int64 }

// unavailable returns those of the licenses that have any. It goes through all of them, so callers that do too ask once.
func (p *pool) unavailable() (all map[*supply]unavailable) {
	free := func(l *supply) int64 { return max(0, l.Total-l.seats.InUse()-l.aside.InUse()) }
	taken, reserved := p.taken(), int64(0)
	if st := p.seating; st != nil {
		reserved = min(max(0, st.unusedInAll()), max(0, p.limit.CommitQty-taken.Commit))
	}
	carried := -taken.Available(p.limit)
	for _, l := range p.force {
		carried += free(l)
	}
	for _, l := range p.force {
		its := unavailable{min(carried, free(l)), min(reserved, max(0, l.CommitQty-l.seats.Commit-l.aside.Commit))}
		if carried, reserved = carried-its.carried, reserved-its.reserved; its != (unavailable{}) {
			container.Set(&all, l, its)
		}
	}
	return all
}
