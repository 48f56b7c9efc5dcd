package agent

import (
	"cmp"
	"context"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// How a site's lease has ended.
const (
	endReturned = "returned"
	endExpired  = "expired" // or crashed
	endReleased = "released"
)

// siteLease is a lease that a site has granted. Site.mu guards it.
type siteLease struct {
	ID          string    `json:"id"`
	Owner       string    `json:"owner"` // the hash of its API key
	LicenseID   string    `json:"license_id"`
	ProductID   string    `json:"product_id"`
	VendorID    string    `json:"vendor_id,omitempty"` // empty unless the checkout was verified
	Version     string    `json:"version,omitempty"`
	User        string    `json:"user"`
	Hostname    string    `json:"hostname"`
	Fingerprint string    `json:"fingerprint"`
	Count       int64     `json:"count"`
	TTLSeconds  int64     `json:"ttl_seconds"`
	IssuedAt    time.Time `json:"issued_at"`
	Intents     []string  `json:"intents"` // see intentsOf
	BodyHash    string    `json:"body_hash"`
	Watched     bool      `json:"watched"`
	End         string    `json:"end,omitempty"`
	EndedAt     time.Time `json:"ended_at,omitzero"`
	LeftSeconds int64     `json:"left_seconds,omitempty"` // of its TTL at its end

	Spelled   string   `json:"spelled,omitempty"`   // its product as the checkout wrote it
	Allotment string   `json:"allotment,omitempty"` // whose attributes it has; see rest
	Job       []string `json:"job,omitempty"`       // all leases of its job in order; nil: it is in none
	Weight

	// until is when it expires, or once it has ended is forgotten. It is by the monotonic clock, so that
	// setting the machine's frees no seat that an application counts on.
	until   time.Time
	unwatch func() bool // nil: no process is watched
}

func (l *siteLease) ttl() time.Duration { return time.Duration(l.TTLSeconds) * time.Second }

// intentsOf returns the names under which a checkout is known when it is repeated.
func intentsOf(who caller, key, ticketID string) (intents []string) {
	if key != "" {
		intents = append(intents, hash(who.key+"\nkey\n"+key))
	}
	if ticketID != "" {
		intents = append(intents, hash(who.key+"\nticket\n"+ticketID))
	}
	return intents
}

func bodyHash(op *operation) string {
	return hash(string(encode(op.fields.without("wait_seconds", "ticket_id", "token", "nonce"))))
}

var keyReused = refuse(http.StatusUnprocessableEntity, core.IdempotencyKeyReused,
	"the Idempotency-Key or ticket belongs to a checkout with another body")

// index adds a lease to the tables, with its whole time before it.
func (s *Site) index(l *siteLease) {
	if l.End == "" {
		s.live[l.ID], l.until = l, time.Now().Add(l.ttl())
	} else {
		s.ended[l.ID], l.until = l, time.Now().Add(core.IdempotencyAfterEnd)
	}
	for _, intent := range l.Intents {
		s.intents[intent] = l
	}
}

func (s *Site) forget(l *siteLease) {
	delete(s.ended, l.ID)
	for _, intent := range l.Intents {
		delete(s.intents, intent)
	}
	s.ledger.put(recordLease, l.ID, nil)
	if l.End != endExpired || l.LeftSeconds > 0 {
		s.endings[l.ID] = l.ending()
		s.ledger.put(recordEnding, l.ID, s.endings[l.ID])
	}
}

// used returns the usage of a product, to be changed.
func (s *Site) used(product string) *Usage {
	if s.usage[product] == nil {
		s.usage[product] = &Usage{Since: stamp(s.clock.now())}
	}
	s.ledger.put(recordUsage, product, s.usage[product])
	return s.usage[product]
}

func (s *Site) end(l *siteLease, how string) {
	if l.unwatch != nil {
		l.unwatch()
	}
	l.End, l.EndedAt, l.LeftSeconds = how, stamp(s.clock.now()), max(0, seconds(time.Until(l.until)))
	s.used(l.ProductID).SeatSeconds += l.Count * seconds(l.EndedAt.Sub(l.IssuedAt).Round(time.Second))
	delete(s.live, l.ID)
	s.index(l)
	s.ledger.put(recordLease, l.ID, l)
	s.wake()
}

func (s *Site) watch(l *siteLease, process context.Context) {
	l.unwatch = onEnd(s.log, process, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if l.End == "" {
			s.log.Info("a lease's process has ended", "lease", l.ID)
			s.endJob(l, endExpired)
		}
	})
}

