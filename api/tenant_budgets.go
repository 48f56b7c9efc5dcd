package api

import (
	"encoding/json"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

const mustBeAxis = "must be person, key, project or department"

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
func (c *call) serveBudgets() {
	o, ok := c.options()
	if !ok {
		return
	}
	month := billing.DayAt(c.server.shard.Now().UnixMilli()).Month()
	all, fresh, err := invoicing.ReadBudgets(c.context(), c.server.shard, c.tenant, month, o.read)
	if c.answered(&fresh, err) {
		c.send(fasthttp.StatusOK, struct {
			Period string        `json:"period"`
			Items  []shownBudget `json:"items"`
		}{month.String(), newPage(all, "", showBudget).Items})
	}
}

// servePutBudget handles PUT /api/v1/budgets.
func (c *call) servePutBudget() {
	var in struct {
		By       core.CostAxis    `json:"by"`
		ID       string           `json:"id"`
		Currency core.Currency    `json:"currency"`
		Amount   *json.RawMessage `json:"amount"`
	}
	if !c.decode(&in) {
		return
	}
	var w fieldErrors
	b := license.Budget{Axis: in.By, Name: strings.TrimSpace(in.ID), Currency: in.Currency}
	w.check(!slices.Contains(core.CostAxes, in.By), "by", mustBeAxis)
	w.text("id", b.Name, core.MaxUserLength)
	if _, err := in.Currency.Decimals(); err != nil {
		w.check(true, "currency", err.Error())
	}
	b.Minor = w.money(in.Amount, in.Currency, "amount")
	w.check(len(w) == 0 && b.Minor == 0, "amount", "must be more than 0")
	if !c.valid(w) {
		return
	}
	if stored, ok := do(c, license.OpBudget, &license.PutBudget{By: c.by(), Budget: b}); ok {
		c.send(fasthttp.StatusOK, struct {
			BudgetID string `json:"budget_id"`
		}{strconv.FormatUint(stored.Number, 10)})
	}
}

// serveDeleteBudget handles DELETE /api/v1/budgets/{id}.
func (c *call) serveDeleteBudget() {
	number, err := strconv.ParseUint(string(c.pathID), 10, 64)
	if err != nil {
		number = 0 // which no budget has
	}
	if _, ok := do(c, license.OpDeleteBudget, &license.DeleteBudget{By: c.by(), Number: number}); ok {
		c.done()
	}
}
