package tenant

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/timers"
)

// One dead lease may have caused more charges than an entry can take back. The rest is a backlog, which a timer works off
// in the next entries. It gives the dead lease's seats to whoever was charged first.

// leaveBacklog has later entries go on taking charges back, from the time of a record.
func (m *Machine) leaveBacklog(dead *lease, b *backlogRecord) {
	b.License, b.Key, b.User, b.Hostname = dead.supply.number, dead.key.Number, dead.user, dead.hostname
	b.Commit, b.Overage, b.DueMillis = dead.commit, dead.overage, m.state.Now
	t := dead.pool.tenant
	number := m.nextNumber(t)
	container.Set(&t.seats.backlogs, number, b)
	m.put(layout.Key48(nil, layout.PrefixBacklog, t.number, number), b)
	m.state.timers.Set(timers.ID{Kind: timers.Backlog, Tenant: t.number, Number: number}, b.DueMillis)
}

// backlog returns what is left of a forgiveness whose effort is spent.
func (f *forgiveness) backlog() *backlogRecord {
	b := &backlogRecord{FromMillis: f.from, Owed: f.owed}
	for _, r := range f.restarts {
		one := plainRestart(r.Seats, r.From.AtMillis, r.To.AtMillis)
		one.Overage, one.Promoted, one.Cut = r.Overage, r.Promoted, r.Cut
		b.Restarts = append(b.Restarts, one)
	}
	if f.byHours() { // whichever are dearest
		return b
	}
	b.FromMillis = f.latest
	b.take(f.seatsAhead(math.MaxUint64), stillHeld)
	for _, g := range f.given {
		b.take(g.uses, g.to)
	}
	return b
}

// plainRestart is a restart without readings of a meter.
func plainRestart(seats, from, to int64) restartRecord {
	return restartRecord{Seats: seats, IssuedMillis: from, From: reading{AtMillis: from}, To: reading{AtMillis: to}}
}

// take notes that somebody has seats until a time.
func (b *backlogRecord) take(seats, until int64) {
	if n := len(b.Taken); n > 0 && b.Taken[n-1].UntilMillis == until {
		b.Taken[n-1].Seats += seats
	} else if until > b.FromMillis {
		b.Taken = append(b.Taken, takenSeats{seats, until})
	}
}

// backlog is the same by use.
func (h *handover) backlog(now int64) *backlogRecord {
	b, seats := &backlogRecord{FromMillis: h.latest}, h.own
	for _, c := range h.search.open {
		if c.holder == h.dead.holder() {
			seats += c.uses
		}
	}
	for _, r := range h.restarts {
		if ended := r.To != (reading{}); !h.strangers {
			seats += h.seatsOf(r, ended)
		} else if !ended {
			seats += max(0, h.seatsOf(r, false)-r.Reserved)
		}
	}
	for _, since := range h.free {
		b.take(1, since)
	}
	all := int64(len(h.free))
	b.Restarts = []restartRecord{plainRestart(min(seats, all, h.room(now)+all-h.freeAt(stillHeld-1)), h.latest, now)}
	return b
}

// workOff takes back the next charges of a backlog.
func (m *Machine) workOff(t *tenant, number uint64) error {
	b := t.seats.backlogs[number]
	delete(t.seats.backlogs, number)
	m.store.Delete(layout.Key48(nil, layout.PrefixBacklog, t.number, number))
	m.state.timers.Set(timers.ID{Kind: timers.Backlog, Tenant: t.number, Number: number}, calendar.Never)

	lic := t.supply(b.License)
	dead := &lease{pool: lic.pool, supply: lic, key: t.keys.ByNumber[b.Key-1], user: b.User, hostname: b.Hostname, commit: b.Commit, overage: b.Overage}
	f := forgiveness{m: m, dead: dead, from: b.FromMillis, owed: b.Owed}
	for _, r := range b.Restarts {
		f.restarts = append(f.restarts, restart{restartRecord: r})
	}
	for _, taken := range b.Taken {
		f.given = append(f.given, span{to: taken.UntilMillis, uses: taken.Seats})
	}
	m.stir(lic.pool)
	return f.run(nil)
}

func (l *loader) backlog(key, value []byte) error {
	b := &backlogRecord{}
	t, number, err := l.numbered(key, value, b)
	if err == nil {
		_, _, err = t.parts(b.License, b.Key)
	}
	if err != nil || len(b.Restarts) == 0 {
		return cmp.Or(err, errSeatRecord)
	}
	container.Set(&t.seats.backlogs, number, b)
	return nil
}

func (h *stateHasher) backlogs(t *tenant) {
	for _, number := range slices.Sorted(maps.Keys(t.seats.backlogs)) {
		h.Number(number)
		h.Add(t.seats.backlogs[number])
	}
}
