package platform

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// endBatch is the most leases that one command ends for a tenant being removed.
const endBatch = 1000

// TenantChange is a requested change of a tenant's plan or status.
type TenantChange struct {
	Plan   core.Plan         // empty: unchanged
	Status core.TenantStatus // active, suspended or deleting; empty: unchanged
	Grace  time.Duration     // how long a deletion can be undone
	Cancel bool              // undo a deletion
	Actor  string            // user id or other requester; never personal data
	Chosen bool              // the tenant itself asks for the plan
}

// ChangeTenant changes a tenant's plan or status, and returns once its group has applied
// the change. Refusals (*shard.Refusal): tenant_not_found, verification_pending, invalid_field,
// overloaded; plan_limit_exceeded, with the current usage, if the new plan allows less
// than is in use.
//
// The change is a saga (directory → group → directory). If it is interrupted, the
// directory's leader resumes it.
func ChangeTenant(ctx context.Context, s *shard.Shard, id core.TenantID, change TenantChange) (directory.LifeResult, shard.Written, error) {
	ctx, cancel := shard.WithDeadline(ctx)
	defer cancel()
	result, w, err := shard.DoDirectory(ctx, s, directory.OpChangeTenant, &directory.ChangeTenant{
		ID: id, Plan: change.Plan, Status: change.Status, GraceMillis: change.Grace.Milliseconds(), Cancel: change.Cancel, Actor: change.Actor,
		Chosen: change.Chosen,
	})
	if err != nil || result.Life.Settled >= result.Life.Revision {
		return *result, w, err
	}
	return settleTenant(ctx, s, result)
}

// SetPlanFee sets the monthly fee of a tenant's enterprise plan, and returns once its group has told the tenant.
// It is a saga like ChangeTenant.
func SetPlanFee(ctx context.Context, s *shard.Shard, id core.TenantID, minor int64, actor string) (directory.LifeResult, shard.Written, error) {
	ctx, cancel := shard.WithDeadline(ctx)
	defer cancel()
	result, w, err := shard.DoDirectory(ctx, s, directory.OpSetPlanFee, &directory.SetPlanFee{ID: id, Minor: minor, Actor: actor})
	if err != nil || result.Life.Settled >= result.Life.Revision {
		return *result, w, err
	}
	return settleTenant(ctx, s, result)
}

// settleTenant applies the directory's record of a tenant in the tenant's group.
func settleTenant(ctx context.Context, s *shard.Shard, r *directory.LifeResult) (directory.LifeResult, shard.Written, error) {
	change := &license.SetTerms{Revision: r.Life.Revision, Plan: r.Life.Plan, Status: r.Tenant.Status, Actor: r.Life.Actor}
	if l := &r.Life; l.FeeRevision > l.Settled {
		fee := l.Fees[len(l.Fees)-1]
		change.FeeRevision, change.FeeMinor, change.FeeFromMillis = l.FeeRevision, fee.Minor, fee.FromMillis
	}
	terms, group, err := shard.DoPlaced(ctx, s, &r.Tenant, license.OpTerms, change)
	if errors.Is(err, shard.ErrTenantMoving) { // the group's state is from before the tenant's first day
		if err = openAccount(ctx, s, &r.Tenant, 0); err == nil {
			terms, group, err = shard.DoPlaced(ctx, s, &r.Tenant, license.OpTerms, change)
		}
	}
	switch {
	case shard.RefusedWith(err, core.AlreadyExists): // superseded by a later change
		return *r, group, nil
	case err != nil && !shard.RefusedWith(err, core.PlanLimitExceeded):
		return *r, shard.Written{}, fmt.Errorf("change tenant %s in group %d: %w", r.Tenant.ID, r.Tenant.Group, err)
	}
	var refusal error
	if err != nil {
		refusal = &shard.Refusal{Code: terms.Code, Detail: terms.Detail, Use: terms.Use}
	}
	settled, w, err := shard.DoDirectory(ctx, s, directory.OpTenantSettled, &directory.TenantSettled{
		ID: r.Tenant.ID, Revision: r.Life.Revision, PlanRefused: refusal != nil,
	})
	if err != nil {
		return *r, shard.Written{}, fmt.Errorf("change tenant %s: %w", r.Tenant.ID, err)
	}
	w.Applied = group.Applied + "," + w.Applied
	return *settled, w, refusal
}

