package tenant

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A borrowed lease is one that expires days later, whatever its TTL. Its token proves it on a machine that
// nobody can reach, so nothing but its holder ends it before then.

const actionBorrow = "borrow" // an extension; the first borrowing is a checkout

func (l *lease) borrowed() bool { return l.extra != nil && l.extra.Borrowed }

// borrowedFor reports whether a borrowed lease is the caller's. All programs of a machine share one that names it.
func (l *lease) borrowedFor(machine, fingerprint string) bool {
	if machine != "" && l.extra.Machine != "" {
		return machine == l.extra.Machine
	}
	return fingerprint == l.fingerprint
}

// lends checks a license's terms for borrowing so long.
func (l *supply) lends(millis int64) (core.Code, string) {
	switch days := int64(l.Seats.BorrowDays); {
	case days == 0:
		return core.BorrowNotAllowed, core.WhyNoBorrowing.Text()
	case millis > days*calendar.Day:
		return core.BorrowNotAllowed, core.WhyBorrowTooLong.Text(days)
	}
	return core.OK, ""
}

// borrowable returns how many seats can be borrowed at a time.
func (p *pool) borrowable() int64 { return max(0, p.limit.CommitQty-p.rules().BorrowLowWater) }

// daysLentAt returns for how long the licenses in force at a later time lend their seats, if they have room for a borrowed
// lease beside the others that last until then; else 0. Past the end of its own license it needs new seats: who will have the
// others is unknown.
func (m *Machine) daysLentAt(l *lease, at int64) (days int64) {
	p := l.pool
	if !l.includedIn(func(lic *supply) bool { return lic.inForce(at) }) {
		return 0
	}
	homeless, since := l.homelessAt(at)
	usable := func(lic *supply) bool {
		code, _ := lic.acceptsVersion(l.licensedVersion(), m.store.Format())
		return code == core.OK && lic.Seats.BorrowDays > 0 && (lic.Seats.NamedUsers == 0 || l.supply.Seats.NamedUsers > 0)
	}
	all, lent, fresh := -p.rules().BorrowLowWater-l.ownSeats(), -l.ownSeats(), -homeless // seats that are left for others
	var apart []*supply                                                                  // in force, but not for this lease
	for _, lic := range p.supplies {
		if !lic.inForce(at) || lic.superseded(at) {
			continue
		}
		if all += lic.CommitQty; usable(lic) {
			lent, fresh, days = lent+lic.CommitQty, fresh+lic.newSeatsSince(since), max(days, int64(lic.Seats.BorrowDays))
		} else {
			apart = append(apart, lic)
		}
	}
	if min(all, lent) >= p.seating.borrowed && (homeless == 0 || fresh >= p.seating.borrowed) {
		return days
	}
	for _, other := range p.leases {
		if other != l && other.borrowed() && other.expires > at {
			seats, _ := other.homelessAt(at)
			all, lent, fresh = all-other.ownSeats(), lent-other.ownSeats()+other.seatsAt(at, apart), fresh-seats
		}
	}
	if min(all, lent) < 0 || homeless > 0 && fresh < 0 {
		return 0
	}
	return days
}

// seatsAt returns the seats of a lease that will be of some licenses at a later time.
func (l *lease) seatsAt(at int64, licenses []*supply) (seats int64) {
	for _, s := range l.stakes() {
		if slices.Contains(licenses, l.pool.tenant.supply(s.License).heirAt(at)) {
			seats += s.Commit
		}
	}
	return seats
}

// homelessAt returns the seats of a lease whose licenses have ended without an heir by a time, and when the last of them did.
func (l *lease) homelessAt(at int64) (seats, since int64) {
	for _, s := range l.stakes() {
		if end := l.pool.tenant.supply(s.License).placeEnds(); end <= at {
			seats, since = seats+s.Commit, max(since, end)
		}
	}
	return seats, since
}

// endBorrowings ends those of a pool that run out at its boundary, ahead of the next Expire: a shortened one ends with
// its license, and must not stand in the way of the leases that pass on then.
func (m *Machine) endBorrowings(p *pool) {
	if p.seating == nil || p.seating.borrowed == 0 {
		return
	}
	over := slices.DeleteFunc(slices.Clone(p.leases), func(l *lease) bool {
		if !l.borrowed() || l.expires != p.boundary {
			return true
		}
		homeless, _ := l.homelessAt(p.boundary)
		return homeless == 0 && !l.extra.Shortened
	})
	slices.SortFunc(over, oldestFirst)
	for _, l := range over[:min(len(over), expireBatch)] {
		m.endLease(l, core.EndExpired)
		m.describeLease(audit.ActionExpire, audit.Success, l)
		m.recordAudit(p.tenant)
	}
}

