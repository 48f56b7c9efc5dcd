package people

import (
	"cmp"
	"iter"
	"math"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Index finds a tenant's people. Before format 4 it finds nobody.
type Index struct {
	Format *fsm.Format // the one in force

	latest  register
	format4 register // see format4.go
}

// register holds people by what they are looked up by.
type register struct {
	claims  map[string][]claim // by name, the best first
	byKey   map[string]*Person
	users   map[core.UserID]*Person // who are not removed
	removed map[string][]*Person    // by ID, the latest first
}

// claim is a name that a person has or had.
type claim struct {
	*Name
	by *Person
}

const forever = math.MaxInt64

// current reports whether a user has the name now, even a disabled one.
func (c claim) current() bool { return c.UntilMillis == 0 && c.by.RemovedMillis == 0 }

// yields reports whether the claim gives way to an active user's. A disabled user's names without a domain do.
func (c claim) yields() bool { return c.by.DisabledMillis != 0 && !strings.Contains(c.Text, "@") }

// end returns from when the name is free for somebody else.
func (c claim) end() int64 {
	end := cmp.Or(c.UntilMillis, c.by.RemovedMillis, forever)
	if c.yields() {
		return min(end, c.by.DisabledMillis)
	}
	return end
}

// ranksWith reports whether a claim is to a user's local part, and no weaker than the best: both users are active, both are disabled,
// or the best is only a removed person's.
func (c claim) ranksWith(best claim) bool {
	alike := best.current() && c.yields() == best.yields()
	return c.Kind == Local && c.current() && (alike || best.by.RemovedMillis != 0)
}

// shared reports whether the claims to a name make it the local part of several active users.
func shared(all []claim) bool { return len(all) > 1 && all[0].Kind == Local && all[1].end() == forever }

func bestFirst(a, b claim) int {
	return cmp.Or(cmp.Compare(b.end(), a.end()), cmp.Compare(a.Kind, b.Kind), latestFirst(a.by, b.by))
}

func latestFirst(a, b *Person) int {
	return cmp.Or(cmp.Compare(b.RemovedMillis, a.RemovedMillis), cmp.Compare(a.Address(), b.Address()), cmp.Compare(a.ID, b.ID))
}

// InForce reports whether names are resolved.
func (x *Index) InForce() bool { return x.Format != nil && *x.Format >= 4 }

// Place adds a person, who may be nil, or with the sign −1 removes them.
func (x *Index) Place(p *Person, sign int64) { x.latest.place(p, sign) }

func (r *register) place(p *Person, sign int64) {
	if p == nil {
		return
	} else if r.claims == nil {
		r.claims, r.byKey, r.removed = map[string][]claim{}, map[string]*Person{}, map[string][]*Person{}
		r.users = map[core.UserID]*Person{}
	}
	for i, name := range p.Names {
		container.SetList(r.claims, name.Text, container.Placed(r.claims[name.Text], claim{&p.Names[i], p}, sign, bestFirst))
	}
	if sign < 0 {
		delete(r.byKey, p.Key)
	} else if p.Key != "" {
		r.byKey[p.Key] = p
	}
	switch {
	case p.RemovedMillis != 0:
		r.placeRemoved(string(p.ID), p, sign)
	case sign < 0:
		delete(r.users, p.ID)
	default:
		r.users[p.ID] = p
	}
}

func (r *register) placeRemoved(id string, p *Person, sign int64) {
	if id != "" {
		container.SetList(r.removed, id, container.Placed(r.removed[id], p, sign, latestFirst))
	}
}

// on returns the claims to a name as it was sent.
func (x *Index) on(name string) []claim {
	claims := x.register().claims
	if len(claims) == 0 || !x.InForce() {
		return nil
	}
	all := claims[core.LowerName(strings.TrimSpace(name))]
	return all[:min(len(all), core.MaxNamesakes)]
}

// Who returns the person who has a name, or else had it last, and whether a user has it now. It is nil if there is none, or if the
// name is Shared.
func (x *Index) Who(name string) (p *Person, current bool) {
	all := x.on(name)
	if len(all) == 0 || shared(all) {
		return nil, false
	}
	return all[0].by, all[0].current()
}

// Dormant reports whether a name is a local part that no active user has, and that means a disabled one.
func (x *Index) Dormant(name string) bool {
	all := x.on(name)
	return len(all) > 0 && all[0].Kind == Local && all[0].yields()
}

// Is reports whether Who returns a person for a name.
func (x *Index) Is(name string, p *Person) bool {
	who, _ := x.Who(name)
	return who == p
}

// MayBe yields everybody whom a name may mean. The restrictions of each hold under it.
func (x *Index) MayBe(name string) iter.Seq[*Person] {
	return func(yield func(*Person) bool) {
		all := x.on(name)
		for i, c := range all {
			if (i == 0 || c.ranksWith(all[0])) && !yield(c.by) {
				return
			}
		}
	}
}

// Shared reports whether a name is the local part of several active users, and so means none of them.
func (x *Index) Shared(name string) bool { return shared(x.on(name)) }

// Unique reports whether exactly one person has ever had a name.
func (x *Index) Unique(name string) bool { return len(x.on(name)) == 1 }

// Key returns the Person.Key of whom a name means, or the one that they would get. That is a name which is in use, if they have
// one. Each further test in inUse prefers some of those names. It is empty if the name means nobody, or is the key.
func (x *Index) Key(name string, inUse ...func(name string) bool) string {
	p, _ := x.Who(name)
	if p == nil {
		return ""
	}
	key, name := p.Key, core.LowerName(name)
	if key == "" {
		key = x.newKey(p, strings.TrimSpace(name), inUse)
	}
	if key == name {
		return ""
	}
	return key
}

func (x *Index) newKey(p *Person, sent string, inUse []func(string) bool) string {
	keys := []string{sent}
	for _, name := range p.Names {
		keys = append(keys, name.Text)
	}
	keys = slices.DeleteFunc(keys, func(key string) bool { return x.Keyed(key) != nil || !x.Is(key, p) || x.At(key, 0) != p })
	for _, test := range inUse {
		keys = keys[max(0, slices.IndexFunc(keys, test)):]
	}
	key := cmp.Or(append(keys, string(p.ID))...)
	for x.Keyed(key) != nil { // a user can pass to a successor
		key += "+"
	}
	return key
}

// Keyed returns the person who has a Key, or nil.
func (x *Index) Keyed(key string) *Person { return x.register().byKey[key] }

// Removed returns the latest removed person who had an ID, or nil.
func (x *Index) Removed(id string) *Person { return cmp.Or(x.register().removed[id]...) }

// RemovedWith returns the IDs of all people who were removed with an address.
func (x *Index) RemovedWith(address string) (ids []string) {
	for _, c := range x.on(address) {
		if c.by.RemovedMillis != 0 && c.by.Address() == address {
			ids = append(ids, string(c.by.ID))
		}
	}
	return ids
}

// Listed returns the name under which a list of dated names has the person with a key, or else the one to add. An entry stays
// with the user whom it meant when it was made.
func (x *Index) Listed(key string, since func(name string) (millis int64, listed bool)) string {
	p := x.withKey(key)
	if p == nil {
		return key
	}
	for _, name := range p.Names {
		if millis, listed := since(name.Text); listed && x.hasEntry(p, name.Text, millis) {
			return name.Text
		}
	}
	_, byID := since(string(p.ID))
	for _, name := range [...]string{key, p.Address()} {
		if _, taken := since(name); !taken && !byID && x.Is(name, p) {
			return name
		}
	}
	return string(p.ID)
}

// withKey returns the person who has a Key, or would get it with their first lease, or nil.
func (x *Index) withKey(key string) *Person {
	named, _ := x.Who(key)
	if p := cmp.Or(x.Keyed(key), named); p != nil || !x.FollowsActiveUsers() {
		return p
	}
	return x.latest.users[core.UserID(key)]
}

// hasEntry reports whether an entry that was made under a name at a time is a person's.
func (x *Index) hasEntry(p *Person, name string, millis int64) bool {
	meant := x.At(name, millis)
	switch {
	case meant != nil && meant.RemovedMillis == 0:
		return meant == p
	case x.Shared(name) && x.FollowsActiveUsers(): // checkouts under it go on counting for whoever has it as their key
		return name == p.Key
	}
	return x.Is(name, p)
}
