package books

import (
	"fmt"
	"math"
	"slices"
)

// offer is a sale that a history has in store.
type offer struct {
	buyer, months      int
	begins             day // from today. Long ago, the vendor's earlier system has billed the past months, or if prepaid all
	fromFirst, fromDay bool
	cycle              string
	prepaid            bool
	renews, waits      bool
	shared             bool
	fee                float64
}

func (w *world) sell(o offer) {
	c := &w.customers[o.buyer]
	if c.left {
		return
	}
	if c.key == "" {
		w.signUpWithAdmin(c)
	}
	w.sales++
	d := deal{product: fmt.Sprint("p", w.sales), buyer: o.buyer, cycle: o.cycle, fromDay: o.fromDay, start: w.today + o.begins, months: o.months, renews: o.renews}
	if o.fromFirst || d.start.time().Day() > 28 {
		d.start = d.start.month()
	}
	if d.start.plus(d.months) <= w.today {
		d.months = 12
	}
	d.end = d.start.plus(d.months) - 1
	if d.since = d.start; o.begins < -31 {
		if d.billedUntil = d.monthOf(w.today) + d.shift() - 1; o.prepaid {
			d.billedUntil = d.end
		}
	}
	d.agree(0, terms{o.fee, 2, o.shared})
	d.lower(d.billedUntil+1, c.accepted-1, 0, 0)
	w.generate(&d)
	w.say("%s from %s to %s", d.product, d.start, d.end)
	if w.deals = append(w.deals, d); !o.waits {
		w.accept(o.buyer)
	}
}

func (t terms) entitlement() object {
	return object{
		"commit_qty": t.seats, "max_overage": overageSeats, "total_licenses": t.seats + overageSeats,
		"pricing":    object{"commit_fee_monthly": t.fee, "overage_per_use": usePrice, "currency": "EUR"},
		"seat_terms": object{"share": map[bool]string{false: "none", true: "user"}[t.shared]},
	}
}

func (w *world) generate(d *deal) (l license) {
	c, opportunity := &w.customers[d.buyer], fmt.Sprint("SF-", w.step)
	contract := object{"start_date": d.since, "end_date": d.end, "auto_renew": d.renews, "billing_cycle": d.cycle}
	if d.fromDay {
		contract["cycle_start"] = "start_date"
	}
	if d.billedUntil >= d.since {
		contract["billed_until"] = d.billedUntil
	}
	first := d.billed[d.since]
	for at := d.since; at <= d.billedUntil; at++ {
		d.billed[at] = [2]float64{d.written.fee, d.written.fee}
	}
	if d.license != "" { // either license may bill the day of a replacement
		d.billed[d.since] = first
		d.mayHaveBilled(d.since, d.since, d.written.fee)
	}
	w.must(w.vendor, "POST /licenses/generate", object{
		"crm_opportunity_id": opportunity, "customer": object{"crm_account_id": c.account(), "name": c.id, "tenant_id": c.id},
		"product": object{"id": d.product, "name": d.product}, "contract": contract, "entitlement": d.written.entitlement(),
	}, &l)
	w.give("a license id", l.ID, opportunity)
	d.replaced = slices.Concat(d.replaced, d.items)
	d.license, d.items, d.delivered = l.ID, nil, w.today
	d.add("license", w.today, d.since, 0)
	return l
}

// accept has a customer accept the vendor. It owes nothing for the days before.
func (w *world) accept(buyer int) {
	c := &w.customers[buyer]
	if c.accepted != 0 || !slices.ContainsFunc(w.deals, func(d deal) bool { return d.buyer == buyer && !d.over }) {
		return
	}
	w.must(w.admin(c), "POST /vendors/tool-de/accept", nil, nil)
	c.accepted = w.today
	for i := range w.deals {
		if d := &w.deals[i]; d.buyer == buyer {
			w.await("a license is provisioned", func() bool { return w.license(d).Status != "waiting_for_tenant" })
			d.items[0].seen, d.items[0].last, d.delivered = true, max(w.today, d.since)+refusalDays, w.today
			if d.lower(d.billedUntil+1, w.today-1, 0, 0); d.over { // the offer has lapsed
				d.end = 0
			}
		}
	}
}

