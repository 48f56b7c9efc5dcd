package tenant

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/plant"
)

func init() {
	handleGroup(license.OpTick, (*Machine).applyTick)
	handleGroup(license.OpLead, (*Machine).applyLead)
	handleGroup(license.OpExpire, (*Machine).applyExpire)
}

const (
	// expireBatch limits how many leases one Expire ends, so that no single entry delays
	// checkouts for long.
	expireBatch = 1024
	// lookAhead limits how many stale bounds one call of Due corrects.
	lookAhead = 8192
)

// Lead returns the command that opens node's term as leader.
func (m *Machine) Lead(node string) []byte {
	return m.command(license.OpLead.Op, &license.Lead{Node: node})
}

// applyLead gives every live lease at least one more heartbeat interval, as leases could not
// be extended while there was no leader.
func (m *Machine) applyLead(*license.Lead) (*license.Ack, error) {
	m.state.leadSince = m.state.Now
	for s := m.state; plant.On(plant.TicketsLost) && s.tickets.Len() > 0; {
		m.dropHold(s.byNumber[s.tickets.First().Tenant-1].seats.holds[s.tickets.First().Number])
	}
	return m.acked(core.OK, ""), nil
}

// expiry returns when a lease may expire, in Unix ms: at its expires time, but no earlier than
// one heartbeat interval after the latest leader's term began, unless it could not have been extended anyway.
func (s *state) expiry(l *lease) int64 {
	if l.extra != nil && l.extra.LastMillis != 0 {
		return l.extra.LastMillis
	}
	return max(l.expires, s.leadSince+int64(l.ttl)/3)
}

// bound returns a lower bound of the time when anything is next due.
func (s *state) bound() int64 { return min(s.due.bound(), s.othersDue(), s.erasures.Next()) }

// othersDue returns when something other than a lease or an erasure is next due.
func (s *state) othersDue() int64 {
	return min(s.intentsDue(), s.timers.Next(), s.ticketsDue())
}

// Due returns an Expire command to propose if anything is due, or nil. (Every entry starts by
// running the timers, and writing overdue intents to the audit log.)
func (m *Machine) Due(nowMillis int64) []byte {
	at := max(nowMillis, m.clock.Load())
	if m.nextDue.Load() > at {
		return nil
	}
	var erasing bool
	m.reading(func() { erasing = m.state.erasures.Next() <= at })
	wait := erasing && (m.cfg.MayErase != nil && !m.cfg.MayErase() || m.current().Backlogged())
	if (wait || !erasing) && !m.someDue(at) {
		return nil
	}
	return m.command(license.OpExpire.Op, &license.Expire{Limit: expireBatch, ErasuresWait: wait})
}

// someDue skips leases that were extended since they were scheduled. This corrects bounds
// only, never computed or stored state.
func (m *Machine) someDue(at int64) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	s := m.state
	defer func() { m.nextDue.Store(s.bound()) }()
	if s.othersDue() <= at {
		return true
	}
	for range lookAhead {
		if s.due.bound() > at {
			return false
		}
		if s.raise(s.due[0]) {
			continue
		}
		return true
	}
	return false // the next tick continues
}

func (m *Machine) applyExpire(e *license.Expire) (*license.Ack, error) {
	s := m.state
	for left := e.Limit; left > 0 && s.due.bound() <= s.Now && (m.effort > 0 || !s.pooling); {
		if pool := s.due[0]; !s.raise(pool) {
			if err := m.expire(pool.leases[0], nil); err != nil {
				return nil, err
			}
			left--
		}
	}
	m.expireTickets(e.Limit)
	if e.ErasuresWait {
		return m.acked(core.OK, ""), nil
	}
	err := m.eraseSome()
	return m.acked(core.OK, ""), err
}

// collect ends the leases of a pool that are due at now, no more than an Expire, and returns how many.
func (m *Machine) collect(p *pool, now int64) (ended int, err error) {
	for len(p.leases) > 0 && p.leases[0].bound <= now && (ended < expireBatch && (ended == 0 || m.effort > 0) || !p.pooled) {
		if !m.state.raise(p) {
			if err := m.expire(p.leases[0], nil); err != nil {
				return ended, err
			}
			ended++
		}
	}
	return ended, nil
}

// expire ends a lease that was not extended in time, or whose program is said to have crashed.
func (m *Machine) expire(l *lease, by *license.Caller) error {
	continued := m.continuedSeats(l)
	if err := m.died(l, core.EndExpired); err != nil {
		return err
	}
	m.linger(l, core.Pool{Commit: max(0, int64(l.commit)-continued)})
	m.describeLease(audit.ActionExpire, audit.Success, l)
	if by != nil {
		m.entry.Address, m.entry.LibVersion = by.Address, by.LibVersion
	}
	m.recordAudit(l.pool.tenant)
	return nil
}

// schedule adds a lease to its pool's heap, and the pool to the group's heap.
func (s *state) schedule(l *lease) {
	l.bound = s.expiry(l)
	pool := l.pool
	l.heapPos = int32(len(pool.leases))
	pool.leases = append(pool.leases, l)
	leaseUp(pool.leases, int(l.heapPos))
	first := pool.leases[0].bound
	if pool.heapPos < 0 {
		pool.heapPos = int32(len(s.due))
		s.due = append(s.due, pool)
	} else {
		if len(pool.leases) == 1 {
			s.idle--
		}
		if first >= pool.bound {
			return
		}
	}
	pool.bound = first
	s.due.rise(int(pool.heapPos))
}

