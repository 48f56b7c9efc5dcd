package api

import (
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// costRoutes returns the routes for a tenant's costs, budgets and overage rules.
func costRoutes() []route {
	view, manage := core.ActViewCosts, core.ActManageBilling
	return []route{
		{method: "GET", path: "/api/v1/costs", name: "costs", on: forUsers, action: view, handle: (*call).serveCosts},
		{method: "GET", path: "/api/v1/costs/breakdown", name: "cost_breakdown", on: forUsers, action: view, handle: (*call).serveCostBreakdown},
		{method: "GET", path: "/api/v1/costs/months", name: "cost_months", on: forUsers, action: view, handle: (*call).serveCostMonths},
		{method: "GET", path: "/api/v1/costs/next-use", name: "next_uses", on: forUsers, action: view, handle: (*call).serveNextUses},
		{method: "GET", path: "/api/v1/budgets", name: "budgets", on: forUsers, action: view, handle: (*call).serveBudgets},
		{method: "PUT", path: "/api/v1/budgets", name: "budget_put", on: forUsers, action: manage, handle: (*call).servePutBudget},
		{method: "DELETE", path: "/api/v1/budgets/{id}", name: "budget_delete", on: forUsers, action: manage, handle: (*call).serveDeleteBudget},
		{method: "GET", path: "/api/v1/settings", name: "settings", on: forUsers, action: core.ActViewSettings, handle: (*call).serveTenantSettings},
		{method: "PATCH", path: "/api/v1/settings", name: "settings_update", on: forUsers, action: core.ActManageSettings, handle: (*call).serveChangeTenantSettings},
	}
}

// period reads ?period=YYYY-MM; the default is the current month. If it returns false, the
// refusal has been sent.
func (c *call) period() (billing.Month, bool) {
	args := c.ctx.QueryArgs()
	if !args.Has("period") {
		return billing.DayAt(c.server.shard.Now().UnixMilli()).Month(), true
	}
	month, err := billing.ParseMonth(string(args.Peek("period")))
	if err != nil {
		c.refuseQuery("period", "must be a month such as 2025-11")
	}
	return month, err == nil
}

// refuseQuery refuses the request because of one query parameter.
func (c *call) refuseQuery(name, detail string) {
	c.refuseParameters([]body.FieldError{{Parameter: name, Detail: detail}})
}

// refuseParameters refuses the request because of several query parameters.
func (c *call) refuseParameters(invalid []body.FieldError) {
	c.refuse(&problem{code: core.InvalidField, detail: "the query has invalid parameters", invalid: invalid})
}

// serveCosts handles GET /api/v1/costs?period=YYYY-MM.
func (c *call) serveCosts() {
	o, ok := c.options()
	if !ok {
		return
	}
	period, ok := c.period()
	if !ok {
		return
	}
	costs, fresh, err := c.server.costs.Tenant(c.context(), c.tenant, period, o.read)
	if err == nil {
		c.out, err = costs.AppendJSON(c.out[:0])
	}
	if err != nil {
		c.fail(err)
		return
	}
	c.fresh(&fresh)
	c.reply(fasthttp.StatusOK)
}
