package edge

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/guard"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// TestHowMuchBodyAHeadEarns: none for what it is enough to refuse, and little where nobody is known.
func TestHowMuchBodyAHeadEarns(t *testing.T) {
	s, p := apitest.NewProbe(t).Server, apitest.NewPool(t, 1, 0)
	conn, peer := net.Pipe()
	defer conn.Close()
	defer peer.Close()
	head := func(line, host, token, more string) string {
		return fmt.Sprintf("%s\r\nHost: %s\r\nAuthorization: Bearer %s\r\nContent-Length: 5\r\n%s\r\n", line, host, token, more)
	}
	session := secrets.NewSessionToken(p.Tenant)
	for raw, want := range map[string]string{
		"no head\r\n\r\n": "16384 false",
		head("GET /healthz HTTP/1.1", "other.example", "x", ""):                          "16384 false",
		head("POST /api/v1/login HTTP/1.1", p.Host(), "x", ""):                           "16384 false",
		head("GET /api/v1/leases HTTP/1.1", p.Host(), session, ""):                       "1048576 false",
		head("POST /api/v1/users HTTP/1.1", p.Host(), session, ""):                       "1048576 false",
		head("POST /api/v1/login HTTP/1.1", p.Host(), "x", "Origin: http://other\r\n"):   "0 false 401",
		head("POST "+apitest.PathCheckout+" HTTP/1.1", p.Host(), session, ""):            "0 false 401",
		head("GET /api/v1/leases HTTP/1.1", p.Host(), "x", ""):                           "0 false 401",
		head("GET /api/v1/leases HTTP/1.1", p.Host(), "x", "Connection: close\r\n"):      "0 true 401",
		head("GET /api/v1/leases HTTP/1.0", p.Host(), "x", "Connection: keep-alive\r\n"): "0 true 401",
		head("HEAD /api/v1/leases HTTP/1.1", p.Host(), "x", ""):                          "0 false 401",
	} {
		maxBody, response, last := edgeOf(s).byHead(conn, []byte(raw))
		got := fmt.Sprint(maxBody, " ", last)
		if response != nil {
			got += " " + strings.Fields(string(response))[1]
			require.Equal(t, last, bytes.Contains(response, []byte("Connection: close")), raw)
			require.Equal(t, strings.HasPrefix(raw, "HEAD"), bytes.HasSuffix(response, []byte("\r\n\r\n")), raw)
		}
		require.Equal(t, want, got, raw)
	}
	rows, _ := edgeOf(s).traffic.rows(edgeOf(s).traffic.current.began)
	require.NotEmpty(t, rows, "what a head answers is counted")
}

// TestKeyIsLookedUpBeforeALargeBody: one of more than 16 KiB, of unknown length, or on a connection with others.
func TestKeyIsLookedUpBeforeALargeBody(t *testing.T) {
	node, p := apitest.NewProbe(t), apitest.NewPool(t, 1, 0)
	revoked, id := p.NewKey(core.ScopeCheckout, time.Time{})
	p.Revoke(id)
	v, _ := apitest.NewVendor(t)
	const small, large, chunked = 16 << 10, 16<<10 + 1, -1
	batch := p.Host() + apitest.PathBatch
	for i, row := range []struct {
		url, token string
		length     int
		state      string
		want       string // the body's limit, the code of the refusal, and whether the client is anonymous then
	}{
		{batch, p.MadeUpKey(), small, "", "1048576  true"},
		{batch, p.MadeUpKey(), 0, "", "1048576  true"},
		{batch, p.MadeUpKey(), large, "", "0 unauthenticated true"},
		{batch, p.MadeUpKey(), chunked, "", "0 unauthenticated true"},
		{batch, p.MadeUpKey(), small, "shared", "0 unauthenticated true"},
		{batch, p.MadeUpKey(), large, "known", "1048576  false"},
		{batch, "x", small, "known", "0 unauthenticated true"},
		{batch, p.Key, large, "", "1048576  false"},
		{batch, p.Key, large, "down", "0 storage_full true"},
		{batch, revoked, large, "", "1048576  true"},
		{"nobody.localhost" + apitest.PathBatch, secrets.NewAPIKey("nobody"), large, "", "0 tenant_not_found true"},
		{p.Host() + "/api/v1/users", secrets.NewSessionToken(p.Tenant), large, "", "0 unauthenticated true"},
		{p.Host() + "/api/v1/users", p.Admin(), large, "", "1048576  false"},
		{apitest.VendorsHost + "/api/v1/licenses/generate", v.Key, large, "", "1048576  false"},
	} {
		ctx := acceptedCall(t, edgeOf(node.Server)).HTTP
		g := guard.Of(ctx.Conn())
		if g.Shared, node.Down = row.state == "shared", row.state == "down"; row.state == "known" {
			g.Known()
		}
		ctx.Request.SetRequestURI("http://" + row.url)
		ctx.Request.Header.SetMethod("POST")
		ctx.Request.Header.SetContentLength(row.length)
		ctx.Request.Header.Set("Authorization", "Bearer "+row.token)
		maxBody := edgeOf(node.Server).admitBody(ctx)
		var told struct{ Code string }
		require.Equal(t, maxBody == 0, json.Unmarshal(ctx.Response.Body(), &told) == nil)
		require.Equal(t, row.want, fmt.Sprint(maxBody, " ", told.Code, " ", g.Anonymous()), "row %d", i)
	}
}
