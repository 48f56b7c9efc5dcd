package seats

import (
	"cmp"
	"iter"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A borrowed lease expires after days, regardless of its TTL. Its token stays valid on an offline machine,
// so only its holder can end it early.

const actionBorrow = "borrow" // an extension; the first borrowing is a checkout

// Borrowed reports whether the lease is borrowed for offline use.
func (l *Lease) Borrowed() bool { return l.extra != nil && l.extra.Borrowed }

// borrowedFor reports whether a borrowed lease belongs to the caller. A lease that names a machine is shared by all programs on that machine.
func (l *Lease) borrowedFor(machine, fingerprint string) bool {
	if machine != "" && l.extra.Machine != "" {
		return machine == l.extra.Machine
	}
	return fingerprint == l.fingerprint
}

func isSite(fingerprint string) bool {
	return strings.HasPrefix(fingerprint, core.SiteFingerprintPrefix)
}

// borrowedLeases yields a pool's borrowed leases, oldest first.
func (p *Pool) borrowedLeases() iter.Seq[*Lease] { return cmp.Or(p.index, &poolIndex{}).lent.All() }

// belowFloor returns the Reason why more of a pool's seats can't be borrowed for a product: too few would stay online, of that
// product or of the pool's. Otherwise it returns "".
func (p *Pool) belowFloor(product core.ProductID, more int64) string {
	for _, product := range []core.ProductID{p.Lead().ProductID, product} {
		pools, floor := []*Pool{p}, cmp.Or(p.tenant.Rules.ByProduct[product], rules.None).BorrowLowWater
		if p.tenant.has(oneSupply) {
			pools = append(pools, p.siblings(product)...)
		} else if product != p.Lead().ProductID {
			break
		}
		var all, online int64
		for _, one := range pools {
			if units := one.UnitsOf(product); units > 0 {
				all, online = all+one.Limit().CommitQty/units, online+max(0, one.Limit().CommitQty-one.indexed().borrowed)/units
			}
		}
		if floor > 0 && online-max(0, more)/max(1, p.UnitsOf(product)) < floor {
			return core.WhyBorrowFloor.Text(max(0, all-floor))
		}
	}
	return ""
}

// refuseExtension returns why a lease can't be borrowed for longer, or OK.
func (d Decider) refuseExtension(l *Lease, h *license.Heartbeat) (core.Code, string) {
	p, clock, a := l.pool, d.Now, l.requester()
	switch {
	case !l.Borrowed():
		return core.BorrowNotAllowed, core.WhyNotBorrowed.Text()
	case !l.borrowedFor(h.Machine, h.Caller.Fingerprint):
		return core.BorrowNotAllowed, core.WhyOtherFingerprint.Text()
	case l.lostWeight(clock):
		return core.LicenseNotActive, core.WhyNoWeight.Text(l.Product())
	}
	named := true
	for _, s := range l.allocations() {
		lic := p.tenant.License(s.License)
		if !lic.InForce(clock) {
			return core.LicenseNotActive, lic.WhyInactive(clock)
		}
		if code, detail := p.tenant.RefuseStanding(); code != core.OK {
			return code, detail
		}
		if code, detail := lic.Lends(h.BorrowMillis); code != core.OK {
			return code, detail
		}
		if !includes(lic, a) {
			return core.SeatNotAllowed, core.WhyNotOnLicense.Text(lic.ID)
		}
		named = named && hasPlaceFor(lic, a.Person)
	}
	switch f, floor := p.match(a), p.belowFloor(l.Product(), 0); {
	case f.Refusal != "":
		return core.SeatNotAllowed, f.Refusal
	case !named:
		return core.SeatNotAllowed, core.WhyNotNamed.Text(p.places())
	case p.index.borrowed > p.Limit().CommitQty:
		return core.BorrowNotAllowed, core.WhyBorrowFloor.Text(max(0, p.Limit().CommitQty-p.rules().BorrowLowWater))
	case floor != "":
		return core.BorrowNotAllowed, floor
	case p.Recounting:
		return core.Overloaded, core.WhyRecounting.Text()
	}
	return p.refuseByRules(l)
}

// refuseByRules refuses to extend a borrowed lease that exceeds a limit or holds seats that a reservation needs.
func (p *Pool) refuseByRules(borrowed *Lease) (core.Code, string) {
	ix := p.index
	f := p.match(borrowed.requester())
	if _, detail := p.overLimit(&f, nil, 0, &ahead{}); detail != "" {
		return core.SeatLimitReached, detail
	}
	if int64(borrowed.commit) > stored.ReservedIn(borrowed.extra.RuleUses) && ix.unusedInAll() > max(0, p.Limit().CommitQty-p.taken().Commit) {
		return core.BorrowNotAllowed, core.WhyReservationLacks.Text()
	}
	return core.OK, ""
}

// extendBorrowing answers a heartbeat that asks to borrow for longer.
func (e *Engine) extendBorrowing(l *Lease, h *license.Heartbeat) {
	t := l.pool.tenant
	if code, detail := e.Decider.refuseExtension(l, h); code != core.OK {
		e.refuseLease(t, actionBorrow, l.key, &h.Caller, h.LeaseID, l.license, l.extra, code, core.LayerNone)
		e.result.Detail = detail
		return
	}
	e.Ledger.nameFor(l)
	e.Ledger.lend(l, h.BorrowMillis)
	e.noteBorrowing(l, &h.Caller)
}

// noteBorrowing records that a caller gets a borrowed lease's token, and sets the reply.
func (e *Engine) noteBorrowing(l *Lease, c *license.Caller) {
	e.describeLease(actionBorrow, audit.Success, l)
	e.entry.Address = c.Address
	e.recordAudit(l.pool.tenant)
	e.result = license.LeaseResult{Lease: e.Decider.Public(l)}
}

// borrowAgain answers a checkout with the lease that its key, user and machine have already borrowed, and reports whether it replied.
// A machine that has lost its token therefore needs no second seat. The lease is extended if that is allowed.
func (e *Engine) borrowAgain(r request) bool {
	k, c := r.key, r.Checkout
	o := c.Options
	l := r.tenant.borrowedOn(k, c, e.Decider.Known(&r.tenant.Table, c.ProductID), e.Now)
	if l == nil {
		return false
	}
	e.Pools.catchUp(l.license)
	if l.ended {
		return false
	}
	if c.Count > l.Count() {
		e.refuseCheckout(r, l.license, core.BorrowNotAllowed, core.LayerNone, core.WhyBorrowedFewer.Text(l.Count()))
		return true
	}
	allowed := e.mayExtend(audit.ActionCheckout, l, &c.Caller)
	if !allowed {
		return true
	}
	h := license.Heartbeat{Caller: c.Caller, LeaseID: core.LeaseID(l.id), BorrowMillis: o.BorrowMillis, Machine: o.Machine}
	if code, _ := e.Decider.refuseExtension(l, &h); code == core.OK {
		e.extendBorrowing(l, &h)
		return true
	}
	e.noteBorrowing(l, &c.Caller)
	e.result.Lease.Extra.Shortened = l.expires < e.Now+o.BorrowMillis
	return true
}

// borrowedAmong is how many of a user's latest leases are searched for a borrowed one. A service account may have very many.
const borrowedAmong = 1000

// borrowedOn returns the lease of a product that the checkout's user and machine have borrowed with this key, or nil. The product's spelling must
// match: a client library would return a seat whose token has another spelling, while the token file for that spelling remains valid.
func (t *Tenant) borrowedOn(k *keys.Key, c *license.Checkout, product core.ProductID, clock int64) *Lease {
	machine := c.Options.Machine
	for l, n := t.held[c.User], 0; machine != "" && l != nil && n < borrowedAmong; l, n = l.older, n+1 {
		current := l.Borrowed() && l.key == k && l.expires > clock
		if current && l.borrowedFor(machine, c.Caller.Fingerprint) && l.isAskedFor(c, product) {
			return l
		}
	}
	return nil
}

// isAskedFor reports whether a lease has the product that a checkout names, with the same spelling and vendor.
func (l *Lease) isAskedFor(c *license.Checkout, product core.ProductID) bool {
	spelling := cmp.Or(core.ProductID(l.extra.Spelled), product)
	ofVendor := c.VendorID == "" || c.VendorID == l.license.VendorID
	return l.Product() == product && spelling == c.ProductID && ofVendor
}
