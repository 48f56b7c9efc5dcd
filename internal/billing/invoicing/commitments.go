package invoicing

import (
	"cmp"
	"context"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// Commitment is what a tenant owes for the days after today, up to OwedUntil, even if it ends a license now.
type Commitment struct {
	*billing.ContractLine
	Minor int64
	Ended bool // the tenant has done so
}

// ReadCommitments returns a tenant's commitments to a vendor, or to all, in the order in which they were made.
func ReadCommitments(ctx context.Context, s *shard.Shard, tenant core.TenantID, vendor core.VendorID, opt shard.ReadOptions) ([]Commitment, shard.Freshness, error) {
	r, now := newReader(s, opt), s.Now().UnixMilli()
	var licenses []directory.License
	list := directory.ListLicenses{TenantID: tenant, VendorID: vendor, Limit: core.MaxListLimit}
	for more := true; more; {
		page, err := shard.FromDirectory(ctx, r.Reader, directory.QueryLicenses, &list)
		if err != nil {
			return nil, shard.Freshness{}, err
		}
		licenses = append(licenses, page.Items...)
		list.Cursor, more = page.Next, page.Next != ""
	}
	licenses, err := withoutUnneeded(ctx, r.Reader, licenses, now)
	if err != nil {
		return nil, shard.Freshness{}, err
	}
	var contracts []*billing.ContractLine
	for i := range licenses {
		l := &licenses[i]
		l.Leave(now, now, s.Format())
		if l.Revision > 0 && !undelivered(l) {
			contracts = append(contracts, new(contractOf(l, "")))
		}
	}
	slices.SortStableFunc(contracts, func(a, b *billing.ContractLine) int {
		return cmp.Or(cmp.Compare(a.MadeMillis, b.MadeMillis), cmp.Compare(a.License, b.License))
	})
	billing.MarkPaid(contracts)
	var all []Commitment
	for _, c := range contracts {
		c.RevokedOn = cmp.Or(c.RevokedOn, billing.DayAt(now)) // only now, or an add-on would seem to replace the one before
		minor, err := billing.FeesAfter(c, billing.DayAt(now))
		if err == nil && minor > 0 {
			c.VendorName, err = r.vendorName(ctx, c.Vendor)
			all = append(all, Commitment{c, minor, c.RevokedMillis != 0})
		}
		if err != nil {
			return nil, shard.Freshness{}, err
		}
	}
	return all, r.Freshness(), nil
}

// ReadPaid returns what a vendor's books say about the commit fees of a license, which are to be corrected from a time on, or with 0
// are not. Refusal: invalid_field, if no run could credit the difference.
func ReadPaid(ctx context.Context, s *shard.Shard, vendor core.VendorID, id core.LicenseID, correctMillis int64) (paid directory.Paid, err error) {
	if id == "" {
		return paid, nil
	}
	r := newReader(s, shard.ReadOptions{Linearizable: true})
	terms, err := r.terms(ctx, vendor.Account(), license.GetInvoiceTerms{})
	if err != nil {
		return paid, err
	}
	paid.InAdvance = terms.Settings.InAdvance
	page, err := shard.FromAccount(ctx, r.Reader, vendor.Account(), license.QueryBilled, &license.ListBilled{IDs: []core.LicenseID{id}})
	if err != nil || len(page.Items) == 0 {
		return paid, err
	}
	for _, span := range page.Items[0].Spans {
		if span.Overage {
			continue
		}
		until := billing.Month(span.Last + 1).First().UnixMillis()
		if correctMillis != 0 && correctMillis < until && !span.Prepaid && !span.Void && span.Invoice != "" {
			return paid, &shard.Refusal{Code: core.InvalidField, Detail: core.WhyBilledEarlier.Text(span.Invoice)}
		}
		paid.BilledMillis = max(paid.BilledMillis, until)
	}
	return paid, nil
}
