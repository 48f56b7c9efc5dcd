package invoicing

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// A credit by hand may be the very refund that a run arrives at later, or goodwill. Only the vendor knows, so that much of
// the automatic credit waits for it. The books still lack that part, and each plan finds it again.

// A month's gaps count its held credits with these marks, which a number follows.
const (
	markFeeCredits = "fee_credits:" // they move on with each run, so only the latest month's count
	markUseCredits = "use_credits:" // of overage that was taken back, and of replacements, which stay in their month
)

func isCreditMark(gap string) bool {
	return strings.HasPrefix(gap, markFeeCredits) || strings.HasPrefix(gap, markUseCredits)
}

// HeldCredits returns how many credits the runs have held, and their months, oldest first.
func (v *Standing) HeldCredits() (count int64, months []billing.Month) {
	for _, m := range v.Ledger.Months {
		before := count
		for _, gap := range m.Gaps {
			if strings.HasPrefix(gap, markUseCredits) || strings.HasPrefix(gap, markFeeCredits) && billing.Month(m.Month) == v.Through {
				_, text, _ := strings.Cut(gap, ":")
				n, _ := strconv.ParseInt(text, 10, 64)
				count += n
			}
		}
		if count > before {
			months = append(months, billing.Month(m.Month))
		}
	}
	return count, months
}

// creditMarks returns the marks that the plan's month is to have.
func (p *plan) creditMarks() (marks []string) {
	if p.books.OnlyHeld { // it doesn't look at fees that have changed
		return slices.DeleteFunc(slices.Clone(p.Ledger.Month(uint32(p.month)).Gaps), func(gap string) bool { return !isCreditMark(gap) })
	}
	counts := make(map[string]int)
	for i := range p.due {
		if d := &p.due[i]; d.against > 0 && d.movesOn() {
			counts[markFeeCredits]++
		} else if d.against > 0 {
			counts[markUseCredits]++
		}
	}
	for mark, n := range counts {
		marks = append(marks, mark+strconv.Itoa(n))
	}
	return marks
}

func isFee(l billing.LineItem) bool { return l.Fee != 0 }

// movesOn reports whether the next month's run finds a held credit again.
func (d *document) movesOn() bool { return d.replaces == "" && slices.ContainsFunc(d.Lines, isFee) }

// byLicense has what is credited for each license. A negative amount is a charge.
type byLicense map[core.LicenseID]int64

// credited returns the sum of the credits. A charge for one license makes up for none of another.
func (all byLicense) credited() (sum int64) {
	for _, amount := range all {
		sum += max(0, amount)
	}
	return sum
}

// holdCredits splits off the credits that are due as much as their invoices have been credited by hand.
func (p *plan) holdCredits(ctx context.Context) (err error) {
	open := make(map[billing.InvoiceID]int64)
	var held []document
	for i := range p.due {
		d, credits := &p.due[i], make(byLicense)
		for j := 0; j < len(d.Lines) && d.corrects != ""; j++ {
			credits[d.Lines[j].License] -= d.Lines[j].Amount
		}
		if credits.credited() == 0 {
			continue
		}
		of := p.earlier[d.corrects]
		original := cmp.Or(billing.InvoiceID(of.Details.Corrects.ID), d.corrects) // a supplement can't be credited by hand
		if _, known := open[original]; !known {
			if open[original], err = p.openCredit(ctx, original); err != nil {
				return err
			}
		}
		hold := min(open[original], credits.credited())
		if -d.Total-hold >= left(of) { // the rest refunds all that is left, so there is nothing to decide
			continue
		}
		open[original] -= hold
		for _, fees := range []bool{false, true} { // overage first, so that what is held of it stays so when fees change
			part, err := d.splitOff(hold, credits, fees)
			if err != nil {
				return err
			}
			if hold -= part.against; part.against > 0 {
				held = append(held, part)
			}
		}
	}
	p.due = append(slices.DeleteFunc(p.due, func(d document) bool { return len(d.Lines) == 0 }), held...)
	return nil
}

// splitOff moves up to an amount of a document's fees, or of its overage, into a held one, from the last line, and takes that
// off credits. The books have no amounts of the platform's shares, so such a line moves whole.
func (d *document) splitOff(amount int64, credits byLicense, fees bool) (held document, err error) {
	var moved []billing.LineItem
	held, rest := *d, slices.Clone(d.Lines)
	for i, l := range slices.Backward(d.Lines) {
		part := min(-l.Amount, amount-held.against, credits[l.License])
		if part <= 0 || fees != isFee(l) {
			continue
		}
		credits[l.License] -= part
		if held.against += part; part < -l.Amount && (fees || l.Kind == billing.LineAdjustment) {
			l.Amount, rest[i].Amount = -part, l.Amount+part
			l.InParts, rest[i].InParts = !fees, !fees
		} else {
			rest = slices.Delete(rest, i, i+1)
		}
		moved = append(moved, l)
	}
	slices.Reverse(moved)
	return held, errors.Join(held.SetLines(moved), d.SetLines(rest))
}

// corrections returns the documents that correct an invoice, and then those that correct these. It leaves out those that
// were voided on their own.
func (v *seller) corrections(ctx context.Context, of *license.Invoice) (all []*license.Invoice, err error) {
	for ids := slices.Clone(of.Later.CorrectedBy); len(ids) > 0; ids = ids[1:] {
		c, err := v.r.document(ctx, v.vendor, ids[0])
		if err != nil {
			return nil, err
		}
		if !c.Void || c.Later.Along {
			all, ids = append(all, c), append(ids, c.Later.CorrectedBy...)
		}
	}
	return all, nil
}

