package tenants

import (
	"encoding/json"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

type shownBudget struct {
	BudgetID string        `json:"budget_id"`
	By       core.CostAxis `json:"by"`
	ID       string        `json:"id"`
	Name     string        `json:"name"`
	Currency core.Currency `json:"currency"`
	Amount   json.Number   `json:"amount"`
	Spent    json.Number   `json:"spent"`
	Percent  json.Number   `json:"percent"`
}

func showBudget(u *invoicing.BudgetUse) shownBudget {
	b := &u.Budget
	percent := new(big.Int).Mul(big.NewInt(max(0, u.Spent)), big.NewInt(100))
	return shownBudget{
		strconv.FormatUint(b.Number, 10), b.Axis, billing.NamedRow(b.Axis, b.Name, b.Currency).ID, u.Label, b.Currency,
		costNumber(b.Minor, b.Currency), costNumber(u.Spent, b.Currency), json.Number(percent.Div(percent, big.NewInt(max(1, b.Minor))).String()),
	}
}

// serveBudgets handles GET /api/v1/budgets.
func serveBudgets(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	month := billing.DayAt(c.Shard.Now().UnixMilli()).Month()
	all, fresh, err := invoicing.ReadBudgets(c.Context(), c.Shard, c.Tenant, month, o.Read)
	if c.Answered(&fresh, err) {
		c.Send(fasthttp.StatusOK, struct {
			Period string        `json:"period"`
			Items  []shownBudget `json:"items"`
		}{month.String(), wire.NewPage(all, "", showBudget).Items})
	}
}

// servePutBudget handles PUT /api/v1/budgets.
func servePutBudget(c *edge.Call) {
	var in struct {
		By       core.CostAxis    `json:"by"`
		ID       string           `json:"id"`
		Currency core.Currency    `json:"currency"`
		Amount   *json.RawMessage `json:"amount"`
	}
	if !c.Decode(&in) {
		return
	}
	var w problem.Fields
	b := license.Budget{Axis: in.By, Name: strings.TrimSpace(in.ID), Currency: in.Currency}
	w.Check(!slices.Contains(core.CostAxes, in.By), "by", "must be person, key, project or department")
	w.Text("id", b.Name, core.MaxUserLength)
	if _, err := in.Currency.Decimals(); err != nil {
		w.Check(true, "currency", err.Error())
	}
	b.Minor = w.Money(in.Amount, in.Currency, "amount")
	w.Check(len(w) == 0 && b.Minor == 0, "amount", "must be more than 0")
	if !c.Valid(w) {
		return
	}
	if stored, ok := edge.Do(c, license.OpBudget, &license.PutBudget{By: c.By(), Budget: b}); ok {
		c.Send(fasthttp.StatusOK, struct {
			BudgetID string `json:"budget_id"`
		}{strconv.FormatUint(stored.Number, 10)})
	}
}

// serveDeleteBudget handles DELETE /api/v1/budgets/{id}.
func serveDeleteBudget(c *edge.Call) {
	number, err := strconv.ParseUint(string(c.PathID), 10, 64)
	if err != nil {
		number = 0 // which no budget has
	}
	if _, ok := edge.Do(c, license.OpDeleteBudget, &license.DeleteBudget{By: c.By(), Number: number}); ok {
		c.Done()
	}
}
