package tenant

import (
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A program that crashes and starts again is one use. Its holder may come back
//
//   - after the dead lease has expired: its overage seats are credit, which the next checkout takes
//     instead of new charges;
//   - before that, and be charged because the dead lease still has its seats: the charge is open, and
//     is taken back when the dead lease expires. The later lease then takes its committed seats over.

// holder is who uses a pool: a person or a service, with a key.
type holder struct {
	pool *pool
	key  *keys.Key
	user string
}

func (l *lease) holder() holder { return holder{l.pool, l.key, l.user} }

// credit is a number of overage seats whose use ended by expiry. They have been charged, and their
// holder can continue the use free of charge.
type credit struct {
	sequence uint64
	holder   holder
	hostname string // must be the same in the first format
	lease    uint64 // that ended; 0: unknown
	tenant   *tenant
	seats    int64
	ended    int64 // Unix ms
}

// creditMemory is how long an expired overage use can be continued.
const creditMemory = int64(core.ContinueUseWithin / time.Millisecond)

// addCredit records overage seats of an expired lease as credit.
func (m *Machine) addCredit(l *lease, seats int64) {
	s, t := m.state, l.pool.tenant
	t.creditSequence++
	s.touchTenant(t)
	c := &credit{sequence: t.creditSequence, holder: l.holder(), hostname: l.hostname, lease: l.id, tenant: t, seats: seats, ended: s.Now}
	admitCredit(c)
	s.credits.Push(c)
	m.storeCredit(c)
}

// admitCredit adds a credit to its tenant's. The caller queues it.
func admitCredit(c *credit) {
	if c.tenant.credits == nil {
		c.tenant.credits = make(map[holder][]*credit)
	}
	c.tenant.credits[c.holder] = append(c.tenant.credits[c.holder], c)
}

func (m *Machine) storeCredit(c *credit) {
	m.keyBytes = layout.Key48(m.keyBytes, layout.PrefixCredit, c.tenant.number, c.sequence)
	if c.seats == 0 {
		m.store.Delete(m.keyBytes)
		return
	}
	m.put(m.keyBytes, c.record())
}

func (c *credit) record() *creditRecord {
	return &creditRecord{
		Sequence: c.sequence, License: c.holder.pool.number, Key: c.holder.key.Number,
		User: c.holder.user, Hostname: c.hostname, Seats: c.seats, EndedMillis: c.ended, Lease: c.lease,
	}
}

// continues reports whether a checkout on a host can take the credit.
func (m *Machine) continues(c *credit, hostname string) bool {
	return m.store.Format() >= 2 || c.hostname == hostname
}

// credit returns how many overage seats can be continued free of charge.
func (m *Machine) credit(h holder, hostname string) (seats int64) {
	for _, c := range h.pool.tenant.credits[h] {
		if m.continues(c, hostname) {
			seats += c.seats
		}
	}
	return seats
}

// spendCredit lets a new lease continue uses, oldest first. Their open charges are its own from then on.
func (m *Machine) spendCredit(l *lease, seats int64) {
	t, h := l.pool.tenant, l.holder()
	for _, c := range t.credits[h] {
		if seats == 0 || !m.continues(c, l.hostname) {
			continue
		}
		seats -= m.takeCredit(c, seats)
		if c.seats == 0 {
			m.inherit(t, l.user, c.lease, l.id)
		}
	}
	t.dropSpent(h)
}

// takeCredit takes up to so many seats of a credit, and returns how many there were.
func (m *Machine) takeCredit(c *credit, seats int64) int64 {
	seats = min(seats, c.seats)
	c.seats -= seats
	m.storeCredit(c)
	return seats
}

func (t *tenant) dropSpent(h holder) {
	container.SetList(t.credits, h, slices.DeleteFunc(t.credits[h], func(c *credit) bool { return c.seats == 0 }))
}

// openCharge is a charge to a holder who may have had another live lease of the license. It is taken
// back if that lease turns out to have been dead.
type openCharge struct {
	sequence uint64 // of the overage record
	holder   holder
	lease    uint64 // that has the use, or had it last
	at       int64  // Unix ms
	issued   int64  // Unix ms, of the lease that was charged
	uses     int64  // not taken back

	bystander *lease // not nil: it is that lease's and not stored, see bystander.go
}

// openCharge keeps a charge open if its user has another live lease, of whatever license: leases are
// listed by user alone, which is cheap.
func (m *Machine) openCharge(l *lease, uses int64) {
	t, unit := l.pool.tenant, l.pool.Metering.Unit
	if m.store.Format() < 2 || l.alone() && len(t.restarts[l.user]) == 0 || unit != core.UnitUse && !(l.pool.pooled && unit.ByPerson()) {
		return
	}
	c := &openCharge{sequence: t.overageSequence, holder: l.holder(), lease: l.id, at: m.state.Now, issued: l.issued, uses: uses}
	t.admitOpenCharge(c)
	m.storeOpenCharge(c)
	for range 2 { // so that a long list shrinks again
		if list := t.openCharges[l.user]; m.outlived(len(list), list[0].holder.pool, list[0].at) {
			m.closeCharge(list[0]) // it is settled as it stands
			t.openCharges[l.user] = list[1:]
		}
	}
}

func (t *tenant) admitOpenCharge(c *openCharge) {
	if t.openCharges == nil {
		t.openCharges = make(map[string][]*openCharge)
	}
	t.openCharges[c.holder.user] = append(t.openCharges[c.holder.user], c)
}

func (m *Machine) storeOpenCharge(c *openCharge) {
	m.keyBytes = layout.Key48(m.keyBytes, layout.PrefixOpenCharge, c.holder.pool.tenant.number, c.sequence)
	if c.uses == 0 {
		m.store.Delete(m.keyBytes)
		return
	}
	m.put(m.keyBytes, c.record())
}

// closeCharge leaves a charge as it stands. The caller removes it from its list.
func (m *Machine) closeCharge(c *openCharge) {
	c.uses, m.effort = 0, m.effort-readCost
	m.storeOpenCharge(c)
}

func (c *openCharge) record() *openChargeRecord {
	return &openChargeRecord{
		License: c.holder.pool.number, Key: c.holder.key.Number, User: c.holder.user,
		Lease: c.lease, AtMillis: c.at, Uses: c.uses, IssuedMillis: c.issued,
	}
}

// alone reports whether a live lease is its user's only one.
func (l *lease) alone() bool { return l.older == nil && l.newer == nil }

// lastSign returns when a lease was granted or last extended.
func (l *lease) lastSign() int64 { return l.expires - int64(l.ttl) }

// inherit gives the open charges of a lease to the one that goes on with its use.
func (m *Machine) inherit(t *tenant, user string, from, to uint64) {
	for _, c := range t.openCharges[user] {
		if c.lease == from {
			c.lease = to
			m.storeOpenCharge(c)
		}
	}
}
