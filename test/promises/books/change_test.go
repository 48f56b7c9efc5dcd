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
	Acceptable struct{ Quote quote }
	Refusable  []refusable
}

type refusable struct {
	Item, Kind string
	Until      day
	Quote      quote
}

func (w *world) openChange(c *customer, license string) openChange {
	return append(list[openChange](w, w.owner(c), "/changes?consistency=linearizable&license_id="+license), openChange{})[0]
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
	w.must(w.owner(c), "GET /costs?consistency=linearizable", nil, &costs)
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

// acceptTerms has a customer accept a change that waits, or an offer.
func (w *world) acceptTerms(c *customer, license string, fee, perUse float64) {
	quoted := w.openChange(c, license).Acceptable.Quote
	w.must(w.owner(c), "POST /licenses/"+license+"/accept-price", object{"commit_fee_monthly": fee, "overage_per_use": perUse}, nil)
	w.judgeQuotes(c, license, quoted)
}

// refuseItem reports whether a customer could refuse an item.
func (w *world) refuseItem(c *customer, license, item string) bool {
	listed, quotes := w.openChange(c, license).Refusable, make([]quote, 1)
	refused := w.try(w.owner(c), "POST /licenses/"+license+"/refuse", object{"item": item}, &quotes[0])
	at := slices.IndexFunc(listed, func(r refusable) bool { return r.Item == item })
	if refused != (at >= 0) {
		w.broken("M3, other items are listed than can be refused", "%s of %s is refused: %v; listed are %+v", item, license, refused, listed)
	} else if refused {
		w.judgeQuotes(c, license, append(quotes, listed[at].Quote)...)
	}
	return refused
}

// paid returns the bounds of a deal's last paid day. Its running month is the calendar's or its own, and a void invoice may count.
func (w *world) paid(d *deal) (least, most day) {
	calendar, own := w.today.nextMonth()-1, d.monthOf(w.today).nextMonth()+d.shift()-1
	least, most = d.billedUntil, max(calendar+d.shift(), d.billedUntil)
	if d.since <= w.today {
		least = max(least, min(calendar, own))
	}
	if w.inAdvance {
		most = max(most, d.cycleEnd(w.today.month()))
		if d.since <= w.today {
			least = max(least, d.cycleEnd(d.monthOf(w.today)))
		}
	}
	for _, v := range w.issued {
		for _, l := range v.Lines {
			if l.Product != d.product || l.Kind != "commit" {
				continue
			}
			most = max(most, d.monthOf(l.End).nextMonth()+d.shift()-1)
			if held := w.document(v.Number); held != nil && held.valid() && l.License == d.license && w.billed(d, d.monthOf(l.End)) > 0.001 {
				least = max(least, l.End)
			}
		}
	}
	return min(least, d.end), most
}

// judgeWait judges the last day on which terms wait, given the bounds of the last paid day.
func (w *world) judgeWait(d *deal, t terms, until, least, most day) {
	if !t.worseThan(d.had[0]) || !t.worseThan(d.had[1]) {
		least = 0
	}
	if !t.worseThan(d.had[0]) && !t.worseThan(d.had[1]) && until >= w.today {
		w.broken("M3, terms wait that are no worse", "%+v until %s, after %+v", t, until, d.had)
	} else if max(until, d.since-1) < least || until > most {
		w.broken("M3, worse terms don't wait for the paid days", "%+v until %s, after %+v; paid is %s to %s", t, until, d.had, least, most)
	}
}

// amend has the vendor send a price and the terms that change. From then on the node is held to the terms and the day that its reply names.
func (w *world) amend(d *deal, t terms, correctFrom day) {
	stated, was := t.entitlement(), d.written.entitlement()
	maps.DeleteFunc(stated, func(name string, value any) bool { return name != "pricing" && reflect.DeepEqual(value, was[name]) })
	change := object{"entitlement": stated}
	if d.claims = d.claims && d.waits >= w.today; correctFrom != 0 {
		change["correct_from"] = correctFrom
		d.claims = d.claims || slices.ContainsFunc(d.days[correctFrom:w.today], func(past dayTerms) bool {
			return past.fee < t.fee || 0 < past.most && past.most < t.fee
		})
	}
	least, most := w.paid(d)
	if d.touch(w.today); d.waits >= w.today { // it joins the change that waits
		least, most = min(least, d.waits), max(most, d.waits)
	}
	if d.claims { // dearer past days may be a reason to wait
		d.had[1] = terms{0, t.seats, t.shared}
	}
	l := w.patch(&w.customers[d.buyer], d.license, change)
	until, applies, shown := max(l.InForce.Until, w.today-1), d.had[0], l.InForce.Entitlement.terms()
	w.judgeWait(d, t, until, least, most)
	if shown == d.days[w.today].terms { // an earlier change of the day may stand
		applies = shown
	}
	if l.Entitlement.terms() != t || until >= w.today && shown != applies || l.Entitlement.Pricing.Former.Until != l.InForce.Until {
		w.broken("M3, the vendor is shown other terms than it wrote, or than apply", "%+v, not %+v after %+v", l, t, applies)
	}
	if t.fee < d.billed[w.today][1] { // the vendor may refund a cut
		d.mayHaveBilled(w.today, horizon, t.fee)
	}
	d.set(w.today, applies)
	d.set(until+1, t)
	d.written, d.waits, d.agreed[1] = t, until, max(d.agreed[1], d.since)
	if t.seats > d.had[0].seats {
		d.add("seats", w.today, max(until+1, d.since), d.had[0].seats)
	}
}

// correctFee has the vendor correct the fee of a license from its start. Past days can only get cheaper.
func (w *world) correctFee(d *deal, fee float64) {
	if d.since > w.today {
		return
	}
	w.amend(d, terms{fee, d.written.seats, d.written.shared}, d.since)
	d.mayHaveBilled(d.since, horizon, fee)
	if d.lower(d.since, w.today-1, fee, math.Inf(1)); d.waits < w.today {
		d.lower(d.own(), w.today-1, fee, fee)
		d.had[1] = d.written
	}
}

func (w *world) acceptChanges() {
	for i := range w.deals {
		if d := &w.deals[i]; !d.over && d.waits >= w.today {
			w.acceptTerms(&w.customers[d.buyer], d.license, d.written.fee, usePrice)
			d.agree(w.today, d.written)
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
		w.try(w.owner(c), "PUT "+path, object{"commit_qty": 2 * d.written.seats}, &asked) && w.try(w.vendor, "POST "+path+"/grant", asked, nil) {
		d.agree(w.today, d.written.twice())
	}
}

// replace has the vendor revoke a license on the next day, and generate another for the rest of its term. If that is an offer,
// the customer accepts it three days later or sits it out.
func (w *world) replace(d *deal, c *customer, fee float64, accepts bool) {
	if w.pass(w.today + 1); d.fromDay || d.since >= w.today || d.end <= w.today+3 {
		return
	}
	d.touch(w.today)
	least, most := w.paid(d)
	if least == w.today { // no paid day is left to take the place of
		least = 0
	}
	next, revoked, t := *d, d.days[w.today], terms{fee, d.written.seats, d.written.shared}
	next.since, next.renews, next.written, next.waits = w.today, false, t, 0
	w.revoke(d)
	quoted := w.generate(&next).Quote
	*d = next
	until := w.license(d).OfferUntil
	w.judgeWait(d, t, max(until, w.today-1), least, most)
	d.set(w.today, t)
	if d.agreed[1] = max(until+1, w.today); until < w.today { // the day is billed once, by either license
		d.days[w.today].least, d.days[w.today].most = min(revoked.least, fee), max(revoked.most, fee)
		w.pass(w.today + 1)
		return
	}
	w.judgeQuotes(c, d.license, quoted)
	d.set(w.today, terms{})
	d.set(until+1, t)
	d.days[d.since], d.items[0].seen = revoked, true
	if _, _, granted := w.work(c, d.product, 1, 1); granted {
		w.broken("M3, an offer gives seats", "%s", d.product)
	}
	if w.today+3 <= until && (accepts || until >= d.end) {
		w.pass(w.today + 3)
		w.acceptTerms(c, d.license, fee, usePrice)
		d.agree(w.today, t)
		d.had[1] = t
	} else {
		w.pass(until + 1)
	}
	w.await("an offer is delivered", func() bool { return w.license(d).Status == "provisioned" })
	d.items[0].last = w.today + refusalDays
}

func (w *world) refuseRenewal(d *deal, c *customer) {
	if d.renews && !w.refuseItem(c, d.license, "renewal") {
		w.broken("M3, a renewal can't be refused", "%s", w.refusal)
	}
	d.renews = false
}

// refuse has a customer refuse its license, or the seats or the later end that the vendor adds on the next day.
func (w *world) refuse(d *deal, c *customer, kind string, uses bool, days day) {
	w.pass(w.today + 1)
	before, at := d.written, len(d.items)
	switch {
	case d.over:
	case kind == "license" && !d.items[0].seen && w.today <= d.items[0].last:
		at = 0
	case kind == "seats" && d.waits < w.today && before.seats <= 4:
		w.amend(d, before.twice(), 0)
	case kind == "end":
		w.moveEnd(d, 1)
	}
	if at == len(d.items) {
		return
	}
	it, listed := &d.items[at], w.openChange(c, d.license).Refusable
	at = slices.IndexFunc(listed, func(r refusable) bool { return r.Kind == kind && r.Until == it.last })
	if at < 0 {
		w.giveUp("M3, an item can't be refused for 30 days", "%+v is not among %+v", it, listed)
	}
	if uses {
		w.pass(it.first)
		w.use(d, c, d.days[w.today].seats+1)
	}
	if w.pass(w.today + days); d.over || kind == "end" && d.renews && it.first <= w.today {
		return // the promises don't say whether the earlier term would have renewed
	}
	if refused := w.refuseItem(c, d.license, listed[at].Item); refused != (w.today <= it.last) {
		w.giveUp("M3, an item can't be refused for 30 days", "%+v is refused: %v", it, refused)
	} else if refused {
		d.takeOut(it, before, w.today)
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
		d.keepBilled(max(from, d.own()))
	case "end":
		d.end = from - 1
	case "seats":
		d.set(from, before)
		d.written, d.changed = before, today
	}
}
