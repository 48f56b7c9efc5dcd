package tenant

import (
	"slices"
	"strconv"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/usage"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	answer(license.QueryOverageSums, (*question).overageSums)
	answer(license.QueryOverageDays, (*question).overageDays)
	answer(license.QueryRules, (*question).rules)
}

// sumStretch is how many records are read for one page of sums, which takes some 20 ms. It
// also bounds the page's size, since each record adds at most one sum.
const sumStretch = 50_000

// overageSums answers QueryOverageSums.
func (q *question) overageSums(ask *license.SumOverage) (*license.OverageSums, error) {
	sums, err := q.sumOverage(ask, false)
	if err != nil {
		return nil, err
	}
	page := &license.OverageSums{Code: sums.code, Next: sums.next, ClockMillis: sums.clock}
	for i, of := range sums.order {
		page.Items = append(page.Items, license.OverageSum{
			LicenseID: of.license, Month: of.month, Currency: of.currency, PriceMinor: of.price, Adjustment: of.adjusts, Of: of.earlier,
			Uses: sums.sums[i].uses, Minor: sums.sums[i].minor,
		})
	}
	return page, nil
}

// overageDays answers QueryOverageDays.
func (q *question) overageDays(ask *license.SumOverage) (*license.OverageDays, error) {
	sums, err := q.sumOverage(ask, true)
	if err != nil {
		return nil, err
	}
	page := &license.OverageDays{Code: sums.code, Next: sums.next, ClockMillis: sums.clock}
	for i, of := range sums.order {
		page.Items = append(page.Items, license.OverageDay{LicenseID: of.license, Sum: license.DaySum{
			Day: of.day, Currency: of.currency, PriceMinor: of.price, Adjustment: of.adjusts, Of: of.earlier, Uses: sums.sums[i].uses, Minor: sums.sums[i].minor,
		}})
	}
	return page, nil
}

// sumOverage adds up a stretch of records, by month or by day. The cursor is
// "<month>-<sequence>" of the last record read, and with OwnOnly "/<sequence>" of the last one before the range.
func (q *question) sumOverage(ask *license.SumOverage, daily bool) (*summing, error) {
	sums := &summing{ask: ask, daily: daily, places: make(map[sumOf]int)}
	cursor, before, _ := strings.Cut(ask.Cursor, "/")
	sums.before, _ = txn.ParseCursor(before)
	month, after, ok := parseSumCursor(cursor)
	if !ok || ask.FromMillis < 0 || ask.ToMillis <= ask.FromMillis || ask.ToMillis > calendar.End {
		sums.code = core.InvalidField
		return sums, nil
	}
	first, last := usage.Month.Number(ask.FromMillis), usage.Month.Number(ask.ToMillis-1)
	var scan *fsm.Scan
	code, err := q.read(func(v view) (err error) {
		number := v.tenant.Number
		lo := layout.Key44(nil, layout.PrefixOverage, number, first)
		if ask.Cursor != "" {
			lo = layout.Key448(nil, layout.PrefixOverage, number, month, after+1)
		}
		sums.clock, sums.byOrigin = v.state.Now, v.store.Format() >= 3
		if ask.VendorID != "" {
			sums.licenses = v.tenant.licensesOf(ask.VendorID)
		}
		scan, err = v.store.Scan(lo, layout.Key44(nil, layout.PrefixOverage, number, last+1))
		return err
	})
	if err != nil || code != core.OK {
		sums.code = code
		return sums, err
	}
	err = sums.add(scan)
	if closeErr := scan.Close(); err == nil {
		err = closeErr
	}
	return sums, err
}

// licensesOf returns the ids of the tenant's licenses from a vendor.
func (t *tenant) licensesOf(vendor core.VendorID) map[core.LicenseID]bool {
	ids := make(map[core.LicenseID]bool)
	for _, l := range t.LicenseByNumber {
		if l.VendorID == vendor {
			ids[l.ID] = true
		}
	}
	return ids
}

