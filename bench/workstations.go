//go:build linux

package bench

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// usualBeat is the longest pause between two heartbeats of a lease with the default TTL. A run has Sizes.Beat in its place,
// and scales the clients' idle timeout with it.
const usualBeat = core.DefaultTTL / 3

// leastIdleMargin is by how much that timeout outlasts a pause at least, so that a stall of this process closes no connection.
const leastIdleMargin = 2 * time.Second

// wiring is how workstations are connected to the cluster.
type wiring struct {
	name   string
	http2  bool
	shared bool // all use one client
	closes bool // each request has a new connection
	// atLeader has all enter at the leader, and front at a balancer. Otherwise they enter at the nodes in turn, as DNS would have it.
	atLeader bool
	front    string
}

// workstations each hold a seat and send its heartbeats, with the Go client.
type workstations struct {
	rig    *rig
	tenant Tenant
	wiring wiring
	beat   time.Duration
	// entries are the addresses at which they enter.
	entries []string

	restless chan struct{} // once it is closed, they no longer pause
	cut      atomic.Bool   // they can't connect
	running  sync.WaitGroup

	seated, lost atomic.Int64
	beats, dials atomic.Int64 // heartbeats that have succeeded, and connections that were opened
}

// newWorkstations returns those of a cluster's first tenant. None has started.
func newWorkstations(s *subject, wiring wiring, beat time.Duration) (*workstations, error) {
	t, ok := s.target.(*httpTarget)
	if !ok {
		return nil, fmt.Errorf("%T is no cluster over HTTP", s.target)
	}
	w := &workstations{rig: s.rig, tenant: t.tenants[0], wiring: wiring, beat: beat, entries: t.addrs, restless: make(chan struct{})}
	if wiring.atLeader {
		w.entries = []string{t.leader(0)}
	} else if wiring.front != "" {
		w.entries = []string{wiring.front}
	}
	return w, nil
}

// client returns that of the i-th workstation.
func (w *workstations) client(i int, tenant Tenant) (*licenseclient.Client, error) {
	t := licenseclient.DefaultTransport()
	t.TLSClientConfig = &tls.Config{RootCAs: w.rig.tls.RootCAs, MinVersion: tls.VersionTLS12}
	t.IdleConnTimeout = w.beat + max(time.Duration(float64(t.IdleConnTimeout-usualBeat)*w.beat.Seconds()/usualBeat.Seconds()), leastIdleMargin)
	t.DisableKeepAlives = w.wiring.closes
	t.Protocols = new(http.Protocols)
	t.Protocols.SetHTTP1(true)
	t.Protocols.SetHTTP2(w.wiring.http2)
	dial := t.DialContext
	t.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		if tenant != w.tenant {
			return dial(ctx, network, address)
		}
		if w.dials.Add(1); w.cut.Load() {
			return nil, cmp.Or(pause(ctx, time.Second), error(syscall.EHOSTUNREACH)) // TCP would try again then
		}
		return dial(ctx, network, address)
	}
	return clientWith(tenantURL(w.entries[i%len(w.entries)], tenant), tenant.Key, t)
}

func clientWith(url, key string, t *http.Transport) (*licenseclient.Client, error) {
	return licenseclient.New(licenseclient.Options{ServerURL: url, APIKey: key, LeaseDir: os.DevNull, Separate: true, HTTPClient: &http.Client{Transport: t}})
}

// tenantURL returns a tenant's URL at a loopback address.
func tenantURL(address string, tenant Tenant) string {
	_, port, _ := net.SplitHostPort(address) // addresses has made it
	return "https://" + net.JoinHostPort(tenant.ID+"."+domain, port)
}

