package seats

import "slices"

// LoseTickets is a planted bug: it ends all tickets.
func (e *Engine) LoseTickets() {
	for e.Tickets.Len() > 0 {
		e.Ledger.dropHold(e.firstTicket())
	}
}

// LoseHalf is a planted bug: it drops every second live lease of a tenant.
func (lg *Ledger) LoseHalf(t *Tenant) {
	for i, l := range slices.Collect(t.LeasesAfter(0)) {
		if i%2 == 1 {
			l.pool.add(l.allocations(), -1)
			t.leases.remove(l)
			lg.unschedule(l)
		}
	}
}
