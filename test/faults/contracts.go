package main

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"net/http"
	"sync"
	"time"
)

const (
	contractProduct = "plm"
	contractTokens  = "plm-tokens"
	// contractClients are more than the product ever has seats.
	contractClients = 11
	// changeEvery is shorter than most leases last, so that they meet changes.
	changeEvery = 700 * time.Millisecond
	// longestChange outlasts every fault.
	longestChange = 5 * time.Minute
	// enoughSuccessors are so many that some lease must have lived through a change of pools.
	enoughSuccessors = 20
	contractOwner    = "owner@contracts.example"
)

// contractWork is the clients of a product whose vendor keeps changing its licenses.
type contractWork struct {
	rig                   *rig
	work                  *workload
	tenant, owner, vendor *tenant
	sold                  int       // licenses so far
	weights               []int64   // of the product under each license in turn; 1: the license is its own
	changed               time.Time // when the tenant last saw a change

	mu       sync.Mutex
	licensed []licensed      // in order of time
	inTokens map[string]bool // by license
	passed   [][2]string     // the licenses of each lease at its grant and its return
	holdings []holding
	tally    contractTally
}

// contractTally counts what the vendor has done, and what the clients got.
type contractTally struct {
	Amendments int `json:"amendments"`
	AddOns     int `json:"add_ons_revoked"`
	Successors int `json:"successors"`
	Moved      int `json:"leases_moved"` // returned to another pool than had granted them
	Accepted   int `json:"accepted"`
	Granted    int `json:"granted"`
	Refused    int `json:"refused"`
}

// licensed is the most seats that can be in force from a time on. It rises before a change is sent, and falls
// once the tenant has seen it.
type licensed struct{ from, seats int64 }

// holding is a lease of one seat: when it was first asked for, granted, and first sent back.
type holding struct {
	lease                     string
	asked, granted, returning int64
}

func newContractWork(ctx context.Context, r *rig, work *workload) (c *contractWork, err error) {
	c = &contractWork{rig: r, work: work, weights: []int64{1, 2, 10, 1}, inTokens: map[string]bool{}}
	if c.tenant, err = r.createTenant(ctx, tenantSpec{"tenant-contracts", entitlement{Commit: 1}, 1}, "--owner-email", contractOwner); err != nil {
		return nil, err
	}
	owner, err := r.logIn(ctx, c.tenant, contractOwner)
	if err != nil {
		return nil, err
	}
	// A session would end when the clocks jump. Not by ask, which repeats.
	ans := r.gate.do(0, attempt{tenant: owner, method: "POST", path: "/api/v1/service-accounts", body: map[string]any{"name": "buyer", "role": "admin"}}, readyWithin)
	var account struct{ Token string }
	if json.Unmarshal(ans.body, &account) != nil || account.Token == "" {
		return nil, fmt.Errorf("create a service account: %d %s (%w)", ans.status, ans.code, errRefused)
	}
	c.owner = &tenant{id: c.tenant.id, apiKey: account.Token}
	c.vendor, err = r.createVendor("seller", "Seller")
	return c, err
}

// start runs vendor and clients until ctx ends and they have settled what they began; hard bounds that as well.
func (c *contractWork) start(ctx, hard context.Context, seed uint64) *sync.WaitGroup {
	var wg sync.WaitGroup
	if c == nil {
		return &wg
	}
	wg.Go(func() { c.sell(ctx) })
	for i := range contractClients {
		rng := rand.New(rand.NewPCG(seed, uint64(2000+i)))
		wg.Go(func() {
			for ctx.Err() == nil {
				c.visit(hard, rng)
				sleep(ctx, time.Duration(100+rng.IntN(400))*time.Millisecond)
			}
		})
	}
	return &wg
}

// settle repeats a request at random nodes until it has a definite answer, or ctx ends.
func (c *contractWork) settle(ctx context.Context, a attempt) answer {
	for {
		ans := c.rig.gate.do(rand.IntN(len(c.rig.gate.nodes)), a, attemptTimeout)
		if ans.fate == definite || ctx.Err() != nil {
			return ans
		}
		sleep(ctx, 100*time.Millisecond)
	}
}

func (c *contractWork) locked(change func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	change()
}

func (c *contractWork) atMost(seats int64) {
	c.locked(func() { c.licensed = append(c.licensed, licensed{c.work.clock.now(), seats}) })
}

// seatsOf is the entitlement of so many seats, of which two are committed.
func seatsOf(total, weight int64) map[string]any {
	return map[string]any{"total_licenses": total * weight, "commit_qty": 2 * weight, "max_overage": (total - 2) * weight}
}

