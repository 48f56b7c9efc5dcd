package api

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/guard"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
)

// TestRefusedByHead: what a request's head decides is answered before the body is there, in the
// same words as with it.
func TestRefusedByHead(t *testing.T) {
	t.Parallel()
	p, other := newPool(t, 5, 0), newPool(t, 5, 0)
	vendorKey := "clvk_vector_" + p.key[len(p.key)-28:]
	for _, c := range []struct {
		name, host, path, key string
		status                int
		code                  string
	}{
		{"no key", string(p.tenant), pathCheckout, "", 401, "unauthenticated"},
		{"no key at all", string(p.tenant), pathCheckout, "nonsense", 401, "unauthenticated"},
		{"a vendor's key", string(p.tenant), pathCheckout, vendorKey, 401, "unauthenticated"},
		{"another tenant's key", string(p.tenant), pathCheckout, other.key, 403, "wrong_tenant"},
		{"a key for a user", string(p.tenant), "/api/v1/users", p.key, 401, "unauthenticated"},
		{"no vendor's key", "vendors", "/api/v1/licenses/generate", p.key, 401, "unauthenticated"},
		{"no host of ours", "a.b", pathCheckout, p.key, 404, "tenant_not_found"},
		{"no path", string(p.tenant), "/api/v1/nothing", p.key, 404, "not_found"},
		{"no method", string(p.tenant), "/api/v1/leases", p.key, 405, "method_not_allowed"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			whole := send(t, live.edge, c.host+".localhost", "POST", c.path, "{}", header{"Authorization", "Bearer " + c.key}).wants(t, c.status, c.code)
			for _, framing := range []string{"Content-Length: 1000000\r\n", "Transfer-Encoding: chunked\r\n", "Content-Length: 2\r\nExpect: 100-continue\r\n"} {
				response, r := ask(t, live.edge, fmt.Sprintf("POST %s HTTP/1.1\r\nHost: %s.localhost\r\nAuthorization: Bearer %s\r\n%s\r\n", c.path, c.host, c.key, framing))
				require.Equal(t, c.status, response.StatusCode)
				require.Equal(t, strings.Contains(framing, "Expect"), response.Close)
				for _, name := range []string{"Content-Type", "Cache-Control", "Www-Authenticate", "Allow"} {
					require.Equal(t, whole.Header.Get(name), response.Header.Get(name), name)
				}
				require.NotEmpty(t, response.Header.Get("Date"))
				r.wants(t, c.status, c.code)
				require.Equal(t, whole.body["detail"], r.body["detail"])
			}
		})
	}
}

// ask sends raw bytes and reads one response, while the connection stays open.
func ask(t *testing.T, address, raw string) (*http.Response, *reply) {
	t.Helper()
	conn, err := net.Dial("tcp", address)
	require.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	require.NoError(t, conn.SetDeadline(time.Now().Add(20*time.Second))) // less than BodyTimeout
	_, err = io.WriteString(conn, raw)
	require.NoError(t, err)
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	require.NoError(t, err)
	r := &reply{Response: response}
	r.raw, err = io.ReadAll(response.Body)
	require.NoError(t, err)
	decoder := json.NewDecoder(strings.NewReader(string(r.raw)))
	decoder.UseNumber()
	require.NoError(t, decoder.Decode(&r.body), string(r.raw))
	return response, r
}

// TestLateBodies: a good request is served however its body arrives, also after some that were
// refused before theirs had arrived.
func TestLateBodies(t *testing.T) {
	t.Parallel()
	p := newPool(t, 5, 0)
	head := func(path, more string) string {
		return "POST " + path + " HTTP/1.1\r\nHost: " + string(p.tenant) + ".localhost\r\nAuthorization: Bearer " + p.key + "\r\n" + more + "\r\n"
	}
	body := `{"product_id":"cad","user":"ann"}`
	length := fmt.Sprintf("Content-Length: %d\r\n", len(body))
	noKey := "POST " + pathCheckout + " HTTP/1.1\r\nHost: " + string(p.tenant) + ".localhost\r\n"
	responses := exchange(t, live.edge,
		noKey+length+"\r\n", body,
		noKey+"Transfer-Encoding: chunked\r\n\r\n5\r\n", "12345\r\n0", "\r\n\r\n",
		head(pathCheckout, length), body,
		head(pathCheckout, length)+body[:5], body[5:],
		head(pathCheckout, "Transfer-Encoding: chunked\r\n"), fmt.Sprintf("%x\r\n", len(body)), body+"\r\n0\r\n\r\n",
		goodGet)
	require.Len(t, responses, 6)
	for i, status := range []int{401, 401, 201, 201, 201, 200} {
		require.Equal(t, status, responses[i].StatusCode)
	}
}

