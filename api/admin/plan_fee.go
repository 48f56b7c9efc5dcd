package admin

import (
	"encoding/json"
	"net/http"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// enterpriseView is what the enterprise plan costs a tenant.
type enterpriseView struct {
	TenantID core.TenantID      `json:"tenant_id"`
	Company  string             `json:"company"`
	Fee      wire.EnterpriseFee `json:"enterprise_fee"`
}

func (s *Server) showEnterprise(r *directory.LifeResult) enterpriseView {
	return enterpriseView{r.Tenant.ID, r.Tenant.Company, wire.ShowEnterpriseFee(&r.Life, r.Life.Fees, s.shard.Now().UnixMilli())}
}

// enterpriseFee handles GET /v1/tenants/{tenant}/enterprise-fee.
func (c *Call) enterpriseFee() error {
	life, fresh, err := platform.Life(c.R.Context(), c.server.shard, core.TenantID(c.R.PathValue("tenant")))
	if err != nil {
		return err
	}
	c.Fresh(fresh)
	return c.Reply(http.StatusOK, c.server.showEnterprise(&life))
}

// setEnterpriseFee handles PUT /v1/tenants/{tenant}/enterprise-fee.
func (c *Call) setEnterpriseFee() error {
	var in struct {
		Price *json.RawMessage `json:"price_monthly"`
	}
	if err := c.decode(&in); err != nil {
		return err
	}
	if in.Price == nil {
		return problem.InvalidMember("/price_monthly", "is missing")
	}
	fee, err := core.ParseMoney(string(*in.Price), core.PlanCurrency)
	if err != nil {
		return problem.InvalidMember("/price_monthly", err.Error())
	}
	id := c.R.PathValue("tenant")
	var life directory.LifeResult
	var w shard.Written
	err = c.Logged("tenant.enterprise_fee", changed(id, "price_monthly", fee.String()), func() (err error) {
		life, w, err = platform.SetPlanFee(c.R.Context(), c.server.shard, core.TenantID(id), fee.Minor, actorOperator)
		return err
	})
	if err != nil {
		return err
	}
	c.W.Header().Set(wire.HeaderApplied, w.Applied)
	return c.Reply(http.StatusOK, c.server.showEnterprise(&life))
}

// listUnpriced handles GET /v1/billing/unpriced.
func (c *Call) listUnpriced() error {
	limit, cursor, err := c.Listed()
	if err != nil {
		return err
	}
	page, fresh, err := shard.ReadDirectory(c.R.Context(), c.server.shard, directory.QueryUnpriced, &directory.List{Cursor: cursor, Limit: limit}, c.ReadOptions())
	if err != nil {
		return err
	}
	c.Fresh(fresh)
	return c.Reply(http.StatusOK, wire.NewPage(page.Items, string(page.Next), c.server.showEnterprise))
}
