package api

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// TestLibraryFloor: a vendor's minimum client library version applies to existing and new
// licenses, in single calls and batches.
func TestLibraryFloor(t *testing.T) {
	vendor, _ := apitest.NewVendor(t)
	apitest.VendorDo(t, vendor.Key, "POST", "/api/v1/products", `{"product_id":"ide","name":"IDE","min_lib_version":"1.2.0"}`).Wants(t, 201, "")
	tenant := apitest.NewPool(t, 1, 0)
	vendor.NewLicense(apitest.Generation(tenant.Tenant, "ide")).Wants(t, 201, "")
	take := func(library string) *apitest.Reply {
		var headers []apitest.Header
		if library != "" {
			headers = append(headers, apitest.Header{wire.HeaderLibVersion, library})
		}
		return tenant.Post(apitest.PathCheckout, `{"product_id":"ide","user":"u"}`, headers...)
	}
	require.Contains(t, string(take("").Wants(t, 422, "version_not_allowed").Raw), "X-Lib-Version is missing")
	require.Contains(t, string(take("1.1.0").Wants(t, 422, "version_not_allowed").Raw), "1.2.0 or later")
	take("1.2.0").Wants(t, 201, "")
	batch := tenant.Post("/api/v1/licenses/batch", `{"operations":[{"op":"checkout","product_id":"ide","user":"u"}]}`).Wants(t, 200, "")
	require.Contains(t, string(batch.Raw), `"version_not_allowed"`)

	apitest.VendorDo(t, vendor.Key, "PATCH", "/api/v1/products/ide", `{"min_lib_version":"2.0.0"}`).Wants(t, 200, "")
	take("1.2.0").Wants(t, 422, "version_not_allowed")
	apitest.VendorDo(t, vendor.Key, "PATCH", "/api/v1/products/ide", `{"min_lib_version":""}`).Wants(t, 200, "")
	take("").Wants(t, 201, "")
}

// TestLibraryMinimumOfNewProduct: the minimum of a product that joins the catalog applies to
// the licenses that it already has.
func TestLibraryMinimumOfNewProduct(t *testing.T) {
	vendor, _ := apitest.NewVendor(t)
	tenant := apitest.NewPool(t, 1, 0)
	vendor.NewLicense(apitest.Generation(tenant.Tenant, "ide")).Wants(t, 201, "")
	tenant.Post(apitest.PathCheckout, `{"product_id":"ide","user":"u"}`).Wants(t, 201, "")
	apitest.VendorDo(t, vendor.Key, "POST", "/api/v1/products", `{"product_id":"ide","name":"IDE","min_lib_version":"1.2.0"}`).Wants(t, 201, "")
	tenant.Post(apitest.PathCheckout, `{"product_id":"ide","user":"v"}`).Wants(t, 422, "version_not_allowed")
}
