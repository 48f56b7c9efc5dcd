package books

import (
	"fmt"
	"math/rand/v2"
	"slices"
)

// step is one event of a history. It does nothing where it doesn't apply, so any step can be left out.
type step struct {
	text     string
	act      func(*world)
	idle     bool // it changes nothing that a restore could lose
	switches bool // the cluster is in format 5 until this step
}

func does(text string, act func(*world)) step { return step{text: text, act: act} }

func idles(text string, act func(*world)) step { return step{text: text, act: act, idle: true} }

// author writes the history of a seed.
type author struct{ *rand.Rand }

func pick[T any](a author, of ...T) T { return of[a.IntN(len(of))] }

func (a author) oneIn(n int) bool { return a.IntN(n) == 0 }

// history has its own choice of the kinds of steps, so that some histories are about few things.
func history(seed uint64) []step {
	a := author{rand.New(rand.NewPCG(seed, 0))}
	var kinds []func() step
	for _, k := range []struct {
		weight int
		always bool
		write  func() step
	}{
		{12, true, a.wait}, {3, true, a.sell}, {4, true, a.use}, {4, true, a.details}, {1, true, a.audit},
		{9, true, a.amend}, {3, false, a.refuse}, {2, false, a.end}, {2, false, a.leave}, {3, false, a.settings}, {7, false, a.correct}, {4, false, a.disaster},
		{6, true, a.termEnds}, {7, true, a.sellBeside}, {7, true, a.changeSale}, {2, false, a.leaveChains}, {3, false, a.hold},
	} {
		if k.always || !a.oneIn(4) {
			kinds = append(kinds, slices.Repeat([]func() step{k.write}, k.weight)...)
		}
	}
	steps := []step{a.terms(), a.sell(), a.sell(), a.beginChain(), a.sellBeside(), a.details(), a.details(), a.details(), a.details()}
	if a.oneIn(2) {
		steps = slices.Insert(steps, 0, does("the operator trusts the vendor, so days before today are owed", func(w *world) {
			w.must(w.operator(), "PATCH /vendors/tool-de", object{"trusted": true}, nil)
			w.trusted = true
		}))
	}
	for range 55 {
		steps = append(steps, pick(a, kinds...)())
	}
	if a.oneIn(3) {
		steps = slices.Insert(steps, 5+a.IntN(45), step{text: "the cluster switches to format 6", act: (*world).switchFormat, switches: true})
	}
	return steps
}

func (a author) wait() step {
	if a.oneIn(3) {
		return idles("the next month begins", func(w *world) { w.pass(w.today.nextMonth()) })
	}
	days := pick[day](a, 1, 6, 13, 13, 35, 35, 100)
	return idles(fmt.Sprint(int(days), " days pass"), func(w *world) { w.pass(w.today + days) })
}

func (a author) sell() step {
	o := offer{
		buyer: a.IntN(3), months: pick(a, 3, 12, 12), begins: pick[day](a, 0, 0, 0, 20, -20, -200), fromFirst: a.oneIn(2),
		cycle: pick(a, "monthly", "quarterly", "yearly"), renews: a.oneIn(2), waits: a.oneIn(5), fee: pick(a, 1000, 1000, 1234.55),
		fromDay: a.oneIn(4), prepaid: a.oneIn(2), shared: a.oneIn(2),
	}
	return does(fmt.Sprintf("the vendor sells %+v", o), func(w *world) { w.sell(o) })
}

// dealStep is a step that concerns one of the deals.
func (a author) dealStep(text string, act func(*world, *deal, *customer)) step {
	n := a.IntN(12)
	return does(text, func(w *world) { w.with(n, func(d *deal, c *customer) { act(w, d, c) }) })
}

func (a author) use() step {
	count, buyer := pick(a, 2, 3, 5, 9), a.IntN(3)
	if a.oneIn(4) {
		return does(fmt.Sprint("customer ", buyer, " accepts the vendor"), func(w *world) { w.accept(buyer) })
	}
	return a.dealStep(fmt.Sprint(count, " seats are used"), func(w *world, d *deal, c *customer) { w.use(d, c, count) })
}

