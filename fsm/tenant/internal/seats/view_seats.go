package seats

import (
	"cmp"
	"math"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/usage"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Shown returns the public state of a license.
func (d Decider) Shown(l *supply.License) license.LicenseState {
	return d.ShownWith(l, PoolOf(l).Unavailable()[l])
}

// ShownWith is Shown for a caller that already has the license's unavailable seats.
func (d Decider) ShownWith(l *supply.License, its Unavailable) license.LicenseState {
	shown := license.LicenseState{
		License: l.License, CommitInUse: l.InUse.Commit, OverageInUse: l.InUse.Overage,
		Held: l.Aside.InUse() + its.kept, Borrowed: l.Borrowed, Carried: its.carried, Reserved: its.reserved,
	}
	if ix := PoolOf(l).index; ix != nil && l == PoolOf(l).Lead() {
		shown.Waiting = int64(len(ix.waiters))
	}
	shown.License.Status = l.StatusAt(d.Now)
	month := d.Month()
	if u, running := d.SeriesOf(l).In(usage.Month, month); running {
		shown.OverageUses, shown.OverageMinor = u.OverageUses, u.OverageMinor
	}
	if t := &l.Usage.Taken; t.Month == month {
		shown.OverageUses -= t.Uses
		shown.OverageMinor = txn.AddUp(shown.OverageMinor, -txn.AddUp(t.Minor, t.EarlierMinor))
	}
	return shown
}

// FreeSeats returns what a requester whom no rule names could check out of a license in force, and until when a user watches it.
func (d Decider) FreeSeats(l *supply.License, id core.UserID) license.FreeSeats {
	return d.freeBy(l, id, &rules.Match{}, nil)
}

// freeBy is FreeSeats for somebody with reservations, and seats that linger.
func (d Decider) freeBy(l *supply.License, id core.UserID, f *rules.Match, own []*Hold) license.FreeSeats {
	free := license.FreeSeats{
		LicenseID: l.ID, VendorID: l.VendorID, ProductID: l.ProductID, ProductName: cmp.Or(l.ProductName, string(l.ProductID)), InUse: l.InUse.InUse(),
	}
	p, kept := PoolOf(l), &ahead{}
	if ix := p.index; ix != nil {
		kept.allCommit, kept.allOverage = ix.keeping.Size > 0 || p.leadingParts() != nil, ix.willing > 0
		if d.Has(exactKeeping) {
			kept = &ahead{seats: core.Pool{Commit: p.Kept}, allOverage: kept.allOverage && len(ix.lacking) > 0}
		}
		if l == p.Lead() {
			free.Waiting = int64(len(ix.waiters))
		}
	}
	taken, at := p.takenFrom(f, own, kept), slices.Index(p.InForce(), l)
	upTo := func(n int) core.Pool {
		return p.Within(taken, p.InForce()[:n], func(l *supply.License) core.Pool { return roomOf(l, own) })
	}
	seats := plus(upTo(at+1), upTo(max(0, at)), -1) // its share of the pool's
	free.Commit = seats.Commit
	declined := TenantOf(l).Settings.DenyOverage || TenantOf(l).Settings.DenyKept && p.notInUse(p.InForce()).Commit > upTo(len(p.InForce())).Commit
	if !declined && !d.capPassed(&keys.Key{}, p, l.ProductID, []stored.Allocation{{License: l.Number(), Overage: 1}}, 1) {
		free.Overage = max(0, seats.Overage)
	}
	if l.Watchers != nil {
		for _, w := range l.Watchers.Users {
			if w.UserID == id && w.UntilMillis > d.Now {
				free.WatchedMillis = w.UntilMillis
			}
		}
	}
	return free
}

// FreeAround returns the free seats of a license and of its pool's licenses that are open to all users: the first that has any, and the total.
func (d Decider) FreeAround(watched *supply.License) (first license.FreeSeats, all core.Pool) {
	for _, l := range PoolOf(watched).InForce() {
		free := d.FreeSeats(l, "")
		forOthers := l != watched && watched.Serving() && l.ForNamed()
		if free.Commit+free.Overage == 0 || !l.InForce(d.Now) || forOthers {
			continue
		}
		if first.LicenseID == "" {
			first = free
		}
		all.Commit, all.Overage = all.Commit+free.Commit, all.Overage+free.Overage
	}
	return first, all
}

// NextOutcome predicts a one-seat checkout by a new holder whom l would serve and no rule names. by is the license of any overage.
func (d Decider) NextOutcome(l *supply.License, now int64) (outcome string, by *supply.License) {
	p, month := PoolOf(l), usage.Month.Number(now)
	licenses := slices.DeleteFunc(slices.Clone(p.InForce()), func(o *supply.License) bool {
		return o != l && isNarrower(o, l)
	})
	taken, e := p.open(licenses, &rules.Match{}, nil, &ahead{})
	_, overage, code := taken.Grant(e, 1, !TenantOf(l).Settings.DenyOverage)
	if code != core.OK || len(licenses) == 0 {
		return license.NextRefused, l
	}
	if overage == 0 {
		return license.NextCommitted, l
	}
	allocations := d.allocationsFor(licenses, core.Pool{Overage: 1}, nil, &ahead{})
	by = p.tenant.License(allocations[0].License)
	switch {
	case p.tenant.Settings.DenyKept && p.notInUse(licenses).Commit > 0:
		return license.NextRefused, by
	case p.belowPaidPeak(now):
		return license.NextPaid, by
	case month == d.Month() && d.capPassed(&keys.Key{}, p, l.ProductID, allocations, 1):
		return license.NextRefused, by
	case p.IncludedLeft(month) > 0:
		return license.NextIncluded, by
	}
	return license.NextCharged, by
}

// isNarrower reports whether a license may refuse somebody whom another would serve.
func isNarrower(l, than *supply.License) bool {
	byNames := l.ForNamed() && !than.ForNamed()
	byVersions := l.Versions != nil && l.Constraint != than.Constraint
	return includeList(l) != nil || byNames || byVersions
}

// belowPaidPeak reports whether a pool that is charged by its peak counts fewer seats than it has paid for.
func (p *Pool) belowPaidPeak(now int64) bool {
	mt := p.meter()
	return mt != nil && !mt.byHours() && now < mt.UntilMillis && p.countedSeats("") < mt.Paid
}

// maxRulesShown bounds the rules that a user is shown of a license.
const maxRulesShown = 20

// MaxRulesTried bounds the rules of products with a weight that one read tries.
const MaxRulesTried = 10_000

// behindAll is the position of a checkout that does not wait.
var behindAll = position{math.MinInt64, math.MaxUint64}

// FreeTo returns what a user could check out of a license under their address, and by which rules. It ignores host, project and key rules.
func (d Decider) FreeTo(l *supply.License, id core.UserID, budget *int) license.FreeSeats {
	p, set, a := PoolOf(l), rules.None, rules.NewRequester(&keys.Key{}, "", "", "", "")
	if u := TenantOf(l).Rules.People.ByID(id); u != nil { // no rule names a service account
		set, a = p.rules(), rules.NewRequester(a.Key, u.Email, p.tenant.Rules.People.Names.Key(u.Email), "", "")
	}
	f := set.Match(p.scope(), a)
	f.Limits = slices.DeleteFunc(f.Limits, func(limit rules.Limit) bool {
		per := set.Rule(limit.Rule).Per
		return per != "" && per != license.TraitUser
	})
	var own []*Hold
	if p.index != nil {
		own = p.index.lingeringFor(a.Person, &f)
	}
	free := d.freeBy(l, id, &f, own)
	free.Units = p.HasWeights()
	naming, doubtful := set.About(p.scope(), a)
	naming = slices.DeleteFunc(naming, func(i uint32) bool {
		_, doubt := slices.BinarySearch(doubtful, i)
		return doubt && !rules.Restricts(&set.Rules[i])
	})
	for _, i := range naming[:min(len(naming), maxRulesShown)] {
		free.Rules = append(free.Rules, set.Rules[i])
	}
	free.Refusal, free.Detail = d.closedTo(l, a, &f, own)
	if free.Refusal != core.OK {
		free.Commit, free.Overage = 0, 0
		return free
	}
	free.Closed = p.closedProducts(set, a, budget)
	for _, limit := range f.Limits {
		room := p.roomUnder(limit) - p.keptForJob(limit, &behindAll)
		for _, h := range own {
			room += h.Commit + h.Overage
		}
		if free.Room == 0 || room < free.Room {
			free.Room = max(0, room)
		}
		free.Commit = max(0, min(free.Commit, room))
		free.Overage = max(0, min(free.Overage, room-free.Commit))
	}
	return free
}

// closedTo returns the refusal that a requester gets of a license, whatever is free.
func (d Decider) closedTo(l *supply.License, a *rules.Requester, f *rules.Match, own []*Hold) (core.Code, string) {
	p := PoolOf(l)
	if !l.InForce(d.Now) {
		return core.LicenseNotActive, l.WhyInactive(d.Now)
	}
	if code, detail := TenantOf(l).RefuseStanding(); code != core.OK {
		return code, detail
	}
	switch {
	case f.Refusal != "" && (f.Refusal != core.WhyNotIncluded.Text() || !p.rules().IncludesMachines(&p.tenant.Rules)):
		return core.SeatNotAllowed, f.Refusal
	case p.index == nil || a.Person == "":
		return core.OK, ""
	case includeList(l).ByUser(p.scope()) && !includes(l, a):
		return core.SeatNotAllowed, core.WhyNotOnLicense.Text(l.ID)
	case !hasPlaceFor(l, a.Person):
		return core.SeatNotAllowed, core.WhyNotNamed.Text(p.places())
	}
	if _, detail := p.overLimit(f, own, 1, &ahead{behind: &behindAll}); detail != "" {
		return core.SeatLimitReached, detail
	}
	return core.OK, ""
}

// closedProducts returns the products with a weight whose rules refuse a requester, who may still check out the pool's own.
// Once the work budget is spent, the rest count as open.
func (p *Pool) closedProducts(rules *rules.Set, a *rules.Requester, budget *int) (closed []core.ProductID) {
	for _, c := range rules.Components {
		*budget -= 1 + len(c.Rules)
		if *budget < 0 {
			break
		}
		if its := c.Match(p.scope(), a).Refusal; its != "" && (its != core.WhyNotIncluded.Text() || !c.IncludesMachines(&p.tenant.Rules)) {
			closed = append(closed, c.ProductID)
		}
	}
	return closed
}
