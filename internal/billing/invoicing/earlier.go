package invoicing

import (
	"context"
	"fmt"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// A vendor may have billed the months before its account was made, or not. No automatic run is for them, so nothing has to
// remember that they wait: whatever the books lack of them does.

// earlierItem is a fee or overage of such a month that no document bills.
type earlierItem struct {
	license.Share
	period billing.Month // of its draft
}

// undecided reports whether a license's part of an earlier month waits for the vendor. It doesn't once the vendor has run that
// month, even if the run has held it for want of details.
func (v *Standing) undecided(c *billing.ContractLine, period billing.Month) bool {
	return period < v.From && !slices.ContainsFunc(v.Ledger.Months, func(m license.LedgerMonth) bool {
		return billing.Month(m.Month) == period && m.Held > 0 && c.KnownMillis <= holdOf(&m, &v.Settings).KnownMillis
	})
}

// isEarlier reports whether a line waits as an earlier month's. A fee in advance doesn't: the first automatic run bills it.
func (p *plan) isEarlier(l *billing.LineItem) bool {
	c := p.byLicense[l.License]
	if c == nil || l.Corrects != "" || l.Replaces != "" || !asksVendor(p.s) || !p.undecided(c, p.month) {
		return false
	}
	return l.Fee == 0 || p.books.Fees[billing.Term{License: l.License, From: l.Term}][l.Fee] == 0 && c.Closing(l) <= p.month
}

// earlierItems returns all that waits, with a license's fees in order. It computes no draft.
func (r *reader) earlierItems(ctx context.Context, vendor core.VendorID, v *Standing) (all []earlierItem, err error) {
	contracts, err := r.contracts(ctx, directory.ListLicenses{VendorID: vendor})
	if err != nil {
		return nil, err
	}
	sold, err := r.earlierOverage(ctx, contracts, v)
	if err != nil {
		return nil, err
	}
	var ids []core.LicenseID
	for i := range contracts {
		c := &contracts[i]
		fees, _ := c.ClosedBefore(v.From) // every run reports a contract that can't be computed
		for _, fee := range fees {
			if v.undecided(c, fee.Closing) {
				share := license.Share{LicenseID: c.License, First: uint32(fee.Month), Last: uint32(fee.Month), Of: uint32(fee.Term), Minor: fee.Minor}
				sold[c.License] = append(sold[c.License], earlierItem{share, fee.Closing})
			}
		}
		if len(sold[c.License]) > 0 {
			ids = append(ids, c.License)
		}
	}
	for some := range slices.Chunk(ids, core.MaxListLimit) {
		page, err := shard.FromAccount(ctx, r.Reader, vendor.Account(), license.QueryBilled, &license.ListBilled{IDs: some})
		if err != nil {
			return nil, fmt.Errorf("read what %s has billed: %w", vendor, err)
		}
		for _, b := range page.Items {
			sold[b.LicenseID] = slices.DeleteFunc(sold[b.LicenseID], func(it earlierItem) bool {
				return slices.ContainsFunc(b.Spans, func(s license.Span) bool {
					return s.First <= it.First && it.First <= s.Last && s.Overage == it.Overage && (s.Overage || s.Of == it.Of)
				})
			})
		}
	}
	for _, id := range ids {
		all = append(all, sold[id]...)
	}
	return all, nil
}

// earlierOverage returns the earlier months that have overage. Only a license that is older than its vendor can have any, as
// the operator's may be.
func (r *reader) earlierOverage(ctx context.Context, contracts []billing.ContractLine, v *Standing) (map[core.LicenseID][]earlierItem, error) {
	byTenant := make(map[core.TenantID][]billing.ContractLine)
	for i := range contracts {
		if c := &contracts[i]; c.MadeMillis < v.From.First().UnixMillis() {
			byTenant[c.Tenant] = append(byTenant[c.Tenant], *c)
		}
	}
	var found VendorCharges
	for _, its := range byTenant {
		if _, err := r.chargesOf(ctx, &found, its, "", billing.Range{Start: billing.DayAt(0), End: v.From.First() - 1}); err != nil {
			return nil, err
		}
	}
	all := make(map[core.LicenseID][]earlierItem)
	for _, c := range found.Charges {
		id, month := c.Sum.License, c.Sum.Month
		it := earlierItem{license.Share{LicenseID: id, Overage: true, First: uint32(month), Last: uint32(month)}, month}
		if c.Sum.Minor > 0 && v.undecided(c.Contract, month) && !slices.Contains(all[id], it) {
			all[id] = append(all[id], it)
		}
	}
	return all, nil
}

func periodsOf(items []earlierItem) (months []billing.Month) {
	for i := range items {
		if at, found := slices.BinarySearch(months, items[i].period); !found {
			months = slices.Insert(months, at, items[i].period)
		}
	}
	return months
}

// EarlierMonths returns the months before a vendor's own whose drafts wait for it, oldest first.
func (v *Standing) EarlierMonths(ctx context.Context, s *shard.Shard, vendor core.VendorID, opt shard.ReadOptions) ([]billing.Month, error) {
	if v.From == 0 || !asksVendor(s) {
		return nil, nil
	}
	items, err := newReader(s, opt).earlierItems(ctx, vendor, v)
	return periodsOf(items), err
}

// follows reports whether a share is the same fee as another, in the month after it.
func follows(a, b *license.Share) bool {
	return a.LicenseID == b.LicenseID && a.Overage == b.Overage && a.Of == b.Of && a.Minor == b.Minor && a.Last+1 == b.First
}

// maxDismissed is how many shares one command dismisses.
const maxDismissed = 500

// dismissShares records shares as billed elsewhere. Later runs bill what a fee has risen by, and refund none of it.
// That uses up the id, which the audit log has. It must be one of a month that no share is later than.
func (v *seller) dismissShares(ctx context.Context, id string, shares []license.Share, by license.By) (w shard.Written, err error) {
	var joined []license.Share
	for _, s := range shares {
		if n := len(joined) - 1; n >= 0 && !s.Overage && follows(&joined[n], &s) {
			joined[n].Last = s.Last
		} else {
			joined = append(joined, license.Share{LicenseID: s.LicenseID, Overage: s.Overage, First: s.First, Last: s.Last, Of: s.Of, Minor: s.Minor})
		}
	}
	month, _ := monthOf(id)
	for i, some := range slices.Collect(slices.Chunk(joined, maxDismissed)) {
		nothing := license.Invoice{
			ID: license.HeldID(id, i), Revision: 1, Month: uint32(month), TenantID: v.vendor.Account(), Lines: []license.InvoiceLine{{LicenseID: some[0].LicenseID}},
		}
		_, w, err = doAccount(ctx, v.s, v.vendor, license.OpIssueInvoice, &license.IssueInvoice{By: by, Invoice: nothing, Shares: some, Lost: true})
		if shard.RefusedWith(err, core.AlreadyExists) {
			err = errBilledBeside
		}
		if err != nil {
			return w, fmt.Errorf("dismiss %s: %w", id, err)
		}
	}
	return w, nil
}
