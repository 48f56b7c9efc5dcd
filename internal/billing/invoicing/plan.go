package invoicing

import (
	"context"
	"fmt"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// plan is what is still to be invoiced of a vendor's month. A run issues it; until then it is the drafts.
type plan struct {
	s        *shard.Shard
	r        *reader
	vendor   core.VendorID
	name     string // the vendor's
	settings license.InvoiceSettings
	books    billing.Books
	tenants  map[core.LicenseID]core.TenantID

	there  []license.Invoice // issued before
	due    []billing.Invoice // with the ids that they will have
	failed []error           // of customers whose invoices can't be computed
}

// planMonth computes the plan. Error: ErrMonthRuns.
func planMonth(ctx context.Context, s *shard.Shard, vendor core.VendorID, month billing.Month, byHand bool) (*plan, error) {
	if monthOver(s) < month {
		return nil, ErrMonthRuns
	}
	found, err := finalCharges(ctx, s, vendor, month)
	if err != nil {
		return nil, err
	}
	p := &plan{
		s: s, r: newReader(s, shard.ReadOptions{Linearizable: true}), vendor: vendor, name: found.Name,
		tenants: make(map[core.LicenseID]core.TenantID, len(found.Contracts)),
	}
	if p.books, err = p.r.books(ctx, vendor, month, byHand); err != nil {
		return nil, err
	}
	if p.there, err = p.r.invoicesOf(ctx, vendor, month); err != nil {
		return nil, err
	}
	if p.settings, err = p.r.settings(ctx, vendor); err != nil {
		return nil, err
	}
	p.books.InAdvance = p.settings.InAdvance
	for i := range found.Contracts {
		p.tenants[found.Contracts[i].License] = found.Contracts[i].Tenant
	}
	for _, bill := range billsOf(&found) {
		p.add(billing.Invoices(month, bill.contracts, bill.sums, &p.books))
	}
	if vendor == core.OperatorVendor && p.settings.Seller.Name != "" {
		if err := p.addPlatform(ctx, month); err != nil {
			return nil, err
		}
	}
	p.identify()
	return p, nil
}

// add adds the invoices of a customer, or why there are none.
func (p *plan) add(invoices []billing.Invoice, err error) {
	if err != nil {
		p.failed = append(p.failed, fmt.Errorf("invoices of %s: %w", p.vendor, err))
	}
	p.due = append(p.due, invoices...)
}

// identify makes each invoice that is due the next revision of a void one, or the next part if there is a
// valid one.
func (p *plan) identify() {
	isVoid := make(map[billing.InvoiceID]bool, len(p.there))
	for i := range p.there {
		isVoid[billing.InvoiceID(p.there[i].ID)] = p.there[i].Void
	}
	for i := range p.due {
		v := &p.due[i]
		for void, taken := isVoid[v.ID]; taken; void, taken = isVoid[v.ID] {
			if void {
				*v = v.WithRevision(v.Revision + 1)
			} else {
				*v = v.WithPart(v.Part + 1)
			}
		}
		isVoid[v.ID] = false
	}
}

// known returns the number of valid invoices that the month has already.
func (p *plan) known() (n int) {
	for i := range p.there {
		if v := &p.there[i]; !v.Void && v.Voids == "" {
			n++
		}
	}
	return n
}

// finish returns an invoice that is due as it is to be stored: with its corrections, parties and tax.
func (p *plan) finish(ctx context.Context, due *billing.Invoice) (kept license.Invoice, err error) {
	if p.r.formatOne {
		kept = keptInvoice(due)
		for i := range kept.Lines {
			kept.Lines[i].Facts = license.LineFacts{}
		}
		return kept, nil
	}
	terms, err := p.r.termsOf(ctx, due, p.tenantOf(due))
	if err != nil {
		return kept, err
	}
	v := *due
	lines := slices.DeleteFunc(slices.Clone(v.Lines), func(l billing.LineItem) bool { return l.Prepaid && l.Amount == 0 })
	for _, c := range terms.Corrections {
		lines = append(lines, billing.LineItem{Description: c.Description, Amount: c.Amount, Quantity: 1, Kind: license.LineCorrection, Days: v.Period.Days()})
	}
	if len(lines) > 0 { // otherwise its total is 0, and it only records what it bills
		if err := v.SetLines(lines); err != nil {
			return kept, err
		}
	}
	kept = keptInvoice(&v)
	return kept, addDetails(&kept, terms, p.name)
}

// tenantOf returns the one tenant that an invoice is to, or "" if several share its CRM account.
func (p *plan) tenantOf(v *billing.Invoice) core.TenantID {
	if v.Tenant != "" {
		return v.Tenant
	}
	tenant := p.tenants[v.Lines[0].License]
	if slices.ContainsFunc(v.Lines, func(l billing.LineItem) bool { return p.tenants[l.License] != tenant }) {
		return ""
	}
	return tenant
}

// issue puts an invoice that is due into the vendor's account, which numbers it.
func (p *plan) issue(ctx context.Context, run *InvoiceRun, due *billing.Invoice, by license.By) error {
	kept, err := p.finish(ctx, due)
	if err != nil {
		return fmt.Errorf("invoice %s: %w", due.ID, err)
	}
	sent := BilledInvoice(p.vendor, &kept)
	body, err := sent.AppendWebhook(nil, p.s.Domain())
	if err != nil {
		return fmt.Errorf("invoice %s: %w", due.ID, err)
	}
	result, written, err := doAccount(ctx, p.s, p.vendor, license.OpIssueInvoice, &license.IssueInvoice{By: by, Invoice: kept, Body: body, Shares: sharesOf(due)})
	if shard.RefusedWith(err, core.AlreadyExists) || err == nil && !result.Fresh && result.Invoice.Total != 0 {
		err = errBilledBeside
	}
	if err != nil {
		return fmt.Errorf("put invoice %s: %w", due.ID, err)
	}
	if run.Written = written; result.Fresh {
		run.Issued = append(run.Issued, result.Invoice)
	}
	return nil
}
