package seats

import (
	"math"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/timers"
)

// One dead lease may have caused more charges than an entry can take back. The rest is a backlog, which a timer works off
// in the next entries. It gives the dead lease's seats to whoever was charged first.

// leaveBacklog stores a backlog and sets its timer, so that later entries continue the refund.
func (rf *refunds) leaveBacklog(dead *Lease, b *stored.Backlog) {
	b.License, b.Key, b.User, b.Hostname = dead.license.Number(), dead.key.Number, dead.user, dead.hostname
	b.Commit, b.Overage, b.DueMillis = dead.commit, dead.overage, rf.Now
	t := dead.pool.tenant
	number := rf.NextNumber(t)
	container.Set(&t.seats.backlogs, number, b)
	rf.put(layout.Key48(nil, layout.PrefixBacklog, t.Number, number), b)
	rf.Timers.Set(timers.ID{Kind: timers.Backlog, Tenant: t.Number, Number: number}, b.DueMillis)
}

// backlog returns what is left of a refund whose work budget is spent.
func (f *meterRefund) backlog() *stored.Backlog {
	b := &stored.Backlog{FromMillis: f.from, Owed: f.owed}
	for _, r := range f.restarts {
		one := stored.PlainRestart(r.Seats, r.From.AtMillis, r.To.AtMillis)
		one.Overage, one.Promoted, one.Cut = r.Overage, r.Promoted, r.Cut
		b.Restarts = append(b.Restarts, one)
	}
	if f.byHours() { // hours are refunded by price, not in order of time
		return b
	}
	b.FromMillis = f.latest
	b.Take(f.seatsAhead(math.MaxUint64), stillHeld)
	for _, g := range f.given {
		b.Take(g.uses, g.to)
	}
	return b
}

// backlog returns what is left of a refund by use whose work budget is spent.
func (h *handover) backlog(now int64) *stored.Backlog {
	b, seats := &stored.Backlog{FromMillis: h.latest}, h.own
	for _, c := range h.search.open {
		if c.holder == h.dead.holder() {
			seats += c.uses
		}
	}
	for _, r := range h.restarts {
		if ended := r.To != (stored.Reading{}); !h.strangers {
			seats += h.seatsOf(r, ended)
		} else if !ended {
			seats += max(0, h.seatsOf(r, false)-r.Reserved)
		}
	}
	for _, since := range h.free {
		b.Take(1, since)
	}
	all := int64(len(h.free))
	b.Restarts = []stored.Restart{stored.PlainRestart(min(seats, all, h.room(now)+all-h.freeAt(stillHeld-1)), h.latest, now)}
	return b
}

// workOff takes back the next charges of a backlog.
func (rf *refunds) workOff(t *Tenant, number uint64) error {
	b := t.seats.backlogs[number]
	delete(t.seats.backlogs, number)
	rf.Store.Delete(layout.Key48(nil, layout.PrefixBacklog, t.Number, number))
	rf.Timers.Set(timers.ID{Kind: timers.Backlog, Tenant: t.Number, Number: number}, calendar.Never)

	dead := t.standInFor(b)
	f := meterRefund{rf: rf, dead: dead, from: b.FromMillis, owed: b.Owed}
	for _, r := range b.Restarts {
		f.restarts = append(f.restarts, restart{Restart: r})
	}
	for _, taken := range b.Taken {
		f.given = append(f.given, span{to: taken.UntilMillis, uses: taken.Seats})
	}
	rf.ledger.markDirty(dead.pool)
	return f.run(nil)
}
