//go:build linux

package bench

import (
	"context"
	"errors"
	"fmt"
	"math"
	"runtime/debug"
	"sync"
	"syscall"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
)

// These scenarios ask more of nodes than they have processor time for. Each heartbeat opens a connection, as it does at
// a node whose room is full. Their lengths are in intervals between heartbeats, and their sizes follow from the capacity.

const (
	// capacityCallers is how many heartbeats are on their way at a time while the capacity is measured.
	capacityCallers = 32
	// meanPause is the workstations' mean pause, in intervals.
	meanPause = 0.9

	surgeBeats  = 1.5 // of work waiting, and of the measurement
	crowdDemand = 2.5 // capacities
	farmDemand  = 2
	farmSeats   = 100
	// overloadBeats is longer than a seat lasts without a heartbeat.
	overloadBeats = 3.2
	outageDemand  = 0.6
	outageBeats   = 1.35
	rushClients   = 1500
	// clientsGC is the GOGC of the clients, which share a heap only here.
	clientsGC = 400
)

// overload is a cluster with one group, whose nodes are about to be throttled.
type overload struct {
	*workstations
	figures map[string]float64
	// capacity is how many heartbeats a second its leader serves, with a new connection for each.
	capacity  float64
	bystander *bystander // nil without workstations
}

// story is what happens to a cluster once its workstations have their seats. Their leases then have every age.
type story struct {
	scenario string
	wiring   wiring
	// prepare, unless it is nil, starts what else the story needs, and returns what stops it.
	prepare func(*overload, context.Context) (stop func(), err error)
	// seats returns the number of workstations; nil: there are none.
	seats func(o *overload) float64
	// seating is the time within which they start, if that is longer than an interval.
	seating time.Duration
	run     func(*overload, context.Context) error
}

var (
	atLeader   = wiring{name: "a handshake for each heartbeat, at the leader", closes: true, atLeader: true}
	atAllNodes = wiring{name: "a handshake for each heartbeat, at any node", closes: true}
)

// surge has so many workstations send heartbeats without a pause that each has to wait for one and a half intervals.
func (r *runner) surge(ctx context.Context) error {
	return r.tellAtCapacity(ctx, story{
		scenario: "surge", wiring: atLeader,
		seats: func(o *overload) float64 { return o.capacity * o.beatsOf(surgeBeats).Seconds() },
		run: func(o *overload, ctx context.Context) error {
			close(o.restless)
			return o.watch(ctx, o.beatsOf(surgeBeats))
		},
	})
}

// crowd has more workstations than a leader can serve, who enter at all nodes.
func (r *runner) crowd(ctx context.Context) error {
	return r.tellAtCapacity(ctx, story{
		scenario: "crowd", wiring: atAllNodes,
		seats: func(o *overload) float64 { return o.demanding(crowdDemand) },
		run:   func(o *overload, ctx context.Context) error { return o.watch(ctx, o.beatsOf(overloadBeats)) },
	})
}

// farm has a few workstations, beside jobs that start with a wrong key.
func (r *runner) farm(ctx context.Context) error {
	return r.tellAtCapacity(ctx, story{
		scenario: "farm", wiring: atLeader,
		seats: func(*overload) float64 { return farmSeats },
		run: func(o *overload, ctx context.Context) error {
			var jobs sync.WaitGroup
			defer jobs.Wait()
			ctx, stop := context.WithCancel(ctx)
			defer stop()
			wrong := Tenant{ID: o.tenant.ID, Key: secrets.NewAPIKey(core.TenantID(o.tenant.ID))}
			every := time.Duration(float64(time.Second) / (farmDemand * o.capacity))
			jobs.Go(func() { o.visit(ctx, wrong, nil, every, o.beatsOf(overloadBeats)) })
			return o.watch(ctx, o.beatsOf(overloadBeats))
		},
	})
}

// outage cuts workstations off that need less than the capacity, until all of them wait.
func (r *runner) outage(ctx context.Context) error {
	return r.tellAtCapacity(ctx, story{
		scenario: "outage", wiring: atLeader,
		seats: func(o *overload) float64 { return o.demanding(outageDemand) },
		run: func(o *overload, ctx context.Context) error {
			o.cut.Store(true)
			err := pause(ctx, o.beatsOf(outageBeats))
			o.cut.Store(false)
			return errors.Join(err, o.watch(ctx, o.beatsOf(overloadBeats-outageBeats)))
		},
	})
}

// rush has new clients check out all at once, at one node.
func (r *runner) rush(ctx context.Context) error {
	_, err := r.tell(ctx, 0, story{
		scenario: "rush", wiring: wiring{name: "a handshake for each checkout, at the leader", atLeader: true},
		run: func(o *overload, ctx context.Context) error {
			var v visits
			var clients sync.WaitGroup
			for i := range min(rushClients, r.cfg.Sizes.Connected) {
				clients.Go(func() { v.add(o.visitOnce(ctx, i, o.tenant, nil)) })
			}
			clients.Wait()
			v.note("checkout", o.figures)
			return ctx.Err()
		},
	})
	return err
}

