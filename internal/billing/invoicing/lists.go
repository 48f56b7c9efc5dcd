package invoicing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// Filter selects a page of invoices, which are ordered by month, the newest first, and then by id.
type Filter struct {
	Month    billing.Month // 0: all
	Customer string        // of a vendor's: a CRM account, or a tenant that has none; empty: all
	Payment  Payment       // of a vendor's; empty: all
	Cursor   string
	Limit    int64
}

// Page is a page of invoices; Next is empty on the last one.
type Page struct {
	Items []Invoice
	Next  string
}

var errNoInvoice = &shard.Refusal{Code: core.NotFound, Detail: core.WhyInvoiceMissing.Text()}

// named returns a vendor's stored invoices for people to read, without those that were lost. The dismissed ones count in costs.
func (r *reader) named(ctx context.Context, vendor core.VendorID, kept []license.Invoice) (all []Invoice, err error) {
	name := ""
	for i := range kept {
		if kept[i].Later.Lost && !kept[i].Dismissed() {
			continue
		}
		v := Invoice{Invoice: kept[i], Vendor: vendor}
		if v.Details.Seller.Name == "" && name == "" {
			if name, err = r.vendorName(ctx, vendor); err != nil {
				return nil, err
			}
		}
		if err = r.readCorrections(ctx, &v); err != nil {
			return nil, err
		}
		nameParties(&v.Invoice, name)
		all = append(all, v)
	}
	return all, nil
}

// readCorrections drops the dismissed ones of an invoice's corrections, and adds up its supplements.
func (r *reader) readCorrections(ctx context.Context, v *Invoice) error {
	ids := v.Later.CorrectedBy
	if len(ids) == 0 || len(ids) == 1 && !license.IsHeldID(ids[0]) { // Later.Corrected tells all
		return nil
	}
	v.Later.CorrectedBy = nil
	for _, id := range ids {
		c, err := r.document(ctx, v.Vendor, id)
		if err != nil {
			return err
		}
		if !c.Dismissed() {
			v.Later.CorrectedBy = append(v.Later.CorrectedBy, id)
		}
		if !c.Void {
			v.added += max(0, c.Total)
		}
	}
	return nil
}

// Named returns the invoices of a run for people to read.
func (run *InvoiceRun) Named(ctx context.Context, s *shard.Shard, vendor core.VendorID) ([]Invoice, error) {
	return newReader(s, shard.ReadOptions{}).named(ctx, vendor, run.Issued)
}

// stored reads a page of a vendor's invoices. The operator's vendor has none until it is made.
func (r *reader) stored(ctx context.Context, vendor core.VendorID, list *license.ListInvoices) (Page, error) {
	page, err := shard.FromAccount(ctx, r.Reader, vendor.Account(), license.QueryInvoices, list)
	if err != nil && (vendor != core.OperatorVendor || !errors.Is(err, shard.ErrTenantNotFound)) {
		return Page{}, err
	}
	items, err := r.named(ctx, vendor, page.Items)
	return Page{slices.DeleteFunc(items, func(v Invoice) bool { return v.Dismissed() }), page.Next}, err
}

// invoice reads one of a vendor's invoices. Refusal: not_found.
func (r *reader) invoice(ctx context.Context, vendor core.VendorID, id string) (Invoice, error) {
	page, err := r.stored(ctx, vendor, &license.ListInvoices{ID: id})
	if shard.RefusedWith(err, core.NotFound) || err == nil && len(page.Items) == 0 {
		err = errNoInvoice
	}
	if err != nil {
		return Invoice{}, err
	}
	return page.Items[0], nil
}

// document reads one for the books, even if it was lost. Refusal: not_found.
func (r *reader) document(ctx context.Context, vendor core.VendorID, id string) (*license.Invoice, error) {
	page, err := shard.FromAccount(ctx, r.Reader, vendor.Account(), license.QueryInvoices, &license.ListInvoices{ID: id})
	if err == nil && len(page.Items) == 0 {
		err = errNoInvoice
	}
	if err != nil {
		return nil, fmt.Errorf("read invoice %s: %w", id, err)
	}
	return &page.Items[0], nil
}

