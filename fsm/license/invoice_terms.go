package license

import (
	"fmt"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// The messages about what invoices say besides their amounts; numbers 180–194 are reserved for them.
var (
	OpInvoiceSettings = Command[SetInvoiceSettings, InvoiceTerms]{Op: 180, Since: 2}
	OpBuyer           = Command[SetBuyer, InvoiceTerms]{Op: 181, Since: 2}
	OpCorrections     = Command[SetCorrections, InvoiceTerms]{Op: 182, Since: 2}

	QueryInvoiceTerms = Query[GetInvoiceTerms, InvoiceTerms]{Op: 180, Since: 2}
	QueryInvoicesLike = Query[FindInvoices, InvoicePage]{Op: 181, Since: 2}
)

// Party is the seller or the buyer of an invoice.
//
//msgp:tuple Party
type Party struct {
	ID         string // of an invoice's buyer, the customer number
	Name       string
	Street     string
	PostalCode string
	City       string
	Country    string // ISO 3166-1 alpha-2
	VATID      string
	TaxNumber  string
	Contact    string
	Email      string
	Phone      string
}

// Tax is the VAT on an invoice.
//
//msgp:tuple Tax
type Tax struct {
	Category string // of UNTDID 5305; empty: nothing is said about tax
	Rate     int64  // hundredths of a percent
	Note     string // why there is none
}

// TaxCategories has the public name of each category.
var TaxCategories = map[string]string{"S": "standard", "AE": "reverse_charge", "O": "outside_scope", "E": "exempt"}

// PastTax is a seller's tax at home until it changed.
//
//msgp:tuple PastTax
type PastTax struct {
	Tax      Tax
	UntilDay uint32 // the first Unix day of the next one
}

// ExchangeRate converts the VAT on a month's invoices in a currency to the seller's national one.
//
//msgp:tuple ExchangeRate
type ExchangeRate struct {
	Currency core.Currency
	Month    uint32
	Rate     int64 // what one unit of Currency is worth, with billing.RateDecimals
}

// Who issues a vendor's invoices.
const (
	IssuerPlatform = "cloudlicenses"
	IssuerVendor   = "vendor" // its own system does, and the platform makes statements
)

// PaymentTerms say when an invoice is due.
//
//msgp:tuple PaymentTerms
type PaymentTerms struct {
	Stated bool
	Days   int64 // after the day of issue
}

// InvoiceSettings are how a vendor's invoices are made. The zero value is a vendor that has set nothing.
//
//msgp:vartuple InvoiceSettings
type InvoiceSettings struct {
	Seller    Party
	IBAN      string
	BIC       string
	Note      string
	Tax       Tax // at home
	Payment   PaymentTerms
	DraftDays int64
	InAdvance bool           // commit fees are billed when their cycle begins
	Series    []NumberSeries // kept by the machine: the one in use, then earlier ones that have invoices

	Issuer    string         `since:"3"` // empty: the vendor has not said, and the platform does
	Rates     []ExchangeRate `since:"3"`
	PastTaxes []PastTax      `since:"3"` // kept by the machine, oldest first
	TaxDay    uint32         `since:"3"` // kept by the machine: the Unix day on which Tax was entered
}

// TaxOn returns the tax at home of a Unix day.
func (s *InvoiceSettings) TaxOn(day uint32) Tax {
	for _, past := range s.PastTaxes {
		if day < past.UntilDay {
			return past.Tax
		}
	}
	return s.Tax
}

// NumberSeries numbers invoices and credit notes. Its prefix does not end in a digit, so no two
// series have a number in common.
//
//msgp:tuple NumberSeries
type NumberSeries struct {
	Prefix string
	First  int64
	Issued int64 // how many numbers it has given
}

// Next returns the number of the series' next invoice, such as "INV-0042".
func (s NumberSeries) Next() string { return fmt.Sprintf("%s%04d", s.Prefix, s.First+s.Issued) }

// Numbering returns the series in use.
func (s *InvoiceSettings) Numbering() NumberSeries {
	if len(s.Series) == 0 {
		return NumberSeries{Prefix: core.DefaultNumberPrefix, First: 1}
	}
	return s.Series[0]
}

// SeriesWith returns what Series becomes if a prefix is put into use.
func (s *InvoiceSettings) SeriesWith(prefix string) []NumberSeries {
	all := []NumberSeries{{Prefix: prefix, First: 1}}
	for _, series := range s.Series {
		if series.Prefix == prefix {
			all[0] = series
		} else if series.Issued > 0 {
			all = append(all, series)
		}
	}
	return all
}

// SetInvoiceSettings replaces a vendor's settings. It is refused if it changes the first number of a
// series that has invoices.
//
//msgp:vartuple SetInvoiceSettings
type SetInvoiceSettings struct {
	By       By
	Settings InvoiceSettings // what the machine keeps is ignored; an empty Issuer stays as it is
	Prefix   string
	First    int64 // 0: as it is, or 1
	// TaxFrom is the first Unix day of the tax; 0: today, if it changes one of an earlier day.
	TaxFrom  uint32 `since:"3"`
	SetRates bool   `since:"3"` // otherwise they stay as they are
}

// Buyer is what a vendor has entered about a customer, or a tenant about itself.
//
//msgp:tuple Buyer
type Buyer struct {
	Party         Party
	Reference     string // such as a Leitweg-ID
	Language      string
	PurchaseOrder string
	Orders        []LicenseOrder
	Payment       PaymentTerms // unless stated, the vendor's
	Tax           Tax          // without a category, by the rules
}

// LicenseOrder is the purchase order of a license that has one of its own.
//
//msgp:tuple LicenseOrder
type LicenseOrder struct {
	LicenseID     core.LicenseID
	PurchaseOrder string
}

// SetBuyer replaces a Buyer.
//
//msgp:tuple SetBuyer
type SetBuyer struct {
	By       By
	Customer string // its CRM account, or its tenant if it has none; empty: the tenant itself
	Buyer    Buyer
}

// LineCorrection is the kind of the line that a Correction becomes.
const LineCorrection = "correction"

// Correction is a line that a vendor adds to a draft.
//
//msgp:tuple Correction
type Correction struct {
	Description string
	Amount      int64 // minor units
}

// SetCorrections replaces the corrections of a draft, which are kept until it is issued. It is refused
// with not_found once it has been.
//
//msgp:tuple SetCorrections
type SetCorrections struct {
	By    By
	ID    string
	Items []Correction
}

// GetInvoiceTerms asks for the settings, a Buyer and the corrections of a draft.
//
//msgp:tuple GetInvoiceTerms
type GetInvoiceTerms struct {
	Customer string // as in SetBuyer
	ID       string // of the draft, or empty
}

// InvoiceTerms holds what was asked for or set. What nobody has entered is zero.
//
//msgp:vartuple InvoiceTerms
type InvoiceTerms struct {
	Code        core.Code
	Detail      string
	Settings    InvoiceSettings
	Buyer       Buyer
	Corrections []Correction
	Corrected   bool  `since:"3"` // the vendor has set the draft's corrections, if only to none
	SignUp      Party `since:"3"` // the account's country, its tax ID as typed (in TaxNumber), and whom to mail about money
}

// Refusal implements fsm.Result.
func (r *InvoiceTerms) Refusal() (core.Code, string) { return r.Code, r.Detail }

// InvoiceDetails are what held when an invoice was issued. They never change. The machine numbers every
// invoice that names its seller, and no statement.
//
//msgp:vartuple InvoiceDetails
type InvoiceDetails struct {
	Number        string // set by the machine
	Seller        Party
	Buyer         Party
	IBAN          string
	BIC           string
	Note          string
	Reference     string
	Language      string
	PurchaseOrder string // of lines without one of their own
	Payment       PaymentTerms
	Tax           Tax
	TaxMinor      int64
	VoidsNumber   string // of the invoice that it cancels, if that has one
	VoidsMillis   int64  // when that invoice was issued
	OwnEntry      bool   // Buyer is what the customer has entered, not the seller

	Corrects  InvoiceRef `since:"3"` // the invoice whose parties and tax it has
	Reason    string     `since:"3"` // of a correction by hand
	Replaces  string     `since:"3"` // the void invoice whose lines it bills again
	Statement bool       `since:"3"` // the seller's own system issues the invoice
	MailTo    string     `since:"3"` // empty: it is not mailed
	National  National   `since:"3"`
	// ReplacesNumber is that of Replaces. With Settled, which the machine sets, that one was paid, and so this one is.
	ReplacesNumber string `since:"3"`
	Settled        bool   `since:"3"`

	Withheld bool `since:"4"` // its buyer sees a statement in its place
	// CorrectsMonth is the month of Corrects, if that was issued elsewhere under a number that is not known.
	CorrectsMonth uint32 `since:"4"`
}

// InvoiceRef names an invoice.
//
//msgp:tuple InvoiceRef
type InvoiceRef struct {
	ID     string
	Number string
	Millis int64 // when it was issued; 0: unknown
}

// National is the VAT of an invoice in the seller's national currency, if the invoice is in another one.
//
//msgp:tuple National
type National struct {
	Currency core.Currency // empty: it is not stated
	Rate     int64         // as in ExchangeRate
	TaxMinor int64
}

// LineFacts say what a line bills. Lines of format 1 have none.
//
//msgp:vartuple LineFacts
type LineFacts struct {
	Kind          string // a billing.LineKind, or LineCorrection
	ProductID     core.ProductID
	Name          string // of the product or plan
	Seats         int64
	FirstDay      uint32 // Unix days
	LastDay       uint32
	Unit          core.OverageUnit
	Revenue       int64 // of a share: the amount is Rate of it
	Rate          int64
	PurchaseOrder string
	Before        int64 `since:"3"` // of a commit fee: what earlier documents have billed for its days
	Units         bool  `since:"4"` // Seats, and the seats of Unit, are units of a pool with weights
	Added         int64 `since:"5"` // of a commit fee: it bills so many of Seats, which were added to days that had been billed
}

// FindInvoices asks for all parts and revisions of some invoices, and the credit notes that cancel them.
//
//msgp:tuple FindInvoices
type FindInvoices struct {
	IDs []string // of first parts in their first revision; at most MaxListLimit
}
