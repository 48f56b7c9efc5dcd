package vendors

import (
	"cmp"
	"encoding/json"
	"slices"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// salesRoutes returns the routes for a vendor's sales: reports, help with new licenses, and contacts.
func (s *Service) salesRoutes() []edge.Route {
	view, manage := core.ActViewLicenses, core.ActManageLicenses
	return []edge.Route{
		{Method: "GET", Path: "/api/v1/billing/revenue", Name: "vendor_revenue", On: edge.OnVendors, Action: core.ActViewCosts, Handle: serveRevenue},
		{Method: "GET", Path: "/api/v1/billing/quote", Name: "vendor_quote", On: edge.OnVendors, Action: view, Handle: serveQuote},
		{Method: "GET", Path: "/api/v1/analytics/demand", Name: "analytics_demand", On: edge.OnVendors, Action: view, Handle: serveDemand},
		{Method: "POST", Path: "/api/v1/licenses/check", Name: "license_check", On: edge.OnVendors, Action: manage, Handle: serveCheckLicenses},
		{Method: "GET", Path: "/api/v1/customers/waiting", Name: "customers_waiting", On: edge.OnVendors, Action: view, Handle: serveWaitingCustomers},
		{Method: "GET", Path: "/api/v1/contacts", Name: "contacts", On: edge.OnVendors, Action: view, Handle: serveContacts},
		{Method: "PUT", Path: "/api/v1/contacts/{id}", Name: "contact_put", On: edge.OnVendors, Action: manage, Handle: servePutContact},
		{Method: "POST", Path: "/api/v1/contacts/{id}/invite", Name: "contact_invite", On: edge.OnVendors, Action: manage, Handle: s.serveInviteContact},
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
	return shownEarned{wire.MoneyText(t.CommitFee, in), wire.MoneyText(t.OverageCost, in), wire.MoneyText(t.Total, in)}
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
func serveRevenue(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	last := billing.DayAt(c.Shard.Now().UnixMilli()).Month()
	first := last - revenueMonths + 1
	charged, fresh, err := invoicing.ReadVendorCharges(c.Context(), c.Shard, c.Vendor, "", billing.Range{Start: first.First(), End: last.Last()}, o.Read)
	if !c.Answered(&fresh, err) {
		return
	}
	all, err := billing.VendorRevenue(first, last, charged.Charges)
	if err != nil {
		c.Fail(err)
		return
	}
	slices.SortFunc(all, func(a, b billing.Revenue) int {
		return cmp.Or(cmp.Compare(len(b.Customers), len(a.Customers)), cmp.Compare(a.Currency, b.Currency))
	})
	shown := make([]currencyEarned, len(all))
	for i := range all {
		shown[i] = showCurrencyEarned(&all[i], first)
	}
	c.Send(fasthttp.StatusOK, struct {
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
	Units       bool           `json:"units,omitempty"`
	Currency    core.Currency  `json:"currency"`
	CommitFee   json.Number    `json:"commit_fee,omitempty"` // both only for who may see costs
	Overage     json.Number    `json:"overage_cost,omitempty"`
}

// serveDemand handles GET /api/v1/analytics/demand?period=YYYY-MM.
func serveDemand(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	period, ok := c.Period()
	if !ok {
		return
	}
	if period.First() < billing.DayAt(0) {
		c.RefuseQuery("period", "is before 1970")
		return
	}
	all, fresh, err := invoicing.VendorDemand(c.Context(), c.Shard, c.Vendor, period, o.Read)
	if !c.Answered(&fresh, err) {
		return
	}
	shown := make([]shownDemand, len(all))
	for i := range all {
		d, l := &all[i], all[i].Contract
		shown[i] = shownDemand{
			LicenseID: l.License, ProductName: l.ProductName, TenantID: l.Tenant, CRMAccount: cmp.Or(l.CRMAccount, string(l.Tenant)), Customer: l.CustomerName,
			TurnedAway: d.TurnedAway, Days: d.Days, Peak: d.Peak, Needed: d.Needed, Units: l.Weighted, Currency: l.Currency,
		}
		if c.May(core.ActViewCosts) {
			shown[i].CommitFee, shown[i].Overage = wire.MoneyText(d.CommitFee, l.Currency), wire.MoneyText(d.OverageCost, l.Currency)
		}
	}
	c.Send(fasthttp.StatusOK, struct {
		Period   string        `json:"period"`
		Licenses []shownDemand `json:"licenses"`
	}{period.String(), shown})
}
