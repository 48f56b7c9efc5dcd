package users

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	txn.Handle(&Part, license.OpProvideGroup, (*Txn).applyProvideGroup)
	txn.Answer(&Part, license.QueryProvidedGroups, queryProvidedGroups)
	txn.Answer(&Part, license.QueryMembers, queryMembers)
}

// Actions in audit records about the provider's groups. User is the group's name, and Count how many have joined or left it.
const (
	actionProvidedSet    = "provider_group.set"
	actionProvidedDelete = "provider_group.delete"
)

// group is a group of the provider. Its members are stored in their own records, so that a change costs the same in any group.
type group struct {
	license.ProvidedGroup
	number  uint32
	members []uint32 // the users' numbers, sorted
	indexed []string // its names, so that a checkout needn't build them
}

// names returns those by which the tenant's groups can refer to it.
func (g *group) names() []string { return slices.Concat(g.Aliases, g.ownNames()) }

// ownNames returns those that are no aliases.
func (g *group) ownNames() []string {
	if g.Deleted {
		return nil
	}
	if g.ExternalID == "" {
		return []string{core.LowerName(g.Name)}
	}
	return []string{core.LowerName(g.Name), core.LowerName(g.ExternalID)}
}

// groupTable holds the provider's groups.
type groupTable struct {
	order   []*group          // by number
	byID    map[string]*group // without the Deleted
	byName  map[string]*group
	byAlias map[string]*group
}

// meant returns the group that rules mean by a name, or nil.
func (t *groupTable) meant(name string) *group {
	return cmp.Or(t.byAlias[name], t.byName[name])
}

// referred reports whether any of some names means a group.
func (t *groupTable) referred(g *group, named map[string]bool) bool {
	return slices.ContainsFunc(g.indexed, func(name string) bool { return named[name] && t.meant(name) == g })
}

func (t *groupTable) next() uint32 {
	if n := len(t.order); n > 0 {
		return t.order[n-1].number + 1
	}
	return 1
}

// numbered returns nil if no group has a number.
func (t *groupTable) numbered(number uint32) *group {
	if at, found := slices.BinarySearchFunc(t.order, number, func(g *group, n uint32) int { return cmp.Compare(g.number, n) }); found {
		return t.order[at]
	}
	return nil
}

func (t *groupTable) admit(g *group) {
	if t.byID == nil {
		t.byID, t.byName, t.byAlias = make(map[string]*group), make(map[string]*group), make(map[string]*group)
	}
	if t.order = append(t.order, g); !g.Deleted {
		t.byID[g.ID] = g
	}
}

// index adds a group's names to the index, or removes them.
func (t *groupTable) index(g *group, add bool) {
	g.indexed = g.names()
	for _, name := range g.ownNames() {
		if t.byName[name] = g; !add {
			delete(t.byName, name)
		}
	}
	for _, name := range g.Aliases {
		if t.byAlias[name] = g; !add {
			delete(t.byAlias, name)
		}
	}
}

// setIn adds a number to a sorted list or removes it, and reports whether that is a change.
func setIn(list *[]uint32, number uint32, in bool) bool {
	at, found := slices.BinarySearch(*list, number)
	switch {
	case in && !found:
		*list = slices.Insert(*list, at, number)
	case !in && found:
		*list = slices.Delete(*list, at, at+1)
	}
	return in != found
}

// setMembers adds users to a group or removes them, and returns for how many that is a change.
func (t *Txn) setMembers(g *group, ids []core.UserID, in bool) (changed int64) {
	for _, id := range ids {
		u := t.Users.byID[id]
		if u == nil {
			continue
		}
		doubts := len(u.Before)
		u.Before = slices.DeleteFunc(u.Before, func(name string) bool { return t.Users.groups.meant(name) == g })
		unclaimed := !in && !g.Deleted && t.Format() >= 4 && t.unclaim(u, g)
		if setIn(&u.Member, g.number, in) || len(u.Before) < doubts || unclaimed {
			setIn(&g.members, u.number, in)
			t.storeUser(u)
			changed++
		}
	}
	return changed
}

// membersFrom returns the ids of some of a group's members from a place on.
func (t *Table) membersFrom(g *group, at, most int) (ids []core.UserID) {
	for _, number := range g.members[at:min(at+most, len(g.members))] {
		ids = append(ids, t.order[t.place(number)].User.ID)
	}
	return ids
}

func (t *Txn) storeGroup(g *group) {
	t.Put(layout.Key44(nil, layout.PrefixProvided, t.Number, g.number), &g.ProvidedGroup)
}

