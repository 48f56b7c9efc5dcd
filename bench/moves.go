//go:build linux

package bench

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

const (
	// moveCallers check out and return at the tenant while it moves.
	moveCallers = 2
	// moveWithin bounds one move.
	moveWithin = 5 * time.Minute
)

// moves moves a tenant with many live leases back and forth between two groups, and measures the longest
// operation of that tenant during each move.
func (r *runner) moves(ctx context.Context) error {
	p := r.http()
	p.batch, p.tenants, p.groups = fillBatch, 1, max(p.groups, 2)
	return r.with(ctx, p, func(s *subject) error {
		t, ok := s.target.(*httpTarget)
		if !ok || s.rig == nil {
			return errors.New("only a tenant of a cluster of its own can be moved")
		}
		t.ttl = millionTTL
		start, leases := time.Now(), int64(r.cfg.Sizes.MovedLeases)
		figures := map[string]float64{"leases": float64(leases)}
		r.cfg.Progress.Begin("moves", 0)
		err := r.fillWith(ctx, s, leases)
		if err == nil {
			err = r.watchMoves(ctx, s.rig, t.copyWith(0), figures)
		}
		if err == nil {
			err = hasLeases(ctx, s, leases)
		}
		if err != nil {
			r.cfg.Progress.End("failed")
			return err
		}
		r.cfg.Progress.End(fmt.Sprintf("longest pause %.0f ms", figures["pause_worst_ms"]))
		p.batch = 0
		r.note("moves", p.scheme(), p, time.Since(start), figures)
		return nil
	})
}

// watchMoves makes the moves while callers work. An operation that fails ends it.
func (r *runner) watchMoves(ctx context.Context, c *rig, t *httpTarget, figures map[string]float64) error {
	calling, stop := context.WithCancel(ctx)
	defer stop()
	var callers errgroup.Group
	probes := make([][]probe, moveCallers)
	for i := range probes {
		callers.Go(func() error { return churn(calling, t, i, &probes[i]) })
	}
	var spans []span
	var err error
	for i := 0; i < r.cfg.Sizes.Moves && err == nil; i++ {
		begin := time.Now()
		err = c.move(ctx, t.tenants[0].ID)
		spans = append(spans, span{begin, time.Now()})
		r.cfg.Progress.At(0, fmt.Sprintf("%d", i+1))
	}
	stop()
	if err = errors.Join(err, callers.Wait()); err != nil {
		return err
	}
	all := slices.Concat(probes...)
	pauses, took := make([]time.Duration, len(spans)), make([]time.Duration, len(spans))
	for i, move := range spans {
		took[i] = move.to.Sub(move.from)
		for _, p := range all {
			if p.meets(move) {
				pauses[i] = max(pauses[i], p.took)
			}
		}
	}
	slices.Sort(pauses)
	slices.Sort(took)
	figures["moves"], figures["operations"] = float64(len(spans)), float64(len(all))
	figures["pause_median_ms"], figures["pause_worst_ms"] = millis(pauses[len(pauses)/2]), millis(pauses[len(pauses)-1])
	figures["move_median_seconds"] = took[len(took)/2].Seconds()
	return nil
}

// move moves a tenant from group 1 to group 2, or from any other to group 1, and waits until that is over.
func (c *rig) move(ctx context.Context, tenant string) error {
	admin := c.admin(c.servers[0])
	admin.Consistency = mgmt.Linearizable
	now, err := admin.ShowTenant(ctx, tenant)
	if err != nil {
		return err
	}
	to := int64(1)
	if now.Group == 1 {
		to = 2
	}
	if _, err := admin.MoveTenant(ctx, tenant, mgmt.NewTenantMove{Group: to}); err != nil {
		return err
	}
	err = await(ctx, "end of the move", moveWithin, func() error {
		all, err := admin.Placement(ctx)
		if err != nil || len(all.Moving) == 0 {
			return err
		}
		return fmt.Errorf("still moving: %+v", all.Moving[0].Move)
	})
	if err == nil {
		now, err = admin.ShowTenant(ctx, tenant)
	}
	if err == nil && now.Group != to {
		err = fmt.Errorf("%s stays in group %d", tenant, now.Group)
	}
	return err
}
