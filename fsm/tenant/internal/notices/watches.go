package notices

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/seats"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
)

// A user who finds no seat can watch the license. The command that frees a seat mails all watchers and
// ends their watches. Unlike the queue, a watch does not hold a seat.

func (t *Txn) applyWatchSeats(p *license.WatchSeats) (*license.WatchResult, error) {
	_, code := t.Authorize(&p.By, core.ActViewLeases)
	u := t.Users.BySession(p.By.Session, t.Now)
	l, now := t.Seats.Licenses[p.LicenseID], t.Now
	switch {
	case code != core.OK:
		return &license.WatchResult{Code: code}, nil
	case u == nil || p.By.Platform:
		return &license.WatchResult{Code: core.ForbiddenRole}, nil
	case l == nil:
		return &license.WatchResult{Code: core.NotFound}, nil
	case !p.Off && !l.InForce(now):
		return &license.WatchResult{Code: core.LicenseNotActive, Detail: l.WhyInactive(now)}, nil
	}
	var users []license.Watcher
	if l.Watchers != nil {
		users = slices.DeleteFunc(slices.Clone(l.Watchers.Users), func(w license.Watcher) bool {
			return w.UserID == u.ID || w.UntilMillis <= now || t.Users.ByID(w.UserID) == nil
		})
	}
	watcher, free := license.Watcher{UserID: u.ID, UntilMillis: now + core.WatchLife.Milliseconds()}, t.Decider.FreeSeats(l, "")
	lacks := free.Commit+free.Overage == 0
	if p.ProductID != "" && p.ProductID != l.ProductID {
		w, code, detail := l.Line().WeightOf(p.ProductID, "")
		if code != core.OK {
			return &license.WatchResult{Code: code, Detail: detail}, nil
		}
		_, all := t.Decider.FreeAround(l)
		watcher.ProductID, lacks = p.ProductID, all.Commit+all.Overage < w.Units
	}
	if !p.Off && lacks {
		users = append(users, watcher)
	}
	t.setWatchers(l, users)
	return &license.WatchResult{Seats: t.Decider.FreeSeats(l, u.ID)}, nil
}

func (t *Txn) setWatchers(l *supply.License, users []license.Watcher) {
	at := layout.Key44(nil, layout.PrefixWatchers, t.Number, l.Number())
	switch {
	case len(users) > 0:
		seats.Watch(l, &license.Watchers{Users: users})
		t.Put(at, l.Watchers)
	case l.Watchers != nil:
		seats.Watch(l, nil)
		t.Store.Delete(at)
	}
}

// TellWatchersOf mails the watchers of a license for whose product enough seats are free, and ends their watches.
// Expiry alone must not end a watch here, because replicas may differ in whether a grant marks a pool dirty.
func (t *Txn) TellWatchersOf(watched *supply.License) {
	free, all := t.Decider.FreeAround(watched)
	if free.LicenseID == "" {
		return
	}
	var left []license.Watcher
	for _, w := range watched.Watchers.Users {
		product, overage := free.ProductName, free.Commit == 0
		if w.ProductID != "" {
			its, code, _ := watched.Line().WeightOf(w.ProductID, "")
			if code != core.OK || all.Commit+all.Overage < its.Units {
				left = append(left, w)
				continue
			}
			product, overage = string(w.ProductID), all.Commit < its.Units
		}
		if u := t.Users.ByID(w.UserID); u != nil && u.Status == core.UserActive && w.UntilMillis > t.Now {
			t.Mail(mails.KindSeatFree, &mails.SeatFree{
				TenantURL: t.URL, UserID: u.ID, Email: u.Email, Name: u.Name, LicenseID: free.LicenseID, Product: product, Overage: overage,
			}, 0)
		}
	}
	if len(left) < len(watched.Watchers.Users) {
		t.setWatchers(watched, left)
	}
}
