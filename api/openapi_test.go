package api

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

func TestSpecRefusesRequests(t *testing.T) {
	const checkout = `{"product_id":"cad","user":"ann"}`
	key := apitest.Header{"Authorization", "Bearer k"}
	for _, c := range []struct {
		method, path, body string
		header             apitest.Header
		why                string
	}{
		{"POST", apitest.PathCheckout, checkout, key, ""},
		{"POST", apitest.PathCheckout, checkout, apitest.Header{"Cookie", apitest.SessionCookie + "=s"}, "credentials are missing"},
		{"POST", apitest.PathCheckout, `{"product_id":"cad"}`, key, "missing property 'user'"},
		{"POST", apitest.PathCheckout, "", key, "the body: EOF"},
		{"PUT", apitest.PathCheckout, checkout, key, "no such operation"},
		{"GET", "/api/v1/me", "", apitest.Header{"Cookie", apitest.SessionCookie + "=s"}, ""},
		{"GET", "/api/v1/me", "", apitest.Header{"Cookie", "other=s"}, "credentials are missing"},
		{"GET", "/api/v1/leases?limit=1", "", key, ""},
		{"GET", "/api/v1/leases?limit=0", "", key, "minimum"},
		{"GET", "/api/v1/leases?limit=few", "", key, "want integer"},
	} {
		ok, why := apitest.ValidRequest(c.method, "x.localhost", c.path, c.body, c.header)
		require.Equal(t, c.why == "", ok, "%v: %s", c, why)
		require.Contains(t, why, c.why)
	}
}

func TestSpecRefusesResponses(t *testing.T) {
	o, err := apitest.FindSpecOperation(&http.Request{Method: "POST", URL: &url.URL{Path: apitest.PathHeartbeat}})
	require.NoError(t, err)
	beat, err := json.Marshal(map[string]string{"lease_id": "lease-1", "expires_at": "2026-01-01T00:00:00Z"})
	require.NoError(t, err)
	for _, c := range []struct {
		status             int
		without, body, why string
	}{
		{200, "", "", ""},
		{200, "", `{"lease_id":1,"expires_at":""}`, "want string"},
		{200, wire.HeaderRequestID, "", wire.HeaderRequestID + " is missing"},
		{200, wire.HeaderApplied, "", wire.HeaderApplied + " is missing"},
		{200, "Content-Type", "", "can't be of the type"},
		{201, "", "", "can't be of the type"}, // not a problem, as all other statuses are
	} {
		r := &http.Response{StatusCode: c.status, Header: http.Header{
			"Content-Type": {wire.TypeJSON}, wire.HeaderRequestID: {"1"}, wire.HeaderApplied: {"g1:1"},
		}}
		r.Header.Del(c.without)
		if err := o.AllowsResponse(r, []byte(cmp.Or(c.body, string(beat)))); c.why == "" {
			require.NoError(t, err)
		} else {
			require.ErrorContains(t, err, c.why)
		}
	}
}
