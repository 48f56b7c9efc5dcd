package seats

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

const actionNamedUsers = "named_users.set"

// NamedUser is somebody who may use a license with named users.
type NamedUser struct {
	stored.Named
	number uint64
}

// hasPlaceFor reports whether a license is open to all users, or the user is named in its pool or can be. If the list is longer than the
// licenses allow, only the users who were named first count.
func hasPlaceFor(l *supply.License, user string) bool {
	if !l.ForNamed() {
		return true
	}
	p, ix := PoolOf(l), PoolOf(l).indexed()
	u := ix.named[p.listed(user)]
	if u == nil {
		free := p.places() - len(ix.named)
		return free > 0 && (!p.Merged() || ix.offers < free || p.promisedNames(user) < free)
	}
	return p.HasPlace(u)
}

// HasPlace reports whether a user on the pool's list is among as many as its licenses allow.
func (p *Pool) HasPlace(u *NamedUser) bool {
	ix := p.index
	return len(ix.named) <= p.MaxNamed() || !p.Merged() || p.MaxNamed() > 0 && u.number <= ix.namedNumbers.At(p.MaxNamed()-1).number
}

// listed returns the name under which a person has, or would get, a place, once some names have left.
func (p *Pool) listed(person string, leaving ...string) string {
	return p.tenant.Rules.People.Names.Listed(person, func(name string) (int64, bool) {
		u := p.index.named[name]
		return cmp.Or(u, &NamedUser{}).SinceMillis, u != nil && !slices.Contains(leaving, name)
	})
}

// entry returns the name on the list that an administrator means by any name of a person, or else the one to add.
func (p *Pool) entry(name string, leaving ...string) string {
	listed := p.listed(cmp.Or(p.tenant.Rules.People.Names.Key(name), name), leaving...)
	if (p.index.named[listed] == nil || slices.Contains(leaving, listed)) && p.index.named[name] == nil {
		return name
	}
	return listed
}

// places returns the size up to which the list of named users accepts new names.
func (p *Pool) places() int { return min(p.MaxNamed(), p.tenant.Owner.Limit(core.SizeNamedUsers)) }

// promisedNames returns how many others will be named when they take the seats that are offered to them.
func (p *Pool) promisedNames(user string) int {
	others := map[string]bool{}
	for h := range p.index.holds.All() {
		if h.IsTicket() && !h.waits() && h.requester.Person != user &&
			slices.ContainsFunc(h.allocations(), func(s stored.Allocation) bool { return wouldName(p.tenant.License(s.License), h.requester.Person) }) {
			others[h.requester.Person] = true
		}
	}
	return len(others)
}

// wouldName reports whether a seat of a license would take a place among the named users for somebody.
func wouldName(l *supply.License, user string) bool {
	return l.ForNamed() && (PoolOf(l).index == nil || PoolOf(l).index.named[PoolOf(l).listed(user)] == nil)
}

// sparingNames puts the licenses for named users last, unless a user is named already.
func (p *Pool) sparingNames(licenses []*supply.License, user string) []*supply.License {
	if len(licenses) > 1 && p.MaxNamed() > 0 && p.index.named[p.listed(user)] == nil {
		slices.SortStableFunc(licenses, func(a, b *supply.License) int {
			return container.TrueFirst(!a.ForNamed(), !b.ForNamed())
		})
	}
	return licenses
}

// nameFor names the user of a lease that has seats of a license for named users, if there is room.
func (lg *Ledger) nameFor(l *Lease) {
	p := l.pool
	if p.MaxNamed() > 0 && len(p.index.named) < p.places() &&
		slices.ContainsFunc(l.allocations(), func(s stored.Allocation) bool { return p.tenant.License(s.License).ForNamed() }) {
		lg.name(p, p.listed(l.requester().Person), lg.Now)
	}
}

