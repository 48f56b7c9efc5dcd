package api

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/guard"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
)

// serveLive serves the live node's data at another address.
func serveLive(t *testing.T, change func(*Config)) (*Server, string) {
	return newEdge(t, func(cfg *Config) {
		cfg.Shard, cfg.Node = live.shard, live.node
		change(cfg)
	})
}

// visitor is a connection from a loopback address of its own choice.
type visitor struct {
	t *testing.T
	net.Conn
	answers *bufio.Reader
}

// dialerAt dials from a loopback address.
func dialerAt(t *testing.T, address string) *net.Dialer {
	if runtime.GOOS != "linux" && address != "127.0.0.1" {
		t.Skip("only Linux has ", address)
	}
	return &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(address)}}
}

func visit(t *testing.T, from, to string) *visitor {
	t.Helper()
	conn, err := dialerAt(t, from).Dial("tcp", to)
	require.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	require.NoError(t, conn.SetDeadline(time.Now().Add(30*time.Second)))
	return &visitor{t, conn, bufio.NewReader(conn)}
}

// ask sends a request and returns the status of its answer.
func (v *visitor) ask(raw string) int {
	v.t.Helper()
	_, err := io.WriteString(v, raw)
	require.NoError(v.t, err)
	return v.status()
}

// status reads an answer.
func (v *visitor) status() int {
	v.t.Helper()
	response, err := http.ReadResponse(v.answers, nil)
	require.NoError(v.t, err)
	_, err = io.Copy(io.Discard, response.Body)
	require.NoError(v.t, err)
	return response.StatusCode
}

// closed waits for the end of the connection.
func (v *visitor) closed() {
	v.t.Helper()
	_, err := v.answers.ReadByte()
	require.Error(v.t, err)
	var late net.Error
	require.False(v.t, errors.As(err, &late) && late.Timeout(), "still open")
}

func (p *pool) list(key string) string {
	return "GET /api/v1/leases HTTP/1.1\r\nHost: " + string(p.tenant) + ".localhost\r\nAuthorization: Bearer " + key + "\r\n\r\n"
}

// TestAnonymousConnections: one connection too many without a key closes the oldest of its client if
// that has too many, or else the oldest of all; whoever has shown a valid key or session stays.
func TestAnonymousConnections(t *testing.T) {
	s, address := serveLive(t, func(cfg *Config) {
		cfg.MaxAnonymous, cfg.MaxAnonymousPerClient = 4, 3
		cfg.TrustedProxies = []netip.Prefix{netip.MustParsePrefix("127.0.0.9/32")}
	})
	p := newPool(t, 5, 0)
	session := p.newSession(p.newUser("ann", core.RoleOwner))

	withKey, withSession, proxy := visit(t, "127.0.0.2", address), visit(t, "127.0.0.2", address), visit(t, "127.0.0.9", address)
	require.Equal(t, 200, withKey.ask(p.list(p.key)))
	require.Equal(t, 200, withSession.ask(p.list(session)))
	require.Equal(t, 200, proxy.ask(goodGet))
	other := visit(t, "127.0.0.3", address)
	// The oldest has sent nothing, so that it is idle for certain when it is one too many.
	many := []*visitor{visit(t, "127.0.0.2", address)}
	for range 2 {
		v := visit(t, "127.0.0.2", address)
		require.Equal(t, 401, v.ask(p.list(p.madeUpKey())))
		many = append(many, v)
	}
	many = append(many, visit(t, "127.0.0.2", address))
	many[0].closed()
	newcomer := visit(t, "127.0.0.4", address)
	other.closed()
	for _, v := range append(many[1:], newcomer, withKey, withSession, proxy) {
		require.Equal(t, 200, v.ask(goodGet))
	}
	require.Equal(t, 200, withKey.ask(p.list(p.key)))
	closed := make(map[string]int64)
	for _, row := range s.refused.rows(time.Now()) {
		if row.Layer == core.LayerRate {
			require.Equal(t, core.Overloaded, row.Code)
			closed[row.Address] += row.Count
		}
	}
	require.Equal(t, map[string]int64{"127.0.0.2": 1, "127.0.0.3": 1}, closed)
}

// TestManyConnectAtOnce: clients with valid keys that share an address all get in, however many
// connect at the same time.
func TestManyConnectAtOnce(t *testing.T) {
	address, roots, _ := serveH2(t, func(cfg *Config) { cfg.MaxAnonymousPerClient = 20 })
	p := newPool(t, 5, 0)
	statuses := make(chan int)
	for range 60 {
		post := p.overH2(address, roots)
		go func() {
			statuses <- post("/api/v1/licenses/batch", p.key, strings.NewReader(`{"operations":[{"op":"checkout","product_id":"cad","user":"u"}]}`))
		}()
	}
	for range 60 {
		require.Equal(t, 200, <-statuses)
	}
}