// TestH2RefusedByHead: an HTTP/2 client gets the refusal while it has not sent its body.
func TestH2RefusedByHead(t *testing.T) {
	t.Parallel()
	addr, roots, _ := serveH2(t)
	transport := &http.Transport{ForceAttemptHTTP2: true, TLSClientConfig: &tls.Config{ServerName: "acme.localhost", RootCAs: roots}}
	defer transport.CloseIdleConnections()
	body, writer := io.Pipe() // into which nobody writes
	defer writer.Close()
	request, err := http.NewRequest("POST", "https://"+addr+pathCheckout, body)
	require.NoError(t, err)
	request.Host = "acme.localhost"
	response, err := transport.RoundTrip(request)
	require.NoError(t, err)
	defer response.Body.Close()
	require.Equal(t, 401, response.StatusCode)
	require.Equal(t, "HTTP/2.0", response.Proto)
	text, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	require.Contains(t, string(text), string(core.Unauthenticated))
}

// TestLateRefusalsAreRecorded: refusals of a tenant's own keys are in its audit log, however the request
// arrives.
func TestLateRefusalsAreRecorded(t *testing.T) {
	t.Parallel()
	address, roots, _ := serveH2(t)
	p := newPool(t, 5, 0)
	overH2 := p.overH2(address, roots)
	revoked, id := p.newKey(core.ScopeCheckout, time.Time{})
	p.revoke(id)
	elsewhere, _ := p.generate(p.admin(), `,"allowed_ip_ranges":["10.0.0.0/8"]`)
	for _, c := range []struct {
		key, user string
		status    int
	}{{revoked, "revoked", 401}, {elsewhere, "elsewhere", 403}} {
		body := `{"product_id":"cad","user":"` + c.user + `-%s"}`
		require.Equal(t, c.status, overH2(pathCheckout, c.key, strings.NewReader(fmt.Sprintf(body, "h2"))))
		chunk := fmt.Sprintf(body, "chunked")
		responses := exchange(t, live.edge, "POST "+pathCheckout+" HTTP/1.1\r\nHost: "+string(p.tenant)+".localhost\r\nAuthorization: Bearer "+c.key+
			"\r\nTransfer-Encoding: chunked\r\n\r\n", fmt.Sprintf("%x\r\n%s\r\n0\r\n\r\n", len(chunk), chunk))
		require.Len(t, responses, 1)
		require.Equal(t, c.status, responses[0].StatusCode)
		log := adminDo(t, "GET", "/v1/tenants/"+string(p.tenant)+"/audit?consistency=linearizable&limit=100", "").wants(t, 200, "")
		require.Contains(t, string(log.raw), c.user+"-h2")
		require.Contains(t, string(log.raw), c.user+"-chunked")
	}
}

// TestRefusedWhileSending: a client that reads the answer only after it has sent everything gets it,
// even if that is more than any body may have.
func TestRefusedWhileSending(t *testing.T) {
	t.Parallel()
	v := visit(t, "127.0.0.1", live.edge)
	_, err := io.WriteString(v, "POST "+pathCheckout+" HTTP/1.1\r\nHost: acme.localhost\r\nTransfer-Encoding: chunked\r\n\r\n")
	require.NoError(t, err)
	for range 4 {
		_, err = io.WriteString(v, "100000\r\n"+strings.Repeat(" ", 1<<20)+"\r\n")
		require.NoError(t, err)
	}
	require.Equal(t, 401, v.status())
	_, err = v.answers.ReadByte()
	require.ErrorIs(t, err, io.EOF)
}

