package rules

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A group written as a whole is stored as one record. After its first ChangeGroup, each entry has its own record.

// Actions in audit records. User is the name of the group. For a change, Count is the resulting number of entries.
const (
	actionSetGroup    = "group.set"
	actionChangeGroup = "group.change"
	actionDeleteGroup = "group.delete"
)

// applyGroup makes, replaces or deletes a group.
func (t *Txn) applyGroup(p *license.PutGroup) (*license.Ack, error) {
	actor, code := t.Authorize(&p.By, core.ActManageSettings)
	name, action := p.Group.Name, actionDeleteGroup
	old, products := t.Book.Groups[name], []core.ProductID(nil)
	if p.Delete || t.Format() < 3 {
		products = t.Book.naming(name)
	}
	switch {
	case code != core.OK:
		return txn.Ack(code, ""), nil
	case p.Delete && old == nil:
		return txn.Ack(core.OK, ""), nil
	case p.Delete && len(products) > 0:
		return txn.Ack(core.InvalidField, core.WhyGroupInUse.Text(products[0])), nil
	}
	g := NewGroup(&p.Group, 0)
	if detail := t.refuseGroup(name, g.extent(), nil); detail != "" && !p.Delete {
		return txn.Ack(core.InvalidField, detail), nil
	}
	if old != nil {
		t.dropGroup(old)
	}
	if !p.Delete {
		t.keepGroup(g)
		action = actionSetGroup
	}
	t.Audit(&license.Audit{Action: action, Result: audit.Success, User: name, Actor: actor, Address: p.By.Address})
	for _, product := range products {
		t.FollowRules(product)
	}
	if t.Format() >= 3 && !p.Delete {
		t.FollowGroup(name)
	}
	return txn.Ack(core.OK, ""), nil
}

// refuseGroup returns the Reason why a group may not grow to the size after, or "". In a series of changes toward a final size,
// it may reach twice its limits. A change that does not enlarge it is allowed.
func (t *Txn) refuseGroup(name string, after license.GroupExtent, final *license.GroupExtent) string {
	var before, others license.GroupExtent
	for other, g := range t.Book.Groups {
		if other == name {
			before = g.extent()
		} else {
			others.Entries, others.Patterns = others.Entries+int64(g.Size()), others.Patterns+int64(g.patterns())
		}
	}
	goal := *cmp.Or(final, &after)
	over := func(before, after, goal, limit int64) bool {
		return goal > before && goal > limit || after > before && after > 2*limit
	}
	switch limit := int64(t.MostEntries); {
	case t.Book.Groups[name] == nil && len(t.Book.Groups) >= core.MaxGroups:
		return core.WhyTooMany.In("groups", core.MaxGroups)
	case over(others.Patterns+before.Patterns, others.Patterns+after.Patterns, others.Patterns+goal.Patterns, core.MaxGroupPatterns):
		return core.WhyTooManyPatterns.Text(core.MaxGroupPatterns)
	case t.Format() < 3:
	case over(before.Entries, after.Entries, goal.Entries, limit):
		return core.WhyTooMany.In("users", limit)
	case over(others.Entries+before.Entries, others.Entries+after.Entries, others.Entries+goal.Entries, core.MaxAllGroupEntries):
		return core.WhyTooMany.In("groups", core.MaxAllGroupEntries)
	}
	return ""
}

func (t *Txn) keepGroup(g *Group) {
	g.number = t.NextNumber()
	container.Set(&t.Book.Groups, g.Stored.Name, g)
	t.Put(layout.Key48(nil, layout.PrefixGroup, t.Number, g.number), &g.Stored)
}

func (t *Txn) dropGroup(g *Group) {
	t.Store.Delete(layout.Key48(nil, layout.PrefixGroup, t.Number, g.number))
	if entries := layout.Key48(nil, layout.PrefixGroupEntry, t.Number, g.number); g.Size() > 0 && !g.whole() {
		t.Store.DeleteRange(entries, layout.Successor(entries))
	}
	delete(t.Book.Groups, g.Stored.Name)
}

// ApplyChangeGroup adds entries to a group and removes others.
func (t *Txn) ApplyChangeGroup(p *license.ChangeGroup) (*license.Ack, error) {
	actor, code := t.Authorize(&p.By, core.ActManageSettings)
	g := t.Book.Groups[p.Name]
	switch {
	case code != core.OK:
		return txn.Ack(code, ""), nil
	case g == nil && p.Final == nil:
		return txn.Ack(core.NotFound, ""), nil
	case max(len(p.Add), len(p.Remove)) > core.MaxListChange:
		return txn.Ack(core.InvalidField, core.WhyTooMany.In("add", core.MaxListChange)), nil
	case slices.ContainsFunc(p.Add, func(e license.GroupEntry) bool { return !e.Valid() }):
		return txn.Ack(core.InvalidField, core.WhyUnknown.In("add")), nil
	case g == nil:
		g = NewGroup(&license.Group{Name: p.Name}, 0)
	}
	add, remove := container.Changes(p.Add, p.Remove, func(e license.GroupEntry) bool {
		_, has := g.find(e)
		return has
	})
	after, more, less := g.extent(), license.ExtentOf(add), license.ExtentOf(remove)
	after.Entries, after.Patterns = after.Entries+more.Entries-less.Entries, after.Patterns+more.Patterns-less.Patterns
	if detail := t.refuseGroup(p.Name, after, p.Final); detail != "" {
		return txn.Ack(core.InvalidField, detail), nil
	}
	switch {
	case g.number == 0:
		t.keepGroup(g)
	case len(add)+len(remove) == 0:
		return txn.Ack(core.OK, ""), nil
	case g.whole():
		t.splitGroup(g)
	}
	for _, e := range remove {
		found, _ := g.find(e)
		g.place(found, -1)
		t.Store.Delete(layout.Key488(nil, layout.PrefixGroupEntry, t.Number, g.number, found.number))
	}
	for _, e := range add {
		g.place(GroupEntry{e, t.storeEntry(g, e)}, 1)
	}
	t.Audit(&license.Audit{Action: actionChangeGroup, Result: audit.Success, User: p.Name, Count: after.Entries, Actor: actor, Address: p.By.Address})
	t.FollowGroup(p.Name)
	return txn.Ack(core.OK, ""), nil
}

// splitGroup gives each entry of a group that was written whole a record of its own.
func (t *Txn) splitGroup(g *Group) {
	g.Stored = license.Group{Name: g.Stored.Name}
	t.Put(layout.Key48(nil, layout.PrefixGroup, t.Number, g.number), &g.Stored)
	for _, run := range g.Entries.Runs {
		for i := range run {
			run[i].number = t.storeEntry(g, run[i].GroupEntry)
		}
	}
	t.Spend(g.Size() * entryCost)
}

func (t *Txn) storeEntry(g *Group, e license.GroupEntry) (number uint64) {
	number = t.NextNumber()
	t.Put(layout.Key488(nil, layout.PrefixGroupEntry, t.Number, g.number, number), &EntryRecord{g.Stored.Name, string(e)})
	return number
}
