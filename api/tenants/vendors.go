package tenants

import (
	"encoding/json"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// linkedVendorRoutes returns the routes for a tenant's vendors.
func linkedVendorRoutes() []edge.Route {
	return []edge.Route{
		{Method: "GET", Path: "/api/v1/vendors", Name: "linked_vendors", On: edge.ForUsers, Action: core.ActViewSettings, Handle: serveVendors},
		{Method: "POST", Path: "/api/v1/vendors/{id}/block", Name: "vendor_block", On: edge.ForUsers, Action: core.ActManageSettings, Handle: serveBlockVendor},
		{Method: "POST", Path: "/api/v1/vendors/{id}/unblock", Name: "vendor_unblock", On: edge.ForUsers, Action: core.ActManageSettings, Handle: serveUnblockVendor},
		{Method: "POST", Path: "/api/v1/vendors/{id}/accept", Name: "vendor_accept", On: edge.ForUsers, Action: core.ActManageSettings, Handle: serveAcceptVendor},
		{Method: "POST", Path: "/api/v1/vendors/{id}/refuse", Name: "vendor_refuse", On: edge.ForUsers, Action: core.ActManageSettings, Handle: serveRefuseVendor},
		{Method: "POST", Path: "/api/v1/invitations/preview", Name: "invitation_preview", On: edge.ForUsers, Action: core.ActManageOwners, Handle: servePreviewInvitation},
		{Method: "POST", Path: "/api/v1/invitations/accept", Name: "invitation_accept", On: edge.ForUsers, Action: core.ActManageOwners, Handle: serveAcceptInvitation},
		{Method: "GET", Path: "/api/v1/commitments", Name: "commitments", On: edge.ForUsers, Action: core.ActViewCosts, Handle: serveCommitments},
	}
}

// shownLink is a vendor in replies to a tenant.
type shownLink struct {
	VendorID  core.VendorID     `json:"vendor_id"`
	Name      string            `json:"name"`
	Domain    *string           `json:"domain"` // proved by the vendor; null: an operator made the vendor
	Status    linkStatus        `json:"status"`
	Licenses  int64             `json:"licenses"`
	LinkedAt  *string           `json:"linked_at"`
	AskedAt   *string           `json:"asked_at"`
	Blocked   bool              `json:"blocked"`
	BlockedAt *string           `json:"blocked_at"`
	Waiting   []wire.ShownOffer `json:"waiting_licenses"`
	Seats     int64             `json:"waiting_seats,omitempty"` // of those, as a plan counts them
}

// linkStatus is a vendor's standing with a tenant.
type linkStatus string

const (
	linkAccepted linkStatus = "accepted"
	linkWaiting  linkStatus = "waiting" // for the tenant to accept or refuse the vendor
	linkBlocked  linkStatus = "blocked"
)

// shownOffers is how many waiting licenses of a vendor are shown.
const shownOffers = 20

// sendLink replies with a vendor.
func sendLink(c *edge.Call, l *directory.LinkedVendor, o edge.ListOptions) {
	if shown, ok := showLink(c, l, o); ok {
		c.Send(fasthttp.StatusOK, shown)
	}
}

// showLink converts a link and reads what waits for it. If it returns false, the refusal has been sent.
func showLink(c *edge.Call, l *directory.LinkedVendor, o edge.ListOptions) (shown shownLink, ok bool) {
	link := &l.Link
	shown = shownLink{
		VendorID: link.VendorID, Name: l.Name, Status: linkAccepted, Licenses: l.Licenses, LinkedAt: wire.TimeText(link.LinkedMillis),
		AskedAt: wire.TimeText(link.AskedMillis), Blocked: link.BlockedMillis != 0, BlockedAt: wire.TimeText(link.BlockedMillis), Waiting: []wire.ShownOffer{},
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
	page, ok := edge.ReadDirectory(c, directory.QueryLicenses, &directory.ListLicenses{
		VendorID: link.VendorID, TenantID: link.TenantID, Status: core.LicenseWaitingForTenant, Limit: shownOffers,
	}, o)
	if !ok {
		return shown, false
	}
	now, waiting := c.Shard.Now().UnixMilli(), make([]*directory.License, len(page.Items))
	for i := range page.Items {
		waiting[i] = &page.Items[i]
		shown.Waiting = append(shown.Waiting, wire.ShowOffer(waiting[i], now))
	}
	shown.Seats = platform.SeatsOf(waiting, now)
	return shown, true
}

// serveVendors handles GET /api/v1/vendors: the vendors that may provision licenses to the
// tenant, or ask to.
func serveVendors(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	found, ok := edge.ReadDirectory(c, directory.QueryLinks, &directory.ListLinks{TenantID: c.Tenant, Cursor: o.Cursor, Limit: o.Limit}, o)
	if !ok {
		return
	}
	shown := wire.NewPage(found.Items, found.Next, func(l *directory.LinkedVendor) (one shownLink) {
		if ok {
			one, ok = showLink(c, l, o)
		}
		return one
	})
	if ok {
		c.Send(fasthttp.StatusOK, shown)
	}
}

// serveCommitments handles GET /api/v1/commitments.
func serveCommitments(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	all, fresh, err := invoicing.ReadCommitments(c.Context(), c.Shard, c.Tenant, core.VendorID(c.HTTP.QueryArgs().Peek("vendor_id")), o.Read)
	if !c.Answered(&fresh, err) {
		return
	}
	type shown struct {
		LicenseID   core.LicenseID `json:"license_id"`
		VendorID    core.VendorID  `json:"vendor_id"`
		VendorName  string         `json:"vendor_name"`
		ProductName string         `json:"product_name"`
		OwedUntil   string         `json:"owed_until"`
		Amount      json.Number    `json:"amount"`
		Currency    core.Currency  `json:"currency"`
		Ended       bool           `json:"ended"`
	}
	c.Send(fasthttp.StatusOK, wire.NewPage(all, "", func(m *invoicing.Commitment) shown {
		return shown{m.License, m.Vendor, m.VendorName, m.ProductName, m.OwedUntil.String(), wire.MoneyText(m.Minor, m.Currency), m.Currency, m.Ended}
	}))
}

// serveBlockVendor handles POST /api/v1/vendors/{id}/block.
func serveBlockVendor(c *edge.Call) {
	var in struct {
		End bool `json:"end_licenses"`
	}
	if c.DecodeOptional(&in) {
		changeLink(c, "vendor.block", func(vendor core.VendorID) (*directory.LinkResult, shard.Written, error) {
			return platform.BlockVendor(c.Context(), c.Shard, c.Tenant, vendor, in.End)
		})
	}
}

// serveRefuseVendor handles POST /api/v1/vendors/{id}/refuse.
func serveRefuseVendor(c *edge.Call) {
	changeLink(c, "vendor.refuse", func(vendor core.VendorID) (*directory.LinkResult, shard.Written, error) {
		return platform.BlockVendor(c.Context(), c.Shard, c.Tenant, vendor, true)
	})
}

// serveUnblockVendor handles POST /api/v1/vendors/{id}/unblock. A vendor that was never accepted waits
// again.
func serveUnblockVendor(c *edge.Call) {
	changeLink(c, "vendor.unblock", func(vendor core.VendorID) (*directory.LinkResult, shard.Written, error) {
		return platform.UnblockVendor(c.Context(), c.Shard, c.Tenant, vendor)
	})
}

// serveAcceptVendor handles POST /api/v1/vendors/{id}/accept.
func serveAcceptVendor(c *edge.Call) {
	changeLink(c, "vendor.accept", func(vendor core.VendorID) (*directory.LinkResult, shard.Written, error) {
		return platform.AcceptVendor(c.Context(), c.Shard, c.Tenant, vendor)
	})
}

// changeLink changes what the vendor in the path may do, and replies with the vendor.
func changeLink(c *edge.Call, action string, change func(core.VendorID) (*directory.LinkResult, shard.Written, error)) {
	vendor := core.VendorID(c.PathID)
	if core.ValidateID(string(vendor)) != nil { // it would go into the audit log
		c.Refuse(&problem.Problem{Code: core.NotFound, Detail: "the tenant is not linked with this vendor"})
		return
	}
	r, ok := edge.Audited(c, license.ExternalAction{Action: action, Subject: string(vendor)}, func() (*directory.LinkResult, shard.Written, error) { return change(vendor) })
	if ok {
		sendLink(c, &r.Link, atLeader)
	}
}
