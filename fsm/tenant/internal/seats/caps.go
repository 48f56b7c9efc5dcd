package seats

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A cap on a license applies to its whole pool. It also applies under later licenses, until one of them has its own cap.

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

// Under returns the current month's usage against a cap. concerned is false if the cap does not apply to this key and license.
func (d Decider) Under(c *license.Cap, k *keys.Key, l *License) (uses, minor int64, concerned bool) {
	switch {
	case c.KeyID == "" && l.pool.Heeds(c.LicenseID):
		uses, minor = l.pool.Spent(d.Month(), l.Currency)
		return uses, minor, true
	case c.KeyID == k.ID && c.LicenseID == "":
		uses, minor = k.SpentIn(d.Month(), l.Currency)
		return uses, minor, true
	}
	return 0, 0, false
}

// uncountedUnder returns the uses that will count against a cap once their free minutes are over, or their offers are taken.
func (p *Pool) uncountedUnder(c *license.Cap, k *keys.Key) int64 {
	switch {
	case p.index == nil:
		return 0
	case c.KeyID != "":
		return p.index.uncountedOf[k]
	}
	return p.index.uncounted
}

// CountsMoney reports whether charges in a currency count against the cap's amount.
func CountsMoney(c *license.Cap, in core.Currency) bool {
	return c.MaxMinor >= 0 && (c.Currency == "" || c.Currency == in)
}

// capPassed reports whether charging the given uses for the overage in allocations would exceed one of the tenant's monthly caps.
func (d Decider) capPassed(k *keys.Key, p *Pool, allocations []stored.Allocation, charged int64) bool {
	t := p.tenant
	for i := range t.Settings.Caps {
		c := &t.Settings.Caps[i]
		uses, minor, concerned := d.Under(c, k, p.lead)
		if !concerned {
			continue
		}
		charged := charged + p.uncountedUnder(c, k)
		if c.MaxUses >= 0 && uses+charged > c.MaxUses {
			return true
		}
		priced := max(0, charged-p.IncludedLeft(d.Month()))
		if CountsMoney(c, p.lead.Currency) && txn.AddUp(minor, d.priciest(t, allocations, priced)) > c.MaxMinor {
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
