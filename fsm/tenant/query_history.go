package tenant

import (
	"strconv"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/usage"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	answer(license.QueryUsage, (*question).usage)
	answer(license.QueryOverage, (*question).overage)
}

// usage answers QueryUsage: the licenses with usage or refusals in the month, in order of id.
func (q *question) usage(ask *license.ListUsage) (*license.UsagePage, error) {
	page := &license.UsagePage{}
	month, ok := calendar.ParseMonth(ask.Month)
	if !ok {
		page.Code = core.InvalidField
		return page, nil
	}
	limit, after := txn.PageSize(ask.Limit), ask.Cursor
	const few = 128 // per lock, as each may need a read from disk
	for more := true; more; {
		code, err := q.read(func(v view) error {
			order := v.tenant.LicenseOrder[v.tenant.licensesAfter(after):]
			more = len(order) > few
			for _, l := range order[:min(len(order), few)] {
				u, err := v.usageOf(l, usage.Month, month)
				if err != nil {
					return err
				}
				if u.Used() {
					if len(page.Items) == limit {
						page.Next, more = after, false
						return nil
					}
					page.Items = append(page.Items, u.Public(l.ID))
				}
				after = string(l.ID)
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
		if code != core.OK {
			return &license.UsagePage{Code: code}, nil
		}
	}
	return page, nil
}

// usageOf reads a license's record for a period from memory or from disk.
func (v view) usageOf(l *supply.License, g usage.Grain, number uint32) (usage.Record, error) {
	u, inMemory := v.state.engine.Decider.SeriesOf(l).In(g, number)
	if inMemory {
		return u, nil
	}
	value, err := v.store.Get(usage.SeriesKey(g, v.state.engine.Decider.SeriesOf(l), number))
	if err != nil || value == nil {
		return usage.Record{Period: number}, err
	}
	return u, txn.Decode(&u, value)
}

// overage answers QueryOverage.
func (q *question) overage(ask *license.ListOverage) (*license.OveragePage, error) {
	page := &license.OveragePage{}
	month, ok := calendar.ParseMonth(ask.Month)
	after, fine := txn.ParseCursor(ask.Cursor)
	if !ok || !fine {
		page.Code = core.InvalidField
		return page, nil
	}
	var scan *fsm.Scan
	code, err := q.read(func(v view) (err error) {
		number := v.tenant.Number
		scan, err = v.store.Scan(layout.Key448(nil, layout.PrefixOverage, number, month, after+1), layout.Key444(nil, layout.PrefixOverage, number, month+1, 0))
		return err
	})
	if err != nil || code != core.OK {
		return &license.OveragePage{Code: code}, err
	}
	limit := txn.PageSize(ask.Limit)
	for scan.Next() {
		var o license.Overage
		if err = txn.Decode(&o, scan.Value()); err != nil {
			break
		}
		if ask.LicenseID != "" && ask.LicenseID != o.LicenseID {
			continue // not even a cursor tells of it
		}
		if len(page.Items) == limit {
			page.Next = strconv.FormatUint(page.Items[limit-1].Sequence, 10)
			break
		}
		page.Items = append(page.Items, o)
	}
	if closeErr := scan.Close(); err == nil {
		err = closeErr
	}
	return page, err
}
