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

// Invoices are kept by their vendors alone. Those of one customer need no index: an id follows from the month
// and the address, and the customer's contracts give its addresses.

// address is what the id of an invoice depends on, besides its month.
type address struct {
	vendor     core.VendorID
	crmAccount string
	tenant     core.TenantID // if there is no CRM account
	currency   core.Currency
}

// addresses has the first month in which each address can have an invoice.
type addresses map[address]billing.Month

func (all addresses) add(a address, first billing.Month) {
	if known, ok := all[a]; !ok || first < known {
		all[a] = first
	}
}

func addressesOf(contracts []billing.ContractLine) addresses {
	all := make(addresses)
	for i := range contracts {
		c := &contracts[i]
		first := c.Start.Month() - 1 // in advance
		if c.MadeMillis != 0 {       // its start may have been put off since it was billed
			first = min(first, billing.DayAt(c.MadeMillis).Month()-1)
		}
		if c.CRMAccount == "" {
			all.add(address{vendor: c.Vendor, tenant: c.Tenant, currency: c.Currency}, first)
			continue
		}
		for _, form := range []string{c.CRMAccount, buyerKey(c.CRMAccount)} { // see joinAccounts
			all.add(address{vendor: c.Vendor, crmAccount: form, currency: c.Currency}, first)
		}
	}
	return all
}

// addPlatformAddresses adds those at which the platform bills a tenant's plan, or the shares of a vendor.
func (r *reader) addPlatformAddresses(ctx context.Context, all addresses, account core.TenantID) error {
	t, err := r.Tenant(ctx, account)
	if err != nil && !errors.Is(err, shard.ErrTenantNotFound) { // a removed one has its invoices still
		return err
	}
	to, first := address{vendor: core.OperatorVendor, tenant: account, currency: core.PlanCurrency}, billing.DayAt(t.CreatedMillis).Month()
	vendor, isVendor := account.Vendor()
	if !isVendor {
		all.add(to, first)
		return nil
	}
	contracts, err := r.contracts(ctx, directory.ListLicenses{VendorID: vendor})
	for i := range contracts {
		to.currency = contracts[i].Currency
		all.add(to, first)
	}
	return err
}

// listedMonths is how far back a customer's list goes. An earlier month has to be asked for.
const listedMonths = 20 * 12

// find reads a page of the invoices at some addresses for which is holds, a year at a time.
func (r *reader) find(ctx context.Context, to addresses, f Filter, is func(*Invoice) bool) (Page, error) {
	newest, oldest := r.month, r.month-listedMonths
	if f.Month != 0 {
		newest, oldest = f.Month, f.Month
	}
	if f.Cursor != "" {
		month, ok := monthOf(f.Cursor)
		if !ok {
			return Page{}, &shard.Refusal{Code: core.InvalidField}
		}
		newest = min(newest, month)
	}
	var all []Invoice
	for ; newest >= oldest && int64(len(all)) <= f.Limit; newest -= 12 {
		ids := make(map[core.VendorID][]string)
		for a, first := range to {
			if f.Month != 0 { // one month costs little
				first = f.Month
			}
			for m := max(first, oldest, newest-11); m <= newest; m++ {
				v := billing.Invoice{Vendor: a.vendor, CRMAccount: a.crmAccount, Tenant: a.tenant, Currency: a.currency, Period: m}
				ids[a.vendor] = append(ids[a.vendor], string(v.WithPart(1).ID))
			}
		}
		for vendor := range ids {
			found, err := r.invoicesLike(ctx, vendor, ids[vendor])
			if err != nil {
				return Page{}, err
			}
			all = append(all, slices.DeleteFunc(found, func(v Invoice) bool { return !is(&v) || f.Cursor != "" && compareIDs(v.ID, f.Cursor) <= 0 })...)
		}
	}
	return cut(all, f.Limit), nil
}

