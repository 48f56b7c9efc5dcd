package tenant

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A checkout that a crash has sent to cheap overage may send a later one to dear overage. Then it is the dear charge
// that is taken back. That gets a claim on the cheap one, which is taken back if the later checkout turns out to be a crash's doing too.

// refund takes back up to so many uses for a charge whose lease was held until a time, and lets up to so many of them go on with
// committed seats. It returns how many uses it took back.
func (m *Machine) refund(d *displacement, c *openCharge, until, most, committed int64) (uses int64, err error) {
	dead := d.dead
	return m.takeDearest(d, c, until, most, func(paid core.LeaseID, uses int64, cheaper *supply) {
		seats := min(uses, committed)
		committed -= seats
		m.endCharge(dead, c, uses, seats)
		l := dead.pool.lease(uint64(paid))
		if l == nil || len(l.pool.supplies) == 1 {
			return
		}
		if m.takeRoomOf(cheaper, l, seats); !dead.stranded() && dead.supply.suits(l) {
			_, passed := divided(dead.stakes(), 0, min(uses-seats, int64(l.overage)))
			m.takeCheaper(l, passed)
		}
	})
}

// takeDearest takes back up to so many uses of a charge, or of dearer ones until a time. It tells whose they were, and for a
// dearer one the license whose price that lease pays now.
func (m *Machine) takeDearest(d *displacement, c *openCharge, until, most int64, took func(of core.LeaseID, uses int64, cheaper *supply)) (uses int64, err error) {
	if len(d.dead.pool.supplies) == 1 {
		uses, err = m.takeBack(d.dead, c.at, c.sequence, most)
		took(core.LeaseID(c.lease), uses, nil)
		return uses, err
	}
	for uses < most && err == nil {
		charged := d.search.read(c.at, c.sequence)
		part, of := claim{c.at, c.sequence, charged.own()}, charged
		if part.Uses == 0 && len(charged.taken.Claims) > 0 {
			part = charged.taken.Claims[0]
			of = d.search.read(part.AtMillis, part.Sequence)
		}
		if part.Uses = min(part.Uses, most-uses); part.Uses == 0 {
			break
		}
		paid, lease, cheaper := of, core.LeaseID(c.lease), (*supply)(nil)
		if dearer := m.dearerThan(d, c, until, of); dearer != nil {
			paid, lease, cheaper = dearer, dearer.LeaseID, d.dead.pool.tenant.licenses[of.LicenseID].succeeded()
			part.Uses = min(part.Uses, dearer.own())
			paid.taken.Claims, of.taken.Pledged = append(paid.taken.Claims, part), of.taken.Pledged+part.Uses
		}
		if of != charged {
			of.taken.Pledged, charged.taken.Claims[0].Uses = of.taken.Pledged-part.Uses, charged.taken.Claims[0].Uses-part.Uses
			charged.taken.Claims = slices.DeleteFunc(charged.taken.Claims, func(c claim) bool { return c.Uses == 0 })
		}
		if paid != charged {
			for _, o := range []*standing{charged, of, paid} {
				m.put(layout.Key48(nil, layout.PrefixAdjusted, d.dead.pool.tenant.number, o.Sequence), o.taken)
			}
		}
		var taken int64
		taken, err = m.takeBack(d.dead, paid.AtMillis, paid.Sequence, part.Uses)
		took(lease, taken, cheaper)
		uses += taken
	}
	return uses, err
}

// takeRoomOf is takeCheaper for up to so many overage seats that a license has free. That may be nil.
func (m *Machine) takeRoomOf(lic *supply, l *lease, seats int64) {
	if lic != nil {
		m.takeCheaper(l, []stake{{License: lic.number, Overage: max(0, min(seats, int64(l.overage), lic.room(nil).Overage))}})
	}
}

// takeCheaper gives a lease some overage seats for as many of its own, if those are dearer.
func (m *Machine) takeCheaper(l *lease, seats []stake) {
	s, t := m.state, l.pool.tenant
	if rest, own := divided(l.stakes(), 0, sumOfStakes(seats).Overage); s.price(s.tiersOf(t, seats)) < s.price(s.tiersOf(t, own)) {
		m.restake(l, joined(rest, seats...))
	}
}

// dearerThan returns the dearest charge until a time that would have had the price of an earlier one, if that had not taken the seat.
func (m *Machine) dearerThan(d *displacement, c *openCharge, until int64, cheaper *standing) *standing {
	dead, p := d.dead, d.dead.pool
	lic, peak := p.tenant.licenses[cheaper.LicenseID], p.timed() && !p.Metering.Unit.ByPerson() // whose charges are for nobody's seat
	if lic == nil || !peak && (!lic.succeeded().serving || !lic.succeeded().sellsOverage() || dead.extra != nil && len(dead.extra.Tallies) > 0) {
		return nil
	}
	if d.dearer == nil {
		d.dearer = d.search.dearestFirst(m.state.Now)
	}
	for i := range d.dearer {
		list := &d.dearer[i]
		if list.of == lic || !peak && list.of.succeeded() == lic.succeeded() || list.of.overageFee(c.at) <= cheaper.PriceMinor {
			continue
		}
		for o := list.peek(c.at); o != nil && o.AtMillis < until; o = list.peek(c.at) {
			if o.Sequence > c.sequence && o.PriceMinor > cheaper.PriceMinor && o.own() > 0 {
				if o = d.search.read(o.AtMillis, o.Sequence); o.own() > 0 && (peak || m.couldHaveHad(d, o.LeaseID, lic)) {
					return o
				}
			}
			list.pass()
		}
	}
	return nil
}

// couldHaveHad reports whether a license and the dead lease's suit a lease.
func (m *Machine) couldHaveHad(d *displacement, id core.LeaseID, lic *supply) bool {
	l, err := m.liveOrEnded(d.dead.pool, id)
	if err != nil {
		d.search.err = err
	}
	return l != nil && lic.suits(l) && d.dead.supply.suits(l)
}