// tellAtCapacity measures the capacity first. It does so on another cluster, since a node remembers that it was busy.
func (r *runner) tellAtCapacity(ctx context.Context, s story) error {
	figures, err := r.tell(ctx, 0, story{
		scenario: s.scenario, wiring: wiring{name: "the leader's capacity", closes: true, atLeader: true},
		run: func(o *overload, ctx context.Context) error {
			close(o.restless)
			if err := errors.Join(o.start(ctx, capacityCallers, 0), pause(ctx, o.stirring())); err != nil {
				return err
			}
			return o.count(ctx, max(o.beat/2, time.Second))
		},
	})
	if err != nil {
		return err
	}
	if figures[figureServed] == 0 {
		return errors.New("no heartbeat succeeded")
	}
	_, err = r.tell(ctx, figures[figureServed], s)
	return err
}

// tell starts a cluster, seats its workstations at full speed, and then throttles it for a story. It reports the figures.
func (r *runner) tell(ctx context.Context, capacity float64, s story) (map[string]float64, error) {
	p := r.http()
	p.groups, p.tenants, p.pools, p.tls, p.route, p.small = 1, 1, 1, true, RouteLeader, r.cfg.Sizes.Node
	if s.wiring.front != "" {
		p.route, p.front = RouteAny, s.wiring.front
	}
	o := &overload{capacity: capacity, figures: map[string]float64{}}
	return o.figures, r.with(ctx, p, func(on *subject) (err error) {
		if o.workstations, err = newWorkstations(on, s.wiring, r.cfg.Sizes.Beat); err != nil {
			return err
		}
		defer o.running.Wait()
		ctx, stop := context.WithCancel(ctx)
		defer stop()
		r.cfg.Progress.Begin(s.scenario+": "+s.wiring.name, 0)
		begin := time.Now()
		switch err := r.play(ctx, o, s); {
		case err != nil:
			r.cfg.Progress.End("failed")
			return err
		case o.figures[figureSaturated] > 0:
			r.cfg.Progress.End("THE CLIENTS WERE SATURATED: lower --node-cores, or use an idle machine")
		default:
			r.cfg.Progress.End(fmt.Sprintf("%d seats lost", o.lost.Load()))
		}
		r.note(s.scenario, s.wiring.name, p, time.Since(begin), o.figures)
		return nil
	})
}

func (r *runner) play(ctx context.Context, o *overload, s story) error {
	defer debug.SetGCPercent(debug.SetGCPercent(clientsGC))
	if s.prepare != nil {
		stop, err := s.prepare(o, ctx)
		if err != nil {
			return err
		}
		defer stop()
	}
	var seats int
	if s.seats != nil {
		var err error
		if o.bystander, err = r.startBystander(ctx, o.workstations); err != nil {
			return err
		}
		defer func() { _ = o.bystander.stop(syscall.SIGKILL) }() // if the story ends early
		seats = int(math.Ceil(s.seats(o)))
	}
	if err := o.start(ctx, seats, max(o.beat, s.seating)); err != nil {
		return err
	}
	before, err := o.rig.terms(ctx)
	if err != nil {
		return err
	}
	err = r.throttled(ctx, o.rig, o.figures, func() error { return s.run(o, ctx) })
	if seats > 0 {
		o.figures["workstations"], o.figures["seats_lost"] = float64(seats), float64(o.lost.Load())
		o.figures["checkouts_failed"] = float64(int64(seats) - o.seated.Load())
	}
	after, unknown := o.rig.terms(ctx)
	o.figures["elections"] = after - before
	return errors.Join(err, unknown)
}

func (o *overload) beatsOf(n float64) time.Duration { return time.Duration(n * float64(o.beat)) }

// demanding returns the number of workstations whose heartbeats need so many capacities.
func (o *overload) demanding(capacities float64) float64 {
	return capacities * o.capacity * o.beatsOf(meanPause).Seconds()
}

const figureServed = "served_per_second"

// count notes how many heartbeats succeed for so long.
func (o *overload) count(ctx context.Context, length time.Duration) error {
	begin, before := time.Now(), o.beats.Load()
	err := pause(ctx, length)
	o.figures[figureServed] = float64(o.beats.Load()-before) / time.Since(begin).Seconds()
	if o.capacity > 0 {
		o.figures["served_of_capacity"] = o.figures[figureServed] / o.capacity
	}
	return err
}

// watch is count, beside a bystander on a kept connection.
func (o *overload) watch(ctx context.Context, length time.Duration) error {
	begin := time.Now()
	if err := o.count(ctx, length); err != nil {
		return err
	}
	v, err := o.bystander.leave(begin)
	if err == nil {
		v.note("bystander", o.figures)
	}
	return err
}
