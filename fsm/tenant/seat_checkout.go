package tenant

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// licenseFor finds the license of a product that can serve a checkout. It may return one with a refusal.
func (m *Machine) licenseFor(t *tenant, c *license.Checkout, product core.ProductID) (*pool, core.Code, string) {
	lic, code, detail := m.state.findLicense(t, c.VendorID, product)
	if lic == nil {
		return nil, code, detail
	}
	code, detail = m.accepts(lic, c)
	return lic, code, detail
}

// accepts checks a license and its tenant, and the versions of a checkout.
func (m *Machine) accepts(lic *pool, c *license.Checkout) (code core.Code, detail string) {
	format := m.store.Format()
	if !lic.inForce(m.state.clock) {
		if format >= 2 {
			detail = lic.whyInactive(m.state.clock)
		}
		return core.LicenseNotActive, detail
	}
	if code, detail = lic.tenant.refuseStanding(); code != core.OK {
		return code, detail
	}
	if code, detail = lic.acceptsVersion(c.AppVersion, format); code != core.OK {
		return code, detail
	}
	if detail = lic.refuses(c.Caller.LibVersion, format); detail != "" {
		return core.VersionNotAllowed, detail
	}
	if c.Options != nil && c.Options.BorrowMillis > 0 {
		return lic.lends(c.Options.BorrowMillis)
	}
	return core.OK, ""
}

// attempt is a checkout on the long way: one with options, or of a pool with a seating.
type attempt struct {
	want
	checkout *license.Checkout
	options  license.CheckoutOptions
	pools    []*pool // that may serve it, in order

	// The refusal that it gets unless it is served.
	by    *pool // may be nil
	quote quote
}

func (m *Machine) newAttempt(t *tenant, k *key, c *license.Checkout, ticket *hold) *attempt {
	a := &attempt{checkout: c}
	if c.Options != nil {
		a.options = *c.Options
	}
	borrows := a.options.BorrowMillis > 0
	a.want = want{newAsker(k, c.User, c.Caller.Hostname, a.options.Project), c.Count, c.AllowOverage && !borrows, borrows, ticket}
	a.by, a.quote.code, a.quote.detail = m.licenseFor(t, c, c.ProductID)
	switch a.quote.code {
	case core.InvalidField: // the caller's mistake, which a fallback would hide
		return a
	case core.OK:
		a.pools = append(a.pools, a.by)
	default:
	}
	for _, name := range a.options.Fallbacks {
		var code core.Code
		lic := t.licenses[core.LicenseID(name)]
		if lic != nil && (c.VendorID == "" || c.VendorID == lic.VendorID) {
			code, _ = m.accepts(lic, c)
		} else {
			lic, code, _ = m.licenseFor(t, c, core.ProductID(name))
		}
		if code == core.OK && !slices.Contains(a.pools, lic) {
			a.pools = append(a.pools, lic)
		}
	}
	for _, lic := range a.pools {
		lic.seated()
		m.state.accrue(m.store, lic)
	}
	return a
}

// seatCheckout grants a checkout, queues it or refuses it.
func (m *Machine) seatCheckout(t *tenant, k *key, c *license.Checkout) error {
	a := m.newAttempt(t, k, c, nil)
	if m.try(a) {
		return nil
	}
	ended := 0
	for _, lic := range a.pools {
		n, err := m.collect(lic, m.state.clock)
		if err != nil {
			return err
		}
		ended += n
	}
	if m.serveQueues(); ended > 0 && m.try(a) {
		return nil
	}
	if a.options.Waits {
		m.wait(a)
	} else {
		m.refuseAttempt(a)
	}
	return nil
}

func (m *Machine) refuseAttempt(a *attempt) {
	m.refuseCheckout(a.key.tenant, a.key, a.by, a.quote.code, core.LayerNone, a.quote.detail)
}

// try grants a checkout without a ticket if it can, from committed seats of any pool before overage.
func (m *Machine) try(a *attempt) bool {
	var served *pool
	var best quote
	for _, lic := range a.pools {
		q := m.quote(lic, &a.want, m.aheadOf(lic, m.rank(a)))
		switch {
		case q.code == core.OK && (served == nil || q.overage == 0):
			served, best = lic, q
		case q.code != core.OK && (lic == a.by || noSeat(q.code) && !noSeat(a.quote.code)):
			a.by, a.quote = lic, q
		}
		if served != nil && best.overage == 0 {
			break
		}
	}
	if served != nil {
		m.seat(served, a, &best)
	}
	return served != nil
}

// seat grants what a pool has quoted.
func (m *Machine) seat(lic *pool, a *attempt, q *quote) {
	s, t := m.state, lic.tenant
	if a.ticket != nil {
		m.dropHold(a.ticket)
	} else {
		m.stopLingering(lic, a.user, q)
	}
	m.name(lic, a.user)
	x := &leaseExtra{
		Project: a.options.Project, Borrowed: a.borrows, ShareKey: lic.shareKey(&a.want), Shared: q.shared,
		Tallies: lic.seating.talliesFor(&q.fit, q.commit, q.overage),
	}
	l := m.grant(t, a.key, lic, a.checkout, q.commit, q.overage, x)
	if q.credited > 0 {
		m.spendCredit(l, q.credited)
	}
	m.beginUse(l, q.overage-q.paid-q.credited)
	m.result = license.LeaseResult{Lease: s.public(l)}
	m.result.Lease.ExpiresMillis = l.expires
	m.stir(lic) // a ticket may share its seats
}
