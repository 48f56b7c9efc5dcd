package wire

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
)

// ShownBranding is how a vendor looks in its portal.
type ShownBranding struct {
	Name    string `json:"name"`
	Color   string `json:"color"`
	LogoURL string `json:"logo_url"`
}

// ShowBranding shows a vendor's branding, also if it has none.
func ShowBranding(v *directory.Vendor) ShownBranding {
	return ShownBranding{v.Settings.BrandName, v.Settings.BrandColor, v.Settings.BrandLogo}
}

// BrandingOf returns a vendor's branding for pages, or nil if it has none.
func BrandingOf(v *directory.Vendor) *ShownBranding {
	if b := ShowBranding(v); b != (ShownBranding{}) {
		return &b
	}
	return nil
}
