package tenant

import (
	"slices"
	"strconv"
	"strings"

	"github.com/cloudlicenses/cloudlicenses"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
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
		var k *key
		k, page.Rate, page.Layer, page.Code = v.counted(&ask.Access, cloudlicenses.ScopeCheckout)
		if page.Code != cloudlicenses.OK {
			page.Detail = v.refusal(k, page.Code, &ask.Access)
			return nil
		}
		if ask.ID != "" {
			l := v.tenant.licenses[ask.ID]
			if l == nil {
				page.Code = cloudlicenses.NotFound
				return nil
			}
			page.Items = []license.LicenseState{v.state.shown(l)}
			return nil
		}
		limit := pageSize(ask.Limit)
		for _, l := range v.tenant.licenseOrder[v.tenant.licensesAfter(ask.Cursor):] {
			if len(page.Items) == limit {
				page.Next = string(page.Items[limit-1].License.ID)
				break
			}
			page.Items = append(page.Items, v.state.shown(l))
		}
		return nil
	})
	if code != cloudlicenses.OK {
		page.Code = code
	}
	return page, err
}

// licensesAfter returns the index of the first license with a larger id.
func (t *tenant) licensesAfter(cursor string) int {
	i, found := slices.BinarySearchFunc(t.licenseOrder, cursor, func(l *pool, id string) int { return strings.Compare(string(l.ID), id) })
	if found {
		i++
	}
	return i
}

func (s *state) shown(l *pool) license.LicenseState {
	shown := license.LicenseState{License: l.License, CommitInUse: l.seats.Commit, OverageInUse: l.seats.Overage}
	if l.seating != nil {
		l.seating.show(l, &shown)
	}
	shown.License.Status = l.statusAt(s.clock)
	month := s.now[grainMonth].number
	if u, running := s.usageIn(l, grainMonth, month); running {
		shown.OverageUses, shown.OverageMinor = u.OverageUses, u.OverageMinor
	}
	if t := &l.taken; t.Month == month {
		shown.OverageUses -= t.Uses
		shown.OverageMinor = addUp(shown.OverageMinor, -addUp(t.Minor, t.EarlierMinor))
	}
	return shown
}

// leases answers QueryLeases.
func (q *question) leases(ask *license.ListLeases) (*license.LeasePage, error) {
	page := &license.LeasePage{}
	after, ok := parseCursor(ask.Cursor)
	if !ok {
		page.Code, page.Detail = cloudlicenses.InvalidField, cloudlicenses.WhyNotACursor.In("cursor")
		return page, nil
	}
	limit := pageSize(ask.Limit)
	for scanned, more := 0, true; more; {
		code, err := q.read(func(v view) error {
			var k *key
			if scanned == 0 {
				k, page.Rate, page.Layer, page.Code = v.counted(&ask.Access, cloudlicenses.ScopeCheckout)
			} else {
				k, page.Layer, page.Code = v.asker(&ask.Access, cloudlicenses.ScopeCheckout)
			}
			if page.Code != cloudlicenses.OK {
				page.Detail = v.refusal(k, page.Code, &ask.Access)
				more = false
				return nil
			}
			table := &v.tenant.leases
			order := table.order[table.after(after):]
			for _, slot := range order[:min(len(order), stretch)] {
				l := slot.lease
				if l != nil && (k == nil || l.key == k) && wantsLease(ask, l) {
					if len(page.Items) == limit {
						page.Next = strconv.FormatUint(after, 10)
						more = false
						return nil
					}
					page.Items = append(page.Items, v.state.public(l))
				}
				after = slot.id
			}
			scanned += stretch
			more = len(order) > stretch
			if more && scanned >= maxScanned {
				page.Next = strconv.FormatUint(after, 10)
				more = false
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
		if code != cloudlicenses.OK {
			return &license.LeasePage{Code: code}, nil
		}
	}
	return page, nil
}

func wantsLease(ask *license.ListLeases, l *lease) bool {
	return (ask.LicenseID == "" || l.pool.ID == ask.LicenseID) && (ask.User == "" || l.user == ask.User)
}

// parseCursor parses a decimal cursor. An empty one is the beginning.
func parseCursor(text string) (uint64, bool) {
	if text == "" {
		return 0, true
	}
	n, err := strconv.ParseUint(text, 10, 64)
	return n, err == nil
}

// keys answers QueryKeys.
func (q *question) keys(ask *license.ListKeys) (*license.KeyPage, error) {
	page := &license.KeyPage{}
	code, err := q.read(func(v view) error {
		for _, k := range v.tenant.keyByNumber {
			if string(k.ID) > ask.Cursor {
				page.Items = append(page.Items, k.state())
			}
		}
		return nil
	})
	page.Code = code
	slices.SortFunc(page.Items, func(a, b license.KeyState) int { return strings.Compare(string(a.Key.ID), string(b.Key.ID)) })
	if limit := pageSize(ask.Limit); len(page.Items) > limit {
		page.Items = page.Items[:limit]
		page.Next = string(page.Items[limit-1].Key.ID)
	}
	return page, err
}
