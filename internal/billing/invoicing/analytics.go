package invoicing

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// UsageFilter selects the vendor's licenses to analyze: every non-empty field must match.
type UsageFilter struct {
	CRMAccount string
	Tenant     core.TenantID
	Product    core.ProductID
	License    core.LicenseID
}

func (f *UsageFilter) fits(c *billing.ContractLine) bool {
	return (f.CRMAccount == "" || core.SameCRMID(accountOf(c), f.CRMAccount)) && (f.Tenant == "" || c.Tenant == f.Tenant) &&
		(f.Product == "" || c.Product == f.Product) && (f.License == "" || c.License == f.License)
}

// Periods are the periods of a grain (license.ByHour, ByDay, ByMonth) in [From, To).
type Periods struct {
	Grain    uint8
	From, To uint32
}

// LicenseUsage is the usage of one of a vendor's licenses.
type LicenseUsage struct {
	Contract   billing.ContractLine
	Points     []license.SeriesPoint
	TurnedAway int64 // in all periods, see countByDay
}

// VendorUsage returns the usage of at most limit of a vendor's licenses, in order of
// license id, starting after cursor. Replicas answer it.
func VendorUsage(ctx context.Context, s *shard.Shard, vendor core.VendorID, filter UsageFilter, in Periods, cursor string, limit int, opt shard.ReadOptions) (all []LicenseUsage, next string, fresh shard.Freshness, err error) {
	r := newReader(s, opt)
	contracts, err := r.fitting(ctx, vendor, &filter)
	if err != nil {
		return nil, "", shard.Freshness{}, err
	}
	for i := range contracts {
		c := &contracts[i]
		if strings.Compare(string(c.License), cursor) <= 0 {
			continue
		}
		if len(all) == limit {
			next = string(all[limit-1].Contract.License)
			break
		}
		u, err := r.usage(ctx, c, in)
		if err != nil {
			return nil, "", shard.Freshness{}, err
		}
		all = append(all, u)
	}
	return all, next, r.Freshness(), nil
}

// fitting returns a vendor's contracts that match the filter, in order of license id.
func (r *reader) fitting(ctx context.Context, vendor core.VendorID, filter *UsageFilter) ([]billing.ContractLine, error) {
	contracts, err := r.contracts(ctx, directory.ListLicenses{VendorID: vendor})
	if err != nil {
		return nil, err
	}
	fitting := contracts[:0]
	for i := range contracts {
		if filter.fits(&contracts[i]) {
			fitting = append(fitting, contracts[i])
		}
	}
	return fitting, nil
}

// series reads the usage of a license by period. It is empty for a tenant that was
// removed, and for a license that the replica does not know yet.
func (r *reader) series(ctx context.Context, tenant core.TenantID, vendor core.VendorID, id core.LicenseID, in Periods) ([]license.SeriesPoint, error) {
	found, err := shard.FromAccount(ctx, r.Reader, tenant, license.QuerySeries, &license.GetSeries{VendorID: vendor, LicenseID: id, Grain: in.Grain, From: in.From, To: in.To})
	if errors.Is(err, shard.ErrTenantNotFound) || shard.RefusedWith(err, core.NotFound) {
		return nil, nil
	}
	return found.Points, err
}

// usage reads the usage of a vendor's license.
func (r *reader) usage(ctx context.Context, c *billing.ContractLine, in Periods) (u LicenseUsage, err error) {
	u.Contract = *c
	if u.Points, err = r.series(ctx, c.Tenant, c.Vendor, c.License, in); err != nil {
		return u, err
	}
	err = r.countByDay(ctx, &u, in)
	return u, err
}

// countByDay counts the people who were turned away once a day, in each month and in all. Only that can be added up over
// any days, so that all reports agree.
func (r *reader) countByDay(ctx context.Context, u *LicenseUsage, in Periods) error {
	dayOf := func(period uint32) uint32 {
		return license.PeriodOf(license.ByDay, license.PeriodStart(in.Grain, period))
	}
	c, counted := &u.Contract, uint32(0)
	for i := range u.Points {
		p := &u.Points[i]
		days := Periods{license.ByDay, dayOf(p.Period), max(dayOf(p.Period)+1, dayOf(p.Period+1))}
		if p.TurnedAway == 0 || days.To == counted { // or another hour of a day that is counted
			continue
		}
		people := p.TurnedAway
		if counted = days.To; in.Grain != license.ByDay {
			points, err := r.series(ctx, c.Tenant, c.Vendor, c.License, days)
			if err != nil {
				return err
			}
			people = max(people, turnedAway(points))
		}
		if u.TurnedAway += people; in.Grain == license.ByMonth {
			p.TurnedAway = people
		}
	}
	return nil
}

func turnedAway(days []license.SeriesPoint) (people int64) {
	for i := range days {
		people += days[i].TurnedAway
	}
	return people
}

// VendorHeatmap sums the hours [from, to) of a vendor's licenses by hour of the week,
// which starts on Monday at 00:00 UTC.
func VendorHeatmap(ctx context.Context, s *shard.Shard, vendor core.VendorID, filter UsageFilter, from, to uint32, opt shard.ReadOptions) (cells [license.HoursPerWeek]license.HeatmapCell, fresh shard.Freshness, err error) {
	r := newReader(s, opt)
	contracts, err := r.fitting(ctx, vendor, &filter)
	if err != nil {
		return cells, shard.Freshness{}, err
	}
	anySeats := slices.ContainsFunc(contracts, func(c billing.ContractLine) bool { return !c.Weighted })
	for i := range contracts {
		c := &contracts[i]
		sum, err := shard.FromAccount(ctx, r.Reader, c.Tenant, license.QueryHeatmap, &license.SumHeatmap{VendorID: vendor, LicenseID: c.License, From: from, To: to})
		if errors.Is(err, shard.ErrTenantNotFound) || shard.RefusedWith(err, core.NotFound) {
			continue
		}
		if err != nil {
			return cells, shard.Freshness{}, err
		}
		for j := range sum.Cells {
			cell, add := &cells[j], &sum.Cells[j]
			cell.Checkouts += add.Checkouts
			cell.Refused += add.Refused
			if !c.Weighted || !anySeats { // units are not added to seats
				cell.OverageUses += add.OverageUses
				cell.SeatMillis += add.SeatMillis
			}
		}
	}
	return cells, r.Freshness(), nil
}

// LicenseHistory returns the usage of one of a tenant's licenses; found is false if the
// tenant has no such license.
func LicenseHistory(ctx context.Context, s *shard.Shard, tenant core.TenantID, id core.LicenseID, in Periods, opt shard.ReadOptions) (u LicenseUsage, found bool, fresh shard.Freshness, err error) {
	series, fresh, err := shard.Read(ctx, s, tenant, license.QuerySeries, &license.GetSeries{LicenseID: id, Grain: in.Grain, From: in.From, To: in.To}, opt)
	if shard.RefusedWith(err, core.NotFound) {
		return u, false, fresh, nil
	}
	if u = (LicenseUsage{Contract: billing.ContractLine{Tenant: tenant, License: id}, Points: series.Points}); err == nil {
		err = newReader(s, opt).countByDay(ctx, &u, in)
	}
	return u, err == nil, fresh, err
}