// with calls act for one of the deals that are in force or about to be.
func (w *world) with(n int, act func(*deal, *customer)) {
	for i := range w.deals {
		d := &w.deals[(n+i)%len(w.deals)]
		if c := &w.customers[d.buyer]; !d.over && c.accepted != 0 {
			w.say("%s", d.product)
			act(d, c)
			return
		}
	}
}

// own returns the first day that only the latest license can bill.
func (d *deal) own() day {
	if d.since > d.start {
		return d.since + 1
	}
	return d.start
}

func (w *world) moveEnd(d *deal, months int) {
	end := max((d.end+1).month().plus(months), w.today.nextMonth(), d.start.nextMonth()) - 1
	if d.renews { // chains have the renewals that move the first day of a month
		end += d.shift()
	}
	if w.try(w.vendor, "PATCH /licenses/"+d.license, object{"contract": object{"end_date": end}}, nil) {
		if end > d.end {
			d.add("end", w.today, d.end+1, 0)
		}
		d.end, d.renews = end, d.renews && (end >= d.end || w.old)
	}
}

func (w *world) revoke(d *deal) {
	w.must(w.vendor, "POST /licenses/"+d.license+"/revoke", nil, nil)
	d.end, d.renews, d.over = w.today, false, true
}

func (w *world) annul(d *deal) {
	w.must(w.vendor, "POST /licenses/"+d.license+"/annul", nil, nil)
	d.end, d.renews, d.over = d.own()-1, false, true
}

// use has one user start two programs, the second with one seat, and end them.
func (w *world) use(d *deal, c *customer, count int) {
	if d.since > w.today {
		return
	}
	t, inUse := d.days[w.today].terms, count
	if t.shared {
		inUse--
	}
	overage, shared, granted := w.work(c, d.product, 1, count-1, 1)
	if !granted || overage != max(0, inUse-t.seats) || shared != count-inUse {
		w.broken("M3, the seats are not those that go with the fee", "granted: %v; of %d seats %d are overage and %d shared, under %+v", granted, count, overage, shared, t)
	}
	for i := range d.items {
		it := &d.items[i]
		it.needed = it.needed || it.kind != "amendment" && it.first <= w.today && min(inUse, t.seats) > it.above
	}
	d.overage += float64(overage * usePrice)
}

// work has each of some users start programs with so many seats. It ends them all, and returns what they got.
func (w *world) work(c *customer, product string, users int, counts ...int) (overage, shared int, granted bool) {
	program := caller{c.id + ".localhost", c.key}
	for i, count := range slices.Repeat(counts, users) {
		var lease struct {
			ID      string `json:"lease_id"`
			Overage int    `json:"overage_count"`
			Shared  int    `json:"shared_count"`
		}
		if !w.try(program, "POST /licenses/checkout", object{"product_id": product, "user": fmt.Sprint("user", i/len(counts)), "count": count}, &lease) {
			return overage, shared, false
		}
		defer w.must(program, "POST /licenses/return", object{"lease_id": lease.ID}, nil)
		w.leases++
		w.give("a lease id", c.id+" "+lease.ID, fmt.Sprint("checkout ", w.leases))
		overage, shared, c.used = overage+lease.Overage, shared+lease.Shared, true
	}
	return overage, shared, true
}

// takeBack takes back one use of a month.
func (w *world) takeBack(d *deal, month day) {
	type record struct {
		ID   string `json:"record_id"`
		Uses int
	}
	for _, r := range list[record](w, w.vendor, "/billing/overage/records?license_id="+d.license+"&period="+month.period()) {
		if r.Uses > 0 && w.try(w.vendor, "POST /billing/overage/records/"+r.ID+"/adjust", object{"license_id": d.license, "uses": 1, "reason": "Goodwill"}, nil) {
			d.overage -= usePrice
			return
		}
	}
}

