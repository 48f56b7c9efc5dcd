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
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/seats"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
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
			l := v.tenant.Licenses[ask.ID]
			if l == nil {
				page.Code = core.NotFound
				return nil
			}
			page.Items = []license.LicenseState{v.state.engine.Decider.Shown(l)}
			return nil
		}
		var last *seats.Pool
		var its map[*supply.License]seats.Unavailable
		limit, product := txn.PageSize(ask.Limit), v.state.engine.Decider.Known(&v.tenant.Table, ask.ProductID)
		for _, l := range v.tenant.licensesFor(product, ask.Cursor) {
			if len(page.Items) == limit {
				page.Next = string(page.Items[limit-1].License.ID)
				break
			}
			if last != seats.PoolOf(l) {
				last, its = seats.PoolOf(l), seats.PoolOf(l).Unavailable()
			}
			page.Items = append(page.Items, v.state.engine.Decider.ShownWith(l, its[l]))
		}
		return nil
	})
	if code != core.OK {
		page.Code = code
	}
	return page, err
}

// licensesFor returns the licenses after a cursor that are of a product or have a weight for it, or without a product all, in order of id.
func (t *tenant) licensesFor(product core.ProductID, cursor string) []*supply.License {
	if product == "" {
		return t.LicenseOrder[t.licensesAfter(cursor):]
	}
	all := slices.DeleteFunc(slices.Concat(t.Products[product], t.Weighing[product]), func(l *supply.License) bool {
		return string(l.ID) <= cursor || l.ProductID != product && l.WeightOf(product) == nil
	})
	slices.SortFunc(all, func(a, b *supply.License) int { return strings.Compare(string(a.ID), string(b.ID)) })
	return slices.Compact(all)
}

// licensesAfter returns the index of the first license with a larger id.
func (t *tenant) licensesAfter(cursor string) int {
	i, found := slices.BinarySearchFunc(t.LicenseOrder, cursor, func(l *supply.License, id string) int { return strings.Compare(string(l.ID), id) })
	if found {
		i++
	}
	return i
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
	ask.Hostname = core.LowerName(ask.Hostname)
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
			left, sight := txn.Stretch, v.tenant.sightOf(k, &ask.Onlooker)
			byName := ask.User != "" || ask.Hostname != "" || len(search) > 0
			ask.ProductID = v.state.engine.Decider.Known(&v.tenant.Table, ask.ProductID)
			more = false
			for l := range v.tenant.LeasesAfter(after) {
				if left == 0 {
					more = true
					break
				}
				left--
				if (k == nil || l.Key() == k) && seats.WantsLease(ask, l) && sight.selects(ask.User, l.User(), l.IssuedMillis()) &&
					search.Finds(l.User(), l.Hostname()) && (!byName || sight.knows(l.User(), l.IssuedMillis())) {
					if len(page.Items) == limit {
						page.Next = strconv.FormatUint(after, 10)
						return nil
					}
					page.Items = append(page.Items, sight.lease(v.state.engine.Decider.Public(l)))
				}
				after = l.ID()
			}
			scanned += txn.Stretch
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
				if k := v.tenant.Keys.ByID[id]; k != nil && list.finds(k) {
					list.take(k)
				}
			}
			return nil
		})
	case ask.Newest:
		page.Next, page.Code, err = list.walk(q, ask.Cursor, ask.Limit, func(v view, after string) iter.Seq[*keys.Key] { return v.tenant.keysBefore(core.KeyID(after)) })
	default:
		page.Next, page.Code, err = list.page(q, ask.Cursor, ask.Limit, func(v view) container.Sorted[*keys.Key] { return v.tenant.Keys.Order })
	}
	return page, err
}

// keysBefore yields the keys that were made before one, the newest first. Without an id, that is all.
func (t *tenant) keysBefore(id core.KeyID) iter.Seq[*keys.Key] {
	return func(yield func(*keys.Key) bool) {
		at := 0
		if id == "" {
			at = len(t.Keys.ByNumber)
		} else if k := t.Keys.ByID[id]; k != nil {
			at = int(k.Number) - 1
		}
		for at > 0 && yield(t.Keys.ByNumber[at-1]) {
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
