package api

import (
	"crypto/ed25519"
	"encoding/base64"
	"fmt"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest/edgetest"
)

// TestToken verifies a token offline, by the published key set, with a
// library that is not ours.
func TestToken(t *testing.T) {
	p := apitest.NewPool(t, 1, 1)
	p.Checkout("first").Wants(t, 201, "")
	keys := apitest.Send(t, apitest.Live.Edge, "localhost", "GET", "/.well-known/jwks.json", "").Wants(t, 200, "")
	require.Contains(t, keys.Header.Get("Cache-Control"), "max-age")
	jwk := keys.Body["keys"].([]any)[0].(map[string]any)
	x, err := base64.RawURLEncoding.DecodeString(jwk["x"].(string))
	require.NoError(t, err)
	verify := func(text string) jwt.MapClaims {
		claims := jwt.MapClaims{}
		token, err := jwt.ParseWithClaims(text, claims, func(token *jwt.Token) (any, error) {
			require.Equal(t, jwk["kid"], token.Header["kid"])
			return ed25519.PublicKey(x), nil
		}, jwt.WithValidMethods([]string{"EdDSA"}), jwt.WithIssuer(apitest.Live.Server.TenantURL(p.Tenant)), jwt.WithIssuedAt(), jwt.WithExpirationRequired())
		require.NoError(t, err)
		require.True(t, token.Valid)
		return claims
	}
	r := p.Post(apitest.PathCheckout, `{"product_id":"cad","user":"al\"ice","token":true,"ttl_seconds":90}`, apitest.Header{wire.HeaderFingerprint, "sha256:ab"}).Wants(t, 201, "")
	claims := verify(r.Text("token"))
	require.Equal(t, r.Text("lease_id"), claims["jti"])
	require.Equal(t, `al"ice`, claims["sub"])
	require.Equal(t, string(p.License), claims["lic"])
	require.Equal(t, "cad", claims["prd"])
	require.Equal(t, "overage", claims["typ"])
	require.Equal(t, float64(1), claims["cnt"])
	require.Equal(t, "sha256:ab", claims["fpr"])
	require.Equal(t, float64(90), claims["exp"].(float64)-claims["iat"].(float64))
	expires, err := time.Parse(time.RFC3339Nano, r.Text("expires_at"))
	require.NoError(t, err)
	require.Equal(t, float64(expires.Unix()), claims["exp"])

	beat := p.Post(apitest.PathHeartbeat, fmt.Sprintf(`{"lease_id":%q,"token":true}`, r.Text("lease_id"))).Wants(t, 200, "")
	extended := verify(beat.Text("token"))
	require.Equal(t, claims["jti"], extended["jti"])
	require.Equal(t, claims["lic"], extended["lic"])
	require.Equal(t, claims["fpr"], extended["fpr"])
	require.GreaterOrEqual(t, extended["exp"], claims["exp"])
	require.NotContains(t, p.Post(apitest.PathHeartbeat, fmt.Sprintf(`{"lease_id":%q}`, r.Text("lease_id"))).Body, "token")
}

// TestNodeWithoutSecrets signs nothing.
func TestNodeWithoutSecrets(t *testing.T) {
	s := edgetest.NewHandlerScript(t)
	for _, route := range []string{"audit_head", "jwks"} {
		c := s.OfTenant("", "", "")
		handlerOf(s, route)(c)
		require.Contains(t, edgetest.RefusalOf(c), `503 "detail":"the node has not joined its cluster yet; nothing was done"`)
	}
}
