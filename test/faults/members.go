package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"
)

// memberKinds are what operators do to a cluster that works.
var memberKinds = []faultKind{
	{"remove-node", 1, (*nemesis).removeNode},
	{"back-up", 1, (*nemesis).backUp},
	{"restore", 1, (*nemesis).restore},
	{"drain-node", 1, (*nemesis).drainNode},
}

// operate runs an operator's command at a node.
func (r *rig) operate(p *process, args ...string) ([]byte, error) {
	args = append(args, "--admin", p.admin)
	if r.ca != "" {
		args = append(args, "--ca-file", r.ca)
	}
	return r.run(args...)
}

// removeNode removes a node for good, and adds its machine again with an empty folder.
func (n *nemesis) removeNode(ctx context.Context) (strike, error) {
	p, _, err := n.victim(ctx, n.rng.IntN(2) == 0)
	if err != nil {
		return strike{}, err
	}
	s := strike{Target: p.id}
	p.ExpectExit()
	began := time.Now()
	if _, err := n.rig.operate(n.other(p), "cluster", "remove", p.id, "--wait", (3 * n.rig.cfg.patience()).String()); err != nil {
		return s, err
	}
	s.Detail = fmt.Sprintf("left after %d ms", time.Since(began).Milliseconds())
	if err := p.AwaitExit(drainWithin); err != nil {
		return s, err
	}
	s.Effective = refuses(p.http)
	if err := os.RemoveAll(p.dir); err != nil {
		return s, err
	}
	return s, p.start()
}

// drainNode runs 'cluster drain --wait' on a leader, and takes it at its word: the node is killed as soon as
// the command says that it can be stopped.
func (n *nemesis) drainNode(ctx context.Context) (strike, error) {
	p, led, err := n.victim(ctx, true)
	if err != nil {
		return strike{}, err
	}
	s := strike{Target: p.id}
	gone := make(chan struct{})
	outages := n.prober.watch(ctx, "drain-wait", led, gone, p)
	began := time.Now()
	_, refused := n.rig.operate(n.other(p), "cluster", "drain", p.id, "--wait", readyWithin.String())
	s.Detail = fmt.Sprintf("answered after %d ms", time.Since(began).Milliseconds())
	s.Effective = refused == nil && n.deposed(ctx, p)
	err = p.Kill() // also after a refusal: a node is drained until its next start
	close(gone)
	s.Outages = <-outages
	return s, errors.Join(refused, err, p.start())
}

// backUp takes a backup under load, and verifies it.
func (n *nemesis) backUp(context.Context) (strike, error) {
	to := n.rig.backupDir()
	s := strike{Target: "all"}
	if _, err := n.rig.operate(n.other(nil), "cluster", "backup", "--to", to, "--keep", "2"); err != nil {
		return s, err
	}
	_, err := n.rig.run("cluster", "backup", "verify", to, "--kek-file", n.rig.kekFile())
	s.Effective = err == nil
	return s, err
}
