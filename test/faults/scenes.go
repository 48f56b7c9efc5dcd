// The scenes of the trials: each tempts one planted bug to show itself.

package main

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

// busy runs the clients for a while, with meanwhile beside them.
func (f *faultRun) busy(ctx context.Context, d time.Duration, meanwhile func(context.Context) error) error {
	running, stop := context.WithTimeout(ctx, d)
	defer stop()
	clients := f.work.start(running, ctx, f.opt.clients, f.opt.rate, rand.Uint64())
	var err error
	if meanwhile != nil {
		err = meanwhile(running)
	}
	clients.Wait()
	return err
}

// sceneNoDedup: clients repeat granted checkouts with their keys.
func (f *faultRun) sceneNoDedup(ctx context.Context) error {
	return f.busy(ctx, 5*time.Second, nil)
}

// sceneSkipFsync: all processes die at one moment, and what they acknowledged
// just before must be on the disks.
func (f *faultRun) sceneSkipFsync(ctx context.Context) error {
	nem := &nemesis{rig: f.rig, rng: rand.New(rand.NewPCG(f.opt.seed, 2))}
	for range 3 {
		err := f.busy(ctx, 4*time.Second, func(running context.Context) error {
			sleep(running, 2*time.Second)
			if _, err := nem.restartAll(ctx); err != nil {
				return err
			}
			return f.rig.awaitHealthy(ctx)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// sceneAckAhead: the followers' disks pause, and the power fails. What they have acknowledged meanwhile is lost.
func (f *faultRun) sceneAckAhead(ctx context.Context) error {
	nem := &nemesis{rig: f.rig, rng: rand.New(rand.NewPCG(f.opt.seed, 9))}
	running, stop := context.WithCancel(ctx)
	clients := f.work.start(running, ctx, f.opt.clients, f.opt.rate, f.opt.seed)
	defer clients.Wait()
	defer stop()
	if _, err := nem.losePower(ctx, true); err != nil {
		return err
	}
	return f.rig.awaitHealthy(ctx)
}

// tornRounds is how often a torn cut is left on a disk and read again, and
// untilOnDisk how long it takes until all that was applied is there: machines
// make a cut within 40 s, and flush it within 2 s.
const (
	tornRounds  = 2
	untilOnDisk = 43 * time.Second
	refuseEvery = 20 * time.Millisecond
)

// sceneTornCut: whichever cut a machine brings to its disk last has a refusal,
// which counts anew whenever it is applied. A process that dies then must not
// apply it a second time. Refusals go on until it dies: in a pause the last cut
// could hold only the leader's own commands, which may be repeated.
func (f *faultRun) sceneTornCut(ctx context.Context) error {
	if err := f.busy(ctx, 3*time.Second, nil); err != nil {
		return err
	}
	nem := &nemesis{rig: f.rig, rng: rand.New(rand.NewPCG(f.opt.seed, 3))}
	for range tornRounds {
		leaders, err := f.rig.leaders(ctx)
		if err != nil {
			return err
		}
		p := f.work.pools[0]
		for f.take(p, nem.index(leaders["1"]), attemptTimeout) {
			continue // until the pool refuses
		}
		for end := time.Now().Add(untilOnDisk); time.Now().Before(end) && ctx.Err() == nil; sleep(ctx, refuseEvery) {
			f.take(p, nem.index(leaders["1"]), attemptTimeout)
		}
		n := nem.other(leaders["1"])
		if err := n.Kill(); err != nil {
			return err
		}
		if err := n.start(); err != nil {
			return err
		}
		if err := f.rig.awaitHealthy(ctx); err != nil {
			return err
		}
	}
	return nil
}

// sceneHalfSnapshot: a follower sleeps until the log it needs is gone, so that
// it has to install a snapshot.
func (f *faultRun) sceneHalfSnapshot(ctx context.Context) error {
	leaders, err := f.rig.leaders(ctx)
	if err != nil {
		return err
	}
	n := (&nemesis{rig: f.rig, rng: rand.New(rand.NewPCG(f.opt.seed, 4))}).other(leaders["1"])
	return f.busy(ctx, 20*time.Second, func(context.Context) error {
		if err := n.Kill(); err != nil {
			return err
		}
		sleep(ctx, 15*time.Second)
		if err := n.start(); err != nil {
			return err
		}
		return f.rig.awaitHealthy(ctx)
	})
}

// take checks one seat out of a pool through one node and records it; false:
// no grant.
func (f *faultRun) take(p *pool, node int, within time.Duration) bool {
	c := &client{w: f.work, id: -1, rng: rand.New(rand.NewPCG(f.opt.seed, uint64(node)))}
	op := &operation{client: -1, pool: p, req: request{Kind: opCheckout, User: f.work.newUser(), Count: 1, AllowOverage: true}}
	op.key = "key-" + op.req.User
	op.first = f.clock.now()
	op.last, op.tries = op.first, 1
	ans := f.rig.gate.do(node, op.attempt(), within)
	op.open = ans.fate == unknown
	return c.finishCheckout(op, ans) != nil
}

// earlyRounds bounds how often a leader without followers is asked for seats. It stays in office for
// one election timeout only, which a request may miss.
const earlyRounds = 5

// sceneAckBeforeCommit: both followers sleep while the leader is asked for
// seats, and it dies before they wake up.
func (f *faultRun) sceneAckBeforeCommit(ctx context.Context) error {
	for range earlyRounds {
		if err := f.askLoneLeader(ctx); err != nil || ctx.Err() != nil {
			return err
		}
	}
	return nil
}

func (f *faultRun) askLoneLeader(ctx context.Context) error {
	earlier := len(f.work.grants)
	leaders, err := f.rig.leaders(ctx)
	if err != nil {
		return err
	}
	leader := leaders["1"]
	at := (&nemesis{rig: f.rig}).index(leader)
	f.take(f.work.pools[0], at, attemptTimeout) // the connection is there
	for _, n := range f.rig.nodes {
		if n != leader {
			if err := n.Signal(syscall.SIGSTOP); err != nil {
				return err
			}
		}
	}
	var asking sync.WaitGroup
	for _, p := range f.work.pools[1:9] {
		asking.Go(func() {
			f.take(p, at, 150*time.Millisecond)
		})
	}
	asking.Wait()
	if err := leader.Kill(); err != nil {
		return err
	}
	for _, n := range f.rig.nodes {
		if n != leader {
			if err := n.Signal(syscall.SIGCONT); err != nil {
				return err
			}
		}
	}
	// What was acknowledged must be known to the successor, which must be there
	// before the old leader is back: that one's longer log would win.
	if nem := (&nemesis{rig: f.rig}); !nem.deposed(ctx, leader) {
		return fmt.Errorf("no successor of %s", leader.id)
	}
	c := &client{w: f.work, id: -1, rng: rand.New(rand.NewPCG(f.opt.seed, 8))}
	for _, g := range f.work.grants[earlier:] {
		if i := slices.IndexFunc(f.work.pools, func(p *pool) bool { return p.tenant.id == g.tenant && p.license == g.license }); i >= 0 {
			c.returnLease(ctx, held{f.work.pools[i], g.lease, g.count})
		}
	}
	if err := leader.start(); err != nil {
		return err
	}
	return f.rig.awaitHealthy(ctx)
}

// staleRounds bounds how often a deposed leader is tempted to answer.
const staleRounds = 10

// sceneStaleRead: a leader sleeps and is deposed; a seat is granted by its
// successor; reads then wait in the sleeper's sockets and are the first thing
// it sees when it wakes up.
func (f *faultRun) sceneStaleRead(ctx context.Context) error {
	nem := &nemesis{rig: f.rig, rng: rand.New(rand.NewPCG(f.opt.seed, 5))}
	for round := range staleRounds {
		leaders, err := f.rig.leaders(ctx)
		if err != nil {
			return err
		}
		sleeper := leaders["1"]
		p := f.work.pools[round]
		for i := range f.rig.nodes { // connections to all nodes are open
			f.work.readPool(-1, p, i, attemptTimeout)
		}
		if err := sleeper.Signal(syscall.SIGSTOP); err != nil {
			return err
		}
		deposed := nem.deposed(ctx, sleeper)
		awake := nem.index(nem.other(sleeper))
		granted := deposed && f.take(p, awake, 5*time.Second)
		wrong, err := f.wake(sleeper, p)
		if err != nil {
			return err
		}
		if granted && wrong {
			return f.rig.awaitHealthy(ctx)
		}
		if err := f.rig.awaitHealthy(ctx); err != nil {
			return err
		}
	}
	return nil
}

// wake sends reads to a sleeping node, wakes it, and reports whether one of
// them saw no seat in use.
func (f *faultRun) wake(sleeper *process, p *pool) (bool, error) {
	node := (&nemesis{rig: f.rig}).index(sleeper)
	var wrong atomic.Bool
	var reads sync.WaitGroup
	var sent sync.WaitGroup
	for range 48 {
		reads.Add(1)
		sent.Add(1)
		go func() {
			defer reads.Done()
			op := &operation{client: -1, pool: p, req: request{Kind: opRead}}
			sent.Done()
			ans := f.rig.gate.do(node, op.attempt(), 5*time.Second)
			var row mgmt.License
			if ans.fate == definite && ans.status == http.StatusOK && json.Unmarshal(ans.body, &row) == nil && row.InUse == 0 {
				wrong.Store(true)
				f.found.add(flawStale, "%s read %.200s after a seat was granted elsewhere", sleeper.id, ans.body)
			}
		}()
	}
	sent.Wait()
	time.Sleep(100 * time.Millisecond) // let the requests reach its sockets
	err := sleeper.Signal(syscall.SIGCONT)
	reads.Wait()
	return wrong.Load(), err
}

// sceneLocalExpiry: a follower sleeps through a heartbeat and wakes up after
// the lease would have expired without it. Between the two a checkout was
// refused; by the follower's own clock it would have to be granted.
func (f *faultRun) sceneLocalExpiry(ctx context.Context) error {
	watch, err := newExpiryWatch(ctx, f.rig, f.found, f.work, func() time.Time { return f.clock.start })
	if err != nil {
		return err
	}
	f.tenants = append(f.tenants, watch.tenant)
	s := &seatWatch{expiryWatch: watch, pool: watch.tenant.pools[0], rng: rand.New(rand.NewPCG(f.opt.seed, 6))}
	leaders, err := f.rig.leaders(ctx)
	if err != nil {
		return err
	}
	sleeper := (&nemesis{rig: f.rig, rng: s.rng}).other(leaders["1"])
	lease := s.take(ctx)
	if lease == nil {
		return fmt.Errorf("no seat in %s", s.pool.license)
	}
	sleep(ctx, time.Until(lease.ExpiresAt)-10*time.Second)
	if err := sleeper.Signal(syscall.SIGSTOP); err != nil {
		return err
	}
	if s.take(ctx) != nil {
		f.found.add(flawExpiry, "a second lease of one seat")
	}
	s.beat(ctx, lease.LeaseID, lease.ExpiresAt)
	sleep(ctx, time.Until(lease.ExpiresAt)+2*time.Second)
	if err := sleeper.Signal(syscall.SIGCONT); err != nil {
		return err
	}
	if err := f.rig.awaitHealthy(ctx); err != nil {
		return err
	}
	return f.busy(ctx, time.Second, nil)
}

// movedWithin is how long two nodes may take to move.
const movedWithin = 40 * time.Second

// sceneWrongNode: a node moves, and another one, whose folder was emptied, comes
// back where the first had been. Both must be members afterwards.
func (f *faultRun) sceneWrongNode(ctx context.Context) error {
	nem := &nemesis{rig: f.rig, rng: rand.New(rand.NewPCG(f.opt.seed, 9))}
	return f.busy(ctx, 3*time.Second, func(context.Context) error {
		soon, stop := context.WithTimeout(ctx, movedWithin)
		defer stop()
		if err := nem.takeEmpty(soon, 2, 1); err != nil {
			return err
		}
		return f.rig.awaitHealthy(soon)
	})
}

// lateRounds bounds how often a leader is tempted by late replies.
const lateRounds = 8

// sceneLateReplies: a leader that is cut off hears old answers for a while, and is
// read while its successor writes.
func (f *faultRun) sceneLateReplies(ctx context.Context) error {
	if err := f.busy(ctx, time.Second, nil); err != nil {
		return err
	}
	nem := &nemesis{rig: f.rig, found: f.found, gauges: f.gauges, rng: rand.New(rand.NewPCG(f.opt.seed, 10))}
	running, stop := context.WithCancel(ctx)
	gauging := f.startGauges(running, ctx, nem.outage)
	defer gauging.Wait()
	defer stop()
	for range lateRounds {
		if _, err := nem.lateReplies(ctx); err != nil || ctx.Err() != nil {
			return err
		}
		if err := nem.awaitService(ctx); err != nil {
			return err
		}
	}
	return nil
}
