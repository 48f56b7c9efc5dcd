package invoicing

import (
	"context"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// VendorMonth is the summary of a vendor's month.
type VendorMonth struct {
	Month            billing.Month
	Customers        int // with a contract or a charge in the month
	Licenses         int // the customers' licenses
	Checkouts        int64
	OverageCheckouts int64 // the checkouts among them that used overage seats
	Refusals         int64 // checkouts refused for lack of a seat; other refusals don't count
	TurnedAway       int64 // who found no seat: each user counts once a day for each license
	Totals           []billing.CostTotal
	Differences      billing.Differences
}

// ReadVendorMonth summarizes a vendor's month. Like VendorCharges, it is answered by
// replicas.
func ReadVendorMonth(ctx context.Context, s *shard.Shard, vendor core.VendorID, month billing.Month, opt shard.ReadOptions) (VendorMonth, shard.Freshness, error) {
	r := newReader(s, opt)
	m := VendorMonth{Month: month}
	charged, behind, err := r.vendorCharges(ctx, vendor, "", month.Days())
	switch {
	case err == nil && behind && !opt.Linearizable:
		return ReadVendorMonth(ctx, s, vendor, month, shard.ReadOptions{Linearizable: true, MinIndex: opt.MinIndex})
	case err == nil && behind: // a total must be complete
		err = errUnknownLicense
	case err == nil:
		err = r.countMonth(ctx, &m, charged.Charges)
	}
	if err == nil {
		m.Differences, err = r.differences(ctx, vendor, month, &charged)
		m.Totals = m.Differences.Cover(m.Totals)
	}
	return m, r.Freshness(), err
}

// countMonth fills in m from the month's charges and the usage of their licenses.
func (r *reader) countMonth(ctx context.Context, m *VendorMonth, charges []billing.Charge) (err error) {
	if m.Totals, err = billing.VendorTotals(m.Month, charges); err != nil {
		return err
	}
	first := license.PeriodOf(license.ByMonth, time.UnixMilli(m.Month.Days().Start.UnixMillis()))
	in := Periods{Grain: license.ByMonth, From: first, To: first + 1}
	tenants, licenses := map[core.TenantID]bool{}, map[core.LicenseID]bool{}
	for i := range charges {
		c := charges[i].Contract
		if tenants[c.Tenant] = true; licenses[c.License] {
			continue
		}
		licenses[c.License] = true
		u, err := r.usage(ctx, c, in)
		if err != nil {
			return err
		}
		points := u.Points
		for j := range points {
			m.Checkouts += points[j].CommitCheckouts + points[j].OverageCheckouts
			m.OverageCheckouts += points[j].OverageCheckouts
			m.TurnedAway += points[j].TurnedAway
			for _, refused := range points[j].Refusals {
				if refused.Code.NoSeat() {
					m.Refusals += refused.Count
				}
			}
		}
	}
	m.Customers, m.Licenses = len(tenants), len(licenses)
	return nil
}
