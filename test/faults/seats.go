package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"sync"
	"time"
)

const (
	seatTenant = "tenant-seats"
	// seatsOfPool are all committed: overage would make waiting needless.
	seatsOfPool = 4
	// lingerTime is short, so that seats change hands, and longer than two clocks may differ.
	lingerTime = 3 * time.Second
	// Users whom the rules name.
	seatOwner = "owner"
	seatVIP   = "vip"
)

// seatTerms are the license's terms and the tenant's rules of one pool, as the judge knows them.
type seatTerms struct {
	name       string
	borrowable int64 // seats above the floor
	reserved   int64 // for seatOwner
	perUser    int64 // 0: no limit
	perProject int64 // of the project "small"; 0: no limit
	shared     bool  // by the leases of a user
	lingers    bool
	ranked     bool // seatVIP comes first
	guests     []guest
}

// fair reports whether nobody but the owner of a reservation has a right to pass a ticket.
func (s *seatTerms) fair() bool {
	return s.perUser == 0 && s.perProject == 0 && !s.shared && !s.lingers
}

// manner is how a guest asks for seats.
type manner uint8

const (
	waits manner = iota
	asks         // once, without waiting
	borrows
)

// guest is one application that comes again and again.
type guest struct {
	user    string
	project string
	most    int64 // seats that it asks for at once
	manner  manner
}

// seatPlans has more guests than seats in every pool. Nobody who waits wants more than can't be borrowed, so
// waiting always helps. Some users wait while they hold seats of the same pool or another.
var seatPlans = []seatTerms{
	{name: "queue", borrowable: 2, ranked: true, guests: []guest{
		{"ann", "", 2, waits}, {"ann", "", 1, waits}, {"ben", "", 2, waits}, {"ben", "", 1, waits}, {"cy", "", 2, waits}, {seatVIP, "", 1, waits},
		{"ed", "", 1, asks}, {"flo", "", 2, borrows}, {"gus", "", 1, borrows},
	}},
	{name: "reserved", borrowable: 1, reserved: 1, guests: []guest{
		{seatOwner, "", 1, asks}, {"ann", "", 2, waits}, {"ben", "", 2, waits}, {"ben", "", 1, waits}, {"cy", "", 1, waits},
		{"ed", "", 1, asks}, {"flo", "", 1, borrows},
	}},
	{name: "limited", perUser: 2, perProject: 3, guests: []guest{
		{"ann", "small", 2, waits}, {"ann", "small", 2, asks}, {"ann", "", 1, waits},
		{"ben", "small", 2, waits}, {"ben", "small", 1, asks}, {"cy", "", 1, waits},
	}},
	{name: "shared", shared: true, guests: []guest{
		{"ann", "", 3, waits}, {"ann", "", 2, waits}, {"ann", "", 1, asks},
		{"ben", "", 3, waits}, {"ben", "", 2, asks}, {"cy", "", 2, waits},
	}},
	{name: "lingering", lingers: true, guests: []guest{
		{"ann", "", 1, waits}, {"ben", "", 1, waits}, {"cy", "", 1, waits},
		{"di", "", 1, asks}, {"ed", "", 1, asks}, {"flo", "", 1, waits},
	}},
}

// license is the vendor's part of the terms.
func (s *seatTerms) license() map[string]any {
	terms := map[string]any{}
	if s.borrowable > 0 {
		terms["max_borrow_days"] = 1
	}
	if s.shared {
		terms["share"] = "user"
	}
	if s.lingers {
		terms["linger_seconds"] = int(lingerTime.Seconds())
	}
	return terms
}

// rules are the tenant's part.
func (s *seatTerms) rules() map[string]any {
	type rule = map[string]any
	rules := rule{}
	if s.borrowable > 0 {
		rules["borrow_lowwater"] = seatsOfPool - s.borrowable
	}
	if s.reserved > 0 {
		rules["reserve"] = []rule{{"group": "owners", "seats": s.reserved}}
	}
	if s.perUser > 0 {
		rules["max"] = []rule{{"per": "user", "seats": s.perUser}, {"project": "small", "seats": s.perProject}}
	}
	if s.ranked {
		rules["priority"] = []rule{{"user": seatVIP, "level": 10}}
	}
	return rules
}

// seatPool is a pool with terms, and what its guests have seen.
type seatPool struct {
	*pool
	terms *seatTerms

	mu     sync.Mutex
	visits []visit // that are over
}

