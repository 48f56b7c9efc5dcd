package agent

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"log/slog"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/panics"
)

const (
	// alonePatience is how long a call that the relay can answer by itself waits for the server.
	alonePatience = 2 * time.Second
	// sweepEvery is how often leases are looked at for what is due.
	sweepEvery = time.Second
	// ticketMemory is longer than a ticket lasts after a 202 unless there is another.
	ticketMemory = core.MaxWait + 2*core.TicketLife
)

// Relay passes the calls of applications on to the server, and keeps their leases through its outages.
//
// To a client library, the answer to a heartbeat means that the seat is its own for another TTL. So the
// relay takes each lease for longer than the application asks, and answers alone only while that TTL lies
// within what the server has confirmed. In return it ends the leases of applications that fall silent.
// It holds API keys, and so keeps nothing on a disk.
type Relay struct {
	up   *upstream
	key  ed25519.PrivateKey // signs what it answers alone to applications that verify
	hold time.Duration
	log  *slog.Logger
	away atomic.Bool           // the last request was not answered
	keys atomic.Pointer[reply] // the last JWKS

	mu      sync.Mutex
	leases  map[string]*kept  // by each of their ids
	tickets map[string]func() // stops watching the process that waits
	// became has the server's last id of each forgotten lease that the relay had taken again, by the application's.
	became map[string]string
}

// NewRelay returns a relay that bridges outages as long as hold.
func NewRelay(server *url.URL, transport http.RoundTripper, hold time.Duration, log *slog.Logger) *Relay {
	public, key, _ := ed25519.GenerateKey(nil) // it never fails
	r := &Relay{
		up: newUpstream(server, transport, public), key: key, hold: hold, log: log,
		leases: map[string]*kept{}, tickets: map[string]func(){}, became: map[string]string{},
	}
	r.up.log = log
	r.up.met = func(got reply) {
		switch was := r.away.Swap(got.outage()); {
		case got.outage() && !was:
			log.Warn("the server is away", "detail", got.body.text("detail"))
		case !got.outage() && was:
			log.Info("the server is back")
		}
	}
	return r
}

// Run implements Backend. At its end, leases stay: their applications go on.
func (r *Relay) Run(ctx context.Context) error {
	go runJob(r.log, "keys", func() { r.jwks(ctx) }) // opens the connection, and has the keys before an outage
	panics.Restart(ctx, r.log, "sweep", r.keepSweeping)
	r.lastReturns()
	return nil
}

func (r *Relay) keepSweeping(ctx context.Context) {
	tick := time.NewTicker(sweepEvery)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			r.sweep()
		case <-ctx.Done():
			return
		}
	}
}

func (r *Relay) admit(req *http.Request) (reply, bool) {
	if slices.Contains(req.Header.Values("Via"), r.up.via) {
		return refuse(http.StatusMisdirectedRequest, core.MisdirectedRequest, "the agent's --server is the agent itself"), false
	}
	return reply{}, true
}

func (r *Relay) read(req *http.Request) reply {
	if req.URL.Path == pathJWKS {
		return r.jwks(req.Context())
	}
	header, method := callerOf(req.Header).header(), req.Method
	if index := req.Header.Get("X-Min-Index"); index != "" {
		header.Set("X-Min-Index", index)
	}
	if method == http.MethodHead {
		method = http.MethodGet
	}
	return r.up.do(req.Context(), method, req.URL.RequestURI(), header, nil, serverPatience)
}

// jwks returns the server's keys, in an outage the last ones.
func (r *Relay) jwks(ctx context.Context) reply {
	last, patience := r.keys.Load(), serverPatience
	if last != nil {
		patience = alonePatience
	}
	got := r.up.do(ctx, http.MethodGet, pathJWKS, http.Header{}, nil, patience)
	if got.ok() {
		r.keys.Store(&got)
	} else if got.outage() && last != nil {
		return last.withHeader(headerAlone, "true")
	}
	return got
}

// within begins work, and returns the function that waits for its reply. A reply that takes longer than
// patience counts as an outage, while work goes on. instead replaces that of an outage; it may be nil.
func within(log *slog.Logger, patience time.Duration, work func() reply, instead func(reply) reply) func() reply {
	deadline, done := time.Now().Add(patience), make(chan reply, 1)
	go func() { done <- guarded(log, work) }()
	return func() (got reply) {
		select {
		case got = <-done:
		case <-time.After(time.Until(deadline)):
			if got = unanswered(true, "it takes too long"); len(done) > 0 {
				got = <-done
			}
		}
		if got.outage() && instead != nil {
			return instead(got)
		}
		return got
	}
}

