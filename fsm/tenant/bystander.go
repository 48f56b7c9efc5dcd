package tenant

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// By use, a program that starts again on committed seats pays nothing, but beside its dead lease it may send somebody
// else to overage. When the lease turns out to have been dead, such a bystander goes on with its seats as the holder would.
//
// A checkout spends nothing on this. A lease is noted as a restart when it ends, or when an earlier one of its holder does, and
// only if overage was taken during its life.

// noteCommittedRestart notes a lease as a restart if its committed seats may have sent somebody to overage.
func (m *Machine) noteCommittedRestart(l *lease) {
	p, seats := l.pool, int64(l.commit-l.takenOver)
	if p.LastOverage <= l.id || l.older == nil || p.timed() || seats <= 0 || l.borrowed() || l.asRestart() != nil {
		return
	}
	r := restartRecord{Seats: seats, From: reading{AtMillis: l.issued}}
	if l.extra != nil {
		for _, t := range l.extra.Tallies {
			if t.Reserved {
				r.Reserved += t.Seats
			}
		}
	}
	m.addRestart(l, r)
}

// displacement is what the committed restarts of a dead lease have cost others.
type displacement struct {
	dead     *lease
	restarts []*restart
	lent     []loan
}

// loan is seats of a restart that a bystander would have had until a time.
type loan struct {
	of           *restart
	seats, until int64
}

// displacementBy finds the restarts of a dead lease in a pool that counts by use.
func (m *Machine) displacementBy(dead *lease) displacement {
	d, p := displacement{dead: dead}, dead.pool
	if p.LastOverage <= dead.id || p.timed() || dead.stranded() {
		return d
	}
	for l, n := p.tenant.held[dead.user], 0; l != dead && l.issued > dead.lastSign() && n < mostForgiven; l, n = l.older, n+1 {
		if m.effort--; l.holder() == dead.holder() && dead.leavesTo(l) {
			m.noteCommittedRestart(l)
		}
	}
	for _, r := range p.tenant.restarts[dead.user] {
		if r.holder == dead.holder() && r.lease > dead.id && r.IssuedMillis > dead.lastSign() && r.Seats > 0 {
			d.restarts = append(d.restarts, r)
		}
	}
	return d
}

// chargesToContinue returns the open charges of a dead lease's user and the charges to its bystanders, oldest first.
func (m *Machine) chargesToContinue(d *displacement) ([]*openCharge, error) {
	p := d.dead.pool
	all := p.tenant.openCharges[d.dead.user]
	if len(d.restarts) == 0 {
		return all, nil
	}
	charges, left, err := m.chargesSince(p, d.restarts[0].IssuedMillis, 0)
	if err != nil {
		return nil, err
	}
	all = slices.Clone(all)
	for i, o := range charges {
		if left[i] == 0 || uint64(o.LeaseID) < d.restarts[0].lease {
			continue
		}
		l, err := m.liveOrEnded(p, o.LeaseID)
		if err != nil {
			return nil, err
		}
		if l != nil && l.holder() != d.dead.holder() {
			all = append(all, &openCharge{sequence: o.Sequence, holder: l.holder(), lease: l.id, at: o.AtMillis, issued: l.issued, uses: left[i], bystander: l})
		}
	}
	slices.SortFunc(all, func(a, b *openCharge) int { return cmp.Compare(a.sequence, b.sequence) })
	return all, nil
}

// liveOrEnded returns a live lease, or one that says who had an ended one and since when; nil: it is forgotten.
func (m *Machine) liveOrEnded(p *pool, id core.LeaseID) (*lease, error) {
	t := p.tenant
	if l := t.leases.byID[uint64(id)]; l != nil {
		return l, nil
	}
	m.effort -= readCost
	if found, err := m.findEnded(t, uint64(id)); err != nil || !found {
		return nil, err
	}
	r := &m.record
	return &lease{
		id: r.ID, pool: p, key: t.keyByNumber[r.Key-1], user: r.User, hostname: r.Hostname, version: r.Version, issued: r.IssuedMillis, extra: r.Extra,
	}, nil
}

// offer returns how many committed seats a bystander would have got but for each restart.
func (d *displacement) offer(l *lease) (loans []loan, seats int64) {
	p := d.dead.pool
	reserves := p.rules().fit(p.tenant, d.dead.asker()).reserves
	colleague := slices.ContainsFunc(p.rules().fit(p.tenant, l.asker()).reserves, func(rule uint32) bool { return slices.Contains(reserves, rule) })
	for _, r := range d.restarts {
		n := r.Seats
		if !colleague {
			n -= r.Reserved
		}
		for _, earlier := range d.lent {
			if earlier.of == r && earlier.until > l.issued {
				n -= earlier.seats
			}
		}
		if n > 0 && r.lease < l.id && (r.To == reading{} || l.id <= r.LastLease) && p.tenant.supply(r.License).succeeded().suits(l) {
			loans, seats = append(loans, loan{of: r, seats: n}), seats+n
		}
	}
	return loans, seats
}

// lend notes that a bystander has taken so many seats of an offer until a time.
func (d *displacement) lend(offer []loan, seats, until int64) {
	for _, one := range offer {
		if one.seats, one.until = min(one.seats, seats), until; one.seats > 0 {
			d.lent, seats = append(d.lent, one), seats-one.seats
		}
	}
}

// suits reports whether a license is for the version and the user of a lease.
func (l *supply) suits(other *lease) bool {
	user := other.asker().user
	return l.covers(other.version) && (l.Seats.NamedUsers == 0 || !l.wouldName(user) && l.admits(user))
}

// relieveUncharged lets bystanders that are within their free minutes go on with what is left of a dead lease's seats.
// It returns the overage seats that are left then.
func (m *Machine) relieveUncharged(d *displacement, commit, overage int64) int64 {
	st := d.dead.pool.seating
	if len(d.restarts) == 0 || st == nil || st.uncounted == 0 {
		return overage
	}
	var others []*lease
	for h, leases := range st.metered {
		for l := range leases {
			if m.effort--; h != d.dead.holder() && l.id > d.restarts[0].lease && l.extra.Uncounted > 0 {
				others = append(others, l)
			}
		}
	}
	slices.SortFunc(others, oldestFirst)
	for _, l := range others[:min(len(others), mostForgiven)] {
		offer, seats := d.offer(l)
		taken := min(commit, seats, l.extra.Uncounted)
		paid := min(overage, min(seats, l.extra.Uncounted)-taken)
		if taken+paid > 0 {
			m.continueUncounted(l, d.dead, taken, paid)
			d.lend(offer, taken+paid, stillHeld)
			commit, overage = commit-taken, overage-paid
		}
	}
	return overage
}

// spendRestarts lets the seats that bystanders have taken continue no other dead lease.
func (m *Machine) spendRestarts(d *displacement) {
	for _, one := range d.lent {
		one.of.Seats = max(0, one.of.Seats-one.seats)
		m.storeRestart(one.of)
	}
}
