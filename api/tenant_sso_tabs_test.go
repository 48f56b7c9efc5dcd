package api

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// TestSSOTabs: log-ins that were begun in one browser all end well, in any order, also when the
// browser had no cookie yet as it asked for each of them.
func TestSSOTabs(t *testing.T) {
	p, i := apitest.NewPool(t, 1, 0), apitest.NewIssuer(t)
	p.SetSSO(i)
	i.Is("tom@acme.example", "Tom")
	for _, reversed := range []bool{false, true} {
		b := p.Browser()
		b.Accept = browserAccepts
		tabs := []string{b.Begin(), b.Begin(), b.Begin()}
		if reversed {
			slices.Reverse(tabs)
		}
		for _, back := range tabs {
			require.Equal(t, "/", b.Get(back).Wants(t, 302, "").Header.Get("Location"))
			b.Me().Wants(t, 200, "")
		}
		require.Len(t, b.Cookies, 1)
		session := b.Cookies[apitest.SessionCookie]
		require.Equal(t, "/", b.Get(tabs[0]).Wants(t, 302, "").Header.Get("Location"), "a reload")
		require.Equal(t, session, b.Cookies[apitest.SessionCookie])
		b.Accept = ""
		b.Get(tabs[0]).Wants(t, 401, "unauthenticated") // a program is told
		p.As(session, "POST", "/api/v1/logout", "").Wants(t, 204, "")
		b.Accept = browserAccepts
		require.Equal(t, 401, b.Get(tabs[0]).StatusCode, "the session has ended")
	}

	// A browser that begins again and again keeps sending heads of a bounded length.
	b := p.Browser()
	first := b.Begin()
	for range core.MaxSSOTabs {
		b.Begin()
	}
	require.Len(t, b.Cookies, core.MaxSSOTabs)
	last := b.Begin()
	b.Get(first).Wants(t, 401, "unauthenticated")
	b.Get(last).Wants(t, 302, "")
}

// TestSSOPages: a person whose log-in can't go on gets a page with a link to begin again, a
// program a problem.
func TestSSOPages(t *testing.T) {
	p, i := apitest.NewPool(t, 1, 0), apitest.NewIssuer(t)
	page := func(path string, status int, says string) {
		t.Helper()
		b := p.Browser()
		b.Accept = browserAccepts
		r := b.Get(path)
		require.Equal(t, status, r.StatusCode)
		require.Equal(t, "text/html; charset=utf-8", r.Header.Get("Content-Type"))
		require.Equal(t, "no-store", r.Header.Get("Cache-Control"))
		require.Equal(t, "Accept", r.Header.Get("Vary"))
		require.Contains(t, r.Header.Get("Content-Security-Policy"), "default-src 'none'")
		require.Contains(t, string(r.Raw), says)
		require.Contains(t, string(r.Raw), `<a href="`+problem.PathSSOLogin+`">`)
		require.NotContains(t, string(r.Raw), "GET /")
	}
	page(problem.PathSSOLogin, 404, "ingle sign-on")
	p.SetSSO(i)
	i.Is("tom@evil.example", "Tom")
	const lost = apitest.PathCallback + "?code=c&state=%3Cscript%3Ealert(1)"
	page(lost, 401, "This browser has not started such a login, or too long ago.")
	for _, accept := range []string{"", "*/*", "application/json"} {
		b := p.Browser()
		b.Accept = accept
		require.Equal(t, "application/problem+json", b.Get(lost).Wants(t, 401, "unauthenticated").Header.Get("Content-Type"))
	}
	b := p.Browser()
	b.Accept = browserAccepts
	r := b.Get(b.Begin())
	require.Equal(t, 401, r.StatusCode)
	require.Contains(t, string(r.Raw), "domain")
}

// TestSSOFailsWithTheCluster: no step of a login is done without.
func TestSSOFailsWithTheCluster(t *testing.T) {
	node, p, i := apitest.NewProbe(t), apitest.NewPool(t, 1, 0), apitest.NewIssuer(t)
	p.SetSSO(i)
	i.Is("tom@acme.example", "Tom")
	require.Empty(t, failSteps(t, node, &routeCall{p.Host(), "GET", "", always(""), userRow{always(problem.PathSSOLogin), always(""), 302}}))
	for node.Failing = 1; node.Failing <= 2; node.Failing++ {
		b := p.Browser()
		back := b.Begin()
		for name, value := range b.Cookies {
			r := node.Ask(p.Host(), "", "GET", back, "", apitest.Header{"Cookie", name + "=" + value}).Wants(t, 503, "storage_full")
			require.Len(t, r.Cookies(), 1, "the login is over, and there is no session")
		}
	}
}

// TestPlainHTTPWhereItIsAllowed: for providers and for webhooks, each by its own setting.
func TestPlainHTTPWhereItIsAllowed(t *testing.T) {
	nothing := httptest.NewServer(http.NotFoundHandler())
	defer nothing.Close()
	p := apitest.NewPool(t, 1, 0)
	session := p.Admin()
	for _, providers := range []bool{true, false} {
		node := apitest.NewProbe(t, func(cfg *apitest.Config) { cfg.Providers.AllowHTTP, cfg.Webhooks.AllowHTTP = providers, !providers })
		sso := node.Ask(p.Host(), session, "PUT", "/api/v1/sso", `{"issuer":"`+nothing.URL+`","client_id":"id","client_secret":"s","email_domains":["acme.example"]}`)
		hook := node.Ask(p.Host(), session, "POST", "/api/v1/webhooks", `{"url":"`+nothing.URL+`"}`)
		for r, allowed := range map[*apitest.Reply]bool{sso: providers, hook: !providers} {
			require.Equal(t, !allowed, strings.Contains(string(r.Raw), "the scheme must be https"), "%s", r.Raw)
		}
	}
}
