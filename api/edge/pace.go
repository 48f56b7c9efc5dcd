package edge

import (
	"context"
	"net"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cloudlicenses/cloudlicenses/api/guard"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
)

// Libraries follow their tenant's leader, which saves forwarding. But a handshake costs far more than that, so the
// workstations of a crowded leader stay at the nodes where they have entered.

const (
	// crowdedEvery is how often a node looks whether it is crowded.
	crowdedEvery = time.Second
	// busyWithin is the longest pause between two forwarded requests of a busy connection.
	busyWithin = time.Second
)

// Paced returns a listener that accepts no faster than the node computes handshakes. It belongs right above the
// socket, whose queue resize changes.
func (s *Server) Paced(ln net.Listener, resize func(length int)) net.Listener {
	return s.pace.Listener(ln, resize)
}

func (s *Server) measurePace() {
	s.cfg.Metrics.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "cloudlicenses_http_short_of_cpu",
		Help: "1 if, for a minute or more, new connections have arrived faster than the node could serve them.",
	}, func() float64 {
		if s.pace.Short() {
			return 1
		}
		return 0
	}))
}

// PaceNotes says so if the node is short of processor time.
func (s *Server) PaceNotes() []string {
	if !s.pace.Short() {
		return nil
	}
	return []string{"this node is short of processor time: new connections have to wait, and seats can be lost. " +
		"Add cores or nodes, or end TLS at a load balancer"}
}

// TellCrowded keeps the other nodes informed of whether this one is crowded, until ctx ends. It stays so for
// a pause between heartbeats, or the workstations that it is rid of would be sent back with their next one.
func (s *Server) TellCrowded(ctx context.Context) {
	for tick := time.Tick(crowdedEvery); ; {
		select {
		case <-ctx.Done():
			return
		case <-tick:
			s.cfg.Node.Crowding().Tell(lately(s.room.Use().NotKeptAt) || lately(s.pace.Last()))
		}
	}
}

// nameLeader sends the caller to the leader that a request was forwarded to, if url names one. A crowded leader gets only busy callers.
func (c *Call) nameLeader(url string) {
	if url == "" {
		return
	}
	if node := c.server.cfg.Node; node == nil || c.busy() || !node.Crowding().At(url) {
		c.HTTP.Response.Header.Set(wire.HeaderLeader, url)
	}
}

// busy reports whether another request of the connection was forwarded just before this one. A proxy's says nothing
// about its client.
func (c *Call) busy() bool {
	g := guard.Of(c.HTTP.Conn())
	if g == nil || c.byProxy() {
		return false
	}
	if !c.forwarded { // one request may ask several groups
		now := time.Since(Started)
		last := time.Duration(g.Forwarded.Swap(int64(now)))
		c.forwarded, c.followsAnother = true, last != 0 && now-last < busyWithin
	}
	return c.followsAnother
}
