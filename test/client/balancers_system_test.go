//go:build system

package client

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

const inOffice, outside = "127.0.7.5", "127.0.9.9"

// TestBalancersThatEndTLS runs the recipes of set-up-a-load-balancer.md with Debian's HAProxy and nginx.
func TestBalancersThatEndTLS(t *testing.T) {
	b := startBalanced(t, false)
	for _, name := range []string{"haproxy", "nginx"} {
		t.Run(name, func(t *testing.T) {
			b.balance(t, name, recipe(t, name+" ends TLS"))
			b.customer(t, name).requireServed()
			require.NotContains(t, b.status(), "X-Forwarded-For")
		})
	}
	t.Run("nginx forwards certificates", func(t *testing.T) {
		lines := regexp.MustCompile(`(?m)(^ *proxy_set_header Client-Cert.*\n)+`)
		b.balance(t, "nginx", lines.ReplaceAllLiteralString(recipe(t, "nginx ends TLS"), recipe(t, "nginx forwards certificates")))
		b.customer(t, "certified").requireCertificates(true)
	})
	t.Run("haproxy without the address", func(t *testing.T) {
		b.balance(t, "haproxy", regexp.MustCompile(`.*X-Forwarded-For.*\n`).ReplaceAllString(recipe(t, "haproxy ends TLS"), ""))
		b.customer(t, "silent")
		require.Regexp(t, `Note: n\d: a trusted proxy sends requests without X-Forwarded-For.*peer 127.0.0.1`, b.status())
	})
}

// TestBalancersThatPassTLSThrough is the same for the PROXY protocol, with certificates from an ACME server.
func TestBalancersThatPassTLSThrough(t *testing.T) {
	b := startBalanced(t, true)
	for _, name := range []string{"haproxy", "nginx"} {
		t.Run(name, func(t *testing.T) {
			b.balance(t, name, recipe(t, name+" passes TLS through"))
			c := b.customer(t, name)
			c.requireServed()
			c.requireCertificates(true)
		})
	}
	for _, node := range b.processes {
		node.stop()
		require.NotContains(t, node.output.String(), "PROXY header")
	}
}

// status returns what `cluster status` prints, which must exit with 0.
func (b *balanced) status() string {
	return string(run(b.t, []string{"CLOUDLICENSES_ADMIN_TOKEN=" + b.ready[0].AdminToken},
		"cluster", "status", "--admin", b.ready[0].Nodes[0].Admin, "--ca-file", b.folder+"/ca.crt"))
}

// idle reports whether no node is answering a request.
func (b *balanced) idle() bool {
	transport, err := cmdutil.NewHTTPTransport(b.folder + "/ca.crt")
	require.NoError(b.t, err)
	for _, ready := range b.ready {
		request, err := http.NewRequestWithContext(b.t.Context(), "GET", ready.Nodes[0].Admin+"/metrics", nil)
		require.NoError(b.t, err)
		request.Close = true
		request.Header.Set("Authorization", "Bearer "+b.ready[0].AdminToken)
		response, err := transport.RoundTrip(request)
		require.NoError(b.t, err)
		text, err := io.ReadAll(response.Body)
		require.NoError(b.t, errors.Join(err, response.Body.Close()))
		if !strings.Contains(string(text), "\ncloudlicenses_http_in_flight 0\n") {
			return false
		}
	}
	return true
}

// balancedTenant is a tenant that is reached through the balancer alone.
type balancedTenant struct {
	*balanced
	t                  *testing.T
	host, key, session string
	owner              string // as the start of a login's body
}

const balancedPassword = `"password":"a long enough password"}`

func (b *balanced) customer(t *testing.T, id string) *balancedTenant {
	email := "ann@" + id + ".example"
	c := &balancedTenant{balanced: b, t: t, host: id + ".example.test", owner: `{"email":"` + email + `",`}
	c.key = b.tenant(id, 10, 0, "--owner-email", email, "--ca-file", b.folder+"/ca.crt")
	waitFor(t, time.Minute, "the owner's mail", func() bool { return len(b.box.To(email)) > 0 })
	link := linkOf(t, b.box.To(email)[0].Data)
	require.Equal(t, c.host, link.Host)
	office := c.at(inOffice, true, nil)
	c.want(200, office, "POST", "/password", "", `{"token":"`+link.Query().Get("token")+`",`+balancedPassword)
	c.session = fmt.Sprint(c.want(200, office, "POST", "/login", "", c.owner+balancedPassword)["token"])
	return c
}

// at returns a machine at a loopback address.
func (c *balancedTenant) at(address string, h2 bool, shown *tls.Certificate) *http.Client {
	client := apitest.MachineOf(c.t, c.host, c.roots, h2, shown)
	client.Transport.(*http.Transport).DialContext = func(ctx context.Context, network, _ string) (net.Conn, error) {
		return apitest.DialerAt(c.t, address).DialContext(ctx, network, c.front())
	}
	return client
}

// request has headers as pairs of name and value.
func (c *balancedTenant) request(method, path, token, body string, headers ...string) *http.Request {
	request, err := http.NewRequestWithContext(c.t.Context(), method, "https://"+c.host+"/api/v1"+path, strings.NewReader(body))
	require.NoError(c.t, err)
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	for i := 0; i < len(headers); i += 2 {
		request.Header.Add(headers[i], headers[i+1])
	}
	return request
}

