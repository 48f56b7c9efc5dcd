package tenant

import (
	"iter"
	"slices"
	"strconv"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/usage"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	answer(license.QueryLicenses, (*question).licenses)
	answer(license.QueryLeases, (*question).leases)
	answer(license.QueryKeys, (*question).keys)
}

// licenses answers QueryLicenses.
func (q *question) licenses(ask *license.ListLicenses) (*license.LicensePage, error) {
	page := &license.LicensePage{}
	code, err := q.read(func(v view) error {
		var k *keys.Key
		k, page.Rate, page.Layer, page.Code = v.counted(&ask.Access, core.ScopeCheckout)
		if page.Code != core.OK {
			page.Detail = v.refusal(k, page.Code, &ask.Access)
			return nil
		}
		if ask.ID != "" {
			l := v.tenant.licenses[ask.ID]
			if l == nil {
				page.Code = core.NotFound
				return nil
			}
			page.Items = []license.LicenseState{v.state.shown(l)}
			return nil
		}
		var last *pool
		var its map[*supply]unavailable
		limit, product := txn.PageSize(ask.Limit), v.state.known(v.tenant, ask.ProductID)
		for _, l := range v.tenant.licenseOrder[v.tenant.licensesAfter(ask.Cursor):] {
			if product != "" && l.ProductID != product && l.weightOf(product) == nil {
				continue
			}
			if len(page.Items) == limit {
				page.Next = string(page.Items[limit-1].License.ID)
				break
			}
			if last != l.pool {
				last, its = l.pool, l.pool.unavailable()
			}
			page.Items = append(page.Items, v.state.shownWith(l, its[l]))
		}
		return nil
	})
	if code != core.OK {
		page.Code = code
	}
	return page, err
}

// licensesAfter returns the index of the first license with a larger id.
func (t *tenant) licensesAfter(cursor string) int {
	i, found := slices.BinarySearchFunc(t.licenseOrder, cursor, func(l *supply, id string) int { return strings.Compare(string(l.ID), id) })
	if found {
		i++
	}
	return i
}

func (s *state) shown(l *supply) license.LicenseState { return s.shownWith(l, l.pool.unavailable()[l]) }

func (s *state) shownWith(l *supply, its unavailable) license.LicenseState {
	shown := license.LicenseState{
		License: l.License, CommitInUse: l.seats.Commit, OverageInUse: l.seats.Overage,
		Held: l.aside.InUse(), Borrowed: l.borrowed, Carried: its.carried, Reserved: its.reserved,
	}
	if st := l.pool.seating; st != nil && l == l.pool.lead {
		shown.Waiting = int64(len(st.waiters))
	}
	shown.License.Status = l.statusAt(s.Now)
	month := s.Month()
	if u, running := s.seriesOf(l).In(usage.Month, month); running {
		shown.OverageUses, shown.OverageMinor = u.OverageUses, u.OverageMinor
	}
	if t := &l.usage.Taken; t.Month == month {
		shown.OverageUses -= t.Uses
		shown.OverageMinor = txn.AddUp(shown.OverageMinor, -txn.AddUp(t.Minor, t.EarlierMinor))
	}
	return shown
}

