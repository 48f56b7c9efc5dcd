package seats

import (
	"cmp"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A checkout can name an expired lease that it replaces (core.Replacement). With that lease's key, user and product it continues the
// lease's use, so that sleep or an outage adds none. Otherwise it is an ordinary checkout.

// former is an expired lease that a checkout of the same key and user replaces.
type former struct {
	pool      *Pool
	product   core.ProductID
	running   bool      // its program is, and has not started again
	continues bool      // it, or another lease of its job, has overage to continue
	credits   []*credit // its own, and those of the leases that had its shared seats after it; as far as nothing has continued them
	// unpaid is the overage that a running program may buy, because it would have paid for it anyway: seats that were within their free
	// minutes or are metered by time, and those whose charges were taken back when it was mistaken for a crash and its restart.
	unpaid     int64
	freeMillis int64 // what was left of its free minutes
}

// isOf reports whether the lease was of a product that a pool serves. f may be nil.
func (f *former) isOf(p *Pool, product core.ProductID) bool {
	return f != nil && f.product == product && f.pool.Lead().VendorID == p.Lead().VendorID
}

// findReplaced finds the leases that a checkout replaces. It refuses a running program whose lease was given back, with whichever key,
// and reports whether it did.
func (e *Engine) findReplaced(r *request) (refused bool, err error) {
	o := r.Options
	by := core.Replacement{Lease: o.Replaces, TTL: time.Duration(o.ReplacedTTLMillis) * time.Millisecond}
	if by.Lease == 0 {
		return false, nil
	}
	running := !by.Restarts() || !e.Has(replacementContinues)
	if running && o.Waits { // the lease could be given back meanwhile
		e.refuseCheckout(*r, nil, core.InvalidField, core.LayerNone, core.WhyReplacementWaits.In("wait_seconds"))
		return true, nil
	}
	found, err := e.Ledger.findEnded(r.tenant, uint64(by.Lease))
	switch was := &e.Ledger.record; {
	case !found:
		return false, err
	case running && !ranOut(was, by):
		e.refuseCheckout(*r, nil, core.LeaseReleased, core.LayerNone, core.WhyGivenBack.Text())
		return true, nil
	case was.Key == r.key.Number && was.User == r.User && e.Has(replacementContinues):
		r.replaced, err = e.formers(r.tenant, running)
	}
	return false, err
}

// ranOut reports whether a lease has ended only because its TTL passed. A TTL below the one that its program asked for means that
// somebody between the two has shortened it.
func ranOut(was *stored.Lease, by core.Replacement) bool {
	ttl, early := time.Duration(was.TTLMillis)*time.Millisecond, time.Duration(was.ExpiresMillis-was.EndedMillis)*time.Millisecond
	return was.End == core.EndExpired && ttl >= by.TTL && by.Follows(ttl, early)
}

// formers returns the lease in the ledger's record, or all leases of its job, as far as they have expired.
func (e *Engine) formers(t *Tenant, running bool) (all []*former, err error) {
	was := &e.Ledger.record
	job := was.Extra.InJob()
	first := was.ID - uint64(job.Part)
	for id := first; id < first+uint64(max(1, job.Parts)); id++ {
		found := id == was.ID
		if !found {
			found, err = e.Ledger.findEnded(t, id)
		}
		if !found || was.End != core.EndExpired {
			break
		}
		all = append(all, t.formerOf(was, running))
	}
	continues := slices.ContainsFunc(all, func(f *former) bool { return len(f.credits) > 0 || f.unpaid > 0 })
	for _, f := range all {
		f.continues = continues
	}
	return all, err
}

func (t *Tenant) formerOf(was *stored.Lease, running bool) *former {
	lic, x := t.License(was.License), cmp.Or(was.Extra, &plainExtra)
	f := &former{pool: PoolOf(lic), product: lic.ProductID, running: running}
	own := t.creditOf[was.ID]
	if own != nil {
		f.credits = []*credit{own}
	}
	for _, c := range t.sharedCredits[share{f.pool, x.ShareKey}] {
		if c != own && c.ended >= was.EndedMillis && x.Shared > 0 {
			f.credits = append(f.credits, c)
		}
	}
	if x.Weighed != nil {
		f.product = core.ProductID(x.Weighed.Product)
	}
	if !running {
		return f
	}
	f.unpaid = x.Uncounted + x.Continued + was.TakenOver
	if f.pool.Timed() {
		f.unpaid = max(0, was.OverageSeats-seatsOf(f.credits))
	}
	until := x.FreeUntilMillis
	if was.OverageSeats == 0 {
		until = was.IssuedMillis + f.pool.freeMillis()
	}
	f.freeMillis = max(0, until-min(was.ExpiresMillis, was.EndedMillis))
	return f
}

// noteExpiry keeps what a replacement has to know of a lease that is about to expire. away are its restarts in other pools.
func (rf *refunds) noteExpiry(l *Lease, away []restartElsewhere) {
	p, seats := l.pool, rf.continuedSeats
	for _, one := range away {
		seats += one.count * l.units()
	}
	for _, one := range append(p.siblings(l.Product()), p) { // their leases may take its seats
		if one.Timed() {
			one.Expiring.Note(rf.Now, one.seats.InUse())
			rf.ledger.storePool(one)
		}
	}
	if seats > 0 && !p.Timed() {
		l.extras()
		rf.ledger.annotate(l, func(x *stored.Extra) { x.Continued = min(seats, l.ownSeats()) })
	}
}

// regainable reports whether all overage of a quote continues a use. Under a meter of time, seats change their type while leases
// expire and come back one by one. So it is enough that no more are in use than before.
func (d Decider) regainable(p *Pool, w *want, q *quote) bool {
	unpaid := q.overage - q.paid - q.credited
	switch f := w.replaced; {
	case !f.isOf(p, q.product(p)) || !f.running:
		return unpaid <= 0
	case unpaid <= 0, unpaid <= f.unpaid && f.pool == p:
		return true
	}
	return p.Timed() && p.seats.InUse()+q.commit+q.overage <= p.Expiring.Most(d.Now)
}

// freeMillisOf returns for how long the overage of a quote is free. A use that goes on doesn't get its free minutes anew.
func (w *want) freeMillisOf(p *Pool, q *quote) int64 {
	switch f := w.replaced; {
	case f.isOf(p, q.product(p)) && f.running:
		return min(f.freeMillis, p.freeMillis())
	case q.counted:
		return 0
	}
	return p.freeMillis()
}
