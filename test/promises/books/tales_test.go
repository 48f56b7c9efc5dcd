package books

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// tale is a fixed history of one product in 2028, with what its invoices come to in the end.
type tale struct {
	name  string
	buyer int
	euros float64
	tell  func(*teller)
}

var tales = []tale{
	{"more seats in proportion", 0, 3*1000 + 5500 + 8*10000, func(s *teller) {
		id := s.sell(5, 1000)
		s.on("04-16").amend(id, seats(50, 10000)).has(50)
	}},
	{"more seats within billed_until", 0, 3*1000 + 6*2000, func(s *teller) {
		id := s.sell(5, 1000, contract("billed_until", "2028-06-30"))
		s.on("04-01").amend(id, seats(10, 2000)).has(10)
	}},
	{"billed_until moves on after more seats", 0, 2.5 * 1000, func(s *teller) {
		id := s.sell(5, 1000, contract("billed_until", "2028-06-30"))
		s.on("04-16").amend(id, seats(10, 2000)).on("06-10").patch(s.buyer, id, object{"contract": object{"billed_until": "2028-12-31"}})
	}},
	{"an accepted raise within billed_until", 0, 6 * 500, func(s *teller) {
		id := s.sell(5, 1000, contract("billed_until", "2028-12-31"))
		s.on("04-16").amend(id, seats(5, 1500)).on("07-01").accept(id, 1500)
	}},
	{"seats within billed_until are refused after use", 0, 1550 + 1000, func(s *teller) {
		id := s.sell(5, 1000, contract("billed_until", "2028-12-31"))
		s.on("04-16").amend(id, seats(36, 4100)).has(36).on("05-10").refuses(id, s.item(id, "seats"), true)
	}},
	{"a license within billed_until is refused with its added seats", 0, 0, func(s *teller) {
		id := s.sell(5, 1000, contract("billed_until", "2028-12-31"))
		s.on("01-10").amend(id, seats(50, 10000)).refuses(id, "license", true)
	}},
	{"a corrected import, and then more seats", 0, 9 * 1000, func(s *teller) {
		id := s.sell(5, 10000, contract("billed_until", "2028-12-31"))
		s.on("01-10").patch(s.buyer, id, object{"entitlement": seats(5, 1000), "correct_from": "2028-01-01"})
		s.on("04-01").amend(id, seats(10, 2000))
	}},
	{"a cut within billed_until, and then more seats", 0, 6 * 800, func(s *teller) {
		id := s.sell(5, 1000, contract("billed_until", "2028-12-31"))
		s.on("04-16").amend(id, seats(5, 800)).on("07-01").amend(id, seats(10, 1600))
	}},
	{"a billed fee is corrected before its start", 0, 0, func(s *teller) {
		s.amend(s.sell(5, 100, contract("start_date", "2028-03-01"), contract("billed_until", "2028-12-31")), seats(5, 1000))
	}},
	{"an annulled license's replacement is refused after use", 0, 3*1000 + 500, func(s *teller) {
		id := s.sell(5, 1000)
		id = s.on("04-01").post(id, "annul").sell(5, 1000, contract("start_date", "2028-01-01"))
		s.on("04-15").has(5).refuses(id, "license", true)
	}},
	{"seats are refused while they are in use", 0, 12000 + 500, func(s *teller) {
		id := s.sell(5, 1000, dailyPeak)
		s.on("04-01").amend(id, seats(10, 2000)).on("04-15").while(10, func() { s.refuses(id, s.item(id, "seats"), true) })
	}},
	{"an add-on is refused while it is in use", 0, 12000 + 500, func(s *teller) {
		s.sell(5, 1000, dailyPeak)
		id := s.on("04-01").sell(5, 1000, addOn)
		s.on("04-15").while(10, func() { s.refuses(id, "license", true) })
	}},
	{"an add-on while narrower sharing waits", 0, 12000 + 8.5*200 + 12*500, func(s *teller) {
		monthly := contract("billing_cycle", "monthly")
		id := s.sell(5, 1000, monthly, term("seat_terms", object{"share": "user"}))
		added := s.on("04-16").amend(id, object{"seat_terms": object{"share": "none"}}).sell(1, 200, monthly, addOn)
		s.works(6, 3, 0).on("05-01").awaitTerms(s.buyer, id, terms{seats: 5})
		s.awaitTerms(s.buyer, added, terms{seats: 1})
		s.works(6, 3, 12)
	}},
	{"more seats at a higher price", 0, 6*1000 + 6*4000, func(s *teller) {
		id := s.sell(5, 1000)
		s.on("04-16").amend(id, seats(10, 4000)).has(5)
		s.on("07-01").has(5).accept(id, 4000).has(10)
	}},
	{"no seats for no fee", 0, 12000, func(s *teller) {
		id := s.sell(5, 1000)
		s.on("04-16").amend(id, seats(0, 0)).on("07-01").has(5)
	}},
	{"narrower sharing", 0, 12000 + 10*500, func(s *teller) {
		id := s.sell(5, 1000, contract("billing_cycle", "monthly"), term("seat_terms", object{"share": "user"}))
		s.on("04-16").amend(id, object{"seat_terms": object{"share": "none"}}).on("04-30").works(5, 3, 0)
		s.on("05-01").awaitTerms(s.buyer, id, terms{seats: 5})
		s.works(5, 3, 10)
	}},
	{"one named user", 0, 12000, func(s *teller) {
		id := s.sell(5, 1000)
		s.on("04-16").amend(id, object{"seat_terms": object{"named_users": 1}}).on("07-01").works(5, 1, 0)
	}},
	{"another currency on the same day", 0, 12000 + 500, func(s *teller) {
		s.post(s.sell(5, 1000, dollars), "annul").sell(5, 1000)
		s.works(6, 1, 1)
	}},
	{"another currency later", 0, 8 * 1000, func(s *teller) {
		id := s.sell(5, 1000, dollars)
		id = s.on("04-01").post(id, "annul").sell(5, 1000)
		s.has(0).on("05-01").has(0).accept(id, 1000).has(5)
	}},
	{"a dearer replacement that is ignored", 0, 3 * 1000, func(s *teller) {
		id := s.sell(5, 1000)
		s.on("03-31").post(id, "revoke").sell(5, 2000)
		s.on("12-31").has(0)
	}},
	{"a dearer replacement within billed_until", 0, 0, func(s *teller) {
		billed := contract("billed_until", "2028-12-31")
		id := s.sell(5, 1000, billed)
		id = s.on("04-15").post(id, "revoke").sell(5, 3000, billed)
		fee := s.on("04-30").has(0).accept(id, 3000).has(5).monthFee(s.buyer, id)
		s.expect(!differ(fee, 100), "its one day costs %.2f", fee)
	}},
	{"a dearer successor after an early end", 0, 3 * 1000, func(s *teller) {
		id := s.sell(5, 1000)
		s.on("03-31").patch(s.buyer, id, object{"contract": object{"end_date": s.today}})
		id = s.sell(5, 10000, contract("start_date", "2028-04-01"), contract("end_date", "2038-03-31"))
		s.on("04-01").has(0).refuses(id, s.item(id, "license"), true)
	}},
	{"an add-on, and then a revocation beside it", 0, 4*1000 + 9*10000, func(s *teller) {
		id := s.sell(5, 1000)
		s.on("04-01").sell(50, 10000, addOn)
		s.on("04-30").has(55).post(id, "revoke").on("05-01").has(50)
	}},
	{"an add-on for a fortune", 0, 12000, func(s *teller) {
		s.sell(5, 1000)
		id := s.on("01-31").sell(1, 1e6, addOn, contract("billing_cycle", "monthly"), contract("end_date", "2099-12-31"))
		s.on("02-10").works(5, 1, 0).refuses(id, s.item(id, "license"), true).has(5)
	}},
	{"a refused renewal", 0, 3 * 1000, func(s *teller) {
		id := s.sell(5, 1000, firstQuarter, contract("auto_renew", true))
		s.on("03-31").refuses(id, "renewal", true).has(5).on("04-01").has(0)
	}},
	{"a renewal that has begun", 0, 6 * 1000, func(s *teller) {
		id := s.sell(5, 1000, firstQuarter, contract("auto_renew", true))
		s.on("04-01").await("a contract renews", func() bool { return s.read(id).Contract.End > s.today })
		s.refuses(id, "renewal", true).on("05-01").has(5).on("07-01").has(0)
	}},
	{"omitted terms", 0, 12000, func(s *teller) {
		first := s.read(s.sell(2, 1000, firstQuarter, term("metering", object{"by": "peak", "period": "month"}), term("attributes", object{"tier": "gold"}),
			term("seat_terms", object{"share": "user", "max_borrow_days": 7}), term("weights", []object{{"product_id": "solver", "units": 2}}))).Entitlement
		successor := s.read(s.on("03-31").sell(2, 1000, contract("start_date", "2028-04-01"))).Entitlement
		assert.Equal(s.t, first, successor, "a successor inherits")
		s.on("04-01").works(2, 3, 0)
		added := s.read(s.sell(2, 0, addOn, term("attributes", object{"tier": "silver"}))).Entitlement
		first.Pricing.Fee, first.Attributes = 0, object{"tier": "silver"}
		assert.Equal(s.t, first, added, "an add-on inherits what it doesn't state")
	}},
	{"a customer returns for more seats", 1, 2*1000 + 10*10000, func(s *teller) {
		s.sell(5, 1000)
		s.has(5).on("02-10").leaves().on("03-01").must(s.owner(s.buyer), "POST /vendors/tool-de/accept", nil, nil)
		s.sell(50, 10000)
		s.has(50)
	}},
	{"leaving refuses unused items", 2, 12000, func(s *teller) {
		id := s.sell(5, 1000)
		s.on("04-01").amend(id, seats(10, 2000)).patch(s.buyer, id, object{"contract": object{"end_date": "2029-06-30"}})
		s.sell(3, 3000, addOn)
		s.works(5, 1, 0).on("04-15").leaves()
	}},
	{"leaving keeps used seats", 2, 3*1000 + 9*2000, func(s *teller) {
		id := s.sell(5, 1000)
		s.on("04-01").amend(id, seats(10, 2000)).has(10).on("04-15").leaves()
	}},
	{"leaving drops a raise", 2, 2*1000 + 1.5*2000 + 8.5*1000, func(s *teller) {
		id := s.sell(5, 1000, contract("billing_cycle", "monthly"))
		s.on("02-10").amend(id, seats(5, 2000)).on("04-15").leaves()
	}},
}

