package deal

import (
	"cmp"
	"math"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Amend decides a vendor's amendment. Its dates apply at once, and its other terms apply whole or wait whole. Repeating
// it changes nothing.
func (d *Draft) Amend(c *directory.AmendLicense) *Refusal {
	l := d.License(c.ID)
	if c.FromMillis > d.Now {
		return invalid(core.WhyNotPast.In("correct_from"))
	}
	if over(l) {
		return d.lower(l, c)
	}
	if refusal := d.amend(l, c, l.Deal.Inherited&^c.Fields); refusal != nil {
		return refusal
	}
	for _, changed := range d.changed {
		if refusal := d.refuseConflict(changed); refusal != nil {
			return refusal
		}
	}
	if c.Fields&license.AmendAutoRenew != 0 && !c.Terms.AutoRenew {
		d.keepEnded(l)
	}
	return nil
}

// amend amends a license, which then inherits these terms, and those that inherit from it.
func (d *Draft) amend(l *directory.License, c *directory.AmendLicense, inherited license.AmendFields) *Refusal {
	was := d.copyOf(l)
	next := *was
	next.Terms, next.Deal.Inherited = was.Terms.Amended(c.Fields, &c.Terms), inherited
	if refusal := d.refuseTerms(was, &next.Terms); refusal != nil {
		return refusal
	}
	if delivered(l) {
		next.Deal.HeldMillis = d.paidUntil(was, c.Paid)
	}
	d.changeDates(was, &next, c)
	if refusal := d.changeTerms(was, &next, c); refusal != nil {
		return refusal
	}
	if same(was, &next) {
		return nil
	}
	if c.Revision != 0 && c.Revision != l.Revision {
		return invalid(core.WhyLicenseChanged.In("license_revision"))
	}
	if refusal := refuseBusy(l); refusal != nil {
		return refusal
	}
	if delivered(l) { // the vendor gets its event once the tenant's group has taken it
		next.Before = &directory.Amended{
			Revision: l.Revision + 1, Terms: l.Terms, Prices: l.Prices, TermMonths: l.TermMonths, TermDays: l.TermDays, Deal: new(l.Deal),
		}
		d.revise(l, &next)
	} else {
		d.store(l, &next, core.EventLicenseAmended)
	}
	return d.bequeath(l, c)
}

// refuseTerms refuses terms that a license can't get, whichever others there are.
func (d *Draft) refuseTerms(l *directory.License, t *license.Contract) *Refusal {
	if *t == l.Terms {
		return nil
	}
	if code, detail := t.Check(fsm.LatestFormat); code != core.OK {
		return &Refusal{Code: code, Detail: detail}
	}
	begun := l.Terms.StartMillis < d.Now
	switch {
	case begun && t.StartMillis != l.Terms.StartMillis:
		return invalid(core.WhyHasBegun.In("contract/start_date"))
	case begun && l.Synced > 0 && t.Seats.Metering != l.Terms.Seats.Metering: // a pool's meters run
		return invalid(core.WhyMeteringFixed.In("entitlement/metering"))
	case t.EndMillis != 0 && t.EndMillis != l.Terms.EndMillis && t.EndMillis <= d.Now: // those days may be invoiced
		return invalid(core.WhyEndPassed.In("contract/end_date"))
	}
	return nil
}

// refuseConflict refuses a license that doesn't fit the others.
func (d *Draft) refuseConflict(l *directory.License) *Refusal {
	if other := d.all.Holder(l, &l.Terms); other != nil {
		return &Refusal{Code: core.AlreadyExists, Other: other.ID, Detail: core.WhyLicenseOverlaps.Text()}
	}
	if l.Terms.AutoRenew && d.all.Superseded(l, &l.Terms) {
		return invalid(core.WhyLicenseFollows.In("contract/auto_renew"))
	}
	return d.all.Mismatch(l, &l.Terms, d.Now)
}

// paidUntil returns the end of a license's paid days.
func (d *Draft) paidUntil(l *directory.License, paid directory.Paid) int64 {
	t, until := l.InForce(d.Now), nextMonth(d.Now)
	if t.CommitFeeMinor > 0 {
		until = max(until, t.BilledMillis)
		if paid.InAdvance && t.StartMillis <= d.Now {
			until = max(until, l.PeriodEnd(t.Cycle.Months(), d.Now))
		}
		if paid.BilledMillis != 0 {
			until = max(until, l.PeriodEnd(1, paid.BilledMillis-1))
		}
	}
	return max(l.Deal.HeldMillis, min(until, cmp.Or(t.EndMillis, until)), midnight(d.Now)+millisPerDay)
}

// morning returns what the customer had when the day began, or has been delivered or agreed to since.
func (d *Draft) morning(l *directory.License) license.Contract {
	if l.Deal.Morning != nil && l.Deal.MorningMillis == midnight(d.Now) {
		return *l.Deal.Morning
	}
	return l.InForce(cmp.Or(l.RevokedMillis, d.Now))
}

// IsNew reports whether a license has reached its customer today, and without the customer's consent. Until a seat of it is
// taken, its vendor can narrow its seat terms and versions: Terraform and CRMs send those after the license.
func IsNew(l *directory.License, now int64) bool {
	_, refusable := OpenItem(l, string(core.ItemLicense), now)
	return refusable && midnight(l.ProvisionedMillis) == midnight(now)
}

// neverPriced reports whether a license had cost nothing when the day began, given its terms of then.
func (d *Draft) neverPriced(l *directory.License, morning *license.Contract) bool {
	today := midnight(d.Now)
	earlier := slices.ContainsFunc(l.Prices, func(p directory.Price) bool {
		return p.FromMillis < today && (p.CommitFeeMinor > 0 || p.OverageFeeMinor > 0)
	})
	backdated := slices.ContainsFunc(l.Deal.Items, func(item directory.Item) bool {
		return item.Kind == core.ItemPrice && item.RefusedMillis == 0 && item.NotedMillis >= today
	})
	return !priced(&morning.Terms) && (!earlier || backdated)
}

// changeDates completes next with the length of its renewals, and the term that binds the customer.
func (d *Draft) changeDates(was, next *directory.License, c *directory.AmendLicense) {
	from, to := &was.Terms, &next.Terms
	moved := to.StartMillis != from.StartMillis || to.EndMillis != from.EndMillis
	running := delivered(was) && from.StartMillis < d.Now && was.TermMonths+was.TermDays > 0
	if moved && (!running || c.FromMillis != 0) {
		next.SetLength()
	}
	if !delivered(was) {
		return
	}
	next.Deal.Unagreed = next.Deal.Unagreed || next.TermMonths != was.TermMonths || next.TermDays != was.TermDays
	if !moved && to.Cycle == from.Cycle && to.AutoRenew == from.AutoRenew {
		return
	}
	// All that the vendor has added since the end that the customer has agreed to is one item.
	item := directory.Item{Kind: core.ItemEnd, Before: *from, BoundMillis: was.Deal.BoundMillis, TermMonths: was.TermMonths, TermDays: was.TermDays}
	open := OpenItems(was, d.Now)
	at := slices.IndexFunc(open, func(o directory.Item) bool { return o.Kind == core.ItemEnd })
	if at >= 0 {
		item = open[at]
	}
	agreed := *was
	agreed.Terms.EndMillis, agreed.Deal.BoundMillis = item.Before.EndMillis, item.BoundMillis
	bound := agreed.BoundUntil(d.Now)
	item.FromMillis = cmp.Or(item.FromMillis, item.Before.EndMillis, bound)
	later := endsLater(&item.Before, to) && (item.Before.EndMillis != 0 || to.EndMillis > bound)
	// A renewal that is turned on shortly before it begins, or after it was refused, counts as a later end.
	refused := slices.ContainsFunc(was.Deal.Items, func(o directory.Item) bool {
		return o.RefusedMillis != 0 && !ofGrant(&o) && o.FromMillis == item.FromMillis
	})
	sudden := to.AutoRenew && !item.Before.AutoRenew && (refused || item.FromMillis-d.Now < core.RefusalDays*millisPerDay)
	switch {
	case later && to.EndMillis != 0: // silence accepts it
		next.Deal.BoundMillis = 0
	case moved || to.Cycle != from.Cycle:
		next.Deal.BoundMillis = bound
	}
	switch {
	case !later && !sudden:
		dropItems(next, func(o *directory.Item) bool { return o.Kind == core.ItemEnd })
	case endsLater(from, to) || to.AutoRenew && !from.AutoRenew:
		d.note(next, item)
	}
}

// endsLater reports whether a contract gets a later end, loses its end, or gets one after it had none.
func endsLater(had, gets *license.Contract) bool {
	return gets.EndMillis > had.EndMillis || gets.EndMillis == 0 && had.EndMillis != 0
}

// grant returns the part of a contract that applies whole or waits whole.
func grant(c *license.Contract) license.Contract {
	return license.Contract{Seats: c.Seats, Terms: license.Terms{
		Constraint: c.Constraint, Total: c.Total, CommitQty: c.CommitQty, MaxOverage: c.MaxOverage,
		CommitFeeMinor: c.CommitFeeMinor, OverageFeeMinor: c.OverageFeeMinor,
	}}
}

// changeTerms completes next with the prices of its days, and with what waits.
func (d *Draft) changeTerms(was, next *directory.License, c *directory.AmendLicense) *Refusal {
	t := &next.Terms
	corrects := c.FromMillis != 0 && c.Fields&(license.AmendCommitFee|license.AmendCommitQty) != 0 && t.StartMillis < midnight(d.Now)
	if !delivered(was) {
		d.changeUndelivered(was, next, c, corrects)
		return nil
	}
	if grant(t) == grant(&was.Terms) && t.StartMillis == was.Terms.StartMillis && !corrects && !(c.Asked && Waits(was, d.Now)) {
		return nil
	}
	if t.StartMillis < was.Terms.StartMillis {
		held, offer := d.replaces(next)
		if offer {
			return invalid(core.WhyTakesPaidDays.In("contract/start_date"))
		}
		next.Deal.HeldMillis = max(next.Deal.HeldMillis, held)
	}
	if was.Terms.StartMillis >= d.Now {
		next.Prices = nil
	}
	morning := d.morning(was)
	next.Deal.Morning, next.Deal.MorningMillis = new(morning), midnight(d.Now)
	if _, offer := d.replaces(next); d.Unused == was.ID && !offer { // the vendor completes the sale
		morning.Seats, morning.Constraint = t.Seats, t.Constraint
	}
	had, requested := request(morning, t, c)
	first := d.neverPriced(was, &morning)
	backdates := corrects && !first && raises(was, c, midnight(d.Now))
	loses := worse(&had, t, first) || backdates
	until := max(next.Deal.HeldMillis, was.Terms.Former.UntilMillis)
	if was.Terms.AutoRenew { // the running month goes on after a renewal
		until = max(until, nextMonth(d.Now))
	}
	dropItems(next, func(item *directory.Item) bool {
		return item.FromMillis == was.Terms.Former.UntilMillis && ofGrant(item)
	}) // they join
	if loses && until > t.StartMillis {
		return d.wait(was, next, c, until, backdates)
	}
	from := max(midnight(d.Now), t.StartMillis)
	if corrects {
		correct(next, c.FromMillis, c.Fields)
	}
	d.apply(next)
	next.Deal.Morning = new(morning)
	if loses || t.StartMillis < was.Terms.StartMillis { // it has not begun, and is another license than the customer knows
		d.note(next, directory.Item{Kind: core.ItemLicense, FromMillis: t.StartMillis})
	}
	if first && priced(&t.Terms) { // it counts from the first day that has it, also for what was requested
		at := slices.IndexFunc(next.Prices, func(p directory.Price) bool { return p.CommitFeeMinor > 0 || p.OverageFeeMinor > 0 })
		from, requested = next.Prices[at].FromMillis, false
	}
	if requested {
		next.Deal.Morning, morning = nil, *t
	}
	d.noteGrant(next, &morning, from, first)
	return nil
}

// changeUndelivered is changeTerms for a license that has not reached its customer, and so changes from its start.
func (d *Draft) changeUndelivered(was, next *directory.License, c *directory.AmendLicense, corrects bool) {
	switch {
	case corrects:
		correct(next, c.FromMillis, c.Fields)
	case grant(&next.Terms) != grant(&was.Terms) || next.Terms.StartMillis != was.Terms.StartMillis:
		next.Prices = nil
	case next.Terms == was.Terms:
		return
	}
	if next.Prices == nil {
		next.SetPrice(next.Terms.StartMillis, directory.PriceOf(&next.Terms.Terms))
	}
	d.apply(next)
	d.sell(next)
}

// request returns what a customer had, with the seats that it has asked for if those are the ones that it gets.
func request(had license.Contract, gets *license.Contract, c *directory.AmendLicense) (_ license.Contract, requested bool) {
	seats := gets.CommitQty
	if !c.Asked || had.CommitQty == 0 || seats == had.CommitQty || seats < min(had.CommitQty, c.AskedQty) || seats > max(had.CommitQty, c.AskedQty) {
		return had, false
	}
	had.CommitFeeMinor = directory.PriceOf(&had.Terms).FeeFor(seats)
	had.Total, had.CommitQty = min(had.Total, had.Total+seats-had.CommitQty), seats
	return had, true
}

// apply puts a license's terms in force as they are written, for all of today.
func (d *Draft) apply(l *directory.License) {
	l.StopWaiting()
	l.SetPrice(max(midnight(d.Now), l.Terms.StartMillis), directory.PriceOf(&l.Terms.Terms))
}

// wait keeps what is in force until a time, and puts the terms as written in force from then on.
func (d *Draft) wait(was, next *directory.License, c *directory.AmendLicense, until int64, backdates bool) *Refusal {
	kept, t := was.InForce(d.Now), &next.Terms
	if t.Seats.Metering != kept.Seats.Metering { // by then the pool's meters run
		return invalid(core.WhyMeteringFixed.In("entitlement/metering"))
	}
	if had := next.Deal.Morning; had.CommitQty == kept.CommitQty { // a price that was mistyped on the way to a raise never counted
		if t.CommitFeeMinor > had.CommitFeeMinor {
			kept.CommitFeeMinor = max(kept.CommitFeeMinor, had.CommitFeeMinor)
		}
		if t.OverageFeeMinor > had.OverageFeeMinor {
			kept.OverageFeeMinor = max(kept.OverageFeeMinor, had.OverageFeeMinor)
		}
	}
	past := was.Terms.Raise.FromMillis
	switch {
	case backdates:
		past = max(c.FromMillis, t.StartMillis)
	case t.CommitFeeMinor != was.Terms.CommitFeeMinor:
		past = 0
	}
	keep(next, &kept, until, past)
	next.SetPrice(max(midnight(d.Now), t.StartMillis), directory.PriceOf(&kept.Terms))
	next.SetPrice(until, directory.PriceOf(&t.Terms))
	first := d.neverPriced(was, &kept)
	d.noteGrant(next, &kept, until, first)
	if deal := &next.Deal; !first && t.CommitFeeMinor > max(kept.CommitFeeMinor, directory.PriceOf(&kept.Terms).FeeFor(t.CommitQty)) {
		if deal.RaisedMillis == 0 {
			deal.BoundFeeMinor = kept.CommitFeeMinor
		}
		if deal.RaisedMillis == 0 || deal.BoundQty == 0 {
			deal.BoundQty = kept.CommitQty
		}
		deal.RaisedMillis = d.Now
	}
	return nil
}

// keep records what applies until a time. past is the day from which the customer can accept the fee; 0: none.
func keep(l *directory.License, kept *license.Contract, until, past int64) {
	t := &l.Terms
	l.Deal.Kept = new(grant(kept))
	t.Former = license.FormerFees{UntilMillis: until, CommitFeeMinor: kept.CommitFeeMinor, OverageFeeMinor: kept.OverageFeeMinor}
	t.Raise = license.Raise{FromMillis: past, NextTotal: t.Total}
	if kept.CommitQty != t.CommitQty {
		t.Raise.FormerQty, t.Raise.NextQty = kept.CommitQty, t.CommitQty
	}
}

// raises reports whether a correction raises the fee of a day before a time.
func raises(l *directory.License, c *directory.AmendLicense, until int64) bool {
	return c.Fields&license.AmendCommitFee != 0 && c.FromMillis < until && slices.ContainsFunc(pricesIn(l, c.FromMillis, until), func(p directory.Price) bool {
		return p.CommitFeeMinor < c.Terms.CommitFeeMinor
	})
}

// correct gives the days from a time on the license's commit fee, committed seats, or both.
func correct(l *directory.License, from int64, fields license.AmendFields) {
	l.ChangePrices(from, func(p directory.Price) directory.Price {
		if fields&license.AmendCommitFee != 0 {
			p.CommitFeeMinor = l.Terms.CommitFeeMinor
		}
		if fields&license.AmendCommitQty != 0 {
			p.CommitQty = l.Terms.CommitQty
		}
		return p
	})
}

// lower lowers the prices of a license that is over. Nothing else of it can be amended.
func (d *Draft) lower(l *directory.License, c *directory.AmendLicense) *Refusal {
	const fees = license.AmendCommitFee | license.AmendOverageFee
	next := *l
	next.Terms = l.Terms.Amended(c.Fields, &c.Terms)
	correct(&next, c.FromMillis, c.Fields&fees)
	switch {
	case c.FromMillis == 0 || c.Fields&^fees != 0 || raises(l, c, math.MaxInt64) || next.Terms.OverageFeeMinor > l.Terms.OverageFeeMinor:
		return &Refusal{Code: core.LicenseNotActive, Detail: core.WhyLicenseOver.Text(l.Status)}
	case len(next.Prices) > core.MaxPrices:
		return &Refusal{Code: core.Overloaded, Detail: core.WhyAmendedTooOften.Text()}
	}
	if code, detail := next.Terms.Check(fsm.LatestFormat); code != core.OK {
		return &Refusal{Code: code, Detail: detail}
	}
	if !same(l, &next) {
		d.store(l, &next, core.EventLicenseAmended)
	}
	return nil
}