func (r *Relay) start(ctx context.Context, c *call, op *operation) func() reply {
	if op.kind == opCheckout {
		return r.checkout(ctx, c, op)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	id := op.fields.text("lease_id")
	l := r.leases[id]
	switch {
	case l == nil || l.who.key != c.who.key || op.fields.has("borrow_seconds"), l.over == nil && l.atServer(id) != l.current:
		return r.pass(c, op, l)
	case op.kind == opHeartbeat:
		return r.heartbeat(l, op)
	}
	return r.giveBack(l, op)
}

func (r *Relay) checkout(ctx context.Context, c *call, op *operation) func() reply {
	if !r.readyToReplace(op) {
		return ready(unanswered(false, "the lease that this replaces is not returned yet"))
	}
	ttl, valid := op.ttl()
	keep := valid && !op.fields.has("borrow_seconds") // a borrowed seat outlives its process
	var process context.Context
	if keep {
		process = c.process()
		op.fields = op.fields.with("ttl_seconds", seconds(min(ttl+r.hold, core.MaxTTL)))
	}
	answered := func(got reply) reply {
		switch {
		case keep && got.status == http.StatusCreated:
			return r.keep(c.who, op, ttl, process, got)
		case got.status == http.StatusAccepted && process != nil:
			r.watchTicket(c.who, got.body.text("ticket_id"), process)
		}
		return got
	}
	if op.wait() > 0 && !op.batched {
		return func() reply { return answered(r.up.alone(ctx, c.who, op)) }
	}
	sent := r.up.send(c.who, op)
	return within(r.log, serverPatience, func() reply { return answered(<-sent) }, nil)
}

// readyToReplace makes an application's replacement name the lease that the server knows, which may have been given back.
// It reports false while that lease still has its seats.
func (r *Relay) readyToReplace(op *operation) bool {
	replaced, ok := core.ParseReplacement([]byte(op.key))
	if !ok {
		return true
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	id := replaced.Lease.String()
	current, l := cmp.Or(r.became[id], id), r.leases[id]
	if l != nil {
		current = l.current
	}
	if !op.verified() { // its token must repeat its key, and the relay takes no such application's seats again
		op.key = strings.Replace(op.key, id, current, 1)
	}
	return l == nil || l.owed == nil
}

// watchTicket leaves the queue when a process ends, so that no seat is held for it.
func (r *Relay) watchTicket(who caller, id string, process context.Context) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.forgetTicket(id)
	stop := onEnd(r.log, process, func() {
		r.up.do(context.Background(), http.MethodDelete, pathQueue+"/"+url.PathEscape(id), who.header(), nil, serverPatience)
	})
	timer := time.AfterFunc(ticketMemory, func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.forgetTicket(id)
	})
	r.tickets[id] = func() { stop(); timer.Stop() }
}

func (r *Relay) forgetTicket(id string) {
	if stop := r.tickets[id]; stop != nil {
		stop()
		delete(r.tickets, id)
	}
}

// pass leaves a heartbeat or a return to the server alone: the relay doesn't know the lease (l is nil), or
// not with this key, whose secret may have been rotated, or it is a further lease of a job.
func (r *Relay) pass(c *call, op *operation, l *kept) func() reply {
	id := op.fields.text("lease_id")
	if l != nil {
		op.fields = op.fields.with("lease_id", l.atServer(id))
	}
	sent := r.up.send(c.who, op)
	return within(r.log, serverPatience, func() reply {
		got := <-sent
		if !got.ok() || op.fields.has("borrow_seconds") {
			return got
		}
		if l == nil {
			if op.kind == opHeartbeat {
				r.adopt(c, id)
			}
			return got
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		if op.kind == opReturn {
			r.forget(l)
			return got.about(id)
		}
		l.who, l.seen = c.who, time.Now()
		l.confirmed = time.Time{} // the heartbeat may have said idle
		return l.shortened(got).about(id)
	}, nil)
}

// adopt watches the process of a lease from before the agent's start. Its TTL is unknown, so the relay
// promises nothing about it.
func (r *Relay) adopt(c *call, id string) {
	process := c.process()
	r.mu.Lock()
	defer r.mu.Unlock()
	if process != nil && r.leases[id] == nil {
		r.add(&kept{id: id, current: id, who: c.who, ttl: core.MaxTTL, seen: time.Now()}, process)
	}
}

// sweep ends the leases of silent applications, and repeats what the server has not answered.
func (r *Relay) sweep() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for id, l := range r.leases {
		// By the monotonic clock, so that applications get their chance after the machine's sleep.
		silence := time.Since(l.seen)
		switch {
		case id != l.id || l.requests > 0:
		case l.owed != nil && silence < 2*l.ttl+l.hold:
			r.deliverReturn(l)
		case l.over != nil:
			if silence > l.ttl {
				r.forget(l)
			}
		case silence > l.ttl:
			if time.Since(l.confirmed) > l.ttl { // or the server would take it for given back, after a renewal of this sweep
				r.abandon(l, "its application sent no heartbeat in time")
			}
		case l.stale:
			renewed := r.renew(l, object{})
			go runJob(r.log, "renewal", func() { renewed() })
		}
	}
}

// lastReturns tries once more to deliver the returns that are owed.
func (r *Relay) lastReturns() {
	var waits []func() reply
	r.mu.Lock()
	for id, l := range r.leases {
		if id == l.id && l.owed != nil {
			waits = append(waits, r.deliverReturn(l))
		}
	}
	r.mu.Unlock()
	for _, wait := range waits {
		wait()
	}
}