func (a author) amend() step {
	fee, uses := pick(a, 400, 900, 2000, 5000.5), !a.oneIn(3)
	field, days := pick(a, "", "", "effective_date"), pick[day](a, -20, 0, 0, 1, 45)
	amends := func(text string, change func(terms) terms) step {
		return a.dealStep(fmt.Sprintf("the vendor %s, with %q today%+d; all seats are used: %v", text, field, days, uses), func(w *world, d *deal, c *customer) {
			if w.amend(d, change(d.written), field, min(w.today+days, d.end+1)); uses {
				w.use(d, c, d.written.seats+2)
			}
		})
	}
	more := func(fee float64) func(terms) terms {
		return func(t terms) terms {
			if t.seats > 4 {
				return t
			}
			return terms{fee * t.fee, 2 * t.seats, t.shared}
		}
	}
	return pick(a,
		amends(fmt.Sprint("sets the fee to ", fee), func(t terms) terms { return terms{fee, t.seats, t.shared} }),
		amends("doubles the seats and the fee", more(2)),
		amends("doubles the seats for four times the fee", more(4)),
		amends(fmt.Sprint("halves the seats, for ", fee), func(t terms) terms { return terms{fee, max(1, t.seats/2), t.shared} }),
		amends("turns sharing off or on", func(t terms) terms { return terms{t.fee, t.seats, !t.shared} }),
		a.dealStep(fmt.Sprint("the vendor corrects the fee to ", fee, " from the start"), func(w *world, d *deal, _ *customer) {
			w.amend(d, terms{fee, d.written.seats, d.written.shared}, "correct_from", min(d.since, w.today))
		}),
		does("the customers accept the scheduled changes", (*world).acceptChanges),
		a.dealStep("the customer asks for twice the seats, and gets them", (*world).askForSeats),
		a.dealStep("the vendor mistypes the fee, and corrects it at once", func(w *world, d *deal, _ *customer) {
			meant := d.written
			w.amend(d, terms{50, meant.seats, meant.shared}, "", 0)
			w.amend(d, meant, "", 0)
		}),
		a.dealStep(fmt.Sprint("the vendor revokes, and generates anew at ", fee), func(w *world, d *deal, c *customer) { w.replace(d, c, fee) }))
}

func (a author) refuse() step {
	kind, uses, days := pick(a, "license", "seats", "cut", "end"), a.oneIn(2), pick[day](a, 0, 12, refusalDays, refusalDays+1)
	if a.oneIn(4) {
		return a.dealStep("the customer refuses the renewal", (*world).refuseRenewal)
	}
	return a.dealStep(fmt.Sprintf("the customer refuses a new %q after %d days; it has used it: %v", kind, days, uses), func(w *world, d *deal, c *customer) {
		w.refuse(d, c, kind, uses, days)
	})
}

func (a author) end() step {
	months := pick(a, -6, -1, 1)
	if a.oneIn(3) {
		return pick(a, a.dealStep("the vendor revokes", func(w *world, d *deal, _ *customer) { w.revoke(d) }),
			a.dealStep("the vendor annuls", func(w *world, d *deal, _ *customer) { w.annul(d) }))
	}
	return a.dealStep(fmt.Sprint("the vendor moves an end by ", months, " months"), func(w *world, d *deal, _ *customer) {
		if w.moveEnd(d, months); months > 0 { // a change of the same day would be part of the extension
			w.pass(w.today + 1)
		}
	})
}

func (a author) leave() step {
	buyer := a.IntN(3)
	return pick(a, does("the vendor waives what those owe who have left", (*world).waive),
		does(fmt.Sprint("customer ", buyer, " ends its licenses"), func(w *world) { w.leave(buyer, false) }),
		does(fmt.Sprint("customer ", buyer, " deletes its tenant"), func(w *world) { w.leave(buyer, true) }))
}

