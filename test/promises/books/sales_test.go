package books

import (
	"cmp"
	"fmt"
	"slices"
)

// regular is the customer who buys the chains. It accepts the vendor in advance.
const regular = 3

// order is a license of a chain that a history has in store.
type order struct {
	months           int // 0: an add-on ends with its license
	begins           day // from today, or for a successor from the day after its license
	late             int // the day of the month on which a first license begins, if it isn't 0
	cycle            string
	fromDay          bool
	renews, tooLarge bool // for the plan
}

func (w *world) beginChain(o order) {
	c := &w.customers[regular]
	if c.key == "" {
		w.signUpWithAdmin(c)
		w.must(w.owner(c), "PATCH /settings", object{"vendors": object{"accept_domains": []string{"tool-de.com"}}}, nil)
	}
	if c.left {
		return
	}
	start := w.today + o.begins
	for o.late != 0 && start.time().Day() != o.late {
		start--
	}
	if start.after(o.months) <= w.today {
		o.months = 12
	}
	w.sales++
	w.chains = append(w.chains, chain{product: fmt.Sprint("c", w.sales)})
	ch := &w.chains[len(w.chains)-1]
	c.accepted = cmp.Or(c.accepted, w.today)
	w.addSale(ch, o, sale{fee: 930, seats: 5, start: start, end: start.after(o.months) - 1})
	if len(w.chains) == 1 {
		w.enter(regular, address(c.id, "First Street", c.country, c.vatID), false)
	}
	w.judgeChain(ch)
}

func (w *world) addSale(ch *chain, o order, s sale) {
	c, t := &w.customers[regular], terms{fee: s.fee, seats: s.seats}
	s.cycle, s.fromDay, s.flag, s.mailed, s.owedFrom, s.cycles = o.cycle, o.fromDay, o.renews, w.today, max(s.start, c.accepted), []day{s.start}
	s.owedUntil, s.old = horizon, w.old
	s.setLength()
	contract := object{"start_date": s.start, "end_date": s.end, "auto_renew": s.flag, "billing_cycle": s.cycle}
	if s.fromDay {
		contract["cycle_start"] = "start_date"
	}
	var l license
	w.must(w.vendor, "POST /licenses/generate", object{
		"crm_opportunity_id": fmt.Sprint("SF-", w.step), "customer": object{"crm_account_id": c.account(), "name": c.id, "tenant_id": c.id},
		"product": object{"id": ch.product, "name": ch.product}, "contract": contract, "entitlement": t.entitlement(), "add_on": s.addOn,
	}, &l)
	if s.id = l.ID; s.waits {
		s.owedFrom = horizon
	}
	if s.waits != (l.Status == "generated") {
		w.giveUp("M3, a license is delivered although it doesn't fit the plan, or the reverse", "%s is %s", s.id, l.Status)
	}
	w.say("%s of %s from %s to %s", s.id, ch.product, s.start, s.end)
	ch.sales = append(ch.sales, s)
}

// inForce returns a chain's license of today that isn't an add-on, or nil.
func (w *world) inForce(ch *chain) *sale {
	return ch.license(func(s *sale) bool { return s.start <= w.today })
}

// upcoming returns a successor that has yet to begin or to be delivered, or nil.
func (w *world) upcoming(ch *chain) *sale {
	if at := slices.IndexFunc(ch.sales, func(s sale) bool { return !s.over && s.end >= w.today && (s.waits || s.start > w.today) }); at >= 0 {
		return &ch.sales[at]
	}
	return nil
}

func (w *world) addOn(ch *chain, o order) {
	if l := w.inForce(ch); l != nil {
		end := l.end
		if o.months != 0 {
			end = w.today.after(o.months) - 1
		}
		w.addSale(ch, o, sale{addOn: true, fee: 333.33, seats: 2, start: w.today, end: end, soldWith: end == l.end})
	}
}

func (w *world) succeed(ch *chain, o order) {
	stillWaits := slices.ContainsFunc(ch.sales, func(s sale) bool { return s.waits && !s.over && s.flag })
	if l := w.inForce(ch); l != nil && w.upcoming(ch) == nil && !stillWaits {
		s := sale{fee: 1240, seats: 8, start: l.end + 1 + o.begins, waits: o.tooLarge && !w.customers[regular].upgraded}
		if s.end = s.start.after(o.months) - 1; s.waits {
			s.seats = 2000
		}
		w.addSale(ch, o, s)
	}
}

