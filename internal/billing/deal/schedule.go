package deal

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
)

// A license has its terms as written. While a change is scheduled, it also keeps those that apply until then.

// dayOf returns the day from which an amendment applies, given the terms that it writes.
func (d *Draft) dayOf(l *directory.License, gets *license.Contract, c *directory.AmendLicense) int64 {
	morning, had, today := d.morning(l), d.inForce(l), midnight(d.Now)
	_, asked := request(had, gets, c)
	requested := asked && gets.CommitQty != l.Terms.CommitQty // seats that are written already keep their day
	addsSeats := gets.CommitQty > max(had.CommitQty, l.Terms.CommitQty)
	correctsToday := isWorse(&morning, &had) && c.Fields&differences(&morning, &had) != 0
	harmless := !dearerEach(&morning, gets) && !smaller(&morning, gets)
	deliveredToday := midnight(l.ProvisionedMillis) == today
	extends := morning.EndMillis != 0 && endsLater(&morning, gets)
	switch {
	case c.EffectiveMillis != 0 || c.FromMillis != 0:
		return midnight(cmp.Or(c.EffectiveMillis, c.FromMillis))
	case Waits(l, d.Now) && (addsSeats || requested):
		return today
	case Waits(l, d.Now):
		return l.Terms.Former.UntilMillis
	case !delivered(l) || l.Terms.StartMillis > d.Now:
		return gets.StartMillis
	case harmless, d.neverPriced(l), deliveredToday:
		return today
	case extends:
		return morning.EndMillis
	case addsSeats, requested, correctsToday:
		return today
	}
	return max(d.nextCycle(l), l.Terms.BilledMillis)
}

// today returns the first day of a license that isn't past.
func (d *Draft) today(l *directory.License) int64 { return max(midnight(d.Now), l.Terms.StartMillis) }

// inForce returns the terms that apply on that day.
func (d *Draft) inForce(l *directory.License) license.Contract { return l.InForce(d.today(l)) }

// morning returns what the customer had when the day began, so that a slip can be put right on the same day.
func (d *Draft) morning(l *directory.License) license.Contract {
	if l.Deal.Morning != nil && l.Deal.MorningMillis == midnight(d.Now) {
		return *l.Deal.Morning
	}
	return l.InForce(cmp.Or(l.RevokedMillis, d.today(l)))
}

// untilThen returns the terms that apply until an amendment's day. A price that was cut today and is now raised without a day was a
// slip, such as 110 for 1100, and never counted.
func (d *Draft) untilThen(l *directory.License, c *directory.AmendLicense) license.Contract {
	morning, had := d.morning(l), d.inForce(l)
	mayHaveSlipped := had.CommitQty == morning.CommitQty && !isWorse(&morning, &had) && !Waits(l, d.Now)
	if c.EffectiveMillis != 0 || !mayHaveSlipped {
		return had
	}
	return had.Amended(c.Fields&(license.AmendCommitFee|license.AmendOverageFee), &morning)
}

// neverPriced reports whether a license had cost nothing when the day began.
func (d *Draft) neverPriced(l *directory.License) bool {
	return !pricedBefore(l, d.morning(l), midnight(d.Now))
}

// pricedBefore reports whether terms have a price, or would have with one that the license had before a time.
func pricedBefore(l *directory.License, t license.Contract, until int64) bool {
	return priced(&t) || slices.ContainsFunc(l.Prices, func(p directory.Price) bool {
		t.CommitFeeMinor, t.OverageFeeMinor = p.CommitFeeMinor, p.OverageFeeMinor
		return p.FromMillis < until && priced(&t)
	})
}

// request returns what a customer expects: what it had, with the seats that it has asked for if those are the ones that it gets.
// A customer with 5 seats that asks for 10 has also asked for 8, at the same price a seat.
func request(had license.Contract, gets *license.Contract, c *directory.AmendLicense) (expected license.Contract, requested bool) {
	seats := gets.CommitQty
	withinRequest := min(had.CommitQty, c.AskedQty) <= seats && seats <= max(had.CommitQty, c.AskedQty)
	if !c.Asked || seats == had.CommitQty || !withinRequest {
		return had, false
	}
	expected = had
	expected.CommitFeeMinor, expected.Seats.NamedUsers = directory.PriceOf(&had.Terms).FeeFor(seats), placesFor(&had, seats)
	total := had.Total + seats - had.CommitQty // the seats in all may change with them
	expected.Total, expected.CommitQty = min(max(gets.Total, min(total, had.Total)), max(total, had.Total)), seats
	return expected, true
}

// schedule lets some terms apply from today, and those that are written from a later day on; today, if it isn't later.
func (d *Draft) schedule(l *directory.License, kept *license.Contract, until int64) {
	t, from := &l.Terms, d.today(l)
	l.StopWaiting()
	if until > from && grant(kept) != grant(t) {
		l.Deal.Kept = new(grant(kept))
		t.Former = license.FormerFees{UntilMillis: until, CommitFeeMinor: kept.CommitFeeMinor, OverageFeeMinor: kept.OverageFeeMinor}
		t.Raise.NextTotal = t.Total
		if kept.CommitQty != t.CommitQty {
			t.Raise.FormerQty, t.Raise.NextQty = kept.CommitQty, t.CommitQty
		}
		l.SetPrice(from, directory.PriceOf(&kept.Terms))
		from = until
	}
	l.SetPrice(from, directory.PriceOf(&t.Terms))
	l.Deal.Items = slices.Clone(l.Deal.Items)
	for i := range l.Deal.Items { // refusing an item that hasn't begun leaves today's terms
		if item := &l.Deal.Items[i]; isAmendment(item) && item.FromMillis > d.today(l) {
			item.Before = item.Before.Amended(grantFields, kept)
		}
	}
}

// Waits reports whether a license has a scheduled change at a time.
func Waits(l *directory.License, at int64) bool {
	return !over(l) && l.Terms.Former.UntilMillis > max(at, l.Terms.StartMillis)
}
