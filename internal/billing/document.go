package billing

import (
	"errors"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Document is an invoice or credit note with all that is printed on it. Amounts are minor units of
// Currency with the signs of Invoice: those of a credit note are negative.
type Document struct {
	Number string // such as "RE-2026-0042"; empty on a draft
	Kind   InvoiceKind
	Draft  bool
	// Statement is no invoice: the seller's own system issues that.
	Statement bool
	Language  string // "de", or else it is in English
	Issued    Day    // on a draft, the day on which it is to be issued
	Due       Day    // zero: on receipt
	Period    Range  // zero: that of its lines

	Seller, Buyer  Party
	Bank           BankAccount // the seller's
	BuyerReference string      // what routes it at the buyer's, such as a Leitweg-ID
	PurchaseOrder  string
	Note           string // the seller's own words at the end, such as its register entry and directors

	Cancels       string // number of the document that this one cancels, or empty
	CancelsIssued Day
	CancelsMonth  Month // if set, Cancels is only an id, and people are told the month that it billed
	CancelReason  string
	Partly        bool   // it only corrects that document
	Replaces      string // number of the void invoice that it replaces, or empty
	Settled       bool   // that one was paid, so this one is

	Currency core.Currency
	Lines    []DocumentLine
	Net      int64 // the sum of the lines
	Tax      DocumentTax
	Total    int64 // Net + Tax.Amount
}

// Party is the seller or the buyer of a Document. Only Name is always there.
type Party struct {
	ID         string // of a buyer, the customer number
	Name       string
	Street     string // may have several lines
	PostalCode string
	City       string
	Country    string // ISO 3166-1 alpha-2
	VATID      string // with its country's prefix
	TaxNumber  string // of a seller, the national one
	Contact    string // a person or department
	Email      string
	Phone      string
}

// BankAccount is where an invoice is paid to. Without an IBAN there is none.
type BankAccount struct {
	IBAN, BIC string
}

// TaxCategory says why a document has the VAT that it has. The values are those of UNTDID 5305.
type TaxCategory string

// The tax categories.
const (
	TaxUnstated      TaxCategory = "" // the document has net amounts and says nothing about tax
	TaxStandard      TaxCategory = "S"
	TaxReverseCharge TaxCategory = "AE" // the buyer owes the tax
	TaxOutsideScope  TaxCategory = "O"  // not taxable in the seller's country
	TaxExempt        TaxCategory = "E"
)

// DocumentTax is the VAT on all lines of a document.
type DocumentTax struct {
	Category TaxCategory
	Rate     BasisPoints // above 0 for TaxStandard, else 0
	Amount   int64
	Reason   string // why there is no tax, in place of the usual sentence; that of reverse charge stays

	// National is the seller's currency if Amount is stated in it too, as NationalAmount by ExchangeRate.
	National       core.Currency
	NationalAmount int64
	ExchangeRate   int64 // with RateDecimals
}

// LineKind says what a line bills, and so how it is worded.
type LineKind string

// The kinds of lines.
const (
	LineText       LineKind = "" // Name says it all
	LineCommit     LineKind = "commit"
	LineOverage    LineKind = "overage"
	LineAdjustment LineKind = "adjustment"
	LineOffset     LineKind = "offset" // keeps credits within what is left of their invoice
	LinePlan       LineKind = "plan"   // the platform's fee for the plan Name
	LineShare      LineKind = "share"  // the platform's share of a vendor's overage revenue
)

// DocumentLine is a line of a Document.
type DocumentLine struct {
	Kind      LineKind
	Name      string // of the product or plan
	License   core.LicenseID
	Period    Range
	Seats     int64            // committed seats, or 0
	Added     int64            // of LineCommit: Amount is for so many of Seats, which were added to days that had been billed
	Units     bool             // these, and the seats of Unit, are units of a pool with weights
	Unit      core.OverageUnit // of LineOverage
	Revenue   int64            // of LineShare: Amount is Rate of it
	Rate      BasisPoints
	Quantity  int64
	UnitPrice int64 // unless Quantity × UnitPrice is Amount, the line is one item at the price of Amount
	Amount    int64
	Before    int64 // of LineCommit: Amount is added to what has been billed for Period
}

// AddsSeats reports whether the document bills seats that were added to the invoice that it names, and corrects nothing of it.
// It may have the seller's own lines, too.
func (d *Document) AddsSeats() bool {
	return d.Partly && slices.ContainsFunc(d.Lines, func(l DocumentLine) bool { return l.Added > 0 }) &&
		!slices.ContainsFunc(d.Lines, func(l DocumentLine) bool { return l.Added == 0 && l.Kind != LineText })
}

// folded returns the document with one line for equal months in a row.
func (d *Document) folded() *Document {
	short := *d
	short.Lines = nil
	for i, l := range d.Lines {
		if i > 0 && d.Lines[i-1].goesOnWith(&l) {
			first := &short.Lines[len(short.Lines)-1]
			first.Period.End, first.Quantity, first.Amount, first.Before = l.Period.End, first.Quantity+l.Quantity, first.Amount+l.Amount, first.Before+l.Before
			first.UnitPrice = l.Amount * l.Quantity // which is 1, or -1 if it cancels
			continue
		}
		short.Lines = append(short.Lines, l)
	}
	return &short
}

// goesOnWith reports whether the next line bills the same for the next month. The commit fees of documents up to
// release 1.0 have no UnitPrice, so these keep the lines that they were issued with.
func (l *DocumentLine) goesOnWith(next *DocumentLine) bool {
	const shortestMonth = 28
	_, price := l.priced()
	_, nextPrice := next.priced()
	same := *next
	same.Period = l.Period
	equal := l.Kind == LineCommit && l.UnitPrice != 0 && *l == same || l.Added > 0 && l.Added == next.Added && l.License == next.License && price == nextPrice
	return equal && l.Period.End+1 == next.Period.Start && min(l.Period.Count(), next.Period.Count()) >= shortestMonth
}

// Gap is something that a document lacks to be a lawful invoice or an e-invoice.
type Gap string

// The gaps.
const (
	GapSellerAddress Gap = "seller_address" // name, street, postal code, city and country
	GapSellerTaxID   Gap = "seller_tax_id"  // VAT ID or tax number
	GapSellerContact Gap = "seller_contact" // email and phone
	GapTax           Gap = "tax"            // TaxUnstated
	GapBuyerAddress  Gap = "buyer_address"
	GapBuyerEmail    Gap = "buyer_email"
	GapBuyerVATID    Gap = "buyer_vat_id" // for reverse charge
	GapDecimals      Gap = "decimals"     // EN 16931 has two, and an amount needs more

	// The law asks for these (Directive 2006/112/EC, articles 226 and 230), and EN 16931 does not.
	GapSellerVATID  Gap = "seller_vat_id" // for reverse charge
	GapExchangeRate Gap = "exchange_rate" // VAT is not stated in the seller's NationalCurrency
)

// ErrNoEInvoice means that a document is a draft or a statement, or has gaps.
var ErrNoEInvoice = errors.New("a draft, or an invoice that lacks details, is no e-invoice")

// Gaps returns what the document lacks by EN 16931, XRechnung and the law. Being a draft is no gap, and a statement has none.
func (d *Document) Gaps() []Gap {
	gaps := []Gap{}
	lacks := func(gap Gap, missing bool) {
		if missing && !d.Statement {
			gaps = append(gaps, gap)
		}
	}
	lacks(GapSellerAddress, !d.Seller.hasAddress())
	lacks(GapSellerTaxID, d.Seller.VATID == "" && d.Seller.TaxNumber == "")
	lacks(GapSellerContact, d.Seller.Email == "" || d.Seller.Phone == "")
	lacks(GapTax, d.Tax.Category == TaxUnstated)
	lacks(GapBuyerAddress, !d.Buyer.hasAddress())
	lacks(GapBuyerEmail, d.Buyer.Email == "")
	lacks(GapBuyerVATID, d.Tax.Category == TaxReverseCharge && d.Buyer.VATID == "")
	lacks(GapDecimals, !d.hasTwoDecimals())
	lacks(GapSellerVATID, d.Tax.Category == TaxReverseCharge && d.Seller.VATID == "")
	national := NationalCurrency(d.Seller.Country)
	lacks(GapExchangeRate, d.Tax.Category == TaxStandard && national != "" && national != d.Currency && d.Tax.National == "")
	return gaps
}

// IsEInvoice reports whether the document can be written as an XRechnung, and its PDF is a ZUGFeRD invoice.
func (d *Document) IsEInvoice() bool {
	return !d.Draft && !d.Statement && !slices.ContainsFunc(d.Gaps(), func(g Gap) bool { return g != GapSellerVATID && g != GapExchangeRate })
}

// Incomplete returns the gaps that somebody can fill.
func (d *Document) Incomplete() []Gap {
	return slices.DeleteFunc(d.Gaps(), func(g Gap) bool { return g == GapDecimals })
}

func (p *Party) hasAddress() bool {
	return !slices.Contains([]string{p.Name, p.Street, p.PostalCode, p.City, p.Country}, "")
}

// hasTwoDecimals reports whether two decimals hold every amount.
func (d *Document) hasTwoDecimals() bool {
	count, _ := d.Currency.Decimals() // writing fails for an unknown currency
	step := int64(1)
	for range count - 2 {
		step *= 10
	}
	return d.Tax.Amount%step == 0 && !slices.ContainsFunc(d.Lines, func(l DocumentLine) bool { return l.Amount%step != 0 })
}
