package vendors

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest/edgetest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
)

func TestNamesOfBrands(t *testing.T) {
	for name, want := range map[string]string{"": "", strings.Repeat("ä", 100): "", strings.Repeat("a", 101): "branding/name", " a": "branding/name", "a\x01": "branding/name"} {
		var in settingsChange
		in.Branding.Name = &name
		_, w := in.check(edgetest.TenantsCall(), notify.WebhookConfig{})
		require.Equal(t, want, apitest.FaultsAt(w), name)
	}
	require.Nil(t, wire.BrandingOf(&directory.Vendor{}))
}

// TestSettingsAtAPlatformWithHTTPS: its own hosts are no vendor's, and invoices go nowhere in plain.
func TestSettingsAtAPlatformWithHTTPS(t *testing.T) {
	for host, want := range map[string]string{"example.com": "white_label/host", "a.Example.com": "white_label/host", "a.notexample.com": ""} {
		_, w := edgetest.DecodedAs[settingsChange](t, `{"white_label":{"host":"`+host+`"}}`).check(edgetest.TenantsCall(), notify.WebhookConfig{})
		require.Equal(t, want, apitest.FaultsAt(w), host)
	}
	plain := edgetest.DecodedAs[settingsChange](t, `{"invoice_webhook":{"url":"http://127.0.0.1/invoices"}}`)
	withoutTLS := apitest.Part[*edge.Server](apitest.Live.Server).Acquire(&fasthttp.RequestCtx{})
	for want, c := range map[string]*edge.Call{"must be an https URL": edgetest.TenantsCall(), "not a public address": withoutTLS} {
		_, w := plain.check(c, notify.WebhookConfig{})
		require.Len(t, w, 1)
		require.Contains(t, problem.Message{Key: w[0].Detail, Args: w[0].Args}.Error(), want)
	}
}

// TestSettingsAreAsStaleAsTheirOlderPart: a vendor's are in its account and in the directory.
func TestSettingsAreAsStaleAsTheirOlderPart(t *testing.T) {
	s := edgetest.NewHandlerScript(t)
	shardtest.DirectoryQuery(s.Script, directory.QueryVendor, nil)
	shardtest.Query(s.Script, license.QueryInvoiceHook, nil)
	for parts, want := range map[[2]int64]string{{3, 5}: "5", {5, 3}: "5", {0, 0}: "0", {-1, 3}: "-1", {3, -1}: "-1"} {
		s.Staleness = map[cluster.GroupID]int64{0: parts[0], 1: parts[1]}
		c := s.OfVendor("", "", "")
		serveSettings(c)
		h := &c.HTTP.Response.Header
		require.Equal(t, "g1:7,d:7 "+want+" https://leader1", fmt.Sprintf("%s %s %s", h.Peek(wire.HeaderApplied), h.Peek(wire.HeaderStaleness), h.Peek(wire.HeaderLeader)))
	}
}
