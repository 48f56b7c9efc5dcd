package people

import (
	"cmp"
	"slices"
)

// Period is a time in which a name meant a person.
type Period struct{ FromMillis, UntilMillis int64 }

// At returns whom a name meant at a time, or nil. Before anybody had it, it means its first holder. The time 0 stands for
// charges, which have a Person.Key and no date.
func (x *Index) At(name string, millis int64) *Person {
	if !x.FollowsActiveUsers() {
		return x.atBySinglePeriods(name, millis)
	}
	all := x.on(name)
	if len(all) == 0 {
		return nil
	}
	if millis == 0 && x.Keyed(name) != nil {
		return x.Keyed(name)
	}
	first := slices.MinFunc(all, func(a, b claim) int { return cmp.Compare(a.SinceMillis, b.SinceMillis) })
	return holderAt(all, max(millis, first.SinceMillis, Undated))
}

// holderAt returns who had a name at a time, or else had had it last. It is nil if several shared it.
func holderAt(all []claim, millis int64) *Person {
	var best claim
	holders := 0
	for _, c := range all {
		if c.SinceMillis > millis {
			continue
		}
		holds := millis < c.end()
		if holds {
			holders++
		}
		if best.by == nil || holds && c.Kind < best.Kind {
			best = c
		}
	}
	if holders > 1 && best.Kind == Local {
		return nil
	}
	return best.by
}

// Periods returns the times for which At returns a person for one of their names. If there are none, it returns an empty one.
func (x *Index) Periods(p *Person, name *Name) (periods []Period) {
	if !x.FollowsActiveUsers() {
		from, until := x.singlePeriod(p, name)
		return []Period{{from, until}}
	}
	changes := []int64{0, Undated, forever}
	for _, c := range x.on(name.Text) {
		changes = append(changes, c.SinceMillis, c.end())
	}
	slices.Sort(changes)
	changes = slices.Compact(changes)
	for i, until := range changes[1:] {
		switch from, last := changes[i], len(periods)-1; {
		case x.At(name.Text, from) != p:
		case last >= 0 && periods[last].UntilMillis == from:
			periods[last].UntilMillis = until
		default:
			periods = append(periods, Period{from, until})
		}
	}
	if periods == nil {
		return []Period{{}}
	}
	return periods
}
