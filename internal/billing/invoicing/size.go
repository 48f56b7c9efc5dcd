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

	own   *directory.License
	peers []*directory.License     // the pool's other running licenses that serve whomever it serves
	pool  []core.LicenseID         // the licenses of its product that have begun, itself included
	units map[core.ProductID]int64 // that a seat of each product takes of the pool
	cut   bool                     // the license was in use before its history, which begins within the last SizingDays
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
		if err = r.addDays(ctx, &all[i]); err == nil {
			err = r.addNames(ctx, &all[i])
		}
	}
	return all, r.Freshness(), err
}

// running returns the terms of the licenses that have begun and not ended.
func (r *reader) running(ctx context.Context, tenant core.TenantID, id core.LicenseID, today billing.Day) (all []SizingHistory, err error) {
	type product struct {
		vendor core.VendorID
		id     core.ProductID
	}
	pools := make(map[product][]*directory.License)
	var found []*directory.License
	list := directory.ListLicenses{TenantID: tenant, Limit: core.MaxListLimit}
	for more := true; more; {
		page, err := shard.FromDirectory(ctx, r.Reader, directory.QueryLicenses, &list)
		if err != nil {
			return nil, err
		}
		for i := range page.Items {
			l := &page.Items[i]
			if l.Synced == 0 || billing.DayAt(l.Terms.StartMillis) > today {
				continue
			}
			of := product{l.VendorID, l.ProductID}
			pools[of] = append(pools[of], l)
			if runs(l) && (id == "" || l.ID == id) {
				found = append(found, l)
			}
		}
		list.Cursor, more = page.Next, page.Next != ""
	}
	names := make(map[core.VendorID]string)
	for _, l := range found {
		if names[l.VendorID] == "" {
			if names[l.VendorID], err = r.vendorName(ctx, l.VendorID); err != nil {
				return nil, err
			}
		}
		all = append(all, historyOf(l, pools[product{l.VendorID, l.ProductID}], names[l.VendorID], today))
	}
	return all, nil
}

func runs(l *directory.License) bool {
	return l.Status == core.LicenseProvisioned || l.Status == core.LicenseSuspended
}

// firstDay returns the day from which a license could be used.
func firstDay(l *directory.License) billing.Day {
	return billing.DayAt(max(l.Terms.StartMillis, cmp.Or(l.ProvisionedMillis, l.CreatedMillis)))
}

// steadySince returns the day from which a license has had the same others beside it. Its use before that says nothing
// about today: an add-on may have been bought to end its overage.
func steadySince(l *directory.License, pool []*directory.License) billing.Day {
	first := firstDay(l)
	since := first
	for _, o := range pool {
		switch c := contractOf(o, ""); {
		case !l.Terms.AddOn && !c.AddOn:
		case !runs(o):
			if last := min(c.End, cmp.Or(c.RevokedOn, c.End)); last >= firstDay(o) {
				since = max(since, last+1)
			}
		case firstDay(o) > first:
			since = max(since, firstDay(o)+1)
		}
	}
	return since
}

// historyOf returns the part of a history that the directory knows.
func historyOf(l *directory.License, pool []*directory.License, vendor string, today billing.Day) SizingHistory {
	t, c := &l.Terms, contractOf(l, vendor)
	since, included := steadySince(l, pool), int64(t.Seats.Metering.IncludedUses)
	h := SizingHistory{Contract: c, own: l, units: map[core.ProductID]int64{c.Product: 1},
		Unit: c.Unit, IncludedUses: included, Lingers: t.Seats.LingerSeconds > 0, Within: billing.SizingRange(since, today, c.Unit, included),
		Today:        billing.Price{CommitFeeMonthly: t.CommitFeeMinor, OveragePerUse: t.OverageFeeMinor, CommitQty: t.CommitQty},
		OverageSeats: core.Entitlement{Total: t.Total, CommitQty: t.CommitQty, MaxOverage: t.MaxOverage}.OverageCapacity()}
	h.cut = h.Within.Start > firstDay(l) && h.Within.Start > today-billing.SizingDays+1
	for _, o := range pool {
		h.pool = append(h.pool, o.ID)
		if runs(o) {
			for _, w := range o.Terms.Seats.Weights.List() {
				h.units[w.ProductID] = min(w.Units, cmp.Or(h.units[w.ProductID], w.Units))
				h.Weights = append(h.Weights, w.Units)
			}
			open := o.Terms.Seats.LingerSeconds == 0 && (o.Terms.Seats.NamedUsers == 0 || t.Seats.NamedUsers > 0)
			if o != l && o.Status == core.LicenseProvisioned && o.Terms.Constraint == t.Constraint && open {
				h.peers = append(h.peers, o)
			}
		}
	}
	slices.Sort(h.Weights)
	for _, p := range l.Prices { // unlike the contract's, these have what was replaced on its first day
		h.Prices = append(h.Prices, billing.Price{From: billing.DayAt(p.FromMillis), CommitQty: p.CommitQty})
	}
	return h
}

