package invoicing

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// sharesOf returns the shares of licenses that an invoice bills.
func sharesOf(v *billing.Invoice) (shares []license.Share) {
	for i := range v.Lines {
		line := &v.Lines[i]
		month := uint32(cmp.Or(line.Fee, v.Period))
		share := license.Share{LicenseID: line.License, Overage: line.Fee == 0, First: month, Last: month}
		reach := uint32(1)
		if line.Prepaid { // each month is a share of its own, with its amount
			share.Prepaid, share.Minor, share.Before, reach = true, line.Amount, line.Before, 0
		}
		if n := len(shares); n > 0 {
			last := &shares[n-1]
			if last.LicenseID == share.LicenseID && last.Overage == share.Overage && last.Prepaid == share.Prepaid && last.Last+reach >= month {
				last.Last, last.Minor = month, last.Minor+share.Minor
				continue
			}
		}
		shares = append(shares, share)
	}
	return shares
}

// books reads what a vendor's invoices have billed so far, for the run of a month.
func (r *reader) books(ctx context.Context, vendor core.VendorID, month billing.Month, byHand bool) (b billing.Books, err error) {
	of, err := shard.FromDirectory(ctx, r.Reader, directory.QueryVendor, &directory.GetVendor{ID: vendor})
	if err != nil {
		return b, fmt.Errorf("read the vendor %s: %w", vendor, err)
	}
	next, err := r.invoicedBefore(ctx, vendor)
	if err != nil {
		return b, err
	}
	b = billing.Books{
		From: billing.DayAt(of.Vendor.CreatedMillis).Month(), Through: next - 1,
		Fees: make(map[core.LicenseID]map[billing.Month]billing.Mark), Overage: make(map[core.LicenseID]billing.Mark),
		Prepaid: make(map[core.LicenseID]map[billing.Month]billing.Prepaid),
	}
	list := license.ListBilled{Limit: core.MaxListLimit}
	for more := true; more; {
		page, err := shard.FromAccount(ctx, r.Reader, vendor.Account(), license.QueryBilled, &list)
		if err != nil {
			return b, fmt.Errorf("read what %s has billed: %w", vendor, err)
		}
		for i := range page.Items {
			markBilled(&b, &page.Items[i], month, byHand)
		}
		list.Cursor, more = page.Next, page.Next != ""
	}
	return b, nil
}

// markBilled marks what has been billed for a license. In a run by hand, items of the
// month's void invoices are billed again.
func markBilled(b *billing.Books, of *license.Billed, month billing.Month, byHand bool) {
	fees := make(map[billing.Month]billing.Mark)
	prepaid := make(map[billing.Month]billing.Prepaid)
	again := "inv-" + month.String() + "-"
	// if a month was voided and billed again, the new invoice counts
	for _, void := range []bool{true, false} {
		for i := range of.Spans {
			span := &of.Spans[i]
			if span.Void != void {
				continue
			}
			mark := billing.MarkBilled
			if void && byHand && strings.HasPrefix(span.Invoice, again) {
				mark = billing.MarkAgain
			}
			for m := billing.Month(span.First); m <= billing.Month(span.Last); m++ {
				switch {
				case span.Prepaid:
					paid := prepaid[m]
					if void {
						paid.Mark = max(paid.Mark, mark)
					} else {
						paid.Minor += span.Minor
					}
					prepaid[m], fees[m] = paid, billing.MarkBilled
				case span.Overage && m == month:
					b.Overage[of.LicenseID] = mark
				case !span.Overage && (!void || fees[m] != billing.MarkAgain):
					fees[m] = mark
				}
			}
		}
	}
	b.Fees[of.LicenseID], b.Prepaid[of.LicenseID] = fees, prepaid
}

// invoicesOf reads a vendor's invoices of a month.
func (r *reader) invoicesOf(ctx context.Context, vendor core.VendorID, month billing.Month) (all []license.Invoice, err error) {
	list := license.ListInvoices{Month: uint32(month), Limit: core.MaxListLimit}
	for more := true; more; {
		page, err := shard.FromAccount(ctx, r.Reader, vendor.Account(), license.QueryInvoices, &list)
		if err != nil {
			return nil, fmt.Errorf("read the invoices of %s for %s: %w", vendor, month, err)
		}
		all = append(all, page.Items...)
		list.Cursor, more = page.Next, page.Next != ""
	}
	return all, nil
}

// invoicedBefore returns the first month for which a vendor's invoices are still to be
// made.
func (r *reader) invoicedBefore(ctx context.Context, vendor core.VendorID) (billing.Month, error) {
	through, err := shard.FromAccount(ctx, r.Reader, vendor.Account(), license.QueryInvoiced, &license.GetInvoiced{})
	if err != nil {
		return 0, fmt.Errorf("read what %s was invoiced for: %w", vendor, err)
	}
	return billing.Month(through.Month) + 1, nil
}