// summing is a page of sums under construction.
type summing struct {
	ask      *license.SumOverage
	daily    bool
	byOrigin bool
	licenses map[core.LicenseID]bool // nil: all

	code   core.Code
	places map[sumOf]int // index in order and sums
	order  []sumOf
	sums   []struct{ uses, minor int64 }
	before uint64 // the sequence of the last record that was read and is before the range
	next   string
	clock  int64
}

// sumOf is the key that records are grouped by.
type sumOf struct {
	license  core.LicenseID
	month    uint32
	day      uint32 // Unix days; 0 where sums are by month
	currency core.Currency
	price    int64
	adjusts  bool
	earlier  uint32 // the month of the adjusted charges, unless it is this one
}

// add adds up records, up to the page's limit.
func (s *summing) add(scan *fsm.Scan) error {
	var o license.Overage
	month, monthEnd := uint32(0), int64(0)
	limit := sumStretch
	if s.ask.Limit > 0 {
		limit = int(min(s.ask.Limit, sumStretch))
	}
	for read := 0; scan.Next(); read++ {
		if read == limit {
			s.next = strconv.FormatUint(uint64(month), 10) + "-" + strconv.FormatUint(o.Sequence, 10)
			if s.ask.OwnOnly {
				s.next += "/" + strconv.FormatUint(s.before, 10)
			}
			return nil
		}
		if err := txn.Decode(&o, scan.Value()); err != nil {
			return err
		}
		if o.AtMillis >= monthEnd { // records are in order of time
			month = usage.Month.Number(o.AtMillis)
			_, monthEnd = usage.Month.Bounds(month)
		}
		if !s.counts(&o) {
			continue
		}
		of := sumOf{license: o.LicenseID, month: month, currency: o.Currency, price: o.PriceMinor, adjusts: o.Adjusts != 0}
		if of.adjusts && o.AdjustsMonth != month && s.byOrigin {
			of.earlier = o.AdjustsMonth
		}
		if s.daily {
			of.day = uint32(o.AtMillis / calendar.Day)
		}
		at, known := s.places[of]
		if !known {
			at = len(s.order)
			s.places[of] = at
			s.order = append(s.order, of)
			s.sums = append(s.sums, struct{ uses, minor int64 }{})
		}
		sum := &s.sums[at]
		sum.uses += o.Uses
		sum.minor = txn.AddUp(sum.minor, o.Cost())
	}
	return nil
}

// counts reports whether the next record is one of those asked for.
func (s *summing) counts(o *license.Overage) bool {
	switch {
	case o.AtMillis < s.ask.FromMillis:
		s.before = o.Sequence
		return false
	case s.ask.OwnOnly && o.Adjusts != 0 && (o.Adjusts <= s.before || o.AdjustsMonth < usage.Month.Number(s.ask.FromMillis)):
		return false
	}
	return o.AtMillis < s.ask.ToMillis && (s.licenses == nil || s.licenses[o.LicenseID])
}

func parseSumCursor(text string) (month uint32, sequence uint64, ok bool) {
	if text == "" {
		return 0, 0, true
	}
	left, right, _ := strings.Cut(text, "-")
	m, err := strconv.ParseUint(left, 10, 32)
	if err != nil {
		return 0, 0, false
	}
	sequence, err = strconv.ParseUint(right, 10, 64)
	return uint32(m), sequence, err == nil
}

// rules answers QueryRules.
func (q *question) rules(*license.GetRules) (*license.RulesResult, error) {
	result := &license.RulesResult{}
	code, err := q.read(func(v view) error {
		result.Rules = v.tenant.Settings
		result.Rules.Caps = slices.Clone(result.Rules.Caps)
		for i := range result.Rules.Caps {
			c := &result.Rules.Caps[i]
			if l := v.tenant.Licenses[c.LicenseID]; l != nil && c.Currency == "" {
				c.Currency = l.Currency
			}
		}
		return nil
	})
	result.Code = code
	return result, err
}
