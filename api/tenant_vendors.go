package api

import (
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// linkedVendorRoutes returns the routes for a tenant's vendors.
func linkedVendorRoutes() []route {
	return []route{
		{method: "GET", path: "/api/v1/vendors", name: "linked_vendors", on: forUsers, action: core.ActViewSettings, handle: (*call).serveVendors},
		{method: "POST", path: "/api/v1/vendors/{id}/block", name: "vendor_block", on: forUsers, action: core.ActManageSettings, handle: (*call).serveBlockVendor},
		{method: "POST", path: "/api/v1/vendors/{id}/unblock", name: "vendor_unblock", on: forUsers, action: core.ActManageSettings, handle: (*call).serveUnblockVendor},
		{method: "POST", path: "/api/v1/vendors/{id}/accept", name: "vendor_accept", on: forUsers, action: core.ActManageSettings, handle: (*call).serveAcceptVendor},
		{method: "POST", path: "/api/v1/licenses/{id}/accept-price", name: "accept_price", on: forUsers, action: core.ActManageSettings, handle: (*call).serveAcceptPrice},
		{method: "POST", path: "/api/v1/vendors/{id}/refuse", name: "vendor_refuse", on: forUsers, action: core.ActManageSettings, handle: (*call).serveRefuseVendor},
	}
}

// shownLink is a vendor in replies to a tenant.
type shownLink struct {
	VendorID  core.VendorID `json:"vendor_id"`
	Name      string        `json:"name"`
	Domain    *string       `json:"domain"` // proved by the vendor; null: an operator made the vendor
	Status    linkStatus    `json:"status"`
	Licenses  int64         `json:"licenses"`
	LinkedAt  *string       `json:"linked_at"`
	AskedAt   *string       `json:"asked_at"`
	Blocked   bool          `json:"blocked"`
	BlockedAt *string       `json:"blocked_at"`
	Waiting   []shownOffer  `json:"waiting_licenses"`
}

// linkStatus is a vendor's standing with a tenant.
type linkStatus string

const (
	linkAccepted linkStatus = "accepted"
	linkWaiting  linkStatus = "waiting" // for the tenant to accept or refuse the vendor
	linkBlocked  linkStatus = "blocked"
)

// shownOffer is a license that waits for the tenant to accept its vendor.
type shownOffer struct {
	LicenseID   core.LicenseID   `json:"license_id"`
	Product     licensedProduct  `json:"product"`
	Entitlement shownEntitlement `json:"entitlement"`
	Contract    shownContract    `json:"contract"`
}

// shownOffers is how many waiting licenses of a vendor are shown.
const shownOffers = 20

// sendLink replies with a vendor.
func (c *call) sendLink(l *directory.LinkedVendor, o listOptions) {
	if shown, ok := c.showLink(l, o); ok {
		c.send(fasthttp.StatusOK, shown)
	}
}

// showLink converts a link and reads what waits for it. If it returns false, the refusal has been sent.
func (c *call) showLink(l *directory.LinkedVendor, o listOptions) (shown shownLink, ok bool) {
	link := &l.Link
	shown = shownLink{
		VendorID: link.VendorID, Name: l.Name, Status: linkAccepted, Licenses: l.Licenses, LinkedAt: timeText(link.LinkedMillis),
		AskedAt: timeText(link.AskedMillis), Blocked: link.BlockedMillis != 0, BlockedAt: timeText(link.BlockedMillis), Waiting: []shownOffer{},
	}
	if l.Domain != "" {
		shown.Domain = &l.Domain
	}
	if shown.Blocked {
		shown.Status = linkBlocked
		return shown, true
	}
	if link.AskedMillis == 0 {
		return shown, true
	}
	shown.Status = linkWaiting
	page, ok := readDirectory(c, directory.QueryLicenses, &directory.ListLicenses{
		VendorID: link.VendorID, TenantID: link.TenantID, Status: core.LicenseWaitingForTenant, Limit: shownOffers,
	}, o)
	if !ok {
		return shown, false
	}
	for i := range page.Items {
		of := c.showLicense(&page.Items[i])
		shown.Waiting = append(shown.Waiting, shownOffer{of.LicenseID, of.Product, of.Entitlement, of.Contract})
	}
	return shown, true
}

// serveVendors handles GET /api/v1/vendors: the vendors that may provision licenses to the
// tenant, or ask to.
func (c *call) serveVendors() {
	o, ok := c.options()
	if !ok {
		return
	}
	found, ok := readDirectory(c, directory.QueryLinks, &directory.ListLinks{TenantID: c.tenant, Cursor: o.cursor, Limit: o.limit}, o)
	if !ok {
		return
	}
	shown := newPage(found.Items, found.Next, func(l *directory.LinkedVendor) (one shownLink) {
		if ok {
			one, ok = c.showLink(l, o)
		}
		return one
	})
	if ok {
		c.send(fasthttp.StatusOK, shown)
	}
}

// serveBlockVendor handles POST /api/v1/vendors/{id}/block.
func (c *call) serveBlockVendor() {
	var in struct {
		End bool `json:"end_licenses"`
	}
	if c.decodeOptional(&in) {
		c.changeLink("vendor.block", func(vendor core.VendorID) (*directory.LinkResult, shard.Written, error) {
			return platform.BlockVendor(c.context(), c.server.shard, c.tenant, vendor, in.End)
		})
	}
}

// serveRefuseVendor handles POST /api/v1/vendors/{id}/refuse.
func (c *call) serveRefuseVendor() {
	c.changeLink("vendor.refuse", func(vendor core.VendorID) (*directory.LinkResult, shard.Written, error) {
		return platform.BlockVendor(c.context(), c.server.shard, c.tenant, vendor, true)
	})
}

// serveUnblockVendor handles POST /api/v1/vendors/{id}/unblock. A vendor that was never accepted waits
// again.
func (c *call) serveUnblockVendor() {
	c.changeLink("vendor.unblock", func(vendor core.VendorID) (*directory.LinkResult, shard.Written, error) {
		return platform.UnblockVendor(c.context(), c.server.shard, c.tenant, vendor)
	})
}

// serveAcceptVendor handles POST /api/v1/vendors/{id}/accept.
func (c *call) serveAcceptVendor() {
	c.changeLink("vendor.accept", func(vendor core.VendorID) (*directory.LinkResult, shard.Written, error) {
		return platform.AcceptVendor(c.context(), c.server.shard, c.tenant, vendor)
	})
}

// changeLink changes what the vendor in the path may do, and replies with the vendor.
func (c *call) changeLink(action string, change func(core.VendorID) (*directory.LinkResult, shard.Written, error)) {
	vendor := core.VendorID(c.pathID)
	if core.ValidateID(string(vendor)) != nil { // it would go into the audit log
		c.refuse(&problem{code: core.NotFound, detail: "the tenant is not linked with this vendor"})
		return
	}
	r, ok := audited(c, license.ExternalAction{Action: action, Subject: string(vendor)}, func() (*directory.LinkResult, shard.Written, error) { return change(vendor) })
	if ok {
		c.sendLink(&r.Link, listOptions{read: shard.ReadOptions{Linearizable: true}})
	}
}
