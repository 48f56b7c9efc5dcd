package tenant

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Checkouts refused by a rate limit are not in the audit log, so each replica counts them by key
// as it applies them. The counts are lost on a restart and are not part of the state.

func init() { answer(license.QueryLimited, (*question).limited) }

// limited answers QueryLimited.
func (q *question) limited(ask *license.ListLimited) (page *license.LimitedPage, err error) {
	page = &license.LimitedPage{}
	for from, more := 0, true; more && page.Code == core.OK && err == nil; from += txn.Stretch {
		page.Code, err = q.read(func(v view) error {
			now, rest := max(v.state.Now, ask.NowMillis), v.tenant.Keys.ByNumber[min(from, len(v.tenant.Keys.ByNumber)):]
			more = len(rest) > txn.Stretch
			for _, k := range rest[:min(len(rest), txn.Stretch)] {
				if k.IsLimited(now) {
					page.Items = append(page.Items, k.Limited())
				}
			}
			return nil
		})
	}
	slices.SortFunc(page.Items, func(a, b license.LimitedKey) int {
		return cmp.Or(cmp.Compare(b.Refused, a.Refused), cmp.Compare(a.ID, b.ID))
	})
	page.Items = page.Items[:min(len(page.Items), core.MaxListLimit)]
	return page, err
}
