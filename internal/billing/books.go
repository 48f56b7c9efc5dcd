package billing

import (
	"cmp"
	"maps"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A fee that has been billed can still change: the contract is amended, corrected, renewed, ended early or revoked.
// So the books keep the amount of each month, and every run bills the difference to what the month costs by then.

// Mark records the billing of a license's commit fee or overage for a month.
type Mark uint8

// The marks. Zero means not billed.
const (
	MarkBilled Mark = 1
	MarkAgain  Mark = 2 // billed by a void invoice that is to be replaced
)

// Books record what a vendor's invoices have billed, whatever the contracts were at the
// time.
type Books struct {
	// From is the first month that is invoiced automatically. Cycles that closed earlier
	// are billed only with the invoice of their closing month.
	From Month
	// Through is the last month up to which invoices have been made. Cycles that closed
	// after it, but before the month being run, are left to their own run.
	Through Month
	// Held has the months whose drafts wait for missing details. They keep the fees that were due when they were run.
	// With OnlyHeld, a run is for those alone, and what has changed since waits for the next month.
	Held      map[Month]Hold
	OnlyHeld  bool
	InAdvance bool // commit fees are billed when their cycle begins

	Fees map[Term]map[Month]Mark
	// Amounts has the fees whose amount is known. In Fees they are MarkBilled. The others were billed in arrears
	// before format 3, and are never corrected.
	Amounts map[Term]map[Month]Amount
	// Terms has the From of each later term in Amounts.
	Terms map[core.LicenseID][]Day
	// Overage marks all that the month being run has booked for a license. Sources can mark a part of it.
	Overage map[core.LicenseID]Mark
	Sources map[Supply]Source
}

// Hold is what the run that has held a month's drafts has covered.
type Hold struct {
	KnownMillis int64 // the contracts whose KnownMillis is no later
	Day         Day   // and their renewals up to this day
	Past        bool  // a later month had been run, so it billed nothing in advance
}

// Amount is what has been billed of a term's fee for a month.
type Amount struct {
	Minor     int64 // by documents that are not void, and elsewhere
	Elsewhere int64 // what the vendor has dismissed, which is never refunded
	// Mark is zero unless a document for the month is void. Then the month is left alone (MarkBilled)
	// until that document is replaced (MarkAgain).
	Mark Mark
}

// Supply is a license's commit fee of a month, or overage that was booked in it.
type Supply struct {
	License core.LicenseID
	Term    Day // of a fee: the From of its Term
	Month   Month
	Overage bool
	Of      Month // of overage: the month of the charges; 0: all that Month has booked
}

// Source names the documents that have billed a Supply.
type Source struct {
	Mark    Mark      // of overage
	Invoice InvoiceID // the valid one, which later ones correct; empty if it was not stored
	Void    InvoiceID // the void one, if it is to be replaced
	Voided  bool      // of overage: no valid one has taken the void one's place
	Parts   int64     // of overage that is billed in parts: their sum. It has a Mark only while one is void.
	// Of a fee: the latest valid invoice that has added to it, and what that still bills. A credit up to that corrects it.
	AddedBy InvoiceID
	Added   int64
}

// overage returns how far the overage is billed that was booked in a month for the charges of another, or of the same.
func (b *Books) overage(id core.LicenseID, month, of Month) Source {
	if part := b.Sources[Supply{id, 0, month, true, of}]; part.Mark != 0 || part.Parts != 0 {
		return part
	}
	whole := b.Sources[Supply{id, 0, month, true, 0}]
	whole.Mark = b.Overage[id]
	return whole
}

// charged returns which documents have billed the charges of an earlier month.
func (b *Books) charged(id core.LicenseID, month Month) Source {
	return cmp.Or(b.Sources[Supply{id, 0, month, true, month}], b.Sources[Supply{id, 0, month, true, 0}])
}

// feeMonths returns a term's months whose fee is billed for the first time, or anew, with the invoice of a period.
func (b *Books) feeMonths(c *ContractLine, period Month) []Month {
	due := func(period Month) []Month {
		then := *b
		if hold, held := b.Held[period]; held && !hold.Past {
			then.Through = min(b.Through, period)
		}
		return append(Due(c, period, &then), dueInAdvance(c, period, &then)...)
	}
	keptBy := func(held Month) []Month {
		hold := b.Held[held]
		if c.KnownMillis > hold.KnownMillis {
			return nil
		}
		renewed := cmp.Or(c.RenewedAfter(hold.Day), lastDay)
		return slices.DeleteFunc(due(held), func(m Month) bool { return max(c.Start, c.feeDays(m).Start) >= renewed })
	}
	var months []Month
	if b.OnlyHeld {
		months = keptBy(period)
	} else {
		months = due(period)
	}
	for held := range b.Held {
		if held < period && len(months) > 0 {
			kept := keptBy(held)
			months = slices.DeleteFunc(months, func(m Month) bool { return b.Fees[c.key()][m] == 0 && slices.Contains(kept, m) })
		}
	}
	return months
}

// addDifferences adds a line for each month of a term that has been billed and costs something else now.
func (ds *drafts) addDifferences(period Month, c *ContractLine, books *Books) error {
	amounts, invoiced := books.Amounts[c.key()], c.invoiced()
	for _, m := range slices.Sorted(maps.Keys(amounts)) {
		billed := amounts[m]
		// An invoice reaches a year ahead. What a later month's has billed beyond that waits for its run.
		if billed.Mark == MarkBilled || billed.Mark == 0 && (books.OnlyHeld || !books.current(period)) || m > period+CycleYearly.months() {
			continue
		}
		owed, err := commitFeeTotal(invoiced, m.Days())
		if err != nil {
			return err
		}
		switch owed = max(owed, billed.Elsewhere); {
		case billed.Minor == 0 && owed != 0:
			err = ds.addFees(period, c, m, books)
		case billed.Minor != owed || billed.Mark == MarkAgain: // a line of 0 settles what is void
			item, source := c.line(LineCommit, c.ownDays(m)), books.Sources[c.supply(m)]
			item.Description = c.ProductName + " - Commit adjustment, " + m.String()
			item.Quantity, item.Fee, item.Before, item.Corrects, item.Replaces = 1, m, billed.Minor, source.Invoice, source.Void
			item.Amount, err = add(owed, -billed.Minor)
			if billed.Mark == 0 && item.Amount < 0 && -item.Amount <= source.Added {
				item.Corrects = source.AddedBy
			}
			*ds = append(*ds, draft{contract: c, currency: c.Currency, rank: rankCommit, from: int64(m.First()), item: item})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Unbilled is what a license has earned in a month less what valid documents bill of it. It is negative if a credit note is due.
type Unbilled struct {
	Contract *ContractLine
	Currency core.Currency
	Fee      int64
	Overage  int64
	Total    int64
}

// NotInvoiced returns the licenses whose month is not billed as it was earned, in the order of the contracts. The books
// must be that month's, with all that is void marked MarkAgain. Errors: ErrContract, ErrOverflow.
func (b *Books) NotInvoiced(month Month, contracts []ContractLine, sums []OverageSum) (all []Unbilled, err error) {
	overage, seen := make(map[core.LicenseID]int64), make(map[Supply]bool)
	for _, s := range sums {
		if source := b.overage(s.License, month, cmp.Or(s.Of, month)); source.Mark != MarkBilled {
			if supply := (Supply{License: s.License, Of: s.Of}); !seen[supply] {
				seen[supply], s.Minor = true, s.Minor-source.Parts
			}
			if overage[s.License], err = add(overage[s.License], s.Minor); err != nil {
				return nil, err
			}
		}
	}
	for i := range contracts {
		c := &contracts[i]
		if err := c.Validate(); err != nil {
			return nil, err
		}
		u := Unbilled{Contract: c, Currency: c.Currency, Overage: overage[c.License]}
		if u.Fee, err = b.unbilledFee(c, month); err != nil {
			return nil, err
		}
		if u.Total, err = add(u.Fee, u.Overage); err != nil {
			return nil, err
		}
		if u.Fee != 0 || u.Overage != 0 {
			all = append(all, u)
		}
	}
	return all, nil
}

// unbilledFee returns a license's fee of a month less what is billed of it. A term whose amount is not known is billed as it was earned,
// and what was billed elsewhere counts up to that.
func (b *Books) unbilledFee(c *ContractLine, month Month) (int64, error) {
	rest := c.invoiced()
	rest.Renews = c.Renews // as in costs
	fee, err := commitFeeTotal(rest, month.Days())
	for _, from := range append([]Day{0}, b.Terms[c.License]...) {
		billed, known := b.Amounts[Term{c.License, from}][month]
		if (billed.Elsewhere > 0 || !known && b.Fees[Term{c.License, from}][month] == MarkBilled) && err == nil {
			var earned int64
			if earned, err = addTermFees(0, rest.term(from), month.Days()); known {
				earned = billed.Minor - max(0, billed.Elsewhere-earned)
			}
			billed.Minor = earned
		}
		fee -= billed.Minor // neither is negative
	}
	return fee, err
}

// Difference explains how a month's documents differ from what it has earned, in one currency.
type Difference struct {
	NotInvoiced int64 // the sum of Unbilled
	Corrections int64 // the seller's own lines on valid documents, such as discounts and credits
}

// Differences are those of each currency.
type Differences map[core.Currency]Difference

// Add adds to the difference of a currency. Error: ErrOverflow.
func (all Differences) Add(c core.Currency, notInvoiced, corrections int64) (err error) {
	d := all[c]
	if d.NotInvoiced, err = add(d.NotInvoiced, notInvoiced); err != nil {
		return err
	}
	d.Corrections, err = add(d.Corrections, corrections)
	all[c] = d
	return err
}

// Cover returns totals that are in order of currency, with one of 0 for each currency that only has a difference.
func (all Differences) Cover(totals []CostTotal) []CostTotal {
	for c := range all {
		if at, found := slices.BinarySearchFunc(totals, c, func(t CostTotal, c core.Currency) int { return cmp.Compare(t.Currency, c) }); !found {
			totals = slices.Insert(totals, at, CostTotal{Currency: c})
		}
	}
	return totals
}
