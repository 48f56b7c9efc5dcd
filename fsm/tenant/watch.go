package tenant

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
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

// freeSeats returns what somebody whom no rule names could check out of a license in force, and until when a
// user watches it.
func (s *state) freeSeats(l *supply, id core.UserID) license.FreeSeats {
	return s.freeBy(l, id, &rules.Match{}, nil)
}

// freeBy is freeSeats for somebody with reservations, and seats that linger.
func (s *state) freeBy(l *supply, id core.UserID, f *rules.Match, own []*hold) license.FreeSeats {
	free := license.FreeSeats{
		LicenseID: l.ID, VendorID: l.VendorID, ProductID: l.ProductID, ProductName: cmp.Or(l.ProductName, string(l.ProductID)), InUse: l.seats.InUse(),
	}
	p, kept := l.pool, &ahead{}
	if st := p.seating; st != nil {
		if kept.commit, kept.overage = st.alone.Size > 0 || p.leadingParts() != nil, st.willing > 0; l == p.lead {
			free.Waiting = int64(len(st.waiters))
		}
	}
	taken, at := p.takenFrom(f, own, kept), slices.Index(p.force, l)
	upTo := func(n int) core.Pool {
		return p.within(taken, p.force[:n], func(l *supply) core.Pool { return l.room(own) })
	}
	seats := plus(upTo(at+1), upTo(max(0, at)), -1) // its share of the pool's
	free.Commit = seats.Commit
	declined := l.tenant.settings.DenyOverage || l.tenant.settings.DenyKept && p.notInUse(p.force).Commit > upTo(len(p.force)).Commit
	if !declined && !s.capPassed(&keys.Key{}, p, []stake{{License: l.number, Overage: 1}}, 1) {
		free.Overage = max(0, seats.Overage)
	}
	if l.watchers != nil {
		for _, w := range l.watchers.Users {
			if w.UserID == id && w.UntilMillis > s.Now {
				free.WatchedMillis = w.UntilMillis
			}
		}
	}
	return free
}

func (m *Machine) applyWatchSeats(t *tenant, p *license.WatchSeats) (*license.WatchResult, error) {
	u, _, code := m.asker(t, &p.By, core.ActViewLeases)
	l, now := t.licenses[p.LicenseID], m.state.Now
	switch {
	case code != core.OK:
		return &license.WatchResult{Code: code}, nil
	case u == nil:
		return &license.WatchResult{Code: core.ForbiddenRole}, nil
	case l == nil:
		return &license.WatchResult{Code: core.NotFound}, nil
	case !p.Off && !l.inForce(now):
		return &license.WatchResult{Code: core.LicenseNotActive, Detail: l.whyInactive(now)}, nil
	}
	var users []license.Watcher
	if l.watchers != nil {
		users = slices.DeleteFunc(slices.Clone(l.watchers.Users), func(w license.Watcher) bool {
			return w.UserID == u.ID || w.UntilMillis <= now || t.users.ByID(w.UserID) == nil
		})
	}
	watcher, free := license.Watcher{UserID: u.ID, UntilMillis: now + core.WatchLife.Milliseconds()}, m.state.freeSeats(l, "")
	lacks := free.Commit+free.Overage == 0
	if p.ProductID != "" && p.ProductID != l.ProductID {
		w, code, detail := l.pool.weightOf(p.ProductID, "")
		if code != core.OK {
			return &license.WatchResult{Code: code, Detail: detail}, nil
		}
		_, all := m.state.freeAround(l)
		watcher.ProductID, lacks = p.ProductID, all.Commit+all.Overage < w.Units
	}
	if !p.Off && lacks {
		users = append(users, watcher)
	}
	m.setWatchers(l, users)
	return &license.WatchResult{Seats: m.state.freeSeats(l, u.ID)}, nil
}

func (m *Machine) setWatchers(l *supply, users []license.Watcher) {
	at := layout.Key44(nil, layout.PrefixWatchers, l.tenant.number, l.number)
	switch {
	case len(users) > 0:
		if l.watchers == nil {
			l.pool.watched++
		}
		l.watchers = &license.Watchers{Users: users}
		m.put(at, l.watchers)
	case l.watchers != nil:
		l.watchers = nil
		l.pool.watched--
		m.store.Delete(at)
	}
}

