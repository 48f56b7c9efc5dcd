package api

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestRequestsAreCounted(t *testing.T) {
	node, p := newProbe(t, func(cfg *Config) { cfg.About.Version = "v9" }), newPool(t, 1, 0)
	for range 2 {
		node.ask(p.host(), p.key, "GET", "/api/v1/leases", "").wants(t, 200, "")
	}
	node.ask(p.host(), "x", "GET", "/api/v1/leases", "").wants(t, 401, "unauthenticated")
	node.ask(p.host(), "", "GET", "/none", "").wants(t, 404, "not_found")
	node.ask("other.example", "", "GET", "/", "").wants(t, 200, "")
	node.server.countUnread(core.BodyTooLarge)
	node.server.anonymous(10).Refused("192.0.2.8")
	page := node.ask("", "", "GET", "/metrics", "")
	var counted []string
	for _, line := range samples(page, "cloudlicenses_http_") {
		if !strings.Contains(line, "_bucket") && !strings.Contains(line, "_sum") && !strings.HasSuffix(line, "} 0") {
			counted = append(counted, strings.TrimPrefix(line, "cloudlicenses_http_"))
		}
	}
	require.Equal(t, []string{
		`access_refused_total{layer="key"} 1`, `access_refused_total{layer="rate"} 1`, `in_flight 0`,
		`request_seconds_count{route="leases"} 3`, `request_seconds_count{route="none"} 1`, `request_seconds_count{route="welcome"} 1`,
		`requests_total{code="body_too_large",route="none"} 1`, `requests_total{code="not_found",route="none"} 1`,
		`requests_total{code="ok",route="leases"} 2`, `requests_total{code="ok",route="welcome"} 1`, `requests_total{code="unauthenticated",route="leases"} 1`,
	}, counted)
	require.Len(t, samples(page, `request_seconds_bucket{route="none"`), 15)
	require.Equal(t, []string{fmt.Sprintf(`cloudlicenses_build_info{goversion=%q,node="n1",version="v9"} 1`, runtime.Version())}, samples(page, "build_info"))
	require.Equal(t, []string{"cloudlicenses_event_streams 0", "cloudlicenses_event_streams_slow_total 0"}, samples(page, "event_streams"))
	refusals := node.ask("", live.shard.Secrets().AdminToken, "GET", "/v1/refusals", "")
	require.Contains(t, string(refusals.raw), `"layer":"rate","ip_address":"192.0.2.8","code":"overloaded","count":1`)
}