// addRules adds what the tenant's own rules do to seats: reservations, seats that stay online, licenses that are kept for some people,
// and overage that is denied or capped.
func (r *reader) addRules(ctx context.Context, tenant core.TenantID, all []SizingHistory) error {
	reserved, online, kept := make(map[core.ProductID]int64), make(map[core.ProductID]int64), make(map[core.ProductID]bool)
	list := license.ListByName{Limit: core.MaxListLimit}
	for more := true; more; {
		page, err := shard.FromAccount(ctx, r.Reader, tenant, license.QuerySeatRules, &list)
		if err != nil {
			return err
		}
		for _, of := range page.Items {
			online[of.ProductID] = of.BorrowLowWater
			for _, rule := range of.Rules {
				kept[of.ProductID] = kept[of.ProductID] || rule.LicenseID != ""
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
		for product, units := range h.units {
			h.Reserved += reserved[product] * units
			if h.own.Terms.Seats.BorrowDays > 0 {
				h.Online = max(h.Online, online[product]*units)
			}
		}
		if kept[h.Contract.Product] {
			h.peers = nil
		}
		if set.Rules.DenyOverage || slices.ContainsFunc(set.Rules.Caps, func(c license.Cap) bool { return slices.Contains(h.pool, c.LicenseID) }) {
			h.OverageSeats = 0
		}
	}
	return nil
}

// addNames adds the seats that named users need. Places follow the committed seats in proportion, rounded up (deal.placesFor).
// The licenses of a pool share a list, and each keeps its part of it, so that all their suggestions can be followed.
func (r *reader) addNames(ctx context.Context, h *SizingHistory) error {
	places := int64(h.own.Terms.Seats.NamedUsers)
	if places == 0 {
		return nil
	}
	list, err := shard.FromAccount(ctx, r.Reader, h.Contract.Tenant, license.QueryNamedUsers, &license.ListByName{Name: string(h.Contract.License), Limit: 1})
	if err != nil {
		return err
	}
	if names := max(list.Total, int64(len(list.Users))); names > 0 && list.Max > 0 {
		needed := (names*places + list.Max - 1) / list.Max
		h.ForNames = (needed-1)*h.Today.CommitQty/places + 1
	}
	return nil
}

// addCharges adds the overage records, less what was taken back of them. Sums are by month, so a history that is
// cut needs its own.
func (r *reader) addCharges(ctx context.Context, tenant core.TenantID, all []SizingHistory, today billing.Day) error {
	from := make(map[billing.Day]map[core.LicenseID]*SizingHistory)
	for i := range all {
		start := today - billing.SizingDays + 1
		if all[i].cut {
			start = all[i].Within.Start
		}
		if from[start] == nil {
			from[start] = make(map[core.LicenseID]*SizingHistory)
		}
		from[start][all[i].Contract.License] = &all[i]
	}
	for start, histories := range from {
		ask := license.SumOverage{FromMillis: start.UnixMillis(), ToMillis: (today + 1).UnixMillis(), Limit: reportRecords, OwnOnly: true}
		for more := true; more; {
			page, err := shard.FromAccount(ctx, r.Reader, tenant, license.QueryOverageSums, &ask)
			if err != nil {
				return err
			}
			for _, sum := range page.Items {
				if h := histories[sum.LicenseID]; h != nil {
					if err := h.charge(sum.Uses, sum.Minor); err != nil {
						return err
					}
				}
			}
			ask.Cursor, more = page.Next, page.Next != ""
		}
	}
	return nil
}

func (h *SizingHistory) charge(uses, minor int64) error {
	cost := h.OverageCost + minor
	if (cost < h.OverageCost) != (minor < 0) {
		return billing.ErrOverflow
	}
	h.NetUses, h.OverageCost = h.NetUses+uses, cost
	return nil
}

// addDays adds the use of each day.
func (r *reader) addDays(ctx context.Context, h *SizingHistory) error {
	first := license.PeriodAt(license.ByDay, h.Within.Start.UnixMillis())
	days := Periods{Grain: license.ByDay, From: first, To: first + uint32(h.Within.Count())}
	points, err := r.series(ctx, h.Contract.Tenant, "", h.Contract.License, days)
	for i := range points {
		p := &points[i]
		h.Days = append(h.Days, billing.DayUse{
			Day: h.Within.Start + billing.Day(p.Period-first), Peak: p.PeakInUse, OveragePeak: p.OveragePeak, CommitCheckouts: p.CommitCheckouts,
			Users: p.Users, SeatMillis: p.SeatMillis, OverageUses: p.OverageUses, TurnedAway: p.TurnedAway,
		})
		// Who borrows or gives up waiting may have lacked a committed seat. The others had the overage seats too.
		if p.TurnedAway > 0 && !slices.ContainsFunc(p.Refusals, func(r license.Refusals) bool { return r.Code == core.LicenseUnavailable }) {
			h.Days[i].Spare = h.OverageSeats
		}
	}
	if err == nil && slices.ContainsFunc(h.Days, func(d billing.DayUse) bool { return d.TurnedAway > 0 }) {
		err = r.addSpare(ctx, h, days)
	}
	if err != nil || h.Unit != core.UnitPersonMonth {
		return err
	}
	points, err = r.series(ctx, h.Contract.Tenant, "", h.Contract.License, Periods{Grain: license.ByMonth, From: uint32(h.Within.Start.Month()), To: uint32(h.Within.End.Month()) + 1})
	h.MonthUsers = make(map[billing.Month]int64)
	for i := range points {
		h.MonthUsers[billing.Month(points[i].Period)] = points[i].Users
	}
	return err
}

// addSpare adds the committed seats of a license's peers that were free all day.
func (r *reader) addSpare(ctx context.Context, h *SizingHistory, days Periods) error {
	for _, o := range h.peers {
		points, err := r.series(ctx, h.Contract.Tenant, "", o.ID, days)
		if err != nil {
			return err
		}
		peaks := make(map[billing.Day]int64)
		for i := range points {
			peaks[h.Within.Start+billing.Day(points[i].Period-days.From)] = points[i].PeakInUse
		}
		for i := range h.Days {
			h.Days[i].Spare += max(0, o.Terms.CommitQty-peaks[h.Days[i].Day])
		}
	}
	return nil
}
