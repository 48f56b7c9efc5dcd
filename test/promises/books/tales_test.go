package books

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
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
	{"an annulled license's replacement is refused after use", 0, 500, func(s *teller) {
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
	{"scheduled seats are accepted early", 0, 6*1000 + 6*4000, func(s *teller) {
		id := s.sell(5, 1000)
		s.on("04-16").patch(s.buyer, id, object{"entitlement": seats(10, 4000), "effective_date": "2028-10-01"})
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
	{"another currency later", 0, 9 * 1000, func(s *teller) {
		id := s.sell(5, 1000, dollars)
		s.on("04-01").post(id, "annul").sell(5, 1000)
		s.has(5)
	}},
	{"a dearer replacement that is ignored", 0, 3*1000 + 966.67 + 66.67 + 8*2000, func(s *teller) {
		id := s.sell(5, 1000)
		s.on("04-30").post(id, "revoke").sell(5, 2000)
		s.has(5).on("12-31").has(5)
	}},
	{"a dearer replacement within billed_until", 0, 0, func(s *teller) {
		billed := contract("billed_until", "2028-12-31")
		id := s.sell(5, 1000, billed)
		id = s.on("04-15").post(id, "revoke").sell(5, 3000, billed)
		fee := s.has(5).monthFee(s.buyer, id)
		s.expect(!differ(fee, 1600), "its 16 days cost %.2f", fee)
	}},
	{"a dearer successor after an early end", 0, 3 * 1000, func(s *teller) {
		id := s.sell(5, 1000)
		s.on("03-31").patch(s.buyer, id, object{"contract": object{"end_date": s.today}})
		id = s.sell(5, 10000, contract("start_date", "2028-04-01"), contract("end_date", "2038-03-31"))
		s.on("04-01").refuses(id, s.item(id, "license"), true).has(0)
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
	{"leaving refuses a new raise", 2, 12000, func(s *teller) {
		id := s.sell(5, 1000, contract("billing_cycle", "monthly"))
		s.on("03-10").amend(id, seats(5, 2000)).on("04-10").has(5).on("04-15").leaves()
	}},
	{"leaving keeps an older raise", 2, 2*1000 + 10*2000, func(s *teller) {
		id := s.sell(5, 1000, contract("billing_cycle", "monthly"))
		s.on("02-10").amend(id, seats(5, 2000)).on("04-15").leaves()
	}},
	{"leaving keeps a downsell", 2, 3*1000 + 9*600, func(s *teller) {
		id := s.sell(5, 1000, contract("billing_cycle", "monthly"))
		s.on("03-10").amend(id, seats(3, 600)).on("04-15").leaves()
	}},
	{"leaving keeps a scheduled downsell", 2, 6*1000 + 6*600, func(s *teller) {
		id := s.sell(5, 1000)
		s.on("03-10").patch(s.buyer, id, object{"entitlement": seats(3, 600), "effective_date": "2028-07-01"})
		s.on("04-15").leaves()
	}},
	{"leaving keeps a concession", 2, 3*1000 + 330 + 490 + 8*700, func(s *teller) {
		id := s.sell(5, 1000)
		s.on("04-01").patch(s.buyer, id, object{"entitlement": seats(5, 1100), "effective_date": s.today})
		s.on("04-10").amend(id, seats(5, 700)).on("04-15").leaves()
	}},
	{"refused overage seats", 0, 12000 + 2*500, func(s *teller) {
		id := s.sell(5, 1000, free, term("total_licenses", 5))
		s.on("04-01").amend(id, object{"total_licenses": 20, "pricing": object{"overage_per_use": 500}})
		s.works(7, 1, 2).on("04-15").refuses(id, s.item(id, "seats"), true)
	}},
	{"a refused overage price", 0, 12000 + 2*500, func(s *teller) {
		id := s.sell(5, 1000)
		s.on("04-01").patch(s.buyer, id, object{"entitlement": object{"pricing": object{"overage_per_use": 900}}, "effective_date": s.today})
		s.works(6, 1, 1).on("04-15").refuses(id, s.item(id, "price"), true).works(6, 1, 1)
	}},
	{"refused terms", 0, 12000, func(s *teller) {
		id := s.sell(5, 1000)
		s.on("04-01").patch(s.buyer, id, object{"entitlement": object{"seat_terms": object{"named_users": 1}}, "effective_date": s.today})
		s.on("04-15").refuses(id, s.item(id, "price"), true).works(5, 1, 0)
	}},
	{"a sale after a trial for two", 0, 9 * 1000, func(s *teller) {
		s.sell(5, 0, free, firstQuarter, term("seat_terms", object{"named_users": 2}), term("attributes", object{"edition": "trial"}))
		id := s.works(2, 1, 0).on("04-01").sell(5, 1000)
		s.works(5, 1, 0).expect(s.read(id).Entitlement.Attributes == nil, "it has the trial's attributes")
	}},
	{"named places follow the seats", 0, 3*1000 + 9*1400 + 9*200, func(s *teller) {
		id := s.sell(5, 1000, term("seat_terms", object{"named_users": 5}))
		s.on("04-01").amend(id, seats(7, 1400)).sell(1, 200, addOn)
		_, _, granted := s.works(8, 1, 0).work(s.buyer, s.product, 9, 1)
		s.expect(!granted, "nine people work")
	}},
	{"a renewal is announced", 0, 3 * 1000, func(s *teller) {
		id := s.sell(5, 1000, firstQuarter, contract("auto_renew", true))
		announced := func() bool {
			return s.mailed(id, "renews on Apr 1, 2028", "€3,000.00", "Jun 30, 2028")
		}
		s.on("03-01").expect(!announced(), "it is announced 31 days ahead").on("03-02").await("a renewal is announced", announced)
		s.refuses(id, "renewal", true)
	}},
	{"mails say what follows", 0, 12000 + 9*400 + 2*400, func(s *teller) {
		id := s.sell(5, 1000, contract("auto_renew", true))
		added := s.on("04-01").sell(2, 400, addOn, contract("auto_renew", true))
		s.patch(s.buyer, id, object{"entitlement": seats(5, 1100), "effective_date": "2029-01-01"})
		s.on("11-01").amend(id, seats(7, 1400)).await("the dropped price is mailed", func() bool {
			return s.mailed(id, "This replaces what was scheduled for Jan 1, 2029 (Commit fee per month: €1,100.00).")
		})
		s.patch(s.buyer, id, object{"contract": object{"auto_renew": false}})
		s.await("the add-on's end is mailed", func() bool { return s.mailed("The add-on " + added + " stops renewing too, and ends on Dec 31, 2028.") })
		s.expect(!s.mailed(id, "accept"), "a mail offers to accept a rise")
	}},
	{"a mail names what overage has cost", 0, 12000 + 15*500, func(s *teller) {
		id := s.sell(5, 1000)
		s.on("04-01").works(20, 1, 15).await("the amount is mailed", func() bool { return s.mailed(id, "15 of its 15 overage seats", "has cost €7,500.00") })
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
		{"a first price with more seats", "seats", 2, 5, 0, 1000, func(s *teller) string {
			id := s.sell(2, 0, free)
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
	tellAll(t, slices.Concat(tales, refusals()), true, date("12-31")+35)
}

// tellAll tells tales on a new node, and holds the invoices up to a day against them.
func tellAll(t *testing.T, all []tale, inAdvance bool, last day) {
	w := run(t, []step{does("the tales are told", func(w *world) {
		w.jump(date("01-01"))
		w.inAdvance = inAdvance
		w.putSettings()
		w.connect()
		for i := range w.customers {
			w.signUp(&w.customers[i])
			w.must(w.operator(), "PATCH /tenants/"+w.customers[i].id, object{"plan": "enterprise"}, nil) // which has room for all tales
			w.must(w.owner(&w.customers[i]), "PATCH /settings", object{"vendors": object{"accept_domains": []string{"tool-de.com"}}}, nil)
		}
		w.tell(all)
		w.pass(last)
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
	return s.until(date(monthAndDay))
}

func (s *teller) until(at day) *teller {
	if at > s.today && !s.wait(at) {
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
func free(r object)    { r["entitlement"].(object)["pricing"].(object)["overage_per_use"] = 0 }
func dollars(r object) { r["entitlement"].(object)["pricing"].(object)["currency"] = "USD" }

var (
	firstQuarter = contract("end_date", "2028-03-31")
	dailyPeak    = term("metering", object{"by": "peak", "period": "day"})
)

// sell generates a license for the rest of the year, billed yearly, with overage at 500 a use.
func (s *teller) sell(count int, fee float64, options ...option) string {
	var l license
	s.must(s.vendor, "POST /licenses/generate", s.request(count, fee, options...), &l)
	s.expect(l.Status == "provisioned", "a new license is %s", l.Status)
	return l.ID
}

func (s *teller) request(count int, fee float64, options ...option) object {
	s.sales++
	request := object{
		"crm_opportunity_id": fmt.Sprint("SF-", s.sales), "product": object{"id": s.product, "name": s.product}, "entitlement": seats(count, fee),
		"customer": object{"crm_account_id": s.buyer.account(), "name": s.buyer.id, "tenant_id": s.buyer.id},
		"contract": object{"start_date": s.today, "end_date": "2028-12-31", "auto_renew": false, "billing_cycle": "yearly"},
	}
	for _, o := range append([]option{term("pricing", object{"commit_fee_monthly": fee, "overage_per_use": 500, "currency": "EUR"})}, options...) {
		o(request)
	}
	return request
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
	return s.expect(count == 0 || s.gets(count), "%d seats are refused", count).expect(!s.gets(count+1), "%d seats are granted", count+1)
}

// gets reports whether so many seats can be had without overage.
func (s *teller) gets(count int) bool {
	var lease struct {
		ID string `json:"lease_id"`
	}
	program := caller{s.buyer.id + ".localhost", s.buyer.key}
	granted := s.try(program, "POST /licenses/checkout", object{"product_id": s.product, "user": "user0", "count": count, "allow_overage": false}, &lease)
	if granted {
		s.must(program, "POST /licenses/return", lease, nil)
	}
	return granted
}

// works requires that some users can run so many copies each, with so much overage.
func (s *teller) works(users, copies, overage int) *teller {
	got, _, granted := s.work(s.buyer, s.product, users, slices.Repeat([]int{1}, copies)...)
	return s.expect(granted && got == overage, "%d users with %d copies each are served: %v, with %d seats of overage", users, copies, granted, got)
}

// mailed reports whether the customer's owner has a mail with all of some texts.
func (s *teller) mailed(texts ...string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.ContainsFunc(s.mails["admin@"+s.buyer.id+".com"], func(mail string) bool {
		mail = strings.Join(strings.Fields(mail), " ")
		return !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(mail, text) })
	})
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
