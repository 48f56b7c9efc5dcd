package edge

import (
	"cmp"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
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
	latest  atomic.Pointer[trafficPeriods]
	turning sync.Mutex // held while a period begins
}

type trafficPeriods struct{ current, before *trafficSpan }

type trafficSpan struct {
	began   time.Time
	tenants sync.Map // *tenantTraffic by core.TenantID; "" for those without a known one
}

// tenantTraffic counts the requests of a tenant.
type tenantTraffic struct {
	replies [okIndex + 1]atomic.Uint32 // by index in problem.Types
	took    atomic.Int64               // nanoseconds, all together
	slowest atomic.Int64               // nanoseconds
	refused atomic.Pointer[string]     // the address of the client that was refused last
}

// at returns the periods for a request that was answered now.
func (t *traffic) at(now time.Time) *trafficPeriods {
	latest := t.latest.Load()
	if latest != nil && now.Sub(latest.current.began) < trafficPeriod {
		return latest
	}
	t.turning.Lock()
	defer t.turning.Unlock()
	latest = t.latest.Load()
	if latest != nil && now.Sub(latest.current.began) < trafficPeriod {
		return latest
	}
	next := &trafficPeriods{current: &trafficSpan{began: now}}
	if latest != nil && now.Sub(latest.current.began) < 2*trafficPeriod {
		next.before = latest.current
	} else { // nobody has asked anything since
		next.before = &trafficSpan{began: now.Add(-trafficPeriod)}
	}
	t.latest.Store(next)
	return next
}

// of returns the counts of a tenant; exists is asked once in a period.
func (s *trafficSpan) of(tenant core.TenantID, exists func(core.TenantID) bool) *tenantTraffic {
	found, ok := s.tenants.Load(tenant)
	if !ok {
		if tenant != "" && !exists(tenant) {
			return s.of("", nil)
		}
		found, _ = s.tenants.LoadOrStore(tenant, new(tenantTraffic))
	}
	return found.(*tenantTraffic)
}

func (t *tenantTraffic) count(reply int, took time.Duration) {
	t.replies[reply].Add(1)
	t.took.Add(int64(took))
	for slowest := t.slowest.Load(); int64(took) > slowest && !t.slowest.CompareAndSwap(slowest, int64(took)); {
		slowest = t.slowest.Load()
	}
}

// looksUp reports whether the node has looked up a tenant, and found it. Every tenant is in a license
// group.
func (s *Server) looksUp(tenant core.TenantID) bool { return s.shard.Group(tenant) != 0 }

// count counts a reply.
func (c *Call) count(now time.Time, took time.Duration) {
	s, reply := c.server, problemIndexOrOK(c.code)
	s.metrics.observe(c.routeIndex(), reply, took)
	t := s.traffic.at(now).current.of(cmp.Or(c.Tenant, c.Site.tenant), s.looksUp)
	t.count(reply, took)
	s.Replies.Meter.Count(c.Granted, took)
	if reply != okIndex {
		address := c.Address()
		t.refused.Store(&address)
		c.rememberProblem(now, took, address)
	}
}

// countUnread counts the refusal of a request that could not be read.
func (s *Server) countUnread(code core.Code) {
	reply := problem.TypeOf(code)
	s.metrics.count(s.metrics.unrouted, reply)
	s.traffic.at(time.Now()).current.of("", nil).count(reply, 0)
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
	took := r.Mean * float64(r.Requests)
	for i := range t.replies {
		n := int64(t.replies[i].Load())
		r.Requests += n
		if i != okIndex && n > 0 {
			r.Refused[problem.Types[i].Code] += n
		}
	}
	if r.Requests > 0 {
		r.Mean = (took + wire.Millis(t.took.Load())) / float64(r.Requests)
	}
	r.Slowest = max(r.Slowest, wire.Millis(t.slowest.Load()))
	if address := t.refused.Load(); address != nil {
		r.Address = *address
	}
}

// rows returns the counts, most requests first, and how long they cover.
func (t *traffic) rows(now time.Time) (rows []*TrafficRow, covered time.Duration) {
	latest := t.at(now)
	byTenant := map[core.TenantID]*TrafficRow{}
	rows = []*TrafficRow{}
	for _, s := range []*trafficSpan{latest.before, latest.current} {
		s.tenants.Range(func(key, counts any) bool {
			tenant := key.(core.TenantID)
			r := byTenant[tenant]
			if r == nil {
				r = &TrafficRow{Tenant: tenant, Refused: map[core.Code]int64{}}
				byTenant[tenant] = r
				rows = append(rows, r)
			}
			r.add(counts.(*tenantTraffic))
			return true
		})
	}
	slices.SortFunc(rows, func(a, b *TrafficRow) int {
		return cmp.Or(cmp.Compare(b.Requests, a.Requests), cmp.Compare(a.Tenant, b.Tenant))
	})
	return rows, now.Sub(latest.before.began)
}

// Traffic returns what tenants have asked of this node in the last seconds, most requests first, and how long that covers.
func (s *Server) Traffic() (rows []*TrafficRow, covered time.Duration) {
	return s.traffic.rows(time.Now())
}
