package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// clockKinds shift all nodes' clocks alike, and skewKinds only some. Neither touches the machine's own.
var (
	clockKinds = []faultKind{{"clocks-ahead", 1, (*nemesis).clocksAhead}}
	skewKinds  = []faultKind{{"skew-clock", 1, (*nemesis).skewClock}, {"clocks-apart", 1, (*nemesis).clocksApart}}
)

// skewClock restarts a node with a clock that is seconds off: it may follow,
// but not lead, or time would jump and leases with it.
func (n *nemesis) skewClock(ctx context.Context) (strike, error) {
	p, _, err := n.victim(ctx, true)
	if err != nil {
		return strike{}, err
	}
	offset := n.between(2*time.Second, 30*time.Second)
	if n.rng.IntN(2) == 0 {
		offset = -offset
	}
	s := strike{Target: p.id, Detail: "by " + offset.String()}
	if err := p.Kill(); err != nil {
		return s, err
	}
	if err := p.startWith("--clock-offset", offset.String()); err != nil {
		return s, err
	}
	if err := n.rig.awaitHealthy(ctx); err != nil {
		n.found.add(flawRecovery, "with the clock of %s %s off: %v", p.id, offset, err)
	}
	s.Effective = true
	for range 4 {
		sleep(ctx, n.between(400*time.Millisecond, 1200*time.Millisecond))
		if !n.deposed(ctx, p) {
			n.found.add(flawClock, "%s leads with a clock %s off", p.id, offset)
			break
		}
	}
	if err := p.Kill(); err != nil {
		return s, err
	}
	return s, p.start()
}

// setClocks shifts the clocks of running nodes and waits until they have noticed.
func (n *nemesis) setClocks(ctx context.Context, offset time.Duration, nodes ...*process) error {
	for _, p := range nodes {
		path := n.rig.clockFile(p.id)
		if err := os.WriteFile(path+".new", []byte(offset.String()), 0o600); err != nil {
			return err
		}
		if err := os.Rename(path+".new", path); err != nil {
			return err
		}
	}
	return await(ctx, "a look at the clock", 2*time.Second, func() error {
		for _, p := range nodes {
			if !wasRead(n.rig.clockFile(p.id)) {
				return fmt.Errorf("%s has not read its clock's offset", p.id)
			}
		}
		return nil
	})
}

// wasRead reports whether a file was read since it was written.
func wasRead(path string) bool {
	var st unix.Stat_t
	return unix.Stat(path, &st) == nil && st.Atim.Nano() > st.Mtim.Nano()
}

// clocksAhead has all clocks jump an hour ahead and, seconds later, back, as a bad
// source of time does. Time must neither stay there nor stand still: who watches
// leases expire would see it.
func (n *nemesis) clocksAhead(ctx context.Context) (strike, error) {
	s := strike{Target: "all", Detail: "by 1h for 5s"}
	err := n.setClocks(ctx, time.Hour, n.rig.nodes...)
	s.Effective = err == nil
	sleep(ctx, 5*time.Second)
	return s, errors.Join(err, n.setClocks(ctx, 0, n.rig.nodes...))
}

// clocksApart puts one clock ahead and another one behind for a while. Service
// goes on: most clocks are right, or at least one is.
func (n *nemesis) clocksApart(ctx context.Context) (strike, error) {
	who := n.rng.Perm(len(n.rig.nodes))
	ahead, behind := n.rig.nodes[who[0]], n.rig.nodes[who[1]]
	s := strike{Target: ahead.id + " and " + behind.id, Detail: "by +2s and -2s"}
	err := errors.Join(n.setClocks(ctx, 2*time.Second, ahead), n.setClocks(ctx, -2*time.Second, behind))
	s.Effective = err == nil
	sleep(ctx, n.between(4*time.Second, 10*time.Second))
	if err := n.awaitService(ctx); err != nil {
		n.found.add(flawRecovery, "with the clock of %s ahead and that of %s behind: %v", ahead.id, behind.id, err)
	}
	return s, errors.Join(err, n.setClocks(ctx, 0, ahead, behind))
}
