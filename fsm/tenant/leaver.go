package tenant

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"iter"
	"slices"
	"strconv"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/seats"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	answer(license.QueryBelongings, (*question).belongings)
	answer(license.QueryLeavers, (*question).leavers)
}

// search goes through all that people can hold and make. Nothing is indexed by person, since a checkout would pay for that.
type search struct {
	t   *tenant
	now int64
	// holder and maker pick the names whose things are looked for. A nil holder picks none.
	holder, maker func(name string) bool
	found         func(license.Belonging)
	user          func(*license.User) // sees each; nil: nothing does

	looked  int
	release func() bool // lets commands be applied; false: the search is given up
	stopped bool
	others  map[*keys.Key]int64
	noMaker int64 // live keys and webhooks
}

// run runs the search that begin sets up, and holds the machine for a stretch at a time.
func (s *search) run(q *question, nowMillis int64, begin func()) (code core.Code, err error) {
	next, stop := iter.Pull(func(yield func(struct{}) bool) {
		s.release = func() bool { return yield(struct{}{}) }
		if begin(); s.holder != nil {
			s.seats()
			s.places()
		}
		s.made()
	})
	defer stop()
	for more := true; more && code == core.OK && err == nil; {
		var stale core.Code
		code, err = q.read(func(v view) error {
			if s.t != nil && s.t != v.tenant {
				stale = core.StalePlacement
				return nil
			}
			s.t, s.now = v.tenant, max(v.state.Now, nowMillis)
			_, more = next()
			return nil
		})
		code = cmp.Or(code, stale)
	}
	return code, err
}

// goesOn is called after each item. Anything may have changed when it returns, and nothing may be read once it returns false.
func (s *search) goesOn() bool {
	if s.looked++; !s.stopped && s.looked%txn.Stretch == 0 {
		s.stopped = !s.release()
	}
	return !s.stopped
}

func productName(l *supply.License) string { return cmp.Or(l.ProductName, string(l.ProductID)) }

// nameOf returns a name in lower case, or its holder's address if it has gone to somebody else since a time.
func (t *tenant) nameOf(name string, millis int64) string {
	if p := t.users.Names.At(name, millis); p != nil && !t.users.Names.Is(name, p) {
		return p.Address()
	}
	return core.LowerName(name)
}

// placeHolder is nameOf for a named place. That of a removed user goes with the name.
func (t *tenant) placeHolder(name string, sinceMillis int64) string {
	p := t.users.Names.At(name, sinceMillis)
	switch {
	case p == nil || p.RemovedMillis != 0 || t.users.Names.Is(name, p):
		return name
	case t.offboardsPlacesByName():
		return ""
	}
	return p.Address()
}

// seats finds leases, tickets and lingering seats.
func (s *search) seats() {
	t := s.t
	for l := range t.LeasesAfter(0) {
		user := t.nameOf(l.User(), l.IssuedMillis())
		if !s.holder(user) {
			container.Set(&s.others, l.Key(), s.others[l.Key()]+1)
		} else {
			b := license.Belonging{Kind: license.BelongsLease, Person: user, ID: core.LeaseID(l.ID()).String(), Number: l.ID(), Name: productName(l.License()), Count: l.Count()}
			if l.Product() != l.License().ProductID {
				b.Name = string(l.Product())
			}
			if l.Borrowed() {
				b.Kind, b.Stays, b.UntilMillis = license.BelongsBorrowed, true, l.ExpiresMillis()
			}
			s.found(b)
		}
		if !s.goesOn() {
			return
		}
	}
	for h := range t.Holds() { // in any order, as all maps here: replies are sorted
		if s.holder(h.Requester().User) {
			b := license.Belonging{Kind: license.BelongsLingering, Person: h.Requester().User, ID: strconv.FormatUint(h.Number(), 10), Number: h.Number(), Count: h.Seats()}
			l, w := h.Wanted()
			b.Name = productName(l)
			if h.IsTicket() {
				b.Kind = license.BelongsTicket
			}
			if w != nil {
				b.Name, b.Count = string(w.ProductID), h.Count
			}
			s.found(b)
		}
		if !s.goesOn() {
			return
		}
	}
}

