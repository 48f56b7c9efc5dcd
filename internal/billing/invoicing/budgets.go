package invoicing

import (
	"context"
	"time"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/panics"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// BudgetUse is a budget with the overage that counts against it in a month, in minor units.
type BudgetUse struct {
	license.NamedBudget
	Spent int64
}

// ReadBudgets returns a tenant's budgets, oldest first. If it has none, no overage is read.
func ReadBudgets(ctx context.Context, s *shard.Shard, tenant core.TenantID, month billing.Month, opt shard.ReadOptions) ([]BudgetUse, shard.Freshness, error) {
	r := newReader(s, opt)
	budgets, err := shard.FromAccount(ctx, r.Reader, tenant, license.QueryBudgets, &license.ListBudgets{})
	if err != nil || len(budgets.Items) == 0 {
		return nil, r.Freshness(), err
	}
	caused, err := r.caused(ctx, tenant, month)
	if err != nil {
		return nil, shard.Freshness{}, err
	}
	all := make([]BudgetUse, len(budgets.Items))
	sums := make(map[core.CostAxis]map[billing.RowID]billing.BreakdownRow)
	for i := range all {
		b := &budgets.Items[i].Budget
		if sums[b.Axis] == nil {
			if sums[b.Axis], err = billing.SumBy(b.Axis, caused); err != nil {
				return nil, shard.Freshness{}, err
			}
		}
		all[i] = BudgetUse{budgets.Items[i], sums[b.Axis][billing.NamedRow(b.Axis, b.Name, b.Currency)].Minor}
		if shown := all[i].Label; b.Axis == core.CostByPerson && billing.NamedRow(b.Axis, shown, b.Currency) != billing.NamedRow(b.Axis, b.Name, b.Currency) {
			all[i].Spent += sums[b.Axis][billing.NamedRow(b.Axis, shown, b.Currency)].Minor
		}
	}
	return all, r.Freshness(), nil
}

// After a round of budgets, budgetShare times as long passes until the next, within these bounds.
const (
	budgetShare         = 20
	shortestBudgetPause = 2 * time.Second
	longestBudgetPause  = 10 * time.Minute
	budgetTimeout       = 2 * time.Minute // for one tenant
)

// WatchBudgets has mails sent about the budgets that reach a mark, in the groups that this node leads. Where nothing
// was charged, it costs one local query per group. It returns when ctx ends.
func WatchBudgets(ctx context.Context, s *shard.Shard) {
	var seen map[license.BudgetedTenant]bool
	for pause := shortestBudgetPause; ; {
		select {
		case <-ctx.Done():
			return
		case <-time.After(pause):
		}
		began, now := time.Now(), make(map[license.BudgetedTenant]bool)
		if s.Secrets() == nil {
			continue
		}
		for _, group := range s.LicenseGroups() {
			if s.Leads(group) {
				watchGroup(ctx, s, group, seen, now)
			}
		}
		seen, pause = now, max(shortestBudgetPause, min(budgetShare*time.Since(began), longestBudgetPause))
	}
}

// watchGroup checks the tenants that have changed since they were seen, and notes those that are done.
func watchGroup(ctx context.Context, s *shard.Shard, group cluster.GroupID, seen, done map[license.BudgetedTenant]bool) {
	found, _, err := shard.ReadGroup(ctx, s, group, license.QueryBudgeted, &license.ListBudgets{}, shard.ReadOptions{})
	if err != nil {
		return // the group has other trouble, which is logged where it arises
	}
	for _, t := range found.Items {
		if !seen[t] {
			err := panics.Catch(s.Logger(), panics.Job, func() error { return checkBudgets(ctx, s, t.TenantID, found.Month) }, "job", "budgets", "tenant", string(t.TenantID))
			if err != nil && !shard.IsRefusal(err) {
				if ctx.Err() == nil {
					s.Logger().Warn("a tenant's budgets can't be checked", "tenant", string(t.TenantID), "error", err)
				}
				continue
			}
		}
		done[t] = true
	}
}

func checkBudgets(ctx context.Context, s *shard.Shard, tenant core.TenantID, month uint32) error {
	ctx, cancel := context.WithTimeout(ctx, budgetTimeout)
	defer cancel()
	all, _, err := ReadBudgets(ctx, s, tenant, billing.Month(month), shard.ReadOptions{})
	due := license.BudgetsSpent{Month: month}
	for i := range all {
		if b := &all[i].Budget; b.Mark(all[i].Spent) > b.Mailed(month) {
			due.Items = append(due.Items, license.BudgetSpent{Number: b.Number, Minor: all[i].Spent})
		}
	}
	if len(due.Items) > 0 {
		_, _, err = shard.Do(ctx, s, tenant, license.OpBudgetsSpent, &due)
	}
	return err
}