// upgradePlan delivers the successors that have waited. Each ends the renewal that has bridged it.
func (w *world) upgradePlan() {
	c := &w.customers[regular]
	if w.old || c.left || !slices.ContainsFunc(w.chains, func(ch chain) bool { s := w.upcoming(&ch); return s != nil && s.waits }) {
		return
	}
	renewsUnseen := func(s sale) bool { return s.waits && !s.over && s.end <= w.today }
	if slices.ContainsFunc(w.chains, func(ch chain) bool { return slices.ContainsFunc(ch.sales, renewsUnseen) }) {
		return
	}
	w.pass(w.today + 1)
	w.must(w.operator(), "PATCH /tenants/"+c.id, object{"plan": "enterprise"}, nil)
	c.upgraded = true
	for i := range w.chains {
		ch := &w.chains[i]
		if s := w.upcoming(ch); s != nil && s.waits {
			w.await("a successor is delivered", func() bool { return w.readSale(s).Status == "provisioned" })
			s.owedFrom = max(s.start, w.today)
			if l := w.inForce(ch); l != nil && l.end >= s.owedFrom {
				l.end, l.cut, l.over = s.owedFrom-1, true, s.owedFrom == w.today
			}
			s.waits = false
			w.judgeChain(ch)
		}
	}
}

// choose returns an add-on, an upcoming successor or the license in force, or else any that is live.
func (w *world) choose(ch *chain, which string) *sale {
	s := map[string]*sale{"license": w.inForce(ch), "successor": w.upcoming(ch)}[which]
	for o := range ch.live() {
		if s == nil || which == "add-on" && o.addOn && !s.addOn {
			s = o
		}
	}
	return s
}

func (w *world) setFlag(s *sale, on bool) {
	change := object{"contract": object{"auto_renew": on}}
	if w.old { // which refuses it before a successor
		w.try(w.vendor, "PATCH /licenses/"+s.id, change, nil)
		return
	}
	w.must(w.vendor, "PATCH /licenses/"+s.id, change, nil)
	s.flag = on
}

// shorten has the vendor end a license some days after tomorrow. It may state that it "renews", or that it "corrects" a mistake.
func (w *world) shorten(s *sale, days day, states string) {
	w.pass(w.today + 1)
	end := w.today + days
	if s.over || s.waits || s.start > w.today || end >= s.end || states != "" && w.old || states == "corrects" && s.renewed {
		return
	}
	contract := object{"end_date": end}
	change := object{"contract": contract}
	switch s.end, s.cut = end, true; states {
	case "renews":
		contract["auto_renew"], s.flag = true, true
	case "corrects":
		change["correct_from"] = s.start
		s.setLength()
	default:
		s.flag = false
	}
	w.must(w.vendor, "PATCH /licenses/"+s.id, change, nil)
}

func (w *world) stopRenewal(ch *chain, s *sale) {
	if !w.old && !s.waits && w.judgeSale(ch, s).Contract.Renewal.renews() {
		if s.flag = false; !w.refuseItem(&w.customers[regular], s.id, "renewal") {
			w.giveUp("M3, a renewal can't be refused", "%s", w.refusal)
		}
	}
}

func (r *renewal) renews() bool { return r != nil && r.Renews }

// drop has the vendor "annul" or "revoke" a license, or the customer "refuse" it. If it has begun, checkouts have needed it.
func (w *world) drop(ch *chain, s *sale, how string) {
	switch {
	case how != "refuse":
		w.must(w.vendor, "POST /licenses/"+s.id+"/"+how, nil, nil)
	case s.renewed || s.cut || w.today > max(s.mailed, s.start)+refusalDays:
		return
	case !w.refuseItem(&w.customers[regular], s.id, "license"):
		w.giveUp("M3, an item can't be refused for 30 days", "%s", w.refusal)
	default:
		s.owedFrom = max(s.owedFrom, s.mailed)
	}
	if how == "annul" {
		s.owedFrom = horizon
	} else if l := ch.license(func(l *sale) bool { return l.end < s.start }); l != nil && !s.addOn && !s.waits {
		l.flag = false
	}
	s.owedUntil, s.over, s.cut = w.today, true, true
	w.pass(w.today + 1) // a license of the same day would share its fee
}

