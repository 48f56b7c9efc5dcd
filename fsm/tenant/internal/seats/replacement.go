package seats

import (
	"cmp"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A checkout can name an expired lease that it replaces (core.Replacement). With that lease's key, user and product it continues the
// lease's use, so that sleep or an outage adds none. Otherwise it is an ordinary checkout.

// former is an expired lease that a checkout of the same key and user replaces.
type former struct {
	id      uint64
	pool    *Pool
	product core.ProductID
	units   int64     // of its product
	credits []*credit // its own, and those of the leases that it left its shared seats to; as far as nothing has continued them
	apart   bool      // its checkout takes no other credits, since those are for the holder's other programs, or the job's other parts
	unpaid  int64     // see regain.go

	// The rest is only for a program that is running, and has not started again.
	running    bool
	overage    int64 // see stored.Extra.PriorOverage
	takenOver  int64 // committed seats that it had from a lease that may not have been dead; it may buy them again as overage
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
	if !running {
		if by.Lease, err = e.endUnanswered(*r, by.Lease); err != nil {
			return false, err
		}
	}
	found, err := e.Ledger.findEnded(r.tenant, uint64(by.Lease))
	switch was := &e.Ledger.record; {
	case !found:
		return false, err
	case running && !ranOut(was, by):
		e.refuseCheckout(*r, nil, core.LeaseReleased, core.LayerNone, core.WhyGivenBack.Text())
		return true, nil
	case was.Key == r.key.Number && was.User == r.User && e.Has(replacementContinues):
		r.replaced, err = e.formers(*r, running)
	}
	return false, err
}

// answerWithin is the time in ms after which a program has had its grant, and has ceased to name its former lease, if the reply has arrived.
const answerWithin = 10_000

// endUnanswered returns the lease that a new start replaces. That is the one that it names, unless an earlier start has named it too and got
// a lease that has been silent since. That reply was lost, so that lease ends as crashed, and is replaced instead.
func (e *Engine) endUnanswered(r request, named core.LeaseID) (core.LeaseID, error) {
	for n, l := 0, r.tenant.held[r.User]; l != nil && l.id > uint64(named) && n < fewRemembered; n, l = n+1, l.older {
		silent := l.lastSign() == l.issued && l.issued+answerWithin <= e.Now && !l.Borrowed()
		if l.orPlain().Restarted == uint64(named) && silent && l.key == r.key && l.hostname == r.Caller.Hostname {
			return core.LeaseID(l.id), e.Leases.giveBackJob(l, &license.Return{Caller: r.Caller, Crashed: true})
		}
	}
	return named, nil
}

// ranOut reports whether a lease has ended only because its TTL passed. A TTL below the one that its program asked for means that
// somebody between the two has shortened it.
func ranOut(was *stored.Lease, by core.Replacement) bool {
	ttl, early := time.Duration(was.TTLMillis)*time.Millisecond, time.Duration(was.ExpiresMillis-was.EndedMillis)*time.Millisecond
	return was.End == core.EndExpired && ttl >= by.TTL && by.Follows(ttl, early)
}

// formers returns the lease in the ledger's record, or all leases of its job, as far as they have expired.
func (e *Engine) formers(r request, running bool) (all []*former, err error) {
	t, was := r.tenant, &e.Ledger.record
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
		all = append(all, t.formerOf(was, running, r.Caller.Hostname))
	}
	continues := slices.ContainsFunc(all, func(f *former) bool { return len(f.credits) > 0 || f.unpaid+f.takenOver > 0 })
	for _, f := range all {
		f.apart = continues && (running || len(all) > 1)
	}
	return all, err
}

func (t *Tenant) formerOf(was *stored.Lease, running bool, hostname string) *former {
	lic, x := t.License(was.License), cmp.Or(was.Extra, &plainExtra)
	f := &former{id: was.ID, pool: PoolOf(lic), product: lic.ProductID, units: 1, unpaid: x.Uncounted + x.Continued}
	if x.Weighed != nil {
		f.product, f.units = core.ProductID(x.Weighed.Product), x.Weighed.Units
	}
	f.add(t.creditOf[was.ID])
	if x.Shared > 0 && was.Hostname == hostname {
		for _, c := range t.sharedCredits[share{f.pool, x.ShareKey}] {
			if c.lease != was.ID && c.issued <= was.EndedMillis && was.EndedMillis <= c.ended {
				f.add(c)
			}
		}
	}
	if !running {
		return f
	}
	f.running, f.overage = true, x.PriorOverage
	if lastSign := was.ExpiresMillis - was.TTLMillis; lastSign < was.IssuedMillis+was.TTLMillis && !f.pool.Timed() { // else it outlived that lease
		f.takenOver = was.TakenOver
	}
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

// add adds a credit, which may be nil. One that no meter had counted yet is worth nothing if the pool now charges by use.
func (f *former) add(c *credit) {
	if c != nil && (!c.free || f.pool.Timed()) {
		f.credits = append(f.credits, c)
	}
}

// replaced returns the lease whose use a ticket continues, or nil.
func (h *Hold) replaced() *former {
	c := h.tenant.creditOf[h.Replaces]
	if c == nil {
		return nil
	}
	f := &former{id: c.lease, pool: c.holder.pool, product: core.ProductID(c.weight().Product), units: c.weight().Units, apart: h.inJob()}
	f.add(c)
	return f
}

// replacedBy returns the lease that a part of a job replaces, if any: the one in its place, or else another of its product.
func (r request) replacedBy(part int, product core.ProductID) []*former {
	if part > 0 && (part >= len(r.replaced) || r.replaced[part].product != product) {
		part = slices.IndexFunc(r.replaced, func(f *former) bool { return f.product == product })
	}
	if part < 0 {
		return nil
	}
	return r.replaced[part:]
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
