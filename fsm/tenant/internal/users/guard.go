package users

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// guard tracks the failed log-ins of an address.
type guard struct {
	guardRecord
	sequence uint64
}

// guardTable holds the guards of all users, and of the latest MaxLoginGuards addresses without
// a user: a lock-out therefore doesn't reveal whether a user exists, and strangers can't fill
// up the memory.
type guardTable struct {
	byEmail map[[32]byte]*guard
	order   []*guard // by sequence, which is the order of first failures
}

func (g *guardTable) next() uint64 {
	if n := len(g.order); n > 0 {
		return g.order[n-1].sequence + 1
	}
	return 1
}

func (g *guardTable) admit(one *guard) {
	if g.byEmail == nil {
		g.byEmail = make(map[[32]byte]*guard)
	}
	g.byEmail[one.Email] = one
	g.order = append(g.order, one)
}

// counts reports whether failures since a time still count, or have led to a lock-out that lasts.
func counts(sinceMillis, lockedMillis, now int64) bool {
	return lockedMillis > now || sinceMillis+loginWindow > now
}

func (g *guard) ended(now int64) bool {
	return !counts(g.SinceMillis, g.LockedMillis, now) &&
		!slices.ContainsFunc(g.Sources, func(s sourceRecord) bool { return counts(s.SinceMillis, s.LockedMillis, now) })
}

// lockedFor returns the end of the lock-out for a source, or 0.
func (g *guard) lockedFor(source license.Source) (until int64) {
	if !source.Known {
		until = g.LockedMillis
	}
	for i := range g.Sources {
		if s := &g.Sources[i]; s.Source == source {
			until = max(until, s.LockedMillis)
		}
	}
	return until
}

// locks reports whether any source is locked out.
func (g *guard) locks(now int64) bool {
	return g.LockedMillis > now || slices.ContainsFunc(g.Sources, func(s sourceRecord) bool { return s.LockedMillis > now })
}

// fail counts a failure, and locks the source out after too many. Many sources together lock out
// all but the known browsers.
func (g *guard) fail(source license.Source, now int64) {
	most := int64(core.LoginFailures)
	if source != (license.Source{}) { // older nodes name none
		most = core.MaxLoginFailures
		s := g.source(source, now)
		if s.Failures++; s.Failures >= core.LoginFailures {
			s.Failures, s.SinceMillis, s.LockedMillis = 0, now, now+loginLock
		}
	}
	if source.Known {
		return
	}
	if !counts(g.SinceMillis, g.LockedMillis, now) {
		g.Failures, g.SinceMillis = 0, now
	}
	if g.Failures++; g.Failures >= most {
		g.Failures, g.SinceMillis, g.LockedMillis = 0, now, now+loginLock
	}
}

// source returns the record of a source, and forgets those whose failures no longer count. There
// are never many: all clients together have MaxLoginFailures in a window.
func (g *guard) source(source license.Source, now int64) *sourceRecord {
	g.Sources = slices.DeleteFunc(g.Sources, func(s sourceRecord) bool { return !counts(s.SinceMillis, s.LockedMillis, now) })
	at := slices.IndexFunc(g.Sources, func(s sourceRecord) bool { return s.Source == source })
	if at < 0 {
		at = len(g.Sources)
		g.Sources = append(g.Sources, sourceRecord{Source: source, SinceMillis: now})
	}
	return &g.Sources[at]
}

// guard counts a failed log-in attempt. u is nil if the address has no user; otherwise the user is
// told when a lock-out begins.
func (t *Txn) guard(email [32]byte, u *user, p *license.Login) (begins bool) {
	now := t.Now
	table := &t.Users.guards
	g := table.byEmail[email]
	if g == nil {
		t.makeRoom(now)
		g = &guard{Email: email, SinceMillis: now, sequence: table.next()}
		table.admit(g)
	}
	g.Known, g.Last = u != nil, [16]byte(p.Session[:16])
	locked := g.locks(now)
	g.fail(p.Source, now)
	if begins = !locked && g.locks(now); begins && u != nil {
		t.mailAccount(u, license.AccountLocked, p.Address)
	}
	t.storeGuard(g)
	return begins
}

func (t *Txn) storeGuard(g *guard) {
	t.Put(layout.Key48(nil, layout.PrefixGuard, t.Number, g.sequence), &g.guardRecord)
}

// makeRoom removes expired guards and, if there are too many for addresses without a user, the
// oldest of those.
func (t *Txn) makeRoom(now int64) {
	table := &t.Users.guards
	strangers := 0
	for _, g := range table.order {
		if !g.Known && !g.ended(now) {
			strangers++
		}
	}
	excess := strangers - core.MaxLoginGuards + 1
	table.order = slices.DeleteFunc(table.order, func(g *guard) bool {
		switch {
		case g.ended(now):
		case !g.Known && excess > 0:
			excess--
		default:
			return false
		}
		t.drop(g)
		return true
	})
}

func (t *Txn) drop(g *guard) {
	delete(t.Users.guards.byEmail, g.Email)
	t.Store.Delete(layout.Key48(nil, layout.PrefixGuard, t.Number, g.sequence))
}

// forgive clears an address's failures: those of the source that has logged in, or all of them if
// there is none.
func (t *Txn) forgive(email [32]byte, source license.Source) {
	table := &t.Users.guards
	g := table.byEmail[email]
	if g == nil {
		return
	}
	if source != (license.Source{}) {
		if at := slices.IndexFunc(g.Sources, func(s sourceRecord) bool { return s.Source == source }); at >= 0 {
			if !source.Known {
				g.Failures = max(0, g.Failures-g.Sources[at].Failures)
			}
			g.Sources = slices.Delete(g.Sources, at, at+1)
		}
		if len(g.Sources) > 0 || g.Failures > 0 || g.LockedMillis > t.Now {
			t.storeGuard(g)
			return
		}
	}
	t.drop(g)
	table.order = slices.DeleteFunc(table.order, func(other *guard) bool { return other == g })
}
