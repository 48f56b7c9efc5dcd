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

// Amend decides a vendor's amendment. Its dates apply at once, and its other terms together, from one day on. Repeating
// it changes nothing.
func (d *Draft) Amend(c *directory.AmendLicense) *Refusal {
	l := d.License(c.ID)
	if c.FromMillis > d.Now {
		return invalid(core.WhyNotPast.In("correct_from"))
	}
	if over(l) {
		return d.lower(l, c)
	}
	was := d.copyOf(l)
	next, refusal := d.amended(was, *c)
	if refusal != nil {
		return refusal
	}
	if c.Fields&license.AmendAutoRenew != 0 && !c.Terms.AutoRenew {
		d.stayOff(l)
	}
	if same(was, next) {
		return nil
	}
	if c.Revision != 0 && c.Revision != l.Revision {
		return invalid(core.WhyLicenseChanged.In("license_revision"))
	}
	for _, amended := range append([]*directory.License{next}, d.followers(was, next)...) {
		if refusal := d.propose(amended); refusal != nil {
			return refusal
		}
	}
	for _, changed := range d.changed {
		if refusal := d.checkConflict(changed); refusal != nil {
			return refusal
		}
	}
	return nil
}

// amended returns a license after an amendment.
func (d *Draft) amended(was *directory.License, c directory.AmendLicense) (*directory.License, *Refusal) {
	next, had := *was, d.inForce(was)
	next.Deal.Inherited &^= c.Fields
	if c.Fields == 0 { // a day alone is that of the scheduled change
		c.Fields, c.Terms = differences(&had, &was.Terms), was.Terms
	}
	next.Terms = withTerms(was.Terms, c.Fields, &c.Terms)
	written := &next.Terms
	if d.cancels(was, &c) {
		written.AutoRenew = false
	}
	sellsTrial := IsTrial(was) && priced(written)
	if places := &written.Seats.NamedUsers; sellsTrial && *places != 0 && c.Fields&license.AmendNamedUsers == 0 {
		*places = max(*places, int32(min(written.CommitQty, core.MaxLicensedNames))) // its few testers must not leave paid seats idle
		c.Fields, c.Terms.Seats.NamedUsers = c.Fields|license.AmendNamedUsers, *places
	}
	from := max(d.dayOf(was, written, &c), written.StartMillis)
	kept, until := d.untilThen(was, &c), from
	if from <= d.today(&next) { // what it states applies at once, and the rest of a scheduled change keeps its day
		kept, until = withTerms(had, c.Fields, &c.Terms), was.Terms.Former.UntilMillis
	}
	if refusal := cmp.Or(d.checkTerms(was, written), checkDay(was, written, &kept, c.EffectiveMillis)); refusal != nil {
		return nil, refusal
	}
	if from < d.today(&next) {
		correct(&next, from, c.Fields&seatsAndFee, written)
	}
	movesDay := written.StartMillis != was.Terms.StartMillis || Waits(was, d.Now) && until != was.Terms.Former.UntilMillis
	changesGrant := grant(written) != grant(&was.Terms) || grant(&kept) != grant(&had)
	if movesDay || changesGrant || !slices.Equal(next.Prices, was.Prices) {
		noDayHadAnotherPrice := was.Terms.StartMillis >= d.Now || !delivered(was) && from == written.StartMillis
		if noDayHadAnotherPrice {
			next.Prices = nil
			next.SetPrice(written.StartMillis, directory.PriceOf(&kept.Terms))
		}
		d.schedule(&next, &kept, until)
	}
	d.inheritPlaces(was, &next)
	d.setLength(was, &next, &c, from)
	if delivered(was) {
		d.noteAmendment(was, &next, &c, from)
	} else {
		d.noteSale(&next)
		d.noteScheduled(&next)
		keepOffer(was, &next)
	}
	return &next, nil
}

