package apitest

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"maps"
	"math/big"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// What the tests' tenant is at its provider.
const (
	TestClientID     = "cloudlicenses"
	TestClientSecret = "canary:client secret/+"
)

// TestRoots trusts every TLS server of net/http/httptest.
func TestRoots() *http.Transport {
	server := httptest.NewTLSServer(http.NotFoundHandler())
	defer server.Close()
	return server.Client().Transport.(*http.Transport)
}

// TestProviders lets OpenID providers be on loopback.
func TestProviders() notify.WebhookConfig {
	return notify.WebhookConfig{
		AllowNetworks: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}, RootCAs: TestRoots().TLSClientConfig.RootCAs,
	}
}

// Issuer is a real OpenID provider: discovery, authorization endpoint, token
// endpoint with client authentication and PKCE, and keys.
type Issuer struct {
	t   testing.TB
	URL string
	key *rsa.PrivateKey

	Edwards ed25519.PublicKey // the only key, where set

	mu       sync.Mutex
	granted  map[string]url.Values // authorization requests by their code
	Claims   jwt.MapClaims         // of who logs in now
	Change   func(*Issued)         // of the next ID tokens; nil: none
	Config   map[string]any        // what discovery says besides
	Info     map[string]any        // what the UserInfo endpoint says; nil: there is none
	Entered  time.Time             // when somebody last entered a password; zero: never
	Forgives bool                  // takes a code again and again
	Down     bool                  // answers 502
	Asked    map[string]int        // requests by path
}

// Issued is an ID token in the making.
type Issued struct {
	Claims jwt.MapClaims
	Method jwt.SigningMethod
	Key    any
	Text   string // sent instead, where set
	None   bool   // None is sent
}

// issuerKey is of every issuer: making one takes time.
var issuerKey = sync.OnceValue(func() *rsa.PrivateKey {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		panic(err)
	}
	return key
})

