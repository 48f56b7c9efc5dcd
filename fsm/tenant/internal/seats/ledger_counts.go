package seats

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/usage"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// extras returns the lease's Extra for writing, creating it if necessary. The lease must be untracked while it is changed.
func (l *Lease) extras() *stored.Extra {
	if l.extra == nil {
		l.extra = &stored.Extra{}
	}
	return l.extra
}

// assign replaces the seats of an untracked lease. One without any keeps its license.
func (l *Lease) assign(allocations []stored.Allocation) {
	sum := stored.Sum(allocations)
	l.commit, l.overage = int32(sum.Commit), int32(sum.Overage)
	if len(allocations) > 0 {
		l.license = l.pool.tenant.License(allocations[0].License)
	}
	if len(allocations) > 1 || l.extra != nil {
		l.extras().Allocations = stored.Several(allocations)
	}
}

// track adds a lease to its pool's index.
func (l *Lease) track() {
	if l.extra != nil && !l.tracked {
		l.tracked = true
		l.pool.indexed().count(l, 1)
	}
}

// untrack is the reverse of track. It comes before any change of the lease's seats or extras.
func (l *Lease) untrack() {
	if l.tracked {
		l.tracked = false
		l.pool.index.count(l, -1)
	}
}

// add counts seats as in use, or as free if sign is −1.
func (p *Pool) add(allocations []stored.Allocation, sign int64) {
	for _, s := range allocations {
		l := p.tenant.License(s.License)
		l.InUse.Commit, l.InUse.Overage = l.InUse.Commit+sign*s.Commit, l.InUse.Overage+sign*s.Overage
		p.seats.Commit, p.seats.Overage = p.seats.Commit+sign*s.Commit, p.seats.Overage+sign*s.Overage
	}
}

// count adds a lease, or with the sign −1 removes it.
func (ix *poolIndex) count(l *Lease, sign int64) {
	x := l.extra
	if x.Generation == l.pool.Generation {
		ix.countForRules(l, sign)
	}
	ix.countUses(l.key, sign*x.Uncounted)
	if x.Weighed != nil {
		ix.countWeighed(l, sign)
	}
	if x.Borrowed {
		ix.borrowed += sign * int64(l.commit)
		ix.lent.Place(l, sign, oldestFirst)
		container.Count(ix.lentOf, l.Product(), sign*l.Count())
		if t := l.pool.tenant; int64(ix.lent.Size) == max(0, sign) { // its first, or its last
			t.lending = container.Placed(t.lending, l.pool, sign, byPoolNumber)
		}
		for _, s := range l.allocations() {
			l.pool.tenant.License(s.License).Borrowed += sign * s.Commit
		}
	}
	if x.Declines && !x.Borrowed {
		for _, s := range l.allocations() {
			l.pool.tenant.License(s.License).Declining += sign * s.Commit
		}
	}
	if x.Surplus != 0 {
		for _, s := range l.allocations() {
			l.pool.tenant.License(s.License).Surplus += sign * s.Commit
		}
	}
	if x.IdleMillis != 0 {
		ix.idle.Place(l, sign, longestIdleFirst)
	}
	if x.Counting || x.FreeUntilMillis != 0 {
		if ix.metered[l.holder()] == nil {
			ix.metered[l.holder()] = make(map[*Lease]struct{})
		}
		mark(ix.metered[l.holder()], l, sign)
		if len(ix.metered[l.holder()]) == 0 {
			delete(ix.metered, l.holder())
		}
		if l.overage > 0 && (x.Person == "" || x.Exempt > 0) { // a charged person stays charged until the period ends
			_, last := stored.Divided(l.allocations(), 0, 1)
			paying := len(ix.overage) > 0
			container.PlaceUnder(ix.overage, last[0].License, l, sign, oldestFirst)
			if t := l.pool.tenant; paying != (len(ix.overage) > 0) {
				t.paying = container.Placed(t.paying, l.pool, sign, byPoolNumber)
			}
		}
	}
	if x.ShareKey != "" {
		addToSet(ix.shares, x.ShareKey, l, l.ownSeats(), sign)
	}
	if ix.away != nil {
		ix.countAway(l, sign)
	}
	if x.Counting {
		addToSet(ix.counting, x.Person, l, l.countedSeats(), sign)
		for _, s := range l.allocations() {
			l.pool.tenant.License(s.License).Counting += sign * s.Overage
		}
	}
	if x.Orphaned {
		ix.orphaned.Place(l, sign, oldestFirst)
		if x.ShareKey != "" && l.ownSeats() > 0 {
			addToSet(ix.lapsing, x.ShareKey, l, l.ownSeats(), sign)
		}
	}
	if x.Counting && x.Exempt > 0 {
		ix.exempt += sign * x.Exempt
		ix.exempted.Place(l, sign, oldestFirst)
	}
}

