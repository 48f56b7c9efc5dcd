package books

import (
	"maps"
	"math"
	"reflect"
	"slices"
)

type entitlement struct {
	Seats   int `json:"commit_qty"`
	Pricing struct {
		Fee    float64 `json:"commit_fee_monthly"`
		Former struct{ Until day }
	}
	SeatTerms  object `json:"seat_terms"`
	Metering   object
	Attributes object
	Weights    []object
}

func (e entitlement) terms() terms {
	return terms{e.Pricing.Fee, e.Seats, e.SeatTerms["share"] == "user"}
}

type quote struct {
	ThisMonth float64 `json:"this_month"`
}

// openChange is what a customer can accept or refuse of a license.
type openChange struct {
	Acceptable struct {
		ID    string `json:"change_id"`
		Quote quote
	}
	Refusable []refusable
}

type refusable struct {
	Item, Kind string
	Until      day
	Quote      quote
}

func (w *world) openChange(c *customer, license string) openChange {
	return append(list[openChange](w, w.admin(c), "/changes?consistency=linearizable&license_id="+license), openChange{})[0]
}

// monthFee returns the fee of a license in the costs of the running month.
func (w *world) monthFee(c *customer, license string) (fee float64) {
	var costs struct {
		Vendors []struct {
			Products []struct {
				License string  `json:"license_id"`
				Fee     float64 `json:"commit_fee"`
			}
		}
	}
	w.must(w.admin(c), "GET /costs?consistency=linearizable", nil, &costs)
	for _, v := range costs.Vendors {
		for _, p := range v.Products {
			if p.License == license {
				fee += p.Fee
			}
		}
	}
	return fee
}

// judgeQuotes holds the quotes of a change against the costs after it.
func (w *world) judgeQuotes(c *customer, license string, quotes ...quote) {
	if fee := w.monthFee(c, license); slices.ContainsFunc(quotes, func(q quote) bool { return differ(q.ThisMonth, fee) }) {
		w.broken("M3, a month costs another fee than was quoted", "%s: %.2f, not %.2f", license, fee, quotes)
	}
}

// patch amends a license after asking for a quote.
func (w *world) patch(c *customer, id string, change object) (l license) {
	var before quote
	w.must(w.vendor, "POST /licenses/"+id+"/quote", change, &before)
	w.must(w.vendor, "PATCH /licenses/"+id, change, &l)
	w.judgeQuotes(c, id, before, l.Quote)
	return l
}

// awaitTerms waits until a customer has the seats and the sharing of a change that has become due.
func (w *world) awaitTerms(c *customer, license string, t terms) {
	w.await("a change that has waited applies", func() bool {
		var has entitlement
		w.must(caller{c.id + ".localhost", c.key}, "GET /licenses/"+license+"?consistency=linearizable", nil, &has)
		return has.Seats == t.seats && has.terms().shared == t.shared
	})
}

// acceptTerms has a customer accept a scheduled change.
func (w *world) acceptTerms(c *customer, license string, fee, perUse float64) {
	quoted := w.openChange(c, license).Acceptable.Quote
	w.must(w.admin(c), "POST /licenses/"+license+"/accept-price", object{"commit_fee_monthly": fee, "overage_per_use": perUse}, nil)
	w.judgeQuotes(c, license, quoted)
}

// refuseItem reports whether a customer could refuse an item.
func (w *world) refuseItem(c *customer, license, item string) bool {
	listed, quotes := w.openChange(c, license).Refusable, make([]quote, 1)
	refused := w.try(w.admin(c), "POST /licenses/"+license+"/refuse", object{"item": item}, &quotes[0])
	at := slices.IndexFunc(listed, func(r refusable) bool { return r.Item == item })
	if refused != (at >= 0) {
		w.broken("M3, other items are listed than can be refused", "%s of %s is refused: %v; listed are %+v", item, license, refused, listed)
	} else if refused {
		w.judgeQuotes(c, license, append(quotes, listed[at].Quote)...)
	}
	return refused
}

