package edge

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

func TestRequestsAreCounted(t *testing.T) {
	node, p := apitest.NewProbe(t, func(cfg *apitest.Config) { cfg.About.Version, cfg.Places = "v9", 100 }), apitest.NewPool(t, 1, 0)
	for range 2 {
		node.Ask(p.Host(), p.Key, "GET", "/api/v1/leases", "").Wants(t, 200, "")
	}
	node.Ask(p.Host(), "x", "GET", "/api/v1/leases", "").Wants(t, 401, "unauthenticated")
	node.Ask(p.Host(), "", "GET", "/none", "").Wants(t, 404, "not_found")
	node.Ask("other.example", "", "GET", "/", "").Wants(t, 200, "")
	edgeOf(node.Server).countUnread(core.BodyTooLarge)
	edgeOf(node.Server).anonymous(10).Refused("192.0.2.8")
	page := node.Ask("", "", "GET", "/metrics", "")
	var counted []string
	for _, line := range apitest.Samples(page, "cloudlicenses_http_") {
		if !strings.Contains(line, "_bucket") && !strings.Contains(line, "_sum") && !strings.HasSuffix(line, "} 0") {
			counted = append(counted, strings.TrimPrefix(line, "cloudlicenses_http_"))
		}
	}
	require.Equal(t, []string{
		`access_refused_total{layer="key"} 1`, `access_refused_total{layer="rate"} 1`,
		`connections_kept 0`, `connections_not_kept_total 0`, `connections_room 50`, `in_flight 0`,
		`request_seconds_count{route="leases"} 3`, `request_seconds_count{route="none"} 1`, `request_seconds_count{route="welcome"} 1`,
		`requests_total{code="body_too_large",route="none"} 1`, `requests_total{code="not_found",route="none"} 1`,
		`requests_total{code="ok",route="leases"} 2`, `requests_total{code="ok",route="welcome"} 1`, `requests_total{code="unauthenticated",route="leases"} 1`,
		`short_of_cpu 0`,
	}, counted)
	require.Len(t, apitest.Samples(page, `request_seconds_bucket{route="none"`), 15)
	require.Equal(t, []string{fmt.Sprintf(`cloudlicenses_build_info{goversion=%q,node="n1",version="v9"} 1`, runtime.Version())}, apitest.Samples(page, "build_info"))
	require.Equal(t, []string{"cloudlicenses_event_streams 0", "cloudlicenses_event_streams_slow_total 0"}, apitest.Samples(page, "event_streams"))
	refusals := node.Ask("", apitest.Live.Shard.Secrets().AdminToken, "GET", "/v1/refusals", "")
	require.Contains(t, string(refusals.Raw), `"layer":"rate","ip_address":"192.0.2.8","code":"overloaded","count":1`)
}

func TestLayersAreTheSpec(t *testing.T) {
	schemas := apitest.SpecRoot().Get("components", "schemas")
	layered := schemas.Get("Layer", "enum").Texts()
	for i, layer := range layers {
		require.Equal(t, string(layer), layered[i])
	}
}
