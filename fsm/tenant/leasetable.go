package tenant

// leaseTable holds a tenant's live leases, in order of id. Ids only grow, so
// appending keeps the order. Ended leases leave holes, which are removed once they outnumber
// the live leases.
type leaseTable struct {
	order []leaseSlot
	holes int
}

type leaseSlot struct {
	id    uint64
	lease *lease // nil: ended
}

func (t *leaseTable) add(l *lease) {
	l.slot = int32(len(t.order))
	t.order = append(t.order, leaseSlot{l.id, l})
}

func (t *leaseTable) remove(l *lease) {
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
func (t *leaseTable) get(id uint64) *lease {
	if i := t.after(id); i > 0 && t.order[i-1].id == id {
		return t.order[i-1].lease
	}
	return nil
}

// after returns the index in order of the first lease with a larger id. Ids differ by at least one, so the first and the last bound
// the place. Among recent leases, which have no gaps yet, that leaves nothing to search.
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
