package tenants

import (
	"encoding/json"
	"strings"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// lifeRoutes returns the routes for a tenant's plan and its deletion.
func (s *Service) lifeRoutes() []edge.Route {
	return []edge.Route{
		{Method: "GET", Path: "/api/v1/plan", Name: "plan", On: edge.ForUsers, Action: core.ActViewSettings, Handle: servePlan},
		{Method: "PATCH", Path: "/api/v1/plan", Name: "plan_change", On: edge.ForUsers, Action: core.ActManageSettings, Handle: serveChangePlan},
		{Method: "GET", Path: "/api/v1/deletion", Name: "deletion", On: edge.ForUsers, Action: core.ActDeleteTenant, Handle: serveDeletion},
		{Method: "POST", Path: "/api/v1/deletion", Name: "deletion_begin", On: edge.ForUsers, Action: core.ActDeleteTenant, Handle: s.serveDelete},
		{Method: "DELETE", Path: "/api/v1/deletion", Name: "deletion_cancel", On: edge.ForUsers, Action: core.ActDeleteTenant, Handle: serveKeep},
	}
}

// shownPlan is a tenant's plan. The price is null if it is agreed with each tenant.
type shownPlan struct {
	wire.ShownLimits
	Price     *json.Number       `json:"price_monthly"`
	Currency  core.Currency      `json:"currency"`
	Status    core.TenantStatus  `json:"status"`
	AuditDays *int64             `json:"audit_days"`
	Fee       wire.EnterpriseFee `json:"enterprise_fee,omitzero"`
}

func showPlan(t *license.TermsResult) shownPlan {
	shown := shownPlan{ShownLimits: wire.ShowLimits(&t.Use), Currency: core.PlanCurrency, Status: t.Status, AuditDays: wire.KeptFor(t.AuditDays)}
	if terms, known := t.Use.Plan.Terms(); known {
		shown.Price = wire.PlanPrice(&terms)
	}
	return shown
}

// sendPlan replies with the plan, and with what the enterprise plan costs or would.
func sendPlan(c *edge.Call, t *license.TermsResult, r *directory.LifeResult) {
	shown, fees, nowMillis := showPlan(t), r.Life.Fees, c.Shard.Now().UnixMilli()
	if plan := core.Plan(r.Tenant.Plan); plan != core.PlanEnterprise {
		fees = r.Life.FeesIfChosen(plan, nowMillis)
	}
	if !c.NoSignUps() || core.Plan(r.Tenant.Plan) == core.PlanEnterprise { // or it would be an offer
		shown.Fee = wire.ShowEnterpriseFee(&r.Life, fees, nowMillis)
	}
	c.Send(fasthttp.StatusOK, shown)
}

// servePlan handles GET /api/v1/plan.
func servePlan(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	life, ok := edge.ReadDirectory(c, directory.QueryLife, &directory.GetTenant{ID: c.Tenant}, o)
	if !ok {
		return
	}
	if terms, ok := edge.Read(c, license.QueryTerms, &license.GetTerms{}, o); ok {
		sendPlan(c, terms, life)
	}
}

// serveChangePlan handles PATCH /api/v1/plan.
func serveChangePlan(c *edge.Call) {
	if c.NoSignUps() {
		c.Refuse(&problem.Problem{Code: core.ForbiddenRole, Detail: "on this server, only the operator changes plans"})
		return
	}
	var in struct {
		Plan *core.Plan `json:"plan"`
	}
	if !c.Decode(&in) {
		return
	}
	var w problem.Fields
	w.Check(in.Plan == nil || !in.Plan.Valid(), "plan", "must be one of %s", strings.Join(core.PlanNames(), ", "))
	if !c.Valid(w) {
		return
	}
	life, written, err := platform.ChangeTenant(c.Context(), c.Shard, c.Tenant, platform.TenantChange{Plan: *in.Plan, Chosen: true, Actor: string(c.User.User.ID)})
	if !c.Changed(written, err) {
		return
	}
	terms, _, err := platform.Terms(c.Context(), c.Shard, c.Tenant, shard.ReadOptions{Linearizable: true})
	if err != nil {
		c.Fail(err)
		return
	}
	sendPlan(c, &terms, &life)
}

// shownDeletion says whether a tenant is being deleted, and when its data will be gone.
type shownDeletion struct {
	TenantID  core.TenantID     `json:"tenant_id"`
	Status    core.TenantStatus `json:"status"`
	DeletesAt *string           `json:"deletes_at"`
}

func showDeletion(r *directory.LifeResult) shownDeletion {
	return shownDeletion{r.Tenant.ID, r.Tenant.Status, wire.TimeText(r.Life.DeleteMillis)}
}

// serveDeletion handles GET /api/v1/deletion.
func serveDeletion(c *edge.Call) {
	life, fresh, err := platform.Life(c.Context(), c.Shard, c.Tenant)
	if c.Answered(&fresh, err) {
		c.Send(fasthttp.StatusOK, showDeletion(&life))
	}
}

// serveDelete handles POST /api/v1/deletion. The body must name the tenant, to prevent
// accidental deletion.
func (s *Service) serveDelete(c *edge.Call) {
	var in struct {
		TenantID core.TenantID `json:"tenant_id"`
	}
	if !c.Decode(&in) {
		return
	}
	var w problem.Fields
	w.Check(in.TenantID != c.Tenant, "tenant_id", "must be the id of this tenant, to confirm that it is meant: %s", string(c.Tenant))
	if !c.Valid(w) {
		return
	}
	if !c.User.Session.Fresh(c.Shard.Now().UnixMilli()) {
		c.Refuse(problem.OfDecision(core.Unauthenticated, core.LayerKey, core.WhyProofMissing.Text(), ""))
		return
	}
	life, written, err := platform.ChangeTenant(c.Context(), c.Shard, c.Tenant, platform.TenantChange{
		Status: core.TenantDeleting, Grace: s.cfg.DeletionGrace, Actor: string(c.User.User.ID),
	})
	if c.Changed(written, err) {
		c.Send(fasthttp.StatusAccepted, showDeletion(&life))
	}
}

// serveKeep handles DELETE /api/v1/deletion: it cancels the deletion.
func serveKeep(c *edge.Call) {
	life, written, err := platform.ChangeTenant(c.Context(), c.Shard, c.Tenant, platform.TenantChange{Cancel: true, Actor: string(c.User.User.ID)})
	if c.Changed(written, err) {
		c.Send(fasthttp.StatusOK, showDeletion(&life))
	}
}
