package seats

import (
	"maps"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A program may start again in the overage of another pool, because its dead lease still has its seats. That overage is taken back,
// and the restart moves to the dead lease's pool. Other people's charges in that pool stand.

// restartElsewhere is such a restart.
type restartElsewhere struct {
	lease   *Lease // may have ended
	count   int64  // the seats of its product that it continues
	until   int64
	metered []restart // under a meter of time
}

// runsLike reports whether two leases of a user have the same key and product.
func (l *Lease) runsLike(other *Lease) bool {
	return l.key == other.key && l.Product() == other.Product() && l.license.VendorID == other.license.VendorID
}

// restartsElsewhere finds the restarts of an unseated lease in other pools, and takes back what they were charged by use.
func (rf *refunds) restartsElsewhere(dead *Lease) (found []restartElsewhere, err error) {
	t := dead.pool.tenant
	if dead.Borrowed() || dead.overage == 0 && (dead.orphaned() || dead.lostWeight(rf.Now)) {
		return nil, nil
	}
	suspects := rf.chargedElsewhere(dead)
	for _, id := range slices.Sorted(maps.Keys(suspects)) {
		l, err := rf.liveOrEnded(suspects[id], core.LeaseID(id))
		if err != nil {
			return nil, err
		} else if l == nil || !l.runsLike(dead) {
			continue
		}
		one := restartElsewhere{lease: l, count: dead.ownSeats() / dead.units(), until: l.expires}
		if t.leases.get(id) != nil || dead.overage > 0 { // only committed seats can serve restarts in turn
			one.until = stillHeld
		}
		for _, earlier := range found {
			if earlier.until > l.issued {
				one.count -= earlier.count
			}
		}
		if one.count > 0 {
			if err := rf.takeOver(&one); err != nil {
				return nil, err
			}
			found = append(found, one)
		}
	}
	return found, nil
}

// chargedElsewhere returns some leases that a dead lease's key and user have begun in the overage of other pools since its last sign of life.
func (rf *refunds) chargedElsewhere(dead *Lease) (pools map[uint64]*Pool) {
	t, siblings := dead.pool.tenant, dead.pool.siblings(dead.Product())
	add := func(id uint64, h holder, issued, seats int64) {
		suspect := seats > 0 && issued > dead.lastSign() && h.key == dead.key
		if suspect && len(pools) < mostDisplacing && slices.Contains(siblings, h.pool) {
			container.Set(&pools, id, h.pool)
		}
	}
	rf.Budget -= (len(t.openCharges[dead.user]) + len(t.restarts[dead.user])) / ScanShare
	for _, c := range t.openCharges[dead.user] {
		if !c.holder.pool.Timed() {
			add(c.lease, c.holder, c.issued, c.uses)
		}
	}
	for _, r := range t.restarts[dead.user] {
		if r.holder.pool.Timed() {
			add(r.lease, r.holder, r.IssuedMillis, min(r.Seats, r.Overage))
		}
	}
	for n, l := 0, dead.newer; l != nil && n < fewRemembered && siblings != nil; n, l = n+1, l.newer {
		rf.Budget--
		add(l.id, l.holder(), l.issued, l.orPlain().Uncounted)
	}
	return pools
}

// takeOver waives or takes back up to one.count seats of a restart's overage, and sets one.count to how many that were.
func (rf *refunds) takeOver(one *restartElsewhere) error {
	l, t := one.lease, one.lease.pool.tenant
	left := one.count * l.units()
	waived := min(left, l.orPlain().Uncounted)
	if waived > 0 && l.tracked {
		rf.ledger.changeLease(l, func(x *stored.Extra) { x.Uncounted -= waived })
	}
	if r := l.asRestart(); r != nil && l.pool.Timed() {
		taken := *r
		taken.Seats, taken.To = min(left, r.Seats), rf.read(l.pool)
		r.Seats, left, one.metered = r.Seats-taken.Seats, left-taken.Seats, []restart{taken}
		rf.storeRestart(r)
	} else {
		left -= waived
	}
	for _, c := range t.openCharges[l.user] {
		if uses := min(left, c.uses); uses > 0 && c.lease == l.id && !l.pool.Timed() && c.holder.pool == l.pool {
			if _, err := rf.takeBack(l, c.at, c.sequence, uses); err != nil {
				return err
			}
			c.uses, left = c.uses-uses, left-uses
			rf.storeOpenCharge(c)
		}
	}
	container.SetList(t.openCharges, l.user, slices.DeleteFunc(t.openCharges[l.user], func(c *openCharge) bool { return c.uses == 0 }))
	one.count -= left / l.units()
	return nil
}

// continueElsewhere moves restarts to the seats that a dead lease has left, and takes back what meters have counted for them.
func (rf *refunds) continueElsewhere(dead *Lease, away []restartElsewhere, open []*openCharge) error {
	for _, one := range away {
		l, p := one.lease, one.lease.pool
		standIn := one.standInFor(dead)
		if p.lease(l.id) == l && l.overage > 0 && dead.pool.isReviewed(rf.Now) {
			dead.pool.indexed()
			paid := dead.overage > 0 && l.Count() <= one.count && !dead.pool.Metering.Unit.ByPerson()
			rf.pools.transferTogether(l.sharers(), dead.pool, paid, &ahead{})
		}
		if err := rf.refundMetered(standIn, one.metered, open); err != nil {
			return err
		}
	}
	return nil
}
