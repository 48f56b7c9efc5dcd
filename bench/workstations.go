//go:build linux

package bench

import (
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
	"time"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// usualBeat is the longest pause between two heartbeats of a lease with the default TTL. A run has Sizes.Beat in its place,
// and scales the clients' idle timeout with it.
const usualBeat = core.DefaultTTL / 3

// wiring is how workstations are connected to the cluster.
type wiring struct {
	name   string
	http2  bool
	shared bool // all use one client
	closes bool // each request has a new connection
}

// workstations each hold a seat and send its heartbeats, with the Go client.
type workstations struct {
	rig    *rig
	tenant Tenant
	wiring wiring
	beat   time.Duration

	// extra has an idle workstation send a heartbeat at once, and then close the channel that it has received.
	extra   chan chan struct{}
	running sync.WaitGroup

	seated, lost atomic.Int64
	beats, dials atomic.Int64 // heartbeats that have succeeded, and connections that were opened
	waiting      atomic.Int64 // heartbeats that are on their way
}

// client returns one that enters at the i-th node in turn, as DNS would have it.
func (w *workstations) client(i int, tenant Tenant) (*licenseclient.Client, error) {
	host := tenant.ID + "." + domain
	_, port, _ := net.SplitHostPort(w.rig.servers[i%len(w.rig.servers)].http) // layOut has made it
	t := licenseclient.DefaultTransport()
	t.TLSClientConfig = &tls.Config{RootCAs: w.rig.tls.RootCAs, MinVersion: tls.VersionTLS12}
	t.IdleConnTimeout = time.Duration(float64(t.IdleConnTimeout) * w.beat.Seconds() / usualBeat.Seconds())
	t.DisableKeepAlives = w.wiring.closes
	t.Protocols = new(http.Protocols)
	t.Protocols.SetHTTP1(true)
	t.Protocols.SetHTTP2(w.wiring.http2)
	dial := t.DialContext
	t.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		if tenant == w.tenant {
			w.dials.Add(1)
		}
		return dial(ctx, network, address)
	}
	return licenseclient.New(licenseclient.Options{
		ServerURL: "https://" + net.JoinHostPort(host, port), APIKey: tenant.Key, LeaseDir: os.DevNull, Separate: true,
		HTTPClient: &http.Client{Transport: t},
	})
}

// start starts n workstations, evenly over one pause between heartbeats. They run until ctx ends.
func (w *workstations) start(ctx context.Context, n int) error {
	var client *licenseclient.Client
	begin := time.Now()
	for i := range n {
		err := pause(ctx, time.Until(begin.Add(w.beat*time.Duration(i)/time.Duration(n))))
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
	for err == nil {
		done := make(chan struct{})
		select {
		case <-ctx.Done():
			return
		case <-time.After(w.beat - rand.N(w.beat/5)):
		case done = <-w.extra:
		}
		alive, cancel := context.WithDeadline(ctx, confirmed.Add(w.ttl()))
		w.waiting.Add(1)
		sent := time.Now()
		if err = lease.Heartbeat(alive); err == nil {
			confirmed = sent
			w.beats.Add(1)
		} else if ctx.Err() == nil {
			w.lost.Add(1)
		}
		w.waiting.Add(-1)
		cancel()
		close(done)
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
		all.Go(func() {
			took, err := w.visitOnce(ctx, i, tenant, client)
			v.mu.Lock()
			defer v.mu.Unlock()
			if v.millis = append(v.millis, took.Seconds()*1000); err != nil {
				v.failed++
			}
		})
	}
	all.Wait()
	slices.Sort(v.millis)
	return v
}

// visitOnce returns how long the checkout took.
func (w *workstations) visitOnce(ctx context.Context, i int, tenant Tenant, client *licenseclient.Client) (_ time.Duration, err error) {
	if client == nil {
		if client, err = w.client(i, tenant); err != nil {
			return 0, err
		}
		defer client.Close()
	}
	begin := time.Now()
	lease, err := client.Checkout(ctx, seatFor(engineer(i), 0))
	took := time.Since(begin)
	if err == nil {
		err = lease.Return(ctx)
	}
	return took, err
}

// note adds the figures of the visits, with their names beginning with who.
func (v *visits) note(who string, figures map[string]float64) {
	if last := len(v.millis) - 1; last >= 0 {
		figures[who+"_p99_ms"], figures[who+"_longest_ms"], figures[who+"_failed"] = v.millis[last*99/100], v.millis[last], v.failed
	}
}