// TestKeysNobodyCanCheck: while a node has no cluster yet, clients with keys don't push each other
// out; others still do.
func TestKeysNobodyCanCheck(t *testing.T) {
	_, address := newEdge(t, func(cfg *Config) { cfg.MaxAnonymous = 3 })
	p := newPool(t, 5, 0)
	late := "POST " + pathCheckout + " HTTP/1.1\r\nHost: " + string(p.tenant) + ".localhost\r\nAuthorization: Bearer " + p.key + "\r\nContent-Length: 2\r\n\r\n"
	var keyed []*visitor
	for range 4 {
		v, other := visit(t, "127.0.0.2", address), visit(t, "127.0.0.2", address)
		require.Equal(t, 503, v.ask(p.list(p.key)))
		require.Equal(t, 503, other.ask(late))
		_, err := io.WriteString(other, "{}")
		require.NoError(t, err)
		keyed = append(keyed, v, other)
	}
	first := visit(t, "127.0.0.2", address)
	for range 3 {
		visit(t, "127.0.0.2", address)
	}
	first.closed()
	for _, v := range keyed {
		require.Equal(t, 503, v.ask(p.list(p.key)))
	}
}

// TestRefusedKeyCounts: a connection counts again once its key is refused.
func TestRefusedKeyCounts(t *testing.T) {
	_, address := serveLive(t, func(cfg *Config) { cfg.MaxAnonymous = 1 })
	p := newPool(t, 5, 0)
	v := visit(t, "127.0.0.2", address)
	require.Equal(t, 200, v.ask(p.list(p.key)))
	visit(t, "127.0.0.2", address)
	require.Equal(t, 401, v.ask(p.list(p.madeUpKey())))
	// The first newcomers may arrive while the server still counts the answer as being sent.
	require.Eventually(t, func() bool {
		newcomer, err := net.Dial("tcp", address)
		if err != nil {
			return false
		}
		defer newcomer.Close()
		_ = v.SetReadDeadline(time.Now().Add(10 * time.Millisecond))
		_, err = v.answers.ReadByte()
		return err != nil && !errors.Is(err, os.ErrDeadlineExceeded)
	}, 30*time.Second, time.Millisecond)
}

// madeUpKey returns a key of the right form that does not exist.
func (p *pool) madeUpKey() string { return secrets.NewAPIKey(p.tenant) }

// TestOpenBodies: where no key is needed, a body can only be small, however it is sent.
func TestOpenBodies(t *testing.T) {
	p := newPool(t, 5, 0)
	p.newUser("ann", core.RoleOwner)
	credentials := fmt.Sprintf(`{"email":"ann@acme.example","password":%q}`, testPassword)
	for size, status := range map[int]int{core.MaxOpenBodyBytes: 200, 2 * core.MaxOpenBodyBytes: 413} {
		body := credentials + strings.Repeat(" ", size-len(credentials))
		unpacked, _ := sendPacked(t, live.edge, string(p.tenant)+".localhost", "", "/api/v1/login", "gzip", packed(t, body))
		require.Equal(t, status, unpacked, "once it is unpacked")
		for name, reader := range map[string]io.Reader{"declared": strings.NewReader(body), "chunked": io.MultiReader(strings.NewReader(body))} {
			t.Run(fmt.Sprint(name, size), func(t *testing.T) {
				request, err := http.NewRequestWithContext(t.Context(), "POST", "http://"+live.edge+"/api/v1/login", reader)
				require.NoError(t, err)
				request.Host = string(p.tenant) + ".localhost"
				response, err := http.DefaultClient.Do(request)
				require.NoError(t, err)
				defer response.Body.Close()
				text, err := io.ReadAll(response.Body)
				require.NoError(t, err)
				require.Equal(t, status, response.StatusCode, string(text))
				if status == 413 {
					require.Contains(t, string(text), guard.OpenBodyTooLarge)
				}
			})
		}
	}
}

// TestUnfinishedBodies: 1,500 connections that never finish their bodies take little memory, and
// people still log in.
func TestUnfinishedBodies(t *testing.T) {
	const connections, bound = 1500, 100 << 20 // bytes
	_, address := serveLive(t, func(*Config) {})
	p := newPool(t, 5, 0)
	p.newUser("ann", core.RoleOwner)
	head := "POST %s HTTP/1.1\r\nHost: " + string(p.tenant) + ".localhost\r\nAuthorization: Bearer %s\r\nContent-Length: %d\r\n\r\n"
	for name, flood := range map[string]struct {
		path, key string
		size      int
	}{
		"log-ins":     {"/api/v1/login", "", core.MaxOpenBodyBytes},
		"made-up key": {"/api/v1/licenses/batch", p.madeUpKey(), 8 * core.MaxOpenBodyBytes},
	} {
		t.Run(name, func(t *testing.T) {
			before := memory()
			text := fmt.Sprintf(head, flood.path, flood.key, flood.size) + strings.Repeat(" ", flood.size-1)
			var all []*visitor
			for range connections {
				v := visit(t, "127.0.0.2", address)
				_, err := io.WriteString(v, text)
				require.NoError(t, err)
				all = append(all, v)
			}
			credentials := fmt.Sprintf(`{"email":"ann@acme.example","password":%q}`, testPassword)
			require.Equal(t, 200, visit(t, "127.0.0.2", address).ask(fmt.Sprintf(head, "/api/v1/login", "", len(credentials))+credentials))
			grown := memory() - before
			t.Logf("%d connections take %d MiB", connections, grown>>20)
			require.Less(t, grown, int64(bound))
			for _, v := range all {
				_ = v.Close()
			}
		})
	}
}

