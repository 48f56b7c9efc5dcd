package deal

import (
	"reflect"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

const millisPerDay = 24 * 60 * 60 * 1000

func midnight(millis int64) int64 { return millis - millis%millisPerDay }

// Refusal says why a change can't be made, as the directory would.
type Refusal = directory.LicenseResult

func invalid(reason string) *Refusal { return &Refusal{Code: core.InvalidField, Detail: reason} }

// Draft is a tenant's licenses of one product while a change is decided. After a Refusal it is of no further use.
type Draft struct {
	Now      int64               // Unix milliseconds
	Format   fsm.Format          // of the cluster, which stores the result; the latest unless it is set
	Original []directory.License // as they were read

	all     directory.Product // copies, whose slices are replaced and never written to
	changed []*directory.License
	events  map[*directory.License][]core.EventKind
}

// New begins a draft at a time.
func New(licenses []directory.License, now int64) *Draft {
	d := &Draft{Now: now, Format: fsm.LatestFormat, Original: licenses, events: map[*directory.License][]core.EventKind{}}
	for _, l := range licenses {
		d.all = append(d.all, &l)
	}
	return d
}

// License returns one of the licenses as it is in the draft, or nil.
func (d *Draft) License(id core.LicenseID) *directory.License {
	if at := slices.IndexFunc(d.all, func(l *directory.License) bool { return l.ID == id }); at >= 0 {
		return d.all[at]
	}
	return nil
}

// Sold returns all licenses as they are once a new one has reached its customer.
func (d *Draft) Sold(l directory.License) []directory.License {
	with := *d
	if slices.ContainsFunc(d.all, func(o *directory.License) bool { return o.Synced > 0 }) { // or else they wait together
		l.Synced = 1
	}
	with.all = append(slices.Clip(d.all), &l)
	return with.After()
}

// After returns all licenses as they are in the draft, with the outlooks that the directory will give them.
func (d *Draft) After() (all []directory.License) {
	leaving := slices.ContainsFunc(d.Original, func(l directory.License) bool { return l.Outlook.Lapse == core.LapseLeaving })
	for i, outlook := range d.all.Outlooks(leaving) {
		if all = append(all, *d.all[i]); !d.byFlag() {
			all[i].Outlook = outlook
		}
	}
	return all
}

// Changes returns what the directory has to store, in the order in which it was first changed.
func (d *Draft) Changes() (all []directory.Change) {
	for _, l := range d.changed {
		all = append(all, directory.Change{License: *l, Events: d.events[l]})
	}
	return all
}

// copyOf returns a license to change, on which a change that is due applies.
func (d *Draft) copyOf(l *directory.License) *directory.License {
	next := *l
	if until := l.Terms.Former.UntilMillis; until != 0 && until <= d.Now && !over(l) {
		next.StopWaiting()
	}
	return &next
}

// store replaces a license without a word to its tenant's group.
func (d *Draft) store(l, next *directory.License, events ...core.EventKind) {
	next.Deal.Billed = d.billedPrices(l, next)
	d.beginPaidCycle(l, next)
	*l = *next
	if !slices.Contains(d.changed, l) {
		d.changed = append(d.changed, l)
	}
	d.events[l] = append(d.events[l], events...)
}

// revise replaces a license, in a new revision if its tenant's group knows it.
func (d *Draft) revise(l, next *directory.License, events ...core.EventKind) {
	if delivered(next) {
		next.Revision++
	}
	d.store(l, next, events...)
}

// checkBusy rejects a change to a license that has an amendment under way, or too many prices.
func checkBusy(l *directory.License) *Refusal {
	switch {
	case underWay(l):
		return &Refusal{Code: core.Overloaded, Detail: core.WhyAmendmentUnderWay.Text()}
	case len(l.Prices) >= core.MaxPrices:
		return &Refusal{Code: core.Overloaded, Detail: core.WhyAmendedTooOften.Text()}
	}
	return nil
}

// underWay reports whether the tenant's group has yet to take a license's last amendment. If the plan has no room for it,
// the directory restores License.Before.
func underWay(l *directory.License) bool { return l.Before != nil }

// same reports whether two states of a license grant and cost the same.
func same(a, b *directory.License) bool {
	return a.Terms == b.Terms && slices.Equal(a.Prices, b.Prices) && a.Deal.Inherited == b.Deal.Inherited && reflect.DeepEqual(a.Deal.Kept, b.Deal.Kept)
}

func over(l *directory.License) bool {
	return l.Status == core.LicenseRevoked || l.Status == core.LicenseExpired
}

// delivered reports whether a license has reached its tenant, or is about to.
func delivered(l *directory.License) bool { return l.Revision > 0 }
