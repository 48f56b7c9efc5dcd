package invoicing

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// The platform's invoices are those of the operator's own vendor. Once that has a seller, its months also
// bill the tenants' plans and the shares of the other vendors' overage revenue.

// addPlatform adds both to the plan.
func (p *plan) addPlatform(ctx context.Context, month billing.Month) error {
	for cursor, more := "", true; more; more = cursor != "" {
		statements, next, _, err := PlanFees(ctx, p.s, month, cursor, core.MaxListLimit, p.r.Options)
		if err != nil {
			return fmt.Errorf("read the plan fees of %s: %w", month, err)
		}
		for i := range statements {
			if s := &statements[i]; s.Total != 0 {
				t, err := p.r.Tenant(ctx, s.Tenant)
				if err != nil && !errors.Is(err, shard.ErrTenantNotFound) {
					return err
				}
				invoices, err := s.Invoices(cmp.Or(t.Company, string(s.Tenant)), &p.books.Books)
				if err := p.add(ctx, invoices, err); err != nil {
					return err
				}
			}
		}
		cursor = next
	}
	list := directory.List{Limit: core.MaxListLimit}
	for more := true; more; {
		page, err := shard.FromDirectory(ctx, p.r.Reader, directory.QueryVendors, &list)
		if err != nil {
			return fmt.Errorf("read the vendors: %w", err)
		}
		for i := range page.Items {
			if v := &page.Items[i]; v.ID != core.OperatorVendor {
				invoices, err := p.shareInvoices(ctx, v, month)
				if err := p.add(ctx, invoices, err); err != nil {
					return err
				}
			}
		}
		list.Cursor, more = page.Next, page.Next != ""
	}
	return nil
}

// shareInvoices returns an invoice for each currency in which a vendor had overage revenue.
func (p *plan) shareInvoices(ctx context.Context, v *directory.Vendor, month billing.Month) (all []billing.Invoice, err error) {
	found, err := finalCharges(ctx, p.s, v.ID, month)
	if err != nil {
		return nil, fmt.Errorf("share of %s: %w", v.ID, err)
	}
	statement, err := billing.RevenueShare(shareRates{v.ID: v}.of, vendorSums(nil, v.ID, &found))
	if len(statement.Failed) > 0 {
		err = billing.ErrRecord
	}
	if err != nil {
		return nil, fmt.Errorf("share of %s: %w", v.ID, err)
	}
	for i := range statement.Lines {
		invoices, err := statement.Lines[i].Invoices(v.Name, &p.books.Books)
		if err != nil {
			return nil, fmt.Errorf("share of %s: %w", v.ID, err)
		}
		all = append(all, invoices...)
	}
	return all, nil
}

type shareRates map[core.VendorID]*directory.Vendor

// of returns the platform's share of a vendor's overage revenue in a month.
func (all shareRates) of(vendor core.VendorID, month billing.Month) billing.BasisPoints {
	return billing.BasisPoints(cmp.Or(all[vendor].ShareAt(month.First().UnixMillis()), core.DefaultShareRate))
}

// vendorSums appends the sums of a vendor's charges that are not 0.
func vendorSums(sums []billing.VendorSum, vendor core.VendorID, found *VendorCharges) []billing.VendorSum {
	for i := range found.Charges {
		if sum := found.Charges[i].Sum; sum.Uses != 0 || sum.Minor != 0 {
			sums = append(sums, billing.VendorSum{Vendor: vendor, Sum: sum})
		}
	}
	return sums
}