// name adds a user to a pool's named users.
func (lg *Ledger) name(p *Pool, user string, since int64) {
	ix := p.indexed()
	if ix.named[user] == nil {
		u := &NamedUser{stored.Named{License: p.Number(), User: user, SinceMillis: since}, lg.NextNumber(p.tenant)}
		ix.placeName(u, 1)
		lg.put(layout.Key48(nil, layout.PrefixNamed, p.tenant.Number, u.number), &u.Named)
	}
}

func (lg *Ledger) unname(p *Pool, u *NamedUser) {
	p.index.placeName(u, -1)
	lg.Store.Delete(layout.Key48(nil, layout.PrefixNamed, p.tenant.Number, u.number))
}

// mostNamed returns the maximum number of named users of a license's pool, and the days for which each must stay. These come from
// the licenses in force, if any of them has named users.
func mostNamed(l *supply.License) (names int, days int64) {
	if !l.ForNamed() {
		return 0, int64(l.Seats.NamedChangeDays)
	}
	if PoolOf(l).MaxNamed() == 0 {
		return int(l.Seats.NamedUsers), int64(l.Seats.NamedChangeDays)
	}
	for _, one := range PoolOf(l).InForce() {
		if one.ForNamed() {
			days = max(days, int64(one.Seats.NamedChangeDays))
		}
	}
	return PoolOf(l).MaxNamed(), days
}

// placeName adds a named user, or with the sign −1 removes one.
func (ix *poolIndex) placeName(u *NamedUser, sign int64) {
	ix.named[u.User] = u
	if sign < 0 {
		delete(ix.named, u.User)
	}
	ix.namedOrder.Place(u, sign, func(a, b *NamedUser) int { return cmp.Compare(a.User, b.User) })
	ix.namedNumbers.Place(u, sign, func(a, b *NamedUser) int { return cmp.Compare(a.number, b.number) })
}

// NamedUsersOf returns the summary of a license's list of named users, and the users on it.
func NamedUsersOf(l *supply.License) (shown *license.NamedUsers, users container.Sorted[*NamedUser]) {
	most, days := mostNamed(l)
	if most > 0 && PoolOf(l).index != nil {
		users = PoolOf(l).index.namedOrder
	}
	return &license.NamedUsers{Max: int64(most), ChangeDays: days, Total: int64(users.Size)}, users
}

// Shown returns the public view of a named user.
func (u *NamedUser) Shown() license.NamedUser {
	return license.NamedUser{User: u.User, SinceMillis: u.SinceMillis}
}

// SetNamedUsers replaces the named users of a license's pool. Those who stay keep the time since when they are named.
func (ps *Pools) SetNamedUsers(t *Tenant, p *license.PutNamedUsers, actor string) *license.NamedUsers {
	l, code, detail := ps.namedBy(t, p.LicenseID)
	if code != core.OK {
		return &license.NamedUsers{Code: code, Detail: detail}
	}
	users := slices.Compact(slices.Sorted(slices.Values(p.Users)))
	if detail := refuseNames(l, len(users)); detail != "" {
		return &license.NamedUsers{Code: core.InvalidField, Detail: detail}
	}
	leaving := slices.DeleteFunc(PoolOf(l).indexed().namedOrder.Copied(), func(u *NamedUser) bool {
		_, stays := slices.BinarySearch(users, u.User)
		return stays
	})
	if detail := refuseLeaving(l, leaving, ps.Now); detail != "" {
		return &license.NamedUsers{Code: core.InvalidField, Detail: detail}
	}
	ps.rename(l, users, leaving, actor, &p.By)
	shown, named := NamedUsersOf(l)
	for u := range named.All() {
		shown.Users = append(shown.Users, u.Shown())
	}
	return shown
}

