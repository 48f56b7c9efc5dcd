package tenant

import (
	"cmp"
	"math"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/seats"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/usage"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() { answer(license.QueryUse, (*question).use) }

// useScan is a QueryUse on its way through the licenses of tenants [tenant, end), by their indexes.
type useScan struct {
	*license.SumUse
	page                 license.UsePage
	tenant, end, license int
}

// use answers QueryUse.
func (q *question) use(ask *license.SumUse) (*license.UsePage, error) {
	scan := &useScan{SumUse: ask, end: math.MaxInt}
	page := &scan.page
	if q.name != "" {
		code, err := q.read(func(v view) error {
			var k *keys.Key
			if k, page.Rate, page.Layer, page.Code = v.counted(&ask.Access, core.ScopeMetrics); page.Code != core.OK {
				page.Detail = v.refusal(k, page.Code, &ask.Access)
			}
			scan.tenant, scan.end = int(v.tenant.Number)-1, int(v.tenant.Number)
			return nil
		})
		if page.Code = cmp.Or(code, page.Code); err != nil || page.Code != core.OK {
			return page, err
		}
	}
	limit := txn.PageSize(ask.Limit)
	for scan.tenant < scan.end {
		if err := scan.advance(q.m); err != nil {
			return nil, err
		}
		if len(page.Items) > 2*limit {
			page.Keep(limit)
		}
	}
	page.Keep(limit)
	if q.name != "" && q.gone() {
		return &license.UsePage{Code: core.StalePlacement}, nil
	}
	return page, nil
}

// advance looks at a stretch of licenses.
func (u *useScan) advance(m *Machine) error {
	m.mu.RLock()
	defer m.mu.RUnlock()
	if m.closed {
		return fsm.ErrClosed
	}
	s := m.state
	u.end = min(u.end, len(s.byNumber))
	for n := 0; n < txn.Stretch && u.tenant < u.end; n++ {
		t := s.byNumber[u.tenant]
		if u.license >= len(t.LicenseByNumber) || u.license == 0 && s.tenants[t.name] != t {
			u.tenant, u.license = u.tenant+1, 0
			continue
		}
		u.look(s, t.LicenseByNumber[u.license])
		n += supplyCost(t.LicenseByNumber[u.license])
		u.license++
	}
	return nil
}

// look sums the licenses for a product when it comes to the first of them.
func (u *useScan) look(s *state, first *supply.License) {
	now := max(s.Now, u.Access.NowMillis)
	month := usage.Month.Number(now)
	counts := func(l *supply.License) bool {
		return l.VendorID == first.VendorID &&
			(l.Occupied().InUse() > 0 || l.Usage.Month.Period == month && l.Usage.Month.Used() || !u.UsedOnly && l.InForce(now))
	}
	if u.VendorID != "" && first.VendorID != u.VendorID || !counts(first) {
		return
	}
	all := seats.TenantOf(first).Products[first.ProductID]
	if all[slices.IndexFunc(all, counts)] != first {
		return
	}
	sum := license.ProductUse{TenantID: whole(seats.TenantOf(first)).name, VendorID: first.VendorID, ProductID: first.ProductID, EndMillis: poolEnd(first, now)}
	for _, l := range all {
		if counts(l) {
			s.addUse(&sum, l, now)
		}
	}
	u.page.Items = append(u.page.Items, sum)
}

// addUse adds a license to the sum of its product. The machine's clock stands still without writes,
// so now may be in a later month.
func (s *state) addUse(sum *license.ProductUse, l *supply.License, now int64) {
	if l.InForce(now) {
		sum.Total += l.Total
		sum.CommitQty += l.CommitQty
	}
	sum.CommitInUse += l.Occupied().Commit
	sum.OverageInUse += l.Occupied().Overage
	shown := s.engine.Decider.ShownWith(l, seats.Unavailable{}) // the sum has no free seats
	sum.Waiting += shown.Waiting
	at := slices.IndexFunc(sum.OverageCosts, func(c license.Cost) bool { return c.Currency == l.Currency })
	if at < 0 {
		at, sum.OverageCosts = len(sum.OverageCosts), append(sum.OverageCosts, license.Cost{Currency: l.Currency})
	}
	month := usage.Month.Number(now)
	if month != s.Month() {
		return
	}
	usage, _ := s.engine.Decider.SeriesOf(l).In(usage.Month, month)
	sum.CommitCheckouts += usage.CommitCheckouts
	sum.OverageCheckouts += usage.OverageCheckouts
	for _, r := range usage.Refusals {
		if r.Code.NoSeat() {
			sum.NoSeat += r.Count
		} else {
			sum.OtherRefusals += r.Count
		}
	}
	sum.OverageUses += shown.OverageUses
	sum.OverageCosts[at].Minor = txn.AddUp(sum.OverageCosts[at].Minor, shown.OverageMinor)
}

// runs answers QueryRuns.
func (q *question) runs(ask *license.ListRuns) (*license.RunsPage, error) {
	page := &license.RunsPage{}
	code, err := q.read(func(v view) error {
		l := v.tenant.Licenses[ask.LicenseID]
		if l == nil {
			page.Code = core.NotFound
			return nil
		}
		u, err := v.usageOf(l, usage.Month, ask.Month) // its runs are the license's own while the month lasts
		for _, r := range usage.RunsUpTo(u.Runs, u.ChangedMillis) {
			page.Items = append(page.Items, license.Run{
				ProductID: core.ProductID(r.Product), Version: r.Version, Checkouts: r.Checkouts, SeatMillis: r.SeatMillis, UnitMillis: r.UnitMillis,
			})
		}
		return err
	})
	if code != core.OK {
		page.Code = code
	}
	return page, err
}

func init() { answer(license.QueryRuns, (*question).runs) }
