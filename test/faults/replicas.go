package main

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

// replicaView is everything a node's replica says about a tenant.
type replicaView struct {
	licenses map[string]mgmt.License
	leases   map[string]mgmt.TenantLease
	usage    map[string]mgmt.Usage
	overage  []mgmt.Overage
	audit    []mgmt.Audit
	proof    mgmt.AuditProof
}

// readReplica reads a tenant's whole state on one node.
func readReplica(ctx context.Context, o *operator, base string, t *tenant, months []string) (*replicaView, error) {
	v := &replicaView{licenses: map[string]mgmt.License{}, leases: map[string]mgmt.TenantLease{}, usage: map[string]mgmt.Usage{}}
	licenses, err := mgmt.All(o.at(base).TenantLicenses(ctx, t.id))
	if err != nil {
		return nil, err
	}
	for _, l := range licenses {
		v.licenses[l.LicenseID] = l
	}
	leases, err := mgmt.All(o.at(base).TenantLeases(ctx, t.id, mgmt.TenantLeasesParams{}))
	if err != nil {
		return nil, err
	}
	for _, l := range leases {
		v.leases[l.LeaseID] = l
	}
	if err := v.readMonths(ctx, o, base, t, months); err != nil {
		return nil, err
	}
	if v.audit, err = mgmt.All(o.at(base).TenantAudit(ctx, t.id, mgmt.TenantAuditParams{})); err != nil {
		return nil, err
	}
	v.proof, err = o.within(base, time.Minute).VerifyAudit(ctx, t.id)
	return v, err
}

func (v *replicaView) readMonths(ctx context.Context, o *operator, base string, t *tenant, months []string) error {
	for _, m := range months {
		usage, err := mgmt.All(o.at(base).TenantUsage(ctx, t.id, mgmt.TenantUsageParams{Month: m}))
		if err != nil {
			return err
		}
		for _, u := range usage {
			sum := v.usage[u.LicenseID]
			sum.OverageUses += u.OverageUses
			sum.CommitCheckouts += u.CommitCheckouts
			sum.OverageCheckouts += u.OverageCheckouts
			sum.PeakInUse = max(sum.PeakInUse, u.PeakInUse)
			v.usage[u.LicenseID] = sum
		}
		overage, err := mgmt.All(o.at(base).TenantOverage(ctx, t.id, mgmt.TenantOverageParams{Month: m}))
		if err != nil {
			return err
		}
		v.overage = append(v.overage, overage...)
	}
	return nil
}

// quiesce waits until every replica of every group has applied the same
// entries, and compares their state hashes.
func (r *rig) quiesce(ctx context.Context) {
	within := readyWithin
	if r.cfg.found.of(flawRecovery) > 0 {
		within = operatorTimeout // it had its time, and did not come back
	}
	for g := range r.cfg.groups + r.added + 1 {
		group := strconv.Itoa(g)
		var diverged error
		err := await(ctx, "equal applied indexes of group "+group, within, func() error {
			err := r.compareHashes(ctx, group)
			if errors.Is(err, errDiverged) {
				diverged = err // for good: no need to look again
				return nil
			}
			return err
		})
		if diverged != nil {
			r.cfg.found.add(flawDiverged, "%v", diverged)
		} else if err != nil {
			r.cfg.found.add(flawRecovery, "%v", err)
		}
	}
}

// errDiverged: two replicas differ at one applied index.
var errDiverged = errors.New("replicas differ")

// compareHashes returns nil when all replicas are at one index with one hash,
// and errDiverged when they differ at it.
func (r *rig) compareHashes(ctx context.Context, group string) error {
	holders, err := r.holders(ctx, group)
	if err != nil {
		return err
	}
	// All at once: hashing a large state can take longer than the time between two entries.
	hashes, failures := make([]mgmt.StateHash, len(holders)), make([]error, len(holders))
	var asking sync.WaitGroup
	for i, n := range holders {
		asking.Go(func() { hashes[i], failures[i] = r.op.at(n.admin).GroupHash(ctx, group) })
	}
	asking.Wait()
	if err := errors.Join(failures...); err != nil {
		return err
	}
	for i, n := range holders {
		switch first, h := hashes[0], hashes[i]; {
		case h.Hash == "":
			return fmt.Errorf("%s gives no hash of group %s", n.id, group)
		case h.AppliedIndex != first.AppliedIndex:
			return fmt.Errorf("group %s: %s is at %d, %s at %d", group, holders[0].id, first.AppliedIndex, n.id, h.AppliedIndex)
		case h.Hash != first.Hash:
			return fmt.Errorf("%w: group %s at %d: %s has %s, %s has %s", errDiverged, group, h.AppliedIndex, holders[0].id, first.Hash, n.id, h.Hash)
		}
	}
	return nil
}

// holders returns the nodes that hold a replica of the group.
func (r *rig) holders(ctx context.Context, group string) ([]*process, error) {
	view, err := r.view(ctx)
	if err != nil {
		return nil, err
	}
	var nodes []*process
	for _, g := range view.Groups {
		if groupID(g) != group {
			continue
		}
		for _, rep := range g.Replicas {
			if n := r.node(rep.Node); n != nil {
				nodes = append(nodes, n)
			}
		}
	}
	if want := min(3, len(r.nodes)); len(nodes) < want {
		return nil, fmt.Errorf("group %s shows %d replicas, want %d", group, len(nodes), want)
	}
	return nodes, nil
}

// readAll reads a tenant on every node that holds it, two nodes at a time.
func (r *rig) readAll(ctx context.Context, t *tenant, months []string) (map[string]*replicaView, error) {
	holders, err := r.holders(ctx, t.group)
	if err != nil {
		return nil, err
	}
	views := map[string]*replicaView{}
	var mu sync.Mutex
	var wg sync.WaitGroup
	var failed error
	slots := make(chan struct{}, 2)
	for _, n := range holders {
		wg.Go(func() {
			slots <- struct{}{}
			defer func() { <-slots }()
			v, err := readReplica(ctx, r.op, n.admin, t, months)
			mu.Lock()
			defer mu.Unlock()
			views[n.id], failed = v, errors.Join(failed, err)
		})
	}
	wg.Wait()
	return views, failed
}
