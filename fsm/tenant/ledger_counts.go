package tenant

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// extras returns what a lease has beyond a plain one, to be added to. Between such a change and track, the
// lease must not be tracked.
func (l *lease) extras() *leaseExtra {
	if l.extra == nil {
		l.extra = &leaseExtra{}
	}
	return l.extra
}

// assign replaces the seats of an untracked lease. One without any keeps its license.
func (l *lease) assign(stakes []stake) {
	sum := sumOfStakes(stakes)
	l.commit, l.overage = int32(sum.Commit), int32(sum.Overage)
	if len(stakes) > 0 {
		l.supply = l.pool.tenant.supply(stakes[0].License)
	}
	if len(stakes) > 1 || l.extra != nil {
		l.extras().Stakes = several(stakes)
	}
}

// track adds a lease to its pool's seating.
func (l *lease) track() {
	if l.extra != nil && !l.tracked {
		l.tracked = true
		l.pool.seated().count(l, 1)
	}
}

// untrack is the reverse of track. It comes before any change of the lease's seats or extras.
func (l *lease) untrack() {
	if l.tracked {
		l.tracked = false
		l.pool.seating.count(l, -1)
	}
}

// add counts seats as in use, or with the sign −1 as no longer.
func (p *pool) add(stakes []stake, sign int64) {
	for _, s := range stakes {
		l := p.tenant.supply(s.License)
		l.seats.Commit, l.seats.Overage = l.seats.Commit+sign*s.Commit, l.seats.Overage+sign*s.Overage
		p.seats.Commit, p.seats.Overage = p.seats.Commit+sign*s.Commit, p.seats.Overage+sign*s.Overage
	}
}

// count adds a lease, or with the sign −1 removes it.
func (st *seating) count(l *lease, sign int64) {
	x := l.extra
	if x.Generation == l.pool.Generation {
		st.countForRules(l, sign)
	}
	st.countUses(l.key, sign*x.Uncounted)
	if x.Weighed != nil {
		st.countWeighed(l, sign)
	}
	if x.Borrowed {
		st.borrowed += sign * int64(l.commit)
		for _, s := range l.stakes() {
			l.pool.tenant.supply(s.License).borrowed += sign * s.Commit
		}
	}
	if x.Declines && !x.Borrowed {
		for _, s := range l.stakes() {
			l.pool.tenant.supply(s.License).declining += sign * s.Commit
		}
	}
	if x.Surplus != 0 {
		for _, s := range l.stakes() {
			l.pool.tenant.supply(s.License).surplus += sign * s.Commit
		}
	}
	if x.IdleMillis != 0 {
		st.idle.Place(l, sign, longestIdleFirst)
	}
	if x.Counting || x.FreeUntilMillis != 0 {
		if st.metered[l.holder()] == nil {
			st.metered[l.holder()] = make(map[*lease]struct{})
		}
		if mark(st.metered[l.holder()], l, sign); len(st.metered[l.holder()]) == 0 {
			delete(st.metered, l.holder())
		}
		if l.overage > 0 && (x.Person == "" || x.Spared > 0) { // a person who is charged stays so until the period ends
			_, last := divided(l.stakes(), 0, 1)
			container.PlaceUnder(st.overage, last[0].License, l, sign, oldestFirst)
		}
	}
	if x.ShareKey != "" {
		addToSet(st.shares, x.ShareKey, l, l.ownSeats(), sign)
	}
	if x.Counting {
		addToSet(st.counting, x.Person, l, l.countedSeats(), sign)
		for _, s := range l.stakes() {
			l.pool.tenant.supply(s.License).counting += sign * s.Overage
		}
	}
	if x.Stranded {
		if st.stranded.Place(l, sign, oldestFirst); x.ShareKey != "" && l.ownSeats() > 0 {
			addToSet(st.lapsing, x.ShareKey, l, l.ownSeats(), sign)
		}
	}
	if x.Counting && x.Spared > 0 {
		st.spared += sign * x.Spared
		st.sparing.Place(l, sign, oldestFirst)
	}
}

func (st *seating) countUses(k *keys.Key, uses int64) {
	st.uncounted += uses
	container.Count(st.uncountedOf, k, uses)
}

func (st *seating) countForRules(l *lease, sign int64) {
	x := l.extra
	st.addTallies(x.Tallies, sign)
	for _, t := range x.Tallies {
		if limit := (rules.Limit{Rule: t.Rule, Name: t.Name}); x.ShareKey != "" && limit.OfComponent() {
			container.Count(st.sharedFor, sharedLimit{x.ShareKey, limit}, sign*t.Seats)
		}
		if !x.Borrowed {
			continue
		}
		if container.Count(st.borrowedFor, rules.Limit{Rule: t.Rule, Name: t.Name}, sign*t.Seats); t.Reserved {
			st.borrowedReserved += sign * t.Seats
		}
	}
	if int64(l.commit) > reservedIn(x.Tallies) {
		for _, rule := range x.Standby {
			container.PlaceUnder(st.standby, rule, l, sign, oldestFirst)
		}
	}
}

// countWeighed adds a lease with a weight, or with the sign −1 removes it.
func (st *seating) countWeighed(l *lease, sign int64) {
	if st.running == nil {
		st.running, st.instances = map[core.ProductID]int64{}, map[instance]int64{}
	}
	st.weighed += sign * l.ownSeats()
	same := instance{l.extra.ShareKey, l.product(), l.count()}
	if same.shareKey != "" {
		before := st.instances[same]
		if container.Count(st.instances, same, sign); before > 0 && before+sign > 0 {
			return
		}
	}
	container.Count(st.running, same.product, sign*same.count)
}

func (st *seating) addTallies(tallies []tally, sign int64) {
	for _, t := range tallies {
		if container.Count(st.tallies, rules.Limit{Rule: t.Rule, Name: t.Name}, sign*t.Seats); t.Reserved {
			st.reserved += sign * t.Seats
		}
	}
}

func mark(set map[*lease]struct{}, l *lease, sign int64) {
	if sign > 0 {
		set[l] = struct{}{}
	} else {
		delete(set, l)
	}
}

func addToSet(sets map[string]*leaseSet, key string, l *lease, seats, sign int64) {
	set := sets[key]
	if set == nil {
		set = &leaseSet{leases: make(map[*lease]struct{}), sizes: make(map[int64]int64)}
		sets[key] = set
	}
	mark(set.leases, l, sign)
	container.Count(set.sizes, seats, sign)
	if set.seats += sign * seats; len(set.leases) == 0 {
		delete(sets, key)
	}
}

// tally makes x say what a lease's own seats count for, while it is untracked.
func (x *leaseExtra) tally(p *pool, f *rules.Match, commit, overage int64) {
	x.Tallies, x.Standby, x.Generation = p.seating.talliesFor(f, commit, overage), nil, 0
	if p.pooled && commit+overage > reservedIn(x.Tallies) {
		x.Standby = f.Reserves
	}
	if len(x.Tallies)+len(x.Standby) > 0 {
		x.Generation = p.Generation
	}
}

// dropTallies begins a generation in which none of a pool's leases and holds count for a rule yet.
func (p *pool) dropTallies() {
	st := p.seated()
	p.Generation, p.Recounting = p.Generation+1, st.rules.Counts
	clear(st.tallies)
	clear(st.standby)
	clear(st.borrowedFor)
	clear(st.sharedFor)
	st.reserved, st.borrowedReserved, st.freed = 0, 0, nil
}
