package api

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestHealthWithoutHost: as balancers ask that speak HTTP/1.0.
func TestHealthWithoutHost(t *testing.T) {
	_, unready := apitest.NewEdge(t, func(cfg *apitest.Config) { cfg.Node = apitest.Live.Node }) // without secrets
	for _, c := range []struct {
		request string
		status  int
	}{
		{"GET /healthz HTTP/1.0\r\n\r\n", 200},
		{"GET /healthz HTTP/1.1\r\nHost: 10.0.0.1\r\n\r\n", 200},
		{"HEAD /healthz HTTP/1.0\r\n\r\n", 200},
		{"OPTIONS / HTTP/1.0\r\n\r\n", 204}, // HAProxy's option httpchk
		{"OPTIONS / HTTP/1.1\r\nHost: acme.localhost\r\n\r\n", 204},
		{"HEAD / HTTP/1.0\r\n\r\n", 200},
		{"GET / HTTP/1.0\r\n\r\n", 200},
		{"GET / HTTP/1.1\r\nHost: 10.0.0.1:8080\r\n\r\n", 200},
		{"GET / HTTP/1.1\r\nHost: [2001:db8::1]:8080\r\n\r\n", 200},
	} {
		require.Equal(t, c.status, firstStatus(t, apitest.Live.Edge, c.request), c.request)
		require.Equal(t, 503, firstStatus(t, unready, c.request), c.request)
	}
}

// firstStatus sends a request as it is, and returns the status of the answer.
func firstStatus(t *testing.T, address, request string) int {
	t.Helper()
	conn, err := net.Dial("tcp", address)
	require.NoError(t, err)
	defer conn.Close()
	_, err = io.WriteString(conn, request)
	require.NoError(t, err)
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	require.NoError(t, err)
	return response.StatusCode
}

// TestHealthIsCounted: as what it answered.
func TestHealthIsCounted(t *testing.T) {
	s, address := apitest.NewEdge(t, func(cfg *apitest.Config) {
		cfg.Node, cfg.Shard = apitest.Live.Node, shard.New(shard.Config{Node: apitest.Live.Node})
	}) // without secrets
	response, err := apitest.Client.Get("http://" + address + "/healthz")
	require.NoError(t, err)
	require.NoError(t, response.Body.Close())
	require.Equal(t, 503, response.StatusCode)
	metrics := httptest.NewRecorder()
	s.Admin.ServeHTTP(metrics, httptest.NewRequest(http.MethodGet, "/metrics", http.NoBody))
	_, counted, _ := strings.Cut(metrics.Body.String(), "\ncloudlicenses_http_requests_total")
	counted, _, _ = strings.Cut(counted, "\n")
	require.Equal(t, `{code="no_leader",route="health"} 1`, counted)
}

// TestStoppingNodeIsUnfit: load balancers learn it wherever they ask.
func TestStoppingNodeIsUnfit(t *testing.T) {
	node := apitest.NewProbe(t)
	require.NoError(t, node.Server.Shutdown(t.Context()))
	for _, request := range [][3]string{{"10.0.0.1", "GET", "/healthz"}, {"10.0.0.1", "GET", "/"}, {"localhost", "OPTIONS", "/"}, {"", "GET", "/readyz"}} {
		r := node.Ask(request[0], "", request[1], request[2], "").Wants(t, 503, "")
		require.JSONEq(t, `{"status":"not_ready","node":"n1","reasons":["the node is stopping"]}`, string(r.Raw))
		require.Equal(t, "no-store", r.Header.Get("Cache-Control"))
	}
	for _, host := range []string{"localhost", "other.example"} {
		r := node.Ask(host, "", "GET", "/", "").Wants(t, 200, "")
		require.JSONEq(t, fmt.Sprintf(`{"service":"cloudlicenses","tenants":%q,"openapi":"%s/openapi.yaml"}`, apitest.Live.Server.TenantURL("{tenant}"), liveAPI().BaseURL()), string(r.Raw))
	}
}

// TestHeadersOfPublicPages: what is the same for everybody may be cached, by Accept if browsers get a page instead.
func TestHeadersOfPublicPages(t *testing.T) {
	node := apitest.NewProbe(t)
	const cached = "public, max-age=300"
	for request, want := range map[[3]string][4]string{
		{"other.example", "GET", "/openapi.yaml"}:      {"application/yaml", cached},
		{"localhost", "GET", "/.well-known/jwks.json"}: {wire.TypeJSON, cached},
		{"localhost", "GET", "/"}:                      {wire.TypeJSON, cached, "Accept"},
		{apitest.VendorsHost, "GET", "/api/v1/plans"}:  {wire.TypeJSON, cached, "Accept"},
		{"other.example", "POST", "/healthz"}:          {wire.TypeProblem, "no-store"},
		{"10.0.0.1", "GET", "/healthz?%"}:              {wire.TypeProblem, "no-store"},
		{"localhost", "POST", "/api/v1/plans"}:         {wire.TypeProblem, "no-store", "", "GET, HEAD"},
		{"", "GET", "/"}:                               {"text/plain; charset=utf-8", "", "Accept"},
		{"", "GET", "/problems/not_found"}:             {wire.TypeJSON, "no-store", "Accept"},
		{"", "GET", "/problems/none"}:                  {wire.TypeProblem},
		{"", "PUT", "/v1/tenants"}:                     {wire.TypeProblem, "", "", "GET, POST"},
	} {
		r := node.Ask(request[0], "", request[1], request[2], "")
		require.Len(t, r.Header.Get(wire.HeaderRequestID), 36, request)
		require.Equal(t, want, [4]string{r.Header.Get("Content-Type"), r.Header.Get("Cache-Control"), r.Header.Get("Vary"), r.Header.Get("Allow")}, request)
	}
	require.Equal(t, apitest.Spec(), node.Ask("localhost", "", "GET", "/openapi.yaml", "").Raw)
	require.JSONEq(t, `{"status":"ok","node":"n1"}`, string(apitest.AdminDo(t, "GET", "/healthz", "").Raw))
	require.JSONEq(t, `{"status":"ready","node":"n1"}`, string(apitest.Send(t, apitest.Live.Edge, "localhost", "GET", "/healthz", "").Raw))
	require.Equal(t, "GET, HEAD, OPTIONS", apitest.Send(t, apitest.Live.Edge, "localhost", "OPTIONS", "/", "").Wants(t, 204, "").Header.Get("Allow"))
}
