package client

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
)

// replyTypes is a transport to loopback that notes the content types of replies.
type replyTypes []string

func (seen *replyTypes) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.URL.Host = "127.0.0.1:" + r.URL.Port()
	reply, err := http.DefaultTransport.RoundTrip(r)
	if err == nil {
		*seen = append(*seen, reply.Header.Get("Content-Type"))
	}
	return reply, err
}

// testEncodings sends a batch in JSON, and repeats it in MessagePack. The server takes it for the same, and the client reads the same results.
func testEncodings(t *testing.T, tenantURL, key, product string) {
	var seen replyTypes
	twice := func(operations ...licenseclient.Operation) (plain, packed []licenseclient.Result) {
		c := connect(t, licenseclient.Options{ServerURL: tenantURL, APIKey: key, Hostname: "dev-ws-042.mercedes.com", HTTPClient: &http.Client{Transport: &seen}})
		plain, err := c.Batch(t.Context(), operations)
		require.NoError(t, err)
		packed, err = c.Batch(t.Context(), operations)
		require.NoError(t, err)
		require.Equal(t, "application/vnd.msgpack", seen[len(seen)-1])
		return plain, packed
	}
	plain, packed := twice(licenseclient.CheckoutOp(licenseclient.CheckoutRequest{
		ProductID: "none", Fallbacks: slices.Repeat([]string{product}, 16), User: "Zoë \xff\xfe" + strings.Repeat("<", 200), Count: 2, Version: "8.1.0", TTL: 20 * time.Hour,
		AllowOverage: true, Token: true, Project: "p", Metadata: map[string]any{"a": []int{1}}, IdempotencyKey: "both",
	}))
	shown := func(r licenseclient.Result) []any {
		require.NoError(t, r.Err)
		l := r.Lease
		return []any{r.Status, l.ID, l.LicenseID, l.ProductID, l.User, l.Type, l.Count, l.OverageCount, l.IssuedAt, l.ExpiresAt(), l.HeartbeatInterval, l.Token(), l.Attributes()}
	}
	require.Equal(t, shown(plain[0]), shown(packed[0]))
	require.True(t, packed[0].Lease.Replayed)

	id := plain[0].Lease.ID
	plain, packed = twice(licenseclient.ReturnOp(id), licenseclient.HeartbeatOp(id, false), licenseclient.CheckoutOp(licenseclient.CheckoutRequest{Count: -1}))
	require.NotNil(t, plain[0].Receipt)
	require.Equal(t, plain, packed)
}
