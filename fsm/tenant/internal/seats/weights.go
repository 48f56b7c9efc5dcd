package seats

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// licensedVersion is VersionFor of a lease.
func (l *Lease) licensedVersion() string {
	if l.weighed() == nil {
		return l.version()
	}
	return l.pool.VersionFor(l.requester())
}

// weighed returns the weight by which a lease has its seats, or nil.
func (l *Lease) weighed() *stored.Weighed {
	if l.extra == nil {
		return nil
	}
	return l.extra.Weighed
}

// Product returns the product that a lease was granted for.
func (l *Lease) Product() core.ProductID {
	if w := l.weighed(); w != nil {
		return core.ProductID(w.Product)
	}
	return l.license.ProductID
}

// Count returns how many seats of its product a lease has, as opposed to units.
func (l *Lease) Count() int64 {
	if w := l.weighed(); w != nil {
		return l.seats() / w.Units
	}
	return l.seats()
}

// units returns how many seats of its pool a lease has for each seat of its product.
func (l *Lease) units() int64 {
	if w := l.weighed(); w != nil {
		return w.Units
	}
	return 1
}

// includedIn reports whether a lease's product is its pool's own, or has a weight for its version in a license for which counts is true.
func (l *Lease) includedIn(counts func(*supply.License) bool) bool {
	return l.weighed() == nil || slices.ContainsFunc(l.pool.Licenses(), func(lic *supply.License) bool {
		w := lic.WeightOf(l.Product())
		if w == nil || !counts(lic) {
			return false
		}
		code, _ := w.Accepts(l.version())
		return code == core.OK
	})
}

// lostWeight reports whether a lease's pool goes on without its product.
func (l *Lease) lostWeight(clock int64) bool {
	return !l.includedIn(func(lic *supply.License) bool {
		return lic.Serving() || lic.Status == core.LicenseSuspended && !lic.Over(clock)
	}) && len(l.pool.InForce()) > 0
}

// addProduct adds the pools that can serve a product to an attempt: its own, and then those that have a weight for it.
// It returns the license of the first, or the refusal that comes closest.
func (e *Engine) addProduct(a *attempt, product core.ProductID) (by *supply.License, code core.Code, detail string) {
	t, c := a.checkout.tenant, a.checkout.Checkout
	product = e.Decider.Known(&t.Table, product)
	weighing, from := t.Weighing[product], len(a.pools)
	if weighing != nil && c.VendorID == "" {
		vendor, sure := e.Decider.VendorFor(&t.Table, product)
		if !sure {
			return nil, core.InvalidField, core.WhySeveralVendors.In("vendor_id")
		}
		ofOne := *c
		ofOne.VendorID, c = vendor, &ofOne
	}
	by, code, detail = e.licenseFor(t, c, product)
	if code == core.OK {
		a.add(PoolOf(by), product)
	}
	for _, l := range weighing {
		if code == core.InvalidField || c.VendorID != "" && c.VendorID != l.VendorID {
			continue
		}
		lic, its, why := e.byWeight(l, c, product)
		if its == core.OK {
			a.add(PoolOf(lic), product)
		}
		if code != core.OK && (its == core.OK || code == core.ProductNotFound || code == core.LicenseNotActive) {
			by, code, detail = lic, its, why
		}
	}
	if weighing != nil { // shared seats of a suite come first
		slices.SortFunc(a.pools[from:], func(p, q *Pool) int {
			return cmp.Or(container.TrueFirst(p.mayShare(&a.want), q.mayShare(&a.want)), supply.ServesFirst(product, &p.Line, &q.Line))
		})
	}
	return by, code, detail
}

// byWeight is inPoolOf for a checkout of a product that a license has a weight for.
func (e *Engine) byWeight(l *supply.License, c *license.Checkout, product core.ProductID) (*supply.License, core.Code, string) {
	e.Pools.catchUp(l)
	if !l.Serving() {
		return l, core.LicenseNotActive, l.WhyInactive(e.Now)
	}
	w, code, detail := PoolOf(l).WeightOf(product, c.AppVersion)
	if code != core.OK {
		return l, code, detail
	}
	if w.Range != nil {
		unversioned := *c
		unversioned.AppVersion, c = "", &unversioned
	}
	return e.inPoolOf(l, c)
}

