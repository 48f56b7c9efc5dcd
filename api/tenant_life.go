package api

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// lifeRoutes returns the routes for a tenant's plan and its deletion.
func lifeRoutes() []route {
	return []route{
		{method: "GET", path: "/api/v1/plan", name: "plan", on: forUsers, action: core.ActViewSettings, handle: (*call).servePlan},
		{method: "PATCH", path: "/api/v1/plan", name: "plan_change", on: forUsers, action: core.ActManageSettings, handle: (*call).serveChangePlan},
		{method: "GET", path: "/api/v1/deletion", name: "deletion", on: forUsers, action: core.ActDeleteTenant, handle: (*call).serveDeletion},
		{method: "POST", path: "/api/v1/deletion", name: "deletion_begin", on: forUsers, action: core.ActDeleteTenant, handle: (*call).serveDelete},
		{method: "DELETE", path: "/api/v1/deletion", name: "deletion_cancel", on: forUsers, action: core.ActDeleteTenant, handle: (*call).serveKeep},
	}
}

// shownUse is the use of a limit; a null Limit means that there is none.
type shownUse struct {
	Limit *int64 `json:"limit"`
	InUse int64  `json:"in_use"`
}

func showUse(limit, inUse int64) shownUse {
	if limit == core.Unlimited {
		return shownUse{nil, inUse}
	}
	return shownUse{&limit, inUse}
}

// shownLimits are a plan's limits and their use. In a plan_limit_exceeded problem, the refused
// request is not included.
type shownLimits struct {
	Plan    core.Plan `json:"plan"`
	Vendors shownUse  `json:"vendors"`
	Seats   shownUse  `json:"seats"`
}

func showLimits(u *license.PlanUse) shownLimits {
	return shownLimits{u.Plan, showUse(u.MaxVendors, u.Vendors), showUse(u.MaxSeats, u.Seats)}
}

// shownPlan is a tenant's plan. The price is null if it is agreed with each tenant.
type shownPlan struct {
	shownLimits
	Price     *json.Number      `json:"price_monthly"`
	Currency  core.Currency     `json:"currency"`
	Status    core.TenantStatus `json:"status"`
	AuditDays *int64            `json:"audit_days"`
}

// keptFor returns the days for which an audit log is kept, or nil for good.
func keptFor(days int64) *int64 {
	if days == 0 {
		return nil
	}
	return &days
}

func showPlan(t *license.TermsResult) shownPlan {
	shown := shownPlan{shownLimits: showLimits(&t.Use), Currency: core.PlanCurrency, Status: t.Status, AuditDays: keptFor(t.AuditDays)}
	if terms, known := t.Use.Plan.Terms(); known {
		shown.Price = planPrice(&terms)
	}
	return shown
}

// planPrice formats a plan's price with the decimals of its currency.
func planPrice(terms *core.PlanTerms) *json.Number {
	if terms.Custom {
		return nil
	}
	price := json.Number(fmt.Sprintf("%d.%02d", terms.FeeMinor/100, terms.FeeMinor%100))
	return &price
}

// servePlan handles GET /api/v1/plan.
func (c *call) servePlan() {
	o, ok := c.options()
	if !ok {
		return
	}
	if terms, ok := read(c, license.QueryTerms, &license.GetTerms{}, o); ok {
		c.send(fasthttp.StatusOK, showPlan(terms))
	}
}

// serveChangePlan handles PATCH /api/v1/plan.
func (c *call) serveChangePlan() {
	var in struct {
		Plan *core.Plan `json:"plan"`
	}
	if !c.decode(&in) {
		return
	}
	var w fieldErrors
	w.check(in.Plan == nil || !in.Plan.Valid(), "plan", mustBePlan)
	if !c.valid(w) {
		return
	}
	_, written, err := platform.ChangeTenant(c.context(), c.server.shard, c.tenant, platform.TenantChange{Plan: *in.Plan, Actor: string(c.user.User.ID)})
	if !c.changed(written, err) {
		return
	}
	terms, _, err := platform.Terms(c.context(), c.server.shard, c.tenant, shard.ReadOptions{Linearizable: true})
	if err != nil {
		c.fail(err)
		return
	}
	c.send(fasthttp.StatusOK, showPlan(&terms))
}

var mustBePlan = "must be one of " + strings.Join(core.PlanNames(), ", ")

// shownDeletion says whether a tenant is being deleted, and when its data will be gone.
type shownDeletion struct {
	TenantID  core.TenantID     `json:"tenant_id"`
	Status    core.TenantStatus `json:"status"`
	DeletesAt *string           `json:"deletes_at"`
}

func showDeletion(r *directory.LifeResult) shownDeletion {
	return shownDeletion{r.Tenant.ID, r.Tenant.Status, timeText(r.Life.DeleteMillis)}
}

// serveDeletion handles GET /api/v1/deletion.
func (c *call) serveDeletion() {
	life, fresh, err := platform.Life(c.context(), c.server.shard, c.tenant)
	if c.answered(&fresh, err) {
		c.send(fasthttp.StatusOK, showDeletion(&life))
	}
}

// serveDelete handles POST /api/v1/deletion. The body must name the tenant, to prevent
// accidental deletion.
func (c *call) serveDelete() {
	var in struct {
		TenantID core.TenantID `json:"tenant_id"`
	}
	if !c.decode(&in) {
		return
	}
	var w fieldErrors
	w.check(in.TenantID != c.tenant, "tenant_id", "must be the id of this tenant, to confirm that it is meant: "+string(c.tenant))
	if !c.valid(w) {
		return
	}
	if c.server.shard.Format() >= 2 && !c.user.Session.Fresh(c.server.shard.Now().UnixMilli()) { // older nodes can't confirm it
		c.refuse(decided(core.Unauthenticated, core.LayerKey, core.WhyProofMissing.Text(), ""))
		return
	}
	life, written, err := platform.ChangeTenant(c.context(), c.server.shard, c.tenant, platform.TenantChange{
		Status: core.TenantDeleting, Grace: c.server.cfg.DeletionGrace, Actor: string(c.user.User.ID),
	})
	if c.changed(written, err) {
		c.send(fasthttp.StatusAccepted, showDeletion(&life))
	}
}

// serveKeep handles DELETE /api/v1/deletion: it cancels the deletion.
func (c *call) serveKeep() {
	life, written, err := platform.ChangeTenant(c.context(), c.server.shard, c.tenant, platform.TenantChange{Cancel: true, Actor: string(c.user.User.ID)})
	if c.changed(written, err) {
		c.send(fasthttp.StatusOK, showDeletion(&life))
	}
}