// grant returns the first of the leases that it makes, one for each want.
func (s *Site) grant(c *call, op *operation, wants []want, ttl time.Duration, intents []string, process context.Context) *siteLease {
	ids, now := make([]string, len(wants)), stamp(s.clock.now())
	for i := range ids {
		// Not a count, so that none is the id of a lease that the server or an earlier folder has granted.
		ids[i] = core.LeaseID(1<<62 + rand.Uint64N(1<<62)).String()
	}
	for i, w := range wants {
		l := &siteLease{
			ID: ids[i], Owner: hash(c.who.key), LicenseID: s.licenseOf(w.product), ProductID: w.product, Spelled: w.spelled, Version: w.version,
			User: op.fields.text("user"), Hostname: c.who.hostname, Fingerprint: c.who.fingerprint,
			Count: w.count, TTLSeconds: seconds(ttl), IssuedAt: now, Watched: process != nil,
		}
		if i == 0 {
			l.Intents, l.BodyHash = intents, bodyHash(op)
		}
		if len(ids) > 1 {
			l.Job = ids
		}
		if op.verified() {
			l.VendorID = op.fields.text("vendor_id")
		}
		if s.rest(l, now); l.Allotment != "" {
			a := s.allotments[l.Allotment]
			l.LicenseID, l.Weight = a.LicenseID, Weight{a.Pool, a.Units / a.Seats * l.Count}
		}
		s.index(l)
		s.watch(l, process)
		s.ledger.put(recordLease, l.ID, l)
		usage := s.used(w.product)
		usage.Checkouts++
		usage.PeakSeats = max(usage.PeakSeats, s.inUse(w.product, 0, nil))
	}
	return s.live[ids[0]]
}

// rest gives a lease an allotment that lasts for its TTL from a time on, unless it has one: the last to end of those
// with a seat left. So an edition goes to no more leases than the site has seats of it.
func (s *Site) rest(l *siteLease, from time.Time) {
	held := s.covering(l, from.Unix()+l.TTLSeconds)
	if len(held) == 0 || slices.Contains(held, s.allotments[l.Allotment]) {
		return
	}
	taken := map[string]int64{}
	for _, other := range s.live {
		taken[other.Allotment] += other.Count
	}
	slices.Reverse(held)
	l.Allotment = held[max(0, slices.IndexFunc(held, func(a *Allotment) bool { return taken[a.ID] < a.Seats }))].ID
	s.ledger.put(recordLease, l.ID, l)
}

func (s *Site) attributes(l *siteLease) map[string]string {
	if a := s.allotments[l.Allotment]; a != nil {
		return a.attributes
	}
	return nil
}

// job returns a lease and then the others of its job, as far as they are remembered.
func (s *Site) job(l *siteLease) []*siteLease {
	job := []*siteLease{l}
	for _, id := range l.Job {
		if other := cmp.Or(s.live[id], s.ended[id]); other != nil && other != l {
			job = append(job, other)
		}
	}
	return job
}

// endJob ends what is live of a lease and the others of its job.
func (s *Site) endJob(l *siteLease, how string) {
	for _, one := range s.job(l) {
		if one.End == "" {
			s.end(one, how)
		}
	}
}

// endIfBroken ends a job of which a settlement has released a lease. Its application uses the others until it asks.
func (s *Site) endIfBroken(l *siteLease) {
	if slices.ContainsFunc(l.Job, func(id string) bool { return s.live[id] == nil }) {
		s.endJob(l, endReleased)
	}
}

// licenseOf returns the license of the product's allotment that ends last.
func (s *Site) licenseOf(product string) string {
	if held := s.held(product); len(held) > 0 {
		return held[len(held)-1].LicenseID
	}
	return ""
}

// withEnd adds to a grant or a heartbeat when the product's licenses end, if the server has warned of that. No
// lease outlasts the allotments, so a site has no grace beyond them.
func (s *Site) withEnd(body object, product string) object {
	held := s.held(product)
	if len(held) == 0 {
		return body
	}
	last := held[len(held)-1]
	if last.LicenseEndsAt.IsZero() {
		return body
	}
	graceEnd := last.LicenseEndsAt
	if last.EndsAt.After(graceEnd) {
		graceEnd = last.EndsAt
	}
	return body.with("license_ends_at", last.LicenseEndsAt).with("grace_ends_at", graceEnd)
}

// product returns a lease's product as its application knows it.
func (l *siteLease) product() string { return cmp.Or(l.Spelled, l.ProductID) }

