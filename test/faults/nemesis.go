package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/child"
)

// strike is one fault and what came of it.
type strike struct {
	Kind      string   `json:"kind"`
	Target    string   `json:"target"`
	AtSeconds float64  `json:"at_seconds"`
	Effective bool     `json:"effective"` // observed from outside, not assumed
	Detail    string   `json:"detail,omitempty"`
	Outages   []outage `json:"outages,omitempty"`
	// TookMillis is how long the fault or the procedure lasted.
	TookMillis int64 `json:"took_ms"`
	// WholeMillis is how long the cluster took, once the fault was healed, until
	// every node served again.
	WholeMillis int64 `json:"whole_again_ms"`
}

// faultKind is one way to hurt a cluster. strike applies it, observes that it
// works, and heals it again.
type faultKind struct {
	name   string
	weight int
	strike func(*nemesis, context.Context) (strike, error)
}

// faultKinds are those that need loopback alone.
var faultKinds = []faultKind{
	{"kill-leader", 4, func(n *nemesis, ctx context.Context) (strike, error) { return n.kill(ctx, true) }},
	{"kill-follower", 2, func(n *nemesis, ctx context.Context) (strike, error) { return n.kill(ctx, false) }},
	{"pause-leader", 4, func(n *nemesis, ctx context.Context) (strike, error) { return n.pause(ctx, true) }},
	{"pause-follower", 2, func(n *nemesis, ctx context.Context) (strike, error) { return n.pause(ctx, false) }},
	{"pause-quorum", 1, (*nemesis).pauseQuorum},
	{"drain-leader", 2, (*nemesis).drain},
	{"restart-all", 1, (*nemesis).restartAll},
}

// nemesis hurts the cluster from a seed.
type nemesis struct {
	rig     *rig
	prober  *prober
	gauges  []*gauge
	work    *workload
	tenants []*tenant // of work
	seated  []*tenant // of the guests who wait and borrow, and of the jobs
	found   *findings
	rng     *rand.Rand
	clock   clock
	kinds   []faultKind
	strikes []strike
	// inOrder makes rampage go through the kinds once, as they are listed.
	inOrder bool

	mu       sync.Mutex
	striking bool
	calmFrom time.Time // when the last fault was healed
	latest   string    // kind of the latest fault; empty: none yet
	// excused is set while a group may have no majority, and majoritySince is when that has last changed.
	excused       bool
	majoritySince time.Time
	// longest is for how long no write of a group was acknowledged, in
	// milliseconds, by the kind of the latest fault at that time.
	longest map[string]float64
	// struck is told of each strike as it ends.
	struck func(strike)
}

// calm is the least time the cluster gets between two faults.
const calm = 500 * time.Millisecond

// between returns a random time of at least low and less than high.
func (n *nemesis) between(low, high time.Duration) time.Duration {
	return low + time.Duration(n.rng.Int64N(int64(high-low)))
}

// rampage strikes until ctx ends: each kind once in random order, then at
// random by weight. It leaves the cluster healed. One fault at a time: a
// minority is hurt, except where a kind says otherwise.
func (n *nemesis) rampage(ctx, hard context.Context) {
	n.checkConditions(hard)
	order := n.rng.Perm(len(n.kinds))
	for i := 0; ctx.Err() == nil; i++ {
		kind, repeats := n.draw()
		switch {
		case (n.inOrder || !repeats) && i == len(n.kinds):
			return
		case n.inOrder:
			kind = n.kinds[i]
		case i < len(order):
			kind = n.kinds[order[i]]
		}
		at := n.clock.now()
		n.setCalm(false, kind.name)
		n.excuse(true, kind.name, slices.Concat(stopsMajority, restartsMajority))
		s, err := kind.strike(n, hard)
		n.excuse(false, kind.name, stopsMajority)
		s.Kind, s.AtSeconds = kind.name, float64(at/1e6)/1e3
		s.TookMillis = (n.clock.now() - at) / 1e6
		if err != nil {
			s.Detail = strings.TrimSpace(s.Detail + " " + err.Error())
		}
		healed := time.Now()
		err = n.awaitService(hard)
		n.excuse(false, kind.name, restartsMajority)
		s.WholeMillis = time.Since(healed).Milliseconds()
		n.strikes = append(n.strikes, s)
		if n.struck != nil {
			n.struck(s)
		}
		if err != nil {
			n.found.add(flawRecovery, "after %s of %s: %v", s.Kind, s.Target, err)
			return
		}
		n.setCalm(true, kind.name)
		sleep(ctx, n.between(calm, 4*calm))
	}
}

