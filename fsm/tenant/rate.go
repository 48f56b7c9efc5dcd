package tenant

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	handle(license.OpLimitTenant, (*Machine).applyLimitTenant)
}

const actionTenantLimit = "tenant.limit"

// applyLimitTenant changes a tenant's limits. Checkouts already counted still count.
func (m *Machine) applyLimitTenant(t *tenant, p *license.LimitTenant) (*license.Ack, error) {
	switch detail := refuseSizes(p.Sizes); {
	case !p.By.Platform:
		return m.acked(core.ForbiddenRole, ""), nil
	case p.CheckoutsPerMinute < 0 || p.CheckoutsPerMinute > core.MaxRateLimit:
		return m.acked(core.InvalidField, core.WhyOutOfRange.In("checkouts_per_minute", 0, core.MaxRateLimit)), nil
	case detail != "":
		return m.acked(core.InvalidField, detail), nil
	}
	rated := !p.KeepRate && (m.state.checkoutLimit(t) != p.CheckoutsPerMinute || m.state.followsPlan(t))
	if resized := t.setSizes(p.Sizes); !resized && !rated {
		return m.acked(core.OK, ""), nil
	}
	if rated {
		t.checkoutsPerMinute, t.rateSet = p.CheckoutsPerMinute, m.store.Format() >= 3
		for _, k := range t.Keys.ByNumber {
			k.ForgetRefusals()
		}
	}
	m.state.touchTenant(t)
	m.entry = license.Audit{Action: actionTenantLimit, Result: audit.Success, Actor: audit.ActorPlatform, Address: p.By.Address}
	m.recordAudit(t)
	return m.acked(core.OK, ""), nil
}

// followsPlan reports whether a tenant's limit of checkouts is its plan's. That of a sign-up is, until an
// operator sets one. Earlier formats did not note that, so the number tells; and only sign-ups have a country.
func (s *state) followsPlan(t *tenant) bool {
	return t.checkoutsPerMinute == core.TenantCheckoutsPerMinute && !t.rateSet && t.country != "" && s.Pooling
}

// checkoutLimit returns the limit of all the tenant's keys together.
func (s *state) checkoutLimit(t *tenant) int64 {
	if t.plan == core.PlanEnterprise && s.followsPlan(t) {
		return core.EnterpriseCheckoutsPerMinute
	}
	return t.checkoutsPerMinute
}
