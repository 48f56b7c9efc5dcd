package api

import (
	"encoding/json"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// vendorMonthRoutes returns the route for a vendor's monthly overview.
func vendorMonthRoutes() []route {
	return []route{
		{method: "GET", path: "/api/v1/billing/overview", name: "vendor_month", on: onVendors, action: core.ActViewCosts, handle: (*call).serveVendorMonth},
	}
}

// shownRevenue is a month's revenue in one currency.
type shownRevenue struct {
	Currency  core.Currency `json:"currency"`
	CommitFee json.Number   `json:"commit_fee"`
	Overage   json.Number   `json:"overage_cost"`
	Total     json.Number   `json:"total"`
}

// serveVendorMonth handles GET /api/v1/billing/overview?period=YYYY-MM.
func (c *call) serveVendorMonth() {
	o, ok := c.options()
	if !ok {
		return
	}
	period, ok := c.period()
	if !ok {
		return
	}
	m, fresh, err := invoicing.ReadVendorMonth(c.context(), c.server.shard, c.vendor, period, o.read)
	if err != nil {
		c.fail(err)
		return
	}
	c.fresh(&fresh)
	shown := struct {
		Period           string         `json:"period"`
		Customers        int            `json:"customers"`
		Licenses         int            `json:"licenses"`
		Checkouts        int64          `json:"checkouts"`
		OverageCheckouts int64          `json:"overage_checkouts"`
		Refusals         int64          `json:"refusals"`
		Revenue          []shownRevenue `json:"revenue"`
		TurnedAway       int64          `json:"turned_away"`
	}{period.String(), m.Customers, m.Licenses, m.Checkouts, m.OverageCheckouts, m.Refusals, make([]shownRevenue, len(m.Totals)), m.TurnedAway}
	for i, t := range m.Totals {
		shown.Revenue[i] = shownRevenue{t.Currency, moneyText(t.CommitFee, t.Currency), moneyText(t.OverageCost, t.Currency), moneyText(t.Total, t.Currency)}
	}
	c.send(fasthttp.StatusOK, shown)
}
