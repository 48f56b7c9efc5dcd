package admin

import (
	"net/http"
	"strings"
	"time"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// actorOperator is recorded in the audit log for actions of operators.
const actorOperator = "operator"

// changeTenant applies a change to a tenant and replies with the result. members is what the log
// says of it, as in changed.
func (c *Call) changeTenant(status int, action string, change platform.TenantChange, members ...string) error {
	change.Actor = actorOperator
	id := c.R.PathValue("tenant")
	var life directory.LifeResult
	var w shard.Written
	err := c.Logged(action, changed(id, members...), func() (err error) {
		life, w, err = platform.ChangeTenant(c.R.Context(), c.server.shard, core.TenantID(id), change)
		return err
	})
	if w.Applied != "" {
		c.W.Header().Set(wire.HeaderApplied, w.Applied)
	}
	if err != nil {
		return err
	}
	return c.Reply(status, c.server.showChanged(&life))
}

// changedView is a tenant after a change.
type changedView struct {
	tenantView
	DeletesAt *string `json:"deletes_at"`
}

func (s *Server) showChanged(r *directory.LifeResult) changedView {
	return changedView{s.showTenant(&r.Tenant), wire.TimeText(r.Life.DeleteMillis)}
}

// setTenant handles PATCH /v1/tenants/{tenant}: it changes the plan, or suspends or
// reactivates the tenant.
func (c *Call) setTenant() error {
	var in struct {
		Plan   core.Plan         `json:"plan"`
		Status core.TenantStatus `json:"status"`
	}
	if err := c.decode(&in); err != nil {
		return err
	}
	switch {
	case in.Plan != "" && !in.Plan.Valid():
		return problem.InvalidMember("/plan", "must be one of %s", strings.Join(core.PlanNames(), ", "))
	case in.Status != "" && in.Status != core.TenantActive && in.Status != core.TenantSuspended:
		return problem.InvalidMember("/status", "must be active or suspended")
	}
	change := platform.TenantChange{Plan: in.Plan, Status: in.Status}
	return c.changeTenant(http.StatusOK, "tenant.change", change, "plan", string(in.Plan), "status", string(in.Status))
}

// deleteTenant handles POST /v1/tenants/{tenant}/deletion. The body may set the grace period,
// during which the deletion can be canceled.
func (c *Call) deleteTenant() error {
	in := struct {
		GraceSeconds *int64 `json:"grace_seconds"`
	}{}
	if c.R.ContentLength != 0 {
		if err := c.decode(&in); err != nil {
			return err
		}
	}
	grace := c.server.cfg.DeletionGrace
	if in.GraceSeconds != nil {
		if *in.GraceSeconds < 0 || *in.GraceSeconds > int64(core.MaxDeletionGrace/time.Second) {
			return problem.InvalidMember("/grace_seconds", "must be 0 to a year")
		}
		grace = time.Duration(*in.GraceSeconds) * time.Second
	}
	change := platform.TenantChange{Status: core.TenantDeleting, Grace: grace}
	return c.changeTenant(http.StatusAccepted, "tenant.delete", change, "grace", grace.String())
}

// keepTenant handles DELETE /v1/tenants/{tenant}/deletion: it cancels the deletion.
func (c *Call) keepTenant() error {
	return c.changeTenant(http.StatusOK, "tenant.keep", platform.TenantChange{Cancel: true})
}

// listPlans handles GET /v1/plans.
func (c *Call) listPlans() error {
	return c.Reply(http.StatusOK, wire.ShowPlans())
}
