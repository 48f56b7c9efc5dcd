package tenant

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/usage"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	answer(license.QuerySeries, (*question).series)
	answer(license.QueryHeatmap, (*question).heatmap)
}

// series answers QuerySeries.
func (q *question) series(ask *license.GetSeries) (*license.Series, error) {
	series := &license.Series{}
	err := q.periods(ask, &series.Code, func(u *usage.Record) { series.Points = append(series.Points, u.Point()) })
	return series, err
}

// heatmap answers QueryHeatmap.
func (q *question) heatmap(ask *license.SumHeatmap) (*license.Heatmap, error) {
	sum := &license.Heatmap{}
	hours := &license.GetSeries{VendorID: ask.VendorID, LicenseID: ask.LicenseID, Grain: license.ByHour, From: ask.From, To: ask.To}
	err := q.periods(hours, &sum.Code, func(u *usage.Record) {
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
func (q *question) periods(ask *license.GetSeries, refusal *core.Code, take func(*usage.Record)) error {
	g, from, to := usage.Grain(ask.Grain), ask.From, ask.To
	if g >= usage.Grains || to <= from || to-from > g.Most() {
		*refusal = core.InvalidField
		return nil
	}
	var open []usage.Record
	var scan *fsm.Scan
	code, err := q.read(func(v view) (err error) {
		l := v.tenant.Licenses[ask.LicenseID]
		if l == nil || ask.VendorID != "" && l.VendorID != ask.VendorID {
			*refusal = core.NotFound
			return nil
		}
		first := to // the first period in memory
		if running := l.Usage.Current(g); running != nil {
			first = min(to, max(from, running.Period))
		}
		for n := first; n < min(to, v.state.Periods[g].Number+1); n++ {
			if u, _ := v.state.engine.Decider.SeriesOf(l).In(g, n); u.Used() {
				u.Refusals = slices.Clone(u.Refusals)
				open = append(open, u)
			}
		}
		switch {
		case first == from:
		case g == usage.Month: // these records are sorted by month, not by license
			var months []usage.Record
			for n := from; n < first; n++ {
				u, err := v.usageOf(l, g, n)
				if err != nil {
					return err
				}
				if u.Used() {
					months = append(months, u)
				}
			}
			open = append(months, open...)
		default:
			scan, err = v.store.Scan(usage.SeriesKey(g, v.state.engine.Decider.SeriesOf(l), from), usage.SeriesKey(g, v.state.engine.Decider.SeriesOf(l), first))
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

func takeAll(scan *fsm.Scan, take func(*usage.Record)) (err error) {
	for scan.Next() {
		var u usage.Record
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
