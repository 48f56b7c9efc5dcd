package promises

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// The other judges know only pools and their units, so leases and tickets are converted as they are read. These judge
// the conversion, and what concerns a product that has a weight.

// components may have weights: sim has licenses as well, the others only weights.
var components = []core.ProductID{"sim", "fem", "cam"}

// weigh gives the terms of a pool weights and attributes, and seats for them.
func (a *author) weigh(l *license.License) {
	var weights []license.Weight
	for _, product := range components {
		if product != l.ProductID && a.IntN(8) < map[bool]int{true: 7, false: 3}[l.ProductID == "cad" && product != "sim"] {
			w := license.Weight{ProductID: product, Units: 1, Versions: sometimes(a, "versions", 4, "<2.0.0", ">=2.0.0")}
			if l.Seats.Share == core.ShareNone || a.IntN(4) == 0 {
				w.Units = pick[int64](a, 1, 2, 2, 3)
			}
			weights = append(weights, w)
		}
	}
	l.CommitQty, l.MaxOverage = 2*l.CommitQty+a.Int64N(2), 2*l.MaxOverage
	l.Seats.Weights, l.Seats.Attributes = license.WeightsOf(weights), sometimes(a, "attributes", 2, `{"edition":"pro"}`, `{"edition":"lite"}`)
}

// asked returns a product that a program may ask for, or that rules may be for.
func (a *author) asked() core.ProductID {
	if a.weighs && a.IntN(4) > 0 {
		return pick(a, components...)
	}
	return a.product()
}

func (l *sold) weight(product core.ProductID) (license.Weight, bool) {
	at := slices.IndexFunc(l.weights, func(w license.Weight) bool { return w.ProductID == product })
	if at < 0 {
		return license.Weight{}, false
	}
	return l.weights[at], true
}

// weight returns the lowest one that a pool has in force for a version of a product. Without Units it has none.
func (w *world) weight(pool, product core.ProductID, version string) (lowest license.Weight) {
	if pool == product {
		return license.Weight{ProductID: product, Units: 1}
	}
	for _, l := range w.pools[pool] {
		if its, has := l.weight(product); has && l.inForce(w.now) && inRange(its.Versions, version) && (lowest.Units == 0 || its.Units < lowest.Units) {
			lowest = its
		}
	}
	return lowest
}

// takes returns the weight by which a pool serves a program: that of the product that it has, or else of the first that it wants.
func (w *world) takes(p *program, pool core.ProductID) (weight license.Weight) {
	if p.granted() {
		return w.weight(pool, p.product, p.wish.AppVersion)
	}
	for _, product := range p.products() {
		if weight = w.weight(pool, product, p.wish.AppVersion); weight.Units > 0 {
			break
		}
	}
	return weight
}

// wants returns the units that a program would take of a pool.
func (w *world) wants(p *program, pool core.ProductID) int64 {
	return p.wish.Count * w.takes(p, pool).Units
}

// mayKeep returns the most units of a pool that can be kept for the parts of a program, by any weight that it has ever had.
func (w *world) mayKeep(p *program, pool core.ProductID) (units int64) {
	for _, part := range p.job {
		var heaviest int64
		for _, product := range part.products() {
			heaviest = max(heaviest, w.heaviest[[2]core.ProductID{pool, product}])
		}
		units += part.wish.Count * heaviest
	}
	return units
}

// hasVersion reports whether a license is for the version of a program. Of equal weights, any may count.
func (w *world) hasVersion(l *sold, p *program, surely bool) bool {
	if inRange(l.Constraint, p.wish.AppVersion) {
		return true
	}
	lowest, ranges := w.takes(p, l.ProductID), map[bool]bool{}
	for _, o := range w.pools[l.ProductID] {
		if its, has := o.weight(lowest.ProductID); has && o.inForce(w.now) && its.Units == lowest.Units && inRange(its.Versions, p.wish.AppVersion) {
			ranges[its.Versions != ""] = true
		}
	}
	return ranges[true] && !(surely && ranges[false])
}

