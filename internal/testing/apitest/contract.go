package apitest

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/wire"
)

// ValidRequest reports whether openapi.yaml allows a request, and why not.
func ValidRequest(method, host, path, body string, headers ...Header) (bool, string) {
	request := httptest.NewRequest(method, "http://"+host+path, nil)
	for _, h := range headers {
		if h.Value != "" {
			// The tests speak plain HTTP, where the cookie has no prefix.
			request.Header.Set(h.Name, strings.Replace(h.Value, SessionCookie+"=", SecureCookie+"=", 1))
		}
	}
	request.Header.Set("Content-Type", wire.TypeJSON)
	o, err := FindSpecOperation(request)
	if err == nil {
		err = o.allowsRequest(request, []byte(strings.TrimPrefix(body, "\ufeff")))
	}
	if err != nil {
		return false, err.Error()
	}
	return true, ""
}

// keepsContract requires that an answered exchange is as openapi.yaml says:
// the reply always, the request where it was not refused. send does so for every exchange.
func keepsContract(t testing.TB, host, method, path, body string, headers []Header, r *Reply) {
	t.Helper()
	routed := path
	if before, _, ok := strings.Cut(path, "?"); ok {
		routed = before
	}
	known := slices.ContainsFunc(Live.Server.Routes, func(route *regexp.Regexp) bool { return route.MatchString(method + " " + routed) })
	if host == "" { // the admin address
		known = strings.HasPrefix(routed, "/v1/") && r.Text("code") != "not_found" && r.StatusCode != http.StatusMethodNotAllowed
	}
	if !known || method == http.MethodHead || r.StatusCode == http.StatusRequestHeaderFieldsTooLarge {
		return
	}
	o, err := FindSpecOperation(httptest.NewRequest(method, "http://"+host+path, nil))
	if err == nil {
		err = o.AllowsResponse(r.Response, r.Raw)
	}
	require.NoError(t, err, "%s %s → %d %s", method, path, r.StatusCode, r.Raw)
	if r.StatusCode < 300 && !(strings.HasSuffix(path, "/batch") && strings.Contains(string(r.Raw), `"status":422`)) {
		ok, why := ValidRequest(method, host, path, body, headers...)
		require.True(t, ok, "%s %s was answered with %d, but openapi.yaml refuses it: %s", method, path, r.StatusCode, why)
	}
}