// ChangeNamedUsers adds named users to a license's pool and removes others.
func (ps *Pools) ChangeNamedUsers(t *Tenant, p *license.ChangeNamedUsers, actor string) *license.Ack {
	l, code, detail := ps.namedBy(t, p.LicenseID)
	switch {
	case code != core.OK:
		return txn.Ack(code, detail)
	case max(len(p.Add), len(p.Remove)) > core.MaxListChange:
		return txn.Ack(core.InvalidField, core.WhyTooMany.In("add", core.MaxListChange))
	}
	named := PoolOf(l).indexed().named
	add, remove := slices.Clone(p.Add), slices.Clone(p.Remove)
	for i, name := range remove {
		if named[name] == nil {
			remove[i] = PoolOf(l).entry(name)
		}
	}
	for i, name := range add {
		if p.Final == 0 { // or a later step may remove their other name
			add[i] = PoolOf(l).entry(name, remove...)
		}
	}
	add, remove = container.Changes(add, remove, func(user string) bool { return named[user] != nil })
	leaving := make([]*NamedUser, len(remove))
	for i, user := range remove {
		leaving[i] = named[user]
	}
	if p.Final > 0 {
		detail = refuseNames(l, int(p.Final))
	}
	if len(add) > len(remove) || len(add) > 0 && p.Final == 0 { // a list that is too long can only be shortened
		detail = cmp.Or(detail, refuseNames(l, len(named)+len(add)-len(remove)))
	}
	detail = cmp.Or(detail, refuseLeaving(l, leaving, ps.Now))
	if detail != "" {
		return txn.Ack(core.InvalidField, detail)
	}
	if len(add)+len(remove) > 0 {
		ps.rename(l, add, leaving, actor, &p.By)
	}
	return txn.Ack(core.OK, "")
}

// namedBy returns the license whose named users are to be changed, with its pool up to date, or a refusal.
func (ps *Pools) namedBy(t *Tenant, id core.LicenseID) (l *supply.License, code core.Code, detail string) {
	l = t.Licenses[id]
	switch {
	case l == nil:
		return nil, core.NotFound, core.WhyLicenseMissing.Text()
	case !l.ForNamed():
		return nil, core.InvalidField, core.WhyNoNamedUsers.Text()
	}
	ps.catchUp(l)
	return l, core.OK, ""
}

// refuseNames returns the Reason why the list of a license's pool can't have a given number of names, or "".
func refuseNames(l *supply.License, count int) string {
	most, _ := mostNamed(l)
	most = min(most, max(TenantOf(l).Owner.Limit(core.SizeNamedUsers), len(PoolOf(l).indexed().named)))
	if count > most {
		return core.WhyTooMany.In("users", most)
	}
	return ""
}

// refuseLeaving returns the Reason why some named users can't be removed yet, or "".
func refuseLeaving(l *supply.License, leaving []*NamedUser, now int64) string {
	most, days := mostNamed(l)
	beyond := 0 // names above the maximum can be removed at any time
	if PoolOf(l).Merged() {
		beyond = len(PoolOf(l).index.named) - most
	}
	for _, u := range leaving {
		if until := u.SinceMillis + days*calendar.Day; until > now && !PoolOf(l).keepsAnother(u, leaving) {
			beyond--
			if beyond < 0 {
				return core.WhyNamedLately.In("users", u.User, calendar.FormatTime(until))
			}
		}
	}
	return ""
}

// rename adds and removes named users, and audits the change.
func (ps *Pools) rename(l *supply.License, add []string, leaving []*NamedUser, actor string, by *license.By) {
	p := PoolOf(l)
	for _, u := range leaving {
		ps.ledger.unname(p, u)
	}
	for _, user := range add {
		ps.ledger.name(p, user, ps.Now)
	}
	ps.entry = license.Audit{
		Action: actionNamedUsers, Result: audit.Success, LicenseID: l.ID, ProductID: l.ProductID, Count: int64(len(p.index.named)), Actor: actor, Address: by.Address,
	}
	ps.recordAudit(p.tenant)
	ps.ledger.markDirty(p)
	if p.Merged() {
		ps.ledger.scheduleReview(p)
	}
}

