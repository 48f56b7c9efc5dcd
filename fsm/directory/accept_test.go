package directory

import (
	"fmt"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

const stranger = core.VendorID("stranger")

// visited is agreed, with a vendor that signed up by itself.
func visited(t *testing.T) *session {
	s, _ := agreed(t)
	var registered RegistrationResult
	s.apply(OpRegister.Op, &Register{
		Intent: [16]byte{7}, ID: stranger.Account(), Company: "Stranger", Domain: "stranger.example", Region: "eu", Prefix: "stranger", Groups: []uint32{1},
	}, &registered)
	require.Equal(t, core.OK, registered.Code, registered.Detail)
	s.apply(OpAdmit.Op, &AdmitTenant{Intent: [16]byte{7}, ID: stranger.Account()}, &TenantResult{})
	return s
}

// offer generates a license of the stranger, which has to wait.
func (s *session) offer(t *testing.T, tenant core.TenantID) *License {
	t.Helper()
	c := sampleGenerate()
	c.VendorID, c.TenantID, c.CRMAccount, c.OpportunityID = stranger, tenant, string(tenant), string(tenant)
	var r LicenseResult
	s.apply(OpLicenseGenerate.Op, c, &r)
	require.Equal(t, core.OK, r.Code, r.Detail)
	require.Equal(t, core.LicenseWaitingForTenant, r.License.Status)
	return s.m.state.licenses.byID[r.License.ID]
}

func (s *session) open(id core.TenantID) {
	s.apply(OpTenant.Op, &CreateTenant{ID: id, Company: "BMW", Region: "eu", Plan: "enterprise"}, &TenantResult{})
	s.apply(OpTenantUp.Op, &SetTenantStatus{ID: id, Status: core.TenantActive}, &TenantResult{})
}

// TestAskingIsKept checks that a restart forgets neither who asks a tenant, nor what was accepted, nor whom operators trust.
func TestAskingIsKept(t *testing.T) {
	s := visited(t)
	s.offer(t, "mercedes")
	s.disturb(&datadriven.TestData{Cmd: "restart"})
	var link LinkResult
	s.apply(OpVendorAccept.Op, &AcceptVendor{TenantID: "mercedes", VendorID: stranger}, &link)
	require.Equal(t, core.OK, link.Code, link.Detail)
	s.disturb(&datadriven.TestData{Cmd: "restart"})
	for _, trusted := range []bool{true, false} {
		s.apply(OpVendorSet.Op, &SetVendor{ID: stranger, Set: VendorTrusted, Trusted: trusted}, &VendorResult{})
		s.disturb(&datadriven.TestData{Cmd: "restart"})
		require.Equal(t, trusted, s.m.state.vendors[stranger].Trusted)
	}
}

// TestSuspendedStrangerOffersNothing checks that suspending a vendor ends what it offered to tenants that
// never accepted it, also to those that sign up later, and leaves what others have accepted.
func TestSuspendedStrangerOffersNothing(t *testing.T) {
	s := visited(t)
	s.open("bmw")
	offered, accepted, later := s.offer(t, "mercedes"), s.offer(t, "bmw"), s.offer(t, "audi")
	var link LinkResult
	s.apply(OpVendorAccept.Op, &AcceptVendor{TenantID: "bmw", VendorID: stranger}, &link)
	require.Equal(t, core.OK, link.Code, link.Detail)
	require.Equal(t, "stranger.example", link.Link.Domain)

	var r VendorResult
	s.apply(OpVendorStatus.Op, &SetVendorStatus{ID: stranger, Status: core.TenantSuspended}, &r)
	require.Equal(t, core.OK, r.Code, r.Detail)
	require.Equal(t, core.LicenseRevoked, offered.Status)
	require.Equal(t, core.LicenseRevoked, later.Status)
	require.Equal(t, core.LicenseGenerated, accepted.Status, "being provisioned")
	require.Nil(t, s.m.state.customers.link("mercedes", stranger), "nothing is left to decide")
	s.open("audi")
	require.Nil(t, s.m.state.customers.link("audi", stranger))
}

// TestAcceptedWhileSuspended checks that a vendor learns nothing of a suspended tenant, and that what the
// tenant accepts meanwhile is provisioned once it is active again.
func TestAcceptedWhileSuspended(t *testing.T) {
	for _, trusted := range []bool{false, true} {
		s := visited(t)
		s.offer(t, "mercedes")
		status := func(to core.TenantStatus) {
			var life LifeResult
			s.apply(OpChangeTenant.Op, &ChangeTenant{ID: "mercedes", Status: to}, &life)
			require.Equal(t, core.OK, life.Code, life.Detail)
			s.apply(OpTenantSettled.Op, &TenantSettled{ID: "mercedes", Revision: life.Life.Revision}, &life)
		}
		status(core.TenantSuspended)
		l := s.m.state.licenses.of("mercedes", stranger)[0]
		if trusted {
			s.apply(OpVendorSet.Op, &SetVendor{ID: stranger, Set: VendorTrusted, Trusted: true}, &VendorResult{})
		} else {
			s.apply(OpVendorAccept.Op, &AcceptVendor{TenantID: "mercedes", VendorID: stranger}, &LinkResult{})
		}
		require.Equal(t, core.LicenseWaitingForTenant, l.Status)
		status(core.TenantActive)
		require.Equal(t, core.LicenseGenerated, l.Status, "being provisioned")
	}
	s := visited(t)
	s.apply(OpChangeTenant.Op, &ChangeTenant{ID: "mercedes", Status: core.TenantSuspended}, &LifeResult{})
	s.offer(t, "mercedes")
}

// TestRuleLeavesBlockedVendors checks that a rule accepts no vendor whom the tenant has blocked.
func TestRuleLeavesBlockedVendors(t *testing.T) {
	s := visited(t)
	l := s.offer(t, "mercedes")
	s.apply(OpVendorBlock.Op, &BlockVendor{TenantID: "mercedes", VendorID: stranger, Blocked: true}, &LinkResult{})
	var r LinkResult
	s.apply(OpVendorAccept.Op, &AcceptVendor{TenantID: "mercedes", VendorID: stranger, ByRule: true}, &r)
	require.NotZero(t, r.Link.Link.BlockedMillis)
	require.Equal(t, core.LicenseWaitingForTenant, l.Status)
	s.apply(OpVendorAccept.Op, &AcceptVendor{TenantID: "mercedes", VendorID: stranger}, &r)
	require.Zero(t, r.Link.Link.BlockedMillis)
	require.Equal(t, core.LicenseGenerated, l.Status, "being provisioned")
}

// TestTrustLinksOnlyTenantsThatAreThere, and is not taken away by another setting.
func TestTrustLinksOnlyTenantsThatAreThere(t *testing.T) {
	s := visited(t)
	s.offer(t, "mercedes")
	later := s.offer(t, "audi")
	asked := s.stamp
	result := func() LicenseResult { return *s.m.state.oneLicense(&GetLicense{ID: "lic-stranger-mercedes-2025-001"}) }
	require.Equal(t, LicenseResult{License: result().License, VendorName: "Stranger", VendorDomain: "stranger.example", Untold: true, Asked: true}, result())
	require.Equal(t, Link{TenantID: "mercedes", VendorID: stranger, AskedMillis: asked}, *s.m.state.customers.link("mercedes", stranger))
	s.stamp++
	s.apply(OpVendorSet.Op, &SetVendor{ID: stranger, Set: VendorTrusted, Trusted: true}, &VendorResult{})
	s.disturb(&datadriven.TestData{Cmd: "restart"})
	require.Equal(t, Link{TenantID: "mercedes", VendorID: stranger, LinkedMillis: asked + 1, AcceptedMillis: asked + 1}, *s.m.state.customers.link("mercedes", stranger))
	require.False(t, result().Asked)
	require.Equal(t, core.LicenseWaitingForTenant, s.find(later.ID).Status)
	require.Nil(t, s.m.state.customers.link("audi", stranger))
	require.True(t, s.m.state.setVendor(&SetVendor{ID: stranger, Set: VendorAutoProvision}).Vendor.Trusted)
}

// TestAcceptanceOutlastsLicenses, while a request ends with the last of them.
func TestAcceptanceOutlastsLicenses(t *testing.T) {
	s := visited(t)
	s.open("bmw")
	var r LinkResult
	s.apply(OpVendorAccept.Op, &AcceptVendor{TenantID: "bmw", VendorID: stranger}, &r)
	require.Equal(t, "not_found "+core.WhyLinkMissing.Text(), outcome(&r))
	offers := []*License{s.offer(t, "mercedes"), s.offer(t, "bmw")}
	s.apply(OpVendorAccept.Op, &AcceptVendor{TenantID: "bmw", VendorID: stranger}, &r)
	s.stamp++
	second := sampleGenerate()
	second.VendorID, second.TenantID, second.ProductID, second.AutoProvision = stranger, "bmw", "cam", false
	var kept LicenseResult
	s.apply(OpLicenseGenerate.Op, second, &kept)
	s.apply(OpLicenseStatus.Op, &SetLicenseStatus{VendorID: stranger, ID: offers[1].ID, Status: core.LicenseRevoked}, &LicenseResult{})
	s.apply(OpVendorStatus.Op, &SetVendorStatus{ID: stranger, Status: core.TenantSuspended}, &VendorResult{})
	s.disturb(&datadriven.TestData{Cmd: "restart"})
	require.Nil(t, s.m.state.customers.link("mercedes", stranger))
	require.Equal(t, r.Link.Link, *s.m.state.customers.link("bmw", stranger))
	require.Equal(t, core.LicenseGenerated, s.find(kept.License.ID).Status, "it waits for its vendor, not for the tenant")
}

func TestTrustOverridesNoBlock(t *testing.T) {
	s := visited(t)
	s.open("bmw")
	blocked, other := s.offer(t, "mercedes"), s.offer(t, "bmw")
	s.apply(OpVendorBlock.Op, &BlockVendor{TenantID: "mercedes", VendorID: stranger, Blocked: true}, &LinkResult{})
	s.apply(OpVendorSet.Op, &SetVendor{ID: stranger, Set: VendorTrusted, Trusted: true}, &VendorResult{})
	require.Equal(t, [2]uint64{0, 1}, [2]uint64{blocked.Revision, other.Revision})
}

// TestFirstReleaseAsksNoTenant: its nodes must make the same of a vendor that signed up.
func TestFirstReleaseAsksNoTenant(t *testing.T) {
	s := visited(t).m.state
	require.False(t, s.accepts("mercedes", stranger))
	s.writeTo(firstFormat{})
	require.True(t, s.accepts("mercedes", stranger))
}

// TestRequestEndsWithItsLastLicense and keeps its time until then. That the vendor was blocked outlasts it.
func TestRequestEndsWithItsLastLicense(t *testing.T) {
	for _, blocked := range []bool{false, true} {
		s := visited(t)
		first := s.offer(t, "mercedes")
		asked := s.stamp
		s.stamp++
		c := sampleGenerate()
		c.VendorID, c.ProductID = stranger, "cam"
		var second LicenseResult
		s.apply(OpLicenseGenerate.Op, c, &second)
		s.apply(OpVendorStatus.Op, &SetVendorStatus{ID: stranger, Status: core.TenantActive}, &VendorResult{})
		s.apply(OpVendorBlock.Op, &BlockVendor{TenantID: "mercedes", VendorID: stranger, Blocked: blocked}, &LinkResult{})
		for _, id := range []core.LicenseID{first.ID, second.License.ID} {
			links := s.m.state.linkPage(&ListLinks{TenantID: "mercedes", VendorID: stranger}).Items
			require.Len(t, links, 1)
			require.Equal(t, asked, links[0].Link.AskedMillis)
			s.apply(OpLicenseStatus.Op, &SetLicenseStatus{VendorID: stranger, ID: id, Status: core.LicenseRevoked}, &LicenseResult{})
		}
		require.Equal(t, blocked, s.m.state.customers.link("mercedes", stranger) != nil)
	}
}

func TestSuspensionEndsOffersInParts(t *testing.T) {
	for offers, want := range map[int]string{1024: "", 1025: "overloaded " + core.WhyLicensesEnd.Text()} {
		s := visited(t).m.state
		s.writeTo(discard{})
		for n := range offers {
			s.generated(func(c *GenerateLicense) {
				c.VendorID, c.ProductID = stranger, core.ProductID(fmt.Sprint("p", n))
			})
		}
		suspend := &SetVendorStatus{ID: stranger, Status: core.TenantSuspended}
		require.Equal(t, want, outcome(s.setVendorStatus(suspend)))
		require.Equal(t, want == "", s.vendors[stranger].Status == suspend.Status)
		require.Empty(t, outcome(s.setVendorStatus(suspend)))
		require.Zero(t, s.licenses.waiting[stranger])
	}
}

func TestLicenseNamesTheDomainOfItsTenant(t *testing.T) {
	s, _ := provisioned()
	c := sampleRegister()
	c.ID, c.Domain = "bmw", "bmw.com"
	s.register(c)
	s.admitTenant(&AdmitTenant{ID: "bmw", Intent: c.Intent})
	require.Equal(t, "bmw.com", s.generated(func(c *GenerateLicense) { c.TenantID, c.CRMAccount = "bmw", "bmw" }).TenantDomain)
}
