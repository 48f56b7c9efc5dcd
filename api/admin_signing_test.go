package api

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"io"
	"log/slog"
	"net"
	"net/http"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestSigningKeyTurns replaces the signing key: it is published at once and signs two hours later, and
// what the key before it signed stays valid.
func TestSigningKeyTurns(t *testing.T) {
	p := newPool(t, 5, 0)
	session := p.admin()
	token := func(edge string) string {
		return send(t, edge, string(p.tenant)+".localhost", "POST", pathCheckout, `{"product_id":"cad","user":"ann","token":true}`,
			header{"Authorization", "Bearer " + p.key}).wants(t, 201, "").text("token")
	}
	keyOf := func(signed string) any {
		parsed, _, err := jwt.NewParser().ParseUnverified(signed, jwt.MapClaims{})
		require.NoError(t, err)
		return parsed.Header["kid"]
	}
	published := func(edge string) (ids []any) {
		for _, key := range send(t, edge, "localhost", "GET", "/.well-known/jwks.json", "").wants(t, 200, "").body["keys"].([]any) {
			ids = append(ids, key.(map[string]any)["kid"])
		}
		return ids
	}
	old := published(live.edge)[0]
	before := p.as(session, "GET", "/api/v1/audit/head?consistency=linearizable", "").wants(t, 200, "").text("signed")
	require.Equal(t, old, keyOf(before))

	rotate := func() *reply { return adminDo(t, "POST", "/v1/cluster/signing-keys", "") }
	first := rotate()
	require.Contains(t, []int{http.StatusCreated, http.StatusOK}, first.StatusCode) // 200 if another test was first
	again := rotate().wants(t, 200, "")
	require.Equal(t, first.body, again.body)
	from, err := time.Parse(time.RFC3339, first.text("signs_from"))
	require.NoError(t, err)
	require.WithinDuration(t, time.Now().Add(core.SigningKeyWait), from, time.Minute)

	fresh := first.body["kid"]
	require.Eventually(t, func() bool { return len(published(live.edge)) == 2 }, 5*time.Second, 20*time.Millisecond)
	require.Equal(t, []any{old, fresh}, published(live.edge))
	require.Equal(t, old, keyOf(token(live.edge)), "clients don't know the new key yet")

	later, edge := laterServer(t, core.SigningKeyWait+time.Minute)
	require.Equal(t, []any{fresh, old}, published(edge))
	require.Equal(t, fresh, keyOf(token(edge)))
	known, err := later.readSigned([]byte(before), p.tenant)
	require.NoError(t, err)
	claims, err := json.Marshal(auditClaims{Subject: p.tenant, Records: known.Records, Head: hex.EncodeToString(known.Head[:])})
	require.NoError(t, err)
	after := string(later.signer().sign(nil, later.signer().auditHeader, claims))
	require.Equal(t, fresh, keyOf(after))
	for _, signed := range []string{before, after} {
		proof := p.as(session, "GET", "/api/v1/audit/verify?consistency=linearizable&signed="+signed, "").wants(t, 200, "")
		require.Equal(t, true, proof.body["valid"])
	}
}

// laterServer serves the cluster of the live node with a clock that is ahead.
func laterServer(t *testing.T, ahead time.Duration) (server *Server, edge string) {
	quiet := slog.New(slog.NewTextHandler(io.Discard, nil))
	later := shard.New(shard.Config{Node: live.node, Domain: "localhost", Logger: quiet, Now: func() time.Time { return time.Now().Add(ahead) }})
	require.NoError(t, later.Boot(t.Context(), shard.BootConfig{Keys: testKeys, Region: "eu-central", Domain: "localhost", DataDir: t.TempDir()}))
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	server = New(Config{
		Shard: later, Node: live.node, NodeID: "n1", Domain: "localhost", Scheme: "http",
		Port: live.server.cfg.Port, Logger: quiet,
	})
	served := make(chan error, 1)
	go func() { served <- server.Serve(ln) }()
	t.Cleanup(func() {
		client.CloseIdleConnections()
		require.NoError(t, server.Shutdown(context.Background()))
		require.NoError(t, <-served)
	})
	return server, ln.Addr().String()
}
