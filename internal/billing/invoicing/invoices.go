package invoicing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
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
	shard.Written
}

// errBilledBeside means that another run has billed something since this one read what is
// billed.
var errBilledBeside = errors.New("another run of invoices goes on; ask again")

// RunInvoices creates a vendor's invoices for a month, and resends those that could not
// be sent. A void invoice is replaced by its next revision only if byHand is set.
func RunInvoices(ctx context.Context, s *shard.Shard, vendor core.VendorID, month billing.Month, by license.By, byHand bool) (InvoiceRun, error) {
	return retried(func() (InvoiceRun, error) { return runInvoices(ctx, s, vendor, month, by, byHand) })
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

func runInvoices(ctx context.Context, s *shard.Shard, vendor core.VendorID, month billing.Month, by license.By, byHand bool) (InvoiceRun, error) {
	run := InvoiceRun{Month: month}
	p, err := planMonth(ctx, s, vendor, month, byHand)
	if err != nil {
		return run, err
	}
	run.Known = p.known()
	errs := p.failed // a failure for one customer does not hold up the others
	for i := 0; i < len(p.there) && !stops(errs); i++ {
		errs = append(errs, resendInvoice(ctx, s, vendor, &p.there[i], by))
	}
	for i := 0; i < len(p.due) && !stops(errs); i++ {
		errs = append(errs, p.issue(ctx, &run, &p.due[i], by))
	}
	if err := errors.Join(errs...); err != nil {
		return run, err
	}
	through := month
	if month > max(p.books.Through+1, p.books.From) { // earlier months still have to be run
		through = p.books.Through
	}
	_, run.Written, err = doAccount(ctx, s, vendor, license.OpInvoiced, &license.Invoiced{Month: uint32(through)})
	return run, err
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

// bill holds the contracts and charges of one customer.
type bill struct {
	contracts []billing.ContractLine
	sums      []billing.OverageSum
}

// billsOf groups a vendor's charges by customer the way invoices do, and keeps their
// order.
func billsOf(v *VendorCharges) (bills []*bill) {
	joinAccounts(v.Contracts)
	type customer struct{ account, tenant string }
	of := func(c *billing.ContractLine) customer {
		if c.CRMAccount != "" {
			return customer{account: c.CRMAccount}
		}
		return customer{tenant: string(c.Tenant)}
	}
	found := make(map[customer]*bill)
	for i := range v.Contracts {
		c := &v.Contracts[i]
		if found[of(c)] == nil {
			found[of(c)] = &bill{}
		}
		found[of(c)].contracts = append(found[of(c)].contracts, *c)
	}
	for i := range v.Charges {
		if c := &v.Charges[i]; c.Sum.Uses != 0 || c.Sum.Minor != 0 {
			b := found[of(c.Contract)]
			b.sums = append(b.sums, c.Sum)
		}
	}
	for _, who := range slices.SortedFunc(maps.Keys(found), func(a, b customer) int {
		return cmp.Or(strings.Compare(a.account, b.account), strings.Compare(a.tenant, b.tenant))
	}) {
		bills = append(bills, found[who])
	}
	return bills
}

// joinAccounts gives contracts whose CRM account is stored in both of its forms the short one. An
// account in one form keeps it, since the ids of invoices depend on it.
func joinAccounts(contracts []billing.ContractLine) {
	stored := make(map[string]bool)
	for i := range contracts {
		stored[contracts[i].CRMAccount] = true
	}
	for i := range contracts {
		account := &contracts[i].CRMAccount
		if other := core.OtherCRMForm(*account); other != "" && len(other) < len(*account) && stored[other] {
			*account = other
		}
	}
}

// monthOver returns the last month that is over on every node's clock, so that no new
// entry can be stamped with it.
func monthOver(s *shard.Shard) billing.Month {
	return billing.DayAt(s.Now().Add(-2*core.MaxClockOffset).UnixMilli()).Month() - 1
}

// resendInvoice resends a stored invoice that could not be sent.
func resendInvoice(ctx context.Context, s *shard.Shard, vendor core.VendorID, kept *license.Invoice, by license.By) error {
	if kept.Void || !kept.Unsent() {
		return nil
	}
	v := BilledInvoice(vendor, kept)
	body, err := v.AppendWebhook(nil, s.Domain())
	if err != nil {
		return fmt.Errorf("invoice %s: %w", v.ID, err)
	}
	_, _, err = doAccount(ctx, s, vendor, license.OpResendInvoice, &license.ResendInvoice{By: by, ID: kept.ID, Body: body})
	if err != nil {
		return fmt.Errorf("send invoice %s again: %w", v.ID, err)
	}
	return nil
}

// finalCharges gathers a month's charges once every group's clock is past the end of the
// month, when no more charges can arrive. It uses the contracts as the directory has them
// now, whichever replica answers, after contracts due at the end of the month have been
// renewed or ended. Idle groups are given an entry that advances their clock.
func finalCharges(ctx context.Context, s *shard.Shard, vendor core.VendorID, month billing.Month) (VendorCharges, error) {
	end := (month + 1).First().UnixMillis()
	_, now, err := shard.ReadDirectory(ctx, s, directory.QueryCluster, nil, shard.ReadOptions{Linearizable: true})
	if err != nil {
		return VendorCharges{}, err
	}
	contracts := now.Applied
	opt := shard.ReadOptions{MinIndex: contracts}
	for ticked, ended := false, 0; ; {
		r := newReader(s, opt)
		found, behind, err := r.vendorCharges(ctx, vendor, "", month.Days())
		switch {
		case err != nil:
			return found, err
		case behind:
			return found, errUnknownLicense
		case r.ends != 0 && r.ends <= end:
			if ended == maxEndings {
				return found, fmt.Errorf("%w: contracts are to end with it", ErrMonthRuns)
			}
			if contracts, err = endLicenses(ctx, s); err != nil {
				return found, err
			}
			opt.MinIndex, ended = contracts, ended+1
			continue
		case found.ClockMillis >= end || found.ClockMillis == 0: // 0: there are no customers
			return found, nil
		}
		parts := []string{contracts}
		for _, group := range r.Groups() {
			index, err := tick(ctx, s, group)
			if err != nil {
				return found, err
			}
			parts = append(parts, index)
		}
		if ticked || len(parts) == 1 {
			return found, fmt.Errorf("%w: the clock of a group is before its end", ErrMonthRuns)
		}
		opt.MinIndex, ticked = shard.JoinAppliedIndexes(parts...), true
	}
}

// maxEndings bounds how often one run makes the directory end contracts.
const maxEndings = 16

// endLicenses has the directory renew or end the contracts that are due, as it also does
// on its own, and returns the index at which that was done.
func endLicenses(ctx context.Context, s *shard.Shard) (index string, err error) {
	_, w, err := shard.DoDirectory(ctx, s, directory.OpLicensesEnd, &directory.EndLicenses{Limit: directory.MaxEndings})
	if err != nil {
		return "", fmt.Errorf("end contracts: %w", err)
	}
	return w.Applied, nil
}

// tick commits an entry in a group that carries only its timestamp.
func tick(ctx context.Context, s *shard.Shard, group cluster.GroupID) (index string, err error) {
	_, w, err := shard.DoGroup(ctx, s, group, license.OpTick, &license.Tick{})
	if err != nil {
		return "", fmt.Errorf("move the clock of group %d: %w", group, err)
	}
	return w.Applied, nil
}

// billEvery is how often the directory's leader checks whether a month is over, and
// billAgain how long it waits after a failure.
const (
	billEvery = 10 * time.Second
	billAgain = time.Minute
)

// RunInvoicesMonthly creates every vendor's invoices for the months that are over, as
// long as this node leads the directory. It returns when ctx is done.
func RunInvoicesMonthly(ctx context.Context, s *shard.Shard) {
	through := make(invoicedThrough)
	var failed time.Time
	s.WhileLeading(ctx, billEvery, "the invoices of a month can't be made yet", func(ctx context.Context) error {
		if time.Since(failed) < billAgain {
			return nil
		}
		err := invoiceVendors(ctx, s, monthOver(s), through)
		if err != nil {
			failed = time.Now()
		}
		return err
	})
}

// invoicedThrough records up to which month a node has seen each vendor's invoices
// completed.
type invoicedThrough map[core.VendorID]billing.Month

// invoiceVendors runs every vendor's unfinished months up to last. Suspended vendors are
// included: usage is still owed. A vendor that fails, or waits for a group without a
// leader, does not hold up the others.
func invoiceVendors(ctx context.Context, s *shard.Shard, last billing.Month, through invoicedThrough) error {
	var errs []error
	needs := func(v *directory.Vendor) []cluster.GroupID { return []cluster.GroupID{cluster.GroupID(v.Group)} }
	list, p := directory.List{Limit: core.MaxListLimit}, shard.NewPass(s.Logger())
	for more := true; more && ctx.Err() == nil; {
		page, _, err := shard.ReadDirectory(ctx, s, directory.QueryVendors, &list, shard.ReadOptions{})
		if err != nil {
			return fmt.Errorf("read the vendors to invoice for: %w", err)
		}
		due := slices.DeleteFunc(page.Items, func(v directory.Vendor) bool {
			return v.Status == core.TenantPending || billing.DayAt(v.CreatedMillis).Month() > last || through[v.ID] >= last
		})
		failed := shard.AtOnce(p, due, needs, func(v *directory.Vendor) error { return invoiceVendor(ctx, s, v, last) })
		for i := range due {
			if failed[i] == nil {
				through[due[i].ID] = last
			} else if errors.Is(failed[i], errDraftsWait) {
				failed[i] = nil
			}
		}
		errs = append(errs, failed...)
		list.Cursor, more = page.Next, page.Next != ""
	}
	return shard.Failures(errs)
}

// errDraftsWait means that nothing failed, but a month is not run yet since its invoices are drafts.
var errDraftsWait = errors.New("the invoices are still drafts")

// invoiceVendor runs a vendor's months up to last. A month that fails, because a
// customer's invoice can't be made, does not hold up later ones.
func invoiceVendor(ctx context.Context, s *shard.Shard, v *directory.Vendor, last billing.Month) error {
	r := newReader(s, shard.ReadOptions{Linearizable: true})
	next, err := r.invoicedBefore(ctx, v.ID)
	if err != nil {
		return err
	}
	settings, err := r.settings(ctx, v.ID)
	if err != nil {
		return err
	}
	var errs []error
	for next = max(next, billing.DayAt(v.CreatedMillis).Month()); next <= last; next++ {
		if settings.DraftDays > 0 && today(s) < issueDay(next, &settings) {
			return cmp.Or(errors.Join(errs...), errDraftsWait)
		}
		run, err := RunInvoices(ctx, s, v.ID, next, license.By{Platform: true}, false)
		if err != nil {
			errs = append(errs, fmt.Errorf("invoices of %s: %w", v.ID, err))
			if stops(errs) {
				break
			}
			continue
		}
		s.Logger().Info("invoices made", "vendor", string(v.ID), "month", next.String(), "issued", len(run.Issued), "known", run.Known)
	}
	return errors.Join(errs...)
}