func (l *siteLease) shown(expiresAt time.Time) object {
	shown := objectOf(map[string]any{
		"lease_id": l.ID, "license_id": l.LicenseID, "product_id": l.product(), "user": l.User, "type": "commit",
		"count": l.Count, "overage_count": 0, "issued_at": l.IssuedAt, "expires_at": stamp(expiresAt),
	})
	if l.Pool != "" {
		return shown.with("pool_product_id", l.Pool).with("units", l.Units)
	}
	return shown
}

// answer returns the body of a grant or a heartbeat by which a lease and its job last from a time on. show returns what
// only that kind says of a lease.
func (s *Site) answer(c *call, op *operation, l *siteLease, from time.Time, show func(*siteLease) object) object {
	job := s.job(l)
	shown := make([]object, len(job))
	for i, one := range job {
		if shown[i] = show(one); one.End != "" {
			shown[i] = shown[i].with("ended_at", one.EndedAt).with("reason", one.End)
			continue
		}
		s.rest(one, from)
		if shown[i] = s.withEnd(shown[i], one.ProductID); len(s.attributes(one)) > 0 {
			shown[i]["attributes"] = encode(s.attributes(one))
		}
		// The first has the earliest end of any.
		if end := shown[i].moment("grace_ends_at"); !end.IsZero() && (!shown[0].has("grace_ends_at") || end.Before(shown[0].moment("grace_ends_at"))) {
			maps.Copy(shown[0], shown[i].only("license_ends_at", "grace_ends_at"))
		}
	}
	if len(job) > 1 {
		shown[0]["with"] = encode(shown[1:])
	}
	if op.wantsToken() && l.End == "" {
		shown[0]["token"] = encode(s.token(c, op, l, from))
	}
	return shown[0]
}

func (s *Site) grantReply(c *call, op *operation, l *siteLease) reply {
	return reply{status: http.StatusCreated, body: s.answer(c, op, l, l.IssuedAt, func(one *siteLease) object {
		return one.shown(one.IssuedAt.Add(one.ttl())).with("heartbeat_seconds", one.TTLSeconds/3)
	})}
}

// own returns the caller's lease, live or ended, or nil. It ends a job that is broken.
func (s *Site) own(c *call, op *operation) *siteLease {
	id := op.fields.text("lease_id")
	l := cmp.Or(s.live[id], s.ended[id])
	if l == nil || l.Owner != hash(c.who.key) {
		return nil
	}
	s.endIfBroken(l)
	return l
}

// gone is the refusal for a lease that has ended or, if it is nil, is not there.
func (l *siteLease) gone() reply {
	switch {
	case l == nil:
		return refuse(http.StatusNotFound, core.LeaseNotFound, "this API key holds no such lease")
	case l.End == endExpired:
		return leaseExpired("it was not kept alive, or its process has ended")
	}
	return leaseReleased
}

func (s *Site) heartbeat(c *call, op *operation) reply {
	s.mu.Lock()
	defer s.mu.Unlock()
	l := s.own(c, op)
	if l != nil && l.Watched && l.unwatch == nil { // it is from before the agent's start
		process := unlocked(&s.mu, c.process)
		s.endIfBroken(l)
		for _, one := range s.job(l) {
			if process != nil && one.unwatch == nil && one.End == "" {
				s.watch(one, process)
			}
		}
	}
	switch {
	case l == nil || l.End != "":
		return l.gone()
	case s.clock.setBack():
		return s.clockRefusal()
	}
	job, now := s.job(l), s.clock.now()
	for _, one := range job {
		if s.room(one.ProductID, one.Count, one.ttl(), one) < one.ttl() {
			// The lease lasts as long as was promised, and a refill may come before that.
			return refuse(http.StatusConflict, core.LicenseNotActive, "the site's allotment ends before the lease would").forPart(len(job) > 1, one.product())
		}
	}
	for _, one := range job {
		one.until = time.Now().Add(one.ttl())
	}
	return reply{status: http.StatusOK, body: s.answer(c, op, l, now, func(one *siteLease) object {
		return objectOf(map[string]any{"lease_id": one.ID, "expires_at": stamp(now.Add(one.ttl()))})
	})}
}

func (s *Site) giveBack(c *call, op *operation) reply {
	s.mu.Lock()
	defer s.mu.Unlock()
	l, how := s.own(c, op), endReturned
	if op.fields.flag("crashed") {
		how = endExpired
	}
	if l != nil && l.End == "" {
		s.endJob(l, how)
	}
	if l == nil || l.End != how {
		return l.gone()
	}
	return reply{status: http.StatusOK, body: objectOf(map[string]any{
		"lease_id": l.ID, "license_id": l.LicenseID, "type": "commit", "returned_at": l.EndedAt, "reason": endReturned,
	})}
}
