package edge

import (
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/api/guard"
)

// A client's address arrives in one of two ways. A proxy that ends TLS writes X-Forwarded-For, and has many clients on
// one connection. A balancer that passes TLS through sends a PROXY header, and all that follows is the client's own.

const headerForwardedFor = "X-Forwarded-For"

// maxAwaitedHeaders bounds the connections that wait for their PROXY header, as does an eighth of the places.
const maxAwaitedHeaders = 4096

// Relay returns a listener that reads the PROXY headers of balancers, or ln if there are none. It belongs below TLS.
func (s *Server) Relay(ln net.Listener, balancers []netip.Prefix) net.Listener {
	if len(balancers) == 0 {
		return ln
	}
	return guard.NewRelay(ln, balancers, min(max(s.cfg.Places/8, 1), maxAwaitedHeaders), s.logger, &s.notices.invalidHeader)
}

// proxies are the networks whose X-Forwarded-For is trusted.
type proxies []netip.Prefix

func (p proxies) trust(address netip.Addr) bool {
	for _, prefix := range p {
		if prefix.Contains(address) {
			return true
		}
	}
	return false
}

// isProxy reports whether a peer is a trusted proxy, which has many clients and bounds their connections itself.
func (s *Server) isProxy(peer net.Addr) bool {
	tcp, direct := peer.(*net.TCPAddr) // an address from a PROXY header has another type
	return direct && s.proxies.trust(tcp.AddrPort().Addr().Unmap())
}

// peer returns the address that the connection comes from, or that its PROXY header names.
func (c *Call) peer() string {
	if g := guard.Of(c.HTTP.Conn()); g != nil {
		return g.Address()
	}
	return c.HTTP.RemoteIP().String()
}

// byProxy reports whether the connection comes from a trusted proxy.
func (c *Call) byProxy() bool {
	return len(c.server.proxies) > 0 && c.server.isProxy(c.HTTP.RemoteAddr())
}

// Address returns the client's address.
func (c *Call) Address() string {
	peer := c.peer()
	if !c.byProxy() {
		return peer
	}
	return c.server.proxies.client(peer, func() [][]byte { return c.HTTP.Request.Header.PeekAll(headerForwardedFor) })
}

// client returns the address that a request comes from: the peer itself or, behind trusted
// proxies, the right-most hop of X-Forwarded-For that is not one of them. forwarded returns
// all such headers in order, since they form one list.
func (p proxies) client(peer string, forwarded func() [][]byte) string {
	at, err := netip.ParseAddr(peer)
	if err != nil || !p.trust(at) {
		return peer
	}
	headers := forwarded()
	for _, header := range slices.Backward(headers) {
		rest := string(header)
		for more := true; more; {
			var hop string
			if cut := strings.LastIndexByte(rest, ','); cut >= 0 {
				rest, hop = rest[:cut], rest[cut+1:]
			} else {
				hop, more = rest, false
			}
			address, ok := parseHop(strings.TrimSpace(hop))
			if !ok {
				return at.String() // malformed: use the last known hop
			}
			if at = address; !p.trust(at) {
				return at.String()
			}
		}
	}
	return at.String()
}

// parseHop parses an address with or without a port, brackets (RFC 3986, 3.2.2) or quotes
// (RFC 7239, 4).
func parseHop(s string) (netip.Addr, bool) {
	if n := len(s); n > 1 && s[0] == '"' && s[n-1] == '"' {
		s = s[1 : n-1]
	}
	if n := len(s); n > 1 && s[0] == '[' && s[n-1] == ']' {
		s = s[1 : n-1]
	}
	if address, err := netip.ParseAddr(s); err == nil {
		return address.Unmap().WithZone(""), true
	}
	if both, err := netip.ParseAddrPort(s); err == nil {
		return both.Addr().Unmap().WithZone(""), true
	}
	return netip.Addr{}, false
}

// proxyNotices say that a balancer and the node's settings don't fit together.
type proxyNotices struct{ silent, invalidHeader, unlisted guard.Notice }

// noteSilentProxy warns if a trusted proxy has not named the client. Health checks and public documents need none.
func (c *Call) noteSilentProxy() {
	if len(c.server.proxies) == 0 || c.Route.On == Everywhere || c.Route.On == OnAnywhere ||
		len(c.HTTP.Request.Header.Peek(headerForwardedFor)) > 0 || !c.byProxy() {
		return
	}
	c.server.notices.silent.Give(c.server.logger, "a trusted proxy sends requests without X-Forwarded-For, so its clients share its address "+
		"and can claim any other: have it set that header, or remove it from --trusted-proxies", c.peer())
}

// ProxyNotes returns what has lately been wrong between balancers and this node.
func (s *Server) ProxyNotes() []string {
	return slices.Concat(s.notices.silent.Notes(), s.notices.invalidHeader.Notes(), s.notices.unlisted.Notes())
}
