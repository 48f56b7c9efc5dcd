package seats

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A license that begins when another ends, and allows all that the other did, is its successor. It takes the other's place with
// all of its seats as they are, so that a contract cut in two does what the whole one would.

// findSuccessors pairs a pool's licenses with those that follow them, and notes which are successors. It prefers recorded pairs, then equal terms.
func (p *Pool) findSuccessors() {
	beginning := map[int64][]*License{}
	for _, l := range p.licenses {
		l.successor, l.predecessor = nil, nil
		if len(p.licenses) > 1 {
			beginning[l.StartMillis] = append(beginning[l.StartMillis], l)
		}
	}
	followed := map[*License]bool{}
	for _, fits := range []func(l, next *License) bool{(*License).wasFollowedBy, (*License).equals, (*License).isWithin, func(_, _ *License) bool { return true }} {
		for _, l := range p.licenses {
			for _, next := range beginning[l.EndMillis] {
				if !followed[l] && next.predecessor == nil && l.AddOn == next.AddOn &&
					l.EndMillis != 0 && !l.revokedBefore(l.EndMillis) && !next.revokedBefore(l.EndMillis) && fits(l, next) {
					followed[l], next.predecessor = true, l
					if l.isWithin(next) && !l.endedUnnoticed() {
						l.successor = next
					}
				}
			}
		}
	}
}

// noteSuccessions keeps successors that have begun in their places, whatever is sold or amended later.
func (ps *Pools) noteSuccessions(p *Pool) {
	for _, l := range p.licenses {
		if l.succeeded() != l && l.successor.Follows != l.number {
			l.successor.Follows = l.number
			ps.ledger.storeLicense(l.successor)
		}
	}
}

func (l *License) wasFollowedBy(next *License) bool { return next.Follows == l.number }

func (l *License) revokedBefore(at int64) bool {
	return l.Status == core.LicenseRevoked && l.EndedMillis < at
}

// endedUnnoticed reports whether a license has expired before it had a pool. Its successor's seats may be in use too.
func (l *License) endedUnnoticed() bool {
	return l.Status != core.LicenseRevoked && l.EndedMillis > l.EndMillis
}

// lastSuccessor returns the last license in the chain of successors that starts at l.
func (l *License) lastSuccessor() *License {
	for l.successor != nil {
		l = l.successor
	}
	return l
}

// placeEnds returns when a license's seats end, under whichever successor.
func (l *License) placeEnds() int64 {
	l = l.lastSuccessor()
	if l.EndMillis == 0 || l.AutoRenew || l.Status == core.LicenseRevoked {
		return calendar.Never
	}
	return l.EndMillis
}

// newSeatsSince returns the committed seats of a license that no leases from before a time have a claim to.
func (l *License) newSeatsSince(at int64) int64 {
	for was := l; ; was = was.predecessor {
		switch {
		case was.StartMillis < at:
			return l.CommitQty - was.CommitQty
		case was.predecessor == nil || was.predecessor.successor != was:
			return l.CommitQty
		}
	}
}

func (l *License) isWithin(next *License) bool {
	return l.CommitQty <= next.CommitQty && l.Total-l.CommitQty <= next.Total-next.CommitQty &&
		(next.Constraint == "" || next.Constraint == l.Constraint) && (l.Seats.Share == core.ShareNone || next.Seats.Share == l.Seats.Share) &&
		(next.Seats.NamedUsers == 0 || l.namesPassTo(next))
}

func (l *License) equals(next *License) bool {
	return l.isWithin(next) && next.isWithin(l) && l.Seats == next.Seats && l.OverageFeeMinor == next.OverageFeeMinor
}

// origin returns the number of the earliest predecessor of l, or its own if it has none.
func (l *License) origin() uint32 {
	for l.predecessor != nil {
		l = l.predecessor
	}
	return l.number
}

// succeeded returns the license that has the place of l as of the pool's SettledMillis.
func (l *License) succeeded() *License { return l.successorAt(l.pool.SettledMillis) }

// successorAt returns the license that has the place of l at a time.
func (l *License) successorAt(at int64) *License {
	for l.successor != nil && l.successor.StartMillis <= at {
		l = l.successor
	}
	return l
}

// inherited returns allocations with successors in the places of their licenses, and whether that is a change.
func (t *Tenant) inherited(allocations []stored.Allocation) ([]stored.Allocation, bool) {
	if !slices.ContainsFunc(allocations, func(s stored.Allocation) bool { return t.License(s.License).succeeded().number != s.License }) {
		return allocations, false
	}
	allocations = slices.Clone(allocations)
	for i := range allocations {
		allocations[i].License = t.License(allocations[i].License).succeeded().number
	}
	if len(allocations) > 1 {
		allocations = stored.Joined(allocations)
	}
	return allocations, true
}

// passHoldToSuccessors passes the seats that a hold has set aside to the successors of their licenses.
func (lg *Ledger) passHoldToSuccessors(h *Hold) {
	if h.waits() {
		return
	}
	if allocations, changed := h.tenant.inherited(h.allocations()); changed {
		lg.changeHold(h, func() { h.assign(allocations) })
	}
}

// hasSeatsToPass reports whether a license still has seats in use or set aside although its successor has begun.
func (l *License) hasSeatsToPass() bool { return l.succeeded() != l && l.takenBut(nil).InUse() > 0 }

// effectiveTerms is what a license means to the holders of its seats. It is the same under a successor on equal terms.
type effectiveTerms struct {
	origin             uint32
	serving, over      bool
	status             core.LicenseStatus
	commit, total, fee int64
	versions           string
	seats              license.SeatTerms
}

// effectiveTerms returns the terms of a pool's licenses that have begun and are not replaced by a successor. A change of licenses
// that leaves them the same does not affect holders.
func (p *Pool) effectiveTerms() []effectiveTerms {
	all := []effectiveTerms{}
	for _, l := range p.licenses {
		if at := p.SettledMillis; l.StartMillis <= at && l.succeeded() == l {
			all = append(all, effectiveTerms{l.origin(), l.serving, l.Over(at), l.Status, l.CommitQty, l.Total, l.OverageFeeMinor, l.Constraint, l.Seats})
		}
	}
	slices.SortStableFunc(all, func(a, b effectiveTerms) int { return cmp.Compare(a.origin, b.origin) })
	return all
}
