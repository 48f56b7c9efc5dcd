package api

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// BenchmarkLayers compares checkouts of a tenant with every layer of protection on with those of one
// with none, in turns: hostnames, networks, rates, known fingerprints only, registered programs, and the
// reviews for alerts. An operation is a checkout and its return with all layers. The ratios are of the
// time that it takes and of the whole process's CPU time; 1.15 is the most that is fine.
func BenchmarkLayers(b *testing.B) {
	plain, guarded := apitest.NewPool(b, 1_000_000, 0), apitest.NewPool(b, 1_000_000, 0)
	owner := guarded.NewSession(guarded.NewUser("owner", core.RoleOwner))
	fingerprint := []apitest.Header{{wire.HeaderHostname, "ws-1"}, {wire.HeaderFingerprint, "sha256:" + strings.Repeat("1", 64)}, {wire.HeaderBinary, testBinary}}
	guarded.Checkout("u", fingerprint...).Wants(b, 201, "")
	guarded.As(owner, "POST", "/api/v1/fingerprints/"+guarded.NewFingerprint()+"/block", "").Wants(b, 200, "")
	guarded.As(owner, "PATCH", "/api/v1/settings", `{"fingerprints":{"mode":"enforce"},
		"alerts":{"time_zone":"Europe/Berlin","business_hours":{"from":"00:00","to":"24:00","days":["sun","mon","tue","wed","thu","fri","sat"]}}}`).Wants(b, 200, "")
	keys := guarded.As(owner, "GET", "/api/v1/keys", "").Wants(b, 200, "").Body["items"].([]any)
	guarded.As(owner, "POST", fmt.Sprintf("/api/v1/keys/%s/restrictions", keys[0].(map[string]any)["key_id"]),
		`{"allowed_hostnames":["ws-1"],"allowed_ip_ranges":["127.0.0.0/8"],"checkouts_per_minute":1000000,"requests_per_hour":1000000}`).Wants(b, 200, "")

	client := &fasthttp.HostClient{Addr: apitest.Live.Edge}
	var request fasthttp.Request
	var response fasthttp.Response
	ask := func(p *apitest.Pool, path, body string, headers []apitest.Header) string {
		request.Reset()
		request.SetRequestURI("http://" + apitest.Live.Edge + path)
		request.Header.SetMethod("POST")
		request.SetHost(string(p.Tenant) + ".localhost")
		request.UseHostHeader = true
		request.Header.Set("Authorization", "Bearer "+p.Key)
		for _, h := range headers {
			request.Header.Set(h.Name, h.Value)
		}
		request.SetBodyString(body)
		require.NoError(b, client.Do(&request, &response))
		require.Less(b, response.StatusCode(), 300, "%s", response.Body())
		return string(response.Body())
	}
	const turn = 200
	round := func(p *apitest.Pool, headers []apitest.Header, reviewed bool) (took time.Duration, cpu float64) {
		began, used := time.Now(), cpuSeconds(b)
		for range turn {
			granted := ask(p, apitest.PathCheckout, `{"product_id":"cad","user":"alice@example.com"}`, headers)
			id, _, _ := strings.Cut(strings.TrimPrefix(granted, `{"lease_id":"`), `"`)
			ask(p, apitest.PathReturn, `{"lease_id":"`+id+`"}`, headers)
		}
		if reviewed {
			p.T = b
			p.Review()
		}
		return time.Since(began), cpuSeconds(b) - used
	}
	var took [2]time.Duration
	var cpu [2]float64
	for done := 0; b.Loop(); done++ {
		if done%turn != 0 {
			continue
		}
		for i, of := range []struct {
			p       *apitest.Pool
			headers []apitest.Header
		}{{plain, fingerprint[:1]}, {guarded, fingerprint}} {
			t, c := round(of.p, of.headers, i == 1)
			took[i], cpu[i] = took[i]+t, cpu[i]+c
		}
	}
	b.ReportMetric(float64(took[1])/float64(took[0]), "time-ratio")
	b.ReportMetric(cpu[1]/cpu[0], "cpu-ratio")
}

// cpuSeconds returns the CPU time used by the process.
func cpuSeconds(b *testing.B) float64 {
	var u syscall.Rusage
	require.NoError(b, syscall.Getrusage(syscall.RUSAGE_SELF, &u))
	return float64(u.Utime.Nano()+u.Stime.Nano()) / 1e9
}
