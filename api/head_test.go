package api

import (
	"bufio"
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

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// TestRefusedByHead: what a request's head decides is answered before the body is there, in the
// same words as with it.
func TestRefusedByHead(t *testing.T) {
	t.Parallel()
	p, other := apitest.NewPool(t, 5, 0), apitest.NewPool(t, 5, 0)
	vendorKey := "clvk_vector_" + p.Key[len(p.Key)-28:]
	for _, c := range []struct {
		name, host, path, key string
		status                int
		code                  string
	}{
		{"no key", string(p.Tenant), apitest.PathCheckout, "", 401, "unauthenticated"},
		{"no key at all", string(p.Tenant), apitest.PathCheckout, "nonsense", 401, "unauthenticated"},
		{"a vendor's key", string(p.Tenant), apitest.PathCheckout, vendorKey, 401, "unauthenticated"},
		{"another tenant's key", string(p.Tenant), apitest.PathCheckout, other.Key, 403, "wrong_tenant"},
		{"a key for a user", string(p.Tenant), "/api/v1/users", p.Key, 401, "unauthenticated"},
		{"no vendor's key", "vendors", "/api/v1/licenses/generate", p.Key, 401, "unauthenticated"},
		{"no host of ours", "a.b", apitest.PathCheckout, p.Key, 404, "tenant_not_found"},
		{"no path", string(p.Tenant), "/api/v1/nothing", p.Key, 404, "not_found"},
		{"no method", string(p.Tenant), "/api/v1/leases", p.Key, 405, "method_not_allowed"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			whole := apitest.Send(t, apitest.Live.Edge, c.host+".localhost", "POST", c.path, "{}", apitest.Header{"Authorization", "Bearer " + c.key}).Wants(t, c.status, c.code)
			for _, framing := range []string{"Content-Length: 1000000\r\n", "Transfer-Encoding: chunked\r\n", "Content-Length: 2\r\nExpect: 100-continue\r\n"} {
				response, r := ask(t, apitest.Live.Edge, fmt.Sprintf("POST %s HTTP/1.1\r\nHost: %s.localhost\r\nAuthorization: Bearer %s\r\n%s\r\n", c.path, c.host, c.key, framing))
				require.Equal(t, c.status, response.StatusCode)
				require.Equal(t, strings.Contains(framing, "Expect"), response.Close)
				for _, name := range []string{"Content-Type", "Cache-Control", "Www-Authenticate", "Allow"} {
					require.Equal(t, whole.Header.Get(name), response.Header.Get(name), name)
				}
				require.NotEmpty(t, response.Header.Get("Date"))
				r.Wants(t, c.status, c.code)
				require.Equal(t, whole.Body["detail"], r.Body["detail"])
			}
		})
	}
}

// ask sends raw bytes and reads one response, while the connection stays open.
func ask(t *testing.T, address, raw string) (*http.Response, *apitest.Reply) {
	t.Helper()
	conn, err := net.Dial("tcp", address)
	require.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	require.NoError(t, conn.SetDeadline(time.Now().Add(20*time.Second))) // less than BodyTimeout
	_, err = io.WriteString(conn, raw)
	require.NoError(t, err)
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	require.NoError(t, err)
	r := &apitest.Reply{Response: response}
	r.Raw, err = io.ReadAll(response.Body)
	require.NoError(t, err)
	decoder := json.NewDecoder(strings.NewReader(string(r.Raw)))
	decoder.UseNumber()
	require.NoError(t, decoder.Decode(&r.Body), string(r.Raw))
	return response, r
}

// TestLateBodies: a good request is served however its body arrives, also after some that were
// refused before theirs had arrived.
func TestLateBodies(t *testing.T) {
	t.Parallel()
	p := apitest.NewPool(t, 5, 0)
	head := func(path, more string) string {
		return "POST " + path + " HTTP/1.1\r\nHost: " + string(p.Tenant) + ".localhost\r\nAuthorization: Bearer " + p.Key + "\r\n" + more + "\r\n"
	}
	body := `{"product_id":"cad","user":"ann"}`
	length := fmt.Sprintf("Content-Length: %d\r\n", len(body))
	noKey := "POST " + apitest.PathCheckout + " HTTP/1.1\r\nHost: " + string(p.Tenant) + ".localhost\r\n"
	responses := exchange(t, apitest.Live.Edge,
		noKey+length+"\r\n", body,
		noKey+"Transfer-Encoding: chunked\r\n\r\n5\r\n", "12345\r\n0", "\r\n\r\n",
		head(apitest.PathCheckout, length), body,
		head(apitest.PathCheckout, length)+body[:5], body[5:],
		head(apitest.PathCheckout, "Transfer-Encoding: chunked\r\n"), fmt.Sprintf("%x\r\n", len(body)), body+"\r\n0\r\n\r\n",
		apitest.GoodGet)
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
	request, err := http.NewRequest("POST", "https://"+addr+apitest.PathCheckout, body)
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
	p := apitest.NewPool(t, 5, 0)
	overH2 := p.OverH2(address, roots)
	revoked, id := p.NewKey(core.ScopeCheckout, time.Time{})
	p.Revoke(id)
	elsewhere, _ := p.Generate(p.Admin(), `,"allowed_ip_ranges":["10.0.0.0/8"]`)
	for _, c := range []struct {
		key, user string
		status    int
	}{{revoked, "revoked", 401}, {elsewhere, "elsewhere", 403}} {
		body := `{"product_id":"cad","user":"` + c.user + `-%s"}`
		require.Equal(t, c.status, overH2(apitest.PathCheckout, c.key, strings.NewReader(fmt.Sprintf(body, "h2"))))
		chunk := fmt.Sprintf(body, "chunked")
		responses := exchange(t, apitest.Live.Edge, "POST "+apitest.PathCheckout+" HTTP/1.1\r\nHost: "+string(p.Tenant)+".localhost\r\nAuthorization: Bearer "+c.key+
			"\r\nTransfer-Encoding: chunked\r\n\r\n", fmt.Sprintf("%x\r\n%s\r\n0\r\n\r\n", len(chunk), chunk))
		require.Len(t, responses, 1)
		require.Equal(t, c.status, responses[0].StatusCode)
		log := apitest.AdminDo(t, "GET", "/v1/tenants/"+string(p.Tenant)+"/audit?consistency=linearizable&limit=100", "").Wants(t, 200, "")
		require.Contains(t, string(log.Raw), c.user+"-h2")
		require.Contains(t, string(log.Raw), c.user+"-chunked")
	}
}

// TestRefusedWhileSending: a client that reads the answer only after it has sent everything gets it,
// even if that is more than any body may have.
func TestRefusedWhileSending(t *testing.T) {
	t.Parallel()
	v := apitest.Visit(t, "127.0.0.1", apitest.Live.Edge)
	_, err := io.WriteString(v, "POST "+apitest.PathCheckout+" HTTP/1.1\r\nHost: acme.localhost\r\nTransfer-Encoding: chunked\r\n\r\n")
	require.NoError(t, err)
	for range 4 {
		_, err = io.WriteString(v, "100000\r\n"+strings.Repeat(" ", 1<<20)+"\r\n")
		require.NoError(t, err)
	}
	require.Equal(t, 401, v.Status())
	_, err = v.Answers.ReadByte()
	require.ErrorIs(t, err, io.EOF)
}
