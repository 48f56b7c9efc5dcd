package seats

import "github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"

const (
	// ExpireBatch limits how many leases one Expire ends, so that no single entry delays checkouts for long.
	ExpireBatch = 1024
	// lookAhead limits how many stale bounds one call of AnyOverdue corrects.
	lookAhead = 8192
)

// expiry returns when a lease may expire, in Unix ms: at its expires time, but no earlier than
// one heartbeat interval after the latest leader's term began, unless it could not have been extended anyway.
func (d Decider) expiry(l *Lease) int64 {
	if l.extra != nil && l.extra.LastMillis != 0 {
		return l.extra.LastMillis
	}
	return max(l.expires, d.LeadSince+int64(l.ttl)/3)
}

// schedule adds a lease to its pool's heap, and the pool to the group's heap.
func (lg *Ledger) schedule(l *Lease) {
	l.bound = lg.decider.expiry(l)
	pool := l.pool
	l.heapPos = int32(len(pool.leases))
	pool.leases = append(pool.leases, l)
	leaseUp(pool.leases, int(l.heapPos))
	first := pool.leases[0].bound
	if pool.heapPos < 0 {
		pool.heapPos = int32(len(lg.due))
		lg.due = append(lg.due, pool)
	} else {
		if len(pool.leases) == 1 {
			lg.idle--
		}
		if first >= pool.bound {
			return
		}
	}
	pool.bound = first
	lg.due.rise(int(pool.heapPos))
}

// mostIdle limits how many pools without leases stay in the group's heap.
const mostIdle = 2 * lookAhead

// unschedule removes a lease from its pool's heap. The pool stays in the group's heap until
// its bound is reached: most leases end well before they expire, one at a time, and an empty
// pool usually gets a new lease soon.
func (lg *Ledger) unschedule(l *Lease) {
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
		lg.idle++
		if lg.idle > mostIdle {
			lg.dropIdle(pool)
		}
	}
}

// dropIdle removes a pool without leases from the group's heap.
func (lg *Ledger) dropIdle(pool *Pool) {
	lg.due.remove(int(pool.heapPos))
	lg.idle--
}

// raise corrects the bounds of a pool and of its first lease if leases have ended, or if a
// heartbeat or a new leader has postponed an expiry. It reports whether it changed anything.
// Bounds never exceed the true expiry, so a first lease with exact bounds is the next to
// expire, however stale the other bounds are: all replicas expire leases in the same order.
func (lg *Ledger) raise(pool *Pool) bool {
	if len(pool.leases) == 0 {
		lg.dropIdle(pool)
		return true
	}
	l := pool.leases[0]
	expiry := lg.decider.expiry(l)
	if expiry <= l.bound && pool.bound == l.bound {
		return false
	}
	if expiry > l.bound {
		l.bound = expiry
		leaseDown(pool.leases, 0)
	}
	pool.bound = pool.leases[0].bound
	lg.due.sink(int(pool.heapPos))
	return true
}

// KeepUp corrects up to most stale bounds that the clock has reached. This changes no outcome; it only spreads the work over the entries.
func (lg *Ledger) KeepUp(most int) {
	for stale := true; stale && most > 0 && lg.due.bound() <= lg.Now; most-- {
		stale = lg.raise(lg.due[0])
	}
}

func leaseBefore(a, b *Lease) bool {
	return a.bound < b.bound || a.bound == b.bound && a.id < b.id
}

func leaseUp(h []*Lease, i int) {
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

func leaseDown(h []*Lease, i int) {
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
type poolHeap []*Pool

// bound returns a lower bound of the next expiry, or calendar.Never if the heap is empty.
func (h poolHeap) bound() int64 {
	if len(h) == 0 {
		return calendar.Never
	}
	return h[0].bound
}

// poolBefore orders pools by bound, then by creation.
func poolBefore(a, b *Pool) bool {
	switch {
	case a.bound != b.bound:
		return a.bound < b.bound
	case a.tenant.Number != b.tenant.Number:
		return a.tenant.Number < b.tenant.Number
	}
	return a.Number() < b.Number()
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

// NextExpiry returns a lower bound of the time at which a lease next expires.
func (lg *Ledger) NextExpiry() int64 { return lg.due.bound() }

// AnyOverdue reports whether a lease is overdue at the given time. It corrects at most lookAhead bounds; the next call continues from there.
func (lg *Ledger) AnyOverdue(at int64) bool {
	for n := 0; n < lookAhead && lg.due.bound() <= at; n++ {
		stale := lg.raise(lg.due[0])
		if !stale {
			return true
		}
	}
	return false
}

// schedulePools is the reverse of UnschedulePools.
func (lg *Ledger) schedulePools(t *Tenant) {
	for pool := range t.Pools() {
		if pool.heapPos < 0 && len(pool.leases) > 0 {
			pool.bound, pool.heapPos = pool.leases[0].bound, int32(len(lg.due))
			lg.due = append(lg.due, pool)
			lg.due.rise(int(pool.heapPos))
		}
	}
}

// UnschedulePools keeps the leases of a tenant that is out of service from expiring.
func (lg *Ledger) UnschedulePools(t *Tenant) {
	for pool := range t.Pools() {
		switch {
		case pool.heapPos < 0:
		case len(pool.leases) == 0:
			lg.dropIdle(pool)
		default:
			lg.due.remove(int(pool.heapPos))
		}
	}
}

// leaseTable holds a tenant's live leases, in order of id. Ids only grow, so
// appending keeps the order. Ended leases leave holes, which are removed once they outnumber
// the live leases.
type leaseTable struct {
	order []leaseSlot
	holes int
}

type leaseSlot struct {
	id    uint64
	lease *Lease // nil: ended
}

func (t *leaseTable) add(l *Lease) {
	l.slot = int32(len(t.order))
	t.order = append(t.order, leaseSlot{l.id, l})
}

func (t *leaseTable) remove(l *Lease) {
	t.order[l.slot].lease = nil
	t.holes++
	if t.holes < 64 || t.holes <= len(t.order)/2 {
		return
	}
	kept := t.order[:0]
	for _, s := range t.order {
		if s.lease != nil {
			s.lease.slot = int32(len(kept))
			kept = append(kept, s)
		}
	}
	clear(t.order[len(kept):])
	t.order, t.holes = kept, 0
}

func (t *leaseTable) len() int { return len(t.order) - t.holes }

// get returns a live lease, or nil.
func (t *leaseTable) get(id uint64) *Lease {
	if i := t.after(id); i > 0 && t.order[i-1].id == id {
		return t.order[i-1].lease
	}
	return nil
}

// after returns the index in t.order of the first lease with a larger id. Ids differ by at least one, so the first and last ids narrow
// the search range. Recent leases have no gaps yet and need no search.
func (t *leaseTable) after(id uint64) int {
	n := len(t.order)
	switch {
	case n == 0 || id >= t.order[n-1].id:
		return n
	case id < t.order[0].id:
		return 0
	}
	lo := n - int(min(uint64(n), t.order[n-1].id-id))
	if t.order[lo].id > id {
		return lo
	}
	for hi := int(min(uint64(n-1), id-t.order[0].id+1)); lo < hi; {
		if mid := (lo + hi) / 2; t.order[mid].id > id {
			hi = mid
		} else {
			lo = mid + 1
		}
	}
	return lo
}
