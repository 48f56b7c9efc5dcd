package tenants

import (
	"slices"
	"strconv"
	"strings"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// groupLists are the entries of a group, in bodies too.
type groupLists struct {
	Users        []string `json:"users"`
	Hosts        []string `json:"hosts"`
	EmailDomains []string `json:"email_domains"`
	SSOGroups    []string `json:"sso_groups"`
}

// listNames are the names of those lists, by license.EntryKind.
var listNames = [...]string{"users", "hosts", "email_domains", "sso_groups"}

type shownGroup struct {
	Name string `json:"name"`
	groupLists
}

func showGroup(g *license.Group) shownGroup {
	listed := func(names []string) []string { return append([]string{}, names...) }
	return shownGroup{g.Name, groupLists{listed(g.Users), listed(g.Hosts), listed(g.EmailDomains), listed(g.SSOGroups)}}
}

// read checks the lists, of so many entries at most. within is the pointer of the object that has them.
func (s *groupLists) read(w *problem.Fields, within string, most int) (g license.Group) {
	if len(s.Users)+len(s.Hosts)+len(s.EmailDomains)+len(s.SSOGroups) > most {
		w.Check(true, within+"users", "has, with the other lists, at most %d", most)
		return g
	}
	for i := 0; i < len(s.EmailDomains) && len(*w) < maxWrongNames; i++ {
		domain, err := platform.NormalizeDomain(strings.TrimPrefix(strings.TrimSpace(s.EmailDomains[i]), "@"))
		w.Check(err != nil, within+"email_domains/"+strconv.Itoa(i), "must be the part of an address after the @, such as rd.mercedes.com")
		g.EmailDomains = append(g.EmailDomains, domain)
	}
	g.EmailDomains = slices.Compact(slices.Sorted(slices.Values(g.EmailDomains)))
	g.Users, g.Hosts = readNames(w, s.Users, within+"users", license.TraitUser), readNames(w, s.Hosts, within+"hosts", license.TraitHost)
	g.SSOGroups = readNames(w, s.SSOGroups, within+"sso_groups", license.TraitGroup)
	return g
}

// serveGroups handles GET /api/v1/groups.
func serveGroups(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	if found, ok := readGroups(c, &license.ListByName{Cursor: o.Cursor, Limit: o.Limit}, o); ok {
		c.Send(fasthttp.StatusOK, wire.NewPage(found.Items, found.Next, showGroup))
	}
}

// serveGroup handles GET /api/v1/groups/{id}.
func serveGroup(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	if found, ok := readGroups(c, &license.ListByName{Name: core.LowerName(string(c.PathID))}, o); ok {
		c.Send(fasthttp.StatusOK, showGroup(&found.Items[0]))
	}
}

// readGroups reads groups with all the entries that the caller sees. If it returns false, the refusal has been sent.
func readGroups(c *edge.Call, ask *license.ListByName, o edge.ListOptions) (*license.GroupPage, bool) {
	sees, ok := seesNames(c, o)
	if !ok {
		return nil, false
	}
	found, ok := edge.Read(c, license.QueryGroups, ask, o)
	for i := 0; ok && i < len(found.Counts); i++ {
		g := &found.Items[i]
		if found.Counts[i] == (license.GroupCounts{}) || len(g.Users)+len(g.Hosts)+len(g.EmailDomains)+len(g.SSOGroups) > 0 {
			continue
		}
		entries, err := readEntries(c, g.Name, o)
		for _, e := range entries {
			list := g.Lists()[e.Kind()]
			*list = append(*list, e.Name())
		}
		ok = c.Answered(&shard.Freshness{}, err)
	}
	for i := 0; ok && !sees && i < len(found.Items); i++ {
		found.Items[i].Users, found.Items[i].Hosts = nil, nil
	}
	return found, ok
}

// readEntries reads all entries of a group, in order. A missing group has none.
func readEntries(c *edge.Call, name string, o edge.ListOptions) (all []license.GroupEntry, err error) {
	ask := license.ListByName{Name: name, Limit: core.MaxGroupEntries}
	for more := true; more; more = ask.Cursor != "" {
		page, _, err := shard.Read(c.Context(), c.Shard, c.Tenant, license.QueryGroupEntries, &ask, o.Read)
		if shard.RefusedWith(err, core.NotFound) {
			return nil, nil
		} else if err != nil {
			return nil, err
		}
		all, ask.Cursor = append(all, page.Items...), page.Next
	}
	return all, nil
}

// serveGroupSummaries handles GET /api/v1/group-summaries.
func serveGroupSummaries(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	search, ok := c.Search()
	if !ok {
		return
	}
	found, ok := edge.Read(c, license.QueryGroups, &license.ListByName{Cursor: o.Cursor, Limit: o.Limit, Search: search, Brief: true}, o)
	if !ok {
		return
	}
	summaries := make([]map[string]any, len(found.Items))
	for i := range found.Items {
		summaries[i] = map[string]any{"name": found.Items[i].Name}
		for kind, count := range found.Counts[i] {
			summaries[i][listNames[kind]] = count
		}
	}
	c.Send(fasthttp.StatusOK, wire.NewPage(summaries, found.Next, func(s *map[string]any) map[string]any { return *s }))
}

// serveGroupEntries handles GET /api/v1/groups/{id}/entries.
func serveGroupEntries(c *edge.Call) {
	type shownEntry struct {
		List string `json:"list"`
		Name string `json:"name"`
	}
	ask, o, ok := askForNames(c, core.LowerName(string(c.PathID)))
	if !ok {
		return
	}
	sees, ok := seesNames(c, o)
	if !ok {
		return
	}
	if !sees { // users and hosts come before the domains
		ask.Cursor = max(ask.Cursor, strconv.Itoa(int(license.EntryDomain)))
	}
	if page, ok := edge.Read(c, license.QueryGroupEntries, ask, o); ok {
		c.Send(fasthttp.StatusOK, wire.NewPage(page.Items, edge.NameCursor(page.Next), func(e *license.GroupEntry) shownEntry {
			return shownEntry{listNames[e.Kind()], e.Name()}
		}))
	}
}

// servePutGroup handles PUT /api/v1/groups/{id}.
func servePutGroup(c *edge.Call) {
	var in shownGroup
	name, ok := pathName(c, "the group's name in the path")
	if !ok || !c.Decode(&in) {
		return
	}
	var w problem.Fields
	w.Check(in.Name != "" && core.LowerName(in.Name) != core.LowerName(name), "name", "is not the one in the path")
	group := in.read(&w, "", core.MaxSize)
	if group.Name = core.LowerName(name); !c.Valid(w) {
		return
	}
	if entries := group.Entries(); fitsACommand(c, len(entries)) {
		_, ok = edge.Do(c, license.OpGroup, &license.PutGroup{By: c.By(), Group: group})
	} else {
		ok = replaceGroup(c, group.Name, entries)
	}
	if ok {
		c.Send(fasthttp.StatusOK, showGroup(&group))
	}
}

// replaceGroup replaces a group in steps. It adds before it removes, so whoever is in the group before and after, by whichever
// entry, is in it throughout. If it returns false, the refusal has been sent.
func replaceGroup(c *edge.Call, name string, entries []license.GroupEntry) bool {
	before, err := readEntries(c, name, latest)
	ok := c.Changed(shard.Written{}, err)
	add, remove, final := without(entries, before), without(before, entries), license.ExtentOf(entries)
	for more := true; ok && more; more = len(add)+len(remove) > 0 {
		step := license.ChangeGroup{By: c.By(), Name: name, Add: takeStep(&add), Final: &final}
		if len(add) == 0 {
			step.Remove = takeStep(&remove)
		}
		_, ok = edge.Do(c, license.OpChangeGroup, &step)
	}
	return ok
}

// serveChangeGroup handles PATCH /api/v1/groups/{id}.
func serveChangeGroup(c *edge.Call) {
	var in struct {
		Add    groupLists `json:"add"`
		Remove groupLists `json:"remove"`
	}
	if !c.Decode(&in) {
		return
	}
	var w problem.Fields
	add, remove := in.Add.read(&w, "add/", core.MaxListChange), in.Remove.read(&w, "remove/", core.MaxListChange)
	change := &license.ChangeGroup{By: c.By(), Name: core.LowerName(string(c.PathID)), Add: add.Entries(), Remove: remove.Entries()}
	if checkApart(&w, change.Add, change.Remove); !c.Valid(w) {
		return
	}
	if _, ok := edge.Do(c, license.OpChangeGroup, change); ok {
		c.Done()
	}
}

// serveDeleteGroup handles DELETE /api/v1/groups/{id}.
func serveDeleteGroup(c *edge.Call) {
	group := license.Group{Name: core.LowerName(string(c.PathID))}
	if _, ok := edge.Do(c, license.OpGroup, &license.PutGroup{By: c.By(), Group: group, Delete: true}); ok {
		c.Done()
	}
}