// sell goes round: a license is amended, gets an add-on, loses it, and is revoked for a successor, which may be in another pool.
// The owner accepts what waits. Each license is amended only once, so a request that arrives late undoes nothing.
func (c *contractWork) sell(ctx context.Context) {
	const addOnSeats = 3
	defer func() {
		if idle := time.Since(c.changed); idle > longestChange {
			c.work.found.add(flawNoFault, "no change of a license has reached the tenant in the last %s", idle.Round(time.Second))
		}
	}()
	c.changed = time.Now()
	for round, first, then := 0, int64(3), int64(5); ctx.Err() == nil; round, first, then = round+1, then, first {
		weight := c.weights[round%len(c.weights)]
		c.atMost(first)
		base := c.generate(ctx, first, weight, false)
		c.atMost(max(first, then))
		terms := seatsOf(then, weight)
		amendment := map[string]any{"entitlement": terms}
		if round%4 < 2 {
			terms["pricing"] = map[string]any{"commit_fee_monthly": 200} // free seats can't be accepted early
			amendment["effective_date"] = time.Now().UTC().AddDate(0, 1, 0).Format(time.DateOnly)
		}
		c.change(ctx, &c.tally.Amendments, base, attempt{method: "PATCH", body: amendment}, then*weight, then)
		c.atMost(then + addOnSeats)
		addOn := c.generate(ctx, addOnSeats, weight, true)
		c.change(ctx, &c.tally.AddOns, addOn, attempt{method: "POST", path: "/revoke"}, 0, then)
		c.change(ctx, &c.tally.Successors, base, attempt{method: "POST", path: "/revoke"}, 0, 0)
	}
}

// send sends a request of the vendor, and accepts what then waits for the customer.
func (c *contractWork) send(ctx context.Context, a attempt) (ans answer, done bool) {
	a.tenant = c.vendor
	if ans, done = c.demand(ctx, a); !done {
		return ans, false
	}
	if accept, waits := acceptance(ans); waits {
		accept.tenant = c.owner
		_, done = c.demand(ctx, accept)
		c.locked(func() { c.tally.Accepted++ })
	}
	return ans, done
}

// acceptance returns the request that accepts what waits after a vendor's request, if anything does.
func acceptance(ans answer) (_ attempt, waits bool) {
	var reply struct {
		Quote struct {
			Waits bool
			Terms []struct{ Term, Value string }
		}
	}
	if json.Unmarshal(ans.body, &reply) != nil || !reply.Quote.Waits {
		return attempt{}, false
	}
	prices := map[string]any{}
	for _, t := range reply.Quote.Terms {
		if t.Term == "commit_fee_monthly" || t.Term == "overage_per_use" {
			prices[t.Term] = json.Number(t.Value)
		}
	}
	return attempt{method: "POST", path: "/api/v1/licenses/" + soldID(ans) + "/accept-price", body: prices}, true
}

// demand sends a request that must not be refused, unless the run is over.
func (c *contractWork) demand(ctx context.Context, a attempt) (ans answer, done bool) {
	if ctx.Err() != nil {
		return ans, false
	}
	if ans = c.settle(ctx, a); ans.fate == definite && ans.status >= http.StatusMultipleChoices {
		c.work.found.add(flawReply, "%s %s: %d %.300s", a.method, a.path, ans.status, ans.body)
		<-ctx.Done()
	}
	return ans, ctx.Err() == nil
}

func (c *contractWork) generate(ctx context.Context, seats, weight int64, addOn bool) (id string) {
	c.sold++
	pool, terms := contractProduct, seatsOf(seats, weight)
	if weight > 1 {
		pool, terms["weights"] = contractTokens, []map[string]any{{"product_id": contractProduct, "units": weight}}
	}
	ans, _ := c.send(ctx, sale(c.vendor, c.tenant, fmt.Sprint("deal-", c.sold), pool, terms, addOn))
	c.locked(func() { c.inTokens[soldID(ans)] = weight > 1 })
	sleep(ctx, changeEvery)
	return soldID(ans)
}

// sale is the request that generates a license with a price.
func sale(vendor, to *tenant, deal, product string, terms map[string]any, addOn bool) attempt {
	terms["pricing"] = map[string]any{"commit_fee_monthly": 100, "overage_per_use": 1, "currency": "EUR"}
	return attempt{tenant: vendor, method: "POST", path: "/api/v1/licenses/generate", body: map[string]any{
		"crm_opportunity_id": deal, "add_on": addOn, "entitlement": terms,
		"customer": map[string]any{"crm_account_id": "account-" + to.id, "name": "Customer", "tenant_id": to.id},
		"product":  map[string]any{"id": product},
		"contract": map[string]any{"start_date": time.Now().UTC().AddDate(0, 0, -1).Format(time.DateOnly), "end_date": nil},
	}}
}