// refuseExtension returns why a lease can't be borrowed for longer, or OK.
func (m *Machine) refuseExtension(l *lease, h *license.Heartbeat) (core.Code, string) {
	p, clock, a := l.pool, m.state.Now, l.asker()
	switch {
	case !l.borrowed():
		return core.BorrowNotAllowed, core.WhyNotBorrowed.Text()
	case !l.borrowedFor(h.Machine, h.Caller.Fingerprint):
		return core.BorrowNotAllowed, core.WhyOtherFingerprint.Text()
	case l.dropped(clock):
		return core.LicenseNotActive, core.WhyNoWeight.Text(l.product())
	}
	named := true
	for _, s := range l.stakes() {
		lic := p.tenant.supply(s.License)
		if !lic.inForce(clock) {
			return core.LicenseNotActive, lic.whyInactive(clock)
		}
		if code, detail := p.tenant.refuseStanding(); code != core.OK {
			return code, detail
		}
		if code, detail := lic.lends(h.BorrowMillis); code != core.OK {
			return code, detail
		}
		named = named && lic.admits(a.User)
	}
	switch f := p.fit(a); {
	case f.Refusal != "":
		return core.SeatNotAllowed, f.Refusal
	case !named:
		return core.SeatNotAllowed, core.WhyNotNamed.Text(p.places())
	case p.seating.borrowed > p.borrowable():
		return core.BorrowNotAllowed, core.WhyBorrowFloor.Text(p.borrowable())
	case p.Recounting:
		return core.Overloaded, core.WhyRecounting.Text()
	}
	return p.refuseKeeping(l)
}

// refuseKeeping refuses more time to a borrowed lease that is over a limit, or has seats that a reservation lacks.
func (p *pool) refuseKeeping(borrowed *lease) (core.Code, string) {
	st := p.seating
	f := p.fit(borrowed.asker())
	if _, detail := p.overLimit(&f, nil, 0, &ahead{}); detail != "" {
		return core.SeatLimitReached, detail
	}
	if int64(borrowed.commit) > reservedIn(borrowed.extra.Tallies) && st.unusedInAll() > max(0, p.limit.CommitQty-p.taken().Commit) {
		return core.BorrowNotAllowed, core.WhyReservationLacks.Text()
	}
	return core.OK, ""
}

// extendBorrowing answers a heartbeat that asks to borrow for longer.
func (m *Machine) extendBorrowing(l *lease, h *license.Heartbeat) {
	t := l.pool.tenant
	if code, detail := m.refuseExtension(l, h); code != core.OK {
		m.refuseLease(t, actionBorrow, l.key, &h.Caller, h.LeaseID, l.supply, l.extra, code, core.LayerNone)
		m.result.Detail = detail
		return
	}
	m.nameFor(l)
	m.lend(l, h.BorrowMillis)
	m.noteBorrowing(l, &h.Caller)
}

// noteBorrowing records that a caller gets a borrowed lease's token, and sets the reply.
func (m *Machine) noteBorrowing(l *lease, c *license.Caller) {
	m.describeLease(actionBorrow, audit.Success, l)
	m.entry.Address = c.Address
	m.recordAudit(l.pool.tenant)
	m.result = license.LeaseResult{Lease: m.state.public(l)}
}

// borrowAgain answers a checkout with the lease that its key, user and machine have borrowed already, and reports whether it
// did. So a machine that has lost its token needs no second seat. The lease is extended if it may be.
func (m *Machine) borrowAgain(r request) bool {
	k, c := r.key, r.Checkout
	s, o := m.state, c.Options
	l := r.tenant.borrowedOn(k, c, s.known(r.tenant, c.ProductID), s.Now)
	if l == nil || m.catchUp(l.supply) && l.ended {
		return false
	}
	if c.Count > l.count() {
		m.refuseCheckout(r, l.supply, core.BorrowNotAllowed, core.LayerNone, core.WhyBorrowedFewer.Text(l.count()))
		return true
	}
	if !m.mayExtend(audit.ActionCheckout, l, &c.Caller) {
		return true
	}
	h := license.Heartbeat{Caller: c.Caller, LeaseID: core.LeaseID(l.id), BorrowMillis: o.BorrowMillis, Machine: o.Machine}
	if code, _ := m.refuseExtension(l, &h); code == core.OK {
		m.extendBorrowing(l, &h)
		return true
	}
	m.noteBorrowing(l, &c.Caller)
	m.result.Lease.Extra.Shortened = l.expires < s.Now+o.BorrowMillis
	return true
}

// borrowedAmong is how many of a user's latest leases are searched for a borrowed one. A service account may have very many.
const borrowedAmong = 1000

// borrowedOn returns the lease that a checkout's user and machine have borrowed of a product with this key, or nil. It has the
// checkout's spelling: a library would return a seat whose token has another, while that one's file still proves it.
func (t *tenant) borrowedOn(k *keys.Key, c *license.Checkout, product core.ProductID, clock int64) *lease {
	machine := c.Options.Machine
	for l, n := t.held[c.User], 0; machine != "" && l != nil && n < borrowedAmong; l, n = l.older, n+1 {
		if l.borrowed() && l.key == k && l.expires > clock && l.borrowedFor(machine, c.Caller.Fingerprint) &&
			l.product() == product && cmp.Or(core.ProductID(l.extra.Spelled), product) == c.ProductID &&
			(c.VendorID == "" || c.VendorID == l.supply.VendorID) {
			return l
		}
	}
	return nil
}

// returnsWithAnyKey reports whether a return is that of the site or machine that has borrowed a lease. Its key may be revoked,
// and nobody else can end the lease.
func (r *leaseRecord) returnsWithAnyKey(back *license.Return) bool {
	return r.Extra != nil && r.Extra.Borrowed &&
		(back.Settled && r.Fingerprint == back.Caller.Fingerprint || back.Machine != "" && r.Extra.Machine == back.Machine)
}
