package seats

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// leaseEvents is the interface through which the rest of the engine reports to crash refunds.
type leaseEvents interface {
	// granted is called when a lease gets seats of a pool. credited of them continue a use that has been charged, that of replaced unless it is nil.
	granted(l *Lease, credited int64, replaced *former)
	changed(l *Lease, c leaseChange)
	// ended is called when a lease's seats are free and it is about to be closed.
	ended(l *Lease)
	// died ends a lease whose program may have crashed, and lets later leases continue its use.
	died(l *Lease, reason core.EndReason) error
}

// leaseChange is what has happened to a live lease.
type leaseChange struct {
	kind changeKind
	uses int64 // that were charged
}

type changeKind uint8

const (
	metered     changeKind = iota // its meter or its free minutes have begun
	charged                       // the tenant's newest overage record is for it
	reallocated                   // it has other seats of its pool
	leftPool                      // its seats are free, and it is about to get some of another pool
)

func (rf *refunds) granted(l *Lease, credited int64, replaced *former) {
	if credited > 0 {
		rf.spendCredit(l, credited, replaced)
	}
	if l.extra != nil && l.extra.FreeUntilMillis != 0 { // it comes from another pool
		rf.noteOverage(l)
	}
	if l.shares() && l.extra.Shared > 0 {
		rf.beginSharing(l)
	}
}

func (rf *refunds) changed(l *Lease, c leaseChange) {
	switch c.kind {
	case metered:
		if l.extra.FreeUntilMillis != 0 {
			rf.noteOverage(l)
		}
		rf.noteRestart(l)
	case charged:
		rf.noteOverage(l)
		rf.openCharge(l, c.uses)
	case reallocated:
		rf.notePromotion(l)
	case leftPool:
		if l.shares() {
			rf.endSharing(l)
		}
		rf.dropRestartOf(l)
	}
}

func (rf *refunds) ended(l *Lease) {
	p, t := l.pool, l.pool.tenant
	if l.shares() {
		rf.endSharing(l)
	}
	switch {
	case l.leavesItsSeatsSilent():
		rf.addRestart(l, stored.Restart{Seats: l.seats(), From: rf.read(p), To: rf.read(p), LastLease: t.LeaseSequence})
	case l.mayContinueAUse() && (p.Limit().MaxOverage > 0 || p.LastOverage > l.id):
		rf.noteEndedUse(l)
	case len(t.restarts) > 0:
		rf.endRestart(l)
	}
	if !l.alone() {
		return
	}
	// No lease of the user is left that could turn out to be dead, so the charges stand.
	for _, c := range t.openCharges[l.user] {
		rf.closeCharge(c)
	}
	delete(t.openCharges, l.user)
	if len(t.restarts) > 0 {
		rf.Budget -= ReadCost * len(t.restarts[l.user])
		rf.dropRestarts(t, l.user, len(t.restarts[l.user]))
	}
}

func (rf *refunds) died(l *Lease, reason core.EndReason) error {
	was, replaceable := l.asMetered(), reason == core.EndExpired && rf.Has(replacementContinues)
	var prior int64
	if replaceable {
		prior = rf.priorOverage(l)
	}
	rf.continued, rf.continuedSeats = false, 0
	restarts := rf.takeRestarts(l, l.orPlain().FreeUntilMillis == 0)
	uncontinued, err := rf.handOver(l, restarts)
	if err != nil {
		return err
	}
	var away []restartElsewhere
	if len(restarts) == 0 && !rf.continued && l.pool.tenant.spansPools() {
		if away, err = rf.restartsElsewhere(l); err != nil {
			return err
		}
	}
	if l.pool.Timed() && rf.Has(meteredRegain) { // this credit waives no charge, and only lets the holder regain the seats
		uncontinued = int64(l.overage)
	}
	shared := l.sharedInterval(was.ownSeats())
	if restarts, err = rf.withOutage(l, withoutShared(&shared, restarts, was.ownSeats())); err != nil {
		return err
	}
	if replaceable {
		rf.noteExpiry(l, prior, away)
	}
	open := l.pool.tenant.openCharges[l.user] // they are closed with the user's last lease
	rf.leases.endLease(l, reason)
	if err := rf.refundMetered(was, restarts, open); err != nil {
		return err
	}
	if uncontinued > 0 && reason == core.EndExpired && away == nil {
		rf.addCredit(l, uncontinued)
	}
	return rf.continueElsewhere(l, away, open)
}

