package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

// partitionKinds need network namespaces. Clients reach every node throughout,
// a cut-off leader included.
var partitionKinds = []faultKind{
	{"isolate-leader", 4, func(n *nemesis, ctx context.Context) (strike, error) { return n.isolate(ctx, true) }},
	{"isolate-follower", 2, func(n *nemesis, ctx context.Context) (strike, error) { return n.isolate(ctx, false) }},
	{"mute-leader", 2, func(n *nemesis, ctx context.Context) (strike, error) { return n.oneWay(ctx, true) }},
	{"deafen-leader", 2, func(n *nemesis, ctx context.Context) (strike, error) { return n.oneWay(ctx, false) }},
	{"split", 3, (*nemesis).split},
	{"late-replies", 3, (*nemesis).lateReplies},
}

func (n *nemesis) index(p *process) int {
	for i, q := range n.rig.nodes {
		if q == p {
			return i
		}
	}
	return -1
}

// isolate cuts a node off from all its peers for a while.
func (n *nemesis) isolate(ctx context.Context, leader bool) (strike, error) {
	p, led, err := n.victim(ctx, leader)
	if err != nil {
		return strike{}, err
	}
	s := strike{Target: p.id}
	at := n.index(p)
	if err := n.rig.cfg.network.isolate(at, true); err != nil {
		return s, err
	}
	outages := n.prober.measure(ctx, "isolate", led, p)
	s.Effective = !n.rig.cfg.network.reaches(at, n.rig.address(n.index(n.other(p))).raft)
	s.Outages = <-outages
	s.Effective = s.Effective && n.deposed(ctx, p)
	sleep(ctx, n.between(time.Second, 4*time.Second))
	return s, n.rig.cfg.network.isolate(at, false)
}

// oneWay drops one direction only between a leader and all its peers: what the
// leader sends (mute) or what it would hear.
func (n *nemesis) oneWay(ctx context.Context, mute bool) (strike, error) {
	p, led, err := n.victim(ctx, true)
	if err != nil {
		return strike{}, err
	}
	s := strike{Target: p.id}
	if err := n.setOneWay(p, mute, true); err != nil {
		return s, errors.Join(err, n.setOneWay(p, mute, false))
	}
	outages := n.prober.measure(ctx, "one-way", led, p)
	if other := n.other(p); mute {
		s.Effective = !n.rig.cfg.network.reaches(n.index(p), n.rig.address(n.index(other)).raft)
	} else {
		s.Effective = !n.rig.cfg.network.reaches(n.index(other), n.rig.address(n.index(p)).raft)
	}
	s.Outages = <-outages
	sleep(ctx, n.between(time.Second, 4*time.Second))
	return s, n.setOneWay(p, mute, false)
}

func (n *nemesis) setOneWay(p *process, mute, cut bool) error {
	var failed error
	at := n.index(p)
	for i := range n.rig.nodes {
		if i == at {
			continue
		}
		from, to := at, i
		if !mute {
			from, to = i, at
		}
		failed = errors.Join(failed, n.rig.cfg.network.mute(from, to, cut))
	}
	return failed
}

// split cuts the cluster in two, with two nodes at least on each side. Now and
// then that lasts until either side has given the other up for dead.
func (n *nemesis) split(ctx context.Context) (strike, error) {
	who := n.rng.Perm(len(n.rig.nodes))
	apart, rest := who[:2], who[2:]
	s := strike{Target: n.rig.nodes[apart[0]].id + " and " + n.rig.nodes[apart[1]].id}
	lasts := n.between(3*time.Second, 10*time.Second)
	if n.rng.IntN(3) == 0 {
		lasts = n.between(40*time.Second, 50*time.Second)
	}
	if err := n.rig.cfg.network.split(apart, true); err != nil {
		return s, errors.Join(err, n.rig.cfg.network.split(apart, false))
	}
	s.Effective = !n.rig.cfg.network.reaches(apart[0], n.rig.address(rest[0]).raft) && !n.rig.cfg.network.reaches(rest[1], n.rig.address(apart[1]).raft)
	sleep(ctx, lasts)
	s.Detail = fmt.Sprintf("for %.0f s", lasts.Seconds())
	if view, err := n.rig.op.at(n.rig.nodes[apart[0]].admin).Cluster(ctx); err == nil {
		s.Detail += ", the others are then " + member(view, n.rig.nodes[rest[0]].id).State
	}
	return s, n.rig.cfg.network.split(apart, false)
}

// lateReplies lets one follower's answers reach its leader later and later, so
// slowly that the leader stays in office, and then keeps the leader from sending
// to anybody. For as long as old answers arrive it may believe that it leads,
// while the others have a new leader: its reads must not be stale.
func (n *nemesis) lateReplies(ctx context.Context) (strike, error) {
	p, _, err := n.victim(ctx, true)
	if err != nil {
		return strike{}, err
	}
	n.haste(true)
	defer n.haste(false)
	leader, follower := n.index(p), n.index(n.follower(ctx, p))
	late := n.between(400*time.Millisecond, 1500*time.Millisecond)
	s := strike{Target: p.id, Detail: fmt.Sprintf("answers of %s up to %d ms late", n.rig.nodes[follower].id, late.Milliseconds())}
	line, err := n.rig.cfg.network.slow(follower, leader)
	if err != nil {
		return s, err
	}
	const steps, step = 60, 25 * time.Millisecond
	for i := range steps {
		line.delay.Store(int64(late) * int64(i+1) / steps)
		sleep(ctx, step)
	}
	leads := n.leadsSomething(ctx, p)
	err = n.gag(leader, follower, true)
	s.Effective = err == nil && leads && line.held.Load() > 0
	sleep(ctx, late+time.Second)
	s.Effective = s.Effective && n.deposed(ctx, p)
	return s, errors.Join(err, n.gag(leader, follower, false), line.close())
}

// haste has the gauges be written and read without a pause.
func (n *nemesis) haste(on bool) {
	for _, g := range n.gauges {
		g.hasty.Store(on)
	}
}

// gag drops what the leader sends to its peers, and what all of them but one
// follower send to it.
func (n *nemesis) gag(leader, follower int, cut bool) error {
	failed := make(chan error)
	for i := range n.rig.nodes { // all at once
		go func() {
			if i == leader {
				failed <- nil
				return
			}
			err := n.rig.cfg.network.mute(leader, i, cut)
			if i != follower {
				err = errors.Join(err, n.rig.cfg.network.mute(i, leader, cut))
			}
			failed <- err
		}()
	}
	var err error
	for range n.rig.nodes {
		err = errors.Join(err, <-failed)
	}
	return err
}

// leadsSomething reports whether a node holds itself for a group's leader.
func (n *nemesis) leadsSomething(ctx context.Context, p *process) bool {
	view, err := n.rig.op.at(p.admin).Cluster(ctx)
	return err == nil && slices.ContainsFunc(view.Groups, func(g mgmt.Group) bool { return mgmt.Value(g.Leader) == p.id })
}
