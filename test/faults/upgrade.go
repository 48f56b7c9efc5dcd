package main

import (
	"context"
	"fmt"

	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

// upgradeSteps take a cluster from one release to the next while clients work: there,
// back, there again, and then to the next one's format, from which there is no way back.
var upgradeSteps = []faultKind{
	{"upgrade", 1, func(n *nemesis, ctx context.Context) (strike, error) { return n.roll(ctx, false) }},
	{"go-back", 1, func(n *nemesis, ctx context.Context) (strike, error) { return n.roll(ctx, true) }},
	{"upgrade-again", 1, func(n *nemesis, ctx context.Context) (strike, error) { return n.roll(ctx, false) }},
	{"finish", 1, (*nemesis).finishUpgrade},
	{"restart-all", 1, (*nemesis).restartAll},
	{"go-back-late", 1, (*nemesis).goBackLate},
}

// roll restarts the nodes, one after the other, with the older or the newer release.
func (n *nemesis) roll(ctx context.Context, older bool) (strike, error) {
	s := strike{Target: "all", Effective: true}
	for _, p := range n.rig.nodes {
		if err := p.Terminate(drainWithin); err != nil {
			return s, fmt.Errorf("%s after SIGTERM: %w\n%s", p.id, err, p.logTail(8))
		}
		p.older = older
		if err := p.start(); err != nil {
			return s, err
		}
		if err := n.awaitService(ctx); err != nil {
			return s, err
		}
		if older {
			continue
		}
		if _, err := n.rig.op.at(p.admin).UpgradeCluster(ctx, mgmt.Upgrade{Hold: new(true)}); err != nil {
			return s, err
		}
	}
	return s, nil
}

// finishUpgrade lets the cluster use the newer release's format, and waits until it does.
func (n *nemesis) finishUpgrade(ctx context.Context) (strike, error) {
	s := strike{Target: "all"}
	before, err := n.rig.view(ctx)
	if err != nil {
		return s, err
	}
	for _, p := range n.rig.nodes {
		if _, err := n.rig.op.at(p.admin).UpgradeCluster(ctx, mgmt.Upgrade{Hold: new(false)}); err != nil {
			return s, err
		}
	}
	err = await(ctx, "the next format", readyWithin, func() error {
		for _, p := range n.rig.nodes {
			v, err := n.rig.op.at(p.admin).Cluster(ctx)
			if err != nil {
				return err
			}
			if v.Format <= before.Format {
				return fmt.Errorf("%s uses format %d", p.id, v.Format)
			}
		}
		return nil
	})
	s.Effective = err == nil
	return s, err
}

// goBackLate starts the older release on a folder that is of the newer format: it must
// end with the reason, and the newer one go on.
func (n *nemesis) goBackLate(context.Context) (strike, error) {
	p := n.rig.nodes[0]
	s := strike{Target: p.id}
	if err := p.Terminate(drainWithin); err != nil {
		return s, err
	}
	p.older = true
	if err := p.start(); err != nil {
		return s, err
	}
	p.ExpectExit()
	if err := p.AwaitExit(readyWithin); err != nil {
		n.found.add(flawExit, "the older release does not refuse the newer format: %v", err)
		p.End()
	}
	if s.Effective = p.complained("this release knows") || p.complained("is foreign"); !s.Effective {
		n.found.add(flawExit, "the older release does not say what is wrong with the newer format:\n%s", p.logTail(5))
	}
	p.older = false
	return s, p.start()
}
