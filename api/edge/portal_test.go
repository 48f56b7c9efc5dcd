package edge

import (
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/portal"
)

// TestFilesOfThePortal are compressed and revalidated on both addresses.
func TestFilesOfThePortal(t *testing.T) {
	app, err := portal.New(fstest.MapFS{
		"index.html":  {Data: []byte(`<html lang="en" data-site="" data-tenant="" data-domain="">the portal</html>`)},
		"favicon.svg": {Data: []byte(strings.Repeat("<svg/>", 500))},
	})
	require.NoError(t, err)
	node := apitest.NewProbe(t, func(cfg *apitest.Config) { cfg.Portal, cfg.Scheme = app, "https" })
	for _, host := range []string{"localhost", ""} {
		file := node.Ask(host, "", "GET", "/favicon.svg", "").Wants(t, 200, "")
		require.Len(t, file.Raw, 3000)
		require.Equal(t, "gzip", node.Ask(host, "", "GET", "/favicon.svg", "", apitest.Header{"Accept-Encoding", "gzip"}).Header.Get("Content-Encoding"))
		require.Empty(t, node.Ask(host, "", "HEAD", "/favicon.svg", "").Wants(t, 200, "").Raw)
		require.Empty(t, node.Ask(host, "", "GET", "/favicon.svg", "", apitest.Header{"If-None-Match", file.Header.Get("ETag")}).Wants(t, 304, "").Raw)
		require.Contains(t, string(node.Ask(host, "", "GET", "/problems/not_found", "", apitest.Header{"Accept", "text/html"}).Raw), `data-domain="localhost"`)
		node.Ask(host, "", "POST", "/favicon.svg", "").Wants(t, 404, "not_found")
	}
	require.Equal(t, &portal.Place{Site: portal.Admin, Domain: "localhost", Secure: true, Demo: true}, edgeOf(node.Server).portalPlace(portal.Admin))
	require.Contains(t, apitest.Samples(node.Ask("", "", "GET", "/metrics", ""), "requests_total"), `cloudlicenses_http_requests_total{code="ok",route="portal"} 5`)
}
