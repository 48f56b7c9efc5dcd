package tenant

import (
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/usage"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() { answer(license.QueryNextUses, (*question).nextUses) }

// nextUses answers QueryNextUses.
func (q *question) nextUses(ask *license.ListNextUses) (page *license.NextUses, err error) {
	page = &license.NextUses{}
	page.Code, err = q.read(func(v view) error {
		now, all := max(v.state.Now, min(ask.NowMillis, calendar.End)), v.tenant.licenseOrder
		from, found := slices.BinarySearchFunc(all, ask.Cursor, func(l *supply, id string) int { return strings.Compare(string(l.ID), id) })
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
			outcome, by := v.state.nextOutcome(l, now)
			page.Items = append(page.Items, license.NextUse{
				LicenseID: l.ID, Outcome: outcome, PriceMinor: by.overageFee(now), Currency: l.Currency,
				Metering: l.Seats.Metering, IncludedLeft: l.pool.includedLeft(usage.Month.Number(now)),
			})
		}
		return nil
	})
	return page, err
}

// nextOutcome decides a checkout of one seat by somebody who has none, whom no rule names and whom a license would serve,
// without changing anything. It also returns whose overage that would be.
func (s *state) nextOutcome(l *supply, now int64) (outcome string, by *supply) {
	p, month := l.pool, usage.Month.Number(now)
	licenses := slices.DeleteFunc(slices.Clone(p.force), func(o *supply) bool {
		return o != l && (o.Seats.NamedUsers > 0 && l.Seats.NamedUsers == 0 || o.constraint != nil && o.Constraint != l.Constraint)
	})
	taken, e := p.open(licenses, &rules.Match{}, nil, &ahead{})
	_, overage, code := taken.Grant(e, 1, !l.tenant.settings.DenyOverage)
	if code != core.OK || len(licenses) == 0 {
		return license.NextRefused, l
	}
	if overage == 0 {
		return license.NextCommitted, l
	}
	stakes := s.stakesFor(licenses, core.Pool{Overage: 1}, nil, &ahead{})
	switch by = p.tenant.supply(stakes[0].License); {
	case p.tenant.settings.DenyKept && p.notInUse(licenses).Commit > 0:
		return license.NextRefused, by
	case p.belowPaidPeak(now):
		return license.NextPaid, by
	case month == s.Month() && s.capPassed(&keys.Key{}, p, stakes, 1):
		return license.NextRefused, by
	case p.includedLeft(month) > 0:
		return license.NextIncluded, by
	}
	return license.NextCharged, by
}

// belowPaidPeak reports whether a pool that is charged by its peak has been charged for one more seat than count now.
func (p *pool) belowPaidPeak(now int64) bool {
	mt := p.meter()
	return mt != nil && !mt.byHours() && now < mt.UntilMillis && p.countedSeats("") < mt.Paid
}
