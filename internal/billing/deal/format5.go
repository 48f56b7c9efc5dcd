package deal

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Until a cluster uses format 6, its directory renews whatever has AutoRenew. So changes have to turn that off.

func (d *Draft) byFlag() bool { return d.Format < directory.OutlookFormat }

func (d *Draft) superseded(l *directory.License, terms *license.Contract) bool {
	return d.byFlag() && d.all.Superseded(l, terms)
}

// followers returns the other licenses as they are after a change of one: its heirs, and in format 5 the product's add-ons if the
// change turns its renewal off.
func (d *Draft) followers(was, next *directory.License) []*directory.License {
	changed := d.heirs(was, next)
	if turnsOff := was.Terms.AutoRenew && !next.Terms.AutoRenew; !turnsOff || was.Terms.AddOn || !d.byFlag() {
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

// stayOff keeps a license from renewing again if the one that has turned that off never reaches the customer.
func (d *Draft) stayOff(l *directory.License) {
	for _, o := range d.all {
		if slices.Contains(o.Ended, l.ID) {
			next := *o
			next.Ended = slices.DeleteFunc(slices.Clone(o.Ended), func(id core.LicenseID) bool { return id == l.ID })
			d.store(o, &next)
		}
	}
}
