package public

import (
	"errors"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// Sign-up of vendors. It works like that of tenants, on the vendors' host and the platform's
// own.

// vendorSignUpRoutes returns its routes.
func (s *Service) vendorSignUpRoutes(on edge.Audience) []edge.Route {
	return []edge.Route{
		{Method: "POST", Path: "/api/v1/vendors/register", Name: "vendor_register", On: on, Handle: unlessClosed(s.serveVendorRegister)},
		{Method: "POST", Path: "/api/v1/vendors/verify", Name: "vendor_verify", On: on, Handle: unlessClosed(s.serveVendorVerify)},
	}
}

// serveVendorRegister handles POST /api/v1/vendors/register.
func (s *Service) serveVendorRegister(c *edge.Call) {
	var n struct {
		Company companyFields `json:"company"`
		Vendor  struct {
			ID            string `json:"id"`
			Region        string `json:"region"`
			LicensePrefix string `json:"license_prefix"`
		} `json:"vendor"`
		Admin adminFields `json:"admin"`
	}
	if !c.Decode(&n) {
		return
	}
	var w problem.Fields
	in := readSignUp(&w, &n.Company, n.Vendor.Region, &n.Admin)
	id := core.VendorID(n.Vendor.ID)
	if err := id.ValidateSignUp(); err != nil {
		w.Check(true, "vendor/id", "%s", err)
	}
	w.Check(core.ValidateID(in.Region) != nil, "vendor/region", "must be a region, such as eu-central")
	in.ID, in.Prefix = id.Account(), n.Vendor.LicensePrefix
	if in.Prefix == "" {
		in.Prefix = platform.DefaultPrefix(n.Vendor.ID)
	} else if err := core.ValidateLicensePrefix(in.Prefix); err != nil {
		w.Check(true, "vendor/license_prefix", err.Error())
	}
	if !c.Valid(w) || !s.mayRegister(c) {
		return
	}
	in.Language = c.NewUsersLanguage()
	r, err := platform.Register(c.Context(), c.Shard, in)
	if err != nil {
		refuseSignUp(c, err, "/vendor")
		return
	}
	c.Out = wire.AppendMember(c.Out[:0], `{"vendor_id":`, string(id))
	c.Out = wire.AppendMember(c.Out, `,"license_prefix":`, in.Prefix)
	c.Out = wire.AppendMember(c.Out, `,"vendor_url":`, c.URLs.VendorsURL())
	registered(c, &in, &r)
}

// serveVendorVerify handles POST /api/v1/vendors/verify.
func (s *Service) serveVendorVerify(c *edge.Call) {
	var n struct {
		VendorID string `json:"vendor_id"`
		Token    string `json:"verification_token"`
	}
	if !c.Decode(&n) {
		return
	}
	n.Token = bareToken(n.Token)
	var w problem.Fields
	checkVerification(&w, "vendor_id", "must be a vendor id", n.VendorID, n.Token)
	if !c.Valid(w) {
		return
	}
	account, written, err := platform.Verify(c.Context(), c.Shard, s.cfg.Resolver, core.VendorID(n.VendorID).Account(), n.Token)
	if err != nil {
		var refusal *shard.Refusal
		if errors.As(err, &refusal) && refusal.Code == core.TenantNotFound {
			refusal.Code = core.NotFound
		}
		refuseSignUp(c, err, "/vendor")
		return
	}
	url := c.URLs.VendorsURL()
	c.Out = wire.AppendMember(c.Out[:0], `{"vendor_id":`, n.VendorID)
	c.Out = wire.AppendMember(c.Out, `,"status":`, "verified")
	c.Out = wire.AppendMember(c.Out, `,"vendor_url":`, url)
	c.Out = wire.AppendMember(c.Out, `,"admin_login":`, url+"/login")
	c.Out = append(wire.AppendMember(c.Out, `,"created_at":`, *wire.TimeText(account.CreatedMillis)), '}')
	unstored(c)
	c.Written(written)
	c.Reply(fasthttp.StatusOK)
}
