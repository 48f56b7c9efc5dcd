package api

import (
	"crypto/ed25519"
	"crypto/rand"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/require"
	"golang.org/x/oauth2"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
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
	p, i := newPool(t, 1, 0), newIssuer(t)
	owner := p.newSession(p.newUser("ann", core.RoleOwner))
	admin := p.newSession(p.newUser("adm", core.RoleAdmin))
	p.as(owner, "POST", "/api/v1/users", `{"email":"ines@acme.example","name":"Ines","role":"viewer"}`).wants(t, 201, "")
	login := func(more jwt.MapClaims) *reply {
		i.set(func(i *issuer) { i.claims = entra(more) })
		return p.browser().login()
	}
	refused := func(more jwt.MapClaims, says string) {
		t.Helper()
		require.Contains(t, login(more).wants(t, 401, "unauthenticated").text("detail"), says)
	}
	require.Equal(t, false, p.as(owner, "PUT", "/api/v1/sso", i.settings("")).wants(t, 200, "").body["trust_email"])
	refused(nil, "an owner can set trust_email")
	refused(jwt.MapClaims{"xms_edov": false}, "has not verified")
	for _, said := range []any{true, "true", 1, "1"} {
		login(jwt.MapClaims{"xms_edov": said}).wants(t, 302, "")
	}

	const trust = `,"trust_email":true`
	require.Contains(t, p.as(admin, "PUT", "/api/v1/sso", i.settings(trust)).wants(t, 403, "forbidden_role").text("detail"), "only an owner")
	require.Equal(t, true, p.as(owner, "PUT", "/api/v1/sso", i.settings(trust)).wants(t, 200, "").body["trust_email"])
	require.Equal(t, true, p.as(admin, "GET", "/api/v1/sso?consistency=linearizable", "").wants(t, 200, "").body["trust_email"])
	login(nil).wants(t, 302, "")
	login(jwt.MapClaims{"email_verified": nil}).wants(t, 302, "")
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
	i := newIssuer(t)
	i.info = map[string]any{}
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
			p := newPool(t, 1, 0)
			p.setSSO(i)
			i.set(func(i *issuer) {
				i.claims, i.info = jwt.MapClaims{"sub": "s"}, c.info
				maps.Copy(i.claims, c.token)
			})
			b := p.browser()
			r := b.login()
			require.Equal(t, c.status, r.StatusCode, "%s", r.raw)
			if c.status != 302 {
				require.Contains(t, r.text("detail"), c.what)
				return
			}
			require.Equal(t, c.what, b.me().body["user"].(map[string]any)["name"])
		})
	}
}

// TestSSOSigningAlgorithm: a provider that signs with another algorithm from now on, and says so in
// its metadata, locks nobody out.
func TestSSOSigningAlgorithm(t *testing.T) {
	p, i := newPool(t, 1, 0), newIssuer(t)
	p.setSSO(i)
	i.is("eve@acme.example", "Eve")
	p.browser().login().wants(t, 302, "")
	public, private, err := ed25519.GenerateKey(rand.Reader)
	require.NoError(t, err)
	i.set(func(i *issuer) {
		i.edwards = public
		i.change = func(out *issued) { out.method, out.key = jwt.SigningMethodEdDSA, private }
	})
	require.Contains(t, p.browser().login().wants(t, 401, "unauthenticated").text("detail"), "unexpected signature algorithm", "its metadata names RS256 alone")
	i.set(func(i *issuer) { i.config = map[string]any{"id_token_signing_alg_values_supported": []string{"EdDSA"}} })
	p.browser().login().wants(t, 302, "")
}

func TestClaimsOfAPerson(t *testing.T) {
	person := func(text string, token oidc.IDToken) (accounts.Person, error) {
		said := &claims{Email: "Ann@acme.example", Verified: yes}
		require.NoError(t, json.Unmarshal([]byte(text), said))
		return said.person(&token, &openIDClient{id: "us"})
	}
	longest := oidc.IDToken{Subject: strings.Repeat("~", 255), Audience: []string{"us"}}
	for text, want := range map[string]accounts.Person{
		`{"name":"Ann A","groups":["a","",1,"b"],"auth_time":5.5,"azp":"us"}`: {Name: "Ann A", Groups: []string{"a", "b"}, AuthMillis: 5000},
		`{"groups":"a","auth_time":-1,"email_verified":"1"}`:                  {Name: "ann", Groups: []string{"a"}},
		`{"auth_time":1e13,"email_verified":null,"xms_edov":1}`:               {Name: "ann"},
		`{"auth_time":"5","email_verified":"true","xms_edov":false}`:          {Name: "ann"},
	} {
		got, err := person(text, longest)
		require.NoError(t, err, text)
		want.Subject, want.Email = longest.Subject, "ann@acme.example"
		require.Equal(t, want, got, text)
	}
	for _, subject := range []string{"", longest.Subject + "a", "a\n", "ä"} {
		_, err := person(`{}`, oidc.IDToken{Subject: subject})
		require.ErrorContains(t, err, "no proper subject")
	}
	both := oidc.IDToken{Subject: "s", Audience: []string{"us", "them"}}
	for text, accepted := range map[string]bool{`{}`: false, `{"azp":"them"}`: false, `{"azp":"us"}`: true} {
		_, err := person(text, both)
		require.Equal(t, accepted, err == nil, text)
	}
}

