package api

import (
	"bufio"
	"crypto/tls"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// TestManyEvents: if there are too many events at once, a stream reports the newest. Beyond
// the limit of a poll, it tells the client to reload.
func TestManyEvents(t *testing.T) {
	p := apitest.NewPool(t, 1000, 0)
	session := p.NewSession(p.NewUser("viewer", core.RoleViewer))
	s := p.Listen(t, session, "")
	require.Equal(t, "ready", s.Next().Name)
	checkouts := func(n int) {
		body := strings.Repeat(`{"op":"checkout","product_id":"cad","user":"u"},`, n)
		p.Post("/api/v1/licenses/batch", `{"operations":[`+body[:len(body)-1]+`]}`).Wants(t, 200, "")
	}
	checkouts(60)
	told := func(inUse int) {
		for range core.MaxEventsAtOnce {
			require.Equal(t, "lease.granted", s.Next().Name)
		}
		e := s.Next()
		require.Equal(t, "pool.changed", e.Name)
		require.EqualValues(t, inUse, e.Data["in_use"])
	}
	told(60)
	last := s.Last
	checkouts(core.MaxEventsLooked + 1)
	e := s.Next()
	require.Equal(t, "resync", e.Name)
	require.EqualValues(t, core.MaxEventsLooked+1, e.Data["skipped"])
	told(60 + core.MaxEventsLooked + 1)
	s.Cancel()
	require.Equal(t, "resync", p.Listen(t, session, last).Next().Name)
}

// TestEventsOverH2: HTTP/2 streams deliver events as they happen.
func TestEventsOverH2(t *testing.T) {
	addr, roots, stop := serveH2(t)
	p := apitest.NewPool(t, 2, 0)
	host := string(p.Tenant) + ".localhost"
	transport := &http.Transport{ForceAttemptHTTP2: true, TLSClientConfig: &tls.Config{ServerName: host, RootCAs: roots}}
	request, err := http.NewRequestWithContext(t.Context(), "GET", "https://"+addr+"/api/v1/events", nil)
	require.NoError(t, err)
	request.Host = host
	request.Header.Set("Authorization", "Bearer "+p.NewSession(p.NewUser("viewer", core.RoleViewer)))
	response, err := transport.RoundTrip(request)
	require.NoError(t, err)
	defer response.Body.Close()
	require.Equal(t, 2, response.ProtoMajor)
	s := &apitest.SSE{T: t, Lines: bufio.NewReader(response.Body)}
	require.Equal(t, "ready", s.Next().Name)
	p.Checkout("alice").Wants(t, 201, "")
	require.Equal(t, "lease.granted", s.Next().Name)

	// A node that shuts down ends its streams instead of waiting for them.
	stop()
	_, err = io.ReadAll(response.Body)
	require.NoError(t, err)
}
