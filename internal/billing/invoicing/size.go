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

// SizingHistory is a license with the history that tells its right size.
type SizingHistory struct {
	billing.History
	Contract    billing.ContractLine
	OverageCost int64 // what NetUses were charged, in minor units
}

// ReadHistories returns the histories of a tenant's running licenses in order of id, or of the one with an
// id. Replicas answer it.
func ReadHistories(ctx context.Context, s *shard.Shard, tenant core.TenantID, id core.LicenseID, opt shard.ReadOptions) ([]SizingHistory, shard.Freshness, error) {
	r, today := newReader(s, opt), billing.DayAt(s.Now().UnixMilli())
	all, err := r.running(ctx, tenant, id, today)
	if err == nil && len(all) > 0 {
		err = r.addRules(ctx, tenant, all)
	}
	if err == nil && len(all) > 0 {
		err = r.addCharges(ctx, tenant, all, today)
	}
	for i := 0; i < len(all) && err == nil; i++ {
		err = r.addDays(ctx, &all[i])
	}
	return all, r.Freshness(), err
}

// running returns the terms of the licenses that have begun and not ended.
func (r *reader) running(ctx context.Context, tenant core.TenantID, id core.LicenseID, today billing.Day) (all []SizingHistory, err error) {
	names := make(map[core.VendorID]string)
	list := directory.ListLicenses{TenantID: tenant, Limit: core.MaxListLimit}
	for more := true; more; {
		page, err := shard.FromDirectory(ctx, r.Reader, directory.QueryLicenses, &list)
		if err != nil {
			return nil, err
		}
		for i := range page.Items {
			l := &page.Items[i]
			runs := l.Status == core.LicenseProvisioned || l.Status == core.LicenseSuspended
			if !runs || l.Synced == 0 || id != "" && l.ID != id || billing.DayAt(l.Terms.StartMillis) > today {
				continue
			}
			if names[l.VendorID] == "" {
				if names[l.VendorID], err = r.vendorName(ctx, l.VendorID); err != nil {
					return nil, err
				}
			}
			all = append(all, historyOf(l, names[l.VendorID], today))
		}
		list.Cursor, more = page.Next, page.Next != ""
	}
	return all, nil
}

// historyOf returns the part of a history that the directory knows.
func historyOf(l *directory.License, vendor string, today billing.Day) SizingHistory {
	t, c := &l.Terms, contractOf(l, vendor)
	since, included := billing.DayAt(max(t.StartMillis, cmp.Or(l.ProvisionedMillis, l.CreatedMillis))), int64(t.Seats.Metering.IncludedUses)
	h := SizingHistory{Contract: c, History: billing.History{
		Unit: c.Unit, IncludedUses: included, Lingers: t.Seats.LingerSeconds > 0, Within: billing.SizingRange(since, today, c.Unit, included),
		Today:        billing.Price{CommitFeeMonthly: t.CommitFeeMinor, OveragePerUse: t.OverageFeeMinor, CommitQty: t.CommitQty},
		OverageSeats: core.Entitlement{Total: t.Total, CommitQty: t.CommitQty, MaxOverage: t.MaxOverage}.OverageCapacity(),
	}}
	for _, p := range l.Prices { // unlike the contract's, these have what was replaced on its first day
		h.Prices = append(h.Prices, billing.Price{From: billing.DayAt(p.FromMillis), CommitQty: p.CommitQty})
	}
	return h
}

// addRules adds what the tenant's own rules do to seats: reservations, and overage that is denied or capped.
func (r *reader) addRules(ctx context.Context, tenant core.TenantID, all []SizingHistory) error {
	reserved := make(map[core.ProductID]int64)
	list := license.ListByName{Limit: core.MaxListLimit}
	for more := true; more; {
		page, err := shard.FromAccount(ctx, r.Reader, tenant, license.QuerySeatRules, &list)
		if err != nil {
			return err
		}
		for _, of := range page.Items {
			for _, rule := range of.Rules {
				if rule.Kind == license.RuleReserve {
					reserved[of.ProductID] += rule.Number
				}
			}
		}
		list.Cursor, more = page.Next, page.Next != ""
	}
	set, err := shard.FromAccount(ctx, r.Reader, tenant, license.QueryRules, &license.GetRules{})
	if err != nil {
		return err
	}
	for i := range all {
		h := &all[i]
		h.Reserved = reserved[h.Contract.Product]
		if set.Rules.DenyOverage || slices.ContainsFunc(set.Rules.Caps, func(c license.Cap) bool { return c.LicenseID == h.Contract.License }) {
			h.OverageSeats = 0
		}
	}
	return nil
}

// addCharges adds the overage records, as costs and invoices do.
func (r *reader) addCharges(ctx context.Context, tenant core.TenantID, all []SizingHistory, today billing.Day) error {
	sums, _, err := r.sums(ctx, tenant, "", billing.Range{Start: today - billing.SizingDays + 1, End: today})
	for _, sum := range sums {
		at, found := slices.BinarySearchFunc(all, sum.License, func(h SizingHistory, id core.LicenseID) int { return cmp.Compare(h.Contract.License, id) })
		if !found || sum.Month < all[at].Within.Start.Month() {
			continue
		}
		if err := all[at].charge(&sum); err != nil {
			return err
		}
	}
	return err
}

func (h *SizingHistory) charge(sum *billing.OverageSum) error {
	cost := h.OverageCost + sum.Minor
	if (cost < h.OverageCost) != (sum.Minor < 0) {
		return billing.ErrOverflow
	}
	h.NetUses, h.OverageCost = h.NetUses+sum.Uses, cost
	return nil
}

// addDays adds the use of each day.
func (r *reader) addDays(ctx context.Context, h *SizingHistory) error {
	first := license.PeriodAt(license.ByDay, h.Within.Start.UnixMillis())
	points, err := r.series(ctx, h.Contract.Tenant, "", h.Contract.License, Periods{Grain: license.ByDay, From: first, To: first + uint32(h.Within.Count())})
	for i := range points {
		p := &points[i]
		h.Days = append(h.Days, billing.DayUse{
			Day: h.Within.Start + billing.Day(p.Period-first), Peak: p.PeakInUse, OveragePeak: p.OveragePeak, CommitCheckouts: p.CommitCheckouts,
			Users: p.Users, SeatMillis: p.SeatMillis, OverageUses: p.OverageUses, TurnedAway: p.TurnedAway,
		})
	}
	return err
}
