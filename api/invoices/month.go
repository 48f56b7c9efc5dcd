package invoices

import (
	"encoding/json"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// vendorMonthRoutes returns the route for a vendor's monthly overview.
func vendorMonthRoutes() []edge.Route {
	return []edge.Route{
		{Method: "GET", Path: "/api/v1/billing/overview", Name: "vendor_month", On: edge.OnVendors, Action: core.ActViewCosts, Handle: serveVendorMonth},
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
func serveVendorMonth(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	period, ok := c.Period()
	if !ok {
		return
	}
	m, fresh, err := invoicing.ReadVendorMonth(c.Context(), c.Shard, c.Vendor, period, o.Read)
	if err != nil {
		c.Fail(err)
		return
	}
	c.Fresh(&fresh)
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
		shown.Revenue[i] = shownRevenue{t.Currency, wire.MoneyText(t.CommitFee, t.Currency), wire.MoneyText(t.OverageCost, t.Currency), wire.MoneyText(t.Total, t.Currency)}
	}
	c.Send(fasthttp.StatusOK, shown)
}
