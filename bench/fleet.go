//go:build linux

package bench

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"github.com/cloudlicenses/cloudlicenses/bench/load"
)

// A fleet is the real job: seats that are held for hours, and send far more heartbeats than checkouts.
const (
	fleetPerTenant = 100 // leases
	fleetTTL       = 300 // seconds
	fleetBeatEvery = fleetTTL / 3
	// fleetBeatsPerCheckout makes 50 checkouts and 50 returns a second for 100,000 leases.
	fleetBeatsPerCheckout = 20
	fleetCallers          = 256
)

// fleet measures a fleet, and one of ten times the size.
func (r *runner) fleet(ctx context.Context) error {
	for _, leases := range []int{r.cfg.Sizes.FleetLeases, 10 * r.cfg.Sizes.FleetLeases} {
		p := r.http()
		p.tenants, p.pools, p.tls, p.route = leases/fleetPerTenant, 1, true, RouteAny
		if err := r.with(ctx, p, func(s *subject) error { return r.measureFleet(ctx, s) }); err != nil {
			return err
		}
	}
	return nil
}

func (r *runner) measureFleet(ctx context.Context, s *subject) error {
	t, ok := s.target.(*httpTarget)
	if !ok {
		return fmt.Errorf("%T is no cluster over HTTP", s.target)
	}
	t.ttl = fleetTTL
	f := &fleetTarget{httpTarget: t, leases: make([]fleetLease, len(t.tenants)*fleetPerTenant)}
	if err := f.fill(ctx, r.cfg.Seed); err != nil {
		return fmt.Errorf("filling with leases: %w", err)
	}
	s.target = f
	o := r.optionsOf(s, Spread, fleetCallers)
	beats := float64(len(f.leases)) / fleetBeatEvery
	o.Scenario, o.Duration, o.Standing, o.Rate = "fleet", r.cfg.Sizes.Fleet, int64(len(f.leases)), beats+2*beats/fleetBeatsPerCheckout
	o.Heartbeats = beats / o.Rate
	result, err := r.measure(ctx, s, o)
	if err != nil {
		return err
	}
	result.Figures["leases"] = float64(len(f.leases)) // the report has the same map
	result.Figures["cpu_percent_of_one_core"] = result.ServerCPU / 1e5 * result.OpsPerSecond * 100
	return memory(ctx, s, result.Figures)
}

// fleetTarget is a cluster with leases that stay, and get their heartbeats in turn.
type fleetTarget struct {
	*httpTarget
	leases []fleetLease
	beats  atomic.Int64
}

type fleetLease struct {
	tenant int
	id     []byte
}

// fill checks the leases out, each for a user of its own, and shuffles them.
func (f *fleetTarget) fill(ctx context.Context, seed uint64) error {
	batches := f.copyWith(fleetPerTenant)
	var group errgroup.Group
	for i := range creators {
		group.Go(func() error {
			c, err := batches.httpCaller(i)
			if err != nil {
				return err
			}
			c.distinct = true
			for tenant := i; tenant < len(f.tenants) && ctx.Err() == nil; tenant += creators {
				if err := c.Checkout(tenant); err != nil {
					return err
				}
				for n, id := range bytes.Split(bytes.Clone(c.held[:len(c.held)-1]), []byte(",")) {
					f.leases[tenant*fleetPerTenant+n] = fleetLease{tenant, id}
				}
				c.held = c.held[:0]
			}
			return c.Close()
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	rand.New(rand.NewPCG(seed, 0)).Shuffle(len(f.leases), func(i, j int) { f.leases[i], f.leases[j] = f.leases[j], f.leases[i] })
	return ctx.Err()
}

// Caller implements load.Target.
func (f *fleetTarget) Caller(_ context.Context, i int) (load.Caller, error) {
	c, err := f.httpCaller(i)
	return &fleetCaller{c, f}, err
}

type fleetCaller struct {
	*httpCaller
	fleet *fleetTarget
}

// Heartbeat implements load.Beater. Any node will do, so the connection is not chosen by tenant.
func (c *fleetCaller) Heartbeat() error {
	l := c.fleet.leases[c.fleet.beats.Add(1)%int64(len(c.fleet.leases))]
	c.body = append(append(append(c.body[:0], `{"lease_id":"`...), l.id...), `"}`...)
	_, err := c.send(c.target.heads[l.tenant].heartbeat, http.StatusOK)
	return err
}
