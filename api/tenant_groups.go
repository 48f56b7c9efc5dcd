package api

import (
	"slices"
	"strconv"
	"strings"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
)

// The people whom seat rules and licenses name: a tenant's groups, and a license's named users.

// shownGroup is a group, in bodies too.
type shownGroup struct {
	Name         string   `json:"name"`
	Users        []string `json:"users"`
	Hosts        []string `json:"hosts"`
	EmailDomains []string `json:"email_domains"`
	SSOGroups    []string `json:"sso_groups"`
}

func showGroup(g *license.Group) shownGroup {
	listed := func(names []string) []string { return append([]string{}, names...) }
	return shownGroup{g.Name, listed(g.Users), listed(g.Hosts), listed(g.EmailDomains), listed(g.SSOGroups)}
}

// check returns the group of a body, and the errors in its fields.
func (s *shownGroup) check(name string) (g license.Group, w fieldErrors) {
	g.Name = core.LowerName(name)
	w.check(s.Name != "" && core.LowerName(s.Name) != g.Name, "name", "is not the one in the path")
	if len(s.Users)+len(s.Hosts)+len(s.EmailDomains)+len(s.SSOGroups) > core.MaxGroupEntries {
		w.check(true, "users", "has, with the other lists, at most "+strconv.Itoa(core.MaxGroupEntries))
		return g, w
	}
	for i, text := range s.EmailDomains {
		domain, err := platform.NormalizeDomain(strings.TrimPrefix(strings.TrimSpace(text), "@"))
		w.check(err != nil, "email_domains/"+strconv.Itoa(i), "must be the part of an address after the @, such as rd.mercedes.com")
		g.EmailDomains = append(g.EmailDomains, domain)
	}
	g.EmailDomains = slices.Compact(slices.Sorted(slices.Values(g.EmailDomains)))
	g.Users, g.Hosts = w.names(s.Users, "users", license.TraitUser), w.names(s.Hosts, "hosts", license.TraitHost)
	g.SSOGroups = w.names(s.SSOGroups, "sso_groups", license.TraitGroup)
	return g, w
}

// names checks a list of names, and returns them as rules compare them: sorted, and each once.
func (w *fieldErrors) names(sent []string, member string, by license.Trait) (names []string) {
	for i, name := range sent {
		w.text(member+"/"+strconv.Itoa(i), name, core.MaxUserLength)
		names = append(names, ruleName(by, name))
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// serveGroups handles GET /api/v1/groups.
func (c *call) serveGroups() {
	o, ok := c.options()
	if !ok {
		return
	}
	if found, ok := read(c, license.QueryGroups, &license.ListByName{Cursor: o.cursor, Limit: o.limit}, o); ok {
		c.send(fasthttp.StatusOK, newPage(found.Items, found.Next, showGroup))
	}
}

// serveGroup handles GET /api/v1/groups/{id}.
func (c *call) serveGroup() {
	o, ok := c.options()
	if !ok {
		return
	}
	if found, ok := read(c, license.QueryGroups, &license.ListByName{Name: core.LowerName(string(c.pathID))}, o); ok {
		c.send(fasthttp.StatusOK, showGroup(&found.Items[0]))
	}
}

// servePutGroup handles PUT /api/v1/groups/{id}.
func (c *call) servePutGroup() {
	var in shownGroup
	name, ok := c.pathName("the group's name in the path")
	if !ok || !c.decode(&in) {
		return
	}
	group, w := in.check(name)
	if !c.valid(w) {
		return
	}
	if _, ok := do(c, license.OpGroup, &license.PutGroup{By: c.by(), Group: group}); ok {
		c.send(fasthttp.StatusOK, showGroup(&group))
	}
}

// serveDeleteGroup handles DELETE /api/v1/groups/{id}.
func (c *call) serveDeleteGroup() {
	group := license.Group{Name: core.LowerName(string(c.pathID))}
	if _, ok := do(c, license.OpGroup, &license.PutGroup{By: c.by(), Group: group, Delete: true}); ok {
		c.done()
	}
}

type shownNamedUser struct {
	User         string  `json:"user"`
	Since        *string `json:"since"`
	ChangeableAt *string `json:"changeable_at"`
}

func (c *call) sendNamedUsers(n *license.NamedUsers) {
	users := make([]shownNamedUser, len(n.Users))
	for i, u := range n.Users {
		users[i] = shownNamedUser{u.User, timeText(u.SinceMillis), timeText(u.SinceMillis + n.ChangeDays*millisPerDay)}
	}
	c.send(fasthttp.StatusOK, struct {
		Max        int64            `json:"max"`
		ChangeDays int64            `json:"change_days"`
		Users      []shownNamedUser `json:"users"`
	}{n.Max, n.ChangeDays, users})
}

// serveNamedUsers handles GET /api/v1/licenses/{id}/named-users.
func (c *call) serveNamedUsers() {
	o, ok := c.options()
	if !ok {
		return
	}
	if named, ok := read(c, license.QueryNamedUsers, &license.ListByName{Name: string(c.pathID)}, o); ok {
		c.sendNamedUsers(named)
	}
}

// servePutNamedUsers handles PUT /api/v1/licenses/{id}/named-users.
func (c *call) servePutNamedUsers() {
	var in struct {
		Users []string `json:"users"`
	}
	if !c.decode(&in) {
		return
	}
	var w fieldErrors
	w.check(in.Users == nil, "users", "is missing")
	w.check(len(in.Users) > core.MaxNamedUsers, "users", "has at most "+strconv.Itoa(core.MaxNamedUsers))
	users := w.names(in.Users[:min(len(in.Users), core.MaxNamedUsers)], "users", license.TraitUser)
	if !c.valid(w) {
		return
	}
	if named, ok := do(c, license.OpNamedUsers, &license.PutNamedUsers{By: c.by(), LicenseID: core.LicenseID(c.pathID), Users: users}); ok {
		c.sendNamedUsers(named)
	}
}
