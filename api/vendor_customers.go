package api

import (
	"bytes"
	"encoding/json"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// customerRoutes returns the routes for a vendor's customers.
func customerRoutes() []route {
	view, manage := core.ActViewLicenses, core.ActManageLicenses
	return []route{
		{method: "GET", path: "/api/v1/customers", name: "customers", on: onVendors, action: view, handle: (*call).serveCustomers},
		{method: "GET", path: "/api/v1/customers/search", name: "customer_search", on: onVendors, action: view, handle: (*call).serveCustomerSearch},
		{method: "PATCH", path: "/api/v1/customers/{id}", name: "customer_update", on: onVendors, action: manage, handle: (*call).serveUpdateCustomer},
	}
}

// foundCustomer is a customer in search results.
type foundCustomer struct {
	CRMAccount   string            `json:"crm_account_id"`
	CustomerID   string            `json:"platform_customer_id"`
	TenantID     core.TenantID     `json:"tenant_id"`
	TenantURL    string            `json:"tenant_url"`
	Company      string            `json:"company_name"`
	Status       core.TenantStatus `json:"status"`
	RegisteredAt *string           `json:"registered_at"`
}

// shownCustomer is a customer with the vendor's settings for it and the tenant's state.
type shownCustomer struct {
	foundCustomer
	Name          string  `json:"name"` // given by the vendor
	LinkedAt      *string `json:"linked_at"`
	AutoProvision *bool   `json:"auto_provision"` // null: the vendor's default
	Blocked       bool    `json:"blocked"`
}

func (c *call) showFound(f *directory.FoundCustomer) foundCustomer {
	t := &f.Tenant
	return foundCustomer{f.Customer.CRMAccount, t.CustomerID, t.ID, c.server.TenantURL(t.ID), t.Company, t.Status, timeText(t.CreatedMillis)}
}

func (c *call) showCustomer(f *directory.FoundCustomer) shownCustomer {
	shown := shownCustomer{c.showFound(f), f.Customer.Company, timeText(f.Customer.LinkedMillis), nil, f.Blocked}
	if f.Customer.AutoProvision != directory.SwitchUnset {
		on := f.Customer.AutoProvision == directory.SwitchOn
		shown.AutoProvision = &on
	}
	return shown
}

// serveCustomers handles GET /api/v1/customers.
func (c *call) serveCustomers() {
	o, ok := c.options()
	if !ok {
		return
	}
	if page, ok := readDirectory(c, directory.QueryCustomers, &directory.ListCustomers{VendorID: c.vendor, Cursor: o.cursor, Limit: o.limit}, o); ok {
		c.send(fasthttp.StatusOK, newPage(page.Items, page.Next, c.showCustomer))
	}
}

// serveCustomerSearch handles GET /api/v1/customers/search, by one of three criteria.
func (c *call) serveCustomerSearch() {
	o, ok := c.options()
	if !ok {
		return
	}
	args := c.ctx.QueryArgs()
	list := &directory.ListCustomers{
		VendorID: c.vendor, CRMAccount: string(args.Peek("crm_account_id")), TenantID: core.TenantID(args.Peek("tenant_id")),
		Name: string(args.Peek("name")), Limit: core.MaxListLimit,
	}
	if list.CRMAccount == "" && list.TenantID == "" && list.Name == "" {
		c.refuse(&problem{code: core.InvalidField, detail: "specify what to search for", invalid: []body.FieldError{
			{Parameter: "crm_account_id", Detail: "send this, tenant_id or name"},
		}})
		return
	}
	var all []directory.FoundCustomer
	for more := true; more && len(all) < core.MaxListLimit; {
		page, fresh, err := shard.ReadDirectory(c.context(), c.server.shard, directory.QueryCustomers, list, o.read)
		if err == nil && len(page.Items) == 0 && page.Next == "" && !o.read.Linearizable {
			o.read.Linearizable = true // confirm an empty result at the leader
			continue
		}
		if !c.answered(&fresh, err) {
			return
		}
		all = append(all, page.Items...)
		list.Cursor, more = page.Next, page.Next != ""
	}
	c.sendFound(all[:min(len(all), core.MaxListLimit)], list.Name != "")
}

// sendFound replies to a search. Searches by name list all matches.
func (c *call) sendFound(all []directory.FoundCustomer, byName bool) {
	reply := struct {
		Found     bool            `json:"found"`
		Customer  *foundCustomer  `json:"customer,omitempty"`
		Customers []foundCustomer `json:"customers,omitempty"`
	}{Found: len(all) > 0}
	for i := range all {
		found := c.showFound(&all[i])
		if i == 0 {
			reply.Customer = &found
		}
		if byName {
			reply.Customers = append(reply.Customers, found)
		}
	}
	c.send(fasthttp.StatusOK, reply)
}

// serveUpdateCustomer handles PATCH /api/v1/customers/{id}, by CRM account.
func (c *call) serveUpdateCustomer() {
	var in struct {
		AutoProvision json.RawMessage `json:"auto_provision"` // true, false or null
	}
	if !c.decode(&in) {
		return
	}
	set := directory.SetCustomer{VendorID: c.vendor, CRMAccount: string(c.pathID)}
	var w fieldErrors
	switch value := string(bytes.TrimSpace(in.AutoProvision)); value {
	case "true":
		set.AutoProvision = directory.SwitchOn
	case "false":
		set.AutoProvision = directory.SwitchOff
	case "null":
	default:
		w.check(true, "auto_provision", "must be true, false, or null for the vendor's own setting")
	}
	if !c.valid(w) {
		return
	}
	if core.ValidateCRMAccount(set.CRMAccount) != nil { // it would go into the audit log
		c.refuse(&problem{code: core.NotFound, detail: "no customer is linked with this CRM account"})
		return
	}
	r, ok := audited(c, license.ExternalAction{Action: "customer.update", Subject: set.CRMAccount}, func() (*directory.CustomerResult, shard.Written, error) {
		return shard.DoDirectory(c.context(), c.server.shard, directory.OpCustomer, &set)
	})
	if ok {
		c.send(fasthttp.StatusOK, c.showCustomer(&r.Customer))
	}
}
