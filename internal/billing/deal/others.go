package deal

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// What a change of one license means for its product's other licenses.

// followers returns the other licenses as they are after a change of one: its heirs, and the product's add-ons if the change
// turns its renewal off. A successor does that in the directory, and so leaves the add-ons alone.
func (d *Draft) followers(was, next *directory.License) []*directory.License {
	changed := d.heirs(was, next)
	if turnsOff := was.Terms.AutoRenew && !next.Terms.AutoRenew; !turnsOff || was.Terms.AddOn {
		return changed
	}
	for _, o := range d.all {
		if !o.Terms.AddOn || !o.Terms.AutoRenew || over(o) {
			continue
		}
		at := slices.IndexFunc(changed, func(heir *directory.License) bool { return heir.ID == o.ID })
		if at < 0 {
			at, changed = len(changed), append(changed, d.copyOf(o))
		}
		changed[at].Terms.AutoRenew = false
		d.dropSpent(changed[at])
	}
	return changed
}

// Ending returns the other licenses whose end a quote has to name, given a product's licenses before and after a change of
// one: the add-ons that stop renewing with it, or the license that it was to follow, which doesn't renew again.
func Ending(before, after []directory.License, l *directory.License) (all []core.Ending) {
	was := New(before, 0).License
	if l.Terms.AddOn || was(l.ID) == nil {
		return nil
	}
	for _, o := range after {
		if over(&o) || o.Terms.AutoRenew || o.Terms.EndMillis == 0 || o.ID == l.ID {
			continue
		}
		stopped := o.Terms.AddOn && was(o.ID).Terms.AutoRenew
		follows := func(next directory.License) bool { return !over(&next) && succeeds(&next, &o) }
		if stopped || over(l) && follows(*was(l.ID)) && !slices.ContainsFunc(after, follows) {
			all = append(all, core.Ending{LicenseID: o.ID, AddOn: o.Terms.AddOn, LastDay: lastDay(o.Terms.EndMillis)})
		}
	}
	return all
}

// succeeds reports whether a license is a successor of another of its product.
func succeeds(later, l *directory.License) bool {
	return !later.Terms.AddOn && !l.Terms.AddOn && l.Terms.EndMillis != 0 && l.Terms.EndMillis <= later.Terms.StartMillis
}
