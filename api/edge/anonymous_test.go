package edge

import (
	"net"
	"net/netip"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/guard"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// TestAnonymousConnections: one connection too many without a key closes the oldest of its client if
// that has too many, or else the oldest of all; whoever has shown a valid key or session stays.
func TestAnonymousConnections(t *testing.T) {
	s, address := apitest.ServeLive(t, func(cfg *apitest.Config) {
		cfg.MaxAnonymous, cfg.MaxAnonymousPerClient = 4, 3
		cfg.TrustedProxies = []netip.Prefix{netip.MustParsePrefix("127.0.0.9/32")}
	})
	p := apitest.NewPool(t, 5, 0)
	session := p.NewSession(p.NewUser("ann", core.RoleOwner))

	withKey, withSession, proxy := apitest.Visit(t, "127.0.0.2", address), apitest.Visit(t, "127.0.0.2", address), apitest.Visit(t, "127.0.0.9", address)
	require.Equal(t, 200, withKey.Ask(p.List(p.Key)))
	require.Equal(t, 200, withSession.Ask(p.List(session)))
	require.Equal(t, 200, proxy.Ask(apitest.GoodGet))
	other := apitest.Visit(t, "127.0.0.3", address)
	// The oldest has sent nothing, so that it is idle for certain when it is one too many.
	many := []*apitest.Visitor{apitest.Visit(t, "127.0.0.2", address)}
	for range 2 {
		v := apitest.Visit(t, "127.0.0.2", address)
		require.Equal(t, 401, v.Ask(p.List(p.MadeUpKey())))
		many = append(many, v)
	}
	many = append(many, apitest.Visit(t, "127.0.0.2", address))
	many[0].Closed()
	newcomer := apitest.Visit(t, "127.0.0.4", address)
	other.Closed()
	for _, v := range append(many[1:], newcomer, withKey, withSession, proxy) {
		require.Equal(t, 200, v.Ask(apitest.GoodGet))
	}
	require.Equal(t, 200, withKey.Ask(p.List(p.Key)))
	closed := make(map[string]int64)
	for _, row := range edgeOf(s).Refusals() {
		if row.Layer == core.LayerRate {
			require.Equal(t, core.Overloaded, row.Code)
			closed[row.Address] += row.Count
		}
	}
	require.Equal(t, map[string]int64{"127.0.0.2": 1, "127.0.0.3": 1}, closed)
}

// TestPlacesOfOthers: a quarter of an address's places is for those who have shown a key or session.
func TestPlacesOfOthers(t *testing.T) {
	for places, anonymous := range map[int]int{1: 1, 40: 30, 1 << 30: core.MaxAnonymous} {
		require.Equal(t, anonymous, new(Server).anonymous(places).All)
	}
}

func TestWhichAnswersMakeAClientKnown(t *testing.T) {
	keyed, open := &Route{On: OnTenant}, &Route{On: OnTenantOpen}
	for c, want := range map[*Call]bool{
		{Route: keyed}: true, {Route: keyed, code: core.NoLeader}: true, {Route: keyed, code: core.LicenseUnavailable, decided: true}: true,
		{Route: keyed, code: core.NotFound, User: &license.SessionFacts{}}: true, {Route: keyed, code: core.NotFound, Key: &license.Key{}}: true,
		{Route: keyed, code: core.MalformedRequest}: false, {Route: open, decided: true}: false, {}: false,
	} {
		require.Equal(t, want, c.known(), "%+v", c.code)
	}
}

// acceptFrom returns a connection that a server's guard counts as anonymous, and closes the listener.
func acceptFrom(t *testing.T, s *Server, ln net.Listener) net.Conn {
	t.Helper()
	defer ln.Close()
	apitest.Visit(t, "127.0.0.1", ln.Addr().String())
	conn, err := (&guard.Listener{Port: guard.NewPort(ln, 1, s.logger), Anonymous: s.anonymous(10)}).Accept()
	require.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

// acceptedCall returns a call on such a connection.
func acceptedCall(t *testing.T, s *Server) *Call {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	c := s.Acquire(&fasthttp.RequestCtx{})
	c.HTTP.Init2(acceptFrom(t, s, ln), quiet{}, false)
	return c
}

func TestWhichAnswersMakeAClientAnonymousAgain(t *testing.T) {
	c := acceptedCall(t, tenantsCall().server)
	g := guard.Of(c.HTTP.Conn())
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

func TestSizeOfTheRoom(t *testing.T) {
	for _, c := range []struct {
		places                int
		memory                int64
		kept, guests, waiting int
	}{
		{300, 1 << 40, 150, 37, 75}, {131_072, 160 << 20, 640, 160, 640}, {131_072, 3276 << 20, 13_104, 3276, 13_104}, {1, 1, 1, 0, 0},
	} {
		room := new(Server).newRoom(c.places, c.memory)
		require.Equal(t, c.kept, room.Kept)
		require.Equal(t, c.guests, room.Guests)
		require.Equal(t, c.waiting, room.Waiting)
	}
}
