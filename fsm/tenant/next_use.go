package tenant

import (
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/usage"
)

func init() { answer(license.QueryNextUses, (*question).nextUses) }

// nextUses answers QueryNextUses.
func (q *question) nextUses(ask *license.ListNextUses) (page *license.NextUses, err error) {
	page = &license.NextUses{}
	page.Code, err = q.read(func(v view) error {
		now, all := max(v.state.Now, min(ask.NowMillis, calendar.End)), v.tenant.LicenseOrder
		from, found := slices.BinarySearchFunc(all, ask.Cursor, func(l *supply.License, id string) int { return strings.Compare(string(l.ID), id) })
		if found {
			from++
		}
		for _, l := range all[from:] {
			if !l.InForce(now) || ask.LicenseID != "" && l.ID != ask.LicenseID {
				continue
			}
			if len(page.Items) == txn.PageSize(ask.Limit) {
				page.Next = string(page.Items[len(page.Items)-1].LicenseID)
				break
			}
			outcome, by := v.state.engine.Decider.NextOutcome(l, now)
			page.Items = append(page.Items, license.NextUse{
				LicenseID: l.ID, Outcome: outcome, PriceMinor: by.OverageFee(now), Currency: l.Currency,
				Metering: l.Seats.Metering, IncludedLeft: l.Line().IncludedLeft(usage.Month.Number(now)),
			})
		}
		return nil
	})
	return page, err
}