func soldID(ans answer) string {
	var made struct {
		ID string `json:"license_id"`
	}
	_ = json.Unmarshal(ans.body, &made) // without an id, the next request is refused
	return made.ID
}

// change changes a license, and waits until the tenant sees it with so many units (0: revoked). From then on the
// product has the seats that are left.
func (c *contractWork) change(ctx context.Context, count *int, id string, a attempt, units, left int64) {
	a.path = "/api/v1/licenses/" + id + a.path
	for _, done := c.send(ctx, a); done && ctx.Err() == nil; sleep(ctx, 50*time.Millisecond) {
		var seen struct {
			Status string `json:"status"`
			Total  int64  `json:"total_licenses"`
		}
		ans := c.settle(ctx, attempt{tenant: c.tenant, method: "GET", path: "/api/v1/licenses/" + id + "?consistency=linearizable"})
		if ans.status == http.StatusOK && json.Unmarshal(ans.body, &seen) == nil && (seen.Status == "revoked" || units > 0 && seen.Total == units) {
			c.atMost(left)
			c.changed = time.Now()
			c.locked(func() { *count++ })
			if left > 0 {
				sleep(ctx, changeEvery)
			}
			return
		}
	}
}

// visit takes a seat, extends it and returns it. No change of a license may end a lease within its grace.
func (c *contractWork) visit(ctx context.Context, rng *rand.Rand) {
	h, user := holding{asked: c.work.clock.now()}, c.work.newUser()
	ans := c.settle(ctx, attempt{tenant: c.tenant, method: "POST", path: "/api/v1/licenses/checkout", key: user, body: map[string]any{
		"product_id": contractProduct, "user": user, "allow_overage": true, "ttl_seconds": leaseTTLSeconds,
	}})
	var lease struct {
		ID string `json:"lease_id"`
	}
	if ans.status != http.StatusCreated || json.Unmarshal(ans.body, &lease) != nil {
		c.locked(func() { c.tally.Refused++ })
		return
	}
	h.lease, h.granted = lease.ID, c.work.clock.now()
	grantedBy := soldID(ans)
	for _, verb := range []string{"heartbeat", "return"} {
		sleep(ctx, time.Duration(rng.Int64N(int64(2*changeEvery))))
		h.returning = c.work.clock.now()
		ans = c.settle(ctx, attempt{tenant: c.tenant, method: "POST", path: "/api/v1/licenses/" + verb, body: map[string]any{"lease_id": h.lease}})
		if ans.fate == definite && ans.status != http.StatusOK {
			c.work.found.add(flawLost, "%s of %s while its licenses change: %d %s", verb, h.lease, ans.status, ans.code)
		}
	}
	c.locked(func() {
		c.holdings = append(c.holdings, h)
		c.tally.Granted++
		if ans.status == http.StatusOK {
			c.passed = append(c.passed, [2]string{grantedBy, soldID(ans)})
		}
	})
}

// judgeHoldings finds the grants that took the seats in use past what was licensed. It counts only the leases that
// were surely live whenever the grant was made, against the most that was licensed in that time.
func judgeHoldings(found *findings, holdings []holding, history []licensed) {
	for _, h := range holdings {
		var most, live int64 = 0, 1
		for i, l := range history {
			until := int64(math.MaxInt64)
			if i+1 < len(history) {
				until = history[i+1].from
			}
			if l.from <= h.granted && until >= h.asked {
				most = max(most, l.seats)
			}
		}
		for _, o := range holdings {
			if o.granted < h.asked && o.returning > h.granted {
				live++
			}
		}
		if live > most {
			found.add(flawOver, "%s at %.1f s: %d seats of %s are in use, and at most %d are licensed", h.lease, float64(h.granted)/1e9, live, contractProduct, most)
		}
	}
}

func (f *faultRun) judgeContracts() {
	c := f.contracts
	judgeHoldings(f.found, c.holdings, c.licensed)
	for _, p := range c.passed {
		from, known := c.inTokens[p[0]]
		if to, alsoKnown := c.inTokens[p[1]]; known && alsoKnown && from != to {
			c.tally.Moved++
		}
	}
	if c.tally.Successors >= enoughSuccessors && c.tally.Moved == 0 {
		f.found.add(flawNoFault, "no lease has followed its product to another pool: %+v", c.tally)
	}
	f.report.Contracts = &c.tally
	if f.stormed >= time.Minute && (c.tally.Successors == 0 || c.tally.Granted == 0) {
		f.found.add(flawNoFault, "the run tested no lease under a license that ends: %+v", c.tally)
	}
}
