package seats

import (
	"context"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/guard"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// The queue is in the tenant's group. A request that waits only watches its ticket at this node's replica, and
// repeats its checkout when there is an offer, so nothing is lost with the node.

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

// abandoned reports whether nobody would get the reply, so that no seat is taken for them.
func (c *call) abandoned() bool {
	if stream, ok := c.HTTP.UserValue(edge.StreamKey{}).(context.Context); ok {
		return stream.Err() != nil
	}
	g := guard.Of(c.HTTP.Conn())
	return g != nil && g.Gone()
}

// awaitSeat waits with the ticket in c.lease. It returns true once that has a lease; otherwise the reply has been sent.
func (c *call) awaitSeat() bool {
	if !c.Op.Seats.Waits() { // it has found a ticket by its Idempotency-Key
		c.sendTicket(c.lease.Ticket)
		return false
	}
	if c.Op.Seats.WaitSeconds > 0 && !c.MayWait() {
		c.turnAway()
		return false
	}
	began, w := time.Now(), &c.service.waiters
	c.Pause(began)
	until, renewed := began.Add(time.Duration(c.Op.Seats.WaitSeconds)*time.Second), began
	if w.count.Add(1) > core.MaxWaitingRequests {
		until = began
	}
	defer func() {
		w.count.Add(-1)
		c.Waited = time.Since(began)
	}()
	c.checkout.Options.Continues = true
	ticket, applied := c.lease.Ticket, string(c.HTTP.Response.Header.Peek(wire.HeaderApplied))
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
		c.checkout.Request, c.lease = edge.NewUUID(time.Now()), license.LeaseResult{}
		written, err := c.Shard.Commit(c.Context(), c.Tenant, shard.CommandOf(license.OpCheckout, &c.checkout, &c.lease))
		if err != nil || c.lease.Code == core.Overloaded { // a 503 would not tell the caller its ticket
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

// turnAway answers a checkout that is in the queue, but whose connection the node has no place for. A caller that knows
// its ticket is refused, so that it pauses before it asks again. The ticket keeps its place meanwhile.
// Agents, `run` and the alerts would take a 503 for an outage.
func (c *call) turnAway() {
	if !c.Op.Seats.Continues() {
		c.sendTicket(c.lease.Ticket)
		return
	}
	c.Refuse(&problem.Problem{Code: core.RateLimited, RetryIn: 2, Detail: "too many requests wait at this node; the ticket keeps its place"})
}

func (c *call) sendTicket(t *license.Ticket) {
	c.Out = append(appendTicket(c.Out[:0], t), '}')
	c.Reply(fasthttp.StatusAccepted)
}

// lookAt returns a ticket as it is now, and whether its checkout has to be decided again: seats are offered, or
// it has ended. If no replica answers, it is as it was.
func (c *call) lookAt(ticket *license.Ticket, applied string) (now *license.Ticket, decide bool) {
	access := c.Access()
	access.Uncounted = true
	page, _, err := shard.Read(c.Context(), c.Shard, c.Tenant, license.QueryQueue,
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
	b = wire.AppendMember(b, `{"ticket_id":`, body.TicketID(t.Intent))
	b = wire.AppendMember(b, `,"status":`, status)
	b = wire.AppendMember(b, `,"license_id":`, string(t.LicenseID))
	b = wire.AppendMember(b, `,"product_id":`, string(t.ProductID))
	b = wire.AppendMember(b, `,"user":`, t.User)
	b = wire.AppendNumber(b, `,"count":`, t.Count)
	if b = appendClaim(b, `,"version":`, t.Version); t.Pool != "" {
		b = wire.AppendNumber(wire.AppendMember(b, `,"pool_product_id":`, string(t.Pool)), `,"units":`, t.Units)
	}
	b = wire.AppendList(b, `,"with":`, t.With, func(b []byte, item *license.Item) []byte {
		b = wire.AppendNumber(wire.AppendMember(b, `"product_id":`, string(item.ProductID)), `,"count":`, item.Count)
		return appendClaim(b, `,"version":`, item.Version)
	})
	b = wire.AppendNumber(b, `,"place":`, t.Place)
	if t.EstimateMillis < 0 {
		b = append(b, `,"estimated_wait_seconds":null`...)
	} else {
		b = wire.AppendNumber(b, `,"estimated_wait_seconds":`, t.EstimateMillis/1000)
	}
	b = wire.AppendTime(append(b, `,"queued_at":`...), t.QueuedMillis)
	return wire.AppendTime(append(b, `,"expires_at":`...), t.ExpiresMillis)
}

// holdsQuery reads the filters of a list of tickets or lingering seats.
func (c *call) holdsQuery(o edge.ListOptions) *license.ListQueue {
	args := c.HTTP.QueryArgs()
	return &license.ListQueue{
		LicenseID: core.LicenseID(args.Peek("license_id")), ProductID: core.ProductID(args.Peek("product_id")),
		User: string(args.Peek("user")), Hostname: string(args.Peek("hostname")), Cursor: o.Cursor, Limit: o.Limit, Onlooker: c.onlooker(),
	}
}

// serveQueue handles GET /api/v1/queue: the key's own tickets; for users, all of the tenant's.
func (c *call) serveQueue() {
	o, ok := c.Options()
	if !ok {
		return
	}
	query := c.holdsQuery(o)
	query.Access = c.Access()
	page, fresh, err := shard.Read(c.Context(), c.Shard, c.Tenant, license.QueryQueue, query, o.Read)
	if !c.Admitted(&fresh, err, page.Layer, &page.Rate) {
		return
	}
	c.Out = append(c.Out[:0], `{"items":[`...)
	for i := range page.Items {
		if i > 0 {
			c.Out = append(c.Out, ',')
		}
		t := &page.Items[i]
		c.Out = wire.AppendMember(appendTicket(c.Out, t), `,"hostname":`, t.Hostname)
		c.Out = wire.AppendMember(c.Out, `,"project":`, t.Project)
		c.Out = wire.AppendMember(c.Out, `,"api_key_id":`, string(t.KeyID))
		c.Out = append(wire.AppendNumber(c.Out, `,"priority":`, t.Priority), '}')
	}
	c.finishPage(page.Next)
}

// serveLeaveQueue handles DELETE /api/v1/queue/{id}: a ticket of the key; for administrators, any of the tenant's.
func (c *call) serveLeaveQueue() {
	ticket, ok := body.ParseTicketID(string(c.PathID)) // the key is checked first
	if c.User == nil && !commit(c, license.OpLeaveQueue, &license.LeaveQueue{Caller: c.Caller, Intent: ticket[:]}) {
		return
	}
	switch {
	case !ok:
		c.Refuse(&problem.Problem{Code: core.NotFound, Detail: "that is not a ticket's id"})
	case c.User == nil:
		c.Done()
	default:
		c.endHold(&license.EndHold{By: c.By(), Intent: ticket})
	}
}

func (c *call) endHold(end *license.EndHold) {
	if _, ok := edge.Do(c.Call, license.OpEndHold, end); ok {
		c.Done()
	}
}

// shownLingering is seats that linger, in replies.
type shownLingering struct {
	ID       uint64  `json:"lingering_id,string,omitempty"`
	User     string  `json:"user"`
	Hostname string  `json:"hostname"`
	Count    int64   `json:"count"`
	Since    *string `json:"since"`
	Until    *string `json:"until"`
}

func showLingering(t *license.Ticket) shownLingering {
	return shownLingering{t.Number, t.User, t.Hostname, t.Count, wire.TimeText(t.QueuedMillis), wire.TimeText(t.ExpiresMillis)}
}

// serveLingering handles GET /api/v1/licenses/{id}/lingering.
func (c *call) serveLingering() {
	o, ok := c.Options()
	if !ok {
		return
	}
	query := c.holdsQuery(o)
	query.LicenseID, query.Lingering = core.LicenseID(c.PathID), true
	if found, ok := edge.Read(c.Call, license.QueryQueue, query, o); ok {
		c.Send(fasthttp.StatusOK, wire.NewPage(found.Items, found.Next, showLingering))
	}
}

// serveReleaseLingering handles DELETE /api/v1/licenses/{id}/lingering/{lingering_id}.
func (c *call) serveReleaseLingering() {
	number, err := strconv.ParseUint(c.LastID(), 10, 64)
	if err != nil || number == 0 {
		c.Refuse(&problem.Problem{Code: core.NotFound, Detail: "that is not the id of lingering seats"})
		return
	}
	// The command knows no license, and must not end seats that linger in another.
	query := &license.ListQueue{LicenseID: core.LicenseID(c.PathID), Lingering: true, Cursor: strconv.FormatUint(number-1, 10), Limit: 1}
	found, ok := edge.Read(c.Call, license.QueryQueue, query, edge.ListOptions{Read: shard.ReadOptions{Linearizable: true}})
	switch {
	case !ok:
	case len(found.Items) == 0 || found.Items[0].Number > number:
		c.Done()
	default:
		c.endHold(&license.EndHold{By: c.By(), Number: number})
	}
}
