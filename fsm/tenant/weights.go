package tenant

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A license can give other products a weight. A checkout of one then takes so many seats of the license's pool, which are
// called units. The weights of all licenses in force hold for the whole pool, so an add-on need not repeat them.
// Below the checkout all is counted in units, and a lease keeps those that it was granted.

// weight is a license.Weight in memory.
type weight struct {
	license.Weight
	constraint *license.VersionRange // nil: that of the license that serves
}

// weightsOf parses valid weights once for all licenses that have them.
func (s *state) weightsOf(text license.Weights) []weight {
	if text == "" || s.weights[text] != nil {
		return s.weights[text]
	}
	var all []weight
	for _, w := range text.List() {
		constraint, _ := s.constraint(w.Versions, fsm.LatestFormat)
		all = append(all, weight{w, constraint})
	}
	container.Set(&s.weights, text, all)
	return all
}

// listWeights gives a license the weights of its terms, and lists it under their products.
func (s *state) listWeights(l *supply) {
	t, older := l.tenant, func(a, b *supply) int { return cmp.Compare(a.number, b.number) }
	for _, w := range l.weights {
		container.SetList(t.weighing, w.ProductID, container.Placed(t.weighing[w.ProductID], l, -1, older))
	}
	l.weights = s.weightsOf(l.Seats.Weights)
	for _, w := range l.weights {
		container.Set(&t.weighing, w.ProductID, container.Placed(t.weighing[w.ProductID], l, 1, older))
	}
}

// weightOf returns a license's weight for a product, or nil.
func (l *supply) weightOf(product core.ProductID) *weight {
	at, found := slices.BinarySearchFunc(l.weights, product, func(w weight, id core.ProductID) int { return cmp.Compare(w.ProductID, id) })
	if !found {
		return nil
	}
	return &l.weights[at]
}

func (w *weight) accepts(version string) (core.Code, string) {
	if w.constraint == nil || version == "" {
		return core.OK, ""
	}
	return versionRefusal(w.constraint.Check(version, pooledFormat), w.Versions)
}

