package tenant

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A group that was written whole is one record. From its first change by entries on, each entry has a record of its own.

func init() {
	handle(license.OpGroup, (*Machine).applyGroup)
	handle(license.OpChangeGroup, (*Machine).applyChangeGroup)
	answer(license.QueryGroups, (*question).groups)
	answer(license.QueryGroupEntries, (*question).groupEntries)
}

// Actions in audit records. User is the name of the group, and Count of a change its entries afterwards.
const (
	actionSetGroup    = "group.set"
	actionChangeGroup = "group.change"
	actionDeleteGroup = "group.delete"
)

// group is a license.Group in memory.
type group struct {
	stored  license.Group // its record
	number  uint64
	entries container.Sorted[groupEntry]
	counts  license.GroupCounts

	users, hosts, domains nameSet
	SSOGroups             []string
	digests               map[uint64]int64 // how many users and domains have each
}

type groupEntry struct {
	license.GroupEntry
	number uint64 // of its record; 0: it is in the group's
}

func byEntry(a, b groupEntry) int { return cmp.Compare(a.GroupEntry, b.GroupEntry) }

func newGroup(r *license.Group, number uint64) *group {
	g := &group{stored: *r, number: number, digests: map[uint64]int64{}}
	for _, e := range r.Entries() {
		if _, has := g.find(e); !has {
			g.place(groupEntry{GroupEntry: e}, 1)
		}
	}
	return g
}

func (g *group) size() int { return g.entries.Size }

func (g *group) patterns() int {
	return len(g.users.patterns) + len(g.hosts.patterns) + len(g.SSOGroups)
}

func (g *group) find(e license.GroupEntry) (groupEntry, bool) {
	return g.entries.Find(groupEntry{GroupEntry: e}, byEntry)
}

// place adds an entry, or with the sign −1 removes it.
func (g *group) place(e groupEntry, sign int64) {
	g.entries.Place(e, sign, byEntry)
	g.counts[e.Kind()] += sign
	switch e.Kind() {
	case license.EntryUser:
		g.users.place(e.Name(), sign)
		container.Count(g.digests, digest(e.Name()), sign)
	case license.EntryHost:
		g.hosts.place(e.Name(), sign)
	case license.EntryDomain:
		g.domains.place(e.Name(), sign)
		container.Count(g.digests, digest("@"+e.Name()), sign)
	case license.EntrySSOGroup:
		g.SSOGroups = container.Placed(g.SSOGroups, e.Name(), sign, strings.Compare)
	}
}

func (s *nameSet) place(name string, sign int64) {
	switch {
	case strings.Contains(name, "*"):
		s.patterns = container.Placed(s.patterns, name, sign, strings.Compare)
	case sign < 0:
		delete(s.plain, name)
	default:
		container.Set(&s.plain, name, true)
	}
}

// applyGroup makes, replaces or deletes a group.
func (m *Machine) applyGroup(t *tenant, p *license.PutGroup) (*license.Ack, error) {
	_, actor, code := m.asker(t, &p.By, core.ActManageSettings)
	name, action := p.Group.Name, actionDeleteGroup
	old, products := t.seats.groups[name], []core.ProductID(nil)
	if p.Delete || !m.state.pooling {
		products = t.seats.naming(name)
	}
	switch {
	case code != core.OK:
		return m.acked(code, ""), nil
	case p.Delete && old == nil:
		return m.acked(core.OK, ""), nil
	case p.Delete && len(products) > 0:
		return m.acked(core.InvalidField, core.WhyGroupInUse.Text(products[0])), nil
	}
	g := newGroup(&p.Group, 0)
	if detail := m.state.refuseGroup(t, name, g.extent(), nil); detail != "" && !p.Delete {
		return m.acked(core.InvalidField, detail), nil
	}
	if old != nil {
		m.dropGroup(t, old)
	}
	if !p.Delete {
		m.keepGroup(t, g)
		action = actionSetGroup
	}
	m.entry = license.Audit{Action: action, Result: audit.Success, User: name, Actor: actor, Address: p.By.Address}
	m.recordAudit(t)
	for _, product := range products {
		m.recount(t, product)
	}
	if m.state.pooling && !p.Delete {
		m.followGroup(t, name)
	}
	return m.acked(core.OK, ""), nil
}

