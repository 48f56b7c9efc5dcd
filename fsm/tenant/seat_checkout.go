package tenant

import (
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// licenseFor finds the license of a product that can serve a checkout. It may return one with a refusal.
func (m *Machine) licenseFor(t *tenant, c *license.Checkout, product core.ProductID) (*supply, core.Code, string) {
	lic, code, detail := m.state.findLicense(t, c.VendorID, product)
	if lic == nil {
		return nil, code, detail
	}
	return m.inPoolOf(lic, c)
}

// inPoolOf returns a license that accepts a checkout: lic, or else another of its pool. If none does, it returns a refusal.
func (m *Machine) inPoolOf(lic *supply, c *license.Checkout) (*supply, core.Code, string) {
	if m.catchUp(lic); !lic.serving && lic.pool.lead.serving {
		lic = lic.pool.lead
	}
	code, detail := m.accepts(lic, c)
	for _, other := range lic.pool.force {
		if code == core.OK {
			break
		}
		if other != lic {
			if its, _ := m.accepts(other, c); its == core.OK {
				lic, code, detail = other, its, ""
			}
		}
	}
	return lic, code, detail
}

// accepts checks a license and its tenant, and the versions of a checkout.
func (m *Machine) accepts(lic *supply, c *license.Checkout) (code core.Code, detail string) {
	format := m.store.Format()
	if !lic.inForce(m.state.Now) {
		if format >= 2 {
			detail = lic.whyInactive(m.state.Now)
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
	checkout request
	options  license.CheckoutOptions
	pools    []*pool // that may serve it, in order
	part     membership
	priority int64 // of its job

	// The refusal that it gets unless it is served.
	by    *supply // may be nil
	quote quote
}

func (m *Machine) newAttempt(r request, ticket *hold) *attempt {
	t, k, c := r.tenant, r.key, r.Checkout
	a := &attempt{checkout: r}
	if c.Options != nil {
		a.options = *c.Options
	}
	a.want = want{Requester: rules.NewRequester(k, c.User, c.Caller.Hostname, a.options.Project), count: c.Count, borrowMillis: a.options.BorrowMillis, ticket: ticket, preview: r.preview}
	a.Version, a.overage = m.versionOf(c), c.AllowOverage && !a.borrows() && !(a.options.Waits && t.settings.DenyWaiting)
	a.by, a.quote.code, a.quote.detail = m.addProduct(a, c.ProductID)
	if a.quote.code == core.InvalidField { // the caller's mistake, which a fallback would hide
		return a
	}
	for _, name := range a.options.Fallbacks {
		if lic := t.licenses[core.LicenseID(name)]; lic == nil || c.VendorID != "" && c.VendorID != lic.VendorID {
			m.addProduct(a, core.ProductID(name))
		} else if lic, code, _ := m.inPoolOf(lic, c); code == core.OK {
			a.add(lic.pool, lic.ProductID)
		}
	}
	for _, p := range a.pools {
		if !p.pooled {
			m.state.accrue(m.store, p.lead)
		}
	}
	return a
}

// add lets a pool serve an attempt with a product.
func (a *attempt) add(p *pool, product core.ProductID) {
	if a.Products == nil && product != p.lead.ProductID {
		for _, earlier := range a.pools {
			a.Products = append(a.Products, string(earlier.lead.ProductID))
		}
	}
	if (a.Products != nil || product != p.lead.ProductID) && !slices.Contains(a.Products, string(product)) {
		a.Products = append(a.Products, string(product))
	}
	if p.seated(); !slices.Contains(a.pools, p) {
		a.pools = append(a.pools, p)
	}
}

// spelling returns how an attempt has written a product, if that is not as its id.
func (a *attempt) spelling(product core.ProductID) (spelled string) {
	for i := len(a.options.Fallbacks); i >= 0; i-- {
		name := string(a.checkout.ProductID)
		if i > 0 {
			name = a.options.Fallbacks[i-1]
		}
		if name == string(product) {
			spelled = ""
		} else if strings.EqualFold(name, string(product)) {
			spelled = name
		}
	}
	return spelled
}

// versionOf returns the application's version, as leases and tickets keep it.
func (m *Machine) versionOf(c *license.Checkout) string {
	if !m.state.pooling {
		return ""
	}
	return c.AppVersion
}

// seatCheckout grants a checkout, queues it or refuses it.
func (m *Machine) seatCheckout(r request) error {
	a := m.newAttempt(r, nil)
	if a.recounting() {
		m.refuseRecounting(r)
		return nil
	}
	granted := m.try(a)
	if !granted && !r.preview {
		ended, err := m.collectFor(a)
		if err != nil {
			return err
		}
		m.settleStirred()
		if ended > 0 {
			granted = m.try(a)
		}
	}
	if !granted && !m.isRoughPreview(r.preview) {
		granted = m.tryFallbacks(a)
	}
	switch {
	case granted:
	case a.options.Waits && !r.preview:
		m.wait(a)
	default:
		m.refuseAttempt(a)
	}
	return nil
}

// tryFallbacks is try for the fallbacks that draw on the same pool as a product before them, which has stood for it so far.
func (m *Machine) tryFallbacks(a *attempt) bool {
	for i := 1; i < len(a.Products); i++ {
		rest, who := *a, *a.Requester
		who.Products = a.Products[i:]
		rest.Requester, rest.fitted = &who, nil
		rest.pools = slices.DeleteFunc(slices.Clone(a.pools), func(p *pool) bool {
			return !p.servesAs(&who, who.Products[0]) || p.servesAs(a.Requester, who.Products[0])
		})
		if m.try(&rest) {
			return true
		}
	}
	return false
}

// collectFor ends the overdue leases of an attempt's pools, and returns how many.
func (m *Machine) collectFor(a *attempt) (ended int, err error) {
	for _, p := range a.pools {
		n, err := m.collect(p, m.state.Now)
		if ended += n; err != nil {
			return ended, err
		}
	}
	return ended, nil
}

// refuseRecounting has a checkout try again, since one of its pools doesn't know yet what new rules leave.
func (m *Machine) refuseRecounting(r request) {
	m.result = license.LeaseResult{Code: core.Overloaded, Detail: core.WhyRecounting.Text()}
	if !r.preview {
		m.refuseEarlierAttempts(r)
	}
}

func (a *attempt) recounting() bool {
	return slices.ContainsFunc(a.pools, func(p *pool) bool { return p.Recounting })
}

func (m *Machine) refuseAttempt(a *attempt) {
	tooSmall := !slices.ContainsFunc(a.pools, func(p *pool) bool { return !p.tooSmallFor(a.seatsIn(p)) })
	if a.quote.code.NoSeat() && a.quote.detail == "" && tooSmall && !m.isRoughPreview(a.preview) {
		a.quote.detail = core.WhyNeverEnough.Text()
	}
	m.refuseCheckout(a.checkout, a.by, a.quote.code, core.LayerNone, a.quote.detail)
	if a.part.Parts > 0 {
		m.result.Lease.ProductID = a.checkout.ProductID
	}
}

// choose returns the pool that would serve a checkout without a ticket, with committed seats of any pool before overage.
// If that is nil, the attempt has its refusal.
func (m *Machine) choose(a *attempt) (served *pool, best quote) {
	for _, p := range a.pools {
		kept := m.aheadOfPosition(p, a.position(p))
		q := m.quote(p, &a.want, kept)
		m.requoteAfterShifting(p, &a.want, &q, kept)
		switch own := a.by != nil && p == a.by.pool; {
		case q.code == core.OK && (served == nil || q.overage == 0):
			served, best = p, q
		case q.code != core.OK && own:
			a.quote = q
		case noSeat(q.code) && !noSeat(a.quote.code):
			a.by, a.quote = p.lead, q
		}
		if served != nil && best.overage == 0 {
			break
		}
	}
	return served, best
}

// try grants a checkout without a ticket if it can. One that would wait takes idle seats before overage.
func (m *Machine) try(a *attempt) bool {
	served, best := m.choose(a)
	if served == nil {
		return false
	}
	if a.preview {
		m.result = wouldGrant(best.product(served), best.overage)
		return true
	}
	if a.options.Waits && best.overage > 0 && served.pooled {
		m.requoteFromIdle(served, &a.want, &best, m.aheadOf(served, a.rank(served)))
		if best.code != core.OK { // the idle seats have gone to an offer that shared them
			return m.try(a)
		}
	}
	m.seat(served, a, &best)
	return true
}

// seat grants what a pool has quoted.
func (m *Machine) seat(p *pool, a *attempt, q *quote) {
	if a.ticket != nil {
		m.dropHold(a.ticket)
	}
	if a.ticket == nil || a.ticket.waits() { // an offer has taken what lingered
		m.stopLingering(p, a.User, q)
	}
	x := q.extra(p)
	if x.Project, x.Borrowed, x.Machine = a.options.Project, a.borrows(), a.options.Machine; p.pooled {
		x.Spelled, x.Job = a.spelling(q.product(p)), a.part
	}
	if x.Waited = p.pooled && a.options.Waits && q.overage > 0; p.timed() {
		x.Declines = !a.overage
	} else {
		x.Kept = q.kept
	}
	lic := p.tenant.supply(q.stakes[0].License)
	l := m.grant(p.tenant, a.Key, lic, a.checkout.Checkout, q.commit, q.overage, x)
	m.nameFor(l)
	m.granted(l, q.credited)
	m.beginUse(l, q.overage-q.paid-q.credited)
	m.changed(l, leaseChange{kind: metered})
	m.result = license.LeaseResult{Lease: m.state.public(l)}
	m.result.Lease.ExpiresMillis = l.expires
	m.wakeSharers(p, &a.want, q)
	m.stir(p) // a ticket may share its seats
}

// extra returns what a quote of a pool says about its lease.
func (q *quote) extra(p *pool) *leaseExtra {
	x := &leaseExtra{ShareKey: q.shareKey, Shared: q.shared, Stakes: several(q.stakes)}
	if x.tally(p, &q.fit, q.commit, q.overage); q.weight != nil {
		x.Weighed = &weighed{Product: string(q.weight.ProductID), Units: q.weight.Units}
	}
	return x
}

// wakeSharers wakes the tickets that could share the seats that a want has just got.
func (m *Machine) wakeSharers(p *pool, w *want, q *quote) {
	if q.shareKey != "" && q.shared < w.seatsIn(p) {
		m.wakeLike(p, w.Requester, p.tenant.supply(q.stakes[0].License).Seats.Share == core.ShareHost)
	}
}
