package license

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestOrderOfRequests: open ones come first, then the latest, then by license.
func TestOrderOfRequests(t *testing.T) {
	ordered := []SeatRequest{
		{Status: RequestOpen, AskedMillis: 2, LicenseID: "c"},
		{Status: RequestOpen, AskedMillis: 1, LicenseID: "a"},
		{Status: RequestOpen, AskedMillis: 1, LicenseID: "b"},
		{Status: RequestGranted, AskedMillis: 4, LicenseID: "b"},
		{Status: RequestDeclined, AskedMillis: 3, LicenseID: "a"},
	}
	for i := range ordered {
		require.Zero(t, CompareRequests(&ordered[i], &ordered[i]))
		for j := range i {
			require.Negative(t, CompareRequests(&ordered[j], &ordered[i]), "%d before %d", j, i)
			require.Positive(t, CompareRequests(&ordered[i], &ordered[j]), "%d after %d", i, j)
		}
	}
}

// TestOrderOfUse: the products that were asked for most stay, and those that are omitted add up.
func TestOrderOfUse(t *testing.T) {
	all := ProductUse{TenantID: "z", CommitCheckouts: 1, OverageCheckouts: 2, NoSeat: 4, OtherRefusals: 8, Waiting: 16, CommitInUse: 32, OverageUses: 64}
	require.EqualValues(t, 31, all.Asked())
	use := func(tenant core.TenantID, vendor core.VendorID, product core.ProductID) ProductUse {
		return ProductUse{TenantID: tenant, VendorID: vendor, ProductID: product}
	}
	page := UsePage{Omitted: 10, Items: []ProductUse{use("b", "a", "a"), use("a", "b", "a"), use("a", "a", "c"), use("a", "a", "b"), all}}
	want := UsePage{Omitted: 11, Items: []ProductUse{all, use("a", "a", "b"), use("a", "a", "c"), use("a", "b", "a")}}
	for range 2 {
		page.Keep(4)
		require.Equal(t, want, page)
	}
}
