package invoicing

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// finish returns a document that is due as it is to be stored: with the vendor's own lines, its parties and its tax.
func (p *plan) finish(ctx context.Context, due *document) (kept license.Invoice, err error) {
	own, inherited, err := p.ownLines(ctx, due)
	if err != nil {
		return kept, err
	}
	v, of := due.Invoice, p.earlier[due.corrects]
	lines := slices.DeleteFunc(slices.Clone(v.Lines), func(l billing.LineItem) bool { return l.Fee != 0 && l.Amount == 0 })
	for _, c := range own {
		lines = append(lines, ownLine(c, v.Served()))
	}
	if len(lines) > 0 { // otherwise its total is 0, and it only records what it bills
		if err := v.SetLines(lines); err != nil {
			return kept, err
		}
	}
	offset, err := p.offset(ctx, &v, of)
	if inherited && of == nil {
		offset = min(0, due.Total) - v.Total
	}
	if due.dismissed {
		offset = max(offset, due.against)
	}
	if offset > 0 && err == nil {
		err = v.SetLines(append(lines, billing.LineItem{
			Description: "Discounts and credits already given", Amount: offset, Quantity: 1, Kind: billing.LineOffset, Days: v.Lines[0].Days,
		}))
	}
	if err != nil {
		return kept, err
	}
	kept = keptInvoice(&v)
	switch {
	case of == nil:
		kept.Details = p.details(&kept, due.buyer, due.tax)
	case of.Later.Lost && !p.hooked && len(gapsOf(of)) > 0: // whoever has issued it has filled them
		filled := *of
		filled.Details = p.details(of, due.buyer, p.taxOf(due.buyer, billing.Month(of.Month).Last()))
		filled.Details.Number = of.Details.Number
		kept.Details = p.correcting(&filled, due.buyer)
	default:
		kept.Details = p.correcting(of, due.buyer)
	}
	for i := range kept.Lines {
		if l := &kept.Lines[i]; l.LicenseID != "" && due.order != kept.Details.PurchaseOrder {
			l.Facts.PurchaseOrder = due.order
		}
	}
	if void := p.earlier[due.replaces]; void != nil {
		kept.Details.Replaces, kept.Details.ReplacesNumber = void.ID, void.Details.Number
	}
	return kept, p.complete(&kept, due.buyer.Party.Email)
}

// offset returns by how much a correction would refund what the customer never paid, because of the discounts and credits on its invoice.
func (p *plan) offset(ctx context.Context, v *billing.Invoice, of *license.Invoice) (int64, error) {
	if of == nil || v.Total >= -left(of) {
		return 0, nil
	}
	given := make(billing.Differences)
	err := addOwnLines(given, of)
	for i := 0; i < len(of.Later.CorrectedBy) && err == nil; i++ {
		id := billing.InvoiceID(of.Later.CorrectedBy[i])
		if err = p.recall(ctx, id); err == nil {
			err = addOwnLines(given, p.earlier[id])
		}
	}
	return min(-left(of)-v.Total, -given[of.Currency].Corrections), err
}

func ownLine(c license.Correction, days billing.Range) billing.LineItem {
	return billing.LineItem{Description: c.Description, Amount: c.Amount, Quantity: 1, Kind: license.LineCorrection, Days: days}
}

// left returns what an invoice bills after its corrections, without tax.
func left(v *license.Invoice) int64 { return max(0, v.Total+v.Later.Corrected) }

// ownLines returns the lines that the vendor has added to a draft. Until it sets some, a replacement has those of the void
// invoice, and of the credit notes that were voided along with it.
func (p *plan) ownLines(ctx context.Context, due *document) (all []license.Correction, inherited bool, err error) {
	terms, err := p.r.terms(ctx, p.vendor.Account(), license.GetInvoiceTerms{ID: string(due.ID)})
	if err != nil {
		return nil, false, err
	}
	if terms.Corrected || !due.heir {
		return terms.Corrections, false, nil
	}
	void := p.earlier[due.replaces]
	corrections, err := p.corrections(ctx, void)
	if err != nil {
		return nil, false, err
	}
	family := append([]*license.Invoice{void}, corrections...)
	for i, v := range family {
		if i > 0 && (!v.Later.Along || slices.ContainsFunc(v.Lines, isAdjustment)) { // uses that were taken back get a document again
			continue
		}
		if v.Dismissed() {
			all = lessDismissed(all, ownTotal(v))
		}
		for j := range v.Lines {
			if l := &v.Lines[j]; l.Facts.Kind == license.LineCorrection {
				all = append(all, license.Correction{Description: l.Description, Amount: l.Amount})
			}
		}
	}
	if asksVendor(p.s) && len(all) > 0 { // a credit that would be held is not given a second time
		open, err := p.openCredit(ctx, due.replaces)
		return lessDismissed(all, min(open, p.fallInFees(family))), true, err
	}
	return all, true, nil
}

func isAdjustment(l license.InvoiceLine) bool {
	return l.Facts.Kind == string(billing.LineAdjustment) || l.Facts.Kind == string(billing.LineShare)
}

