package invoicing

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// What an invoice says besides its amounts: seller, buyer, orders, terms of payment and tax.

// hasDetails reports whether the cluster's format has room for them.
func hasDetails(s *shard.Shard) bool { return s.Format() >= license.QueryInvoiceTerms.Since }

// terms reads the terms that an account has. One that is gone, or the operator's that is not made yet, has
// none.
func (r *reader) terms(ctx context.Context, account core.TenantID, ask license.GetInvoiceTerms) (*license.InvoiceTerms, error) {
	if r.formatOne {
		return &license.InvoiceTerms{}, nil
	}
	terms, err := shard.FromAccount(ctx, r.Reader, account, license.QueryInvoiceTerms, &ask)
	if err != nil && !errors.Is(err, shard.ErrTenantNotFound) {
		return nil, fmt.Errorf("read the terms of invoices of %s: %w", account, err)
	}
	return terms, nil
}

func (r *reader) settings(ctx context.Context, vendor core.VendorID) (license.InvoiceSettings, error) {
	terms, err := r.terms(ctx, vendor.Account(), license.GetInvoiceTerms{})
	if err != nil {
		return license.InvoiceSettings{}, err
	}
	return terms.Settings, nil
}

// ownEntry reads what a tenant has entered about itself. A vendor has done so as a seller.
func (r *reader) ownEntry(ctx context.Context, account core.TenantID) (license.Buyer, error) {
	terms, err := r.terms(ctx, account, license.GetInvoiceTerms{})
	if err != nil {
		return license.Buyer{}, err
	}
	if _, isVendor := account.Vendor(); isVendor {
		return license.Buyer{Party: terms.Settings.Seller}, nil
	}
	return terms.Buyer, nil
}

// buyerKey returns the one form of a customer's id under which its vendor keeps it.
func buyerKey(customer string) string {
	if other := core.OtherCRMForm(customer); other != "" && len(other) < len(customer) {
		return other
	}
	return customer
}

// invoiceTerms are the terms of one invoice.
type invoiceTerms struct {
	*license.InvoiceTerms
	ownEntry bool // the buyer's party is the tenant's own entry
}

// termsOf reads the terms of an invoice to a tenant, which may be empty. What the vendor has not entered
// about the buyer is taken from the tenant's own entry.
func (r *reader) termsOf(ctx context.Context, v *billing.Invoice, tenant core.TenantID) (terms invoiceTerms, err error) {
	terms.InvoiceTerms, err = r.terms(ctx, v.Vendor.Account(), license.GetInvoiceTerms{Customer: buyerKey(cmp.Or(v.CRMAccount, string(v.Tenant))), ID: string(v.ID)})
	if err != nil || tenant == "" {
		return terms, err
	}
	own, err := r.ownEntry(ctx, tenant)
	b := &terms.Buyer
	if b.Party.Name == "" && own.Party.Name != "" {
		b.Party, terms.ownEntry = own.Party, true
	}
	b.Reference, b.Language = cmp.Or(b.Reference, own.Reference), cmp.Or(b.Language, own.Language)
	return terms, err
}

// addDetails freezes the terms in a new invoice. Error: billing.ErrOverflow.
func addDetails(v *license.Invoice, terms invoiceTerms, vendorName string) (err error) {
	s, b := &terms.Settings, &terms.Buyer
	d := license.InvoiceDetails{
		Seller: s.Seller, Buyer: b.Party, IBAN: s.IBAN, BIC: s.BIC, Note: s.Note, Reference: b.Reference, Language: b.Language,
		PurchaseOrder: b.PurchaseOrder, Payment: cmp.Or(b.Payment, s.Payment), Tax: taxOf(s, b), OwnEntry: terms.ownEntry,
	}
	v.Details = d
	nameParties(v, vendorName)
	orders := make(map[core.LicenseID]string, len(b.Orders))
	for _, o := range b.Orders {
		orders[o.LicenseID] = o.PurchaseOrder
	}
	for i := range v.Lines {
		v.Lines[i].Facts.PurchaseOrder = orders[v.Lines[i].LicenseID]
	}
	if v.CreditNote { // the buyer has nothing to pay
		v.Details.Payment = license.PaymentTerms{}
	}
	v.Details.TaxMinor, err = billing.TaxOn(v.Total, billing.BasisPoints(d.Tax.Rate))
	return err
}

