package api

import (
	"cmp"
	"context"
	"encoding/json"
	"regexp"
	"strconv"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// What sellers and buyers enter for invoices. Each is replaced as a whole, and what a GET returns can be PUT.

// invoiceParty is a license.Party in requests and replies.
type invoiceParty struct {
	ID         string `json:"-"`
	Name       string `json:"name"`
	Street     string `json:"street"`
	PostalCode string `json:"postal_code"`
	City       string `json:"city"`
	Country    string `json:"country"`
	VATID      string `json:"vat_id"`
	TaxNumber  string `json:"tax_number"`
	Contact    string `json:"contact"`
	Email      string `json:"email"`
	Phone      string `json:"phone"`
}

type invoiceSettings struct {
	Seller      invoiceParty     `json:"seller"`
	IBAN        string           `json:"iban"`
	BIC         string           `json:"bic"`
	Note        string           `json:"note"`
	Prefix      *string          `json:"number_prefix"`
	First       *int64           `json:"first_number"`
	Next        string           `json:"next_number"` // ignored in requests
	TaxRate     *json.RawMessage `json:"tax_rate"`
	TaxNote     string           `json:"tax_note"`
	PaymentDays *int64           `json:"payment_days"`
	DraftDays   int64            `json:"draft_days"`
	InAdvance   bool             `json:"fees_in_advance"`
}

// billingDetails is what a tenant enters about itself.
type billingDetails struct {
	Buyer     invoiceParty `json:"buyer"`
	Reference string       `json:"reference"`
	Language  string       `json:"language"`
}

// invoiceBuyer is what a vendor enters about a customer.
type invoiceBuyer struct {
	Buyer         invoiceParty   `json:"buyer"`
	Reference     string         `json:"reference"`
	Language      string         `json:"language"`
	PurchaseOrder string         `json:"purchase_order"`
	Orders        []licenseOrder `json:"license_orders"`
	PaymentDays   *int64         `json:"payment_days"`
	Tax           *buyerTax      `json:"tax"`
	Own           *invoiceParty  `json:"own"` // ignored in requests
}

type licenseOrder struct {
	LicenseID     core.LicenseID `json:"license_id"`
	PurchaseOrder string         `json:"purchase_order"`
}

type buyerTax struct {
	Category string           `json:"category"`
	Rate     *json.RawMessage `json:"rate"`
	Note     string           `json:"note"`
}

const wrongInvoiceLanguage = "must be en or de"

func validInvoiceLanguage(language string) bool {
	return language == "" || language == "en" || language == "de"
}

// optional checks a text that may be empty.
func (w *fieldErrors) optional(member, value string, limit int) string {
	if value != "" {
		w.text(member, value, limit)
	}
	return value
}

// lines checks a text that may be empty, or have several lines.
func (w *fieldErrors) lines(member, value string, limit, most int) string {
	var lines []string
	for line := range strings.Lines(value) {
		if line = strings.TrimSpace(line); line != "" {
			lines = append(lines, line)
		}
	}
	w.optional(member, strings.Join(lines, " "), limit)
	w.check(len(lines) > most, member, "must have at most "+strconv.Itoa(most)+" lines")
	return strings.Join(lines, "\n")
}

// parsed returns the usual form of an identifier that may be empty.
func (w *fieldErrors) parsed(member, typed string, parse func(string) (string, error)) string {
	if typed == "" {
		return ""
	}
	id, err := parse(typed)
	if err != nil {
		w.check(true, member, err.Error())
	}
	return id
}

var phoneDigits = regexp.MustCompile(`\d.*\d.*\d`)

func (w *fieldErrors) party(member string, in invoiceParty) license.Party {
	p, at := license.Party(in), member+"/"
	w.check(p.Name == "" && in != (invoiceParty{}), at+"name", "is missing")
	w.optional(at+"name", p.Name, core.MaxNameLength)
	p.Street = w.lines(at+"street", p.Street, core.MaxNameLength, core.MaxStreetLines)
	for _, f := range [...][2]string{{"postal_code", p.PostalCode}, {"city", p.City}, {"tax_number", p.TaxNumber}, {"contact", p.Contact}, {"phone", p.Phone}} {
		w.optional(at+f[0], f[1], core.MaxReferenceLength)
	}
	p.Country = strings.ToUpper(p.Country)
	w.check(p.Country != "" && !core.ValidCountry(p.Country), at+"country", "must be a country's code of ISO 3166-1 alpha-2, such as DE")
	p.VATID = w.parsed(at+"vat_id", p.VATID, func(typed string) (string, error) { return billing.ParseVATID(typed, p.Country) })
	w.check(p.Country == "" && p.VATID != "", at+"country", "is missing: tax depends on it")
	p.Email = w.contact(p.Email, at+"email")
	w.check(p.Phone != "" && !phoneDigits.MatchString(p.Phone), at+"phone", "must be a telephone number")
	return p
}

// taxRate parses a percentage.
func (w *fieldErrors) taxRate(member string, sent json.RawMessage) int64 {
	rate, err := core.ParseMoney(string(sent), "EUR") // two decimals, without a float
	w.check(err != nil || rate.Minor >= 100*100, member, "must be a percentage below 100 with at most two decimals, such as 19 or 8.1")
	return rate.Minor
}

func showTaxRate(t *license.Tax) *json.RawMessage {
	if t.Category == "" {
		return nil
	}
	rate := json.RawMessage(billing.BasisPoints(t.Rate).Percent())
	return &rate
}

func (w *fieldErrors) payment(days *int64) license.PaymentTerms {
	if days == nil {
		return license.PaymentTerms{}
	}
	return license.PaymentTerms{Stated: true, Days: w.within(days, "payment_days", 0, core.MaxPaymentDays)}
}

func showPayment(p license.PaymentTerms) *int64 {
	if !p.Stated {
		return nil
	}
	return &p.Days
}

func (in *invoiceSettings) read() (*license.SetInvoiceSettings, error) {
	var w fieldErrors
	set := &license.SetInvoiceSettings{Prefix: core.DefaultNumberPrefix, Settings: license.InvoiceSettings{
		Seller: w.party("seller", in.Seller), IBAN: w.parsed("iban", in.IBAN, billing.ParseIBAN), BIC: w.parsed("bic", in.BIC, billing.ParseBIC),
		Note: w.lines("note", in.Note, core.MaxInvoiceNote, core.MaxNoteLines), Payment: w.payment(in.PaymentDays),
		DraftDays: w.within(&in.DraftDays, "draft_days", 0, core.MaxDraftDays), InAdvance: in.InAdvance,
	}}
	if in.Prefix != nil {
		set.Prefix = *in.Prefix
		w.check(!core.ValidNumberPrefix(set.Prefix), "number_prefix", words[core.WhyNotANumberPrefix])
	}
	if in.First != nil {
		set.First = w.within(in.First, "first_number", 1, core.MaxFirstNumber)
	}
	if in.TaxRate != nil {
		tax := license.Tax{Category: string(billing.TaxStandard), Rate: w.taxRate("tax_rate", *in.TaxRate)}
		if tax.Rate == 0 {
			tax.Category, tax.Note = string(billing.TaxExempt), w.optional("tax_note", in.TaxNote, core.MaxNameLength)
		}
		w.check(in.Seller.Country == "" && in.Seller.VATID == "", "seller/country", "is missing: tax depends on it")
		set.Settings.Tax = tax
	}
	return set, w.err()
}

func showInvoiceSettings(s *license.InvoiceSettings) invoiceSettings {
	series := s.Numbering()
	return invoiceSettings{
		Seller: invoiceParty(s.Seller), IBAN: s.IBAN, BIC: s.BIC, Note: s.Note, Prefix: &series.Prefix, First: &series.First, Next: series.Next(),
		TaxRate: showTaxRate(&s.Tax), TaxNote: s.Tax.Note, PaymentDays: showPayment(s.Payment), DraftDays: s.DraftDays, InAdvance: s.InAdvance,
	}
}

// settings handles GET /billing/settings.
func (c *invoiceCall) settings(ctx context.Context) (any, error) {
	settings, fresh, err := invoicing.Settings(ctx, c.shard, c.seller, c.list.read)
	c.fresh = fresh
	return showInvoiceSettings(&settings), err
}

// setSettings handles PUT /billing/settings.
func (c *invoiceCall) setSettings(ctx context.Context) (any, error) {
	var in invoiceSettings
	if err := c.decode(&in); err != nil {
		return nil, err
	}
	set, err := in.read()
	if err != nil {
		return nil, err
	}
	set.By = c.by
	terms, written, err := shard.Do(ctx, c.shard, c.seller.Account(), license.OpInvoiceSettings, set)
	c.written = written
	return showInvoiceSettings(&terms.Settings), err
}

func (in *invoiceBuyer) read() (*license.Buyer, error) {
	var w fieldErrors
	b := &license.Buyer{
		Party: w.party("buyer", in.Buyer), Reference: w.optional("reference", in.Reference, core.MaxReferenceLength), Language: in.Language,
		PurchaseOrder: w.optional("purchase_order", in.PurchaseOrder, core.MaxReferenceLength), Payment: w.payment(in.PaymentDays),
	}
	w.check(!validInvoiceLanguage(in.Language), "language", wrongInvoiceLanguage)
	if len(in.Orders) > core.MaxLicenseOrders {
		return nil, invalid("/license_orders", "must have at most "+strconv.Itoa(core.MaxLicenseOrders)+" entries")
	}
	seen := make(map[core.LicenseID]bool)
	for i, o := range in.Orders {
		at := "license_orders/" + strconv.Itoa(i)
		w.check(core.ValidateID(string(o.LicenseID)) != nil || seen[o.LicenseID], at+"/license_id", "must be the id of a license, once in the list")
		if seen[o.LicenseID] = true; w.optional(at+"/purchase_order", o.PurchaseOrder, core.MaxReferenceLength) != "" {
			b.Orders = append(b.Orders, license.LicenseOrder(o))
		}
	}
	if in.Tax != nil {
		b.Tax = w.buyerTax(in.Tax)
	}
	return b, w.err()
}

func (w *fieldErrors) buyerTax(in *buyerTax) (tax license.Tax) {
	for category, name := range taxCategories {
		if name == in.Category {
			tax.Category = string(category)
		}
	}
	w.check(tax.Category == "", "tax/category", "must be standard, reverse_charge, outside_scope or exempt")
	known := len(*w)
	if in.Rate != nil {
		tax.Rate = w.taxRate("tax/rate", *in.Rate)
	}
	if tax.Category == string(billing.TaxStandard) {
		w.check(len(*w) == known && tax.Rate == 0, "tax/rate", "must be above 0")
		return tax
	}
	w.check(len(*w) == known && tax.Rate != 0, "tax/rate", "must be 0 if no tax is charged")
	tax.Note = w.optional("tax/note", in.Note, core.MaxNameLength)
	return tax
}

func showBuyer(c *invoicing.Customer) invoiceBuyer {
	b := &c.Buyer
	shown := invoiceBuyer{
		Buyer: invoiceParty(b.Party), Reference: b.Reference, Language: b.Language, PurchaseOrder: b.PurchaseOrder, PaymentDays: showPayment(b.Payment),
		Orders: allItems(b.Orders, func(o *license.LicenseOrder) licenseOrder { return licenseOrder(*o) }).Items, Own: unlessZero(invoiceParty(c.Own)),
	}
	if b.Tax.Category != "" {
		shown.Tax = &buyerTax{taxCategories[billing.TaxCategory(b.Tax.Category)], showTaxRate(&b.Tax), b.Tax.Note}
	}
	return shown
}

// namedCustomer reads ?customer= where it is required.
func (c *invoiceCall) namedCustomer() (string, error) {
	customer, err := c.customer()
	if customer == "" {
		err = cmp.Or[error](err, badParameter("customer", "is missing: name its CRM account"))
	}
	return customer, err
}

// buyer handles GET /billing/buyer?customer=.
func (c *invoiceCall) buyer(ctx context.Context) (any, error) {
	customer, err := c.namedCustomer()
	if err != nil {
		return nil, err
	}
	found, fresh, err := invoicing.ReadCustomer(ctx, c.shard, c.seller, customer, c.list.read)
	c.fresh = fresh
	return showBuyer(&found), err
}

// setBuyer handles PUT /billing/buyer?customer=.
func (c *invoiceCall) setBuyer(ctx context.Context) (any, error) {
	var in invoiceBuyer
	customer, err := c.namedCustomer()
	if err == nil {
		err = c.decode(&in)
	}
	if err != nil {
		return nil, err
	}
	buyer, err := in.read()
	if err != nil {
		return nil, err
	}
	set, written, err := invoicing.SetCustomer(ctx, c.shard, c.seller, customer, buyer, c.by)
	c.written = written
	return showBuyer(&set), err
}

func showBillingDetails(b *license.Buyer) billingDetails {
	return billingDetails{invoiceParty(b.Party), b.Reference, b.Language}
}

// ownEntry handles GET /api/v1/billing-details.
func (c *invoiceCall) ownEntry(ctx context.Context) (any, error) {
	terms, fresh, err := shard.Read(ctx, c.shard, c.account, license.QueryInvoiceTerms, &license.GetInvoiceTerms{}, c.list.read)
	c.fresh = fresh
	return showBillingDetails(&terms.Buyer), err
}

// setOwnEntry handles PUT /api/v1/billing-details.
func (c *invoiceCall) setOwnEntry(ctx context.Context) (any, error) {
	var in billingDetails
	if err := c.decode(&in); err != nil {
		return nil, err
	}
	buyer, err := (&invoiceBuyer{Buyer: in.Buyer, Reference: in.Reference, Language: in.Language}).read()
	if err != nil {
		return nil, err
	}
	terms, written, err := shard.Do(ctx, c.shard, c.account, license.OpBuyer, &license.SetBuyer{By: c.by, Buyer: *buyer})
	c.written = written
	return showBillingDetails(&terms.Buyer), err
}