func (c *balancedTenant) want(status int, from *http.Client, method, path, token, body string, headers ...string) (reply map[string]any) {
	c.t.Helper()
	response, err := from.Do(c.request(method, path, token, body, headers...))
	require.NoError(c.t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	require.NoError(c.t, err)
	require.Equal(c.t, status, response.StatusCode, "%s %s: %s", method, path, text)
	if status != http.StatusNoContent {
		require.NoError(c.t, json.Unmarshal(text, &reply), "%s", text)
	}
	return reply
}

func (c *balancedTenant) checkout(status int, from *http.Client, key string, headers ...string) map[string]any {
	c.t.Helper()
	return c.want(status, from, "POST", "/licenses/checkout", key, `{"product_id":"cad","user":"ann"}`, headers...)
}

func (c *balancedTenant) restrictedKey(restriction string) string {
	return fmt.Sprint(c.want(201, c.at(inOffice, true, nil), "POST", "/keys/generate", c.session, `{"app_name":"cad",`+restriction+`}`)["api_key"])
}

// requireServed checks what every recipe must get right.
func (c *balancedTenant) requireServed() {
	key := c.restrictedKey(`"allowed_ip_ranges":["127.0.7.0/24"]`)
	for _, h2 := range []bool{false, true} {
		c.checkout(201, c.at(inOffice, h2, nil), key, "X-Forwarded-For", outside)
		stranger := c.at(outside, h2, nil)
		require.Equal(c.t, "ip_not_allowed", c.checkout(403, stranger, key, "X-Forwarded-For", inOffice, "X-Forwarded-For", inOffice)["code"])
		c.requireWaiting(c.at(inOffice, h2, nil))
	}
	office, stranger := c.at(inOffice, true, nil), c.at(outside, true, nil)
	c.checkout(201, office, key)
	for range 5 {
		c.want(401, stranger, "POST", "/login", "", c.owner+`"password":"a wrong guess"}`, "X-Forwarded-For", inOffice)
	}
	c.want(429, stranger, "POST", "/login", "", c.owner+balancedPassword)
	c.want(200, office, "POST", "/login", "", c.owner+balancedPassword)

	withPort := c.request("POST", "/login", "", c.owner+balancedPassword, "Origin", "https://"+c.host+":8443")
	withPort.Host += ":8443"
	response, err := office.Do(withPort)
	require.NoError(c.t, err)
	require.NoError(c.t, response.Body.Close())
	require.Equal(c.t, 200, response.StatusCode, "Host must keep its port")

	const group = `{"users":["ann"]}`
	c.want(200, office, "PUT", "/groups/all", c.session, strings.Repeat(" ", core.MaxListBodyBytes-len(group))+group)
	c.requireEvents(office)
	c.requireCertificates(false)
}

// requireWaiting: a checkout waits, and a node notices when its client has gone.
func (c *balancedTenant) requireWaiting(from *http.Client) {
	ctx, leave := context.WithCancel(c.t.Context())
	defer leave()
	request := c.request("POST", "/licenses/checkout", c.key, `{"product_id":"cad","user":"bob","count":10,"wait_seconds":3600}`)
	go func() {
		if response, err := from.Do(request.WithContext(ctx)); err == nil {
			_ = response.Body.Close()
		}
	}()
	other := c.at(inOffice, true, nil)
	var tickets []any
	waitFor(c.t, 20*time.Second, "a ticket", func() bool {
		tickets = c.want(200, other, "GET", "/queue", c.key, "")["items"].([]any)
		return len(tickets) == 1
	})
	require.False(c.t, c.idle())
	leave()
	waitFor(c.t, 20*time.Second, "the node to end the request", c.idle)
	c.want(204, other, "DELETE", fmt.Sprint("/queue/", tickets[0].(map[string]any)["ticket_id"]), c.key, "")
}

// requireEvents: a stream's events arrive while it is open.
func (c *balancedTenant) requireEvents(from *http.Client) {
	response, err := from.Do(c.request("GET", "/events", c.session, ""))
	require.NoError(c.t, err)
	defer response.Body.Close()
	lease := fmt.Sprintf("%q", c.checkout(201, from, c.key)["lease_id"])
	lines := bufio.NewScanner(response.Body)
	for lines.Scan() {
		if strings.Contains(lines.Text(), lease) {
			return
		}
	}
	c.t.Fatalf("no event of %s: %v", lease, lines.Err())
}

// requireCertificates: a client can't claim a certificate. If they reach the nodes, its own counts.
func (c *balancedTenant) requireCertificates(reach bool) {
	ca := apitest.NewTestCA(c.t, "Acme Root", nil, nil)
	own := ca.Client("ws-042", nil)
	c.want(201, c.at(inOffice, true, nil), "POST", strings.TrimPrefix(apitest.PathCAs, "/api/v1"), c.session, apitest.Member("certificates", ca.PEM()))
	key := c.restrictedKey(`"require_mtls":true`)
	claimed := c.checkout(403, c.at(outside, true, nil), key, "Client-Cert", apitest.ByteSequence(own.Leaf))
	require.Equal(c.t, "client_certificate_required", claimed["code"])
	if reach {
		c.checkout(201, c.at(outside, true, &own), key)
	}
}
