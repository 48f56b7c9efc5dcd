package edge

import (
	"cmp"
	"hash/maphash"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/monitor"
)

// replies is what a node remembers of its public address's replies. Failures are kept apart from refusals, of
// which anybody can cause many.
type replies struct {
	Meter              monitor.Meter
	Failures, Refusals monitor.Requests
}

// rememberProblem remembers a reply that is a problem.
func (c *Call) rememberProblem(now time.Time, took time.Duration, address string) {
	s := c.server
	r := monitor.Request{
		ID: c.ID.Raw, At: now, Took: took, Route: s.metrics.names[c.routeIndex()],
		Status: c.HTTP.Response.StatusCode(), Code: c.code, Address: address,
	}
	if tenant := cmp.Or(c.Tenant, c.Site.tenant); s.looksUp(tenant) {
		r.Tenant = tenant
	}
	if r.Status < http.StatusInternalServerError {
		s.Replies.Refusals.Add(&r)
		return
	}
	s.Replies.Failures.Add(&r)
	s.Replies.Meter.Fail(now, r.Tenant)
}

// Each node counts the requests of its public address by tenant, so that operators see at once who
// causes the load and who is refused. A count lives for a few seconds only. Requests whose tenant
// the node has not looked up are counted together, so strangers can't enlarge the table by making
// up hosts.

// trafficPeriod is how long requests are counted together. Answers cover the current period and
// the one before it.
const trafficPeriod = 5 * time.Second

// traffic holds these counts. Its zero value is empty.
type traffic struct {
	mu              sync.Mutex
	current, before trafficSpan
}

// trafficSpan is the counts of a period. They are keyed by a hash of the tenant's name and stored in place, so that counting
// follows no pointer.
type trafficSpan struct {
	began   time.Time
	tenants map[uint64]tenantTraffic
}

var trafficSeed = maphash.MakeSeed()

// tenantTraffic counts the requests of a tenant.
type tenantTraffic struct {
	tenant        core.TenantID // empty: requests without a known one
	requests      int64
	took, slowest time.Duration   // all together, and one
	refusals      *refusedTraffic // nil: none
}

type refusedTraffic struct {
	replies [okIndex]int64 // by index in problem.Types
	address string         // of the client that was refused last
}

// turn begins a new period if it is time. The caller holds mu.
func (t *traffic) turn(now time.Time) {
	age := now.Sub(t.current.began)
	if age < trafficPeriod {
		return
	}
	if t.before = t.current; age >= 2*trafficPeriod { // nobody has asked anything since
		t.before = trafficSpan{began: now.Add(-trafficPeriod)}
	}
	t.current = trafficSpan{now, make(map[uint64]tenantTraffic, len(t.before.tenants))}
}

// count counts a reply; exists is asked until a tenant has counts in the period.
func (t *traffic) count(now time.Time, tenant core.TenantID, exists func(core.TenantID) bool, reply int, took time.Duration, address string) {
	key := maphash.String(trafficSeed, string(tenant))
	t.mu.Lock()
	defer t.mu.Unlock()
	t.turn(now)
	c, known := t.current.tenants[key]
	if !known && tenant != "" && !exists(tenant) {
		key = maphash.String(trafficSeed, "")
		c = t.current.tenants[key]
	} else if !known {
		c.tenant = tenant
	}
	c.requests, c.took, c.slowest = c.requests+1, c.took+took, max(c.slowest, took)
	if reply != okIndex {
		if c.refusals == nil {
			c.refusals = new(refusedTraffic)
		}
		c.refusals.replies[reply]++
		c.refusals.address = cmp.Or(address, c.refusals.address)
	}
	t.current.tenants[key] = c
}

// looksUp reports whether the node has looked up a tenant, and found it. Every tenant is in a license
// group.
func (s *Server) looksUp(tenant core.TenantID) bool { return s.shard.Group(tenant) != 0 }

// count counts a reply.
func (c *Call) count(now time.Time, took time.Duration) {
	s, reply := c.server, problemIndexOrOK(c.code)
	s.metrics.observe(c.routeIndex(), reply, took)
	s.Replies.Meter.Count(c.Granted, took)
	var address string
	if reply != okIndex {
		address = c.Address()
		c.rememberProblem(now, took, address)
	}
	s.traffic.count(now, cmp.Or(c.Tenant, c.Site.tenant), s.looksUp, reply, took, address)
}

// countUnread counts the refusal of a request that could not be read.
func (s *Server) countUnread(code core.Code) {
	reply := problem.TypeOf(code)
	s.metrics.count(s.metrics.unrouted, reply)
	s.traffic.count(time.Now(), "", nil, reply, 0, "")
}

// TrafficRow is what a tenant has asked of this node.
type TrafficRow struct {
	Tenant   core.TenantID       `json:"tenant_id,omitempty"`
	Requests int64               `json:"requests"`
	Refused  map[core.Code]int64 `json:"refused"`
	Address  string              `json:"refused_ip_address,omitempty"`
	Mean     float64             `json:"mean_ms"`
	Slowest  float64             `json:"slowest_ms"`
}

// add adds the counts of a period.
func (r *TrafficRow) add(t *tenantTraffic) {
	took := r.Mean*float64(r.Requests) + wire.Millis(int64(t.took))
	r.Requests += t.requests
	r.Mean, r.Slowest = took/float64(r.Requests), max(r.Slowest, wire.Millis(int64(t.slowest)))
	if t.refusals == nil {
		return
	}
	for i, n := range t.refusals.replies {
		if n > 0 {
			r.Refused[problem.Types[i].Code] += n
		}
	}
	r.Address = cmp.Or(t.refusals.address, r.Address)
}

// rows returns the counts, most requests first, and how long they cover.
func (t *traffic) rows(now time.Time) (rows []*TrafficRow, covered time.Duration) {
	counts, began := t.copy(now)
	byTenant := map[core.TenantID]*TrafficRow{}
	rows = []*TrafficRow{}
	for i := range counts {
		tenant := counts[i].tenant
		r := byTenant[tenant]
		if r == nil {
			r = &TrafficRow{Tenant: tenant, Refused: map[core.Code]int64{}}
			byTenant[tenant] = r
			rows = append(rows, r)
		}
		r.add(&counts[i])
	}
	slices.SortFunc(rows, func(a, b *TrafficRow) int {
		return cmp.Or(cmp.Compare(b.Requests, a.Requests), cmp.Compare(a.Tenant, b.Tenant))
	})
	return rows, now.Sub(began)
}

// copy returns the counts of both periods, the earlier first, and when that began. Requests wait meanwhile.
func (t *traffic) copy(now time.Time) (counts []tenantTraffic, began time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.turn(now)
	counts = make([]tenantTraffic, 0, len(t.before.tenants)+len(t.current.tenants))
	for _, s := range [...]trafficSpan{t.before, t.current} {
		for _, c := range s.tenants {
			if c.refusals != nil {
				c.refusals = new(*c.refusals)
			}
			counts = append(counts, c)
		}
	}
	return counts, t.before.began
}

// Traffic returns what tenants have asked of this node in the last seconds, most requests first, and how long that covers.
func (s *Server) Traffic() (rows []*TrafficRow, covered time.Duration) {
	return s.traffic.rows(time.Now())
}