// A program that crashes and starts again is one use. Its holder may come back
//
//   - after the dead lease has expired: its overage seats are credit, which the next checkout takes
//     instead of new charges (credits.go);
//   - before that, and be charged because the dead lease still has its seats: the charge is open, and
//     is taken back when the dead lease expires. The later lease then takes its committed seats over.

// openCharge is a charge to a holder who may have had another live lease of the license. It is taken
// back if that lease turns out to have been dead.
type openCharge struct {
	sequence uint64 // of the overage record
	holder   holder
	lease    uint64 // that has the use, or had it last
	at       int64  // Unix ms
	issued   int64  // Unix ms, of the lease that was charged
	uses     int64  // not taken back

	displaced *Lease // if set, the charge is this lease's and is not stored; see refund_displaced.go
}

// openCharge keeps a charge open if its user has another live lease, of whatever license: leases are
// listed by user alone, which is cheap.
func (rf *refunds) openCharge(l *Lease, uses int64) {
	t, unit := l.pool.tenant, l.pool.Metering.Unit
	suspect := !l.alone() || len(t.restarts[l.user]) > 0
	personal := unit == core.UnitUse || l.pool.Merged() && unit.ByPerson() // other meters charge the pool as a whole
	if !suspect || !personal || !rf.Has(restartRefunds) {
		return
	}
	c := &openCharge{sequence: t.OverageSequence, holder: l.holder(), lease: l.id, at: rf.Now, issued: l.issued, uses: uses}
	t.trackOpenCharge(c)
	rf.storeOpenCharge(c)
	for range 2 { // so that a long list shrinks again
		if list := t.openCharges[l.user]; rf.outlived(len(list), list[0].holder.pool, list[0].at) {
			rf.closeCharge(list[0]) // it is settled as it stands
			t.openCharges[l.user] = list[1:]
		}
	}
}

func (t *Tenant) trackOpenCharge(c *openCharge) {
	if t.openCharges == nil {
		t.openCharges = make(map[string][]*openCharge)
	}
	t.openCharges[c.holder.user] = append(t.openCharges[c.holder.user], c)
}

func (rf *refunds) storeOpenCharge(c *openCharge) {
	rf.keyBytes = layout.Key48(rf.keyBytes, layout.PrefixOpenCharge, c.holder.pool.tenant.Number, c.sequence)
	if c.uses == 0 {
		rf.Store.Delete(rf.keyBytes)
		return
	}
	rf.put(rf.keyBytes, c.record())
}

// closeCharge leaves a charge as it stands. The caller removes it from its list.
func (rf *refunds) closeCharge(c *openCharge) {
	c.uses, rf.Budget = 0, rf.Budget-ReadCost
	rf.storeOpenCharge(c)
}

func (c *openCharge) record() *stored.OpenCharge {
	return &stored.OpenCharge{
		License: c.holder.pool.Number(), Key: c.holder.key.Number, User: c.holder.user,
		Lease: c.lease, AtMillis: c.at, Uses: c.uses, IssuedMillis: c.issued,
	}
}

// inherit gives the open charges of a lease to the one that goes on with its use.
func (rf *refunds) inherit(t *Tenant, user string, from, to uint64) {
	for _, c := range t.openCharges[user] {
		if c.lease == from {
			c.lease = to
			rf.storeOpenCharge(c)
		}
	}
}
