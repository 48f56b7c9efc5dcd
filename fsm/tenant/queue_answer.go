package tenant

import (
	"maps"
	"slices"
	"strconv"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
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
		var k *key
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
		for _, h := range found {
			page.Items = append(page.Items, v.state.publicTicket(h))
		}
		return nil
	})
	if code != core.OK {
		page.Code = code
	}
	return page, err
}

// findTickets returns the tickets or lingering seats that a key, or with nil a user, asks for, in order of arrival.
func (t *tenant) findTickets(k *key, ask *license.ListQueue, after uint64) (found []*hold) {
	if ask.Intent != [16]byte{} {
		if h := t.seats.tickets[ticketKey{k, ask.Intent}]; h != nil {
			found = append(found, h)
		}
		return found
	}
	lic, holds := t.licenses[ask.LicenseID], maps.Values(t.seats.tickets)
	if ask.Lingering {
		holds = maps.Values(t.seats.holds)
	}
	for h := range holds {
		of := ask.LicenseID == "" || lic != nil && (h.License == lic.number || h.waits() && slices.Contains(h.Licenses, lic.number))
		if of && h.isTicket() != ask.Lingering && h.number > after && (k == nil || h.asker.key == k) {
			found = append(found, h)
		}
	}
	slices.SortFunc(found, byNumber)
	return found
}

func (s *state) publicTicket(h *hold) license.Ticket {
	number, place := h.License, 0
	if h.waits() {
		for _, n := range h.Licenses {
			if at, _ := slices.BinarySearchFunc(h.pool(n).seating.waiting, h, inQueue); place == 0 || at+1 < place {
				number, place = n, at+1
			}
		}
	}
	lic, until := h.pool(number), h.UntilMillis
	if h.isTicket() {
		until = max(until, s.leadSince+offerLife)
	}
	return license.Ticket{
		Intent: h.Intent, LicenseID: lic.ID, ProductID: lic.ProductID, KeyID: h.asker.key.ID, User: h.User, Hostname: h.Hostname, Project: h.Project,
		Count: h.seats(), Priority: h.Priority, Place: int64(place), EstimateMillis: lic.estimate(int64(place), h.Count),
		QueuedMillis: h.SinceMillis, ExpiresMillis: until,
	}
}

// estimate returns how long it takes until the tickets up to a place have their seats, if each of the others
// wants one and seats are held as long as they were this month; −1: no lease has ended yet.
func (l *pool) estimate(place, count int64) int64 {
	ended := l.usage.CommitCheckouts + l.usage.OverageCheckouts - int64(len(l.leases))
	switch {
	case place == 0:
		return 0
	case ended <= 0:
		return -1
	}
	taken := l.seats.InUse() + l.seating.aside.InUse()
	held, wanted := l.usage.SeatMillis/ended+int64(l.Seats.LingerSeconds)*1000, max(1, place-1+count-max(0, l.CommitQty-taken))
	return license.Price(held/max(1, taken), wanted) // which can't overflow
}
