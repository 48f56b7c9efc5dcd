package api

import (
	"errors"
	"strings"
	"unicode/utf8"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// Settings of a vendor. Setting a text to "" clears it; omitted members remain unchanged.

// shownSettings are a vendor's settings in replies.
type shownSettings struct {
	VendorID      core.VendorID    `json:"vendor_id"`
	DisplayName   string           `json:"display_name"`
	LicensePrefix string           `json:"license_prefix"`
	Region        string           `json:"region"`
	AutoProvision bool             `json:"auto_provision"`
	Branding      shownBranding    `json:"branding"`
	Invoice       shownInvoiceHook `json:"invoice_webhook"`
	WhiteLabel    *shownWhiteLabel `json:"white_label"`
}

type shownBranding struct {
	Name    string `json:"name"`
	Color   string `json:"color"`
	LogoURL string `json:"logo_url"`
}

// shownInvoiceHook says whether a token is set, but never contains it.
type shownInvoiceHook struct {
	URL      string `json:"url"`
	TokenSet bool   `json:"bearer_token_set"`
}

type shownWhiteLabel struct {
	Host   string       `json:"host"`
	Status string       `json:"status"` // pending_verification, active
	Record *recordToSet `json:"dns_record,omitempty"`
}

type recordToSet struct {
	Type  string `json:"type"`
	Name  string `json:"name"`
	Value string `json:"value"`
}

// settingsChange is the body of PATCH /api/v1/settings.
type settingsChange struct {
	DisplayName   *string `json:"display_name"`
	AutoProvision *bool   `json:"auto_provision"`
	Branding      struct {
		Name    *string `json:"name"`
		Color   *string `json:"color"`
		LogoURL *string `json:"logo_url"`
	} `json:"branding"`
	Invoice struct {
		URL   *string `json:"url"`
		Token *string `json:"bearer_token"`
	} `json:"invoice_webhook"`
	WhiteLabel struct {
		Host *string `json:"host"`
	} `json:"white_label"`
}

// vendorSettingsRoutes returns the routes for a vendor's settings.
func vendorSettingsRoutes() []route {
	return []route{
		{method: "GET", path: "/api/v1/settings", name: "vendor_settings", on: onVendors, action: core.ActViewSettings, handle: (*call).serveSettings},
		{method: "PATCH", path: "/api/v1/settings", name: "vendor_settings_update", on: onVendors, action: core.ActManageSettings, handle: (*call).serveChangeSettings},
		{method: "POST", path: "/api/v1/settings/white-label/verify", name: "vendor_host_verify", on: onVendors, action: core.ActManageSettings, handle: (*call).serveVerifyHost},
	}
}

// settings reads a vendor's settings, and how fresh they are.
func (c *call) settings(opt shard.ReadOptions) (shownSettings, shard.Freshness, error) {
	vendor, public, err := platform.Vendor(c.context(), c.server.shard, c.vendor, opt)
	if err != nil {
		return shownSettings{}, shard.Freshness{}, err
	}
	invoice, account, err := platform.InvoiceHook(c.context(), c.server.shard, c.vendor, opt)
	if err != nil {
		return shownSettings{}, shard.Freshness{}, err
	}
	shown, err := c.showSettings(&vendor, &invoice)
	return shown, shard.Freshness{
		Applied: shard.JoinAppliedIndexes(account.Applied, public.Applied), LeaderURL: account.LeaderURL,
		StalenessMillis: shard.Staler(account.StalenessMillis, public.StalenessMillis),
	}, err
}

func (c *call) showSettings(v *directory.Vendor, invoice *license.InvoiceHook) (shownSettings, error) {
	s := &v.Settings
	shown := shownSettings{
		VendorID: v.ID, DisplayName: v.Name, LicensePrefix: v.LicensePrefix, Region: v.Region, AutoProvision: s.AutoProvision,
		Branding: showBranding(v),
		Invoice:  shownInvoiceHook{invoice.URL, invoice.Token != ""},
	}
	switch {
	case s.Host == "":
	case s.HostVerified:
		shown.WhiteLabel = &shownWhiteLabel{Host: s.Host, Status: "active"}
	default:
		name, value, err := platform.HostRecord(c.server.shard, v.ID, s.Host)
		if err != nil {
			return shown, err
		}
		shown.WhiteLabel = &shownWhiteLabel{Host: s.Host, Status: "pending_verification", Record: &recordToSet{"TXT", name, value}}
	}
	return shown, nil
}

func showBranding(v *directory.Vendor) shownBranding {
	return shownBranding{v.Settings.BrandName, v.Settings.BrandColor, v.Settings.BrandLogo}
}

// brandingOf returns a vendor's branding for pages, or nil if it has none.
func brandingOf(v *directory.Vendor) *shownBranding {
	if b := showBranding(v); b != (shownBranding{}) {
		return &b
	}
	return nil
}

// sendSettings replies with the current settings.
func (c *call) sendSettings(opt shard.ReadOptions, w *shard.Written) {
	shown, fresh, err := c.settings(opt)
	if err != nil {
		c.refuseVendor(err)
		return
	}
	if w != nil {
		c.written(*w)
	} else {
		c.fresh(&fresh)
	}
	c.send(fasthttp.StatusOK, shown)
}

// serveSettings handles GET /api/v1/settings on the vendors' host.
func (c *call) serveSettings() {
	if o, ok := c.options(); ok {
		c.sendSettings(o.read, nil)
	}
}

// check returns the change, and the errors in its fields.
func (in *settingsChange) check(c *call) (change platform.VendorChange, w fieldErrors) {
	public, account := &change.Public, &change.Account
	take := func(member directory.VendorMember, from *string, into *string) bool {
		if from == nil {
			return false
		}
		public.Set |= member
		*into = *from
		return true
	}
	text := func(member, value string, limit int) {
		w.check(utf8.RuneCountInString(value) > limit || strings.TrimSpace(value) != value || !core.ValidName(value),
			member, "must be text of at most 100 characters, without spaces around it and without control characters, which can be invisible")
	}
	if take(directory.VendorName, in.DisplayName, &public.Name) {
		w.text("display_name", public.Name, core.MaxNameLength)
	}
	if in.AutoProvision != nil {
		public.Set |= directory.VendorAutoProvision
		public.Settings.AutoProvision = *in.AutoProvision
	}
	if take(directory.VendorBrandName, in.Branding.Name, &public.Settings.BrandName) {
		text("branding/name", public.Settings.BrandName, core.MaxPersonNameLength)
	}
	if color := &public.Settings.BrandColor; take(directory.VendorBrandColor, in.Branding.Color, color) && *color != "" {
		w.check(core.ValidateColor(*color) != nil, "branding/color", core.ErrColor.Error())
	}
	if logo := &public.Settings.BrandLogo; take(directory.VendorBrandLogo, in.Branding.LogoURL, logo) && *logo != "" {
		// Logos must use https even if the platform itself does not: browsers may block
		// others.
		w.check(core.ValidateURL(*logo, false) != nil, "branding/logo_url", core.ErrURL.Error())
	}
	if host := &public.Settings.Host; take(directory.VendorHost, in.WhiteLabel.Host, host) && *host != "" {
		normal, err := platform.NormalizeDomain(*host)
		*host = normal
		w.check(err != nil || c.server.ownHost(normal), "white_label/host", "must be a host below a domain of your own, such as licenses.vector.com")
	}
	if url := in.Invoice.URL; url != nil {
		account.Set |= license.ChangedURL
		account.Invoice.URL = *url
		if bad := core.ValidateURL(*url, !c.server.secure()) != nil; *url != "" && bad {
			w.check(true, "invoice_webhook/url", core.ErrURL.Error())
		} else if *url != "" {
			c.checkHost(&w, "invoice_webhook/url", *url)
		}
	}
	if token := in.Invoice.Token; token != nil {
		account.Set |= license.ChangedToken
		account.Invoice.Token = *token
		w.check(*token != "" && core.ValidateBearerToken(*token) != nil, "invoice_webhook/bearer_token", core.ErrBearerToken.Error())
	}
	return change, w
}

// ownHost reports whether a host is the platform's domain or a subdomain of it.
func (s *Server) ownHost(host string) bool {
	return host == s.domain || strings.HasSuffix(host, "."+s.domain)
}

// serveChangeSettings handles PATCH /api/v1/settings on the vendors' host.
func (c *call) serveChangeSettings() {
	var in settingsChange
	if !c.decode(&in) {
		return
	}
	change, w := in.check(c)
	if !c.valid(w) {
		return
	}
	change.Account.By = c.by()
	written, err := platform.ChangeVendor(c.context(), c.server.shard, c.vendor, change)
	if change.Public.Set&directory.VendorHost != 0 {
		c.server.hosts.Forget()
	}
	if err != nil {
		c.refuseVendor(err)
		return
	}
	c.sendSettings(shard.ReadOptions{Linearizable: true}, &written)
}

// serveVerifyHost handles POST /api/v1/settings/white-label/verify.
func (c *call) serveVerifyHost() {
	vendor, _, err := platform.Vendor(c.context(), c.server.shard, c.vendor, shard.ReadOptions{Linearizable: true})
	if err != nil {
		c.refuseVendor(err)
		return
	}
	if vendor.Settings.Host == "" {
		c.refuse(&problem{code: core.NotFound, detail: "there is no white-label host to verify: set one with PATCH /api/v1/settings"})
		return
	}
	written, err := platform.VerifyHost(c.context(), c.server.shard, c.server.cfg.Resolver, &vendor, c.by())
	c.server.hosts.Forget()
	if err != nil {
		c.refuseVendor(err)
		return
	}
	c.sendSettings(shard.ReadOptions{Linearizable: true}, &written)
}

// refuseVendor sends the refusal for an error about the vendor's own account.
func (c *call) refuseVendor(err error) {
	switch {
	case errors.Is(err, platform.ErrResolver):
		c.err = err
		c.refuse(&problem{code: core.Overloaded, detail: "DNS does not answer at the moment; nothing was done, try again"})
	default:
		c.changed(shard.Written{}, err)
	}
}