// leases answers QueryLeases.
func (q *question) leases(ask *license.ListLeases) (*license.LeasePage, error) {
	page := &license.LeasePage{}
	after, ok := txn.ParseCursor(ask.Cursor)
	if !ok {
		page.Code, page.Detail = core.InvalidField, core.WhyNotACursor.In("cursor")
		return page, nil
	}
	limit, search := txn.PageSize(ask.Limit), fsm.ParseSearch(ask.Search)
	for scanned, more := 0, true; more; {
		code, err := q.read(func(v view) error {
			var k *keys.Key
			if scanned == 0 {
				k, page.Rate, page.Layer, page.Code = v.counted(&ask.Access, core.ScopeCheckout)
			} else {
				k, page.Layer, page.Code = v.asker(&ask.Access, core.ScopeCheckout)
			}
			if page.Code != core.OK {
				page.Detail = v.refusal(k, page.Code, &ask.Access)
				more = false
				return nil
			}
			table, sight := &v.tenant.leases, v.tenant.sightOf(k, &ask.Onlooker)
			byName := ask.User != "" || len(search) > 0
			order := table.order[table.after(after):]
			for _, slot := range order[:min(len(order), txn.Stretch)] {
				l := slot.lease
				if l != nil && (k == nil || l.key == k) && wantsLease(ask, l) && search.Finds(l.user, l.hostname) && (!byName || sight.knows(l.user)) {
					if len(page.Items) == limit {
						page.Next = strconv.FormatUint(after, 10)
						more = false
						return nil
					}
					page.Items = append(page.Items, sight.lease(v.state.public(l)))
				}
				after = slot.id
			}
			scanned += txn.Stretch
			more = len(order) > txn.Stretch
			if more && scanned >= txn.MaxScanned {
				page.Next = strconv.FormatUint(after, 10)
				more = false
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
		if code != core.OK {
			return &license.LeasePage{Code: code}, nil
		}
	}
	return page, nil
}

func wantsLease(ask *license.ListLeases, l *lease) bool {
	return (ask.User == "" || l.user == ask.User) &&
		(ask.LicenseID == "" || slices.ContainsFunc(l.stakes(), func(s stake) bool { return l.pool.tenant.supply(s.License).ID == ask.LicenseID }))
}

// keys answers QueryKeys.
func (q *question) keys(ask *license.ListKeys) (page *license.KeyPage, err error) {
	page, search := &license.KeyPage{}, fsm.ParseSearch(ask.Search)
	list := sortedList[*keys.Key]{
		name: func(k *keys.Key) string { return string(k.ID) },
		finds: func(k *keys.Key) bool {
			return (ask.Status == "" || k.Status(ask.NowMillis) == ask.Status) && search.Finds(string(k.ID), k.AppName)
		},
		take: func(k *keys.Key) { page.Items = append(page.Items, k.State()) },
	}
	switch {
	case len(ask.IDs) > 0:
		page.Code, err = q.read(func(v view) error {
			for _, id := range slices.Compact(slices.Sorted(slices.Values(ask.IDs))) {
				if k := v.tenant.keys.ByID[id]; k != nil && list.finds(k) {
					list.take(k)
				}
			}
			return nil
		})
	case ask.Newest:
		page.Next, page.Code, err = list.walk(q, ask.Cursor, ask.Limit, func(v view, after string) iter.Seq[*keys.Key] { return v.tenant.keysBefore(core.KeyID(after)) })
	default:
		page.Next, page.Code, err = list.page(q, ask.Cursor, ask.Limit, func(v view) container.Sorted[*keys.Key] { return v.tenant.keys.Order })
	}
	return page, err
}

// keysBefore yields the keys that were made before one, the newest first. Without an id, that is all.
func (t *tenant) keysBefore(id core.KeyID) iter.Seq[*keys.Key] {
	return func(yield func(*keys.Key) bool) {
		at := 0
		if id == "" {
			at = len(t.keys.ByNumber)
		} else if k := t.keys.ByID[id]; k != nil {
			at = int(k.Number) - 1
		}
		for at > 0 && yield(t.keys.ByNumber[at-1]) {
			at--
		}
	}
}

// sortedList reads pages of a list whose items have names.
type sortedList[T any] struct {
	name  func(T) string
	finds func(T) bool
	take  func(T)
}

// page is walk for a list in the order of the names.
func (l sortedList[T]) page(q *question, after string, limit int64, of func(view) container.Sorted[T]) (next string, code core.Code, err error) {
	return l.walk(q, after, limit, func(v view, after string) iter.Seq[T] {
		list := of(v)
		return list.From(list.Search(func(item T) int { return container.TrueFirst(after != "" && l.name(item) <= after, false) }))
	})
}

// walk takes the items after a name that are found, and returns the name to go on after; empty: there are no more. It
// holds the machine for a stretch at a time, and asks for the rest of the list anew in each.
func (l sortedList[T]) walk(q *question, after string, limit int64, rest func(v view, after string) iter.Seq[T]) (next string, code core.Code, err error) {
	left, taken := txn.PageSize(limit), ""
	for more := true; more && code == core.OK && err == nil; {
		code, err = q.read(func(v view) error {
			looked := 0
			for item := range rest(v, after) {
				if looked++; looked > txn.Stretch {
					return nil
				}
				if l.finds(item) {
					if left--; left < 0 {
						next = taken
						break
					}
					l.take(item)
					taken = l.name(item)
				}
				after = l.name(item)
			}
			more = false
			return nil
		})
	}
	return next, code, err
}
