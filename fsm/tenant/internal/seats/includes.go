package seats

import (
	"maps"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
)

// includeList returns the include rules of a license, or else of the one that it renews. A main license also renews one after a gap.
func includeList(l *supply.License) *rules.List {
	lists, before := PoolOf(l).rules().Lists, l.Predecessor()
	if list, own := lists[l.ID]; own || lists == nil {
		return list
	}
	if before == nil && !l.AddOn {
		for _, o := range PoolOf(l).Licenses() {
			if !o.AddOn && o.Number() < l.Number() && o.StartMillis <= l.StartMillis {
				before = o
			}
		}
	}
	if before == nil {
		return nil
	}
	return includeList(before)
}

// includes reports whether a license's include rules admit a requester, who would take no named place that other licenses keep.
func includes(l *supply.License, a *rules.Requester) bool {
	p, in := PoolOf(l), PoolOf(l).scope()
	if p.rules().Lists == nil {
		return true
	}
	var kept rules.Places
	for _, o := range p.InForce() {
		if o != l && wouldName(l, a.Person) {
			kept.Add(in, a, includeList(o), o.OwnPlaces())
		}
	}
	return includeList(l).Includes(in, a) && !kept.Need(in, p.places()-len(p.index.named), maps.Keys(p.index.named), len(p.index.named))
}
