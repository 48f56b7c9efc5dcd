package api

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestSSOTabs: log-ins that were begun in one browser all end well, in any order, also when the
// browser had no cookie yet as it asked for each of them.
func TestSSOTabs(t *testing.T) {
	p, i := newPool(t, 1, 0), newIssuer(t)
	p.setSSO(i)
	i.is("tom@acme.example", "Tom")
	for _, reversed := range []bool{false, true} {
		b := p.browser()
		b.accept = browserAccepts
		tabs := []string{b.begin(), b.begin(), b.begin()}
		if reversed {
			slices.Reverse(tabs)
		}
		for _, back := range tabs {
			require.Equal(t, "/", b.get(back).wants(t, 302, "").Header.Get("Location"))
			b.me().wants(t, 200, "")
		}
		require.Len(t, b.cookies, 1)
		session := b.cookies[cookiePlain]
		require.Equal(t, "/", b.get(tabs[0]).wants(t, 302, "").Header.Get("Location"), "a reload")
		require.Equal(t, session, b.cookies[cookiePlain])
		b.accept = ""
		b.get(tabs[0]).wants(t, 401, "unauthenticated") // a program is told
		p.as(session, "POST", "/api/v1/logout", "").wants(t, 204, "")
		b.accept = browserAccepts
		require.Equal(t, 401, b.get(tabs[0]).StatusCode, "the session has ended")
	}

	// A browser that begins again and again keeps sending heads of a bounded length.
	b := p.browser()
	first := b.begin()
	for range core.MaxSSOTabs {
		b.begin()
	}
	require.Len(t, b.cookies, core.MaxSSOTabs)
	last := b.begin()
	b.get(first).wants(t, 401, "unauthenticated")
	b.get(last).wants(t, 302, "")
}

// TestSSOPages: a person whose log-in can't go on gets a page with a link to begin again, a
// program a problem.
func TestSSOPages(t *testing.T) {
	p, i := newPool(t, 1, 0), newIssuer(t)
	page := func(path string, status int, says string) {
		t.Helper()
		b := p.browser()
		b.accept = browserAccepts
		r := b.get(path)
		require.Equal(t, status, r.StatusCode)
		require.Equal(t, "text/html; charset=utf-8", r.Header.Get("Content-Type"))
		require.Equal(t, "no-store", r.Header.Get("Cache-Control"))
		require.Equal(t, "Accept", r.Header.Get("Vary"))
		require.Contains(t, r.Header.Get("Content-Security-Policy"), "default-src 'none'")
		require.Contains(t, string(r.raw), says)
		require.Contains(t, string(r.raw), `<a href="`+pathSSOLogin+`">`)
		require.NotContains(t, string(r.raw), "GET /")
	}
	page(pathSSOLogin, 404, "ingle sign-on")
	p.setSSO(i)
	i.is("tom@evil.example", "Tom")
	const lost = pathSSOCallback + "?code=c&state=%3Cscript%3Ealert(1)"
	page(lost, 401, "This browser has not started such a login, or too long ago.")
	for _, accept := range []string{"", "*/*", "application/json"} {
		b := p.browser()
		b.accept = accept
		require.Equal(t, "application/problem+json", b.get(lost).wants(t, 401, "unauthenticated").Header.Get("Content-Type"))
	}
	b := p.browser()
	b.accept = browserAccepts
	r := b.get(b.begin())
	require.Equal(t, 401, r.StatusCode)
	require.Contains(t, string(r.raw), "domain")
}

// TestProvidersThatCannotBeAsked: the log gets what a provider has answered, and a busy one is no wrong setting.
func TestProvidersThatCannotBeAsked(t *testing.T) {
	for _, row := range []struct {
		refuse      func(*call, error)
		err, logged error
		want        string
	}{
		{(*call).refuseIssuer, errProviderBusy, nil, "^503 .*" + errProviderBusy.Error()},
		{(*call).refuseProvider, errProvider, errProvider, "^503 .*does not answer properly"},
		{(*call).refuseProvider, identityError("who"), nil, "^401 .*did not say who you are: who"},
		{(*call).refuseProvider, cluster.ErrStorageFull, cluster.ErrStorageFull, `^503 .*"storage_full"`},
		{(*call).refuseVendor, platform.ErrResolver, platform.ErrResolver, `^503 .*DNS does not answer.*"overloaded"`},
	} {
		c := tenantsCall()
		row.refuse(c, row.err)
		require.Regexp(t, row.want, c.refusal())
		require.Equal(t, row.logged, c.err, row.want)
	}
}

// TestSSOFailsWithTheCluster: no step of a login is done without.
func TestSSOFailsWithTheCluster(t *testing.T) {
	node, p, i := newProbe(t), newPool(t, 1, 0), newIssuer(t)
	p.setSSO(i)
	i.is("tom@acme.example", "Tom")
	require.Empty(t, failSteps(t, node, &routeCall{p.host(), "GET", "", always(""), userRow{always(pathSSOLogin), always(""), 302}}))
	for node.failing = 1; node.failing <= 2; node.failing++ {
		b := p.browser()
		back := b.begin()
		for name, value := range b.cookies {
			r := node.ask(p.host(), "", "GET", back, "", header{"Cookie", name + "=" + value}).wants(t, 503, "storage_full")
			require.Len(t, r.Cookies(), 1, "the login is over, and there is no session")
		}
	}
}

// TestPlainHTTPWhereItIsAllowed: for providers and for webhooks, each by its own setting.
func TestPlainHTTPWhereItIsAllowed(t *testing.T) {
	nothing := httptest.NewServer(http.NotFoundHandler())
	defer nothing.Close()
	p := newPool(t, 1, 0)
	session := p.admin()
	for _, providers := range []bool{true, false} {
		node := newProbe(t, func(cfg *Config) { cfg.Providers.AllowHTTP, cfg.Webhooks.AllowHTTP = providers, !providers })
		sso := node.ask(p.host(), session, "PUT", "/api/v1/sso", `{"issuer":"`+nothing.URL+`","client_id":"id","client_secret":"s","email_domains":["acme.example"]}`)
		hook := node.ask(p.host(), session, "POST", "/api/v1/webhooks", `{"url":"`+nothing.URL+`"}`)
		for r, allowed := range map[*reply]bool{sso: providers, hook: !providers} {
			require.Equal(t, !allowed, strings.Contains(string(r.raw), "the scheme must be https"), "%s", r.raw)
		}
	}
}

// TestSSOAtANodeWithoutSecrets: it can't open what a browser brings back.
func TestSSOAtANodeWithoutSecrets(t *testing.T) {
	c := newHandlerScript(t).ofTenant("", "state=s", "")
	c.serveSSOCallback()
	require.ErrorIs(t, c.err, shard.ErrNoSecrets)
}
