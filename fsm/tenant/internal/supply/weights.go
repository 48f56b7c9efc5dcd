package supply

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A license can give other products a weight. A checkout of such a product takes that many seats of the license's pool, which are called units. The weights
// of all licenses in force apply to the whole pool, so an add-on need not repeat them. After admission everything is counted in units, and a lease
// counts at the weight in force.

// Weight is a license.Weight in memory.
type Weight struct {
	license.Weight
	Range *license.VersionRange // nil: that of the license that serves
}

// WeightOf returns a license's weight for a product, or nil.
func (l *License) WeightOf(product core.ProductID) *Weight {
	at, found := slices.BinarySearchFunc(l.weights, product, func(w Weight, id core.ProductID) int { return cmp.Compare(w.ProductID, id) })
	if !found {
		return nil
	}
	return &l.weights[at]
}

// Accepts checks a version against the weight's own range.
func (w *Weight) Accepts(version string) (core.Code, string) {
	if w.Range == nil || version == "" {
		return core.OK, ""
	}
	return versionRefusal(w.Range.Check(version, PooledFormat), w.Versions)
}

// WeightOf returns the lowest weight in force that accepts a version of a product, or else one that doesn't; nil: there is none.
func (p *Line) WeightOf(product core.ProductID, version string) (best *Weight, code core.Code, detail string) {
	code = core.LicenseNotActive
	for _, l := range p.force {
		if w := l.WeightOf(product); w != nil && (code != core.OK || w.Units < best.Units) && !l.defers(license.AmendWeights) {
			if its, why := w.Accepts(version); code != core.OK || its == core.OK {
				best, code, detail = w, its, why
			}
		}
	}
	if best == nil {
		detail = core.WhyNoWeight.Text(product)
	}
	return best, code, detail
}

// HasWeights reports whether the seats of a pool are units.
func (p *Line) HasWeights() bool {
	return len(p.lead.weights) > 0 || slices.ContainsFunc(p.force, func(l *License) bool { return len(l.weights) > 0 })
}

// Weigh returns the weight of the first of a requester's products that a pool can serve; nil: that is the pool's own.
func (p *Line) Weigh(a *rules.Requester) (w *Weight, code core.Code, detail string) {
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

// ServesAs reports whether a pool would serve a requester with a product.
func (p *Line) ServesAs(a *rules.Requester, product string) bool {
	_, code, _ := p.Weigh(a)
	return code == core.OK && string(p.ProductFor(a)) == product
}

// ProductFor returns the product that a pool would serve a requester with.
func (p *Line) ProductFor(a *rules.Requester) core.ProductID {
	if w, _, _ := p.Weigh(a); w != nil {
		return w.ProductID
	}
	return p.lead.ProductID
}

// MayServe reports whether a pool has a license in force for one of a requester's products.
func (p *Line) MayServe(a *rules.Requester) bool {
	_, code, _ := p.Weigh(a)
	return len(p.force) > 0 && code == core.OK
}

// VersionFor returns the version of a requester that a pool's licenses have to accept. A weight's own range replaces theirs.
func (p *Line) VersionFor(a *rules.Requester) string {
	if w, _, _ := p.Weigh(a); w != nil && w.Range != nil {
		return ""
	}
	return a.Version
}

// SeatsOf returns the seats of a pool that so many of a requester's product take.
func (p *Line) SeatsOf(a *rules.Requester, count int64) int64 {
	if w, _, _ := p.Weigh(a); w != nil {
		return count * w.Units
	}
	return count
}

// UnitsOf returns how many of the pool's seats one seat of a product takes, or 0 if the product has no weight in force.
func (p *Line) UnitsOf(product core.ProductID) int64 {
	if product == p.lead.ProductID {
		return 1
	}
	if w, _, _ := p.WeightOf(product, ""); w != nil {
		return w.Units
	}
	return 0
}

// UnitsAt is UnitsOf for a version of a product at a later time.
func (p *Line) UnitsAt(product core.ProductID, version string, at int64) (units int64) {
	for _, lic := range p.licenses {
		switch w := lic.WeightOf(product); {
		case !lic.InForce(at):
		case lic.ProductID == product:
			return 1
		case w != nil && !lic.defers(license.AmendWeights):
			if code, _ := w.Accepts(version); code == core.OK {
				units = min(cmp.Or(units, w.Units), w.Units)
			}
		}
	}
	return units
}
