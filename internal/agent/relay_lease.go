package agent

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// kept is a lease that a relay keeps. Relay.mu guards it.
type kept struct {
	id       string   // as the application knows it
	current  string   // at the server; another one once the seat was taken again
	further  []string // the other leases of a job, as the application knows them
	who      caller
	ttl      time.Duration // the application's
	hold     time.Duration // how much longer the server's is
	checkout object        // takes the seat again; nil: that is left to the application
	grant    object        // the server's latest; nil if it is unknown
	unwatch  func() bool

	seen      time.Time // the application's last call
	confirmed time.Time // the server's TTL counts from no earlier than this; zero: unknown
	expiresAt time.Time // by the server's clock
	token     string
	licenses  object // what the server has last said of them, also for further leases
	expired   bool   // says the server
	stale     bool   // the server has not answered the last heartbeat
	requests  int    // heartbeats and returns that are on their way

	idle bool // says the application
	// Heartbeats are numbered. The server may take the lease for idle while idleBeat, the last one that
	// said so, is later than activeBeat, the last answered one that didn't.
	beats, idleBeat, activeBeat int

	again   *operation // a checkout that takes the seat again, and is not decided
	againAt time.Time  // when it was first sent
	over    *reply     // what heartbeats get once the lease has ended
	owed    object     // a return that the server has not answered
}

// ofLicenses are the members of a grant or a heartbeat that tell of the lease's licenses.
var ofLicenses = []string{"license_ends_at", "grace_ends_at", "parts", "attributes"}

// licensesIn returns what a grant or a heartbeat says of the licenses of each lease.
func licensesIn(body object) object {
	return body.withEach(func(one object) object { return one.only(ofLicenses...).with("lease_id", one["lease_id"]) })
}

// furtherIn returns the ids of the further leases in a grant.
func furtherIn(grant object) (ids []string) {
	for _, one := range grant.leases()[1:] {
		ids = append(ids, one.text("lease_id"))
	}
	return ids
}

// ids returns all by which a lease and the others of its job are known.
func (l *kept) ids() []string {
	return slices.Concat([]string{l.id, l.current}, l.further, furtherIn(l.grant))
}

// atServer returns the server's id for one of ids.
func (l *kept) atServer(id string) string {
	return translated(id, append([]string{l.id}, l.further...), append([]string{l.current}, furtherIn(l.grant)...))
}

// shown returns one lease of a reply with the id that the application knows.
func (l *kept) shown(one object) object {
	id := translated(one.text("lease_id"), append([]string{l.current}, furtherIn(l.grant)...), append([]string{l.id}, l.further...))
	return one.with("lease_id", id)
}

// translated returns the id that has the same place in another list; otherwise id itself.
func translated(id string, from, to []string) string {
	if i := slices.Index(from, id); i >= 0 && i < len(to) {
		return to[i]
	}
	return id
}

// elapsed returns the time since t by whichever clock says more: the monotonic one stops while the
// machine sleeps, and the other may be set back.
func elapsed(t time.Time) time.Duration { return max(time.Since(t), time.Since(t.Round(0))) }

func (l *kept) mayBeIdle() bool { return l.idleBeat > l.activeBeat }

// covered reports whether the server keeps the seat for another of the application's TTLs. An idle lease
// may go to the queue at any time.
func (l *kept) covered() bool {
	return l.over == nil && !l.expired && !l.mayBeIdle() && elapsed(l.confirmed) < l.hold
}

// shortened returns the server's grant or heartbeat with the application's ids and expiry.
func (l *kept) shortened(got reply) reply {
	got.body = got.body.withEach(func(one object) object {
		return l.shown(one).with("expires_at", stamp(one.moment("expires_at").Add(-l.hold)))
	})
	return got
}

