package api

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"
	"uuid"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// listed returns one member of every item of a list, over all its pages.
func listed(t *testing.T, get func(path string) *apitest.Reply, path, member string) (values []string) {
	t.Helper()
	for cursor, pages := "", 0; pages == 0 || cursor != ""; pages++ {
		require.Less(t, pages, 50)
		page := get(path+"&consistency=linearizable&cursor="+url.QueryEscape(cursor)).Wants(t, 200, "")
		for _, item := range page.Items() {
			values = append(values, item[member].(string))
		}
		cursor = page.Text("next_cursor")
	}
	return values
}

func TestSearchOfATenantsLists(t *testing.T) {
	p := apitest.NewPool(t, 3, 0)
	session := p.Admin()
	get := func(path string) *apitest.Reply { return p.As(session, "GET", path, "") }
	p.Checkout("Jörg Öztürk", apitest.Header{wire.HeaderHostname, "ws-1.acme.example"}).Wants(t, 201, "")
	p.Checkout("jordan", apitest.Header{wire.HeaderHostname, "ws-2.acme.example"}).Wants(t, 201, "")
	p.Checkout("jordan", apitest.Header{wire.HeaderHostname, "build-1.acme.example"}).Wants(t, 201, "")
	p.Checkout("Joan").Wants(t, 409, "license_unavailable")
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
		_, id := p.Generate(session, "")
		ids = append(ids, id)
	}
	all := listed(t, get, "/api/v1/keys?limit=2", "key_id")
	require.Len(t, all, len(ids)+1)
	require.Subset(t, all, ids)
	require.True(t, slices.IsSorted(all))
	require.Equal(t, ids[3:4], listed(t, get, "/api/v1/keys?q="+strings.ToUpper(ids[3][2:]), "key_id"))

	p.As(session, "POST", "/api/v1/keys/"+ids[0]+"/revoke", "{}").Wants(t, 200, "")
	require.Equal(t, ids[:1], listed(t, get, "/api/v1/audit?action=key.revoke", "api_key_id"))
	require.Equal(t, []string{"key.generate", "key.revoke"}, listed(t, get, "/api/v1/audit?action=key&key_id="+ids[0], "action"))
	require.Empty(t, listed(t, get, "/api/v1/audit?action=ke", "action"))
	require.Len(t, listed(t, get, "/api/v1/audit?action=checkout&product_id=cad&license_id="+string(p.License), "user"), 4)
	require.Empty(t, listed(t, get, "/api/v1/audit?product_id=ca", "user"))
	require.Empty(t, listed(t, get, "/api/v1/audit?license_id=other", "user"))

	for _, list := range []string{"leases", "keys", "audit"} {
		get("/api/v1/"+list+"?q="+strings.Repeat("x", core.MaxSearchLength+1)).Wants(t, 422, "invalid_field")
	}
}

// TestSearchGoesThroughALongLog: neither a record at the far end nor one at a pause is missed, or found twice.
func TestSearchGoesThroughALongLog(t *testing.T) {
	const batches, each = 45, 100
	p := apitest.NewPool(t, batches*each, 0)
	session := p.Admin()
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
		p.Post("/api/v1/licenses/batch", `{"operations":[`+strings.Join(checkouts, ",")+`]}`).Wants(t, 200, "")
	}
	get := func(path string) *apitest.Reply { return p.As(session, "GET", path, "") }
	require.Equal(t, want, listed(t, get, "/api/v1/audit?q=first", "user"))
	require.Equal(t, want, listed(t, get, "/api/v1/leases?q=first", "user"))
	slices.Reverse(want)
	require.Equal(t, want, listed(t, get, "/api/v1/audit?q=first&order=desc&limit=30", "user"))
}

func TestSearchOfAVendorsLicenses(t *testing.T) {
	vendor, tenant, davinci := apitest.Licensed(t, "/crm_opportunity_id", `"006Aa/4711"`)
	canoe := vendor.NewLicense(apitest.Generation(tenant.Tenant, "canoe")).Wants(t, 201, "").Text("license_id")
	stranger, _ := apitest.NewVendor(t)
	for search, want := range map[string][]string{"aa/47": {davinci}, "customer CANOE": {canoe}, "customer ag": {canoe, davinci}, canoe: {canoe}, "canape": nil} {
		path := "/api/v1/licenses?q=" + url.QueryEscape(search)
		require.ElementsMatch(t, want, listed(t, func(path string) *apitest.Reply { return apitest.VendorDo(t, vendor.Key, "GET", path, "") }, path, "license_id"), search)
		require.Empty(t, listed(t, func(path string) *apitest.Reply { return apitest.VendorDo(t, stranger.Key, "GET", path, "") }, path, "license_id"), search)
	}
}

func TestATenantFindsItsRefusedRequest(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	session := p.Admin()
	granted := p.Checkout("ann").Wants(t, 201, "").Header.Get(wire.HeaderRequestID)
	refused := p.Checkout("bob").Wants(t, 409, "license_unavailable").Text("request_id")
	found := p.As(session, "GET", "/api/v1/requests/"+refused, "").Wants(t, 200, "")
	require.Equal(t, []string{"checkout", "license_unavailable", "127.0.0.1"}, []string{found.Text("route"), found.Text("code"), found.Text("ip_address")})
	for _, id := range []string{granted, "no-id", uuid.Nil().String()} {
		p.As(session, "GET", "/api/v1/requests/"+id, "").Wants(t, 404, "not_found")
	}
}
