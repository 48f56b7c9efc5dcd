package core

// Plan is a tenant's plan.
type Plan string

// The plans, smallest first.
const (
	PlanFree         Plan = "free"
	PlanStartup      Plan = "startup"
	PlanProfessional Plan = "professional"
	PlanEnterprise   Plan = "enterprise"
)

// DefaultPlan is the plan of tenants created without one.
const DefaultPlan = PlanEnterprise

// PlanCurrency is the currency of plan fees.
const PlanCurrency Currency = "USD"

// MaxPlanFeeMinor bounds the monthly fee that an operator sets for a tenant (422 invalid_field).
const MaxPlanFeeMinor = 10_000_000_00

// Unlimited as a limit means that there is none.
const Unlimited int64 = -1

// PlanTerms describe what a plan allows and costs.
type PlanTerms struct {
	Plan Plan
	// MaxVendors and MaxSeats bound a tenant's licenses that are neither revoked nor expired:
	// the number of their vendors, and the most seats that can be in use at any one
	// time, now or in the future (see license.PlanCount).
	MaxVendors int64
	MaxSeats   int64
	// FeeMinor is the fee per calendar month in minor units of PlanCurrency. For a Custom plan
	// the fee is agreed with each tenant.
	FeeMinor int64
	Custom   bool
	Support  string
	// AuditDays is for how long the audit log is kept; 0: for good.
	AuditDays int64
}

// plans is the table of all plans.
var plans = []PlanTerms{
	{Plan: PlanFree, MaxVendors: 1, MaxSeats: 10, FeeMinor: 0, Support: "community support", AuditDays: 90},
	{Plan: PlanStartup, MaxVendors: 3, MaxSeats: 100, FeeMinor: 49_00, Support: "email support", AuditDays: 365},
	{Plan: PlanProfessional, MaxVendors: 10, MaxSeats: 1000, FeeMinor: 199_00, Support: "priority support", AuditDays: 3 * 365},
	{Plan: PlanEnterprise, MaxVendors: Unlimited, MaxSeats: Unlimited, Custom: true, Support: "SLA, dedicated support, on-call"},
}

// Plans returns all plans, smallest first.
func Plans() []PlanTerms { return append([]PlanTerms(nil), plans...) }

// HighestListFee returns the monthly fee of the dearest plan that has a fixed one.
func HighestListFee() (minor int64) {
	for i := range plans {
		minor = max(minor, plans[i].FeeMinor)
	}
	return minor
}

// PlanFor returns the smallest plan that takes so many seats of one vendor.
func PlanFor(seats int64) Plan {
	for i := range plans {
		if plans[i].Allow(1, seats) {
			return plans[i].Plan
		}
	}
	return PlanEnterprise
}

// PlanNames returns the names of all plans, smallest first.
func PlanNames() []string {
	names := make([]string, len(plans))
	for i := range plans {
		names[i] = string(plans[i].Plan)
	}
	return names
}

// Terms returns what a plan allows and costs, or false if p is not a plan.
func (p Plan) Terms() (PlanTerms, bool) {
	for i := range plans {
		if plans[i].Plan == p {
			return plans[i], true
		}
	}
	return PlanTerms{}, false
}

// Valid reports whether p is one of the plans.
func (p Plan) Valid() bool {
	_, known := p.Terms()
	return known
}

// Allow reports whether the plan allows so many vendors and seats.
func (t *PlanTerms) Allow(vendors, seats int64) bool {
	return (t.MaxVendors == Unlimited || vendors <= t.MaxVendors) && (t.MaxSeats == Unlimited || seats <= t.MaxSeats)
}
