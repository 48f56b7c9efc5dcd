package edge

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"
	"uuid"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

func TestRequestIDsAreUUIDsOfTheirTime(t *testing.T) {
	var id RequestID
	id.next()
	require.Equal(t, uuid.UUID(id.Raw).String(), string(id.Text[:]))
	var ones [16]byte
	for range 100 {
		made := NewUUID(time.UnixMilli(0x0102_0304_0506))
		for i, b := range made {
			ones[i] |= b
		}
	}
	require.Equal(t, "01020304-0506-7fff-bfff-ffffffffffff", uuid.UUID(ones).String(), "74 bits are random")
}

// TestCallsForgetTheirRequests: the next request gets the same call, and may be another tenant's.
func TestCallsForgetTheirRequests(t *testing.T) {
	c := callAt(time.Now())
	c.Route, c.PathID, c.code, c.Err, c.User, c.Key = &Route{}, []byte("id"), core.NotFound, io.EOF, &license.SessionFacts{}, &license.Key{}
	c.Site, c.load, c.weight, c.decided, c.traced, c.Waited, c.Granted = site{Vendors: true}, newLoad(), 1, true, t.Context(), 1, 1
	c.Op.Count, c.Caller.Address, c.Session[0], c.Out = 1, "address", 1, make([]byte, maxPooledReply+1)
	c.Decoder.Reset([]byte("\xff"))
	c.server.Release(c)
	require.Equal(t, &Call{server: c.server, Shard: c.Shard, URLs: c.URLs, ID: c.ID}, c)
}

// TestFreshnessOfSeveralGroups: a reply is as stale as its stalest part, and -1 is stalest.
func TestFreshnessOfSeveralGroups(t *testing.T) {
	c := tenantsCall()
	for _, row := range [][3]int64{{5, 7, 7}, {7, 5, 7}, {0, 5, 5}, {5, 0, 5}, {-1, 5, -1}, {5, -1, -1}} {
		c.HTTP.Response.Reset()
		c.Fresh(&shard.Freshness{Applied: "g1:4", StalenessMillis: row[0], LeaderURL: "https://n1"})
		c.Fresh(&shard.Freshness{Applied: "d:9", StalenessMillis: row[1]})
		h := &c.HTTP.Response.Header
		require.ElementsMatch(t, []string{"g1:4", "d:9"}, strings.Split(string(h.Peek(wire.HeaderApplied)), ","))
		require.Equal(t, fmt.Sprint(row[2], " https://n1"), fmt.Sprintf("%s %s", h.Peek(wire.HeaderStaleness), h.Peek(wire.HeaderLeader)), row)
	}
	c.Written(shard.Written{Applied: "g1:5", LeaderURL: "https://n2"})
	require.Equal(t, "https://n2", string(c.HTTP.Response.Header.Peek(wire.HeaderLeader)))
}

func TestQueryStringsAreUTF8(t *testing.T) {
	for query, want := range map[string]bool{"": true, "a=%C3%A4": true, "a=ä": true, "a=%": false, "a=%C3": false, "a=\x80": false, "\xff=a": false} {
		require.Equal(t, want, validQuery([]byte(query)), "%q", query)
	}
}

func TestServerDefaults(t *testing.T) {
	s := tenantsCall().server
	require.Equal(t, []string{"https://example.com", "https://acme.example.com", "https://vendors.example.com"}, []string{s.BaseURL(), s.TenantURL("acme"), s.VendorsURL()})
	require.Equal(t, []any{10 * time.Second, 620 * time.Second, 16 << 10}, []any{s.h2.server.ReadHeaderTimeout, s.h2.server.IdleTimeout, s.h2.server.MaxHeaderBytes})
	require.Equal(t, &http.HTTP2Config{MaxConcurrentStreams: 250, SendPingTimeout: 30 * time.Second, WriteByteTimeout: 30 * time.Second}, s.h2.server.HTTP2)
	bounds := s.anonymous(1 << 20)
	require.Equal(t, []int{32768, 8192, 75, 1}, []int{bounds.All, bounds.PerClient, s.anonymous(100).All, s.anonymous(1).All})
	h := s.http
	require.Equal(t, []int{16<<10 + 512, 8 << 20}, []int{h.ReadBufferSize, h.MaxRequestBodySize})
	require.NotContains(t, []bool{h.DisablePreParseMultipartForm, h.NoDefaultServerHeader, h.NoDefaultContentType, h.CloseOnShutdown, h.SecureErrorLogMessage, h.TCPKeepalive}, false)
	require.NotNil(t, h.ErrorHandler)
}
