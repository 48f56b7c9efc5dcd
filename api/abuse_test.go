package api

import (
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// TestSlowConnections: a thousand connections that never finish a header or body do not affect
// others, which take as long as without them.
func TestSlowConnections(t *testing.T) {
	p := apitest.NewPool(t, 1000, 0)
	fifty := func() time.Duration {
		start := time.Now()
		for range 50 {
			p.Checkout("u").Wants(t, 201, "")
		}
		return time.Since(start)
	}
	alone := fifty()
	beginnings := []string{
		"", "POST /api/v1/lic", "GET /openapi.yaml HTTP/1.1\r\nHost: localhost\r\nX: ",
		post("Content-Length: 1000000\r\n", "{"), post("Transfer-Encoding: chunked\r\n", "fff\r\n{"),
	}
	for i := range 1000 {
		conn, err := net.Dial("tcp", apitest.Live.Edge)
		require.NoError(t, err)
		defer conn.Close()
		_, err = io.WriteString(conn, beginnings[i%len(beginnings)])
		require.NoError(t, err)
	}
	require.Less(t, fifty(), 4*alone+core.HeaderTimeout, "good requests wait for slow ones")
}

// TestLog: a 5xx is logged in one line with everything needed to find it, but without the key.
// Client errors are not logged.
func TestLog(t *testing.T) {
	log := &apitest.LockedBuffer{}
	_, address := apitest.NewEdge(t, func(cfg *apitest.Config) { cfg.Logger = slog.New(slog.NewJSONHandler(log, nil)) })
	key := secrets.NewAPIKey("mercedes")
	apitest.Send(t, address, "mercedes.localhost", http.MethodGet, "/nope", "").Wants(t, 404, "not_found")
	apitest.Send(t, address, "mercedes.localhost", http.MethodPost, apitest.PathCheckout, "{", apitest.Header{"Authorization", "Bearer x"}).Wants(t, 401, "unauthenticated")
	require.Empty(t, log.String())
	r := apitest.Send(t, address, "mercedes.localhost", http.MethodPost, apitest.PathCheckout, `{"product_id":"p","user":"canary-user"}`,
		apitest.Header{"Authorization", "Bearer " + key}).Wants(t, 503, "no_leader")
	require.Eventually(t, func() bool { return strings.Contains(log.String(), r.Text("request_id")) }, time.Minute, time.Millisecond)
	for _, want := range []string{`"tenant":"mercedes"`, `"route":"checkout"`, `"status":503`, `"code":"no_leader"`} {
		require.Contains(t, log.String(), want)
	}
	require.Equal(t, 1, strings.Count(log.String(), "\n"))
	_, r = ask(t, address, "POST "+apitest.PathCheckout+" HTTP/1.1\r\nHost: mercedes.localhost\r\nAuthorization: Bearer "+key+"\r\nContent-Length: 2\r\n\r\n")
	r.Wants(t, 503, "no_leader")
	require.Eventually(t, func() bool { return strings.Contains(log.String(), r.Text("request_id")) }, time.Minute, time.Millisecond, "refused before its body arrived")
	require.NotContains(t, log.String(), key[len("clsk_mercedes_"):])
	require.NotContains(t, log.String(), "canary-user")
	require.NotContains(t, apitest.Live.Log.String(), "clsk_")
}
