package deal

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// After a refused cut the customer pays for the earlier seats again, so it must not pay for them as overage too.

// Cuts reports whether a refused item had taken committed seats away that are paid for again.
func Cuts(l *directory.License, item *directory.Item) bool {
	return slices.ContainsFunc(slices.Concat(item.Prices, l.Prices), func(p directory.Price) bool {
		at := max(p.FromMillis, appliedMillis(item))
		return at <= item.RefusedMillis && cutAt(l, item, at)
	})
}

// appliedMillis returns when an amendment's seats began to apply. For earlier days it has only changed fees.
func appliedMillis(item *directory.Item) int64 {
	return max(item.FromMillis, cmp.Or(item.FirstNotedMillis, item.NotedMillis))
}

// cutAt is Cuts for one time. Days that are owed at the item's fee keep its seats.
func cutAt(l *directory.License, item *directory.Item, at int64) bool {
	return isAmendment(item) && len(item.Prices) > 0 && at >= appliedMillis(item) && grantsAt(l, at) &&
		priceAt(item.Prices, at).CommitQty < min(item.Before.CommitQty, priceAt(l.Prices, at).CommitQty)
}

// grantsAt reports whether a time lies between a license's delivery or start, and its end or revocation.
func grantsAt(l *directory.License, at int64) bool {
	before := func(end int64) bool { return end == 0 || at < end }
	return l.Synced > 0 && at >= max(l.Terms.StartMillis, l.ProvisionedMillis) && before(l.Terms.EndMillis) && before(l.RevokedMillis)
}

// Credit reverses uses of a charge, whose Uses are those that still stand.
type Credit struct {
	Charge license.Overage
	Uses   int64
}

// Shrink returns the credits after which the charges of each hour of a refused cut, up to a time, are no more than the seats by which
// that hour's peak exceeded the commitment that is paid for. The earliest charges stay. A peak that is charged once a day or month
// counts what stands of that period.
//
// records are the overage records of the draft's licenses from the month of the item's first day until now, in order.
func (d *Draft) Shrink(l *directory.License, item *directory.Item, until int64, records []license.Overage, use Use) (credits []Credit) {
	adjusted := map[uint64]int64{}
	for i := range records {
		adjusted[records[i].Adjusts] += records[i].Uses
	}
	grain, standing := license.ByHour, map[uint32]int64{}
	if unit := l.Terms.Seats.Metering.Unit; unit == core.UnitPeakDay {
		grain = license.ByDay
	} else if unit == core.UnitPeakMonth {
		grain = license.ByMonth
	}
	for _, o := range records {
		if o.Adjusts != 0 {
			continue
		}
		o.Uses += adjusted[o.Sequence]
		period, stays := license.PeriodAt(grain, o.AtMillis), o.Uses
		if o.AtMillis < until && cutAt(l, item, o.AtMillis) {
			stays = min(stays, max(0, d.aboveCommitment(use, o.AtMillis)-standing[period]))
		}
		standing[period] += stays
		if stays < o.Uses {
			credits = append(credits, Credit{o, o.Uses - stays})
		}
	}
	return credits
}

// aboveCommitment returns by how much the peak of a time's hour exceeded the committed seats of the licenses that served then.
func (d *Draft) aboveCommitment(use Use, at int64) (seats int64) {
	for _, l := range d.all {
		if grantsAt(l, at) {
			seats += peak(use[l.ID], license.PeriodAt(license.ByHour, at)) - priceAt(l.Prices, at).CommitQty
		}
	}
	return seats
}
