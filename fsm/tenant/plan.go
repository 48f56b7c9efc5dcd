package tenant

import (
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// planUse compares a tenant's usage with a plan's limits, as if the licenses in with were
// added and the one in without (nil: none) removed. A tenant without a plan has no limits.
func (s *state) planUse(f fsm.Format, t *tenant, plan core.Plan, without *supply.License, with ...*license.License) license.PlanUse {
	u := license.PlanUse{Plan: plan, MaxVendors: core.Unlimited, MaxSeats: core.Unlimited}
	if terms, known := plan.Terms(); known {
		u.MaxVendors, u.MaxSeats = terms.MaxVendors, terms.MaxSeats
	}
	var c license.PlanCount
	add := func(l *license.License) {
		terms, weights := l.Terms, l.Seats.Weights
		terms.Total = max(l.Total, l.Raise.NextTotal)
		if f < 4 { // units counted as seats
			weights = ""
		}
		if l.Status != core.LicenseRevoked {
			c.Add(l.VendorID, l.ProductID, &terms, weights, !l.AddOn && f >= 6, s.Now)
		}
	}
	for _, l := range t.LicenseByNumber {
		if l != without {
			add(&l.License)
		}
	}
	for _, l := range with {
		add(l)
	}
	u.Vendors, u.Seats = c.Count()
	return u
}

// exceedsPlan reports whether the usage exceeds the plan's limits.
func exceedsPlan(u *license.PlanUse) bool {
	limits := core.PlanTerms{MaxVendors: u.MaxVendors, MaxSeats: u.MaxSeats}
	return !limits.Allow(u.Vendors, u.Seats)
}

// planDetail returns the Reason that says which limit would be exceeded.
func planDetail(u *license.PlanUse, id core.TenantID) string {
	if u.MaxVendors != core.Unlimited && u.Vendors > u.MaxVendors {
		return core.WhyPlanVendorsExceeded.Text(u.Plan, id, u.MaxVendors, u.Vendors)
	}
	return core.WhyPlanSeatsExceeded.Text(u.Plan, id, u.MaxSeats, u.Seats)
}

// overPlan checks whether adding licenses, or replacing the one in without, would exceed a
// limit of the tenant's plan. A change that doesn't increase the usage is always allowed. It
// returns the usage before and after the change.
func (s *state) overPlan(f fsm.Format, t *tenant, without *supply.License, with ...*license.License) (before, after license.PlanUse, over bool) {
	if terms, known := t.plan.Terms(); !known || (terms.MaxVendors == core.Unlimited && terms.MaxSeats == core.Unlimited) {
		return before, after, false
	}
	if after = s.planUse(f, t, t.plan, without, with...); !exceedsPlan(&after) {
		return before, after, false
	}
	before = s.planUse(f, t, t.plan, nil)
	return before, after, after.Vendors > before.Vendors || after.Seats > before.Seats
}

func (m *Machine) refuseOverPlan(t *tenant, before, after license.PlanUse) *license.Ack {
	m.ack = license.Ack{Code: core.PlanLimitExceeded, Detail: planDetail(&after, t.name), Use: before}
	return &m.ack
}
