package core_test

import (
	"math"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestParseLeaseID(t *testing.T) {
	for _, id := range []core.LeaseID{1, 9, 10, 1 << 40, math.MaxUint64} {
		again, err := core.ParseLeaseID(id.String())
		require.NoError(t, err)
		require.Equal(t, id, again)
	}
	for _, s := range []string{
		"", "lease", "lease-", "lease-0", "lease-01", "lease-+1", "lease--1", "lease- 1", "lease-1 ",
		"Lease-1", "lease-1a", "lease-0x1", "lease-1_000", "lease-18446744073709551616", "1", "lease-lease-1",
	} {
		id, err := core.ParseLeaseID(s)
		require.ErrorIs(t, err, core.ErrLeaseID, "%q", s)
		require.Zero(t, id)
	}
}

// FuzzParseLeaseID: any accepted text is the canonical name of its lease.
func FuzzParseLeaseID(f *testing.F) {
	for _, s := range []string{"lease-1", "lease-18446744073709551615", "lease-0", "lease-+1", "lease-1_0", "lease-"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		id, err := core.ParseLeaseID(s)
		if err != nil {
			require.Zero(t, id)
			return
		}
		require.NotZero(t, id)
		require.Equal(t, s, id.String())
	})
}

func TestTenantID(t *testing.T) {
	for _, id := range []core.TenantID{"a", "mercedes", "bmw-group", "a1", core.TenantID(strings.Repeat("a", 50))} {
		require.NoError(t, id.Validate(), "%q", id)
	}
	for _, id := range []core.TenantID{
		"", "-a", "a-", "1a", "A", "a_b", "a.b", "a--b", "xn--bcher-kva", "ä", "vendors", "www", "admin", "localhost",
		core.TenantID(strings.Repeat("a", 51)), "a b", "a\x00",
	} {
		require.ErrorIs(t, id.Validate(), core.ErrTenantID, "%q", id)
	}
	require.EqualError(t, core.TenantID("www").Validate(), "www is reserved")
}

// TestVendorOfAccount: no tenant id is taken for a vendor's account.
func TestVendorOfAccount(t *testing.T) {
	if id, ok := core.VendorID("vector-de").Account().Vendor(); !ok || id != "vector-de" {
		t.Errorf("%q, %t", id, ok)
	}
	for _, tenant := range []core.TenantID{"mercedes", "", "@", "@a b", "x@vector-de"} {
		if id, ok := tenant.Vendor(); ok || id != "" {
			t.Errorf("%q is the account of vendor %q, %t", tenant, id, ok)
		}
	}
}

func TestValidateID(t *testing.T) {
	for _, s := range []string{"vector-de", "davinci-configurator-se", "lic-vector-mercedes-2025-001", "A", "9", "a.b_c:d", strings.Repeat("a", core.MaxIDLength)} {
		require.NoError(t, core.ValidateID(s), "%q", s)
	}
	for _, s := range []string{"", ".a", "-a", "_a", ":a", "a b", "a/b", "a\x00", "ä", strings.Repeat("a", core.MaxIDLength+1)} {
		require.ErrorIs(t, core.ValidateID(s), core.ErrID, "%q", s)
	}
}

func TestEmptyIDs(t *testing.T) {
	require.ErrorIs(t, core.ValidateForeignID(""), core.ErrForeignID)
	require.ErrorIs(t, core.ValidateCRMAccount(""), core.ErrCRMAccount)
	require.ErrorIs(t, core.ValidateLicensePrefix(""), core.ErrLicensePrefix)
	require.NoError(t, core.ValidateForeignID("7"))
	require.NoError(t, core.ValidateLicensePrefix("v"))
}

// FuzzIDs: any valid id is safe as a host label, path segment and storage key.
func FuzzIDs(f *testing.F) {
	for _, s := range []string{"mercedes", "a--b", "vendors", "a.b_c:d", "..", "%2f"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		if core.TenantID(s).Validate() == nil {
			require.NoError(t, core.ValidateID(s), "a tenant id is an id")
			require.LessOrEqual(t, len(s), 50)
			require.Equal(t, strings.ToLower(s), s)
		}
		if core.ValidateID(s) == nil {
			require.LessOrEqual(t, len(s), core.MaxIDLength)
			require.False(t, strings.ContainsAny(s, "/\\%?# \x00\n\""))
			require.NotEqual(t, "..", s)
		}
	})
}

func TestScopes(t *testing.T) {
	all := core.ScopeCheckout | core.ScopeReturn
	require.Equal(t, []string{"license:checkout", "license:return"}, all.Names())
	for _, name := range all.Names() {
		s, ok := core.ParseScope(name)
		require.True(t, ok)
		require.True(t, all.Has(s))
		require.Equal(t, []string{name}, s.Names())
	}
	_, ok := core.ParseScope("license:everything")
	require.False(t, ok)
	require.False(t, core.ScopeReturn.Has(all))
}