// granted notes a grant, whose TTL counts from no earlier than since.
func (l *kept) granted(grant object, since time.Time) {
	l.grant, l.confirmed, l.stale = grant, since, since.IsZero()
	l.expiresAt, l.token, l.expired = grant.moment("expires_at"), grant.text("token"), grant.has("ended_at")
	l.licenses = licensesIn(grant)
	// A site's agent grants less than was asked for when its allotment ends.
	whole := l.expiresAt.Sub(grant.moment("issued_at"))
	l.ttl = min(l.ttl, whole)
	l.hold = whole - l.ttl
}

// keep takes charge of a granted lease, and returns the application's reply.
func (r *Relay) keep(who caller, op *operation, ttl time.Duration, process context.Context, got reply) reply {
	id, product := got.body.text("lease_id"), got.body.text("product_id")
	l := &kept{id: id, current: id, further: furtherIn(got.body), who: who, ttl: ttl, seen: time.Now()}
	l.checkout = op.fields.without("wait_seconds", "ticket_id", "fallbacks").with("product_id", product)
	if product != op.fields.text("product_id") && len(op.further()) == 0 { // a job's other products need their vendor
		delete(l.checkout, "vendor_id")
	}
	if op.wait() > 0 || op.fields.has("ticket_id") { // a checkout that waits declines overage by default
		l.checkout = l.checkout.with("allow_overage", op.fields.flag("allow_overage"))
	}
	if op.verified() { // it would refuse the tokens of another lease
		l.checkout = nil
	}
	since := got.sentAt
	if got.replayed() || op.fields.has("ticket_id") { // the grant may be older than this request
		since = time.Time{}
	}
	l.granted(got.body, since)
	got = l.shortened(got)
	interval := float64(seconds(l.ttl / 3))
	if asked := member[float64](got.body, "heartbeat_seconds"); asked > 0 {
		interval = min(interval, asked)
	}
	got.body = got.body.withEach(func(one object) object { return one.with("heartbeat_seconds", interval) })

	r.mu.Lock()
	defer r.mu.Unlock()
	r.forgetTicket(op.fields.text("ticket_id"))
	switch known := r.leases[id]; {
	case got.body.has("ended_at"):
	case known == nil:
		r.add(l, process)
	case known.over == nil:
		known.seen = l.seen
	default: // the server doesn't know yet that it has ended
		return *known.over
	}
	return got
}

func (r *Relay) index(l *kept) {
	for _, id := range l.ids() {
		r.leases[id] = l
	}
}

func (r *Relay) unindex(l *kept) {
	for _, id := range l.ids() {
		if r.leases[id] == l {
			delete(r.leases, id)
		}
	}
}

func (r *Relay) add(l *kept, process context.Context) {
	r.index(l)
	l.unwatch = onEnd(r.log, process, func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		if l.over == nil {
			r.abandon(l, "its process has ended")
		}
	})
}

// finish ends a lease at the agent.
func (l *kept) finish(over reply) {
	l.unwatch()
	if l.over == nil {
		l.over = &over
	}
}

func (r *Relay) forget(l *kept) {
	l.finish(leaseReleased)
	r.unindex(l)
	if l.current != l.id {
		id := l.id
		r.became[id] = l.current
		time.AfterFunc(core.EndedLeaseMemory, func() {
			r.mu.Lock()
			defer r.mu.Unlock()
			delete(r.became, id)
		})
	}
}

var leaseReleased = refuse(http.StatusGone, core.LeaseReleased, "the lease was returned or released; check out again")

func leaseExpired(why string) reply {
	return refuse(http.StatusGone, core.LeaseExpired, "the lease has expired: "+why)
}

// abandon returns a lease as crashed, which to the server is an expiry.
func (r *Relay) abandon(l *kept, why string) {
	r.log.Info("returning a lease as crashed", "lease", l.current, "why", why)
	l.finish(leaseExpired(why))
	l.owed = objectOf(map[string]any{"crashed": true})
	r.deliverReturn(l)
}

