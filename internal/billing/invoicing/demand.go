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

// Demand is what was asked of a license in a month, where that was more than its committed seats.
type Demand struct {
	billing.LicenseRevenue
	TurnedAway int64 // people who found no seat, each once a day
	Days       int64 // on which somebody found none
	Peak       int64 // seats in use at the most
	// Needed is how many seats would have served everybody: of all days, the most seats in use plus
	// people turned away, at the lightest weight. They need not have come at the same moment, so fewer may have done.
	Needed int64
}

// VendorDemand returns a vendor's licenses that turned people away or were charged overage in a month,
// those that turned away most people first. Replicas answer it.
func VendorDemand(ctx context.Context, s *shard.Shard, vendor core.VendorID, month billing.Month, opt shard.ReadOptions) ([]Demand, shard.Freshness, error) {
	r := newReader(s, opt)
	// A license that this replica of the directory doesn't know yet is on the next list.
	charged, _, err := r.vendorCharges(ctx, vendor, "", month.Days())
	if err != nil {
		return nil, shard.Freshness{}, err
	}
	revenue, err := billing.VendorRevenue(month, month, charged.Charges)
	if err != nil {
		return nil, shard.Freshness{}, err
	}
	var all []Demand
	for _, currency := range revenue {
		for _, customer := range currency.Customers {
			for _, l := range customer.Licenses {
				d, err := r.demand(ctx, l, month)
				if err != nil {
					return nil, shard.Freshness{}, err
				}
				if d.unmet() {
					all = append(all, d)
				}
			}
		}
	}
	slices.SortStableFunc(all, func(a, b Demand) int {
		return cmp.Or(cmp.Compare(b.TurnedAway, a.TurnedAway), cmp.Compare(a.Contract.Currency, b.Contract.Currency), cmp.Compare(b.OverageCost, a.OverageCost))
	})
	return all, r.Freshness(), nil
}

func (d *Demand) unmet() bool { return d.TurnedAway > 0 || d.OverageCost > 0 }

// demand reads a license's month, and its days if somebody found no seat.
func (r *reader) demand(ctx context.Context, l billing.LicenseRevenue, month billing.Month) (Demand, error) {
	by := func(grain uint8) ([]license.SeriesPoint, error) {
		in := Periods{grain, license.PeriodAt(grain, month.First().UnixMillis()), license.PeriodAt(grain, (month + 1).First().UnixMillis())}
		return r.series(ctx, l.Contract.Tenant, l.Contract.Vendor, l.Contract.License, in)
	}
	d := Demand{LicenseRevenue: l}
	whole, err := by(license.ByMonth)
	if len(whole) > 0 {
		d.TurnedAway, d.Peak, d.Needed = whole[0].TurnedAway, whole[0].PeakInUse, whole[0].PeakInUse
	}
	if err != nil || d.TurnedAway == 0 {
		return d, err
	}
	each := int64(1)
	if c := l.Contract; c.Weighted {
		found, err := shard.FromDirectory(ctx, r.Reader, directory.QueryLicense, &directory.GetLicense{VendorID: c.Vendor, ID: c.License})
		if err != nil {
			return d, err
		}
		each = max(1, found.License.Terms.Seats.Weights.Lightest())
	}
	days, err := by(license.ByDay)
	d.TurnedAway = max(d.TurnedAway, turnedAway(days))
	for i := range days {
		if day := &days[i]; day.TurnedAway > 0 {
			d.Days++
			d.Needed = max(d.Needed, day.PeakInUse+day.TurnedAway*each)
		}
	}
	return d, err
}
