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
func (s *shownGroup) check(name string) (g license.Group, w problem.Fields) {
	g.Name = core.LowerName(name)
	w.Check(s.Name != "" && core.LowerName(s.Name) != g.Name, "name", "is not the one in the path")
	if len(s.Users)+len(s.Hosts)+len(s.EmailDomains)+len(s.SSOGroups) > core.MaxGroupEntries {
		w.Check(true, "users", "has, with the other lists, at most %d", core.MaxGroupEntries)
		return g, w
	}
	for i, text := range s.EmailDomains {
		domain, err := platform.NormalizeDomain(strings.TrimPrefix(strings.TrimSpace(text), "@"))
		w.Check(err != nil, "email_domains/"+strconv.Itoa(i), "must be the part of an address after the @, such as rd.mercedes.com")
		g.EmailDomains = append(g.EmailDomains, domain)
	}
	g.EmailDomains = slices.Compact(slices.Sorted(slices.Values(g.EmailDomains)))
	g.Users, g.Hosts = readNames(&w, s.Users, "users", license.TraitUser), readNames(&w, s.Hosts, "hosts", license.TraitHost)
	g.SSOGroups = readNames(&w, s.SSOGroups, "sso_groups", license.TraitGroup)
	return g, w
}

// readNames checks a list of names, and returns them as rules compare them: sorted, and each once.
func readNames(w *problem.Fields, sent []string, member string, by license.Trait) (names []string) {
	for i, name := range sent {
		w.Text(member+"/"+strconv.Itoa(i), name, core.MaxUserLength)
		names = append(names, ruleName(by, name))
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// serveGroups handles GET /api/v1/groups.
func serveGroups(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	if found, ok := edge.Read(c, license.QueryGroups, &license.ListByName{Cursor: o.Cursor, Limit: o.Limit}, o); ok {
		c.Send(fasthttp.StatusOK, wire.NewPage(found.Items, found.Next, showGroup))
	}
}

// serveGroup handles GET /api/v1/groups/{id}.
func serveGroup(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	if found, ok := edge.Read(c, license.QueryGroups, &license.ListByName{Name: core.LowerName(string(c.PathID))}, o); ok {
		c.Send(fasthttp.StatusOK, showGroup(&found.Items[0]))
	}
}

// servePutGroup handles PUT /api/v1/groups/{id}.
func servePutGroup(c *edge.Call) {
	var in shownGroup
	name, ok := pathName(c, "the group's name in the path")
	if !ok || !c.Decode(&in) {
		return
	}
	group, w := in.check(name)
	if !c.Valid(w) {
		return
	}
	if _, ok := edge.Do(c, license.OpGroup, &license.PutGroup{By: c.By(), Group: group}); ok {
		c.Send(fasthttp.StatusOK, showGroup(&group))
	}
}

// serveDeleteGroup handles DELETE /api/v1/groups/{id}.
func serveDeleteGroup(c *edge.Call) {
	group := license.Group{Name: core.LowerName(string(c.PathID))}
	if _, ok := edge.Do(c, license.OpGroup, &license.PutGroup{By: c.By(), Group: group, Delete: true}); ok {
		c.Done()
	}
}

type shownNamedUser struct {
	User         string  `json:"user"`
	Since        *string `json:"since"`
	ChangeableAt *string `json:"changeable_at"`
}

func sendNamedUsers(c *edge.Call, n *license.NamedUsers) {
	users := make([]shownNamedUser, len(n.Users))
	for i, u := range n.Users {
		users[i] = shownNamedUser{u.User, wire.TimeText(u.SinceMillis), wire.TimeText(u.SinceMillis + n.ChangeDays*wire.MillisPerDay)}
	}
	c.Send(fasthttp.StatusOK, struct {
		Max        int64            `json:"max"`
		ChangeDays int64            `json:"change_days"`
		Users      []shownNamedUser `json:"users"`
	}{n.Max, n.ChangeDays, users})
}

// serveNamedUsers handles GET /api/v1/licenses/{id}/named-users.
func serveNamedUsers(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	if named, ok := edge.Read(c, license.QueryNamedUsers, &license.ListByName{Name: string(c.PathID)}, o); ok {
		sendNamedUsers(c, named)
	}
}

// servePutNamedUsers handles PUT /api/v1/licenses/{id}/named-users.
func servePutNamedUsers(c *edge.Call) {
	var in struct {
		Users []string `json:"users"`
	}
	if !c.Decode(&in) {
		return
	}
	var w problem.Fields
	w.Check(in.Users == nil, "users", "is missing")
	w.Check(len(in.Users) > core.MaxNamedUsers, "users", "has at most %d", core.MaxNamedUsers)
	users := readNames(&w, in.Users[:min(len(in.Users), core.MaxNamedUsers)], "users", license.TraitUser)
	if !c.Valid(w) {
		return
	}
	if named, ok := edge.Do(c, license.OpNamedUsers, &license.PutNamedUsers{By: c.By(), LicenseID: core.LicenseID(c.PathID), Users: users}); ok {
		sendNamedUsers(c, named)
	}
}
