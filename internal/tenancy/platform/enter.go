package platform

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// The licenses that CreateTenant makes are in the tenant's group first, and then entered in the
// directory, in batches. Format 1 had no such command, so its licenses are entered after the switch.

// EnterLicenses enters the licenses that the directory doesn't know, as long as this node leads
// it. It returns once the directory knows all, or when ctx is done.
func EnterLicenses(ctx context.Context, s *shard.Shard) {
	ctx, done := context.WithCancel(ctx)
	defer done()
	entered := make(map[core.TenantID]bool)
	s.WhileLeading(ctx, shard.ResumeEvery, "the directory can't be told of all licenses yet", func(ctx context.Context) error {
		known, _, err := shard.ReadDirectory(ctx, s, directory.QueryCluster, nil, shard.ReadOptions{})
		if err == nil && !known.Init.AllLicenses {
			err = enterAll(ctx, s, entered)
		}
		if err == nil {
			done()
		}
		return err
	})
}

// enterAll enters the licenses of all tenants but those entered before, and of those that have been
// removed. A group that does not answer holds up its own tenants alone.
func enterAll(ctx context.Context, s *shard.Shard, entered map[core.TenantID]bool) error {
	var errs []error
	pass := shard.NewPass(s.Logger())
	needs := func(t *directory.Tenant) []cluster.GroupID { return []cluster.GroupID{cluster.GroupID(t.Group)} }
	list := directory.List{Limit: core.MaxListLimit}
	for more := true; more; {
		page, _, err := shard.ReadDirectory(ctx, s, directory.QueryTenants, &list, shard.ReadOptions{Linearizable: true})
		if err != nil {
			return fmt.Errorf("list the tenants: %w", err)
		}
		left := slices.DeleteFunc(page.Items, func(t directory.Tenant) bool { return entered[t.ID] })
		for i, err := range shard.AtOnce(pass, left, needs, func(t *directory.Tenant) error { return enterTenant(ctx, s, t) }) {
			unopened := left[i].Status == core.TenantPending && shard.RefusedWith(err, core.StalePlacement)
			if err != nil && !unopened {
				errs = append(errs, err)
				continue
			}
			entered[left[i].ID] = true
		}
		list.Cursor, more = page.Next, page.Next != ""
	}
	if len(errs) > 0 {
		return cmp.Or(shard.Failures(errs), errs[0])
	}
	if err := enterRemoved(ctx, s); err != nil {
		return err
	}
	return enter(ctx, s, &directory.EnterLicenses{All: true})
}

// enterTenant enters the licenses that a tenant's group has and the directory may not know.
func enterTenant(ctx context.Context, s *shard.Shard, t *directory.Tenant) error {
	for cursor, more := "", true; more; {
		page, err := licensePage(ctx, s, t, cursor)
		if err != nil {
			return fmt.Errorf("list the licenses of %s: %w", t.ID, err)
		}
		all := &directory.EnterLicenses{TenantID: t.ID, Company: t.Company}
		for i := range page.Items {
			if l := &page.Items[i].License; l.Revision == 0 {
				all.Licenses = append(all.Licenses, *l)
			}
		}
		if len(all.Licenses) > 0 {
			if err := enter(ctx, s, all); err != nil {
				return err
			}
		}
		cursor, more = page.Next, page.Next != ""
	}
	return nil
}

// enterRemoved enters the licenses of removed tenants, which the operator's account keeps.
func enterRemoved(ctx context.Context, s *shard.Shard) error {
	account, err := s.NewReader(shard.ReadOptions{Linearizable: true}).Tenant(ctx, core.OperatorVendor.Account())
	if errors.Is(err, shard.ErrTenantNotFound) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("find the operator's account: %w", err)
	}
	list := license.ListKept{Limit: core.MaxListLimit}
	for more := true; more; {
		page, err := shard.ReadPlaced(ctx, s, &account, license.QueryKept, &list)
		if err != nil {
			return fmt.Errorf("list the licenses of removed tenants: %w", err)
		}
		for i := range page.Items {
			k := &page.Items[i]
			if k.LicenseID == "" { // marks a tenant whose data is complete
				continue
			}
			if err := enter(ctx, s, &directory.EnterLicenses{
				TenantID: k.TenantID, Company: k.Company, Licenses: []license.License{k.Own}, RemovedMillis: k.EndMillis,
			}); err != nil {
				return err
			}
		}
		list.Cursor, more = page.Next, page.Next != ""
	}
	return nil
}

func enter(ctx context.Context, s *shard.Shard, c *directory.EnterLicenses) error {
	if _, _, err := shard.DoDirectory(ctx, s, directory.OpLicensesEnter, c); err != nil {
		return fmt.Errorf("enter the licenses of %s: %w", c.TenantID, err)
	}
	return nil
}