// NamedUntil returns a license with named users of the pool, and until when its terms keep a user's place; 0: they don't.
func (p *Pool) NamedUntil(u *NamedUser) (l *supply.License, until int64) {
	l = p.tenant.License(p.Number())
	for _, one := range slices.Concat(p.Licenses(), p.InForce()) {
		if one.ForNamed() {
			l = one
		}
	}
	if most, days := mostNamed(l); days > 0 && len(p.index.named) <= most {
		until = u.SinceMillis + days*calendar.Day
	}
	return l, until
}

// EndNamed frees a user's named place, if the terms allow that.
func (ps *Pools) EndNamed(l *supply.License, user string, by *license.By, actor string) {
	ps.catchUp(l)
	p := PoolOf(l)
	if p.index == nil || p.index.named[user] == nil {
		return
	}
	if _, until := p.NamedUntil(p.index.named[user]); until > ps.Now {
		return
	}
	ps.rename(l, nil, []*NamedUser{p.index.named[user]}, actor, by)
}

// EraseNamed frees a user's named place. If the terms don't allow that yet, the place stays taken under a pseudonym.
func (ps *Pools) EraseNamed(l *supply.License, name, pseudonym string) {
	ix := PoolOf(l).index
	if ix == nil || ix.named[name] == nil {
		return
	}
	ps.Budget -= ChangeCost
	ps.EndNamed(l, name, &license.By{Platform: true}, audit.ActorPlatform)
	if u := PoolOf(l).index.named[name]; u != nil {
		ps.ledger.replaceName(PoolOf(l), u, pseudonym+"-"+strconv.FormatUint(u.number, 10))
	}
}

func (lg *Ledger) replaceName(p *Pool, u *NamedUser, name string) {
	lg.unname(p, u)
	u.User = name
	p.index.placeName(u, 1)
	lg.put(layout.Key48(nil, layout.PrefixNamed, p.tenant.Number, u.number), &u.Named)
}

// inheritNames fills a pool's free places with the named users of the pools that its products have left, and reports whether
// there were any. They keep their dates. While a long list is being copied, the pool decides no checkouts.
func (ps *Pools) inheritNames(p *Pool) (found bool) {
	at := p.Naming
	p.Naming.Pool, p.Naming.Cursor = 0, 0
	if p.MaxNamed() == 0 || !p.tenant.spansPools() {
		return false
	}
	for _, from := range p.related() {
		if from.Number() < at.Pool || len(from.Names()) == 0 || !p.Succeeds(&from.Line, at.UntilMillis, ps.Now) {
			continue
		} else if from.Number() > at.Pool {
			at.Cursor = 0
		}
		found = true
		list := from.index.namedNumbers
		split := list.Size > p.places() && len(from.Lead().Weights()) > max(1, len(p.Lead().Weights())) // most may use other products
		for u := range list.From(list.Search(func(u *NamedUser) int { return cmp.Compare(u.number, at.Cursor+1) })) {
			if len(p.Names()) >= p.places() {
				break
			}
			if !split || p.servesALeaseOf(u.User) {
				ps.ledger.name(p, u.User, u.SinceMillis)
			}
			ps.Budget -= ChangeCost
			if ps.Budget <= 0 {
				p.Naming.Pool, p.Naming.Cursor, p.Recounting = from.Number(), u.number, true
				return true
			}
		}
	}
	if found {
		p.Naming.UntilMillis = ps.Now
	}
	return found
}

// servesALeaseOf reports whether a pool has the product of one of a user's latest leases.
func (p *Pool) servesALeaseOf(user string) bool {
	for n, l := 0, p.tenant.held[user]; l != nil && n < fewLooks; n, l = n+1, l.older {
		if p.UnitsOf(l.Product()) > 0 {
			return true
		}
	}
	return false
}

// keepsAnother reports whether somebody has a second place, from before their names were known to be one person's.
func (p *Pool) keepsAnother(u *NamedUser, leaving []*NamedUser) bool {
	other := p.index.named[p.listed(u.User, u.User)]
	return other != nil && other != u && !slices.Contains(leaving, other)
}
