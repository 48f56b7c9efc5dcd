package tenant

import "github.com/cloudlicenses/cloudlicenses/internal/core"

// leaseEvents is all that the rest of the engine tells crash refunds.
type leaseEvents interface {
	// granted: a lease has got seats of a pool, of which so many continue a use that has been charged.
	granted(l *lease, credited int64)
	changed(l *lease, c leaseChange)
	// ended: its seats are free, and it is about to be closed.
	ended(l *lease)
	// died: its program may have crashed. Later leases go on with its use, and it is ended.
	died(l *lease, reason core.EndReason) error
}

// leaseChange is what has happened to a live lease.
type leaseChange struct {
	kind changeKind
	uses int64 // that were charged
}

type changeKind uint8

const (
	metered     changeKind = iota // its meter or its free minutes have begun
	charged                       // the tenant's newest overage record is for it
	reallocated                   // it has other seats of its pool
	leftPool                      // its seats are free, and it is about to get some of another pool
)

func (m *Machine) granted(l *lease, credited int64) {
	if credited > 0 {
		m.spendCredit(l, credited)
	}
	if l.extra != nil && l.extra.FreeUntilMillis != 0 { // it comes from another pool
		m.noteOverage(l)
	}
	if l.shares() && l.extra.Shared > 0 {
		m.joinCompany(l)
	}
}

func (m *Machine) changed(l *lease, c leaseChange) {
	switch c.kind {
	case metered:
		if l.extra.FreeUntilMillis != 0 {
			m.noteOverage(l)
		}
		m.noteRestart(l)
	case charged:
		m.noteOverage(l)
		m.openCharge(l, c.uses)
	case reallocated:
		m.notePromotion(l)
	case leftPool:
		if l.shares() {
			m.leaveCompany(l)
		}
		m.dropRestartOf(l)
	}
}

func (m *Machine) ended(l *lease) {
	p, t := l.pool, l.pool.tenant
	if l.shares() {
		m.leaveCompany(l)
	}
	switch {
	case l.leavesItsSeatsSilent():
		m.addRestart(l, restartRecord{Seats: l.seats(), From: m.read(p), To: m.read(p), LastLease: t.leaseSequence})
	case l.mayContinueAUse() && (p.limit.MaxOverage > 0 || p.LastOverage > l.id):
		m.noteEndedUse(l)
	case len(t.restarts) > 0:
		m.endRestart(l)
	}
	if !l.alone() {
		return
	}
	// No lease of the user is left that could turn out to be dead, so the charges stand.
	for _, c := range t.openCharges[l.user] {
		m.closeCharge(c)
	}
	delete(t.openCharges, l.user)
	if len(t.restarts) > 0 {
		m.effort -= readCost * len(t.restarts[l.user])
		m.dropRestarts(t, l.user, len(t.restarts[l.user]))
	}
}

func (m *Machine) died(l *lease, reason core.EndReason) error {
	was := l.asMetered()
	restarts := m.takeRestarts(l, l.orPlain().FreeUntilMillis == 0)
	uncontinued, err := m.handOver(l, restarts)
	if err != nil {
		return err
	}
	shared := l.company(was.ownSeats())
	if restarts, err = m.withOutage(l, shared.cutOut(restarts, was.ownSeats())); err != nil {
		return err
	}
	open := l.pool.tenant.openCharges[l.user] // they are closed with the user's last lease
	m.endLease(l, reason)
	if err := m.forgive(was, restarts, open); err != nil {
		return err
	}
	if uncontinued > 0 && reason == core.EndExpired {
		m.addCredit(l, uncontinued)
	}
	return nil
}
