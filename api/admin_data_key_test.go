package api

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestDataKeysOfAccountsAtRest: suspended accounts have data, and get a new key for it. A tenant that is
// still to be verified has none, and doesn't stop those who replace all keys.
func TestDataKeysOfAccountsAtRest(t *testing.T) {
	_, vendor := newVendor(t)
	path := "/v1/vendors/" + string(vendor)
	adminDo(t, "PATCH", path, `{"status":"suspended"}`).wants(t, 200, "")
	require.NotEmpty(t, adminDo(t, "POST", path+"/data-keys", "").wants(t, 204, "").Header.Get(headerApplied))

	pending := core.TenantID(fmt.Sprintf("p%d", time.Now().UnixNano()))
	_, _, err := shard.DoDirectory(t.Context(), live.shard, directory.OpTenant, &directory.CreateTenant{ID: pending, Company: "x", Region: live.shard.Region(), Plan: string(core.PlanFree)})
	require.NoError(t, err)
	require.Empty(t, adminDo(t, "POST", "/v1/tenants/"+string(pending)+"/data-keys", "").wants(t, 204, "").Header.Get(headerApplied))
	adminDo(t, "POST", "/v1/tenants/nobody-at-all/data-keys", "").wants(t, 404, "tenant_not_found")
}

// TestDataKeyOfAVendorWithoutUsers: its account has not been opened yet.
func TestDataKeyOfAVendorWithoutUsers(t *testing.T) {
	node, script, ask := operatorsScript(t)
	shardtest.DirectoryQuery(script, directory.QueryVendor, nil)
	shardtest.Command(script, license.OpReplaceDataKey, nil)
	script.Tenants["@vector"] = directory.Tenant{}
	require.Empty(t, ask("POST /v1/vendors/vector/data-keys").wants(t, 204, "").Header.Get(headerApplied))
	require.Len(t, script.Commands(), 2, "those of the operators' log")
	ask("POST /v1/tenants/acme/data-keys").wants(t, 204, "")
	require.NotEmpty(t, proposed[license.ReplaceDataKey](node, "OpReplaceDataKey").DataKey)
	ask("POST /v1/tenants/@other/data-keys").wants(t, 404, "tenant_not_found")
	ask(`PUT /v1/tenants/@other/limits {"checkouts_per_minute":1}`).wants(t, 404, "tenant_not_found")
	ask("GET /v1/tenants/@other").wants(t, 404, "tenant_not_found")
	ask("GET /v1/tenants/@/leases").wants(t, 404, "tenant_not_found")
}
