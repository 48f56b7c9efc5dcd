package tenant

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
)

// A job is a checkout of several products, which gets all of them or none. Each part is an attempt, a ticket and a
// lease of its own, with consecutive numbers. This file decides it; job_queue.go has it wait, and job_lease.go keeps its
// leases together. docs/adr/0050-weights-and-jobs.md says why.

// placing is the seats that a part of a job would get.
type placing struct {
	pool *pool
	quote
}

func isJob(c *license.Checkout) bool { return c.Options != nil && len(c.Options.With) > 0 }

// partsOf returns a checkout for each product of a job.
func partsOf(c *license.Checkout) []*license.Checkout {
	parts := []*license.Checkout{c}
	for i, item := range c.Options.With {
		part := *c
		part.ProductID, part.Count, part.AppVersion, part.Metadata = item.ProductID, item.Count, item.Version, nil
		part.Options = &license.CheckoutOptions{Project: c.Options.Project, Waits: c.Options.Waits}
		part.Intent[8] ^= 0xc0 | byte(i) // which no request's id has
		parts = append(parts, &part)
	}
	return parts
}

// newJob returns the attempts of a job, which may have a ticket.
func (m *Machine) newJob(r request, ticket *hold) (job []*attempt) {
	for i, part := range partsOf(r.Checkout) {
		a := m.newAttempt(request{part, r.tenant, r.key, r.preview}, nil)
		a.part = membership{uint8(i), uint8(len(r.Options.With) + 1)}
		job = append(job, a)
	}
	// One priority for all parts orders jobs alike in every queue.
	var priority int64
	for _, a := range job {
		if len(a.pools) > 0 {
			priority = rules.LowestSet(priority, a.fitIn(a.pools[0]).Priority)
		}
	}
	for i, a := range job {
		if a.priority = priority; ticket != nil {
			a.ticket = r.tenant.seats.holds[ticket.number+uint64(i)]
		}
	}
	return job
}

// checkOutJob grants a job, queues it or refuses it.
func (m *Machine) checkOutJob(r request) error {
	job := m.newJob(r, nil)
	if slices.ContainsFunc(job, (*attempt).recounting) {
		m.refuseRecounting(r)
		return nil
	}
	plan, lacking := m.plan(job)
	if lacking != nil && !r.preview {
		for _, a := range job {
			if _, err := m.collectFor(a); err != nil {
				return err
			}
		}
		m.settleStirred()
		plan, lacking = m.plan(job)
	}
	switch {
	case lacking == nil && r.preview:
		m.result = wouldGrant(plan[0].product(plan[0].pool), 0)
		for _, one := range plan {
			m.result.Lease.OverageCount += one.overage
		}
	case lacking == nil:
		m.seatJob(job, plan)
	case r.Options.Waits && !r.preview:
		m.waitAsJob(job)
	default:
		m.refuseAttempt(lacking)
	}
	return nil
}

// plan decides all parts of a job. It returns one that would get no seats, with its refusal. A job that would wait takes
// idle seats before overage.
func (m *Machine) plan(job []*attempt) (plan []placing, lacking *attempt) {
	plan, lacking = m.planPools(job)
	for i, a := range job {
		if lacking != nil || !a.options.Waits || a.preview || plan[i].overage == 0 || a.ticket != nil && !a.ticket.waits() {
			continue
		}
		p, q := plan[i].pool, plan[i].quote
		idle, kept := p.seating.idle.Size, m.aheadOfPosition(p, a.position(p))
		for _, one := range plan[:i] {
			if one.pool == p {
				kept.keep(p, &one.quote)
			}
		}
		a.earlier = nil
		if m.requoteFromIdle(p, &a.want, &q, kept); p.seating.idle.Size < idle {
			plan, lacking = m.planPools(job)
		}
	}
	return plan, lacking
}

// planPools lets the parts with the fewest pools choose first, so that no other takes the only seats that they can have.
func (m *Machine) planPools(job []*attempt) (plan []placing, lacking *attempt) {
	fewest := func(a, b *attempt) int { return cmp.Compare(len(a.pools), len(b.pools)) }
	if slices.IsSortedFunc(job, fewest) {
		return m.planInOrder(job)
	}
	sorted := slices.SortedStableFunc(slices.Values(job), fewest)
	if plan, lacking = m.planInOrder(sorted); lacking == nil {
		bound := make([]*attempt, len(job))
		for i, a := range sorted {
			one := *a
			one.pools, bound[a.part.Part] = []*pool{plan[i].pool}, &one
		}
		if plan, lacking = m.planInOrder(bound); lacking == nil {
			return plan, nil
		}
	}
	return m.planInOrder(job)
}

// planInOrder decides each part as if those before it had their seats, and no longer what was set aside for them.
func (m *Machine) planInOrder(job []*attempt) (plan []placing, lacking *attempt) {
	var scope trial
	defer scope.rollback()
	for _, a := range job {
		pools := a.pools
		if a.earlier = plan; len(pools) > 1 { // a suite's seat that an earlier part has serves this one too
			a.pools = slices.SortedStableFunc(slices.Values(pools), func(p, q *pool) int { return container.TrueFirst(a.sharesEarlier(p), a.sharesEarlier(q)) })
		}
		p, q := m.choose(a)
		if a.pools = pools; p == nil {
			return plan, a
		}
		scope.grant(p, &a.want, &q)
		scope.charge(p, a.Key, m.state.Month(), q.uses, m.state.dearest(p.tenant, q.stakes, q.uses))
		plan = append(plan, placing{p, q})
	}
	return plan, nil
}

// sharesEarlier reports whether an earlier part of an attempt's job has seats of a pool that it can share, unless that is for a fallback.
func (a *attempt) sharesEarlier(p *pool) bool {
	return a.Products != nil && p.servesAs(a.Requester, a.Products[0]) &&
		slices.ContainsFunc(a.earlier, func(one placing) bool { return one.pool == p && one.shareKey != "" })
}

// creditedBefore returns the uses that the earlier parts of a want's job continue in a pool.
func (w *want) creditedBefore(p *pool) (credited int64) {
	for _, one := range w.earlier {
		if one.pool == p {
			credited += one.credited
		}
	}
	return credited
}

// seatJob grants what is planned.
func (m *Machine) seatJob(job []*attempt, plan []placing) {
	var leases []license.Lease
	for i, a := range job {
		m.seat(plan[i].pool, a, &plan[i].quote)
		leases = append(leases, m.result.Lease)
	}
	m.result = jobResult(leases)
}

// jobResult returns the reply for the leases of a job. The first has the earliest end of any.
func jobResult(leases []license.Lease) license.LeaseResult {
	first := leases[0].Extra
	for _, l := range leases[1:] {
		if x := l.Extra; x.GraceMillis != 0 && (first.GraceMillis == 0 || x.GraceMillis < first.GraceMillis) {
			first.EndsMillis, first.GraceMillis = x.EndsMillis, x.GraceMillis
		}
	}
	return license.LeaseResult{Lease: leases[0], With: leases[1:]}
}
