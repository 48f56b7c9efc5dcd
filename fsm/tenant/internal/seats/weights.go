package seats

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A license can give other products a weight. A checkout of such a product takes that many seats of the license's pool, which are called units. The weights
// of all licenses in force apply to the whole pool, so an add-on need not repeat them. After admission everything is counted in units, and a lease
// counts at the weight in force.

// Weight is a license.Weight in memory.
type Weight struct {
	license.Weight
	constraint *license.VersionRange // nil: that of the license that serves
}

// weightsOf parses valid weights once for all licenses that have them.
func (ps *Pools) weightsOf(text license.Weights) []Weight {
	if text == "" || ps.weights[text] != nil {
		return ps.weights[text]
	}
	var all []Weight
	for _, w := range text.List() {
		constraint, _ := ps.Constraint(w.Versions, fsm.LatestFormat)
		all = append(all, Weight{w, constraint})
	}
	container.Set(&ps.weights, text, all)
	return all
}

// listWeights gives a license the weights of its terms, and lists it under their products.
func (ps *Pools) listWeights(l *License) {
	t, older := l.tenant, func(a, b *License) int { return cmp.Compare(a.number, b.number) }
	for _, w := range l.weights {
		container.SetList(t.Weighing, w.ProductID, container.Placed(t.Weighing[w.ProductID], l, -1, older))
	}
	l.weights = ps.weightsOf(l.Seats.Weights)
	for _, w := range l.weights {
		container.Set(&t.Weighing, w.ProductID, container.Placed(t.Weighing[w.ProductID], l, 1, older))
	}
}

// WeightOf returns a license's weight for a product, or nil.
func (l *License) WeightOf(product core.ProductID) *Weight {
	at, found := slices.BinarySearchFunc(l.weights, product, func(w Weight, id core.ProductID) int { return cmp.Compare(w.ProductID, id) })
	if !found {
		return nil
	}
	return &l.weights[at]
}

func (w *Weight) accepts(version string) (core.Code, string) {
	if w.constraint == nil || version == "" {
		return core.OK, ""
	}
	return versionRefusal(w.constraint.Check(version, PooledFormat), w.Versions)
}

// WeightOf returns the lowest weight in force that accepts a version of a product, or else one that doesn't; nil: there is none.
func (p *Pool) WeightOf(product core.ProductID, version string) (best *Weight, code core.Code, detail string) {
	code = core.LicenseNotActive
	for _, l := range p.force {
		if w := l.WeightOf(product); w != nil && (code != core.OK || w.Units < best.Units) && !l.defers(license.AmendWeights) {
			if its, why := w.accepts(version); code != core.OK || its == core.OK {
				best, code, detail = w, its, why
			}
		}
	}
	if best == nil {
		detail = core.WhyNoWeight.Text(product)
	}
	return best, code, detail
}

// weigh returns the weight of the first of a requester's products that a pool can serve; nil: that is the pool's own.
func (p *Pool) weigh(a *rules.Requester) (w *Weight, code core.Code, detail string) {
	for _, product := range a.Products {
		if core.ProductID(product) == p.lead.ProductID {
			return nil, core.OK, ""
		}
		w, code, detail = p.WeightOf(core.ProductID(product), a.Version)
		if code == core.OK {
			break
		}
	}
	return w, code, detail
}

// servesAs reports whether a pool would serve a requester with a product.
func (p *Pool) servesAs(a *rules.Requester, product string) bool {
	w, code, _ := p.weigh(a)
	return code == core.OK && string((&quote{weight: w}).product(p)) == product
}

// versionFor returns the version of a requester that a pool's licenses have to accept. A weight's own range replaces theirs.
func (p *Pool) versionFor(a *rules.Requester) string {
	if w, _, _ := p.weigh(a); w != nil && w.constraint != nil {
		return ""
	}
	return a.Version
}

// licensedVersion is versionFor of a lease.
func (l *Lease) licensedVersion() string {
	if l.weighed() == nil {
		return l.version()
	}
	return l.pool.versionFor(l.requester())
}

