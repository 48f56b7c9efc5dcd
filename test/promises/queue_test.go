package promises

import (
	"fmt"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// These judge that a queue is served by priority and then by arrival, and that nobody waits forever.

// judgeOrder judges the grants and offers since the last look by the tickets that have waited all along.
func (w *world) judgeOrder(before *view) {
	for _, t := range w.seen.tickets {
		first := w.byIntent[t.Intent]
		if was := before.ticket(first); t.Place == 0 || was == nil || was.Place == 0 {
			continue
		}
		for _, p := range w.programs {
			for _, pool := range w.newlyServed(p, before) {
				if w.comesBefore(first, p) && !w.hasOwnSeats(p, pool, before) && w.waitsFor(first, pool, before) {
					w.broken("S4", "a checkout passes a ticket", "%s gets seats of %s before %s", p.name, pool, first.name)
				}
			}
		}
	}
}

// newlyServed returns the pools whose free committed seats have gone to a program since the last look.
func (w *world) newlyServed(p *program, before *view) (pools []core.ProductID) {
	if was := before.ticket(p); was != nil && was.Place == 0 {
		return nil
	}
	if p.granted() && before.lease(p.lease.ID) == nil && own(&p.lease) > p.lease.OverageCount && w.adds(p, before) {
		return []core.ProductID{p.lease.ProductID}
	}
	offer := w.seen.ticket(p)
	if offer == nil || offer.Place > 0 {
		return nil
	}
	// The list shows the pool of the first part only, and not whether the seats are overage or shared.
	for _, pool := range products {
		bound := func(part *program) bool { return w.wants(part, pool) > 0 && w.wants(part, otherPool(pool)) == 0 }
		offered := w.licenses[offer.LicenseID].ProductID == pool || slices.ContainsFunc(p.job, bound)
		if offered && !w.shares(pool) && (!p.wish.AllowOverage || !w.hasOverage(pool)) {
			pools = append(pools, pool)
		}
	}
	return pools
}

// priorities returns the lowest and the highest priority that a program has for any of its products and pools.
func (w *world) priorities(p *program) (lowest, highest int64) {
	var all []int64
	for _, part := range p.job {
		for _, pool := range products {
			if its := w.takes(part, pool); its.Units > 0 {
				rules := slices.Concat(w.rulesFor(pool, license.RulePriority, p.person()), w.rulesFor(its.ProductID, license.RulePriority, p.person()))
				if len(rules) == 0 {
					all = append(all, 0)
				}
				for _, r := range rules {
					all = append(all, r.Number)
				}
			}
		}
	}
	if all == nil {
		return 0, 0
	}
	return slices.Min(all), slices.Max(all)
}

// comesBefore reports whether a ticket is ahead of a program in every queue. One that doesn't wait comes after all tickets.
func (w *world) comesBefore(first, p *program) bool {
	lowest, _ := w.priorities(first)
	_, highest := w.priorities(p)
	return !p.wish.Options.Waits || lowest > highest || lowest == highest && first.arrival < p.arrival
}

// hasOwnSeats reports whether seats of a pool were reserved or lingered for a program.
func (w *world) hasOwnSeats(p *program, pool core.ProductID, before *view) bool {
	justLeft := slices.ContainsFunc(before.leases, func(l license.Lease) bool { return l.User == p.wish.User && w.seen.lease(l.ID) == nil })
	lingered := slices.ContainsFunc(before.lingering, func(t license.Ticket) bool { return t.User == p.wish.User })
	return lingered || w.lingers(pool) && justLeft || w.hasRule(p, license.RuleReserve)
}

func (w *world) lingers(pool core.ProductID) bool {
	return slices.ContainsFunc(w.pools[pool], func(l *sold) bool { return l.inForce(w.now) && l.Seats.LingerSeconds > 0 })
}

// hasRule reports whether any product has a rule of a kind for a program.
func (w *world) hasRule(p *program, kind license.RuleKind) bool {
	for product := range w.rules {
		if len(w.rulesFor(product, kind, p.person())) > 0 {
			return true
		}
	}
	return false
}

// waitsFor reports whether a ticket can use any committed seat of a pool, and lacks nothing else.
func (w *world) waitsFor(p *program, pool core.ProductID, before *view) bool {
	// A ticket joins a pool that has newly opened to it with its next request.
	opened := p.polled < w.sold || slices.ContainsFunc(w.pools[pool], func(l *sold) bool { return p.polled <= l.StartMillis && l.inForce(w.now) })
	if p.dead || opened || w.hasRule(p, license.RuleMax) || w.yields(p) {
		return false
	}
	var here, elsewhere int64
	for _, part := range p.job {
		other := otherPool(pool)
		if w.wants(part, pool) == 0 {
			elsewhere += w.wants(part, other)
			if r := w.roomIn(before, part, other); !r.open || min(r.committed, w.rooms(part)[other].committed) < elsewhere {
				return false
			}
			continue
		}
		here += w.wants(part, pool)
		closed := slices.ContainsFunc(w.pools[pool], func(l *sold) bool { return l.inForce(w.now) && !w.fits(l, part) })
		if closed || p.inJob() && w.wants(part, other) > 0 {
			return false
		}
		// Nothing is kept for a ticket that needs borrowed or lingering seats.
		for _, v := range []*view{before, w.seen} {
			if r := w.roomIn(&view{leases: v.borrowed(), lingering: v.lingering}, part, pool); !r.open || r.committed < here {
				return false
			}
		}
	}
	return here > 0
}

// roomIn returns the committed room that a program would have if the lists were as in v. No lease is taken for idle.
func (w *world) roomIn(v *view, p *program, pool core.ProductID) room {
	seen, impatient, options := w.seen, *p, *p.wish.Options
	defer func() { w.seen = seen }()
	w.seen, options.Waits, impatient.wish.Options, impatient.wish.AllowOverage = v, false, &options, false
	return w.rooms(&impatient)[pool]
}

func (v *view) borrowed() []license.Lease {
	return slices.DeleteFunc(slices.Clone(v.leases), func(l license.Lease) bool { return !l.Borrowed() })
}

// drain lets the holders leave one by one while their users keep coming back. Every job that waits now and can ever fit must be served.
func (w *world) drain() {
	const mostRounds = 300
	arrived := len(w.byIntent)
	for round := 0; w.judged(); round++ {
		for _, t := range w.seen.tickets {
			if p := w.byIntent[t.Intent]; p.dead {
				w.endHold(t, false)
			} else {
				w.checkOut(p, true)
			}
		}
		jobs := slices.DeleteFunc(slices.Clone(w.programs), func(p *program) bool {
			return p.granted() || !p.inJob() || p.arrival >= arrived || !w.couldEver(p)
		})
		holder := slices.IndexFunc(w.programs, func(p *program) bool { return p.granted() && !p.lease.Borrowed() })
		switch {
		case len(jobs) == 0:
			return
		case round == mostRounds:
			w.broken("S4", "a job is never served", "%s", jobs[0].name)
			return
		case len(w.seen.lingering) > 0:
			w.endHold(w.seen.lingering[0], true)
		case holder >= 0:
			p := w.programs[holder].job[0]
			w.comeBack(p, jobs, round%2 == 0)
			w.stop(p)
			w.release(p)
			if w.has(p) { // the rest of a job that has lost a part
				return
			}
		}
	}
}

// comeBack starts a holder's next run, unless that could rightly keep one of the jobs waiting: by its priority, or with the seats of this run.
func (w *world) comeBack(p *program, jobs []*program, waits bool) {
	next, options := program{name: fmt.Sprint("next", len(w.byIntent)), slot: p.slot, wish: p.wish, arrival: len(w.byIntent)}, *p.wish.Options
	options.Waits, next.wish.Options, next.wish.AllowOverage = waits, &options, false
	next.divide()
	outranks := slices.ContainsFunc(jobs, func(job *program) bool { return !w.comesBefore(job, &next) })
	inherits := slices.ContainsFunc(products, w.shares) || slices.ContainsFunc(products, w.lingers)
	if !outranks && !inherits && !p.dead {
		w.start(next)
	}
}
