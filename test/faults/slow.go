package main

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"
)

// slowKinds delay the syncs of running nodes.
var slowKinds = []faultKind{
	{"pause-disks", 2, (*nemesis).pauseDisks},
	{"hang-disk", 1, (*nemesis).hangDisk},
	{"throttle-disk", 1, (*nemesis).throttleDisk},
}

// After a pause of all disks, checkouts must go on within resumedWithin and the time of resumeSyncs syncs.
const (
	resumedWithin = 2 * time.Second
	resumeSyncs   = 4
)

// pauseDisks holds the syncs of all nodes, as a snapshot of a shared volume does. That must cost its own length, and no more.
func (n *nemesis) pauseDisks(ctx context.Context) (strike, error) {
	before, err := n.rig.terms(ctx)
	if err != nil {
		return strike{}, err
	}
	lasts := n.between(2500*time.Millisecond, 12*time.Second)
	s := strike{Target: "all"}
	var resumes []func()
	for _, p := range n.rig.nodes {
		resumes = append(resumes, p.disk.Pause())
	}
	sleep(ctx, time.Second) // for what was past its sync
	done := n.gauges[0].done.Load()
	sleep(ctx, lasts-time.Second)
	s.Effective = n.gauges[0].done.Load() == done
	for _, resume := range resumes {
		resume()
	}
	s.Outages = <-n.prober.measure(ctx, "disks", slices.Sorted(maps.Keys(n.prober.beacons)))
	allowed := resumedWithin + resumeSyncs*n.rig.cfg.syncOf(slowNodeAt)
	for _, o := range s.Outages {
		if o.Millis > float64(allowed.Milliseconds()) {
			n.found.add(flawOutage, "group %s served %.0f ms after a pause of all disks; allowed: %s", o.Group, o.Millis, allowed)
		}
	}
	after, err := n.rig.terms(ctx)
	s.Detail = fmt.Sprintf("for %.1f s, %d elections", lasts.Seconds(), after-before)
	return s, err
}

// hangDisk holds the syncs of a leader until others serve its groups.
func (n *nemesis) hangDisk(ctx context.Context) (strike, error) {
	p, led, err := n.victim(ctx, true)
	if err != nil {
		return strike{}, err
	}
	s, delayed := strike{Target: p.id}, p.disk.Delayed()
	defer p.disk.Pause()()
	sleep(ctx, 500*time.Millisecond) // for what was past its sync
	s.Outages = <-n.prober.measure(ctx, "hang", led)
	s.Effective = p.disk.Delayed() > delayed && n.deposed(ctx, p)
	sleep(ctx, n.between(time.Second, 4*time.Second))
	return s, nil
}

// throttledSync is the time of a sync on a cloud volume that has used up its credits.
const throttledSync = 900 * time.Millisecond

// throttleDisk slows a leader's syncs down until it has handed its groups over.
func (n *nemesis) throttleDisk(ctx context.Context) (strike, error) {
	p, _, err := n.victim(ctx, true)
	if err != nil {
		return strike{}, err
	}
	s, delayed := strike{Target: p.id}, p.disk.Delayed()
	p.disk.SetDelay(throttledSync)
	defer p.disk.SetDelay(n.rig.cfg.syncOf(n.index(p)))
	if c := n.rig.cfg; c.slowNode && c.wrongClock { // no other voter is fit to lead
		sleep(ctx, sidelinedWithin/2)
	} else {
		n.expectSidelined(ctx, p, flawSlow, "disk is slow")
	}
	s.Effective = p.disk.Delayed() > delayed
	return s, nil
}