// memory returns what the process holds after a garbage collection, in bytes.
func memory() int64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapInuse + m.StackInuse)
}

// overH2 returns a function that sends requests over an HTTP/2 connection of their own, and returns
// the status, or 0 if there was no answer.
func (p *pool) overH2(address string, roots *x509.CertPool) (post func(path, key string, body io.Reader) int) {
	host := string(p.tenant) + ".localhost"
	transport := &http.Transport{ForceAttemptHTTP2: true, TLSClientConfig: &tls.Config{ServerName: host, RootCAs: roots}}
	p.t.Cleanup(transport.CloseIdleConnections)
	return func(path, key string, body io.Reader) int {
		request, err := http.NewRequest(http.MethodPost, "https://"+address+path, body)
		if err != nil {
			return 0
		}
		request.Host = host
		request.Header.Set("Authorization", "Bearer "+key)
		response, err := transport.RoundTrip(request)
		if err != nil {
			return 0
		}
		_, _ = io.Copy(io.Discard, response.Body)
		_ = response.Body.Close()
		return response.StatusCode
	}
}

// TestAnonymousH2: a connection without a key can't make the server hold many bodies at once. They are
// read one after the other.
func TestAnonymousH2(t *testing.T) {
	address, roots, _ := serveH2(t)
	p := newPool(t, 5, 0)
	post := p.overH2(address, roots)
	roundTrips := func() {
		for range 20 {
			require.Equal(t, 401, post("/api/v1/licenses/batch", p.madeUpKey(), strings.NewReader("{}")))
		}
	}
	roundTrips()
	statuses := make(chan int, 6)
	body, writer := io.Pipe()
	t.Cleanup(func() { _ = writer.Close() })
	go func() { statuses <- post("/api/v1/login", "", body) }()
	_, err := io.WriteString(writer, "{")
	require.NoError(t, err)
	roundTrips()
	for range 5 {
		go func() { statuses <- post("/api/v1/login", "", strings.NewReader("{")) }()
	}
	roundTrips()
	require.Empty(t, statuses)
	const operation = `{"op":"checkout","product_id":"cad","user":"u"}`
	large := `{"operations":[` + operation + strings.Repeat(" ", core.MaxBodyBytes/2) + `]}`
	require.Equal(t, 200, post("/api/v1/licenses/batch", p.key, strings.NewReader(large)))
	require.NoError(t, writer.Close())
	for range 6 {
		require.Equal(t, 400, <-statuses)
	}
}

// TestPlacesOfOthers: a quarter of an address's places is for those who have shown a key or session.
func TestPlacesOfOthers(t *testing.T) {
	for places, anonymous := range map[int]int{1: 1, 40: 30, 1 << 30: core.MaxAnonymous} {
		require.Equal(t, anonymous, new(Server).anonymous(places).All)
	}
}

func TestWhichAnswersMakeAClientKnown(t *testing.T) {
	keyed, open := &route{on: onTenant}, &route{on: onTenantOpen}
	for c, want := range map[*call]bool{
		{route: keyed}: true, {route: keyed, code: core.NoLeader}: true, {route: keyed, code: core.LicenseUnavailable, decided: true}: true,
		{route: keyed, code: core.NotFound, user: &license.SessionFacts{}}: true, {route: keyed, code: core.NotFound, key: &license.Key{}}: true,
		{route: keyed, code: core.MalformedRequest}: false, {route: open, decided: true}: false, {}: false,
	} {
		require.Equal(t, want, c.known(), "%+v", c.code)
	}
}

// acceptFrom returns a connection that a server's guard counts as anonymous, and closes the listener.
func acceptFrom(t *testing.T, s *Server, ln net.Listener) net.Conn {
	t.Helper()
	defer ln.Close()
	visit(t, "127.0.0.1", ln.Addr().String())
	conn, err := (&guard.Listener{Port: guard.NewPort(ln, 1, s.logger), Anonymous: s.anonymous(10)}).Accept()
	require.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

// acceptedCall returns a call on such a connection.
func acceptedCall(t *testing.T, s *Server) *call {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	c := s.acquire(&fasthttp.RequestCtx{})
	c.ctx.Init2(acceptFrom(t, s, ln), quiet{}, false)
	return c
}

func TestWhichAnswersMakeAClientAnonymousAgain(t *testing.T) {
	c := acceptedCall(t, tenantsCall().server)
	g := guard.Of(c.ctx.Conn())
	for code, want := range map[core.Code]bool{
		core.Unauthenticated: true, core.KeyExpired: true, core.KeyRevoked: true, core.NotFound: false,
	} {
		g.Known()
		c.code = code
		c.recognize()
		require.Equal(t, want, g.Anonymous(), code)
	}
	clientOf := c.server.anonymous(10).ClientOf
	require.Equal(t, clientOf("2001:db8::1"), clientOf("2001:db8::2"))
	require.False(t, clientOf("pipe").IsValid())
}
