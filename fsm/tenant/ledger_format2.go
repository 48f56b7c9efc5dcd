package tenant

import "slices"

// recountAtOnce tallies the leases and holds of a pool anew, oldest first, and puts its tickets in order.
func (m *Machine) recountAtOnce(p *pool) {
	st := p.seated()
	leases := slices.SortedFunc(slices.Values(p.leases), oldestFirst)
	for _, l := range leases {
		l.untrack()
	}
	own := slices.DeleteFunc(st.holds.Copied(), func(h *hold) bool { return h.waits() && h.Licenses[0] != p.number })
	for _, h := range own {
		h.untrack()
	}
	rekeyShares(leases)
	for _, l := range leases {
		m.retrack(l)
	}
	for _, h := range own {
		if f := p.fit(h.asker); h.waits() {
			h.Priority = f.Priority
		} else {
			h.tally(p, &f)
		}
		m.keepHold(h)
	}
}

// rekeyShares is rekeyShare for all of a pool's leases, which are untracked.
func rekeyShares(leases []*lease) {
	var keys []string
	sets := make(map[string][]*lease)
	for _, one := range leases {
		if x := one.extra; x != nil && x.ShareKey != "" {
			if sets[x.ShareKey] == nil {
				keys = append(keys, x.ShareKey)
			}
			sets[x.ShareKey] = append(sets[x.ShareKey], one)
		}
	}
	for _, old := range keys {
		set := sets[old]
		key := set[0].shareKeyNow()
		if sets[key] != nil || slices.ContainsFunc(set, func(one *lease) bool { return one.shareKeyNow() != key }) {
			continue
		}
		sets[key], sets[old] = set, nil
		for _, one := range set {
			one.extra.ShareKey = key
		}
	}
}

// absorbHolders moves the leases and holds of a license's own pool into another.
func (m *Machine) absorbHolders(p *pool, l *supply) {
	s, from := m.state, l.pool
	st := from.seated()
	holds, leases := st.holds.Copied(), slices.SortedFunc(slices.Values(from.leases), oldestFirst)
	for _, h := range holds {
		h.untrack()
	}
	if len(holds)+len(leases) > 0 {
		p.dropTallies()
	}
	for _, one := range leases {
		one.untrack()
		s.unschedule(one)
		one.pool = p
		one.track()
		s.schedule(one)
	}
	if from.heapPos >= 0 {
		s.dropIdle(from)
	}
	p.seats.Commit, p.seats.Overage, p.watched = p.seats.Commit+from.seats.Commit, p.seats.Overage+from.seats.Overage, p.watched+from.watched
	l.pool = p
	for _, h := range holds {
		h.leaveRepeated()
		m.keepHold(h)
	}
	m.effort -= (len(holds) + len(leases)) * changeCost
}
