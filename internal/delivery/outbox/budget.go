package outbox

import (
	"encoding/json"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
)

// budgetLine is an entry in the payload of mail.budget.
type budgetLine struct {
	Axis     core.CostAxis `json:"by"`
	Name     string        `json:"name"`
	Percent  int           `json:"percent"`
	Spent    json.Number   `json:"spent"`
	Amount   json.Number   `json:"amount"`
	Currency string        `json:"currency"`
}

func (in *letter) budgets() notify.BudgetWarning {
	w := notify.BudgetWarning{TenantURL: in.TenantURL, Count: in.Count}
	for _, b := range in.Budgets {
		w.Budgets = append(w.Budgets, notify.ReachedBudget{
			Axis: b.Axis, Name: b.Name, Percent: b.Percent, Spent: b.Currency + " " + b.Spent.String(), Amount: b.Currency + " " + b.Amount.String(),
		})
	}
	return w
}
