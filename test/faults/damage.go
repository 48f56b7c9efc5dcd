package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// damageKinds flip a bit in any table of a node, while that runs or while it is down.
var damageKinds = []faultKind{
	{"flip-bit", 2, func(n *nemesis, ctx context.Context) (strike, error) { return n.flipBit(ctx, false) }},
	{"flip-bit-stopped", 2, func(n *nemesis, ctx context.Context) (strike, error) { return n.flipBit(ctx, true) }},
}

// noticedWithin covers a node's rest between two rounds of checks, and two rounds.
const noticedWithin = 150 * time.Second

// flipBit damages a table and follows the runbook CloudlicensesReplicaDamaged.
func (n *nemesis) flipBit(ctx context.Context, stopped bool) (strike, error) {
	p, _, err := n.victim(ctx, n.rng.IntN(2) == 0)
	if err == nil && stopped {
		err = p.Kill()
	}
	if err != nil {
		return strike{}, err
	}
	table, err := n.flipInTable(p)
	s := strike{Target: p.id, Detail: strings.TrimPrefix(table, p.dir+"/")}
	if stopped {
		err = errors.Join(err, p.start())
	}
	if err != nil {
		return s, err
	}
	asked := n.other(p)
	err = await(ctx, "a status that names the damage", noticedWithin, func() error {
		sleep(ctx, 200*time.Millisecond)
		_, gone := os.Stat(table) // a compaction may have had its blocks in memory
		damaged, err := n.rig.damaged(ctx, asked)
		if err != nil {
			return err
		}
		if s.Effective = len(damaged) > 0; s.Effective || gone != nil {
			return nil
		}
		return errors.New("no replica is said to be damaged")
	})
	if err != nil {
		n.found.add(flawHidden, "%s: %v", table, err)
		return s, err
	}
	if err := n.mend(ctx, p, asked); err != nil {
		n.found.add(flawOperation, "after a flipped bit in %s: %v", table, err)
		return s, err
	}
	return s, nil
}

// flipInTable flips a bit in one of a node's tables, and returns its path.
func (n *nemesis) flipInTable(p *process) (string, error) {
	tables, _ := filepath.Glob(filepath.Join(p.dir, "groups", "*", "db-*", "*.sst")) // the pattern is well-formed
	for _, i := range n.rng.Perm(len(tables)) {
		content, _ := os.ReadFile(tables[i])
		if len(content) == 0 { // it is gone, or just begun
			continue
		}
		f, err := os.OpenFile(tables[i], os.O_WRONLY, 0)
		if err != nil {
			continue
		}
		at := n.rng.IntN(len(content))
		_, err = f.WriteAt([]byte{content[at] ^ 1<<n.rng.IntN(8)}, int64(at))
		return tables[i], errors.Join(err, f.Close())
	}
	return "", errors.New("there is no table yet")
}

// damaged returns the roles of damaged replicas by their nodes.
func (r *rig) damaged(ctx context.Context, asked *process) (map[string]string, error) {
	view, err := r.op.at(asked.admin).Cluster(ctx)
	roles := map[string]string{}
	for _, g := range view.Groups {
		for _, replica := range g.Replicas {
			if replica.Damage != "" {
				roles[replica.Node] = replica.Role
			}
		}
	}
	return roles, err
}

// mend checks that a damaged node gives up leading and spoils neither a backup nor another node, and rebuilds it.
func (n *nemesis) mend(ctx context.Context, p, asked *process) error {
	err := await(ctx, "healthy leaders", n.rig.cfg.patience(), func() error {
		if roles, err := n.rig.damaged(ctx, asked); err != nil || roles[p.id] == "leader" {
			return cmp.Or(err, errors.New("the damaged replica leads"))
		}
		_, err := n.rig.leaders(ctx)
		return err
	})
	if err == nil {
		_, err = n.backUp(ctx)
	}
	if err == nil {
		_, err = n.rig.operate(asked, "cluster", "rebuild", p.id, "--wait", (time.Duration(n.rig.cfg.groups+1) * n.rig.cfg.patience() / 2).String())
	}
	if err != nil {
		return err
	}
	left, err := n.rig.damaged(ctx, asked)
	if len(left) > 0 {
		return fmt.Errorf("damaged after the rebuild: %v", left)
	}
	return err
}
