package tenant

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/timers"
)

// Once the format has a pool for each product, the licenses' own pools are merged: when a command needs one, and the
// others in steps, by their tenant's timer. A pool's record says that it is merged.

const pooledFormat = 3

// beginPooling is called when the format has risen.
func (s *state) beginPooling() {
	s.pooling = true
	for _, t := range s.tenants { // in any order: a heap's order is total
		s.timeMerging(t)
	}
}

func (s *state) timeMerging(t *tenant) {
	at := calendar.Never
	if s.pooling && t.unpooled > 0 {
		at = 0
	}
	s.timers.Set(timers.ID{Kind: timers.Merge, Tenant: t.number, Number: 0}, at)
}

// mergeSome merges pools of a tenant while there is effort left.
func (m *Machine) mergeSome(t *tenant) {
	for _, l := range t.licenseByNumber {
		if !l.pool.pooled {
			m.merge(l)
			if m.effort -= changeCost; m.effort <= 0 {
				break
			}
		}
	}
}

// line returns the licenses of the vendor and product of one.
func (l *supply) line() []*supply {
	return slices.DeleteFunc(slices.Clone(l.tenant.products[l.ProductID]), func(o *supply) bool { return o.VendorID != l.VendorID })
}

// merge gives the licenses of a vendor's product one pool: the one that they have, or else that of the license in force.
func (m *Machine) merge(l *supply) {
	s, line := m.state, l.line()
	main := slices.MinFunc(line, func(a, b *supply) int {
		return cmp.Or(container.TrueFirst(a.pool.pooled, b.pool.pooled), container.TrueFirst(a.inForce(s.Now), b.inForce(s.Now)),
			container.TrueFirst(a.StartMillis <= s.Now, b.StartMillis <= s.Now), container.TrueFirst(!a.over(s.Now), !b.over(s.Now)), cmp.Compare(b.StartMillis, a.StartMillis))
	})
	p := main.pool
	var was []footing
	if p.pooled {
		was = p.outline()
	} else if mt := p.meter(); mt != nil {
		mt.run(s.Now)
		mt.Seats = p.countedSeats("")
	}
	loose := slices.DeleteFunc(slices.Clone(line), func(one *supply) bool { return one.pool.pooled })
	for _, one := range loose {
		if one.pool != p {
			m.absorb(p, one)
		}
		if one.over(s.Now) { // its grace begins now
			one.EndedMillis = s.Now
			m.storeLicense(one)
		}
	}
	p.unite(line, len(loose))
	if mt := p.meter(); mt != nil {
		m.storeMeter(mt)
	}
	m.resupply(p, was)
	m.keepPool(p)
	s.timeMerging(l.tenant)
}

// unite makes a pool that of all licenses of its product, of which so many had one of their own.
func (p *pool) unite(line []*supply, loose int) {
	for _, l := range line {
		l.pool = p
	}
	p.supplies, p.pooled = line, true
	p.tenant.unpooled -= loose
}

// absorb moves what a license that is not in force has in its own pool into another.
func (m *Machine) absorb(p *pool, l *supply) {
	s, from := m.state, l.pool
	if st := from.seating; l.usage.Recent == nil && (st == nil || st.holds.Size+len(st.named) == 0) { // it has never been used
		p.watched += from.watched
		return
	}
	for _, mt := range m.closeMeters(from) {
		if from.Metering.Unit == p.Metering.Unit && p.seated().meters[mt.Person] == nil { // its period goes on
			mt.pool, mt.License = p, p.number
			mt.admit()
			m.storeMeter(mt)
		}
	}
	m.absorbHolders(p, l)
	m.absorbNames(p, from, l.over(s.Now))
	l.tenant.rekeyHolders(from, p)
	m.effort -= len(l.tenant.credits) + len(l.tenant.openCharges)
}

// leaveRepeated takes an untracked ticket out of all but one of its places in the same pool.
func (h *hold) leaveRepeated() {
	for i := len(h.Licenses) - 1; i > 0; i-- {
		if slices.ContainsFunc(h.Licenses[:i], func(number uint32) bool { return h.pool(number) == h.pool(h.Licenses[i]) }) {
			if h.Licenses = slices.Delete(slices.Clone(h.Licenses), i, i+1); len(h.Places) > 0 {
				h.Places = slices.Delete(h.Places, i, i+1)
			}
		}
	}
}

// absorbNames puts a list of named users behind a pool's own. That of a license that is over counts only if the pool has none.
func (m *Machine) absorbNames(p, from *pool, over bool) {
	passes := !over || p.seating == nil || len(p.seating.named) == 0
	for _, u := range from.seating.namedOrder.Copied() {
		if m.unname(from, u); passes {
			m.name(p, u.User, u.SinceMillis)
		}
	}
}

// rekeyHolders moves the credits and open charges of a pool to another.
func (t *tenant) rekeyHolders(from, to *pool) {
	for h, credits := range t.credits { // in any order: each list is sorted
		if h.pool != from {
			continue
		}
		delete(t.credits, h)
		h.pool = to
		for _, c := range credits {
			c.holder = h
		}
		t.credits[h] = slices.SortedFunc(slices.Values(slices.Concat(credits, t.credits[h])), func(a, b *credit) int { return cmp.Compare(a.sequence, b.sequence) })
	}
	for _, charges := range t.openCharges {
		for _, c := range charges {
			if c.holder.pool == from {
				c.holder.pool = to
			}
		}
	}
}
