package seats

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// licenseFor finds the license of a product that can serve a checkout. It may return one with a refusal.
func (e *Engine) licenseFor(t *Tenant, c *license.Checkout, product core.ProductID) (*supply.License, core.Code, string) {
	lic, code, detail := e.Decider.FindLicense(&t.Table, c.VendorID, product)
	if lic == nil {
		return nil, code, detail
	}
	return e.inPoolOf(lic, c)
}

// inPoolOf returns a license that accepts a checkout: lic, or else another of its pool. If none does, it returns a refusal.
func (e *Engine) inPoolOf(lic *supply.License, c *license.Checkout) (*supply.License, core.Code, string) {
	e.Pools.catchUp(lic)
	if !lic.Serving() && PoolOf(lic).Lead().Serving() {
		lic = PoolOf(lic).Lead()
	}
	code, detail := e.Decider.accepts(lic, c)
	for _, other := range PoolOf(lic).InForce() {
		if code == core.OK {
			break
		}
		if other != lic {
			if its, _ := e.Decider.accepts(other, c); its == core.OK {
				lic, code, detail = other, its, ""
			}
		}
	}
	return lic, code, detail
}

// accepts checks a license and its tenant, and the versions of a checkout.
func (d Decider) accepts(lic *supply.License, c *license.Checkout) (code core.Code, detail string) {
	format := d.Format
	if !lic.InForce(d.Now) {
		if d.Has(inactiveHasReason) {
			detail = lic.WhyInactive(d.Now)
		}
		return core.LicenseNotActive, detail
	}
	code, detail = TenantOf(lic).RefuseStanding()
	if code != core.OK {
		return code, detail
	}
	code, detail = lic.AcceptsVersion(c.AppVersion, format)
	if code != core.OK {
		return code, detail
	}
	detail = lic.MinClient().Refuses(c.Caller.LibVersion, format)
	if detail != "" {
		return core.VersionNotAllowed, detail
	}
	if c.Options != nil && c.Options.BorrowMillis > 0 {
		return lic.Lends(c.Options.BorrowMillis)
	}
	return core.OK, ""
}

// attempt is a checkout on the full path, such as one with options or for a pool with an index.
type attempt struct {
	want
	checkout request
	options  license.CheckoutOptions
	pools    []*Pool // the pools that may serve it, in order
	part     stored.Membership
	job      []*attempt // all parts; nil: it is no job
	priority int64      // of its job

	// The refusal that it gets unless it is served.
	by    *supply.License // may be nil
	quote quote
}

func (e *Engine) newAttempt(r request, ticket *Hold) *attempt {
	t, k, c := r.tenant, r.key, r.Checkout
	a := &attempt{checkout: r}
	if c.Options != nil {
		a.options = *c.Options
	}
	a.want = want{Requester: rules.NewRequester(k, c.User, e.person, c.Caller.Hostname, a.options.Project), count: c.Count, borrowMillis: a.options.BorrowMillis, ticket: ticket, preview: r.preview}
	a.site, a.regains = isSite(c.Caller.Fingerprint), a.options.Regains
	if ticket != nil {
		a.replaced = ticket.replaced()
	} else if len(r.replaced) > 0 {
		a.replaced = r.replaced[0]
	}
	mustWait := a.options.Waits && t.Settings.DenyWaiting
	a.Version, a.overage = e.Decider.versionOf(c), c.AllowOverage && !a.borrows() && !mustWait
	a.by, a.quote.code, a.quote.detail = e.addProduct(a, c.ProductID)
	if a.quote.code == core.InvalidField { // the caller's mistake, which a fallback would hide
		return a
	}
	for _, name := range a.options.Fallbacks {
		lic := t.Licenses[core.LicenseID(name)]
		if lic == nil || c.VendorID != "" && c.VendorID != lic.VendorID {
			e.addProduct(a, core.ProductID(name))
			continue
		}
		lic, code, _ := e.inPoolOf(lic, c)
		if code == core.OK {
			a.add(PoolOf(lic), lic.ProductID)
		}
	}
	for _, p := range a.pools {
		if !p.Merged() {
			e.Ledger.accrue(p.Lead())
		}
	}
	return a
}

// add records that p may serve the attempt with the given product.
func (a *attempt) add(p *Pool, product core.ProductID) {
	if a.Products == nil && product != p.Lead().ProductID {
		for _, earlier := range a.pools {
			a.Products = append(a.Products, string(earlier.Lead().ProductID))
		}
	}
	if (a.Products != nil || product != p.Lead().ProductID) && !slices.Contains(a.Products, string(product)) {
		a.Products = append(a.Products, string(product))
	}
	p.indexed()
	if !slices.Contains(a.pools, p) {
		a.pools = append(a.pools, p)
	}
}

