package main

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

const (
	// gaugeSeats is the height of the wave in which a gauge's seats are taken and
	// returned: a read that is staler than a turn or two can't pass for a fresh one.
	gaugeSeats = 32
	// gaugePause and readerPause are between two writes of a gauge and between two
	// reads of it at one node.
	gaugePause  = 50 * time.Millisecond
	readerPause = 100 * time.Millisecond
	// hastyPause replaces both for moments in which a stale read is most likely.
	hastyPause = 2 * time.Millisecond
	// hedgeAfter is how long a gauge's write waits for one node before it asks the
	// next one as well.
	hedgeAfter = 60 * time.Millisecond
)

// gauge is a pool in one group whose seats in use are known at any time: a
// single writer takes and returns them in a fixed wave. A reader at every node
// compares, all the time, what a linearizable read says.
type gauge struct {
	rig    *rig
	work   *workload
	tenant *tenant
	hasty  atomic.Bool
	// Steps of the wave that a writer has begun, and that were acknowledged.
	begun, done atomic.Int64
	reads       atomic.Int64
	// outage is told how long no write was acknowledged, as soon as one is again.
	outage func(group string, d time.Duration)
}

// newGauges makes one in each license group: new tenants go where the fewest are.
func newGauges(ctx context.Context, r *rig, work *workload) ([]*gauge, error) {
	var all []*gauge
	covered := map[string]bool{}
	for i := range r.cfg.groups {
		t, err := r.createTenant(ctx, tenantSpec{fmt.Sprintf("tenant-gauge-%d", i+1), entitlement{Commit: gaugeSeats}, 1})
		if err != nil {
			return nil, err
		}
		covered[t.group] = true
		all = append(all, &gauge{rig: r, work: work, tenant: t, outage: func(string, time.Duration) {}})
	}
	if len(covered) < r.cfg.groups {
		return nil, fmt.Errorf("%d gauges are in %d groups only", r.cfg.groups, len(covered))
	}
	return all, nil
}

// seatsAfter is how many seats are in use after so many steps of the wave: up
// one by one, and down again.
func seatsAfter(step int64) int64 {
	at := step % (2 * gaugeSeats)
	return min(at, 2*gaugeSeats-at)
}

// mayRead reports whether a read may see so many seats when it ran while the
// wave went from one step to another.
func mayRead(seats, from, to int64) bool {
	for step := from; step <= min(to, from+2*gaugeSeats); step++ {
		if seatsAfter(step) == seats {
			return true
		}
	}
	return false
}

func (g *gauge) pause(usual time.Duration) time.Duration {
	if g.hasty.Load() {
		return hastyPause
	}
	return usual
}

// start writes and reads until ctx ends; the step begun last is settled, if it
// can be before hard ends.
func (g *gauge) start(ctx, hard context.Context) *sync.WaitGroup {
	var wg sync.WaitGroup
	wg.Add(1 + len(g.rig.nodes))
	go func() {
		defer wg.Done()
		g.write(ctx, hard)
	}()
	for node := range g.rig.nodes {
		go func() {
			defer wg.Done()
			for ctx.Err() == nil {
				g.read(node)
				sleep(ctx, g.pause(readerPause))
			}
		}()
	}
	return &wg
}

