package wire

import (
	"encoding/json"
	"fmt"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// planView is a plan in replies. null means no limit, or a price agreed with each tenant.
type planView struct {
	Plan       core.Plan     `json:"plan"`
	MaxVendors *int64        `json:"max_vendors"`
	MaxSeats   *int64        `json:"max_seats"`
	Price      *json.Number  `json:"price_monthly"`
	Currency   core.Currency `json:"currency"`
	Support    string        `json:"support"`
	AuditDays  *int64        `json:"audit_days"`
}

// ShowPlans lists all plans, smallest first.
func ShowPlans() Page[planView] {
	return NewPage(core.Plans(), "", func(t *core.PlanTerms) planView {
		return planView{
			t.Plan, showUse(t.MaxVendors, 0).Limit, showUse(t.MaxSeats, 0).Limit, PlanPrice(t), core.PlanCurrency, t.Support, KeptFor(t.AuditDays),
		}
	})
}

// shownUse is the use of a limit; a null Limit means that there is none.
type shownUse struct {
	Limit *int64 `json:"limit"`
	InUse int64  `json:"in_use"`
}

func showUse(limit, inUse int64) shownUse {
	if limit == core.Unlimited {
		return shownUse{nil, inUse}
	}
	return shownUse{&limit, inUse}
}

// ShownLimits are a plan's limits and their use. In a plan_limit_exceeded problem, the refused
// request is not included.
type ShownLimits struct {
	Plan    core.Plan `json:"plan"`
	Vendors shownUse  `json:"vendors"`
	Seats   shownUse  `json:"seats"`
}

// ShowLimits shows the limits of a plan, and how much of them is used.
func ShowLimits(u *license.PlanUse) ShownLimits {
	return ShownLimits{u.Plan, showUse(u.MaxVendors, u.Vendors), showUse(u.MaxSeats, u.Seats)}
}

// KeptFor returns the days for which an audit log is kept, or nil for good.
func KeptFor(days int64) *int64 {
	if days == 0 {
		return nil
	}
	return &days
}

// PlanPrice formats a plan's price with the decimals of its currency.
func PlanPrice(terms *core.PlanTerms) *json.Number {
	if terms.Custom {
		return nil
	}
	price := json.Number(fmt.Sprintf("%d.%02d", terms.FeeMinor/100, terms.FeeMinor%100))
	return &price
}
