package deal

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// How a sale or an amendment becomes an item that the customer can refuse.

// noteSale makes a license that hasn't reached its customer one item.
func (d *Draft) noteSale(l *directory.License) {
	l.Deal.OwnPrice, l.Deal.Items = true, nil
	d.note(l, directory.Item{Kind: core.ItemLicense, FromMillis: l.Terms.StartMillis})
}

// noteScheduled notes a scheduled change that is worse and has no item.
func (d *Draft) noteScheduled(l *directory.License) {
	had, from := d.inForce(l), l.Terms.Former.UntilMillis
	noted := slices.ContainsFunc(l.Deal.Items, func(o directory.Item) bool { return o.RefusedMillis == 0 && o.FromMillis == from })
	if Waits(l, d.Now) && isWorse(&had, &l.Terms) && !noted {
		item := directory.Item{FromMillis: from, Before: had, Fields: together(differences(&had, &l.Terms))}
		item.Kind = kindOf(&item, &l.Terms)
		d.note(l, item)
	}
}

// together returns the terms that return with some that have changed. Seats, their fee and their places go together, and
// attributes are the vendor's own business.
func together(fields license.AmendFields) license.AmendFields {
	if fields&seatsAndFee != 0 {
		fields |= seatsAndFee | license.AmendNamedUsers
	}
	return fields &^ license.AmendAttributes
}

func kindOf(item *directory.Item, gets *license.Contract) core.ItemKind {
	switch had := &item.Before; {
	case item.Fields&dateFields != 0:
		return core.ItemEnd
	case item.Fields&seatsAndFee != 0 && (had.CommitQty != gets.CommitQty || had.Total != gets.Total):
		return core.ItemSeats
	}
	return core.ItemPrice
}

// noteAmendment notes an amendment that applies from a day if it costs more, gives less or ends later, and forgets the
// items of which it leaves nothing.
func (d *Draft) noteAmendment(was, next *directory.License, c *directory.AmendLicense, from int64) {
	item := directory.Item{FromMillis: from, BoundMillis: was.Deal.BoundMillis, TermMonths: was.TermMonths, TermDays: was.TermDays}
	worse := d.itemTerms(was, next, c, &item)
	item.Before = item.Before.Amended(dateFields, &was.Terms)
	if begins := d.addedTime(was, next); begins != 0 {
		if item.Fields == 0 || begins < from {
			item.FromMillis = begins
		}
		item.Fields, worse = item.Fields|dateFields, true
	}
	if worse || next.Terms.StartMillis != was.Terms.StartMillis {
		d.note(next, d.joined(was, next, item))
	}
	d.dropSpent(next)
}

// itemTerms completes an item with the terms, other than dates, that an amendment changes. It reports whether they are worse
// than what the customer had or has asked for.
func (d *Draft) itemTerms(was, next *directory.License, c *directory.AmendLicense, item *directory.Item) (worse bool) {
	morning, had, gets, today := d.morning(was), d.inForce(was), d.inForce(next), d.today(next)
	next.Deal.Morning, next.Deal.MorningMillis = &morning, midnight(d.Now)
	item.Before, item.Fields = morning, differences(&had, &gets)
	known := morning
	switch {
	case item.FromMillis < today && !slices.Equal(was.Prices, next.Prices):
		item.Fields, next.Deal.Morning = item.Fields|seatsAndFee, nil
	case item.FromMillis > today:
		item.Before, known, gets = gets, gets, next.Terms
		if item.FromMillis == was.Terms.Former.UntilMillis { // it joins
			known = was.Terms
		}
		if changed := differences(&known, &gets); changed != 0 {
			item.Fields = changed | differences(&item.Before, &gets)
		}
	}
	if item.Fields = together(item.Fields); item.Fields&differences(&had, &was.Terms) != 0 {
		item.Replaced = new(was.Terms)
	}
	gets = known.Amended(item.Fields, &gets)
	known, requested := request(known, &gets, c)
	if requested {
		next.Deal.Morning = nil
	}
	return isWorse(&known, &gets) || dearerDays(next.Prices, was.Prices, item.FromMillis, today)
}

// addedTime returns the first day that an amendment adds to a contract, or 0. It also records the term that binds the customer,
// which only silence after a later end makes longer.
func (d *Draft) addedTime(was, next *directory.License) (begins int64) {
	from, to, agreed, open := &was.Terms, &next.Terms, *was, OpenItems(was, d.Now)
	if at := slices.IndexFunc(open, func(o directory.Item) bool { return o.Kind == core.ItemEnd }); at >= 0 {
		agreed.Terms.EndMillis, agreed.Deal.BoundMillis = open[at].Before.EndMillis, open[at].BoundMillis
	}
	bound, moved := agreed.BoundUntil(d.Now), to.EndMillis != from.EndMillis
	switch {
	case moved && to.EndMillis > bound:
		next.Deal.BoundMillis = 0
	case moved || to.Cycle != from.Cycle && to.EndMillis == 0:
		next.Deal.BoundMillis = bound
	}
	begins = cmp.Or(from.EndMillis, bound)
	later := endsLater(from, to) && (to.EndMillis == 0 || to.EndMillis > begins)
	// A renewal that is turned on shortly before it begins, or after it was refused, counts as a later end.
	refused := slices.ContainsFunc(was.Deal.Items, func(o directory.Item) bool { return o.RefusedMillis != 0 && o.FromMillis == begins })
	sudden := to.AutoRenew && !from.AutoRenew && (refused || begins-d.Now < Notice)
	if !later && !sudden {
		return 0
	}
	return begins
}

