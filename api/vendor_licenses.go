package api

import (
	"encoding/json"
	"errors"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// Licenses from the vendor's point of view.

// vendorLicenseRoutes returns the routes for a vendor's licenses.
func vendorLicenseRoutes() []route {
	view, manage := core.ActViewLicenses, core.ActManageLicenses
	return []route{
		{method: "POST", path: "/api/v1/licenses/generate", name: "generate", on: onVendors, action: manage, handle: (*call).serveGenerate},
		{method: "POST", path: "/api/v1/licenses/provision", name: "provision", on: onVendors, action: manage, handle: (*call).serveProvision},
		{method: "GET", path: "/api/v1/licenses", name: "vendor_licenses", on: onVendors, action: view, handle: (*call).serveVendorLicenses},
		{method: "GET", path: "/api/v1/licenses/{id}", name: "vendor_license", on: onVendors, action: view, handle: (*call).serveVendorLicense},
		{method: "PATCH", path: "/api/v1/licenses/{id}", name: "amend", on: onVendors, action: manage, handle: (*call).serveAmend},
		{method: "POST", path: "/api/v1/licenses/{id}/suspend", name: "license_suspend", on: onVendors, action: manage, handle: (*call).serveSuspend},
		{method: "POST", path: "/api/v1/licenses/{id}/resume", name: "license_resume", on: onVendors, action: manage, handle: (*call).serveResume},
		{method: "POST", path: "/api/v1/licenses/{id}/revoke", name: "license_revoke", on: onVendors, action: manage, handle: (*call).serveRevoke},
		{method: "GET", path: "/packages/{id}", name: "package", on: onVendors, action: view, handle: (*call).servePackage},
	}
}

func (c *call) packageURL(id core.LicenseID) string {
	return c.server.VendorsURL() + "/packages/" + string(id)
}

// dateText returns the UTC day of a time, or nil for 0.
func dateText(millis int64) *string {
	quoted := appendDate(nil, millis)
	if millis == 0 {
		return nil
	}
	text := string(quoted[1 : len(quoted)-1])
	return &text
}

// mayMail counts a mail to a contact for the vendor. If there were too many, it sends the
// refusal and returns false.
func (c *call) mayMail(contact license.Notice) bool {
	if contact.Email == "" {
		return true
	}
	wait := c.server.contactMails.take(c.vendor, time.Now())
	if wait > 0 {
		c.refuse(&problem{
			code: core.RateLimited, detail: "too many emails to contacts: wait, or leave the contact out",
			retryIn: wholeSeconds(wait),
		})
	}
	return wait == 0
}

// serveGenerate handles POST /api/v1/licenses/generate: 201, or 200 if the opportunity already
// has this license.
func (c *call) serveGenerate() {
	var n newLicense
	if !c.decode(&n) {
		return
	}
	g, contact, w := n.check()
	if !c.valid(w) || !c.mayMail(contact) {
		return
	}
	g.VendorID = c.vendor
	g.RequestHash = hashGeneration(&g, contact)
	action := license.ExternalAction{Action: "license.generate", ProductID: g.ProductID, Subject: g.CRMAccount}
	r, ok := audited(c, action, func() (directory.LicenseResult, shard.Written, error) {
		r, written, err := platform.GenerateLicense(c.context(), c.server.shard, g, contact)
		if r.Code == core.OpportunityConflict && c.inOtherForm(&g, contact, r.Other) {
			return platform.GenerateLicense(c.context(), c.server.shard, g, contact)
		}
		return r, written, err
	})
	if !ok {
		return
	}
	status, l := fasthttp.StatusCreated, &r.License
	l.Status = statusAt(l, c.server.shard.Now().UnixMilli())
	if r.Replayed {
		status = fasthttp.StatusOK
	} else {
		c.keepContact(l, contact.Email)
	}
	c.send(status, struct {
		LicenseID     core.LicenseID     `json:"license_id"`
		OpportunityID string             `json:"crm_opportunity_id"`
		PackageURL    string             `json:"package_url"`
		Status        core.LicenseStatus `json:"status"`
		Tenant        string             `json:"customer_tenant"`
		ProvisionedAt *string            `json:"provisioned_at"`
		Reason        waitReason         `json:"reason,omitempty"`
	}{
		l.ID, l.OpportunityID, c.packageURL(l.ID), l.Status, c.server.TenantURL(l.TenantID), timeText(l.ProvisionedMillis),
		waitsFor(&r),
	})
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
	case r.License.Status != core.LicenseWaitingForTenant:
		return ""
	case r.Asked:
		return waitsForAcceptance
	}
	return waitsForSignUp
}