func (ix *poolIndex) countUses(k *keys.Key, uses int64) {
	ix.uncounted += uses
	container.Count(ix.uncountedOf, k, uses)
}

func (ix *poolIndex) countForRules(l *Lease, sign int64) {
	x := l.extra
	ix.addRuleUses(x.RuleUses, sign)
	for _, t := range x.RuleUses {
		if limit := (rules.Limit{Rule: t.Rule, Name: t.Name}); x.ShareKey != "" && limit.OfComponent() {
			container.Count(ix.sharedFor, sharedLimit{x.ShareKey, limit}, sign*t.Seats)
		}
		if !x.Borrowed {
			continue
		}
		container.Count(ix.borrowedFor, rules.Limit{Rule: t.Rule, Name: t.Name}, sign*t.Seats)
		if t.Reserved {
			ix.borrowedReserved += sign * t.Seats
		}
	}
	if int64(l.commit) > stored.ReservedIn(x.RuleUses) {
		for _, rule := range x.Standby {
			container.PlaceUnder(ix.standby, rule, l, sign, oldestFirst)
		}
	}
}

// countWeighed adds a lease with a weight, or with the sign −1 removes it.
func (ix *poolIndex) countWeighed(l *Lease, sign int64) {
	if l.pool.tenant.running == nil {
		l.pool.tenant.running = map[core.ProductID][]*Pool{}
	}
	if ix.running == nil {
		ix.running, ix.instances = map[core.ProductID]int64{}, map[instance]int64{}
		ix.away = map[core.ProductID]container.Sorted[*Lease]{}
		ix.overageOf, ix.uncountedFor = map[core.ProductID]int64{}, map[core.ProductID]int64{}
	}
	ix.weighed += sign * l.ownSeats()
	container.Count(ix.overageOf, l.Product(), sign*int64(l.overage))
	container.Count(ix.uncountedFor, l.Product(), sign*l.extra.Uncounted)
	ix.uncountedWeighed += sign * l.extra.Uncounted
	same := instance{l.extra.ShareKey, l.Product(), l.Count()}
	if same.shareKey != "" {
		before := ix.instances[same]
		container.Count(ix.instances, same, sign)
		if before > 0 && before+sign > 0 {
			return
		}
	}
	ran := ix.running[same.product] > 0
	container.Count(ix.running, same.product, sign*same.count)
	if t := l.pool.tenant; ran != (ix.running[same.product] > 0) {
		container.SetList(t.running, same.product, container.Placed(t.running[same.product], l.pool, sign, byPoolNumber))
	}
}

func (ix *poolIndex) addRuleUses(ruleUses []stored.RuleUse, sign int64) {
	for _, t := range ruleUses {
		container.Count(ix.ruleUses, rules.Limit{Rule: t.Rule, Name: t.Name}, sign*t.Seats)
		if t.Reserved {
			ix.reserved += sign * t.Seats
		}
	}
}

func mark(set map[*Lease]struct{}, l *Lease, sign int64) {
	if sign > 0 {
		set[l] = struct{}{}
	} else {
		delete(set, l)
	}
}

func addToSet(sets map[string]*leaseSet, key string, l *Lease, seats, sign int64) {
	set := sets[key]
	if set == nil {
		set = &leaseSet{leases: make(map[*Lease]struct{}), sizes: make(map[int64]int64)}
		sets[key] = set
	}
	mark(set.leases, l, sign)
	container.Count(set.sizes, seats, sign)
	set.seats, set.commit = set.seats+sign*seats, set.commit+sign*int64(l.commit)
	if l.Borrowed() {
		set.lent += sign * int64(l.commit)
	}
	if len(set.leases) == 0 {
		delete(sets, key)
	}
}