// propose stores an amended license so that its tenant's group can still reject it, as it does if the plan has no room.
// Until the group answers, the amendment is under way.
func (d *Draft) propose(next *directory.License) *Refusal {
	l := d.License(next.ID)
	if refusal := checkBusy(l); refusal != nil {
		return refusal
	}
	if !delivered(l) {
		d.store(l, next, core.EventLicenseAmended)
		return nil
	}
	next.Before = &directory.Amended{
		Revision: l.Revision + 1, Terms: l.Terms, Prices: l.Prices, TermMonths: l.TermMonths, TermDays: l.TermDays, Deal: new(l.Deal),
	}
	d.revise(l, next) // the vendor gets its event once the group has taken it
	return nil
}

// checkTerms rejects terms that a license can't get, whichever others there are.
func (d *Draft) checkTerms(l *directory.License, t *license.Contract) *Refusal {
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

// checkDay rejects a named day that would never come, and terms that can't apply until the written ones do.
func checkDay(was *directory.License, written, kept *license.Contract, named int64) *Refusal {
	last := written.EndMillis
	if written.AutoRenew {
		last = was.Outlook.MaxMillis
	}
	switch {
	case last != 0 && named > max(last, written.EndMillis):
		return invalid(core.WhyAfterEnd.In("effective_date"))
	case kept.Seats.Metering != written.Seats.Metering: // by then the pool's meters run
		return invalid(core.WhyMeteringFixed.In("entitlement/metering"))
	case !core.Entitlement{Total: kept.Total, CommitQty: kept.CommitQty, MaxOverage: kept.MaxOverage}.Valid():
		return &Refusal{Code: core.InvalidEntitlement, Detail: core.WhySeatsDontFit.In("entitlement")}
	}
	return nil
}

// checkConflict rejects a license that doesn't fit the others.
func (d *Draft) checkConflict(l *directory.License) *Refusal {
	if other := d.all.Holder(l, &l.Terms, d.Format); other != nil {
		return &Refusal{Code: core.AlreadyExists, Other: other.ID, Detail: core.WhyLicenseOverlaps.Text()}
	}
	if l.Terms.AutoRenew && d.superseded(l, &l.Terms) {
		return invalid(core.WhyLicenseFollows.In("contract/auto_renew"))
	}
	return d.all.Mismatch(l, &l.Terms, d.Now)
}

// setLength sets the length of renewals anew if the contract isn't running yet, is corrected, or gets its first price.
func (d *Draft) setLength(was, next *directory.License, c *directory.AmendLicense, from int64) {
	start, end := next.Terms.StartMillis, was.Terms.EndMillis
	moved := start != was.Terms.StartMillis || end != next.Terms.EndMillis
	running := delivered(was) && was.Terms.StartMillis < d.Now && was.TermMonths+was.TermDays > 0
	firstPrice := d.neverPriced(was) && priced(&next.Terms)
	if firstPrice { // free terms that are over don't count
		start = max(start, was.Deal.RenewedMillis)
	}
	if moved && firstPrice {
		// The paid term may be counted from its first day, from the trial's end or from the trial's start.
		for _, months := range []int64{12, 1} {
			for _, begins := range []int64{from, cmp.Or(end, from), start} {
				if next.SetLengthFrom(begins, d.Format); next.TermMonths > 0 && next.TermMonths%months == 0 {
					return
				}
			}
		}
	}
	deliveredToday := midnight(was.ProvisionedMillis) == midnight(d.Now)
	mistyped := c.FromMillis != 0 || deliveredToday && !endsLater(&was.Terms, &next.Terms)
	if firstPrice || moved && (!running || mistyped) {
		next.SetLengthFrom(start, d.Format)
	}
}

// lower lowers the prices of a license that is over. Nothing else of it can be amended.
func (d *Draft) lower(l *directory.License, c *directory.AmendLicense) *Refusal {
	const fees = license.AmendCommitFee | license.AmendOverageFee
	next, from := *l, cmp.Or(c.FromMillis, c.EffectiveMillis)
	next.Terms = l.Terms.Amended(c.Fields, &c.Terms)
	correct(&next, from, c.Fields&license.AmendCommitFee, &next.Terms)
	raises := dearerDays(next.Prices, l.Prices, from, math.MaxInt64) || next.Terms.OverageFeeMinor > l.Terms.OverageFeeMinor
	namesPastDay, onlyFees := from != 0 && from <= d.Now, c.Fields&^fees == 0
	switch {
	case !namesPastDay || !onlyFees || raises:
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
