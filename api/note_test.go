package api

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// TestActionsAreAudited: a vendor's actions on a license are in its own log, with the actor,
// and in the tenant's log. A tenant's actions on a vendor are only in the tenant's log.
func TestActionsAreAudited(t *testing.T) {
	vendor, mercedes, id := apitest.Licensed(t, "/product/id", `"ide"`)
	vendor.NewLicense(apitest.Generation(mercedes.Tenant, "davinci", "/product/id", `"ide"`)).Wants(t, 200, "") // repeated: had no effect
	apitest.VendorDo(t, vendor.Key, "POST", "/api/v1/licenses/provision", fmt.Sprintf(`{"license_id":%q,"customer":{"crm_account_id":"ACC-%s"}}`, id, mercedes.Tenant)).Wants(t, 200, "")
	apitest.VendorDo(t, vendor.Key, "PATCH", "/api/v1/licenses/"+id, `{"contract":{"auto_renew":false}}`).Wants(t, 200, "")
	for _, action := range []string{"suspend", "resume", "revoke"} {
		apitest.VendorDo(t, vendor.Key, "POST", "/api/v1/licenses/"+id+"/"+action, "").Wants(t, 200, "")
	}
	owner := mercedes.NewSession(mercedes.NewUser("owner", core.RoleOwner))
	mercedes.As(owner, "POST", "/api/v1/vendors/"+string(apitest.VendorOf(vendor))+"/block", "").Wants(t, 200, "")
	mercedes.As(owner, "POST", "/api/v1/vendors/"+string(apitest.VendorOf(vendor))+"/unblock", "").Wants(t, 200, "")

	// Actions that were refused or had no effect are not logged.
	apitest.VendorDo(t, vendor.Key, "POST", "/api/v1/licenses/"+id+"/suspend", "").Wants(t, 409, "license_not_active")
	apitest.VendorDo(t, vendor.Key, "POST", "/api/v1/licenses/none/revoke", "").Wants(t, 404, "not_found")

	own := string(apitest.VendorDo(t, vendor.Key, "GET", "/api/v1/audit", "").Wants(t, 200, "").Raw)
	for _, action := range []string{"license.generate", "license.provision", "license.amend", "license.suspend", "license.resume", "license.revoke"} {
		require.Equal(t, 1, strings.Count(own, `"action":"`+action+`"`), action)
	}
	require.Contains(t, own, `"license_id":"`+id+`"`)
	require.NotContains(t, own, `"actor":""`, "every action has somebody who did it")
	require.NotContains(t, own, "vendor.block")

	theirs := string(mercedes.As(owner, "GET", "/api/v1/audit", "").Wants(t, 200, "").Raw)
	for _, action := range []string{
		"license.provisioned", "license.suspended", "license.resumed", "license.revoked", "vendor.block", "vendor.unblock",
	} {
		require.Contains(t, theirs, `"action":"`+action+`"`)
	}
	require.Contains(t, theirs, `"actor":"`+string(apitest.VendorOf(vendor))+`"`)
	verified := mercedes.As(owner, "GET", "/api/v1/audit/verify", "").Wants(t, 200, "")
	require.Equal(t, true, verified.Body["valid"])
}

// TestIDsOfPathsAreChecked: an invalid id is refused before an intended action is recorded,
// with the same reply as for an unknown id.
func TestIDsOfPathsAreChecked(t *testing.T) {
	vendor, mercedes, _ := apitest.Licensed(t)
	owner := mercedes.NewSession(mercedes.NewUser("owner", core.RoleOwner))
	for _, id := range []string{"%3Cscript%3E", strings.Repeat("x", core.MaxIDLength+1)} {
		for _, action := range []string{"suspend", "resume", "revoke"} {
			apitest.VendorDo(t, vendor.Key, "POST", "/api/v1/licenses/"+id+"/"+action, "").Wants(t, 404, "not_found")
		}
		mercedes.As(owner, "POST", "/api/v1/vendors/"+id+"/block", "").Wants(t, 404, "not_found")
		mercedes.As(owner, "POST", "/api/v1/vendors/"+id+"/unblock", "").Wants(t, 404, "not_found")
	}
	long := strings.Repeat("x", core.MaxIDLength+1)
	apitest.VendorDo(t, vendor.Key, "PATCH", "/api/v1/customers/"+long, `{"auto_provision":true}`).Wants(t, 404, "not_found")
}
