package directory

import (
	"cmp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// What the machine does by itself with a Deal, when time passes or a tenant leaves. A tenant can end its access, but owes
// the term that it has agreed to. A contract without an end binds it for one billing cycle at a time.

// raiseNoticeMillis is how long before a renewal a tenant must know of a raise to renew at that price.
const raiseNoticeMillis = 30 * millisPerDay

// hasDeals reports whether licenses have a Deal.
func (s *state) hasDeals() bool { return s.out.Format() >= 3 }

// IsOffer reports whether the license waits for its tenant to accept it.
func (l *License) IsOffer() bool {
	return l.Deal.OfferMillis != 0 && l.Status == core.LicenseWaitingForTenant
}

// Granted returns the contract with the seats and terms that hold while a change waits. Its fees are as written, and
// Former has those that count.
func (l *License) Granted() license.Contract {
	c := l.Terms
	if k := l.Deal.Kept; k != nil {
		c.Constraint, c.Total, c.CommitQty, c.MaxOverage, c.Seats = k.Constraint, k.Total, k.CommitQty, k.MaxOverage, k.Seats
	} else {
		c.Terms = c.Granted()
	}
	return c
}

// InForce returns the contract as it counts at a time that is not before the latest change.
func (l *License) InForce(at int64) license.Contract {
	c := l.Terms
	if at < c.Former.UntilMillis {
		c = l.Granted()
		c.Terms = c.Former.At(at, c.Terms)
	}
	c.Former, c.Raise = license.FormerFees{}, license.Raise{}
	return c
}

// StopWaiting puts the terms in force as they are written.
func (l *License) StopWaiting() {
	l.Terms.Former, l.Terms.Raise, l.Deal.Kept, l.Deal.OfferMillis = license.FormerFees{}, license.Raise{}, nil, 0
}

// SetLengthFrom makes the time from a midnight to the contract's end the length of its renewals.
func (l *License) SetLengthFrom(millis int64, f fsm.Format) {
	l.TermMonths, l.TermDays = term(millis, l.Terms.EndMillis)
	if months := monthsToShortEnd(millis, l.Terms.EndMillis); months > 0 && f >= OutlookFormat {
		l.TermMonths, l.TermDays = months, 0
	}
}

// BoundUntil returns the end of the term that binds the tenant at a time, unless the contract ends earlier.
func (l *License) BoundUntil(at int64) int64 {
	if bound := cmp.Or(l.Deal.BoundMillis, l.Terms.EndMillis); bound > at {
		return bound
	}
	return l.CycleEnd(at)
}

// Leave records what a tenant owes that ends its access at atMillis, as it asked to at askedMillis: the rest of the
// term that ran then, at no higher fee than it has agreed to. It does not revoke the license.
func (l *License) Leave(askedMillis, atMillis int64, f fsm.Format) {
	t := &l.Terms
	if askedMillis == 0 || l.Synced == 0 || l.over() || t.StartMillis > askedMillis || l.Deal.RenewedMillis > askedMillis {
		return
	}
	until := l.BoundUntil(askedMillis)
	if until = min(until, cmp.Or(t.EndMillis, until)); until <= midnightOf(atMillis)+millisPerDay {
		return
	}
	l.Deal.OwedMillis, l.Deal.HeldMillis = until, max(l.Deal.HeldMillis, until)
	scheduled := l.Prices[len(l.Prices)-1]
	l.Prices = l.Prices[:priceIndex(l.Prices, atMillis)+1]
	*t = l.Granted()
	t.Terms = t.Former.At(atMillis, t.Terms)
	l.StopWaiting()
	agreed := Price{CommitFeeMinor: l.Deal.BoundFeeMinor, CommitQty: l.Deal.BoundQty}
	if most := max(agreed.CommitFeeMinor, agreed.FeeFor(t.CommitQty)); l.Deal.RaisedMillis != 0 && t.CommitFeeMinor > most {
		t.CommitFeeMinor = most
		l.SetPrice(midnightOf(atMillis)+millisPerDay, PriceOf(&t.Terms))
	}
	if f >= 5 && scheduled.FromMillis > atMillis && scheduled.CommitFeeMinor < t.CommitFeeMinor { // a cut still comes
		l.SetPrice(scheduled.FromMillis, scheduled)
	}
}

// renewDeal binds the tenant for the term that begins at l's end, if it has agreed to that.
func (s *state) renewDeal(l *License) {
	if !s.hasDeals() {
		return
	}
	d, end := &l.Deal, l.Terms.EndMillis
	switch {
	case d.Unagreed:
		d.BoundMillis = max(d.BoundMillis, end)
	case d.BoundMillis <= end, s.hasOutlooks(): // before that, an early renewal could come without time to refuse it
		d.BoundMillis = 0
	}
	if d.BoundMillis == 0 && d.RaisedMillis <= end-raiseNoticeMillis {
		d.RaisedMillis, d.BoundFeeMinor = 0, 0
	}
	d.Unagreed, d.RenewedMillis = false, end
}
