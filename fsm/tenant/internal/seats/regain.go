package seats

import (
	"cmp"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
)

// A running program that regains its seats gets only overage that would have been charged if no lease had expired.
//
// That includes unpaid seats: those within their free minutes, and those whose charges were taken back because two programs that
// fell silent together looked like a crash and its restart. The first of them corrects that mistake by coming back. It isn't charged
// while it finds committed seats. But their former holders may then find none, so it leaves its unpaid seats to them.

// priorOverage returns the overage in the pools of a lease that is about to expire, before others did.
func (rf *refunds) priorOverage(l *Lease) (prior int64) {
	pools := append(l.pool.siblings(l.Product()), l.pool)
	now := overageIn(pools)
	for _, p := range pools { // the last one is its own
		if p.Merged() && (now > 0 || p.Expiring != stored.RecentPeak{}) {
			prior = p.Expiring.Note(rf.Now/int64(cmp.Or(p.LongestTTL, l.ttl)), now)
			rf.ledger.storePool(p)
		}
	}
	return prior
}

// noteExpiry keeps what a replacement has to know of such a lease. away are its restarts in other pools.
func (rf *refunds) noteExpiry(l *Lease, prior int64, away []restartElsewhere) {
	var continued int64
	if !l.pool.Timed() {
		continued = rf.continuedSeats
		for _, one := range away {
			continued += one.count * l.units()
		}
	}
	if continued+prior > 0 {
		l.extras()
		rf.ledger.annotate(l, func(x *stored.Extra) { x.Continued, x.PriorOverage = min(continued, l.ownSeats()), prior })
	}
}

func overageIn(pools []*Pool) (seats int64) {
	for _, p := range pools {
		seats += p.seats.Overage
	}
	return seats
}

// regainable reports whether all overage of a quote continues a use. Under a meter of time, seats change their type and their pool
// while leases expire and come back one by one. So it is enough that there is no more overage than before.
func (w *want) regainable(p *Pool, q *quote, now int64) bool {
	f, bought := w.replaced, q.bought()
	if bought <= 0 {
		return true
	} else if !f.isOf(p, q.product(p)) {
		return false
	}
	pools := append(p.siblings(f.product), p)
	may := w.converted(f.unpaid+f.takenOver, p)
	for _, one := range pools {
		may += one.unpaidAt(now) * w.seatsIn(p) / w.seatsIn(one)
	}
	return bought <= may || p.Timed() && overageIn(pools)+q.overage <= f.overage
}

// bought returns the overage of a quote that continues no use.
func (q *quote) bought() int64 { return q.overage - q.paid - q.credited }

// converted returns what unpaid seats of the lease that a want replaces are worth in a pool.
func (w *want) converted(seats int64, p *Pool) int64 {
	f := w.replaced
	if f.pool != p && f.pool.Timed() {
		return 0
	}
	return seats * w.seatsIn(p) / (w.count * f.units)
}

// unpaidAt returns the unpaid seats that replacements have recently left in a pool.
func (p *Pool) unpaidAt(now int64) int64 {
	if now-p.Unpaid.AtMillis >= recentFor {
		return 0
	}
	return p.Unpaid.Seats
}

// passUnpaid leaves to a pool the unpaid seats that a replacement hasn't bought, or takes those of others that a regain has.
func (lg *Ledger) passUnpaid(p *Pool, w *want, q *quote) {
	f := w.replaced
	if !f.isOf(p, q.product(p)) || f.pool.Timed() {
		return
	}
	owed := q.bought() - w.converted(f.unpaid, p)
	if owed < 0 {
		p.Unpaid = stored.Unpaid{Seats: p.unpaidAt(lg.Now) - owed, AtMillis: lg.Now}
		lg.storePool(p)
	}
	if !w.regains { // it may buy anyway
		return
	}
	for _, one := range append(p.siblings(f.product), p) {
		if taken := min(owed, one.unpaidAt(lg.Now)*w.seatsIn(p)/w.seatsIn(one)); taken > 0 {
			one.Unpaid.Seats, owed = one.Unpaid.Seats-taken*w.seatsIn(one)/w.seatsIn(p), owed-taken
			lg.storePool(one)
		}
	}
}
