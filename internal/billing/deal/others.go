package deal

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// What a change of one license means for its product's other licenses.

// Ending returns the other licenses whose end a quote has to name, given a product's licenses before and after a change of
// one: the add-ons that stop renewing with it, or the license that it was to follow, if that doesn't renew in its place.
func Ending(before, after []directory.License, l *directory.License) (all []core.Ending) {
	was := New(before, 0).License
	if l.Terms.AddOn || was(l.ID) == nil {
		return nil
	}
	for _, o := range after {
		if over(&o) || o.Renews() || o.Terms.EndMillis == 0 || o.ID == l.ID {
			continue
		}
		stopped := o.Terms.AddOn && was(o.ID).Renews()
		follows := func(next directory.License) bool { return !over(&next) && succeeds(&next, &o) }
		if stopped || over(l) && follows(*was(l.ID)) && !slices.ContainsFunc(after, follows) {
			all = append(all, core.Ending{LicenseID: o.ID, AddOn: o.Terms.AddOn, LastDay: lastDay(o.Terms.EndMillis)})
		}
	}
	return all
}

// Successors returns the licenses that follow one although a change cancels it, given the product's licenses after that.
// Those that the vendor has only generated cost nothing, and are its own business.
func Successors(was, l *directory.License, after []directory.License) (all []*directory.License) {
	if was == nil {
		return nil
	}
	cancels := endsLater(&l.Terms, &was.Terms) && l.Terms.EndMillis != 0 || was.Terms.AutoRenew && !l.Terms.AutoRenew || over(l) && !over(was)
	for i := range after {
		o := &after[i]
		sent := delivered(o) || o.Unfit || o.Status == core.LicenseWaitingForTenant
		if cancels && sent && !over(o) && succeeds(o, l) {
			all = append(all, o)
		}
	}
	return all
}

// endPredecessor turns off the renewal of the license that a delivered one was to follow, when that is refused or revoked.
// Otherwise the customer would get the terms that the vendor has replaced.
func (d *Draft) endPredecessor(was *directory.License) *Refusal {
	for _, o := range d.all {
		if o.Terms.AddOn || over(o) || !o.Terms.AutoRenew || o.Outlook.Other != was.ID || was.Synced == 0 {
			continue
		}
		if underWay(o) {
			return checkBusy(o)
		}
		next := d.copyOf(o)
		next.Terms.AutoRenew = false
		d.dropSpent(next)
		d.revise(o, next, core.EventLicenseAmended)
	}
	return nil
}

// succeeds reports whether a license is a successor of another of its product.
func succeeds(later, l *directory.License) bool {
	return !later.Terms.AddOn && !l.Terms.AddOn && l.Terms.EndMillis != 0 && l.Terms.EndMillis <= later.Terms.StartMillis
}
