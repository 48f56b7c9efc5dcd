package directory

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	handle(OpVendorSet, (*state).setVendor)
	handle(OpVendorHost, (*state).verifyVendorHost)
	handle(OpVendorShare, (*state).setVendorShare)
	answer(QueryVendorHosts, (*state).vendorHosts)
}

// newVendorSettings returns the settings of a new vendor.
func newVendorSettings() VendorSettings { return VendorSettings{AutoProvision: true} }

// setVendor changes a vendor's name and settings.
func (s *state) setVendor(c *SetVendor) *VendorResult {
	v := s.vendors[c.ID]
	if v == nil {
		return refuseVendor(core.NotFound, core.WhyVendorMissing.Text())
	}
	name, settings := v.Name, v.Settings
	for _, member := range []struct {
		of   VendorMember
		take func()
	}{
		{VendorName, func() { name = c.Name }},
		{VendorAutoProvision, func() { settings.AutoProvision = c.Settings.AutoProvision }},
		{VendorBrandName, func() { settings.BrandName = c.Settings.BrandName }},
		{VendorBrandColor, func() { settings.BrandColor = c.Settings.BrandColor }},
		{VendorBrandLogo, func() { settings.BrandLogo = c.Settings.BrandLogo }},
		{VendorHost, func() { settings.Host = c.Settings.Host }},
	} {
		if c.Set&member.of != 0 {
			member.take()
		}
	}
	if settings.Host != v.Settings.Host {
		settings.HostVerified = false
	}
	switch owner := s.hosts[settings.Host]; {
	case name == "":
		return refuseVendor(core.InvalidField, core.WhyMissing.In("display_name"))
	case s.tooLong(name):
		return refuseVendor(core.InvalidField, core.WhyTooLong.In("display_name"))
	case s.tooLong(settings.BrandName), len(settings.BrandColor) > core.MaxIDLength,
		len(settings.BrandLogo) > core.MaxURLLength, len(settings.Host) > maxDomainLength:
		return refuseVendor(core.InvalidField, core.WhyTooLong.In("branding"))
	case settings.Host != v.Settings.Host && owner != "" && owner != v.ID:
		return refuseVendor(core.AlreadyExists, core.WhyHostTaken.Text())
	}
	if !c.Check {
		s.replaceSettings(v, name, settings)
	}
	if c.Set&VendorTrusted != 0 && v.Trusted != c.Trusted {
		v.Trusted = c.Trusted
		s.put(keyVendor(v.ID), v)
		s.deliver(slices.Clone(s.licenses.byVendor[v.ID]))
	}
	return &VendorResult{Vendor: *v}
}

// setVendorShare sets the platform's share of a vendor's overage revenue, from the current month
// on.
func (s *state) setVendorShare(c *SetVendorShare) *VendorResult {
	v := s.vendors[c.ID]
	switch {
	case v == nil:
		return refuseVendor(core.NotFound, core.WhyVendorMissing.Text())
	case c.Rate != 0 && (c.Rate < core.MinShareRate || c.Rate > core.MaxShareRate):
		return refuseVendor(core.InvalidField, core.WhyOutOfRange.In("basis_points", core.MinShareRate, core.MaxShareRate))
	case v.ShareRate != c.Rate:
		month, n := monthOf(s.meta.ClockMillis), len(v.PastShares)
		changed := n > 0 && v.PastShares[n-1].BeforeMillis == month
		if s.out.Format() >= 2 && !changed {
			v.PastShares = append(v.PastShares, PastShare{month, v.ShareRate})
		}
		v.ShareRate = c.Rate
		s.put(keyVendor(v.ID), v)
	}
	return &VendorResult{Vendor: *v}
}

// maxDomainLength is the maximum length of a DNS name (RFC 1035, 2.3.4).
const maxDomainLength = 253

// verifyVendorHost activates a white-label host.
func (s *state) verifyVendorHost(c *VerifyVendorHost) *VendorResult {
	v := s.vendors[c.ID]
	if v == nil {
		return refuseVendor(core.NotFound, core.WhyVendorMissing.Text())
	}
	owner := s.hosts[c.Host]
	switch {
	case c.Host == "" || v.Settings.Host != c.Host:
		return refuseVendor(core.InvalidField, core.WhyHostChanged.In("white_label_host"))
	case owner != "" && owner != v.ID:
		return refuseVendor(core.AlreadyExists, core.WhyHostTaken.Text())
	}
	settings := v.Settings
	settings.HostVerified = true
	s.replaceSettings(v, v.Name, settings)
	return &VendorResult{Vendor: *v}
}

// replaceSettings stores changed settings and updates the index of hosts.
func (s *state) replaceSettings(v *Vendor, name string, settings VendorSettings) {
	if v.Name == name && v.Settings == settings {
		return
	}
	if v.Settings.HostVerified {
		delete(s.hosts, v.Settings.Host)
	}
	v.Name, v.Settings = name, settings
	s.addHost(v)
	s.put(keyVendor(v.ID), v)
}

func (s *state) addHost(v *Vendor) {
	if v.Settings.HostVerified {
		s.hosts[v.Settings.Host] = v.ID
	}
}

// vendorHosts answers QueryVendorHosts.
func (s *state) vendorHosts(*fsm.Nothing) *VendorHosts {
	result := &VendorHosts{}
	if len(s.hosts) == 0 {
		return result
	}
	for _, id := range s.vendorIDs {
		if settings := &s.vendors[id].Settings; settings.HostVerified {
			result.Items = append(result.Items, WhiteLabel{Host: settings.Host, VendorID: id})
		}
	}
	return result
}
