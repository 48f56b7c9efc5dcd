package deal

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// What only the offers, waiting changes and items need that were stored up to format 4. They keep their days.

// fieldsOf returns the terms that return if an amendment is refused.
func fieldsOf(l *directory.License, item *directory.Item) license.AmendFields {
	fields := seatsAndFee | license.AmendOverageFee
	switch {
	case item.Fields != 0:
		return item.Fields
	case !ofEarlierRelease(item): // release 1.0 or 1.1 has left them out, in a cluster of format 4
		fields = differences(&item.Before, &l.Terms) &^ license.AmendAttributes
	case item.Kind == core.ItemEnd:
		fields = 0
	}
	if item.Kind == core.ItemEnd {
		fields |= dateFields
	}
	return fields
}

// ofEarlierRelease reports whether an earlier release noted an amendment. It stored only seats, prices and dates.
func ofEarlierRelease(item *directory.Item) bool { return item.Before.Cycle == "" }

// keepOffer lets an offer stay one when it is amended. It is mailed again.
func keepOffer(was, next *directory.License) {
	if was.Deal.OfferMillis != 0 {
		next.Deal.OfferMillis, next.Deal.OfferTold = was.Deal.OfferMillis, false
	}
}

// acceptStored does what accepting an offer or a raise of an earlier release takes besides. The tenant may accept the
// raise from a past day on; 0: it doesn't.
func (d *Draft) acceptStored(l *directory.License, from int64) {
	l.Deal.RaisedMillis, l.Deal.BoundFeeMinor, l.Deal.BoundQty = 0, 0, 0
	if from != 0 {
		correct(l, from, license.AmendCommitFee, &l.Terms)
	}
	if !l.IsOffer() {
		return
	}
	l.Deal.AcceptedMillis = d.Now
	dropItems(l, func(*directory.Item) bool { return true })
	if past := d.annulledBefore(l, midnight(d.Now)); past != nil { // it pays for those days too
		l.Deal.AcceptedMillis = past[0].FromMillis
		l.SetPrice(past[len(past)-1].FromMillis, directory.Price{})
	}
}

// refuseStored returns the first day that is owed of a refused license, given that of its mail. One that an earlier release put in
// the place of paid days also owes those of an annulled license, at that license's price.
func (d *Draft) refuseStored(l *directory.License, owedFrom int64) int64 {
	past := d.annulledBefore(l, owedFrom)
	if past == nil || l.Deal.HeldMillis == 0 && !l.Deal.OfferTold {
		return owedFrom
	}
	l.Prices = spliced(cheaper(l.Prices, past), owedFrom, l.Prices)
	return past[0].FromMillis
}

// unbind keeps a refused fee from being the one that a leaving tenant is bound to.
func unbind(l *directory.License, had *license.Contract) {
	if l.Deal.BoundFeeMinor > had.CommitFeeMinor {
		l.Deal.BoundFeeMinor, l.Deal.BoundQty = had.CommitFeeMinor, had.CommitQty
	}
}

// annulledBefore returns the prices of those of a license's days, up to a midnight, on which annulled licenses gave the seats all day.
// It ends with a price of nothing, and is nil if there are no such days.
func (d *Draft) annulledBefore(l *directory.License, limit int64) (prices []directory.Price) {
	byEnd := func(a, b *directory.License) int { return cmp.Compare(a.RevokedMillis, b.RevokedMillis) }
	for _, o := range slices.SortedFunc(slices.Values(d.all), byEnd) {
		from := max(l.Terms.StartMillis, o.Terms.StartMillis, midnight(o.Deal.AcceptedMillis))
		until := min(midnight(o.RevokedMillis), cmp.Or(o.Terms.EndMillis, limit), limit)
		if o.Deal.Annulled && o.Synced > 0 && o.Deal.CutMillis == 0 && o.Terms.AddOn == l.Terms.AddOn && from < until {
			prices = spliced(spliced(prices, from, o.Prices), until, []directory.Price{{}})
		}
	}
	return prices
}
