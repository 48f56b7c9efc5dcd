// Package edgetest makes calls with which tests ask handlers directly, of a server whose cluster is a script or absent.
package edgetest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// CallAt returns a call to the tenant acme of a node that has no cluster, and whose clock stands still.
func CallAt(now time.Time) *edge.Call {
	s := edge.New(edge.Config{Domain: "Example.com.", Shard: shard.New(shard.Config{Domain: "example.com", Now: func() time.Time { return now }})})
	s.Route()
	c := s.Acquire(&fasthttp.RequestCtx{})
	c.Tenant, c.Vendor = "acme", "vector"
	return c
}

// TenantsCall is CallAt for a tenant's host, now.
func TenantsCall() *edge.Call {
	c := CallAt(time.Now())
	c.Vendor = ""
	return c
}

// DecodedAs returns a body as a handler has it.
func DecodedAs[T any](t *testing.T, text string) *T {
	t.Helper()
	in := new(T)
	require.Nil(t, edge.Strictly([]byte(text), in), text)
	return in
}

// RefusalOf returns what tells a call's problem from others, and makes the call ready for another.
func RefusalOf(c *edge.Call) string { return apitest.TakeRefusal(&c.HTTP.Response) }

// NewCall returns an empty call to a whole API.
func NewCall(s *apitest.Server) *edge.Call {
	return apitest.Part[*edge.Server](s).Acquire(&fasthttp.RequestCtx{})
}
