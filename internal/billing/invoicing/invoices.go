package invoicing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// A month's invoices of one vendor are made by a saga. Once no more charges can arrive
// for the month, it reads the charges and what has already been billed; puts each invoice
// into the vendor's account, which stores and sends it and records what it bills; and
// marks the month as done. Nothing is billed twice, so any node may repeat any step.

// ErrMonthRuns means that the month is not over yet, so it can't be invoiced.
var ErrMonthRuns = errors.New("the month is not over yet")

// InvoiceRun is the result of a run.
type InvoiceRun struct {
	Month  billing.Month
	Issued []license.Invoice // created by this run
	Known  int               // number of invoices that existed before
	Held   int64             // number of drafts that wait for missing details
	shard.Written
}

// errBilledBeside means that another run has billed something since this one read what is
// billed.
var errBilledBeside = errors.New("another run of invoices goes on; ask again")

// occasion is why a month is run.
type occasion int

const (
	atMonthEnd occasion = iota // drafts with gaps are held
	forHeld                    // likewise, to see whether their gaps have been filled
	onRequest                  // all is issued but held credits, and void invoices are replaced
	ifComplete                 // likewise, but what the automatic run would hold is held
	afterLoss                  // a lost cluster has run it: what it would have issued counts as billed, and the rest is held
	writeOff                   // all of it counts as billed, but held credits
	byName                     // the vendor issues this very draft
	withAll                    // or all that are held for its reason, which leaves those with gaps
	dismissal                  // the vendor dismisses it
)

// RunInvoices creates a vendor's invoices for a month, and resends those that could not
// be sent. Only if byHand is set are void invoices replaced, and those with gaps issued. Refusal: invalid_field, after a restore.
func RunInvoices(ctx context.Context, s *shard.Shard, vendor core.VendorID, month billing.Month, by license.By, byHand bool) (InvoiceRun, error) {
	on := atMonthEnd
	if byHand {
		on = onRequest
	}
	return retried(func() (InvoiceRun, error) { return runInvoices(ctx, s, vendor, month, by, on, nil) })
}

// RunComplete is RunInvoices by hand, except that held drafts stay so.
func RunComplete(ctx context.Context, s *shard.Shard, vendor core.VendorID, month billing.Month, by license.By) (InvoiceRun, error) {
	return retried(func() (InvoiceRun, error) { return runInvoices(ctx, s, vendor, month, by, ifComplete, nil) })
}

// retried repeats a run that met another one.
func retried(once func() (InvoiceRun, error)) (InvoiceRun, error) {
	var issued []license.Invoice
	for try := 0; ; try++ {
		run, err := once()
		issued = append(issued, run.Issued...)
		if try == 3 || !errors.Is(err, errBilledBeside) {
			run.Issued = issued
			return run, err
		}
	}
}

func runInvoices(ctx context.Context, s *shard.Shard, vendor core.VendorID, month billing.Month, by license.By, on occasion, lost lostNumbers) (InvoiceRun, error) {
	run, again, byHand := InvoiceRun{Month: month}, replacing(nil), on == onRequest || on == ifComplete
	if byHand {
		again = replaceMonth(month)
	}
	p, err := planMonth(ctx, s, vendor, month, again)
	if err != nil {
		return run, err
	}
	if run.Known, p.lost = p.known(), lost; p.Paused && on != afterLoss && on != writeOff {
		return run, errPaused
	}
	if p.Paused { // the lost documents had the ids of the time before
		p.identify(eraOf(p.Ledger.ResumedMillis))
	} else if on == writeOff && slices.Contains(p.marks, markLost) {
		p.identify(eraOf(p.Ledger.FormerMillis))
	}
	errs := p.failed // a failure for one customer does not hold up the others
	if on == atMonthEnd || byHand {
		errs = append(errs, p.resend(ctx, p.there, by)...)
	}
	done := license.Invoiced{Month: uint32(month)}
	for i := 0; i < len(p.due) && !stops(errs); i++ {
		errs = append(errs, p.settle(ctx, &run, &p.due[i], by, on, &done))
	}
	for i := 0; i < len(p.there) && !stops(errs); i++ {
		if byHand || on == forHeld && p.replacesHeld()(p.there[i].ID) {
			errs = append(errs, p.correctAgain(ctx, &run, &p.there[i], by))
		}
	}
	if err := errors.Join(errs...); err != nil {
		return run, err
	}
	if month > max(p.Through+1, p.From) { // earlier months still have to be run
		done.Month = uint32(p.Through)
	}
	if on == afterLoss {
		p.mark(markLost)
	}
	if run.Held = done.Held; done.Held > 0 {
		done.Gaps = append(done.Gaps, p.marks...)
	}
	done.Gaps = append(done.Gaps, p.creditMarks()...)
	slices.Sort(done.Gaps)
	if before := p.Ledger.Month(uint32(month)); before.Held != done.Held || !slices.Equal(before.Gaps, done.Gaps) {
		done.Ran = uint32(month)
	} else if done.Held, done.Gaps = 0, nil; on == forHeld {
		return run, nil
	}
	_, run.Written, err = doAccount(ctx, s, vendor, license.OpInvoiced, &done)
	return run, err
}

// waits reports whether a run leaves a document as a draft.
func (p *plan) waits(due *document, kept *license.Invoice, on occasion) bool {
	if on == byName || on == dismissal {
		return false
	}
	if on == withAll {
		return p.holds(kept)
	}
	return due.against > 0 || on != onRequest && on != writeOff && (p.holds(kept) || on == afterLoss && p.books.OnlyHeld)
}

