package tenant

import (
	"maps"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
)

// ownOf returns those of a user's open charges that are to the dead lease or its restarts.
func (f *forgiveness) ownOf(open []*openCharge) (own []*openCharge) {
	leases := map[uint64]bool{f.dead.id: true}
	for _, r := range f.restarts {
		leases[r.lease] = true
	}
	f.m.effort -= len(open) / 4
	for _, c := range open {
		if c.at >= f.restarts[0].IssuedMillis && leases[c.lease] {
			own = append(own, c)
		}
	}
	return own
}

// nextInLine returns the holder's oldest leases that have overage for want of the committed seats that it had twice. Their person has
// paid nothing more for them, but they come before whoever was charged later.
func (f *forgiveness) nextInLine(open []*openCharge) []*lease {
	seats := min(int64(f.dead.commit), f.dead.pool.unusedCommitted())
	if seats == 0 || f.dead.pool.seating == nil || len(f.dead.pool.seating.metered[f.dead.holder()]) == 0 {
		return nil
	}
	var line []*lease
	clear(f.m.charged)
	for _, c := range open {
		container.Set(&f.m.charged, c.lease, true)
	}
	all := f.dead.pool.seating.metered[f.dead.holder()]
	f.m.effort -= len(all) + len(open)
	for l := range all {
		if l.overage > 0 && l.extra.Counting && l.issued > f.dead.lastSign() && !f.m.charged[l.id] && (int64(len(line)) < seats || l.id < line[len(line)-1].id) {
			line = container.Placed(line, l, 1, oldestFirst)
			line = line[:min(int64(len(line)), seats)]
		}
	}
	return line
}

func (f *forgiveness) isRestart(lease uint64) bool {
	return slices.ContainsFunc(f.restarts, func(r restart) bool { return r.lease == lease })
}

// seatsAhead returns the overage seats of those leases that came before another one.
func (f *forgiveness) seatsAhead(lease uint64) (seats int64) {
	f.m.effort -= len(f.ahead) * len(f.restarts) / scanShare
	for _, l := range f.ahead {
		if l.id < lease && !f.isRestart(l.id) {
			seats += int64(l.overage)
		}
	}
	return seats
}

// relieve notes that so many overage seats of a lease would have been committed ones. If it is the restart of another dead lease, its
// holder had those twice.
func (m *Machine) relieve(r *restart, seats int64) {
	if r != nil && r.Seats > 0 && seats > 0 {
		r.Overage = max(0, r.Overage-seats)
		m.storeRestart(r)
	}
}

// unpay takes uses off the running period of the person of a live lease or of the dead one, who then gets better seats or is charged again.
func (f *forgiveness) unpay(o *license.Overage, s span) {
	p := f.dead.pool
	l := p.lease(uint64(o.LeaseID))
	if uint64(o.LeaseID) == f.dead.id {
		l, s.to = f.dead, p.periodEnd(o.AtMillis)
	} else if l == nil {
		return
	}
	mt := p.seating.meters[p.personOf(l.asker(), l.orPlain().ShareKey)]
	if mt == nil || s.to < mt.UntilMillis {
		return
	}
	mt.Paid = max(0, mt.Paid-s.uses)
	if f.m.storeMeter(mt); l != f.dead {
		container.Set(&f.others, l, f.others[l]+s.uses)
	} else if set := p.seating.counting[mt.Person]; set != nil {
		container.Set(&f.others, set.oldest(), f.others[set.oldest()]+s.uses)
	}
}

// cheaperSeats is overage of a license that a person's lease now pays for, in the place of dearer.
type cheaperSeats struct {
	lease uint64
	of    *supply
	seats int64
}

// reseat gives the seats that have come free to the persons whose charges were taken back, and then to the holder.
func (f *forgiveness) reseat() {
	f.m.reconsider(slices.SortedFunc(maps.Keys(f.others), oldestFirst), f.m.state.Now, f.others)
	for _, l := range f.ahead {
		had := l.overage
		f.m.reconsider([]*lease{l}, f.m.state.Now, nil)
		f.m.relieve(l.asRestart(), int64(had-l.overage))
	}
	for _, c := range f.cheaper {
		if l := f.dead.pool.lease(c.lease); l != nil {
			f.m.takeRoomOf(c.of, l, c.seats)
		}
	}
}
