package vendors

import (
	"maps"
	"regexp"
	"slices"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// contactMails counts mails to contacts by vendor, since vendors choose both the recipients
// and the text.
type contactMails struct{ edge.Window[core.VendorID] }

func (m *contactMails) take(vendor core.VendorID, now time.Time) (wait time.Duration) {
	return m.Window.Take(vendor, core.MaxContactMails, core.ContactMailWindow, now)
}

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
	return shownContact{c.TenantID, c.Name, c.Email, c.Phone, wire.TimeText(c.InvitedMillis)}
}

// serveContacts handles GET /api/v1/contacts.
func serveContacts(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	if page, ok := edge.Read(c, license.QueryContacts, &license.ListContacts{Cursor: o.Cursor, Limit: o.Limit}, o); ok {
		c.Send(fasthttp.StatusOK, wire.NewPage(page.Items, page.Next, showContact))
	}
}

// phoneNumber matches a number as people write it, or nothing.
var phoneNumber = regexp.MustCompile(`^[-+0-9 ()./x]{0,40}$`)

// servePutContact handles PUT /api/v1/contacts/{id}, by tenant.
func servePutContact(c *edge.Call) {
	var in struct {
		Name  string `json:"name"`
		Email string `json:"email"`
		Phone string `json:"phone"`
	}
	if !c.Decode(&in) {
		return
	}
	var w problem.Fields
	put := &license.PutContact{By: c.By(), TenantID: core.TenantID(c.PathID), Name: in.Name, Email: w.Contact(in.Email, "email"), Phone: in.Phone}
	if in.Name != "" {
		w.Text("name", in.Name, core.MaxPersonNameLength)
	}
	w.Check(!phoneNumber.MatchString(in.Phone), "phone", "must be a phone number, such as +49 711 123456")
	if !c.Valid(w) {
		return
	}
	list := &directory.ListLicenses{VendorID: c.Vendor, TenantID: put.TenantID, Limit: 1}
	page, ok := edge.ReadDirectory(c, directory.QueryLicenses, list, edge.ListOptions{Read: shard.ReadOptions{Linearizable: true}})
	if !ok {
		return
	}
	if len(page.Items) == 0 {
		c.Refuse(&problem.Problem{Code: core.NotFound, Detail: "the vendor has no license for this tenant"})
		return
	}
	if r, ok := edge.Do(c, license.OpPutContact, put); ok {
		c.Send(fasthttp.StatusOK, showContact(&r.Contact))
	}
}

// keepContact makes a new license's contact that of its customer, unless there is one. The license
// stands even if that fails.
func keepContact(c *edge.Call, l *directory.License, email string) {
	if email == "" {
		return
	}
	put := &license.PutContact{By: c.By(), TenantID: l.TenantID, Email: email, IfMissing: true}
	if _, _, err := shard.Do(c.Context(), c.Shard, c.Tenant, license.OpPutContact, put); err != nil {
		c.Logger().Warn("a license's contact was not kept", "error", err)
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
	licenses   []*directory.License
}

// waitingCustomers reads a page of the customers that licenses wait for, in order of tenant, or only
// one of them. If it returns false, the refusal has been sent.
func waitingCustomers(c *edge.Call, only core.TenantID, o edge.ListOptions) (all []waitingCustomer, next string, ok bool) {
	list := &directory.ListLicenses{VendorID: c.Vendor, TenantID: only, Status: core.LicenseWaitingForTenant, Limit: core.MaxListLimit}
	waiting := make(map[core.TenantID][]*directory.License)
	for more := true; more; {
		page, ok := edge.ReadDirectory(c, directory.QueryLicenses, list, o)
		if !ok {
			return nil, "", false
		}
		for i := range page.Items {
			if l := &page.Items[i]; string(l.TenantID) > o.Cursor && !l.IsOffer() {
				waiting[l.TenantID] = append(waiting[l.TenantID], l)
			}
		}
		list.Cursor, more = page.Next, page.Next != ""
	}
	tenants := slices.Sorted(maps.Keys(waiting))
	if int64(len(tenants)) > o.Limit {
		tenants, next = tenants[:o.Limit], string(tenants[o.Limit-1])
	}
	for _, tenant := range tenants {
		first := waiting[tenant][0]
		r, ok := edge.ReadDirectory(c, directory.QueryLicense, &directory.GetLicense{VendorID: c.Vendor, ID: first.ID}, o)
		if !ok {
			return nil, "", false
		}
		one, since := waitingCustomer{TenantID: tenant, CRMAccount: first.Account(), Name: first.Company, Reason: waitsFor(r), vendorName: r.Vendor(), licenses: waiting[tenant]}, first.CreatedMillis
		for _, l := range waiting[tenant] {
			one.Licenses, one.Products, since = append(one.Licenses, l.ID), append(one.Products, l.ProductName), min(since, l.CreatedMillis)
		}
		if one.Since = wire.TimeText(since); one.Reason != "" { // or it has come meanwhile
			all = append(all, one)
		}
	}
	return all, next, true
}

// serveWaitingCustomers handles GET /api/v1/customers/waiting.
func serveWaitingCustomers(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	if all, next, ok := waitingCustomers(c, "", o); ok {
		c.Send(fasthttp.StatusOK, wire.NewPage(all, next, func(w *waitingCustomer) waitingCustomer { return *w }))
	}
}

// serveInviteContact handles POST /api/v1/contacts/{id}/invite, by tenant.
func (s *Service) serveInviteContact(c *edge.Call) {
	var in struct {
		Language string `json:"language"`
	}
	if !c.Decode(&in) {
		return
	}
	var w problem.Fields
	w.Check(in.Language != "" && !core.Language(in.Language).Valid(), "language", "must be en or de")
	if !c.Valid(w) {
		return
	}
	found, _, ok := waitingCustomers(c, core.TenantID(c.PathID), edge.ListOptions{Limit: 1, Read: shard.ReadOptions{Linearizable: true}})
	if !ok {
		return
	}
	if len(found) == 0 || found[0].Reason != waitsForSignUp {
		c.Refuse(&problem.Problem{Code: core.NotFound, Detail: "no license of the vendor waits for this tenant to get an account"})
		return
	}
	if wait := s.invitations.Take(c.Vendor, core.MaxSignUpInvitations, core.SignUpInvitationWindow, time.Now()); wait > 0 {
		c.Refuse(&problem.Problem{Code: core.RateLimited, Detail: "too many invitations in one day", RetryIn: problem.WholeSeconds(wait)})
		return
	}
	to := &found[0]
	invite := &license.InviteContact{
		By: c.By(), TenantID: to.TenantID, VendorName: to.vendorName, Company: to.Name, BaseURL: c.URLs.BaseURL(), Language: in.Language, Licenses: int64(len(to.Licenses)),
	}
	if plan := core.PlanFor(platform.SeatsOf(to.licenses, c.Shard.Now().UnixMilli())); plan != core.PlanFree {
		invite.Plan = plan
	}
	offers, err := offersOf(to.licenses, c.Shard.Now().UnixMilli())
	if err != nil {
		c.Fail(err)
		return
	}
	invite.Token, invite.Offers = platform.NewInvitationToken(to.Licenses[0]), string(offers)
	if r, ok := edge.Do(c, license.OpInviteContact, invite); ok {
		c.Send(fasthttp.StatusOK, showContact(&r.Contact))
	}
}
