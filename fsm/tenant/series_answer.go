package tenant

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	answer(license.QuerySeries, (*question).series)
	answer(license.QueryHeatmap, (*question).heatmap)
}

// most is how many periods a single query may cover.
func (g grain) most() uint32 {
	switch g {
	case grainHour:
		return max(core.MaxAnalyticsHours, core.MaxHeatmapDays*24)
	case grainDay:
		return core.MaxAnalyticsDays
	default:
		return core.MaxAnalyticsMonths
	}
}

// series answers QuerySeries.
func (q *question) series(ask *license.GetSeries) (*license.Series, error) {
	series := &license.Series{}
	err := q.periods(ask, &series.Code, func(u *usageRecord) { series.Points = append(series.Points, u.point()) })
	return series, err
}

// heatmap answers QueryHeatmap.
func (q *question) heatmap(ask *license.SumHeatmap) (*license.Heatmap, error) {
	sum := &license.Heatmap{}
	hours := &license.GetSeries{VendorID: ask.VendorID, LicenseID: ask.LicenseID, Grain: license.ByHour, From: ask.From, To: ask.To}
	err := q.periods(hours, &sum.Code, func(u *usageRecord) {
		if sum.Cells == nil {
			sum.Cells = make([]license.HeatmapCell, license.HoursPerWeek)
		}
		cell := &sum.Cells[license.HourOfWeek(u.Period)]
		cell.Checkouts += u.CommitCheckouts + u.OverageCheckouts
		cell.OverageUses += u.OverageUses
		cell.SeatMillis += u.SeatMillis
		for _, r := range u.Refusals {
			cell.Refused += r.Count
		}
	})
	return sum, err
}

// periods calls take, in order, for each period in which the license was used. It holds the
// lock only while reading from memory.
func (q *question) periods(ask *license.GetSeries, refusal *core.Code, take func(*usageRecord)) error {
	g, from, to := grain(ask.Grain), ask.From, ask.To
	if g >= grains || to <= from || to-from > g.most() {
		*refusal = core.InvalidField
		return nil
	}
	var open []usageRecord
	var scan *fsm.Scan
	code, err := q.read(func(v view) (err error) {
		l := v.tenant.licenses[ask.LicenseID]
		if l == nil || ask.VendorID != "" && l.VendorID != ask.VendorID {
			*refusal = core.NotFound
			return nil
		}
		first := to // the first period in memory
		if running := l.counters(g); running != nil {
			first = min(to, max(from, running.Period))
		}
		for n := first; n < min(to, v.state.now[g].number+1); n++ {
			if u, _ := v.state.usageIn(l, g, n); u.used() {
				u.Refusals = slices.Clone(u.Refusals)
				open = append(open, u)
			}
		}
		switch {
		case first == from:
		case g == grainMonth: // these records are sorted by month, not by license
			var months []usageRecord
			for n := from; n < first; n++ {
				u, err := v.usageOf(l, g, n)
				if err != nil {
					return err
				}
				if u.used() {
					months = append(months, u)
				}
			}
			open = append(months, open...)
		default:
			scan, err = v.store.Scan(seriesKey(g, l, from), seriesKey(g, l, first))
		}
		return err
	})
	if code != core.OK {
		*refusal = code
	}
	if err == nil && scan != nil {
		err = takeAll(scan, take)
	}
	for i := range open {
		take(&open[i])
	}
	return err
}

func takeAll(scan *fsm.Scan, take func(*usageRecord)) (err error) {
	for scan.Next() {
		var u usageRecord
		if err = txn.Decode(&u, scan.Value()); err != nil {
			break
		}
		take(&u)
	}
	if closeErr := scan.Close(); err == nil {
		err = closeErr
	}
	return err
}

func (u *usageRecord) point() license.SeriesPoint {
	return license.SeriesPoint{
		Period: u.Period, CommitCheckouts: u.CommitCheckouts, OverageCheckouts: u.OverageCheckouts, OverageUses: u.OverageUses,
		Refusals: u.Refusals, PeakInUse: u.PeakInUse, OveragePeak: max(u.OveragePeak, u.OverageHeld), SeatMillis: u.SeatMillis, Users: u.Users,
		TurnedAway: u.turnedAway(),
	}
}

// turnedAway returns how many users found no seat. Format 1 counted only their requests, which
// somebody must have sent.
func (u *usageRecord) turnedAway() int64 {
	if u.TurnedAway == 0 && slices.ContainsFunc(u.Refusals, func(r license.Refusals) bool { return r.Code.NoSeat() }) {
		return 1
	}
	return u.TurnedAway
}
