package tenant

import (
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() { answer(license.QueryNextUses, (*question).nextUses) }

// nextUses answers QueryNextUses.
func (q *question) nextUses(ask *license.ListNextUses) (page *license.NextUses, err error) {
	page = &license.NextUses{}
	page.Code, err = q.read(func(v view) error {
		now, all := max(v.state.clock, min(ask.NowMillis, calendar.End)), v.tenant.licenseOrder
		from, found := slices.BinarySearchFunc(all, ask.Cursor, func(l *pool, id string) int { return strings.Compare(string(l.ID), id) })
		if found {
			from++
		}
		for _, l := range all[from:] {
			if !l.inForce(now) || ask.LicenseID != "" && l.ID != ask.LicenseID {
				continue
			}
			if len(page.Items) == txn.PageSize(ask.Limit) {
				page.Next = string(page.Items[len(page.Items)-1].LicenseID)
				break
			}
			page.Items = append(page.Items, license.NextUse{
				LicenseID: l.ID, Outcome: v.state.nextOutcome(l, now), PriceMinor: l.overageFee(now), Currency: l.Currency,
				Metering: l.Seats.Metering, IncludedLeft: l.includedLeft(grainMonth.number(now)),
			})
		}
		return nil
	})
	return page, err
}

// nextOutcome decides a checkout of one seat by somebody who has none and whom no rule names, without changing anything.
func (s *state) nextOutcome(l *pool, now int64) string {
	taken, month := l.seats, grainMonth.number(now)
	if l.seating != nil {
		taken = l.takenFrom(&fit{}, nil, &ahead{})
	}
	_, overage, code := taken.Grant(l.entitlement(), 1, !l.tenant.rules.DenyOverage)
	switch {
	case code != core.OK:
		return license.NextRefused
	case overage == 0:
		return license.NextCommitted
	case l.belowPaidPeak(now):
		return license.NextPaid
	case month == s.now[grainMonth].number && s.capPassed(l.tenant, &key{}, l, 1):
		return license.NextRefused
	case l.includedLeft(month) > 0:
		return license.NextIncluded
	}
	return license.NextCharged
}

// belowPaidPeak reports whether a license that is charged by its peak has been charged for one more seat than count now.
func (l *pool) belowPaidPeak(now int64) bool {
	if unit := l.Seats.Metering.Unit; l.seating == nil || unit != core.UnitPeakDay && unit != core.UnitPeakMonth {
		return false
	}
	mt := l.seating.meters[""]
	return mt != nil && now < mt.UntilMillis && l.seating.countedSeats("") < mt.Paid
}
