package platform

import (
	"context"
	"fmt"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// AcceptVendor lets a vendor provide licenses to a tenant, and provisions those that waited for it. One that
// does not fit the tenant's plan is provisioned once it does. If there are many licenses, the last ones
// follow within seconds.
func AcceptVendor(ctx context.Context, s *shard.Shard, tenant core.TenantID, vendor core.VendorID) (*directory.LinkResult, shard.Written, error) {
	ctx, cancel := shard.WithDeadline(ctx)
	defer cancel()
	result, written, err := shard.DoDirectory(ctx, s, directory.OpVendorAccept, &directory.AcceptVendor{TenantID: tenant, VendorID: vendor})
	if err != nil {
		return result, written, err
	}
	return syncVendor(ctx, s, result, written)
}

// BlockVendor blocks a vendor, so that it can't provide more licenses to a tenant. With end, the
// licenses that it has provided are revoked, too, and its unused items refused.
func BlockVendor(ctx context.Context, s *shard.Shard, tenant core.TenantID, vendor core.VendorID, end bool) (result *directory.LinkResult, written shard.Written, err error) {
	ctx, cancel := shard.WithDeadline(ctx)
	defer cancel()
	if end { // first the block, so that nothing new comes
		if result, written, err = shard.DoDirectory(ctx, s, directory.OpVendorBlock, &directory.BlockVendor{TenantID: tenant, VendorID: vendor, Blocked: true}); err != nil {
			return result, written, err
		}
		if err := refuseUnneeded(ctx, s, tenant, vendor, s.Now().UnixMilli()); err != nil {
			return result, written, err
		}
	}
	for more := true; more; more = shard.RefusedWith(err, core.Overloaded) && ctx.Err() == nil { // until all licenses are over
		result, written, err = shard.DoDirectory(ctx, s, directory.OpVendorBlock, &directory.BlockVendor{TenantID: tenant, VendorID: vendor, Blocked: true, EndLicenses: end})
	}
	if shard.RefusedWith(err, core.Overloaded) { // part of it is done
		err = context.Cause(ctx)
	}
	if err != nil || !end {
		return result, written, err
	}
	return syncVendor(ctx, s, result, written)
}

// UnblockVendor unblocks a vendor. One that the tenant has never accepted waits again, unless a rule
// accepts it.
func UnblockVendor(ctx context.Context, s *shard.Shard, tenant core.TenantID, vendor core.VendorID) (*directory.LinkResult, shard.Written, error) {
	ctx, cancel := shard.WithDeadline(ctx)
	defer cancel()
	result, written, err := shard.DoDirectory(ctx, s, directory.OpVendorBlock, &directory.BlockVendor{TenantID: tenant, VendorID: vendor})
	if err != nil || result.Link.Link.AskedMillis == 0 {
		return result, written, err
	}
	if accepted, err := acceptByRule(ctx, s, &result.Link); err != nil || !accepted {
		return result, written, err
	}
	return syncVendor(ctx, s, result, written)
}

// syncVendor brings the first page of a vendor's licenses up to date in the tenant's group, and returns
// the link as it is then. The saga goes on with the others.
func syncVendor(ctx context.Context, s *shard.Shard, result *directory.LinkResult, written shard.Written) (*directory.LinkResult, shard.Written, error) {
	link := result.Link.Link
	list := &directory.ListLicenses{VendorID: link.VendorID, TenantID: link.TenantID, Limit: core.MaxListLimit}
	page, _, err := shard.ReadDirectory(ctx, s, directory.QueryLicenses, list, shard.ReadOptions{Linearizable: true})
	if err != nil {
		return result, written, fmt.Errorf("read the licenses of %s for %s: %w", link.VendorID, link.TenantID, err)
	}
	for i := range page.Items {
		r, _, err := shard.ReadDirectory(ctx, s, directory.QueryLicense, &directory.GetLicense{ID: page.Items[i].ID}, shard.ReadOptions{Linearizable: true})
		if err != nil {
			return result, written, err
		}
		_, more, err := syncLicense(ctx, s, r)
		if err != nil && !shard.RefusedWith(err, core.PlanLimitExceeded) {
			return result, written, err
		}
		if more.Applied != "" {
			written.Applied = shard.JoinAppliedIndexes(written.Applied, more.Applied)
		}
	}
	now, _, err := shard.ReadDirectory(ctx, s, directory.QueryLinks, &directory.ListLinks{TenantID: link.TenantID, VendorID: link.VendorID, Limit: 1}, shard.ReadOptions{Linearizable: true})
	if err == nil && len(now.Items) == 1 {
		result.Link = now.Items[0]
	}
	return result, written, err
}

// acceptByRule accepts a vendor that asks, if the tenant's rules say so.
func acceptByRule(ctx context.Context, s *shard.Shard, link *directory.LinkedVendor) (bool, error) {
	r, err := shard.ReadNow(ctx, s, link.Link.TenantID, license.QueryRules, &license.GetRules{})
	if err != nil {
		return false, fmt.Errorf("read the rules of %s: %w", link.Link.TenantID, err)
	}
	return acceptIf(ctx, s, link, &r.Rules)
}

// acceptIf is acceptByRule with rules that are known.
func acceptIf(ctx context.Context, s *shard.Shard, link *directory.LinkedVendor, rules *license.Rules) (bool, error) {
	tenant, vendor := link.Link.TenantID, link.Link.VendorID
	if !rules.AcceptsDomain(link.Domain) {
		return false, nil
	}
	result, _, err := shard.DoDirectory(ctx, s, directory.OpVendorAccept, &directory.AcceptVendor{TenantID: tenant, VendorID: vendor, ByRule: true})
	if err != nil {
		return false, fmt.Errorf("accept %s at %s: %w", vendor, tenant, err)
	}
	return result.Link.Link.BlockedMillis == 0, nil
}

// AcceptByRules accepts the vendors that wait for a tenant and that its new rules accept.
func AcceptByRules(ctx context.Context, s *shard.Shard, tenant core.TenantID, rules *license.Rules) error {
	for cursor, more := "", len(rules.AcceptDomains) > 0; more; {
		page, _, err := shard.ReadDirectory(ctx, s, directory.QueryLinks, &directory.ListLinks{TenantID: tenant, Cursor: cursor, Limit: core.MaxListLimit}, shard.ReadOptions{Linearizable: true})
		if err != nil {
			return fmt.Errorf("read the vendors of %s: %w", tenant, err)
		}
		for i := range page.Items {
			if page.Items[i].Link.AskedMillis == 0 {
				continue
			}
			accepted, err := acceptIf(ctx, s, &page.Items[i], rules)
			if err == nil && accepted {
				_, _, err = syncVendor(ctx, s, &directory.LinkResult{Link: page.Items[i]}, shard.Written{})
			}
			if err != nil {
				return err
			}
		}
		cursor, more = page.Next, page.Next != ""
	}
	return nil
}
