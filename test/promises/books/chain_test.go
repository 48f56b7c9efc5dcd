package books

import (
	"iter"
	"slices"
)

// chain is the licenses of one product: the first, its successors and their add-ons. Their seats and prices never change.
type chain struct {
	product string
	sales   []sale
	seats   int  // that checkouts last got
	unsure  bool // as for a deal
}

// sale is a license of a chain.
type sale struct {
	id           string
	addOn        bool
	fee          float64
	seats        int
	cycle        string
	fromDay      bool
	start, end   day
	mailed       day
	owedFrom     day // horizon: nothing is owed
	owedUntil    day
	old          bool  // it was sold before the switch
	months, days int   // of a renewal; one is 0
	cycles       []day // its start, and its renewals since the switch
	flag         bool  // auto_renew
	waits        bool  // for a larger plan
	over         bool
	renewed      bool
	tied         bool     // an add-on whose first term ended with its license
	soldWith     bool     // an add-on that was sold to end with its license
	forgone      bool     // it had yet to begin when its customer asked for the deletion that is under way
	pausedEnd    day      // its end when it was last forgone
	cut          bool     // it has lost days that were sold
	oldEnd       day      // its end at the switch
	said         *renewal // by the API, on its last day
}

// renewal is contract.renewal.
type renewal struct {
	Renews bool
	End    day `json:"end_date"`
	Reason string
}

// outlook is what rule 5 says of a license. Its ends differ where the rule leaves a choice.
type outlook struct {
	against     []string // all reasons not to renew
	least, most day
}

func (o outlook) renews() bool { return len(o.against) == 0 }

func (o outlook) allows(r renewal) bool {
	if r.Renews {
		return o.renews() && o.least <= r.End && r.End <= o.most
	}
	return slices.Contains(o.against, r.Reason)
}

// setLength takes the length of renewals from the term as it is.
func (s *sale) setLength() {
	s.months, s.days = 0, int(s.end+1-s.start)
	for months := 1; s.start.month().plus(months) <= s.end+1; months++ {
		if s.start.after(months) == s.end+1 || s.start.on(months, s.start.time().Day()) == s.end+1 {
			s.months, s.days = months, 0
		}
	}
}

// ownEnd returns the last day of a renewal that nothing shortens.
func (s *sale) ownEnd() day {
	next := s.end + 1
	return next.on(s.months, next.keeps(s.start.time().Day())) + day(s.days) - 1
}

// monthByMonth reports whether its renewals last a month at most, and for an add-on whether one has been made.
func (s *sale) monthByMonth() bool { return s.months <= 1 && s.days <= 31 && (!s.addOn || s.renewed) }

// live returns the licenses that are delivered and not over, by their first day if they aren't add-ons.
func (ch *chain) live() iter.Seq[*sale] {
	return func(yield func(*sale) bool) {
		for i := range ch.sales {
			if s := &ch.sales[i]; !s.over && !s.waits && !yield(s) {
				return
			}
		}
	}
}

// license returns the first live license that fits and isn't an add-on, or nil.
func (ch *chain) license(fits func(*sale) bool) *sale {
	for s := range ch.live() {
		if !s.addOn && fits(s) {
			return s
		}
	}
	return nil
}

func (ch *chain) successor(s *sale) *sale {
	return ch.license(func(o *sale) bool { return o.start > s.end })
}

func (ch *chain) endsWith(s *sale) *sale {
	return ch.license(func(o *sale) bool { return s.addOn && o.end == s.end })
}

func (ch *chain) seatsOn(at day) (seats int) {
	for s := range ch.live() {
		if s.start <= at && at <= s.end {
			seats += s.seats
		}
	}
	return seats
}

// outlook is for a customer that stays. For an add-on, no license may end before it.
func (ch *chain) outlook(s *sale) outlook {
	o := outlook{least: s.ownEnd(), most: s.ownEnd()}
	if s.addOn {
		o = ch.addOnOutlook(s)
	} else if next := ch.successor(s); next != nil {
		if next.start == s.end+1 {
			o.against = []string{"successor"}
		}
		o.least = min(o.least, next.start-1)
		o.most = o.least
	}
	if !s.flag {
		o.against = append(o.against, "off")
	}
	return o
}

func (ch *chain) addOnOutlook(s *sale) outlook {
	with := ch.endsWith(s)
	host := ch.license(func(o *sale) bool { return o.start <= s.end+1 && s.end < o.end })
	var sameDay day
	switch {
	case host != nil:
		sameDay = host.end
	case with != nil && ch.outlook(with).renews():
		host, sameDay = with, ch.outlook(with).most
	default:
		return outlook{against: []string{"no_license"}}
	}
	follows := s.tied || !s.renewed
	if s.monthByMonth() {
		follows = host.monthByMonth()
	}
	if with != nil && follows {
		return outlook{least: sameDay, most: sameDay}
	}
	last := host // of the licenses that follow each other without a gap
	if next := ch.successor(host); next != nil && (host.flag || next.start == host.end+1) {
		last = next
	}
	o := outlook{least: min(s.ownEnd(), last.end), most: min(s.ownEnd(), last.end)}
	if ch.outlook(host).renews() || last.flag {
		if o.most = s.ownEnd(); last == host {
			o.least = o.most
		}
	}
	switch {
	case with != nil && s.monthByMonth(): // it stays so
	case s.tied: // it has lost its license, whose length it may have taken
		o.least, o.most = s.end+1, max(o.most, last.end, last.ownEnd())
	case s.soldWith && !s.renewed, // its license's end has moved
		(with != nil || host.start == s.end+1) && (!s.monthByMonth() || host.monthByMonth()): // it has come to end with a license, or before one
		o.least, o.most = min(o.least, sameDay), max(o.most, sameDay)
	}
	return o
}

// feeMonth is the days of one month's fee that are in one billing cycle.
type feeMonth struct {
	first, last day
	of          day // the first day of the whole month
	length      day
	cycle       day // the first day of the cycle
}

func (s *sale) feeMonths(until day) (all []feeMonth) {
	number := 1 // of the day on which its months begin
	for i, begins := range s.cycles {
		stop, ends := until+1, s.end+1
		if i+1 < len(s.cycles) {
			stop, ends = s.cycles[i+1], s.cycles[i+1]
		}
		if s.fromDay {
			number = begins.keeps(number)
		}
		for k, first := 0, begins.on(0, number); first < stop; k++ {
			next := begins.on(k+1, number)
			if next+1 == ends && next.time().Day() < number && !s.old { // a whole month, though it is too short
				next++
			}
			all = append(all, feeMonth{max(first, begins), min(next, stop) - 1, first, next - first, begins.on(k-k%cycleMonths[s.cycle], number)})
			first = next
		}
	}
	return all
}

// resold reports whether a renewal may have days that an earlier end has taken from the term before. A line doesn't say whose they are.
func (s *sale) resold() bool { return s.cut && len(s.cycles) > 1 }

func (s *sale) owes(m feeMonth) float64 {
	return s.fee * float64(max(0, min(m.last, s.end, s.owedUntil)+1-max(m.first, s.owedFrom))) / float64(m.length)
}

func (m feeMonth) feeOf(s *sale) func(line) bool {
	return func(l line) bool {
		return l.License == s.id && l.Kind == "commit" && m.first <= l.Start && l.Start <= m.last
	}
}