// start starts n workstations, evenly over a time. They run until ctx ends.
func (w *workstations) start(ctx context.Context, n int, within time.Duration) error {
	var client *licenseclient.Client
	begin := time.Now()
	for i := range n {
		err := pause(ctx, time.Until(begin.Add(within*time.Duration(i)/time.Duration(n))))
		if err == nil && (client == nil || !w.wiring.shared) {
			client, err = w.client(i, w.tenant)
		}
		if err != nil {
			return err
		}
		own := client
		w.running.Go(func() {
			defer own.Close()
			w.work(ctx, own, engineer(i))
		})
	}
	return nil
}

// stirring is the time within which they all become restless. All at once, they would saturate this process.
func (w *workstations) stirring() time.Duration { return w.beat / 10 }

func (w *workstations) ttl() time.Duration { return max(3*w.beat, core.MinTTL) }

func seatFor(user string, ttl time.Duration) licenseclient.CheckoutRequest {
	return licenseclient.CheckoutRequest{ProductID: fmt.Sprintf("%s-%04d", benchProduct, 0), User: user, TTL: ttl}
}

// work is one workstation. As in the libraries, it pauses for 80 to 100% of the interval, and loses its seat if no
// heartbeat has succeeded for the TTL.
func (w *workstations) work(ctx context.Context, client *licenseclient.Client, user string) {
	confirmed := time.Now()
	lease, err := client.Checkout(ctx, seatFor(user, w.ttl()))
	if err != nil {
		return
	}
	w.seated.Add(1)
	for restless := false; err == nil; {
		if !restless {
			select {
			case <-ctx.Done():
				return
			case <-time.After(w.beat - rand.N(w.beat/5)):
			case <-w.restless:
				restless = pause(ctx, rand.N(w.stirring())) == nil
			}
		}
		alive, cancel := context.WithDeadline(ctx, confirmed.Add(w.ttl()))
		sent := time.Now()
		if err = lease.Heartbeat(alive); err == nil {
			confirmed = sent
			w.beats.Add(1)
		} else if ctx.Err() == nil {
			w.lost.Add(1)
		}
		cancel()
	}
}

// visits are checkouts of another tenant, timed while the workstations run.
type visits struct {
	mu     sync.Mutex
	millis []float64 // mu
	failed float64   // mu
}

// visit checks a seat out and returns it, every so often until the time is over. Without a client, each visit has
// a new one, like a program that starts.
func (w *workstations) visit(ctx context.Context, tenant Tenant, client *licenseclient.Client, every, length time.Duration) *visits {
	v, begin := &visits{}, time.Now()
	var all sync.WaitGroup
	for i := 0; i <= int(length/every) && pause(ctx, time.Until(begin.Add(every*time.Duration(i)))) == nil; i++ {
		all.Go(func() { v.add(w.visitOnce(ctx, i, tenant, client)) })
	}
	all.Wait()
	return v
}

func (v *visits) add(took time.Duration, ok bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.millis = append(v.millis, took.Seconds()*1000); !ok {
		v.failed++
	}
}

// visitOnce returns how long the checkout took, and whether all went well.
func (w *workstations) visitOnce(ctx context.Context, i int, tenant Tenant, client *licenseclient.Client) (time.Duration, bool) {
	if client == nil {
		var err error
		if client, err = w.client(i, tenant); err != nil {
			return 0, false
		}
		defer client.Close()
	}
	return visitWith(ctx, i, client)
}

func visitWith(ctx context.Context, i int, client *licenseclient.Client) (time.Duration, bool) {
	begin := time.Now()
	lease, err := client.Checkout(ctx, seatFor(engineer(i), 0))
	took := time.Since(begin)
	if err == nil {
		err = lease.Return(ctx)
	}
	return took, err == nil
}

// note adds the figures of the visits, with their names beginning with who.
func (v *visits) note(who string, figures map[string]float64) {
	slices.Sort(v.millis)
	if last := len(v.millis) - 1; last >= 0 {
		figures[who+"_p99_ms"], figures[who+"_longest_ms"], figures[who+"_failed"] = v.millis[last*99/100], v.millis[last], v.failed
	}
}
