package api

import (
	"crypto/ed25519"
	"encoding/base64"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
)

// TestToken verifies a token offline, by the published key set, with a
// library that is not ours.
func TestToken(t *testing.T) {
	p := newPool(t, 1, 1)
	p.checkout("first").wants(t, 201, "")
	keys := send(t, live.edge, "localhost", "GET", "/.well-known/jwks.json", "").wants(t, 200, "")
	require.Contains(t, keys.Header.Get("Cache-Control"), "max-age")
	jwk := keys.body["keys"].([]any)[0].(map[string]any)
	x, err := base64.RawURLEncoding.DecodeString(jwk["x"].(string))
	require.NoError(t, err)
	verify := func(text string) jwt.MapClaims {
		claims := jwt.MapClaims{}
		token, err := jwt.ParseWithClaims(text, claims, func(token *jwt.Token) (any, error) {
			require.Equal(t, jwk["kid"], token.Header["kid"])
			return ed25519.PublicKey(x), nil
		}, jwt.WithValidMethods([]string{"EdDSA"}), jwt.WithIssuer(live.server.TenantURL(p.tenant)), jwt.WithIssuedAt(), jwt.WithExpirationRequired())
		require.NoError(t, err)
		require.True(t, token.Valid)
		return claims
	}
	r := p.post(pathCheckout, `{"product_id":"cad","user":"al\"ice","token":true,"ttl_seconds":90}`, header{headerFingerprint, "sha256:ab"}).wants(t, 201, "")
	claims := verify(r.text("token"))
	require.Equal(t, r.text("lease_id"), claims["jti"])
	require.Equal(t, `al"ice`, claims["sub"])
	require.Equal(t, string(p.license), claims["lic"])
	require.Equal(t, "cad", claims["prd"])
	require.Equal(t, "overage", claims["typ"])
	require.Equal(t, float64(1), claims["cnt"])
	require.Equal(t, "sha256:ab", claims["fpr"])
	require.Equal(t, float64(90), claims["exp"].(float64)-claims["iat"].(float64))
	expires, err := time.Parse(time.RFC3339Nano, r.text("expires_at"))
	require.NoError(t, err)
	require.Equal(t, float64(expires.Unix()), claims["exp"])

	beat := p.post(pathHeartbeat, fmt.Sprintf(`{"lease_id":%q,"token":true}`, r.text("lease_id"))).wants(t, 200, "")
	extended := verify(beat.text("token"))
	require.Equal(t, claims["jti"], extended["jti"])
	require.Equal(t, claims["lic"], extended["lic"])
	require.Equal(t, claims["fpr"], extended["fpr"])
	require.GreaterOrEqual(t, extended["exp"], claims["exp"])
	require.NotContains(t, p.post(pathHeartbeat, fmt.Sprintf(`{"lease_id":%q}`, r.text("lease_id"))).body, "token")
}

// TestKeyID holds the thumbprint against the example of RFC 8037, appendix A.
func TestKeyID(t *testing.T) {
	seed, err := base64.RawURLEncoding.DecodeString("nWGxne_9WmC6hEr0kuwsxERJxWl7MmkZcDusAxyuf2A")
	require.NoError(t, err)
	const id = `"alg":"EdDSA","kid":"kPrK_qmxVWaYVA9wwBF6Iuo3vVzz7TxHCTwXBygrS4k"`
	s := newSigner(seed)
	require.JSONEq(t, `{"kty":"OKP","crv":"Ed25519","use":"sig",`+id+`,"x":"11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo"}`, s.jwk)
	for kind, header := range map[string][]byte{"JWT": s.header, "license-package+jwt": s.packageHeader, "audit-head+jwt": s.auditHeader} {
		text, err := base64.RawURLEncoding.DecodeString(strings.TrimSuffix(string(header), "."))
		require.NoError(t, err)
		require.JSONEq(t, `{"typ":"`+kind+`",`+id+`}`, string(text))
	}
}

// TestTokensAreSignedWithoutTheDirectory: by the keys that are known, or else by the first.
func TestTokensAreSignedWithoutTheDirectory(t *testing.T) {
	node := newProbe(t)
	node.down = true
	require.Equal(t, newSigner(live.shard.Secrets().TokenSeed).id, node.server.signer().id)
	known := []*signer{{id: "first"}, {id: "second"}}
	node.server.signers.now.Store(&signerList{all: known})
	require.Equal(t, known, node.server.signersNow())
	require.Equal(t, "second", node.server.signer().id)
	node.ask("unseen.localhost", "", "GET", "/api/v1/login", "").wants(t, 503, "storage_full")
}

// TestNodeWithoutSecrets can check no key and no token, and signs nothing.
func TestNodeWithoutSecrets(t *testing.T) {
	c := callAt(time.Now())
	require.Same(t, problemNotReady, c.authenticateVendorKey("key"))
	for _, serve := range []func(){c.serveAuditHead, c.serveJWKS} {
		serve()
		require.Contains(t, c.refusal(), `503 "detail":"the node has not joined its cluster yet; nothing was done"`)
	}
	require.Nil(t, c.server.clientCAsOf("acme.example.com"))
}

// TestSigningKeysAreReadOnceASecond, and each signs from its very moment on.
func TestSigningKeysAreReadOnceASecond(t *testing.T) {
	node, script, _ := operatorsScript(t)
	reads := 0
	shardtest.DirectoryQuery(script, directory.QueryCluster, func(*fsm.Nothing) directory.ClusterResult { reads++; return directory.ClusterResult{} })
	synctest.Test(t, func(t *testing.T) {
		for range 5 {
			require.Len(t, node.server.signersNow(), 1)
			node.server.readSigners()
			time.Sleep(600 * time.Millisecond)
		}
		require.Equal(t, 3, reads)
		all := []*signer{{id: "a", from: time.Now().Add(time.Hour)}, {id: "b", from: time.Now().Add(1)}, {id: "c", from: time.Now().Add(2)}}
		node.server.signers.now.Store(&signerList{all: all, until: time.Now().Add(time.Second)})
		for _, want := range all {
			require.Same(t, want, node.server.signer())
			time.Sleep(time.Nanosecond)
		}
	})
}
