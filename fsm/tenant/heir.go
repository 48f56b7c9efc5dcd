package tenant

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A license that begins when another ends, and allows all that the other did, is its heir. It takes the other's place with
// all of its seats as they are, so that a contract cut in two does what the whole one would.

// findHeirs pairs a pool's licenses with those that follow them, those that have already done so first and then those on equal terms, and
// notes which of these are heirs.
func (p *pool) findHeirs() {
	beginning := map[int64][]*supply{}
	for _, l := range p.supplies {
		if l.heir, l.forebear = nil, nil; len(p.supplies) > 1 {
			beginning[l.StartMillis] = append(beginning[l.StartMillis], l)
		}
	}
	followed := map[*supply]bool{}
	for _, fits := range []func(l, next *supply) bool{(*supply).wasFollowedBy, (*supply).equals, (*supply).isWithin, func(_, _ *supply) bool { return true }} {
		for _, l := range p.supplies {
			for _, next := range beginning[l.EndMillis] {
				if !followed[l] && next.forebear == nil && l.AddOn == next.AddOn &&
					l.EndMillis != 0 && !l.revokedBefore(l.EndMillis) && !next.revokedBefore(l.EndMillis) && fits(l, next) {
					if followed[l], next.forebear = true, l; l.isWithin(next) && !l.endedUnnoticed() {
						l.heir = next
					}
				}
			}
		}
	}
}

// noteSuccessions keeps heirs that have begun in their places, whatever is sold or amended later.
func (m *Machine) noteSuccessions(p *pool) {
	for _, l := range p.supplies {
		if l.succeeded() != l && l.heir.Follows != l.number {
			l.heir.Follows = l.number
			m.storeLicense(l.heir)
		}
	}
}

func (l *supply) wasFollowedBy(next *supply) bool { return next.Follows == l.number }

func (l *supply) revokedBefore(at int64) bool {
	return l.Status == core.LicenseRevoked && l.EndedMillis < at
}

// endedUnnoticed reports whether a license has expired before it had a pool. Its successor's seats may be in use too.
func (l *supply) endedUnnoticed() bool {
	return l.Status != core.LicenseRevoked && l.EndedMillis > l.EndMillis
}

// lastHeir returns the license that will have the place of l in the end.
func (l *supply) lastHeir() *supply {
	for l.heir != nil {
		l = l.heir
	}
	return l
}

// placeEnds returns when a license's seats end, under whichever heir.
func (l *supply) placeEnds() int64 {
	if l = l.lastHeir(); l.EndMillis == 0 || l.AutoRenew || l.Status == core.LicenseRevoked {
		return calendar.Never
	}
	return l.EndMillis
}

// newSeatsSince returns the committed seats of a license that no leases from before a time have a claim to.
func (l *supply) newSeatsSince(at int64) int64 {
	for was := l; ; was = was.forebear {
		switch {
		case was.StartMillis < at:
			return l.CommitQty - was.CommitQty
		case was.forebear == nil || was.forebear.heir != was:
			return l.CommitQty
		}
	}
}

func (l *supply) isWithin(next *supply) bool {
	return l.CommitQty <= next.CommitQty && l.Total-l.CommitQty <= next.Total-next.CommitQty &&
		(next.Constraint == "" || next.Constraint == l.Constraint) && (l.Seats.Share == core.ShareNone || next.Seats.Share == l.Seats.Share) &&
		(next.Seats.NamedUsers == 0 || l.namesPassTo(next))
}

func (l *supply) equals(next *supply) bool {
	return l.isWithin(next) && next.isWithin(l) && l.Seats == next.Seats && l.OverageFeeMinor == next.OverageFeeMinor
}

// origin returns the number of the first license whose place l has.
func (l *supply) origin() uint32 {
	for l.forebear != nil {
		l = l.forebear
	}
	return l.number
}

// succeeded returns the license that has the place of l by now.
func (l *supply) succeeded() *supply { return l.heirAt(l.pool.SettledMillis) }

// heirAt returns the license that has the place of l at a time.
func (l *supply) heirAt(at int64) *supply {
	for l.heir != nil && l.heir.StartMillis <= at {
		l = l.heir
	}
	return l
}

// inherited returns stakes with heirs in the places of their licenses, and whether that is a change.
func (t *tenant) inherited(stakes []stake) ([]stake, bool) {
	if !slices.ContainsFunc(stakes, func(s stake) bool { return t.supply(s.License).succeeded().number != s.License }) {
		return stakes, false
	}
	stakes = slices.Clone(stakes)
	for i := range stakes {
		stakes[i].License = t.supply(stakes[i].License).succeeded().number
	}
	if len(stakes) > 1 {
		stakes = joined(stakes)
	}
	return stakes, true
}

// passHoldToHeirs does the same for seats that are set aside.
func (m *Machine) passHoldToHeirs(h *hold) {
	if h.waits() {
		return
	}
	if stakes, changed := h.tenant.inherited(h.stakes()); changed {
		m.changeHold(h, func() { h.assign(stakes) })
	}
}

// hasBequest reports whether a license still has seats in use or set aside that are its heir's by now.
func (l *supply) hasBequest() bool { return l.succeeded() != l && l.takenBut(nil).InUse() > 0 }

// footing is what a license means to the holders of its seats. It is the same under an heir on equal terms.
type footing struct {
	origin             uint32
	serving, over      bool
	status             core.LicenseStatus
	commit, total, fee int64
	versions           string
	seats              license.SeatTerms
}

// outline returns the footings of a pool's licenses that have begun and have no heir in their place. While it stays the
// same, a change of licenses is none for those at work.
func (p *pool) outline() []footing {
	all := []footing{}
	for _, l := range p.supplies {
		if at := p.SettledMillis; l.StartMillis <= at && l.succeeded() == l {
			all = append(all, footing{l.origin(), l.serving, l.over(at), l.Status, l.CommitQty, l.Total, l.OverageFeeMinor, l.Constraint, l.Seats})
		}
	}
	slices.SortStableFunc(all, func(a, b footing) int { return cmp.Compare(a.origin, b.origin) })
	return all
}
