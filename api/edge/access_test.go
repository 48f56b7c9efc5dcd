package edge

import (
	"net/http"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

func TestFactsAreChecked(t *testing.T) {
	p := apitest.NewPool(t, 5, 0)
	for _, name := range []string{wire.HeaderFingerprint, wire.HeaderLibVersion} {
		r := p.Checkout("u", apitest.Header{name, strings.Repeat("h", 257)}).Wants(t, 422, "invalid_field")
		require.Equal(t, name, r.Body["errors"].([]any)[0].(map[string]any)["header"])
		c := tenantsCall()
		c.HTTP.Request.Header.Set(name, strings.Repeat("h", 256))
		require.Nil(t, c.facts())
		p.Checkout("u", apitest.Header{name, "bad\xff"}).Wants(t, 422, "invalid_field")
	}
	p.Checkout("u", apitest.Header{wire.HeaderHostname, "ws"}, apitest.Header{wire.HeaderFingerprint, "sha256:00"}, apitest.Header{wire.HeaderLibVersion, "1.2.3"}).Wants(t, 201, "")
	audit := apitest.AdminDo(t, http.MethodGet, "/v1/tenants/"+string(p.Tenant)+"/audit?consistency=linearizable", "").Wants(t, 200, "")
	last := audit.Body["items"].([]any)[2].(map[string]any) // after the making of license and key
	require.Equal(t, "ws", last["hostname"])
	require.Equal(t, "sha256:00", last["fingerprint"])
	require.Equal(t, "1.2.3", last["lib_version"])
	require.Equal(t, "127.0.0.1", last["ip_address"])
}

func TestForwardedFor(t *testing.T) {
	trusted := proxies{netip.MustParsePrefix("10.0.0.0/8"), netip.MustParsePrefix("127.0.0.1/32")}
	for _, c := range []struct {
		name    string
		proxies proxies
		hops    []string
		want    string
	}{
		{"no proxies", nil, []string{"1.2.3.4"}, "127.0.0.1"},
		{"proxy of others", proxies{netip.MustParsePrefix("10.0.0.0/8")}, []string{"1.2.3.4"}, "127.0.0.1"},
		{"no header", trusted, nil, "127.0.0.1"},
		{"one hop", trusted, []string{"1.2.3.4"}, "1.2.3.4"},
		{"client lies", trusted, []string{"6.6.6.6, 1.2.3.4"}, "1.2.3.4"},
		{"chain of proxies", trusted, []string{"6.6.6.6, 1.2.3.4, 10.1.1.1 , 10.2.2.2"}, "1.2.3.4"},
		{"several headers", trusted, []string{"6.6.6.6", "1.2.3.4", "10.1.1.1"}, "1.2.3.4"},
		{"all trusted", trusted, []string{"10.3.3.3, 10.1.1.1"}, "10.3.3.3"},
		{"with port", trusted, []string{"1.2.3.4:5678"}, "1.2.3.4"},
		{"IPv6", trusted, []string{"[2001:db8::1]:443"}, "2001:db8::1"},
		{"IPv4 in IPv6", trusted, []string{"::ffff:1.2.3.4"}, "1.2.3.4"},
		{"IPv4 in IPv6 with port", trusted, []string{"[::ffff:1.2.3.4]:80"}, "1.2.3.4"},
		{"zone", trusted, []string{"fe80::1%eth0"}, "fe80::1"},
		{"zone and port", trusted, []string{"[fe80::1%eth0]:80"}, "fe80::1"},
		{"nothing before the comma", trusted, []string{"6.6.6.6", ",1.2.3.4"}, "1.2.3.4"},
		{"IPv6 without port", trusted, []string{"[2001:db8::7]"}, "2001:db8::7"},
		{"IPv6 alone", trusted, []string{"2001:db8::7"}, "2001:db8::7"},
		{"IPv6 in quotes", trusted, []string{`6.6.6.6, "[2001:db8::7]:443"`}, "2001:db8::7"},
		{"IPv6 in quotes without port", trusted, []string{`"[2001:db8::7]"`, "10.1.1.1"}, "2001:db8::7"},
		{"IPv4 in quotes", trusted, []string{`"1.2.3.4"`}, "1.2.3.4"},
		{"one quote", trusted, []string{`"1.2.3.4`}, "127.0.0.1"},
		{"nonsense", trusted, []string{"1.2.3.4, unknown, 10.1.1.1"}, "10.1.1.1"},
		{"empty", trusted, []string{""}, "127.0.0.1"},
	} {
		t.Run(c.name, func(t *testing.T) {
			require.Equal(t, c.want, c.proxies.client("127.0.0.1", func() [][]byte {
				var hops [][]byte
				for _, h := range c.hops {
					hops = append(hops, []byte(h))
				}
				return hops
			}))
		})
	}
}

func TestHostsOfThePlatform(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	v, id := apitest.NewVendor(t)
	own, s := v.VerifyHost(id), apitest.NewProbe(t).Server
	for name, want := range map[string]bool{
		"localhost": true, "vendors.localhost": true, p.Host(): true, own: true,
		"nobody-here.localhost": false, "a." + p.Host(): false, string(v.Tenant) + ".localhost": false, string(p.Tenant): false, "other." + own: false,
	} {
		require.Equal(t, want, edgeOf(s).Serves(t.Context(), name), name)
	}
	down := apitest.NewProbe(t)
	down.Down = true
	down.Ask("unseen.localhost", "", "GET", "/api/v1/login", "").Wants(t, 503, "storage_full")
	c := edgeOf(s).Acquire(&fasthttp.RequestCtx{})
	for host, want := range map[string]site{
		"LocalHost.:80": {}, "Vendors.localhost": {Vendors: true}, "ACME.localhost.": {tenant: "acme"}, strings.ToUpper(own): {Vendors: true, Vendor: id},
	} {
		at, refused := c.siteOf([]byte(host))
		require.Nil(t, refused, host)
		require.Equal(t, want, at, host)
	}
	for _, host := range []string{"", ".", ":80", ".localhost", "acme-localhost", "acme.localhose", "a.b.localhost"} {
		_, refused := c.siteOf([]byte(host))
		require.Same(t, problemNoTenant, refused, host)
	}
}

func TestWhatIsWrongWithAKey(t *testing.T) {
	s := apitest.NewProbe(t).Server
	key := secrets.NewAPIKey("acme")
	for sent, want := range map[string]*problem.Problem{
		"bEARER  " + key + " ": nil, "": problemNoKey, "Bearer ": problemNoKey, "Basic  " + key: problemNoKey, "Bearer x": problemBadKey,
		"Bearer " + secrets.NewAPIKey("other"): problemWrongTenant, "Bearer " + secrets.NewAPIKey("@acme"): problemVendorKey,
		"Bearer " + secrets.NewSessionToken("acme"): problemSessionForKey,
	} {
		c := edgeOf(s).Acquire(&fasthttp.RequestCtx{})
		c.Tenant = "acme"
		c.HTTP.Request.Header.Set("Authorization", sent)
		require.Equal(t, want, c.authenticate(), sent)
	}
	require.Same(t, problemKeyForUser, noSession(key))
	require.Equal(t, []core.Layer{"key", "host"}, []core.Layer{problemSessionForKey.Layer, problemMisdirected.Layer})
	require.Same(t, problemKeyForUser, noSession(secrets.NewAPIKey("@acme")))
	require.Same(t, problemNoSession, noSession("x"))
}

func TestNamesOfMachines(t *testing.T) {
	long := strings.Repeat("a", 255)
	for sent, want := range map[string]string{
		long + "b": long + "b", long + "bc": long + "b", long + "ä": long, long[1:] + "\xe4b": long[1:] + "ä", "a\x7fb\x1f": "ab", "a\u0080": "a", "u\u0308 ": "ü", "a b": "a b",
	} {
		require.Equal(t, want, hostnameFact([]byte(sent)), "%q", sent)
	}
	for text, want := range map[string]bool{" ~ä": true, "\x1f": false, "\x7f": false, "\xe4": false} {
		require.Equal(t, want, Printable([]byte(text)), "%q", text)
	}
	for _, hop := range []string{`"`, `[`, `x1.2.3.4"`, `"1.2.3.4x`, `x::1]`, `[::1x`} {
		_, ok := parseHop(hop)
		require.False(t, ok, hop)
	}
}

func TestNodeWithoutSecretsChecksNoKey(t *testing.T) {
	c := callAt(time.Now())
	require.Same(t, ErrNotReady, c.authenticateVendorKey("key"))
	require.Nil(t, c.server.clientCAsOf("acme.example.com"))
}

func TestStatusOfAKey(t *testing.T) {
	s := callAt(time.UnixMilli(5000)).server
	for want, key := range map[string]*license.Key{
		"active":                      {ExpiresMillis: 5001, Earlier: []license.Secret{{UntilMillis: 5000}}},
		"expired":                     {ExpiresMillis: 5000},
		"revoked":                     {ExpiresMillis: 5000, RevokedMillis: 1},
		"active 1970-01-01T00:00:07Z": {Earlier: []license.Secret{{UntilMillis: 7000}, {UntilMillis: 6000}}},
	} {
		shown := wire.ShowKey(&license.KeyState{Key: *key}, s.shard.Now().UnixMilli())
		if shown.Previous != nil {
			shown.Status += " " + *shown.Previous
		}
		require.Equal(t, want, shown.Status)
	}
}