// statusAt returns a license's state. The directory ends a contract within seconds of its end, so
// one that had ended before it was generated, as in an import from a CRM, is over already.
func statusAt(l *directory.License, nowMillis int64) core.LicenseStatus {
	over := l.Terms.EndMillis != 0 && l.Terms.EndMillis <= nowMillis && !l.Terms.AutoRenew
	if over && l.Status != core.LicenseRevoked {
		return core.LicenseExpired
	}
	return l.Status
}

// inOtherForm reports whether the request that generated a license was the same, except for the
// forms of its ids, and gives g that request's hash.
func (c *call) inOtherForm(g *directory.GenerateLicense, contact license.Notice, id core.LicenseID) bool {
	opportunities := []string{g.OpportunityID, core.OtherCRMForm(g.OpportunityID)}
	accounts := []string{g.CRMAccount, core.OtherCRMForm(g.CRMAccount)}
	if opportunities[1] == "" && accounts[1] == "" {
		return false
	}
	known, _, err := shard.ReadDirectory(c.context(), c.server.shard, directory.QueryLicense, &directory.GetLicense{VendorID: c.vendor, ID: id}, shard.ReadOptions{Linearizable: true})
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
func (c *call) serveProvision() {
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
	if !c.decode(&in) {
		return
	}
	var w fieldErrors
	w.check(core.ValidateID(in.LicenseID) != nil, "license_id", core.ErrID.Error())
	w.check(core.ValidateCRMAccount(in.Customer.CRMAccount) != nil, "customer/crm_account_id", core.ErrCRMAccount.Error())
	var contact license.Notice
	if in.Notification != nil {
		contact.Email = w.contact(in.Notification.Email, "notification/email")
		w.check(in.Notification.Email == "", "notification/email", "is missing")
		contact.Message = in.Notification.Message
		w.check(!validMessage(contact.Message), "notification/message", "has at most 2000 characters of text")
	}
	if !c.valid(w) || !c.mayMail(contact) {
		return
	}
	p := directory.ProvisionLicense{VendorID: c.vendor, ID: core.LicenseID(in.LicenseID), CRMAccount: in.Customer.CRMAccount}
	r, ok := audited(c, license.ExternalAction{Action: "license.provision", LicenseID: p.ID, Subject: p.CRMAccount}, func() (directory.LicenseResult, shard.Written, error) {
		r, written, err := platform.ProvisionLicense(c.context(), c.server.shard, p, contact)
		r.Replayed = false // the log has it anyway: the contact may have been mailed
		return r, written, err
	})
	if !ok {
		return
	}
	l := &r.License
	c.send(fasthttp.StatusOK, struct {
		Status        core.LicenseStatus `json:"status"`
		TenantURL     string             `json:"tenant_url"`
		ProvisionedAt *string            `json:"provisioned_at"`
		Notified      bool               `json:"customer_notified"`
		Reason        waitReason         `json:"reason,omitempty"`
	}{l.Status, c.server.TenantURL(l.TenantID), timeText(l.ProvisionedMillis), l.Notified, waitsFor(&r)})
}

// serveAmend handles PATCH /api/v1/licenses/{id}. The amendment is in force when the reply is
// sent.
func (c *call) serveAmend() {
	id := core.LicenseID(c.pathID)
	before, ok := c.ownLicense(id, listOptions{})
	if !ok {
		return
	}
	var n changedLicense
	if !c.decode(&n) {
		return
	}
	a, w := n.check(before.Terms.Currency)
	if !c.valid(w) {
		return
	}
	a.VendorID, a.ID = c.vendor, id
	action := license.ExternalAction{Action: "license.amend", LicenseID: id, ProductID: before.ProductID, Subject: before.Account()}
	r, ok := audited(c, action, func() (directory.LicenseResult, shard.Written, error) {
		return platform.AmendLicense(c.context(), c.server.shard, a)
	})
	if ok {
		c.send(fasthttp.StatusOK, c.showLicense(&r.License))
	}
}

func (c *call) serveSuspend() { c.changeStatus(core.LicenseSuspended, "license.suspend") }
func (c *call) serveResume()  { c.changeStatus(core.LicenseProvisioned, "license.resume") }
func (c *call) serveRevoke()  { c.changeStatus(core.LicenseRevoked, "license.revoke") }

// changeStatus handles POST /api/v1/licenses/{id}/suspend, resume and revoke.
func (c *call) changeStatus(to core.LicenseStatus, action string) {
	if core.ValidateID(string(c.pathID)) != nil { // it would go into the audit log
		c.refuse(&problem{code: core.NotFound, detail: "the vendor has no such license"})
		return
	}
	set := directory.SetLicenseStatus{VendorID: c.vendor, ID: core.LicenseID(c.pathID), Status: to}
	r, ok := audited(c, license.ExternalAction{Action: action, LicenseID: set.ID}, func() (directory.LicenseResult, shard.Written, error) {
		return platform.SetLicenseStatus(c.context(), c.server.shard, set)
	})
	if ok {
		c.send(fasthttp.StatusOK, c.showLicense(&r.License))
	}
}

// whoIsGone explains why a command that concerns a vendor and a tenant found no account: the
// vendor is suspended, or the tenant was deleted. A suspended tenant still accepts its
// vendors' commands.
func (c *call) whoIsGone() string {
	if _, err := c.server.shard.Tenant(c.context(), c.tenant); errors.Is(err, shard.ErrTenantNotFound) {
		return "the vendor has been suspended meanwhile"
	}
	return "the tenant has been deleted"
}

// ownLicense reads one of the vendor's licenses. If it returns false, the refusal has been
// sent.
func (c *call) ownLicense(id core.LicenseID, o listOptions) (*directory.License, bool) {
	r, ok := readDirectory(c, directory.QueryLicense, &directory.GetLicense{VendorID: c.vendor, ID: id}, o)
	return &r.License, ok
}

// serveVendorLicenses handles GET /api/v1/licenses on the vendors' host.
func (c *call) serveVendorLicenses() {
	o, ok := c.options()
	if !ok {
		return
	}
	args := c.ctx.QueryArgs()
	status := core.LicenseStatus(args.Peek("status"))
	if args.Has("status") && !status.Valid() {
		c.refuseQuery("status", "is no state of a license")
		return
	}
	search, ok := c.search()
	if !ok {
		return
	}
	list := &directory.ListLicenses{
		VendorID: c.vendor, TenantID: core.TenantID(args.Peek("tenant_id")), Status: status, Search: search,
		ProductID: core.ProductID(args.Peek("product_id")), CRMAccount: string(args.Peek("crm_account_id")), Cursor: o.cursor, Limit: o.limit,
	}
	if page, ok := readDirectory(c, directory.QueryLicenses, list, o); ok {
		shown := newPage(page.Items, page.Next, c.showLicense)
		for i := range shown.Items {
			if !c.inUse(&page.Items[i], &shown.Items[i], o) {
				return
			}
		}
		c.send(fasthttp.StatusOK, shown)
	}
}

// serveVendorLicense handles GET /api/v1/licenses/{id} on the vendors' host. It includes the
// current use, as known to a replica of the tenant's group.
func (c *call) serveVendorLicense() {
	o, ok := c.options()
	if !ok {
		return
	}
	l, ok := c.ownLicense(core.LicenseID(c.pathID), o)
	if !ok {
		return
	}
	shown := c.showLicense(l)
	if c.inUse(l, &shown, o) {
		c.send(fasthttp.StatusOK, shown)
	}
}

// inUse adds a license's current use and the overage charged this month, as known to a replica
// of the tenant's group. If it returns false, the refusal has been sent.
func (c *call) inUse(l *directory.License, shown *shownLicense, o listOptions) bool {
	if l.Synced == 0 {
		return true
	}
	page, fresh, err := shard.Read(c.context(), c.server.shard, l.TenantID, license.QueryLicenses, &license.ListLicenses{ID: l.ID, Limit: 1}, o.read)
	switch {
	case errors.Is(err, shard.ErrTenantNotFound), shard.IsRefusal(err): // suspended: nothing is in use
	case err != nil:
		c.fail(err)
		return false
	case len(page.Items) == 1:
		c.fresh(&fresh)
		s := &page.Items[0]
		pool := showPool(s)
		shown.Pool = &pool
		cost := core.Money{Minor: s.OverageMinor, Currency: s.License.Currency}
		shown.ThisMonth = &shownMonth{s.OverageUses, json.Number(cost.String())}
	}
	return true
}

func showPool(s *license.LicenseState) shownPool {
	pool := core.Pool{Commit: s.CommitInUse, Overage: s.OverageInUse}
	return shownPool{pool.InUse(), pool.Commit, pool.Overage, s.Available(), s.Waiting, s.Held, s.Reserved, s.Borrowed}
}
