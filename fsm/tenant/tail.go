package tenant

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	answer(license.QueryTail, (*question).tail)
}

// tail answers QueryTail. It costs one lookup if there is nothing new, and otherwise reads at
// most about Limit records.
func (q *question) tail(ask *license.TailAudit) (*license.Tail, error) {
	tail, list := &license.Tail{}, license.ListAudit{Limit: ask.Limit}
	var scan *audit.Reader
	seen := ask.After
	code, err := q.read(func(v view) (err error) {
		tail.Head, tail.HeadMillis = v.tenant.audit.Len(), v.state.Now
		tail.Privacy = v.tenant.Settings.Privacy
		if ask.Limit == 0 || tail.Head <= ask.After {
			return nil
		}
		tail.Skipped = tail.Head-ask.After > uint64(txn.PageSize(ask.Limit))
		if list.Newest = tail.Skipped; list.Newest {
			ask.AfterMillis, ask.After = 0, 0
		}
		scan, err = v.audit().Scan(&list, ask.AfterMillis, ask.After)
		return err
	})
	if err != nil || code != core.OK {
		return &license.Tail{Code: code}, err
	}
	if scan == nil {
		return tail, nil
	}
	page, err := audit.ReadPage(&list, scan, ask.After)
	if err != nil {
		return nil, err
	}
	tail.Items = page.Items
	if tail.Skipped {
		slices.Reverse(tail.Items)
		tail.Items = slices.DeleteFunc(tail.Items, func(a license.Audit) bool { return a.Sequence <= seen }) // before the gap of a restore
	}
	if n := len(tail.Items); n > 0 {
		tail.Head, tail.HeadMillis = tail.Items[n-1].Sequence, tail.Items[n-1].AtMillis
	}
	tail.Code, err = q.pools(tail)
	return tail, err
}

// pools adds the pools of the licenses that the records refer to.
func (q *question) pools(tail *license.Tail) (core.Code, error) {
	return q.read(func(v view) error {
		seen := make(map[core.LicenseID]bool)
		for i := range tail.Items {
			id := tail.Items[i].LicenseID
			if l := v.tenant.Licenses[id]; l != nil && !seen[id] {
				seen[id] = true
				tail.Pools = append(tail.Pools, v.state.engine.Decider.Shown(l))
			}
		}
		return nil
	})
}
