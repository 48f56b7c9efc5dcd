package api

import (
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// TestEcho: the baseline of the benchmarks answers like the API.
func TestEcho(t *testing.T) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer ln.Close()
	go func() { _ = edge.Echo(ln, time.Millisecond) }()
	ask := func(path, body string) *apitest.Reply {
		return apitest.Send(t, ln.Addr().String(), "acme.localhost", "POST", path, body, apitest.Header{"Authorization", "Bearer x"})
	}
	for _, id := range []string{"lease-1", "lease-2"} {
		granted := ask(apitest.PathCheckout, `{"product_id":"cad","user":"alice","count":2,"ttl_seconds":600}`).Wants(t, 201, "")
		require.Equal(t, id, granted.Text("lease_id"))
		require.Equal(t, "cad alice", granted.Text("product_id")+" "+granted.Text("user"))
		require.EqualValues(t, "2", granted.Body["count"])
		require.EqualValues(t, "200", granted.Body["heartbeat_seconds"])
	}
	require.Equal(t, "lease-7", ask("/api/v1/licenses/return", `{"lease_id":"lease-7"}`).Wants(t, 200, "").Text("lease_id"))
	require.Equal(t, 400, firstStatus(t, ln.Addr().String(), "POST "+apitest.PathCheckout+" HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\n{}"))
	require.Equal(t, 400, firstStatus(t, ln.Addr().String(), "POST x HTTP/1.1\r\n\r\n"))
}
