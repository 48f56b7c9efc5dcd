package tenant

import (
	"maps"
	"slices"
	"strconv"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() { answer(license.QueryQueue, (*question).queue) }

// queue answers QueryQueue.
func (q *question) queue(ask *license.ListQueue) (*license.TicketPage, error) {
	page := &license.TicketPage{}
	after, ok := txn.ParseCursor(ask.Cursor)
	if !ok {
		page.Code, page.Detail = core.InvalidField, core.WhyNotACursor.In("cursor")
		return page, nil
	}
	code, err := q.read(func(v view) error {
		var k *keys.Key
		if k, page.Rate, page.Layer, page.Code = v.counted(&ask.Access, core.ScopeCheckout); page.Code != core.OK {
			page.Detail = v.refusal(k, page.Code, &ask.Access)
			return nil
		}
		if ask.Lingering && v.tenant.licenses[ask.LicenseID] == nil {
			page.Code, page.Detail = core.NotFound, core.WhyLicenseMissing.Text()
			return nil
		}
		found := v.tenant.findTickets(k, ask, after)
		if limit := txn.PageSize(ask.Limit); len(found) > limit {
			found, page.Next = found[:limit], strconv.FormatUint(found[limit-1].number, 10)
		}
		sight := v.tenant.sightOf(k, &ask.Onlooker)
		sight.names = sight.names || ask.Intent != [16]byte{} // a request that watches its own ticket
		for _, h := range found {
			page.Items = append(page.Items, sight.ticket(v.state.publicTicket(h)))
		}
		return nil
	})
	if code != core.OK {
		page.Code = code
	}
	return page, err
}

// findTickets returns the tickets or lingering seats that a key, or with nil a user, asks for, in order of arrival.
func (t *tenant) findTickets(k *keys.Key, ask *license.ListQueue, after uint64) (found []*hold) {
	if ask.Intent != [16]byte{} {
		if h := t.seats.tickets[ticketKey{k, ask.Intent}]; h != nil {
			found = append(found, h)
		}
		return found
	}
	lic, holds := t.licenses[ask.LicenseID], maps.Values(t.seats.tickets)
	switch {
	case ask.LicenseID == "" && !ask.Lingering:
	case lic == nil || lic.pool.seating == nil:
		return nil
	default:
		holds = lic.pool.seating.holds.All()
	}
	for h := range holds {
		if h.isTicket() != ask.Lingering && h.head() > after && (k == nil || h.asker.Key == k) && (lic == nil || h.isOf(lic)) {
			found = append(found, t.seats.holds[h.head()])
		}
	}
	slices.SortFunc(found, byNumber)
	return slices.Compact(found)
}

// isOf reports whether a hold has seats of a license, or waits for some.
func (h *hold) isOf(l *supply) bool {
	if !h.waits() {
		return slices.ContainsFunc(h.stakes(), func(s stake) bool { return s.License == l.number })
	}
	return (l.serving || l == l.pool.lead) && slices.ContainsFunc(h.Licenses, func(number uint32) bool { return h.pool(number) == l.pool })
}

// publicTicket returns the public view of a hold. A job is as far ahead as its last part.
func (s *state) publicTicket(h *hold) license.Ticket {
	ticket := s.publicPart(h)
	for _, part := range h.parts()[1:] {
		its := s.publicPart(part)
		ticket.With = append(ticket.With, license.Item{ProductID: its.ProductID, Count: its.Count, Version: part.Version})
		ticket.Place, ticket.EstimateMillis = max(ticket.Place, its.Place), max(ticket.EstimateMillis, its.EstimateMillis)
	}
	return ticket
}

func (s *state) publicPart(h *hold) license.Ticket {
	var lic *supply
	place, priority := 0, h.Priority
	if h.waits() {
		for _, number := range h.Licenses {
			p := h.pool(number)
			own := position{h.positionIn(p).priority, h.head()}
			if at := p.seating.waiting.Search(func(other *hold) int { return other.positionIn(p).compare(own) }); place == 0 || at+1 < place {
				lic, place, priority = p.leadFor(p.versionFor(h.asker)), at+1, h.positionIn(p).priority
			}
		}
	} else {
		lic = h.tenant.supply(h.License)
	}
	ticket := license.Ticket{
		Intent: h.Intent, LicenseID: lic.ID, ProductID: lic.ProductID, KeyID: h.asker.Key.ID, User: h.User, Hostname: h.Hostname, Project: h.Project,
		Count: h.seats(), Priority: priority, Place: int64(place), EstimateMillis: lic.pool.estimate(int64(place), h.seatsIn(lic.pool)),
		QueuedMillis: h.SinceMillis, ExpiresMillis: h.UntilMillis, Version: h.Version,
	}
	if w, _, _ := lic.pool.weigh(h.asker); w != nil && h.isTicket() {
		ticket.ProductID, ticket.Count, ticket.Pool, ticket.Units = w.ProductID, h.Count, lic.ProductID, h.Count*w.Units
	}
	if h.isTicket() {
		ticket.ExpiresMillis = max(h.UntilMillis, s.leadSince+offerLife)
	} else {
		ticket.Number = h.number
	}
	return ticket
}

// estimate returns how long it takes until the tickets up to a place have their seats, if each of the others
// wants one and seats are held as long as they were this month; −1: no lease has ended yet.
func (p *pool) estimate(place, count int64) int64 {
	ended, seatMillis := -int64(len(p.leases)), int64(0)
	for _, l := range p.supplies {
		if u := &l.usage.Month; u.Period >= p.lead.usage.Month.Period {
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
	held, wanted := seatMillis/ended+int64(p.lingerSeconds())*1000, max(1, place-1+count-max(0, p.limit.CommitQty-taken))
	return license.Price(held/max(1, taken), wanted) // which can't overflow
}