// places finds named places, groups' entries and reservations.
func (s *search) places() {
	t := s.t
	for i := 0; s.goesOn() && i < len(t.LicenseByNumber); i++ {
		p := seats.PoolOf(t.LicenseByNumber[i])
		if p.Number() != uint32(i+1) {
			continue
		}
		for user, u := range p.Names() {
			if holder := t.placeHolder(user, u.SinceMillis); s.holder(holder) {
				l, until := p.NamedUntil(u)
				s.found(license.Belonging{Kind: license.BelongsNamed, Person: holder, ID: string(l.ID), Name: productName(l), Stays: until > s.now, UntilMillis: until})
			}
			if !s.goesOn() {
				return
			}
		}
	}
	if s.stopped {
		return
	}
	restricted := t.Rules.RestrictedGroups()
	for name, g := range t.Rules.Groups {
		for user := range g.Users.Plain {
			if s.holder(user) {
				s.found(license.Belonging{Kind: license.BelongsEntry, Person: user, ID: name, Name: name, Stays: restricted[name]})
			}
			if !s.goesOn() {
				return
			}
		}
	}
	for product, rules := range t.Rules.ByProduct {
		for _, i := range rules.Reserves {
			if r := &rules.Rules[i]; r.By == license.TraitUser && s.holder(r.Name) {
				s.found(license.Belonging{Kind: license.BelongsReservation, Person: r.Name, ID: string(product), Name: string(product), Count: r.Number, Stays: true})
			}
			if !s.goesOn() {
				return
			}
		}
	}
}

// made finds webhooks, service accounts, invitations and keys.
func (s *search) made() {
	t := s.t
	if s.stopped {
		return
	}
	for e := range t.endpoints.All {
		if keeper := cmp.Or(e.Keeper, e.CreatedBy); keeper == "" {
			s.noMaker++
		} else if s.maker(keeper) {
			_, rest, _ := strings.Cut(e.URL, "//")
			host, _, _ := strings.Cut(rest, "/") // the rest can be a secret
			s.found(license.Belonging{Kind: license.BelongsWebhook, Person: keeper, ID: string(e.ID), Name: host})
		}
	}
	for keeper, a := range t.users.Services {
		if a.Key.ExpiresMillis > s.now && s.maker(keeper) {
			s.found(license.Belonging{Kind: license.BelongsService, Person: keeper, ID: string(a.Key.ID), Name: a.Key.AppName, UsedMillis: a.UsedMillis})
		}
	}
	for u, by, next := t.users.From(0); u != nil; u, by, next = t.users.From(next) {
		if s.user != nil {
			s.user(u)
		}
		if by != "" && s.maker(string(by)) {
			s.found(license.Belonging{Kind: license.BelongsInvitation, Person: string(by), ID: string(u.ID), Name: u.Email})
		}
		if !s.goesOn() {
			return
		}
	}
	for i := 0; s.goesOn() && i < len(t.Keys.ByNumber); i++ {
		switch k := t.Keys.ByNumber[i]; {
		case k.Ended(s.now):
		case k.KeptBy() == "":
			s.noMaker++
		case s.maker(k.KeptBy()):
			s.found(license.Belonging{Kind: license.BelongsKey, Person: k.KeptBy(), ID: string(k.ID), Name: k.AppName, Others: s.others[k], UsedMillis: k.LastUsed})
		}
	}
}

// check sorts out the ids of things that the tenant doesn't have, or that are somebody else's.
func (s *search) check(ids []string) (missing, foreign []string) {
	keepers := make(map[string]string)
	for e := range s.t.endpoints.All {
		keepers[string(e.ID)] = cmp.Or(e.Keeper, e.CreatedBy)
	}
	for keeper, a := range s.t.users.Services {
		keepers[string(a.Key.ID)] = keeper
	}
	for _, id := range ids {
		keeper, live := keepers[id]
		k := s.t.Keys.ByID[core.KeyID(id)]
		if k != nil {
			keeper, live = k.KeptBy(), !k.Ended(s.now)
		}
		if live && !s.maker(keeper) {
			foreign = append(foreign, id)
		} else if !live && k == nil && s.t.users.ByID(core.UserID(id)) == nil {
			missing = append(missing, id)
		}
	}
	return missing, foreign
}

