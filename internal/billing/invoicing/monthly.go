package invoicing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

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
	var failed, heldUntil time.Time
	s.WhileLeading(ctx, billEvery, "the invoices of a month can't be made yet", func(ctx context.Context) error {
		if time.Since(failed) < billAgain {
			return nil
		}
		began := time.Now()
		look := began.After(heldUntil)
		err := invoiceVendors(ctx, s, monthOver(s), through, look)
		if look {
			heldUntil = time.Now().Add(min(heldPause*time.Since(began), time.Hour))
		}
		if err != nil {
			failed = time.Now()
		}
		return err
	})
}

// InvoiceDue does once, and at once, what RunInvoicesMonthly does in the background. It is for simulations.
func InvoiceDue(ctx context.Context, s *shard.Shard) error {
	return invoiceVendors(ctx, s, monthOver(s), make(invoicedThrough), true)
}

// heldPause is how many times as long the leader waits, after it has looked at held drafts, as that has taken. Their gaps
// are filled in other groups too, so only computing them again tells.
const heldPause = 20

// invoicedThrough records up to which month a node has seen each vendor's invoices
// completed.
type invoicedThrough map[core.VendorID]billing.Month

// invoiceVendors runs every vendor's unfinished months up to last. Suspended vendors are
// included: usage is still owed. A vendor that fails, or waits for a group without a
// leader, does not hold up the others. If held is set, drafts that were held are issued if they are complete now.
func invoiceVendors(ctx context.Context, s *shard.Shard, last billing.Month, through invoicedThrough, held bool) error {
	var errs []error
	needs := func(v *directory.Vendor) []cluster.GroupID { return []cluster.GroupID{cluster.GroupID(v.Group)} }
	list, p := directory.List{Limit: core.MaxListLimit}, shard.NewPass(s.Logger())
	for more := true; more && ctx.Err() == nil; {
		page, _, err := shard.ReadDirectory(ctx, s, directory.QueryVendors, &list, shard.ReadOptions{})
		if err != nil {
			return fmt.Errorf("read the vendors to invoice for: %w", err)
		}
		done := make(map[core.VendorID]bool) // no month is left to run, but a run by hand can hold drafts at any time
		due := slices.DeleteFunc(page.Items, func(v directory.Vendor) bool {
			done[v.ID] = billing.DayAt(v.CreatedMillis).Month() > last || through[v.ID] >= last
			return v.Status == core.TenantPending || done[v.ID] && !held
		})
		failed := shard.AtOnce(p, due, needs, func(v *directory.Vendor) error {
			if done[v.ID] {
				if holds, err := holdsDrafts(ctx, s, v.ID); !holds {
					return err
				}
			}
			return invoiceVendor(ctx, s, v.ID, last, held)
		})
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

// holdsDrafts asks any replica, which is cheap enough to do for all vendors. What it misses, the next look finds.
func holdsDrafts(ctx context.Context, s *shard.Shard, vendor core.VendorID) (bool, error) {
	done, _, err := shard.Read(ctx, s, vendor.Account(), license.QueryInvoiced, &license.GetInvoiced{}, shard.ReadOptions{})
	switch {
	case errors.Is(err, shard.ErrTenantNotFound): // its account is still being made
		return false, nil
	case err != nil:
		return false, fmt.Errorf("read whether %s has held drafts: %w", vendor, err)
	}
	v := Standing{Through: billing.Month(done.Month), Ledger: done.Ledger}
	credits, _ := v.HeldCredits()
	return credits > 0 || len(v.HeldMonths()) > 0, nil
}

// errDraftsWait means that nothing failed, but some invoices are still drafts.
var errDraftsWait = errors.New("the invoices are still drafts")

// invoiceVendor runs a vendor's months up to last. A month that fails, because a
// customer's invoice can't be made, does not hold up later ones.
func invoiceVendor(ctx context.Context, s *shard.Shard, vendor core.VendorID, last billing.Month, held bool) error {
	v, _, err := ReadStanding(ctx, s, vendor, shard.ReadOptions{Linearizable: true})
	if err != nil || v.Paused {
		return cmp.Or(err, errDraftsWait)
	}
	months := v.HeldMonths()
	waits := len(months) > 0 && !held
	months = slices.DeleteFunc(months, func(m billing.Month) bool { return !held || m > v.Through })
	for next := max(v.Through+1, v.From); next <= last; next++ {
		if v.Settings.DraftDays > 0 && today(s) < issueDay(next, &v.Settings) {
			waits = true
			break
		}
		months = append(months, next)
	}
	var errs []error
	if _, credited := v.HeldCredits(); held { // contracts and credits by hand can have changed
		for _, month := range credited {
			if _, err := reviewCredits(ctx, s, vendor, month, license.By{Platform: true}); err != nil {
				errs = append(errs, fmt.Errorf("held credits of %s: %w", vendor, err))
			}
		}
	}
	for i := 0; i < len(months) && !stops(errs); i++ {
		on := atMonthEnd
		if months[i] <= v.Through {
			on = forHeld
		}
		run, err := retried(func() (InvoiceRun, error) {
			return runInvoices(ctx, s, vendor, months[i], license.By{Platform: true}, on, nil)
		})
		if waits = waits || run.Held > 0; err != nil {
			errs = append(errs, fmt.Errorf("invoices of %s: %w", vendor, err))
		} else if on == atMonthEnd || len(run.Issued) > 0 {
			s.Logger().Info("invoices made", "vendor", string(vendor), "month", months[i].String(), "issued", len(run.Issued), "known", run.Known, "held", run.Held)
		}
	}
	if waits && len(errs) == 0 {
		return errDraftsWait
	}
	return errors.Join(errs...)
}