// defaultDay returns the day from which terms apply if the vendor names none.
func (w *world) defaultDay(d *deal, t terms) day {
	has := d.days[max(w.today, d.since)].terms
	adds := t.seats > max(has.seats, d.written.seats)
	corrects := (has.fee > d.had.fee || has.worseThan(d.had)) && (has.fee != d.had.fee || has.seats != d.had.seats && t.seats != has.seats || has.shared != d.had.shared && t.shared != has.shared)
	switch {
	case d.scheduled(w.today) && !adds:
		return d.waits + 1
	case adds, corrects, !t.worseThan(d.had), d.since > w.today, d.delivered == w.today:
		return w.today
	}
	end := d.cycleEnd(d.monthOf(w.today))
	if d.renews && !w.old { // a renewal begins a cycle
		end = min(end, d.end)
	}
	return max(end, d.billedUntil) + 1
}

// amend has the vendor send a price and the terms that change, perhaps with a day in a field.
func (w *world) amend(d *deal, t terms, field string, named day) {
	stated, was := t.entitlement(), d.written.entitlement()
	maps.DeleteFunc(stated, func(name string, value any) bool { return name != "pricing" && reflect.DeepEqual(value, was[name]) })
	change, today := object{"entitlement": stated}, max(w.today, d.since)
	d.touch(w.today)
	from, applies, scheduled := w.defaultDay(d, t), d.days[today].terms, d.scheduled(w.today)
	if field != "" {
		change[field], from = named, max(named, d.since)
	}
	before, until := applies, from-1
	if from <= today { // what it states applies at once, and the rest when it would have
		applies, until = applies.with(d.written, t), map[bool]day{true: d.waits}[scheduled]
	} else if field == "" && !scheduled && applies.seats == d.had.seats && !applies.worseThan(d.had) { // today's cut was a slip
		applies.fee = d.had.fee
	}
	if applies == t {
		until = 0
	}
	l := w.patch(&w.customers[d.buyer], d.license, change)
	if l.Entitlement.terms() != t || l.InForce.Until != until || until != 0 && l.InForce.Entitlement.terms() != applies || l.Entitlement.Pricing.Former.Until != until {
		w.broken("M3, a change applies from another day, or in part", "%+v, not %+v until %s and then %+v", l, applies, until, t)
	}
	if t.fee < d.billed[today][1] || today == d.since { // the vendor may refund a cut, or has corrected what it billed
		d.mayHaveBilled(today, horizon, t.fee)
	}
	if from < today {
		d.correct(from, today, t.fee)
		d.had = applies
	}
	d.set(today, applies)
	if until != 0 {
		d.set(until+1, t)
	}
	if t != before || from < today { // which of these can be refused is left to TestDeal and TestStories
		d.add("amendment", w.today, max(from, d.since), before.seats)
	}
	d.written, d.waits = t, until
}

// correct gives some past days another fee, unless they are free.
func (d *deal) correct(from, until day, fee float64) {
	d.mayHaveBilled(from, horizon, fee)
	for at := from; at < until; at++ {
		switch t := &d.days[at]; {
		case at < d.own(): // either license may bill it
			t.least, t.most = min(t.least, fee), max(t.most, fee)
		case t.most > 0:
			t.least, t.most = fee, fee
		}
	}
}

func (w *world) acceptChanges() {
	for i := range w.deals {
		if d := &w.deals[i]; !d.over && d.scheduled(w.today) {
			if has, t := d.days[max(w.today, d.since)].terms, d.written; t.fee < has.fee || t.fee == has.fee && t.seats > has.seats {
				if w.openChange(&w.customers[d.buyer], d.license).Acceptable.ID != "" {
					w.broken("M3, a cheaper change can be brought forward", "%s: %+v after %+v", d.product, t, has)
				}
				continue
			}
			w.acceptTerms(&w.customers[d.buyer], d.license, d.written.fee, usePrice)
			d.agree(max(w.today, d.since), d.written)
		}
	}
}

