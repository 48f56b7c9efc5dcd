package deal

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// What a customer answers: it accepts a scheduled change early, or refuses an item.

// Acceptable reports whether a license is an offer, or has a scheduled change that the customer can bring forward. It
// can't if that would cost the vendor, which has named the day.
func Acceptable(l *directory.License, at int64) bool {
	return l.IsOffer() || Waits(l, at) && !givesAway(new(l.InForce(at)), &l.Terms)
}

// ChangeID stands for all terms of a license as they are written.
func ChangeID(l *directory.License) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%#v", l.Terms))
	return hex.EncodeToString(sum[:12])
}

// Accept decides a customer's acceptance of the prices in c, and of the terms that changeID stands for unless it is
// empty. If nothing waits, nothing changes.
func (d *Draft) Accept(c *directory.AmendLicense, changeID string) *Refusal {
	l := d.License(c.ID)
	if !l.IsOffer() && !Waits(l, d.Now) {
		return nil
	}
	switch t := &l.Terms; {
	case !Acceptable(l, d.Now):
		return invalid(core.WhyNotEarly.Text(day(t.Former.UntilMillis)))
	case c.Terms.CommitFeeMinor != t.CommitFeeMinor:
		return invalid(core.WhyPriceChanged.In("commit_fee_monthly"))
	case c.Terms.OverageFeeMinor != t.OverageFeeMinor:
		return invalid(core.WhyPriceChanged.In("overage_per_use"))
	case c.Asked && c.AskedQty != t.CommitQty:
		return invalid(core.WhyPriceChanged.In("commit_qty"))
	case c.FromMillis != 0 && c.FromMillis != t.Raise.FromMillis:
		return invalid(core.WhyPriceChanged.In("correct_from"))
	case changeID != "" && changeID != ChangeID(l):
		return invalid(core.WhyPriceChanged.In("change_id"))
	}
	if refusal := checkBusy(l); refusal != nil {
		return refusal
	}
	was, next := *l, *l
	d.acceptStored(&next, c.FromMillis)
	d.schedule(&next, &next.Terms, 0)
	next.Deal.Morning = nil
	dropItems(&next, func(item *directory.Item) bool { // it agrees to all terms as written, but not to days that another item adds
		fields := fieldsOf(l, item)
		addsOtherDays := fields&dateFields != 0 && item.FromMillis != was.Terms.Former.UntilMillis
		return isAmendment(item) && fields&grantFields != 0 && !addsOtherDays
	})
	if was.IsOffer() {
		d.store(l, &next)
		return nil
	}
	d.revise(l, &next, core.EventLicenseAmended)
	return d.passOn(&was, l)
}

// passOn lets a license's heirs follow the customer's answer.
func (d *Draft) passOn(was, l *directory.License) *Refusal {
	for _, next := range d.followers(was, l) {
		switch o := d.License(next.ID); {
		case !underWay(o):
			d.revise(o, next, core.EventLicenseAmended)
		case next.Terms.AutoRenew != o.Terms.AutoRenew: // in format 5, or it would renew alone
			return checkBusy(o)
		}
	}
	return nil
}

// Accepted returns a product's licenses as they are once what waits of one is accepted, or nil if it is not Acceptable.
func Accepted(licenses []directory.License, id core.LicenseID, now int64) []directory.License {
	d := New(licenses, now)
	l := d.License(id)
	if !Acceptable(l, now) {
		return nil
	}
	l.Before = nil // an amendment under way changes no figure
	if d.Accept(&directory.AmendLicense{ID: id, Terms: license.Contract{Terms: l.Terms.Terms}, FromMillis: l.Terms.Raise.FromMillis}, "") != nil {
		return nil
	}
	return d.After()
}

// Refuse decides a customer's refusal of an item that was open at a time. needed says that a checkout has needed it.
// Repeating it changes nothing.
func (d *Draft) Refuse(id core.LicenseID, name string, at int64, needed bool) *Refusal {
	l := d.License(id)
	item, open := OpenItem(l, name, at)
	if !open {
		if slices.ContainsFunc(l.Deal.Items, func(item directory.Item) bool { return item.RefusedMillis != 0 && Name(&item) == name }) {
			return nil
		}
		return invalid(core.WhyNotRefusable.In("item"))
	}
	if underWay(l) {
		return checkBusy(l)
	}
	was, next := d.copyOf(l), d.copyOf(l)
	owedUntil := item.FromMillis
	if needed {
		owedUntil = midnight(d.Now) + millisPerDay
	}
	event := core.EventLicenseAmended
	switch {
	case item.Kind == core.ItemLicense:
		d.refuseLicense(next, &item, owedUntil)
		event = core.EventLicenseRevoked
	case IsNextRenewal(&item):
		next.Terms.AutoRenew = false
	default:
		d.takeBack(next, &item, owedUntil)
		item.Prices = pricesIn(l.Prices, item.FromMillis, d.Now+1) // they tell whether it was a cut
	}
	dropItems(next, func(o *directory.Item) bool { return Name(o) == name })
	item.RefusedMillis, next.Deal.Morning = d.Now, nil
	next.Deal.Items = append(next.Deal.Items, item)
	if over(l) {
		d.store(l, next, core.EventLicenseRefused)
		return nil
	}
	next.Terms.AutoRenew = next.Terms.AutoRenew && !d.superseded(l, &next.Terms)
	d.revise(l, next, core.EventLicenseRefused, event)
	if !l.Terms.AddOn {
		d.freeAddOns()
	}
	if item.Kind == core.ItemLicense {
		return cmp.Or(d.passOn(was, l), d.endPredecessor(was))
	}
	return d.passOn(was, l)
}

