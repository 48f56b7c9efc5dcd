package books

import (
	"fmt"
	"math"
	"slices"
	"strings"
)

// The judges of rule 5, and of the fees of chains.

func (w *world) readSale(s *sale) license { return w.license(&deal{license: s.id}) }

// hearRenewals asks what will follow the terms that end before a day. For chains it asks on their last day.
func (w *world) hearRenewals(before day) {
	if w.old {
		return
	}
	for i := range w.deals {
		if d := &w.deals[i]; !d.over && w.today <= d.end && d.end < before && w.customers[d.buyer].accepted != 0 {
			want := renewal{Reason: "off"}
			if d.renews {
				want = renewal{Renews: true, End: (d.end + 1).plus(d.months) - 1}
			}
			if l := w.license(d); l.Contract.Renewal == nil || *l.Contract.Renewal != want {
				w.broken("M3, the API says another renewal than follows from the facts", "%s: %+v, not %+v", d.product, l.Contract.Renewal, want)
			}
		}
	}
	for i := range w.chains {
		for s := range w.chains[i].live() {
			if s.end == before-1 {
				if w.today < s.end {
					w.setDay(s.end)
				}
				s.said = w.judgeSale(&w.chains[i], s).Contract.Renewal
			}
		}
	}
}

// judgeSale judges what the vendor's API shows of a license.
func (w *world) judgeSale(ch *chain, s *sale) license {
	l := w.readSale(s)
	if w.old {
		s.flag = l.Contract.Renews
		return l
	}
	if l.Contract.Renews != s.flag {
		w.broken("M3, auto_renew isn't what was asked for", "%s: %v", s.id, l.Contract.Renews)
		s.flag = l.Contract.Renews
	}
	if l.Contract.End != s.end {
		w.giveUp("M3, a license has another end than was agreed", "%s: %s, not %s", s.id, l.Contract.End, s.end)
	}
	switch said := l.Contract.Renewal; {
	case s.end < w.today:
	case said == nil:
		w.broken("M3, the API doesn't say whether a license renews", "%s", s.id)
	case w.customers[regular].leaving:
		if said.Renews {
			w.broken("M3, a leaver's license renews", "%s: %+v", s.id, said)
		}
	case s.addOn && ch.license(func(o *sale) bool { return o.end < s.end }) != nil: // other terms end first
	case !ch.outlook(s).allows(*said):
		w.broken("M3, the API says another renewal than follows from the facts", "%s: %+v, not %+v", s.id, said, ch.outlook(s))
	}
	return l
}

// judgeChain judges a chain's licenses, and uses all their seats.
func (w *world) judgeChain(ch *chain) {
	for s := range ch.live() {
		w.judgeSale(ch, s)
	}
	if c := &w.customers[regular]; !c.leaving && !c.left {
		ch.seats, c.used = ch.seatsOn(w.today), true
		(&teller{world: w, name: ch.product, product: ch.product, buyer: c}).awaitSeats(ch.seats)
	}
}

// endTerms follows a chain up to today.
func (w *world) endTerms(ch *chain) {
	c, shown := &w.customers[regular], map[*sale]license{}
	for s := range ch.live() {
		switch {
		case c.deleted != 0 && c.deleted <= w.today:
			w.await("a deleted tenant's license ends", func() bool { return w.readSale(s).Status != "provisioned" })
			if l := w.readSale(s); l.Contract.End > s.end {
				w.broken("M3, a leaver's license renews", "%s until %s", s.id, l.Contract.End)
			}
			s.over = true
		case s.end < w.today && !c.leaving:
			w.await("a contract ends or renews", func() bool {
				shown[s] = w.readSale(s)
				return shown[s].Contract.End >= w.today || shown[s].Status == "expired"
			})
		}
	}
	for s, l := range shown {
		if r, end := s.said, l.Contract.End; r != nil && (r.Renews && end != r.End || !r.Renews && end != s.end) {
			w.broken("M3, something else follows a term than the API said", "%s ends on %s after %+v", s.id, end, r)
		}
	}
	for len(shown) > 0 && w.endNextTerms(ch, shown) {
	}
	for s, l := range shown {
		if s.end != l.Contract.End {
			w.giveUp("M3, a contract renews for another term than was agreed", "%s until %s, not %s", s.id, l.Contract.End, s.end)
		}
	}
	if len(shown) > 0 || !c.leaving && ch.seats != ch.seatsOn(w.today) {
		w.judgeChain(ch)
	}
}