func (n *nemesis) setCalm(calm bool, latest string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.striking, n.calmFrom, n.latest = !calm, time.Now(), latest
}

// calmSince returns since when no fault is in force: now, while one is.
func (n *nemesis) calmSince() time.Time {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.striking {
		return time.Now()
	}
	return n.calmFrom
}

// draw chooses a kind by weight, if any has one.
func (n *nemesis) draw() (faultKind, bool) {
	total := 0
	for _, k := range n.kinds {
		total += k.weight
	}
	at := n.rng.IntN(max(total, 1))
	for _, k := range n.kinds {
		if at -= k.weight; at < 0 {
			return k, true
		}
	}
	return faultKind{}, false
}

// victim chooses a random group's leader, or a node that follows it, and returns
// it with the license groups it leads.
func (n *nemesis) victim(ctx context.Context, leader bool) (*process, []string, error) {
	var chosen *process
	var led []string
	err := await(ctx, "leaders", 10*time.Second, func() error {
		leaders, err := n.rig.leaders(ctx)
		if err != nil {
			return err
		}
		group := fmt.Sprint(1 + n.rng.IntN(n.rig.cfg.groups))
		chosen = leaders[group]
		if !leader {
			chosen = n.follower(ctx, chosen)
		}
		led = nil
		for g, l := range leaders {
			if l == chosen {
				led = append(led, g)
			}
		}
		return nil
	})
	return chosen, led, err
}

// other returns a random node that is not n.
func (n *nemesis) other(not *process) *process {
	for {
		if p := n.rig.nodes[n.rng.IntN(len(n.rig.nodes))]; p != not {
			return p
		}
	}
}

// follower returns a node that votes in a group which p leads; any other than p
// where none is known.
func (n *nemesis) follower(ctx context.Context, p *process) *process {
	view, _ := n.rig.op.at(p.admin).Cluster(ctx)
	for _, g := range view.Groups {
		if mgmt.Value(g.Leader) != p.id {
			continue
		}
		for _, i := range n.rng.Perm(len(g.Replicas)) {
			if q := n.rig.node(g.Replicas[i].Node); q != nil && g.Replicas[i].Role == "follower" {
				return q
			}
		}
	}
	return n.other(p)
}

// kill sends SIGKILL, waits for the survivors to take over, and restarts.
func (n *nemesis) kill(ctx context.Context, leader bool) (strike, error) {
	p, led, err := n.victim(ctx, leader)
	if err != nil {
		return strike{}, err
	}
	s := strike{Target: p.id}
	dead := n.between(time.Second, 4*time.Second)
	p.ExpectExit()
	if err := p.Signal(syscall.SIGKILL); err != nil {
		return s, err
	}
	outages := n.prober.measure(ctx, "kill", led, p)
	if err := p.AwaitExit(10 * time.Second); err != nil {
		return s, err
	}
	s.Effective = refuses(p.http)
	s.Outages = <-outages
	s.Effective = s.Effective && n.deposed(ctx, p)
	sleep(ctx, dead)
	return s, p.start()
}

// pause stops a process for a while; what waits in its sockets is handled when
// it wakes up, by then maybe deposed.
func (n *nemesis) pause(ctx context.Context, leader bool) (strike, error) {
	p, led, err := n.victim(ctx, leader)
	if err != nil {
		return strike{}, err
	}
	s := strike{Target: p.id}
	asleep := time.After(n.between(time.Second, 5*time.Second))
	if err := p.Signal(syscall.SIGSTOP); err != nil {
		return s, err
	}
	outages := n.prober.measure(ctx, "pause", led, p)
	s.Effective = n.silent(ctx, p)
	select {
	case s.Outages = <-outages:
		s.Effective = s.Effective && n.deposed(ctx, p)
		<-asleep
		return s, p.Signal(syscall.SIGCONT)
	case <-asleep: // too short a nap to be deposed
		err := p.Signal(syscall.SIGCONT)
		s.Outages = <-outages
		return s, err
	}
}

