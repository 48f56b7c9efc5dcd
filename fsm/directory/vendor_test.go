package directory

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestCommandsAboutAVendorCanBeRepeated(t *testing.T) {
	s, _ := provisioned()
	require.Empty(t, outcome(s.putVendor(&PutVendor{ID: "vector-de", LicensePrefix: "vector"})), "without a region")
	require.Equal(t, "invalid_field "+core.WhyHostChanged.In("white_label_host"), outcome(s.verifyVendorHost(&VerifyVendorHost{ID: "vector-de"})))
	for range 2 {
		require.Empty(t, outcome(s.setVendorStatus(&SetVendorStatus{ID: "vector-de", Status: core.TenantDeleting})))
	}
}

func TestCheckOfSettingsChangesNothing(t *testing.T) {
	s, _ := provisioned()
	before := s.hash()
	require.Empty(t, outcome(s.setVendor(&SetVendor{ID: "vector-de", Set: VendorName, Name: "New", Check: true})))
	require.Equal(t, before, s.hash())
}

func TestVendorsAccountIsPlacedLikeATenant(t *testing.T) {
	s, _ := provisioned()
	s.putVendor(&PutVendor{ID: "other", Name: "Other", LicensePrefix: "other", Region: "us", AtMillis: 5})
	s.setVendorStatus(&SetVendorStatus{ID: "other", Status: core.TenantActive, AtMillis: 7})
	require.Equal(t, Tenant{ID: "@other", Company: "Other", Region: "us", Status: core.TenantActive, Group: 3, Epoch: 1, CreatedMillis: 5, VerifiedMillis: 7},
		s.oneTenant(&GetTenant{ID: "@other"}).Tenant)
}
