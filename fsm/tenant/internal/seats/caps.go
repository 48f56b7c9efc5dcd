package seats

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A cap on a license applies to its whole pool. It also applies under later licenses, until one of them has its own cap.
// It follows the pool's product into other pools, and so do the products that have left the pool.

// Heeds reports whether the cap on a license applies to the pool.
func (p *Pool) Heeds(id core.LicenseID) bool {
	at := slices.IndexFunc(p.licenses, func(l *License) bool { return l.ID == id })
	if at < 0 {
		return false
	}
	capped := p.licenses[at]
	return capped.serving || capped.StartMillis <= p.SettledMillis && !slices.ContainsFunc(p.licenses, func(l *License) bool {
		return (l.serving || l.StartMillis > capped.StartMillis && l.StartMillis <= p.SettledMillis) &&
			slices.ContainsFunc(p.tenant.Settings.Caps, func(c license.Cap) bool { return c.LicenseID == l.ID })
	})
}

// Spent returns a pool's charges of a month less the adjustments to them: all uses, and the amount in one currency.
func (p *Pool) Spent(month uint32, currency core.Currency) (uses, minor int64) {
	for _, l := range p.licenses {
		var u, m int64
		if l.Usage.Month.Period == month {
			u, m = l.Usage.Month.OverageUses, l.Usage.Month.OverageMinor
		}
		if l.Usage.Taken.Month == month {
			u, m = u-l.Usage.Taken.Uses, txn.AddUp(m, -l.Usage.Taken.Minor)
		}
		uses += u
		if l.Currency == currency {
			minor = txn.AddUp(minor, m)
		}
	}
	return uses, minor
}

// capsElsewhere reports whether a cap on a license applies to a product in other pools.
func (l *License) capsElsewhere(product core.ProductID) bool {
	return l.tenant.spansPools() && (l.ProductID == product || l.WeightOf(product) != nil && l.pool.unitsOf(product) == 0)
}

// capped yields the products that a cap on a license applies to in other pools, with those pools.
func (l *License) capped(yield func(*Pool, core.ProductID) bool) {
	for i, product := 0, l.ProductID; ; i, product = i+1, l.weights[i].ProductID {
		if l.capsElsewhere(product) {
			for _, p := range l.pool.siblings(product) {
				if !yield(p, product) {
					return
				}
			}
		}
		if i == len(l.weights) || l.serving {
			return
		}
	}
}

// asCapped converts a product's uses in another pool to those of a license's own, rounding up.
func (l *License) asCapped(p *Pool, product core.ProductID, uses int64) int64 {
	if w := l.WeightOf(product); w != nil {
		uses *= w.Units
	}
	units := p.unitsOf(product)
	for _, ended := range slices.Backward(p.licenses) {
		if w := ended.WeightOf(product); w != nil && ended.StartMillis <= p.SettledMillis {
			units = cmp.Or(units, w.Units)
		}
	}
	return (uses + max(1, units) - 1) / max(1, units)
}

// SpentUnderCap is Spent for all that a cap on a license applies to. live reports whether another pool has any of that in force.
func (l *License) SpentUnderCap(month uint32, currency core.Currency) (uses, minor int64, live bool) {
	uses, minor = l.pool.Spent(month, currency)
	for p, product := range l.capped {
		var u, m int64
		for _, lic := range p.licenses {
			its := lic.Usage.ChargedFor(month, product)
			u += its.Uses
			if lic.Currency == currency {
				m = txn.AddUp(m, its.Minor)
			}
		}
		if product == p.lead.ProductID {
			u, m = p.Spent(month, currency)
		}
		uses, minor, live = uses+l.asCapped(p, product, u), txn.AddUp(minor, m), live || len(p.force) > 0 && p.unitsOf(product) > 0
	}
	return uses, minor, live
}

