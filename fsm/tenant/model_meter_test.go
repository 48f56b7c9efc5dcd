package tenant_test

import (
	"cmp"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// modelPerson is whose overage counts together; by peak and by hours, the zero value is everybody.
type modelPerson struct {
	modelShareKey
	alone bool // doesn't share
}

// modelPeriod is a period of a person's overage, or of a license's.
type modelPeriod struct {
	license     *modelLicense
	person      modelPerson
	from, until int64
	paid        int64 // uses
	next        int64 // when it is looked at again
}

// modelSpan is a time in which overage seats of a lease counted.
type modelSpan struct {
	lease       *modelLease
	seats       int64
	from, until int64 // until 0: they still do
}

func (l *modelLicense) person(a modelAsker, key modelShareKey) modelPerson {
	switch by, _ := l.Seats.Metering.Unit.Metering(); {
	case by != "person":
		return modelPerson{}
	case key != modelShareKey{}:
		return modelPerson{modelShareKey: modelShareKey{user: key.user, host: key.host}}
	}
	return modelPerson{modelShareKey{user: a.trait(license.TraitUser), host: a.trait(license.TraitHost)}, true}
}

func (l *modelLease) person() modelPerson { return l.license.person(l.asker(), l.shareKey) }

func (l *modelLicense) periodEnd(from int64) int64 {
	switch _, period := l.Seats.Metering.Unit.Metering(); period {
	case "1h":
		return from + hour
	case "24h":
		return from + 24*hour
	case "day":
		return from - from%(24*hour) + 24*hour
	}
	year, month, _ := time.UnixMilli(from).UTC().Date()
	return time.Date(year, month+1, 1, 0, 0, 0, 0, time.UTC).UnixMilli()
}

func (t *modelTenant) period(l *modelLicense, person modelPerson) *modelPeriod {
	for _, p := range t.periods {
		if p.license == l && p.person == person {
			return p
		}
	}
	return nil
}

// counting returns the leases of a person that count, and for how many seats.
func (t *modelTenant) counting(of *modelLicense, person modelPerson) (leases []*modelLease, seats int64) {
	for _, l := range t.live(of) {
		if l.span == nil || l.person() != person {
			continue
		}
		if leases = append(leases, l); person.alone {
			seats = max(seats, l.OverageCount)
		} else {
			seats += l.OverageCount
		}
	}
	return leases, seats
}

// uncounted returns the uses that leases in their free minutes will cost: those of a key, or with none all.
func (t *modelTenant) uncounted(of *modelLicense, key core.KeyID) (uses int64) {
	for _, l := range t.live(of) {
		if key == "" || l.KeyID == key {
			uses += l.uncounted
		}
	}
	return uses
}

// usesAtOnce returns what the caps take a grant to cost.
func (m *model) usesAtOnce(t *modelTenant, l *modelLicense, w modelWant, q modelQuote) int64 {
	if l.Seats.Metering.Unit == core.UnitUse || q.Overage == 0 {
		return q.Overage - q.lingered - q.credit
	}
	if l.Seats.Metering.Unit == core.UnitSeatHour {
		_, seats := t.counting(l, modelPerson{})
		return q.Overage + max(0, seats-1)
	}
	person, uses := l.person(w.modelAsker, m.shareKey(t, l, w)), q.Overage
	if _, seats := t.counting(l, person); !person.alone {
		uses += seats
	}
	if p := t.period(l, person); p != nil {
		uses -= p.paid
	}
	return uses
}

func (m *model) beginUse(t *modelTenant, l *modelLease, q modelQuote) {
	terms := l.license.Seats.Metering
	if l.uncounted = q.Overage; terms.Unit == core.UnitUse {
		l.uncounted -= q.lingered + q.credit
	}
	if l.uncounted > 0 && terms.FreeMinutes > 0 {
		l.freeUntil = m.clock + int64(terms.FreeMinutes)*minute
	}
	m.meter(t, l, m.clock)
}

// meter lets a lease's overage count from the end of its free minutes, for as long as it isn't overdue.
func (m *model) meter(t *modelTenant, l *modelLease, at int64) {
	if at >= l.ExpiresMillis {
		m.stopCounting(t, l, at)
		return
	}
	if at < l.freeUntil || l.span != nil {
		return
	}
	m.reach(l.freeUntil != 0, "free minutes are over")
	uses := l.uncounted
	l.freeUntil, l.uncounted = 0, 0
	if l.license.Seats.Metering.Unit == core.UnitUse {
		m.charge(t, l, uses, false)
		return
	}
	if l.OverageCount == 0 {
		return
	}
	l.span = &modelSpan{lease: l, seats: l.OverageCount, from: at}
	t.spans = append(t.spans, l.span)
	if t.period(l.license, l.person()) == nil {
		t.periods = append(t.periods, &modelPeriod{license: l.license, person: l.person(), from: at, until: l.license.periodEnd(at)})
	}
	m.reach(!m.topUp(t, t.period(l.license, l.person()), l, at, true, false), "paid already: "+l.license.Seats.Metering.Unit.Noun())
}

func (m *model) stopCounting(t *modelTenant, l *modelLease, at int64) {
	if l.span != nil {
		l.span.until, l.span = at, nil
		m.topUp(t, t.period(l.license, l.person()), l, at, false, false)
	}
}

// topUp charges a lease with what a period needs beyond what is paid, and reports whether that was anything. If
// seats go on, they begin the hour after one that is just complete.
func (m *model) topUp(t *modelTenant, p *modelPeriod, l *modelLease, at int64, goOn, turns bool) bool {
	leases, seats := t.counting(p.license, p.person)
	needs, paid := seats, p.paid
	p.next = p.until
	if p.license.Seats.Metering.Unit == core.UnitSeatHour {
		used := int64(0)
		for _, s := range t.spans {
			if s.lease.license == p.license {
				used += s.seats * max(0, cmp.Or(s.until, at)-max(s.from, p.from))
			}
		}
		if needs = (used + hour - 1) / hour; goOn {
			needs = used/hour + 1
		}
		if seats > 0 { // time alone causes a charge a minute at most
			left := (max(needs, paid)*hour - used + seats - 1) / seats
			p.next = min(p.until, at+max(left, minute))
		}
	}
	p.paid = max(needs, paid)
	if !m.reach(!p.license.inForceAt(at), "counts beyond its license") {
		unit, others := p.license.Seats.Metering.Unit, slices.ContainsFunc(leases, func(other *modelLease) bool { return other != l })
		m.charge(t, l, p.paid-paid, others && !unit.ByPerson() && (turns || unit == core.UnitSeatHour))
	}
	return p.paid > paid
}

// turn looks at a period when its time has come. Whoever stays beyond its end begins the next.
func (m *model) turn(t *modelTenant, p *modelPeriod) {
	at := p.next
	leases, _ := t.counting(p.license, p.person)
	if leases == nil {
		t.periods = slices.DeleteFunc(t.periods, func(o *modelPeriod) bool { return o == p })
		return
	}
	if at == p.until {
		m.topUp(t, p, leases[0], at, false, true)
		p.from, p.until, p.paid = at, p.license.periodEnd(at), 0
	}
	m.reach(m.topUp(t, p, leases[0], at, true, true), "charged again: "+p.license.Seats.Metering.Unit.Noun())
}

// pass does what time has made due, in its order: of one moment first leases, then periods, then lingering seats.
func (m *model) pass(t *modelTenant) {
	for {
		first, act := m.clock+1, func() {}
		due := func(at int64, do func()) {
			if at < first {
				first, act = at, do
			}
		}
		for _, l := range t.leases {
			if l.span != nil {
				due(l.ExpiresMillis, func() { m.meter(t, l, l.ExpiresMillis) })
			} else if l.End == core.EndNone && l.freeUntil != 0 && l.freeUntil < l.ExpiresMillis {
				due(l.freeUntil, func() { m.meter(t, l, l.freeUntil) })
			}
		}
		for _, p := range t.periods {
			due(p.next, func() { m.turn(t, p) })
		}
		for _, h := range t.holds {
			if h.count == 0 {
				due(h.until, func() { t.drop(h); m.reach(t.queue(h.at) != nil, "lingering ends for a ticket") })
			}
		}
		if act(); first > m.clock {
			m.serveQueues(t)
			return
		}
	}
}

// included returns how many uses of this month are still free. No license here has the price 0 otherwise.
func (m *model) included(t *modelTenant, l *modelLicense) int64 {
	left := int64(l.Seats.Metering.IncludedUses)
	for _, o := range t.overage {
		if o.LicenseID == l.ID && o.Adjusts == 0 && o.PriceMinor == 0 && monthOf(o.AtMillis) == monthOf(m.clock) {
			left -= t.left(&o)
		}
	}
	return left
}

// charge books uses to a lease, those that are included apart from the others.
func (m *model) charge(t *modelTenant, lease *modelLease, uses int64, shared bool) {
	cause := license.Cause{User: lease.User, Project: lease.extra.Project}
	if m.reach(shared && uses > 0, "charged for several") {
		cause = license.Cause{Shared: true}
	}
	l := lease.license
	included := min(uses, m.included(t, l))
	m.reach(0 < included && included < uses, "partly included")
	for _, o := range []license.Overage{{Uses: included}, {Uses: uses - included, PriceMinor: m.price(l)}} {
		if !m.reach(o.Uses > 0, "charged: "+l.Seats.Metering.Unit.Noun()) {
			continue
		}
		o.Sequence, o.LicenseID, o.LeaseID, o.KeyID = uint64(len(t.overage)+1), l.ID, lease.ID, lease.KeyID
		if t.causes == nil {
			t.causes = map[license.Cause]uint64{}
		}
		t.causes[cause] = cmp.Or(t.causes[cause], o.Sequence)
		o.Currency, o.AtMillis, o.Cause = l.Currency, m.clock, t.causes[cause]
		t.overage = append(t.overage, o)
		l.hour(m.clock).OverageUses += o.Uses
		m.warnCaps(t, l, &o)
	}
}

// succeeds reports whether a lease may be the program of a dead one, started again.
func (l *modelLease) succeeds(dead *modelLease) bool {
	return l.license == dead.license && l.KeyID == dead.KeyID && l.User == dead.User && !dead.extra.Borrowed &&
		l.IssuedMillis > dead.ExpiresMillis-dead.TTLMillis
}

// mayInherit: seats that rules count pass only to a live lease for which the same rules hold.
func (l *modelLease) mayInherit(dead *modelLease) bool {
	a, b := l.asker(), dead.asker()
	return l.End != core.EndNone || !dead.ruled || a.same(b, license.TraitHost) && a.same(b, license.TraitProject)
}

// continueMetered lets the successors of a dead lease whose overage counts by time, or not yet, take over its committed
// seats and its paid uses. It returns what is left of both.
func (m *model) continueMetered(t *modelTenant, dead *modelLease) (commit, paid int64) {
	byUse := dead.license.Seats.Metering.Unit == core.UnitUse
	if commit = dead.commit(); byUse {
		paid = dead.OverageCount - dead.uncounted
	}
	for _, l := range t.live(dead.license) {
		if l.span == nil && l.freeUntil == 0 || !l.succeeds(dead) || !l.mayInherit(dead) {
			continue
		}
		taken := min(commit, l.OverageCount)
		if byUse {
			taken = min(commit, l.uncounted)
		}
		continued := min(paid, max(0, l.uncounted-taken))
		m.reach(taken+continued > 0, "metered use continued")
		commit, paid, l.uncounted = commit-taken, paid-continued, max(0, l.uncounted-taken-continued)
		m.takeOver(t, l, taken)
	}
	return commit, paid
}

// takeOver turns overage seats of a live lease into committed ones.
func (m *model) takeOver(t *modelTenant, l *modelLease, seats int64) {
	m.stopCounting(t, l, m.clock)
	l.OverageCount -= seats
	m.useReserved(t, l.license, l.asker(), l.commit(), &l.reserved)
	m.meter(t, l, m.clock)
}
