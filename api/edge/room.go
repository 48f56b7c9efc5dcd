package edge

import (
	"crypto/tls"
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cloudlicenses/cloudlicenses/api/guard"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// newRoom returns the room of an address with so many places, in a process with that much memory, in bytes. It takes
// seven eighths of the places at most.
func (s *Server) newRoom(places int, memory int64) *guard.Room {
	kept := max(int(min(int64(places/2), memory/core.KeptConnectionBytes)), 1)
	return &guard.Room{Kept: kept, Guests: kept / 4, Waiting: min(places/4, kept)}
}

// measureRoom registers the room's metrics.
func (s *Server) measureRoom() {
	s.cfg.Metrics.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "cloudlicenses_http_connections_room",
		Help: "Connections that the public address has room to keep while they are idle.",
	}, func() float64 { return float64(s.room.Kept) }), prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "cloudlicenses_http_connections_kept",
		Help: "Connections that it keeps, without anonymous ones and those of trusted proxies.",
	}, func() float64 { return float64(s.room.Use().Kept) }), prometheus.NewCounterFunc(prometheus.CounterOpts{
		Name: "cloudlicenses_http_connections_not_kept_total",
		Help: "Connections that were served while there was no room to keep them.",
	}, func() float64 { return float64(s.room.Use().NotKept) }))
}

// RoomNotes says so if the node has lately served a connection without keeping it.
func (s *Server) RoomNotes() []string {
	if !lately(s.room.Use().NotKeptAt) {
		return nil
	}
	return []string{fmt.Sprintf("this node has room to keep %d connections, and more clients than that. It serves the others too, "+
		"with a new connection for each heartbeat", s.room.Kept)}
}

// lately reports whether something has happened within the usual pause between heartbeats.
func lately(at time.Time) bool { return time.Since(at) <= core.DefaultTTL/3 }

// MayWait reports whether the node has a place for a request that waits for a seat or for events. Call it once
// the caller's key or session is known to be valid.
func (c *Call) MayWait() bool {
	g := guard.Of(c.HTTP.Conn())
	if g == nil {
		return true
	}
	g.Known()
	return g.MayWait()
}

// extensionOfJava is status_request_v2 (RFC 6961), which of all HTTP clients only the JDK's sends.
const extensionOfJava = 17

// prefersHTTP1 reports whether a client that offers both protocols is to get HTTP/1.1. Setting HTTP/2 up costs nearly
// as much as the handshake, which is wasted on a connection that won't be kept. But Java offers HTTP/2 only if it needs
// it: over HTTP/1.1 it can't send a host name beyond ASCII.
func (s *Server) prefersHTTP1(hello *tls.ClientHelloInfo) bool {
	if !s.room.Full() || !slices.Contains(hello.SupportedProtos, "h2") || slices.Contains(hello.Extensions, extensionOfJava) {
		return false
	}
	return !s.isProxy(hello.Conn.RemoteAddr())
}
