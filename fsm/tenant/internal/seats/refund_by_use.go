package seats

import (
	"math"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// handover tracks a dead lease's remaining seats during a refund in a pool that charges by use.
type handover struct {
	displacement
	free      []int64 // since when each committed seat is free, ascending
	overage   int64   // seats that nobody has continued
	successor uint64  // the holder's lease that continued the last of those
	own       int64   // the committed seats that the holder has taken
	latest    int64   // the time of the latest charge that is taken back for a committed seat
}

// handOver lets later leases of the holder, and its displaced leases, continue a lease that is about to end by expiry. What
// they were charged since its last sign of life is taken back, and they take its committed seats over. It
// returns the overage seats that nobody has continued yet.
//
// An overage seat is one use, which is continued once. A committed seat costs nothing, so any number of leases could have had it in turn.
func (rf *refunds) handOver(l *Lease, restarts []restart) (overage int64, err error) {
	t, had := l.pool.tenant, core.Pool{Commit: int64(l.commit), Overage: int64(l.overage)}
	rf.leases.unseat(l)
	if l.Borrowed() { // it gives no signs of life, and has merely run out
		return 0, nil
	}
	committed, overage := rf.continueMetered(l, restarts, int64(l.commit), l.paidOverage())
	d, err := rf.displacementBy(l)
	if err != nil || l.pool.Timed() || len(t.openCharges[l.user])+len(d.restarts) == 0 {
		return overage, err
	}
	d.search = rf.charges.searchCharges(l.pool, t.openCharges[l.user])
	rf.Budget -= len(t.openCharges[l.user]) / 2
	d.shared = l.sharedInterval(had.InUse())
	if d.shared.Seats > 0 {
		d.passed = had.Commit - int64(l.commit)
	}
	h := handover{displacement: d, free: slices.Repeat([]int64{l.lastSign()}, int(committed+d.passed)), overage: overage}
	for h.overage > 0 || len(h.free) > 0 && h.free[0] != stillHeld {
		c := rf.nextToContinue(&h.displacement, h.free, h.overage)
		if c == nil {
			break
		}
		if err := rf.continueCharge(&h, c); err != nil {
			return 0, err
		}
	}
	h.free, h.passed = h.free[h.passed:], 0 // the leases that shared these seats have taken them over
	if h.search.Over() && h.latest != 0 {
		rf.leaveBacklog(l, h.backlog(rf.Now))
	}
	overage = rf.relieveUncharged(&h.displacement, h.freeAt(stillHeld-1), h.overage)
	rf.spendRestarts(&h.displacement)
	container.SetList(t.openCharges, l.user, slices.DeleteFunc(t.openCharges[l.user], func(c *openCharge) bool { return c.uses == 0 }))
	if h.successor != 0 && overage == 0 {
		rf.inherit(t, l.user, l.id, h.successor)
	}
	return overage, h.search.Err
}

// freeAt returns how many of the committed seats were free at a time.
func (h *handover) freeAt(at int64) int64 {
	seats, _ := slices.BinarySearch(h.free, at+1)
	return int64(seats)
}

// continueCharge takes back as much of a charge as the dead lease's seats would have saved.
func (rf *refunds) continueCharge(h *handover, c *openCharge) error {
	var covers []cover
	dead, d := h.dead, &h.displacement
	commit, most := h.freeAt(c.issued), c.uses
	if c.displaced != nil {
		covers, most = rf.coversFor(d, c.displaced, most)
		commit = min(commit, d.room(c.issued))
	} else if c.holder != dead.holder() || c.issued <= dead.lastSign() || !dead.leavesTo(dead.pool.lease(c.lease)) {
		return nil
	}
	most = min(most, c.uses, commit+h.overage)
	if most == 0 {
		return nil // it stays open for another dead lease
	}
	until, err := rf.chargedUntil(c)
	if err != nil {
		return err
	}
	if shared := h.shared.During(c.issued, until); shared > 0 {
		commit = max(0, min(commit, h.freeAt(c.issued)-shared))
		most = min(most, commit+h.overage)
		if most == 0 {
			return nil
		}
	}
	if c.displaced == nil {
		rf.renoteRestart(d, c.lease, min(most, commit), until)
	}
	uses, err := rf.refund(d, c, until, most, commit)
	if err != nil {
		return err
	}
	taken := min(uses, commit)
	for i := range taken {
		h.free[i], h.latest = until, c.at
	}
	slices.Sort(h.free)
	rf.Budget -= len(h.free) / ScanShare
	h.overage -= uses - taken
	if c.displaced != nil {
		d.useCovers(covers, uses, until)
		return nil
	}
	h.own, c.uses = h.own+taken, c.uses-uses
	if uses == 0 {
		c.uses = 0
	}
	rf.storeOpenCharge(c)
	if uses > taken {
		h.successor = c.lease
	}
	return nil
}

// stillHeld stands for the unknown end of a live lease.
const stillHeld = math.MaxInt64

// userOnHost is a user on a host.
type userOnHost struct{ user, host string }

// heldUntil returns when a lease ended, and whose it was unless it is forgotten.
func (rf *refunds) heldUntil(t *Tenant, id uint64) (until int64, who userOnHost, err error) {
	if l := t.leases.get(id); l != nil {
		return stillHeld, userOnHost{l.user, l.hostname}, nil
	}
	rf.Budget -= endedCost
	found, err := rf.ledger.findEnded(t, id)
	if err != nil || found {
		return rf.ledger.record.EndedMillis, userOnHost{rf.ledger.record.User, rf.ledger.record.Hostname}, err
	}
	return rf.Now - stored.EndedMemory, userOnHost{}, nil
}

// chargedUntil is heldUntil for the lease of a charge. That of a displaced lease has been looked up already.
func (rf *refunds) chargedUntil(c *openCharge) (int64, error) {
	t := c.holder.pool.tenant
	if c.displaced != nil && t.leases.get(c.lease) == nil {
		return c.displaced.expires, nil
	}
	until, _, err := rf.heldUntil(t, c.lease)
	return until, err
}

// endCharge updates the lease of a refunded charge. A live lease takes over committed seats. An ended lease loses its credit for those uses.
func (rf *refunds) endCharge(dead *Lease, c *openCharge, uses, committed int64) {
	t := dead.pool.tenant
	rf.continued, rf.continuedSeats = true, rf.continuedSeats+uses
	if later := dead.pool.lease(c.lease); later != nil {
		rf.commitSeats(later, dead, min(committed, later.paidOverage()))
		return
	}
	if c.holder != dead.holder() {
		rf.relieve(t.restartOf(c.holder.user, c.lease), committed)
	}
	if credit := t.creditOf[c.lease]; credit != nil && credit.holder == c.holder {
		rf.takeCredit(credit, uses)
		t.dropSpent(c.holder)
	}
}

// continueMetered passes a dead lease's seats to its holder's metered leases that began while it was silent, including those in their free minutes. They
// take its committed seats and, if the pool charges by use, its paid overage. It returns what is left of both.
func (rf *refunds) continueMetered(l *Lease, restarts []restart, commit, overage int64) (commitLeft, overageLeft int64) {
	p := l.pool
	if p.index == nil || l.alone() {
		return commit, overage
	}
	if p.Timed() {
		for _, r := range restarts {
			later := p.lease(r.lease)
			metered := later != nil && later.tracked && later.overage > 0
			if metered && commit > 0 && l.leavesTo(later) {
				taken := min(commit, r.Seats, int64(later.overage))
				rf.continueUncounted(later, l, taken, 0)
				commit -= taken
			}
		}
		return commit, overage
	}
	rf.Budget -= 2 * len(p.index.metered[l.holder()])
	for _, later := range byID(p.index.metered[l.holder()]) {
		if p.Merged() && commit+overage == 0 {
			break
		} else if later.issued <= l.lastSign() || !l.leavesTo(later) || p.Merged() && later.extra.Uncounted == 0 {
			continue
		}
		seats := int64(later.overage)
		if p.Metering.Unit == core.UnitUse {
			seats = later.extra.Uncounted
		}
		taken := min(commit, seats)
		paid := min(overage, max(0, later.extra.Uncounted-taken))
		rf.continueUncounted(later, l, taken, paid)
		commit, overage = commit-taken, overage-paid
	}
	return commit, overage
}

// continueUncounted lets a lease go on with committed seats and with paid overage of a dead one, in place of seats that are yet to be charged.
func (rf *refunds) continueUncounted(l, dead *Lease, commit, paid int64) {
	rf.Budget -= ChangeCost
	rf.continued, rf.continuedSeats = true, rf.continuedSeats+commit+paid
	rf.ledger.changeLease(l, func(x *stored.Extra) { x.Uncounted = max(0, x.Uncounted-commit-paid) })
	rf.commitSeats(l, dead, commit)
}

// leavesTo reports whether the seats of a dead lease can go to a later one of its holder: their license may have ended
// or be for other versions, and they may be reserved for its host or its project.
func (l *Lease) leavesTo(later *Lease) bool {
	switch {
	case later == nil:
		return true
	case l.orphaned() && !later.orphaned() && !l.suspendedAfter(later.issued):
		return false
	case later.license != l.license && later.licensedVersion() != l.licensedVersion() && l.license.Versions != nil:
		return false
	case l.extra == nil || len(l.extra.RuleUses) == 0:
		return true
	}
	a, b := l.requester(), later.requester()
	return a.Host == b.Host && a.Project == b.Project
}

// suspendedAfter reports whether a lease is orphaned only by a suspension, which came after a time.
func (l *Lease) suspendedAfter(at int64) bool {
	return l.extra != nil && l.extra.Orphaned && l.extra.OrphanedMillis >= at && l.ending(l.pool.SettledMillis) == nil
}

// paidOverage returns the overage seats of a lease whose use has been charged and can be continued. Under a meter of time there are none.
func (l *Lease) paidOverage() int64 {
	switch {
	case l.pool.Metering.Unit != core.UnitUse:
		return 0
	case l.extra != nil:
		return int64(l.overage) - l.extra.Uncounted
	}
	return int64(l.overage)
}

// commitSeats turns overage seats of a live lease into committed ones, which a dead lease is about to leave.
func (rf *refunds) commitSeats(l, dead *Lease, seats int64) {
	if l.holder() != dead.holder() && seats > 0 {
		if !suits(dead.license, l) || dead.orphaned() && !l.orphaned() {
			return
		}
		rf.noteRelief(l, seats)
	}
	rest, _ := stored.Divided(l.allocations(), 0, seats)
	left := dead.allocations()
	at := slices.IndexFunc(left, func(s stored.Allocation) bool { // others may have taken some of them over already
		lic := l.pool.tenant.License(s.License)
		return s.Commit > 0 && lic.InUse.Commit-s.Commit+seats <= lic.CommitQty
	})
	if at < 0 && l.pool.Timed() { // the commitment has shrunk
		return
	} else if at < 0 {
		at = max(0, slices.IndexFunc(left, func(s stored.Allocation) bool { return s.Commit > 0 }))
	}
	rf.leases.reallocate(l, stored.Joined(rest, stored.Allocation{License: left[at].License, Commit: seats}))
}

// takeBack reverses uses of a charge that continued l, and returns how many it reversed.
func (rf *refunds) takeBack(l *Lease, at int64, sequence uint64, uses int64) (int64, error) {
	rf.Budget -= 2*ReadCost + ChangeCost
	of, uses, err := rf.charges.Of(l.pool.tenant).TakeBack(&l.pool.Line, at, sequence, uses)
	if uses > 0 {
		rf.describeLease(audit.ActionContinue, audit.Success, l)
		rf.entry.LeaseID, rf.entry.Count, rf.entry.OverageCount, rf.entry.Units = of, uses, -uses, 0
		rf.recordAudit(l.pool.tenant)
	}
	return uses, err
}
