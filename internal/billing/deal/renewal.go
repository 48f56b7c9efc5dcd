package deal

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// The directory decides whether a license renews (directory.Outlook). Here is what the two parties are told of that.

// Renewal returns what follows a license's last day, or nil if it has none or is over.
func Renewal(l *directory.License) *core.Renewal {
	if l.Terms.EndMillis == 0 || over(l) {
		return nil
	}
	if !l.Terms.AutoRenew {
		return &core.Renewal{Reason: core.LapseOff}
	}
	r := &core.Renewal{Renews: l.Renews(), Reason: l.Outlook.Lapse}
	if r.Renews {
		r.LastDay = lastDay(l.NextEnd())
	}
	if l.NextEnd() >= l.Outlook.MaxMillis {
		r.LicenseID = l.Outlook.Other
	}
	return r
}

// cancels reports whether an amendment turns the renewal off without saying so: it brings the end forward, and is no correction.
// An end that was moved today counts as it was in the morning, so that a slip can be put right.
func (d *Draft) cancels(was *directory.License, c *directory.AmendLicense) bool {
	onlyEnd, end := c.Fields&dateFields == license.AmendEnd, c.Terms.EndMillis
	return onlyEnd && c.FromMillis == 0 && end != 0 && end < min(was.Terms.EndMillis, d.morning(was).EndMillis) && !d.byFlag()
}

// Notice is how long before it begins an automatic renewal of more than a month is announced.
const Notice = core.RefusalDays * millisPerDay

// Announce notes that a license's next renewal is announced. If it is for more than a month, it returns the licenses as they
// will be after it. One that is announced late becomes an item, so that the customer has the usual time to refuse it.
func (d *Draft) Announce(id core.LicenseID) (renewed []directory.License) {
	l := d.License(id)
	end, until, next := l.Terms.EndMillis, l.NextEnd(), *l
	if !l.RenewsLong() || l.Deal.AnnouncedMillis == end || end > d.Now+Notice {
		return nil
	}
	if d.byFlag() {
		until = d.all.RenewalByFlag(l, end).EndMillis
	}
	long := until-end > 31*millisPerDay
	if long && midnight(d.Now) > end-Notice && !d.byFlag() {
		d.noteLateRenewal(&next, end)
	}
	next.Deal.AnnouncedMillis = end
	if d.store(l, &next); !long {
		return nil
	}
	renewed = d.After()
	after := &renewed[slices.Index(d.all, l)]
	if after.Terms.EndMillis = until; !d.byFlag() {
		after.BeginCycle(end)
	}
	return renewed
}

// noteLateRenewal lets the renewal that begins at a time be refused after that, unless the amendment that brought it can be.
func (d *Draft) noteLateRenewal(l *directory.License, begins int64) {
	if _, amended := OpenItem(l, Name(&directory.Item{Kind: core.ItemEnd, FromMillis: begins}), d.Now); amended {
		return
	}
	item := directory.Item{
		Kind: core.ItemRenewal, NotedMillis: d.Now, FirstNotedMillis: min(begins, d.Now), FromMillis: begins, Before: d.inForce(l), Fields: dateFields,
		BoundMillis: l.Deal.BoundMillis, TermMonths: l.TermMonths, TermDays: l.TermDays,
	}
	item.Before.EndMillis, item.Before.AutoRenew = begins, false
	d.note(l, item)
}

// freeAddOns lets the customer refuse the recent renewals of add-ons, once no license that they have renewed beside is left.
func (d *Draft) freeAddOns() {
	for _, l := range d.all {
		begins := l.Deal.RenewedMillis
		if !l.Terms.AddOn || over(l) || begins+Window <= d.Now || d.byFlag() {
			continue
		}
		stays := func(o *directory.License) bool {
			void := o.Deal.Annulled || o.Deal.CutMillis != 0 || o.Synced == 0
			return !o.Terms.AddOn && !void && (o.Terms.EndMillis == 0 || o.Renews() && !over(o) || o.Terms.EndMillis > midnight(d.Now)+millisPerDay)
		}
		if _, noted := OpenItem(l, Name(&directory.Item{Kind: core.ItemRenewal, NotedMillis: d.Now, FromMillis: begins}), d.Now); !noted && !slices.ContainsFunc(d.all, stays) {
			next := d.copyOf(l)
			d.noteLateRenewal(next, begins)
			d.store(l, next)
		}
	}
}

func isLateRenewal(item *directory.Item) bool {
	return item.Kind == core.ItemRenewal && !IsNextRenewal(item)
}

// RenewalDeadline returns the first moment at which the renewal that begins at a time can't be refused any more.
func RenewalDeadline(l *directory.License, begins, now int64) int64 {
	if item, amended := OpenItem(l, Name(&directory.Item{Kind: core.ItemEnd, FromMillis: begins}), now); amended {
		return Deadline(l, &item, now)
	}
	return Deadline(l, &directory.Item{Kind: core.ItemRenewal, FromMillis: begins}, now)
}