func (g *group) extent() license.GroupExtent {
	return license.GroupExtent{Entries: int64(g.size()), Patterns: int64(g.patterns())}
}

// refuseGroup returns the Reason why a group can't come to an extent, or "". On its way to a final one it may pass its limits, up to
// twice as far. What makes it no larger is allowed.
func (s *state) refuseGroup(t *tenant, name string, after license.GroupExtent, final *license.GroupExtent) string {
	var before, others license.GroupExtent
	for other, g := range t.seats.groups {
		if other == name {
			before = g.extent()
		} else {
			others.Entries, others.Patterns = others.Entries+int64(g.size()), others.Patterns+int64(g.patterns())
		}
	}
	goal := *cmp.Or(final, &after)
	over := func(before, after, goal, limit int64) bool {
		return goal > before && goal > limit || after > before && after > 2*limit
	}
	switch limit := int64(t.limit(core.SizeGroupEntries)); {
	case t.seats.groups[name] == nil && len(t.seats.groups) >= core.MaxGroups:
		return core.WhyTooMany.In("groups", core.MaxGroups)
	case over(others.Patterns+before.Patterns, others.Patterns+after.Patterns, others.Patterns+goal.Patterns, core.MaxGroupPatterns):
		return core.WhyTooManyPatterns.Text(core.MaxGroupPatterns)
	case !s.pooling:
	case over(before.Entries, after.Entries, goal.Entries, limit):
		return core.WhyTooMany.In("users", limit)
	case over(others.Entries+before.Entries, others.Entries+after.Entries, others.Entries+goal.Entries, core.MaxAllGroupEntries):
		return core.WhyTooMany.In("groups", core.MaxAllGroupEntries)
	}
	return ""
}

func (m *Machine) keepGroup(t *tenant, g *group) {
	g.number = m.nextNumber(t)
	container.Set(&t.seats.groups, g.stored.Name, g)
	m.put(layout.Key48(nil, layout.PrefixGroup, t.number, g.number), &g.stored)
}

func (m *Machine) dropGroup(t *tenant, g *group) {
	m.store.Delete(layout.Key48(nil, layout.PrefixGroup, t.number, g.number))
	if entries := layout.Key48(nil, layout.PrefixGroupEntry, t.number, g.number); g.size() > 0 && !g.whole() {
		m.store.DeleteRange(entries, layout.Successor(entries))
	}
	delete(t.seats.groups, g.stored.Name)
}

// whole reports whether the group's record has its entries.
func (g *group) whole() bool { return g.size() > 0 && g.entries.At(0).number == 0 }

// followGroup has the pools reviewed whose rules name a group.
func (m *Machine) followGroup(t *tenant, name string) {
	if next := m.regroup(t, 1, name); next != 0 {
		m.state.regroupLater(t, min(next, cmp.Or(t.seats.regrouping.License, next)))
	}
}

