package account

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"uuid"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// leaverRoutes returns the routes about one person: their groups, and what they hold and have made.
func leaverRoutes() []edge.Route {
	const view, manage = core.ActViewUsers, core.ActManageUsers
	return []edge.Route{
		{Method: "GET", Path: "/api/v1/users/{id}/groups", Name: "user_groups", On: edge.ForUsers, Action: view, Handle: serveUserGroups},
		{Method: "GET", Path: "/api/v1/leavers", Name: "leavers", On: edge.ForUsers, Action: view, Handle: serveLeavers},
		{Method: "GET", Path: "/api/v1/leavers/{id}", Name: "leaver", On: edge.ForUsers, Action: view, Handle: serveLeaver},
		{Method: "POST", Path: "/api/v1/leavers/{id}/offboard", Name: "leaver_offboard", On: edge.ForUsers, Action: manage, Handle: serveOffboard},
	}
}

// serveUserGroups handles GET /api/v1/users/{id}/groups.
func serveUserGroups(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	if g, ok := edge.Read(c, license.QueryUserGroups, &license.GetUserGroups{ID: core.UserID(c.PathID)}, o); ok {
		c.Send(fasthttp.StatusOK, struct {
			Provided []string `json:"provisioned"`
			Claimed  []string `json:"claimed"`
			StatedAt *string  `json:"claimed_at"`
			Unstated bool     `json:"groups_unstated"`
		}{append([]string{}, g.Provided...), append([]string{}, g.Claimed...), wire.TimeText(g.StatedMillis), g.User.GroupsUnstated})
	}
}

type shownLeaver struct {
	Name string `json:"name"`
	Held int64  `json:"held"`
	Made int64  `json:"made"`
}

// serveLeavers handles GET /api/v1/leavers.
func serveLeavers(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	list, ok := edge.Read(c, license.QueryLeavers, &license.ListLeavers{After: o.Cursor, Limit: o.Limit, NowMillis: c.Shard.Now().UnixMilli()}, o)
	if ok {
		c.Send(fasthttp.StatusOK, wire.NewPage(list.Items, list.Next, func(l *license.Leaver) shownLeaver { return shownLeaver(*l) }))
	}
}

type shownBelonging struct {
	Kind   license.BelongingKind `json:"kind"`
	ID     string                `json:"id"`
	Name   string                `json:"name"`
	Made   bool                  `json:"made"`
	Count  int64                 `json:"count,omitempty"`
	Others int64                 `json:"leases_of_others,omitempty"`
	UsedAt *string               `json:"last_used_at,omitempty"`
	Stays  bool                  `json:"stays"`
	Until  *string               `json:"until,omitempty"`
}

func showBelongings(items []license.Belonging) []shownBelonging {
	shown := make([]shownBelonging, len(items))
	for i := range items {
		b := &items[i]
		shown[i] = shownBelonging{b.Kind, b.ID, b.Name, b.Kind.Made(), b.Count, b.Others, wire.TimeText(b.UsedMillis), b.Stays, nil}
		if b.Stays {
			shown[i].Until = wire.TimeText(b.UntilMillis)
		}
	}
	return shown
}

// leaverNames returns the name in the path and the others of that person, in lower case.
func leaverNames(c *edge.Call, w *problem.Fields, also []string) []string {
	w.Check(len(also) >= core.MaxLeaverNames, "also", "has at most %d", core.MaxLeaverNames-1)
	w.Text("id", string(c.PathID), core.MaxUserLength)
	names := []string{core.LowerName(string(c.PathID))}
	for i, name := range also[:min(len(also), core.MaxLeaverNames)] {
		w.Text("also/"+strconv.Itoa(i), name, core.MaxUserLength)
		names = append(names, core.LowerName(name))
	}
	return names
}

// serveLeaver handles GET /api/v1/leavers/{id}.
func serveLeaver(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	var w problem.Fields
	var also []string
	for _, names := range c.HTTP.QueryArgs().PeekMulti("also") {
		also = append(also, strings.Split(string(names), ",")...)
	}
	ask := &license.ListBelongings{Names: leaverNames(c, &w, also), NowMillis: c.Shard.Now().UnixMilli()}
	if len(w) > 0 {
		name, _, _ := strings.Cut(strings.TrimPrefix(w[0].Pointer, "/"), "/")
		c.RefuseQuery(name, w[0].Detail, w[0].Args...)
	} else if list, ok := edge.Read(c, license.QueryBelongings, ask, o); ok && isSomebody(c, list) {
		c.Send(fasthttp.StatusOK, struct {
			Items   []shownBelonging `json:"items"`
			More    bool             `json:"more"`
			NoMaker int64            `json:"without_maker"`
		}{showBelongings(list.Items), list.More, list.NoMaker})
	}
}

