package tenant

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Checkouts refused by a rate limit are not in the audit log, so each replica counts them by key
// as it applies them. The counts are lost on a restart and are not part of the state.

func init() { answer(license.QueryLimited, (*question).limited) }

// limited answers QueryLimited.
func (q *question) limited(ask *license.ListLimited) (page *license.LimitedPage, err error) {
	page = &license.LimitedPage{}
	page.Code, err = q.eachKey(ask.NowMillis, func(k *keys.Key, now int64) {
		if k.IsLimited(now) {
			page.Items = append(page.Items, k.Limited())
		}
	})
	slices.SortFunc(page.Items, func(a, b license.LimitedKey) int {
		return cmp.Or(cmp.Compare(b.Refused, a.Refused), cmp.Compare(a.ID, b.ID))
	})
	page.Items = page.Items[:min(len(page.Items), core.MaxListLimit)]
	return page, err
}

// limitedRuns returns the keys that were at a limit within the last day and no longer are, those with most refusals first.
func (q *question) limitedRuns(nowMillis int64) (runs []license.RefusalRun, code core.Code, err error) {
	code, err = q.eachKey(nowMillis, func(k *keys.Key, now int64) {
		if k.WasLimited(now) && !k.IsLimited(now) {
			runs = append(runs, k.LimitedRun())
		}
	})
	slices.SortStableFunc(runs, func(a, b license.RefusalRun) int { return cmp.Compare(b.Count, a.Count) })
	return runs[:min(len(runs), core.MaxListLimit)], code, err
}

// eachKey visits the tenant's keys, a stretch at a time.
func (q *question) eachKey(nowMillis int64, visit func(k *keys.Key, now int64)) (code core.Code, err error) {
	for from, more := 0, true; more && code == core.OK && err == nil; from += txn.Stretch {
		code, err = q.read(func(v view) error {
			rest := v.tenant.Keys.ByNumber[min(from, len(v.tenant.Keys.ByNumber)):]
			more = len(rest) > txn.Stretch
			for _, k := range rest[:min(len(rest), txn.Stretch)] {
				visit(k, max(v.state.Now, nowMillis))
			}
			return nil
		})
	}
	return code, err
}