func NewIssuer(t testing.TB) *Issuer {
	t.Helper()
	i := &Issuer{t: t, key: issuerKey(), granted: map[string]url.Values{}, Asked: map[string]int{}}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /.well-known/openid-configuration", i.discovery)
	mux.HandleFunc("GET /authorize", i.authorize)
	mux.HandleFunc("POST /token", i.token)
	mux.HandleFunc("GET /keys", i.keys)
	mux.HandleFunc("GET /userinfo", i.userInfo)
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		i.mu.Lock()
		defer i.mu.Unlock()
		if i.Asked[r.URL.Path]++; i.Down {
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		mux.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	i.URL = server.URL
	if Live.Server != nil {
		Part[interface{ Forget(issuer string) }](Live.Server).Forget(i.URL) // an earlier one may have had the same port
	}
	return i
}

// Set changes the issuer while it serves.
func (i *Issuer) Set(change func(*Issuer)) {
	i.mu.Lock()
	defer i.mu.Unlock()
	change(i)
}

// Is makes somebody the one who logs in.
func (i *Issuer) Is(email, name string) {
	i.Set(func(i *Issuer) {
		i.Claims = jwt.MapClaims{"sub": strings.ToLower(email), "email": email, "email_verified": true, "name": name}
	})
}

func (i *Issuer) Settings(more string) string {
	b, _ := json.Marshal(map[string]any{
		"issuer": i.URL, "client_id": TestClientID, "client_secret": TestClientSecret, "email_domains": []string{"Acme.example"},
	})
	return strings.TrimSuffix(string(b), "}") + more + "}"
}

func writeJSON(w http.ResponseWriter, status int, v any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(v)
}

func (i *Issuer) discovery(w http.ResponseWriter, _ *http.Request) {
	says := map[string]any{
		"issuer": i.URL, "authorization_endpoint": i.URL + "/authorize", "token_endpoint": i.URL + "/token", "jwks_uri": i.URL + "/keys",
		"response_types_supported": []string{"code"}, "subject_types_supported": []string{"public"},
		"id_token_signing_alg_values_supported": []string{"RS256"},
	}
	if i.Info != nil {
		says["userinfo_endpoint"] = i.URL + "/userinfo"
	}
	maps.Copy(says, i.Config)
	writeJSON(w, http.StatusOK, says)
}

func (i *Issuer) keys(w http.ResponseWriter, _ *http.Request) {
	text := base64.RawURLEncoding.EncodeToString
	all := []map[string]any{{
		"kty": "RSA", "use": "sig", "alg": "RS256", "kid": "k1", "n": text(i.key.N.Bytes()), "e": text(big.NewInt(int64(i.key.E)).Bytes()),
	}}
	if i.Edwards != nil {
		all = []map[string]any{{"kty": "OKP", "crv": "Ed25519", "use": "sig", "alg": "EdDSA", "kid": "k1", "x": text(i.Edwards)}}
	}
	writeJSON(w, http.StatusOK, map[string]any{"keys": all})
}

// userInfo is the UserInfo endpoint (OpenID Connect Core 1.0, 5.3).
func (i *Issuer) userInfo(w http.ResponseWriter, r *http.Request) {
	if r.Header.Get("Authorization") != "Bearer a" || i.Info["sub"] == nil {
		writeJSON(w, http.StatusUnauthorized, map[string]string{"error": "invalid_token"})
		return
	}
	writeJSON(w, http.StatusOK, i.Info)
}

// authorize has the one who logs in agree to everything.
func (i *Issuer) authorize(w http.ResponseWriter, r *http.Request) {
	ask := r.URL.Query()
	scopes, groups := strings.CutSuffix(ask.Get("scope"), " groups")
	known := scopes == "openid email profile" && (!groups || i.Config["scopes_supported"] != nil)
	if ask.Get("response_type") != "code" || ask.Get("client_id") != TestClientID || ask.Get("code_challenge_method") != "S256" ||
		len(ask.Get("code_challenge")) != 43 || ask.Get("nonce") == "" || ask.Get("state") == "" || !known {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	if ask.Get("prompt") == "login" || i.Entered.IsZero() { // else it knows who it is
		i.Entered = time.Now()
	}
	code := secrets.NewOneTimeToken()
	i.granted[code] = ask
	back := url.Values{"code": {code}, "state": {ask.Get("state")}, "iss": {i.URL}}
	http.Redirect(w, r, ask.Get("redirect_uri")+"?"+back.Encode(), http.StatusFound)
}

// token is the token endpoint (RFC 6749, 4.1.3; RFC 7636, 4.6).
func (i *Issuer) token(w http.ResponseWriter, r *http.Request) {
	refuse := func(status int, code string) { writeJSON(w, status, map[string]string{"error": code}) }
	id, secret, basic := r.BasicAuth()
	if basic {
		id, _ = url.QueryUnescape(id)
		secret, _ = url.QueryUnescape(secret)
	}
	posts := i.Config["token_endpoint_auth_methods_supported"] != nil
	if posts {
		id, secret = r.PostFormValue("client_id"), r.PostFormValue("client_secret")
	}
	asked, known := i.granted[r.PostFormValue("code")]
	if !i.Forgives {
		delete(i.granted, r.PostFormValue("code"))
	}
	challenge := sha256.Sum256([]byte(r.PostFormValue("code_verifier")))
	switch {
	case posts == basic || id != TestClientID || secret != TestClientSecret:
		refuse(http.StatusUnauthorized, "invalid_client")
	case r.PostFormValue("grant_type") != "authorization_code" || !known || r.PostFormValue("redirect_uri") != asked.Get("redirect_uri") ||
		base64.RawURLEncoding.EncodeToString(challenge[:]) != asked.Get("code_challenge"):
		refuse(http.StatusBadRequest, "invalid_grant")
	default:
		reply := map[string]any{"access_token": "a", "token_type": "Bearer", "expires_in": 60}
		if text, ok := i.issue(asked); ok {
			reply["id_token"] = text
		}
		writeJSON(w, http.StatusOK, reply)
	}
}

func (i *Issuer) issue(asked url.Values) (string, bool) {
	out := Issued{
		Claims: jwt.MapClaims{
			"iss": i.URL, "aud": TestClientID, "nonce": asked.Get("nonce"), "iat": time.Now().Unix(), "exp": time.Now().Add(time.Minute).Unix(),
		},
		Method: jwt.SigningMethodRS256, Key: i.key,
	}
	if asked.Has("max_age") { // OpenID Connect Core 1.0, 2
		out.Claims["auth_time"] = i.Entered.Unix()
	}
	maps.Copy(out.Claims, i.Claims)
	if i.Change != nil {
		i.Change(&out)
	}
	if out.Text != "" || out.None {
		return out.Text, !out.None
	}
	token := jwt.NewWithClaims(out.Method, out.Claims)
	token.Header["kid"] = "k1"
	text, err := token.SignedString(out.Key)
	require.NoError(i.t, err)
	return text, true
}

// Browser is one that logs in at a tenant, at one node.
type Browser struct {
	p       *Pool
	Node    string
	Cookies map[string]string
	Accept  string // of a person: what browsers send when they go to a page
}

// Get asks the tenant's host, and keeps the cookies it gets.
func (b *Browser) Get(path string) *Reply {
	b.p.T.Helper()
	var cookies []string
	for name, value := range b.Cookies {
		cookies = append(cookies, name+"="+value)
	}
	// As a browser says it of a redirection by the provider.
	headers := []Header{{"Sec-Fetch-Site", "cross-site"}}
	if len(cookies) > 0 {
		headers = append(headers, Header{"Cookie", strings.Join(cookies, "; ")})
	}
	if b.Accept != "" {
		headers = append(headers, Header{"Accept", b.Accept})
	}
	r := Send(b.p.T, b.Node, string(b.p.Tenant)+".localhost", "GET", path, "", headers...)
	for _, c := range r.Cookies() {
		if b.Cookies[c.Name] = c.Value; c.Value == "" {
			delete(b.Cookies, c.Name)
		}
	}
	return r
}

// Begin goes to the provider and back, up to the callback's path and query.
func (b *Browser) Begin() string {
	b.p.T.Helper()
	return b.Authorize(b.Get(problem.PathSSOLogin).Wants(b.p.T, 302, "").Header.Get("Location"))
}

// Authorize follows a redirection to the provider.
func (b *Browser) Authorize(to string) string {
	b.p.T.Helper()
	transport := TestRoots()
	defer transport.CloseIdleConnections()
	response, err := (&http.Client{Transport: transport, CheckRedirect: Client.CheckRedirect, Timeout: Client.Timeout}).Get(to)
	require.NoError(b.p.T, err)
	require.NoError(b.p.T, response.Body.Close())
	require.Equal(b.p.T, http.StatusFound, response.StatusCode)
	back, err := response.Location()
	require.NoError(b.p.T, err)
	require.Equal(b.p.T, Live.Server.TenantURL(b.p.Tenant), back.Scheme+"://"+back.Host)
	require.Equal(b.p.T, PathCallback, back.Path)
	return back.RequestURI()
}

// Login logs in as who the issuer says.
func (b *Browser) Login() *Reply {
	b.p.T.Helper()
	return b.Get(b.Begin())
}

// Me is who the browser is to the tenant.
func (b *Browser) Me() *Reply {
	b.p.T.Helper()
	return b.Get("/api/v1/me")
}

func (p *Pool) Browser() *Browser {
	return &Browser{p: p, Node: Live.Edge, Cookies: map[string]string{}}
}

// SetSSO sets single sign-on up as an owner would; without an issuer, with one
// that nobody logs in by.
func (p *Pool) SetSSO(i *Issuer) {
	p.T.Helper()
	put := &license.PutSSO{
		By: license.By{Platform: true}, Issuer: "https://id.acme.example", ClientID: TestClientID, ClientSecret: TestClientSecret,
		EmailDomains: []string{"acme.example"}, DefaultRole: core.RoleViewer,
	}
	if i != nil {
		put.Issuer = i.URL
	}
	_, _, err := shard.Do(context.Background(), Live.Shard, p.Tenant, license.OpPutSSO, put)
	require.NoError(p.T, err)
}

// SSOViewer logs bob in at the issuer as a viewer, and returns his session.
func (p *Pool) SSOViewer(t *testing.T, i *Issuer) string {
	i.Is("bob@acme.example", "Bob")
	b := p.Browser()
	b.Get(b.Authorize(b.Get(problem.PathSSOLogin+"?confirm=true").Wants(t, 302, "").Header.Get("Location"))).Wants(t, 302, "")
	return b.Cookies[SessionCookie]
}
