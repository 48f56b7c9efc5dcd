package edge

import (
	"cmp"
	"time"

	"github.com/cloudlicenses/cloudlicenses/api/guard"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
)

// anonymous returns the bounds for connections without a valid key or session, on an address with
// so many places: a quarter of them is for the others.
func (s *Server) anonymous(places int) *guard.Anonymous {
	return &guard.Anonymous{
		All:       min(cmp.Or(s.cfg.MaxAnonymous, core.MaxAnonymous), max(places*3/4, 1)),
		PerClient: cmp.Or(s.cfg.MaxAnonymousPerClient, core.MaxAnonymousPerClient),
		ClientOf:  secrets.ClientOf,
		Refused: func(address string) {
			s.metrics.refused(core.LayerRate)
			s.refused.count(refusalKey{layer: core.LayerRate, address: address, code: core.Overloaded}, time.Now())
		},
	}
}

// recognize tells the guard, after an answer, whether it knows the client now. If there is no room for
// the connection, the answer says that it ends.
func (c *Call) recognize() {
	g := guard.Of(c.HTTP.Conn())
	if g == nil {
		return
	}
	switch c.code {
	case core.Unauthenticated, core.KeyExpired, core.KeyRevoked:
		g.Unknown()
	default:
		if g.Anonymous() && c.known() {
			g.Known()
		}
	}
	if !g.Anonymous() && !g.MayStay(c.Route != nil && c.Route.Name == "heartbeat") {
		c.HTTP.SetConnectionClose()
	}
}

// known reports whether an answered request had a valid key or session. One that nobody could check
// counts as valid until it is refused: without a leader, clients must not push each other out.
func (c *Call) known() bool {
	switch {
	case c.User != nil || c.Key != nil:
		return true
	case c.Route == nil || c.Route.On.open():
		return false
	}
	return c.code == core.OK || c.decided || c.code == core.NoLeader
}