// leave has a customer end its licenses or delete its tenant. It owes their terms, without the unused items that it can refuse,
// also of licenses that are over.
func (w *world) leave(buyer int, deletes bool) {
	c := &w.customers[buyer]
	if c.accepted == 0 || c.left {
		return
	}
	if c.left = true; deletes {
		var deletion struct {
			At day `json:"deletes_at"`
		}
		w.must(w.owner(c), "POST /deletion", object{"tenant_id": c.id}, &deletion)
		c.deleted = deletion.At + 1
	} else {
		w.must(w.admin(c), "POST /vendors/tool-de/block", object{"end_licenses": true}, nil)
	}
	for i := range w.deals {
		if d := &w.deals[i]; d.buyer == buyer {
			d.lower(d.end+1, horizon-1, 0, math.Inf(1))
			for _, it := range d.replaced {
				if !it.needed && it.last >= w.today {
					d.lower(it.first, d.since, 0, math.Inf(1))
				}
			}
			for _, it := range d.items {
				switch {
				case it.needed || it.last < w.today:
				case it.kind == "license" && !it.seen && !deletes:
					d.keepBilled(d.own(), horizon)
				default: // what remains of the other terms is left to TestDeal
					d.lower(it.first, horizon-1, 0, math.Inf(1))
				}
			}
			d.renews, d.over = d.renews && deletes && w.old && !d.over, true
		}
	}
}

// waive has the vendor let off those who have left.
func (w *world) waive() {
	for i := range w.deals {
		d := &w.deals[i]
		if c := &w.customers[d.buyer]; c.left && c.deleted <= w.today && w.license(d).OwedUntil > w.today {
			w.must(w.vendor, "POST /licenses/"+d.license+"/waive", nil, nil)
			d.end = min(d.end, w.today)
		}
	}
}

func (w *world) settings() object {
	return object{"seller": w.seller, "tax_rate": w.rates[horizon-1], "draft_days": w.draftDays, "fees_in_advance": w.inAdvance, "payment_days": 14}
}

func (w *world) putSettings() { w.must(w.vendor, "PUT /billing/settings", w.settings(), nil) }

func (w *world) setRate(rate float64, from day) {
	if rate == w.rates[horizon-1] {
		return
	}
	for at := from; at < horizon; at++ {
		w.rates[at] = rate
	}
	settings := w.settings()
	settings["tax_rate_from"] = from
	w.must(w.vendor, "PUT /billing/settings", settings, nil)
}

// enter has the vendor enter a customer's address, and perhaps an order for each license.
func (w *world) enter(buyer int, p party, orders bool) {
	c, each := &w.customers[buyer], []object{}
	for i := range w.deals {
		if d := &w.deals[i]; orders && d.buyer == buyer {
			each = append(each, object{"license_id": d.license, "purchase_order": "PO-" + d.product})
		}
	}
	if c.key != "" && w.try(w.vendor, "PUT /billing/buyer?customer="+c.account(), object{"buyer": p, "license_orders": each}, nil) {
		c.entered = p
	}
}

func (w *world) connect() {
	w.must(w.vendor, "PATCH /settings", object{"invoice_webhook": object{"url": w.system.URL, "bearer_token": "a-secret-of-the-system"}}, nil)
	w.hooked = true
}

func (w *world) runMonth(month day) {
	w.named[month.month()] = true
	w.must(w.vendor, "POST /billing/invoices/run?period="+month.period(), nil, nil)
}

// withInvoice calls act for one of the latest valid documents that the node has.
func (w *world) withInvoice(n int, act func(document)) {
	valid := slices.DeleteFunc(slices.Clone(w.documents[len(w.lost):]), func(v document) bool { return !v.valid() })
	if len(valid) > 0 {
		v := valid[len(valid)-1-n%len(valid)]
		w.say("%s", v.Number)
		act(v)
	}
}

func (w *world) void(v document, replace bool) {
	w.must(w.vendor, "POST /billing/invoices/"+v.ID+"/void", nil, nil)
	if v.Corrects != "" {
		w.withdrawn = append(w.withdrawn, v.Number)
	}
	if replace {
		w.runMonth(v.Period)
	}
}

const goodwill = "Goodwill "

func (w *world) ownLine(amount float64) object {
	return object{"items": []object{{"description": fmt.Sprint(goodwill, w.step), "amount": amount}}}
}

func (w *world) credit(v document, amount float64) {
	w.try(w.vendor, "POST /billing/invoices/"+v.ID+"/credit", w.ownLine(amount), nil)
}

// discount adds a line to one of the drafts that wait.
func (w *world) discount(n int) {
	var waiting struct{ Items []document }
	w.must(w.vendor, "GET /billing/drafts", nil, &waiting)
	if drafts := waiting.Items; len(drafts) > 0 {
		w.try(w.vendor, "PUT /billing/drafts/"+drafts[n%len(drafts)].ID+"/corrections", w.ownLine(-7), nil)
	}
}
