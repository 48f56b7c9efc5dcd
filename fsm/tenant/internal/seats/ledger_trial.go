package seats

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
)

// trial makes temporary changes to the seat counters, so that a quote can show their effect. Nothing is stored or audited.
// A trial must be rolled back before the ledger changes any lease or hold that the trial has touched.
type trial struct{ undo []func() }

// rollback undoes the trial's changes in reverse order.
func (t *trial) rollback() {
	for _, undo := range slices.Backward(t.undo) {
		undo()
	}
	t.undo = nil
}

// addSeats counts seats as in use, or with the sign −1 as free.
func (t *trial) addSeats(p *Pool, allocations []stored.Allocation, sign int64) {
	p.add(allocations, sign)
	t.undo = append(t.undo, func() { p.add(allocations, -sign) })
}

// shift counts a lease's seats under the allocations in s.to.
func (t *trial) shift(s shift) {
	t.addSeats(s.lease.pool, s.lease.allocations(), -1)
	t.addSeats(s.lease.pool, s.to, 1)
}

// addLeases counts leases for their seats, rules and sharers, or with the sign −1 as ended.
func (t *trial) addLeases(leases []*Lease, sign int64) {
	for _, l := range leases {
		l.pool.index.count(l, sign)
		t.undo = append(t.undo, func() { l.pool.index.count(l, -sign) })
		t.addSeats(l.pool, l.allocations(), sign)
	}
}

// save records a hold's state, so that rollback restores it.
func (t *trial) save(h *Hold) {
	was := h.Hold
	t.undo = append(t.undo, func() {
		h.untrack()
		h.Hold = was
		h.track()
	})
}

// dropHold counts a hold as ended.
func (t *trial) dropHold(h *Hold) {
	t.save(h)
	h.untrack()
}

// grant counts a quote as granted, in place of the want's offer or lingering seats.
func (t *trial) grant(p *Pool, w *want, q *quote) {
	if own := p.ownHolds(w, &q.match); len(own) == 1 && own[0].IsTicket() {
		t.dropHold(own[0])
	} else {
		t.takeLingering(p, own, q)
	}
	l := &Lease{pool: p, key: w.Key, extra: &stored.Extra{ShareKey: q.shareKey}}
	l.assign(q.allocations)
	l.extra.RuleUses, l.extra.Generation = p.index.ruleUsesFor(&q.match, q.commit, q.overage), p.Generation
	t.addLeases([]*Lease{l}, 1)
}

func (t *trial) takeLingering(p *Pool, holds []*Hold, q *quote) {
	for _, h := range holds {
		t.save(h)
	}
	takeLingering(holds, q)
	for _, h := range holds {
		if !h.tracked && h.Seats() > 0 {
			h.lingerOn(p)
			h.track()
		}
	}
}

// charge counts uses and their cost against the caps of a pool and a key.
func (t *trial) charge(p *Pool, k *keys.Key, month uint32, uses, minor int64) {
	was := k.Spent
	k.Spent.Sums = slices.Clone(was.Sums)
	k.Spend(month, p.Lead().Currency, uses, minor)
	p.index.uncounted += uses
	t.undo = append(t.undo, func() { k.Spent, p.index.uncounted = was, p.index.uncounted-uses })
}
