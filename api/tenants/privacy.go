package tenants

import (
	"crypto/rand"
	"slices"
	"strconv"
	"strings"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// privacyRoutes returns the routes about personal data.
func privacyRoutes() []edge.Route {
	return []edge.Route{
		{Method: "GET", Path: "/api/v1/privacy", Name: "privacy", On: edge.ForUsers, Action: core.ActViewLeases, Handle: servePrivacy},
		{Method: "PATCH", Path: "/api/v1/privacy", Name: "privacy_update", On: edge.ForUsers, Action: core.ActManageOwners, Handle: serveChangePrivacy},
		{Method: "GET", Path: "/api/v1/privacy/export", Name: "person_export", On: edge.ForUsers, Action: core.ActViewAudit, Handle: serveExportPerson},
		{Method: "GET", Path: "/api/v1/privacy/erasures", Name: "erasures", On: edge.ForUsers, Action: core.ActViewAudit, Handle: serveErasures},
		{Method: "POST", Path: "/api/v1/privacy/erasures", Name: "person_erase", On: edge.ForUsers, Action: core.ActDeleteTenant, Handle: serveErase},
	}
}

type shownPrivacy struct {
	Names core.Circle `json:"names"`
	Idle  core.Circle `json:"idle_times"`
}

// privacyNow reads who sees what. If it returns false, the refusal has been sent.
func privacyNow(c *edge.Call, o edge.ListOptions) (license.Privacy, bool) {
	r, ok := edge.Read(c, license.QueryPrivacy, &fsm.Nothing{}, o)
	if !ok {
		return license.Privacy{}, false
	}
	return r.Privacy, true
}

// seesNames reports whether the caller sees other people's names. If ok is false, the refusal has been sent.
func seesNames(c *edge.Call, o edge.ListOptions) (sees, ok bool) {
	if core.CircleAdministrators.Has(c.User.User.Role) {
		return true, true
	}
	p, ok := privacyNow(c, o)
	return ok && p.Names.Has(c.User.User.Role), ok
}

// withholdNames takes other people out of an alert, for a user who does not see names.
func withholdNames(a *license.Alert, circle core.Circle, u *license.User) {
	if circle.Has(u.Role) || strings.EqualFold(a.User, u.Email) { // a holder learns who asks
		return
	}
	if a.User, a.Hostname, a.KeyID = "", "", ""; a.Asker != u.Email && strings.Contains(a.Asker, "@") {
		a.Asker = ""
	}
}

// recordsFor returns audit records as they become events for users who may read the audit log, or not, and whether any differs.
func recordsFor(audits bool, p license.Privacy, all []license.Audit) (shown []license.Audit, differ bool) {
	role := core.RoleViewer
	if audits {
		role = core.RoleAdmin
	}
	for _, a := range all {
		before := a
		if a.Action == "reclaim" && !p.Idle.Has(role) {
			a.Action = "release"
		}
		if !p.Names.Has(role) {
			a.User, a.Hostname, a.KeyID = "", "", ""
		}
		kept := audits || !alertRule(&a).Confidential()
		if differ = differ || !kept || a != before; kept {
			shown = append(shown, a)
		}
	}
	return shown, differ
}

// servePrivacy handles GET /api/v1/privacy.
func servePrivacy(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	if p, ok := privacyNow(c, o); ok {
		c.Send(fasthttp.StatusOK, shownPrivacy(p))
	}
}

// serveChangePrivacy handles PATCH /api/v1/privacy.
func serveChangePrivacy(c *edge.Call) {
	var in struct {
		Names *core.Circle `json:"names"`
		Idle  *core.Circle `json:"idle_times"`
	}
	if !c.Decode(&in) {
		return
	}
	set := &license.SetPrivacy{By: c.By()}
	var w problem.Fields
	if in.Names != nil {
		set.Privacy.Names = *in.Names
		w.Check(!slices.Contains(core.Circles, *in.Names) || *in.Names == core.CircleNobody, "names", "must be everyone, users or administrators")
	}
	if in.Idle != nil {
		set.Privacy.Idle = *in.Idle
		w.Check(!slices.Contains(core.Circles, *in.Idle), "idle_times", "must be everyone, users, administrators or nobody")
	}
	if !c.Valid(w) {
		return
	}
	if r, ok := edge.Do(c, license.OpPrivacy, set); ok {
		c.Send(fasthttp.StatusOK, shownPrivacy(r.Privacy))
	}
}

// checkPerson checks the names and hostnames by which a request knows a person.
func checkPerson(w *problem.Fields, names, hostnames []string) license.Person {
	w.Check(len(names) == 0, "names", "is required")
	for i, texts := range [][]string{names, hostnames} {
		member := [...]string{"names", "hostnames"}[i]
		w.Check(len(texts) > core.MaxPersonNames, member, "has at most %d", core.MaxPersonNames)
		for j, text := range texts[:min(len(texts), core.MaxPersonNames)] {
			at := member + "/" + strconv.Itoa(j)
			w.Text(at, core.PlainName(text), core.MaxUserLength)
			w.Check(strings.Contains(text, "*"), at, "must be a whole name, without *")
		}
	}
	return license.Person{Names: names, Hostnames: hostnames}
}

// shownErasure is an erasure in replies.
type shownErasure struct {
	ID         uint64  `json:"erasure_id,string"`
	Status     string  `json:"status"`
	StartedAt  *string `json:"started_at"`
	FinishedAt *string `json:"finished_at"`
	Records    int64   `json:"audit_records"`
	Hidden     int64   `json:"hidden_records"`
	Borrowed   int     `json:"borrowed_leases"`
}

func showErasure(e *license.Erasure) shownErasure {
	status := "running"
	if e.DoneMillis != 0 {
		status = "done"
	} else if e.ErasedMillis != 0 && len(e.Borrowed) > 0 {
		status = "waiting"
	}
	return shownErasure{e.Number, status, wire.TimeText(e.StartedMillis), wire.TimeText(e.DoneMillis), e.Records, e.Hidden, len(e.Borrowed)}
}

// serveErasures handles GET /api/v1/privacy/erasures.
func serveErasures(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	if page, ok := edge.Read(c, license.QueryErasures, &license.ListErasures{Cursor: o.Cursor, Limit: o.Limit}, o); ok {
		c.Send(fasthttp.StatusOK, wire.NewPage(page.Items, page.Next, showErasure))
	}
}

// serveErase handles POST /api/v1/privacy/erasures.
func serveErase(c *edge.Call) {
	var in struct {
		Names     []string `json:"names"`
		Hostnames []string `json:"hostnames"`
		LiftRules bool     `json:"lift_rules"`
	}
	if !c.Decode(&in) {
		return
	}
	var w problem.Fields
	erase := &license.Erase{By: c.By(), Person: checkPerson(&w, in.Names, in.Hostnames), LiftRules: in.LiftRules}
	if !c.Valid(w) {
		return
	}
	_, _ = rand.Read(erase.Salt[:]) // it never fails
	if r, ok := edge.Do(c, license.OpErase, erase); ok {
		c.Send(fasthttp.StatusAccepted, showErasure(&r.Erasure))
	}
}
