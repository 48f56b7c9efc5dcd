package api

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// listed returns one member of every item of a list, over all its pages.
func listed(t *testing.T, get func(path string) *reply, path, member string) (values []string) {
	t.Helper()
	for cursor, pages := "", 0; pages == 0 || cursor != ""; pages++ {
		require.Less(t, pages, 50)
		page := get(path+"&consistency=linearizable&cursor="+url.QueryEscape(cursor)).wants(t, 200, "")
		for _, item := range page.items() {
			values = append(values, item[member].(string))
		}
		cursor = page.text("next_cursor")
	}
	return values
}

func TestSearchOfATenantsLists(t *testing.T) {
	p := newPool(t, 3, 0)
	session := p.admin()
	get := func(path string) *reply { return p.as(session, "GET", path, "") }
	p.checkout("Jörg Öztürk", header{headerHostname, "ws-1.acme.example"}).wants(t, 201, "")
	p.checkout("jordan", header{headerHostname, "ws-2.acme.example"}).wants(t, 201, "")
	p.checkout("jordan", header{headerHostname, "build-1.acme.example"}).wants(t, 201, "")
	p.checkout("Joan").wants(t, 409, "license_unavailable")
	for search, want := range map[string][]string{
		"ÖZTÜ": {"Jörg Öztürk"}, "WS-": {"Jörg Öztürk", "jordan"}, " build  jord ": {"jordan"}, "jordan ws-1": nil, "jordanws": nil,
	} {
		q := "?limit=1&q=" + url.QueryEscape(search)
		require.Equal(t, want, listed(t, get, "/api/v1/leases"+q, "user"), search)
		require.Equal(t, want, listed(t, get, "/api/v1/audit"+q, "user"), search)
	}
	require.Equal(t, []string{"license_unavailable"}, listed(t, get, "/api/v1/audit?q=joan", "result"))

	var ids []string
	for range 5 {
		_, id := p.generate(session, "")
		ids = append(ids, id)
	}
	all := listed(t, get, "/api/v1/keys?limit=2", "key_id")
	require.Len(t, all, len(ids)+1)
	require.Subset(t, all, ids)
	require.True(t, slices.IsSorted(all))
	require.Equal(t, ids[3:4], listed(t, get, "/api/v1/keys?q="+strings.ToUpper(ids[3][2:]), "key_id"))

	p.as(session, "POST", "/api/v1/keys/"+ids[0]+"/revoke", "{}").wants(t, 200, "")
	require.Equal(t, ids[:1], listed(t, get, "/api/v1/audit?action=key.revoke", "api_key_id"))
	require.Equal(t, []string{"key.generate", "key.revoke"}, listed(t, get, "/api/v1/audit?action=key&key_id="+ids[0], "action"))
	require.Empty(t, listed(t, get, "/api/v1/audit?action=ke", "action"))
	require.Len(t, listed(t, get, "/api/v1/audit?action=checkout&product_id=cad&license_id="+string(p.license), "user"), 4)
	require.Empty(t, listed(t, get, "/api/v1/audit?product_id=ca", "user"))
	require.Empty(t, listed(t, get, "/api/v1/audit?license_id=other", "user"))

	for _, list := range []string{"leases", "keys", "audit"} {
		get("/api/v1/"+list+"?q="+strings.Repeat("x", core.MaxSearchLength+1)).wants(t, 422, "invalid_field")
	}
}

// TestSearchGoesThroughALongLog: neither a record at the far end nor one at a pause is missed, or found twice.
func TestSearchGoesThroughALongLog(t *testing.T) {
	const batches, each = 45, 100
	p := newPool(t, batches*each, 0)
	session := p.admin()
	var want []string
	for b := range batches {
		var checkouts []string
		for i := range each {
			user := fmt.Sprintf("u-%d-%d-", b, i)
			if i == 0 {
				want = append(want, user+"first")
				user = want[b]
			}
			checkouts = append(checkouts, fmt.Sprintf(`{"op":"checkout","product_id":"cad","user":%q}`, user))
		}
		p.post("/api/v1/licenses/batch", `{"operations":[`+strings.Join(checkouts, ",")+`]}`).wants(t, 200, "")
	}
	get := func(path string) *reply { return p.as(session, "GET", path, "") }
	require.Equal(t, want, listed(t, get, "/api/v1/audit?q=first", "user"))
	require.Equal(t, want, listed(t, get, "/api/v1/leases?q=first", "user"))
	slices.Reverse(want)
	require.Equal(t, want, listed(t, get, "/api/v1/audit?q=first&order=desc&limit=30", "user"))
}

func TestSearchOfAVendorsLicenses(t *testing.T) {
	vendor, tenant, davinci := licensed(t, "/crm_opportunity_id", `"006Aa/4711"`)
	canoe := vendor.newLicense(generation(tenant.tenant, "canoe")).wants(t, 201, "").text("license_id")
	stranger, _ := newVendor(t)
	for search, want := range map[string][]string{"aa/47": {davinci}, "customer CANOE": {canoe}, "customer ag": {canoe, davinci}, canoe: {canoe}, "canape": nil} {
		path := "/api/v1/licenses?q=" + url.QueryEscape(search)
		require.ElementsMatch(t, want, listed(t, func(path string) *reply { return vendorDo(t, vendor.key, "GET", path, "") }, path, "license_id"), search)
		require.Empty(t, listed(t, func(path string) *reply { return vendorDo(t, stranger.key, "GET", path, "") }, path, "license_id"), search)
	}
}

// refusedRequest makes a request of the account that is refused, and returns its id.
func (p *pool) refusedRequest() string {
	p.t.Helper()
	if _, isVendor := p.tenant.Vendor(); isVendor {
		return vendorDo(p.t, p.key, "GET", "/api/v1/licenses/none", "").wants(p.t, 404, "not_found").text("request_id")
	}
	return p.do("GET", "/api/v1/licenses/none", "").wants(p.t, 404, "not_found").text("request_id")
}

func TestATenantFindsItsRefusedRequest(t *testing.T) {
	p := newPool(t, 1, 0)
	session := p.admin()
	granted := p.checkout("ann").wants(t, 201, "").Header.Get(headerRequestID)
	refused := p.checkout("bob").wants(t, 409, "license_unavailable").text("request_id")
	found := p.as(session, "GET", "/api/v1/requests/"+refused, "").wants(t, 200, "")
	require.Equal(t, []string{"checkout", "license_unavailable", "127.0.0.1"}, []string{found.text("route"), found.text("code"), found.text("ip_address")})
	for _, id := range []string{granted, "no-id", uuid.Nil.String()} {
		p.as(session, "GET", "/api/v1/requests/"+id, "").wants(t, 404, "not_found")
	}
}