// settle issues a document that is due, or counts it in held.
func (p *plan) settle(ctx context.Context, run *InvoiceRun, due *document, by license.By, on occasion, held *license.Invoiced) error {
	kept, err := p.finish(ctx, due)
	if err != nil {
		return fmt.Errorf("invoice %s: %w", due.ID, err)
	}
	if p.waits(due, &kept, on) {
		if due.against > 0 { // see creditMarks
			return nil
		}
		if on == withAll {
			run.Held++
			return nil
		}
		held.Held++
		for _, gap := range gapsOf(&kept) {
			if !slices.Contains(held.Gaps, string(gap)) {
				held.Gaps = append(held.Gaps, string(gap))
			}
		}
		if due.replaces != "" {
			p.mark(markReplaces + string(due.replaces))
		}
		return nil
	}
	command := &license.IssueInvoice{By: by, Invoice: kept, Shares: sharesOf(&due.Invoice)}
	command.Lost = on == afterLoss || on == writeOff || on == dismissal && kept.Total == 0
	command.Invoice.Details.Number = p.lost[kept.ID]
	of := p.earlier[due.corrects]
	if of != nil {
		command.Corrected = of.Later.Corrected
	}
	err = p.issue(ctx, run, command, on != forHeld || !kept.Details.Statement) // the vendor's own system may have invoiced past months
	if of != nil && err == nil {
		of.Later.Corrected += kept.Total
		if leavesPaper(&kept) {
			of.Later.CorrectedBy = append(of.Later.CorrectedBy, kept.ID)
		}
	}
	return err
}

// correctAgain follows the replacement of a void invoice. It credits the uses that later months have taken back of it, whose credit
// notes were voided along with it, or had to wait.
func (p *plan) correctAgain(ctx context.Context, run *InvoiceRun, void *license.Invoice, by license.By) error {
	months, err := p.adjustedIn(ctx, void)
	for i := 0; i < len(months) && err == nil; i++ {
		var later *plan
		later, err = planMonth(ctx, p.s, p.vendor, months[i], func(id string) bool { return slices.Contains(void.Later.CorrectedBy, id) })
		for j := 0; err == nil && j < len(later.due); j++ {
			due := &later.due[j]
			of := later.earlier[due.corrects]
			if of != nil && of.Details.Replaces == void.ID && slices.ContainsFunc(due.Lines, func(l billing.LineItem) bool { return l.Of == p.month }) {
				err = later.settle(ctx, run, due, by, onRequest, nil)
			}
		}
		if err == nil {
			err = later.noteCredits(ctx, run)
		}
	}
	return err
}

// adjustedIn returns the months that have been run, and have taken back uses of a void invoice of the plan's month.
func (p *plan) adjustedIn(ctx context.Context, void *license.Invoice) (months []billing.Month, err error) {
	byTenant := make(map[core.TenantID][]billing.ContractLine)
	for i := 0; i < len(p.contracts) && void.Void && p.month < p.Through; i++ {
		c := &p.contracts[i]
		if slices.ContainsFunc(void.Lines, func(l license.InvoiceLine) bool { return l.LicenseID == c.License && l.PerUnit }) {
			byTenant[c.Tenant] = append(byTenant[c.Tenant], *c)
		}
	}
	var found VendorCharges
	since := billing.Range{Start: (p.month + 1).First(), End: p.Through.Last()}
	if vendor, isShare := void.TenantID.Vendor(); isShare && void.Void && p.month < p.Through {
		if found, _, err = p.r.vendorCharges(ctx, vendor, "", since); err != nil {
			return nil, err
		}
	}
	for _, its := range byTenant {
		if _, err := p.r.chargesOf(ctx, &found, its, "", since); err != nil {
			return nil, err
		}
	}
	for _, c := range found.Charges {
		if c.Sum.Of == p.month && !slices.Contains(months, c.Sum.Month) {
			months = append(months, c.Sum.Month)
		}
	}
	slices.Sort(months)
	return months, nil
}

// stops reports whether the last error is one that all further steps would run into.
func stops(errs []error) bool {
	if len(errs) == 0 {
		return false
	}
	last := errs[len(errs)-1]
	return slices.ContainsFunc([]error{cluster.ErrNoLeader, cluster.ErrOutcomeUnknown, context.Canceled, context.DeadlineExceeded},
		func(is error) bool { return errors.Is(last, is) })
}

// resend resends those of some documents that could not be sent. A void invoice and its credit note are sent together,
// unless the billing system has heard of neither.
func (v *seller) resend(ctx context.Context, all []license.Invoice, by license.By) (errs []error) {
	tried := make(map[string]bool)
	for i := range all {
		if kept := &all[i]; kept.Sent.State != "" {
			tried[cmp.Or(kept.Voids, kept.ID)] = true
		}
	}
	for i := 0; i < len(all) && v.hooked && !stops(errs); i++ {
		kept := &all[i]
		if !kept.Unsent() || kept.Total == 0 || kept.Later.Lost || (kept.Void || kept.Voids != "") && !tried[cmp.Or(kept.Voids, kept.ID)] {
			continue
		}
		billed := BilledInvoice(v.vendor, kept)
		body, err := billed.AppendWebhook(nil, v.s.Domain())
		if err == nil {
			_, _, err = doAccount(ctx, v.s, v.vendor, license.OpResendInvoice, &license.ResendInvoice{By: by, ID: kept.ID, Body: body})
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("send invoice %s again: %w", kept.ID, err))
		}
	}
	return errs
}