// mostIdle limits how many pools without leases stay in the group's heap.
const mostIdle = 2 * lookAhead

// unschedule removes a lease from its pool's heap. The pool stays in the group's heap until
// its bound is reached: most leases end well before they expire, one at a time, and an empty
// pool usually gets a new lease soon.
func (s *state) unschedule(l *lease) {
	pool := l.pool
	i, last := int(l.heapPos), len(pool.leases)-1
	pool.leases[i] = pool.leases[last]
	pool.leases[i].heapPos = int32(i)
	pool.leases[last] = nil
	pool.leases = pool.leases[:last]
	if i < last {
		leaseUp(pool.leases, i)
		leaseDown(pool.leases, i)
	}
	if last == 0 {
		if s.idle++; s.idle > mostIdle {
			s.dropIdle(pool)
		}
	}
}

// dropIdle removes a pool without leases from the group's heap.
func (s *state) dropIdle(pool *pool) {
	s.due.remove(int(pool.heapPos))
	s.idle--
}

// raise corrects the bounds of a pool and of its first lease if leases have ended, or if a
// heartbeat or a new leader has postponed an expiry. It reports whether it changed anything.
// Bounds never exceed the true expiry, so a first lease with exact bounds is the next to
// expire, however stale the other bounds are: all replicas expire leases in the same order.
func (s *state) raise(pool *pool) bool {
	if len(pool.leases) == 0 {
		s.dropIdle(pool)
		return true
	}
	l := pool.leases[0]
	expiry := s.expiry(l)
	if expiry <= l.bound && pool.bound == l.bound {
		return false
	}
	if expiry > l.bound {
		l.bound = expiry
		leaseDown(pool.leases, 0)
	}
	pool.bound = pool.leases[0].bound
	s.due.sink(int(pool.heapPos))
	return true
}

// keepUp corrects bounds that the clock has reached, at most as many as the entry's commands
// may have left stale. This changes no outcome; it only spreads the work over the entries.
func (s *state) keepUp(most int) {
	for range most {
		if s.due.bound() > s.Now || !s.raise(s.due[0]) {
			return
		}
	}
}

func leaseBefore(a, b *lease) bool {
	return a.bound < b.bound || a.bound == b.bound && a.id < b.id
}

func leaseUp(h []*lease, i int) {
	l := h[i]
	for i > 0 {
		up := (i - 1) / 2
		if !leaseBefore(l, h[up]) {
			break
		}
		h[i] = h[up]
		h[i].heapPos = int32(i)
		i = up
	}
	h[i] = l
	l.heapPos = int32(i)
}

func leaseDown(h []*lease, i int) {
	l := h[i]
	for {
		down := 2*i + 1
		if down >= len(h) {
			break
		}
		if down+1 < len(h) && leaseBefore(h[down+1], h[down]) {
			down++
		}
		if !leaseBefore(h[down], l) {
			break
		}
		h[i] = h[down]
		h[i].heapPos = int32(i)
		i = down
	}
	h[i] = l
	l.heapPos = int32(i)
}

// poolHeap orders pools by their bounds. It contains every pool with live leases, and some
// that have become empty.
type poolHeap []*pool

// bound returns a lower bound of the next expiry, or never if the heap is empty.
func (h poolHeap) bound() int64 {
	if len(h) == 0 {
		return calendar.Never
	}
	return h[0].bound
}

// poolBefore orders pools by bound, then by creation.
func poolBefore(a, b *pool) bool {
	switch {
	case a.bound != b.bound:
		return a.bound < b.bound
	case a.tenant.number != b.tenant.number:
		return a.tenant.number < b.tenant.number
	}
	return a.number < b.number
}

// rise restores the heap order after the bound of the pool at i was lowered.
func (h poolHeap) rise(i int) {
	p := h[i]
	for i > 0 {
		up := (i - 1) / 2
		if !poolBefore(p, h[up]) {
			break
		}
		h[i] = h[up]
		h[i].heapPos = int32(i)
		i = up
	}
	h[i] = p
	p.heapPos = int32(i)
}

// sink restores the heap order after the bound of the pool at i was raised.
func (h poolHeap) sink(i int) {
	p := h[i]
	for {
		down := 2*i + 1
		if down >= len(h) {
			break
		}
		if down+1 < len(h) && poolBefore(h[down+1], h[down]) {
			down++
		}
		if !poolBefore(h[down], p) {
			break
		}
		h[i] = h[down]
		h[i].heapPos = int32(i)
		i = down
	}
	h[i] = p
	p.heapPos = int32(i)
}

// remove removes the pool at i.
func (h *poolHeap) remove(i int) {
	old := *h
	last := len(old) - 1
	old[i].heapPos = -1
	moved := old[last]
	old[last] = nil
	*h = old[:last]
	if i < last {
		old[i] = moved
		(*h).rise(i)
		(*h).sink(int(moved.heapPos))
	}
}

func (m *Machine) applyTick(*license.Tick) (*license.Ack, error) {
	return m.acked(core.OK, ""), nil
}