// refusals has three tales for each kind of item. The item begins on 1 April, and is refused unused on the last day,
// used after half a month, and a day too late.
func refusals() (all []tale) {
	for _, k := range []struct {
		name, kind          string
		without, with       int     // seats
		others, monthlyCost float64 // of the year without the item; of the item
		add                 func(*teller) string
	}{
		{"a license", "license", 0, 5, 0, 1000, func(s *teller) string { return s.on("04-01").sell(5, 1000) }},
		{"an add-on", "license", 5, 8, 12000, 3000, func(s *teller) string {
			s.sell(5, 1000)
			return s.on("04-01").sell(3, 3000, addOn)
		}},
		{"more seats", "seats", 5, 10, 12000, 1000, func(s *teller) string {
			id := s.sell(5, 1000)
			s.on("04-01").amend(id, seats(10, 2000))
			return id
		}},
		{"a later end", "end", 0, 5, 3000, 1000, func(s *teller) string {
			id := s.sell(5, 1000, firstQuarter)
			s.on("02-10").patch(s.buyer, id, object{"contract": object{"end_date": "2028-12-31"}})
			return id
		}},
		{"a first price", "price", 5, 5, 0, 1000, func(s *teller) string {
			id := s.sell(5, 0, term("pricing", object{"commit_fee_monthly": 0, "overage_per_use": 0, "currency": "EUR"}))
			s.on("04-01").amend(id, seats(5, 1000))
			return id
		}},
	} {
		all = append(all, tale{k.name + " is refused unused", 0, k.others, func(s *teller) {
			id := k.add(s)
			s.on("05-01").refuses(id, s.item(id, k.kind), true).has(k.without)
		}}, tale{k.name + " is refused after use", 0, k.others + k.monthlyCost/2, func(s *teller) {
			id := k.add(s)
			s.on("04-15").has(k.with).refuses(id, s.item(id, k.kind), true).on("04-16").has(k.without)
		}}, tale{k.name + " is refused too late", 0, k.others + 9*k.monthlyCost, func(s *teller) {
			id := k.add(s)
			item := s.on("05-01").item(id, k.kind)
			s.on("05-02").refuses(id, item, false).has(k.with)
		}})
	}
	return all
}

