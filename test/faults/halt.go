package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/plant"
)

// haltKind needs a server with the bug plant.MachinePanic.
var haltKind = faultKind{"halt-group", 1, (*nemesis).haltGroup}

// haltAdvice finds the nodes and the command's flags in the output of 'cluster status'.
var haltAdvice = regexp.MustCompile(`Stopped by a panic: .* on (n\d(?:, n\d)+) .*'cluster skip-entry --data-dir DIR (--group \d+ --entry \d+)'`)

// haltGroup sends a checkout that makes a group's machine panic, checks that only this group stops,
// and follows the runbook CloudlicensesReplicaHalted.
func (n *nemesis) haltGroup(ctx context.Context) (strike, error) {
	t, err := n.rig.createTenant(ctx, tenantSpec{"poison-" + strconv.Itoa(len(n.strikes)), entitlement{1, 0}, 1})
	if err != nil {
		return strike{}, err
	}
	checkout := func(user string) attempt {
		return (&operation{pool: t.pools[0], key: "key-" + user, req: request{Kind: opCheckout, User: user, Count: 1}}).attempt()
	}
	n.rig.gate.do(0, checkout(plant.MachinePanic), attemptTimeout)
	if err = errors.Join(n.othersServe(ctx, t.group), n.skipEntry(ctx)); err == nil {
		_, err = n.rig.ask(ctx, checkout("next")) // the only seat, which the half-applied checkout had taken
	}
	if err != nil {
		n.found.add(flawRecovery, "after a panic in group %s: %v", t.group, err)
	}
	return strike{Target: "group " + t.group, Effective: err == nil}, err
}

// othersServe checks that every node serves the tenants of all groups but one.
func (n *nemesis) othersServe(ctx context.Context, group string) error {
	return await(ctx, "the other groups serve", readyWithin, func() error {
		for _, g := range n.gauges {
			read := (&operation{pool: g.tenant.pools[0], req: request{Kind: opRead}}).attempt()
			for i, p := range n.rig.nodes {
				if g.tenant.group != group && n.rig.gate.do(i, read, attemptTimeout).status != http.StatusOK {
					return fmt.Errorf("%s does not serve group %s", p.id, g.tenant.group)
				}
			}
		}
		return nil
	})
}

// skipEntry does what 'cluster status' advises for a group that a panic has stopped.
func (n *nemesis) skipEntry(ctx context.Context) error {
	var advice []string
	err := await(ctx, "advice for a halted group", readyWithin, func() error {
		status, err := n.rig.operate(n.rig.nodes[0], "cluster", "status")
		if advice = haltAdvice.FindStringSubmatch(string(status)); advice == nil {
			return errors.Join(err, errors.New(string(status)))
		}
		return nil
	})
	if err != nil {
		return err
	}
	var others []*process
	for _, p := range n.rig.nodes {
		if !slices.Contains(strings.Split(advice[1], ", "), p.id) {
			others = append(others, p)
			continue
		}
		if _, err := n.rig.run(append([]string{"cluster", "skip-entry", "--data-dir", p.dir}, strings.Fields(advice[2])...)...); err != nil {
			return err
		}
		if err := n.restart(ctx, p); err != nil {
			return err
		}
	}
	for _, p := range others { // they halt when they learn that the entry is committed, and need no approval
		if err := n.restart(ctx, p); err != nil {
			return err
		}
	}
	return nil
}

// restart stops a node in good order, starts it, and waits until it is ready.
func (n *nemesis) restart(ctx context.Context, p *process) error {
	if err := errors.Join(p.Terminate(drainWithin), p.start()); err != nil {
		return err
	}
	return await(ctx, p.id+" is ready", readyWithin, func() error { return n.rig.op.ready(ctx, p.admin) })
}