// applyChangeGroup adds entries to a group and removes others.
func (m *Machine) applyChangeGroup(t *tenant, p *license.ChangeGroup) (*license.Ack, error) {
	_, actor, code := m.asker(t, &p.By, core.ActManageSettings)
	g := t.seats.groups[p.Name]
	switch {
	case code != core.OK:
		return m.acked(code, ""), nil
	case g == nil && p.Final == nil:
		return m.acked(core.NotFound, ""), nil
	case max(len(p.Add), len(p.Remove)) > core.MaxListChange:
		return m.acked(core.InvalidField, core.WhyTooMany.In("add", core.MaxListChange)), nil
	case slices.ContainsFunc(p.Add, func(e license.GroupEntry) bool { return !e.Valid() }):
		return m.acked(core.InvalidField, core.WhyUnknown.In("add")), nil
	case g == nil:
		g = newGroup(&license.Group{Name: p.Name}, 0)
	}
	add, remove := container.Changes(p.Add, p.Remove, func(e license.GroupEntry) bool {
		_, has := g.find(e)
		return has
	})
	after, more, less := g.extent(), license.ExtentOf(add), license.ExtentOf(remove)
	after.Entries, after.Patterns = after.Entries+more.Entries-less.Entries, after.Patterns+more.Patterns-less.Patterns
	if detail := m.state.refuseGroup(t, p.Name, after, p.Final); detail != "" {
		return m.acked(core.InvalidField, detail), nil
	}
	switch {
	case g.number == 0:
		m.keepGroup(t, g)
	case len(add)+len(remove) == 0:
		return m.acked(core.OK, ""), nil
	case g.whole():
		m.splitGroup(t, g)
	}
	for _, e := range remove {
		found, _ := g.find(e)
		g.place(found, -1)
		m.store.Delete(layout.Key488(m.keyBytes, layout.PrefixGroupEntry, t.number, g.number, found.number))
	}
	for _, e := range add {
		g.place(groupEntry{e, m.storeEntry(t, g, e)}, 1)
	}
	m.entry = license.Audit{Action: actionChangeGroup, Result: audit.Success, User: p.Name, Count: after.Entries, Actor: actor, Address: p.By.Address}
	m.recordAudit(t)
	m.followGroup(t, p.Name)
	return m.acked(core.OK, ""), nil
}

// splitGroup gives each entry of a group that was written whole a record of its own.
func (m *Machine) splitGroup(t *tenant, g *group) {
	g.stored = license.Group{Name: g.stored.Name}
	m.put(layout.Key48(nil, layout.PrefixGroup, t.number, g.number), &g.stored)
	for _, run := range g.entries.Runs {
		for i := range run {
			run[i].number = m.storeEntry(t, g, run[i].GroupEntry)
		}
	}
	m.effort -= g.size() * changeCost / 5
}

func (m *Machine) storeEntry(t *tenant, g *group, e license.GroupEntry) (number uint64) {
	number = m.nextNumber(t)
	m.keyBytes = layout.Key488(m.keyBytes, layout.PrefixGroupEntry, t.number, g.number, number)
	m.put(m.keyBytes, &entryRecord{g.stored.Name, string(e)})
	return number
}

// groups answers QueryGroups. A group's record is only ever replaced, so replies can refer to it.
func (q *question) groups(ask *license.ListByName) (page *license.GroupPage, err error) {
	page = &license.GroupPage{}
	page.Code, err = q.read(func(v view) error {
		page.Items, page.Next = pageByName(v.tenant.seats.groups, ask, func(g *group) (license.Group, int) {
			if page.Counts = append(page.Counts, g.counts); ask.Brief {
				return license.Group{Name: g.stored.Name}, 0
			}
			return g.stored, g.size()
		})
		return nil
	})
	if page.Code == core.OK && ask.Name != "" && len(page.Items) == 0 {
		page.Code = core.NotFound
	}
	return page, err
}

// groupEntries answers QueryGroupEntries.
func (q *question) groupEntries(ask *license.ListByName) (page *license.EntryPage, err error) {
	page, search, missing := &license.EntryPage{}, fsm.ParseSearch(ask.Search), false
	list := sortedList[groupEntry]{
		name:  func(e groupEntry) string { return string(e.GroupEntry) },
		finds: func(e groupEntry) bool { return search.Finds(e.Name()) },
		take:  func(e groupEntry) { page.Items = append(page.Items, e.GroupEntry) },
	}
	page.Next, page.Code, err = list.page(q, ask.Cursor, ask.Limit, func(v view) (entries container.Sorted[groupEntry]) {
		g := v.tenant.seats.groups[ask.Name]
		if missing = g == nil; missing {
			return entries
		}
		return g.entries
	})
	if page.Code == core.OK && missing {
		page.Code = core.NotFound
	}
	return page, err
}
