package demo

import (
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"time"
)

const (
	// liveStep is how often people look at their seats and tickets while the demo runs. An offer lasts 30 s.
	liveStep = 5 * time.Second
	// liveLongest is how long a step may take, and so delay a stop.
	liveLongest = 30 * time.Second
	// liveStay is after how many steps, on average, one of a crew leaves. So few checkouts raise no alert.
	liveStay = 20
	// liveBeat is how many steps lie between heartbeats.
	liveBeat = 15
)

// busyDays is the demand on each day of the week, from Sunday, as a share of its peak.
var busyDays = [7]float64{0.08, 0.95, 1, 1, 1, 0.8, 0.15}

// busyHours is the same for the hours of a day.
var busyHours = [24]float64{7: 0.2, 8: 0.55, 9: 0.85, 10: 1, 11: 0.95, 12: 0.6, 13: 0.8, 14: 0.95, 15: 0.85, 16: 0.6, 17: 0.3, 18: 0.1}

// crew is the people who use the license of one sale.
type crew struct {
	*sale
	demo    *Demo
	random  *rand.Rand
	workers []*worker // in the order of their arrival
	mood    float64   // the day's demand, as a share of the peak
	steps   int
}

// worker is a person who has a seat, waits for one, or is about to ask.
type worker struct {
	name          string
	checkout      object
	lease, ticket string
}

// operation is one of a batch.
type operation struct {
	of   *worker
	body object
}

func newCrew(d *Demo, sale int) *crew {
	return &crew{sale: &sales[sale], demo: d, random: rand.New(rand.NewPCG(uint64(sale), uint64(d.Clock.Now().Unix()))), mood: 0.8}
}

// workHour has people come and go for an hour of the past. They need no heartbeats, and don't wait for seats.
func (c *crew) workHour(ctx context.Context, at time.Time) error {
	if at.Hour() == 0 {
		c.mood = 0.6 + 0.45*c.random.Float64()
	}
	want := int(float64(c.peak)*c.mood*busyDays[at.Weekday()]*busyHours[at.Hour()] + 0.5)
	var batch []operation
	for turnover := c.random.IntN(2); len(c.workers) > want || len(c.workers) > 0 && turnover > 0; turnover-- {
		batch = append(batch, c.leave())
	}
	for len(c.workers) < want {
		batch = append(batch, c.come(object{"ttl_seconds": day.Seconds()}))
	}
	return c.send(c.session(ctx), batch...)
}

// arrive fills the crew. Where seats are short, somebody else is refused, which raises an alert.
func (c *crew) arrive(ctx context.Context) error {
	for range c.live - len(c.workers) {
		if err := c.sendLive(ctx, c.come(object{"wait_seconds": 1})); err != nil {
			return err
		}
	}
	if c.sale == short {
		return c.sendLive(ctx, c.come(object{}))
	}
	return nil
}

// workLive takes one step of the present.
func (c *crew) workLive(ctx context.Context) error {
	var due []operation
	switch {
	case len(c.workers) < c.live && c.random.IntN(liveStay/4) == 0:
		due = append(due, c.come(object{"wait_seconds": 1}))
	case len(c.workers) >= c.live && c.live > 0 && c.workers[0].lease != "" && c.random.IntN(liveStay) == 0:
		due = append(due, c.leave())
	}
	c.steps++
	for _, w := range c.workers {
		if w.ticket != "" {
			again := maps.Clone(w.checkout)
			again["ticket_id"] = w.ticket
			due = append(due, operation{w, again})
		} else if w.lease != "" && c.steps%liveBeat == 0 {
			due = append(due, operation{w, object{"op": "heartbeat", "lease_id": w.lease}})
		}
	}
	for _, op := range due {
		if err := c.sendLive(ctx, op); err != nil {
			return err
		}
	}
	return nil
}

func (c *crew) goHome(ctx context.Context) error {
	var batch []operation
	for len(c.workers) > 0 {
		if op := c.leave(); op.of.ticket != "" {
			// A ticket that is gone, or that stays until it expires, must not keep the seats from being returned.
			c.session(ctx).do("DELETE /queue/"+op.of.ticket, nil, nil)
		} else {
			batch = append(batch, op)
		}
	}
	return c.send(c.session(ctx), batch...)
}

// come adds somebody who is not at work yet, and returns the checkout, with the given members added.
func (c *crew) come(checkout object) operation {
	absent := slices.DeleteFunc(slices.Clone(people), func(name string) bool {
		return slices.ContainsFunc(c.workers, func(w *worker) bool { return w.name == name })
	})
	i := min(c.random.IntN(len(absent)), c.random.IntN(len(absent))) // some work more than others
	w := &worker{name: absent[i], checkout: checkout}
	maps.Copy(checkout, object{
		"op": "checkout", "product_id": c.product.id, "version": c.product.version, "user": address(w.name, c.customer),
		"project": projects[i%len(projects)], "metadata": object{"demo": true},
	})
	if c.product.tokens {
		checkout["product_id"], checkout["with"] = solver, []object{{"product_id": solverCore, "count": jobCores}}
	}
	c.workers = append(c.workers, w)
	return operation{w, checkout}
}

// leave removes who has been at work the longest, and returns the return of the seat.
func (c *crew) leave() operation {
	w := c.workers[0]
	c.workers = c.workers[1:]
	return operation{w, object{"op": "return", "lease_id": w.lease}}
}

func (c *crew) session(ctx context.Context) *session {
	s := c.demo.at(ctx, c.customer, c.demo.SaleKeys[c.name()])
	s.header.Set("X-App-Fingerprint", fmt.Sprintf("%x", sha256.Sum256([]byte(c.name()))))
	return s
}

// sendLive sends an operation from its worker's machine.
func (c *crew) sendLive(ctx context.Context, op operation) error {
	s := c.session(ctx)
	s.header.Set("X-Hostname", "ws-"+op.of.name)
	return c.send(s, op)
}

// send sends a batch. Whoever has neither a seat nor a ticket afterwards goes away.
func (c *crew) send(s *session, batch ...operation) error {
	if len(batch) == 0 {
		return s.err
	}
	bodies := make([]object, len(batch))
	for i, op := range batch {
		bodies[i] = op.body
	}
	var reply struct {
		Results []struct {
			Status int
			Lease  string `json:"lease_id"`
			Ticket struct {
				ID string `json:"ticket_id"`
			}
		}
	}
	s.do("POST /licenses/batch", object{"operations": bodies}, &reply)
	for i, result := range reply.Results {
		switch w := batch[i].of; result.Status {
		case http.StatusOK:
		case http.StatusCreated:
			w.lease, w.ticket = result.Lease, ""
		case http.StatusAccepted:
			w.ticket = result.Ticket.ID
		default:
			w.lease, w.ticket = "", ""
		}
	}
	c.workers = slices.DeleteFunc(c.workers, func(w *worker) bool { return w.lease == "" && w.ticket == "" })
	return s.err
}