// deliverReturn sends the return that is owed. The lease is forgotten once the server has answered.
func (r *Relay) deliverReturn(l *kept) func() reply {
	l.requests++
	id := l.current
	sent := r.up.send(l.who, &operation{kind: opReturn, fields: l.owed.with("lease_id", id)})
	patience := alonePatience
	if l.grant == nil {
		patience = serverPatience
	}
	return within(r.log, patience, func() reply {
		got := <-sent
		r.mu.Lock()
		defer r.mu.Unlock()
		if l.requests--; !got.outage() && id == l.current {
			l.owed = nil
			r.forget(l)
		}
		return got
	}, nil)
}

// giveBack returns a lease for its application. In an outage the relay takes that upon itself.
func (r *Relay) giveBack(l *kept, op *operation) func() reply {
	if l.over != nil && l.owed == nil {
		return ready(*l.over)
	}
	l.finish(leaseReleased)
	if l.owed == nil {
		l.owed, l.seen = op.fields, time.Now()
	}
	wait, grant, id := r.deliverReturn(l), l.grant, op.fields.text("lease_id")
	return func() reply {
		got := wait()
		if got.outage() && grant != nil {
			got = reply{status: http.StatusOK, body: objectOf(map[string]any{
				"license_id": grant["license_id"], "type": grant["type"], "returned_at": stamp(time.Now()), "reason": "returned",
			})}.withHeader(headerAlone, "true")
		}
		return got.about(id)
	}
}

// heartbeat asks the server first, so that an application hears of a release as soon as without an agent.
func (r *Relay) heartbeat(l *kept, op *operation) func() reply {
	if l.over != nil {
		return ready(*l.over)
	}
	l.seen, l.idle = time.Now(), op.fields.flag("idle")
	renewed, patience := r.renew(l, op.fields), serverPatience
	if l.covered() {
		patience = alonePatience
	}
	wait := within(r.log, patience, func() reply {
		got, expired := renewed()
		if expired != "" {
			return r.takeAgain(l, expired)
		}
		return got
	}, func(outage reply) reply { return r.answerAlone(l, op, outage) })
	return func() reply {
		got := wait()
		if !op.wantsToken() {
			got.body = got.body.without("token")
		}
		return got.about(op.fields.text("lease_id"))
	}
}

// renew sends a heartbeat. The function that it returns waits for the reply, and must be called without
// the lock. It also returns the server's id of the lease if that has expired.
func (r *Relay) renew(l *kept, fields object) func() (got reply, expired string) {
	id := l.current
	fields = fields.with("lease_id", id)
	if l.token != "" {
		fields["token"] = encode(true) // so that the one that is kept lasts as long as the lease
	}
	l.requests++
	l.beats++
	// Telling a server that is away of idleness would end the cover, and free no seat.
	beat, idle := l.beats, l.idle && (!l.stale || l.mayBeIdle())
	if idle {
		fields["idle"], l.idleBeat = encode(true), beat
	} else if l.idle {
		delete(fields, "idle")
	}
	sent := r.up.send(l.who, &operation{kind: opHeartbeat, fields: fields})
	return func() (reply, string) {
		got := <-sent
		r.mu.Lock()
		defer r.mu.Unlock()
		l.requests--
		if id != l.current {
			return unanswered(false, "the seat was taken again just now"), ""
		}
		l.stale = got.outage()
		switch {
		case got.ok():
			l.extended(got, beat, idle)
			return l.shortened(got), ""
		case got.expired() && l.checkout != nil:
			l.expired = true
			return got, id
		case got.expired() || got.code() == core.LeaseReleased:
			l.finish(got)
		case !got.outage(): // such as a license that is over, or a key that is revoked and may have lost its leases
			l.confirmed = time.Time{}
		}
		return got, ""
	}
}

