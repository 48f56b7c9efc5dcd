package tenant

import (
	"cmp"
	"iter"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/usage"
)

// Whatever changes a pool's licenses, rules or holders stirs it, and the command ends by settling it.
//
// That may be much work, so it is counted in effort, alike on every replica. Once a command has used its effort up,
// the pool's record says what is left, and its timer goes on with that in the next entries.

// Effort is in units of roughly 100 ns.
const (
	fullEffort = 60_000 // of a command, and of the timers before an entry
	changeCost = 50     // of changing a lease or a hold
	scanCost   = 20_000 // of opening and reading scans
	readCost   = 20     // of reading a record
	endedCost  = 200    // of looking an ended lease up
	quoteCost  = 15     // of deciding a want whose fit is known
	scanShare  = 10     // so many items of a list in memory are looked at for one unit
)

// work is a step of settling a pool. Values are stored.
type work uint8

const (
	workNone work = iota
	workHeirs
	workBorrowed
	workDeclining
	workStranded
	workLeases
	workHoldHeirs
	workHolds
	workOffers
)

// stir notes that a pool may have to be settled, or its watchers told. That happens at the end of the command.
func (m *Machine) stir(p *pool) {
	if p.watched > 0 {
		m.watched = append(m.watched, p)
	}
	st := p.seating
	if !p.stirred && (p.Work != workNone || p.timed() || st != nil && st.waiting.Size+len(st.freed)+st.stranded.Size > 0) {
		p.stirred = true
		m.stirred = append(m.stirred, p)
	}
}

func (m *Machine) settleStirred() {
	for i := 0; i < len(m.stirred); i++ { // an offer stirs the other queues of its ticket
		if p := m.stirred[i]; p.pooled {
			p.stirred = false
			m.settle(p)
		} else {
			m.serve(p)
			p.stirred = false
		}
	}
	m.stirred = container.Reuse(m.stirred)
}

// settle decides which license serves each lease, what lingers, what reservations still lack, who gets an offer,
// who is committed, and what the meters count.
func (m *Machine) settle(p *pool) {
	crossed := m.crossBoundary(p)
	if !crossed && p.graceEnd <= m.state.Now {
		p.SettledMillis, p.graceEnd = m.state.Now, p.graceEndAfter(m.state.Now)
	}
	m.reviewHolders(p)
	if p.seating != nil {
		done := p.Work != workNone || m.rehomeStranded(p)
		m.passFreed(p)
		later := crossed && len(p.tenant.weighing) > 0 && p.seating.waiting.Size > 0
		if later { // leases of other pools that end at this time come before tickets
			m.stir(p)
		}
		if done = done && (later || p.Recounting || m.serve(p) && m.promote(p)); !done && p.Work == workNone {
			p.Work = workOffers
		}
		m.balanceMeters(p)
	}
	if p.Work != workNone {
		p.SettledMillis = m.state.Now
	}
	if p.CapsRenew = 0; p.seating != nil && p.seating.waiting.Size > 0 && len(p.tenant.settings.Caps) > 0 {
		p.CapsRenew = m.state.Periods[usage.Month].End
	}
	m.keepPool(p)
}

// crossBoundary resupplies a pool if one of its licenses has begun or ended, and reports whether it did.
func (m *Machine) crossBoundary(p *pool) bool {
	if p.boundary > m.state.Now {
		return false
	}
	m.endBorrowings(p)
	m.resupply(p, p.outline())
	return true
}

// catchUp settles a license's pool before a command uses it, if its timer has not got to that. It reports whether it did.
func (m *Machine) catchUp(l *supply) bool {
	switch p := l.pool; {
	case !m.state.pooling, p.pooled && p.due() > m.state.Now:
		return false
	case !p.pooled:
		m.merge(l)
	}
	m.settle(l.pool)
	m.settleStirred()
	return true
}

// due returns when a pool has to be settled although nothing else happens.
func (p *pool) due() int64 {
	if p.Work != workNone {
		return p.SettledMillis
	}
	return min(p.boundary, p.graceEnd, cmp.Or(p.CapsRenew, calendar.Never))
}

// keepPool stores a pool's record if it has changed, and sets its timer.
func (m *Machine) keepPool(p *pool) {
	if p.poolRecord != p.stored {
		p.stored = p.poolRecord
		m.put(layout.Key44(nil, layout.PrefixPool, p.tenant.number, p.number), &p.poolRecord)
	}
	m.state.timers.Set(p.timerID(), p.due())
}

