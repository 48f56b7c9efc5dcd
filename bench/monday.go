//go:build linux

package bench

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"syscall"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/security/dnstxt"
)

const (
	// The neighbor checks out and returns in an open loop of neighborRate operations per second.
	neighborRate    = 500
	neighborCallers = 32
	// quietPart is the part of the morning's length for which the neighbor warms up, and then is measured alone.
	quietPart = 5
	// scrapes is how often the company's metrics are read in a morning: in five minutes, at Prometheus' default interval.
	scrapes = 5
	// spareFiles are the descriptors that the workstations leave to the rest of this process.
	spareFiles = 1024
)

// monday measures the start of a large company's week, and what it does to a neighbor in the same group.
func (r *runner) monday(ctx context.Context) error {
	dns, err := dnstxt.Listen("127.0.0.1:0")
	if err != nil {
		return err
	}
	defer func() { _ = dns.Close() }()
	provider, err := startProvider()
	if err != nil {
		return err
	}
	defer func() { _ = provider.Close() }()
	p := r.http()
	p.groups, p.tenants, p.pools, p.tls, p.route, p.resolver = 1, 1, 1, true, RouteLeader, dns.Addr()
	return r.with(ctx, p, func(s *subject) error {
		co := &company{rig: s.rig, sizes: &r.cfg.Sizes, provider: provider}
		r.cfg.Progress.Begin("monday: signing up, buying licenses, making keys", 0)
		err := co.setUp(ctx, dns)
		r.cfg.Progress.End("")
		if err != nil {
			return err
		}
		return r.measureMonday(ctx, s, co)
	})
}

func (r *runner) measureMonday(ctx context.Context, s *subject, co *company) error {
	o := r.optionsOf(s, Hot, neighborCallers)
	o.Scenario, o.Rate, o.Warmup, o.Duration = "neighbor before monday", neighborRate, co.sizes.Morning/quietPart, co.sizes.Morning/quietPart
	before, err := r.measure(ctx, s, o)
	if err != nil {
		return err
	}
	m := &morning{company: co, begin: time.Now(), over: make(chan struct{}), figures: map[string]float64{"refused": 0}}
	day, cancel := context.WithCancel(ctx)
	defer cancel()
	var people sync.WaitGroup
	m.start(day, &people)
	o.Scenario, o.Warmup, o.Duration = "neighbor on monday", 0, co.sizes.Morning
	during, err := r.measure(ctx, s, o)
	if close(m.over); err != nil {
		cancel()
	}
	people.Wait()
	if err = errors.Join(err, ctx.Err(), memory(ctx, s, m.figures)); err != nil {
		return err
	}
	f := m.figures
	f["products"], f["neighbor_p99_us"], f["neighbor_p99_on_monday_us"] = float64(co.sizes.Products), before.Latency.P99, during.Latency.P99
	f["neighbor_p99_ratio"] = during.Latency.P99 / before.Latency.P99
	f["refused"] += float64(during.Refused + during.Failed)
	r.note("monday", s.plan.scheme(), s.plan, time.Since(m.begin), f)
	if m.refusal != nil {
		return fmt.Errorf("%.0f requests were refused or failed, first one of the %w", f["refused"], m.refusal)
	}
	return nil
}

// morning is what the company does from begin on. All of it comes from one address.
type morning struct {
	*company
	begin time.Time
	// over is closed once the neighbor is measured. If the workstations left before, this process would be busy
	// closing their connections while it times the neighbor's last calls.
	over chan struct{}

	mu      sync.Mutex
	figures map[string]float64 // mu
	refusal error              // the first; mu
}

// start lets the workstations start evenly over the morning, and all who sign on do so in its middle.
func (m *morning) start(ctx context.Context, people *sync.WaitGroup) {
	at := func(part, of int, do func()) {
		people.Go(func() {
			if pause(ctx, time.Until(m.begin.Add(m.sizes.Morning/time.Duration(of)*time.Duration(part)))) == nil {
				do()
			}
		})
	}
	var files syscall.Rlimit
	_ = syscall.Getrlimit(syscall.RLIMIT_NOFILE, &files) // if that fails, no connection is kept
	for i := range m.keys {
		at(i, len(m.keys), func() { m.work(i, uint64(i+spareFiles+m.sizes.SignOns*3) < files.Cur) })
	}
	for i := range m.sizes.SignOns {
		at(1, 2, func() { m.count("sign_ons", func() error { return m.signOn(ctx, i) }) })
	}
	for i := range scrapes {
		at(i, scrapes, func() { m.count("scrapes", func() error { return m.scrape(ctx) }) })
	}
}

