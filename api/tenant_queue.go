package api

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/api/guard"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// The queue is in the tenant's group. A request that waits only watches its ticket at this node's replica, and
// repeats its checkout when there is an offer, so nothing is lost with the node.

// queueRoutes returns the routes for a tenant's queues.
func queueRoutes() []route {
	return []route{
		{method: "GET", path: "/api/v1/queue", name: "queue", on: onTenant, scope: core.ScopeCheckout, action: core.ActViewLeases, handle: (*call).serveQueue},
		{method: "DELETE", path: "/api/v1/queue/{id}", name: "queue_leave", on: onTenant, scope: core.ScopeCheckout, handle: (*call).serveLeaveQueue},
		{method: "GET", path: "/api/v1/licenses/{id}/lingering", name: "lingering", on: forUsers, action: core.ActViewLeases, handle: (*call).serveLingering},
	}
}

const (
	// A request looks at its ticket the more often, the further ahead it is.
	lookPerPlace = 25 * time.Millisecond
	longestLook  = time.Second
	// renewEvery leaves a ticket enough time for its caller to find another node.
	renewEvery = core.TicketLife / 4
)

// waiters counts the requests that wait for a seat at this node.
type waiters struct {
	count  atomic.Int64
	closed atomic.Bool
}

// close sends them to other nodes, with their tickets.
func (w *waiters) close() { w.closed.Store(true) }

// streamKey is where a request that came by HTTP/2 has the context of its stream.
type streamKey struct{}

// abandoned reports whether nobody would get the reply, so that no seat is taken for them.
func (c *call) abandoned() bool {
	if stream, ok := c.ctx.UserValue(streamKey{}).(context.Context); ok {
		return stream.Err() != nil
	}
	g := guard.Of(c.ctx.Conn())
	return g != nil && g.Gone()
}

// awaitSeat waits with the ticket in c.lease. It returns true once that has a lease; otherwise the reply has been sent.
func (c *call) awaitSeat() bool {
	if !c.op.Seats.Waits() { // it has found a ticket by its Idempotency-Key
		c.sendTicket(c.lease.Ticket)
		return false
	}
	began, w := time.Now(), &c.server.waiters
	c.leave(began) // waiting is no load
	c.load = nil
	until, renewed := began.Add(time.Duration(c.op.Seats.WaitSeconds)*time.Second), began
	if w.count.Add(1) > core.MaxWaitingRequests {
		until = began
	}
	defer func() {
		w.count.Add(-1)
		c.waited = time.Since(began)
	}()
	c.checkout.Options.Continues = true
	ticket, applied := c.lease.Ticket, string(c.ctx.Response.Header.Peek(headerApplied))
	for time.Now().Before(until) {
		time.Sleep(min(time.Until(until), longestLook, lookPerPlace*time.Duration(1+ticket.Place)))
		if w.closed.Load() || c.abandoned() {
			break
		}
		var decide bool
		if ticket, decide = c.lookAt(ticket, applied); !decide && time.Since(renewed) < renewEvery {
			continue
		}
		if c.abandoned() { // a look can take seconds while there is no leader
			break
		}
		c.checkout.Request, c.lease = newUUID(time.Now()), license.LeaseResult{}
		written, err := c.server.shard.Commit(c.context(), c.tenant, shard.CommandOf(license.OpCheckout, &c.checkout, &c.lease))
		if err != nil { // a 503 would not tell the caller its ticket
			continue
		}
		if !c.accepted(written) {
			return false
		}
		if ticket, applied, renewed = c.lease.Ticket, written.Applied, time.Now(); ticket == nil {
			return true
		}
	}
	c.sendTicket(ticket)
	return false
}

func (c *call) sendTicket(t *license.Ticket) {
	c.out = append(appendTicket(c.out[:0], t), '}')
	c.reply(fasthttp.StatusAccepted)
}

