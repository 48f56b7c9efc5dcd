package tenant

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// planUse compares a tenant's usage with a plan's limits, as if the licenses in with were
// added and the one in without (nil: none) removed. A tenant without a plan has no limits.
func (s *state) planUse(t *tenant, plan core.Plan, without *supply, with ...*license.License) license.PlanUse {
	u := license.PlanUse{Plan: plan, MaxVendors: core.Unlimited, MaxSeats: core.Unlimited}
	if terms, known := plan.Terms(); known {
		u.MaxVendors, u.MaxSeats = terms.MaxVendors, terms.MaxSeats
	}
	var c planCount
	for _, l := range t.licenseByNumber {
		if l != without {
			c.add(&l.License, s.clock)
		}
	}
	for _, l := range with {
		c.add(l, s.clock)
	}
	u.Vendors, u.Seats = int64(len(c.vendors)), c.peak()
	return u
}

// planCount counts vendors, and seats over time.
type planCount struct {
	vendors map[core.VendorID]bool
	changes []seatChange
}

// seatChange is the change in the number of seats at a point in time.
type seatChange struct{ at, seats int64 }

func (c *planCount) add(l *license.License, clock int64) {
	end := l.EndMillis
	if l.AutoRenew {
		end = 0 // it continues past that date
	}
	if l.Status == core.LicenseRevoked || (end != 0 && end <= clock) {
		return
	}
	if c.vendors == nil {
		c.vendors = make(map[core.VendorID]bool)
	}
	c.vendors[l.VendorID] = true
	seats := max(l.Total, l.Raise.NextTotal)
	c.changes = append(c.changes, seatChange{max(clock, l.StartMillis), seats})
	if end != 0 {
		c.changes = append(c.changes, seatChange{end, -seats})
	}
}

// peak returns the highest number of seats at any one time. A license and the renewal that
// follows it are not added together.
func (c *planCount) peak() (most int64) {
	slices.SortFunc(c.changes, func(a, b seatChange) int { return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.seats, b.seats)) })
	var seats int64
	for _, change := range c.changes {
		seats += change.seats
		most = max(most, seats)
	}
	return most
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
func (s *state) overPlan(t *tenant, without *supply, with ...*license.License) (before, after license.PlanUse, over bool) {
	if terms, known := t.plan.Terms(); !known || (terms.MaxVendors == core.Unlimited && terms.MaxSeats == core.Unlimited) {
		return before, after, false
	}
	if after = s.planUse(t, t.plan, without, with...); !exceedsPlan(&after) {
		return before, after, false
	}
	before = s.planUse(t, t.plan, nil)
	return before, after, after.Vendors > before.Vendors || after.Seats > before.Seats
}

func (m *Machine) refuseOverPlan(t *tenant, before, after license.PlanUse) *license.Ack {
	m.ack = license.Ack{Code: core.PlanLimitExceeded, Detail: planDetail(&after, t.name), Use: before}
	return &m.ack
}
