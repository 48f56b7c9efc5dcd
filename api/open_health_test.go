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

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestHealthWithoutHost: as balancers ask that speak HTTP/1.0.
func TestHealthWithoutHost(t *testing.T) {
	_, unready := newEdge(t, func(cfg *Config) { cfg.Node = live.node }) // without secrets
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
		require.Equal(t, c.status, firstStatus(t, live.edge, c.request), c.request)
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
	s, address := newEdge(t, func(cfg *Config) { cfg.Node, cfg.Shard = live.node, shard.New(shard.Config{Node: live.node}) }) // without secrets
	response, err := client.Get("http://" + address + "/healthz")
	require.NoError(t, err)
	require.NoError(t, response.Body.Close())
	require.Equal(t, 503, response.StatusCode)
	metrics := httptest.NewRecorder()
	s.admin.Handler.ServeHTTP(metrics, httptest.NewRequest(http.MethodGet, "/metrics", http.NoBody))
	_, counted, _ := strings.Cut(metrics.Body.String(), "\ncloudlicenses_http_requests_total")
	counted, _, _ = strings.Cut(counted, "\n")
	require.Equal(t, `{code="no_leader",route="health"} 1`, counted)
}

// TestWhyLeaderless: which replicas a group lacks, and what became of their nodes.
func TestWhyLeaderless(t *testing.T) {
	states := map[string]string{"n1": "alive", "n2": "left", "n4": "failed"}
	for silent, want := range map[string]string{
		"":      "3 of 3 replicas answer, and none leads yet (where that lasts, compare their clocks)",
		"n2":    "2 of 3 replicas answer, and none leads yet (where that lasts, compare their clocks)",
		"n2 n3": "it has 1 of 3 replicas and needs 2; n2 was stopped; n3 has not been seen since this node started",
		"n1 n4": "it has 1 of 3 replicas and needs 2; n1 runs, but its replica does not answer (it is still starting, or: an empty data folder, a certificate, the network; see its log); n4 is failed",
	} {
		var replicas []cluster.ReplicaStatus
		for _, node := range strings.Fields(silent) {
			replicas = append(replicas, cluster.ReplicaStatus{Node: node, Role: roleUnknown})
		}
		for len(replicas) < 3 {
			replicas = append(replicas, cluster.ReplicaStatus{Node: "other", Role: "follower"})
		}
		require.Equal(t, want, whyLeaderless(replicas, states))
	}
}

func TestWhoAsksByAddress(t *testing.T) {
	c := tenantsCall()
	for host, want := range map[string]bool{"": true, "10.0.0.10:80": true, "10.0.0.9": true, "[::1]:80": true, "n1.example": false, "n1-": false} {
		c.ctx.Request.Reset()
		c.ctx.Request.SetHost(host)
		require.Equal(t, want, c.byAddress(), host)
	}
}

// TestStoppingNodeIsUnfit: load balancers learn it wherever they ask.
func TestStoppingNodeIsUnfit(t *testing.T) {
	node := newProbe(t)
	node.server.events.close()
	for _, request := range [][3]string{{"10.0.0.1", "GET", "/healthz"}, {"10.0.0.1", "GET", "/"}, {"localhost", "OPTIONS", "/"}, {"", "GET", "/readyz"}} {
		r := node.ask(request[0], "", request[1], request[2], "").wants(t, 503, "")
		require.JSONEq(t, `{"status":"not_ready","node":"n1","reasons":["the node is stopping"]}`, string(r.raw))
		require.Equal(t, "no-store", r.Header.Get("Cache-Control"))
	}
	for _, host := range []string{"localhost", "other.example"} {
		r := node.ask(host, "", "GET", "/", "").wants(t, 200, "")
		require.JSONEq(t, fmt.Sprintf(`{"service":"cloudlicenses","tenants":%q,"openapi":"%s/openapi.yaml"}`, live.server.TenantURL("{tenant}"), live.server.BaseURL()), string(r.raw))
	}
}

// TestHeadersOfPublicPages: what is the same for everybody may be cached, by Accept if browsers get a page instead.
func TestHeadersOfPublicPages(t *testing.T) {
	node := newProbe(t)
	const cached = "public, max-age=300"
	for request, want := range map[[3]string][4]string{
		{"other.example", "GET", "/openapi.yaml"}:      {"application/yaml", cached},
		{"localhost", "GET", "/.well-known/jwks.json"}: {typeJSON, cached},
		{"localhost", "GET", "/"}:                      {typeJSON, cached, "Accept"},
		{vendorsHost, "GET", "/api/v1/plans"}:          {typeJSON, cached, "Accept"},
		{"other.example", "POST", "/healthz"}:          {typeProblem, "no-store"},
		{"10.0.0.1", "GET", "/healthz?%"}:              {typeProblem, "no-store"},
		{"localhost", "POST", "/api/v1/plans"}:         {typeProblem, "no-store", "", "GET, HEAD"},
		{"", "GET", "/"}:                               {"text/plain; charset=utf-8", "", "Accept"},
		{"", "GET", "/problems/not_found"}:             {typeJSON, "no-store", "Accept"},
		{"", "GET", "/problems/none"}:                  {typeProblem},
		{"", "PUT", "/v1/tenants"}:                     {typeProblem, "", "", "GET, POST"},
	} {
		r := node.ask(request[0], "", request[1], request[2], "")
		require.Len(t, r.Header.Get(headerRequestID), 36, request)
		require.Equal(t, want, [4]string{r.Header.Get("Content-Type"), r.Header.Get("Cache-Control"), r.Header.Get("Vary"), r.Header.Get("Allow")}, request)
	}
	require.Equal(t, openAPI, node.ask("localhost", "", "GET", "/openapi.yaml", "").raw)
	require.JSONEq(t, `{"status":"ok","node":"n1"}`, string(adminDo(t, "GET", "/healthz", "").raw))
	require.JSONEq(t, `{"status":"ready","node":"n1"}`, string(send(t, live.edge, "localhost", "GET", "/healthz", "").raw))
	require.Equal(t, "GET, HEAD, OPTIONS", send(t, live.edge, "localhost", "OPTIONS", "/", "").wants(t, 204, "").Header.Get("Allow"))
}