// askForSeats has a customer who knows its price ask for twice the seats, and the vendor grant them at twice the fee.
func (w *world) askForSeats(d *deal, c *customer) {
	var asked struct {
		ID string `json:"request_id"`
	}
	path := "/licenses/" + d.license + "/seat-request"
	if d.written.seats <= 4 && d.waits < w.today &&
		w.try(w.admin(c), "PUT "+path, object{"commit_qty": 2 * d.written.seats}, &asked) && w.try(w.vendor, "POST "+path+"/grant", asked, nil) {
		d.agree(w.today, d.written.twice())
	}
}

// replace has the vendor revoke a license on the next day, and generate another for the rest of its term.
func (w *world) replace(d *deal, c *customer, fee float64) {
	if w.pass(w.today + 1); d.fromDay || d.since >= w.today || d.end <= w.today+3 {
		return
	}
	next, revoked, t := *d, d.days[w.today], terms{fee, d.written.seats, d.written.shared}
	next.since, next.renews, next.written, next.waits = w.today, false, t, 0
	w.revoke(d)
	w.generate(&next)
	*d = next
	d.set(w.today, t)
	d.days[w.today].least, d.days[w.today].most = min(revoked.least, fee), max(revoked.most, fee) // either license bills the day
	w.use(d, c, 2)
	w.pass(w.today + 1)
}

func (w *world) refuseRenewal(d *deal, c *customer) {
	if d.renews && !w.refuseItem(c, d.license, "renewal") {
		w.broken("M3, a renewal can't be refused", "%s", w.refusal)
	}
	d.renews = false
}

// refuse has a customer refuse its license, or the added seats, the cut or the later end that the vendor enters on the next day.
func (w *world) refuse(d *deal, c *customer, kind string, uses bool, days day) {
	w.pass(w.today + 1)
	before, at := d.written, len(d.items)
	switch {
	case d.over:
	case kind == "license" && !d.items[0].seen && w.today <= d.items[0].last:
		at = 0
	case d.scheduled(w.today), slices.ContainsFunc(d.items, func(it item) bool { return it.first >= w.today }): // the two would be one item
	case kind == "seats" && before.seats <= 4:
		w.amend(d, before.twice(), "", 0)
		d.items[at].kind = kind
	case kind == "cut" && before.seats > 1 && !w.old:
		w.amend(d, terms{math.Round(before.fee / 2), before.seats / 2, before.shared}, "effective_date", w.today)
		d.items[at].kind = kind
	case kind == "end":
		w.moveEnd(d, 1)
	}
	if at == len(d.items) {
		return
	}
	it, listed := d.items[at], w.openChange(c, d.license).Refusable
	shown := slices.IndexFunc(listed, func(r refusable) bool {
		return (r.Kind == kind || kind == "cut" && r.Kind == "seats") && r.Until == it.last
	})
	if shown < 0 {
		w.giveUp("M3, an item can't be refused for 30 days", "%+v is not among %+v", it, listed)
	}
	overage := d.overage
	if uses {
		w.pass(it.first)
		w.use(d, c, max(d.days[w.today].seats, before.seats)+1)
	}
	if w.pass(w.today + days); d.over || kind == "end" && d.renews && it.first <= w.today {
		return // the promises don't say whether the earlier term would have renewed
	}
	if refused := w.refuseItem(c, d.license, listed[shown].Item); refused != (w.today <= it.last) {
		w.giveUp("M3, an item can't be refused for 30 days", "%+v is refused: %v", it, refused)
	} else if refused {
		if kind == "cut" && d.overage > overage { // one seat above the earlier commitment was asked for, unless it was shared
			d.overage = overage + map[bool]float64{false: usePrice}[before.shared]
		}
		d.takeOut(&d.items[at], before, w.today)
		w.pass(w.today + 1)
	}
}

// takeOut lets the terms before a refused item return.
func (d *deal) takeOut(it *item, before terms, today day) {
	from := it.first
	if it.needed {
		from = today + 1
	}
	switch it.last = 0; it.kind {
	case "license":
		d.end, d.renews, d.over = min(d.end, max(from-1, d.own()-1, d.billedUntil)), false, true
		d.keepBilled(max(from, d.own()), horizon)
		d.keepBilled(d.own(), d.delivered)
	case "end":
		d.end = from - 1
	case "seats", "cut":
		d.set(from, before)
		d.written = before
	}
}
