package seats

import (
	"fmt"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/usage"
)

// LoadLicense loads the next license of a tenant.
func (ps *Pools) LoadLicense(t *Tenant, number uint32, value []byte) error {
	lic := &supply.License{}
	if err := txn.Decode(&lic.License, value); err != nil {
		return err
	}
	if int(number) != len(t.LicenseByNumber)+1 {
		return fmt.Errorf("want license %d of the tenant", len(t.LicenseByNumber)+1)
	}
	if _, err := ps.Constraint(lic.Constraint, fsm.LatestFormat); err != nil {
		return err
	}
	ps.addLicense(t, lic)
	return nil
}

// Provision creates a license that has passed every check.
func (ps *Pools) Provision(t *Tenant, p *license.License) *supply.License {
	l := &supply.License{
		License: *p,
		Usage:   usage.Counters{Month: usage.Record{Period: ps.Month(), ChangedMillis: ps.Now}},
	}
	l.EndedMillis, l.Follows = 0, 0
	ps.addLicense(t, l)
	ps.ledger.storeLicense(l)
	if ps.Pooling {
		ps.merge(l)
	}
	ps.ledger.touchLicense(l)
	return l
}

// addLicense adds a license to all tables except the order by id, with a pool of its own. Its constraint must be
// valid.
func (ps *Pools) addLicense(t *Tenant, l *supply.License) {
	p := &Pool{tenant: t, heapPos: -1}
	p.Owner = p
	ps.Add(&t.Table, &p.Line, l)
	t.unpooled++
	p.adoptTerms()
}

// Revise replaces the changeable fields of a license with immediate effect, and returns the previous record.
func (ps *Pools) Revise(l *supply.License, next *license.License) license.License {
	ps.catchUp(l)
	ps.ledger.accrue(l)
	p, before, was := PoolOf(l), l.License, PoolOf(l).EffectiveTerms()
	ps.meters.chargeHoursBegun(p)
	next.VendorID, next.ProductID, next.Notified, next.AddOn, next.Follows = l.VendorID, l.ProductID, l.Notified, l.AddOn, l.Follows
	if l.Serving() && (len(p.leases) > 0 || p.index != nil && len(p.index.meters) > 0) { // the contract began while the amendment was in flight
		next.Seats.Metering = l.Seats.Metering
	}
	l.License = *next
	ps.Intern(l)
	if p.Merged() {
		l.NoteEnd(ps.Now, &before)
		ps.refresh(p, was)
	} else {
		p.Survey()
		p.adoptTerms()
		ps.queue.limitLingering(p)
		ps.ledger.markDirty(p)
	}
	ps.ledger.storeLicense(l)
	return before
}

// Watch sets who is mailed when the license has a free seat. A nil w removes all watchers.
func Watch(l *supply.License, w *license.Watchers) {
	if l.Watchers != nil {
		PoolOf(l).watched--
	}
	l.Watchers = w
	if w != nil {
		PoolOf(l).watched++
	}
}
