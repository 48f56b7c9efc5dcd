package invoicing

import (
	"cmp"
	"context"
	"math"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/deal"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// ReadNeeded reports whether a checkout has needed an item of one of a draft's licenses.
func ReadNeeded(ctx context.Context, r *shard.Reader, d *deal.Draft, l *directory.License, item *directory.Item) (bool, error) {
	if l.Synced == 0 || item.FromMillis > d.Now {
		return false, nil
	}
	last, mailed := license.PeriodAt(license.ByHour, d.Now), cmp.Or(item.FirstNotedMillis, item.NotedMillis)
	if item.Kind == core.ItemLicense { // also before it was corrected
		mailed = l.ProvisionedMillis
	}
	first := max(license.PeriodAt(license.ByHour, max(item.FromMillis, mailed)), last-core.MaxHeatmapDays*24)
	use := deal.Use{}
	for _, o := range append([]*directory.License{l}, d.Alternatives(l)...) {
		for from := first; from <= last; from += core.MaxAnalyticsHours {
			ask := &license.GetSeries{LicenseID: o.ID, Grain: license.ByHour, From: from, To: min(from+core.MaxAnalyticsHours, last+1)}
			hours, err := shard.FromAccount(ctx, r, l.TenantID, license.QuerySeries, ask)
			if err != nil {
				return false, err
			}
			use[o.ID] = append(use[o.ID], hours.Points...)
		}
		if len(use[l.ID]) == 0 {
			return false, nil
		}
	}
	return d.Needed(l, item, use), nil
}

// RefuseUnneeded has a draft refuse what no checkout has needed of the items that were open at a time, except for those that save money.
func RefuseUnneeded(ctx context.Context, r *shard.Reader, d *deal.Draft, at int64) error {
	for i := range d.Original {
		d.License(d.Original[i].ID).Before = nil // it is about to end, whatever becomes of an amendment
	}
	for i := range d.Original {
		l := d.License(d.Original[i].ID)
		for _, item := range deal.OpenItems(l, at) {
			if _, open := deal.OpenItem(l, deal.Name(&item), at); !open || item.Kind == core.ItemRenewal || l.Synced == 0 || saves(d, l, &item, at) {
				continue
			}
			needed, err := ReadNeeded(ctx, r, d, l, &item)
			if err != nil {
				return err
			}
			if needed {
				continue
			}
			if refusal := d.Refuse(l.ID, deal.Name(&item), at, false); refusal != nil {
				return &shard.Refusal{Code: refusal.Code, Detail: refusal.Detail}
			}
		}
	}
	return nil
}

// saves reports whether a tenant that leaves at a time would owe more if it refused an item.
func saves(d *deal.Draft, l *directory.License, item *directory.Item, at int64) bool {
	term := billing.Range{Start: billing.DayAt(l.Terms.StartMillis), End: billing.DayAt(l.BoundUntil(at) - 1).Month().Last()}
	owed := func(l *directory.License) int64 {
		c := contractOf(l, "")
		c.Renews = false
		minor, err := billing.CommitFeeTotal(&c, term)
		if err != nil {
			return math.MaxInt64
		}
		return minor
	}
	without := deal.New(d.After(), d.Now)
	return without.Refuse(l.ID, deal.Name(item), at, false) == nil && owed(without.License(l.ID)) > owed(l)
}

// withoutUnneeded returns a tenant's licenses as they are after RefuseUnneeded, in another order.
func withoutUnneeded(ctx context.Context, r *shard.Reader, licenses []directory.License, now int64) (all []directory.License, err error) {
	type product struct {
		vendor core.VendorID
		id     core.ProductID
	}
	var order []product
	of := map[product][]directory.License{}
	for _, l := range licenses {
		p := product{l.VendorID, l.ProductID}
		if of[p] == nil {
			order = append(order, p)
		}
		of[p] = append(of[p], l)
	}
	for _, p := range order {
		d := deal.New(of[p], now)
		if err := RefuseUnneeded(ctx, r, d, now); err != nil {
			return nil, err
		}
		all = append(all, d.After()...)
	}
	return all, nil
}
