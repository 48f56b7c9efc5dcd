package tenant

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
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

// noteRelief notes that a bystander is about to take committed seats over. It may be a restart itself, and then had them twice.
func (m *Machine) noteRelief(l *lease, seats int64) {
	if m.noteCommittedRestart(l); l.older == nil {
		return
	}
	if r := l.asRestart(); r != nil {
		r.Seats += seats
		m.storeRestart(r)
		return
	}
	m.addRestart(l, restartRecord{Seats: seats, From: reading{AtMillis: l.issued}})
}

// One dead lease has up to mostDisplacing restarts, and its bystanders are among the pool's latest mostSearched charges.
const (
	mostDisplacing = 32
	mostSearched   = 4096
)

// displacement is what the committed restarts of a dead lease have cost others.
type displacement struct {
	dead     *lease
	reserves []uint32 // the reservations that name it
	restarts []*restart
	lent     map[*restart][]loan
}

// loan is seats of a restart that a bystander would have had until a time, beside others that were lent then.
type loan struct {
	of                   *restart
	seats, beside, until int64
}

// displacementBy finds the restarts of a dead lease in a pool that counts by use.
func (m *Machine) displacementBy(dead *lease) (displacement, error) {
	d, p := displacement{dead: dead}, dead.pool
	if p.LastOverage <= dead.id || p.timed() || dead.stranded() {
		return d, nil
	}
	for l, n := p.tenant.held[dead.user], 0; l != dead && l.issued > dead.lastSign() && n < mostRestarts; l, n = l.older, n+1 {
		if m.effort--; l.holder() == dead.holder() {
			m.noteCommittedRestart(l)
		}
	}
	looked := 0
	for _, r := range p.tenant.restarts[dead.user] {
		if r.holder != dead.holder() || r.lease < dead.id || r.IssuedMillis <= dead.lastSign() || r.Seats == 0 || looked == mostDisplacing {
			continue
		}
		l, err := m.liveOrEnded(p, core.LeaseID(r.lease))
		if err != nil {
			return d, err
		}
		if looked++; l != nil && dead.leavesTo(l) {
			d.restarts = append(d.restarts, r)
		}
	}
	if len(d.restarts) > 0 {
		d.reserves = p.rules().fit(p.tenant, dead.asker()).reserves
	}
	return d, nil
}

// room returns how many of the dead lease's committed seats its pool has for others; the commitment may have shrunk.
func (d *displacement) room() int64 {
	p := d.dead.pool
	return max(0, p.limit.CommitQty-p.seats.Commit+int64(d.dead.commit))
}

// chargesToContinue returns the open charges of a dead lease's user and the charges to its bystanders, oldest first.
func (m *Machine) chargesToContinue(d *displacement) ([]*openCharge, error) {
	p := d.dead.pool
	all := p.tenant.openCharges[d.dead.user]
	if len(d.restarts) == 0 {
		return all, nil
	}
	charges, left, err := m.chargesSince(p, d.restarts[0].IssuedMillis, 0, mostSearched)
	if err != nil {
		return nil, err
	}
	all = slices.Clone(all)
	for i, found := len(charges)-1, 0; i >= 0 && found < mostForgiven; i-- {
		o := charges[i]
		if left[i] == 0 || uint64(o.LeaseID) < d.restarts[0].lease {
			continue
		}
		l, err := m.liveOrEnded(p, o.LeaseID)
		if err != nil {
			return nil, err
		}
		if found++; l != nil && l.holder() != d.dead.holder() {
			all = append(all, &openCharge{sequence: o.Sequence, holder: l.holder(), lease: l.id, at: o.AtMillis, issued: l.issued, uses: left[i], bystander: l})
		}
	}
	slices.SortFunc(all, func(a, b *openCharge) int { return cmp.Compare(a.sequence, b.sequence) })
	return all, nil
}

