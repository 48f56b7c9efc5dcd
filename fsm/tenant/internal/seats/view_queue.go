package seats

import (
	"maps"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// FindTickets returns the tickets or lingering seats that match a request, in order of arrival. k is nil if a user asks.
func (t *Tenant) FindTickets(k *keys.Key, ask *license.ListQueue, after uint64) (found []*Hold) {
	if ask.Intent != [16]byte{} {
		if h := t.seats.tickets[ticketKey{k, ask.Intent}]; h != nil {
			found = append(found, h)
		}
		return found
	}
	lic, holds := t.Licenses[ask.LicenseID], maps.Values(t.seats.tickets)
	switch {
	case ask.LicenseID == "" && !ask.Lingering:
	case lic == nil || PoolOf(lic).index == nil:
		return nil
	default:
		holds = PoolOf(lic).index.holds.All()
	}
	for h := range holds {
		if h.IsTicket() == ask.Lingering || h.head() <= after {
			continue
		}
		ofKey := k == nil || h.requester.Key == k
		ofLicense := lic == nil || h.isOf(lic)
		if ofKey && ofLicense && h.isFor(ask.ProductID) {
			found = append(found, t.seats.holds[h.head()])
		}
	}
	slices.SortFunc(found, byNumber)
	return slices.Compact(found)
}

// isFor reports whether a ticket asks for a product, or for units of it. An empty product stands for any.
func (h *Hold) isFor(product core.ProductID) bool {
	return product == "" || slices.ContainsFunc(h.Licenses, func(number uint32) bool {
		w, _, _ := h.pool(number).Weigh(h.requester)
		return h.tenant.License(number).ProductID == product || w != nil && w.ProductID == product
	})
}

// isOf reports whether a hold has seats of a license, or waits for some.
func (h *Hold) isOf(l *supply.License) bool {
	if !h.waits() {
		return slices.ContainsFunc(h.allocations(), func(s stored.Allocation) bool { return s.License == l.Number() })
	}
	return (l.Serving() || l == PoolOf(l).Lead()) && slices.ContainsFunc(h.Licenses, func(number uint32) bool { return h.pool(number) == PoolOf(l) })
}

// PublicTicket returns the public view of a hold. A job has the place of the part that is furthest back.
func (d Decider) PublicTicket(h *Hold) license.Ticket {
	ticket := d.publicPart(h)
	for _, part := range h.parts()[1:] {
		its := d.publicPart(part)
		ticket.With = append(ticket.With, license.Item{ProductID: its.ProductID, Count: its.Count, Version: part.Version})
		ticket.Place, ticket.EstimateMillis = max(ticket.Place, its.Place), max(ticket.EstimateMillis, its.EstimateMillis)
	}
	return ticket
}

func (d Decider) publicPart(h *Hold) license.Ticket {
	var lic *supply.License
	place, priority := 0, h.Priority
	if h.waits() {
		for _, number := range h.Licenses {
			p := h.pool(number)
			own := position{h.positionIn(p).priority, h.head()}
			if at := p.index.waiting.Search(func(other *Hold) int { return other.positionIn(p).compare(own) }); place == 0 || at+1 < place {
				lic, place, priority = p.LeadFor(p.VersionFor(h.requester)), at+1, h.positionIn(p).priority
			}
		}
	} else {
		lic = h.tenant.License(h.License)
	}
	ticket := license.Ticket{
		Intent: h.Intent, LicenseID: lic.ID, ProductID: lic.ProductID, KeyID: h.requester.Key.ID, User: h.User, Hostname: h.Hostname, Project: h.Project,
		Count: h.Seats(), Priority: priority, Place: int64(place), EstimateMillis: PoolOf(lic).estimate(int64(place), h.seatsIn(PoolOf(lic))),
		QueuedMillis: h.SinceMillis, ExpiresMillis: h.UntilMillis, Version: h.Version,
	}
	if w, _, _ := PoolOf(lic).Weigh(h.requester); w != nil && h.IsTicket() {
		ticket.ProductID, ticket.Count, ticket.Pool, ticket.Units = w.ProductID, h.Count, lic.ProductID, h.Count*w.Units
	}
	if h.IsTicket() {
		ticket.ExpiresMillis = max(h.UntilMillis, d.LeadSince+offerLife)
	} else {
		ticket.Number = h.number
	}
	return ticket
}

// estimate returns how long it takes until the tickets up to a place have their seats, if each of the others
// wants one and seats are held as long as they were this month; −1: no lease has ended yet.
func (p *Pool) estimate(place, count int64) int64 {
	ended, seatMillis := -int64(len(p.leases)), int64(0)
	for _, l := range p.Licenses() {
		if u := &l.Usage.Month; u.Period >= p.Lead().Usage.Month.Period {
			ended, seatMillis = ended+u.CommitCheckouts+u.OverageCheckouts, seatMillis+u.SeatMillis
		}
	}
	switch {
	case place == 0:
		return 0
	case ended <= 0:
		return -1
	}
	taken := p.taken().InUse()
	held, wanted := seatMillis/ended+int64(p.LingerSeconds())*1000, max(1, place-1+count-max(0, p.Limit().CommitQty-taken))
	return license.Price(held/max(1, taken), wanted) // Price multiplies without overflow
}

// Lacking returns how many checkouts wait because the pool has too few seats for them.
func (p *Pool) Lacking() int64 {
	if p.index == nil {
		return 0
	} else if !p.tenant.has(stepwiseJobs) {
		return int64(len(p.index.waiters))
	}
	return int64(len(p.index.lacking))
}