func (a author) details() step {
	buyer, street, orders := a.IntN(3), fmt.Sprint("Street ", a.IntN(100)), a.oneIn(3)
	place := pick(a, [2]string{"DE"}, [2]string{"DE"}, [2]string{"FR"}, [2]string{"FR", "FR12345678901"}, [2]string{"US"})
	if a.oneIn(3) {
		return does(fmt.Sprint("customer ", buyer, " enters its address in ", place), func(w *world) {
			if c := &w.customers[buyer]; c.key != "" && c.deleted == 0 {
				c.own = address(c.id, street, place[0], place[1])
				w.must(w.admin(c), "PUT /billing-details", object{"buyer": c.own}, nil)
			}
		})
	}
	return does(fmt.Sprint("the vendor enters the address of customer ", buyer, " in ", place, ", with orders: ", orders), func(w *world) {
		w.enter(buyer, address(w.customers[buyer].id, street, place[0], place[1]), orders)
	})
}

func (a author) terms() step {
	inAdvance, draftDays := !a.oneIn(3), pick(a, 0, 0, 5)
	return does(fmt.Sprint("fees in advance: ", inAdvance, ", days as a draft: ", draftDays), func(w *world) {
		w.inAdvance, w.draftDays = inAdvance, draftDays
		w.putSettings()
	})
}

func (a author) settings() step {
	rate, street, vatID := pick(a, 16.0, 19, 21), fmt.Sprint("Street ", a.IntN(100)), pick(a, "", "DE123456789", "DE987654321")
	from := pick[day](a, 0, 0, -20, 40)
	return pick(a, a.terms(), does("the vendor connects its billing system", (*world).connect),
		does(fmt.Sprintf("the tax rate is %v from today%+d", rate, from), func(w *world) { w.setRate(rate, w.today+from) }),
		does(fmt.Sprintf("the vendor moves, and its VAT ID is %q", vatID), func(w *world) {
			w.seller.Street, w.seller.VATID, w.seller.TaxNumber = street, vatID, "12/345/67890"
			w.putSettings()
		}))
}

func (a author) correct() step {
	n, back, amount := a.IntN(4), a.IntN(3), pick(a, 3.33, 500)
	return pick(a,
		does("the vendor voids an invoice", func(w *world) { w.withInvoice(n, func(v document) { w.void(v, false) }) }),
		does("the vendor voids an invoice, and runs its month", func(w *world) { w.withInvoice(n, func(v document) { w.void(v, true) }) }),
		does(fmt.Sprint("the vendor credits ", amount, " of an invoice"), func(w *world) { w.withInvoice(n, func(v document) { w.credit(v, amount) }) }),
		does("the vendor runs the last month", func(w *world) { w.runMonth(w.today.month() - 1) }),
		does("the next month begins, and the vendor adds a discount to a draft", func(w *world) {
			w.pass(w.today.nextMonth())
			w.discount(n)
			w.pass(w.today + 6)
		}),
		a.dealStep(fmt.Sprint("the vendor takes back a use of ", back, " months ago"), func(w *world, d *deal, _ *customer) {
			w.takeBack(d, w.today.month().plus(-back))
		}))
}

func (a author) disaster() step {
	pause, days := pick[day](a, 0, 0, 3, 35), pick[day](a, 1, 35, 70)
	return pick(a, idles("the node is backed up", (*world).backUp),
		idles("the node is lost, and its latest backup restored", func(w *world) { w.restore(pause) }),
		idles(fmt.Sprint("the node is backed up, and restored ", int(days), " days later"), func(w *world) {
			w.backUp()
			w.pass(w.today + days)
			w.restore(pause)
		}))
}

func (author) audit() step { return idles("an auditor calls", (*world).audit) }

// chainStep is a step that concerns one of the chains that have a live license.
func (a author) chainStep(text string, act func(*world, *chain)) step {
	n := a.IntN(6)
	return does(text, func(w *world) {
		for i := range w.chains {
			if ch := &w.chains[(n+i)%len(w.chains)]; !w.customers[regular].left && w.choose(ch, "") != nil {
				w.say("%s", ch.product)
				act(w, ch)
				w.judgeChain(ch)
				return
			}
		}
	})
}