// openCredit returns how much of an invoice was credited by hand, and has not been set against a held credit.
func (p *plan) openCredit(ctx context.Context, id billing.InvoiceID) (open int64, err error) {
	if err := p.recall(ctx, id); err != nil {
		return 0, err
	}
	of := p.earlier[id]
	if void := billing.InvoiceID(of.Details.Replaces); void != "" { // it has kept the credits of that one
		if open, err = p.openCredit(ctx, void); err != nil {
			return 0, err
		}
		open = min(open, max(0, -ownTotal(of)))
	}
	all, err := p.corrections(ctx, of)
	for _, v := range all {
		switch {
		case v.Void && slices.ContainsFunc(v.Lines, isAdjustment): // uses that were taken back get a document again
		case license.IsHeldID(v.ID):
			open = max(0, open+v.Total-ownTotal(v))
		case isByHand(v):
			open -= v.Total
		}
	}
	return open, err
}

// fallInFees returns how much less the replacements of a void invoice bill in fees than it did. family is it and its corrections.
func (p *plan) fallInFees(family []*license.Invoice) int64 {
	fall := make(byLicense)
	for _, v := range family {
		for i := range v.Lines {
			if l := &v.Lines[i]; l.Facts.Kind == string(billing.LineCommit) {
				fall[l.LicenseID] += l.Amount
			}
		}
	}
	for i := range p.due {
		for _, l := range p.due[i].Lines {
			if isFee(l) && string(l.Replaces) == family[0].ID {
				fall[l.License] -= l.Amount
			}
		}
	}
	return fall.credited()
}

// isByHand reports whether a correction is a credit by hand.
func isByHand(v *license.Invoice) bool {
	return !slices.ContainsFunc(v.Lines, func(l license.InvoiceLine) bool { return l.LicenseID != "" })
}

// ownTotal returns the sum of a document's lines that bill no license.
func ownTotal(v *license.Invoice) (sum int64) {
	for i := range v.Lines {
		if v.Lines[i].LicenseID == "" {
			sum += v.Lines[i].Amount
		}
	}
	return sum
}

// reviewCredits counts the held credits of a month that has been run. It issues those that nothing holds any longer,
// unless a later run will, or they begin a replacement, which the vendor has to ask for.
func reviewCredits(ctx context.Context, s *shard.Shard, vendor core.VendorID, month billing.Month, by license.By) (InvoiceRun, error) {
	return retried(func() (run InvoiceRun, err error) {
		p, err := planMonth(ctx, s, vendor, month, replaceMonth(month))
		if err != nil || month > p.Through || p.Paused {
			return run, err
		}
		for i := 0; i < len(p.due) && err == nil; i++ {
			d := p.due[i]
			if d.movesOn() {
				err = d.SetLines(slices.DeleteFunc(slices.Clone(d.Lines), isFee))
			}
			if err == nil && d.corrects != "" && len(d.Lines) > 0 && (d.replaces == "" || p.earlier[d.replaces].Later.ReplacedBy != "") {
				err = p.settle(ctx, &run, &d, by, atMonthEnd, nil)
			}
		}
		if err == nil {
			err = p.noteCredits(ctx, &run)
		}
		return run, err
	})
}

// noteCredits stores the number of the plan's held credits, if its month has another.
func (p *plan) noteCredits(ctx context.Context, run *InvoiceRun) error {
	marks := p.creditMarks()
	with := func(m *license.LedgerMonth) []string {
		return slices.Sorted(slices.Values(append(slices.DeleteFunc(slices.Clone(m.Gaps), isCreditMark), marks...)))
	}
	if m := p.Ledger.Month(uint32(p.month)); slices.Equal(m.Gaps, with(m)) {
		return nil
	}
	now, err := shard.FromAccount(ctx, p.r.Reader, p.vendor.Account(), license.QueryInvoiced, &license.GetInvoiced{}) // a run may have ended meanwhile
	if err == nil {
		m := now.Ledger.Month(uint32(p.month))
		_, run.Written, err = doAccount(ctx, p.s, p.vendor, license.OpInvoiced, &license.Invoiced{Ran: m.Month, Held: m.Held, Gaps: with(m)})
	}
	return err
}

// undismiss takes back the dismissals of an invoice's credits. With all unset, it does so only if the credits by hand no longer
// cover them. What they were for is then due again, and held as far as it still has to be.
func (v *seller) undismiss(ctx context.Context, id string, by license.By, all bool) error {
	of, err := v.r.document(ctx, v.vendor, id)
	if err != nil {
		return err
	}
	var dismissed []*license.Invoice
	var uncovered int64
	corrections, err := v.corrections(ctx, of)
	for _, c := range corrections {
		switch {
		case c.Void:
		case c.Dismissed():
			dismissed, uncovered = append(dismissed, c), uncovered+ownTotal(c)
		case isByHand(c):
			uncovered += c.Total
		}
	}
	for i := 0; i < len(dismissed) && err == nil && (all || uncovered > 0); i++ {
		_, _, err = shard.Do(ctx, v.s, v.vendor.Account(), license.OpVoidInvoice, &license.VoidInvoice{By: by, ID: dismissed[i].ID, Along: all})
		if err == nil && !all {
			_, err = reviewCredits(ctx, v.s, v.vendor, billing.Month(dismissed[i].Month), by)
		}
	}
	return err
}

// lessDismissed takes an amount off the latest credits among a replacement's own lines, since they were for fees
// which the replacement no longer has.
func lessDismissed(own []license.Correction, amount int64) []license.Correction {
	for i := len(own) - 1; i >= 0; i-- {
		part := min(amount, max(0, -own[i].Amount))
		own[i].Amount, amount = own[i].Amount+part, amount-part
	}
	return slices.DeleteFunc(own, func(c license.Correction) bool { return c.Amount == 0 })
}