// refuseLicense ends a license, of which the days from its delivery up to a time are owed. None costs more than had been mailed by then.
func (d *Draft) refuseLicense(l *directory.License, item *directory.Item, owedUntil int64) {
	owedFrom := min(owedUntil, max(item.FromMillis, midnight(l.ProvisionedMillis)))
	if item.Prices != nil {
		l.Prices = overlaid(l.Prices, item.FromMillis, midnight(item.NotedMillis), cheaper(l.Prices, item.Prices))
	}
	l.Deal.AcceptedMillis = max(l.Deal.AcceptedMillis, d.refuseStored(l, owedFrom))
	d.cancel(l, max(owedUntil, l.Terms.StartMillis))
}

// cancel ends a license whose fees are owed up to a time, or as far as they are billed by other means.
func (d *Draft) cancel(l *directory.License, until int64) {
	if len(l.Deal.Billed) > 0 {
		l.Prices = spliced(l.Prices, until, cheaper(l.Prices, l.Deal.Billed))
	}
	if delivered(l) {
		until = max(until, l.Terms.BilledMillis)
	}
	if l.Status == core.LicenseRevoked { // no more than is owed anyway
		until = min(until, max(l.Deal.OwedMillis, midnight(l.RevokedMillis)+millisPerDay))
	}
	d.revoke(l)
	until = min(until, cmp.Or(l.Terms.EndMillis, until))
	l.Deal.CutMillis, l.Deal.OwedMillis, l.Deal.Annulled = max(1, until), owed(l, until), until <= l.Terms.StartMillis
}

// takeBack restores the terms that an amendment changed, also in place of later changes to them. Its days up to a time
// are owed, and none costs more than had been mailed by then.
func (d *Draft) takeBack(l *directory.License, item *directory.Item, owedUntil int64) {
	was, fields := *l, fieldsOf(l, item)
	if fields&grantFields != 0 {
		d.restoreGrant(l, item, fields)
	}
	if fields&seatsAndFee != 0 {
		chargeItem(l, item, was.Prices, owedUntil)
		unbind(l, &item.Before)
	}
	if fields&dateFields != 0 {
		shorten(l, item, owedUntil)
		if d.all.Holder(d.License(l.ID), &l.Terms, d.Format) != nil { // it had no end, and another license follows by now
			l.Terms.EndMillis, l.Deal.BoundMillis = was.Terms.EndMillis, item.FromMillis
		}
	}
	// A later item about the same terms has nothing left to refuse. One about more terms must not bring the refused ones back.
	isLater := func(o *directory.Item) bool { return isAmendment(o) && o.FromMillis >= item.FromMillis }
	dropItems(l, func(o *directory.Item) bool { return isLater(o) && fieldsOf(&was, o)&^fields == 0 })
	for i := range l.Deal.Items {
		if o := &l.Deal.Items[i]; isLater(o) {
			o.Before, o.Replaced = o.Before.Amended(fields, new(d.inForce(l))), nil
		}
	}
	if r := item.Replaced; r != nil && Waits(l, d.Now) {
		d.noteScheduled(l)
	} else if r != nil { // its day has come meanwhile
		d.noteChange(l, l.Terms.Amended(fields&grantFields, &item.Before), r.Former.UntilMillis)
	}
}

// restoreGrant gives some fields the values that the customer had without an item, and schedules again the change that
// the item replaced. If another change has been scheduled since, that one's day counts for both.
func (d *Draft) restoreGrant(l *directory.License, item *directory.Item, fields license.AmendFields) {
	had, inForce, until := &item.Before, d.inForce(l), l.Terms.Former.UntilMillis
	othersWait := differences(&inForce, &l.Terms)&^fields != 0
	correct(l, item.FromMillis, fields, had)
	if item.Replaced != nil && !othersWait {
		until = item.Replaced.Former.UntilMillis
		correct(l, until, fields, item.Replaced)
	}
	l.Terms = l.Terms.Amended(fields&grantFields, cmp.Or(item.Replaced, had))
	d.schedule(l, new(inForce.Amended(fields, had)), until)
}

// chargeItem sets the prices of a refused item's days, given those that they had while it stood:
//
//	until the first mail   as without the item
//	until the last mail    if they are owed, no more than had been mailed on that day
//	after that             if they are owed, as the item has them
func chargeItem(l *directory.License, item *directory.Item, stood []directory.Price, owedUntil int64) {
	firstMail := midnight(item.FirstNotedMillis) // 0: there was only one
	lastMail := max(item.FromMillis, midnight(max(item.NotedMillis, l.ProvisionedMillis)))
	l.Prices = overlaid(l.Prices, item.FromMillis, lastMail, pricesWithout(item))
	if firstMail != 0 && item.Prices != nil {
		l.Prices = overlaid(l.Prices, max(item.FromMillis, firstMail), min(lastMail, owedUntil), cheaper(item.Prices, stood))
	}
	l.Prices = overlaid(l.Prices, lastMail, owedUntil, stood)
}

// shorten restores the end from before an item. Days that are owed, or billed by other means, stay.
func shorten(l *directory.License, item *directory.Item, owedUntil int64) {
	t, had := &l.Terms, &item.Before
	end := had.EndMillis
	if !endsLater(had, t) { // the vendor has brought it forward since
		end = t.EndMillis
	}
	t.AutoRenew = t.AutoRenew && had.AutoRenew
	if end != 0 && !t.AutoRenew {
		end = max(end, owedUntil, t.BilledMillis)
		end = min(end, cmp.Or(t.EndMillis, end))
	}
	if l.Deal.OwedMillis != 0 {
		l.Deal.OwedMillis = owed(l, min(l.Deal.OwedMillis, max(item.FromMillis, end)))
	}
	t.EndMillis = end
	l.Deal.BoundMillis, l.TermMonths, l.TermDays = item.BoundMillis, item.TermMonths, item.TermDays
}
