package agent

import (
	"context"
	"crypto/rand"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// maxTickets bounds a site's queue (409 license_unavailable). All of them try again when a seat comes free.
const maxTickets = 1000

// ticket is a place in a site's queue: first come, first served. Tickets are not on the disk; after a
// start their applications join again.
//
// A job has one ticket for all its products. So the first ticket of all is behind none, and each gets its turn.
type ticket struct {
	id, owner, user, hostname string

	wants    []want
	intents  []string
	bodyHash string
	queuedAt time.Time
	seen     time.Time // by the monotonic clock
	unwatch  func() bool
}

// wake makes the checkouts that wait try again.
func (s *Site) wake() {
	close(s.freed)
	s.freed = make(chan struct{})
}

func (s *Site) ticketOf(intents []string) *ticket {
	for _, t := range s.queue {
		if slices.ContainsFunc(intents, func(intent string) bool { return slices.Contains(t.intents, intent) }) {
			return t
		}
	}
	return nil
}

// ahead returns the tickets for a product before t, and the seats that they want. A nil t is behind all.
func (s *Site) ahead(product string, t *ticket) (tickets int, seats int64) {
	for _, other := range s.queue {
		if other == t {
			break
		}
		for _, w := range other.wants {
			if w.product == product {
				tickets, seats = tickets+1, seats+w.count
			}
		}
	}
	return tickets, seats
}

// leave takes a ticket out of the queue, if it is there; t may be nil.
func (s *Site) leave(t *ticket) {
	if i := slices.Index(s.queue, t); i >= 0 {
		t.unwatch()
		s.queue = slices.Delete(s.queue, i, i+1)
		s.wake()
	}
}

// lasting returns the seats of a product that last for the shortest lease.
func (s *Site) lasting(product string) int64 {
	soon := s.clock.now().Add(core.MinTTL)
	return seatsOf(slices.DeleteFunc(s.held(product), func(a *Allotment) bool { return a.EndsAt.Before(soon) }))
}

var allotmentOver = refuse(http.StatusConflict, core.LicenseNotActive, "the site's allotment has ended, or is settled")

// tooFewFree refuses a want that lacks seats. It never says that waiting would not help, since the allotment can be refilled.
func (s *Site) tooFewFree(w want) reply {
	has, inUse := s.lasting(w.product), s.inUse(w.product, 0, nil)
	var detail string
	switch {
	case has == 0:
		detail = "the site's allotment of this product has ended, or is settled"
	case w.count > has:
		detail = fmt.Sprintf("%d seats were asked for, and the site has %d", w.count, has)
	case inUse >= has && has == 1:
		detail = "The site's only seat is in use"
	case inUse >= has:
		detail = fmt.Sprintf("All %d seats of the site are in use", has)
	case w.count > has-inUse:
		detail = fmt.Sprintf("%d seats were asked for, and the site has %d, with %d in use", w.count, has, inUse)
	default:
		detail = fmt.Sprintf("the site's free seats are kept for checkouts in the queue, or end too soon (seats in use: %d of %d)", inUse, has)
	}
	return refuse(http.StatusConflict, core.LicenseUnavailable, detail)
}

// worthWaiting returns the first of some wants that the site has enough seats for, free or not; otherwise -1 and the refusal.
func (s *Site) worthWaiting(wants ...want) (int, reply) {
	if !slices.ContainsFunc(wants, func(w want) bool { return s.lasting(w.product) > 0 }) {
		return -1, allotmentOver
	}
	if enough := slices.IndexFunc(wants, func(w want) bool { return s.lasting(w.product) >= w.count }); enough >= 0 {
		return enough, reply{}
	}
	return -1, s.tooFewFree(wants[0])
}

// noSeat answers a checkout that lacks seats of a product now; t is its ticket, or nil.
func (s *Site) noSeat(c *call, op *operation, a ask, lacking string, t *ticket, process context.Context) reply {
	for _, w := range a.further {
		if enough, refusal := s.worthWaiting(w); enough < 0 {
			s.leave(t)
			return refusal.forPart(true, w.spelled)
		}
	}
	enough, refusal := s.worthWaiting(a.choices...)
	switch {
	case enough < 0:
		s.leave(t)
		return refusal.forPart(a.further != nil, op.fields.text("product_id"))
	case t == nil && (op.wait() == 0 || len(s.queue) >= maxTickets):
		all := a.by(a.choices[0])
		short := all[max(0, slices.IndexFunc(all, func(w want) bool { return w.spelled == lacking }))]
		return s.tooFewFree(short).forPart(a.further != nil, lacking)
	case t == nil:
		var id [16]byte
		_, _ = rand.Read(id[:]) // it never fails
		t = &ticket{
			id: fmt.Sprintf("ticket-%x", id), owner: hash(c.who.key), user: op.fields.text("user"), hostname: c.who.hostname,
			bodyHash: bodyHash(op), queuedAt: stamp(s.clock.now()),
		}
		t.intents = intentsOf(c.who, op.key, t.id)
		t.unwatch = onEnd(s.log, process, func() {
			s.mu.Lock()
			defer s.mu.Unlock()
			s.leave(t)
		})
		s.queue = append(s.queue, t)
	}
	t.wants, t.seen = a.by(a.choices[enough]), time.Now()
	return reply{status: http.StatusAccepted, body: s.shownTicket(t)}
}

func (s *Site) shownTicket(t *ticket) object {
	place, items := 1, make([]object, len(t.wants))
	for i, w := range t.wants {
		before, _ := s.ahead(w.product, t)
		place, items[i] = max(place, before+1), objectOf(map[string]any{"product_id": w.product, "count": w.count})
	}
	first := t.wants[0]
	shown := objectOf(map[string]any{
		"ticket_id": t.id, "status": "waiting", "license_id": s.licenseOf(first.product), "product_id": first.product,
		"user": t.user, "count": first.count, "place": place, "estimated_wait_seconds": nil,
		"queued_at": t.queuedAt, "expires_at": stamp(s.clock.now().Add(core.TicketLife - time.Since(t.seen))),
	})
	if len(items) > 1 {
		shown["with"] = encode(items[1:])
	}
	return shown
}

// await repeats a checkout that got a ticket, until it gets something else or its time is over.
func (s *Site) await(ctx context.Context, c *call, op *operation, got reply) reply {
	waiting, cancel := context.WithTimeout(ctx, op.wait())
	defer cancel()
	op.fields = op.fields.with("ticket_id", got.body.text("ticket_id"))
	for ctx.Err() == nil {
		s.mu.Lock()
		freed := s.freed
		s.mu.Unlock()
		if got = s.checkout(c, op); got.status != http.StatusAccepted || waiting.Err() != nil {
			break
		}
		select {
		case <-freed:
		case <-time.After(core.TicketLife / 6):
		case <-waiting.Done():
		}
	}
	return got
}