// spelling returns the request's spelling of a product, or "" if it equals the product's id.
func (a *attempt) spelling(product core.ProductID) (spelled string) {
	for i := len(a.options.Fallbacks); i >= 0; i-- {
		name := string(a.checkout.ProductID)
		if i > 0 {
			name = a.options.Fallbacks[i-1]
		}
		if name == string(product) {
			spelled = ""
		} else if core.EqualFold(name, string(product)) {
			spelled = name
		}
	}
	return spelled
}

// versionOf returns the application's version, as leases and tickets keep it.
func (d Decider) versionOf(c *license.Checkout) string {
	if !d.Pooling {
		return ""
	}
	return c.AppVersion
}

// checkOutInFull is the full path: it grants a checkout, queues it or refuses it. Before it gives up, it ends overdue leases and tries again.
func (e *Engine) checkOutInFull(r request) error {
	a := e.newAttempt(r, nil)
	if a.recounting() {
		e.refuseRecounting(r)
		return nil
	}
	granted := e.try(a)
	if !granted && !r.preview {
		ended, err := e.expireOverdueFor(a)
		if err != nil {
			return err
		}
		e.Pools.SettleDirty()
		if ended > 0 {
			granted = e.try(a)
		}
	}
	if !granted && !e.Decider.isRoughPreview(r.preview) {
		granted = e.tryFallbacks(a)
	}
	switch {
	case granted:
	case a.options.Waits && !r.preview:
		e.wait(a)
	default:
		e.refuseAttempt(a)
	}
	return nil
}

// tryFallbacks tries the fallbacks that share a pool with an earlier product, since try quotes only one product per pool.
func (e *Engine) tryFallbacks(a *attempt) bool {
	for i := 1; i < len(a.Products); i++ {
		granted := e.try(a.fallingBack(i))
		if granted {
			return true
		}
	}
	return false
}

// fallingBack returns an attempt for the i-th of its products, in the pools that would serve it with an earlier one.
func (a *attempt) fallingBack(i int) *attempt {
	rest, who := *a, *a.Requester
	who.Products = a.Products[i:]
	rest.Requester, rest.matched = &who, nil
	rest.pools = slices.DeleteFunc(slices.Clone(a.pools), func(p *Pool) bool {
		return !p.ServesAs(&who, who.Products[0]) || p.ServesAs(a.Requester, who.Products[0])
	})
	return &rest
}

// expireOverdueFor ends the overdue leases of an attempt's pools, and returns how many.
func (e *Engine) expireOverdueFor(a *attempt) (ended int, err error) {
	for _, p := range a.pools {
		n, err := e.Leases.expireOverdue(p, e.Now)
		ended += n
		if err != nil {
			return ended, err
		}
	}
	return ended, nil
}

// refuseRecounting tells the caller to retry, because one of its pools is still recounting rule usage.
func (e *Engine) refuseRecounting(r request) {
	e.result = license.LeaseResult{Code: core.Overloaded, Detail: core.WhyRecounting.Text()}
	if !r.preview {
		e.refuseEarlierTries(r)
	}
}

func (a *attempt) recounting() bool {
	return slices.ContainsFunc(a.pools, func(p *Pool) bool { return p.Recounting })
}

func (e *Engine) refuseAttempt(a *attempt) {
	tooSmall := !slices.ContainsFunc(a.pools, func(p *Pool) bool { return !p.TooSmallFor(a.seatsIn(p)) })
	if a.quote.code.NoSeat() && a.quote.detail == "" && tooSmall && !e.Decider.isRoughPreview(a.preview) {
		a.quote.detail = core.WhyNeverEnough.Text()
	}
	e.refuseCheckout(a.checkout, a.by, a.quote.code, core.LayerNone, a.quote.detail)
	if a.by != nil && slices.Contains(a.pools, PoolOf(a.by)) && e.countsShortage(PoolOf(a.by)) {
		e.result.Shortage = a.shortageIn(PoolOf(a.by))
	}
	if a.part.Parts > 0 {
		e.result.Lease.ProductID = a.checkout.ProductID
	}
}

