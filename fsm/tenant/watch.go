package tenant

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/seats"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
)

// A user who finds no seat can watch the license. The command that frees one mails everybody who does, and
// ends their watches. No seat is kept for them: that is what the queue is for.

func init() {
	handle(license.OpWatchSeats, (*Machine).applyWatchSeats)
	answer(license.QueryFreeSeats, (*question).freeSeats)
}

func (m *Machine) applyWatchSeats(t *tenant, p *license.WatchSeats) (*license.WatchResult, error) {
	u, _, code := m.asker(t, &p.By, core.ActViewLeases)
	l, now := t.Licenses[p.LicenseID], m.state.Now
	switch {
	case code != core.OK:
		return &license.WatchResult{Code: code}, nil
	case u == nil:
		return &license.WatchResult{Code: core.ForbiddenRole}, nil
	case l == nil:
		return &license.WatchResult{Code: core.NotFound}, nil
	case !p.Off && !l.InForce(now):
		return &license.WatchResult{Code: core.LicenseNotActive, Detail: l.WhyInactive(now)}, nil
	}
	var users []license.Watcher
	if l.Watchers() != nil {
		users = slices.DeleteFunc(slices.Clone(l.Watchers().Users), func(w license.Watcher) bool {
			return w.UserID == u.ID || w.UntilMillis <= now || t.users.ByID(w.UserID) == nil
		})
	}
	watcher, free := license.Watcher{UserID: u.ID, UntilMillis: now + core.WatchLife.Milliseconds()}, m.state.engine.Decider.FreeSeats(l, "")
	lacks := free.Commit+free.Overage == 0
	if p.ProductID != "" && p.ProductID != l.ProductID {
		w, code, detail := l.Pool().WeightOf(p.ProductID, "")
		if code != core.OK {
			return &license.WatchResult{Code: code, Detail: detail}, nil
		}
		_, all := m.state.engine.Decider.FreeAround(l)
		watcher.ProductID, lacks = p.ProductID, all.Commit+all.Overage < w.Units
	}
	if !p.Off && lacks {
		users = append(users, watcher)
	}
	m.setWatchers(l, users)
	return &license.WatchResult{Seats: m.state.engine.Decider.FreeSeats(l, u.ID)}, nil
}

func (m *Machine) setWatchers(l *seats.License, users []license.Watcher) {
	at := layout.Key44(nil, layout.PrefixWatchers, l.Tenant().Number, l.Number())
	switch {
	case len(users) > 0:
		l.Watch(&license.Watchers{Users: users})
		m.put(at, l.Watchers())
	case l.Watchers() != nil:
		l.Watch(nil)
		m.store.Delete(at)
	}
}

// tellWatchers looks at a watched pool that a command has changed.
func (m *Machine) tellWatchers(p *seats.Pool) {
	t := whole(p.Tenant())
	if code, _ := t.RefuseStanding(); code != core.OK || m.state.tenants[t.name] != t {
		return
	}
	for _, l := range p.Licenses() {
		if l.Watchers() != nil {
			m.tellWatchersOf(l)
		}
	}

}

// tellWatchersOf mails those who watch a license and for whose product enough is free. Only that ends a watch here, and time
// does not: replicas may differ in whether a grant stirs a pool.
func (m *Machine) tellWatchersOf(watched *seats.License) {
	s, t := m.state, watched.Tenant()
	free, all := s.engine.Decider.FreeAround(watched)
	if free.LicenseID == "" {
		return
	}
	var left []license.Watcher
	for _, w := range watched.Watchers().Users {
		product, overage := free.ProductName, free.Commit == 0
		if w.ProductID != "" {
			its, code, _ := watched.Pool().WeightOf(w.ProductID, "")
			if code != core.OK || all.Commit+all.Overage < its.Units {
				left = append(left, w)
				continue
			}
			product, overage = string(w.ProductID), all.Commit < its.Units
		}
		if u := whole(t).users.ByID(w.UserID); u != nil && u.Status == core.UserActive && w.UntilMillis > s.Now {
			m.on(whole(t)).Mail(mails.KindSeatFree, &mails.SeatFree{
				TenantURL: whole(t).url, UserID: u.ID, Email: u.Email, Name: u.Name, LicenseID: free.LicenseID, Product: product, Overage: overage,
			}, 0)
		}
	}
	if len(left) < len(watched.Watchers().Users) {
		m.setWatchers(watched, left)
	}
}

// FreeSeats answers QueryFreeSeats.
func (q *question) freeSeats(ask *license.ListFreeSeats) (*license.FreeSeatsPage, error) {
	page, limit, effort := &license.FreeSeatsPage{}, txn.PageSize(ask.Limit), seats.MaxRulesTried
	code, err := q.read(func(v view) error {
		for _, l := range v.tenant.LicenseOrder[v.tenant.licensesAfter(ask.Cursor):] {
			if len(page.Items) == limit {
				page.Next = string(page.Items[limit-1].LicenseID)
				break
			}
			if now := v.state.Now; (ask.ID == "" || ask.ID == l.ID) && l.StartMillis <= now && (!l.Over(now) || lapsed(l, now)) {
				page.Items = append(page.Items, v.state.engine.Decider.FreeTo(l, ask.UserID, &effort))
			}
		}
		return nil
	})
	page.Code = code
	return page, err
}

func (l *loader) watchers(key, value []byte) error {
	lic, err := l.licenseOf(key)
	if err != nil {
		return err
	}
	lic.Watch(&license.Watchers{})
	return txn.Decode(lic.Watchers(), value)
}