// Terms reads a tenant's usage and the limits of its plan.
func Terms(ctx context.Context, s *shard.Shard, id core.TenantID, opt shard.ReadOptions) (license.TermsResult, shard.Freshness, error) {
	terms, fresh, err := shard.Read(ctx, s, id, license.QueryTerms, &license.GetTerms{}, opt)
	return *terms, fresh, err
}

// Life reads a tenant and its lifecycle from the directory's leader.
func Life(ctx context.Context, s *shard.Shard, id core.TenantID) (directory.LifeResult, shard.Freshness, error) {
	life, fresh, err := shard.ReadDirectory(ctx, s, directory.QueryLife, &directory.GetTenant{ID: id}, shard.ReadOptions{Linearizable: true})
	return *life, fresh, err
}

// removeTenant removes a tenant whose grace period is over: its leases are ended, its
// keys revoked, its overage is copied to its vendors' accounts, its records are deleted
// along with its data key, and the directory keeps a tombstone. Every step may be
// repeated by any node.
func removeTenant(ctx context.Context, s *shard.Shard, t *directory.Tenant) error {
	begun, err := beginRemoval(ctx, s, t)
	if err != nil {
		return err
	}
	if err := emptyTenant(ctx, s, begun); err != nil {
		return fmt.Errorf("remove tenant %s: %w", t.ID, err)
	}
	for more := true; more; more = shard.RefusedWith(err, core.Overloaded) { // until all licenses are over
		_, _, err = shard.DoDirectory(ctx, s, directory.OpTenantRemoved, &directory.TenantRemoved{ID: t.ID})
	}
	if err != nil {
		return fmt.Errorf("end the removal of tenant %s: %w", t.ID, err)
	}
	s.Forget(t.ID)
	s.Logger().Info("a tenant is removed", "tenant", string(t.ID))
	return nil
}

// beginRemoval makes a tenant's deletion final.
func beginRemoval(ctx context.Context, s *shard.Shard, t *directory.Tenant) (begun *directory.LifeResult, err error) {
	for more := true; more; more = shard.RefusedWith(err, core.Overloaded) { // until all licenses are over
		begun, _, err = shard.DoDirectory(ctx, s, directory.OpBeginRemoval, &directory.BeginRemoval{ID: t.ID})
	}
	if err != nil {
		return nil, fmt.Errorf("begin the removal of tenant %s: %w", t.ID, err)
	}
	return begun, nil
}

// emptyTenant removes a tenant from its group, once its charges are copied to the
// vendors' accounts. If a credit adds another overage record meanwhile, the group
// refuses.
func emptyTenant(ctx context.Context, s *shard.Shard, gone *directory.LifeResult) error {
	t := &gone.Tenant
	charged, err := endTenant(ctx, s, t)
	switch {
	case errors.Is(err, shard.ErrTenantMoving): // no longer in the group: the next step finds out
	case err != nil:
		return err
	default:
		if err := invoicing.KeepOverage(ctx, s, gone); err != nil {
			return err
		}
	}
	_, _, err = shard.DoPlaced(ctx, s, t, license.OpRemoveTenant, &license.RemoveTenant{Epoch: t.Epoch, Charged: charged})
	return err
}

// endTenant ends a tenant's leases and revokes its keys, at most endBatch leases per
// command. It returns the number of the tenant's latest overage record.
func endTenant(ctx context.Context, s *shard.Shard, t *directory.Tenant) (charged uint64, err error) {
	for {
		ended, _, err := shard.DoPlaced(ctx, s, t, license.OpEndTenant, &license.EndTenant{Limit: endBatch})
		if err != nil || ended.Left == 0 {
			return ended.Charged, err
		}
	}
}

