package invoicing

import (
	"context"
	"slices"
	"sync"
	"weak"

	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// Payment says whether an invoice has been paid.
type Payment string

// The states of an invoice that has something to pay.
const (
	PaymentOpen    Payment = "open"
	PaymentOverdue Payment = "overdue"
	PaymentPaid    Payment = "paid"
)

// PaymentOn returns a document's state on a day, or "" if it has nothing to pay, or another system asks for the money.
func (v *Invoice) PaymentOn(day billing.Day) Payment {
	terms := &v.Details.Payment
	switch {
	case v.Draft || v.Void || v.Voids != "" || v.CreditNote:
		return ""
	case v.Later.PaidDay != 0:
		return PaymentPaid
	case v.Details.Statement || v.Details.Withheld || v.Total+v.credited() <= 0:
		return ""
	case terms.Stated && billing.DayAt(v.CreatedMillis)+billing.Day(terms.Days) < day:
		return PaymentOverdue
	}
	return PaymentOpen
}

// credited returns the sum of an invoice's credit notes. What adds to it is an invoice of its own.
func (v *Invoice) credited() int64 { return min(0, v.Later.Corrected-v.added) }

// payable returns an invoice's total and tax, less its credit notes.
func (v *Invoice) payable() (net, tax int64, err error) {
	credited := v.credited()
	tax, err = billing.TaxOn(credited, billing.BasisPoints(v.Details.Tax.Rate))
	return v.Total + credited, v.Details.TaxMinor + tax, err
}

// byPayment returns a function that reads full pages of the invoices in the filter's state of payment, if it has one.
func byPayment(read func(Filter) (Page, error), day billing.Day) func(Filter) (Page, error) {
	return func(f Filter) (Page, error) {
		if f.Payment == "" {
			return read(f)
		}
		var all []Invoice
		limit := f.Limit
		f.Limit = core.MaxListLimit
		for more := true; more && int64(len(all)) <= limit; more = f.Cursor != "" {
			page, err := read(f)
			if err != nil {
				return Page{}, err
			}
			all, f.Cursor = append(all, slices.DeleteFunc(page.Items, func(v Invoice) bool { return v.PaymentOn(day) != f.Payment })...), page.Next
		}
		return cut(all, limit), nil
	}
}

// overdue keeps vendors' sums until a document is stored or the day ends, since finding them takes all invoices.
var overdue = struct {
	sync.Mutex
	sums map[overdueKey][]billing.InvoiceSum
}{sums: make(map[overdueKey][]billing.InvoiceSum)}

type overdueKey struct {
	shard   weak.Pointer[shard.Shard]
	vendor  core.VendorID
	changes uint64
	day     billing.Day
}

const maxOverdueKept = 10_000

// Overdue returns the sums of a vendor's overdue invoices, which the caller must not change. read is how fresh the standing is.
func (v *Standing) Overdue(ctx context.Context, s *shard.Shard, vendor core.VendorID, read shard.Freshness) (sums []billing.InvoiceSum, err error) {
	key := overdueKey{weak.Make(s), vendor, v.Ledger.Changes, today(s)}
	overdue.Lock()
	sums, known := overdue.sums[key]
	overdue.Unlock()
	if known {
		return sums, nil
	}
	if sums, _, err = Sums(ctx, s, vendor, Filter{Payment: PaymentOverdue}, shard.ReadOptions{MinIndex: read.Applied}); err != nil {
		return nil, err
	}
	if key.changes == 0 { // before format 3, changes were not counted
		return sums, nil
	}
	overdue.Lock()
	defer overdue.Unlock()
	if len(overdue.sums) == maxOverdueKept {
		clear(overdue.sums)
	}
	overdue.sums[key] = sums
	return sums, nil
}
