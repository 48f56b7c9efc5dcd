package books

import (
	"slices"
	"testing"
)

// cuts sells 10 seats for 2000, and makes that 5 for 1000 from 1 April.
func (s *teller) cuts(options ...option) string {
	id := s.sell(10, 2000, options...)
	s.on("04-01").patch(s.buyer, id, object{"entitlement": seats(5, 1000), "effective_date": s.today})
	return id
}

// serves requires that so many people can work at once, and no more.
func (s *teller) serves(people int) *teller {
	_, _, all := s.work(s.buyer, s.product, people, 1)
	_, _, more := s.work(s.buyer, s.product, people+1, 1)
	return s.expect(all && !more, "%d people can work: %v, and one more: %v", people, all, more)
}

// owes requires the amount that the customer is told it owes for the days after today if it leaves.
func (s *teller) owes(id string, euros float64) *teller {
	var page struct {
		Items []struct {
			License string `json:"license_id"`
			Amount  float64
		}
	}
	s.must(s.owner(s.buyer), "GET /commitments?vendor_id=tool-de", nil, &page)
	shown := 0.0
	for _, c := range page.Items {
		if c.License == id {
			shown += c.Amount
		}
	}
	return s.expect(!differ(shown, euros), "leaving is said to cost %.2f, not %.2f", shown, euros)
}

func refusedCuts(cycle option) []tale {
	team := func(people int, options ...option) func(*teller) {
		return func(s *teller) {
			id := s.cuts(append(options, cycle)...)
			s.on("04-10").works(people, 1, people-5).on("04-11").works(people, 1, people-5).on("04-20")
			item := s.item(id, "seats")
			s.refuses(id, item, true).must(s.owner(s.buyer), "POST /licenses/"+id+"/refuse", object{"item": item}, nil)
		}
	}
	monthlyPeak := term("metering", object{"by": "peak", "period": "month"})
	return []tale{
		{"a cut is refused", 0, 24000, team(10)},
		{"a cut is refused by a larger team", 0, 24000 + 2*2*500, team(12)},
		{"a cut of a daily peak", 0, 24000 + 2*2*500, team(12, dailyPeak)},
		{"a cut under a meter of people", 0, 24000, team(10, term("metering", object{"by": "person", "period": "24h"}))},
		{"a cut under a meter of hours", 0, 24000, team(10, term("metering", object{"by": "hours"}))},
		{"a cut with included uses", 0, 24000 + 500, team(12, term("metering", object{"by": "use", "included_uses": 3}))},
		{"a monthly peak goes on after a refused cut", 0, 24000 + 3*500, func(s *teller) {
			team(12, monthlyPeak)(s)
			s.on("04-25").works(13, 1, 3)
		}},
		{"a monthly peak from before a cut", 0, 24000 + 2*500, func(s *teller) {
			id := s.sell(10, 2000, cycle, monthlyPeak)
			s.on("04-05").works(12, 1, 2).on("04-10").patch(s.buyer, id, object{"entitlement": seats(5, 1000), "effective_date": s.today})
			s.works(12, 1, 7).on("04-20").refuses(id, s.item(id, "seats"), true)
		}},
		{"a cut is refused after its invoice", 0, 24000 + 2*500, func(s *teller) {
			id := s.cuts(cycle)
			s.on("04-10").works(12, 1, 7).on("05-01").works(10, 1, 5).refuses(id, s.item(id, "seats"), true)
		}},
		{"a cut beside an add-on", 0, 24000 + 12*400 + 500, func(s *teller) {
			id := s.sell(10, 2000, cycle, term("total_licenses", 11), term("max_overage", 1))
			s.sell(2, 400, cycle, addOn)
			cut := object{"commit_qty": 5, "total_licenses": 6, "pricing": object{"commit_fee_monthly": 1000}}
			s.on("04-01").patch(s.buyer, id, object{"entitlement": cut, "effective_date": s.today})
			s.works(13, 1, 6).on("04-20").refuses(id, s.item(id, "seats"), true)
		}},
		{"a cut of tokens", 0, 24000 + 2*500, func(s *teller) {
			id := s.cuts(cycle, term("weights", []object{{"product_id": s.product + "-solver", "units": 4}}))
			overage, _, _ := s.work(s.buyer, s.product+"-solver", 3, 1)
			s.expect(overage > 0, "12 tokens are committed").on("04-20").refuses(id, s.item(id, "seats"), true)
		}},
		{"the vendor has credited some of a cut", 0, 24000 + 2*500, func(s *teller) {
			id := s.cuts(cycle)
			s.works(12, 1, 7).takeBack(&deal{license: id}, s.today)
			s.on("04-20").refuses(id, s.item(id, "seats"), true)
		}},
		{"fewer overage seats are no cut", 0, 24000 + 3*500, func(s *teller) {
			id := s.sell(10, 2000, cycle)
			s.on("04-01").patch(s.buyer, id, object{"entitlement": object{"total_licenses": 12, "max_overage": 2}, "effective_date": s.today})
			s.works(11, 1, 1).works(11, 1, 1).works(11, 1, 1).on("04-20").refuses(id, s.item(id, "seats"), true)
		}},
	}
}