// Under returns the current month's usage against a cap, and how many of its uses some more of a license's would be. concerned is false if the
// cap does not apply to this key, license and product.
func (d Decider) Under(c *license.Cap, k *keys.Key, l *License, product core.ProductID, more int64) (uses, minor, added int64, concerned bool) {
	switch capped := l.tenant.Licenses[c.LicenseID]; {
	case c.KeyID == k.ID && c.LicenseID == "":
		uses, minor = k.SpentIn(d.Month(), l.Currency)
	case c.KeyID != "" || capped == nil || capped.VendorID != l.VendorID || capped.pool != l.pool && !capped.capsElsewhere(product) || !capped.pool.Heeds(capped.ID):
		return 0, 0, 0, false
	default:
		uses, minor, _ = capped.SpentUnderCap(d.Month(), l.Currency)
		if capped.pool != l.pool {
			more = capped.asCapped(l.pool, product, more)
		}
	}
	return uses, minor, more, true
}

// attribute adds the newest charge to its product's. One for the pool as a whole is split among the products by their overage.
func (cs *Charges) attribute(l *License, lease *Lease, shared bool) {
	o, p := &cs.overage, l.pool
	if lease.weighed() != nil {
		o.Weighed = lease.Product()
	}
	if all := p.seats.Overage; shared && all > 0 {
		for product, units := range p.index.overageOf { // in any order: the list is sorted
			l.Usage.ChargeFor(cs.Month(), product, (o.Uses*units+all-1)/all, o.Cost()/all*units+o.Cost()%all*units/all)
		}
	} else if o.Weighed != "" {
		l.Usage.ChargeFor(cs.Month(), o.Weighed, o.Uses, o.Cost())
	}
}

// uncountedUnder returns the uses that will count against a cap once their free minutes are over, or their offers are taken.
func (p *Pool) uncountedUnder(c *license.Cap, k *keys.Key, product core.ProductID) int64 {
	switch capped := p.tenant.Licenses[c.LicenseID]; {
	case p.index == nil:
		return 0
	case c.KeyID != "":
		return p.index.uncountedOf[k]
	case capped != nil && capped.pool != p && product != p.lead.ProductID:
		return p.index.uncounted - p.index.uncountedWeighed + p.index.uncountedFor[product]
	}
	return p.index.uncounted
}

// uncountedBeside returns the uses and their cost that will count against a cap on a license in other pools than p.
func (d Decider) uncountedBeside(p *Pool, c *license.Cap) (uses, minor int64) {
	capped := p.tenant.Licenses[c.LicenseID]
	if capped == nil {
		return 0, 0
	}
	add := func(other *Pool, product core.ProductID) bool {
		if its := other.uncountedUnder(c, nil, product); other != p {
			uses, minor = uses+capped.asCapped(other, product, its), txn.AddUp(minor, license.Price(other.lead.OverageFee(d.Now), its))
		}
		return true
	}
	add(capped.pool, capped.ProductID)
	capped.capped(add)
	return uses, minor
}

// CountsMoney reports whether charges in a currency count against the cap's amount.
func CountsMoney(c *license.Cap, in core.Currency) bool {
	return c.MaxMinor >= 0 && (c.Currency == "" || c.Currency == in)
}

// capPassed reports whether charging the given uses for the overage in allocations would exceed one of the tenant's monthly caps.
func (d Decider) capPassed(k *keys.Key, p *Pool, product core.ProductID, allocations []stored.Allocation, charged int64) bool {
	t := p.tenant
	for i := range t.Settings.Caps {
		c := &t.Settings.Caps[i]
		charged := charged + p.uncountedUnder(c, k, product)
		uses, minor, added, concerned := d.Under(c, k, p.lead, product, charged)
		if !concerned {
			continue
		}
		usesBeside, minorBeside := d.uncountedBeside(p, c)
		if c.MaxUses >= 0 && uses+usesBeside+added > c.MaxUses {
			return true
		}
		priced := max(0, charged-p.IncludedLeft(d.Month()))
		if CountsMoney(c, p.lead.Currency) && txn.AddUp(txn.AddUp(minor, minorBeside), d.priciest(t, allocations, priced)) > c.MaxMinor {
			return true
		}
	}
	return false
}

// priciest returns the highest possible cost of the given uses of the overage in allocations.
func (d Decider) priciest(t *Tenant, allocations []stored.Allocation, uses int64) int64 {
	tiers := d.tiersOf(t, allocations)
	for i := len(tiers) - 1; i >= 0; i-- {
		tiers[i].seats = min(uses, tiers[i].seats)
		uses -= tiers[i].seats
	}
	if len(tiers) > 0 {
		tiers[len(tiers)-1].seats += uses
	}
	return d.price(tiers)
}
