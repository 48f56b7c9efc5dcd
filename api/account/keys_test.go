package account

import (
	"cmp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest/edgetest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
)

func TestNetworksOfKeys(t *testing.T) {
	for text, want := range map[string]string{
		"10.1.2.3/8": "10.0.0.0/8", "10.1.2.3": "10.1.2.3/32", "2001:DB8::1": "2001:db8::1/128", "::ffff:10.1.2.3/104": "10.0.0.0/8", "::ffff:0.0.0.0/96": "0.0.0.0/0",
		"::ffff:0.0.0.0/95": "", "fe80::1%eth0": "", "ten": "",
	} {
		network, ok := parseNetwork(text)
		require.Equal(t, want != "", ok, text)
		require.Equal(t, cmp.Or(want, "invalid Prefix"), network.String(), text)
	}
}

func TestRestrictionsAsTheyAreKept(t *testing.T) {
	var w problem.Fields
	got, set := edgetest.DecodedAs[restrictionsRequest](t, apitest.Expanded(t, `{"allowed_hostnames":["WS","{a*253}","ws"],"allowed_ip_ranges":["10.0.0.1/8","::1","10.0.0.0/8"],
		"requests_per_hour":1}`)).restrictions(&w)
	require.Empty(t, w)
	require.Equal(t, license.Restrictions{Hostnames: []string{"ws", strings.Repeat("a", 253)}, Networks: []string{"10.0.0.0/8", "::1/128"}, RequestsPerHour: 1}, got)
	require.Equal(t, license.RestrictHostnames|license.RestrictNetworks|license.RestrictHour, set)
	edgetest.DecodedAs[restrictionsRequest](t, apitest.Expanded(t, `{"allowed_hostnames":["{a*254}"],"require_mtls":true,"client_cert_cn":"a\u0001b"}`)).restrictions(&w)
	edgetest.DecodedAs[restrictionsRequest](t, `{"client_cert_san":"ws"}`).restrictions(&w)
	require.Equal(t, "allowed_hostnames/0 client_cert_cn client_cert_san", apitest.FaultsAt(w))
}

// TestOmittedPartsAreOfTheSameKey, as the leader has it, whichever keys are listed with it.
func TestOmittedPartsAreOfTheSameKey(t *testing.T) {
	script := shardtest.NewScript(t)
	var code core.Code
	shardtest.Query(script, license.QueryKeys, func(_ core.TenantID, q *license.ListKeys) license.KeyPage {
		assert.Equal(t, &license.ListKeys{Cursor: "key-", Limit: 100}, q)
		page := license.KeyPage{Code: code}
		for _, id := range []string{"key-1", "key-2", "key-3"} {
			page.Items = append(page.Items, license.KeyState{Key: license.Key{ID: core.KeyID(id), Restrictions: license.Restrictions{CertRequired: true, CertName: id, CertSAN: id + ".example"}}})
		}
		return page
	})
	c := edgetest.NewCall(apitest.New(apitest.Config{Shard: script.Shard}))
	c.Tenant, c.PathID = "acme", []byte("key-2")
	for sent, want := range map[string]string{
		`{"require_mtls":true}`:                        `{"require_mtls":true,"client_cert_cn":"key-2","client_cert_san":"key-2.example"}`,
		`{"client_cert_cn":"a","client_cert_san":"b"}`: `{"require_mtls":true,"client_cert_cn":"a","client_cert_san":"b"}`,
		`{"require_mtls":true,"client_cert_san":"b"}`:  `{"require_mtls":true,"client_cert_cn":"key-2","client_cert_san":"b"}`,
		`{"require_mtls":false}`:                       `{"require_mtls":false}`,
		`{}`:                                           `{}`,
	} {
		in := edgetest.DecodedAs[restrictionsRequest](t, sent)
		require.True(t, completeCertificate(c, in))
		require.Equal(t, edgetest.DecodedAs[restrictionsRequest](t, want), in, sent)
	}
	require.Empty(t, script.Lagging())
	code = core.NotFound
	c.HTTP.Request.SetBodyString(`{"require_mtls":true}`)
	serveRestrictKey(c)
	require.Equal(t, 404, c.HTTP.Response.StatusCode())
}