// inUnits converts a lease to its pool's terms.
func inUnits(l *license.Lease) {
	if x := extra(l); x.Pool != "" {
		l.ProductID, l.Count = x.Pool, x.Units
	}
}

// convert judges that the listed leases are what was granted, and converts them and the tickets.
func (w *world) convert(v *view) {
	for i := range v.leases {
		l := &v.leases[i]
		p, product, count := w.byLease[l.ID], l.ProductID, l.Count
		if p == nil {
			w.broken("S1", "a lease is listed that nobody was told of", "%+v", l)
			continue
		}
		if inUnits(l); l.ProductID != p.lease.ProductID {
			w.follow(p, l)
		}
		if product != p.product || count != p.wish.Count {
			w.broken("S2", "a lease changes its product or its count", "%s: %+v", p.name, l)
		}
		if l.Count != p.lease.Count {
			was := *p
			p.reweighed = p.dead
			w.left, p.lease.Count, p.lease.OverageCount = append(w.left, &was), l.Count, 0
		}
		if units := w.wants(p, l.ProductID); units > 0 && l.Count != units && p.format == w.format { // format 2 keeps no version
			w.broken("S1", "a lease counts at another weight than the lowest in force", "%s has %d", p.name, l.Count)
		}
		if lic := w.licenses[l.LicenseID]; extra(l).Attributes != lic.Seats.Attributes && (!lic.AddOn || lic.Seats.Attributes != "") {
			w.broken("S1", "a lease has other attributes than its license", "%s: %s", p.name, extra(l).Attributes)
		}
	}
	for i := range v.tickets {
		t := &v.tickets[i]
		t.Count = w.mayKeep(w.byIntent[t.Intent], "cad") + w.mayKeep(w.byIntent[t.Intent], "sim")
		if !w.weighed && t.With == nil {
			t.Count = w.byIntent[t.Intent].wish.Count
		}
	}
}

// follow notes that a program's lease has passed to another pool.
func (w *world) follow(p *program, l *license.Lease) {
	was := *p
	w.left = append(w.left, &was)
	p.lease.ProductID, p.lease.Count, p.lease.OverageCount, p.dropped = l.ProductID, l.Count, 0, 0
	p.declined = p.declined || w.metering(was.lease.ProductID).Unit == core.UnitUse || !w.oneMeter(was.lease.ProductID)

}

// reservedByWeights returns the most units of a pool that the rules of its components reserve.
func (w *world) reservedByWeights(pool core.ProductID) (units int64) {
	for _, product := range components {
		for _, r := range w.rules[product].Rules {
			if r.Kind == license.RuleReserve && product != pool {
				units += r.Number * w.weight(pool, product, "").Units
			}
		}
	}
	return units
}

// underOwnRule returns the seats of a program's product that count against its rule in a pool: at most, and at least if they are shared.
func (w *world) underOwnRule(r license.SeatRule, p *program, product, pool core.ProductID) (most, least int64) {
	byUser, byHost := map[string]int64{}, map[string]int64{}
	for _, l := range w.seen.leases {
		if o := w.byLease[l.ID]; l.ProductID == pool && o.product == product && w.names(r, o.person()) && (r.Per == "" || l.User == p.wish.User) {
			most, byUser[l.User], byHost[l.Hostname] = most+o.wish.Count, max(byUser[l.User], o.wish.Count), max(byHost[l.Hostname], o.wish.Count)
		}
	}
	if least = most; w.shares(pool) {
		least = min(total(byUser), total(byHost))
	}
	return most, least
}

func total(by map[string]int64) (n int64) {
	for _, one := range by {
		n += one
	}
	return n
}

