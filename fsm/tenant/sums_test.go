package tenant_test

import (
	"math"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// lived returns a machine after a random log. What came first is on disk, the rest in memory.
func lived(t *testing.T, seed uint64) *rig {
	t.Helper()
	log := randomLog(t, seed, 700)
	r := newRig(t, fsm.Options{WriteEvery: -1, FlushEvery: -1})
	for i, e := range log {
		applyEntry(t, r.m, e)
		if r.index, r.now = e.index, e.stamp; i == 400 {
			r.reopen()
		}
	}
	return r
}

// TestHeatmap checks that a heat map has what the hours of a license have.
func TestHeatmap(t *testing.T) {
	r := lived(t, 4)
	refused, used := int64(0), int64(0)
	from := license.PeriodAt(license.ByHour, epochStart)
	for _, id := range []core.LicenseID{"lic-0", "lic-1", "lic-2"} {
		for _, hours := range []uint32{30, core.MaxHeatmapDays * 24} {
			var series license.Series
			ask(t, r.m, "acme", license.QuerySeries.Op, &license.GetSeries{LicenseID: id, Grain: license.ByHour, From: from, To: from + hours}, &series)
			require.Equal(t, core.OK, series.Code)
			var want []license.HeatmapCell
			if len(series.Points) > 0 {
				want = make([]license.HeatmapCell, license.HoursPerWeek)
			}
			for _, p := range series.Points {
				cell := &want[license.HourOfWeek(p.Period)]
				cell.Checkouts += p.CommitCheckouts + p.OverageCheckouts
				cell.OverageUses += p.OverageUses
				cell.SeatMillis += p.SeatMillis
				for _, r := range p.Refusals {
					cell.Refused += r.Count
				}
				refused, used = refused+cell.Refused, used+cell.OverageUses
			}
			var got license.Heatmap
			ask(t, r.m, "acme", license.QueryHeatmap.Op, &license.SumHeatmap{LicenseID: id, From: from, To: from + hours}, &got)
			require.Equal(t, want, got.Cells)
		}
	}
	require.Positive(t, refused)
	require.Positive(t, used)
	for code, q := range map[core.Code]license.SumHeatmap{
		core.InvalidField: {LicenseID: "lic-0", From: from, To: from + core.MaxHeatmapDays*24 + 1},
		core.NotFound:     {LicenseID: "lic-0", VendorID: "other", From: from, To: from + 1},
	} {
		var got license.Heatmap
		ask(t, r.m, "acme", license.QueryHeatmap.Op, &q, &got)
		require.Equal(t, code, got.Code)
	}
}

// TestOverageDays checks that the sums by day have what the records of the overage have, however few
// are read at a time.
func TestOverageDays(t *testing.T) {
	r := lived(t, 4)
	var records []license.Overage
	for month := license.PeriodAt(license.ByMonth, epochStart); month <= license.PeriodAt(license.ByMonth, r.now); month++ {
		records = append(records, pages(t, r, license.QueryOverage.Op, 100, func(cursor string, limit int64) msgp.Marshaler {
			return &license.ListOverage{Month: license.PeriodStart(license.ByMonth, month).Format("2006-01"), Cursor: cursor, Limit: limit}
		}, func(p *license.OveragePage) ([]license.Overage, string) { return p.Items, p.Next })...)
	}
	require.Greater(t, len(records), 20)
	require.True(t, slices.ContainsFunc(records, func(o license.Overage) bool { return o.Adjusts != 0 }))
	middle := records[len(records)/2].AtMillis
	for _, span := range [][2]int64{{0, r.now + 1}, {0, middle}, {middle, r.now + 1}} {
		type sums map[license.OverageDay][2]int64 // uses and money, by the rest
		add := func(to sums, id core.LicenseID, d license.DaySum) {
			of := license.OverageDay{LicenseID: id, Sum: d}
			of.Sum.Uses, of.Sum.Minor = 0, 0
			to[of] = [2]int64{to[of][0] + d.Uses, to[of][1] + d.Minor}
		}
		want := sums{}
		for _, o := range records {
			if o.AtMillis >= span[0] && o.AtMillis < span[1] {
				sum := license.DaySum{Day: uint32(o.AtMillis / (24 * hour)), Currency: o.Currency, PriceMinor: o.PriceMinor, Uses: o.Uses, Minor: o.Cost(), Adjustment: o.Adjusts != 0}
				if o.AdjustsMonth != license.PeriodAt(license.ByMonth, o.AtMillis) {
					sum.Of = o.AdjustsMonth
				}
				add(want, o.LicenseID, sum)
			}
		}
		for _, limit := range []int64{1, 7, 0} {
			got := sums{}
			for _, d := range pages(t, r, license.QueryOverageDays.Op, math.MaxInt64, func(cursor string, _ int64) msgp.Marshaler {
				return &license.SumOverage{FromMillis: span[0], ToMillis: span[1], Cursor: cursor, Limit: limit}
			}, func(p *license.OverageDays) ([]license.OverageDay, string) { return p.Items, p.Next }) {
				add(got, d.LicenseID, d.Sum)
			}
			require.Equal(t, want, got)
		}
	}
}

// TestTail checks that a reader of the audit log gets what is new, or the latest of it if that is much,
// with the pools of the licenses that it is about.
func TestTail(t *testing.T) {
	r := lived(t, 4)
	all := pages(t, r, license.QueryAudit.Op, 100, func(cursor string, limit int64) msgp.Marshaler {
		return &license.ListAudit{Cursor: cursor, Limit: limit}
	}, func(p *license.AuditPage) ([]license.Audit, string) { return p.Items, p.Next })
	var licenses license.LicensePage
	ask(t, r.m, "acme", license.QueryLicenses.Op, &license.ListLicenses{Limit: 100}, &licenses)
	const limit = 20
	pools := 0
	for _, after := range []int{0, 1, len(all) / 2, len(all) - limit - 1, len(all) - limit, len(all) - 1} {
		query := license.TailAudit{After: uint64(after), Limit: limit}
		if after > 0 {
			query.AfterMillis = all[after-1].AtMillis
		}
		var tail license.Tail
		ask(t, r.m, "acme", license.QueryTail.Op, &query, &tail)
		require.Equal(t, core.OK, tail.Code)
		require.Equal(t, all[max(after, len(all)-limit):], tail.Items)
		require.Equal(t, len(all)-after > limit, tail.Skipped)
		require.EqualValues(t, len(all), tail.Head)
		require.Equal(t, all[len(all)-1].AtMillis, tail.HeadMillis)
		about := map[core.LicenseID]bool{}
		for _, a := range tail.Items {
			about[a.LicenseID] = true
		}
		require.ElementsMatch(t, matching(licenses.Items, func(l *license.LicenseState) bool { return about[l.License.ID] }), tail.Pools)
		pools += len(tail.Pools)
	}
	require.Greater(t, pools, 2)
	for _, query := range []license.TailAudit{{}, {After: uint64(len(all)), Limit: limit}} {
		var tail license.Tail
		ask(t, r.m, "acme", license.QueryTail.Op, &query, &tail)
		require.Equal(t, license.Tail{Head: uint64(len(all)), HeadMillis: r.now}, tail)
	}
}

func TestOverageSumsMatchRecords(t *testing.T) {
	for _, seed := range []uint64{0, 2, 3} {
		requireSums(t, &desk{rig: lived(t, seed), name: "acme"})
	}
}

// requireSums compares sums of overage over various periods with the overage records: over all
// of them, up to some day, and for one vendor.
func requireSums(t *testing.T, d *desk) {
	t.Helper()
	charges, clock := d.charges(), d.now
	require.NotEmpty(t, charges)
	first, last := epochStart/day*day, clock/day*day+day
	for _, ask := range []license.SumOverage{
		{FromMillis: first, ToMillis: last, Limit: 3},
		{FromMillis: first, ToMillis: last},
		{FromMillis: first + day, ToMillis: max(first+2*day, last-day), Limit: 1},
		{FromMillis: clock / day * day, ToMillis: last, Limit: 2},
		{FromMillis: first, ToMillis: last, VendorID: "vector", Limit: 2},
	} {
		want := map[license.OverageSum]license.OverageSum{}
		for _, o := range charges {
			at := time.UnixMilli(o.AtMillis).UTC()
			if o.AtMillis < ask.FromMillis || o.AtMillis >= ask.ToMillis || ask.VendorID != "" && d.state(o.LicenseID).License.VendorID != ask.VendorID {
				continue
			}
			of := license.OverageSum{
				LicenseID: o.LicenseID, Month: uint32(at.Year()*12 + int(at.Month()) - 1), Currency: o.Currency, PriceMinor: o.PriceMinor,
				Adjustment: o.Adjusts != 0,
			}
			sum := want[of]
			sum.Uses, sum.Minor = sum.Uses+o.Uses, sum.Minor+o.Uses*o.PriceMinor
			want[of] = sum
		}
		got := map[license.OverageSum]license.OverageSum{}
		for more := true; more; {
			page := inquire(d, license.QueryOverageSums, &ask)
			require.Equal(t, core.OK, page.Code)
			require.LessOrEqual(t, page.ClockMillis, clock)
			for _, s := range page.Items {
				of := s
				of.Uses, of.Minor, of.Of = 0, 0, 0 // whichever month an adjustment corrects
				sum := got[of]
				sum.Uses, sum.Minor = sum.Uses+s.Uses, sum.Minor+s.Minor
				got[of] = sum
			}
			ask.Cursor, more = page.Next, page.Next != ""
		}
		require.Equal(t, want, got, "overage of %s in [%d, %d) of %q", d.name, ask.FromMillis, ask.ToMillis, ask.VendorID)
	}
}
