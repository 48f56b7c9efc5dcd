package promises

import (
	"fmt"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func month(at int64) string { return time.UnixMilli(at).UTC().Format("2006-01") }

func nextMonth(at int64) int64 {
	t := time.UnixMilli(at).UTC()
	return time.Date(t.Year(), t.Month()+1, 1, 0, 0, 0, 0, time.UTC).UnixMilli()
}

func (w *world) chargesOf(month string) (all []license.Overage) {
	for query := (license.ListOverage{Month: month, Limit: 1000}); ; {
		page := ask(w, license.QueryOverage, &query)
		if all, query.Cursor = append(all, page.Items...), page.Next; page.Next == "" {
			return all
		}
	}
}

func (w *world) charges() (all []license.Overage) {
	for at := firstDay; at <= w.now; at = nextMonth(at) {
		all = append(all, w.chargesOf(month(at))...)
	}
	return all
}

// judgeOverage judges a grant by the room that there was before it.
func (w *world) judgeOverage(p *program, before room) {
	l := &p.lease
	if l.OverageCount == 0 || !w.oneMeter(l.ProductID) || w.metering(l.ProductID).Unit != core.UnitUse {
		return
	}
	committed := func(o *program) bool {
		return o != nil && o.lease.ProductID == l.ProductID && o.lease.OverageCount == 0 && o.format >= 3 && !o.lease.Borrowed() && w.seen.lease(o.lease.ID) != nil
	}
	for i := range w.seen.leases {
		if o := w.byLease[w.seen.leases[i].ID]; o.dead && committed(o) && committed(o.again) && len(w.rules[l.ProductID].Rules) == 0 {
			p.behind = o
		}
	}
	var uses, kept int64
	for _, c := range w.chargesOf(month(w.now)) {
		if c.LeaseID == l.ID {
			uses, kept = uses+c.Uses, kept+c.Kept
		}
	}
	switch {
	case uses > 0 && uses > own(l)-before.committed:
		w.broken("M1", "a use is charged beside a free committed seat", "%s pays for %d, and there were %+v", p.name, uses, before)
	case w.format >= 3 && uses > 0 && kept == 0 && uses > own(l)-before.unused && !p.wish.Options.Waits:
		w.broken("M1", "a charge doesn't say that seats were kept for others", "%s, and there were %+v", p.name, before)
	case kept > 0 && before.kept == 0 && len(w.seen.lingering) == 0 && w.rules[l.ProductID].Rules == nil:
		w.broken("M1", "a charge says that seats were kept, and none were", "%s, and there were %+v", p.name, before)
	}
}

// tellCharges tells the first and the last record of each row of like ones.
func (w *world) tellCharges(all []license.Overage) {
	words := func(i int) string {
		if i < 0 || i == len(all) {
			return ""
		}
		c := &all[i]
		return details("uses", c.Uses, "at", c.PriceMinor, "of", c.LicenseID, "to", w.byLease[c.LeaseID].name, "kept", c.Kept)
	}
	for i := 0; i < len(all) && w.verbose; i++ {
		if words(i) != words(i-1) && words(i) != words(max(-1, i-2)) || words(i) != words(i+1) && words(i) != words(min(len(all), i+2)) {
			w.story = append(w.story, fmt.Sprintf("      %s  charge %d%s%s", clock(all[i].AtMillis), all[i].Sequence, words(i), details("adjusts", all[i].Adjusts)))
		}
	}
}

// charge is an overage record, less what was taken back of it.
type charge struct {
	license.Overage
	cost, priced int64 // priced uses are not included ones
	late         bool  // some of it was taken back in a later month
}

// judgeCharges judges all overage records.
func (w *world) judgeCharges() {
	all := w.charges()
	for _, c := range w.earlier {
		if !slices.Contains(all, c) {
			w.broken("C1", "the upgrade changes a charge", "%+v", c)
		}
	}
	index := map[uint64]int{}
	for i, c := range all {
		index[c.Sequence] = i
	}
	w.tellCharges(all)
	net := make([]charge, len(all))
	for i, c := range all {
		if net[i].Overage = c; c.Adjusts != 0 {
			i = index[c.Adjusts]
			net[i].Uses += c.Uses
			net[i].late = net[i].late || c.AtMillis >= nextMonth(net[i].AtMillis)
		}
		net[i].cost, net[i].priced = net[i].cost+c.Cost(), net[i].priced+c.Uses*min(1, c.PriceMinor)
	}
	for _, product := range products {
		charges := slices.DeleteFunc(slices.Clone(net), func(c charge) bool {
			return c.Adjusts != 0 || w.licenses[c.LicenseID].ProductID != product ||
				slices.ContainsFunc(w.earlier, func(e license.Overage) bool { return e.Sequence == c.Sequence })
		})
		if len(w.pools[product]) == 0 || !w.judged() {
			continue
		}
		switch unit := w.metering(product).Unit; {
		case !w.oneMeter(product):
		case unit == core.UnitUse:
			w.judgeUses(product, charges)
		case unit.ByPerson():
			w.judgePersons(product, charges)
		}
		for from := max(firstDay, w.upgraded); from <= w.now; from = nextMonth(from) {
			w.judgeMonth(product, from, charges)
		}
	}
}

// forgiven reports whether a program of a product has died around a time, and its user has had another lease. The
// customer may then pay less than was used.
func (w *world) forgiven(product core.ProductID, from, until int64) bool {
	for _, p := range slices.Concat(w.granted, w.left) {
		if p.lease.ProductID != product && w.heaviest[[2]core.ProductID{product, p.product}] == 0 || !p.dead || p.lease.IssuedMillis > until+ttl || max(p.expired, p.lease.ExpiresMillis)+31*day < from {
			continue
		}
		for _, o := range w.byLease {
			if o.lease.ID != p.lease.ID && o.wish.User == p.wish.User && o.lease.IssuedMillis >= p.lease.IssuedMillis {
				return true
			}
		}
	}
	return false
}

func (w *world) judgeUses(product core.ProductID, charges []charge) {
	uses := map[*program]int64{}
	for _, c := range charges {
		uses[w.byLease[c.LeaseID]] += c.Uses
	}
	for _, p := range w.granted {
		l, dead, most := &p.lease, p.earlier, p.lease.Count
		for _, was := range w.left {
			if was.lease.ID == l.ID {
				most = max(most, was.lease.Count)
			}
		}
		switch {
		case l.ProductID != product || l.IssuedMillis <= w.upgraded:
		case uses[p] > most:
			w.broken("M2", "a lease is charged more uses than it has seats", "%s: %d", p.name, uses[p])
		case dead != nil && dead.lease.ProductID == product && dead.expired != 0 && uses[p] > max(0, l.Count-own(&dead.lease)) && dead.lease.IssuedMillis > w.upgraded &&
			len(w.pools[product]) == 1 && w.pools[product][0].Revision == 1 && w.metering(product).FreeMinutes == 0:
			w.broken("M2", "a restart is charged as another use", "%s: %d", p.name, uses[p])
		case p.behind != nil && p.behind.expired != 0 && uses[p] == l.OverageCount && len(w.pools[product]) == 1 && w.pools[product][0].Revision == 1 && !w.shares(product) &&
			w.metering(product).FreeMinutes == 0 && !slices.ContainsFunc(w.granted, func(o *program) bool { return o.lease.ID > p.behind.lease.ID && uses[o] < o.lease.OverageCount }):
			w.broken("M2", "somebody pays for another's crash", "%s for that of %s", p.name, p.behind.name)
		case uses[p] < l.OverageCount && w.metering(product).FreeMinutes == 0 && !w.lingered && own(l) == l.Count &&
			!w.forgiven(product, l.IssuedMillis, l.IssuedMillis):
			w.broken("M1", "an overage seat is not charged", "%s: %d of %d", p.name, uses[p], l.OverageCount)
		}
	}
}

func periodEnd(unit core.OverageUnit, from int64) int64 {
	switch unit { //nolint:exhaustive // the others go by the month
	case core.UnitPersonHour:
		return from + hour
	case core.UnitPersonDay:
		return from + day
	case core.UnitPeakDay:
		return (from/day + 1) * day
	}
	return nextMonth(from)
}

// judgePersons wants a charge only while use is above the commitment, none twice in a period, and one for all such time.
func (w *world) judgePersons(product core.ProductID, charges []charge) {
	unit, samples := w.metering(product).Unit, w.samples[product]
	type period struct{ until, paid int64 }
	periods := map[string]period{}
	who := func(c *license.Overage) string { l := &w.byLease[c.LeaseID].lease; return l.User + l.Hostname }
	for _, c := range w.earlier {
		if unit == core.UnitPersonMonth && w.licenses[c.LicenseID].ProductID == product && c.Adjusts == 0 {
			periods[who(&c)] = period{nextMonth(c.AtMillis), c.Uses}
		}
	}
	for _, c := range charges {
		var most, fair int64
		first, _ := slices.BinarySearchFunc(samples, c.AtMillis, func(s sample, at int64) int { return int(s.at - at) })
		for j := max(0, first-1); j < len(samples) && samples[j].at < periodEnd(unit, c.AtMillis); j++ {
			if fair = max(fair, samples[j].fair()); samples[j].at <= c.AtMillis { // another person's charge may be taken back in its place
				most = max(most, samples[j].most)
			}
		}
		p, now := w.byLease[c.LeaseID], periods[who(&c.Overage)]
		if now.until <= c.AtMillis {
			now = period{until: periodEnd(unit, c.AtMillis)}
		}
		if now.paid += c.Uses; unit == core.UnitPersonMonth || w.upgraded == 0 || p.began > w.upgraded+day {
			periods[who(&c.Overage)] = now
		}
		switch {
		case c.Uses > most:
			w.broken("M1", "a person is charged within the commitment", "%d at %s for %s, and %d seats were above it", c.Uses, clock(c.AtMillis), p.name, most)
		case c.Uses > fair:
			w.broken("M2", "a person is charged for a crash or an outage", "%d at %s for %s", c.Uses, clock(c.AtMillis), p.name)
		case now.paid > w.largest(p) && !w.shares(product) && !w.forgiven(product, c.AtMillis, c.AtMillis):
			w.broken("M1", "a person is charged twice in a period", "at %s for %s", clock(c.AtMillis), p.name)
		}
	}
	for i := 1; i < len(samples); i++ {
		s := samples[i-1]
		if s.least > 0 && samples[i].at > s.at && (w.upgraded == 0 || s.at > w.upgraded+31*day) && !w.forgiven(product, s.at, s.at) &&
			!slices.ContainsFunc(charges, func(c charge) bool { return c.AtMillis <= s.at && s.at < periodEnd(unit, c.AtMillis) }) {
			w.broken("M1", "no person is charged for use above the commitment", "at %s", clock(s.at))
		}
	}
}

func (w *world) shares(product core.ProductID) bool {
	return slices.ContainsFunc(w.pools[product], func(l *sold) bool { return l.everShared })
}

// largest returns the most seats that a lease of a program's user has had.
func (w *world) largest(p *program) (seats int64) {
	for _, o := range slices.Concat(w.granted, w.left) {
		if o.wish.User == p.wish.User {
			seats = max(seats, o.lease.Count)
		}
	}
	return seats
}

// judgeMonth judges the charges from a time to the end of its month.
func (w *world) judgeMonth(product core.ProductID, from int64, charges []charge) {
	m, until, partly := w.metering(product), nextMonth(from), from == w.upgraded
	var uses, free, cost, lapsed int64
	for _, c := range charges {
		if from <= c.AtMillis && c.AtMillis < until {
			uses, cost, free = uses+c.Uses, cost+c.cost, free+c.Uses-c.priced
			if c.late && c.PriceMinor == 0 {
				lapsed = int64(m.IncludedUses)
			}
			if c.Uses > 0 && !w.licenses[c.LicenseID].everOverage {
				w.broken("M1", "overage is charged under a license that never had any", "%s at %s", c.LicenseID, clock(c.AtMillis))
			}
			if p := w.byLease[c.LeaseID]; c.Uses > 0 && c.AtMillis < p.lease.IssuedMillis+int64(m.FreeMinutes)*minute &&
				w.oneMeter(product) && !w.lingered && !w.shares(product) && !w.forgiven(product, from, until) {
				w.broken("M1", "a lease is charged within its free minutes", "%s at %s", p.name, clock(c.AtMillis))
			}
		}
	}
	if uses > 0 {
		w.note(outcome{who: month(from), what: "uses and cost of " + string(product), numbers: [4]int64{uses, cost}})
	}
	if !w.oneMeter(product) {
		return
	}
	if due := min(uses, int64(m.IncludedUses)); !partly && (free > due || free < due-lapsed) {
		w.broken("M1", "other uses are free than are included", "%s of %s: %d of %d", month(from), product, free, uses)
	}
	if m.Unit == core.UnitUse || m.Unit.ByPerson() {
		return
	}
	least := w.count(product, from, until, 0, func(s *sample) int64 { return s.least })
	most := w.count(product, from, until, 1, func(s *sample) int64 { return s.most })
	fair := w.count(product, from, until, 1, (*sample).fair)
	switch {
	case uses > most:
		w.broken("M1", "more is charged than was used above the commitment", "%s of %s: %d, not %d", month(from), product, uses, most)
	case uses > fair:
		w.broken("M2", "a crash or an outage is charged", "%s of %s: %d, not %d", month(from), product, uses, fair)
	case uses < least && !partly && !w.forgiven(product, from, until):
		w.broken("M1", "less is charged than was used above the commitment", "%s of %s: %d, not %d", month(from), product, uses, least)
	}
}

// count returns the uses of some seats within a month: the hours begun, or the sum of the periods' peaks.
// With a moment of 1, an hour or a period begins also with use that lasts no time.
func (w *world) count(product core.ProductID, from, until, moment int64, seats func(*sample) int64) (uses int64) {
	unit, samples := w.metering(product).Unit, w.samples[product]
	peaks, seatMillis := map[int64]int64{}, int64(0)
	for i := 1; i < len(samples); i++ {
		s, end := &samples[i-1], min(samples[i].at, until)
		if s.most+s.least == 0 || s.at >= until || samples[i].at < from {
			continue
		}
		for at := max(s.at, from); at <= end && at < until; at = periodEnd(unit, at) {
			period := periodEnd(unit, at)
			millis := min(period, end) - at
			n := seats(s) * min(1, millis+moment)
			peaks[period], seatMillis = max(peaks[period], n), seatMillis+n*millis
		}
	}
	for _, peak := range peaks {
		uses += peak
	}
	if unit == core.UnitSeatHour && uses > 0 {
		return (seatMillis + hour - 1 + moment) / hour
	}
	return uses
}
