package seats

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// attribute adds the newest charge to its product's. One for the pool as a whole is split among the products by their overage.
func (cs *Charges) attribute(l *supply.License, lease *Lease, shared bool) {
	o, p := &cs.overage, PoolOf(l)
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
	case capped != nil && PoolOf(capped) != p && product != p.Lead().ProductID:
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
	add := func(other *supply.Line, product core.ProductID) bool {
		if its := whole(other).uncountedUnder(c, nil, product); other != &p.Line {
			uses, minor = uses+capped.AsCapped(other, product, its), txn.AddUp(minor, license.Price(other.Lead().OverageFee(d.Now), its))
		}
		return true
	}
	add(capped.Line(), capped.ProductID)
	capped.Capped(add)
	return uses, minor
}

// capPassed reports whether charging the given uses for the overage in allocations would exceed one of the tenant's monthly caps.
func (d Decider) capPassed(k *keys.Key, p *Pool, product core.ProductID, allocations []stored.Allocation, charged int64) bool {
	t := p.tenant
	for i := range t.Settings.Caps {
		c := &t.Settings.Caps[i]
		charged := charged + p.uncountedUnder(c, k, product)
		uses, minor, added, concerned := d.Under(c, k, p.Lead(), product, charged)
		if !concerned {
			continue
		}
		usesBeside, minorBeside := d.uncountedBeside(p, c)
		if c.MaxUses >= 0 && uses+usesBeside+added > c.MaxUses {
			return true
		}
		priced := max(0, charged-p.IncludedLeft(d.Month()))
		if supply.CountsMoney(c, p.Lead().Currency) && txn.AddUp(txn.AddUp(minor, minorBeside), d.Priciest(&t.Table, allocations, priced)) > c.MaxMinor {
			return true
		}
	}
	return false
}