// pauseQuorum stops all nodes but one: nothing may be granted meanwhile.
func (n *nemesis) pauseQuorum(ctx context.Context) (strike, error) {
	awake := n.rng.IntN(len(n.rig.nodes))
	s := strike{Target: "all but " + n.rig.nodes[awake].id, Effective: true}
	for i, p := range n.rig.nodes {
		if i != awake {
			if err := p.Signal(syscall.SIGSTOP); err != nil {
				return s, err
			}
		}
	}
	for i, p := range n.rig.nodes {
		s.Effective = s.Effective && (i == awake || n.silent(ctx, p))
	}
	sleep(ctx, n.between(500*time.Millisecond, 2500*time.Millisecond))
	var failed error
	for i, p := range n.rig.nodes {
		if i != awake {
			if err := p.Signal(syscall.SIGCONT); err != nil {
				failed = err
			}
		}
	}
	return s, failed
}

// drainWithin bounds a graceful stop.
const drainWithin = 20 * time.Second

// drain sends SIGTERM to a leader: it hands over, answers and exits with 0.
func (n *nemesis) drain(ctx context.Context) (strike, error) {
	p, led, err := n.victim(ctx, true)
	if err != nil {
		return strike{}, err
	}
	s := strike{Target: p.id}
	gone := make(chan struct{})
	outages := n.prober.watch(ctx, "drain", led, gone, p)
	began := time.Now()
	if err := p.Terminate(drainWithin); err != nil {
		n.found.add(flawExit, "%s after SIGTERM: %v\n%s", p.id, err, p.logTail(8))
		p.End()
	}
	s.Detail = fmt.Sprintf("exited after %d ms", time.Since(began).Milliseconds())
	close(gone)
	s.Effective = refuses(p.http)
	s.Outages = <-outages
	s.Effective = s.Effective && n.deposed(ctx, p)
	return s, p.start()
}

// restartAll kills every node at one moment: what was acknowledged is on disk.
func (n *nemesis) restartAll(context.Context) (strike, error) {
	s := strike{Target: "all", Effective: true}
	for _, p := range n.rig.nodes {
		p.ExpectExit()
	}
	for _, p := range n.rig.nodes {
		if err := p.Signal(syscall.SIGKILL); err != nil {
			return s, err
		}
	}
	for _, p := range n.rig.nodes {
		if err := p.AwaitExit(10 * time.Second); err != nil {
			return s, err
		}
		s.Effective = s.Effective && refuses(p.http)
	}
	for _, i := range n.rng.Perm(len(n.rig.nodes)) {
		if err := n.rig.nodes[i].start(); err != nil {
			return s, err
		}
	}
	return s, nil
}

// refuses reports whether nobody listens at the URL's address.
func refuses(url string) bool {
	c, err := net.DialTimeout("tcp", url[strings.Index(url, "://")+3:], time.Second)
	if err != nil {
		return true
	}
	_ = c.Close()
	return false
}

// silent reports whether a node does not answer although it exists. More looks
// than one: a process is stopped thread by thread, and may answer until the
// last is.
func (n *nemesis) silent(ctx context.Context, p *process) bool {
	for range 20 {
		if _, err := n.rig.op.within(p.admin, 300*time.Millisecond).Health(ctx); err != nil {
			return true
		}
		sleep(ctx, 5*time.Millisecond)
	}
	return false
}

// deposed reports whether the others see the node lead nothing.
func (n *nemesis) deposed(ctx context.Context, p *process) bool {
	err := await(ctx, p.id+" deposed", 5*time.Second, func() error {
		for _, q := range n.rig.nodes {
			if q == p || !q.Serving() {
				continue
			}
			view, err := n.rig.op.at(q.admin).Cluster(ctx)
			if err != nil {
				return err
			}
			for _, g := range view.Groups {
				if mgmt.Value(g.Leader) == p.id {
					return fmt.Errorf("%s still sees it lead group %d", q.id, g.ID)
				}
			}
			return nil
		}
		return child.ErrNotRunning
	})
	return err == nil
}

// installed reports whether a program is there to be used.
func installed(name string) bool {
	_, err := exec.LookPath(name)
	return err == nil
}