func (l *kept) extended(got reply, beat int, idle bool) {
	if !idle {
		l.activeBeat = max(l.activeBeat, beat)
	}
	if got.sentAt.Before(l.confirmed) {
		return
	}
	l.confirmed, l.expiresAt, l.licenses = got.sentAt, got.body.moment("expires_at"), licensesIn(got.body)
	if token := got.body.text("token"); token != "" {
		l.token = token
	}
}

// answerAlone answers a heartbeat in an outage if that is true, and passes the outage on if not.
func (r *Relay) answerAlone(l *kept, op *operation, outage reply) reply {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !l.covered() {
		return outage
	}
	got := l.beat().withHeader(headerAlone, "true")
	if !op.verified() {
		return got
	}
	// The server's latest token certifies this relay for the lease, unless another relay is in between. Libraries take
	// that for an hour.
	c := claimsOf(l.token)
	if c.AgentKey != r.up.agentKey || elapsed(l.confirmed) >= time.Hour {
		return outage
	}
	c.With = slices.DeleteFunc(c.With, func(part partClaims) bool { return part.VendorID != c.VendorID }) // as the server does for a nonce
	c.ExpiresAt = min(c.ExpiresAt, got.body.moment("expires_at").Unix())
	c.IssuedAt, c.Nonce, c.Key, c.AgentKey = c.ExpiresAt-seconds(l.ttl), op.fields.text("nonce"), "", ""
	got.body["token"] = encode(signToken(r.key, &c, l.token))
	return got
}

// beat returns the answer to a heartbeat from what the server has confirmed.
func (l *kept) beat() reply {
	expiresAt := l.expiresAt.Add(min(0, elapsed(l.confirmed)-l.hold))
	got := reply{status: http.StatusOK, body: l.licenses.withEach(func(one object) object { return l.shown(one).with("expires_at", stamp(expiresAt)) })}
	if l.token != "" {
		got.body["token"] = encode(l.token)
	}
	return got
}

// takeAgain checks the seats of an expired lease out again for an application that still sends heartbeats.
// Nobody has started anything, so it takes overage only as far as that continues a use.
func (r *Relay) takeAgain(l *kept, expired string) reply {
	retry := unanswered(false, "the seat is being taken again")
	r.mu.Lock()
	defer r.mu.Unlock()
	if l.over != nil || l.current != expired {
		return retry
	}
	if l.again == nil {
		fields := l.checkout.with("regain", true).with("token", l.token != "")
		l.again, l.againAt = &operation{kind: opCheckout, key: core.ReplacementKey(expired, l.ttl), fields: fields}, time.Now()
	}
	again := l.again
	sent := r.up.send(l.who, again)
	got := unlocked(&r.mu, func() reply { return <-sent })
	switch {
	case got.outage() || got.status == http.StatusTooManyRequests || got.body.flag("retryable"):
		return got
	case l.again != again: // another heartbeat got the same grant first
		return retry
	case got.code() == core.LeaseReleased:
		l.finish(got)
		return got
	case !got.ok():
		r.log.Warn("an expired lease is lost", "lease", l.id, "code", got.code())
		l.finish(leaseExpired("the agent could not take its seats again (" + string(got.code()) + ")"))
		return *l.over
	}
	r.replace(l, got.body)
	if l.over != nil || got.replayed() { // the next heartbeat finds out how long it lasts
		return retry
	}
	r.log.Info("an expired lease is replaced", "lease", l.id, "by", l.current)
	return l.beat()
}

// replace makes a grant the lease's. If that has ended meanwhile, the grant is returned.
func (r *Relay) replace(l *kept, grant object) {
	r.unindex(l)
	ttl := l.ttl
	l.current, l.again, l.idleBeat = grant.text("lease_id"), nil, 0
	l.granted(grant, l.againAt)
	r.index(l)
	if l.over != nil || l.ttl < ttl { // the application counts on its TTL
		l.ttl = ttl
		r.abandon(l, "its seats are not to be had for as long again")
	}
}