// countRules sets the rule usage in x for the own seats of an untracked lease.
func countRules(x *stored.Extra, p *Pool, f *rules.Match, commit, overage int64) {
	x.RuleUses, x.Standby, x.Generation = p.index.ruleUsesFor(f, commit, overage), nil, 0
	if p.Merged() && commit+overage > stored.ReservedIn(x.RuleUses) {
		x.Standby = f.Reserves
	}
	if len(x.RuleUses)+len(x.Standby) > 0 {
		x.Generation = p.Generation
	}
}

// dropRuleUses begins a generation in which none of a pool's leases and holds count for a rule yet.
func (lg *Ledger) dropRuleUses(p *Pool) {
	ix := p.indexed()
	p.Generation, p.Recounting = p.Generation+1, ix.rules.Counts
	clear(ix.ruleUses)
	clear(ix.standby)
	clear(ix.borrowedFor)
	clear(ix.sharedFor)
	ix.reserved, ix.borrowedReserved, ix.freed = 0, 0, nil
}

// accrue brings a license's counters up to the clock. It must run before the license changes:
// it adds up seat time, and if a month, day or hour has ended, closes its record exactly at
// the boundary.
func (lg *Ledger) accrue(l *supply.License) {
	if u := &l.Usage.Month; u.Period == lg.Month() && u.ChangedMillis == lg.Now {
		return
	}
	lg.touchLicense(l)
	lg.decider.SeriesOf(l).Accrue(lg.Store)
}

// countPeaks adds a lease's new seats to the peaks of their licenses. Only a grant triggers an overage warning.
func (lg *Ledger) countPeaks(l *Lease, granted bool) {
	for _, s := range l.allocations() {
		lic := l.pool.tenant.License(s.License)
		lg.decider.SeriesOf(lic).CountPeaks()
		if s.Overage > 0 && granted {
			lg.Host.OverageGranted(lic)
		} else if s.Overage > 0 {
			lic.Usage.Month.OveragePeak = max(lic.Usage.Month.OveragePeak, lic.InUse.Overage)
		}
	}
}

// handOverTime is how long, in ms, the leases of an ended license may await reassignment without counting toward its peaks.
const handOverTime = 60_000

// uncountHandedOver takes the seats that a license has just handed over off the peaks of the periods that began with its end.
func (lg *Ledger) uncountHandedOver(l *supply.License) {
	if l.Serving() || l.Usage.Recent == nil || lg.Now-l.EndMillis >= handOverTime {
		return
	}
	lg.decider.SeriesOf(l).ResetPeaks(l.EndMillis)
}

// countRefusal counts a refusal of a known key. lic is nil if no license was involved.
func (lg *Ledger) countRefusal(lic *supply.License, code core.Code) {
	if lic == nil {
		return
	}
	lg.accrue(lic)
	lg.decider.SeriesOf(lic).CountRefusal(code)
	lg.touchLicense(lic)
}

// countRun adds a lease with a weight to its license's run counters, or removes it if sign is −1.
func (lg *Ledger) countRun(l *Lease, sign int64) {
	if w := l.weighed(); w != nil {
		lg.accrue(l.license)
		lg.touchLicense(l.license)
		if sign > 0 {
			w.Unversioned = false
		}
		r := l.run()
		r.RunTo(lg.Now)
		r.Seats, r.Units = r.Seats+sign*l.Count(), r.Units+sign*l.seats()
	}
}

// run returns the counters that a lease with a weight counts in.
func (l *Lease) run() *usage.RunRecord {
	u, w := &l.license.Usage.Month, l.weighed()
	want := usage.RunRecord{Product: w.Product, Version: l.version(), ChangedMillis: u.ChangedMillis}
	if w.Unversioned {
		want.Version = ""
	}
	at, found := slices.BinarySearchFunc(u.Runs, want, func(a, b usage.RunRecord) int {
		return cmp.Or(cmp.Compare(a.Product, b.Product), cmp.Compare(a.Version, b.Version))
	})
	if !found && len(u.Runs) >= core.MaxRuns && want.Version != "" {
		w.Unversioned = true
		return l.run()
	} else if !found {
		u.Runs = slices.Insert(u.Runs, at, want)
	}
	return &u.Runs[at]
}

// SeriesOf returns the usage series of a license at the current clock.
func (d Decider) SeriesOf(l *supply.License) *usage.Series {
	return &usage.Series{Counters: &l.Usage, At: &d.Clock, Tenant: TenantOf(l).Number, Number: l.Number(), StartMillis: l.StartMillis, Seats: l.InUse}
}