// dearerThan returns the charge to take back for so many uses of one that a crash has caused. That is the same one, unless a
// later lease got dearer overage because this one had the cheaper.
func (m *Machine) dearerThan(c *openCharge, dead *lease, uses int64) (*openCharge, error) {
	p := dead.pool
	cheaper := p.tenant.leases.get(c.lease)
	if !p.pooled || len(p.force) < 2 || cheaper == nil || dead.extra != nil && len(dead.extra.Tallies) > 0 {
		return c, nil
	}
	charges, left, err := m.chargesSince(p, c.at, 0, mostForgiven)
	at := slices.IndexFunc(charges, func(o *license.Overage) bool { return o.Sequence == c.sequence })
	if err != nil || at < 0 {
		return c, err
	}
	dearest := charges[at]
	for i, o := range slices.Backward(charges[:at]) {
		l := p.tenant.leases.get(uint64(o.LeaseID))
		if o.PriceMinor > dearest.PriceMinor && o.LicenseID != charges[at].LicenseID && left[i] >= uses && l != nil && cheaper.supply.suits(l) && dead.supply.suits(l) {
			dearest, c = o, &openCharge{sequence: o.Sequence, holder: l.holder(), lease: l.id, at: o.AtMillis}
		}
	}
	return c, nil
}

// liveOrEnded returns a live lease, or one that says who had an ended one and since when; nil: it is forgotten.
func (m *Machine) liveOrEnded(p *pool, id core.LeaseID) (*lease, error) {
	t := p.tenant
	if l := t.leases.get(uint64(id)); l != nil {
		return l, nil
	}
	m.effort -= 4 * readCost
	if found, err := m.findEnded(t, uint64(id)); err != nil || !found {
		return nil, err
	}
	r := &m.record
	return &lease{
		id: r.ID, pool: p, supply: t.supply(r.License).succeeded(), key: t.keyByNumber[r.Key-1], user: r.User, hostname: r.Hostname, version: r.Version,
		issued: r.IssuedMillis, extra: r.Extra,
	}, nil
}

// keptFrom returns how many of its committed seats each restart has kept from a bystander, up to so many in all.
func (m *Machine) keptFrom(d *displacement, l *lease, most int64) (loans []loan, seats int64) {
	p := d.dead.pool
	m.effort -= quoteCost + len(d.restarts)
	stranger := false // to the reservations that name the dead lease
	if len(d.reserves) > 0 {
		m.effort -= p.rules().cost(p.tenant)
		stranger = !slices.ContainsFunc(p.rules().fit(p.tenant, l.asker()).reserves, func(rule uint32) bool { return slices.Contains(d.reserves, rule) })
	}
	for _, r := range d.restarts {
		one, ended := loan{of: r}, r.To != reading{}
		if seats == most || r.lease > l.id || ended && (l.id > r.LastLease || stranger) { // no restart is left to fill the reservation
			continue
		}
		for _, earlier := range d.lent[r] {
			if earlier.until > l.issued {
				one.beside += earlier.seats
			}
		}
		if one.seats = r.Seats - one.beside; stranger {
			one.seats -= r.Reserved
		}
		if one.seats = min(one.seats, most-seats); one.seats > 0 && p.tenant.supply(r.License).succeeded().suits(l) {
			loans, seats = append(loans, one), seats+one.seats
		}
	}
	return loans, seats
}

// lend notes that a bystander has taken so many seats of an offer until a time.
func (d *displacement) lend(offer []loan, seats, until int64) {
	for _, one := range offer {
		if one.seats, one.until = min(one.seats, seats), until; one.seats > 0 {
			setIn(&d.lent, one.of, append(d.lent[one.of], one))
			seats -= one.seats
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
	if len(d.restarts) == 0 || st == nil || st.uncounted == 0 || commit+overage == 0 {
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
		offer, seats := m.keptFrom(d, l, l.extra.Uncounted)
		taken := min(commit, seats, d.room())
		paid := min(overage, seats-taken)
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
	for _, r := range d.restarts {
		var most int64
		for _, one := range d.lent[r] {
			most = max(most, one.beside+one.seats)
		}
		if most > 0 {
			r.Seats -= most
			m.storeRestart(r)
		}
	}
}