// saleStep is a step that concerns one license of a chain.
func (a author) saleStep(text string, act func(*world, *chain, *sale)) step {
	which := pick(a, "license", "add-on", "successor")
	return a.chainStep(fmt.Sprintf("%s (of the %s)", text, which), func(w *world, ch *chain) {
		s := w.choose(ch, which)
		w.say("%s", s.id)
		act(w, ch, s)
	})
}

func (a author) order(months ...int) order {
	return order{months: pick(a, months...), cycle: pick(a, "monthly", "quarterly", "yearly"), fromDay: a.oneIn(2), renews: !a.oneIn(5)}
}

func (a author) beginChain() step {
	o := a.order(1, 3, 3, 12)
	o.begins, o.late = pick[day](a, 0, 0, -20, -70, -300), pick(a, 0, 0, 1, 1, 29, 30, 31)
	return does(fmt.Sprintf("the vendor begins a chain with %+v", o), func(w *world) { w.beginChain(o) })
}

func (a author) sellBeside() step {
	added, next := a.order(0, 0, 1, 2), a.order(3, 12)
	next.begins, next.tooLarge = pick[day](a, 0, 0, 10, 45), a.oneIn(3)
	addOn := a.chainStep(fmt.Sprintf("the vendor adds on %+v", added), func(w *world, ch *chain) { w.addOn(ch, added) })
	successor := a.chainStep(fmt.Sprintf("the vendor sells the successor %+v", next), func(w *world, ch *chain) { w.succeed(ch, next) })
	return pick(a, a.beginChain(), addOn, addOn, successor, successor, does("the regular customer gets a larger plan", (*world).upgradePlan))
}

func (a author) termEnds() step {
	s := a.chainStep("the next term ends", func(w *world, ch *chain) { w.pass(w.nextEnd(ch) + 1) })
	s.idle = true
	return s
}

func (a author) changeSale() step {
	on, how, days, states := !a.oneIn(3), pick(a, "annul", "revoke", "refuse"), pick[day](a, 0, 12, 40), pick(a, "", "", "renews", "corrects")
	flag := a.saleStep(fmt.Sprint("the vendor sets auto_renew to ", on), func(w *world, _ *chain, s *sale) { w.setFlag(s, on) })
	drop := a.saleStep(how, func(w *world, ch *chain, s *sale) { w.drop(ch, s, how) })
	return pick(a, flag, flag, drop, drop, a.saleStep("the customer refuses the renewal", (*world).stopRenewal),
		a.saleStep(fmt.Sprintf("tomorrow the vendor moves the end to %d days later, and states %q", days, states), func(w *world, _ *chain, s *sale) {
			w.shorten(s, days, states)
		}))
}

func (a author) leaveChains() step {
	days, deletes := pick[day](a, 1, 10, 22), !a.oneIn(3)
	if a.oneIn(5) {
		return a.chainStep(fmt.Sprint("the regular customer leaves, and deletes its tenant: ", deletes), func(w *world, ch *chain) { w.leaveChains(ch, deletes) })
	}
	return a.chainStep(fmt.Sprint("the regular customer deletes its tenant, and cancels that ", int(days), " days after a term"), func(w *world, ch *chain) {
		w.nearlyLeave(ch, days)
	})
}

func (a author) hold() step {
	dismisses, all, amount, creditFirst := a.oneIn(2), a.oneIn(2), pick(a, 100.0, 600), a.oneIn(2)
	decides := fmt.Sprintf("the vendor decides on held drafts (dismisses: %v, all: %v)", dismisses, all)
	return pick(a, does(decides, func(w *world) { w.decideHeld(dismisses, all) }),
		a.saleStep(fmt.Sprintf("the vendor credits %v and ends early (credit first: %v); next month %s", amount, creditFirst, decides), func(w *world, _ *chain, s *sale) {
			w.cancelByHand(s, amount, creditFirst)
			w.decideHeld(dismisses, all)
		}))
}
