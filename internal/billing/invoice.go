package billing

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// InvoiceID identifies an invoice or credit note, such as
// "inv-2025-11-8a51f0c94be2d0137f66". It is derived only from vendor, customer, currency,
// period, era, part and revision, so billing the same month twice yields the same invoice; it
// reveals nothing about the customer.
type InvoiceID string

// InvoiceKind distinguishes invoices from credit notes.
type InvoiceKind string

// The kinds of invoices.
const (
	KindInvoice    InvoiceKind = "invoice"
	KindCreditNote InvoiceKind = "credit_note"
)

// InvoiceState is the state of an invoice. A draft has none: it is computed
// whenever it is looked at.
type InvoiceState string

// The states of an invoice.
const (
	InvoiceIssued InvoiceState = "issued"
	InvoiceVoid   InvoiceState = "void"
)

// LineItem is a line of an invoice.
type LineItem struct {
	License     core.LicenseID
	Description string // such as "Overage (44 checkouts)"
	Amount      int64  // minor units, rounded once
	Quantity    int64  // overage: number of uses, otherwise 1; negative on a credit note
	UnitPrice   int64  // minor units; if PerUnit is set, Amount = Quantity × UnitPrice
	PerUnit     bool   // whether UnitPrice is shown
	Fee         Month  // the month of a commit fee; zero: overage of the invoice's month
	Term        Day    // of a commit fee: the From of its Term
	Before      int64  // of a commit fee: what its term's month has been billed with so far; likewise if InParts
	InParts     bool   // of an adjustment: other documents have the rest of it
	OtherDays   int64  // the part of Before that is not for Days
	Of          Month  // of overage: the month of the charges, which for adjustments may be an earlier one
	// Corrects is the valid invoice that has billed what the line changes, and Replaces the void one that had the line.
	Corrects, Replaces InvoiceID

	// What it bills, as in DocumentLine.
	Kind    LineKind
	Product core.ProductID
	Name    string
	Seats   int64
	Added   int64
	Units   bool
	Days    Range
	Unit    core.OverageUnit
	Revenue int64
	Rate    BasisPoints
}

// line returns a line of the license, with the seats that are committed at the end of its days.
func (c *ContractLine) line(kind LineKind, days Range) LineItem {
	seats := priceOn(c.Prices, days.End).CommitQty
	return LineItem{License: c.License, Kind: kind, Product: c.Product, Name: c.ProductName, Days: days, Seats: seats, Units: c.Weighted, Term: c.from}
}

// Invoice is what a vendor bills a customer for a month in one currency. Its amounts
// are net: tax is added when it is issued, see TaxOn.
type Invoice struct {
	ID    InvoiceID
	Kind  InvoiceKind
	State InvoiceState
	// from 1; more than one if a single invoice could not hold the customer's month
	Part         int
	Revision     int       // from 1; a voided invoice is replaced by the next revision
	Era          string    // tells its id from those that a lost cluster may have given; mostly empty
	Voids        InvoiceID // on a mirror: the invoice that it cancels
	VoidReason   string    // reason for voiding, or empty; a mirror has its invoice's
	Vendor       core.VendorID
	CRMAccount   string        // the customer, or empty
	Tenant       core.TenantID // the customer if there is no CRM account, else empty
	CustomerName string
	Period       Month
	Currency     core.Currency
	Lines        []LineItem
	Total        int64 // minor units, the sum of the lines
}

// Errors of invoices.
var (
	// ErrVoid means that the invoice is already void.
	ErrVoid = errors.New("invoice is void already")
	// ErrMirror means that the document cancels an invoice and can't be voided itself;
	// the month is invoiced again instead.
	ErrMirror = errors.New("the mirror of a voided invoice cannot be voided")
	// ErrDuplicate means that two contract lines have the same license id.
	ErrDuplicate = errors.New("license has two contract lines")
)

// Invoices computes the invoices of a month: the commit fees due with it (Due) and the
// overage of that month, which is billed monthly in arrears whatever the cycle. Whatever
// has been billed already is left out. There is one invoice for each vendor, customer and
// currency, in that order. A customer is a CRM account, or a tenant that has none;
// tenants that share a CRM account are billed together.
//
// Lines are sorted by product and license: commit fees by day, then overage by unit
// price, then adjustments. A commit fee of 0 has no line. An invoice with a total of 0
// only records what it bills and is not issued. If adjustments make the total negative,
// it is issued as a credit note that voids nothing. An invoice that exceeds
// core.MaxInvoiceLines or MaxInvoiceBytes is split into parts.
//
// Errors: ErrContract, ErrDuplicate, ErrRecord, ErrOverflow, ErrPeriod for a sum of
// another month, core.ErrCurrency.
func Invoices(period Month, contracts []ContractLine, sums []OverageSum, books *Books) ([]Invoice, error) {
	byLicense := make(map[core.LicenseID]*ContractLine, len(contracts))
	var drafts drafts
	for i := range contracts {
		c := &contracts[i]
		if err := c.Validate(); err != nil {
			return nil, err
		}
		if byLicense[c.License] != nil {
			return nil, fmt.Errorf("%w: %s", ErrDuplicate, c.License)
		}
		byLicense[c.License] = c
		if err := drafts.addCommit(period, c, books); err != nil {
			return nil, err
		}
	}
	for _, s := range sums {
		c := byLicense[s.License]
		if c == nil {
			return nil, fmt.Errorf("%w: license %s: no contract line", ErrContract, s.License)
		}
		if s.Month != period {
			return nil, fmt.Errorf("%w: license %s, %s", ErrPeriod, s.License, s.Month)
		}
		if err := s.Validate(); err != nil {
			return nil, err
		}
		drafts.addOverage(c, s, books)
	}
	return drafts.invoices(period)
}

