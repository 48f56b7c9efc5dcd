package api

import (
	"encoding/json"
	"fmt"
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestReadsForACopy: a group's pages have each tenant once, and a log is read on from a record.
func TestReadsForACopy(t *testing.T) {
	_, p, id := licensed(t)
	newPool(t, 1, 0)
	newPool(t, 1, 0)
	p.checkout("ann").wants(t, 201, "")
	items := func(path string) []any {
		return adminDo(t, "GET", "/v1/tenants/"+string(p.tenant)+path, "").wants(t, 200, "").body["items"].([]any)
	}
	log := items("/audit")
	first := log[0].(map[string]any)
	require.Equal(t, log[1:], items(fmt.Sprintf("/audit?after=%s&after_time=%s", first["sequence"], url.QueryEscape(first["timestamp"].(string)))))
	adminDo(t, "GET", "/v1/tenants/"+string(p.tenant)+"/audit?after=1", "").wants(t, 422, "invalid_field")
	require.Len(t, items("/keys"), 1)
	require.Len(t, items("/contracts"), 2)
	require.Contains(t, items("/contracts"), map[string]any{"license_id": id, "crm_opportunity_id": "SF-davinci"})

	path := fmt.Sprintf("/v1/groups/%d/tenants", live.shard.Group(p.tenant))
	list := func(limit string) (all []any) {
		for cursor, more := "", true; more; more = cursor != "" {
			page := adminDo(t, "GET", path+"?limit="+limit+"&cursor="+cursor, "").wants(t, 200, "")
			require.Equal(t, json.Number(page.Header.Get(headerStaleness)), page.body["staleness_ms"])
			all, cursor = append(all, page.body["items"].([]any)...), page.text("next_cursor")
		}
		return all
	}
	paged := list("1")
	require.Contains(t, paged, map[string]any{"tenant_id": string(p.tenant), "audit_records": json.Number(fmt.Sprint(len(log)))})
	require.Len(t, paged, len(list("100")))
	require.NotContains(t, fmt.Sprint(paged), "@", "the accounts of vendors and operators are left out")
	adminDo(t, "GET", "/v1/groups/0/tenants", "").wants(t, 404, "not_found")
}