// seatWork is the clients of a tenant whose licenses have all that docs/reference/seats.md adds to a checkout.
type seatWork struct {
	rig    *rig
	work   *workload
	tenant *tenant
	pools  []*seatPool

	mu    sync.Mutex
	tally seatTally
}

// newSeatWork makes the tenant, and sets terms as its vendor and rules as its owner.
func newSeatWork(ctx context.Context, r *rig, work *workload) (*seatWork, error) {
	const email = "owner@seats.example"
	t, err := r.createTenant(ctx, tenantSpec{seatTenant, entitlement{Commit: seatsOfPool}, len(seatPlans)}, "--owner-email", email)
	if err != nil {
		return nil, err
	}
	vendor, err := r.createVendor("operator", "Operator") // whose licenses `tenant create` makes
	if err != nil {
		return nil, err
	}
	owner, err := r.logIn(ctx, t, email)
	if err != nil {
		return nil, err
	}
	s := &seatWork{rig: r, work: work, tenant: t}
	steps := []attempt{{tenant: owner, method: "PUT", path: "/api/v1/groups/owners", body: map[string]any{"users": []string{seatOwner}}}}
	for i, p := range t.pools {
		terms := &seatPlans[i]
		s.pools = append(s.pools, &seatPool{pool: p, terms: terms})
		if license := terms.license(); len(license) > 0 {
			body := map[string]any{"entitlement": map[string]any{"seat_terms": license}}
			steps = append(steps, attempt{tenant: vendor, method: "PATCH", path: "/api/v1/licenses/" + p.license, body: body})
		}
		if rules := terms.rules(); len(rules) > 0 {
			steps = append(steps, attempt{tenant: owner, method: "PUT", path: "/api/v1/seat-rules/" + p.product, body: rules})
		}
	}
	for _, a := range steps {
		ans, err := r.ask(ctx, a)
		if accept, waits := acceptance(ans); err == nil && waits { // as a longer linger does
			accept.tenant = owner
			_, err = r.ask(ctx, accept)
		}
		if err != nil {
			return nil, err
		}
	}
	return s, nil
}

// createVendor returns the vendors' host with a key of a vendor.
func (r *rig) createVendor(id, name string) (*tenant, error) {
	out, err := r.operate(r.nodes[0], "vendor", "create", "--id", id, "--name", name, "--with-key", "--output", "json")
	if err != nil {
		return nil, err
	}
	var made struct {
		APIKey string `json:"api_key"`
	}
	if err := json.Unmarshal(out, &made); err != nil || made.APIKey == "" {
		return nil, errors.New("vendor create printed no key")
	}
	return &tenant{id: "vendors", apiKey: made.APIKey}, nil
}

var invitation = regexp.MustCompile(`welcome\?token=([\w-]+)`)

// logIn follows the only invitation that was mailed, and returns the tenant's host with the session.
func (r *rig) logIn(ctx context.Context, t *tenant, email string) (*tenant, error) {
	const password = "seats are never promised twice"
	var token string
	err := await(ctx, "the invitation of "+email, readyWithin, func() error {
		mails, _ := filepath.Glob(filepath.Join(r.mailDir(), "*.eml")) // the pattern is well-formed
		for _, path := range mails {
			text, err := os.ReadFile(path)
			if link := invitation.FindSubmatch(text); err == nil && link != nil && bytes.Contains(text, []byte(email)) {
				token = string(link[1])
				return nil
			}
		}
		return fmt.Errorf("none of %d mails has it", len(mails))
	})
	if err != nil {
		return nil, err
	}
	host := &tenant{id: t.id}
	// Not by ask, which repeats: the token counts once, and hashing a password takes long on a busy machine.
	set := r.gate.do(0, attempt{tenant: host, method: "POST", path: "/api/v1/password", body: map[string]any{"token": token, "password": password}}, readyWithin)
	ans := r.gate.do(0, attempt{tenant: host, method: "POST", path: "/api/v1/login", body: map[string]any{"email": email, "password": password}}, readyWithin)
	var session struct{ Token string }
	if json.Unmarshal(ans.body, &session) != nil || session.Token == "" {
		return nil, fmt.Errorf("log in as %s: %d %s, after setting the password: %d %s (%w)", email, ans.status, ans.code, set.status, set.code, cmp.Or(ans.err, set.err, errRefused))
	}
	return &tenant{id: t.id, apiKey: session.Token}, nil
}