// choose returns the pool that would serve a checkout without a ticket, preferring overage that it has paid for, then committed seats of any pool,
// and then the cheapest overage. If there is none, it returns nil and leaves the refusal in the attempt.
func (qu *queue) choose(a *attempt) (served *Pool, best quote) {
	for _, p := range a.pools {
		if len(a.pools) > 1 && qu.decider.paidOverageOf(p, &a.want) > 0 {
			if q := qu.decider.quote(p, &a.want, qu.aheadOfPosition(p, a.position(p), &a.want)); q.grantsOverage() && q.uses == 0 {
				return p, q
			}
		}
	}
	for _, p := range a.pools {
		kept := qu.aheadOfPosition(p, a.position(p), &a.want)
		q := qu.decider.quote(p, &a.want, kept)
		qu.requoteAfterShifting(p, &a.want, &q, kept)
		switch own := a.by != nil && p == PoolOf(a.by); {
		case q.code == core.OK:
			if served == nil || q.overage == 0 || qu.decider.cheaper(placing{p, q}, placing{served, best}) {
				served, best = p, q
			}
		case own:
			a.quote = q
		case noSeat(q.code) && !noSeat(a.quote.code):
			a.by, a.quote = p.Lead(), q
		}
		if served != nil && best.overage == 0 {
			break
		}
	}
	return served, best
}

// try grants a checkout without a ticket if it can. A checkout that is willing to wait takes idle seats before overage.
func (e *Engine) try(a *attempt) bool {
	served, best := e.queue.choose(a)
	if served == nil {
		return false
	}
	if i := slices.Index(a.Products, string(best.product(served))); i > 0 && best.uses > 0 && e.Has(fallbacksCommitted) {
		rest := a.fallingBack(i)
		if p, q := e.queue.choose(rest); p != nil && q.overage == 0 {
			a, served, best = rest, p, q
		}
	}
	if a.preview {
		e.result = wouldGrant(best.product(served), best.overage)
		return true
	}
	if a.options.Waits && best.overage > 0 && served.Merged() {
		e.queue.requoteFromIdle(served, &a.want, &best, e.queue.aheadOf(served, a.rank(served)))
		if best.code != core.OK { // the idle seats have gone to an offer that shared them
			return e.try(a)
		}
	}
	e.seat(served, a, &best)
	return true
}

// seat grants what a pool has quoted.
func (e *Engine) seat(p *Pool, a *attempt, q *quote) {
	if a.ticket != nil {
		e.Ledger.dropHold(a.ticket)
	}
	if a.ticket == nil || a.ticket.waits() { // an offer has already taken the lingering seats
		e.Ledger.stopLingering(p, a.Person, q)
	}
	e.Ledger.takeShared(p, &a.want, q)
	x := q.extra(p)
	x.Project, x.Borrowed, x.Machine = a.options.Project, a.borrows(), a.options.Machine
	if p.Merged() {
		x.Spelled, x.Job = a.spelling(q.product(p)), a.part
	}
	if a.options.ReplacedTTLMillis == 0 && e.Has(replacementContinues) {
		x.Restarted = uint64(a.options.Replaces)
	}
	x.Waited = p.Merged() && a.options.Waits && q.overage > 0
	if p.Timed() {
		x.Declines = !a.overage
	} else {
		x.Kept = q.kept
	}
	lic := p.tenant.License(q.allocations[0].License)
	l := e.Ledger.grant(p.tenant, a.Key, lic, a.checkout.Checkout, q.commit, q.overage, x)
	e.Ledger.nameFor(l)
	p.notePassing(l)
	e.refunds.granted(l, max(q.credited, q.resumed), a.replaced)
	e.Ledger.passUnpaid(p, &a.want, q)
	e.meters.beginUse(l, q.bought(), a.freeMillisOf(p, q))
	e.refunds.changed(l, leaseChange{kind: metered})
	e.result = license.LeaseResult{Lease: e.Decider.Public(l)}
	e.result.Lease.ExpiresMillis = l.expires
	e.queue.wakeSharers(p, &a.want, q)
	e.Ledger.markDirty(p)  // a ticket may share its seats
	e.Ledger.markHomeOf(l) // a seat may have come free there since its offer
}

// extra returns the stored.Extra for a lease granted from the quote.
func (q *quote) extra(p *Pool) *stored.Extra {
	x := &stored.Extra{ShareKey: q.shareKey, Shared: q.shared, Allocations: stored.Several(q.allocations)}
	countRules(x, p, &q.match, q.commit, q.overage)
	if q.weight != nil {
		x.Weighed = &stored.Weighed{Product: string(q.weight.ProductID), Units: q.weight.Units}
	}
	return x
}

// wakeSharers wakes the tickets that could share the seats just given to w.
func (qu *queue) wakeSharers(p *Pool, w *want, q *quote) {
	if q.shareKey != "" && q.shared < w.seatsIn(p) {
		qu.wakeLike(p, w.Requester, p.tenant.License(q.allocations[0].License).Seats.Share == core.ShareHost)
	}
}