// resupply makes a pool serve from the licenses that are in force now. Its holders are reviewed if its outline is not what it was.
func (m *Machine) resupply(p *pool, was []footing) {
	committed, rules := p.limit.CommitQty, p.rules()
	p.SettledMillis = m.state.Now
	if p.survey(); p.limit.CommitQty < committed {
		p.ShrunkMillis = m.state.Now
	}
	if rules != p.rules() && !p.rules().CountsLike(rules) { // products with rules have got or lost their weights
		p.dropTallies()
		was = nil
	}
	if len(p.force) > 0 && p.lead.Seats.Metering != p.Metering {
		if p.lead.Seats.Metering.Unit != p.Metering.Unit {
			m.closeMeters(p)
		}
		p.Metering = p.lead.Seats.Metering
		p.graceEnd = p.graceEndAfter(p.SettledMillis)
	}
	m.noteSuccessions(p)
	if mt := p.meter(); mt != nil {
		m.state.timers.Set(mt.timerID(), mt.due())
	}
	switch {
	case was == nil || !slices.Equal(was, p.outline()):
		m.unsettle(p)
		m.stirAllSiblings(p)
	case !slices.ContainsFunc(p.supplies, (*supply).hasBequest):
		m.stirOrKeep(p)
	case p.Work == workNone || p.HeirsOnly:
		p.Work, p.Cursor, p.HeirsOnly = workHeirs, 0, true
		m.stirOrKeep(p)
	default:
		m.unsettle(p)
	}
}

// unsettle has all leases and holds of a pool reviewed.
func (m *Machine) unsettle(p *pool) {
	if p.Work, p.Cursor, p.HeirsOnly = workLeases, 0, false; p.hasStranded() {
		p.Work = workHeirs
	}
	if len(p.leases) == 0 && (p.seating == nil || p.seating.holds.Size == 0) {
		p.Work, p.Recounting = workNone, false
	}
	m.stirOrKeep(p)
}

// stirOrKeep has a pool settled, or else stored, after a change to its record.
func (m *Machine) stirOrKeep(p *pool) {
	if m.stir(p); !p.stirred {
		m.keepPool(p)
	}
}

// reviewHolders goes on with the review of a pool's leases, and then of its holds, oldest first.
func (m *Machine) reviewHolders(p *pool) {
	if p.Work != workNone && m.effort > 0 && m.reviewLeases(p) && m.reviewHolds(p) {
		p.Work, p.Cursor, p.Recounting, p.HeirsOnly = workNone, 0, false, false
	}
}

// reviewLeases passes leases to heirs before others take the room there, borrowed ones before those that can be ended, and
// those before the ones that can become overage. All have passed on before any changes the type of its seats for them.
func (m *Machine) reviewLeases(p *pool) (done bool) {
	cost := changeCost + p.ruleCost()
	for ; p.Work < workHoldHeirs; p.Work, p.Cursor = p.Work+1, 0 {
		if p.skips() {
			continue
		}
		for l := range m.leasesAfter(p, p.Cursor) {
			switch p.Cursor = l.id; {
			case l.pool != p:
			case !p.HeirsOnly && l.dropped(m.state.Now) && m.transfer(l): // before it takes the room of those that stay
			case p.Work == workHeirs:
				m.passToHeirs(l)
				m.effort -= changeCost
			case p.Work == workBorrowed && !l.borrowed(), p.Work == workDeclining && !l.declinesOverage():
			case p.Work < workLeases:
				if m.rehome(l); p.Work == workStranded && l.overage == 0 { // before those that can do with overage
					m.transfer(l)
				}
				m.effort -= cost
			default:
				m.reviewLease(l)
				m.effort -= cost
			}
			if m.effort--; m.effort <= 0 {
				return false
			}
		}
	}
	return true
}