// refuseGroup decides whether p may create a group, or change g.
func (t *Txn) refuseGroup(g *group, p *license.ProvideGroup) (core.Code, string) {
	switch {
	case g == nil && !p.Create:
		return core.NotFound, core.WhyGroupMissing.Text(p.ID)
	case g == nil && (p.ID == "" || p.Name == "" || p.Delete):
		return core.InvalidField, core.WhyMissing.In("displayName")
	case g == nil && len(t.Users.groups.order) >= core.MaxProvidedGroups:
		return core.InvalidField, core.WhyTooMany.In("groups", core.MaxProvidedGroups)
	case len(p.Add)+len(p.Remove) > core.MaxMembersAtOnce:
		return core.InvalidField, core.WhyTooMany.In("members", core.MaxMembersAtOnce)
	case p.Delete && t.Format() < 4 && t.Users.groups.referred(g, t.NamedGroups()):
		return core.InvalidField, core.WhyProvidedInUse.Text(g.Name)
	}
	for _, name := range []string{p.Name, p.ExternalID} {
		if other := t.Users.groups.byName[core.LowerName(name)]; other != nil && other != g {
			return core.AlreadyExists, core.WhyNameTaken.Text(name)
		}
	}
	for _, id := range p.Add {
		if u := t.Users.byID[id]; u != nil && len(u.Member) >= core.MaxSSOGroups && (g == nil || !among(u.Member, g.number)) {
			return core.InvalidField, core.WhyInTooManyGroups.Text(id, core.MaxSSOGroups)
		}
	}
	return core.OK, ""
}

func (t *Txn) applyProvideGroup(p *license.ProvideGroup) (*license.ProvidedGroups, error) {
	actor, code := t.Authorize(&p.By, core.ActManageUsers)
	table, detail := &t.Users.groups, ""
	g := table.byID[p.ID]
	if code == core.OK {
		code, detail = t.refuseGroup(g, p)
	}
	if code != core.OK {
		return &license.ProvidedGroups{Code: code, Detail: detail}, nil
	}
	if g == nil {
		g = &group{ID: p.ID, CreatedMillis: t.Now, number: table.next()}
		table.admit(g)
	}
	defer t.sweepGroups()
	if p.Delete && table.referred(g, t.NamedGroups()) {
		t.retire(g)
		t.Audit(&license.Audit{Action: actionProvidedDelete, Result: audit.Success, User: g.Name, Actor: actor, Address: p.By.Address, Count: int64(len(g.members))})
		return &license.ProvidedGroups{}, nil
	}
	if p.Delete {
		p.Add, p.Remove = nil, t.Users.lastMembers(g)
	}
	renamed := p.Name != "" && (p.Name != g.Name || p.ExternalID != g.ExternalID)
	if renamed {
		t.rename(g, p)
	}
	stated := t.state(g, p)
	record := license.Audit{Action: actionProvidedSet, Result: audit.Success, User: g.Name, Actor: actor, Address: p.By.Address}
	record.Count = t.setMembers(g, p.Add, true) + t.setMembers(g, p.Remove, false)
	if p.Delete && len(g.members) == 0 {
		delete(table.byID, g.ID)
		t.dropGroup(g)
		record.Action = actionProvidedDelete
		t.Audit(&record)
		return &license.ProvidedGroups{}, nil
	}
	if renamed || stated || record.Count > 0 {
		g.ModifiedMillis = t.Now
		t.storeGroup(g)
		t.Audit(&record)
	} else if p.Listed {
		t.storeGroup(g)
	}
	return &license.ProvidedGroups{Total: 1, Items: []license.ProvidedGroup{g.ProvidedGroup}}, nil
}

// lastMembers returns those whom one command removes from a group that ends. Removing the last ones moves no others.
func (t *Table) lastMembers(g *group) []core.UserID {
	return t.membersFrom(g, max(0, len(g.members)-core.MaxMembersAtOnce), core.MaxMembersAtOnce)
}

func (t *Txn) dropGroup(g *group) {
	table := &t.Users.groups
	table.index(g, false)
	table.order = slices.DeleteFunc(table.order, func(other *group) bool { return other == g })
	t.Store.Delete(layout.Key44(nil, layout.PrefixProvided, t.Number, g.number))
}

// retire deletes a group for the provider, and keeps it for the rules: forgetting its members would lift their restrictions.
func (t *Txn) retire(g *group) {
	table := &t.Users.groups
	table.index(g, false)
	delete(table.byID, g.ID)
	g.Aliases = slices.DeleteFunc(g.names(), func(name string) bool { return table.byAlias[name] != nil })
	g.Deleted, g.VoidMillis = true, t.Now
	table.index(g, true)
	t.storeGroup(g)
}