// tellWatchers looks at the watched pools that a command has stirred. It runs after they are settled.
func (m *Machine) tellWatchers() {
	for _, p := range m.watched {
		if code, _ := p.tenant.refuseStanding(); code != core.OK || m.state.tenants[p.tenant.name] != p.tenant {
			continue
		}
		for _, l := range p.supplies {
			if l.watchers != nil {
				m.tellWatchersOf(l)
			}
		}
	}
	m.watched = container.Reuse(m.watched)
}

// freeAround returns the free seats of a license and of the others of its pool that are for anybody: of the first that has any, and of all.
func (s *state) freeAround(watched *supply) (first license.FreeSeats, all core.Pool) {
	for _, l := range watched.pool.force {
		free := s.freeSeats(l, "")
		if free.Commit+free.Overage == 0 || !l.inForce(s.Now) || l != watched && watched.serving && l.Seats.NamedUsers > 0 {
			continue
		}
		if first.LicenseID == "" {
			first = free
		}
		all.Commit, all.Overage = all.Commit+free.Commit, all.Overage+free.Overage
	}
	return first, all
}

// tellWatchersOf mails those who watch a license and for whose product enough is free. Only that ends a watch here, and time
// does not: replicas may differ in whether a grant stirs a pool.
func (m *Machine) tellWatchersOf(watched *supply) {
	s, t := m.state, watched.tenant
	free, all := s.freeAround(watched)
	if free.LicenseID == "" {
		return
	}
	var left []license.Watcher
	for _, w := range watched.watchers.Users {
		product, overage := free.ProductName, free.Commit == 0
		if w.ProductID != "" {
			its, code, _ := watched.pool.weightOf(w.ProductID, "")
			if code != core.OK || all.Commit+all.Overage < its.Units {
				left = append(left, w)
				continue
			}
			product, overage = string(w.ProductID), all.Commit < its.Units
		}
		if u := t.users.ByID(w.UserID); u != nil && u.Status == core.UserActive && w.UntilMillis > s.Now {
			m.on(t).Mail(mails.KindSeatFree, &mails.SeatFree{
				TenantURL: t.url, UserID: u.ID, Email: u.Email, Name: u.Name, LicenseID: free.LicenseID, Product: product, Overage: overage,
			}, 0)
		}
	}
	if len(left) < len(watched.watchers.Users) {
		m.setWatchers(watched, left)
	}
}

// stirWatched notes that a change of a tenant's rules may have freed seats, for watchers and for tickets, or allow overage.
func (m *Machine) stirWatched(t *tenant) {
	for p := range t.pools() {
		if p.timed() && p.seats.Commit > p.limit.CommitQty {
			m.unsettle(p)
		} else if p.pooled && p.seating != nil && p.seating.ready.Size > 0 {
			m.stir(p)
		} else if p.watched > 0 {
			m.watched = append(m.watched, p)
		}
	}
}

// freeSeats answers QueryFreeSeats.
func (q *question) freeSeats(ask *license.ListFreeSeats) (*license.FreeSeatsPage, error) {
	page, limit, effort := &license.FreeSeatsPage{}, txn.PageSize(ask.Limit), maxRulesTried
	code, err := q.read(func(v view) error {
		for _, l := range v.tenant.licenseOrder[v.tenant.licensesAfter(ask.Cursor):] {
			if len(page.Items) == limit {
				page.Next = string(page.Items[limit-1].LicenseID)
				break
			}
			if now := v.state.Now; (ask.ID == "" || ask.ID == l.ID) && l.StartMillis <= now && (!l.over(now) || l.lapsed(now)) {
				page.Items = append(page.Items, v.state.freeTo(l, ask.UserID, &effort))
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
	lic.watchers = &license.Watchers{}
	lic.pool.watched++
	return txn.Decode(lic.watchers, value)
}
