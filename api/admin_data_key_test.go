package api

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestDataKeysOfAccountsAtRest: suspended accounts have data, and get a new key for it. A tenant that is
// still to be verified has none, and doesn't stop those who replace all keys.
func TestDataKeysOfAccountsAtRest(t *testing.T) {
	_, vendor := apitest.NewVendor(t)
	path := "/v1/vendors/" + string(vendor)
	apitest.AdminDo(t, "PATCH", path, `{"status":"suspended"}`).Wants(t, 200, "")
	require.NotEmpty(t, apitest.AdminDo(t, "POST", path+"/data-keys", "").Wants(t, 204, "").Header.Get(wire.HeaderApplied))

	pending := core.TenantID(fmt.Sprintf("p%d", time.Now().UnixNano()))
	_, _, err := shard.DoDirectory(t.Context(), apitest.Live.Shard, directory.OpTenant, &directory.CreateTenant{ID: pending, Company: "x", Region: apitest.Live.Shard.Region(), Plan: string(core.PlanFree)})
	require.NoError(t, err)
	require.Empty(t, apitest.AdminDo(t, "POST", "/v1/tenants/"+string(pending)+"/data-keys", "").Wants(t, 204, "").Header.Get(wire.HeaderApplied))
	apitest.AdminDo(t, "POST", "/v1/tenants/nobody-at-all/data-keys", "").Wants(t, 404, "tenant_not_found")
}

// TestDataKeyOfAVendorWithoutUsers: its account has not been opened yet.
func TestDataKeyOfAVendorWithoutUsers(t *testing.T) {
	node, script, ask := apitest.OperatorsScript(t)
	shardtest.DirectoryQuery(script, directory.QueryVendor, nil)
	shardtest.Command(script, license.OpReplaceDataKey, nil)
	script.Tenants["@vector"] = directory.Tenant{}
	require.Empty(t, ask("POST /v1/vendors/vector/data-keys").Wants(t, 204, "").Header.Get(wire.HeaderApplied))
	require.Len(t, script.Commands(), 2, "those of the operators' log")
	ask("POST /v1/tenants/acme/data-keys").Wants(t, 204, "")
	require.NotEmpty(t, apitest.Proposed[license.ReplaceDataKey](node, "OpReplaceDataKey").DataKey)
	ask("POST /v1/tenants/@other/data-keys").Wants(t, 404, "tenant_not_found")
	ask(`PUT /v1/tenants/@other/limits {"checkouts_per_minute":1}`).Wants(t, 404, "tenant_not_found")
	ask("GET /v1/tenants/@other").Wants(t, 404, "tenant_not_found")
	ask("GET /v1/tenants/@/leases").Wants(t, 404, "tenant_not_found")
}
