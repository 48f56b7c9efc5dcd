//go:build linux

package bench

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cloudlicenses/cloudlicenses/bench/load"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

const (
	watchedTenant = "watched"
	ownerEmail    = "owner@bench.example"
	ownerPassword = "a password of the bench's own"
	// watchRounds is how often checkouts are measured alternately with and without open
	// dashboards, in an open loop of watchRate operations per second by watchCallers.
	watchRounds  = 3
	watchRate    = 1000
	watchCallers = 32
	// connectors is the number of streams opened concurrently.
	connectors = 16
	// pageReads is how often a page reloads each of its lists while events keep coming,
	// as the portal's pages do.
	pageReads = 15 * time.Second
)

// dashboards measures how checkouts are affected by many open event streams, spread over
// all nodes and all for the tenant under load.
func (r *runner) dashboards(ctx context.Context) error {
	p := r.http()
	p.tenants, p.pools = 1, 1
	return r.with(ctx, p, func(s *subject) error {
		if s.rig == nil {
			return errors.New("only a cluster of its own has sessions")
		}
		tenant, session, err := s.rig.owned(ctx)
		if err != nil {
			return err
		}
		watched := s.rig.target([]Tenant{tenant}, 1)
		if err := watched.findLeaders(); err != nil {
			return err
		}
		s.target = watched
		begin, figures := time.Now(), map[string]float64{}
		var with, without []load.Result
		for range watchRounds {
			alone, err := r.watchRound(ctx, s, "no dashboards")
			if err != nil {
				return err
			}
			without = append(without, alone)
			stop, told, err := s.rig.watch(ctx, session, r.cfg.Sizes.Dashboards)
			if err != nil {
				return err
			}
			beside, err := r.watchRound(ctx, s, fmt.Sprintf("%d dashboards", r.cfg.Sizes.Dashboards))
			if err == nil {
				err = awaitEvents(ctx, told)
			}
			if err = errors.Join(err, stop()); err != nil {
				return err
			}
			with = append(with, beside)
			figures["told_bytes_per_second"] = float64(told()) / (r.cfg.Duration + r.cfg.Warmup).Seconds()
		}
		figures["dashboards"] = float64(r.cfg.Sizes.Dashboards)
		for name, of := range map[string]func(*load.Result) float64{
			"p50_us": func(l *load.Result) float64 { return l.Latency.P50 }, "p99_us": func(l *load.Result) float64 { return l.Latency.P99 },
			"server_cpu_seconds_per_100k": func(l *load.Result) float64 { return l.ServerCPU },
		} {
			figures[name], figures[name+"_with_dashboards"] = middle(without, of), middle(with, of)
		}
		r.note("dashboards", p.scheme(), p, time.Since(begin), figures)
		return nil
	})
}

// awaitEvents waits until the streams have received an event, which can be later than a short load ends.
func awaitEvents(ctx context.Context, told func() int64) error {
	return await(ctx, "event on the dashboards", readyWithin, func() error {
		if told() == 0 {
			return errors.New("the streams are silent")
		}
		return nil
	})
}

func middle(results []load.Result, of func(*load.Result) float64) float64 {
	var values []float64
	for i := range results {
		values = append(values, of(&results[i]))
	}
	slices.Sort(values)
	return values[len(values)/2]
}

func (r *runner) watchRound(ctx context.Context, s *subject, scenario string) (load.Result, error) {
	o := r.optionsOf(s, Hot, watchCallers)
	o.Scenario, o.Rate = scenario, watchRate
	return r.measure(ctx, s, o)
}

var linkToken = regexp.MustCompile(`token=([A-Za-z0-9_-]+)`)

// owned creates a tenant with an owner, and logs the owner in.
func (c *rig) owned(ctx context.Context) (Tenant, string, error) {
	tenant, err := c.createTenantFor(ctx, watchedTenant, benchProduct, 1, ownerEmail)
	if err != nil {
		return tenant, "", err
	}
	session, err := c.logInOwner(ctx, watchedTenant)
	return tenant, session, err
}