// seatsOf returns the seats of a pool that so many of a requester's product take.
func (p *Pool) seatsOf(a *rules.Requester, count int64) int64 {
	if w, _, _ := p.weigh(a); w != nil {
		return count * w.Units
	}
	return count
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
func (l *Lease) includedIn(counts func(*License) bool) bool {
	return l.weighed() == nil || slices.ContainsFunc(l.pool.licenses, func(lic *License) bool {
		w := lic.WeightOf(l.Product())
		if w == nil || !counts(lic) {
			return false
		}
		code, _ := w.accepts(l.version())
		return code == core.OK
	})
}

// dropped reports whether a lease's pool goes on without its product.
func (l *Lease) dropped(clock int64) bool {
	return !l.includedIn(func(lic *License) bool { return lic.serving || lic.Status == core.LicenseSuspended && !lic.Over(clock) }) && len(l.pool.force) > 0
}

// Known returns a product as the tenant's licenses spell it. Imports make ids lower case, while applications keep their own spelling.
func (d Decider) Known(t *Tenant, product core.ProductID) core.ProductID {
	has := func(id core.ProductID) bool { return t.productLicenses(id) != nil || t.Weighing[id] != nil }
	if !d.Pooling || has(product) {
		return product
	}
	if lower := core.ProductID(core.LowerName(string(product))); has(lower) {
		return lower
	}
	return product
}

// isPlain reports whether only a product's own licenses can serve it. own is the result of looking those up.
func (d Decider) isPlain(t *Tenant, product core.ProductID, own core.Code) bool {
	return t.Weighing[product] == nil && (own != core.ProductNotFound || d.Known(t, product) == product)
}

// LicenseOf returns the license that a refused checkout is recorded for, or nil.
func (d Decider) LicenseOf(t *Tenant, c *license.Checkout) *License {
	product := d.Known(t, c.ProductID)
	own, code, _ := d.FindLicense(t, c.VendorID, product)
	for _, l := range t.Weighing[product] {
		if (c.VendorID == "" || c.VendorID == l.VendorID) && code != core.OK && (own == nil || l.serving) {
			return l
		}
	}
	return own
}

// vendorFor returns the vendor whose licenses serve a product that has weights, or "" if none is in force. ok is false if several could.
func (d Decider) vendorFor(t *Tenant, product core.ProductID) (vendor core.VendorID, ok bool) {
	ok = true
	for _, l := range slices.Concat(t.Products[product], t.Weighing[product]) {
		switch {
		case !l.InForce(d.Now):
		case l.VendorID == t.Settings.VendorOf(product):
			return l.VendorID, true
		case vendor == "":
			vendor = l.VendorID
		case vendor != l.VendorID:
			ok = false
		}
	}
	return vendor, ok
}

// addProduct adds the pools that can serve a product to an attempt: its own, and then those that have a weight for it.
// It returns the license of the first, or the refusal that comes closest.
func (e *Engine) addProduct(a *attempt, product core.ProductID) (by *License, code core.Code, detail string) {
	t, c := a.checkout.tenant, a.checkout.Checkout
	product = e.Decider.Known(t, product)
	weighing, from := t.Weighing[product], len(a.pools)
	if weighing != nil && c.VendorID == "" {
		vendor, sure := e.Decider.vendorFor(t, product)
		if !sure {
			return nil, core.InvalidField, core.WhySeveralVendors.In("vendor_id")
		}
		ofOne := *c
		ofOne.VendorID, c = vendor, &ofOne
	}
	by, code, detail = e.licenseFor(t, c, product)
	if code == core.OK {
		a.add(by.pool, product)
	}
	for _, l := range weighing {
		if code == core.InvalidField || c.VendorID != "" && c.VendorID != l.VendorID {
			continue
		}
		lic, its, why := e.byWeight(l, c, product)
		if its == core.OK {
			a.add(lic.pool, product)
		}
		if code != core.OK && (its == core.OK || code == core.ProductNotFound || code == core.LicenseNotActive) {
			by, code, detail = lic, its, why
		}
	}
	if weighing != nil { // shared seats of a suite come first
		slices.SortFunc(a.pools[from:], func(p, q *Pool) int {
			return cmp.Or(container.TrueFirst(p.mayShare(&a.want), q.mayShare(&a.want)), servesFirst(product, p, q))
		})
	}
	return by, code, detail
}

// byWeight is inPoolOf for a checkout of a product that a license has a weight for.
func (e *Engine) byWeight(l *License, c *license.Checkout, product core.ProductID) (*License, core.Code, string) {
	e.Pools.catchUp(l)
	if !l.serving {
		return l, core.LicenseNotActive, l.WhyInactive(e.Now)
	}
	w, code, detail := l.pool.WeightOf(product, c.AppVersion)
	if code != core.OK {
		return l, code, detail
	}
	if w.constraint != nil {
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
	for _, l := range p.force {
		if l.weights == nil || slices.Contains(seen, l.Seats.Weights) {
			continue
		}
		seen = append(seen, l.Seats.Weights)
		for _, w := range l.weights {
			if set := p.tenant.Rules.ByProduct[w.ProductID]; set != nil && w.ProductID != l.ProductID {
				components = append(components, rules.Component{Set: p.share(set), Units: w.Units})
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

func (p *Pool) scope() rules.Scope { return rules.Scope{Book: &p.tenant.Rules, Pooled: p.pooled} }

// ruleCost returns the work that one call of match takes.
func (p *Pool) ruleCost() int { return p.rules().Cost(&p.tenant.Rules) }

// match returns what the rules of a pool, and of the product that it would serve a requester with, say about the requester.
func (p *Pool) match(a *rules.Requester) rules.Match {
	set := p.rules()
	f := set.Match(p.scope(), a)
	if set.Components != nil {
		if w, _, _ := p.weigh(a); w != nil {
			set.MatchComponent(p.scope(), a, &w.Weight, &f)
		}
	}
	return f
}

// productFor returns the product that a pool would serve a requester with.
func (p *Pool) productFor(a *rules.Requester) core.ProductID {
	w, _, _ := p.weigh(a)
	return (&quote{weight: w}).product(p)
}