// TestDeal tells all tales side by side on one node, whose vendor bills in advance.
func TestDeal(t *testing.T) {
	t.Parallel()
	all := slices.Concat(tales, refusals())
	w := run(t, []step{does("the tales are told", func(w *world) {
		w.jump(date("01-01"))
		w.inAdvance = true
		w.putSettings()
		w.connect()
		for i := range w.customers {
			w.signUp(&w.customers[i])
			w.must(w.owner(&w.customers[i]), "PATCH /settings", object{"vendors": object{"accept_domains": []string{"tool-de.com"}}}, nil)
		}
		w.tell(all)
		w.pass(date("12-31") + 35)
		for i, tale := range all {
			billed := func(currency string) float64 {
				return sum(w.documents, func(v *document, l line) bool { return v.Currency == currency && l.Product == fmt.Sprint("t", i) })
			}
			if differ(billed("EUR"), tale.euros) || differ(billed("USD"), 0) {
				w.broken("M3, "+tale.name+": the sum", "t%d is billed EUR %.2f and USD %.2f, not EUR %.2f", i, billed("EUR"), billed("USD"), tale.euros)
			}
		}
	})})
	for _, b := range w.breaches {
		t.Errorf("%s: %s", b.what, b.detail)
	}
}

// tell runs each tale until it waits for a later day.
func (w *world) tell(all []tale) {
	due := map[day][]func() (day, bool){}
	for i, tale := range all {
		next, stop := iter.Pull(func(wait func(day) bool) {
			defer goOn()
			tale.tell(&teller{w, tale.name, fmt.Sprint("t", i), &w.customers[tale.buyer], wait})
		})
		defer stop()
		due[w.today] = append(due[w.today], next)
	}
	for len(due) > 0 {
		w.pass(slices.Min(slices.Collect(maps.Keys(due))))
		for _, next := range due[w.today] {
			if until, waits := next(); waits {
				due[until] = append(due[until], next)
			}
		}
		delete(due, w.today)
	}
}