// nameParties gives the parties of an invoice the names that the platform knows, where they have no others.
func nameParties(v *license.Invoice, vendorName string) {
	d := &v.Details
	d.Buyer.ID = cmp.Or(v.CRMAccount, string(v.TenantID))
	if vendor, ok := v.TenantID.Vendor(); ok {
		d.Buyer.ID = string(vendor)
	}
	d.Seller.Name, d.Buyer.Name = cmp.Or(d.Seller.Name, vendorName), cmp.Or(d.Buyer.Name, v.CustomerName, d.Buyer.ID)
}

// taxOf returns the tax on a vendor's invoices to a buyer.
func taxOf(s *license.InvoiceSettings, b *license.Buyer) license.Tax {
	if b.Tax.Category != "" || s.Tax.Category == "" {
		return b.Tax
	}
	seller, buyer := billing.Party(s.Seller), billing.Party(b.Party)
	if category, abroad := billing.TaxAbroad(&seller, &buyer); abroad {
		return license.Tax{Category: string(category)}
	}
	return s.Tax
}

// Settings reads a vendor's settings of invoices.
func Settings(ctx context.Context, s *shard.Shard, vendor core.VendorID, opt shard.ReadOptions) (license.InvoiceSettings, shard.Freshness, error) {
	r := newReader(s, opt)
	if _, err := r.vendorName(ctx, vendor); err != nil { // so that there is a freshness in any format
		return license.InvoiceSettings{}, shard.Freshness{}, err
	}
	settings, err := r.settings(ctx, vendor)
	return settings, r.Freshness(), err
}

// Customer is a vendor's customer as a buyer.
type Customer struct {
	Buyer license.Buyer // what the vendor has entered
	Own   license.Party // what the customer has
}

// ReadCustomer reads a customer, by its CRM account or else its tenant. Refusal: not_found.
func ReadCustomer(ctx context.Context, s *shard.Shard, vendor core.VendorID, customer string, opt shard.ReadOptions) (Customer, shard.Freshness, error) {
	r := newReader(s, opt)
	own, err := r.customersEntry(ctx, vendor, customer)
	if err != nil {
		return Customer{}, r.Freshness(), err
	}
	terms, err := r.terms(ctx, vendor.Account(), license.GetInvoiceTerms{Customer: buyerKey(customer)})
	if err != nil {
		return Customer{}, r.Freshness(), err
	}
	return Customer{terms.Buyer, own}, r.Freshness(), nil
}

// SetCustomer replaces what a vendor has entered about a customer. Refusal: not_found.
func SetCustomer(ctx context.Context, s *shard.Shard, vendor core.VendorID, customer string, buyer *license.Buyer, by license.By) (Customer, shard.Written, error) {
	own, err := newReader(s, shard.ReadOptions{Linearizable: true}).customersEntry(ctx, vendor, customer)
	if err != nil {
		return Customer{}, shard.Written{}, err
	}
	terms, written, err := shard.Do(ctx, s, vendor.Account(), license.OpBuyer, &license.SetBuyer{By: by, Customer: buyerKey(customer), Buyer: *buyer})
	return Customer{terms.Buyer, own}, written, err
}

// customersEntry returns a customer's own entry, if the vendor bills it: anybody can generate a license for a
// tenant, but only one that the tenant has accepted is provisioned. Refusal: not_found.
func (r *reader) customersEntry(ctx context.Context, vendor core.VendorID, customer string) (license.Party, error) {
	if vendor == core.OperatorVendor {
		if t, err := r.Tenant(ctx, core.TenantID(customer)); !errors.Is(err, shard.ErrTenantNotFound) {
			if err != nil {
				return license.Party{}, err
			}
			own, err := r.ownEntry(ctx, t.ID)
			return own.Party, err
		}
	}
	var tenant core.TenantID
	known := false
	list := directory.ListLicenses{VendorID: vendor, CRMAccount: customer, Limit: core.MaxListLimit}
	for more := customer != ""; more && tenant == ""; {
		page, err := shard.FromDirectory(ctx, r.Reader, directory.QueryLicenses, &list)
		if err != nil {
			return license.Party{}, err
		}
		for i := range page.Items {
			if known = true; page.Items[i].Synced > 0 {
				tenant = page.Items[i].TenantID
			}
		}
		list.Cursor, more = page.Next, page.Next != ""
	}
	if !known {
		return license.Party{}, &shard.Refusal{Code: core.NotFound, Detail: core.WhyCustomerMissing.Text()}
	}
	if tenant == "" {
		return license.Party{}, nil
	}
	own, err := r.ownEntry(ctx, tenant)
	return own.Party, err
}
