package directory

import (
	"cmp"
	"math"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Up to format 3 the machine itself decided what a change of contract comes to. These rules serve the entries of those
// formats, and the delivery of licenses that such entries made. They must never change.
//
// By them no day costs more than the tenant has agreed to, as long as it is past, of the running month or paid. A price
// that is worse in any respect is a raise. That part of it waits for the end of those days, or for the tenant to accept it.

func init() { handle(OpLicenseAmend, (*state).amendLicense) }

// amendLicense changes a license's terms. Repeating it changes nothing.
func (s *state) amendLicense(c *AmendLicense) *LicenseResult {
	l := s.licenses.byID[c.ID]
	if l == nil || l.VendorID != c.VendorID {
		return refuseLicense(core.NotFound, core.WhyLicenseMissing.Text())
	}
	if c.FromMillis > s.meta.ClockMillis {
		return refuseLicense(core.InvalidField, core.WhyNotPast.In("correct_from"))
	}
	if l.Deal.Kept != nil { // the sender has yet to learn of format 4
		return refuseLicense(core.Overloaded, core.WhyAmendmentUnderWay.Text())
	}
	if l.over() {
		return s.correctEnded(l, c)
	}
	if refusal := refusePrice(c, &l.Terms); refusal != nil {
		return refusal
	}
	next := *l
	next.Terms, next.Prices = l.Terms.Amended(c.Fields, &c.Terms), slices.Clone(l.Prices)
	if s.hasDeals() {
		s.amendPrices(l, &next, c)
		s.amendDates(l, &next, c)
	} else {
		s.amendEarlier(l, &next, c)
	}
	changed := next.Terms != l.Terms || !slices.Equal(next.Prices, l.Prices)
	if changed {
		if c.Revision != 0 && c.Revision != l.Revision {
			return refuseLicense(core.InvalidField, core.WhyLicenseChanged.In("license_revision"))
		}
		if refusal := s.refuseAmendment(l, &next.Terms); refusal != nil {
			return refusal
		}
	}
	if c.Fields&license.AmendAutoRenew != 0 && !c.Terms.AutoRenew {
		s.keepEnded(l)
	}
	if !changed {
		return s.licensed(l, false)
	}
	if !l.refused() {
		s.supersede(l, &next.Terms)
	}
	s.changeLicense(l, func() {
		if l.Revision > 0 { // else its group has no say
			l.Before = &Amended{l.Revision + 1, l.Terms, l.Prices, l.TermMonths, l.TermDays, l.Deal.Agreed, nil}
		} else {
			s.events.queueAbout(core.EventLicenseAmended, l)
		}
		l.Terms, l.Prices, l.TermMonths, l.TermDays, l.Deal = next.Terms, next.Prices, next.TermMonths, next.TermDays, next.Deal
		l.revise()
	})
	return s.licensed(l, false)
}

// refuseAmendment validates an amendment of l to these terms; nil: it is accepted.
func (s *state) refuseAmendment(l *License, terms *license.Contract) *LicenseResult {
	if refusal := s.refuseTenantOf(l.TenantID, l.VendorID); refusal != nil {
		return refusal
	}
	if code, detail := terms.Check(s.out.Format()); code != core.OK {
		return refuseLicense(code, detail)
	}
	if terms.StartMillis != l.Terms.StartMillis && l.Terms.StartMillis < s.meta.ClockMillis {
		return refuseLicense(core.InvalidField, core.WhyHasBegun.In("contract/start_date"))
	}
	unused := l.Terms.StartMillis >= s.meta.ClockMillis || l.Status == core.LicenseGenerated || l.Status == core.LicenseWaitingForTenant
	if terms.Seats.Metering != l.Terms.Seats.Metering && !unused { // it would be a new price, at once and unannounced
		return refuseLicense(core.InvalidField, core.WhyMeteringFixed.In("entitlement/metering"))
	}
	if heavier, missing := terms.Seats.Weights.Above(l.Terms.Seats.Weights); heavier+missing != "" && !unused && l.priced() {
		return refuseLicense(core.InvalidField, core.WhyWeightsFixed.In("entitlement/weights", cmp.Or(heavier, missing)))
	}
	weighs := func(o *License) bool { return o.Terms.Seats.Weights != "" && (o == l || l.Terms.AddOn && !o.over()) }
	if !terms.Seats.Share.Covers(l.Terms.Seats.Share) && !unused && l.priced() && slices.ContainsFunc(s.licenses.beside(l), weighs) {
		return refuseLicense(core.InvalidField, core.WhySharingFixed.In("entitlement/seat_terms/share"))
	}
	ends := terms.EndMillis != 0 && terms.EndMillis != l.Terms.EndMillis
	if ends && terms.EndMillis <= s.meta.ClockMillis && s.out.Format() >= 2 { // those days may be invoiced
		return refuseLicense(core.InvalidField, core.WhyEndPassed.In("contract/end_date"))
	}
	if other := s.licenses.beside(l).Holder(l, terms, s.out.Format()); other != nil {
		return refuseOverlap(other)
	}
	if refusal := s.refuseBeside(s.licenses.beside(l), l, terms); refusal != nil {
		return refusal
	}
	if terms.AutoRenew && s.superseded(l, terms) {
		return refuseLicense(core.InvalidField, core.WhyLicenseFollows.In("contract/auto_renew"))
	}
	if len(l.Prices) >= maxPrices {
		return refuseLicense(core.Overloaded, core.WhyAmendedTooOften.Text())
	}
	if l.Before != nil {
		return refuseLicense(core.Overloaded, core.WhyAmendmentUnderWay.Text())
	}
	return nil
}

// refusePrice refuses a raise that a tenant accepts, but that is no longer the license's.
func refusePrice(c *AmendLicense, now *license.Contract) *LicenseResult {
	switch {
	case c.Fields&license.AmendFormer == 0:
	case c.Terms.CommitFeeMinor != now.CommitFeeMinor:
		return refuseLicense(core.InvalidField, core.WhyPriceChanged.In("commit_fee_monthly"))
	case c.Terms.OverageFeeMinor != now.OverageFeeMinor:
		return refuseLicense(core.InvalidField, core.WhyPriceChanged.In("overage_per_use"))
	case c.Asked && c.AskedQty != now.CommitQty:
		return refuseLicense(core.InvalidField, core.WhyPriceChanged.In("commit_qty"))
	case c.FromMillis != 0 && c.FromMillis != now.Raise.FromMillis:
		return refuseLicense(core.InvalidField, core.WhyPriceChanged.In("correct_from"))
	}
	return nil
}

// within returns p without what is worse than agreed. Fewer seats are, unless the fee falls in proportion or
// neither they nor overage have a price.
func (p Price) within(agreed Price) Price {
	fair := p.CommitFeeMinor <= agreed.FeeFor(p.CommitQty) && (agreed.CommitFeeMinor > 0 || p.OverageFeeMinor == 0)
	if p.CommitQty < agreed.CommitQty && !fair {
		p.CommitQty = agreed.CommitQty
	}
	p.CommitFeeMinor, p.OverageFeeMinor = min(p.CommitFeeMinor, agreed.CommitFeeMinor), min(p.OverageFeeMinor, agreed.OverageFeeMinor)
	return p
}

// noDayDearer reports whether prices are at no time worse than others.
func noDayDearer(prices, than []Price) bool {
	return !slices.ContainsFunc(slices.Concat(prices, than), func(change Price) bool {
		p := prices[priceIndex(prices, change.FromMillis)]
		return p.within(than[priceIndex(than, change.FromMillis)]) != p
	})
}

// agreedAt returns the price that the tenant has agreed to for today. Seats that came with a raise are not
// agreed before the raise is.
func (l *License) agreedAt(now int64) Price {
	noted := l.Deal.Agreed
	if noted.FromMillis == midnightOf(now) {
		return noted
	}
	p := l.Prices[priceIndex(l.Prices, now)]
	if noted.FromMillis != 0 && l.Terms.Former.UntilMillis > now && l.Terms.Former.CommitFeeMinor < l.Terms.CommitFeeMinor {
		p.CommitQty = min(p.CommitQty, noted.CommitQty)
	}
	p.FromMillis = midnightOf(now)
	return p
}

// agreedPrices returns the prices of past days, and today's for all others.
func (l *License) agreedPrices(now int64, today Price) []Price {
	return withPrice(slices.Clone(l.Prices), midnightOf(now), today)
}

// hold notes which days keep their price: those of the running month and those that are paid.
func (s *state) hold(l *License, paid Paid) {
	if !s.hasDeals() || l.Revision == 0 {
		return
	}
	now, t := s.meta.ClockMillis, &l.Terms
	until := addMonths(monthOf(now), 1)
	if l.agreedAt(now).CommitFeeMinor > 0 {
		until = max(until, t.BilledMillis)
		if paid.InAdvance && t.StartMillis <= now {
			until = max(until, firstCycle(t).periodEnd(t.Cycle.Months(), now))
		}
		if paid.BilledMillis != 0 {
			until = max(until, firstCycle(t).periodEnd(1, paid.BilledMillis-1))
		}
	}
	l.Deal.HeldMillis = max(l.Deal.HeldMillis, min(until, cmp.Or(t.EndMillis, until)))
}

// amendPrices completes next, the amended copy of l, with the prices of its days.
func (s *state) amendPrices(l, next *License, c *AmendLicense) {
	now, t := s.meta.ClockMillis, &next.Terms
	if c.Fields&license.AmendFormer == 0 {
		held := *l
		s.hold(&held, c.Paid)
		next.Deal = held.Deal
	}
	want, accepted := PriceOf(&t.Terms), t.Former != l.Terms.Former
	corrects := c.FromMillis != 0 && (accepted || c.Fields&(license.AmendCommitFee|license.AmendCommitQty) != 0)
	if want == PriceOf(&l.Terms.Terms) && t.StartMillis == l.Terms.StartMillis && !corrects && !accepted {
		return
	}
	from := now
	if l.Terms.StartMillis >= now || l.Revision == 0 && !corrects {
		from, next.Prices, corrects = t.StartMillis, nil, false
	}
	agreed, free, backdated := l.agreedAt(now), accepted || l.Revision == 0, false
	if corrects {
		next.Prices, backdated = corrected(l.agreedPrices(now, agreed), c, free)
	}
	switch {
	case free:
		agreed, next.Deal.RaisedMillis, next.Deal.BoundFeeMinor = want, 0, 0
	case c.Asked: // for seats, at the price that seats have
		seats := min(max(want.CommitQty, min(c.AskedQty, agreed.CommitQty)), max(c.AskedQty, agreed.CommitQty))
		bound := Price{CommitFeeMinor: l.Deal.BoundFeeMinor, CommitQty: agreed.CommitQty}
		next.Deal.BoundFeeMinor = max(bound.CommitFeeMinor, bound.FeeFor(seats))
		agreed.CommitFeeMinor, agreed.CommitQty = max(agreed.CommitFeeMinor, agreed.FeeFor(seats)), seats
	}
	until := max(next.Deal.HeldMillis, addMonths(monthOf(now), 1))
	next.raise([]Price{agreed}, from, until, now, false)
	next.noteRaise(agreed, now)
	if backdated {
		next.backdate(max(c.FromMillis, t.StartMillis), until, now)
	}
	if agreed.FromMillis = midnightOf(now); l.Revision > 0 {
		next.Deal.Agreed = agreed
	}
}

// corrected returns prices with the commit fee and the seats of an amendment from its FromMillis on. Unless that
// is free to raise them, it reports whether a day stays cheaper than the amendment says.
func corrected(prices []Price, c *AmendLicense, free bool) (_ []Price, cheaper bool) {
	prices = rewritten(prices, max(c.FromMillis, prices[0].FromMillis), func(was Price) Price {
		p := was
		if c.Fields&(license.AmendCommitFee|license.AmendFormer) != 0 {
			p.CommitFeeMinor = c.Terms.CommitFeeMinor
		}
		if c.Fields&license.AmendCommitQty != 0 {
			p.CommitQty = c.Terms.CommitQty
		}
		if free {
			return p
		}
		cheaper = cheaper || was.CommitFeeMinor < p.CommitFeeMinor
		return p.within(was)
	})
	return prices, cheaper
}

// raise gives l the price of its terms from a time on, but before until no worse a one than agreed. With backdate the
// tenant can accept it for past days, too.
func (l *License) raise(agreed []Price, from, until, now int64, backdate bool) {
	t := &l.Terms
	want, cheaper := PriceOf(&t.Terms), false
	for i, a := range agreed[priceIndex(agreed, from):] {
		at := a.FromMillis
		if i == 0 {
			at = from
		}
		if at < until {
			l.Prices = withPrice(l.Prices, at, want.within(a))
			cheaper = cheaper || at < midnightOf(now) && a.CommitFeeMinor < want.CommitFeeMinor
		}
	}
	l.Prices = withPrice(l.Prices, max(from, until), want)
	t.Former, t.Raise = license.FormerFees{}, license.Raise{}
	today := l.Prices[priceIndex(l.Prices, now)]
	if today.FromMillis = 0; today != want {
		t.Former = license.FormerFees{UntilMillis: until, CommitFeeMinor: today.CommitFeeMinor, OverageFeeMinor: today.OverageFeeMinor}
	}
	if today.CommitQty > want.CommitQty {
		t.Raise.FormerQty, t.Raise.NextQty = today.CommitQty, want.CommitQty
	}
	if backdate && cheaper {
		l.backdate(from, max(until, addMonths(monthOf(now), 1)), now)
	}
}

// backdate offers the tenant, until a time, to accept l's commit fee from a past day on.
func (l *License) backdate(from, until, now int64) {
	today := l.Prices[priceIndex(l.Prices, now)]
	l.Terms.Former = license.FormerFees{UntilMillis: until, CommitFeeMinor: today.CommitFeeMinor, OverageFeeMinor: today.OverageFeeMinor}
	l.Terms.Raise.FromMillis = from
}

// correctEnded lowers the prices of a license that is over. Nothing else of it can be amended.
func (s *state) correctEnded(l *License, c *AmendLicense) *LicenseResult {
	const fees = license.AmendCommitFee | license.AmendOverageFee
	terms := l.Terms.Amended(c.Fields, &c.Terms)
	prices, cheaper := corrected(l.Prices, c, false)
	if c.FromMillis == 0 || c.Fields&^fees != 0 || cheaper || terms.OverageFeeMinor > l.Terms.OverageFeeMinor {
		return refuseLicense(core.LicenseNotActive, core.WhyLicenseOver.Text(l.Status))
	}
	if code, detail := terms.Check(s.out.Format()); code != core.OK {
		return refuseLicense(code, detail)
	}
	if len(prices) > maxPrices {
		return refuseLicense(core.Overloaded, core.WhyAmendedTooOften.Text())
	}
	if terms != l.Terms || !slices.Equal(prices, l.Prices) {
		s.changeLicense(l, func() {
			l.Terms, l.Prices = terms, prices
			s.events.queueAbout(core.EventLicenseAmended, l)
		})
	}
	return s.licensed(l, false)
}

// noteRaise notes a commit fee above the one that the tenant has agreed to.
func (l *License) noteRaise(agreed Price, now int64) {
	if d := &l.Deal; l.Terms.CommitFeeMinor > agreed.CommitFeeMinor {
		if d.RaisedMillis == 0 {
			d.BoundFeeMinor = agreed.CommitFeeMinor
		}
		d.RaisedMillis = now
	}
}

// waive lets the tenant off the fees of a license that is over: all of them, or those from a day on.
func (s *state) waive(l *License, c *SetLicenseStatus) *LicenseResult {
	if !l.over() {
		return refuseLicense(core.InvalidField, core.WhyNotEnded.Text())
	}
	owed := min(l.Deal.OwedMillis, c.WaiveMillis)
	if owed <= midnightOf(l.RevokedMillis)+millisPerDay {
		owed = 0
	}
	if owed == l.Deal.OwedMillis && (l.Deal.Annulled || !c.Annul) {
		return s.licensed(l, false)
	}
	s.changeLicense(l, func() { // its group need not know: it grants nothing any more
		s.hold(l, c.Paid)
		l.Deal.OwedMillis, l.Deal.Annulled = owed, l.Deal.Annulled || c.Annul
		if l.Status != core.LicenseRevoked { // so that another license can cover its days
			l.Status, l.RevokedMillis = core.LicenseRevoked, l.Terms.EndMillis
		}
		s.events.queueAbout(core.EventLicenseAmended, l)
	})
	return s.licensed(l, false)
}

// amendDates completes next, the amended copy of l, with the length of its renewals and the term that binds the tenant.
func (s *state) amendDates(l, next *License, c *AmendLicense) {
	now, was, t := s.meta.ClockMillis, &l.Terms, &next.Terms
	moved := t.StartMillis != was.StartMillis || t.EndMillis != was.EndMillis
	running := l.Revision > 0 && was.StartMillis < now && l.TermMonths+l.TermDays > 0
	if moved && (!running || c.FromMillis != 0) {
		next.TermMonths, next.TermDays = term(t.StartMillis, t.EndMillis)
	}
	if l.Revision == 0 {
		return
	}
	if moved || t.Cycle != was.Cycle {
		next.Deal.BoundMillis = l.BoundUntil(now)
	}
	if t.AutoRenew && !was.AutoRenew || next.TermMonths != l.TermMonths || next.TermDays != l.TermDays {
		next.Deal.Unagreed = true
	}
	if t.StartMillis < was.StartMillis { // it may now begin in another's held days
		s.beginDeal(next)
	}
}

// beginDeal prepares a license that is about to reach its tenant, or to begin earlier. If it takes the place of another
// before the days are over that keep their price, it goes on with that one's deal.
func (s *state) beginDeal(l *License) {
	if link := s.customers.link(l.TenantID, l.VendorID); link != nil {
		l.Deal.AcceptedMillis = link.AcceptedMillis
	}
	o := s.replaced(l)
	if o == nil {
		return
	}
	now, t := s.meta.ClockMillis, &l.Terms
	agreed := o.agreedPrices(now, o.agreedAt(now))
	if o.Terms.Currency != t.Currency { // nothing is agreed in this one
		agreed = []Price{{}}
	}
	l.Deal.HeldMillis, l.Deal.BoundMillis = o.Deal.HeldMillis, o.BoundUntil(now)
	l.Prices = nil
	l.raise(agreed, t.StartMillis, o.Deal.HeldMillis, now, o.Deal.Annulled)
	l.Deal.Agreed = agreed[priceIndex(agreed, now)]
	l.Deal.Agreed.FromMillis = midnightOf(now)
	l.Deal.RaisedMillis, l.Deal.BoundFeeMinor = o.Deal.RaisedMillis, o.Deal.BoundFeeMinor
	l.noteRaise(l.Deal.Agreed, now)
}

// swapMillis is how soon after an add-on the revocation of the license beside it makes it that one's replacement.
const swapMillis = 31 * millisPerDay

// setStatusAsVendor is setLicenseStatus. A new add-on that a revocation leaves alone counts as if it had been generated after it.
func (s *state) setStatusAsVendor(c *SetLicenseStatus) *LicenseResult {
	o := s.licenses.byID[c.ID]
	ran := o != nil && !o.over() && !o.Terms.AddOn
	result := s.setLicenseStatus(c)
	if !s.hasDeals() || !ran || !o.over() {
		return result
	}
	for _, l := range slices.Clone(s.licenses.beside(o)) {
		fresh := l.CreatedMillis >= max(o.CreatedMillis, s.meta.ClockMillis-swapMillis)
		if !fresh || !l.Terms.AddOn || l.Revision == 0 || l.over() || s.replaced(l) != o {
			continue
		}
		next := *l
		if s.beginDeal(&next); noDayDearer(next.Prices, l.Prices) {
			s.changeLicense(l, func() {
				l.Terms, l.Prices, l.Deal = next.Terms, next.Prices, next.Deal
				l.revise()
			})
		}
	}
	return result
}

// replaced returns the license in whose held days l begins, or nil. An add-on replaces add-ons, and others only
// if none of those is left.
func (s *state) replaced(l *License) (found *License) {
	t, others, best := &l.Terms, s.licenses.beside(l), 0
	alone := t.AddOn && !slices.ContainsFunc(others, func(o *License) bool { return !o.Terms.AddOn && !o.over() })
	for _, o := range others {
		gone := o.Status == core.LicenseRevoked || o.Terms.EndMillis != 0 && o.Terms.EndMillis <= t.StartMillis
		switch {
		case !gone, o.Synced == 0, o.Terms.AddOn != t.AddOn && !alone:
		case o.Deal.HeldMillis <= max(t.StartMillis, o.Terms.StartMillis), t.EndMillis != 0 && t.EndMillis <= o.Terms.StartMillis:
		case t.AddOn && !alone && addMonths(monthOf(o.lastCharged()), 1) <= t.StartMillis: // it is another sale
		default:
			if like := o.likeness(t, s.meta.ClockMillis); found == nil || like > best || like == best && o.CreatedMillis >= found.CreatedMillis {
				found, best = o, like
			}
		}
	}
	return found
}

// lastCharged returns a time on the last day that costs the commit fee of a license that is revoked or has an end.
func (l *License) lastCharged() int64 {
	last := cmp.Or(l.Terms.EndMillis, math.MaxInt64) - 1
	if l.Status == core.LicenseRevoked {
		last = min(last, max(l.RevokedMillis, l.Deal.OwedMillis-1))
	}
	return last
}

// likeness ranks the licenses that a contract may replace; of equals it replaces the latest. The currency counts
// most. Add-ons run side by side, so theirs is one that they are no raise of, or else one with as many seats.
func (l *License) likeness(t *license.Contract, now int64) int {
	want, agreed := PriceOf(&t.Terms), l.agreedAt(now)
	switch {
	case l.Terms.Currency != t.Currency:
		return 0
	case t.AddOn && want.within(agreed) == want:
		return 3
	case t.AddOn && want.CommitQty == agreed.CommitQty:
		return 2
	}
	return 1
}

// inherit gives a successor or an add-on the weights, the attributes and a suite's sharing that its request says nothing
// of: CRMs don't know them.
func (s *state) inherit(c *GenerateLicense) {
	others := s.licenses.ofProduct(c.TenantID, c.VendorID, c.ProductID)
	last := mainAt(others, c.Terms.StartMillis)
	if last == nil {
		return
	}
	own, its := &c.Terms.Seats, last.Terms.Seats
	if c.Without&license.AmendShare == 0 && its.Weights != "" && (c.Terms.AddOn || c.Without&license.AmendWeights == 0) {
		own.Share = cmp.Or(own.Share, its.Share)
	}
	// The terms of a main license in force hold for an add-on anyway. It gets copies only if it is sold for days that no
	// main license has, and if they don't get the request refused.
	if c.Terms.AddOn {
		end := last.Terms.EndMillis
		if lastsUntil(&last.Terms, max(end, s.meta.ClockMillis)) || c.Terms.EndMillis != 0 && c.Terms.EndMillis <= end || s.superseded(last, &last.Terms) {
			return
		}
		with := c.Terms
		with.Seats.Weights = its.Weights
		if slices.ContainsFunc(others, func(o *License) bool { return s.outweighs(&with, o) != "" }) {
			its.Weights = ""
		}
	}
	if c.Without&license.AmendAttributes == 0 {
		own.Attributes = cmp.Or(own.Attributes, its.Attributes)
	}
	if c.Without&license.AmendWeights == 0 {
		own.Weights = cmp.Or(own.Weights, its.Weights)
	}
}

// mainAt returns the main license with the latest start up to a time, even if it has ended, or nil.
func mainAt(licenses []*License, atMillis int64) (last *License) {
	for _, o := range licenses {
		void := o.Deal.Annulled || o.refused() || o.Status == core.LicenseRevoked && o.RevokedMillis < o.Terms.StartMillis
		if void || o.Terms.AddOn || o.Terms.StartMillis > atMillis {
			continue
		}
		if last == nil || cmp.Or(cmp.Compare(o.Terms.StartMillis, last.Terms.StartMillis), cmp.Compare(o.CreatedMillis, last.CreatedMillis)) >= 0 {
			last = o
		}
	}
	return last
}

// refuseBeside refuses terms that don't fit the pool, or raise a weight that is agreed. own is the license that gets the
// terms; nil: a new one.
func (s *state) refuseBeside(others []*License, own *License, terms *license.Contract) *LicenseResult {
	for _, o := range others {
		if product := s.outweighs(terms, o); product != "" && o != own && (own == nil || s.outweighs(&own.Terms, o) == "") {
			return refuseLicense(core.InvalidField, core.WhyHeavier.In("entitlement/weights", product, o.ID))
		}
		if refusal := (Product{o}).Mismatch(own, terms, s.meta.ClockMillis); refusal != nil {
			return refusal
		}
	}
	return nil
}

// priced reports whether a license costs anything. Otherwise no change to it is a raise.
func (l *License) priced() bool { return l.Terms.CommitFeeMinor > 0 || l.Terms.OverageFeeMinor > 0 }

// outweighs returns a product that terms give a higher weight than another license does, if they begin within the days
// that keep that one's price or add to it while it runs; else "". Revoking the other would then be a raise.
func (s *state) outweighs(terms *license.Contract, o *License) core.ProductID {
	until := o.Deal.HeldMillis
	if !o.over() && (terms.AddOn || o.Terms.AddOn) {
		until = cmp.Or(o.Terms.EndMillis, math.MaxInt64)
	}
	if terms.Seats.Weights == "" || !o.priced() || o.Deal.Annulled || until <= max(terms.StartMillis, s.meta.ClockMillis) || !lastsUntil(terms, max(o.Terms.StartMillis, s.meta.ClockMillis)) {
		return ""
	}
	heavier, _ := terms.Seats.Weights.Above(o.Terms.Seats.Weights)
	return heavier
}
