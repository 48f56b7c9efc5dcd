package api

import (
	"cmp"
	"encoding/json"
	"slices"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// salesRoutes returns the routes for a vendor's sales: reports, help with new licenses, and contacts.
func salesRoutes() []route {
	view, manage := core.ActViewLicenses, core.ActManageLicenses
	return []route{
		{method: "GET", path: "/api/v1/billing/revenue", name: "vendor_revenue", on: onVendors, action: core.ActViewCosts, handle: (*call).serveRevenue},
		{method: "GET", path: "/api/v1/billing/quote", name: "vendor_quote", on: onVendors, action: view, handle: (*call).serveQuote},
		{method: "GET", path: "/api/v1/analytics/demand", name: "analytics_demand", on: onVendors, action: view, handle: (*call).serveDemand},
		{method: "POST", path: "/api/v1/licenses/check", name: "license_check", on: onVendors, action: manage, handle: (*call).serveCheckLicenses},
		{method: "GET", path: "/api/v1/customers/waiting", name: "customers_waiting", on: onVendors, action: view, handle: (*call).serveWaitingCustomers},
		{method: "GET", path: "/api/v1/contacts", name: "contacts", on: onVendors, action: view, handle: (*call).serveContacts},
		{method: "PUT", path: "/api/v1/contacts/{id}", name: "contact_put", on: onVendors, action: manage, handle: (*call).servePutContact},
		{method: "POST", path: "/api/v1/contacts/{id}/invite", name: "contact_invite", on: onVendors, action: manage, handle: (*call).serveInviteContact},
	}
}

// revenueMonths is how many months a report of revenue has.
const revenueMonths = 12

// shownEarned is revenue in a currency that is named beside it.
type shownEarned struct {
	CommitFee json.Number `json:"commit_fee"`
	Overage   json.Number `json:"overage_cost"`
	Total     json.Number `json:"total"`
}

func showEarned(t billing.CostTotal, in core.Currency) shownEarned {
	return shownEarned{moneyText(t.CommitFee, in), moneyText(t.OverageCost, in), moneyText(t.Total, in)}
}

type (
	monthEarned struct {
		Period string `json:"period"`
		shownEarned
	}
	licenseEarned struct {
		LicenseID core.LicenseID `json:"license_id"`
		shownEarned
	}
	customerEarned struct {
		CRMAccount string        `json:"crm_account_id"`
		TenantID   core.TenantID `json:"tenant_id"`
		Name       string        `json:"customer_name"`
		shownEarned
		Licenses []licenseEarned `json:"licenses"`
	}
	currencyEarned struct {
		Currency  core.Currency    `json:"currency"`
		Months    []monthEarned    `json:"months"`
		Customers []customerEarned `json:"customers"`
	}
)

func showCurrencyEarned(r *billing.Revenue, first billing.Month) currencyEarned {
	shown := currencyEarned{Currency: r.Currency}
	for i, m := range r.Months {
		shown.Months = append(shown.Months, monthEarned{(first + billing.Month(i)).String(), showEarned(m, r.Currency)})
	}
	slices.SortStableFunc(r.Customers, func(a, b billing.CustomerRevenue) int { return cmp.Compare(b.Total, a.Total) })
	for _, of := range r.Customers {
		c := of.Licenses[len(of.Licenses)-1].Contract
		customer := customerEarned{cmp.Or(c.CRMAccount, string(c.Tenant)), c.Tenant, c.CustomerName, showEarned(of.CostTotal, r.Currency), nil}
		for _, l := range of.Licenses {
			customer.Licenses = append(customer.Licenses, licenseEarned{l.Contract.License, showEarned(l.CostTotal, r.Currency)})
		}
		shown.Customers = append(shown.Customers, customer)
	}
	return shown
}

// serveRevenue handles GET /api/v1/billing/revenue: the twelve months up to the current one.
func (c *call) serveRevenue() {
	o, ok := c.options()
	if !ok {
		return
	}
	last := billing.DayAt(c.server.shard.Now().UnixMilli()).Month()
	first := last - revenueMonths + 1
	charged, fresh, err := invoicing.ReadVendorCharges(c.context(), c.server.shard, c.vendor, "", billing.Range{Start: first.First(), End: last.Last()}, o.read)
	if !c.answered(&fresh, err) {
		return
	}
	all, err := billing.VendorRevenue(first, last, charged.Charges)
	if err != nil {
		c.fail(err)
		return
	}
	slices.SortFunc(all, func(a, b billing.Revenue) int {
		return cmp.Or(cmp.Compare(len(b.Customers), len(a.Customers)), cmp.Compare(a.Currency, b.Currency))
	})
	shown := make([]currencyEarned, len(all))
	for i := range all {
		shown[i] = showCurrencyEarned(&all[i], first)
	}
	c.send(fasthttp.StatusOK, struct {
		Currencies []currencyEarned `json:"currencies"`
	}{shown})
}

// shownDemand is a license whose committed seats did not do.
type shownDemand struct {
	LicenseID   core.LicenseID `json:"license_id"`
	ProductName string         `json:"product_name"`
	TenantID    core.TenantID  `json:"tenant_id"`
	CRMAccount  string         `json:"crm_account_id"`
	Customer    string         `json:"customer_name"`
	TurnedAway  int64          `json:"turned_away"`
	Days        int64          `json:"days_turned_away"`
	Peak        int64          `json:"peak_in_use"`
	Needed      int64          `json:"seats_needed"`
	Currency    core.Currency  `json:"currency"`
	CommitFee   json.Number    `json:"commit_fee,omitempty"` // both only for who may see costs
	Overage     json.Number    `json:"overage_cost,omitempty"`
}

// serveDemand handles GET /api/v1/analytics/demand?period=YYYY-MM.
func (c *call) serveDemand() {
	o, ok := c.options()
	if !ok {
		return
	}
	period, ok := c.period()
	if !ok {
		return
	}
	if period.First() < billing.DayAt(0) {
		c.refuseQuery("period", "is before 1970")
		return
	}
	all, fresh, err := invoicing.VendorDemand(c.context(), c.server.shard, c.vendor, period, o.read)
	if !c.answered(&fresh, err) {
		return
	}
	shown := make([]shownDemand, len(all))
	for i := range all {
		d, l := &all[i], all[i].Contract
		shown[i] = shownDemand{
			LicenseID: l.License, ProductName: l.ProductName, TenantID: l.Tenant, CRMAccount: cmp.Or(l.CRMAccount, string(l.Tenant)), Customer: l.CustomerName,
			TurnedAway: d.TurnedAway, Days: d.Days, Peak: d.Peak, Needed: d.Needed, Currency: l.Currency,
		}
		if c.may(core.ActViewCosts) {
			shown[i].CommitFee, shown[i].Overage = moneyText(d.CommitFee, l.Currency), moneyText(d.OverageCost, l.Currency)
		}
	}
	c.send(fasthttp.StatusOK, struct {
		Period   string        `json:"period"`
		Licenses []shownDemand `json:"licenses"`
	}{period.String(), shown})
}