// draft is an invoice line along with the fields that it is sorted by.
type draft struct {
	contract *ContractLine
	currency core.Currency
	rank     int   // commit fee, overage or adjustment
	from     int64 // first day, unit price or month
	uses     int64
	item     LineItem
}

const (
	rankCommit = iota
	rankOverage
	rankAdjustment
)

type drafts []draft

// account returns the customer as invoices distinguish them.
func (d *draft) account() customer {
	if d.contract.CRMAccount != "" {
		return customer{crmAccount: d.contract.CRMAccount}
	}
	return customer{tenant: d.contract.Tenant}
}

func (ds *drafts) addCommit(period Month, c *ContractLine, books *Books) error {
	c = c.inTerms()
	for t := range c.terms(Range{c.Start, c.End}) {
		for _, m := range books.feeMonths(t, period) {
			if err := ds.addFees(period, t, m, books); err != nil {
				return err
			}
		}
		if err := ds.addDifferences(period, t, books); err != nil {
			return err
		}
	}
	for _, from := range books.Terms[c.License] {
		if !c.begins(from) {
			if err := ds.addDifferences(period, c.term(from), books); err != nil {
				return err
			}
		}
	}
	return nil
}

// addFees adds a term's commit fees of a month.
func (ds *drafts) addFees(period Month, c *ContractLine, m Month, books *Books) error {
	fees, err := c.billable(m)
	for _, f := range fees {
		if f.Minor != 0 {
			item := c.line(LineCommit, f.Days)
			item.Description, item.Amount, item.Quantity, item.Fee, item.Seats = commitText(c, f, period), f.Minor, 1, m, f.CommitQty
			item.Replaces = books.Sources[c.supply(m)].Void
			*ds = append(*ds, draft{contract: c, currency: c.Currency, rank: rankCommit, from: int64(f.Days.Start), item: item})
		}
	}
	return err
}

// commitText describes a commit fee, including its days or month if it is not for the
// whole month of the invoice.
func commitText(c *ContractLine, f CommitFee, period Month) string {
	text := fmt.Sprintf("%s - Commit (%s)", c.ProductName, counted(f.CommitQty, c.seatNoun()))
	switch {
	case !f.Whole():
		return text + ", " + f.Days.String()
	case f.Month != period:
		return text + ", " + f.Month.String()
	}
	return text
}

// seatNoun returns what descriptions call a committed seat.
func (c *ContractLine) seatNoun() string {
	if c.Weighted {
		return "unit"
	}
	return "license"
}

func counted(n int64, noun string) string {
	if n != 1 && n != -1 {
		noun += "s"
	}
	return strconv.FormatInt(n, 10) + " " + noun
}

func (ds *drafts) addOverage(c *ContractLine, s OverageSum, books *Books) {
	of := cmp.Or(s.Of, s.Month)
	source := books.overage(s.License, s.Month, of)
	if source.Mark == MarkBilled || s.Uses == 0 && s.Minor == 0 {
		return
	}
	d := draft{contract: c, currency: s.Currency, rank: rankOverage, from: s.UnitPrice, uses: s.Uses, item: c.line(LineOverage, c.overageDays(of))}
	d.item.Amount, d.item.Quantity, d.item.UnitPrice, d.item.PerUnit, d.item.Unit = s.Minor, s.Uses, s.UnitPrice, true, c.billedUnit()
	d.item.Of, d.item.Replaces = of, source.Void
	if s.Adjustment { // all adjustments of a license's month share a line, whatever their price
		d.rank, d.from, d.item.Kind = rankAdjustment, int64(of), LineAdjustment
		d.item.Quantity, d.item.UnitPrice, d.item.PerUnit = 1, 0, false
		d.item.InParts, d.item.Before, d.item.OtherDays = source.Parts != 0, source.Parts, source.Parts
	}
	if of != s.Month {
		charged := books.charged(s.License, of)
		if charged.Voided { // nothing is to be credited until that is replaced
			return
		}
		d.item.Corrects = charged.Invoice
	}
	*ds = append(*ds, d)
}