// nextEnd returns the next last day of a chain's terms, if that is near.
func (w *world) nextEnd(ch *chain) day {
	end := w.today + 100
	for s := range ch.live() {
		end = min(end, s.end)
	}
	return end
}

// nearlyLeave has the regular customer delete its account shortly before a term ends, and cancel that some days after.
func (w *world) nearlyLeave(ch *chain, days day) {
	if w.old {
		return
	}
	c, end := &w.customers[regular], w.nextEnd(ch)
	w.pass(end - 5)
	w.must(w.owner(c), "POST /deletion", object{"tenant_id": c.id}, nil)
	w.setLeaving(true)
	w.pass(end + days)
	for i := range w.chains {
		w.judgeChain(&w.chains[i])
	}
	w.must(w.owner(c), "DELETE /deletion", nil, nil)
	w.setLeaving(false)
	for i := range w.chains {
		for s := range w.chains[i].live() {
			if s.said = nil; s.end < w.today && s.flag { // it may be shown as expired until it has renewed
				w.awaitRenewal(&w.chains[i], s)
			}
		}
	}
	w.jump(w.today)
}

// setLeaving notes that the regular customer's deletion begins or ends.
func (w *world) setLeaving(on bool) {
	w.customers[regular].leaving = on
	for _, ch := range w.chains {
		for i := range ch.sales {
			s := &ch.sales[i]
			if s.forgone = on && (s.forgone || s.start > w.today); s.forgone {
				s.pausedEnd = s.end
			}
		}
	}
}

// awaitRenewal waits for the renewal that a deletion has stopped.
func (w *world) awaitRenewal(ch *chain, s *sale) {
	if !s.addOn && ch.outlook(s).renews() {
		w.await("a canceled deletion renews "+s.id, func() bool { return w.readSale(s).Contract.End > s.end })
	}
}

// leaveChains has the regular customer end its licenses, or delete its account shortly before a term ends.
// It owes the terms that have begun.
func (w *world) leaveChains(ch *chain, deletes bool) {
	renewedEarly := func(s sale) bool { return s.old && s.cut && s.renewed && len(s.cycles) == 1 && !s.over } // in format 5
	if w.old || slices.ContainsFunc(w.chains, func(ch chain) bool { return slices.ContainsFunc(ch.sales, renewedEarly) }) {
		return
	}
	if deletes {
		w.pass(w.nextEnd(ch) - 5)
	}
	w.leave(regular, deletes)
	w.setLeaving(deletes)
	for _, ch := range w.chains {
		for i := range ch.sales {
			s := &ch.sales[i]
			if owed := w.readSale(s).OwedUntil; !deletes && !s.over && !s.waits && s.start <= w.today && max(owed, w.today) != s.end {
				w.broken("M3, a leaver owes other days than its term has", "%s until %s, not %s", s.id, owed, s.end)
			}
			if s.cut, s.over = true, s.over || !deletes; s.start > w.today {
				s.owedFrom, s.over = horizon, true
			}
		}
	}
}

// switchFormat ends the time in which the cluster behaves as release 1.1.0.
func (w *world) switchFormat() {
	if !w.old {
		return
	}
	flags := func() map[string]string {
		all := map[string]string{}
		for _, l := range list[license](w, w.vendor, "/licenses?") {
			all[l.ID] = fmt.Sprint(l.Contract.End, l.Contract.Renews)
		}
		return all
	}
	before, issued := flags(), len(w.documents)
	w.finishUpgrade()
	w.old = false
	if w.look(); len(w.documents) > issued {
		w.broken("M6, the switch issues a document", "%s", w.documents[issued])
	}
	if after := flags(); fmt.Sprint(after) != fmt.Sprint(before) {
		w.broken("M3, the switch changes an end or auto_renew", "%v, not %v", after, before)
	}
	for i := range w.chains {
		for s := range w.chains[i].live() {
			s.oldEnd = s.end
		}
		w.judgeChain(&w.chains[i])
	}
}