// details returns what a new invoice says besides its amounts.
func (v *seller) details(kept *license.Invoice, to *buyer, tax license.Tax) license.InvoiceDetails {
	s := &v.Settings
	d := license.InvoiceDetails{
		Seller: v.Party(), Buyer: to.Party, IBAN: s.IBAN, BIC: s.BIC, Note: s.Note, Reference: to.Reference, Language: to.Language,
		PurchaseOrder: to.PurchaseOrder, Payment: cmp.Or(to.Payment, s.Payment), Tax: tax, OwnEntry: to.ownEntry, Statement: v.Statements(),
	}
	national := billing.NationalCurrency(d.Seller.Country)
	at := slices.IndexFunc(s.Rates, func(r license.ExchangeRate) bool { return r.Currency == kept.Currency && r.Month == kept.Month })
	if at >= 0 && tax.Rate != 0 && national != "" && national != kept.Currency {
		d.National = license.National{Currency: national, Rate: s.Rates[at].Rate}
	}
	return d
}

// correcting returns the details of a document that corrects an invoice: its parties and its tax, whatever they are by
// now. Only how to pay is today's.
func (v *seller) correcting(of *license.Invoice, to *buyer) license.InvoiceDetails {
	d, s := of.Details, &v.Settings
	d.Corrects = license.InvoiceRef{ID: of.ID, Number: d.Number, Millis: of.CreatedMillis}
	if d.CorrectsMonth = 0; of.Later.Lost && d.Number == "" && !d.Statement {
		d.CorrectsMonth = of.Month
	}
	d.Number, d.Reason, d.Replaces, d.ReplacesNumber, d.Settled = "", "", "", "", false
	d.IBAN, d.BIC, d.Payment = s.IBAN, s.BIC, cmp.Or(to.Payment, s.Payment)
	return d
}

// complete adds what follows from a document's total and details. Error: billing.ErrOverflow.
func (v *seller) complete(kept *license.Invoice, email string) (err error) {
	d := &kept.Details
	nameParties(kept, v.name)
	if kept.CreditNote || d.Statement { // the buyer has nothing to pay
		d.Payment = license.PaymentTerms{}
	}
	if d.Statement {
		d.IBAN, d.BIC, d.Note = "", "", ""
	}
	if d.TaxMinor, err = billing.TaxOn(kept.Total, billing.BasisPoints(d.Tax.Rate)); err != nil {
		return err
	}
	if n := &d.National; n.Currency != "" {
		n.TaxMinor, err = billing.Convert(core.Money{Minor: d.TaxMinor, Currency: kept.Currency}, n.Currency, n.Rate)
	}
	// What has gaps and goes to a billing system is most likely not the invoice that the customer is meant to get.
	// A correction goes the way that its invoice went.
	elsewhere := v.hooked && len(gapsOf(kept)) > 0 && d.MailTo == ""
	if d.Corrects.ID == "" {
		d.Withheld = elsewhere
	}
	if d.MailTo = ""; !d.Statement && !elsewhere && !d.Withheld {
		d.MailTo = cmp.Or(email, d.Buyer.Email)
	}
	return err
}

func gapsOf(kept *license.Invoice) []billing.Gap {
	return (&Invoice{Invoice: *kept}).Document("").Incomplete()
}

// leavesPaper reports whether a document is stored. Otherwise it only records what it bills.
func leavesPaper(kept *license.Invoice) bool { return kept.Total != 0 || kept.HasOwnLines() }

// holds reports whether the automatic run keeps a document as a draft. A correction's gaps are its invoice's, and can't be
// filled. A billing system takes what has gaps, but not the past months that were held before it was set up.
func (p *plan) holds(kept *license.Invoice) bool {
	if !leavesPaper(kept) || kept.Details.Corrects.ID != "" {
		return false
	}
	return p.held && slices.Contains(p.marks, markLost) || (!p.hooked || p.held) && len(gapsOf(kept)) > 0
}

// issue puts a document into the vendor's account, which numbers it and, with post, sends it to the billing system.
func (v *seller) issue(ctx context.Context, run *InvoiceRun, command *license.IssueInvoice, post bool) (err error) {
	id := command.Invoice.ID
	if v.Paused && !command.Lost {
		return errPaused
	}
	sent := BilledInvoice(v.vendor, &command.Invoice)
	if command.Body, err = sent.AppendWebhook(nil, v.s.Domain()); err != nil {
		return fmt.Errorf("invoice %s: %w", id, err)
	}
	if !post {
		command.Body = nil
	}
	result, written, err := doAccount(ctx, v.s, v.vendor, license.OpIssueInvoice, command)
	if shard.RefusedWith(err, core.AlreadyExists) || err == nil && !result.Fresh && leavesPaper(&result.Invoice) && !command.Lost {
		err = errBilledBeside
	}
	if err != nil {
		return fmt.Errorf("put invoice %s: %w", id, err)
	}
	if run.Written = written; result.Fresh {
		run.Issued = append(run.Issued, result.Invoice)
	}
	return nil
}