// A checkout by a weight is subject to the seat rules of the pool's product, and to those of its own. The latter's
// reservations are converted to units. Its limits count seats of the product, also those that share the units of another.

// sharedLimit is a limit of a component within a set of leases that share.
type sharedLimit struct {
	shareKey string
	limit    rules.Limit
}

// withComponents returns the rules of a pool's product, with those of the products that have a weight in it.
func (p *Pool) withComponents(own *rules.Set) *rules.Set {
	var components []rules.Component
	var seen []license.Weights
	for _, l := range p.InForce() {
		if l.Weights() == nil || slices.Contains(seen, l.Seats.Weights) {
			continue
		}
		seen = append(seen, l.Seats.Weights)
		for _, w := range l.Weights() {
			if set := p.tenant.Rules.ByProduct[w.ProductID]; set != nil && w.ProductID != l.ProductID {
				components = append(components, rules.Component{Set: p.ShareOf(set), Units: w.Units})
			}
		}
	}
	if components == nil {
		return own
	}
	if len(seen) > 1 {
		slices.SortFunc(components, func(a, b rules.Component) int {
			return cmp.Or(cmp.Compare(a.ProductID, b.ProductID), cmp.Compare(a.Units, b.Units))
		})
		components = slices.CompactFunc(components, func(a, b rules.Component) bool { return a.ProductID == b.ProductID })
	}
	return own.With(components)
}

// need returns how much room under a limit somebody needs who takes a given number of seats of the pool.
func (ix *poolIndex) need(f *rules.Match, limit rules.Limit, seats int64) int64 {
	if !limit.OfComponent() {
		return seats
	}
	return max(0, cmp.Or(f.Count, (seats+f.Units-1)/f.Units)-ix.sharedFor[sharedLimit{f.ShareKey, limit}])
}

// counted returns a match without the limits under which a requester needs no room because it shares seats.
func (ix *poolIndex) counted(f rules.Match, seats int64) rules.Match {
	if f.ShareKey != "" || seats == 0 {
		f.Limits = slices.DeleteFunc(slices.Clone(f.Limits), func(limit rules.Limit) bool { return ix.need(&f, limit, seats) == 0 })
	}
	return f
}

// needUnder returns the most room under a limit that a ticket needs.
func (h *Hold) needUnder(p *Pool, limit rules.Limit) int64 {
	if limit.OfComponent() {
		return h.Count
	}
	return h.seatsIn(p)
}

// passLimits lets the largest lease of the same product that shares with an untracked one count for its limits.
func (lg *Ledger) passLimits(l *Lease) {
	set := l.pool.index.shares[l.extra.ShareKey]
	if set == nil || !slices.ContainsFunc(l.extra.RuleUses, func(t stored.RuleUse) bool { return !t.Reserved && t.Rule >= rules.PerComponent }) {
		return
	}
	var successor *Lease
	for other := range set.leases { // in any order: the result is the same
		if other.Product() == l.Product() && (successor == nil || cmp.Or(cmp.Compare(successor.Count(), other.Count()), oldestFirst(other, successor)) < 0) {
			successor = other
		}
	}
	if successor != nil {
		lg.recountLeases(successor)
	}
}

func (p *Pool) scope() rules.Scope { return rules.Scope{Book: &p.tenant.Rules, Pooled: p.Merged()} }

// ruleCost returns the work that one call of match takes.
func (p *Pool) ruleCost() int { return p.rules().Cost(&p.tenant.Rules) }

// match returns what the rules of a pool, and of the product that it would serve a requester with, say about the requester.
func (p *Pool) match(a *rules.Requester) rules.Match {
	set := p.rules()
	f := set.Match(p.scope(), a)
	if set.Components != nil {
		if w, _, _ := p.Weigh(a); w != nil {
			set.MatchComponent(p.scope(), a, &w.Weight, &f)
		}
	}
	return f
}
