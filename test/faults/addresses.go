package main

import (
	"context"
	"errors"
	"net"
	"os"
	"slices"
	"strings"
	"time"
)

// peerAddress is where the other nodes reach a node.
type peerAddress struct{ raft, gossip string }

// freshAddress returns one that nobody has had.
func (r *rig) freshAddress() (peerAddress, error) {
	host, ports := "127.0.0.1", [2]string{"7000", "7001"}
	if r.cfg.network != nil {
		var err error
		if host, err = r.cfg.network.freshIP(); err != nil {
			return peerAddress{}, err
		}
	} else if err := freePorts(ports[:]); err != nil {
		return peerAddress{}, err
	}
	return peerAddress{net.JoinHostPort(host, ports[0]), net.JoinHostPort(host, ports[1])}, nil
}

// place is what a start tells node i of addresses: its own, and where to find
// the others.
func (r *rig) place(i int) []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	join := make([]string, len(r.addrs))
	for j, a := range r.addrs {
		join[j] = a.gossip
	}
	return []string{"--raft", r.addrs[i].raft, "--gossip", r.addrs[i].gossip, "--join", strings.Join(join, ",")}
}

// address returns where the others reach node i.
func (r *rig) address(i int) peerAddress {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.addrs[i]
}

// moveTo gives node i, which must not run, another address.
func (r *rig) moveTo(i int, to peerAddress) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.addrs[i] = to
	if r.cfg.network == nil {
		return nil
	}
	host, _, err := net.SplitHostPort(to.raft)
	return errors.Join(err, r.cfg.network.assign(i, host))
}

// addressKinds change where nodes are reached. Nobody may be taken for another,
// and no member may be lost: the cluster is whole again after each.
var addressKinds = []faultKind{
	{"move-node", 1, func(n *nemesis, ctx context.Context) (strike, error) { return n.rehouse(ctx, (*nemesis).moveNode) }},
	{"swap-addresses", 1, func(n *nemesis, ctx context.Context) (strike, error) { return n.rehouse(ctx, (*nemesis).swapAddresses) }},
	{"take-address-empty", 1, func(n *nemesis, ctx context.Context) (strike, error) { return n.rehouse(ctx, (*nemesis).takeEmpty) }},
	{"take-address-of-dead", 1, func(n *nemesis, ctx context.Context) (strike, error) { return n.rehouse(ctx, (*nemesis).takeOfDead) }},
}

// rehouse has two random nodes change their addresses. It took effect if every
// node that runs is seen where it now is.
func (n *nemesis) rehouse(ctx context.Context, change func(*nemesis, context.Context, int, int) error) (strike, error) {
	who := n.rng.Perm(len(n.rig.nodes))
	a, b := who[0], who[1]
	was := []peerAddress{n.rig.address(a), n.rig.address(b)}
	s := strike{Target: n.rig.nodes[a].id + " and " + n.rig.nodes[b].id}
	err := change(n, ctx, a, b)
	moved := !slices.Equal(was, []peerAddress{n.rig.address(a), n.rig.address(b)})
	s.Effective = err == nil && moved && await(ctx, "the new addresses", readyWithin, func() error { return n.rig.seesEveryone(ctx) }) == nil
	return s, err
}

// restartAt ends node i, if it runs, and starts it at another address.
func (n *nemesis) restartAt(i int, to peerAddress) error {
	p := n.rig.nodes[i]
	p.End()
	if err := n.rig.moveTo(i, to); err != nil {
		return err
	}
	return p.start()
}

// moveNode brings a node back where nobody has been.
func (n *nemesis) moveNode(_ context.Context, a, _ int) error {
	fresh, err := n.rig.freshAddress()
	if err != nil {
		return err
	}
	return n.restartAt(a, fresh)
}

// swapAddresses has two nodes come back at each other's address.
func (n *nemesis) swapAddresses(_ context.Context, a, b int) error {
	atA, atB := n.rig.address(a), n.rig.address(b)
	n.rig.nodes[a].End()
	n.rig.nodes[b].End()
	return errors.Join(n.restartAt(a, atB), n.restartAt(b, atA))
}

// takeEmpty moves node a, and has node b come back with an emptied folder at the
// address that a had.
func (n *nemesis) takeEmpty(ctx context.Context, a, b int) error {
	free := n.rig.address(a)
	if err := n.moveNode(ctx, a, b); err != nil {
		return err
	}
	// b's replicas are given up: a's must count again before that.
	if err := n.rig.awaitHealthy(ctx); err != nil {
		return err
	}
	n.rig.nodes[b].End()
	if err := os.RemoveAll(n.rig.nodes[b].dir); err != nil {
		return err
	}
	return n.restartAt(b, free)
}

// takeOfDead has node b come back with its data at the address of a, which is
// down, and a later where b was.
func (n *nemesis) takeOfDead(ctx context.Context, a, b int) error {
	atA, atB := n.rig.address(a), n.rig.address(b)
	n.rig.nodes[a].End()
	sleep(ctx, n.between(time.Second, 3*time.Second))
	if err := n.restartAt(b, atA); err != nil {
		return err
	}
	sleep(ctx, n.between(2*time.Second, 5*time.Second))
	return n.restartAt(a, atB)
}