// write goes up and down the wave.
func (g *gauge) write(ctx, hard context.Context) {
	rng := rand.New(rand.NewPCG(11, uint64(g.work.users.Load())))
	var leases []string
	last := time.Now()
	for ctx.Err() == nil {
		step := g.done.Load()
		op := &operation{client: -1, pool: g.tenant.pools[0], req: request{Kind: opReturn}, first: g.work.clock.now()}
		up := seatsAfter(step+1) > seatsAfter(step)
		if up {
			op.req = request{Kind: opCheckout, User: g.work.newUser(), Count: 1}
			op.key = "key-" + op.req.User
		} else {
			op.req.Lease = leases[len(leases)-1]
		}
		g.begun.Store(step + 1)
		ans := g.ask(hard, op, rng)
		if ans.fate != definite {
			g.work.suspect(op)
			return
		}
		if ans.status >= http.StatusMultipleChoices {
			g.work.found.add(flawLost, "%s of seat %d at %s, whose wave no one else touches: %d %.300s", op.req.Kind, seatsAfter(step+1), g.tenant.id, ans.status, ans.body)
			return
		}
		if up {
			leases = append(leases, g.granted(op, ans))
		} else {
			leases = leases[:len(leases)-1]
		}
		g.done.Store(step + 1)
		g.outage(g.tenant.group, time.Since(last))
		sleep(ctx, g.pause(gaugePause))
		last = time.Now()
	}
}

func (g *gauge) granted(op *operation, ans answer) string {
	var r checkoutReply
	if err := json.Unmarshal(ans.body, &r); err != nil {
		g.work.found.add(flawReply, "checkout: %v in %.300s", err, ans.body)
	}
	g.work.acknowledged(grant{g.tenant.id, op.pool.license, op.req.User, r.LeaseID, r.Count, r.OverageCount})
	return r.LeaseID
}

// ask sends one intent to one node after the other, each a little after the one
// before, until one of them settles it.
func (g *gauge) ask(ctx context.Context, op *operation, rng *rand.Rand) answer {
	answers := make(chan answer)
	settled, stop := context.WithCancel(ctx)
	defer stop()
	op.open = true
	for turn := rng.IntN(len(g.rig.nodes)); ; turn++ {
		if node := turn % len(g.rig.nodes); g.rig.nodes[node].Serving() {
			go func() {
				ans := g.rig.gate.do(node, op.attempt(), attemptTimeout)
				select {
				case answers <- ans:
				case <-settled.Done():
				}
			}()
		}
		next := time.After(hedgeAfter)
		for waiting := true; waiting; {
			select {
			case ans := <-answers:
				if ans.fate == definite {
					return ans
				}
			case <-next:
				waiting = false
			case <-ctx.Done():
				return answer{fate: unknown, err: ctx.Err()}
			}
		}
	}
}

// read compares what one node says with what it must know.
func (g *gauge) read(node int) {
	if !g.rig.nodes[node].Serving() {
		return
	}
	from := g.done.Load()
	op := &operation{client: -1, pool: g.tenant.pools[0], req: request{Kind: opRead}}
	ans := g.rig.gate.do(node, op.attempt(), attemptTimeout)
	to := g.begun.Load()
	var row mgmt.License
	if ans.fate != definite || ans.status != http.StatusOK || json.Unmarshal(ans.body, &row) != nil {
		return
	}
	g.reads.Add(1)
	if !mayRead(row.InUse, from, to) {
		g.work.found.add(flawStale, "%s read %d seats in use in group %s, where %d were acknowledged before it asked (steps %d to %d)",
			g.rig.nodes[node].id, row.InUse, g.tenant.group, seatsAfter(from), from, to)
	}
}

// awaitService waits until the cluster is healthy and every node answers a
// linearizable read of every group.
func (n *nemesis) awaitService(ctx context.Context) error {
	if err := n.rig.awaitHealthy(ctx); err != nil {
		return err
	}
	for _, g := range n.gauges {
		for i, p := range g.rig.nodes {
			op := &operation{client: -1, pool: g.tenant.pools[0], req: request{Kind: opRead}}
			err := await(ctx, p.id+" reads group "+g.tenant.group, readyWithin, func() error {
				if ans := g.rig.gate.do(i, op.attempt(), attemptTimeout); ans.fate != definite || ans.status != http.StatusOK {
					return fmt.Errorf("%d %s %w", ans.status, ans.code, ans.err)
				}
				return nil
			})
			if err != nil {
				return err
			}
		}
	}
	return nil
}