func (r *reader) invoicesLike(ctx context.Context, vendor core.VendorID, ids []string) ([]Invoice, error) {
	var kept []license.Invoice
	for some := range slices.Chunk(ids, core.MaxListLimit) {
		page, err := shard.FromAccount(ctx, r.Reader, vendor.Account(), license.QueryInvoicesLike, &license.FindInvoices{IDs: some})
		if err != nil && !errors.Is(err, shard.ErrTenantNotFound) {
			return nil, err
		}
		kept = append(kept, page.Items...)
	}
	return r.named(ctx, vendor, kept)
}

// Received lists the invoices to a tenant, of all vendors and the platform, or the platform's to a vendor's
// account. An invoice that also bills another tenant, under a CRM account that they share, is listed for
// neither. Refusal: invalid_field, for the cursor.
func Received(ctx context.Context, s *shard.Shard, account core.TenantID, f Filter, opt shard.ReadOptions) (Page, shard.Freshness, error) {
	r := newReader(s, opt)
	page, err := r.received(ctx, account, f, "")
	return page, r.Freshness(), err
}

// ReadReceived reads one of them. Refusal: not_found.
func ReadReceived(ctx context.Context, s *shard.Shard, account core.TenantID, id string, opt shard.ReadOptions) (Invoice, shard.Freshness, error) {
	month, ok := monthOf(id)
	if !ok {
		return Invoice{}, shard.Freshness{}, errNoInvoice
	}
	r := newReader(s, opt)
	page, err := r.received(ctx, account, Filter{Month: month, Limit: 1}, id)
	if err == nil && len(page.Items) == 0 {
		err = errNoInvoice
	}
	if err != nil {
		return Invoice{}, r.Freshness(), err
	}
	return page.Items[0], r.Freshness(), nil
}

// received is Received for the invoice with an id, or for all.
func (r *reader) received(ctx context.Context, account core.TenantID, f Filter, id string) (page Page, err error) {
	var contracts []billing.ContractLine
	if _, isVendor := account.Vendor(); !isVendor {
		if contracts, err = r.contracts(ctx, directory.ListLicenses{TenantID: account}); err != nil {
			return page, err
		}
	}
	to := addressesOf(contracts)
	if err := r.addPlatformAddresses(ctx, to, account); err != nil {
		return page, err
	}
	is := receivedBy(account, contracts)
	page, err = r.find(ctx, to, f, func(v *Invoice) bool { return is(v) && !v.Dismissed() && (id == "" || v.ID == id) })
	for i := range page.Items {
		switch v := &page.Items[i]; {
		case v.Details.Withheld:
			v.Details = statementOf(&v.Details)
		case v.Details.Number == "" && !v.Details.Statement: // in format 1, reasons were written for the vendor alone
			v.VoidReason = ""
		}
	}
	return page, err
}

// statementOf returns the details that a statement has too: no numbers, no tax, and nothing about paying.
func statementOf(d *license.InvoiceDetails) license.InvoiceDetails {
	return license.InvoiceDetails{
		Statement: true, Seller: d.Seller, Buyer: d.Buyer, OwnEntry: d.OwnEntry, Reference: d.Reference, Language: d.Language, PurchaseOrder: d.PurchaseOrder,
		VoidsMillis: d.VoidsMillis, Corrects: license.InvoiceRef{ID: d.Corrects.ID, Millis: d.Corrects.Millis}, Reason: d.Reason, Replaces: d.Replaces,
	}
}

// receivedBy returns whether a document is to an account with these contracts. A credit note by hand names no license, and
// goes with its invoice, which has a lower id and so is asked about first.
func receivedBy(account core.TenantID, contracts []billing.ContractLine) func(*Invoice) bool {
	own := make(map[core.LicenseID]bool, len(contracts))
	for i := range contracts {
		own[contracts[i].License] = true
	}
	received := make(map[string]bool)
	return func(v *Invoice) bool {
		if v.CRMAccount == "" {
			return v.TenantID == account
		}
		is := slices.ContainsFunc(v.Lines, func(l license.InvoiceLine) bool { return own[l.LicenseID] }) || received[cmp.Or(v.Voids, v.Details.Corrects.ID)]
		received[v.ID] = is && !slices.ContainsFunc(v.Lines, func(l license.InvoiceLine) bool { return l.LicenseID != "" && !own[l.LicenseID] })
		return received[v.ID]
	}
}
