package invoices

import (
	"cmp"
	"context"
	"errors"

	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// CopyRoutes returns the routes below /v1 on the admin address by which sql-sync copies invoices. The ID of a
// request is the tenant's.
func CopyRoutes() []SellerRoute {
	return []SellerRoute{
		{"GET", "/billing/ledgers", "ledgers", (*Request).ledgers},
		{"GET", "/tenants/{tenant}/invoices", "tenant_invoices", (*Request).tenantInvoices},
		{"GET", "/tenants/{tenant}/not-invoiced", "tenant_not_invoiced", (*Request).tenantNotInvoiced},
	}
}

type shownLedger struct {
	VendorID core.VendorID `json:"vendor_id"`
	Changes  uint64        `json:"changes"`
}

// ledgers handles GET /v1/billing/ledgers.
func (c *Request) ledgers(ctx context.Context) (any, error) {
	r := c.Shard.NewReader(c.List.Read)
	vendors, err := shard.FromDirectory(ctx, r, directory.QueryVendors, &directory.List{Cursor: c.List.Cursor, Limit: c.List.Limit})
	if err != nil {
		return nil, err
	}
	page := wire.NewPage(vendors.Items, vendors.Next, func(v *directory.Vendor) shownLedger { return shownLedger{VendorID: v.ID} })
	for i, of := range page.Items {
		done, err := shard.FromAccount(ctx, r, of.VendorID.Account(), license.QueryInvoiced, &license.GetInvoiced{})
		if err != nil && !errors.Is(err, shard.ErrTenantNotFound) {
			return nil, err
		}
		page.Items[i].Changes = done.Ledger.Changes
	}
	c.Fresh = r.Freshness()
	return page, nil
}

// asTenant makes it a request of the tenant in the path.
func (c *Request) asTenant(ctx context.Context) error {
	c.account = core.TenantID(c.ID)
	if _, isVendor := c.account.Vendor(); isVendor {
		return shard.ErrTenantNotFound
	}
	_, _, err := shard.ReadDirectory(ctx, c.Shard, directory.QueryTenant, &directory.GetTenant{ID: c.account}, c.List.Read) // a replica that is behind denies nothing
	if shard.IsRefusal(err) {
		return shard.ErrTenantNotFound
	}
	return err
}

// tenantInvoices handles GET /v1/tenants/{tenant}/invoices.
func (c *Request) tenantInvoices(ctx context.Context) (any, error) {
	if err := c.asTenant(ctx); err != nil {
		return nil, err
	}
	return c.received(ctx)
}

// tenantNotInvoiced handles GET /v1/tenants/{tenant}/not-invoiced?period=.
func (c *Request) tenantNotInvoiced(ctx context.Context) (any, error) {
	month, err := c.period()
	if err == nil {
		err = c.asTenant(ctx)
	}
	if err != nil {
		return nil, err
	}
	all, fresh, err := invoicing.TenantNotInvoiced(ctx, c.Shard, c.account, cmp.Or(month, c.today().Month()), c.List.Read)
	c.Fresh = fresh
	return allItems(all, showUnbilled), err
}