// ReadInvoice reads an invoice that a vendor has issued. Refusal: not_found.
func ReadInvoice(ctx context.Context, s *shard.Shard, vendor core.VendorID, id string, opt shard.ReadOptions) (Invoice, shard.Freshness, error) {
	r := newReader(s, opt)
	v, err := r.invoice(ctx, vendor, id)
	return v, r.Freshness(), err
}

// issued returns the function that reads the pages of a vendor's invoices, or of those to one customer.
func (r *reader) issued(ctx context.Context, vendor core.VendorID, customer string) (func(Filter) (Page, error), error) {
	if customer == "" {
		return func(f Filter) (Page, error) {
			return r.stored(ctx, vendor, &license.ListInvoices{Month: uint32(f.Month), Cursor: f.Cursor, Limit: f.Limit})
		}, nil
	}
	contracts, err := r.contracts(ctx, directory.ListLicenses{VendorID: vendor, CRMAccount: customer})
	if err != nil {
		return nil, err
	}
	to := addressesOf(contracts)
	if vendor == core.OperatorVendor {
		if err := r.addPlatformAddresses(ctx, to, core.TenantID(customer)); err != nil {
			return nil, err
		}
	}
	is := func(v *Invoice) bool {
		return !v.Dismissed() && core.SameCRMID(cmp.Or(v.CRMAccount, string(v.TenantID)), customer)
	}
	return func(f Filter) (Page, error) { return r.find(ctx, to, f, is) }, nil
}

// Issued lists the invoices that a vendor has issued. Refusal: invalid_field, for the cursor.
func Issued(ctx context.Context, s *shard.Shard, vendor core.VendorID, f Filter, opt shard.ReadOptions) (Page, shard.Freshness, error) {
	r := newReader(s, opt)
	read, err := r.issued(ctx, vendor, f.Customer)
	if err != nil {
		return Page{}, r.Freshness(), err
	}
	page, err := byPayment(read, today(s))(f)
	return page, r.Freshness(), err
}

// Sums adds up all pages of a vendor's invoices, by currency. Those in a state of payment count less their credit notes.
// Error: billing.ErrOverflow.
func Sums(ctx context.Context, s *shard.Shard, vendor core.VendorID, f Filter, opt shard.ReadOptions) (sums []billing.InvoiceSum, fresh shard.Freshness, err error) {
	r := newReader(s, opt)
	read, err := r.issued(ctx, vendor, f.Customer)
	f.Cursor, f.Limit = "", core.MaxListLimit
	for more := true; more && err == nil; more = f.Cursor != "" {
		var page Page
		page, err = read(f)
		for i := 0; i < len(page.Items) && err == nil; i++ {
			v := &page.Items[i]
			net, tax := v.Total, v.Details.TaxMinor
			if f.Payment != "" {
				if v.PaymentOn(today(s)) != f.Payment {
					continue
				}
				net, tax, err = v.payable()
			}
			if err == nil {
				sums, err = billing.AddInvoice(sums, v.Currency, net, tax)
			}
		}
		f.Cursor = page.Next
	}
	return sums, r.Freshness(), err
}

// compareIDs orders invoices as lists have them.
func compareIDs(a, b string) int {
	monthA, _ := monthOf(a)
	monthB, _ := monthOf(b)
	return cmp.Or(cmp.Compare(monthB, monthA), strings.Compare(a, b))
}

// cut sorts invoices, and returns the first limit of them.
func cut(all []Invoice, limit int64) Page {
	slices.SortFunc(all, func(a, b Invoice) int { return compareIDs(a.ID, b.ID) })
	if int64(len(all)) <= limit {
		return Page{Items: all}
	}
	return Page{all[:limit], all[limit-1].ID}
}
