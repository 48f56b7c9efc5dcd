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

// What a customer answers: it accepts what waits, or refuses an item.

// Acceptable reports whether a license is an offer, or has a change that waits.
func Acceptable(l *directory.License, at int64) bool { return l.IsOffer() || Waits(l, at) }

// ChangeID stands for all terms of a license as they are written.
func ChangeID(l *directory.License) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%#v", l.Terms))
	return hex.EncodeToString(sum[:12])
}

// Accept decides a customer's acceptance of the prices in c, and of the terms that changeID stands for unless it is
// empty. If nothing waits, nothing changes.
func (d *Draft) Accept(c *directory.AmendLicense, changeID string) *Refusal {
	l := d.License(c.ID)
	if !Acceptable(l, d.Now) {
		return nil
	}
	switch t := &l.Terms; {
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
	if refusal := refuseBusy(l); refusal != nil {
		return refusal
	}
	next, offer := *l, l.IsOffer()
	if c.FromMillis != 0 {
		correct(&next, c.FromMillis, license.AmendCommitFee)
	}
	if offer {
		d.acceptOffer(&next)
	}
	d.apply(&next)
	next.Deal.Morning, next.Deal.RaisedMillis, next.Deal.BoundFeeMinor, next.Deal.BoundQty = nil, 0, 0, 0
	dropItems(&next, func(item *directory.Item) bool { return ofGrant(item) || offer })
	if offer {
		d.store(l, &next)
	} else {
		d.revise(l, &next, core.EventLicenseAmended)
		d.acceptInherited(l)
	}
	return nil
}

// acceptInherited ends the waits of add-ons that are only for what they inherit from a license whose change is accepted.
func (d *Draft) acceptInherited(l *directory.License) {
	for _, o := range d.all {
		accepted := o.InForce(d.Now).Amended(o.Deal.Inherited, &l.Terms)
		if o.Terms.AddOn && Waits(o, d.Now) && o.Before == nil && o.Terms.Raise.FromMillis == 0 && d.source(o, d.Now) == l && grant(&accepted) == grant(&o.Terms) {
			next := *o
			d.apply(&next)
			next.Deal.Morning = nil
			d.revise(o, &next, core.EventLicenseAmended)
		}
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

// acceptOffer charges an offer from today, and for the days on which an annulled license gave the seats.
func (d *Draft) acceptOffer(l *directory.License) {
	l.Deal.AcceptedMillis = d.Now
	if past := d.annulledBefore(l, midnight(d.Now)); past != nil {
		l.Deal.AcceptedMillis = past[0].FromMillis
		l.SetPrice(past[len(past)-1].FromMillis, directory.Price{})
	}
}

// Accepted returns a product's licenses as they are once what waits of one is accepted, or nil if nothing does.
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
	if l.Before != nil {
		return refuseBusy(l)
	}
	// Only days of which the customer was told can be owed.
	owedFrom, owedUntil := item.FromMillis, item.FromMillis
	if needed {
		owedFrom, owedUntil = max(item.FromMillis, midnight(max(item.NotedMillis, l.ProvisionedMillis))), midnight(d.Now)+millisPerDay
	}
	next := d.copyOf(l)
	dropItems(next, func(o *directory.Item) bool { // and what builds on it
		return (o.Kind == item.Kind || ofGrant(o) && ofGrant(&item)) && o.FromMillis >= item.FromMillis
	})
	item.RefusedMillis, next.Deal.Morning = d.Now, nil
	next.Deal.Items = append(next.Deal.Items, item)
	event := core.EventLicenseAmended
	switch item.Kind {
	case core.ItemLicense:
		if past := d.annulledBefore(l, owedFrom); past != nil { // it knew of those days, at that price
			next.Prices = spliced(cheaper(l.Prices, past), owedFrom, l.Prices)
			owedFrom = past[0].FromMillis
		}
		next.Deal.AcceptedMillis = max(l.Deal.AcceptedMillis, owedFrom)
		d.cancel(next, max(owedUntil, l.Terms.StartMillis))
		event = core.EventLicenseRevoked
	case core.ItemSeats, core.ItemPrice:
		d.takeBack(next, &item, owedFrom, owedUntil)
	case core.ItemEnd:
		shorten(next, &item, owedUntil)
		if d.all.Holder(l, &next.Terms) != nil { // it had no end, and another license follows by now
			next.Terms.EndMillis, next.Deal.BoundMillis = l.Terms.EndMillis, item.FromMillis
		}
	case core.ItemRenewal:
		next.Terms.AutoRenew = false
	}
	if over(l) {
		d.store(l, next, core.EventLicenseRefused)
		return nil
	}
	next.Terms.AutoRenew = next.Terms.AutoRenew && !d.all.Superseded(l, &next.Terms)
	d.revise(l, next, core.EventLicenseRefused, event)
	if over(l) {
		d.renewAgain(l.Deal.Succeeds)
	}
	return nil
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

// renewAgain turns a license's renewal back on, now that the one that was to follow it is gone.
func (d *Draft) renewAgain(id core.LicenseID) {
	l := d.License(id)
	if l == nil || over(l) || l.Terms.AutoRenew || l.Terms.EndMillis == 0 || l.Before != nil || d.all.Superseded(l, &l.Terms) {
		return
	}
	next := *l
	next.Terms.AutoRenew = true
	d.revise(l, &next, core.EventLicenseAmended)
}

// takeBack restores the seats and prices from before an item. The days between two times keep theirs.
func (d *Draft) takeBack(l *directory.License, item *directory.Item, owedFrom, owedUntil int64) {
	const fields = license.AmendTotal | license.AmendCommitQty | license.AmendMaxOverage | license.AmendCommitFee | license.AmendOverageFee
	was, before := *l, directory.PriceOf(&item.Before.Terms)
	l.SetPrice(item.FromMillis, before)
	if owedFrom < owedUntil {
		l.Prices = spliced(l.Prices, owedFrom, was.Prices)
		l.SetPrice(owedUntil, before)
	}
	if l.Deal.BoundFeeMinor > before.CommitFeeMinor {
		l.Deal.BoundFeeMinor, l.Deal.BoundQty = before.CommitFeeMinor, before.CommitQty
	}
	kept := was.InForce(d.Now).Amended(fields, &item.Before)
	l.Terms = l.Terms.Amended(fields, &item.Before)
	l.StopWaiting()
	if grant(&kept) != grant(&l.Terms) { // other terms go on waiting
		keep(l, &kept, was.Terms.Former.UntilMillis, 0)
	}
}

// shorten restores the end from before an item. Days that are owed, or billed by other means, stay.
func shorten(l *directory.License, item *directory.Item, owedUntil int64) {
	t, end := &l.Terms, item.Before.EndMillis
	t.AutoRenew = t.AutoRenew && item.Before.AutoRenew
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
