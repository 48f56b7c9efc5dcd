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
		var err error
		if use[o.ID], err = ReadHours(ctx, r, o, first, last); err != nil {
			return false, err
		}
		if len(use[l.ID]) == 0 {
			return false, nil
		}
	}
	return d.Needed(l, item, use), nil
}

// ReadHours returns a license's use from one hour to another, both included.
func ReadHours(ctx context.Context, r *shard.Reader, l *directory.License, first, last uint32) (all []license.SeriesPoint, err error) {
	for from := first; from <= last; from += core.MaxAnalyticsHours {
		ask := &license.GetSeries{LicenseID: l.ID, Grain: license.ByHour, From: from, To: min(from+core.MaxAnalyticsHours, last+1)}
		hours, err := shard.FromAccount(ctx, r, l.TenantID, license.QuerySeries, ask)
		if err != nil {
			return nil, err
		}
		all = append(all, hours.Points...)
	}
	return all, nil
}

// RefuseUnneeded has a draft refuse what no checkout had needed of the items that were open at a time, except for those that save money.
func RefuseUnneeded(ctx context.Context, r *shard.Reader, d *deal.Draft, at int64) error {
	for i := range d.Original {
		d.License(d.Original[i].ID).Before = nil // it is about to end, whatever becomes of an amendment
	}
	var mains, addOns []core.LicenseID // refusing a license can open the renewals of its add-ons
	for i := range d.Original {
		if l := &d.Original[i]; l.Terms.AddOn {
			addOns = append(addOns, l.ID)
		} else {
			mains = append(mains, l.ID)
		}
	}
	for _, id := range append(mains, addOns...) {
		l := d.License(id)
		var unneeded []directory.Item
		for _, item := range deal.OpenItems(l, at) {
			if deal.IsNextRenewal(&item) || l.Synced == 0 {
				continue
			}
			then, alone := deal.New(d.After(), at), item
			if item.Kind == core.ItemEnd { // no renewal gives a leaver those days instead
				alone.Before.AutoRenew = false
			}
			needed, err := ReadNeeded(ctx, r, then, then.License(l.ID), &alone)
			if err != nil {
				return err
			}
			if !needed {
				unneeded = append(unneeded, item)
			}
		}
		if refusal := d.RefuseAll(l.ID, unneeded, at, func(l *directory.License) int64 { return feesOfLeaver(l, at) }); refusal != nil {
			return &shard.Refusal{Code: refusal.Code, Detail: refusal.Detail}
		}
	}
	return nil
}

// feesOfLeaver returns all commit fees of a license whose tenant leaves at a time.
func feesOfLeaver(l *directory.License, at int64) int64 {
	c := contractOf(l, "")
	c.Renews = false
	minor, err := billing.CommitFeeTotal(&c, billing.Range{Start: c.Start, End: billing.DayAt(l.BoundUntil(at) - 1).Month().Last()})
	if err != nil {
		return math.MaxInt64
	}
	return minor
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