// lookAt returns a ticket as it is now, and whether its checkout has to be decided again: seats are offered, or
// it has ended. If no replica answers, it is as it was.
func (c *call) lookAt(ticket *license.Ticket, applied string) (now *license.Ticket, decide bool) {
	access := c.access()
	access.Uncounted = true
	page, _, err := shard.Read(c.context(), c.server.shard, c.tenant, license.QueryQueue,
		&license.ListQueue{Access: access, Intent: ticket.Intent}, shard.ReadOptions{MinIndex: applied})
	if err != nil || len(page.Items) == 0 {
		return ticket, err == nil || shard.IsRefusal(err)
	}
	return &page.Items[0], page.Items[0].Place == 0
}

// appendTicket appends a ticket, without the closing brace.
func appendTicket(b []byte, t *license.Ticket) []byte {
	status := "waiting"
	if t.Place == 0 {
		status = "offered"
	}
	b = appendMember(b, `{"ticket_id":`, body.TicketID(t.Intent))
	b = appendMember(b, `,"status":`, status)
	b = appendMember(b, `,"license_id":`, string(t.LicenseID))
	b = appendMember(b, `,"product_id":`, string(t.ProductID))
	b = appendMember(b, `,"user":`, t.User)
	b = appendNumber(b, `,"count":`, t.Count)
	b = appendNumber(b, `,"place":`, t.Place)
	if t.EstimateMillis < 0 {
		b = append(b, `,"estimated_wait_seconds":null`...)
	} else {
		b = appendNumber(b, `,"estimated_wait_seconds":`, t.EstimateMillis/1000)
	}
	b = appendTime(append(b, `,"queued_at":`...), t.QueuedMillis)
	return appendTime(append(b, `,"expires_at":`...), t.ExpiresMillis)
}

// serveQueue handles GET /api/v1/queue: the key's own tickets; for users, all of the tenant's.
func (c *call) serveQueue() {
	o, ok := c.options()
	if !ok {
		return
	}
	query := &license.ListQueue{Access: c.access(), LicenseID: core.LicenseID(c.ctx.QueryArgs().Peek("license_id")), Cursor: o.cursor, Limit: o.limit}
	page, fresh, err := shard.Read(c.context(), c.server.shard, c.tenant, license.QueryQueue, query, o.read)
	if !c.admitted(&fresh, err, page.Layer, &page.Rate) {
		return
	}
	c.out = append(c.out[:0], `{"items":[`...)
	for i := range page.Items {
		if i > 0 {
			c.out = append(c.out, ',')
		}
		t := &page.Items[i]
		c.out = appendMember(appendTicket(c.out, t), `,"hostname":`, t.Hostname)
		c.out = appendMember(c.out, `,"project":`, t.Project)
		c.out = appendMember(c.out, `,"api_key_id":`, string(t.KeyID))
		c.out = append(appendNumber(c.out, `,"priority":`, t.Priority), '}')
	}
	c.finishPage(page.Next)
}

// serveLeaveQueue handles DELETE /api/v1/queue/{id}.
func (c *call) serveLeaveQueue() {
	ticket, ok := body.ParseTicketID(string(c.pathID)) // the key is checked first
	if !commit(c, license.OpLeaveQueue, &license.LeaveQueue{Caller: c.caller, Intent: ticket[:]}) {
		return
	}
	if !ok {
		c.refuse(&problem{code: core.NotFound, detail: "that is not a ticket's id"})
		return
	}
	c.done()
}

// shownLingering is seats that linger, in replies.
type shownLingering struct {
	User     string  `json:"user"`
	Hostname string  `json:"hostname"`
	Count    int64   `json:"count"`
	Since    *string `json:"since"`
	Until    *string `json:"until"`
}

func showLingering(t *license.Ticket) shownLingering {
	return shownLingering{t.User, t.Hostname, t.Count, timeText(t.QueuedMillis), timeText(t.ExpiresMillis)}
}

// serveLingering handles GET /api/v1/licenses/{id}/lingering.
func (c *call) serveLingering() {
	o, ok := c.options()
	if !ok {
		return
	}
	query := &license.ListQueue{LicenseID: core.LicenseID(c.pathID), Lingering: true, Cursor: o.cursor, Limit: o.limit}
	if found, ok := read(c, license.QueryQueue, query, o); ok {
		c.send(fasthttp.StatusOK, newPage(found.Items, found.Next, showLingering))
	}
}
