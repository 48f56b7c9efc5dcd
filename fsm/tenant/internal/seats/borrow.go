package seats

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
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

// lends checks whether the license allows borrowing for the given duration.
func (l *License) lends(millis int64) (core.Code, string) {
	switch days := int64(l.Seats.BorrowDays); {
	case days == 0:
		return core.BorrowNotAllowed, core.WhyNoBorrowing.Text()
	case millis > days*calendar.Day:
		return core.BorrowNotAllowed, core.WhyBorrowTooLong.Text(days)
	}
	return core.OK, ""
}

// borrowable returns how many seats can be borrowed at a time.
func (p *Pool) borrowable() int64 { return max(0, p.limit.CommitQty-p.rules().BorrowLowWater) }

// daysLentAt returns the longest borrowing, in days, that the licenses in force at a later time allow. It returns 0 if they have no room for l
// beside the other borrowed leases that last until then. After its own license ends, l needs newly added seats, because it is
// unknown who will hold the existing ones.
func (d Decider) daysLentAt(l *Lease, at int64) (days int64) {
	p := l.pool
	if !l.includedIn(func(lic *License) bool { return lic.InForce(at) }) {
		return 0
	}
	unlicensed, since := l.unlicensedAt(at)
	usable := func(lic *License) bool {
		code, _ := lic.acceptsVersion(l.licensedVersion(), d.Format)
		return code == core.OK && lic.Seats.BorrowDays > 0 && (lic.Seats.NamedUsers == 0 || l.license.Seats.NamedUsers > 0)
	}
	all, lent, fresh := -p.rules().BorrowLowWater-l.ownSeats(), -l.ownSeats(), -unlicensed // seats that are left for others
	var apart []*License                                                                   // in force, but not for this lease
	for _, lic := range p.licenses {
		if !lic.InForce(at) || lic.superseded(at) {
			continue
		}
		all += lic.CommitQty
		if usable(lic) {
			lent, fresh, days = lent+lic.CommitQty, fresh+lic.newSeatsSince(since), max(days, int64(lic.Seats.BorrowDays))
		} else {
			apart = append(apart, lic)
		}
	}
	if min(all, lent) >= p.index.borrowed && (unlicensed == 0 || fresh >= p.index.borrowed) {
		return days
	}
	for _, other := range p.leases {
		if other != l && other.Borrowed() && other.expires > at {
			seats, _ := other.unlicensedAt(at)
			all, lent, fresh = all-other.ownSeats(), lent-other.ownSeats()+other.seatsAt(at, apart), fresh-seats
		}
	}
	if min(all, lent) < 0 || unlicensed > 0 && fresh < 0 {
		return 0
	}
	return days
}

// seatsAt returns how many of the lease's committed seats will belong to the given licenses at a later time.
func (l *Lease) seatsAt(at int64, licenses []*License) (seats int64) {
	for _, s := range l.allocations() {
		if slices.Contains(licenses, l.pool.tenant.License(s.License).successorAt(at)) {
			seats += s.Commit
		}
	}
	return seats
}

// unlicensedAt returns the seats of a lease whose licenses have ended without a successor by a time, and when the last of them did.
func (l *Lease) unlicensedAt(at int64) (seats, since int64) {
	for _, s := range l.allocations() {
		if end := l.pool.tenant.License(s.License).placeEnds(); end <= at {
			seats, since = seats+s.Commit, max(since, end)
		}
	}
	return seats, since
}

// endBorrowings ends the borrowed leases that expire with their license at the pool's boundary. It does not wait for the next Expire,
// because they would block the leases that are reassigned at that boundary.
func (ls *Leases) endBorrowings(p *Pool) {
	if p.index == nil || p.index.borrowed == 0 {
		return
	}
	over := slices.DeleteFunc(slices.Clone(p.leases), func(l *Lease) bool {
		if !l.Borrowed() || l.expires != p.boundary {
			return true
		}
		unlicensed, _ := l.unlicensedAt(p.boundary)
		return unlicensed == 0 && !l.extra.Shortened
	})
	slices.SortFunc(over, oldestFirst)
	for _, l := range over[:min(len(over), ExpireBatch)] {
		ls.endLease(l, core.EndExpired)
		ls.describeLease(audit.ActionExpire, audit.Success, l)
		ls.recordAudit(p.tenant)
	}
}

// refuseExtension returns why a lease can't be borrowed for longer, or OK.
func (d Decider) refuseExtension(l *Lease, h *license.Heartbeat) (core.Code, string) {
	p, clock, a := l.pool, d.Now, l.requester()
	switch {
	case !l.Borrowed():
		return core.BorrowNotAllowed, core.WhyNotBorrowed.Text()
	case !l.borrowedFor(h.Machine, h.Caller.Fingerprint):
		return core.BorrowNotAllowed, core.WhyOtherFingerprint.Text()
	case l.dropped(clock):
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
		if code, detail := lic.lends(h.BorrowMillis); code != core.OK {
			return code, detail
		}
		named = named && lic.admits(a.User)
	}
	switch f := p.match(a); {
	case f.Refusal != "":
		return core.SeatNotAllowed, f.Refusal
	case !named:
		return core.SeatNotAllowed, core.WhyNotNamed.Text(p.places())
	case p.index.borrowed > p.borrowable():
		return core.BorrowNotAllowed, core.WhyBorrowFloor.Text(p.borrowable())
	case p.Recounting:
		return core.Overloaded, core.WhyRecounting.Text()
	}
	return p.refuseKeeping(l)
}

// refuseKeeping refuses to extend a borrowed lease that exceeds a limit or holds seats that a reservation needs.
func (p *Pool) refuseKeeping(borrowed *Lease) (core.Code, string) {
	ix := p.index
	f := p.match(borrowed.requester())
	if _, detail := p.overLimit(&f, nil, 0, &ahead{}); detail != "" {
		return core.SeatLimitReached, detail
	}
	if int64(borrowed.commit) > stored.ReservedIn(borrowed.extra.RuleUses) && ix.unusedInAll() > max(0, p.limit.CommitQty-p.taken().Commit) {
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
	l := r.tenant.borrowedOn(k, c, e.Decider.Known(r.tenant, c.ProductID), e.Now)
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
		if l.Borrowed() && l.key == k && l.expires > clock && l.borrowedFor(machine, c.Caller.Fingerprint) &&
			l.Product() == product && cmp.Or(core.ProductID(l.extra.Spelled), product) == c.ProductID &&
			(c.VendorID == "" || c.VendorID == l.license.VendorID) {
			return l
		}
	}
	return nil
}
