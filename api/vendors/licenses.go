package vendors

import (
	"encoding/json"
	"errors"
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

// Licenses from the vendor's point of view.

// vendorLicenseRoutes returns the routes for a vendor's licenses.
func (s *Service) vendorLicenseRoutes() []edge.Route {
	view, manage := core.ActViewLicenses, core.ActManageLicenses
	return []edge.Route{
		{Method: "POST", Path: "/api/v1/licenses/generate", Name: "generate", On: edge.OnVendors, Action: manage, Handle: s.serveGenerate},
		{Method: "POST", Path: "/api/v1/licenses/provision", Name: "provision", On: edge.OnVendors, Action: manage, Handle: s.serveProvision},
		{Method: "GET", Path: "/api/v1/licenses", Name: "vendor_licenses", On: edge.OnVendors, Action: view, Handle: serveVendorLicenses},
		{Method: "GET", Path: "/api/v1/licenses/{id}", Name: "vendor_license", On: edge.OnVendors, Action: view, Handle: serveVendorLicense},
		{Method: "PATCH", Path: "/api/v1/licenses/{id}", Name: "amend", On: edge.OnVendors, Action: manage, Handle: serveAmend},
		{Method: "POST", Path: "/api/v1/licenses/{id}/quote", Name: "license_quote", On: edge.OnVendors, Action: view, Handle: serveQuoteChange},
		{Method: "POST", Path: "/api/v1/licenses/{id}/suspend", Name: "license_suspend", On: edge.OnVendors, Action: manage, Handle: serveSuspend},
		{Method: "POST", Path: "/api/v1/licenses/{id}/resume", Name: "license_resume", On: edge.OnVendors, Action: manage, Handle: serveResume},
		{Method: "POST", Path: "/api/v1/licenses/{id}/revoke", Name: "license_revoke", On: edge.OnVendors, Action: manage, Handle: serveEnding("license.revoke")},
		{Method: "POST", Path: "/api/v1/licenses/{id}/annul", Name: "license_annul", On: edge.OnVendors, Action: manage, Handle: serveEnding("license.annul")},
		{Method: "POST", Path: "/api/v1/licenses/{id}/waive", Name: "license_waive", On: edge.OnVendors, Action: manage, Handle: serveEnding("license.waive")},
		{Method: "GET", Path: "/packages/{id}", Name: "package", On: edge.OnVendors, Action: view, Handle: s.servePackage},
	}
}

func packageURL(c *edge.Call, id core.LicenseID) string {
	return c.URLs.VendorsURL() + "/packages/" + string(id)
}

// mayMail counts a mail to a contact for the vendor. If there were too many, it sends the
// refusal and returns false.
func (s *Service) mayMail(c *edge.Call, contact license.Notice) bool {
	if contact.Email == "" {
		return true
	}
	wait := s.contactMails.take(c.Vendor, time.Now())
	if wait > 0 {
		c.Refuse(&problem.Problem{
			Code: core.RateLimited, Detail: "too many emails to contacts: wait, or leave the contact out",
			RetryIn: problem.WholeSeconds(wait),
		})
	}
	return wait == 0
}

// serveGenerate handles POST /api/v1/licenses/generate: 201, or 200 if the opportunity already
// has this license.
func (s *Service) serveGenerate(c *edge.Call) {
	var n newLicense
	if !c.Decode(&n) {
		return
	}
	g, contact, w := n.check()
	n.complete(c, &g, contact)
	if !c.Valid(w) || n.Customer.NewTenant && !isVacant(c, &g) || !s.mayMail(c, contact) {
		return
	}
	action := license.ExternalAction{Action: "license.generate", ProductID: g.ProductID, Subject: g.CRMAccount}
	r, ok := edge.Audited(c, action, func() (directory.LicenseResult, shard.Written, error) {
		r, written, err := platform.GenerateLicense(c.Context(), c.Shard, g, contact)
		if r.Code == core.OpportunityConflict && inOtherForm(c, &g, contact, r.Other) {
			return platform.GenerateLicense(c.Context(), c.Shard, g, contact)
		}
		return r, written, err
	})
	if !ok {
		return
	}
	status, l := fasthttp.StatusCreated, &r.License
	l.Status = statusAt(l, c.Shard.Now().UnixMilli())
	if r.Replayed {
		status = fasthttp.StatusOK
	} else {
		keepContact(c, l, contact.Email)
	}
	var quote *core.Quote
	if l.IsOffer() {
		var err error
		if quote, err = platform.QuoteLicense(c.Context(), c.Shard, l, true); err != nil {
			c.Fail(err)
			return
		}
	}
	c.Send(status, struct {
		LicenseID     core.LicenseID     `json:"license_id"`
		OpportunityID string             `json:"crm_opportunity_id"`
		PackageURL    string             `json:"package_url"`
		Status        core.LicenseStatus `json:"status"`
		Tenant        string             `json:"customer_tenant"`
		ProvisionedAt *string            `json:"provisioned_at"`
		Reason        waitReason         `json:"reason,omitempty"`
		Plan          *platform.PlanRoom `json:"waits_for_plan,omitempty"`
		Quote         *core.Quote        `json:"quote,omitempty"`
	}{
		l.ID, l.OpportunityID, packageURL(c, l.ID), l.Status, c.URLs.TenantURL(l.TenantID), wire.TimeText(l.ProvisionedMillis),
		waitsFor(&r), planRoom(c, l), quote,
	})
}

// isVacant keeps a license for a proposed tenant id from reaching a stranger who has that id, or will. If it
// returns false, the refusal has been sent.
func isVacant(c *edge.Call, g *directory.GenerateLicense) bool {
	ask := &directory.GetVacancy{ID: g.TenantID, VendorID: c.Vendor, Company: g.Company}
	_, _, err := shard.ReadDirectory(c.Context(), c.Shard, directory.QueryVacancy, ask, shard.ReadOptions{Linearizable: true})
	if err != nil && !shard.IsRefusal(err) {
		c.Fail(err)
		return false
	}
	var w problem.Fields
	w.Check(err != nil, "customer/tenant_id", "is taken: enter it if it is this customer's, or else choose another one")
	return c.Valid(w)
}

// planRoom returns the numbers of a license that waits for room in its tenant's plan, or nil.
func planRoom(c *edge.Call, l *directory.License) *platform.PlanRoom {
	if !l.Unfit || l.Status != core.LicenseGenerated {
		return nil
	}
	room, err := platform.ReadPlanRoom(c.Context(), c.Shard.NewReader(shard.ReadOptions{Linearizable: true}), l.TenantID, c.Vendor, c.Shard.Now().UnixMilli())
	if err != nil { // the license stands
		c.Logger().Warn("a reply lacks the numbers of a plan", "error", err)
		return nil
	}
	return &room
}

// waitReason says what a license waits for.
type waitReason string

const (
	waitsForSignUp     waitReason = "tenant_missing"
	waitsForAcceptance waitReason = "vendor_not_accepted"
)

// waitsFor returns what a license waits for, or "".
func waitsFor(r *directory.LicenseResult) waitReason {
	switch {
	case r.License.Status != core.LicenseWaitingForTenant, r.License.IsOffer():
		return ""
	case r.Asked:
		return waitsForAcceptance
	}
	return waitsForSignUp
}

// statusAt returns a license's state. The directory ends a contract within seconds of its end, so
// one that had ended before it was generated, as in an import from a CRM, is over already.
func statusAt(l *directory.License, nowMillis int64) core.LicenseStatus {
	over := l.Terms.EndMillis != 0 && l.Terms.EndMillis <= nowMillis && !l.Renews()
	if over && l.Status != core.LicenseRevoked {
		return core.LicenseExpired
	}
	return l.Status
}

// inOtherForm reports whether the request that generated a license was the same, except for the
// forms of its ids, and gives g that request's hash.
func inOtherForm(c *edge.Call, g *directory.GenerateLicense, contact license.Notice, id core.LicenseID) bool {
	opportunities := []string{g.OpportunityID, core.OtherCRMForm(g.OpportunityID)}
	accounts := []string{g.CRMAccount, core.OtherCRMForm(g.CRMAccount)}
	if opportunities[1] == "" && accounts[1] == "" {
		return false
	}
	known, _, err := shard.ReadDirectory(c.Context(), c.Shard, directory.QueryLicense, &directory.GetLicense{VendorID: c.Vendor, ID: id}, shard.ReadOptions{Linearizable: true})
	if err != nil {
		return false
	}
	as := *g
	for _, as.OpportunityID = range opportunities {
		for _, as.CRMAccount = range accounts {
			if hashGeneration(&as, contact) == known.License.RequestHash {
				g.RequestHash = known.License.RequestHash
				return true
			}
		}
	}
	return false
}

// serveProvision handles POST /api/v1/licenses/provision.
func (s *Service) serveProvision(c *edge.Call) {
	var in struct {
		LicenseID string `json:"license_id"`
		Customer  struct {
			CRMAccount string `json:"crm_account_id"`
		} `json:"customer"`
		Notification *struct {
			Email   string `json:"email"`
			Message string `json:"message"`
		} `json:"notification"`
	}
	if !c.Decode(&in) {
		return
	}
	var w problem.Fields
	w.Check(core.ValidateID(in.LicenseID) != nil, "license_id", core.ErrID.Error())
	w.Check(core.ValidateCRMAccount(in.Customer.CRMAccount) != nil, "customer/crm_account_id", core.ErrCRMAccount.Error())
	var contact license.Notice
	if in.Notification != nil {
		contact.Email = w.Contact(in.Notification.Email, "notification/email")
		w.Check(in.Notification.Email == "", "notification/email", "is missing")
		contact.Message = in.Notification.Message
		w.Check(!problem.ValidMessage(contact.Message), "notification/message", "has at most 2000 characters of text")
	}
	if !c.Valid(w) || !s.mayMail(c, contact) {
		return
	}
	p := directory.ProvisionLicense{VendorID: c.Vendor, ID: core.LicenseID(in.LicenseID), CRMAccount: in.Customer.CRMAccount}
	r, ok := edge.Audited(c, license.ExternalAction{Action: "license.provision", LicenseID: p.ID, Subject: p.CRMAccount}, func() (directory.LicenseResult, shard.Written, error) {
		r, written, err := platform.ProvisionLicense(c.Context(), c.Shard, p, contact)
		r.Replayed = false // the log has it anyway: the contact may have been mailed
		return r, written, err
	})
	if !ok {
		return
	}
	l := &r.License
	c.Send(fasthttp.StatusOK, struct {
		Status        core.LicenseStatus `json:"status"`
		TenantURL     string             `json:"tenant_url"`
		ProvisionedAt *string            `json:"provisioned_at"`
		Notified      bool               `json:"customer_notified"`
		Reason        waitReason         `json:"reason,omitempty"`
	}{l.Status, c.URLs.TenantURL(l.TenantID), wire.TimeText(l.ProvisionedMillis), l.Notified, waitsFor(&r)})
}

// ownLicense reads one of the vendor's licenses. If it returns false, the refusal has been
// sent.
func ownLicense(c *edge.Call, id core.LicenseID, o edge.ListOptions) (*directory.License, bool) {
	r, ok := edge.ReadDirectory(c, directory.QueryLicense, &directory.GetLicense{VendorID: c.Vendor, ID: id}, o)
	return &r.License, ok
}

// serveVendorLicenses handles GET /api/v1/licenses on the vendors' host.
func serveVendorLicenses(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	args := c.HTTP.QueryArgs()
	_, account := c.Customer("crm_account_id")
	status := core.LicenseStatus(args.Peek("status"))
	if args.Has("status") && !status.Valid() {
		c.RefuseQuery("status", "is no state of a license")
		return
	}
	search, ok := c.Search()
	if !ok {
		return
	}
	list := &directory.ListLicenses{
		VendorID: c.Vendor, TenantID: core.TenantID(args.Peek("tenant_id")), Status: status, Search: search,
		ProductID: core.ProductID(args.Peek("product_id")), CRMAccount: account, Cursor: o.Cursor, Limit: o.Limit,
	}
	if page, ok := edge.ReadDirectory(c, directory.QueryLicenses, list, o); ok {
		shown := wire.NewPage(page.Items, page.Next, edge.For(c, showLicense))
		for i := range shown.Items {
			if !inUse(c, &page.Items[i], &shown.Items[i], o) {
				return
			}
		}
		c.Send(fasthttp.StatusOK, shown)
	}
}

// serveVendorLicense handles GET /api/v1/licenses/{id} on the vendors' host. It includes the
// current use, as known to a replica of the tenant's group.
func serveVendorLicense(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	l, ok := ownLicense(c, core.LicenseID(c.PathID), o)
	if !ok {
		return
	}
	shown := showLicense(c, l)
	if inUse(c, l, &shown, o) {
		c.Send(fasthttp.StatusOK, shown)
	}
}

// inUse adds a license's current use and the overage charged this month, as known to a replica
// of the tenant's group. If it returns false, the refusal has been sent.
func inUse(c *edge.Call, l *directory.License, shown *wire.ShownLicense, o edge.ListOptions) bool {
	if l.Synced == 0 {
		return true
	}
	page, fresh, err := shard.Read(c.Context(), c.Shard, l.TenantID, license.QueryLicenses, &license.ListLicenses{ID: l.ID, Limit: 1}, o.Read)
	switch {
	case errors.Is(err, shard.ErrTenantNotFound), shard.IsRefusal(err): // suspended: nothing is in use
	case err != nil:
		c.Fail(err)
		return false
	case len(page.Items) == 1:
		c.Fresh(&fresh)
		s := &page.Items[0]
		pool := wire.ShowPool(s)
		shown.Pool = &pool
		cost := core.Money{Minor: s.OverageMinor, Currency: s.License.Currency}
		shown.ThisMonth = &wire.ShownMonth{OverageUses: s.OverageUses, OverageCost: json.Number(cost.String())}
	}
	return true
}
