package deal

import (
	"math"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// choice is what a leaver can refuse: an item, or the scheduled change that it has replaced and that its refusal would bring back.
type choice struct {
	name     string
	replaced bool
}

// RefuseAll refuses some items of a license for a customer that has left at a time, except those with which it owes less.
// The items are in the order of OpenItems.
func (d *Draft) RefuseAll(id core.LicenseID, items []directory.Item, at int64, owed func(*directory.License) int64) *Refusal {
	var all []choice
	for _, item := range items {
		if r := item.Replaced; r != nil && isWorse(&item.Before, new(item.Before.Amended(item.Fields&grantFields, r))) {
			all = append(all, choice{Name(&item), true})
		}
		all = append(all, choice{Name(&item), false})
	}
	if len(all) == 0 {
		return nil
	}
	cost := func(refused []choice) int64 {
		trial := *d
		trial.all, trial.changed, trial.events = New(d.After(), d.Now).all, nil, map[*directory.License][]core.EventKind{}
		if trial.refuseEach(id, items, refused, at) != nil {
			return math.MaxInt64
		}
		return owed(trial.License(id))
	}
	// A refusal undoes later changes of the same terms, so an item may save only together with earlier ones. Hence each run
	// of first items is tried, without those of them that save nothing.
	best, least := all, cost(all)
	for kept := 1; kept <= len(all); kept++ {
		refused := all[kept:]
		minor := cost(refused)
		for _, c := range all[:kept] {
			more := append(slices.Clone(refused), c)
			if then := cost(more); then <= minor {
				refused, minor = more, then
			}
		}
		if minor < least {
			best, least = refused, minor
		}
	}
	return d.refuseEach(id, items, best, at)
}

// refuseEach refuses those of some items that are chosen and still open.
func (d *Draft) refuseEach(id core.LicenseID, items []directory.Item, chosen []choice, at int64) *Refusal {
	l, returned := d.License(id), int64(0) // the first day of a change that is scheduled again, and stays
	for i := range items {
		name := Name(&items[i])
		item, open := OpenItem(l, name, at)
		if !open || !slices.Contains(chosen, choice{name, false}) || item.FromMillis == returned && item.Kind != core.ItemEnd {
			continue
		}
		if slices.Contains(chosen, choice{name, true}) { // so that it doesn't return
			l.Deal.Items = slices.Clone(l.Deal.Items)
			l.Deal.Items[slices.IndexFunc(l.Deal.Items, func(o directory.Item) bool { return o.RefusedMillis == 0 && Name(&o) == name })].Replaced = nil
		} else if item.Replaced != nil {
			returned = item.Replaced.Former.UntilMillis
		}
		if refusal := d.Refuse(id, name, at, false); refusal != nil {
			return refusal
		}
	}
	return nil
}
