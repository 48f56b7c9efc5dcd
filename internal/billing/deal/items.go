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

// Name returns what the API calls an item.
func Name(item *directory.Item) string {
	if item.Kind == core.ItemLicense || IsNextRenewal(item) {
		return string(item.Kind)
	}
	return string(item.Kind) + "-" + billing.DayAt(item.FromMillis).String()
}

// IsNextRenewal reports whether an item is the renewal that has yet to begin, which is no news.
func IsNextRenewal(item *directory.Item) bool {
	return item.Kind == core.ItemRenewal && item.NotedMillis == 0
}

// Deadline returns the first moment at which an item can't be refused any more. The mail about a license leaves when
// that is delivered, which for one that is not is now at the earliest.
func Deadline(l *directory.License, item *directory.Item, now int64) int64 {
	late := func(o directory.Item) bool { return isLateRenewal(&o) && o.FromMillis == item.FromMillis }
	if IsNextRenewal(item) && !slices.ContainsFunc(l.Deal.Items, late) {
		return item.FromMillis
	}
	return midnight(max(item.NotedMillis, item.FromMillis, cmp.Or(l.ProvisionedMillis, now), l.Deal.OfferMillis)) + Window
}

// OpenItems returns what the customer can refuse at a time, the license itself first.
func OpenItems(l *directory.License, at int64) (open []directory.Item) {
	void := l.Deal.Annulled || l.Deal.CutMillis != 0
	retried := l.Refused > 0 && delivered(l)
	unseen := l.Synced == 0 && !l.IsOffer() && !l.Unfit && !retried
	if void || unseen {
		return nil
	}
	for _, item := range l.Deal.Items {
		neverCharged := l.Status == core.LicenseRevoked && item.FromMillis > max(l.RevokedMillis, l.Deal.OwedMillis-1)
		isNext := isLateRenewal(&item) && l.Deal.RenewedMillis < item.FromMillis // if it comes at all
		if item.RefusedMillis == 0 && at < Deadline(l, &item, at) && !neverCharged && !isNext {
			open = append(open, item)
		}
	}
	slices.SortStableFunc(open, func(a, b directory.Item) int {
		return cmp.Or(cmp.Compare(a.FromMillis, b.FromMillis), cmp.Compare(rank(&a), rank(&b)))
	})
	running := !over(l) && l.Synced > 0
	if end := l.Terms.EndMillis; running && l.Renews() && at < end {
		open = append(open, directory.Item{Kind: core.ItemRenewal, FromMillis: end})
	}
	return open
}

// rank puts a license or a renewal before the amendments of its first day.
func rank(item *directory.Item) int {
	if isAmendment(item) {
		return 1
	}
	return 0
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

// RefusedUntil returns the end of the last day on which an item that had begun was refused, or 0.
func RefusedUntil(l *directory.License) (until int64) {
	for _, item := range l.Deal.Items {
		if item.RefusedMillis >= max(1, item.FromMillis) && !IsNextRenewal(&item) {
			until = max(until, midnight(item.RefusedMillis)+millisPerDay)
		}
	}
	return until
}

// isAmendment reports whether an item is an amendment, and not the license itself or its renewal.
func isAmendment(item *directory.Item) bool {
	return item.Kind != core.ItemLicense && item.Kind != core.ItemRenewal
}

// Reprices reports whether an item is an amendment of the overage price that had begun when it was refused. Without overage
// seats there was no earlier price.
func Reprices(l *directory.License, item *directory.Item) bool {
	begun := isAmendment(item) && item.FromMillis <= item.RefusedMillis
	hadPrice := !ofEarlierRelease(item) && overageSeats(&item.Before) > 0
	return begun && hadPrice && fieldsOf(l, item)&license.AmendOverageFee != 0
}

// pricesWithout returns the prices of an amendment's days if it had not been made.
func pricesWithout(item *directory.Item) []directory.Price {
	had := []directory.Price{directory.PriceOf(&item.Before.Terms)}
	if item.Prices == nil {
		return had
	}
	return spliced(item.Prices, midnight(cmp.Or(item.FirstNotedMillis, item.NotedMillis)), had)
}

// Use has the hours in which some licenses were used, in order.
type Use map[core.LicenseID][]license.SeriesPoint

// Alternatives returns the other licenses whose committed seats can do what those of one can. Add-ons that can be refused
// don't count, or two of them would excuse each other.
func (d *Draft) Alternatives(l *directory.License) (all []*directory.License) {
	own := l.InForce(d.Now)
	for _, o := range d.all {
		_, refusable := OpenItem(o, string(core.ItemLicense), d.Now)
		hadAnyway := o.Status == core.LicenseProvisioned && !(refusable && o.Terms.AddOn)
		if o != l && hadAnyway && !narrower(&own, new(o.InForce(d.Now))) {
			all = append(all, o)
		}
	}
	return all
}

// Needed reports whether a checkout has needed seats or days that only an item gave, given the use since then of its license and the Alternatives.
// Seats were needed unless committed seats that the customer had anyway were free in that hour.
func (d *Draft) Needed(l *directory.License, item *directory.Item, use Use) bool {
	others, had := d.Alternatives(l), &item.Before
	addsSeats := fieldsOf(l, item)&seatsAndFee != 0
	addsDays := (item.Kind == core.ItemEnd || isLateRenewal(item)) && had.EndMillis != 0 && !(had.AutoRenew && l.Terms.AutoRenew)
	anyUseCounts := ofEarlierRelease(item) && item.Kind != core.ItemSeats
	return slices.ContainsFunc(use[l.ID], func(hour license.SeriesPoint) bool {
		start, _ := license.PeriodBounds(license.ByHour, hour.Period)
		free := int64(0)
		for _, o := range others {
			if o.Terms.StartMillis <= start {
				free += max(0, d.agreedSeats(o, start)-peak(use[o.ID], hour.Period))
			}
		}
		switch {
		case item.Kind == core.ItemLicense:
			return hour.PeakInUse > free
		case addsDays && start >= had.EndMillis, anyUseCounts:
			return hour.PeakInUse > 0
		}
		aboveCommitted, aboveTotal := hour.PeakInUse-hour.OveragePeak > had.CommitQty+free, hour.PeakInUse > had.Total+free
		return addsSeats && (aboveCommitted || aboveTotal)
	})
}

// agreedSeats returns the committed seats that a license had at a time, without those that can be refused.
func (d *Draft) agreedSeats(l *directory.License, at int64) int64 {
	seats := priceAt(l.Prices, at).CommitQty
	for _, item := range OpenItems(l, d.Now) {
		if isAmendment(&item) && fieldsOf(l, &item)&seatsAndFee != 0 {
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
