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
	if Waits(l, d.Now) {
		d.noteChange(l, d.inForce(l), l.Terms.Former.UntilMillis)
	}
}

// noteChange notes that the written terms take the place of others on a day, if they are worse and have no item.
func (d *Draft) noteChange(l *directory.License, had license.Contract, from int64) {
	noted := slices.ContainsFunc(l.Deal.Items, func(o directory.Item) bool { return o.RefusedMillis == 0 && o.FromMillis == from && !isLateRenewal(&o) })
	if isWorse(&had, &l.Terms) && !noted {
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
		item.Before.AutoRenew = was.Renews() // or else only the item has given these days
	}
	if worse || movesStart(was, next) {
		d.note(next, d.joined(was, next, item))
	}
	d.dropSpent(next)
}

func movesStart(was, next *directory.License) bool {
	return next.Terms.StartMillis != was.Terms.StartMillis
}

// itemTerms completes an item with the terms, other than dates, that an amendment changes. It reports whether they are worse
// than what the customer knew of or has asked for.
func (d *Draft) itemTerms(was, next *directory.License, c *directory.AmendLicense, item *directory.Item) (worse bool) {
	e, today := d.effectOf(was, next, item.FromMillis), d.today(next)
	backdatesFees := item.FromMillis < today && !slices.Equal(was.Prices, next.Prices)
	item.Before, item.Fields = e.had, together(e.fields)
	if backdatesFees {
		item.Fields |= together(seatsAndFee)
	}
	if scheduled := differences(new(d.inForce(was)), &was.Terms); item.Fields&scheduled != 0 {
		item.Replaced = new(was.Terms)
	}
	gets := e.known.Amended(item.Fields, &e.gets)
	expected, requested := request(e.known, &gets, c)

	next.Deal.Morning, next.Deal.MorningMillis = new(d.morning(was)), midnight(d.Now)
	if backdatesFees || requested { // the next change of today is compared with this one
		next.Deal.Morning = nil
	}
	return isWorse(&expected, &gets) || dearerDays(next.Prices, was.Prices, item.FromMillis, today)
}

// effect is what an amendment does on its first day. Say that a fee of 1,000 is scheduled to become 1,200, and an amendment
// makes that 1,100. The customer had 1,000, knew of 1,200, and gets 1,100, which is no worse.
type effect struct {
	had, known, gets license.Contract
	fields           license.AmendFields // those that it changes
}

// effectOf returns the effect of an amendment that applies from a day.
func (d *Draft) effectOf(was, next *directory.License, from int64) effect {
	kept := d.inForce(next)
	changedToday := differences(new(d.inForce(was)), &kept)
	if from <= d.today(next) {
		morning := d.morning(was)
		return effect{had: morning, known: morning, gets: kept, fields: changedToday}
	}
	e := effect{had: kept, known: kept, gets: next.Terms, fields: changedToday}
	if from == was.Terms.Former.UntilMillis { // it is merged into the scheduled change
		e.known = was.Terms
	}
	if news := differences(&e.known, &e.gets); news != 0 {
		e.fields = news | differences(&e.had, &e.gets)
	}
	return e
}

// addedTime returns the first day that an amendment adds to a contract, or 0. It also records the term that binds the customer,
// which only silence after a later end makes longer.
func (d *Draft) addedTime(was, next *directory.License) (begins int64) {
	had, gets, bound := &was.Terms, &next.Terms, d.agreedEnd(was)
	movesEnd := gets.EndMillis != had.EndMillis
	cycleBinds := gets.Cycle != had.Cycle && gets.EndMillis == 0 // without an end, the customer is bound for a cycle
	switch {
	case movesEnd && gets.EndMillis > bound:
		next.Deal.BoundMillis = 0
	case movesEnd || cycleBinds:
		next.Deal.BoundMillis = bound
	}
	begins = cmp.Or(had.EndMillis, bound)
	addsDays := endsLater(had, gets) && (gets.EndMillis == 0 || gets.EndMillis > begins)
	// A renewal that is turned on shortly before it begins, or after it was refused, counts as a later end.
	refused := slices.ContainsFunc(was.Deal.Items, func(o directory.Item) bool { return o.RefusedMillis != 0 && o.FromMillis == begins })
	suddenRenewal := turnsRenewalOn(had, gets) && (refused || begins-d.Now < Notice)
	if !addsDays && !suddenRenewal {
		return 0
	}
	return begins
}

