package invoicing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// What an invoice says besides its amounts: seller, buyer, orders, terms of payment and tax.

// terms reads the terms that an account has. One that is gone, or the operator's that is not made yet, has
// none.
func (r *reader) terms(ctx context.Context, account core.TenantID, ask license.GetInvoiceTerms) (*license.InvoiceTerms, error) {
	terms, err := shard.FromAccount(ctx, r.Reader, account, license.QueryInvoiceTerms, &ask)
	if err != nil && !errors.Is(err, shard.ErrTenantNotFound) {
		return nil, fmt.Errorf("read the terms of invoices of %s: %w", account, err)
	}
	return terms, nil
}

// signedUp returns the party that a sign-up describes. Its tax ID is a VAT ID if it has the form of its member state's.
func signedUp(p license.Party) license.Party {
	if id, err := billing.ParseVATID(p.TaxNumber, p.Country); err == nil && billing.InEU(p.Country) {
		p.VATID, p.TaxNumber = id, ""
	}
	return p
}

// filledIn adds what else is known to a party that somebody has entered. Country and tax IDs come from one source.
func filledIn(p, known license.Party) license.Party {
	if p.Country == "" {
		p.Country, p.VATID, p.TaxNumber = known.Country, known.VATID, cmp.Or(p.TaxNumber, known.TaxNumber)
	}
	p.Email = cmp.Or(p.Email, known.Email)
	return p
}

// ownEntry reads what a tenant has said about itself, for invoices or at its sign-up. A vendor has done so as a seller.
func (r *reader) ownEntry(ctx context.Context, account core.TenantID) (license.Buyer, error) {
	terms, err := r.terms(ctx, account, license.GetInvoiceTerms{})
	if err != nil {
		return license.Buyer{}, err
	}
	own := terms.Buyer
	if _, isVendor := account.Vendor(); isVendor {
		own = license.Buyer{Party: terms.Settings.Seller}
	}
	known := signedUp(terms.SignUp)
	if own.Party = filledIn(own.Party, known); own.Party.Country == known.Country {
		own.Party.VATID = cmp.Or(own.Party.VATID, known.VATID)
	}
	return own, nil
}

// OwnEntry is what a tenant has entered about itself, and what is known from its sign-up.
type OwnEntry struct {
	license.Buyer
	SignUp license.Party
}

// ReadOwnEntry reads it.
func ReadOwnEntry(ctx context.Context, s *shard.Shard, id core.TenantID, opt shard.ReadOptions) (OwnEntry, shard.Freshness, error) {
	terms, fresh, err := shard.Read(ctx, s, id, license.QueryInvoiceTerms, &license.GetInvoiceTerms{}, opt)
	if err != nil {
		return OwnEntry{}, fresh, err
	}
	t, err := s.NewReader(opt).Tenant(ctx, id)
	own := OwnEntry{terms.Buyer, signedUp(terms.SignUp)}
	own.SignUp.Name = t.Company
	return own, fresh, err
}

// DetailsWanted reports whether a tenant has entered no address while one of these vendors, or the platform, holds
// invoices to it for want of one. A vendor whose account doesn't answer holds none.
func DetailsWanted(ctx context.Context, s *shard.Shard, id core.TenantID, vendors []core.VendorID, opt shard.ReadOptions) (bool, error) {
	r := newReader(s, opt)
	own, err := r.ownEntry(ctx, id)
	if err != nil || own.Party.Street != "" {
		return false, err
	}
	ctx, cancel := context.WithTimeout(ctx, booksPatience)
	defer cancel()
	return slices.ContainsFunc(append(vendors, core.OperatorVendor), func(vendor core.VendorID) bool {
		done, err := shard.FromAccount(ctx, r.Reader, vendor.Account(), license.QueryInvoiced, &license.GetInvoiced{})
		return err == nil && slices.ContainsFunc(done.Ledger.Months, func(m license.LedgerMonth) bool {
			return slices.Contains(m.Gaps, string(billing.GapBuyerAddress)) && r.billsWithoutAddress(ctx, vendor, id, &m)
		})
	}), nil
}

// billsWithoutAddress reports whether the held drafts of a month cover a contract with a tenant, and its vendor has entered no address for it.
// Computing the month's drafts would be exact, but takes too long for a page that every customer polls.
func (r *reader) billsWithoutAddress(ctx context.Context, vendor core.VendorID, id core.TenantID, held *license.LedgerMonth) bool {
	month := billing.Month(held.Month)
	lacks := func(customer string) bool {
		terms, err := r.terms(ctx, vendor.Account(), license.GetInvoiceTerms{Customer: buyerKey(customer)})
		return err == nil && terms.Buyer.Party.Street == ""
	}
	if vendor == core.OperatorVendor {
		life, err := shard.FromDirectory(ctx, r.Reader, directory.QueryLife, &directory.GetTenant{ID: id})
		if err != nil {
			return false
		}
		if fee, err := PlanFeeOf(&life.Life, month); err == nil && fee.Total != 0 && lacks(string(id)) {
			return true
		}
	}
	own, err := r.terms(ctx, vendor.Account(), license.GetInvoiceTerms{})
	if err != nil {
		return false
	}
	hold, from, until := holdOf(held, &own.Settings), month.First().UnixMillis(), (month + 1).First().UnixMillis()
	if own.Settings.InAdvance && !hold.Past {
		until = (month + 2).First().UnixMillis()
	}
	list := directory.ListLicenses{VendorID: vendor, TenantID: id, Limit: core.MaxListLimit}
	for more := true; more; more = list.Cursor != "" {
		page, err := shard.FromDirectory(ctx, r.Reader, directory.QueryLicenses, &list)
		if err != nil {
			return false
		}
		for i := range page.Items {
			l := &page.Items[i]
			ended := !l.Renews() && l.Terms.EndMillis != 0 && l.Terms.EndMillis <= from
			if l.Synced > 0 && knownMillis(l) <= hold.KnownMillis && l.Terms.StartMillis < until && !ended && lacks(cmp.Or(l.CRMAccount, string(id))) {
				return true
			}
		}
		list.Cursor = page.Next
	}
	return false
}