// weightOf returns the lowest weight in force that accepts a version of a product, or else one that doesn't; nil: there is none.
func (p *pool) weightOf(product core.ProductID, version string) (best *weight, code core.Code, detail string) {
	code = core.LicenseNotActive
	for _, l := range p.force {
		if w := l.weightOf(product); w != nil && (code != core.OK || w.Units < best.Units) && !l.defers(license.AmendWeights) {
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

// weigh returns the weight of the first of an asker's products that a pool can serve; nil: that is the pool's own.
func (p *pool) weigh(a *rules.Requester) (w *weight, code core.Code, detail string) {
	for _, product := range a.Products {
		if core.ProductID(product) == p.lead.ProductID {
			return nil, core.OK, ""
		}
		if w, code, detail = p.weightOf(core.ProductID(product), a.Version); code == core.OK {
			break
		}
	}
	return w, code, detail
}

// servesAs reports whether a pool would serve an asker with a product.
func (p *pool) servesAs(a *rules.Requester, product string) bool {
	w, code, _ := p.weigh(a)
	return code == core.OK && string((&quote{weight: w}).product(p)) == product
}

// versionFor returns the version of an asker that a pool's licenses have to accept. A weight's own range replaces theirs.
func (p *pool) versionFor(a *rules.Requester) string {
	if w, _, _ := p.weigh(a); w != nil && w.constraint != nil {
		return ""
	}
	return a.Version
}

// licensedVersion is versionFor of a lease.
func (l *lease) licensedVersion() string {
	if l.weighed() == nil {
		return l.version()
	}
	return l.pool.versionFor(l.asker())
}

// seatsOf returns the seats of a pool that so many of an asker's product take.
func (p *pool) seatsOf(a *rules.Requester, count int64) int64 {
	if w, _, _ := p.weigh(a); w != nil {
		return count * w.Units
	}
	return count
}

// weighed returns by which weight a lease has its seats; nil: by none.
func (l *lease) weighed() *weighed {
	if l.extra == nil {
		return nil
	}
	return l.extra.Weighed
}

// product returns the one that a lease was granted for, and count how many of it.
func (l *lease) product() core.ProductID {
	if w := l.weighed(); w != nil {
		return core.ProductID(w.Product)
	}
	return l.supply.ProductID
}

func (l *lease) count() int64 {
	if w := l.weighed(); w != nil {
		return l.seats() / w.Units
	}
	return l.seats()
}

// includedIn reports whether a lease's product is its pool's own, or has a weight for its version in one of the licenses that counts says.
func (l *lease) includedIn(counts func(*supply) bool) bool {
	return l.weighed() == nil || slices.ContainsFunc(l.pool.supplies, func(lic *supply) bool {
		w := lic.weightOf(l.product())
		if w == nil || !counts(lic) {
			return false
		}
		code, _ := w.accepts(l.version())
		return code == core.OK
	})
}

// dropped reports whether a lease's pool goes on without its product.
func (l *lease) dropped(clock int64) bool {
	return !l.includedIn(func(lic *supply) bool { return lic.serving || lic.Status == core.LicenseSuspended && !lic.over(clock) }) && len(l.pool.force) > 0
}

// known returns a product as the tenant's licenses spell it. Imports make ids in lower case, while applications go on
// asking for their features as they always did.
func (s *state) known(t *tenant, product core.ProductID) core.ProductID {
	has := func(id core.ProductID) bool { return t.productLicenses(id) != nil || t.weighing[id] != nil }
	if !s.pooling || has(product) {
		return product
	}
	if lower := core.ProductID(core.LowerName(string(product))); has(lower) {
		return lower
	}
	return product
}

// isPlain reports whether only a product's own licenses can serve it, given what looking for those has said.
func (s *state) isPlain(t *tenant, product core.ProductID, own core.Code) bool {
	return t.weighing[product] == nil && (own != core.ProductNotFound || s.known(t, product) == product)
}

// licenseOf returns the license that a refused checkout is recorded for, or nil.
func (s *state) licenseOf(t *tenant, c *license.Checkout) *supply {
	product := s.known(t, c.ProductID)
	own, code, _ := s.findLicense(t, c.VendorID, product)
	for _, l := range t.weighing[product] {
		if (c.VendorID == "" || c.VendorID == l.VendorID) && code != core.OK && (own == nil || l.serving) {
			return l
		}
	}
	return own
}

// vendorFor returns the vendor whose licenses serve a product that has weights; "": there is one at most. It is
// false if several could.
func (s *state) vendorFor(t *tenant, product core.ProductID) (vendor core.VendorID, ok bool) {
	ok = true
	for _, l := range slices.Concat(t.products[product], t.weighing[product]) {
		switch {
		case !l.inForce(s.Now):
		case l.VendorID == t.settings.VendorOf(product):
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
func (m *Machine) addProduct(a *attempt, product core.ProductID) (by *supply, code core.Code, detail string) {
	t, c := a.checkout.tenant, a.checkout.Checkout
	product = m.state.known(t, product)
	weighing, from := t.weighing[product], len(a.pools)
	if weighing != nil && c.VendorID == "" {
		vendor, sure := m.state.vendorFor(t, product)
		if !sure {
			return nil, core.InvalidField, core.WhySeveralVendors.In("vendor_id")
		}
		ofOne := *c
		ofOne.VendorID, c = vendor, &ofOne
	}
	if by, code, detail = m.licenseFor(t, c, product); code == core.OK {
		a.add(by.pool, product)
	}
	for _, l := range weighing {
		if code == core.InvalidField || c.VendorID != "" && c.VendorID != l.VendorID {
			continue
		}
		lic, its, why := m.byWeight(l, c, product)
		if its == core.OK {
			a.add(lic.pool, product)
		}
		if code != core.OK && (its == core.OK || code == core.ProductNotFound || code == core.LicenseNotActive) {
			by, code, detail = lic, its, why
		}
	}
	if weighing != nil { // a holder who has a suite's seat takes no other, and a renewal doesn't make a pool younger
		slices.SortFunc(a.pools[from:], func(p, q *pool) int {
			return cmp.Or(container.TrueFirst(p.mayShare(&a.want), q.mayShare(&a.want)), container.TrueFirst(p.lead.ProductID == product, q.lead.ProductID == product),
				cmp.Compare(p.supplies[0].number, q.supplies[0].number))
		})
	}
	return by, code, detail
}

// byWeight is inPoolOf for a checkout of a product that a license has a weight for.
func (m *Machine) byWeight(l *supply, c *license.Checkout, product core.ProductID) (*supply, core.Code, string) {
	if m.catchUp(l); !l.serving {
		return l, core.LicenseNotActive, l.whyInactive(m.state.Now)
	}
	w, code, detail := l.pool.weightOf(product, c.AppVersion)
	if code != core.OK {
		return l, code, detail
	}
	if w.constraint != nil {
		unversioned := *c
		unversioned.AppVersion, c = "", &unversioned
	}
	return m.inPoolOf(l, c)
}
