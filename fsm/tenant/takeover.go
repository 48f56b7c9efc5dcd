package tenant

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/usage"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// asMetered returns a dead lease with the seats that it has before it passes them on. Those count as committed that it has kept
// from others: the ones that are spared, or were committed at its last sign of life.
func (l *lease) asMetered() *lease {
	if l.extra == nil || !l.pool.timed() {
		return l
	}
	was, kept := *l, min(l.overage, int32(l.extra.Spared+l.demoted()))
	was.commit, was.overage = l.commit+kept, l.overage-kept
	return &was
}

// continueMetered lets leases that count, or will, go on with a dead lease of their holder that was still there when
// they began: they take over its committed seats, and by use its paid overage. It returns what is left of both.
func (m *Machine) continueMetered(l *lease, restarts []restart, commit, overage int64) (commitLeft, overageLeft int64) {
	p := l.pool
	if p.seating == nil || l.alone() {
		return commit, overage
	}
	if p.timed() {
		for _, r := range restarts {
			if later := p.lease(r.lease); later != nil && later.tracked && later.overage > 0 && commit > 0 && l.leavesTo(later) {
				taken := min(commit, r.Seats, int64(later.overage))
				m.continueUncounted(later, l, taken, 0)
				commit -= taken
			}
		}
		return commit, overage
	}
	m.effort -= 2 * len(p.seating.metered[l.holder()])
	for _, later := range byID(p.seating.metered[l.holder()]) {
		if p.pooled && commit+overage == 0 {
			break
		} else if later.issued <= l.lastSign() || !l.leavesTo(later) || p.pooled && later.extra.Uncounted == 0 {
			continue
		}
		seats := int64(later.overage)
		if p.Metering.Unit == core.UnitUse {
			seats = later.extra.Uncounted
		}
		taken := min(commit, seats)
		paid := min(overage, max(0, later.extra.Uncounted-taken))
		m.continueUncounted(later, l, taken, paid)
		commit, overage = commit-taken, overage-paid
	}
	return commit, overage
}

// continueUncounted lets a lease go on with committed seats and with paid overage of a dead one, in place of seats that are yet to be charged.
func (m *Machine) continueUncounted(l, dead *lease, commit, paid int64) {
	m.effort -= changeCost
	m.changeLease(l, func(x *leaseExtra) { x.Uncounted = max(0, x.Uncounted-commit-paid) })
	m.commitSeats(l, dead, commit)
}

// leavesTo reports whether the seats of a dead lease can go to a later one of its holder: their license may have ended
// or be for other versions, and they may be reserved for its host or its project.
func (l *lease) leavesTo(later *lease) bool {
	switch {
	case later == nil:
		return true
	case l.stranded() && !later.stranded() && !l.suspendedAfter(later.issued), later.supply != l.supply && later.licensedVersion() != l.licensedVersion() && l.supply.constraint != nil:
		return false
	case l.extra == nil || len(l.extra.Tallies) == 0:
		return true
	}
	a, b := l.asker(), later.asker()
	return a.Host == b.Host && a.Project == b.Project
}

// suspendedAfter reports whether a lease is stranded only by a suspension, which came after a time.
func (l *lease) suspendedAfter(at int64) bool {
	return l.extra != nil && l.extra.Stranded && l.extra.StrandedMillis >= at && l.ending(l.pool.SettledMillis) == nil
}

// paidOverage returns the overage seats of a lease whose use has been charged, and can go on. A meter needs none.
func (l *lease) paidOverage() int64 {
	switch {
	case l.pool.Metering.Unit != core.UnitUse:
		return 0
	case l.extra != nil:
		return int64(l.overage) - l.extra.Uncounted
	}
	return int64(l.overage)
}

// commitSeats turns overage seats of a live lease into committed ones, which a dead lease is about to leave.
func (m *Machine) commitSeats(l, dead *lease, seats int64) {
	if l.holder() != dead.holder() && seats > 0 {
		if !dead.supply.suits(l) || dead.stranded() && !l.stranded() {
			return
		}
		m.noteRelief(l, seats)
	}
	rest, _ := divided(l.stakes(), 0, seats)
	left := dead.stakes()
	at := slices.IndexFunc(left, func(s stake) bool { // others may have taken some of them over already
		lic := l.pool.tenant.supply(s.License)
		return s.Commit > 0 && lic.seats.Commit-s.Commit+seats <= lic.CommitQty
	})
	if at < 0 && l.pool.timed() { // the commitment has shrunk
		return
	} else if at < 0 {
		at = max(0, slices.IndexFunc(left, func(s stake) bool { return s.Commit > 0 }))
	}
	m.restake(l, joined(rest, stake{License: left[at].License, Commit: seats}))
}

// takeBack reverses uses of a charge that continued l, unless the vendor has taken them back already. It
// returns how many it reversed.
func (m *Machine) takeBack(l *lease, at int64, sequence uint64, uses int64) (int64, error) {
	t, charged := l.pool.tenant, usage.Month.Number(at)
	m.effort -= 2*readCost + changeCost
	o, taken, err := m.chargeOf(t, charged, sequence)
	if err != nil {
		return 0, err
	}
	if uses = min(uses, o.Uses-taken.Uses); uses == 0 {
		return 0, nil
	}
	lic, priced := t.licenses[o.LicenseID], uses
	if month := m.state.Month(); l.pool.pooled && l.pool.Metering.IncludedUses > 0 && charged == month {
		// One use fewer is one priced use fewer, whichever of them were included.
		if _, minor := l.pool.spent(month, o.Currency); o.PriceMinor > 0 || lic.overageFee(m.state.Now) > 0 {
			if o.PriceMinor == 0 {
				o.PriceMinor = lic.overageFee(m.state.Now)
			}
			priced = min(uses, max(0, minor)/o.PriceMinor)
		}
	}
	if priced > 0 {
		m.adjust(t, lic, o, &license.Adjust{Month: charged, Sequence: sequence, Uses: priced})
	}
	if o.PriceMinor = 0; uses > priced {
		m.adjust(t, lic, o, &license.Adjust{Month: charged, Sequence: sequence, Uses: uses - priced})
	}
	taken.Uses += uses
	m.put(layout.Key48(nil, layout.PrefixAdjusted, t.number, sequence), taken)
	m.describeLease(audit.ActionContinue, audit.Success, l)
	m.entry.LeaseID, m.entry.Count, m.entry.OverageCount, m.entry.Units = o.LeaseID, uses, -uses, 0
	m.recordAudit(t)
	return uses, nil
}