// TestUserInfoOnlyAdds: the ID token has the last word, and a verdict is about one address.
func TestUserInfoOnlyAdds(t *testing.T) {
	info := claims{Email: "A@x", Name: "Info", Groups: "info", Verified: yes}
	for _, c := range []struct{ token, info, want claims }{
		{claims{}, info, info},
		{claims{Email: "a@x", Name: "Token", Groups: "token"}, info, claims{Email: "a@x", Name: "Token", Groups: "token", Verified: yes}},
		{claims{Email: "b@x"}, info, claims{Email: "b@x", Name: "Info", Groups: "info"}},
		{claims{Verified: no}, info, claims{Email: "A@x", Name: "Info", Groups: "info", Verified: no}},
		{claims{Verified: yes}, claims{}, claims{Verified: yes}},
		{claims{Verified: yes}, claims{OwnDomain: no}, claims{Verified: no}},
	} {
		c.token.add(&c.info)
		require.Equal(t, c.want, c.token)
	}
}

func TestCodesOfProviders(t *testing.T) {
	const unknown = "an error of no known name"
	longest := strings.Repeat("a", 40)
	for code, want := range map[string]string{"access_denied": "access_denied", longest: longest, longest + "a": unknown, "": unknown, "call 555": unknown} {
		require.Equal(t, want, shownCode(code))
	}
	for _, c := range [][3]bool{{true, true, true}, {true, false, false}, {false, true, false}} {
		scopes := (&discovery{groups: c[0]}).config(&openIDClient{groups: c[1]}).Scopes
		require.Equal(t, c[2], slices.Contains(scopes, "groups"), "only if the provider has the scope, and groups matter")
	}
}

func TestHowAProviderTakesTheSecret(t *testing.T) {
	i := newIssuer(t)
	for methods, inHeader := range map[string]bool{"": true, "client_secret_post client_secret_basic": true, "client_secret_post": false} {
		i.set(func(i *issuer) {
			i.config = map[string]any{"token_endpoint_auth_methods_supported": strings.Fields(methods)}
		})
		d, err := live.server.openID.of(i.url).read(t.Context())
		require.NoError(t, err)
		require.Equal(t, map[bool]oauth2.AuthStyle{true: oauth2.AuthStyleInHeader, false: oauth2.AuthStyleInParams}[inHeader], d.endpoint.AuthStyle, methods)
	}
}

// TestProvidersAreAskedSeldom: their metadata counts for ten minutes, and a failure for five seconds.
func TestProvidersAreAskedSeldom(t *testing.T) {
	i := newIssuer(t)
	p := newProviders(testProviders()).of(i.url)
	for down, life := range map[bool]time.Duration{false: 10 * time.Minute, true: 5 * time.Second} {
		i.set(func(i *issuer) {
			i.down, i.config = down, map[string]any{"scopes_supported": []string{"openid", "groups"}}
		})
		before := time.Now()
		require.Equal(t, down, p.check(t.Context()) != nil)
		require.WithinRange(t, p.until, before.Add(life), time.Now().Add(life))
		require.True(t, down || p.found.groups)
	}
	require.Empty(t, p.slots)
}

// TestEndpointsOfAProviderAreHTTPS: one for UserInfo that is not is left alone, and any other makes it unusable.
func TestEndpointsOfAProviderAreHTTPS(t *testing.T) {
	i := newIssuer(t)
	p := newProviders(testProviders()).of(i.url)
	for _, endpoint := range []string{"authorization_endpoint", "token_endpoint", "jwks_uri", "userinfo_endpoint"} {
		i.set(func(i *issuer) { i.config = map[string]any{endpoint: strings.Replace(i.url, "https", "http", 1)} })
		if d, err := p.read(t.Context()); endpoint == "userinfo_endpoint" {
			require.NoError(t, err)
			require.False(t, d.userInfo)
		} else {
			require.ErrorIs(t, err, errProvider, endpoint)
		}
	}
}

// TestBusyProviderIsNotAsked: eight requests may wait for it.
func TestBusyProviderIsNotAsked(t *testing.T) {
	i := newIssuer(t)
	p, client, pending := newProviders(testProviders()).of(i.url), &openIDClient{}, &accounts.PendingSSO{}
	for who, want := range map[string]int{"": 0, "ann": 1} {
		to, err := p.begin(t.Context(), client, pending, who)
		require.NoError(t, err)
		require.Equal(t, []int{want, 0}, []int{strings.Count(to, "login_hint="+who), strings.Count(to, "max_age")})
	}
	_, err := p.identify(t.Context(), client, pending, "code")
	require.ErrorContains(t, err, "it refused the code: invalid_client")
	for range 8 {
		require.NoError(t, p.enter())
	}
	_, err = p.identify(t.Context(), client, pending, "code")
	require.Equal(t, []error{errProviderBusy, errProviderBusy}, []error{err, p.check(t.Context())})
	require.Equal(t, strings.Repeat("a", 299), shorten(strings.Repeat("a", 299)+"äb"))
	require.Len(t, shorten(strings.Repeat("a", 301)), 300)
}

// TestProviderWithoutItsKeys has not refused anybody: whoever logs in may try again.
func TestProviderWithoutItsKeys(t *testing.T) {
	o := newOffice(t)
	o.i.is("ann@acme.example", "Ann")
	o.i.set(func(i *issuer) { i.config = map[string]any{"jwks_uri": i.url + "/none"} })
	o.finish(o.begin()).wants(t, 503, "overloaded")
}
