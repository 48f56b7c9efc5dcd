//go:build linux

package bench

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/cloudlicenses/cloudlicenses/bench/load"
)

// Scenario fleet carries its leases over a few connections. Real programs have a TLS connection each, which
// the scenario connections measures.

const (
	// measuredBeats is for how many intervals a measurement lasts. From an interval of 15 s on, that is
	// longer than a seat lasts without a heartbeat.
	measuredBeats  = 4
	bystanderEvery = 100 * time.Millisecond
	newcomerEvery  = 500 * time.Millisecond
)

// connections measures workstations over HTTP/2 and HTTP/1.1, after two yardsticks: the same heartbeats over
// shared connections, and a bare TLS server.
func (r *runner) connections(ctx context.Context) error {
	var shared, handshake float64 // microseconds of processor time
	for _, wiring := range []wiring{{name: "shared connections", shared: true}, {name: "HTTP/2", http2: true}, {name: "HTTP/1.1"}} {
		err := r.withWorkstations(ctx, wiring, func(s *subject, w *workstations, figures map[string]float64) (err error) {
			if err = r.watchWorkstations(ctx, s, w, figures); err != nil {
				return err
			}
			if !wiring.shared {
				figures["bare_handshakes_above_shared"] = (figures["cpu_us_per_heartbeat"] - shared) / handshake
				return nil
			}
			shared = figures["cpu_us_per_heartbeat"]
			handshake, err = r.bareTLS(ctx, s)
			return err
		})
		if err != nil {
			return fmt.Errorf("%s: %w", wiring.name, err)
		}
	}
	return nil
}

// withWorkstations starts a secured cluster and its workstations, and calls measure once each has sent a heartbeat,
// which takes it to its leader. It reports the figures with those of seats and memory.
func (r *runner) withWorkstations(ctx context.Context, wiring wiring, measure func(*subject, *workstations, map[string]float64) error) error {
	p, sizes := r.http(), &r.cfg.Sizes
	p.tenants, p.pools, p.tls, p.route, p.small = 1, 1, true, RouteLeader, sizes.Node
	return r.with(ctx, p, func(s *subject) error {
		w, err := newWorkstations(s, wiring, sizes.Beat)
		if err != nil {
			return err
		}
		before, err := s.rig.memoryKiB("VmRSS:")
		if err != nil {
			return err
		}
		running, stop := context.WithCancel(ctx)
		defer w.running.Wait()
		defer stop()
		r.cfg.Progress.Begin(fmt.Sprintf("connections: %d workstations, %s", sizes.Connected, wiring.name), 0)
		begin, figures := time.Now(), map[string]float64{}
		if err = errors.Join(w.start(running, sizes.Connected, sizes.Beat), pause(ctx, sizes.Beat)); err == nil {
			err = measure(s, w, figures)
		}
		peak, unknown := s.rig.memoryKiB("VmHWM:")
		if err = errors.Join(err, unknown); err != nil {
			r.cfg.Progress.End("failed")
			return err
		}
		figures["workstations"], figures["seats_lost"] = float64(sizes.Connected), float64(w.lost.Load())
		figures["checkouts_failed"] = float64(int64(sizes.Connected) - w.seated.Load())
		figures["memory_peak_mib"], figures["memory_per_workstation_kib"] = peak/1024, (peak-before)/float64(sizes.Connected)
		r.cfg.Progress.End(fmt.Sprintf("%d seats lost", w.lost.Load()))
		r.note("connections", wiring.name, p, time.Since(begin), figures)
		return nil
	})
}

// memoryKiB returns the highest value of a field of the nodes' /proc/PID/status.
func (c *rig) memoryKiB(field string) (most float64, err error) {
	for _, s := range c.servers {
		kib, err := procField(s.PID(), "status", field)
		if err != nil {
			return 0, err
		}
		most = max(most, kib)
	}
	return most, nil
}

// watchWorkstations notes what their heartbeats cost, and how long others wait meanwhile.
func (r *runner) watchWorkstations(ctx context.Context, s *subject, w *workstations, figures map[string]float64) error {
	other, err := s.rig.createTenant(ctx, "bystander", benchProduct, 1)
	if err != nil {
		return err
	}
	bystander, err := w.client(0, other)
	if err != nil {
		return err
	}
	defer bystander.Close()
	o := load.Options{System: systemCluster, Scenario: "connections", Scheme: w.wiring.name, Duration: measuredBeats * r.cfg.Sizes.Beat}
	profiled := r.profile(ctx, s, &o)
	if o.Measuring != nil {
		go o.Measuring()
	}
	var visitors sync.WaitGroup
	var bystanders, newcomers *visits
	visitors.Go(func() { bystanders = w.visit(ctx, other, bystander, bystanderEvery, o.Duration) })
	visitors.Go(func() { newcomers = w.visit(ctx, other, nil, newcomerEvery, o.Duration) })
	cpu, beats, dials := load.CPUSeconds(s.rig.pids()), w.beats.Load(), w.dials.Load()
	err = pause(ctx, o.Duration)
	cpu, beats, dials = load.CPUSeconds(s.rig.pids())-cpu, w.beats.Load()-beats, w.dials.Load()-dials
	visitors.Wait()
	if err = errors.Join(err, profiled()); err != nil {
		return err
	}
	if beats == 0 {
		return errors.New("no heartbeat succeeded")
	}
	figures["heartbeats_per_second"] = float64(beats) / o.Duration.Seconds()
	figures["cpu_us_per_heartbeat"], figures["new_connections_per_heartbeat"] = cpu*1e6/float64(beats), float64(dials)/float64(beats)
	bystanders.note("bystander", figures)
	newcomers.note("newcomer", figures)
	return nil
}