// endNextTerms ends or renews the terms with the earliest last day, if that is past. Where there is a choice, the API's holds.
func (w *world) endNextTerms(ch *chain, shown map[*sale]license) bool {
	first := w.today
	for s := range ch.live() {
		first = min(first, s.end)
	}
	if first == w.today {
		return false
	}
	ends := map[*sale]day{}
	for s := range ch.live() {
		if s.end != first {
			continue
		}
		o, end := ch.outlook(s), shown[s].Contract.End
		switch {
		case w.old, o.renews() && o.least <= end && end <= o.most:
		case !o.renews():
			if end = s.end; s.flag && slices.Contains(o.against, "no_license") && shown[s].Contract.End > end {
				w.broken("M3, an add-on renews alone", "%s until %s", s.id, shown[s].Contract.End)
			}
		case o.least < o.most && o.most < end && o.least < w.today: // several terms have passed unseen
			ch.unsure = true
		default:
			end = o.least
		}
		joins := s.addOn && ch.license(func(l *sale) bool { return (l.start == s.end+1 || s.soldWith) && l.end == end }) != nil
		ends[s], s.tied = end, s.tied || !s.renewed && (joins || ch.endsWith(s) != nil)
	}
	for s, end := range ends { // an add-on that renews with a license takes its length
		with := ch.license(func(l *sale) bool { return ends[l] == end || l.start == first+1 && l.end == end })
		if s.addOn && end != first && with != nil && (!s.monthByMonth() || with.monthByMonth()) {
			s.months, s.days = with.months, with.days
		}
	}
	for s, end := range ends {
		if s.said, s.over = nil, end == s.end; !s.over {
			w.say("%s renews until %s", s.id, end)
			if s.end, s.renewed = end, true; !w.old && (s.months > 0 || s.days >= 28) {
				s.cycles = append(slices.Clip(s.cycles), first+1)
			}
		}
	}
	return true
}

// judgeFees judges a new document's fees of chains.
func (w *world) judgeFees(v *document) {
	for _, ch := range w.chains {
		for _, s := range ch.sales {
			if ch.unsure || !slices.ContainsFunc(v.Lines, func(l line) bool { return l.License == s.id }) {
				continue
			}
			for _, m := range s.feeMonths(w.today + 400) {
				for _, l := range v.Lines {
					if !m.feeOf(&s)(l) || v.Voids != "" {
						continue
					}
					if l.Amount > 0 && !s.cut && m.cycle.month() > v.Issued {
						w.broken("M6, a fee is invoiced before its billing cycle", "%s, whose cycle begins on %s", v, m.cycle)
					}
					if l.Amount > 0 && s.forgone {
						w.broken("M3, a leaver is billed a license that hadn't begun", "%s", v)
					}
					if v.Corrects != "" && !w.old && !s.cut && l.End > max(s.oldEnd, s.pausedEnd) {
						w.broken("M4, a renewal corrects an invoice", "%s", v)
					}
				}
			}
		}
	}
}

func (w *world) invoiced(s *sale, m feeMonth) float64 {
	return sum(w.settled(), func(_ *document, l line) bool { return m.feeOf(s)(l) })
}

// beginsResold reports whether a line bills a renewal that followed an earlier end, whose credit may come later.
func (w *world) beginsResold(l line) bool {
	return l.Amount > 0 && slices.ContainsFunc(w.chains, func(ch chain) bool {
		return slices.ContainsFunc(ch.sales, func(s sale) bool { return s.id == l.License && s.resold() && l.Start >= s.cycles[1] })
	})
}

// chainCosts returns the bounds of what the chains cost in a month, and what has been invoiced or dismissed of that.
func (w *world) chainCosts(month day) (least, most, billed float64, sure bool) {
	sure = true
	for _, ch := range w.chains {
		sure = sure && !ch.unsure
		for _, s := range ch.sales {
			sure = sure && !(s.resold() && s.fromDay)
			for _, m := range s.feeMonths(month.nextMonth() + 31) {
				if m.of.month() == month {
					least, most = least+s.owes(m)-rounding, most+s.owes(m)+rounding
					if billed += w.invoiced(&s, m); w.dismissed(m.feeOf(&s)) {
						billed += s.owes(m)
					}
				}
			}
			if !s.over && s.flag && month == w.today.month() && s.end < month.plus(2) { // a renewal that is to come
				most += 2 * s.fee
			}
		}
	}
	if slices.ContainsFunc(w.chains, func(ch chain) bool { return ch.unsure }) {
		least, most = 0, math.Inf(1)
	}
	return least, most, billed, sure
}

// judgeSoldDays judges a chain of which nothing is left to bill.
func (w *world) judgeSoldDays(ch *chain) {
	for _, s := range ch.sales {
		owed, billed := map[day]float64{}, map[day]float64{}
		for _, m := range s.feeMonths(w.today + 400) {
			if s.cut && s.renewed && s.fromDay {
				m.of = s.start
			}
			if billed[m.of] += w.invoiced(&s, m); !w.dismissed(m.feeOf(&s)) {
				owed[m.of] += s.owes(m)
			}
		}
		var wrong []string
		for month := range billed {
			if math.Abs(billed[month]-owed[month]) > rounding {
				wrong = append(wrong, fmt.Sprintf("%s: %.2f, not %.2f", month, billed[month], owed[month]))
			}
		}
		if slices.Sort(wrong); len(wrong) > 0 && !ch.unsure {
			w.broken("M6, a day that was sold isn't invoiced once", "%s in the month from %s", s.id, strings.Join(wrong, "; "))
		}
	}
}
