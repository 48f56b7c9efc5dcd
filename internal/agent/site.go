package agent

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/files/sitefile"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/panics"
)

// noteClockEvery is how much of its time a site may forget in a crash.
const noteClockEvery = 10 * time.Second

// SiteOptions configure a Site.
type SiteOptions struct {
	Dir   string
	Trust *Trust
	// APIKeys are those that applications may use; nil: any. Only the server knows the tenant's.
	APIKeys []string
	Now     func() time.Time // the machine's clock
	Log     *slog.Logger
}

// Site grants the seats of its allotments without a server. At no time do its leases hold more seats of a
// product than the allotments that last until then.
//
// Every answer waits until the ledger is on the disk. Heartbeats are not written: after a start, every
// lease has its whole TTL.
type Site struct {
	trust  *Trust
	owners map[string]bool // hashes of the API keys; nil: any
	key    ed25519.PrivateKey
	log    *slog.Logger

	mu           sync.Mutex
	ledger       *ledger
	clock        clock
	clockNoted   time.Time
	allotments   map[string]*Allotment
	usage        map[string]*Usage
	settlements  map[string]*Settlement
	live, ended  map[string]*siteLease
	intents      map[string]*siteLease // by what repeats their checkouts
	endings      map[string]*ending    // of leases that were given back, and are forgotten
	endingsSwept time.Time
	queue        []*ticket
	freed        chan struct{} // closed and replaced when a ticket may have its turn
}

// OpenSite opens a site's folder, or makes it with a new key.
func OpenSite(o SiteOptions) (*Site, error) {
	ledger, err := openLedger(o.Dir)
	if err != nil {
		return nil, err
	}
	s := &Site{
		trust: o.Trust, log: o.Log, ledger: ledger, clock: clock{wall: o.Now, at: time.Now()}, freed: make(chan struct{}),
		allotments: map[string]*Allotment{}, usage: map[string]*Usage{}, settlements: map[string]*Settlement{},
		live: map[string]*siteLease{}, ended: map[string]*siteLease{}, intents: map[string]*siteLease{}, endings: map[string]*ending{},
	}
	if o.APIKeys != nil {
		s.owners = map[string]bool{}
		for _, key := range o.APIKeys {
			s.owners[hash(key)] = true
		}
	}
	if err := s.restore(); err != nil {
		return nil, errors.Join(err, ledger.db.Close())
	}
	if s.clock.setBack() {
		s.log.Error("nothing is granted until the clock is right", "latest_time_seen", stamp(s.clock.now()))
	}
	return s, nil
}

func added[T any](to map[string]*T, id string) *T {
	to[id] = new(T)
	return to[id]
}

func (s *Site) restore() error {
	var seed []byte
	leases := map[string]*siteLease{}
	err := s.ledger.load(func(kind, id string) any {
		switch kind {
		case recordKey:
			return &seed
		case recordClock:
			return &s.clock.noted
		case recordAllotment:
			return added(s.allotments, id)
		case recordLease:
			return added(leases, id)
		case recordEnding:
			return added(s.endings, id)
		case recordUsage:
			return added(s.usage, id)
		case recordSettlement:
			return added(s.settlements, id)
		}
		return nil
	})
	switch {
	case err != nil:
		return err
	case seed == nil && len(s.allotments) == 0:
		seed = make([]byte, ed25519.SeedSize)
		_, _ = rand.Read(seed) // it never fails
		s.ledger.put(recordKey, "", seed)
	case len(seed) != ed25519.SeedSize:
		return errors.New("the agent's key is damaged")
	}
	s.key = ed25519.NewKeyFromSeed(seed)
	for _, a := range s.allotments {
		c := claimsOf(a.Token)
		a.attributes, a.versions = c.Attributes, c.Versions
	}
	for _, l := range leases {
		s.index(l)
	}
	return s.commit()
}

// Fingerprint returns the X-App-Fingerprint that the site's allotments are bound to.
func (s *Site) Fingerprint() string { return sitefile.Fingerprint(publicOf(s.key)) }

// Close notes the time, and frees the folder.
func (s *Site) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.clockNoted = time.Time{}
	return errors.Join(s.commit(), s.ledger.db.Close())
}

func (s *Site) commit() error {
	if len(s.ledger.changed) > 0 || time.Since(s.clockNoted) > noteClockEvery {
		s.ledger.put(recordClock, "", s.clock.now())
		s.clockNoted = time.Now()
	}
	if err := s.ledger.commit(); err != nil {
		return fmt.Errorf("writing the site's ledger: %w", err)
	}
	return nil
}

