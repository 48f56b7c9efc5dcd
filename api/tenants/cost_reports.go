package tenants

import (
	"encoding/json"
	"slices"
	"strconv"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A tenant's costs by who caused them, over months, and of the next use.

// costNumber returns minor units as a JSON number with the currency's decimals.
func costNumber(minor int64, currency core.Currency) json.Number {
	return json.Number(core.Money{Minor: minor, Currency: currency}.String())
}

type shownOverageTotal struct {
	Currency    core.Currency `json:"currency"`
	OverageCost json.Number   `json:"overage_cost"`
}

func showOverageTotal(t *billing.CurrencyTotal) shownOverageTotal {
	return shownOverageTotal{t.Currency, costNumber(t.Minor, t.Currency)}
}

type shownBreakdownRow struct {
	Kind billing.RowKind `json:"kind"`
	ID   string          `json:"id"`
	Name string          `json:"name"`
	shownOverageTotal
}

func showBreakdownRow(r *billing.BreakdownRow) shownBreakdownRow {
	return shownBreakdownRow{r.Kind, r.ID, r.Name, shownOverageTotal{r.Currency, costNumber(r.Minor, r.Currency)}}
}

// serveCostBreakdown handles GET /api/v1/costs/breakdown?by=&period=.
func serveCostBreakdown(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	period, ok := c.Period()
	if !ok {
		return
	}
	axis := core.CostAxis(c.HTTP.QueryArgs().Peek("by"))
	read := invoicing.ReadCaused
	if axis.OfProducts() {
		read = invoicing.ReadCausedByProduct
	} else if !slices.Contains(core.CostAxes, axis) {
		c.RefuseQuery("by", "must be person, key, project, department, product or version")
		return
	}
	caused, fresh, err := read(c.Context(), c.Shard, c.Tenant, period, o.Read)
	if !c.Answered(&fresh, err) {
		return
	}
	rows, totals, err := billing.Breakdown(axis, caused, core.MaxBreakdownRows)
	if err != nil {
		c.Fail(err)
		return
	}
	c.Send(fasthttp.StatusOK, struct {
		Period string              `json:"period"`
		By     core.CostAxis       `json:"by"`
		Items  []shownBreakdownRow `json:"items"`
		Totals []shownOverageTotal `json:"totals"`
	}{period.String(), axis, wire.NewPage(rows, "", showBreakdownRow).Items, wire.NewPage(totals, "", showOverageTotal).Items})
}

type shownCostTotal struct {
	shownOverageTotal
	CommitFee json.Number `json:"commit_fee"`
	Total     json.Number `json:"total"`
}

type shownCostMonth struct {
	Period string           `json:"period"`
	Totals []shownCostTotal `json:"totals"`
}

func showCostMonth(costs *billing.Costs) shownCostMonth {
	return shownCostMonth{costs.Period.String(), wire.NewPage(costs.Totals, "", func(t *billing.CostTotal) shownCostTotal {
		return shownCostTotal{shownOverageTotal{t.Currency, costNumber(t.OverageCost, t.Currency)}, costNumber(t.CommitFee, t.Currency), costNumber(t.Total, t.Currency)}
	}).Items}
}

// serveCostMonths handles GET /api/v1/costs/months?period=&months=.
func serveCostMonths(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	last, ok := c.Period()
	if !ok {
		return
	}
	months, err := 12, error(nil)
	if args := c.HTTP.QueryArgs(); args.Has("months") {
		months, err = strconv.Atoi(string(args.Peek("months")))
	}
	if err != nil || months < 1 || months > core.MaxCostMonths {
		c.RefuseQuery("months", "must be 1 to %d", core.MaxCostMonths)
		return
	}
	first := max(last+1-billing.Month(months), billing.NewMonth(1, 1))
	all, fresh, err := invoicing.ReadCostMonths(c.Context(), c.Shard, c.Tenant, first, last, o.Read)
	if c.Answered(&fresh, err) {
		c.Send(fasthttp.StatusOK, struct {
			Items []shownCostMonth `json:"items"`
		}{wire.NewPage(all, "", showCostMonth).Items})
	}
}

type shownNextUse struct {
	LicenseID    core.LicenseID      `json:"license_id"`
	Outcome      string              `json:"outcome"`
	Price        json.Number         `json:"overage_per_use"`
	Currency     core.Currency       `json:"currency"`
	IncludedLeft int64               `json:"included_uses_left"`
	Metering     *wire.ShownMetering `json:"metering,omitempty"`
}

func showNextUse(n *license.NextUse) shownNextUse {
	return shownNextUse{n.LicenseID, n.Outcome, costNumber(n.PriceMinor, n.Currency), n.Currency, n.IncludedLeft, wire.ShowSeatTerms(&license.SeatTerms{Metering: n.Metering}).Metering}
}

// serveNextUses handles GET /api/v1/costs/next-use?license_id=.
func serveNextUses(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	id := c.HTTP.QueryArgs().Peek("license_id")
	if len(id) > core.MaxIDLength {
		c.RefuseQuery("license_id", "must be a license's id")
		return
	}
	ask := license.ListNextUses{LicenseID: core.LicenseID(id), Cursor: o.Cursor, Limit: o.Limit, NowMillis: c.Shard.Now().UnixMilli()}
	if found, ok := edge.Read(c, license.QueryNextUses, &ask, o); ok {
		c.Send(fasthttp.StatusOK, wire.NewPage(found.Items, found.Next, showNextUse))
	}
}
