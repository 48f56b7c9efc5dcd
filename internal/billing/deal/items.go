package deal

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Window is how long after a time an item of that time may still be open.
const Window = (core.RefusalDays + 1) * millisPerDay

// keptRefusals is how many refused items a license keeps for its vendor to see.
const keptRefusals = 10

// Name returns what the API calls an item.
func Name(item *directory.Item) string {
	if item.Kind == core.ItemLicense || item.Kind == core.ItemRenewal {
		return string(item.Kind)
	}
	return string(item.Kind) + "-" + billing.DayAt(item.FromMillis).String()
}

// Deadline returns the first moment at which an item can't be refused any more. The mail about a license leaves when
// that is delivered, which for one that is not is now at the earliest.
func Deadline(l *directory.License, item *directory.Item, now int64) int64 {
	if item.Kind == core.ItemRenewal {
		return item.FromMillis
	}
	return midnight(max(item.NotedMillis, item.FromMillis, cmp.Or(l.ProvisionedMillis, now), l.Deal.OfferMillis)) + Window
}

// OpenItems returns what the customer can refuse at a time, the license itself first.
func OpenItems(l *directory.License, at int64) (open []directory.Item) {
	if l.Deal.Annulled || l.Deal.CutMillis != 0 || l.Synced == 0 && !l.IsOffer() && !l.Unfit {
		return nil
	}
	for _, item := range l.Deal.Items {
		free := l.Status == core.LicenseRevoked && item.FromMillis > max(l.RevokedMillis, l.Deal.OwedMillis-1)
		if item.RefusedMillis == 0 && at < Deadline(l, &item, at) && !free {
			open = append(open, item)
		}
	}
	slices.SortStableFunc(open, func(a, b directory.Item) int { return cmp.Compare(a.FromMillis, b.FromMillis) })
	if t := &l.Terms; t.AutoRenew && at < t.EndMillis && !over(l) && l.Synced > 0 {
		open = append(open, directory.Item{Kind: core.ItemRenewal, FromMillis: t.EndMillis})
	}
	return open
}

// OpenItem returns the one of OpenItems that has a name.
func OpenItem(l *directory.License, name string, at int64) (directory.Item, bool) {
	for _, item := range OpenItems(l, at) {
		if Name(&item) == name {
			return item, true
		}
	}
	return directory.Item{}, false
}

// RefusedUntil returns the end of the last day on which a license or seats of it were refused, or 0.
func RefusedUntil(l *directory.License) (until int64) {
	for _, item := range l.Deal.Items {
		if item.RefusedMillis >= max(1, item.FromMillis) && (item.Kind == core.ItemLicense || ofGrant(&item)) {
			until = max(until, midnight(item.RefusedMillis)+millisPerDay)
		}
	}
	return until
}

// ofGrant reports whether an item is about seats and prices.
func ofGrant(item *directory.Item) bool {
	return item.Kind == core.ItemSeats || item.Kind == core.ItemPrice
}

// dropItems removes some of the items that are not refused.
func dropItems(l *directory.License, drop func(*directory.Item) bool) {
	l.Deal.Items = slices.DeleteFunc(slices.Clone(l.Deal.Items), func(item directory.Item) bool { return item.RefusedMillis == 0 && drop(&item) })
}

// note adds an item, and forgets those that are long over. One with the same name is told anew, and keeps what returns.
func (d *Draft) note(l *directory.License, item directory.Item) {
	item.Before = license.Contract{Terms: item.Before.Terms}
	dropItems(l, func(o *directory.Item) bool {
		again := Name(o) == Name(&item)
		if again && item.Kind != core.ItemLicense {
			item = *o
		}
		return again || Deadline(l, o, d.Now) <= d.Now
	})
	refused := 0
	for i, o := range slices.Backward(l.Deal.Items) {
		if o.RefusedMillis != 0 {
			refused++
		}
		if o.RefusedMillis != 0 && refused > keptRefusals {
			l.Deal.Items = slices.Delete(l.Deal.Items, i, i+1)
		}
	}
	item.NotedMillis = d.Now
	l.Deal.Items = append(l.Deal.Items, item)
}

// noteGrant notes the first price or the seats that a license gets from a day on, and forgets items of which nothing is left.
func (d *Draft) noteGrant(l *directory.License, had *license.Contract, from int64, first bool) {
	total := l.InForce(d.Now).Total
	dropItems(l, func(item *directory.Item) bool {
		if !ofGrant(item) || total > item.Before.Total {
			return false
		}
		was := &item.Before
		return !slices.ContainsFunc(pricesIn(l, item.FromMillis, max(item.FromMillis, d.Now)+1), func(p directory.Price) bool {
			return p.CommitQty > was.CommitQty || p.CommitFeeMinor > was.CommitFeeMinor || p.OverageFeeMinor > was.OverageFeeMinor
		})
	})
	switch {
	case first && priced(&l.Terms.Terms):
		d.note(l, directory.Item{Kind: core.ItemPrice, FromMillis: from, Before: *had})
	case more(had, &l.Terms):
		d.note(l, directory.Item{Kind: core.ItemSeats, FromMillis: from, Before: *had})
	}
}

// Use has the hours in which some licenses were used, in order.
type Use map[core.LicenseID][]license.SeriesPoint

// Alternatives returns the other licenses whose committed seats can do what those of one can. Add-ons that can be refused
// don't count, or two of them would excuse each other.
func (d *Draft) Alternatives(l *directory.License) (all []*directory.License) {
	own := l.InForce(d.Now)
	for _, o := range d.all {
		_, refusable := OpenItem(o, string(core.ItemLicense), d.Now)
		if its := o.InForce(d.Now); o != l && o.Status == core.LicenseProvisioned && !(refusable && o.Terms.AddOn) && !narrower(&own, &its) {
			all = append(all, o)
		}
	}
	return all
}

// Needed reports whether a checkout has needed an item, given the use since then of its license and the Alternatives.
// Seats were needed unless committed seats that the customer had anyway were free in that hour.
func (d *Draft) Needed(l *directory.License, item *directory.Item, use Use) bool {
	others := d.Alternatives(l)
	return slices.ContainsFunc(use[l.ID], func(hour license.SeriesPoint) bool {
		start, _ := license.PeriodBounds(license.ByHour, hour.Period)
		free := int64(0)
		for _, o := range others {
			if o.Terms.StartMillis <= start {
				free += max(0, d.agreedSeats(o, start)-peak(use[o.ID], hour.Period))
			}
		}
		switch item.Kind {
		case core.ItemLicense:
			return hour.PeakInUse > free
		case core.ItemSeats:
			return hour.PeakInUse-hour.OveragePeak > item.Before.CommitQty+free || hour.PeakInUse > item.Before.Total+free
		default:
			return hour.PeakInUse > 0
		}
	})
}

// agreedSeats returns the committed seats that a license had at a time, without those that can be refused.
func (d *Draft) agreedSeats(l *directory.License, at int64) int64 {
	seats := pricesIn(l, at, at+1)[0].CommitQty
	for _, item := range OpenItems(l, d.Now) {
		if ofGrant(&item) {
			seats = min(seats, item.Before.CommitQty)
		}
	}
	return seats
}

func peak(hours []license.SeriesPoint, hour uint32) int64 {
	at, found := slices.BinarySearchFunc(hours, hour, func(p license.SeriesPoint, hour uint32) int { return cmp.Compare(p.Period, hour) })
	if !found {
		return 0
	}
	return hours[at].PeakInUse
}
