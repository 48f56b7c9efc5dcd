package tenant

// This file has what only entries of formats 1 and 2 need, which apply bit for bit as their releases applied them.
// In those each license has a pool of its own, whether or not it is in force, and no work is left for a later entry.

// limitLingering ends what lingers for users who may no longer come back to it, and what would for longer than
// the license now says.
func (m *Machine) limitLingering(p *pool) {
	if p.seating == nil {
		return
	}
	for _, h := range p.seating.holds.Copied() {
		switch {
		case h.isTicket():
		case h.lingersUntil() <= m.state.Now || p.fit(h.asker).Refusal != "":
			m.endLingering(h)
		case h.lingersUntil() < h.UntilMillis:
			m.changeHold(h, func() { h.UntilMillis = h.lingersUntil() })
		}
	}
}

// runTimersLate does all that has fallen due at the entry's time, however long ago that was.
func (m *Machine) runTimersLate() {
	for m.state.timers.Next() <= m.state.Now {
		m.runTimer()
	}
	m.settleStirred()
}
