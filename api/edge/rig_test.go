package edge

import (
	"log/slog"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// The helpers of package edgetest, which this one can't import.

func callAt(now time.Time) *Call {
	s := New(Config{Domain: "Example.com.", Shard: shard.New(shard.Config{Domain: "example.com", Now: func() time.Time { return now }})})
	s.Route()
	c := s.Acquire(&fasthttp.RequestCtx{})
	c.Tenant, c.Vendor = "acme", "vector"
	return c
}

func tenantsCall() *Call {
	c := callAt(time.Now())
	c.Vendor = ""
	return c
}

func refusalOf(c *Call) string { return apitest.TakeRefusal(&c.HTTP.Response) }

// edgeOf returns the public address of a whole API.
func edgeOf(s *apitest.Server) *Server { return apitest.Part[*Server](s) }

func liveEdge() *Server { return edgeOf(apitest.Live.Server) }

// withAllRoutes returns the edge of a new API on the live node.
func withAllRoutes(logger *slog.Logger) *Server {
	return apitest.Part[*Server](apitest.New(apitest.Config{
		Shard: apitest.Live.Shard, Node: apitest.Live.Node, NodeID: "n1", Domain: "localhost", Scheme: "http", Logger: logger,
	}))
}
