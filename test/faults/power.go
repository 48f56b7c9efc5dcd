package main

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"time"
)

// powerKinds need root, and disks that can be paused.
var powerKinds = []faultKind{
	{"power-loss", 1, func(n *nemesis, ctx context.Context) (strike, error) { return n.losePower(ctx, false) }},
	{"power-loss-in-pause", 1, func(n *nemesis, ctx context.Context) (strike, error) { return n.losePower(ctx, true) }},
}

// headStart is how long the other nodes get to elect leaders before the former leader has power again.
const headStart = 10 * time.Second

// losePower ends all nodes at one moment, and discards what they have written but not synced. With pause, all disks
// but a leader's are paused shortly before, so the others can have acknowledged nothing since. That leader starts last, since its
// longer log would win the election and hide a loss.
func (n *nemesis) losePower(ctx context.Context, pause bool) (s strike, err error) {
	s.Target = "all"
	n.rig.killAll()
	var disks []*fickleDisk
	var last *process
	defer func() {
		n.rig.killAll()
		for _, d := range disks {
			err = errors.Join(err, d.keep(), d.close())
		}
		err = errors.Join(err, n.startAll(ctx, last))
	}()
	for _, p := range n.rig.nodes {
		d, err := newFickleDisk(p.dir, "has_journal")
		if err != nil {
			return s, err
		}
		disks = append(disks, d)
	}
	for i, p := range n.rig.nodes {
		if err := p.start(disks[i].within()...); err != nil {
			return s, err
		}
	}
	if err := n.awaitService(ctx); err != nil {
		return s, err
	}
	sleep(ctx, n.between(time.Second, 3*time.Second))
	if last, _, err = n.victim(ctx, true); err != nil {
		return s, err
	}
	s.Detail = last.id + " starts last"
	if pause {
		for _, p := range n.rig.nodes {
			if p != last {
				defer p.disk.Pause()()
			}
		}
		sleep(ctx, n.between(300*time.Millisecond, 600*time.Millisecond))
	}
	n.rig.killAll()
	err = cutPower(disks)
	s.Effective = err == nil
	return s, err
}

// killAll ends all nodes at one moment.
func (r *rig) killAll() {
	for _, p := range r.nodes {
		p.ExpectExit()
		_ = p.Signal(syscall.SIGKILL) // it may have ended already
	}
	for _, p := range r.nodes {
		p.End()
	}
}

// startAll starts all nodes, but one only when the others have elected leaders; last may be nil.
func (n *nemesis) startAll(ctx context.Context, last *process) (err error) {
	for _, p := range n.rig.nodes {
		if p != last {
			err = errors.Join(err, p.start())
		}
	}
	if last == nil {
		return err
	}
	_ = await(ctx, "leaders", headStart, func() error { // two nodes whose clocks disagree elect none
		_, err := n.rig.leaders(ctx)
		return err
	})
	return errors.Join(err, last.start())
}

// cutPower discards all that was not synced, and mounts the disks again. It fails if a write of its own survives.
func cutPower(disks []*fickleDisk) (err error) {
	unsynced := func(d *fickleDisk) string { return filepath.Join(d.seen(), "unsynced") }
	for _, d := range disks {
		err = errors.Join(err, os.WriteFile(unsynced(d), []byte("lost"), 0o600), shutDownFileSystem(d.seen()))
	}
	for _, d := range disks {
		err = errors.Join(err, d.forget())
		if left, _ := os.ReadFile(unsynced(d)); string(left) == "lost" {
			err = errors.Join(err, errors.New("a write without a sync has survived the power loss"))
		}
		err = errors.Join(err, os.RemoveAll(unsynced(d)))
	}
	return err
}