// teller acts for one tale.
type teller struct {
	*world
	name, product string
	buyer         *customer
	wait          func(day) bool
}

func date(monthAndDay string) (d day) {
	if err := d.UnmarshalText([]byte("2028-" + monthAndDay)); err != nil {
		panic(err)
	}
	return d
}

func (s *teller) on(monthAndDay string) *teller {
	require.Greater(s.t, date(monthAndDay), s.today, s.name)
	if !s.wait(date(monthAndDay)) {
		panic(stuck{})
	}
	return s
}

func seats(count int, fee float64) object {
	return object{"commit_qty": count, "total_licenses": count + 15, "max_overage": 15, "pricing": object{"commit_fee_monthly": fee}}
}

// option changes the request for a license.
type option func(object)

func contract(name string, value any) option {
	return func(r object) { r["contract"].(object)[name] = value }
}

func term(name string, value any) option {
	return func(r object) { r["entitlement"].(object)[name] = value }
}

func addOn(r object)   { r["add_on"] = true }
func dollars(r object) { r["entitlement"].(object)["pricing"].(object)["currency"] = "USD" }

var (
	firstQuarter = contract("end_date", "2028-03-31")
	dailyPeak    = term("metering", object{"by": "peak", "period": "day"})
)

// sell generates a license for the rest of the year, billed yearly, with overage at 500 a use.
func (s *teller) sell(count int, fee float64, options ...option) string {
	s.sales++
	request := object{
		"crm_opportunity_id": fmt.Sprint("SF-", s.sales), "product": object{"id": s.product, "name": s.product}, "entitlement": seats(count, fee),
		"customer": object{"crm_account_id": s.buyer.account(), "name": s.buyer.id, "tenant_id": s.buyer.id},
		"contract": object{"start_date": s.today, "end_date": "2028-12-31", "auto_renew": false, "billing_cycle": "yearly"},
	}
	for _, o := range append([]option{term("pricing", object{"commit_fee_monthly": fee, "overage_per_use": 500, "currency": "EUR"})}, options...) {
		o(request)
	}
	var l license
	s.must(s.vendor, "POST /licenses/generate", request, &l)
	if l.Status == "waiting_for_tenant" {
		s.judgeQuotes(s.buyer, l.ID, l.Quote)
	}
	return l.ID
}

