package main

import (
	"context"
	"encoding/json"
	"math/rand/v2"
	"net/http"
	"sync"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

const (
	// offerTime is the least time for which a ticket outlives a request: its offer may begin right after it.
	offerTime = 30 * time.Second
	// borrowTime outlives any run.
	borrowTime = 12 * time.Hour
)

// visit is one checkout of a guest and what came of it. Times are those of the run's clock; 0: never.
type visit struct {
	guest
	host  string // names the visit, also in the audit log
	count int64

	asked    int64 // the first request was sent
	ticketed int64 // the first 202 had come
	waiting  int64 // the latest request was sent that got a 202
	denied   int64 // the first 202 or refusal had come
	granted  int64 // the 201 had come
	returned int64 // the first return was sent

	ticket  ticketReply // the latest
	lease   string
	expires time.Time // of a borrowed lease, as last acknowledged
	open    bool      // an attempt's outcome is open
}

// ticketReply is the body of a 202.
type ticketReply struct {
	TicketID string    `json:"ticket_id"`
	Place    int64     `json:"place"`
	QueuedAt time.Time `json:"queued_at"`
	leader   string
}

// seatClient plays one guest.
type seatClient struct {
	*seatWork
	pool  *seatPool
	guest guest
	rng   *rand.Rand
}

// start runs the guests, and a reader, until ctx ends; hard bounds what they settle then. Nil runs nothing.
func (s *seatWork) start(ctx, hard context.Context, seed uint64) *sync.WaitGroup {
	var wg sync.WaitGroup
	if s == nil {
		return &wg
	}
	repeat := func(c *seatClient, act func()) {
		wg.Go(func() {
			for ctx.Err() == nil {
				act()
				c.rest(ctx)
			}
		})
	}
	for i, p := range s.pools {
		for j, g := range p.terms.guests {
			c := &seatClient{s, p, g, rand.New(rand.NewPCG(seed, uint64(1000+100*i+j)))}
			repeat(c, func() { c.visit(ctx, hard) })
		}
		reader := &seatClient{s, p, guest{manner: asks}, rand.New(rand.NewPCG(seed, uint64(900+i)))}
		repeat(reader, reader.read)
	}
	return &wg
}

func (c *seatClient) upTo(d time.Duration) time.Duration {
	return time.Duration(c.rng.Int64N(int64(d)))
}

// rest lets a queue run empty at times, and a lingering seat pass to another user.
func (c *seatClient) rest(ctx context.Context) {
	switch {
	case !c.pool.terms.lingers:
		sleep(ctx, c.upTo(1500*time.Millisecond))
	case c.rng.IntN(4) == 0:
		sleep(ctx, lingerTime+c.upTo(time.Second))
	default:
		sleep(ctx, c.upTo(500*time.Millisecond))
	}
}

func (c *seatClient) broken(kind flaw, v *visit, what string, ans answer) {
	c.work.found.add(kind, "%s seats, %s on %s: %s: %d %.400s %v", c.pool.terms.name, v.user, v.host, what, ans.status, ans.body, ans.err)
}

// send makes one attempt at a random node.
func (c *seatClient) send(v *visit, a attempt) answer {
	a.tenant, a.hostname = c.tenant, v.host
	if c.guest.manner == borrows {
		a.fingerprint = "laptop-of-" + c.guest.user
	}
	ans := c.rig.gate.do(c.rng.IntN(len(c.rig.nodes)), a, attemptTimeout+time.Second) // it may wait for that second
	if ans.code == "internal" || ans.code == "no problem body" {
		c.broken(flawReply, v, a.path, ans)
	}
	return ans
}

// settle repeats a request that has no second effect until it is answered, and reports whether by that status.
func (c *seatClient) settle(ctx context.Context, v *visit, a attempt, status int) (answer, bool) {
	ans := c.send(v, a)
	for began := time.Now(); ans.fate != definite && ctx.Err() == nil && time.Since(began) < settleTimeout; ans = c.send(v, a) {
		sleep(ctx, c.upTo(150*time.Millisecond))
	}
	switch {
	case ans.fate != definite && ctx.Err() == nil:
		c.broken(flawUnsettled, v, a.path, ans)
	case ans.fate == definite && ans.status != status:
		c.broken(flawLost, v, a.path, ans)
	}
	return ans, ans.fate == definite && ans.status == status
}

// visit gets seats, holds them for a while and returns them. What it holds when ctx ends stays, for the replicas
// to show.
func (c *seatClient) visit(ctx, hard context.Context) {
	v := &visit{guest: c.guest, host: c.work.newUser(), count: 1 + c.rng.Int64N(c.guest.most), asked: c.work.clock.now()}
	defer func() { c.pool.note(*v) }()
	if !c.obtain(ctx, v) {
		if v.open {
			c.pool.suspect(doubt{request: request{Kind: opCheckout, User: v.host, Count: v.count}})
		}
		if v.ticketed > 0 {
			if _, left := c.settle(hard, v, attempt{method: "DELETE", path: "/api/v1/queue/" + v.ticket.TicketID}, http.StatusNoContent); left {
				c.count(&c.tally.Left)
			}
		}
		return
	}
	sleep(ctx, 100*time.Millisecond+c.upTo(1500*time.Millisecond))
	if v.manner == borrows && c.rng.IntN(4) > 0 {
		c.extend(hard, v)
	}
	if ctx.Err() != nil {
		return
	}
	v.returned = c.work.clock.now()
	_, done := c.settle(hard, v, attempt{method: "POST", path: "/api/v1/licenses/return", body: map[string]any{"lease_id": v.lease}}, http.StatusOK)
	if done && v.manner == borrows {
		c.count(&c.tally.ReturnedEarly)
	}
}

// obtain asks until it has the seats, is refused or gives up. After an attempt with an open outcome it does
// neither of the last two: that attempt could take seats later, which nobody would return.
func (c *seatClient) obtain(ctx context.Context, v *visit) bool {
	batched, impatient := c.rng.IntN(2) == 0, c.rng.IntN(8) == 0
	for ctx.Err() == nil {
		sent := c.work.clock.now()
		ans := c.checkout(v, batched)
		switch {
		case ans.fate != definite:
			v.open = v.open || ans.fate == unknown
		case ans.status == http.StatusCreated:
			return c.took(v, ans)
		case ans.status == http.StatusAccepted:
			c.queued(v, ans, sent)
			if impatient && !v.open {
				return false
			}
		case ans.code == "ticket_expired":
			if time.Duration(c.work.clock.now()-v.waiting) < offerTime-2*clockSlack {
				c.broken(flawPlace, v, "the ticket was kept alive", ans)
			}
			return false
		default:
			if !c.refused(v, ans) || !v.open {
				return false
			}
		}
		sleep(ctx, 20*time.Millisecond+c.upTo(400*time.Millisecond)) // meanwhile an offer has to stand
	}
	return false
}

// checkout makes one attempt. In a batch, one that waits is answered at once.
func (c *seatClient) checkout(v *visit, batched bool) answer {
	body := map[string]any{"product_id": c.pool.product, "user": v.user, "count": v.count}
	if v.project != "" {
		body["project"] = v.project
	}
	if v.manner == borrows {
		body["borrow_seconds"] = int(borrowTime.Seconds())
	} else {
		body["ttl_seconds"] = leaseTTLSeconds
	}
	if v.manner == waits {
		body["wait_seconds"] = 1
	}
	// The key alone continues a ticket as well, but would join again unnoticed if that had ended by right.
	if v.ticketed > 0 && (c.rng.IntN(2) == 0 || time.Duration(c.work.clock.now()-v.waiting) > offerTime/2) {
		body["ticket_id"] = v.ticket.TicketID
	}
	if !batched {
		return c.send(v, attempt{method: "POST", path: "/api/v1/licenses/checkout", body: body, key: "key-" + v.host})
	}
	body["op"], body["idempotency_key"] = "checkout", "key-"+v.host
	whole := c.send(v, attempt{method: "POST", path: "/api/v1/licenses/batch", body: map[string]any{"operations": []any{body}}})
	ans := c.work.split(1, whole)[0]
	var slot struct{ Ticket json.RawMessage }
	if ans.status == http.StatusAccepted && json.Unmarshal(ans.body, &slot) == nil {
		ans.body = slot.Ticket
	}
	return ans
}

// queued notes a 202, and holds it against the one before.
func (c *seatClient) queued(v *visit, ans answer, sent int64) {
	now, was := ticketReply{leader: ans.leader}, v.ticket
	if json.Unmarshal(ans.body, &now) != nil || now.TicketID == "" || v.manner != waits {
		c.broken(flawReply, v, "not a ticket that was asked for", ans)
		return
	}
	switch {
	case v.ticketed == 0:
		v.ticketed = c.work.clock.now()
		v.denied = v.ticketed
		c.count(&c.tally.Tickets)
	case now.TicketID != was.TicketID || !now.QueuedAt.Equal(was.QueuedAt):
		c.broken(flawPlace, v, "its ticket was "+was.TicketID+" of "+was.QueuedAt.String(), ans)
	case was.Place > 0 && now.Place > was.Place && c.pool.terms.fair() && (!c.pool.terms.ranked || v.user == seatVIP):
		c.broken(flawPlace, v, "it was further ahead", ans)
	}
	c.followed(v, ans)
	v.ticket, v.waiting = now, sent
}

// followed counts a ticket that another leader has continued.
func (c *seatClient) followed(v *visit, ans answer) {
	if v.ticket.leader != "" && ans.leader != "" && v.ticket.leader != ans.leader {
		c.count(&c.tally.AcrossLeaders)
	}
}

// refused notes a refusal, and reports whether the guest had to expect it.
func (c *seatClient) refused(v *visit, ans answer) bool {
	switch {
	case v.manner != waits && ans.code == "license_unavailable":
	case v.manner != waits && ans.code == "seat_limit_reached" && c.pool.terms.perUser > 0:
		c.count(&c.tally.Limited)
	case v.manner == borrows && ans.code == "borrow_not_allowed":
	default:
		c.broken(flawReply, v, "checkout", ans)
		return false
	}
	if v.denied == 0 {
		v.denied = c.work.clock.now()
	}
	c.count(&c.tally.Refused)
	return true
}

// took notes a 201.
func (c *seatClient) took(v *visit, ans answer) bool {
	var r struct {
		checkoutReply
		Borrowed    bool   `json:"borrowed"`
		Token       string `json:"token"`
		SharedCount int64  `json:"shared_count"`
	}
	borrowed := v.manner == borrows
	if json.Unmarshal(ans.body, &r) != nil || r.User != v.user || r.Count != v.count || r.OverageCount != 0 || r.LicenseID != c.pool.license ||
		r.Borrowed != borrowed || borrowed && (r.Token == "" || r.ExpiresAt.Sub(r.IssuedAt) != borrowTime) || r.SharedCount > 0 && !c.pool.terms.shared {
		c.broken(flawReply, v, "not the lease that was asked for", ans)
		return false
	}
	v.granted, v.lease, v.expires = c.work.clock.now(), r.LeaseID, r.ExpiresAt
	c.work.acknowledged(grant{c.tenant.id, c.pool.license, v.host, r.LeaseID, r.Count, 0})
	c.followed(v, ans)
	c.count(&c.tally.Granted)
	for counter, is := range map[*int64]bool{
		&c.tally.Waited: v.ticketed > 0, &c.tally.Borrowed: borrowed, &c.tally.Reserved: v.user == seatOwner, &c.tally.Shared: r.SharedCount > 0,
	} {
		if is {
			c.count(counter)
		}
	}
	return true
}

// extend borrows for longer.
func (c *seatClient) extend(ctx context.Context, v *visit) {
	const longer = borrowTime + time.Hour
	began := time.Now()
	ans, done := c.settle(ctx, v, attempt{method: "POST", path: "/api/v1/licenses/heartbeat",
		body: map[string]any{"lease_id": v.lease, "borrow_seconds": int(longer.Seconds())}}, http.StatusOK)
	if !done {
		return
	}
	var r struct {
		ExpiresAt time.Time `json:"expires_at"`
		Token     string    `json:"token"`
	}
	if json.Unmarshal(ans.body, &r) != nil || r.Token == "" || r.ExpiresAt.Before(began.Add(longer-clockSlack)) || time.Until(r.ExpiresAt) > longer+clockSlack {
		c.broken(flawReply, v, "extension by "+longer.String(), ans)
	}
	v.expires = r.ExpiresAt
	c.count(&c.tally.Extended)
}

// read looks at the pool's counters, which alone show seats that are offered: each seat is in one of them.
func (c *seatClient) read() {
	ans := c.send(&visit{}, attempt{method: "GET", path: "/api/v1/licenses/" + c.pool.license + "?consistency=linearizable"})
	if ans.fate != definite {
		return
	}
	var row mgmt.License
	if ans.status != http.StatusOK || json.Unmarshal(ans.body, &row) != nil {
		c.work.found.add(flawReply, "license %s: %d %.300s", c.pool.license, ans.status, ans.body)
		return
	}
	c.count(&c.tally.Reads)
	if row.InUse+row.Held+row.Reserved+row.Available != seatsOfPool || min(row.InUse, row.Held, row.Reserved, row.Available) < 0 ||
		row.Borrowed > min(row.InUse, c.pool.terms.borrowable) {
		c.work.found.add(flawOver, "%s seats do not add up to %d: %+v", c.pool.terms.name, seatsOfPool, row)
	}
}
