package tenant

import (
	"cmp"
	"maps"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
)

// One dead lease may have caused more charges than an entry can take back. The rest is a backlog, which a timer works off
// in the next entries. It gives the dead lease's seats to whoever was charged first, whatever reservations say.

// leaveBacklog has later entries go on taking charges back, from the time of a record.
func (m *Machine) leaveBacklog(dead *lease, b *backlogRecord) {
	b.License, b.Key, b.User, b.Hostname = dead.supply.number, dead.key.number, dead.user, dead.hostname
	t := dead.pool.tenant
	number := m.nextNumber(t)
	setIn(&t.seats.backlogs, number, b)
	m.put(layout.Key48(nil, layout.PrefixBacklog, t.number, number), b)
	m.state.timers.set(timerID{timerBacklog, t.number, number}, b.UntilMillis)
}

// backlog returns what is left of a forgiveness whose effort is spent.
func (f *forgiveness) backlog() *backlogRecord {
	b := &backlogRecord{Seats: f.seats, FromMillis: f.restarts[0].IssuedMillis, UntilMillis: f.until(), Owed: f.owed}
	if f.dead.pool.Metering.Unit.ByPerson() {
		b.Seats = min(b.Seats, int64(f.dead.commit))
	}
	if f.byHours() { // whichever are dearest
		return b
	}
	for _, g := range f.given {
		b.Taken = append(b.Taken, takenSeats{g.uses, g.to})
	}
	b.FromMillis = f.latest
	return b
}

// backlog is the same by use. free says since when each of the dead lease's committed seats is free.
func (d *displacement) backlog(free []int64, latest, now int64) *backlogRecord {
	b := &backlogRecord{FromMillis: latest, UntilMillis: now}
	for _, r := range d.restarts {
		b.Seats += d.seatsOf(r, r.To != reading{})
	}
	b.Seats = min(b.Seats, int64(len(free)))
	for _, since := range free {
		if since > latest {
			b.Taken = append(b.Taken, takenSeats{1, since})
		}
	}
	return b
}

// workOff takes back the next charges of a backlog.
func (m *Machine) workOff(t *tenant, number uint64) error {
	b := t.seats.backlogs[number]
	delete(t.seats.backlogs, number)
	m.store.Delete(layout.Key48(nil, layout.PrefixBacklog, t.number, number))
	m.state.timers.set(timerID{timerBacklog, t.number, number}, never)

	lic := t.supply(b.License)
	dead := &lease{pool: lic.pool, supply: lic, key: t.keyByNumber[b.Key-1], user: b.User, hostname: b.Hostname, commit: int32(b.Seats)}
	window := restartRecord{Seats: b.Seats, IssuedMillis: b.FromMillis, From: reading{AtMillis: b.FromMillis}, To: reading{AtMillis: b.UntilMillis}}
	f := forgiveness{m: m, dead: dead, restarts: []restart{{restartRecord: window}}, seats: b.Seats, owed: b.Owed}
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
	if err != nil || b.Seats < 0 {
		return cmp.Or(err, errSeatRecord)
	}
	setIn(&t.seats.backlogs, number, b)
	return nil
}

func (h *stateHasher) backlogs(t *tenant) {
	for _, number := range slices.Sorted(maps.Keys(t.seats.backlogs)) {
		h.Number(number)
		h.Add(t.seats.backlogs[number])
	}
}
