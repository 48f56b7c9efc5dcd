package seats

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/charges"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A checkout that a crash pushed into cheap overage may push a later one into higher-priced overage. The higher-priced charge is then refunded. It gets a
// claim on the cheap charge, which is refunded too if a crash also turns out to have caused the later checkout's overage.

// refund takes back up to most uses of a charge whose lease was held until a time, and returns how many. Up to committed of them get committed seats.
func (rf *refunds) refund(d *displacement, c *openCharge, until, most, committed int64) (uses int64, err error) {
	dead := d.dead
	return rf.takePriciest(d, c, until, most, func(paid core.LeaseID, uses int64, cheaper *supply.License) {
		seats := min(uses, committed)
		committed -= seats
		rf.endCharge(dead, c, uses, seats)
		l := dead.pool.lease(uint64(paid))
		if l == nil || len(l.pool.Licenses()) == 1 {
			return
		}
		rf.takeRoomOf(cheaper, l, seats)
		if !dead.orphaned() && suits(dead.license, l) {
			_, passed := stored.Divided(dead.allocations(), 0, min(uses-seats, int64(l.overage)))
			rf.takeCheaper(l, passed)
		}
	})
}

// takePriciest refunds up to most uses of a charge, or of higher-priced charges made before until. It calls took with each refunded
// lease and, for a higher-priced charge, the license whose price that lease pays instead.
func (rf *refunds) takePriciest(d *displacement, c *openCharge, until, most int64, took func(of core.LeaseID, uses int64, cheaper *supply.License)) (uses int64, err error) {
	if len(d.dead.pool.Licenses()) == 1 {
		uses, err = rf.takeBack(d.dead, c.at, c.sequence, most)
		took(core.LeaseID(c.lease), uses, nil)
		return uses, err
	}
	for uses < most && err == nil {
		charged := d.search.Read(c.at, c.sequence)
		part, of := stored.Claim{AtMillis: c.at, Sequence: c.sequence, Uses: charged.Own()}, charged
		if part.Uses == 0 && len(charged.Taken.Claims) > 0 {
			part = charged.Taken.Claims[0]
			of = d.search.Read(part.AtMillis, part.Sequence)
		}
		part.Uses = min(part.Uses, most-uses)
		if part.Uses == 0 {
			break
		}
		paid, lease, cheaper := of, core.LeaseID(c.lease), (*supply.License)(nil)
		pricier := rf.pricierThan(d, c, until, of)
		if pricier != nil {
			paid, lease, cheaper = pricier, pricier.LeaseID, d.dead.pool.tenant.Licenses[of.LicenseID].Succeeded()
			part.Uses = min(part.Uses, pricier.Own())
			paid.Taken.Claims, of.Taken.Pledged = append(paid.Taken.Claims, part), of.Taken.Pledged+part.Uses
		}
		if of != charged {
			of.Taken.Pledged, charged.Taken.Claims[0].Uses = of.Taken.Pledged-part.Uses, charged.Taken.Claims[0].Uses-part.Uses
			charged.Taken.Claims = slices.DeleteFunc(charged.Taken.Claims, func(c stored.Claim) bool { return c.Uses == 0 })
		}
		if paid != charged {
			for _, o := range []*charges.Standing{charged, of, paid} {
				rf.put(layout.Key48(nil, layout.PrefixAdjusted, d.dead.pool.tenant.Number, o.Sequence), o.Taken)
			}
		}
		var taken int64
		taken, err = rf.takeBack(d.dead, paid.AtMillis, paid.Sequence, part.Uses)
		took(lease, taken, cheaper)
		uses += taken
	}
	return uses, err
}

// takeRoomOf is takeCheaper for up to the given number of a license's free overage seats. It does nothing if lic is nil.
func (rf *refunds) takeRoomOf(lic *supply.License, l *Lease, seats int64) {
	if lic != nil {
		rf.takeCheaper(l, []stored.Allocation{{License: lic.Number(), Overage: max(0, min(seats, int64(l.overage), roomOf(lic, nil).Overage))}})
	}
}

// takeCheaper gives a lease some overage seats for as many of its own, if those are pricier.
func (rf *refunds) takeCheaper(l *Lease, seats []stored.Allocation) {
	t := l.pool.tenant
	if rest, own := stored.Divided(l.allocations(), 0, stored.Sum(seats).Overage); rf.decider.Price(rf.decider.TiersOf(&t.Table, seats)) < rf.decider.Price(rf.decider.TiersOf(&t.Table, own)) {
		rf.leases.reallocate(l, stored.Joined(rest, seats...))
	}
}

// pricierThan returns the highest-priced charge before until that would have had the price of cheaper, had c not taken that seat.
func (rf *refunds) pricierThan(d *displacement, c *openCharge, until int64, cheaper *charges.Standing) *charges.Standing {
	dead, p := d.dead, d.dead.pool
	lic, peak := p.tenant.Licenses[cheaper.LicenseID], p.Timed() && !p.Metering.Unit.ByPerson() // a peak's charges belong to no particular lease
	if lic == nil || !peak && !dead.leavesOverageOf(lic.Succeeded()) {
		return nil
	}
	if d.pricier == nil {
		d.pricier = d.search.PriciestFirst(rf.Now)
	}
	for i := range d.pricier {
		list := &d.pricier[i]
		if list.Of == lic || !peak && list.Of.Succeeded() == lic.Succeeded() || list.Of.OverageFee(c.at) <= cheaper.PriceMinor {
			continue
		}
		for o := list.Peek(c.at); o != nil && o.AtMillis < until; o = list.Peek(c.at) {
			if o.Sequence > c.sequence && o.PriceMinor > cheaper.PriceMinor && o.Own() > 0 {
				o = d.search.Read(o.AtMillis, o.Sequence)
				fits := o.Own() > 0 && (peak || rf.couldHaveHad(d, o.LeaseID, lic))
				if fits {
					return o
				}
			}
			list.Pass()
		}
	}
	return nil
}

// leavesOverageOf reports whether anybody could have had a license's overage but for a dead lease: it is still sold, and no rule has counted that lease.
func (l *Lease) leavesOverageOf(lic *supply.License) bool {
	return lic.Serving() && lic.SellsOverage() && len(l.orPlain().RuleUses) == 0
}

// couldHaveHad reports whether both lic and the dead lease's license suit a lease.
func (rf *refunds) couldHaveHad(d *displacement, id core.LeaseID, lic *supply.License) bool {
	l, err := rf.liveOrEnded(d.dead.pool, id)
	if err != nil {
		d.search.Err = err
	}
	return l != nil && suits(lic, l) && suits(d.dead.license, l)
}
