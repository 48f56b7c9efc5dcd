package invoicing

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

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
		share := license.Share{LicenseID: line.License, Overage: line.Fee == 0, First: month, Last: month, Of: uint32(line.Of)}
		if line.Fee != 0 {
			share.Prepaid, share.Minor, share.Before, share.Of = true, line.Amount, line.Before, uint32(line.Term)
		} else if line.InParts {
			share.Minor, share.Before = line.Amount, line.Before
		}
		at := slices.IndexFunc(shares, func(s license.Share) bool {
			return s.LicenseID == share.LicenseID && s.Overage == share.Overage && s.First == month && s.Of == share.Of
		})
		if at < 0 {
			shares = append(shares, share)
		} else {
			shares[at].Minor += share.Minor
		}
	}
	return shares
}

// replacing says which void documents are to be replaced. The automatic run has nil, and replaces only what a run by hand has held.
type replacing func(id string) bool

func replaceAll(string) bool { return true }

// replaceMonth replaces those of a month.
func replaceMonth(month billing.Month) replacing {
	return func(id string) bool { return strings.HasPrefix(id, "inv-"+month.String()+"-") }
}

// books is what a vendor's documents have billed, as the run of one month sees it.
type books struct {
	billing.Books
	month  billing.Month
	again  replacing
	latest map[core.LicenseID]string              // the last document of each license
	fees   map[billing.Supply][]billing.InvoiceID // the valid documents of each commit fee, in the order of issue
	// adjusted has the earlier months whose charges this one takes back. With nil, only the month itself is of interest.
	adjusted map[billing.Month]bool
}

// readBooks fills b, of which month, again and adjusted are set, for some licenses or for all. From, Through and Held are left to a plan.
func (r *reader) readBooks(ctx context.Context, vendor core.VendorID, ids []core.LicenseID, b *books) (*books, error) {
	b.fees = make(map[billing.Supply][]billing.InvoiceID)
	b.latest, b.Books = make(map[core.LicenseID]string), billing.Books{
		Fees: make(map[billing.Term]map[billing.Month]billing.Mark), Overage: make(map[core.LicenseID]billing.Mark),
		Amounts: make(map[billing.Term]map[billing.Month]billing.Amount), Sources: make(map[billing.Supply]billing.Source),
		Terms: make(map[core.LicenseID][]billing.Day),
	}
	list := license.ListBilled{Limit: core.MaxListLimit}
	if b.adjusted == nil {
		list.Month = uint32(b.month)
	}
	for more := true; more; more = list.Cursor != "" || len(ids) > 0 {
		n := min(len(ids), core.MaxListLimit)
		list.IDs, ids = ids[:n], ids[n:]
		page, err := shard.FromAccount(ctx, r.Reader, vendor.Account(), license.QueryBilled, &list)
		if err != nil {
			return nil, fmt.Errorf("read what %s has billed: %w", vendor, err)
		}
		for i := range page.Items {
			b.mark(&page.Items[i])
		}
		list.Cursor = page.Next
	}
	return b, nil
}

// mark enters what has been billed for a license.
func (b *books) mark(of *license.Billed) {
	id := of.LicenseID
	// if a month was voided and billed again, the new invoice counts
	for _, void := range []bool{true, false} {
		for i := range of.Spans {
			if span := &of.Spans[i]; span.Void == void {
				b.latest[id] = max(b.latest[id], span.Invoice)
				for m := billing.Month(span.First); m <= billing.Month(span.Last); m++ {
					b.markMonth(id, m, span)
				}
			}
		}
	}
	// If the invoice that billed a month first is void, what is valid has only corrected it, before format 3.
	seen := make(map[billing.Supply]bool)
	for _, span := range of.Spans {
		if supply := supplyOf(id, billing.Month(span.First), &span); span.Prepaid && !seen[supply] {
			if seen[supply] = true; span.Void {
				b.Sources[supply] = billing.Source{Void: b.Sources[supply].Void}
			}
		}
	}
}

// supplyOf returns what a span bills in one of its months.
func supplyOf(id core.LicenseID, m billing.Month, span *license.Span) billing.Supply {
	if span.Overage {
		return billing.Supply{License: id, Month: m, Overage: true, Of: billing.Month(span.Of)}
	}
	return billing.Supply{License: id, Month: m, Term: billing.Day(span.Of)}
}

// markMonth enters one month of a span.
func (b *books) markMonth(id core.LicenseID, m billing.Month, span *license.Span) {
	supply := supplyOf(id, m, span)
	term := billing.Term{License: id, From: supply.Term}
	if b.Fees[term] == nil {
		b.Fees[term], b.Amounts[term] = make(map[billing.Month]billing.Mark), make(map[billing.Month]billing.Amount)
		if term.From != 0 {
			b.Terms[id] = append(b.Terms[id], term.From)
		}
	}
	source := billing.Source{Mark: billing.MarkBilled, Voided: span.Void}
	switch {
	case !span.Void:
		source.Invoice = billing.InvoiceID(span.Invoice)
	case b.again != nil && b.again(span.Invoice):
		source.Mark, source.Void = billing.MarkAgain, billing.InvoiceID(span.Invoice)
	}
	switch {
	case span.Prepaid || !span.Overage && span.Minor != 0:
		billed, known := b.Amounts[term][m], b.Sources[supply]
		if span.Void && billed.Mark == 0 { // the first void one decides: later ones have only corrected it
			billed.Mark, known.Void = source.Mark, source.Void
		}
		if !span.Void {
			if source.Invoice != "" {
				b.fees[supply] = append(b.fees[supply], source.Invoice)
			}
			switch {
			case !span.Prepaid:
				billed.Elsewhere = span.Minor
			case billed.Minor <= billed.Elsewhere:
				known.Invoice, known.Added = source.Invoice, 0
			case span.Minor > 0:
				known.AddedBy, known.Added = source.Invoice, span.Minor
			default:
				known.Added = max(0, known.Added+span.Minor)
			}
			if billed.Minor += span.Minor; billed.Minor <= billed.Elsewhere {
				known.Invoice = ""
			}
		}
		b.Amounts[term][m], b.Fees[term][m], source = billed, billing.MarkBilled, known
	case span.Overage && m != b.month && !b.adjusted[m] && !billing.IsShare(id):
		return
	case span.Overage && span.Minor != 0 && !span.Void:
		source = b.Sources[supply]
		source.Parts += span.Minor
	case span.Overage:
		if m == b.month && span.Of == 0 {
			b.Overage[id] = source.Mark
		}
	case span.Void && b.Fees[term][m] == billing.MarkAgain:
		return
	default:
		b.Fees[term][m] = source.Mark
	}
	b.Sources[supply] = source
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
