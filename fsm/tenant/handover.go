package tenant

import (
	"math"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// handover is what is left of a dead lease's seats, by use, while charges are taken back.
type handover struct {
	displacement
	free    []int64 // since when each committed seat is free, ascending
	overage int64   // seats that nobody has continued
	heir    uint64  // the holder's lease that continued the last of those
	own     int64   // the committed seats that the holder has taken
	latest  int64   // the time of the latest charge that is taken back for a committed seat
}

// handOver lets later leases of the holder, and its bystanders, continue a lease that is about to end by expiry. What
// they were charged since its last sign of life is taken back, and they take its committed seats over. It
// returns the overage seats that nobody has continued yet.
//
// An overage seat is one use, which is continued once. A committed seat costs nothing, so all who
// followed each other could have had it.
func (m *Machine) handOver(l *lease, restarts []restart) (overage int64, err error) {
	t, had := l.pool.tenant, core.Pool{Commit: int64(l.commit), Overage: int64(l.overage)}
	if m.unseat(l); l.borrowed() { // it gives no signs of life, and has merely run out
		return 0, nil
	}
	committed, overage := m.continueMetered(l, restarts, int64(l.commit), l.paidOverage())
	d, err := m.displacementBy(l)
	if err != nil || l.pool.timed() || len(t.openCharges[l.user])+len(d.restarts) == 0 {
		return overage, err
	}
	d.search = m.searchCharges(l.pool, t.openCharges[l.user])
	m.effort -= len(t.openCharges[l.user]) / 2
	if d.shared = l.company(had.InUse()); d.shared.Seats > 0 {
		d.passed = had.Commit - int64(l.commit)
	}
	h := handover{displacement: d, free: slices.Repeat([]int64{l.lastSign()}, int(committed+d.passed)), overage: overage}
	for h.overage > 0 || len(h.free) > 0 && h.free[0] != stillHeld {
		c := m.nextToContinue(&h.displacement, h.free, h.overage)
		if c == nil {
			break
		}
		if err := m.continueCharge(&h, c); err != nil {
			return 0, err
		}
	}
	h.free, h.passed = h.free[h.passed:], 0 // sharers have those now
	if h.search.over() && h.latest != 0 {
		m.leaveBacklog(l, h.backlog(m.state.Now))
	}
	overage = m.relieveUncharged(&h.displacement, h.freeAt(stillHeld-1), h.overage)
	m.spendRestarts(&h.displacement)
	container.SetList(t.openCharges, l.user, slices.DeleteFunc(t.openCharges[l.user], func(c *openCharge) bool { return c.uses == 0 }))
	if h.heir != 0 && overage == 0 {
		m.inherit(t, l.user, l.id, h.heir)
	}
	return overage, h.search.err
}

// freeAt returns how many of the committed seats were free at a time.
func (h *handover) freeAt(at int64) int64 {
	seats, _ := slices.BinarySearch(h.free, at+1)
	return int64(seats)
}

// continueCharge takes back as much of a charge as the dead lease's seats would have saved.
func (m *Machine) continueCharge(h *handover, c *openCharge) error {
	var offer []loan
	dead, d := h.dead, &h.displacement
	commit, most := h.freeAt(c.issued), c.uses
	if c.bystander != nil {
		offer, most = m.keptFrom(d, c.bystander, most)
		commit = min(commit, d.room(c.issued))
	} else if c.holder != dead.holder() || c.issued <= dead.lastSign() || !dead.leavesTo(dead.pool.lease(c.lease)) {
		return nil
	}
	if most = min(most, c.uses, commit+h.overage); most == 0 {
		return nil // it stays open for another dead lease
	}
	until, err := m.chargedUntil(c)
	if err != nil {
		return err
	}
	if shared := h.shared.during(c.issued, until); shared > 0 {
		commit = max(0, min(commit, h.freeAt(c.issued)-shared))
		if most = min(most, commit+h.overage); most == 0 {
			return nil
		}
	}
	if c.bystander == nil {
		m.keepAsRestart(d, c.lease, min(most, commit), until)
	}
	uses, err := m.refund(d, c, until, most, commit)
	if err != nil {
		return err
	}
	taken := min(uses, commit)
	for i := range taken {
		h.free[i], h.latest = until, c.at
	}
	slices.Sort(h.free)
	m.effort -= len(h.free) / scanShare
	if h.overage -= uses - taken; c.bystander != nil {
		d.lend(offer, uses, until)
		return nil
	}
	if h.own, c.uses = h.own+taken, c.uses-uses; uses == 0 {
		c.uses = 0
	}
	if m.storeOpenCharge(c); uses > taken {
		h.heir = c.lease
	}
	return nil
}

// stillHeld is when the seats of a live lease become free, as far as anybody knows.
const stillHeld = math.MaxInt64

// person is a user on a host.
type person struct{ user, host string }

// heldUntil returns when a lease ended, and whose it was unless it is forgotten.
func (m *Machine) heldUntil(t *tenant, id uint64) (until int64, who person, err error) {
	if l := t.leases.get(id); l != nil {
		return stillHeld, person{l.user, l.hostname}, nil
	}
	m.effort -= endedCost
	if found, err := m.findEnded(t, id); err != nil || found {
		return m.record.EndedMillis, person{m.record.User, m.record.Hostname}, err
	}
	return m.state.Now - endedMemory, person{}, nil
}

// chargedUntil is heldUntil for the lease of a charge. That of a bystander has been looked up already.
func (m *Machine) chargedUntil(c *openCharge) (int64, error) {
	t := c.holder.pool.tenant
	if c.bystander != nil && t.leases.get(c.lease) == nil {
		return c.bystander.expires, nil
	}
	until, _, err := m.heldUntil(t, c.lease)
	return until, err
}

// endCharge settles with whoever has a use that is no longer charged: its lease takes over committed
// seats, or, if it has ended, nobody can continue it any more.
func (m *Machine) endCharge(dead *lease, c *openCharge, uses, committed int64) {
	t := dead.pool.tenant
	if later := dead.pool.lease(c.lease); later != nil {
		m.commitSeats(later, dead, min(committed, later.paidOverage()))
		return
	}
	if c.holder != dead.holder() {
		m.relieve(t.restartOf(c.holder.user, c.lease), committed)
	}
	for _, credit := range t.credits[c.holder] {
		if credit.lease == c.lease {
			uses -= m.takeCredit(credit, uses)
		}
	}
	t.dropSpent(c.holder)
}
