package seats

import (
	"maps"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
)

// list returns the include rules of a license, or else of the one that it renews. A main license also renews one after a gap.
func (l *License) list() *rules.List {
	lists, before := l.pool.rules().Lists, l.predecessor
	if list, own := lists[l.ID]; own || lists == nil {
		return list
	}
	if before == nil && !l.AddOn {
		for _, o := range l.pool.licenses {
			if !o.AddOn && o.number < l.number && o.StartMillis <= l.StartMillis {
				before = o
			}
		}
	}
	if before == nil {
		return nil
	}
	return before.list()
}

// includes reports whether a license's include rules admit a requester, who would take no named place that other licenses keep.
func (l *License) includes(a *rules.Requester) bool {
	p, in := l.pool, l.pool.scope()
	if p.rules().Lists == nil {
		return true
	}
	var kept rules.Places
	for _, o := range p.force {
		if o != l && l.wouldName(a.User) {
			kept.Add(in, a, o.list(), int(o.Seats.NamedUsers))
		}
	}
	return l.list().Includes(in, a) && !kept.Need(in, p.places()-len(p.index.named), maps.Keys(p.index.named), len(p.index.named))
}