// ResumeLives resumes interrupted changes of tenants, and removes tenants whose grace
// period is over, as long as this node leads the directory. It returns when ctx is done.
func ResumeLives(ctx context.Context, s *shard.Shard) {
	l := &lives{shard: s}
	s.WhileLeading(ctx, shard.ResumeEvery, "a tenant's change can't be finished yet", l.resume)
}

// lives resumes the changes of tenants, and remembers which removals wait.
type lives struct {
	shard *shard.Shard
	held  sync.Map // TenantID → hold
}

// resume makes one pass over the unfinished changes. A failed one does not hold up
// the others.
func (l *lives) resume(ctx context.Context) error {
	var errs []error
	needs := func(r *directory.LifeResult) []cluster.GroupID {
		return []cluster.GroupID{cluster.GroupID(r.Tenant.Group)}
	}
	ask, p := directory.ListUnsettled{NowMillis: l.shard.Now().UnixMilli()}, shard.NewPass(l.shard.Logger())
	for more := true; more && ctx.Err() == nil; {
		page, _, err := shard.ReadDirectory(ctx, l.shard, directory.QueryUnsettled, &ask, shard.ReadOptions{})
		if err != nil {
			return shard.Failures(append(errs, fmt.Errorf("read unfinished changes of tenants: %w", err)))
		}
		errs = append(errs, shard.AtOnce(p, page.Items, needs, func(r *directory.LifeResult) error { return l.resumeLife(ctx, r) })...)
		ask.Cursor, more = page.Next, page.Next != ""
	}
	return shard.Failures(errs)
}

func (l *lives) resumeLife(ctx context.Context, r *directory.LifeResult) error {
	ctx, cancel := context.WithTimeout(ctx, 2*core.RequestTimeout)
	defer cancel()
	if r.Life.Settled < r.Life.Revision {
		var refusal *shard.Refusal
		if _, _, err := settleTenant(ctx, l.shard, r); err != nil && !errors.As(err, &refusal) {
			return err
		}
		return nil // further steps follow in the next pass
	}
	if !r.Life.Removing { // ends the contracts, which the invoice has to know
		if r.Life.LeftMillis != 0 {
			if err := refuseUnneeded(ctx, l.shard, r.Tenant.ID, "", r.Life.LeftMillis); err != nil {
				return err
			}
		}
		if _, err := beginRemoval(ctx, l.shard, &r.Tenant); err != nil {
			return err
		}
	}
	waits, err := l.waitsForInvoice(ctx, &r.Tenant)
	if waits || err != nil {
		return err
	}
	if err := removeTenant(ctx, l.shard, &r.Tenant); err != nil {
		return err
	}
	l.held.Delete(r.Tenant.ID)
	return nil
}

// heldLook is how often a node checks whether a tenant's overage has been invoiced, which
// means reading all of the tenant's records.
const heldLook = time.Minute

// hold is a removal that is waiting, either for an invoice or because the check for one
// failed.
type hold struct {
	until time.Time // when to check again
	told  bool      // the reason has been logged
}

// waitsForInvoice reports whether a removal has to wait for an invoice. It checks at most
// once per heldLook.
func (l *lives) waitsForInvoice(ctx context.Context, t *directory.Tenant) (bool, error) {
	var last hold
	if held, ok := l.held.Load(t.ID); ok {
		last, _ = held.(hold)
	}
	if l.shard.Now().Before(last.until) {
		return true, nil
	}
	sum, err := invoicing.Uninvoiced(ctx, l.shard, t)
	if err == nil && sum == nil || errors.Is(err, shard.ErrTenantMoving) { // no longer in the group, as emptyTenant finds out
		return false, nil
	}
	next := hold{l.shard.Now().Add(heldLook), last.told || err == nil}
	if next.told && !last.told {
		l.shard.Logger().Info("a tenant is kept until its overage is invoiced", "tenant", string(t.ID), "license", string(sum.License), "month", sum.Month.String())
	}
	l.held.Store(t.ID, next)
	return true, err
}
