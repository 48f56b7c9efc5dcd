package seats

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
)

// A job is a checkout of several products, which gets all of them or none. Each part is an attempt, a ticket and a
// lease of its own, with consecutive numbers. This file decides jobs, queue_jobs.go queues them, and heartbeat.go keeps their
// leases together. See docs/adr/0050-weights-and-jobs.md for the reasons.

// placing is the seats that a part of a job would get.
type placing struct {
	pool *Pool
	quote
}

// IsJob reports whether a checkout asks for several products at once.
func IsJob(c *license.Checkout) bool { return c.Options != nil && len(c.Options.With) > 0 }

// PartsOf returns a checkout for each product of a job.
func PartsOf(c *license.Checkout) []*license.Checkout {
	parts := []*license.Checkout{c}
	for i, item := range c.Options.With {
		part := *c
		part.ProductID, part.Count, part.AppVersion, part.Metadata = item.ProductID, item.Count, item.Version, nil
		part.Options = &license.CheckoutOptions{Project: c.Options.Project, Waits: c.Options.Waits, Regains: c.Options.Regains}
		part.Intent[8] ^= 0xc0 | byte(i) // differs from the id of any request
		parts = append(parts, &part)
	}
	return parts
}

// newJob returns the attempts of a job, which may have a ticket.
func (e *Engine) newJob(r request, ticket *Hold) (job []*attempt) {
	for i, part := range PartsOf(r.Checkout) {
		a := e.newAttempt(request{part, r.tenant, r.key, r.preview, r.replacedBy(i, e.Decider.Known(&r.tenant.Table, part.ProductID))}, nil)
		a.part = stored.Membership{Part: uint8(i), Parts: uint8(len(r.Options.With) + 1)}
		job = append(job, a)
	}
	// All parts share one priority, so that jobs have the same order in every queue.
	var priority int64
	for i, a := range job {
		switch {
		case len(a.pools) == 0:
		case i > 0 && e.Has(unsetPriorityZero):
			priority = min(priority, a.matchIn(a.pools[0]).Priority)
		default:
			priority = rules.LowestSet(priority, a.matchIn(a.pools[0]).Priority)
		}
	}
	for i, a := range job {
		a.job, a.priority = job, priority
		if ticket != nil {
			a.ticket = r.tenant.seats.holds[ticket.number+uint64(i)]
			if a.ticket != nil {
				a.replaced = a.ticket.replaced()
			}
		}
	}
	return job
}

// checkOutJob grants a job, queues it or refuses it.
func (e *Engine) checkOutJob(r request) error {
	job := e.newJob(r, nil)
	if slices.ContainsFunc(job, (*attempt).recounting) {
		e.refuseRecounting(r)
		return nil
	}
	plan, lacking := e.queue.plan(job)
	if lacking != nil && !r.preview {
		for _, a := range job {
			if _, err := e.expireOverdueFor(a); err != nil {
				return err
			}
		}
		e.Pools.SettleDirty()
		plan, lacking = e.queue.plan(job)
	}
	switch {
	case lacking == nil && r.preview:
		e.result = wouldGrant(plan[0].product(plan[0].pool), 0)
		for _, one := range plan {
			e.result.Lease.OverageCount += one.overage
		}
	case lacking == nil:
		e.seatJob(job, plan)
	case r.Options.Waits && !r.preview:
		e.waitAsJob(job)
	default:
		e.refuseAttempt(lacking)
	}
	return nil
}

// plan decides all parts of a job. lacking is a part that would get no seats, with its refusal. A job that is willing to wait takes
// idle seats before overage.
func (qu *queue) plan(job []*attempt) (plan []placing, lacking *attempt) {
	plan, lacking = qu.planPools(job)
	for i, a := range job {
		if lacking != nil || plan[i].overage == 0 || !a.mayReclaim() {
			continue
		}
		p, q := plan[i].pool, plan[i].quote
		idle, kept := p.index.idle.Size, qu.aheadOfPosition(p, a.position(p), &a.want)
		for _, one := range plan[:i] {
			if one.pool == p {
				kept.keep(p, &one.quote)
			}
		}
		a.earlier = nil
		qu.requoteFromIdle(p, &a.want, &q, kept)
		if p.index.idle.Size < idle {
			plan, lacking = qu.planPools(job)
		}
	}
	return plan, lacking
}

