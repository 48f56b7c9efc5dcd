package api

import (
	"errors"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// On the vendors' host the key or session itself determines the vendor. A key may do
// everything that an administrator of its vendor may, except manage people: users, sessions
// and passwords are reserved for users. One with the scope metrics:read may only read metrics.

const headerVendorID = "X-Vendor-Id"

var (
	problemNoVendorKey = &problem{
		code: core.Unauthenticated, layer: core.LayerKey,
		detail: "send Authorization: Bearer <API key of a vendor>, or log in with POST /api/v1/login",
	}
	problemBadVendorKey = &problem{
		code: core.Unauthenticated, layer: core.LayerKey, detail: "the API key is not valid for a vendor",
	}
	problemMetricsKey = &problem{
		code: core.MissingScope, layer: core.LayerScope, detail: "this key is only for GET /api/v1/metrics",
	}
	problemVendorMismatch = &problem{
		code: core.VendorMismatch, layer: core.LayerHost,
		detail: "the key or session belongs to a different vendor than X-Vendor-ID or the white-label host",
	}
)

// vendorToken is a vendor's key, or the session of one of its users.
type vendorToken struct {
	text                string
	isSession, byCookie bool
}

// vendorToken determines the vendor from the form of a key or session. Routes for users accept
// only a session.
func (c *call) vendorToken() (vendorToken, *problem) {
	token, byCookie := c.sessionToken()
	vendor, isSession := secrets.ParseVendorSession(token)
	if !isSession {
		var err error
		if vendor, err = secrets.ParseVendorKey(token); c.route.on == forVendorUsers {
			return vendorToken{}, noSession(token)
		} else if token == "" || byCookie {
			return vendorToken{}, problemNoVendorKey
		} else if err != nil {
			return vendorToken{}, problemBadVendorKey
		}
	}
	return vendorToken{token, isSession, byCookie}, c.ofVendor(vendor)
}

// authenticateVendor looks up the vendor's key or session.
func (c *call) authenticateVendor() *problem {
	token, p := c.vendorToken()
	switch {
	case p != nil:
		return p
	case token.isSession:
		return c.authenticateSession(token.text, token.byCookie)
	}
	return c.authenticateVendorKey(token.text)
}

// ofVendor assigns the request to a vendor, unless its host or headers name a different one.
func (c *call) ofVendor(vendor core.VendorID) *problem {
	if c.site.vendor != "" && c.site.vendor != vendor {
		return problemVendorMismatch
	}
	for _, named := range c.ctx.Request.Header.PeekAll(headerVendorID) {
		if string(named) != string(vendor) {
			return problemVendorMismatch
		}
	}
	c.vendor, c.tenant = vendor, vendor.Account()
	return nil
}

// authenticateVendorKey checks the key in the vendor's account.
func (c *call) authenticateVendorKey(key string) *problem {
	own := c.server.shard.Secrets()
	if own == nil || c.server.signer() == nil {
		return problemNotReady
	}
	c.caller = license.Caller{KeyHash: secrets.HashAPIKey(own.KeyHMAC, key), Address: c.address()}
	if p := c.certificate(); p != nil {
		return p
	}
	if p := c.facts(); p != nil {
		return p
	}
	facts, err := accounts.VendorKey(c.context(), c.server.shard, c.vendor, &c.caller, !c.ctx.IsGet() && !c.ctx.IsHead())
	switch {
	case errors.Is(err, shard.ErrTenantNotFound), shard.RefusedWith(err, core.Unauthenticated):
		return problemBadVendorKey
	case shard.IsRefusal(err):
		return decided(facts.Code, facts.Layer, facts.Detail, "")
	case err != nil:
		return c.broken(err)
	case facts.Key.Key.Scopes.Has(core.ScopeMetrics) && c.route.scope != core.ScopeMetrics:
		return problemMetricsKey
	}
	c.key, c.session = &facts.Key.Key, c.caller.KeyHash
	return nil
}

// whose reads the vendor_id of a body sent without key or session. On a tenant's host it is
// not permitted, since the host determines the account.
func (c *call) whose(w *fieldErrors, id *string) {
	switch {
	case !c.site.vendors:
		w.check(id != nil, "vendor_id", "is for the vendors' host alone")
	case id == nil && c.site.vendor == "":
		w.check(true, "vendor_id", "is missing: say which vendor's user it is")
	case id != nil && core.ValidateID(*id) != nil:
		w.check(true, "vendor_id", core.ErrID.Error())
	case id != nil && c.site.vendor != "" && *id != string(c.site.vendor):
		w.check(true, "vendor_id", "is another vendor than that of the white-label host")
	default:
		if c.vendor = c.site.vendor; id != nil {
			c.vendor = core.VendorID(*id)
		}
		c.tenant = c.vendor.Account()
	}
}
