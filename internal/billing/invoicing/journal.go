package invoicing

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// Journal is the documents that a vendor has issued on some days, in the order of issue, whatever their periods. Since
// a void is a document of its own day, the sums of past days never change. Statements are not in it.
type Journal struct {
	Documents []Invoice
	Sums      []TaxSum       // by currency, category, rate, and the buyer's country and VAT ID
	Missing   []license.Loss // restores that have lost documents of those days, or may have
}

// TaxSum is a line of a tax return.
type TaxSum struct {
	billing.InvoiceSum
	TaxKey
	NationalTax int64
}

// TaxKey is what a tax return tells apart, besides the currency.
type TaxKey struct {
	Category       string
	Rate           int64
	Country, VATID string
	National       core.Currency // if the VAT was stated in it too
}

// TaxKey returns the document's.
func (v *Invoice) TaxKey() TaxKey {
	d := &v.Details
	return TaxKey{d.Tax.Category, d.Tax.Rate, d.Buyer.Country, d.Buyer.VATID, d.National.Currency}
}

// ReadJournal reads the journal of some days. Error: billing.ErrOverflow.
func ReadJournal(ctx context.Context, s *shard.Shard, vendor core.VendorID, days billing.Range, opt shard.ReadOptions) (j Journal, fresh shard.Freshness, err error) {
	v, _, err := ReadStanding(ctx, s, vendor, opt)
	if err != nil {
		return j, fresh, err
	}
	j.Missing = v.lostOn(days)
	months := []uint32{0} // all
	if from := v.Ledger.FromDay; from != 0 && from < dayNumber(days.Start) {
		months = nil
		for _, m := range v.Ledger.Months {
			if m.IssuedDay >= dayNumber(days.Start) && billing.Month(m.Month) < days.End.Month() {
				months = append(months, m.Month)
			}
		}
	}
	r := newReader(s, opt)
	for _, month := range months {
		list := license.ListInvoices{Month: month, Limit: core.MaxListLimit}
		for more := true; more; more = list.Cursor != "" {
			page, err := r.stored(ctx, vendor, &list)
			if err != nil {
				return j, fresh, err
			}
			list.Cursor = page.Next
			j.Documents = append(j.Documents, slices.DeleteFunc(page.Items, func(v Invoice) bool {
				return v.Details.Statement || !days.Holds(billing.DayAt(v.CreatedMillis))
			})...)
		}
	}
	slices.SortFunc(j.Documents, func(a, b Invoice) int {
		x, y := a.Details.Number, b.Details.Number
		return cmp.Or(cmp.Compare(a.CreatedMillis, b.CreatedMillis), cmp.Compare(len(x), len(y)), strings.Compare(x, y))
	})
	if _, err := r.vendorName(ctx, vendor); err != nil { // so that there is a freshness without documents too
		return j, fresh, err
	}
	err = j.sumUp()
	return j, r.Freshness(), err
}

// lostOn returns the restores whose lost periods have some of the days, unless the vendor has confirmed that no number was given.
func (v *Standing) lostOn(days billing.Range) []license.Loss {
	all := slices.Clone(v.Ledger.Losses)
	if v.Paused || v.RestoredMillis != 0 && !slices.ContainsFunc(all, func(l license.Loss) bool { return l.RestoredMillis == v.RestoredMillis }) {
		all = append(all, license.Loss{AsOfMillis: v.AsOfMillis, RestoredMillis: v.RestoredMillis})
	}
	return slices.DeleteFunc(all, func(l license.Loss) bool {
		return l.Next != "" && l.Next == l.First || billing.DayAt(l.AsOfMillis) > days.End || billing.DayAt(l.RestoredMillis) < days.Start
	})
}

func (j *Journal) sumUp() (err error) {
	sums, national := make(map[TaxKey][]billing.InvoiceSum), make(map[TaxKey]map[core.Currency]int64)
	for i := range j.Documents {
		v := &j.Documents[i]
		d := &v.Details
		key := v.TaxKey()
		if sums[key], err = billing.AddInvoice(sums[key], v.Currency, v.Total, d.TaxMinor); err != nil {
			return err
		}
		if national[key] == nil {
			national[key] = make(map[core.Currency]int64)
		}
		national[key][v.Currency] += d.National.TaxMinor
	}
	for key := range sums {
		for _, sum := range sums[key] {
			j.Sums = append(j.Sums, TaxSum{sum, key, national[key][sum.Currency]})
		}
	}
	slices.SortFunc(j.Sums, func(a, b TaxSum) int {
		return cmp.Or(cmp.Compare(a.Currency, b.Currency), cmp.Compare(a.Category, b.Category), cmp.Compare(a.Rate, b.Rate),
			cmp.Compare(a.Country, b.Country), cmp.Compare(a.VATID, b.VATID), cmp.Compare(a.National, b.National))
	})
	return nil
}
