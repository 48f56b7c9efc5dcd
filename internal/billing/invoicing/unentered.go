package invoicing

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// In the data of format 1, the licenses that were made with their tenants are in the tenants'
// groups alone. Until platform.EnterLicenses has entered them in the directory, their contracts
// are read from there.

// withUnentered adds to the contracts of a tenant (empty: of all) and a vendor (empty: of all)
// those that the directory doesn't know.
func (r *reader) withUnentered(ctx context.Context, all []billing.ContractLine, tenant core.TenantID, vendor core.VendorID) ([]billing.ContractLine, error) {
	if vendor != "" && vendor != core.OperatorVendor {
		return all, nil
	}
	known := make(map[core.LicenseID]bool, len(all))
	for i := range all {
		known[all[i].License] = true
	}
	name, err := r.vendorName(ctx, core.OperatorVendor)
	if err != nil {
		return nil, err
	}
	add := func(of *directory.EnterLicenses) {
		for i := range of.Licenses {
			if l := of.Entered(&of.Licenses[i]); !known[l.ID] { // a tenant's that is being removed may be kept already
				known[l.ID] = true
				all = append(all, contractOf(l, name))
			}
		}
	}
	if tenant != "" {
		t, err := r.Tenant(ctx, tenant)
		if err != nil {
			return nil, err
		}
		of, err := r.unentered(ctx, &t)
		if err != nil {
			return nil, err
		}
		add(of)
	} else if err := r.eachUnentered(ctx, add); err != nil {
		return nil, err
	}
	slices.SortFunc(all, func(a, b billing.ContractLine) int { return cmp.Compare(a.License, b.License) })
	return all, nil
}

// unentered returns the licenses of a tenant's group that the directory may not know.
func (r *reader) unentered(ctx context.Context, t *directory.Tenant) (*directory.EnterLicenses, error) {
	found := &directory.EnterLicenses{TenantID: t.ID, Company: t.Company}
	list := license.ListLicenses{Limit: 1000}
	for more := true; more; {
		page, err := shard.FromAccount(ctx, r.Reader, t.ID, license.QueryLicenses, &list)
		if err != nil {
			return nil, err
		}
		for i := range page.Items {
			if l := &page.Items[i].License; l.Revision == 0 {
				found.Licenses = append(found.Licenses, *l)
			}
		}
		list.Cursor, more = page.Next, page.Next != ""
	}
	return found, nil
}

// eachUnentered calls add for every tenant, and for those that have been removed.
func (r *reader) eachUnentered(ctx context.Context, add func(*directory.EnterLicenses)) error {
	list := directory.List{Limit: core.MaxListLimit}
	for more := true; more; {
		page, err := shard.FromDirectory(ctx, r.Reader, directory.QueryTenants, &list)
		if err != nil {
			return err
		}
		for i := range page.Items {
			t := &page.Items[i]
			if t.Status == core.TenantPending {
				continue
			}
			found, err := r.unentered(ctx, t)
			if errors.Is(err, shard.ErrTenantNotFound) { // removed meanwhile
				continue
			}
			if err != nil {
				return err
			}
			add(found)
		}
		list.Cursor, more = page.Next, page.Next != ""
	}
	opt := r.Options
	defer func() { r.Options = opt }()
	r.Options.Linearizable = true // as in kept
	return r.eachKept(ctx, core.OperatorVendor, 0, 0, func(k *license.Kept) {
		if k.LicenseID != "" {
			add(&directory.EnterLicenses{TenantID: k.TenantID, Company: k.Company, Licenses: []license.License{k.Own}, RemovedMillis: k.EndMillis})
		}
	})
}

// keepUnentered adds, to what vendors keep of a tenant that is being removed, the licenses that
// the directory doesn't know.
func (r *reader) keepUnentered(ctx context.Context, gone *directory.LifeResult, items map[core.VendorID][]license.Kept) error {
	cluster, err := shard.FromDirectory(ctx, r.Reader, directory.QueryCluster, nil)
	if err != nil || cluster.Init.AllLicenses {
		return err
	}
	found, err := r.unentered(ctx, &gone.Tenant)
	if err != nil {
		return err
	}
	for i := range found.Licenses {
		l := &found.Licenses[i]
		items[l.VendorID] = append(items[l.VendorID], license.Kept{
			TenantID: gone.Tenant.ID, LicenseID: l.ID, Company: gone.Tenant.Company, Own: *l, EndMillis: gone.Life.DeleteMillis,
		})
	}
	return nil
}
