package tenant

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
)

// By use, a checkout that a crash has sent to cheap overage may send a later one to dear overage. Then it is the dear charge
// that is taken back. That gets a claim on the cheap one, which is taken back if the later checkout turns out to be a crash's doing too.

// refund takes back up to so many uses for a charge whose lease was held until a time, and lets up to so many of them go on with
// committed seats. It returns how many uses it took back.
func (m *Machine) refund(d *displacement, c *openCharge, until, most, committed int64) (uses int64, err error) {
	if p := d.dead.pool; !p.pooled || len(p.supplies) == 1 {
		uses, err = m.takeBack(d.dead, c.at, c.sequence, most)
		m.endCharge(d.dead, c, uses, min(uses, committed))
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
		paid := of
		if dearer := m.dearerThan(d, c, until, of); dearer != nil {
			paid, part.Uses = dearer, min(part.Uses, dearer.own())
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
		relieved, seats := c.relievedBy(paid), min(taken, max(0, committed-uses))
		m.endCharge(d.dead, relieved, taken, seats)
		m.passOverage(d.dead, relieved.lease, taken-seats)
		uses += taken
	}
	return uses, err
}

// relievedBy returns whose lease gets the seats when another charge is taken back for this one: the other's, so that each
// lease has the seats that it pays for, unless one of them has ended.
func (c *openCharge) relievedBy(paid *standing) *openCharge {
	leases := &c.holder.pool.tenant.leases
	if l := leases.get(uint64(paid.LeaseID)); paid.Sequence != c.sequence && l != nil && l.paidOverage() > 0 && leases.get(c.lease) != nil {
		return &openCharge{holder: l.holder(), lease: l.id}
	}
	return c
}

// passOverage lets a lease go on with up to so many overage seats of a dead one, if it lives and its own are dearer.
func (m *Machine) passOverage(dead *lease, id uint64, seats int64) {
	s, t := m.state, dead.pool.tenant
	l := t.leases.get(id)
	if l == nil || dead.stranded() || !dead.supply.suits(l) {
		return
	}
	_, passed := divided(dead.stakes(), 0, min(seats, int64(l.overage)))
	if rest, own := divided(l.stakes(), 0, sumOfStakes(passed).Overage); s.price(s.tiersOf(t, passed)) < s.price(s.tiersOf(t, own)) {
		m.restake(l, joined(rest, passed...))
	}
}

// dearerThan returns the dearest charge that would have had the price of another, if a lease had not had that overage until a time.
func (m *Machine) dearerThan(d *displacement, c *openCharge, until int64, cheaper *standing) *standing {
	dead, p := d.dead, d.dead.pool
	lic := p.tenant.licenses[cheaper.LicenseID]
	if lic == nil || dead.extra != nil && len(dead.extra.Tallies) > 0 {
		return nil
	}
	if d.dearer == nil {
		d.dearer = d.search.dearestFirst(m.state.clock)
	}
	for i := range d.dearer {
		list := &d.dearer[i]
		if list.of.succeeded() == lic.succeeded() || list.of.overageFee(c.at) <= cheaper.PriceMinor {
			continue
		}
		for o := list.peek(c.at); o != nil && o.AtMillis < until; o = list.peek(c.at) {
			if o.Sequence > c.sequence && o.PriceMinor > cheaper.PriceMinor && o.own() > 0 {
				l, err := m.liveOrEnded(p, o.LeaseID)
				if err != nil {
					d.search.err = err
					return nil
				}
				if o = d.search.read(o.AtMillis, o.Sequence); o.own() > 0 && l != nil && (l.overage > 0 || !p.timed()) && lic.suits(l) && dead.supply.suits(l) {
					return o
				}
			}
			list.pass()
		}
	}
	return nil
}