// Run implements Backend. It fails when the disk does.
func (s *Site) Run(ctx context.Context) (err error) {
	panics.Restart(ctx, s.log, "sweep", func(ctx context.Context) { err = s.keepSweeping(ctx) })
	return err
}

func (s *Site) keepSweeping(ctx context.Context) error {
	tick := time.NewTicker(sweepEvery)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			if err := s.sweep(); err != nil {
				return err
			}
		case <-ctx.Done():
			return nil
		}
	}
}

func (s *Site) sweep() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, l := range s.live {
		if time.Now().After(l.until) {
			s.endJob(l, endExpired)
		}
	}
	for _, l := range s.ended {
		if time.Now().After(l.until) {
			s.forget(l)
		}
	}
	s.sweepEndings()
	for _, t := range slices.Clone(s.queue) {
		if time.Since(t.seen) > core.TicketLife {
			s.leave(t)
		}
	}
	return s.commit()
}

func (s *Site) admit(r *http.Request) (reply, bool) {
	who := callerOf(r.Header)
	if s.owners != nil && r.URL.Path != pathJWKS && !s.owners[hash(who.key)] {
		return refuse(http.StatusUnauthorized, core.Unauthenticated, "the API key is not among the agent's --api-keys"), false
	}
	for _, name := range []string{"X-Hostname", "X-App-Fingerprint"} {
		if len(r.Header.Get(name)) > core.MaxHeaderFactLength {
			return invalid("header", name, fmt.Sprintf("must be at most %d bytes", core.MaxHeaderFactLength)), false
		}
	}
	return reply{}, true
}

func (s *Site) start(ctx context.Context, c *call, op *operation) func() reply {
	if refusal, ok := validate(op); !ok {
		return ready(refusal)
	}
	if op.fields.has("borrow_seconds") {
		return ready(refuse(http.StatusConflict, core.BorrowNotAllowed, "the seats of a site's allotment can't be borrowed again"))
	}
	var got reply
	switch op.kind {
	case opCheckout:
		if got = s.checkout(c, op); got.status == http.StatusAccepted && !op.batched {
			return func() reply { return s.durable(s.await(ctx, c, op, got)) }
		}
	case opHeartbeat:
		got = s.heartbeat(c, op)
	default:
		got = s.giveBack(c, op)
	}
	return func() reply { return s.durable(got) }
}

// durable returns a reply once what it rests on is on the disk. Calls that wait here share a write.
func (s *Site) durable(got reply) reply {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.commit() != nil { // Run reports it
		return refuse(http.StatusServiceUnavailable, core.OutcomeUnknown, "the agent can't write to its disk")
	}
	return got
}

// held returns the allotments of a product that are in force, the first to end first.
func (s *Site) held(product string) (all []*Allotment) {
	now := s.clock.now()
	for _, a := range s.allotments {
		if a.ProductID == product && !a.Settled && a.EndsAt.After(now) {
			all = append(all, a)
		}
	}
	slices.SortFunc(all, func(a, b *Allotment) int { return cmp.Or(a.EndsAt.Compare(b.EndsAt), cmp.Compare(a.ID, b.ID)) })
	return all
}

func seatsOf(allotments []*Allotment) (seats int64) {
	for _, a := range allotments {
		seats += a.Seats
	}
	return seats
}

// inUse returns the seats of a product that leases hold now, or with ahead > 0 still hold after that time.
func (s *Site) inUse(product string, ahead time.Duration, except *siteLease) (seats int64) {
	then := time.Now().Add(ahead)
	for _, l := range s.live {
		if l.ProductID == product && l != except && (ahead == 0 || l.until.After(then)) {
			seats += l.Count
		}
	}
	return seats
}

// room returns for how long from now, up to ttl, so many seats of a product are free, beside those of the
// lease except. It is the one rule by which a site grants and extends.
func (s *Site) room(product string, seats int64, ttl time.Duration, except *siteLease) (free time.Duration) {
	held, now := s.held(product), s.clock.now()
	for i, a := range held {
		if free >= ttl || s.inUse(product, free, except)+seats > seatsOf(held[i:]) {
			break
		}
		free = a.EndsAt.Sub(now)
	}
	return max(0, min(free, ttl))
}

func (s *Site) clockRefusal() reply {
	return refuse(http.StatusConflict, core.LicenseNotActive,
		"the clock of the agent's machine was set back: it has been "+s.clock.now().UTC().Format(time.RFC3339)+" before")
}