// leavers are tales of two customers: one deletes its account on 15 June, and the other ends its licenses on 17 June.
func leavers(cycle option) []tale {
	addsSeats := func(s *teller, scheduled object) string {
		id := s.sell(5, 1000, cycle)
		s.on("06-10").patch(s.buyer, id, object{"entitlement": scheduled, "effective_date": "2028-07-01"})
		s.on("06-15").amend(id, seats(7, 1400)).works(5, 1, 0)
		return id
	}
	return []tale{
		{"a leaver has seats that it never used", 1, 12000, func(s *teller) {
			s.owes(addsSeats(s, seats(5, 1500)), 6500)
		}},
		{"a deleted account has seats that it never used", 2, 12000, func(s *teller) {
			id := addsSeats(s, seats(5, 1500))
			s.owes(id, 6500).must(s.owner(s.buyer), "POST /deletion", object{"tenant_id": s.buyer.id}, nil)
			s.on("07-16").await("a deleted account's license ends", func() bool { return s.read(id).Status != "provisioned" })
		}},
		{"a leaver gets a scheduled downsell back", 1, 6*1000 + 6*600, func(s *teller) {
			s.owes(addsSeats(s, seats(3, 600)), 500+6*600)
		}},
		{"a deleted account gets a scheduled downsell back", 2, 6*1000 + 6*600, func(s *teller) {
			id := s.sell(5, 1000, cycle)
			s.on("06-10").patch(s.buyer, id, object{"entitlement": seats(3, 600), "effective_date": "2028-07-01"})
			s.on("06-14").amend(id, seats(7, 1400))
		}},
		{"a leaver keeps a raise for the downsell after it", 1, 5*1000 + 330 + 21*20 + 6*600, func(s *teller) {
			id := s.sell(5, 1000, cycle)
			s.on("06-01").patch(s.buyer, id, object{"entitlement": seats(5, 1100), "effective_date": s.today})
			s.on("06-10").patch(s.buyer, id, object{"entitlement": seats(3, 600), "effective_date": s.today})
		}},
		{"a deleted account's cut had no lower fee", 2, 24000 + 2*500, func(s *teller) {
			id := s.sell(10, 2000, cycle)
			s.on("06-01").patch(s.buyer, id, object{"entitlement": seats(5, 2000), "effective_date": s.today})
			s.works(12, 1, 7)
		}},
		{"a leaver's cut had no lower fee", 1, 24000 + 2*500, func(s *teller) {
			id := s.sell(10, 2000, cycle)
			s.on("06-01").patch(s.buyer, id, object{"entitlement": seats(5, 2000), "effective_date": s.today})
			s.works(12, 1, 7).on("06-17").leaves()
		}},
	}
}

func namedPlaces(cycle option) []tale {
	named := func(places int) option { return term("seat_terms", object{"named_users": places}) }
	overageOnly := func(s *teller, options ...option) string {
		return s.sell(0, 0, append(options, cycle, addOn, term("total_licenses", 1), term("max_overage", 1))...)
	}
	places := func(s *teller, id string, places int) {
		s.patch(s.buyer, id, object{"entitlement": object{"seat_terms": object{"named_users": places}}, "effective_date": s.today})
	}
	return []tale{
		{"an overage seat adds no places", 0, 12000, func(s *teller) {
			id := s.sell(8, 1000, cycle, named(4))
			overageOnly(s)
			places(s.serves(4).on("04-01"), id, 6)
			s.serves(6)
		}},
		{"the vendor states an add-on's places", 0, 12000, func(s *teller) {
			s.sell(8, 1000, cycle, named(4))
			overageOnly(s, named(1))
			s.serves(5)
		}},
		{"a successor has named users", 0, 12000, func(s *teller) {
			s.sell(8, 1000, cycle, firstQuarter)
			overageOnly(s)
			s.sell(8, 1000, cycle, contract("start_date", "2028-04-01"), named(3))
			s.on("04-02").serves(3)
		}},
		{"an add-on gets committed seats, and loses them", 0, 12000, func(s *teller) {
			s.sell(8, 1000, cycle, named(4))
			id := overageOnly(s)
			s.on("04-01").amend(id, seats(2, 0)).serves(5)
			s.on("06-01").patch(s.buyer, id, object{"entitlement": seats(0, 0), "effective_date": s.today})
			s.serves(4)
		}},
	}
}

// TestRefusalsAndLeavers tells its tales with monthly invoices, and with a year paid in advance.
func TestRefusalsAndLeavers(t *testing.T) {
	t.Parallel()
	for _, billing := range []string{"monthly", "yearly"} {
		t.Run(billing, func(t *testing.T) {
			t.Parallel()
			cycle := contract("billing_cycle", billing)
			tellAll(t, slices.Concat(refusedCuts(cycle), leavers(cycle), namedPlaces(cycle)), billing == "yearly", date("12-31")+35)
		})
	}
}
