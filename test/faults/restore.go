package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// idGap is how far lease ids at least leap in a restored cluster, less those given before.
const idGap = 1_000_000_000

// promised is what clients had been told at some moment.
type promised struct {
	grants   []grant
	returned map[*tenant][]string // ids of leases
}

// promised returns what was acknowledged until now.
func (w *workload) promised() promised {
	w.mu.Lock()
	all := promised{grants: slices.Clone(w.grants), returned: map[*tenant][]string{}}
	w.mu.Unlock()
	for _, p := range w.pools {
		for _, e := range p.definite(nil) {
			if e.Request.Kind == opReturn && e.Outcome.Code == "" {
				all.returned[p.tenant] = append(all.returned[p.tenant], e.Request.Lease)
			}
		}
	}
	return all
}

// restore takes a backup under load, and makes a cluster of it beside the one under test. That one must have
// everything that was acknowledged before the backup began.
func (n *nemesis) restore(ctx context.Context) (strike, error) {
	before := n.work.promised()
	s, err := n.backUp(ctx)
	if err != nil {
		return s, err
	}
	s = strike{Target: "a new cluster"}
	dir, err := os.MkdirTemp(n.rig.cfg.dir, "restored-")
	if err != nil {
		return s, err
	}
	kek := filepath.Join(dir, "kek.key")
	if err := copyFile(n.rig.kekFile(), kek); err != nil {
		return s, err
	}
	next, err := newRig(rigConfig{
		dir: dir, binary: n.rig.cfg.binary, nodes: 3, founders: 3, groups: n.rig.cfg.groups, env: n.rig.cfg.env, found: n.found,
		flags: []string{"--kek-file", kek},
	})
	if err != nil {
		return s, err
	}
	next.added = n.rig.added
	next.op.token = n.rig.op.token // tokens stay
	known, began := len(n.found.list()), time.Now()
	if err = next.startRestored(ctx, n.rig.backupDir(), kek); err == nil {
		s.Detail = fmt.Sprintf("three nodes after %d ms, %d checkouts to find", time.Since(began).Milliseconds(), len(before.grants))
		err = n.judgeRestored(ctx, next, before)
	}
	next.close()
	if s.Effective = err == nil; err != nil {
		n.found.add(flawOperation, "restore: %v", err)
	}
	if len(n.found.list()) > known {
		return s, fmt.Errorf("see %s", dir)
	}
	return s, os.RemoveAll(dir)
}

// startRestored makes the first node's folder of the latest backup, starts it, and then the others.
func (r *rig) startRestored(ctx context.Context, backups, kek string) error {
	first := r.nodes[0]
	if _, err := r.run("cluster", "restore", backups, "--kek-file", kek, "--data-dir", first.dir, "--node-id", first.id, "--nodes", "n1,n2,n3"); err != nil {
		return err
	}
	if err := first.start(); err != nil {
		return err
	}
	if err := await(ctx, "a restored node", 2*readyWithin, func() error { return r.op.ready(ctx, first.admin) }); err != nil {
		return fmt.Errorf("%w\n%s", err, first.logTail(8))
	}
	for _, p := range r.nodes[1:] {
		if err := p.start(); err != nil {
			return err
		}
	}
	if r.awaitHealthy(ctx) == nil {
		return nil
	}
	return r.awaitHealthy(ctx) // two clusters and the clients share the machine
}

// judgeRestored reads each tenant on one replica, since their hashes are equal. An error says that it can't.
func (n *nemesis) judgeRestored(ctx context.Context, next *rig, before promised) error {
	next.quiesce(ctx)
	for i, t := range n.tenants {
		p := next.nodes[i%len(next.nodes)]
		var v *replicaView
		err := await(ctx, t.id+" on "+p.id, readyWithin, func() (err error) {
			v, err = readReplica(ctx, next.op, p.admin, t, monthsOf(n.clock.start, time.Now()))
			return err
		})
		if err != nil {
			return err
		}
		before.judge(n.found, t, "restored "+p.id, v)
	}
	for _, t := range n.tenants {
		ans, err := next.ask(ctx, attempt{tenant: t, method: "POST", path: "/api/v1/licenses/checkout", key: "restored-" + t.id,
			body: map[string]any{"product_id": t.pools[len(t.pools)-1].product, "user": untracked + "-restored", "allow_overage": true}})
		if err != nil {
			return err
		}
		var reply checkoutReply
		if err := json.Unmarshal(ans.body, &reply); err != nil {
			return fmt.Errorf("checkout at %s: %w", t.id, err)
		}
		if number, _ := strconv.ParseUint(strings.TrimPrefix(reply.LeaseID, "lease-"), 10, 64); number < idGap {
			n.found.add(flawDoubled, "%s: the restored cluster grants %s, which the earlier one may have given", t.id, reply.LeaseID)
		}
	}
	return nil
}

// judge checks a restored replica. It may have checkouts and returns that were acknowledged later.
func (p promised) judge(found *findings, t *tenant, node string, v *replicaView) {
	j := &judge{found: found, tenant: t, doubts: map[string]doubt{}}
	for _, g := range p.grants {
		if g.tenant == t.id {
			j.grants = append(j.grants, g)
		}
	}
	for _, a := range v.audit {
		j.doubts[a.User] = doubt{}
	}
	j.look(node, v)
	for _, lease := range p.returned[t] {
		if _, live := v.leases[lease]; live {
			found.add(flawLost, "%s on %s: %s was returned before the backup, and is live", t.id, node, lease)
		}
	}
}
