package api

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestSigningKeyTurns replaces the signing key: it is published at once and signs two hours later, and
// what the key before it signed stays valid.
func TestSigningKeyTurns(t *testing.T) {
	p := apitest.NewPool(t, 5, 0)
	session := p.Admin()
	token := func(edge string) string {
		return apitest.Send(t, edge, string(p.Tenant)+".localhost", "POST", apitest.PathCheckout, `{"product_id":"cad","user":"ann","token":true}`,
			apitest.Header{"Authorization", "Bearer " + p.Key}).Wants(t, 201, "").Text("token")
	}
	keyOf := func(signed string) any {
		parsed, _, err := jwt.NewParser().ParseUnverified(signed, jwt.MapClaims{})
		require.NoError(t, err)
		return parsed.Header["kid"]
	}
	published := func(edge string) (ids []any) {
		for _, key := range apitest.Send(t, edge, "localhost", "GET", "/.well-known/jwks.json", "").Wants(t, 200, "").Body["keys"].([]any) {
			ids = append(ids, key.(map[string]any)["kid"])
		}
		return ids
	}
	old := published(apitest.Live.Edge)[0]
	before := p.As(session, "GET", "/api/v1/audit/head?consistency=linearizable", "").Wants(t, 200, "").Text("signed")
	require.Equal(t, old, keyOf(before))

	first := apitest.AdminDo(t, "POST", "/v1/cluster/root-keys", "")
	require.Contains(t, []int{http.StatusCreated, http.StatusOK}, first.StatusCode) // 200 if another test was first
	again := apitest.AdminDo(t, "POST", "/v1/cluster/signing-keys", "").Wants(t, 200, "")
	require.Equal(t, first.Body, again.Body)
	from, err := time.Parse(time.RFC3339, first.Text("signs_from"))
	require.NoError(t, err)
	require.WithinDuration(t, time.Now().Add(core.SigningKeyWait), from, time.Minute)

	fresh := first.Body["kid"]
	require.Eventually(t, func() bool { return len(published(apitest.Live.Edge)) == 2 }, time.Minute, 20*time.Millisecond)
	require.Equal(t, []any{old, fresh}, published(apitest.Live.Edge))
	require.Equal(t, old, keyOf(token(apitest.Live.Edge)), "clients don't know the new key yet")

	later, edge := laterServer(t, core.SigningKeyWait+time.Minute)
	require.Equal(t, []any{fresh, old}, published(edge))
	require.Equal(t, fresh, keyOf(token(edge)))
	root := func(edge string) string {
		return apitest.Send(t, edge, "localhost", "GET", "/.well-known/jwks.json", "").Text("root_key")
	}
	require.Equal(t, first.Text("root_key"), root(edge))
	require.NotEqual(t, root(edge), root(apitest.Live.Edge), "it is published once it certifies the key that signs")
	var known struct {
		Records int64
		Head    string
	}
	claims, err := base64.RawURLEncoding.DecodeString(strings.Split(before, ".")[1])
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(claims, &known))
	after, err := whole(later).Account.SignHead(p.Tenant, known.Records, known.Head)
	require.NoError(t, err)
	require.Equal(t, fresh, keyOf(after))
	for _, signed := range []string{before, after} {
		proof := p.As(session, "GET", "/api/v1/audit/verify?consistency=linearizable&signed="+signed, "").Wants(t, 200, "")
		require.Equal(t, true, proof.Body["valid"])
	}
}

// laterServer serves the cluster of the live node with a clock that is ahead.
func laterServer(t *testing.T, ahead time.Duration) (server *apitest.Server, edge string) {
	quiet := slog.New(slog.NewTextHandler(io.Discard, nil))
	later := shard.New(shard.Config{Node: apitest.Live.Node, Domain: "localhost", Logger: quiet, Now: func() time.Time { return time.Now().Add(ahead) }})
	require.NoError(t, later.Boot(t.Context(), shard.BootConfig{Keys: apitest.TestKeys, Region: "eu-central", Domain: "localhost", DataDir: t.TempDir()}))
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	server = apitest.New(apitest.Config{
		Shard: later, Node: apitest.Live.Node, NodeID: "n1", Domain: "localhost", Scheme: "http",
		Port: apitest.Live.Server.Config.Port, Logger: quiet,
	})
	served := make(chan error, 1)
	go func() { served <- server.Serve(ln) }()
	t.Cleanup(func() {
		apitest.Client.CloseIdleConnections()
		require.NoError(t, server.Shutdown(context.Background()))
		require.NoError(t, <-served)
	})
	return server, ln.Addr().String()
}