// sweepGroups takes a step in removing the Deleted groups that are no longer referred to.
func (t *Txn) sweepGroups() {
	table := &t.Users.groups
	if len(table.order) == len(table.byID) {
		return
	}
	named := t.NamedGroups()
	if at := slices.IndexFunc(table.order, func(g *group) bool { return g.Deleted && !table.referred(g, named) }); at >= 0 {
		g := table.order[at]
		if t.setMembers(g, t.Users.lastMembers(g), false); len(g.members) == 0 {
			t.dropGroup(g)
		}
	}
}

// rename gives a group new names. It keeps those that are referred to, so that its rules hold.
func (t *Txn) rename(g *group, p *license.ProvideGroup) {
	table, next := &t.Users.groups, []string{core.LowerName(p.Name), core.LowerName(p.ExternalID)}
	if g.Name != "" {
		named := t.NamedGroups()
		table.index(g, false)
		g.Aliases = slices.DeleteFunc(g.names(), func(name string) bool {
			return !named[name] || slices.Contains(next, name) || table.byAlias[name] != nil
		})
	}
	g.Name, g.ExternalID = p.Name, p.ExternalID
	table.index(g, true)
}

// state records that the provider has said who is in a group, and reports whether it is the first time. Only such a group
// takes its names from those that have them as aliases.
func (t *Txn) state(g *group, p *license.ProvideGroup) (first bool) {
	if p.Listed {
		g.ListedMillis = t.Now
	}
	first, g.Stated = p.Stated && !g.Stated, p.Stated || g.Stated
	g.Direct = g.Direct || first && t.Format() >= 4
	for _, name := range g.ownNames() {
		if other := t.Users.groups.byAlias[name]; other != nil && g.Stated {
			other.Aliases = slices.DeleteFunc(slices.Clone(other.Aliases), func(alias string) bool { return alias == name })
			delete(t.Users.groups.byAlias, name)
			other.indexed = other.names()
			t.storeGroup(other)
			if t.Format() >= 4 {
				g.VoidMillis = t.Now
			}
		}
	}
	return first
}

// queryProvidedGroups answers QueryProvidedGroups.
func queryProvidedGroups(read txn.Reader[View], ask *license.FindProvided) (page *license.ProvidedGroups, err error) {
	page = &license.ProvidedGroups{}
	page.Code, err = read(func(v View) error {
		t, number := &v.Users.groups, func(g *group) uint32 { return g.number }
		all := t.order
		if ask.Member != "" {
			all = nil
			for _, n := range cmp.Or(v.Users.byID[ask.Member], &user{}).Member {
				all = append(all, t.numbered(n))
			}
		}
		if ask.ID != "" {
			all = narrowed(all, t.byID[ask.ID], number)
		}
		if name := core.LowerName(ask.Name); name != "" {
			if all = narrowed(all, t.byName[name], number); all != nil && core.LowerName(all[0].Name) != name {
				all = nil
			}
		}
		if ask.ExternalID != "" {
			if all = narrowed(all, t.byName[core.LowerName(ask.ExternalID)], number); all != nil && all[0].ExternalID != ask.ExternalID {
				all = nil
			}
		}
		all = slices.DeleteFunc(slices.Clone(all), func(g *group) bool { return g.Deleted })
		page.Total = int64(len(all))
		for _, g := range pageOf(all, ask) {
			page.Items = append(page.Items, g.ProvidedGroup)
		}
		return nil
	})
	return page, err
}

// queryMembers answers QueryMembers. A group that is gone has none.
func queryMembers(read txn.Reader[View], ask *license.ListMembers) (page *license.Members, err error) {
	page = &license.Members{}
	page.Code, err = read(func(v View) error {
		if g := v.Users.groups.byID[ask.ID]; g != nil {
			at, _ := slices.BinarySearch(g.members, ask.From)
			if page.Items = v.Users.membersFrom(g, at, txn.Stretch); at+txn.Stretch < len(g.members) {
				page.Next = g.members[at+txn.Stretch]
			}
		}
		return nil
	})
	return page, err
}

// LoadGroup loads a record of layout.PrefixProvided.
func (v View) LoadGroup(key, value []byte) error {
	g, table := &group{number: binary.BigEndian.Uint32(key[5:])}, &v.Users.groups
	if err := txn.Decode(&g.ProvidedGroup, value); err != nil {
		return err
	}
	if g.number < table.next() || table.byID[g.ID] != nil {
		return fmt.Errorf("the provider's group %d makes no sense", g.number)
	}
	table.admit(g)
	table.index(g, true)
	return nil
}