// mayReclaim reports whether idle leases may be released for an attempt: it is willing to wait, and has no offer yet.
func (a *attempt) mayReclaim() bool {
	offered := a.ticket != nil && !a.ticket.waits()
	return a.options.Waits && !a.preview && !offered
}

// planPools lets the parts with the fewest pools choose first, so that other parts do not take the only seats available to them.
func (qu *queue) planPools(job []*attempt) (plan []placing, lacking *attempt) {
	fewest := func(a, b *attempt) int { return cmp.Compare(len(a.pools), len(b.pools)) }
	if slices.IsSortedFunc(job, fewest) {
		return qu.planInOrder(job)
	}
	sorted := slices.SortedStableFunc(slices.Values(job), fewest)
	plan, lacking = qu.planInOrder(sorted)
	if lacking == nil {
		bound := make([]*attempt, len(job))
		for i, a := range sorted {
			one := *a
			one.pools, bound[a.part.Part] = []*Pool{plan[i].pool}, &one
		}
		plan, lacking = qu.planInOrder(bound)
		if lacking == nil {
			return plan, nil
		}
	}
	return qu.planInOrder(job)
}

// planInOrder decides each part as if the earlier parts had been granted their seats and had given up their holds.
func (qu *queue) planInOrder(job []*attempt) (plan []placing, lacking *attempt) {
	var scope trial
	defer scope.rollback()
	for _, a := range job {
		pools := a.pools
		a.earlier = plan
		if len(pools) > 1 { // an earlier part's suite seat can serve this part too
			a.pools = slices.SortedStableFunc(slices.Values(pools), func(p, q *Pool) int { return container.TrueFirst(a.sharesEarlier(p), a.sharesEarlier(q)) })
		}
		p, q := qu.choose(a)
		a.pools = pools
		if p == nil {
			return plan, a
		}
		scope.grant(p, &a.want, &q)
		scope.charge(p, a.Key, qu.Month(), q.uses, qu.decider.Priciest(&p.tenant.Table, q.allocations, q.uses))
		plan = append(plan, placing{p, q})
	}
	return plan, nil
}

// sharesEarlier reports whether an earlier part of an attempt's job has seats of a pool that it can share, unless that is for a fallback.
func (a *attempt) sharesEarlier(p *Pool) bool {
	return a.Products != nil && p.ServesAs(a.Requester, a.Products[0]) &&
		slices.ContainsFunc(a.earlier, func(one placing) bool { return one.pool == p && one.shareKey != "" })
}

// creditedBefore returns the uses that the earlier parts of a want's job continue in a pool, with credit that it could take too.
func (w *want) creditedBefore(p *Pool) (credited int64) {
	apart := w.replaced != nil && w.replaced.apart
	for _, one := range w.earlier {
		if one.pool == p && (!apart || one.shareKey != "") {
			credited += one.credited
		}
	}
	return credited
}

// seatJob grants what is planned.
func (e *Engine) seatJob(job []*attempt, plan []placing) {
	var leases []license.Lease
	for i, a := range job {
		e.seat(plan[i].pool, a, &plan[i].quote)
		leases = append(leases, e.result.Lease)
	}
	e.result = jobResult(leases)
}

// jobResult returns the reply for the leases of a job. The first lease reports the earliest end of grace among them.
func jobResult(leases []license.Lease) license.LeaseResult {
	first := leases[0].Extra
	for _, l := range leases[1:] {
		if x := l.Extra; x.GraceMillis != 0 && (first.GraceMillis == 0 || x.GraceMillis < first.GraceMillis) {
			first.EndsMillis, first.GraceMillis = x.EndsMillis, x.GraceMillis
		}
	}
	return license.LeaseResult{Lease: leases[0], With: leases[1:]}
}
