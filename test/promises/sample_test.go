package promises

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// sample bounds the seats of a product that are in use above the commitment, from a time until the next sample.
type sample struct {
	at          int64
	least, most int64
	overdue     int64   // of most: seats of dead programs that only an outage has kept
	twice       []again // of most
}

// again is seats of a dead program that has started again. Only its new lease counts, for as long as that lives.
type again struct {
	dead  *program
	seats int64
}

// fair returns most without what a crash or an outage has added. A crash is known once the dead lease has expired.
func (s *sample) fair() int64 {
	seats := s.most - s.overdue
	for _, a := range s.twice {
		if a.dead.expired != 0 && !a.dead.reweighed {
			seats -= a.seats
		}
	}
	return max(0, seats)
}

func (w *world) metering(product core.ProductID) license.Metering {
	return w.pools[product][0].Seats.Metering
}

// oneMeter reports whether all licenses of a product count alike. If not, only twins judge its charges.
func (w *world) oneMeter(product core.ProductID) bool {
	return !slices.ContainsFunc(w.pools[product], func(l *sold) bool { return l.Seats.Metering != w.metering(product) })
}

// measure takes a sample of each product from the latest lists.
func (w *world) measure(at int64, unsure bool) {
	by := useByLicense(w.seen.leases)
	for _, product := range products {
		if len(w.pools[product]) == 0 || w.metering(product).Unit == core.UnitUse {
			continue
		}
		s, even := w.excess(product, at, by)
		for i := range w.seen.leases {
			l := &w.seen.leases[i]
			even = even && (l.ProductID != product || own(l) == l.Count)
		}
		var all int64 // that leases of any pool could have here
		for i := range w.seen.leases {
			l := &w.seen.leases[i]
			all += w.byLease[l.ID].wish.Count * w.heaviest[[2]core.ProductID{product, w.byLease[l.ID].product}]
			if l.ProductID != product {
				continue
			}
			p, overdue := w.byLease[l.ID], l.ExpiresMillis <= at
			if p.lease.ExpiresMillis <= at || p.dead || at < l.IssuedMillis+int64(w.metering(product).FreeMinutes)*minute {
				s.least -= own(l)
			}
			switch next := p.again; {
			case !even:
			case p.dead && overdue:
				s.overdue += l.Count
			case next != nil && next.format == w.format && next.lease.ProductID == product && next.granted():
				s.twice = append(s.twice, again{p, min(l.Count, next.lease.Count)})
			}
		}
		if s.least = max(0, s.least); unsure {
			s = sample{at: at, most: all}
		}
		w.samples[product] = append(w.samples[product], s)
	}
}

// excess compares each license's seats with its commitment. It also reports whether any seat could serve any lease.
func (w *world) excess(product core.ProductID, at int64, by map[core.LicenseID]use) (s sample, even bool) {
	s.at, even = at, true
	var spare, orphans, beyond, labeled int64
	for _, l := range w.pools[product] {
		u, inForce := by[l.ID], l.inForce(at)
		if u.all == 0 && !inForce {
			continue
		}
		open := inForce && !slices.ContainsFunc(w.programs, func(p *program) bool { return p.lease.ProductID == product && !w.serves(l, p) })
		even = even && open
		above, metered := u.all-l.CommitQty, l.Status != core.LicenseSuspended && at < w.graceEnd(l)
		if above > 0 && metered {
			s.most += above
			if !w.settings.DenyOverage && len(w.settings.Caps) == 0 && (inForce || above <= u.overage) { // a higher weight adds no overage in a grace period
				s.least += min(above, l.MaxOverage, w.willing(l))
			}
		}
		s.least += min(0, above)
		if beyond += u.all; inForce {
			beyond -= l.CommitQty
		} else {
			orphans += u.all
		}
		if open {
			spare += max(0, -above)
		}
		if metered {
			labeled += u.overage
		}
	}
	// An ended license's commitment covers the leases that it has, but need not cover those that were overage before.
	s.most = max(0, s.most-max(0, spare-orphans), min(labeled, beyond))
	return s, even
}

// willing returns the seats of a license that are overage, or whose checkouts are known to have allowed it.
func (w *world) willing(l *sold) (seats int64) {
	for i := range w.seen.leases {
		lease := &w.seen.leases[i]
		for _, part := range parts(lease) {
			if p := w.byLease[lease.ID]; part.LicenseID == l.ID && p.wish.AllowOverage && p.format == w.format && !lease.Borrowed() && !p.declined {
				seats += part.Count
			} else if part.LicenseID == l.ID {
				seats += part.OverageCount
			}
		}
	}
	return seats
}

// serves reports whether a license can surely serve a running program.
func (w *world) serves(l *sold, p *program) bool {
	is, canBe := w.named(l, p.wish.User)
	return is && canBe && w.fits(l, p) && !slices.ContainsFunc(w.pools[l.ProductID], func(o *sold) bool { return o.inForce(w.now) && o.Seats.Attributes != l.Seats.Attributes })
}