// withinLimits reports whether the limits of a program's product and of a pool's, which count all pools, surely leave room for it.
func (w *world) withinLimits(p *program, pool core.ProductID) bool {
	held := sum(w.seen.lingering) + w.mayKeep(p, pool)
	if p.inJob() {
		held += w.mayKeep(p, otherPool(pool))
	}
	for _, t := range w.seen.tickets {
		if w.byIntent[t.Intent].fate != p.fate {
			held += t.Count
		}
	}
	for _, product := range []core.ProductID{w.takes(p, pool).ProductID, pool} {
		if product == pool && w.heaviest[[2]core.ProductID{otherPool(pool), product}] == 0 {
			continue // see room
		}
		for _, r := range w.rulesFor(product, license.RuleMax, p.person()) {
			u, _ := w.under(r, p.person(), product, w.seen.leases, nil)
			for _, other := range products {
				if most, _ := w.underOwnRule(r, p, product, other); other != product {
					u.all += most
				}
			}
			if u.all+held > r.Number {
				return false
			}
		}
	}
	return true
}

// beyondOtherPools returns the most seats of a product that run in other pools than one, where those have too few for them.
func (w *world) beyondOtherPools(product, but core.ProductID) (seats int64) {
	free := map[core.ProductID]int64{}
	for _, pool := range products {
		free[pool] = w.bought(pool)
	}
	for i := range w.seen.leases {
		free[w.seen.leases[i].ProductID] -= own(&w.seen.leases[i])
	}
	for _, l := range w.seen.leases {
		if o := w.byLease[l.ID]; l.ProductID != but && o.product == product && (free[l.ProductID] < 0 || w.weight(l.ProductID, product, "").Units == 0) {
			seats += o.wish.Count
		}
	}
	return seats
}

// yields reports whether a product that a program wants runs beyond a pool's licenses. Offers yield to those at work.
func (w *world) yields(p *program) bool {
	return w.weighed && slices.ContainsFunc(p.job, func(part *program) bool {
		return slices.ContainsFunc(part.products(), func(product core.ProductID) bool { return w.beyondOtherPools(product, "") > 0 })
	})
}

// bought returns the seats of a pool's licenses in force.
func (w *world) bought(pool core.ProductID) (seats int64) {
	for _, l := range w.pools[pool] {
		if l.inForce(w.now) {
			seats += l.Total
		}
	}
	return seats
}

// judgeAllPools judges a grant by what all pools together allow of its product. Leases that may share don't count.
func (w *world) judgeAllPools(p *program) {
	var live, allowed int64
	for _, pool := range products {
		units := w.weight(pool, p.product, "").Units
		for _, l := range w.seen.leases {
			if o := w.byLease[l.ID]; l.ProductID == pool && o.product == p.product && !w.shares(pool) && (units == 0 || w.wants(o, pool) > 0) {
				live += o.wish.Count
			}
		}
		if units > 0 {
			allowed += w.bought(pool) / units
		}
	}
	if live > allowed {
		w.broken("S1", "a grant exceeds what was bought in all pools", "%d seats of %s are in use, and %d are licensed", live, p.product, allowed)
	}
}

// judgeWeight judges a grant by its product's weight and rules.
func (w *world) judgeWeight(p *program, adds bool) {
	pool := p.lease.ProductID
	if !slices.Contains(p.products(), p.product) || p.lease.Count != w.wants(p, pool) {
		w.broken("S1", "a grant is not by the lowest weight in force", "%s has %d for %s", p.name, p.lease.Count, p.product)
	}
	if w.shutOut(p.product, p.person()) {
		w.broken("S1", "a grant is against a rule of its product", "%s", p.name)
	}
	for _, r := range w.rulesFor(p.product, license.RuleMax, p.person()) {
		joins := slices.ContainsFunc(w.seen.leases, func(l license.Lease) bool {
			return l.ID != p.lease.ID && w.byLease[l.ID].product == p.product && (l.User == p.lease.User || l.Hostname == p.lease.Hostname)
		})
		_, least := w.underOwnRule(r, p, p.product, pool)
		if _, more := w.underOwnRule(r, p, p.product, otherPool(pool)); w.weight(otherPool(pool), p.product, "").Units > 0 {
			least += more
		}
		if (p.product != pool || adds && !w.shares(pool)) && least > r.Number && !(joins && w.shares(pool)) {
			w.broken("S1", "a grant exceeds a max of its product", "%d seats under %+v", least, r)
		}
	}
}

