package supply

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A cap on a license applies to its whole pool. It also applies under later licenses, until one of them has its own cap.
// It follows the pool's product into other pools, and so do the products that have left the pool.

// Heeds reports whether the cap on a license applies to the pool.
func (p *Line) Heeds(id core.LicenseID) bool {
	at := slices.IndexFunc(p.licenses, func(l *License) bool { return l.ID == id })
	if at < 0 {
		return false
	}
	capped := p.licenses[at]
	return capped.serving || capped.StartMillis <= p.SettledMillis && !slices.ContainsFunc(p.licenses, func(l *License) bool {
		return (l.serving || l.StartMillis > capped.StartMillis && l.StartMillis <= p.SettledMillis) &&
			slices.ContainsFunc(p.table.Settings.Caps, func(c license.Cap) bool { return c.LicenseID == l.ID })
	})
}

// Spent returns a pool's charges of a month less the adjustments to them: all uses, and the amount in one currency.
func (p *Line) Spent(month uint32, currency core.Currency) (uses, minor int64) {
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

// CountsMoney reports whether charges in a currency count against the cap's amount.
func CountsMoney(c *license.Cap, in core.Currency) bool {
	return c.MaxMinor >= 0 && (c.Currency == "" || c.Currency == in)
}

// passesCapTo reports whether a cap on a license has applied under another of its line. Renewals with the same weights count as one license.
func (l *License) passesCapTo(o *License) bool {
	for l.predecessor != nil && l.predecessor.Seats.Weights == l.Seats.Weights {
		l = l.predecessor
	}
	return o.StartMillis <= l.line.SettledMillis && !o.Ended(l.StartMillis) && !o.revokedBefore(max(l.StartMillis, o.StartMillis))
}

// cappedWeight returns the first weight that a product has had under a license's cap, or nil.
func (l *License) cappedWeight(product core.ProductID) *Weight {
	for _, o := range l.line.licenses {
		if w := o.WeightOf(product); w != nil && l.passesCapTo(o) {
			return w
		}
	}
	return nil
}

// capsElsewhere reports whether a cap on a license applies to a product in other pools.
func (l *License) capsElsewhere(product core.ProductID) bool {
	return l.line.Unified && (l.ProductID == product || l.cappedWeight(product) != nil && l.line.UnitsOf(product) == 0 && l.line.lead.Status != core.LicenseSuspended)
}

// Capped yields the products that a cap on a license applies to in other pools, with those pools.
func (l *License) Capped(yield func(*Line, core.ProductID) bool) {
	products := []core.ProductID{l.ProductID}
	for _, o := range l.line.licenses {
		if o.serving || o.Seats.Weights == l.line.lead.Seats.Weights && l.line.lead.serving {
			continue // none of its products has left
		}
		for _, w := range o.weights {
			products = append(products, w.ProductID)
		}
	}
	slices.Sort(products)
	for _, product := range slices.Compact(products) {
		for _, p := range l.line.Siblings(product) {
			if l.capsElsewhere(product) && !yield(p, product) {
				return
			}
		}
	}
}

// AsCapped converts a product's uses in another pool to those of a license's own, rounding up.
func (l *License) AsCapped(p *Line, product core.ProductID, uses int64) int64 {
	if w := l.cappedWeight(product); w != nil {
		uses *= w.Units
	}
	units := p.UnitsOf(product)
	for _, ended := range slices.Backward(p.licenses) {
		if w := ended.WeightOf(product); w != nil && ended.StartMillis <= p.SettledMillis {
			units = cmp.Or(units, w.Units)
		}
	}
	return (uses + max(1, units) - 1) / max(1, units)
}

// SpentUnderCap is Spent for all that a cap on a license applies to. live reports whether another pool has any of that in force.
func (l *License) SpentUnderCap(month uint32, currency core.Currency) (uses, minor int64, live bool) {
	uses, minor = l.line.Spent(month, currency)
	for p, product := range l.Capped {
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
		uses, minor, live = uses+l.AsCapped(p, product, u), txn.AddUp(minor, m), live || len(p.force) > 0 && p.UnitsOf(product) > 0
	}
	return uses, minor, live
}

// Under returns the current month's usage against a cap, and how many of its uses some more of a license's would be. concerned is false if the
// cap does not apply to this key, license and product.
func (d *Moment) Under(c *license.Cap, k *keys.Key, l *License, product core.ProductID, more int64) (uses, minor, added int64, concerned bool) {
	switch capped := l.line.table.Licenses[c.LicenseID]; {
	case c.KeyID == k.ID && c.LicenseID == "":
		uses, minor = k.SpentIn(d.Month(), l.Currency)
	case c.KeyID != "" || capped == nil || capped.VendorID != l.VendorID || capped.line != l.line && !capped.capsElsewhere(product) || !capped.line.Heeds(capped.ID):
		return 0, 0, 0, false
	default:
		uses, minor, _ = capped.SpentUnderCap(d.Month(), l.Currency)
		if capped.line != l.line {
			more = capped.AsCapped(l.line, product, more)
		}
	}
	return uses, minor, more, true
}
