package supply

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
func (p *Line) findSuccessors() {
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

func (l *License) wasFollowedBy(next *License) bool { return next.Follows == l.number }

func (l *License) revokedBefore(at int64) bool {
	return l.Status == core.LicenseRevoked && l.EndedMillis < at
}

// endedUnnoticed reports whether a license has expired before it had a pool. Its successor's seats may be in use too.
func (l *License) endedUnnoticed() bool {
	return l.Status != core.LicenseRevoked && l.EndedMillis > l.EndMillis
}

// LastSuccessor returns the last license in the chain of successors that starts at l.
func (l *License) LastSuccessor() *License {
	for l.successor != nil {
		l = l.successor
	}
	return l
}

// PlaceEnds returns when a license's seats end, under whichever successor.
func (l *License) PlaceEnds() int64 {
	l = l.LastSuccessor()
	if l.EndMillis == 0 || l.AutoRenew || l.Status == core.LicenseRevoked {
		return calendar.Never
	}
	return l.EndMillis
}

// NewSeatsSince returns the committed seats of a license that no leases from before a time have a claim to.
func (l *License) NewSeatsSince(at int64) int64 {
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
		(next.Seats.NamedUsers == 0 || l.NamesPassTo(next))
}

// NamesPassTo reports whether another license has places for all named users of l.
func (l *License) NamesPassTo(next *License) bool {
	return l.Seats.NamedUsers > 0 && l.Seats.NamedUsers <= next.Seats.NamedUsers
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

// Succeeded returns the license that has the place of l as of the pool's SettledMillis.
func (l *License) Succeeded() *License { return l.SuccessorAt(l.line.SettledMillis) }

// SuccessorAt returns the license that has the place of l at a time.
func (l *License) SuccessorAt(at int64) *License {
	for l.successor != nil && l.successor.StartMillis <= at {
		l = l.successor
	}
	return l
}

// HasSeatsToPass reports whether a license still has seats in use or set aside although its successor has begun.
func (l *License) HasSeatsToPass() bool {
	return l.Succeeded() != l && l.InUse.InUse()+l.Aside.InUse() > 0
}

// Inherited returns allocations with successors in the places of their licenses, and whether that is a change.
func (t *Table) Inherited(allocations []stored.Allocation) ([]stored.Allocation, bool) {
	if !slices.ContainsFunc(allocations, func(s stored.Allocation) bool { return t.License(s.License).Succeeded().number != s.License }) {
		return allocations, false
	}
	allocations = slices.Clone(allocations)
	for i := range allocations {
		allocations[i].License = t.License(allocations[i].License).Succeeded().number
	}
	if len(allocations) > 1 {
		allocations = stored.Joined(allocations)
	}
	return allocations, true
}

// EffectiveTerms is what a license means to the holders of its seats. It is the same under a successor on equal terms.
type EffectiveTerms struct {
	origin             uint32
	serving, over      bool
	status             core.LicenseStatus
	commit, total, fee int64
	versions           string
	seats              license.SeatTerms
}

// EffectiveTerms returns the terms of a pool's licenses that have begun and are not replaced by a successor. A change of licenses
// that leaves them the same does not affect holders.
func (p *Line) EffectiveTerms() []EffectiveTerms {
	all := []EffectiveTerms{}
	for _, l := range p.licenses {
		if at := p.SettledMillis; l.StartMillis <= at && l.Succeeded() == l {
			all = append(all, EffectiveTerms{l.origin(), l.serving, l.Over(at), l.Status, l.CommitQty, l.Total, l.OverageFeeMinor, l.Constraint, l.Seats})
		}
	}
	slices.SortStableFunc(all, func(a, b EffectiveTerms) int { return cmp.Compare(a.origin, b.origin) })
	return all
}

// WeightsIn returns the weights of the licenses in force.
func WeightsIn(terms []EffectiveTerms) (all []license.Weights) {
	for _, one := range terms {
		if one.serving {
			all = append(all, one.seats.Weights)
		}
	}
	return all
}
