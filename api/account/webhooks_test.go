package account

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest/edgetest"
)

func TestBodiesOfAlertEndpoints(t *testing.T) {
	c := edgetest.NewCall(apitest.Live.Server)
	const hook = `"url":"https://acme.example/hook",`
	for text, want := range map[string]string{
		hook + `"format":"standard","enabled":true`: "", hook + `"format":"slack","events":[]`: "", hook + `"format":""`: "format", hook + `"enabled":false`: "enabled",
		hook + `"events":[{"audit.head",*19}"audit.head"]`: "", hook + `"events":[{"audit.head",*20}"audit.head"]`: "events",
		`"format":"pagerduty","routing_key":"09azAZ{a*26}"`: "", `"format":"pagerduty","routing_key":"{a*33}"`: "routing_key",
	} {
		var w problem.Fields
		in := edgetest.DecodedAs[newEndpointBody](t, "{"+apitest.Expanded(t, text)+"}")
		in.check(c, apitest.Live.Server.Config.Webhooks, &w)
		require.Equal(t, want, apitest.FaultsAt(w), text)
		require.Equal(t, strings.Contains(text, "pagerduty"), *in.URL == "https://events.pagerduty.com/v2/enqueue")
	}
	for _, other := range "/:@[`{" {
		require.False(t, isRoutingKey(strings.Repeat("a", 31)+string(other)), other)
	}
}
