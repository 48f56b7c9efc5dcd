package seats

import (
	"cmp"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// credit is a number of overage seats whose use ended by expiry. They have been charged, and their holder can continue the use free of
// charge. While the credit is recent, any checkout of the holder takes it. After that only one that replaces its lease does.
//
// Under a meter of time a credit waives no charge, since the meter knows what is paid.
type credit struct {
	sequence uint64
	holder   holder
	hostname string // must be the same in the first format
	lease    uint64 // that ended; 0: unknown
	weighed  *stored.Weighed
	tenant   *Tenant
	seats    int64
	ended    int64  // Unix ms
	free     bool   // its lease was within its free minutes, under a meter of time
	shareKey string // its lease's
	issued   int64  // likewise, in Unix ms
}

// share names the leases that share seats of a pool.
type share struct {
	pool *Pool
	key  string
}

func (c *credit) share() share { return share{c.holder.pool, c.shareKey} }

// recentFor is how long a credit is recent, in ms.
const recentFor = int64(core.ContinueUseWithin / time.Millisecond)

// addCredit records overage seats of an expired lease as credit.
func (rf *refunds) addCredit(l *Lease, seats int64) {
	t := l.pool.tenant
	t.CreditSequence++
	rf.Host.TouchTenant(t)
	c := &credit{sequence: t.CreditSequence, holder: l.holder(), hostname: l.hostname, lease: l.id, tenant: t, seats: seats, ended: rf.Now}
	if rf.Has(oneSupply) {
		c.weighed = l.weighed()
	}
	if x := l.orPlain(); rf.Has(replacementContinues) {
		c.free, c.shareKey, c.issued = l.pool.Timed() && x.FreeUntilMillis != 0, x.ShareKey, l.issued
	}
	trackCredit(c)
	rf.credits.Push(c)
	rf.recent.Push(c)
	rf.storeCredit(c)
}

// trackCredit adds a credit to its tenant's, as a recent one. The caller queues it.
func trackCredit(c *credit) {
	t := c.tenant
	container.Set(&t.credits, c.holder, append(t.credits[c.holder], c))
	if c.lease != 0 {
		container.Set(&t.creditOf, c.lease, c)
	}
	if c.shareKey != "" {
		container.Set(&t.sharedCredits, c.share(), append(t.sharedCredits[c.share()], c))
	}
}

func (rf *refunds) storeCredit(c *credit) {
	rf.keyBytes = layout.Key48(rf.keyBytes, layout.PrefixCredit, c.tenant.Number, c.sequence)
	if c.seats == 0 {
		t := c.tenant
		delete(t.creditOf, c.lease)
		container.SetList(t.sharedCredits, c.share(), slices.DeleteFunc(t.sharedCredits[c.share()], func(o *credit) bool { return o == c }))
		rf.Store.Delete(rf.keyBytes)
		return
	}
	rf.put(rf.keyBytes, c.record())
}

func (c *credit) record() *stored.Credit {
	return &stored.Credit{
		Sequence: c.sequence, License: c.holder.pool.Number(), Key: c.holder.key.Number,
		User: c.holder.user, Hostname: c.hostname, Seats: c.seats, EndedMillis: c.ended, Lease: c.lease, Weighed: c.weighed,
		Free: c.free, ShareKey: c.shareKey, IssuedMillis: c.issued,
	}
}

// weight returns the product that a credit's lease had, and its units.
func (c *credit) weight() *stored.Weighed {
	return cmp.Or(c.weighed, &stored.Weighed{Product: string(c.holder.pool.Lead().ProductID), Units: 1})
}

// creditsFor returns the credits that a checkout of a product can take: those of the holder's pool, and those of other pools. Those of the
// lease that it replaces come first. replaced may be nil.
func (d Decider) creditsFor(h holder, hostname string, product core.ProductID, replaced *former) (here, elsewhere []*credit) {
	var own []*credit
	if replaced.isOf(h.pool, product) {
		own = replaced.credits
		if replaced.pool == h.pool {
			here = own
		} else if !h.pool.Timed() && !replaced.pool.Timed() {
			elsewhere = own
		}
		if replaced.apart {
			return here, elsewhere
		}
	}
	recent := h.pool.tenant.credits[h]
	if !d.Has(restartRefunds) {
		recent = slices.DeleteFunc(slices.Clone(recent), func(c *credit) bool { return c.hostname != hostname })
	}
	if len(own) == 0 {
		return recent, h.creditsElsewhere(product)
	}
	others := func(all []*credit) []*credit {
		return slices.DeleteFunc(slices.Clone(all), func(c *credit) bool { return slices.Contains(own, c) })
	}
	return slices.Concat(here, others(recent)), slices.Concat(elsewhere, others(h.creditsElsewhere(product)))
}

// creditsElsewhere returns a holder's recent credits for a product in other pools. Both pools must charge by use.
func (h holder) creditsElsewhere(product core.ProductID) (all []*credit) {
	t := h.pool.tenant
	if len(t.credits) == 0 || !t.spansPools() || h.pool.Timed() {
		return nil
	}
	for _, h.pool = range h.pool.siblings(product) {
		for _, c := range t.credits[h] {
			if !h.pool.Timed() && c.weight().Product == string(product) {
				all = append(all, c)
			}
		}
	}
	return all
}

// seatsOf adds up the seats of credits of one pool.
func seatsOf(credits []*credit) (seats int64) {
	for _, c := range credits {
		seats += c.seats
	}
	return seats
}

// spendCredit lets a new lease continue uses, oldest first. The lease takes over their open charges.
func (rf *refunds) spendCredit(l *Lease, seats int64, replaced *former) {
	t, h := l.pool.tenant, l.holder()
	here, elsewhere := rf.decider.creditsFor(h, l.hostname, l.Product(), replaced)
	for _, c := range here {
		if seats == 0 {
			break
		}
		seats -= rf.takeCredit(c, seats)
		if c.seats == 0 {
			rf.inherit(t, l.user, c.lease, l.id)
		}
		if c.holder != h { // it had shared its seats
			t.dropSpent(c.holder)
		}
	}
	t.dropSpent(h)
	for _, c := range elsewhere {
		if seats > 0 {
			units := c.weight().Units
			seats -= rf.takeCredit(c, (seats*units+l.units()-1)/l.units()) * l.units() / units
			t.dropSpent(c.holder)
		}
	}
}

// takeCredit takes up to a given number of seats of a credit, and returns how many there were.
func (rf *refunds) takeCredit(c *credit, seats int64) int64 {
	seats = min(seats, c.seats)
	c.seats -= seats
	rf.storeCredit(c)
	return seats
}

func (t *Tenant) dropSpent(h holder) {
	container.SetList(t.credits, h, slices.DeleteFunc(t.credits[h], func(c *credit) bool { return c.seats == 0 }))
}

// forgetCredits lets credits cease to be recent, and drops those that are spent or too old.
func (rf *refunds) forgetCredits() {
	for c, ok := rf.recent.Front(); ok && (c.seats == 0 || rf.Now-c.ended >= recentFor); c, ok = rf.recent.Front() {
		if c.seats > 0 { // it is its holder's oldest
			container.SetList(c.tenant.credits, c.holder, c.tenant.credits[c.holder][1:])
			if c.lease == 0 || !rf.Has(replacementContinues) {
				rf.takeCredit(c, c.seats)
			}
		}
		rf.recent.Pop()
	}
	for c, ok := rf.credits.Front(); ok && (c.seats == 0 || rf.Now-c.ended >= stored.EndedMemory); c, ok = rf.credits.Front() {
		if c.seats > 0 {
			rf.takeCredit(c, c.seats)
		}
		rf.credits.Pop()
	}
}

// After an outage, programs come back in any order. If those that have paid for overage took the committed seats, the former holders
// of those would be charged. So they get overage again, if it is free and allowed. Meters of peaks and hours count the same whoever has which seat.

// paidOverage returns how many overage seats of a pool a checkout of a product takes before committed ones. units is its weight there.
func (d Decider) paidOverage(h holder, product core.ProductID, units int64, replaced *former) (seats int64) {
	p := h.pool
	switch {
	case len(p.tenant.creditOf) == 0 || !d.Has(overageAgain):
		return 0
	case p.Timed() && !p.Metering.Unit.ByPerson():
		return 0
	case replaced != nil && replaced.running && !replaced.apart: // the recent credits are those of its holder's other programs
		return 0
	}
	here, elsewhere := d.creditsFor(h, "", product, replaced)
	for _, c := range elsewhere {
		if from := c.holder.pool; len(from.InForce()) == 0 || from.UnitsOf(product) == 0 { // a renewal has moved the product
			seats += c.seats * units / c.weight().Units
		}
	}
	for _, c := range here {
		if c.weight().Product == string(product) || c.shareKey != "" { // the products of a suite share its seats
			seats += c.seats
		}
	}
	return seats
}

// overageFirst exchanges committed seats of a grant for overage that is free, until it has as much as is paid.
// taken and e are what core.Pool.Grant has decided by.
func overageFirst(taken core.Pool, e core.Entitlement, commit, overage, paid int64) (int64, int64) {
	more := max(0, min(commit, paid-overage, e.OverageCapacity()-taken.Overage-overage))
	return commit - more, overage + more
}