func (m *Machine) reviewHolds(p *pool) (done bool) {
	cost, awaited := changeCost+p.ruleCost(), false
	for st := p.seating; p.Work < workOffers && st != nil; p.Work, p.Cursor = p.Work+1, 0 {
		for !p.skips() {
			at := st.holds.Search(func(h *hold) int { return cmp.Compare(h.number, p.Cursor+1) })
			if at == st.holds.Size {
				break
			}
			h := st.holds.At(at)
			if !awaited && p.leavesBehind(h) {
				if awaited = m.reviewOtherPools(p); !awaited {
					return false
				}
				continue
			}
			if p.Cursor = h.number; p.Work == workHoldHeirs {
				m.passHoldToHeirs(h)
				m.effort -= changeCost
			} else {
				m.reviewHold(p, h)
				m.effort -= cost
			}
			if m.effort <= 0 {
				return false
			}
		}
	}
	return true
}

// skips reports whether a pool's next step of reviewing its holders would change nothing.
func (p *pool) skips() bool {
	if p.Work == workHoldHeirs {
		return !slices.ContainsFunc(p.supplies, (*supply).hasBequest)
	}
	return p.Work < workLeases && !p.hasStranded() || p.Work > workHeirs && p.HeirsOnly ||
		p.Work == workBorrowed && (p.seating == nil || p.seating.borrowed == 0) ||
		p.Work == workDeclining && (!p.timed() || p.limit.MaxOverage == 0)
}

// sortedAtOnce is up to how many leases a pool has for sorting them to be cheaper than going through its tenant's.
const sortedAtOnce = 2048

// leasesAfter returns a pool's leases with larger ids in order, and maybe other pools' between them.
func (m *Machine) leasesAfter(p *pool, id uint64) iter.Seq[*lease] {
	if len(p.leases) <= sortedAtOnce {
		m.effort -= len(p.leases)
		return slices.Values(slices.SortedFunc(slices.Values(slices.DeleteFunc(slices.Clone(p.leases), func(l *lease) bool { return l.id <= id })), oldestFirst))
	}
	return func(yield func(*lease) bool) {
		table := &p.tenant.leases
		for _, slot := range table.order[table.after(id):] {
			if slot.lease != nil && !yield(slot.lease) {
				return
			}
		}
	}
}

func (m *Machine) reviewLease(l *lease) {
	p := l.pool
	if m.rehome(l); m.transfer(l) {
		return
	}
	if x := l.extra; x != nil && x.ShareKey != "" {
		m.rekeyShare(l)
	}
	if p.rules().Counts || l.extra != nil && len(l.extra.Tallies)+len(l.extra.Standby) > 0 {
		m.recountLeases(l)
	}
	if p.timed() && l.overage > 0 {
		m.meterLease(l, m.state.Now)
		if mt := p.seating.meters[l.extra.Person]; l.extra.Person != "" && mt.needs(l, true) > mt.Paid { // its license was not in force
			m.reconsider([]*lease{l}, m.state.Now, nil)
		}
	}
}

func (m *Machine) reviewHold(p *pool, h *hold) {
	switch {
	case h.waits():
		m.changeHold(h, func() { h.takePlace(p) })
		m.wakeJob(h)
		m.stirJob(h)
	case h.inJob(): // it has kept its place, and gets a new offer if it can
		for _, part := range h.parts() {
			m.requeue(part, part.Licenses, part.Priority)
			m.effort -= changeCost
		}
	case h.isTicket():
		stands := len(p.force) == 0
		if !stands {
			stands = m.reoffer(p, h)
		}
		if !stands {
			m.requeue(h, h.Licenses, h.Priority)
		}
	default:
		m.trimLingering(p, h)
	}
	if p.leavesBehind(h) {
		m.transferTicket(p, h)
	}
}

// free notes that seats no longer count for some rules, so that others can have them.
func (m *Machine) free(p *pool, tallies []tally, generation uint32) {
	if p.pooled && len(tallies) > 0 && generation == p.Generation {
		p.seating.freed = append(p.seating.freed, tallies...)
		m.stir(p)
	}
}

// passFreed lets a reservation count the other seats of those it names, and wakes the tickets that wait for a limit.
// It leaves nothing for a later entry, since the list is not stored.
func (m *Machine) passFreed(p *pool) {
	st := p.seating
	for i := 0; i < len(st.freed) && !p.Recounting; i++ {
		t := st.freed[i]
		if !t.Reserved {
			m.wakeUnder(p, rules.Limit{Rule: t.Rule, Name: t.Name})
		}
		for t.Reserved && st.standby[t.Rule].Size > 0 && st.unused(t.Rule) > 0 {
			l := st.standby[t.Rule].At(0)
			m.recountLeases(l)
		}
	}
	st.freed = nil
}