// agreedEnd returns the end of the term that binds the customer, without days that it can still refuse.
func (d *Draft) agreedEnd(l *directory.License) int64 {
	agreed, open := *l, OpenItems(l, d.Now)
	if at := slices.IndexFunc(open, func(o directory.Item) bool { return o.Kind == core.ItemEnd }); at >= 0 {
		agreed.Terms.EndMillis, agreed.Deal.BoundMillis = open[at].Before.EndMillis, open[at].BoundMillis
	}
	return agreed.BoundUntil(d.Now)
}

func turnsRenewalOn(had, gets *license.Contract) bool { return gets.AutoRenew && !had.AutoRenew }

// joined returns an amendment's item together with the open ones whose first day it covers, and takes those out. Among them may
// be the license itself.
func (d *Draft) joined(was, next *directory.License, item directory.Item) directory.Item {
	first, today := item.FromMillis, d.today(next)
	isScheduled := first > today && first == next.Terms.Former.UntilMillis
	mailed := was.Prices // of each past day, the price that the customer was told by then
	for _, o := range slices.Backward(OpenItems(was, d.Now)) {
		covered := first <= o.FromMillis && o.FromMillis <= max(first, today)
		movesAlong := isScheduled && o.FromMillis == was.Terms.Former.UntilMillis // only one change is scheduled
		if joins := isAmendment(&o) && (covered || movesAlong); !joins {
			continue
		}
		d.absorb(was, &item, &o)
		if o.Prices != nil {
			mailed = overlaid(mailed, o.FromMillis, midnight(o.NotedMillis), o.Prices)
		}
		dropItems(next, func(other *directory.Item) bool { return Name(other) == Name(&o) })
	}
	item.Kind = kindOf(&item, &next.Terms)
	_, isNew := OpenItem(was, string(core.ItemLicense), d.Now)
	if joinsLicense := isNew && first == next.Terms.StartMillis || movesStart(was, next); joinsLicense {
		item = directory.Item{Kind: core.ItemLicense, FromMillis: next.Terms.StartMillis}
	}
	if item.FromMillis < today {
		item.Prices = pricesIn(mailed, item.FromMillis, today)
	}
	return item
}

// absorb makes an open item part of a new one, so that refusing the new one takes back both.
func (d *Draft) absorb(was *directory.License, item, open *directory.Item) {
	fields := fieldsOf(was, open)
	item.Before, item.Fields = item.Before.Amended(fields, &open.Before), item.Fields|fields
	// A scheduled change that is now part of the item must not be scheduled again when that is refused.
	wasScheduled := open.FromMillis == was.Terms.Former.UntilMillis && fields&grantFields != 0
	if open.Replaced != nil || wasScheduled {
		item.Replaced = open.Replaced
	}
	if fields&dateFields != 0 {
		item.FromMillis = min(item.FromMillis, cmp.Or(open.Before.EndMillis, open.FromMillis))
		item.BoundMillis, item.TermMonths, item.TermDays = open.BoundMillis, open.TermMonths, open.TermDays
	}
	item.FirstNotedMillis = min(cmp.Or(item.FirstNotedMillis, d.Now), cmp.Or(open.FirstNotedMillis, open.NotedMillis))
}

// dropSpent forgets the amendments whose refusal would no longer change anything for the better.
func (d *Draft) dropSpent(l *directory.License) {
	dropItems(l, func(item *directory.Item) bool { return isAmendment(item) && !d.worthRefusing(l, item) })
}

// worthRefusing reports whether a license is still longer or worse for an amendment, on any of its days.
func (d *Draft) worthRefusing(l *directory.License, item *directory.Item) bool {
	had, written, fields := &item.Before, &l.Terms, fieldsOf(l, item)
	worse := func(had, gets *license.Contract) bool { return isWorse(had, new(had.Amended(fields, gets))) }
	longer := fields&dateFields != 0 && (endsLater(had, written) || turnsRenewalOn(had, written))
	dearerInPast := fields&seatsAndFee != 0 && dearerDays(l.Prices, pricesWithout(item), item.FromMillis, d.today(l))
	worseToday := worse(had, new(d.inForce(l)))
	worseLater := worse(had, written) || worse(cmp.Or(item.Replaced, had), written)
	return longer || dearerInPast || worseToday || worseLater
}

// maxRefusals is how many refused items a license holds for its vendor to see.
const maxRefusals = 10

// note adds an item in place of one with the same name, and forgets those that are long over.
func (d *Draft) note(l *directory.License, item directory.Item) {
	dropItems(l, func(o *directory.Item) bool { return Name(o) == Name(&item) || Deadline(l, o, d.Now) <= d.Now })
	refused := 0
	for i, o := range slices.Backward(l.Deal.Items) {
		if o.RefusedMillis != 0 {
			refused++
		}
		if o.RefusedMillis != 0 && refused > maxRefusals {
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