func (d *draft) describe() {
	switch d.rank {
	case rankOverage:
		d.item.Description = fmt.Sprintf("%s - Overage (%s)", d.contract.ProductName, counted(d.uses, d.contract.useNoun()))
	case rankAdjustment:
		d.item.Description = d.contract.ProductName + " - Overage adjustment"
		if d.uses != 0 {
			d.item.Description += fmt.Sprintf(" (%s)", counted(d.uses, d.contract.useNoun()))
		}
	}
}

func compareInvoices(a, b draft) int {
	ca, cb := a.account(), b.account()
	return cmp.Or(
		strings.Compare(string(a.contract.Vendor), string(b.contract.Vendor)),
		strings.Compare(ca.crmAccount, cb.crmAccount),
		strings.Compare(string(ca.tenant), string(cb.tenant)),
		strings.Compare(string(a.currency), string(b.currency)),
	)
}

func compareDrafts(a, b draft) int {
	return cmp.Or(
		compareInvoices(a, b),
		strings.Compare(string(a.contract.Product), string(b.contract.Product)),
		strings.Compare(string(a.contract.License), string(b.contract.License)),
		cmp.Compare(a.rank, b.rank),
		cmp.Compare(a.item.Term, b.item.Term),
		cmp.Compare(a.from, b.from),
	)
}

// invoices sorts the lines, adds up equal ones and makes the invoices.
func (ds drafts) invoices(period Month) ([]Invoice, error) {
	slices.SortStableFunc(ds, compareDrafts)
	var invoices []Invoice
	for len(ds) > 0 {
		end := 1
		for end < len(ds) && compareInvoices(ds[0], ds[end]) == 0 {
			end++
		}
		invoice, err := ds[:end].invoice(period)
		if err != nil {
			return nil, err
		}
		if invoices, err = invoice.appendParts(invoices); err != nil {
			return nil, err
		}
		ds = ds[end:]
	}
	return invoices, nil
}

func (ds drafts) invoice(period Month) (Invoice, error) {
	c, who := ds[0].contract, ds[0].account()
	v := Invoice{
		Kind: KindInvoice, State: InvoiceIssued, Vendor: c.Vendor, CRMAccount: who.crmAccount, Tenant: who.tenant,
		CustomerName: c.CustomerName, Period: period, Currency: ds[0].currency,
	}
	for i := 0; i < len(ds); {
		d := ds[i]
		// merge sums of the same price
		for i++; i < len(ds) && compareDrafts(d, ds[i]) == 0; i++ {
			var err error
			if d.uses, err = add(d.uses, ds[i].uses); err != nil {
				return v, err
			}
			if d.item.Amount, err = add(d.item.Amount, ds[i].item.Amount); err != nil {
				return v, err
			}
			if d.item.PerUnit {
				d.item.Quantity = d.uses
			}
		}
		if d.item.InParts {
			if d.item.Amount -= d.item.Before; d.item.Amount == 0 {
				continue
			}
		}
		d.describe()
		v.Lines = append(v.Lines, d.item)
	}
	return v, nil
}

// SetLines gives a new invoice its lines, and the total and the kind that follow from them. Error:
// ErrOverflow.
func (v *Invoice) SetLines(lines []LineItem) (err error) {
	v.Lines, v.Total, v.Kind = lines, 0, KindInvoice
	for i := range lines {
		if v.Total, err = add(v.Total, lines[i].Amount); err != nil {
			return err
		}
	}
	if v.Total < 0 {
		v.Kind = KindCreditNote
	}
	return nil
}

// Served returns the days from the first to the last that its lines bill, of which it must have one.
func (v *Invoice) Served() Range {
	all := v.Lines[0].Days
	for i := range v.Lines {
		all = Range{min(all.Start, v.Lines[i].Days.Start), max(all.End, v.Lines[i].Days.End)}
	}
	return all
}

// Void returns the voided invoice and its mirror, a credit note with the same lines and
// with amounts and quantities negated, so that the two add up to 0. (The mirror of an
// invoice with a negative total is an invoice.) Errors: ErrVoid, ErrMirror, ErrOverflow.
func (v Invoice) Void() (void, mirror Invoice, err error) {
	switch {
	case v.State == InvoiceVoid:
		return v, Invoice{}, ErrVoid
	case v.Voids != "":
		return v, Invoice{}, ErrMirror
	}
	void, mirror = v, v
	void.State = InvoiceVoid
	mirror.ID, mirror.Voids, mirror.Kind = "void-"+v.ID, v.ID, KindCreditNote
	if v.Kind == KindCreditNote {
		mirror.Kind = KindInvoice
	}
	mirror.Lines = slices.Clone(v.Lines)
	if mirror.Total, err = negate(v.Total); err != nil {
		return v, Invoice{}, err
	}
	for i := range mirror.Lines {
		line := &mirror.Lines[i]
		if line.Amount, err = negate(line.Amount); err != nil {
			return v, Invoice{}, err
		}
		if line.Quantity, err = negate(line.Quantity); err != nil {
			return v, Invoice{}, err
		}
	}
	return void, mirror, nil
}