// count does something, and notes how it went and the longest that it took.
func (m *morning) count(what string, do func() error) bool {
	begin := time.Now()
	err := do()
	took := time.Since(begin).Seconds()
	m.mu.Lock()
	defer m.mu.Unlock()
	if err == nil {
		m.figures[what]++
		m.figures[what+"_longest_seconds"] = max(m.figures[what+"_longest_seconds"], took)
		return true
	}
	if m.figures["refused"]++; m.refusal == nil {
		m.refusal = fmt.Errorf("%s: %w", what, err)
	}
	return false
}

// work is a workstation: it checks a seat out at any node, and holds it for the rest of the morning. It keeps its
// connection if this process has a descriptor for that.
func (m *morning) work(i int, keepsConnection bool) {
	c := newConn(m.rig.servers[i%len(m.rig.servers)].http, m.rig.tls)
	defer c.close()
	var lease struct {
		ID      string `json:"lease_id"`
		Seconds int    `json:"heartbeat_seconds"`
	}
	product := i % m.sizes.Products
	post := func(path, body string, want int) error {
		if !keepsConnection {
			defer c.close()
		}
		c.out = fmt.Appendf(c.out[:0], "POST /api/v1/licenses/%s HTTP/1.1\r\nHost: %s\r\nAuthorization: Bearer %s\r\nX-Hostname: ws-%d\r\nX-App-Fingerprint: sha256:%064x\r\nContent-Length: %d\r\n\r\n%s",
			path, companyHost, m.keys[i], i, product, len(body), body)
		r, err := c.roundTrip()
		switch {
		case err != nil:
			return err
		case r.status != want:
			return problem(r)
		}
		return json.Unmarshal(r.body, &lease)
	}
	held := m.count("checkouts", func() error {
		return post("checkout", fmt.Sprintf(`{"product_id":%q,"user":%q,"token":true}`, productName(product), engineer(i)), http.StatusCreated)
	})
	for held {
		select {
		case <-m.over:
			return
		case <-time.After(time.Duration(lease.Seconds) * time.Second):
		}
		held = m.count("heartbeats", func() error {
			return post("heartbeat", fmt.Sprintf(`{"lease_id":%q,"token":true}`, lease.ID), http.StatusOK)
		})
	}
}

// signOn is a browser that logs in through the provider. All use one node, as behind a balancer that goes by address.
func (m *morning) signOn(ctx context.Context, i int) error {
	browser := &http.Transport{TLSClientConfig: m.rig.tls}
	defer browser.CloseIdleConnections()
	var cookies []*http.Cookie
	redirected := func(url, host string) (query string, err error) {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
		if err != nil {
			return "", err
		}
		request.Host = host
		for _, cookie := range cookies {
			request.AddCookie(cookie)
		}
		response, err := browser.RoundTrip(request)
		if err != nil {
			return "", err
		}
		defer response.Body.Close()
		to, err := response.Location()
		if err != nil {
			var body bytes.Buffer
			_, _ = body.ReadFrom(response.Body) // the status says enough
			return "", problem(reply{status: response.StatusCode, body: body.Bytes()})
		}
		cookies = append(cookies, response.Cookies()...)
		return to.RawQuery, nil
	}
	sso := "https://" + m.rig.servers[0].http + "/api/v1/sso/"
	query, err := redirected(sso+"login", companyHost)
	if err == nil {
		query, err = redirected(m.provider.url+"/authorize?"+query+"&login_hint="+engineer(i), "")
	}
	if err == nil {
		_, err = redirected(sso+"callback?"+query, companyHost)
	}
	return err
}

// scrape reads the company's metrics, which must have every product.
func (m *morning) scrape(ctx context.Context) error {
	text, err := m.rig.api(m.rig.servers[0].http, companyHost, m.metricsKey).Fetch(ctx, "/api/v1/metrics")
	if n := bytes.Count(text, []byte("\ncloudlicenses_seats{")); err == nil && n != m.sizes.Products {
		return fmt.Errorf("%d of %d products", n, m.sizes.Products)
	}
	return err
}