// joined returns an amendment's item together with the open ones whose first day it covers, and takes those out. Among them may
// be the license itself.
func (d *Draft) joined(was, next *directory.License, item directory.Item) directory.Item {
	first, today := item.FromMillis, d.today(next)
	_, isNew := OpenItem(was, string(core.ItemLicense), d.Now)
	wholeLicense := isNew && first == next.Terms.StartMillis || next.Terms.StartMillis != was.Terms.StartMillis
	moves := first > today && first == next.Terms.Former.UntilMillis
	past := was.Prices
	for _, o := range slices.Backward(OpenItems(was, d.Now)) {
		covered := first <= o.FromMillis && o.FromMillis <= max(first, today) || moves && o.FromMillis == was.Terms.Former.UntilMillis
		if !isAmendment(&o) || !covered {
			continue
		}
		fields := fieldsOf(was, &o)
		item.Before, item.Fields = item.Before.Amended(fields, &o.Before), item.Fields|fields
		if o.Replaced != nil || o.FromMillis == was.Terms.Former.UntilMillis && fields&grantFields != 0 {
			item.Replaced = o.Replaced
		}
		if fields&dateFields != 0 {
			item.FromMillis = min(item.FromMillis, cmp.Or(o.Before.EndMillis, o.FromMillis))
			item.BoundMillis, item.TermMonths, item.TermDays = o.BoundMillis, o.TermMonths, o.TermDays
		}
		item.FirstNotedMillis = min(cmp.Or(item.FirstNotedMillis, d.Now), cmp.Or(o.FirstNotedMillis, o.NotedMillis))
		if o.Prices != nil {
			past = replaced(past, o.FromMillis, midnight(o.NotedMillis), o.Prices)
		}
		dropItems(next, func(other *directory.Item) bool { return Name(other) == Name(&o) })
	}
	if item.Kind = kindOf(&item, &next.Terms); wholeLicense {
		item = directory.Item{Kind: core.ItemLicense, FromMillis: next.Terms.StartMillis}
	}
	if item.FromMillis < today {
		item.Prices = pricesIn(past, item.FromMillis, today)
	}
	return item
}

// dropSpent forgets the amendments whose refusal would no longer change anything for the better.
func (d *Draft) dropSpent(l *directory.License) {
	kept := d.inForce(l)
	dropItems(l, func(item *directory.Item) bool {
		if !isAmendment(item) {
			return false
		}
		had, fields := &item.Before, fieldsOf(l, item)
		worse := func(had, gets *license.Contract) bool { return isWorse(had, new(had.Amended(fields, gets))) }
		longer := fields&dateFields != 0 && (endsLater(had, &l.Terms) || l.Terms.AutoRenew && !had.AutoRenew)
		pastDearer := fields&seatsAndFee != 0 && dearerDays(l.Prices, pricesWithout(item), item.FromMillis, d.today(l))
		return !longer && !pastDearer && !worse(had, &kept) && !worse(had, &l.Terms) && !worse(cmp.Or(item.Replaced, had), &l.Terms)
	})
}

// keptRefusals is how many refused items a license keeps for its vendor to see.
const keptRefusals = 10

// note adds an item in place of one with the same name, and forgets those that are long over.
func (d *Draft) note(l *directory.License, item directory.Item) {
	dropItems(l, func(o *directory.Item) bool { return Name(o) == Name(&item) || Deadline(l, o, d.Now) <= d.Now })
	refused := 0
	for i, o := range slices.Backward(l.Deal.Items) {
		if o.RefusedMillis != 0 {
			refused++
		}
		if o.RefusedMillis != 0 && refused > keptRefusals {
			l.Deal.Items = slices.Delete(l.Deal.Items, i, i+1)
		}
	}
	item.NotedMillis, item.Before.Seats.Attributes = d.Now, ""
	l.Deal.Items = append(l.Deal.Items, item)
}

// dropItems removes some of the items that are not refused.
func dropItems(l *directory.License, drop func(*directory.Item) bool) {
	l.Deal.Items = slices.DeleteFunc(slices.Clone(l.Deal.Items), func(item directory.Item) bool { return item.RefusedMillis == 0 && drop(&item) })
}
