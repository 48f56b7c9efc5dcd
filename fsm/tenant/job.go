package tenant

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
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
		part.Intent[len(part.Intent)-1] ^= byte(i + 1)
		parts = append(parts, &part)
	}
	return parts
}

// newJob returns the attempts of a job, which may have a ticket.
func (m *Machine) newJob(k *key, c *license.Checkout, ticket *hold) (job []*attempt) {
	for i, part := range partsOf(c) {
		a := m.newAttempt(k.tenant, k, part, nil)
		a.part = membership{uint8(i), uint8(len(c.Options.With) + 1)}
		job = append(job, a)
	}
	// One priority for all parts orders jobs alike in every queue.
	var priority int64
	for _, a := range job {
		if len(a.pools) > 0 {
			priority = lowestSet(priority, a.fitIn(a.pools[0]).priority)
		}
	}
	for i, a := range job {
		if a.priority = priority; ticket != nil {
			a.ticket = k.tenant.seats.holds[ticket.number+uint64(i)]
		}
	}
	return job
}

// checkOutJob grants a job, queues it or refuses it.
func (m *Machine) checkOutJob(k *key, c *license.Checkout) error {
	job := m.newJob(k, c, nil)
	if slices.ContainsFunc(job, m.refuseRecounting) {
		return nil
	}
	plan, lacking := m.plan(job)
	if lacking != nil {
		for _, a := range job {
			if _, err := m.collectFor(a); err != nil {
				return err
			}
		}
		m.settleStirred()
		plan, lacking = m.plan(job)
	}
	switch {
	case lacking == nil:
		m.seatJob(job, plan)
	case c.Options.Waits:
		m.waitAsJob(job)
	default:
		m.refuseAttempt(lacking)
	}
	return nil
}

// plan decides each part of a job as if those before it had their seats. It returns the first that would get none, with its refusal.
func (m *Machine) plan(job []*attempt) (plan []placing, lacking *attempt) {
	k := job[0].key
	spent := spendRecord{k.spent.Month, slices.Clone(k.spent.Sums)}
	var trial []*lease
	for _, a := range job {
		a.earlier = plan
		p, q := m.choose(a)
		if p == nil {
			lacking = a
			break
		}
		l := &lease{pool: p, key: k, extra: &leaseExtra{ShareKey: q.shareKey}}
		l.assign(q.stakes)
		l.extra.Tallies, l.extra.Generation = p.seating.talliesFor(&q.fit, q.commit, q.overage), p.Generation
		leaveOut([]*lease{l}, 1)
		p.seating.uncounted += q.uses
		k.spend(m.state.now[grainMonth].number, p.lead.Currency, q.uses, m.state.dearest(k.tenant, q.stakes, q.uses))
		plan, trial = append(plan, placing{p, q}), append(trial, l)
	}
	leaveOut(trial, -1)
	for _, one := range plan {
		one.pool.seating.uncounted -= one.uses
	}
	k.spent = spent
	return plan, lacking
}

// continuedBefore returns the uses that the earlier parts of a want's job continue in a pool.
func (w *want) continuedBefore(p *pool) (paid, credited int64) {
	for _, one := range w.earlier {
		if one.pool == p {
			paid, credited = paid+one.paid, credited+one.credited
		}
	}
	return paid, credited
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

// previewJob says what a job would get.
func (m *Machine) previewJob(k *key, c *license.Checkout) *license.LeaseResult {
	job := m.newJob(k, c, nil)
	for _, a := range job {
		if a.preview = true; a.recounting() {
			return &license.LeaseResult{Code: core.Overloaded, Detail: core.WhyRecounting.Text()}
		}
	}
	plan, lacking := m.plan(job)
	if lacking != nil {
		return &license.LeaseResult{Code: lacking.quote.code, Detail: lacking.quote.detail, Lease: license.Lease{ProductID: lacking.checkout.ProductID}}
	}
	var overage int64
	for _, one := range plan {
		overage += one.overage
	}
	return wouldGrant(plan[0].product(plan[0].pool), overage)
}