func (s *teller) read(id string) license { return s.license(&deal{license: id}) }

func (s *teller) post(id, action string) *teller {
	s.must(s.vendor, "POST /licenses/"+id+"/"+action, nil, nil)
	return s
}

func (s *teller) amend(id string, entitlement object) *teller {
	s.patch(s.buyer, id, object{"entitlement": entitlement})
	return s
}

func (s *teller) accept(id string, fee float64) *teller {
	s.acceptTerms(s.buyer, id, fee, 500)
	return s
}

func (s *teller) leaves() *teller {
	s.must(s.owner(s.buyer), "POST /vendors/tool-de/block", object{"end_licenses": true}, nil)
	return s
}

func (s *teller) expect(ok bool, format string, args ...any) *teller {
	if !ok {
		s.broken("M3, "+s.name, "on %s: %s", s.today, fmt.Sprintf(format, args...))
	}
	return s
}

// item returns the name of a license's item of a kind. The kind stands in for one that isn't listed.
func (s *teller) item(id, kind string) string {
	listed := append(s.openChange(s.buyer, id).Refusable, refusable{Kind: kind})
	name := listed[slices.IndexFunc(listed, func(r refusable) bool { return r.Kind == kind })].Item
	s.expect(name != "", "no %s can be refused", kind)
	return cmp.Or(name, kind)
}

func (s *teller) refuses(id, item string, can bool) *teller {
	return s.expect(s.refuseItem(s.buyer, id, item) == can, "%s can be refused: %v", item, !can)
}

// has requires that so many seats can be had without overage, and no more.
func (s *teller) has(count int) *teller {
	program := caller{s.buyer.id + ".localhost", s.buyer.key}
	for _, n := range []int{max(count, 1), count + 1} {
		var lease struct {
			ID string `json:"lease_id"`
		}
		granted := s.try(program, "POST /licenses/checkout", object{"product_id": s.product, "user": "user0", "count": n, "allow_overage": false}, &lease)
		if s.expect(granted == (n <= count), "%d seats are granted: %v", n, granted); granted {
			s.must(program, "POST /licenses/return", lease, nil)
		}
	}
	return s
}

// works requires that some users can run so many copies each, with so much overage.
func (s *teller) works(users, copies, overage int) *teller {
	got, _, granted := s.work(s.buyer, s.product, users, slices.Repeat([]int{1}, copies)...)
	return s.expect(granted && got == overage, "%d users with %d copies each are served: %v, with %d seats of overage", users, copies, granted, got)
}

// while holds so many seats during an act, and a heartbeat longer.
func (s *teller) while(count int, act func()) {
	var lease struct {
		ID string `json:"lease_id"`
	}
	program := caller{s.buyer.id + ".localhost", s.buyer.key}
	s.must(program, "POST /licenses/checkout", object{"product_id": s.product, "user": "user0", "count": count}, &lease)
	act()
	s.must(program, "POST /licenses/heartbeat", lease, nil)
	s.must(program, "POST /licenses/return", lease, nil)
}
