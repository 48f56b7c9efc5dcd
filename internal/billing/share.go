package billing

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// BasisPoints is a rate in hundredths of a percent: 250 is 2.5 %.
type BasisPoints int64

// The limits of the platform's share of overage revenue: 2 to 5 %.
const (
	MinShare BasisPoints = core.MinShareRate
	MaxShare BasisPoints = core.MaxShareRate
)

// ErrShare means that a vendor's rate is missing or not within 2–5 %.
var ErrShare = errors.New("revenue share: want 200 to 500 basis points for the vendor")

// VendorSum is an overage sum and the vendor it belongs to.
type VendorSum struct {
	Vendor core.VendorID
	Sum    OverageSum
}

// ShareLine is the platform's share of a vendor's overage revenue for one month in one
// currency.
type ShareLine struct {
	Vendor   core.VendorID
	Month    Month
	Currency core.Currency
	Revenue  int64 // minor units, the sum of the records
	Rate     BasisPoints
	Share    int64       // minor units, the sum of the parts
	Parts    []SharePart // oldest first
	// NotInvoiced is the part of Revenue that no valid invoice of the vendor bills. The share is owed on it too.
	NotInvoiced int64
}

// SharePart is about the charges of one month: the line's own, or an earlier one of which some were taken back.
type SharePart struct {
	Of      Month
	Revenue int64
	Rate    BasisPoints // of that month
	Share   int64       // Revenue × Rate rounded once, half away from zero
}

// ShareStatement is the platform's revenue share.
type ShareStatement struct {
	Lines  []ShareLine     // by vendor, month and currency
	Totals []CurrencyTotal // of Share, by currency
	// Failed lists the vendors whose sums are inconsistent or overflow: they have no line
	// and are not included in any total.
	Failed []core.VendorID
}

// RevenueShare computes the statement from the sums: a line for each vendor, month and
// currency. Adjustments lower the share at the rate of their charges; if they
// outweigh a month's charges, its share is negative. Errors in one vendor's sums do not
// affect the others. Error: ErrShare.
func RevenueShare(rates func(core.VendorID, Month) BasisPoints, sums []VendorSum) (ShareStatement, error) {
	byVendor := make(map[core.VendorID][]OverageSum)
	for i := range sums {
		v := &sums[i]
		if rate := rates(v.Vendor, cmp.Or(v.Sum.Of, v.Sum.Month)); rate < MinShare || rate > MaxShare {
			return ShareStatement{}, fmt.Errorf("%w: %s has %d", ErrShare, v.Vendor, rate)
		}
		byVendor[v.Vendor] = append(byVendor[v.Vendor], v.Sum)
	}
	var s ShareStatement
	var totals tally
	for _, vendor := range slices.Sorted(maps.Keys(byVendor)) {
		lines, err := shareLines(vendor, rates, byVendor[vendor])
		with := slices.Clone(totals)
		for i := range lines {
			if err == nil {
				err = with.add(lines[i].Currency, lines[i].Share)
			}
		}
		if err != nil {
			s.Failed = append(s.Failed, vendor)
			continue
		}
		s.Lines, totals = append(s.Lines, lines...), with
	}
	s.Totals = totals
	return s, nil
}

// shareLines returns the lines of one vendor. Errors: ErrRecord, ErrOverflow,
// core.ErrCurrency.
func shareLines(vendor core.VendorID, rates func(core.VendorID, Month) BasisPoints, sums []OverageSum) (lines []ShareLine, err error) {
	type key struct {
		month    Month
		currency core.Currency
	}
	places := make(map[key]int)
	for i := range sums {
		sum := &sums[i]
		if err := sum.Validate(); err != nil {
			return nil, err
		}
		k := key{sum.Month, sum.Currency}
		place, found := places[k]
		if !found {
			place = len(lines)
			places[k] = place
			lines = append(lines, ShareLine{Vendor: vendor, Month: k.month, Currency: k.currency, Rate: rates(vendor, k.month)})
		}
		l, of := &lines[place], cmp.Or(sum.Of, sum.Month)
		at, found := slices.BinarySearchFunc(l.Parts, of, func(p SharePart, of Month) int { return cmp.Compare(p.Of, of) })
		if !found {
			l.Parts = slices.Insert(l.Parts, at, SharePart{Of: of, Rate: rates(vendor, of)})
		}
		if l.Parts[at].Revenue, err = add(l.Parts[at].Revenue, sum.Minor); err != nil {
			return nil, err
		}
	}
	for i := range lines {
		if err := lines[i].addUp(); err != nil {
			return nil, err
		}
	}
	slices.SortFunc(lines, func(a, b ShareLine) int {
		return cmp.Or(cmp.Compare(a.Month, b.Month), strings.Compare(string(a.Currency), string(b.Currency)))
	})
	return lines, nil
}

func (l *ShareLine) addUp() (err error) {
	for i := range l.Parts {
		p := &l.Parts[i]
		if p.Share, err = portion(p.Revenue, uint64(p.Rate), 100*100); err != nil {
			return err
		}
		if l.Revenue, err = add(l.Revenue, p.Revenue); err != nil {
			return err
		}
		l.Share += p.Share // at most a twentieth of each part
	}
	return nil
}
