package api

import (
	"errors"
	"maps"
	"regexp"
	"slices"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// Whom a vendor talks to at its customers, and the customers that licenses wait for.

// shownContact is a contact in replies.
type shownContact struct {
	TenantID  core.TenantID `json:"tenant_id"`
	Name      string        `json:"name"`
	Email     string        `json:"email"`
	Phone     string        `json:"phone"`
	InvitedAt *string       `json:"invited_at"`
}

func showContact(c *license.Contact) shownContact {
	return shownContact{c.TenantID, c.Name, c.Email, c.Phone, timeText(c.InvitedMillis)}
}

// serveContacts handles GET /api/v1/contacts.
func (c *call) serveContacts() {
	o, ok := c.options()
	if !ok {
		return
	}
	if page, ok := read(c, license.QueryContacts, &license.ListContacts{Cursor: o.cursor, Limit: o.limit}, o); ok {
		c.send(fasthttp.StatusOK, newPage(page.Items, page.Next, showContact))
	}
}

// phoneNumber matches a number as people write it, or nothing.
var phoneNumber = regexp.MustCompile(`^[-+0-9 ()./x]{0,40}$`)

// servePutContact handles PUT /api/v1/contacts/{id}, by tenant.
func (c *call) servePutContact() {
	var in struct {
		Name  string `json:"name"`
		Email string `json:"email"`
		Phone string `json:"phone"`
	}
	if !c.decode(&in) {
		return
	}
	var w fieldErrors
	put := &license.PutContact{By: c.by(), TenantID: core.TenantID(c.pathID), Name: in.Name, Email: w.contact(in.Email, "email"), Phone: in.Phone}
	if in.Name != "" {
		w.text("name", in.Name, core.MaxPersonNameLength)
	}
	w.check(!phoneNumber.MatchString(in.Phone), "phone", "must be a phone number, such as +49 711 123456")
	if !c.valid(w) {
		return
	}
	list := &directory.ListLicenses{VendorID: c.vendor, TenantID: put.TenantID, Limit: 1}
	page, ok := readDirectory(c, directory.QueryLicenses, list, listOptions{read: shard.ReadOptions{Linearizable: true}})
	if !ok {
		return
	}
	if len(page.Items) == 0 {
		c.refuse(&problem{code: core.NotFound, detail: "the vendor has no license for this tenant"})
		return
	}
	if r, ok := do(c, license.OpPutContact, put); ok {
		c.send(fasthttp.StatusOK, showContact(&r.Contact))
	}
}

// keepContact makes a new license's contact that of its customer, unless there is one. The license
// stands even if that fails.
func (c *call) keepContact(l *directory.License, email string) {
	if email == "" {
		return
	}
	put := &license.PutContact{By: c.by(), TenantID: l.TenantID, Email: email, IfMissing: true}
	if _, _, err := shard.Do(c.context(), c.server.shard, c.tenant, license.OpPutContact, put); err != nil && !errors.Is(err, shard.ErrUpgrading) {
		c.logger().Warn("a license's contact was not kept", "error", err)
	}
}

// waitingCustomer is a customer that licenses wait for.
type waitingCustomer struct {
	TenantID   core.TenantID    `json:"tenant_id"`
	CRMAccount string           `json:"crm_account_id"`
	Name       string           `json:"name"`
	Reason     waitReason       `json:"reason"`
	Since      *string          `json:"waiting_since"`
	Licenses   []core.LicenseID `json:"license_ids"`
	Products   []string         `json:"product_names"`

	vendorName string
}

// waitingCustomers reads a page of the customers that licenses wait for, in order of tenant, or only
// one of them. If it returns false, the refusal has been sent.
func (c *call) waitingCustomers(only core.TenantID, o listOptions) (all []waitingCustomer, next string, ok bool) {
	list := &directory.ListLicenses{VendorID: c.vendor, TenantID: only, Status: core.LicenseWaitingForTenant, Limit: core.MaxListLimit}
	waiting := make(map[core.TenantID][]*directory.License)
	for more := true; more; {
		page, ok := readDirectory(c, directory.QueryLicenses, list, o)
		if !ok {
			return nil, "", false
		}
		for i := range page.Items {
			if l := &page.Items[i]; string(l.TenantID) > o.cursor {
				waiting[l.TenantID] = append(waiting[l.TenantID], l)
			}
		}
		list.Cursor, more = page.Next, page.Next != ""
	}
	tenants := slices.Sorted(maps.Keys(waiting))
	if int64(len(tenants)) > o.limit {
		tenants, next = tenants[:o.limit], string(tenants[o.limit-1])
	}
	for _, tenant := range tenants {
		first := waiting[tenant][0]
		r, ok := readDirectory(c, directory.QueryLicense, &directory.GetLicense{VendorID: c.vendor, ID: first.ID}, o)
		if !ok {
			return nil, "", false
		}
		one, since := waitingCustomer{TenantID: tenant, CRMAccount: first.Account(), Name: first.Company, Reason: waitsFor(r), vendorName: r.Vendor()}, first.CreatedMillis
		for _, l := range waiting[tenant] {
			one.Licenses, one.Products, since = append(one.Licenses, l.ID), append(one.Products, l.ProductName), min(since, l.CreatedMillis)
		}
		if one.Since = timeText(since); one.Reason != "" { // or it has come meanwhile
			all = append(all, one)
		}
	}
	return all, next, true
}

// serveWaitingCustomers handles GET /api/v1/customers/waiting.
func (c *call) serveWaitingCustomers() {
	o, ok := c.options()
	if !ok {
		return
	}
	if all, next, ok := c.waitingCustomers("", o); ok {
		c.send(fasthttp.StatusOK, newPage(all, next, func(w *waitingCustomer) waitingCustomer { return *w }))
	}
}

// serveInviteContact handles POST /api/v1/contacts/{id}/invite, by tenant.
func (c *call) serveInviteContact() {
	var in struct {
		Language string `json:"language"`
	}
	if !c.decode(&in) {
		return
	}
	var w fieldErrors
	w.check(in.Language != "" && !core.Language(in.Language).Valid(), "language", "must be en or de")
	if !c.valid(w) {
		return
	}
	found, _, ok := c.waitingCustomers(core.TenantID(c.pathID), listOptions{limit: 1, read: shard.ReadOptions{Linearizable: true}})
	if !ok {
		return
	}
	if len(found) == 0 || found[0].Reason != waitsForSignUp {
		c.refuse(&problem{code: core.NotFound, detail: "no license of the vendor waits for this tenant to sign up"})
		return
	}
	if wait := c.server.invitations.take(c.vendor, core.MaxSignUpInvitations, core.SignUpInvitationWindow, time.Now()); wait > 0 {
		c.refuse(&problem{code: core.RateLimited, detail: "too many invitations in one day", retryIn: wholeSeconds(wait)})
		return
	}
	to := &found[0]
	invite := &license.InviteContact{
		By: c.by(), TenantID: to.TenantID, VendorName: to.vendorName, Company: to.Name, BaseURL: c.server.BaseURL(), Language: in.Language, Licenses: int64(len(to.Licenses)),
	}
	if r, ok := do(c, license.OpInviteContact, invite); ok {
		c.send(fasthttp.StatusOK, showContact(&r.Contact))
	}
}
