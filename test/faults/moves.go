package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

// moveKinds change in which groups tenants are.
var moveKinds = []faultKind{
	{"add-group", 1, (*nemesis).addGroup},
	{"move-tenant", 2, func(n *nemesis, ctx context.Context) (strike, error) { return n.moveTenant(ctx, 0, false) }},
	{"kill-in-move", 3, func(n *nemesis, ctx context.Context) (strike, error) { return n.moveTenant(ctx, 0, true) }},
}

const (
	// mostAdded bounds the groups that a run adds: each costs the machine something.
	mostAdded = 2
	// tenantMovedWithin bounds a tenant's move, with the attempts that a kill spoils.
	tenantMovedWithin = 2 * readyWithin
)

// addGroup adds a group, unless there are enough, and moves a tenant to the latest one.
func (n *nemesis) addGroup(ctx context.Context) (strike, error) {
	if n.rig.added < mostAdded {
		if _, err := n.rig.operate(n.other(nil), "cluster", "add-group"); err != nil {
			return strike{}, err
		}
		n.rig.added++
	}
	return n.moveTenant(ctx, n.rig.cfg.groups+n.rig.added, false)
}

// moveTenant moves a tenant under load to a group, or to any other than its own. With kill, the leader of the
// source, of the target or of the directory dies meanwhile.
func (n *nemesis) moveTenant(ctx context.Context, to int, kill bool) (strike, error) {
	movable := slices.DeleteFunc(slices.Clone(n.tenants), func(t *tenant) bool { return t.beacon != "" }) // those stand for their groups
	t, groups := movable[n.rng.IntN(len(movable))], n.rig.cfg.groups+n.rig.added
	if n.seated != nil && n.rng.IntN(2) == 0 {
		t = n.seated[n.rng.IntN(len(n.seated))]
	}
	if from, _ := strconv.Atoi(t.group); to == 0 || to == from {
		to = 1 + (from+n.rng.IntN(max(1, groups-1)))%groups
	}
	s, target := strike{Target: t.id, Detail: fmt.Sprintf("from group %s to %d", t.group, to)}, strconv.Itoa(to)
	leaders, err := n.rig.leaders(ctx)
	if err != nil {
		return s, err
	}
	victim := leaders[[]string{t.group, target, "0"}[n.rng.IntN(3)]]
	asked, killed := n.other(victim), make(chan error, 1)
	if wait := n.between(0, 80*time.Millisecond); kill {
		go func() { killed <- n.killWhileCopying(ctx, asked, victim, wait) }()
	} else {
		killed <- nil
	}
	_, failed := n.rig.operate(asked, "cluster", "move-tenant", t.id, "--to", target, "--wait", tenantMovedWithin.String())
	err = <-killed
	var now mgmt.Tenant
	if over := await(ctx, "the end of the move", tenantMovedWithin, func() (err error) {
		if all, err := n.rig.op.linearizable(asked.admin).Placement(ctx); err != nil || len(all.Moving) > 0 {
			return errors.Join(errors.New("a tenant still moves"), err)
		}
		now, err = n.rig.op.linearizable(asked.admin).ShowTenant(ctx, t.id)
		return err
	}); over != nil {
		n.found.add(flawRecovery, "%s %s: %v", t.id, s.Detail, over)
		return s, over
	}
	t.group = strconv.FormatInt(now.Group, 10)
	s.Effective = t.group == target
	return s, errors.Join(failed, err)
}

// killWhileCopying kills a node some time after a copy has begun, and starts it again.
func (n *nemesis) killWhileCopying(ctx context.Context, asked, victim *process, wait time.Duration) error {
	for giveUp := time.Now().Add(5 * time.Second); time.Now().Before(giveUp) && ctx.Err() == nil; sleep(ctx, 2*time.Millisecond) {
		if now, err := n.rig.op.linearizable(asked.admin).Placement(ctx); err == nil && len(now.Moving) > 0 && mgmt.Value(now.Moving[0].Move).Stage != "waiting" {
			break
		}
	}
	sleep(ctx, wait)
	if err := victim.Kill(); err != nil {
		return err
	}
	sleep(ctx, time.Second)
	return victim.start()
}
