package invoicing

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// plan is what is still to be invoiced of a vendor's month. A run issues it; until then it is the drafts.
type plan struct {
	*seller
	month     billing.Month
	books     *books
	byLicense map[core.LicenseID]*billing.ContractLine
	contracts []billing.ContractLine
	marks     []string // of the month
	held      bool     // it has been run, and has held drafts
	lost      lostNumbers

	there   []license.Invoice                      // issued before
	earlier map[billing.InvoiceID]*license.Invoice // those that have billed what documents of the plan correct or replace
	due     []document                             // with the ids that they will have
	failed  []error                                // of customers whose invoices can't be computed
}

// document is an invoice or a correction that is due.
type document struct {
	billing.Invoice
	sorting
	buyer *buyer
	heir  bool // it takes over the vendor's own lines of the invoice that it replaces
	// against is how much of a held credit was credited by hand; 0: it is none. If it is dismissed, that is taken off it.
	against   int64
	dismissed bool
}

// sorting is what all lines of a document have in common.
type sorting struct {
	corrects, replaces billing.InvoiceID
	order              string
	tax                license.Tax // of a correction: see its invoice
	earlier            bool        // see isEarlier
}

// planMonth computes the plan. Error: ErrMonthRuns.
func planMonth(ctx context.Context, s *shard.Shard, vendor core.VendorID, month billing.Month, again replacing) (*plan, error) {
	if monthOver(s) < month {
		return nil, ErrMonthRuns
	}
	found, err := finalCharges(ctx, s, vendor, month)
	if err != nil {
		return nil, err
	}
	p := &plan{
		month: month, contracts: found.Contracts,
		byLicense: make(map[core.LicenseID]*billing.ContractLine, len(found.Contracts)), earlier: make(map[billing.InvoiceID]*license.Invoice),
	}
	if p.seller, err = readSeller(ctx, s, vendor, shard.ReadOptions{Linearizable: true}); err != nil {
		return nil, err
	}
	adjusted := make(map[billing.Month]bool)
	for i := range found.Charges {
		adjusted[found.Charges[i].Sum.Of] = true
	}
	byHand := again != nil
	if p.held = month <= p.Through && slices.Contains(p.HeldMonths(), month); p.held && !byHand {
		again = p.replacesHeld()
	}
	if p.books, err = p.r.readBooks(ctx, vendor, nil, &books{month: month, again: again, adjusted: adjusted}); err != nil {
		return nil, err
	}
	if p.there, err = p.r.invoicesOf(ctx, vendor, month); err != nil {
		return nil, err
	}
	p.books.From, p.books.Through, p.books.InAdvance = p.From, p.Through, p.Settings.InAdvance
	p.readHolds(byHand)
	for i := range found.Contracts {
		c := &found.Contracts[i]
		p.byLicense[c.License] = c
		if renewed := c.RenewedAfter(issueDay(month, &p.Settings)); p.Paused && month > p.Through && renewed != 0 { // the lost cluster ran the month before that
			c.End = min(c.End, renewed-1)
		}
	}
	for _, bill := range billsOf(&found) {
		invoices, err := billing.Invoices(month, bill.contracts, bill.sums, &p.books.Books)
		if err := p.add(ctx, invoices, err); err != nil {
			return nil, err
		}
	}
	if vendor == core.OperatorVendor && p.Settings.Seller.Name == "" {
		p.mark(markNoSeller)
	}
	if vendor == core.OperatorVendor && !slices.Contains(p.marks, markNoSeller) {
		if err := p.addPlatform(ctx, month); err != nil {
			return nil, err
		}
	}
	if asksVendor(s) {
		err = p.holdCredits(ctx)
	}
	p.identify(p.era())
	return p, err
}

// add adds the invoices of a customer, or why there are none. That holds up no other customer, unless the cluster is at fault.
func (p *plan) add(ctx context.Context, invoices []billing.Invoice, err error) error {
	for len(invoices) > 0 && err == nil {
		parts := 1
		for parts < len(invoices) && invoices[parts].Part > 1 {
			parts++
		}
		err, invoices = p.sortOut(ctx, invoices[:parts]), invoices[parts:]
		if err != nil && !shard.IsRefusal(err) && !errors.Is(err, billing.ErrOverflow) { // a read has failed
			return err
		}
	}
	if err == nil {
		return nil
	}
	if p.failed = append(p.failed, fmt.Errorf("invoices of %s: %w", p.vendor, err)); stops(p.failed) {
		return err
	}
	return nil
}