// dropped reports whether a program's pool goes on without a weight for it.
func (w *world) dropped(p *program) bool {
	pool := w.pools[p.lease.ProductID]
	return p.product != p.lease.ProductID && slices.ContainsFunc(pool, func(l *sold) bool { return l.inForce(w.now) }) &&
		!slices.ContainsFunc(pool, func(l *sold) bool {
			its, has := l.weight(p.product)
			return has && inRange(its.Versions, p.wish.AppVersion) && (l.inForce(w.now) || l.Status == core.LicenseSuspended && w.now < l.end())
		})
}

// judgeDropped judges a heartbeat's reply by whether its product still has a weight.
func (w *world) judgeDropped(p *program, r *license.LeaseResult) {
	switch {
	case !w.dropped(p):
		p.dropped = 0
	case p.dropped == 0:
		p.dropped = w.now
	case r.Code == core.OK && w.now >= p.dropped+7*day:
		w.broken("S3", "a lease is extended after the grace for its weight", "%s", p.name)
	}
}

// runKey names what the runs of a month tell apart.
type runKey struct {
	month   uint32
	product core.ProductID
	version string
}

func runOf(p *program, at int64) runKey {
	version := p.wish.AppVersion
	if p.format < 3 { // it has one only if it waited until the upgrade
		version = p.lease.Version
	}
	return runKey{license.PeriodOf(license.ByMonth, time.UnixMilli(at)), p.product, version}
}

func (w *world) addToRun(r runKey, checkouts, seatMillis, unitMillis int64) {
	sum := w.runs[r]
	if w.runs[r] = [3]int64{sum[0] + checkouts, sum[1] + seatMillis, sum[2] + unitMillis}; w.runs[r] == [3]int64{} {
		delete(w.runs, r)
	}
}

// countRuns adds the time since the last look to the runs of the leases that were listed then.
func (w *world) countRuns(now *view) {
	for _, l := range w.seen.leases {
		p := w.byLease[l.ID]
		is := now.lease(l.ID)
		unforeseen := w.elected == w.now || l.OverageCount > 0 && slices.ContainsFunc(w.pools[l.ProductID], func(l *sold) bool { return l.Seats.Metering.Unit.ByPerson() })
		if unforeseen && (is == nil || is.ProductID != l.ProductID || is.Count != l.Count || w.now-w.looked > day) {
			w.unseen += l.Count * (w.now - w.looked)
			for _, pool := range products {
				w.passed += p.wish.Count * w.heaviest[[2]core.ProductID{pool, p.product}] * (w.now - w.looked)
			}
		}
		for at := w.looked; at < w.now && p.product != l.ProductID; at = nextMonth(at) {
			millis := min(w.now, nextMonth(at)) - at
			w.addToRun(runOf(p, at), 0, p.wish.Count*millis, l.Count*millis)
		}
	}
	w.looked = w.now
}

// judgeRuns takes what the licenses say has run from what the leases say.
func (w *world) judgeRuns() {
	for at := firstDay; at <= w.now && w.weighed; at = nextMonth(at) {
		month := license.PeriodOf(license.ByMonth, time.UnixMilli(at))
		for _, id := range slices.Sorted(maps.Keys(w.licenses)) {
			for _, r := range ask(w, license.QueryRuns, &license.ListRuns{LicenseID: id, Month: month}).Items {
				w.addToRun(runKey{month, r.ProductID, r.Version}, -r.Checkouts, -r.SeatMillis, -r.UnitMillis)
			}
		}
	}
	maps.DeleteFunc(w.runs, func(_ runKey, lacks [3]int64) bool {
		return lacks[0] == 0 && min(lacks[1], lacks[2]) >= -w.passed && max(lacks[1], lacks[2]) <= w.unseen
	})
	if len(w.runs) > 0 {
		r := slices.MinFunc(slices.Collect(maps.Keys(w.runs)), func(a, b runKey) int { return cmp.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
		w.broken("M1", "the runs don't add up to the leases", "%v lacks {checkouts, seat ms, unit ms} %v", r, w.runs[r])
	}
}
