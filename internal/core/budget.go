package core

// CostAxis says by what a month's overage is broken down, and what a budget is for.
type CostAxis string

// The axes of costs.
const (
	CostByPerson     CostAxis = "person"     // the user of a checkout
	CostByKey        CostAxis = "key"        // its API key
	CostByProject    CostAxis = "project"    // its project
	CostByDepartment CostAxis = "department" // the department in its key's metadata
	CostByProduct    CostAxis = "product"    // the product that it asked for
	CostByVersion    CostAxis = "version"    // that product and its version
)

// OfProducts reports whether an axis says what ran, and not for whom. It has no budgets.
func (a CostAxis) OfProducts() bool { return a == CostByProduct || a == CostByVersion }

// CostAxes lists the axes that a budget can be for.
var CostAxes = []CostAxis{CostByPerson, CostByKey, CostByProject, CostByDepartment}

// Limits of budgets and breakdowns.
const (
	// MaxBudgets bounds a tenant's budgets (422).
	MaxBudgets = 2000
	// MaxBreakdownRows bounds the named rows of a breakdown; the others are summed up.
	MaxBreakdownRows = 5000
	// MaxCostMonths bounds the months that one request compares (422).
	MaxCostMonths = 24
)
