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
type ticket struct {
	id, owner, product, user, hostname string

	count    int64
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
		if other.product == product {
			tickets, seats = tickets+1, seats+other.count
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

// noSeat answers a checkout that gets no seat now; t is its ticket, or nil.
func (s *Site) noSeat(c *call, op *operation, products []string, t *ticket, process context.Context) reply {
	count, soon := op.fields.number("count", 1), s.clock.now().Add(core.MinTTL)
	lasting := func(product string) int64 {
		return seatsOf(slices.DeleteFunc(s.held(product), func(a *Allotment) bool { return a.EndsAt.Before(soon) }))
	}
	enough := slices.IndexFunc(products, func(product string) bool { return lasting(product) >= count })
	switch {
	case !slices.ContainsFunc(products, func(product string) bool { return lasting(product) > 0 }):
		s.leave(t)
		return refuse(http.StatusConflict, core.LicenseNotActive, "the site's allotment has ended, or is settled")
	case enough < 0 || (t == nil && (op.wait() == 0 || len(s.queue) >= maxTickets)):
		s.leave(t)
		return refuse(http.StatusConflict, core.LicenseUnavailable, "fewer seats of the site's allotment are free than were asked for")
	case t == nil:
		var id [16]byte
		_, _ = rand.Read(id[:]) // it never fails
		t = &ticket{
			id: fmt.Sprintf("ticket-%x", id), owner: hash(c.who.key), user: op.fields.text("user"), hostname: c.who.hostname,
			count: count, bodyHash: bodyHash(op), queuedAt: stamp(s.clock.now()),
		}
		t.intents = intentsOf(c.who, op.key, t.id)
		t.unwatch = onEnd(s.log, process, func() {
			s.mu.Lock()
			defer s.mu.Unlock()
			s.leave(t)
		})
		s.queue = append(s.queue, t)
	}
	t.product, t.seen = products[enough], time.Now()
	return reply{status: http.StatusAccepted, body: s.shownTicket(t)}
}

func (s *Site) shownTicket(t *ticket) object {
	before, _ := s.ahead(t.product, t)
	return objectOf(map[string]any{
		"ticket_id": t.id, "status": "waiting", "license_id": s.licenseOf(t.product), "product_id": t.product,
		"user": t.user, "count": t.count, "place": before + 1, "estimated_wait_seconds": nil,
		"queued_at": t.queuedAt, "expires_at": stamp(s.clock.now().Add(core.TicketLife - time.Since(t.seen))),
	})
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
