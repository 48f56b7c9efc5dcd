package tenant

import (
	"cmp"
	"slices"
)

// While other leases share the seats of a dead one, those are in use, and the crash has cost nobody anything.

// joinCompany notes that a new lease shares seats, also on the lease that has had them alone until now.
func (m *Machine) joinCompany(l *lease) {
	set, now := l.pool.seating.shares[l.extra.ShareKey], m.read(l.pool)
	m.annotate(l, func(x *leaseExtra) { x.Company = &company{From: now} })
	if len(set.leases) > 2 {
		return
	}
	first, c := l, company{Seats: l.extra.Shared, From: now}
	for other := range set.leases { // a lease from another pool may be the older one
		if other != l {
			first = other
		}
	}
	if was := first.extra.Company; was != nil && first.restartedBefore(was.To.AtMillis) {
		c.Seats, c.From = max(c.Seats, was.Seats), was.From
	}
	m.annotate(first, func(x *leaseExtra) { x.Company = &c })
}

// restartedBefore reports whether the holder of a lease may have started it again before a time.
func (l *lease) restartedBefore(at int64) bool {
	all := l.pool.tenant.restarts[l.user]
	return slices.ContainsFunc(all[max(0, len(all)-fewLooks):], func(r *restart) bool {
		return r.holder == l.holder() && r.IssuedMillis > l.lastSign() && r.From.AtMillis < at
	})
}

// leaveCompany notes when an ending lease leaves another alone with their seats.
func (m *Machine) leaveCompany(l *lease) {
	set := l.pool.seating.shares[l.extra.ShareKey]
	if set == nil || len(set.leases) > 1 {
		return
	}
	last := set.oldest()
	c := *cmp.Or(last.extra.Company, &company{})
	c.Seats, c.To = max(c.Seats, min(l.seats(), last.seats())), m.read(l.pool)
	m.annotate(last, func(x *leaseExtra) { x.Company = &c })
}

// company returns since when others have shared how many seats of an unseated lease that had so many, and until when.
func (l *lease) company(had int64) (c company) {
	if l.extra != nil && l.extra.Company != nil {
		c = *l.extra.Company
	}
	if l.pool.pooled {
		c.Seats = max(c.Seats, had-l.ownSeats())
	}
	return c
}

// during returns the seats that were shared at some time between two.
func (c *company) during(from, until int64) int64 {
	if until <= c.From.AtMillis || c.To != (reading{}) && from >= c.To.AtMillis {
		return 0
	}
	return c.Seats
}

// cutOut returns the restarts of a dead lease of so many seats, without the time in which those were shared.
func (c *company) cutOut(restarts []restart, seats int64) (left []restart) {
	if c.Seats == 0 {
		return restarts
	}
	unshared := max(0, seats-c.Seats)
	for _, r := range restarts {
		before := r
		if r.Seats = min(r.Seats, unshared); r.Seats > 0 {
			left, unshared = append(left, r), unshared-r.Seats
		}
		if before.Seats -= r.Seats; before.Seats == 0 {
			continue
		}
		after := before
		before.To, before.Cut = c.From, true
		before.To.AtMillis--
		if left = append(left, before); c.To != (reading{}) {
			if after.From.AtMillis < c.To.AtMillis {
				after.From = c.To
			}
			left = append(left, after)
		}
	}
	return left
}