// sortOut makes documents of what a customer owes in one currency: one for each order and tax, and one for each invoice that
// is corrected or replaced. What is new joins a replacement, unless it waits as an earlier month's.
func (p *plan) sortOut(ctx context.Context, parts []billing.Invoice) error {
	var lines []billing.LineItem
	for i := range parts {
		if err := p.nameDays(ctx, &parts[i]); err != nil {
			return err
		}
		lines = append(lines, parts[i].Lines...)
	}
	var replaced billing.InvoiceID
	for i := range lines {
		l := &lines[i]
		if replaced == "" && l.Corrects == "" {
			replaced = l.Replaces
		}
		if err := p.recall(ctx, l.Corrects); err != nil {
			return err
		}
		for id := l.Replaces; id != ""; id = billing.InvoiceID(p.earlier[id].Details.Replaces) {
			if err := p.recall(ctx, id); err != nil {
				return err
			}
		}
	}
	to, err := p.buyerOf(ctx, &parts[0], lines)
	if err != nil {
		return err
	}
	key := func(l *billing.LineItem) sorting {
		s := sorting{corrects: l.Corrects, replaces: l.Replaces, earlier: p.isEarlier(l)}
		if of := p.earlier[l.Corrects]; of != nil && l.Amount > 0 && of.Details.Statement != p.Statements() {
			s.corrects = "" // whoever invoices by now bills what is added
		}
		switch {
		case s.corrects != "":
			s.order = orderOf(p.earlier[s.corrects], l.License)
			return s
		case s.replaces == "" && !s.earlier:
			s.replaces = replaced
		}
		s.order, s.tax = to.order(l.License), p.taxOf(to, l.Days.End)
		void := p.earlier[l.Replaces] // what was billed in advance keeps the rate of the day on which it was first billed
		for v := void; v != nil && s.tax != void.Details.Tax; v = p.earlier[billing.InvoiceID(v.Details.Replaces)] {
			s.tax = p.taxOf(to, min(l.Days.End, billing.DayAt(v.CreatedMillis)))
		}
		return s
	}
	sorted, err := billing.Regroup(parts, key)
	for i := range sorted {
		p.due = append(p.due, document{Invoice: sorted[i], sorting: key(&sorted[i].Lines[0]), buyer: to})
	}
	return err
}

// nameDays replaces each difference of a month's fee by lines for the days that have changed.
func (p *plan) nameDays(ctx context.Context, v *billing.Invoice) error {
	var lines []billing.LineItem
	for i := range v.Lines {
		l := &v.Lines[i]
		if l.Fee == 0 || l.Before == 0 || l.Amount == 0 {
			lines = append(lines, *l)
			continue
		}
		var billed []billing.LineItem
		for _, id := range p.books.fees[billing.Supply{License: l.License, Term: l.Term, Month: l.Fee}] {
			if err := p.recall(ctx, id); err != nil {
				return err
			}
			billed = append(billed, commitFees(p.earlier[id], l.License)...)
		}
		changed, err := p.byLicense[l.License].ByDays(l, billed)
		if err != nil {
			return err
		}
		lines = append(lines, changed...)
	}
	v.Lines = lines
	return nil
}

// commitFees returns the days, seats and amounts of a license's commit fees on a document.
func commitFees(v *license.Invoice, id core.LicenseID) (fees []billing.LineItem) {
	for i := range v.Lines {
		if l := documentLine(&v.Lines[i], billing.Month(v.Month)); l.License == id && l.Kind == billing.LineCommit {
			fees = append(fees, billing.LineItem{Days: l.Period, Seats: l.Seats, Amount: l.Amount})
		}
	}
	return fees
}

// tenantOf returns the tenant of a license. The platform's plans and shares have none.
func (p *plan) tenantOf(id core.LicenseID) core.TenantID {
	if c := p.byLicense[id]; c != nil {
		return c.Tenant
	}
	return ""
}

// recall reads earlier documents into p.earlier.
func (p *plan) recall(ctx context.Context, ids ...billing.InvoiceID) error {
	for _, id := range ids {
		if id != "" && p.earlier[id] == nil {
			v, err := p.r.document(ctx, p.vendor, string(id))
			if err != nil {
				return err
			}
			p.earlier[id] = v
		}
	}
	return nil
}

// orderOf returns the purchase order under which an invoice has billed a license.
func orderOf(v *license.Invoice, id core.LicenseID) string {
	if at := slices.IndexFunc(v.Lines, func(l license.InvoiceLine) bool { return l.LicenseID == id && l.Facts.PurchaseOrder != "" }); at >= 0 {
		return v.Lines[at].Facts.PurchaseOrder
	}
	return v.Details.PurchaseOrder
}

// identify gives each document its id: that of a void one in its next revision, or the first part that is free. Invoices
// come before corrections and replacements, so that their drafts keep their ids when those are added.
func (p *plan) identify(era string) {
	taken := make(map[billing.InvoiceID]bool, len(p.there))
	for i := range p.there {
		taken[billing.InvoiceID(strings.TrimSuffix(p.there[i].ID, license.HeldID("", 0)))] = true // see dismissShares
	}
	inherited := make(map[billing.InvoiceID]bool)
	for _, later := range []bool{false, true} {
		for i := range p.due {
			d := &p.due[i]
			if later != (d.corrects != "" || d.replaces != "") {
				continue
			}
			d.Era = era
			d.Invoice = d.WithPart(1)
			for n, base := 1, string(d.ID); d.against > 0 && (n == 1 || taken[d.ID]); n++ {
				d.ID = billing.InvoiceID(license.HeldID(base, n))
			}
			if void := p.earlier[d.replaces]; void != nil && d.against == 0 {
				d.heir = d.Total != 0 && void.Later.ReplacedBy == "" && !inherited[d.replaces]
				inherited[d.replaces] = inherited[d.replaces] || d.heir
				base, _, _ := strings.Cut(void.ID, "-r")
				if next := billing.InvoiceID(base + "-r" + strconv.FormatInt(void.Revision+1, 10)); !taken[next] && strings.Contains(base, era) {
					d.ID, d.Revision = next, int(void.Revision+1)
				}
			}
			for taken[d.ID] {
				d.Invoice = d.WithPart(d.Part + 1)
			}
			taken[d.ID] = true
		}
	}
}

// known returns the number of valid invoices that the month has already.
func (p *plan) known() (n int) {
	for i := range p.there {
		if v := &p.there[i]; !v.Void && v.Voids == "" && !v.Later.Lost {
			n++
		}
	}
	return n
}