// logInOwner follows the link in the only mail that has one, and returns a session of the tenant's owner.
func (c *rig) logInOwner(ctx context.Context, tenant string) (string, error) {
	var token string
	err := await(ctx, "mail to the tenant's owner", readyWithin, func() error {
		for _, s := range c.servers {
			mails, err := filepath.Glob(filepath.Join(s.mails, "*.eml"))
			if err != nil {
				return err
			}
			for _, name := range mails {
				raw, err := os.ReadFile(name)
				if err != nil {
					return err
				}
				if found := linkToken.FindSubmatch(raw); found != nil {
					token = string(found[1])
					return nil
				}
			}
		}
		return errors.New("it has not come")
	})
	if err != nil {
		return "", err
	}
	api := c.api(c.servers[0].http, tenant+"."+domain, "")
	if _, err := api.SetPassword(ctx, mgmt.NewPassword{Token: token, Password: ownerPassword}); err != nil {
		return "", err
	}
	login, err := api.Login(ctx, mgmt.Login{Email: ownerEmail, Password: ownerPassword})
	return login.Token, err
}

// watch opens n event streams, spread evenly over the nodes, and sends the reads that the
// pages with these streams would send. stop ends both; told returns the number of bytes
// received on the streams since their first events.
func (c *rig) watch(ctx context.Context, session string, n int) (stop func() error, told func() int64, err error) {
	var sum atomic.Int64
	var reading sync.WaitGroup
	var failed error
	conns := make([]net.Conn, n)
	pages, cancel := context.WithCancel(ctx)
	stop = func() error {
		cancel()
		for _, conn := range conns {
			if conn != nil {
				_ = conn.Close()
			}
		}
		reading.Wait()
		return failed
	}
	var group errgroup.Group
	group.SetLimit(connectors)
	for i := range n {
		group.Go(func() error {
			conn, err := c.stream(ctx, c.servers[i%len(c.servers)].http, session)
			conns[i] = conn
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return nil, nil, errors.Join(err, stop())
	}
	reading.Go(func() { failed = c.readPages(pages, session, n) })
	for _, conn := range conns {
		reading.Go(func() {
			b := make([]byte, 16<<10)
			for told := false; ; {
				n, err := conn.Read(b)
				if told = told || bytes.Contains(b[:n], []byte("event:")); told {
					sum.Add(int64(n))
				}
				if err != nil {
					return
				}
			}
		})
	}
	return stop, sum.Load, nil
}

// readPages reads the lists of n open pages in turn, until ctx ends.
func (c *rig) readPages(ctx context.Context, session string, n int) error {
	lists := []string{"/api/v1/licenses", "/api/v1/costs"}
	ticker := time.NewTicker(pageReads / time.Duration(n*len(lists)))
	defer ticker.Stop()
	for i := 0; ; i++ {
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}
		node, path := c.servers[i%len(c.servers)], lists[i%len(lists)]
		if _, err := c.api(node.http, watchedTenant+"."+domain, session).Fetch(ctx, path); err != nil && ctx.Err() == nil {
			return fmt.Errorf("read %s: %w", path, err)
		}
	}
}

// stream opens an event stream, and returns once it is ready.
func (c *rig) stream(ctx context.Context, addr, session string) (net.Conn, error) {
	var dialer net.Dialer
	conn, err := dialer.DialContext(ctx, "tcp", addr)
	if err != nil {
		return nil, err
	}
	if c.tls != nil {
		secured := c.tls.Clone()
		secured.ServerName = watchedTenant + "." + domain
		conn = tls.Client(conn, secured)
	}
	if _, err := fmt.Fprintf(conn, "GET /api/v1/events HTTP/1.1\r\nHost: %s.%s\r\nAuthorization: Bearer %s\r\n\r\n", watchedTenant, domain, session); err != nil {
		return conn, err
	}
	lines := bufio.NewReader(conn)
	for {
		line, err := lines.ReadString('\n')
		if err != nil {
			return conn, fmt.Errorf("open a stream of events: %w", err)
		}
		if line == "event: ready\n" {
			return conn, nil
		}
	}
}
