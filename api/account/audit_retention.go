package account

import (
	"encoding/json"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// shownRetention is for how long audit records are kept. Days that are null set no limit.
type shownRetention struct {
	Days          *int64  `json:"days"`
	PlanDays      *int64  `json:"plan_days"`
	EffectiveDays *int64  `json:"effective_days"`
	Deleted       int64   `json:"deleted_records"`
	NextDeletion  *string `json:"next_deletion_at"`
}

func showRetention(r *license.Retention) shownRetention {
	shown := shownRetention{Deleted: r.Deleted}
	if r.PlanDays > 0 {
		shown.PlanDays, shown.EffectiveDays = &r.PlanDays, &r.PlanDays
	}
	if r.Days > 0 {
		shown.Days, shown.NextDeletion = &r.Days, wire.TimeText(r.DueMillis)
		if r.PlanDays == 0 || r.Days < r.PlanDays {
			shown.EffectiveDays = &r.Days
		}
	}
	return shown
}

// serveRetention handles GET /api/v1/audit/retention.
func serveRetention(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	if r, ok := edge.Read(c, license.QueryRetention, &fsm.Nothing{}, o); ok {
		c.Send(fasthttp.StatusOK, showRetention(r))
	}
}

// serveSetRetention handles PUT /api/v1/audit/retention.
func serveSetRetention(c *edge.Call) {
	var in struct {
		Days json.RawMessage `json:"days"` // null is a choice, a missing member is not
	}
	if !c.Decode(&in) {
		return
	}
	set := &license.SetRetention{By: c.By()}
	if string(in.Days) != "null" {
		if len(in.Days) > 0 && in.Days[0] >= '0' && in.Days[0] <= '9' {
			if days, whole := body.Integer(in.Days); whole {
				set.Days = days
			}
		}
		var w problem.Fields
		w.Check(set.Days < core.MinRetentionDays || set.Days > core.MaxRetentionDays, "days",
			"must be %d to %d, or null for as long as the plan keeps records", core.MinRetentionDays, core.MaxRetentionDays)
		if !c.Valid(w) {
			return
		}
	}
	if r, ok := edge.Do(c, license.OpRetention, set); ok {
		c.Send(fasthttp.StatusOK, showRetention(r))
	}
}