// belongings answers QueryBelongings.
func (q *question) belongings(ask *license.ListBelongings) (list *license.Belongings, err error) {
	list = &license.Belongings{}
	skip := ask.Skip
	s := &search{found: func(b license.Belonging) {
		if skip--; skip >= 0 {
			return
		}
		if list.More = len(list.Items) == core.MaxBelongings; !list.More {
			list.Items = append(list.Items, b)
		}
	}}
	list.Code, err = s.run(q, ask.NowMillis, func() {
		names := s.t.users.NamesOf(s.t.users.WithID(ask.Names))
		s.holder = func(name string) bool { return name != "" && slices.Contains(names, name) }
		s.maker = s.holder
		list.Missing, list.Foreign = s.check(ask.IDs)
		for _, name := range ask.Names {
			known, left := s.t.users.Knows(name)
			list.Known, list.Left = list.Known || known, list.Left || left
		}
		for _, name := range names {
			if n := s.t.users.Sessions(name, s.now); n > 0 {
				s.found(license.Belonging{Kind: license.BelongsSessions, Person: name, ID: name, Name: name, Count: n})
			}
		}
	})
	list.NoMaker = s.noMaker
	slices.SortFunc(list.Items, func(a, b license.Belonging) int {
		return cmp.Or(container.TrueFirst(b.Kind.Made(), a.Kind.Made()), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Number, b.Number), cmp.Compare(a.ID, b.ID), cmp.Compare(a.Person, b.Person))
	})
	return list, err
}

// leavers answers QueryLeavers. Who has only lost the portal may still hold seats.
func (q *question) leavers(ask *license.ListLeavers) (list *license.Leavers, err error) {
	list = &license.Leavers{}
	s, all := &search{}, map[string]license.Leaver{}
	s.found = func(b license.Belonging) {
		if b.Stays {
			return
		}
		if u := s.t.users.ByID(core.UserID(b.Person)); u != nil {
			b.Person = u.Email
		} else if p, _ := s.t.users.Names.Who(b.Person); p != nil {
			b.Person = p.Address()
		}
		one := all[b.Person]
		if one.Name = b.Person; b.Kind.Made() {
			one.Made++
		} else {
			one.Held++
		}
		all[b.Person] = one
	}
	list.Code, err = s.run(q, ask.NowMillis, func() {
		users := &s.t.users
		if users.Bars() || s.t.erasedThrough() > 0 {
			s.holder = func(name string) bool { return users.Barred(name) || license.IsPseudonym(name) }
		}
		s.maker = func(name string) bool {
			if !strings.HasPrefix(name, core.UserIDPrefix) || strings.Contains(name, "@") {
				return users.Left(name)
			}
			u := users.ByID(core.UserID(name))
			return u == nil || u.Status == core.UserDisabled
		}
		list.OwnerKept = users.KeptOwner(ask.NowMillis)
		needsClaim := users.NeedClaim(s.t.Rules.NamedGroups())
		s.user = func(u *license.User) {
			if u.GroupsUnstated && u.Status != core.UserDisabled && needsClaim(u) {
				list.Unstated++
			}
		}
		for name := range s.t.Rules.RestrictedGroups() {
			list.Undecided = list.Undecided || users.Undecided() && len(s.t.Rules.Groups[name].SSOGroups) > 0
		}
	})
	list.Total = int64(len(all))
	byCursor := make(map[string]license.Leaver, len(all))
	for name, one := range all { // a name can be too long for a cursor
		sum := sha256.Sum256([]byte(name))
		byCursor[hex.EncodeToString(sum[:12])] = one
	}
	list.Items, list.Next = pageByName(byCursor, &license.ListByName{Cursor: ask.After, Limit: ask.Limit}, func(l license.Leaver) (license.Leaver, int) { return l, 1 })
	return list, err
}
