package tenant

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A cap on a license is one on its pool. It goes on under the licenses that follow, until one of them has its own.

// heeds reports whether the cap on a license counts for a pool.
func (p *pool) heeds(id core.LicenseID) bool {
	at := slices.IndexFunc(p.supplies, func(l *supply) bool { return l.ID == id })
	if at < 0 {
		return false
	}
	capped := p.supplies[at]
	return capped.serving || capped.StartMillis <= p.SettledMillis && !slices.ContainsFunc(p.supplies, func(l *supply) bool {
		return (l.serving || l.StartMillis > capped.StartMillis && l.StartMillis <= p.SettledMillis) &&
			slices.ContainsFunc(p.tenant.settings.Caps, func(c license.Cap) bool { return c.LicenseID == l.ID })
	})
}

// spent returns a pool's charges of a month less the adjustments to them: all uses, and the amount in one currency.
func (p *pool) spent(month uint32, currency core.Currency) (uses, minor int64) {
	for _, l := range p.supplies {
		var u, m int64
		if l.usage.Month.Period == month {
			u, m = l.usage.Month.OverageUses, l.usage.Month.OverageMinor
		}
		if l.usage.Taken.Month == month {
			u, m = u-l.usage.Taken.Uses, txn.AddUp(m, -l.usage.Taken.Minor)
		}
		if uses += u; l.Currency == currency {
			minor = txn.AddUp(minor, m)
		}
	}
	return uses, minor
}

// under returns the usage that counts against a cap in the current month. concerned is false if the cap doesn't apply to
// charges of this key and license.
func (s *state) under(c *license.Cap, k *keys.Key, l *supply) (uses, minor int64, concerned bool) {
	switch {
	case c.KeyID == "" && l.pool.heeds(c.LicenseID):
		uses, minor = l.pool.spent(s.Month(), l.Currency)
		return uses, minor, true
	case c.KeyID == k.ID && c.LicenseID == "":
		uses, minor = k.SpentIn(s.Month(), l.Currency)
		return uses, minor, true
	}
	return 0, 0, false
}

// uncountedUnder returns the uses that will count against a cap once their free minutes are over, or their offers are taken.
func (p *pool) uncountedUnder(c *license.Cap, k *keys.Key) int64 {
	switch {
	case p.seating == nil:
		return 0
	case c.KeyID != "":
		return p.seating.uncountedOf[k]
	}
	return p.seating.uncounted
}

// countsMoney reports whether charges in a currency count against the cap's amount.
func countsMoney(c *license.Cap, in core.Currency) bool {
	return c.MaxMinor >= 0 && (c.Currency == "" || c.Currency == in)
}

// capPassed reports whether charging so many uses for the overage of some stakes would exceed one of the tenant's monthly caps.
func (s *state) capPassed(k *keys.Key, p *pool, stakes []stake, charged int64) bool {
	t := p.tenant
	for i := range t.settings.Caps {
		c := &t.settings.Caps[i]
		uses, minor, concerned := s.under(c, k, p.lead)
		if !concerned {
			continue
		}
		charged := charged + p.uncountedUnder(c, k)
		if c.MaxUses >= 0 && uses+charged > c.MaxUses {
			return true
		}
		priced := max(0, charged-p.includedLeft(s.Month()))
		if countsMoney(c, p.lead.Currency) && txn.AddUp(minor, s.dearest(t, stakes, priced)) > c.MaxMinor {
			return true
		}
	}
	return false
}

// dearest returns the most that so many uses of the overage of some stakes can cost.
func (s *state) dearest(t *tenant, stakes []stake, uses int64) int64 {
	tiers := s.tiersOf(t, stakes)
	for i := len(tiers) - 1; i >= 0; i-- {
		tiers[i].seats = min(uses, tiers[i].seats)
		uses -= tiers[i].seats
	}
	if len(tiers) > 0 {
		tiers[len(tiers)-1].seats += uses
	}
	return s.price(tiers)
}
