package api

import (
	"slices"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// vendorRoutes returns the routes for the vendors' host.
func vendorRoutes() []route {
	return append(slices.Concat(vendorUserRoutes(), vendorSignUpRoutes(onVendorsOpen), vendorSignUpRoutes(onApex),
		vendorKeyRoutes(), vendorSettingsRoutes(), vendorProductRoutes(), vendorWebhookRoutes(), salesRoutes()),
		route{method: "GET", path: "/api/v1/me", name: "vendor_me", on: onVendors, action: core.ActOwnAccount, handle: (*call).serveVendorMe},
	)
}

// vendorUserRoutes returns userRoutes for the vendors' host, where they manage the users of a
// vendor's account.
func vendorUserRoutes() []route {
	var rows []route
	for _, row := range userRoutes() {
		switch {
		case row.name == "me", row.name == "release":
			continue // "me" also accepts keys, see vendorRoutes; "release" is for tenants only
		case row.on == forUsers:
			row.on = forVendorUsers
		case row.on == onTenantOpen:
			row.on = onVendorsOpen
		}
		row.name = "vendor_" + row.name
		rows = append(rows, row)
	}
	return rows
}

// vendorWebhookRoutes returns webhookRoutes for the vendors' host.
func vendorWebhookRoutes() []route {
	rows := webhookRoutes()
	for i := range rows {
		rows[i].on, rows[i].name = onVendors, "vendor_"+rows[i].name
	}
	return rows
}

// serveVendorMe handles GET /api/v1/me on the vendors' host.
func (c *call) serveVendorMe() {
	o, ok := c.options()
	if !ok {
		return
	}
	vendor, fresh, err := platform.Vendor(c.context(), c.server.shard, c.vendor, o.read)
	if err != nil {
		c.refuseVendor(err)
		return
	}
	c.fresh(&fresh)
	me := shownMe{VendorID: c.vendor, Company: vendor.Name, May: permissions(core.VendorKeyMay), Branding: brandingOf(&vendor)}
	if c.user != nil {
		me.Role, me.May = c.user.User.Role, permissions(c.user.User.Role.May)
		user := showUser(&c.user.User)
		me.ExpiresAt, me.User, me.NeedsTOTP = timeText(c.user.Session.ExpiresMillis), &user, c.user.NeedsFactor
	} else {
		me.ExpiresAt, me.KeyID, me.AppName = timeText(c.key.ExpiresMillis), c.key.ID, c.key.AppName
	}
	c.send(fasthttp.StatusOK, me)
}

// serveVendorLoginWays handles GET /api/v1/login on the vendors' host. On a white-label host
// it says whose users can log in.
func (c *call) serveVendorLoginWays() {
	ways := shownLoginWays{Password: true}
	if c.site.vendor != "" {
		vendor, fresh, err := platform.Vendor(c.context(), c.server.shard, c.site.vendor, shard.ReadOptions{})
		if err != nil {
			c.refuseVendor(err)
			return
		}
		c.fresh(&fresh)
		ways.VendorID, ways.Company, ways.Branding = c.site.vendor, vendor.Name, brandingOf(&vendor)
	}
	c.send(fasthttp.StatusOK, ways)
}