// buyerKey returns the one form of a customer's id under which its vendor keeps it.
func buyerKey(customer string) string {
	if other := core.OtherCRMForm(customer); other != "" && len(other) < len(customer) {
		return other
	}
	return customer
}

// buyer is a customer as its new invoices have it.
type buyer struct {
	license.Buyer
	orders   map[core.LicenseID]string
	ownEntry bool // its name or its country is the tenant's own entry
}

// order returns the purchase order of a license.
func (b *buyer) order(id core.LicenseID) string { return cmp.Or(b.orders[id], b.PurchaseOrder) }

// readBuyer reads the customer of a document. What the vendor has not entered is taken from own, the tenant's own entry.
func (v *seller) readBuyer(ctx context.Context, crmAccount string, tenant core.TenantID, own *license.Buyer) (*buyer, error) {
	terms, err := v.r.terms(ctx, v.vendor.Account(), license.GetInvoiceTerms{Customer: buyerKey(cmp.Or(crmAccount, string(tenant)))})
	if err != nil {
		return nil, err
	}
	b := &buyer{Buyer: terms.Buyer, orders: make(map[core.LicenseID]string, len(terms.Buyer.Orders))}
	for _, o := range b.Orders {
		b.orders[o.LicenseID] = o.PurchaseOrder
	}
	b.ownEntry = b.Party.Name == "" && own.Party.Name != "" || b.Party.Country == "" && own.Party.Country != ""
	if b.Party.Name == "" {
		b.Party = own.Party
	}
	b.Party, b.Reference, b.Language = filledIn(b.Party, own.Party), cmp.Or(b.Reference, own.Reference), cmp.Or(b.Language, own.Language)
	return b, nil
}

// buyerOf reads the customer of an invoice with these lines. Tenants that share a CRM account have no say.
func (p *plan) buyerOf(ctx context.Context, v *billing.Invoice, lines []billing.LineItem) (*buyer, error) {
	tenant, latest := cmp.Or(v.Tenant, p.tenantOf(lines[0].License)), ""
	for i := range lines {
		if latest = max(latest, p.books.latest[lines[i].License]); v.Tenant == "" && p.tenantOf(lines[i].License) != tenant {
			return p.readBuyer(ctx, v.CRMAccount, v.Tenant, &license.Buyer{})
		}
	}
	own, err := p.r.ownEntry(ctx, tenant)
	if err == nil && own.Party == (license.Party{}) {
		own, err = p.keptEntry(ctx, tenant, latest)
	}
	if err != nil {
		return nil, err
	}
	return p.readBuyer(ctx, v.CRMAccount, v.Tenant, &own)
}

// removedKey is the customer under which a seller keeps the own entry of a tenant that has been removed. No real one has it.
func removedKey(tenant core.TenantID) string { return "@removed/" + string(tenant) }

// keepEntry leaves a seller what it needs to invoice a tenant that is being removed, without anything about a person.
func keepEntry(ctx context.Context, s *shard.Shard, seller core.VendorID, tenant core.TenantID, own license.Buyer) error {
	if own.Party.Contact, own.Party.Email, own.Party.Phone = "", "", ""; own.Party == (license.Party{}) {
		return nil
	}
	_, _, err := doAccount(ctx, s, seller, license.OpBuyer, &license.SetBuyer{By: license.By{Platform: true}, Customer: removedKey(tenant), Buyer: own})
	if err != nil && !errors.Is(err, shard.ErrTenantNotFound) { // the operator's vendor may not be made yet
		return fmt.Errorf("keep the address of %s with %s: %w", tenant, seller, err)
	}
	return nil
}

// keptEntry reads what keepEntry has left, with the email address of the customer's latest invoice.
func (p *plan) keptEntry(ctx context.Context, tenant core.TenantID, latest string) (license.Buyer, error) {
	terms, err := p.r.terms(ctx, p.vendor.Account(), license.GetInvoiceTerms{Customer: removedKey(tenant)})
	if err != nil {
		return license.Buyer{}, err
	}
	if terms.Buyer.Party == (license.Party{}) || latest == "" {
		return terms.Buyer, nil
	}
	last, err := p.r.document(ctx, p.vendor, latest)
	if err == nil {
		terms.Buyer.Party.Email = last.Details.Buyer.Email
	}
	return terms.Buyer, err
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