// TestHowMuchBodyAHeadEarns: none for what it is enough to refuse, and little where nobody is known.
func TestHowMuchBodyAHeadEarns(t *testing.T) {
	s, p := newProbe(t).server, newPool(t, 1, 0)
	conn, peer := net.Pipe()
	defer conn.Close()
	defer peer.Close()
	head := func(line, host, token, more string) string {
		return fmt.Sprintf("%s\r\nHost: %s\r\nAuthorization: Bearer %s\r\nContent-Length: 5\r\n%s\r\n", line, host, token, more)
	}
	session := secrets.NewSessionToken(p.tenant)
	for raw, want := range map[string]string{
		"no head\r\n\r\n": "16384 false",
		head("GET /healthz HTTP/1.1", "other.example", "x", ""):                          "16384 false",
		head("POST /api/v1/login HTTP/1.1", p.host(), "x", ""):                           "16384 false",
		head("GET /api/v1/leases HTTP/1.1", p.host(), session, ""):                       "1048576 false",
		head("POST /api/v1/users HTTP/1.1", p.host(), session, ""):                       "1048576 false",
		head("POST /api/v1/login HTTP/1.1", p.host(), "x", "Origin: http://other\r\n"):   "0 false 401",
		head("POST "+pathCheckout+" HTTP/1.1", p.host(), session, ""):                    "0 false 401",
		head("GET /api/v1/leases HTTP/1.1", p.host(), "x", ""):                           "0 false 401",
		head("GET /api/v1/leases HTTP/1.1", p.host(), "x", "Connection: close\r\n"):      "0 true 401",
		head("GET /api/v1/leases HTTP/1.0", p.host(), "x", "Connection: keep-alive\r\n"): "0 true 401",
		head("HEAD /api/v1/leases HTTP/1.1", p.host(), "x", ""):                          "0 false 401",
	} {
		maxBody, response, last := s.byHead(conn, []byte(raw))
		got := fmt.Sprint(maxBody, " ", last)
		if response != nil {
			got += " " + strings.Fields(string(response))[1]
			require.Equal(t, last, bytes.Contains(response, []byte("Connection: close")), raw)
			require.Equal(t, strings.HasPrefix(raw, "HEAD"), bytes.HasSuffix(response, []byte("\r\n\r\n")), raw)
		}
		require.Equal(t, want, got, raw)
	}
	rows, _ := s.traffic.rows(s.traffic.latest.Load().current.began)
	require.NotEmpty(t, rows, "what a head answers is counted")
}

// TestKeyIsLookedUpBeforeALargeBody: one of more than 16 KiB, of unknown length, or on a connection with others.
func TestKeyIsLookedUpBeforeALargeBody(t *testing.T) {
	node, p := newProbe(t), newPool(t, 1, 0)
	revoked, id := p.newKey(core.ScopeCheckout, time.Time{})
	p.revoke(id)
	v, _ := newVendor(t)
	const small, large, chunked = 16 << 10, 16<<10 + 1, -1
	batch := p.host() + pathBatch
	for i, row := range []struct {
		url, token string
		length     int
		state      string
		want       string // the body's limit, the code of the refusal, and whether the client is anonymous then
	}{
		{batch, p.madeUpKey(), small, "", "1048576  true"},
		{batch, p.madeUpKey(), 0, "", "1048576  true"},
		{batch, p.madeUpKey(), large, "", "0 unauthenticated true"},
		{batch, p.madeUpKey(), chunked, "", "0 unauthenticated true"},
		{batch, p.madeUpKey(), small, "shared", "0 unauthenticated true"},
		{batch, p.madeUpKey(), large, "known", "1048576  false"},
		{batch, "x", small, "known", "0 unauthenticated true"},
		{batch, p.key, large, "", "1048576  false"},
		{batch, p.key, large, "down", "0 storage_full true"},
		{batch, revoked, large, "", "1048576  true"},
		{"nobody.localhost" + pathBatch, secrets.NewAPIKey("nobody"), large, "", "0 tenant_not_found true"},
		{p.host() + "/api/v1/users", secrets.NewSessionToken(p.tenant), large, "", "0 unauthenticated true"},
		{p.host() + "/api/v1/users", p.admin(), large, "", "1048576  false"},
		{vendorsHost + "/api/v1/licenses/generate", v.key, large, "", "1048576  false"},
	} {
		ctx := acceptedCall(t, node.server).ctx
		g := guard.Of(ctx.Conn())
		if g.Shared, node.down = row.state == "shared", row.state == "down"; row.state == "known" {
			g.Known()
		}
		ctx.Request.SetRequestURI("http://" + row.url)
		ctx.Request.Header.SetMethod("POST")
		ctx.Request.Header.SetContentLength(row.length)
		ctx.Request.Header.Set("Authorization", "Bearer "+row.token)
		maxBody := node.server.admitBody(ctx)
		var told struct{ Code string }
		require.Equal(t, maxBody == 0, json.Unmarshal(ctx.Response.Body(), &told) == nil)
		require.Equal(t, row.want, fmt.Sprint(maxBody, " ", told.Code, " ", g.Anonymous()), "row %d", i)
	}
}