// serveOffboard handles POST /api/v1/leavers/{id}/offboard.
func serveOffboard(c *edge.Call) {
	var in struct {
		Also []string        `json:"also"`
		End  []string        `json:"end"`
		Keep []string        `json:"keep"`
		Rest accounts.Choice `json:"rest"`
	}
	if !c.DecodeOptional(&in) {
		return
	}
	var w problem.Fields
	names := leaverNames(c, &w, in.Also)
	w.Check(!slices.Contains([]accounts.Choice{accounts.Undecided, accounts.End, accounts.Keep}, in.Rest), "rest", "must be end or keep")
	w.Check(len(in.End) > core.MaxBelongings, "end", "has at most %d", core.MaxBelongings)
	w.Check(len(in.Keep) > core.MaxBelongings, "keep", "has at most %d", core.MaxBelongings)
	choices := make(map[string]accounts.Choice)
	for _, id := range in.End {
		choices[id] = accounts.End
	}
	for i, id := range in.Keep {
		w.Check(choices[id] == accounts.End, "keep/"+strconv.Itoa(i), "is also in end")
		choices[id] = accounts.Keep
	}
	if !c.Valid(w) || !knowsAll(c, names, in.End, in.Keep, in.Rest) {
		return
	}
	done, written, err := accounts.Offboard(c.Context(), c.Shard, c.Tenant, &accounts.Offboarding{
		By: c.By(), Names: names, Choose: func(b *license.Belonging) accounts.Choice { return cmp.Or(choices[b.ID], in.Rest) },
	})
	if c.Changed(written, err) {
		c.Send(fasthttp.StatusOK, struct {
			Ended     []shownBelonging `json:"ended"`
			Kept      []shownBelonging `json:"kept"`
			Remaining []shownBelonging `json:"remaining"`
			More      bool             `json:"more"`
			NoMaker   int64            `json:"without_maker"`
		}{showBelongings(done.Ended), showBelongings(done.Kept), showBelongings(done.Remaining.Items), done.Remaining.More, done.Remaining.NoMaker})
	}
}

// isSomebody refuses a user's id in the path under which the tenant knows nothing.
func isSomebody(c *edge.Call, list *license.Belongings) bool {
	name := core.LowerName(string(c.PathID))
	if list.Known || len(list.Items) > 0 || !strings.HasPrefix(name, core.UserIDPrefix) || strings.Contains(name, "@") {
		return true
	}
	c.Refuse(problem.OfQuery(&shard.Refusal{Code: core.NotFound, Detail: core.WhyUserMissing.Text()}))
	return false
}

// leavesNoTrace reports whether an id can be that of a webhook, a service account or an invitation. Unlike keys, they are gone once they end.
func leavesNoTrace(id string) bool {
	kind, rest, _ := strings.Cut(id, "-")
	_, err := uuid.Parse(rest)
	return kind != "key" && err == nil
}

// knowsAll refuses ids that are slips, since the rest would take in what was meant. Of a person who has left, an earlier
// request may have ended or kept them.
func knowsAll(c *edge.Call, names, end, keep []string, rest accounts.Choice) bool {
	ask := &license.ListBelongings{Names: names, IDs: slices.Concat(end, keep), NowMillis: c.Shard.Now().UnixMilli()}
	list, ok := edge.Read(c, license.QueryBelongings, ask, edge.ListOptions{Read: shard.ReadOptions{Linearizable: true}})
	if !ok || !isSomebody(c, list) {
		return false
	}
	missing, foreign := make(map[string]bool), make(map[string]bool)
	for _, id := range list.Missing {
		missing[id] = true
	}
	for _, id := range list.Foreign {
		foreign[id] = true
	}
	const slip = "is nothing that this person answers for"
	var w problem.Fields
	for i, id := range end {
		w.Check(foreign[id] || missing[id] && !(list.Left && leavesNoTrace(id)), "end/"+strconv.Itoa(i), slip)
	}
	for i, id := range keep {
		w.Check(missing[id] || foreign[id] && rest == accounts.End && !list.Left, "keep/"+strconv.Itoa(i), slip)
	}
	return c.Valid(w)
}
