package api

import (
	"crypto/ed25519"
	"crypto/rand"
	"maps"
	"testing"

	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// entra is what Microsoft Entra ID says about a person.
func entra(more jwt.MapClaims) jwt.MapClaims {
	said := jwt.MapClaims{
		"sub": "AAAAAAAAAAAAAAAAAAAAAIkzqFVrSaSaFHy782bbtaQ", "oid": "00000000-0000-0000-66f3-3332eca7ea81", "tid": "9122040d-6c67-4c5b-b112-36a304b66dad",
		"email": "Ines@acme.example", "preferred_username": "ines@acme.example", "name": "Ines", "ver": "2.0",
	}
	maps.Copy(said, more)
	return said
}

// TestSSOTrustedAddresses: addresses of a provider that does not say whether it has verified them
// count once an owner has said so. Those that it says are not verified never do.
func TestSSOTrustedAddresses(t *testing.T) {
	p, i := apitest.NewPool(t, 1, 0), apitest.NewIssuer(t)
	owner := p.NewSession(p.NewUser("ann", core.RoleOwner))
	admin := p.NewSession(p.NewUser("adm", core.RoleAdmin))
	p.As(owner, "POST", "/api/v1/users", `{"email":"ines@acme.example","name":"Ines","role":"viewer"}`).Wants(t, 201, "")
	login := func(more jwt.MapClaims) *apitest.Reply {
		i.Set(func(i *apitest.Issuer) { i.Claims = entra(more) })
		return p.Browser().Login()
	}
	refused := func(more jwt.MapClaims, says string) {
		t.Helper()
		require.Contains(t, login(more).Wants(t, 401, "unauthenticated").Text("detail"), says)
	}
	require.Equal(t, false, p.As(owner, "PUT", "/api/v1/sso", i.Settings("")).Wants(t, 200, "").Body["trust_email"])
	refused(nil, "an owner can set trust_email")
	refused(jwt.MapClaims{"xms_edov": false}, "has not verified")
	for _, said := range []any{true, "true", 1, "1"} {
		login(jwt.MapClaims{"xms_edov": said}).Wants(t, 302, "")
	}

	const trust = `,"trust_email":true`
	require.Contains(t, p.As(admin, "PUT", "/api/v1/sso", i.Settings(trust)).Wants(t, 403, "forbidden_role").Text("detail"), "only an owner")
	require.Equal(t, true, p.As(owner, "PUT", "/api/v1/sso", i.Settings(trust)).Wants(t, 200, "").Body["trust_email"])
	require.Equal(t, true, p.As(admin, "GET", "/api/v1/sso?consistency=linearizable", "").Wants(t, 200, "").Body["trust_email"])
	login(nil).Wants(t, 302, "")
	login(jwt.MapClaims{"email_verified": nil}).Wants(t, 302, "")
	refused(jwt.MapClaims{"email_verified": false}, "has not verified")
	refused(jwt.MapClaims{"email_verified": "false", "xms_edov": true}, "has not verified")
	refused(jwt.MapClaims{"xms_edov": "0"}, "has not verified")
	refused(jwt.MapClaims{"sub": "x", "email": "ines@evil.example"}, "domain")
	refused(jwt.MapClaims{"sub": "x", "email": "kim@acme.example"}, "invited")
	refused(jwt.MapClaims{"sub": "x"}, "a different account")
}

// TestSSOUserInfo: what the ID token leaves out comes from the UserInfo endpoint, if that speaks of
// the same person.
func TestSSOUserInfo(t *testing.T) {
	i := apitest.NewIssuer(t)
	i.Info = map[string]any{}
	type says = map[string]any
	const ida, verified = "ida@acme.example", true
	for name, c := range map[string]struct {
		token, info says
		status      int
		what        string // the user's name, or a part of the refusal
	}{
		"all of it":               {says{}, says{"sub": "s", "email": ida, "email_verified": verified, "name": "Ida"}, 302, "Ida"},
		"the name":                {says{"email": ida, "email_verified": verified}, says{"sub": "s", "name": "Ida"}, 302, "Ida"},
		"whether it is verified":  {says{"email": ida}, says{"sub": "s", "email": "Ida@acme.example", "email_verified": "true"}, 302, "ida"},
		"only that":               {says{"email": ida, "name": "Ida"}, says{"sub": "s", "email": ida, "email_verified": verified}, 302, "Ida"},
		"only the address":        {says{"name": "Ida", "email_verified": verified}, says{"sub": "s", "email": ida}, 302, "Ida"},
		"nothing, and not needed": {says{"email": ida, "email_verified": verified}, says{}, 302, "ida"},
		"somebody else's name":    {says{"email": ida, "email_verified": verified}, says{"sub": "z", "name": "Zoe"}, 302, "ida"},
		"somebody else":           {says{}, says{"sub": "z", "email": ida, "email_verified": verified}, 401, "somebody else"},
		"nobody":                  {says{}, says{"email": ida, "email_verified": verified}, 503, "does not answer properly"},
		"no address":              {says{}, says{"sub": "s", "name": "Ida"}, 401, "no e-mail address"},
		"not verified":            {says{}, says{"sub": "s", "email": ida, "email_verified": false}, 401, "has not verified"},
		"another address":         {says{"email": "ann@acme.example"}, says{"sub": "s", "email": ida, "email_verified": verified}, 401, "does not say"},
		"refused by the token":    {says{"email": ida, "email_verified": false}, says{"sub": "s", "email": ida, "email_verified": verified}, 401, "has not verified"},
	} {
		t.Run(name, func(t *testing.T) {
			p := apitest.NewPool(t, 1, 0)
			p.SetSSO(i)
			i.Set(func(i *apitest.Issuer) {
				i.Claims, i.Info = jwt.MapClaims{"sub": "s"}, c.info
				maps.Copy(i.Claims, c.token)
			})
			b := p.Browser()
			r := b.Login()
			require.Equal(t, c.status, r.StatusCode, "%s", r.Raw)
			if c.status != 302 {
				require.Contains(t, r.Text("detail"), c.what)
				return
			}
			require.Equal(t, c.what, b.Me().Body["user"].(map[string]any)["name"])
		})
	}
}

// TestSSOSigningAlgorithm: a provider that signs with another algorithm from now on, and says so in
// its metadata, locks nobody out.
func TestSSOSigningAlgorithm(t *testing.T) {
	p, i := apitest.NewPool(t, 1, 0), apitest.NewIssuer(t)
	p.SetSSO(i)
	i.Is("eve@acme.example", "Eve")
	p.Browser().Login().Wants(t, 302, "")
	public, private, err := ed25519.GenerateKey(rand.Reader)
	require.NoError(t, err)
	i.Set(func(i *apitest.Issuer) {
		i.Edwards = public
		i.Change = func(out *apitest.Issued) { out.Method, out.Key = jwt.SigningMethodEdDSA, private }
	})
	require.Contains(t, p.Browser().Login().Wants(t, 401, "unauthenticated").Text("detail"), "unexpected signature algorithm", "its metadata names RS256 alone")
	i.Set(func(i *apitest.Issuer) {
		i.Config = map[string]any{"id_token_signing_alg_values_supported": []string{"EdDSA"}}
	})
	p.Browser().Login().Wants(t, 302, "")
}

// TestProviderWithoutItsKeys has not refused anybody: whoever logs in may try again.
func TestProviderWithoutItsKeys(t *testing.T) {
	o := newOffice(t)
	o.i.Is("ann@acme.example", "Ann")
	o.i.Set(func(i *apitest.Issuer) { i.Config = map[string]any{"jwks_uri": i.URL + "/none"} })
	o.finish(o.begin()).Wants(t, 503, "overloaded")
}
