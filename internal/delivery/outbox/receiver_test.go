package outbox

import (
	"errors"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
)

// TestReceiverThatIsDown checks that the log names the receiver's owner, once for all
// attempts, and only the host of its URL.
func TestReceiverThatIsDown(t *testing.T) {
	g := newGroup(t)
	down := newHook(t, func(_ int, w http.ResponseWriter) { w.WriteHeader(http.StatusServiceUnavailable) })
	g.endpoint("wh-1", down.URL+"/canary-path?key=canary-key")
	l := g.leader(nil)
	g.events(1)
	require.Eventually(t, func() bool { return len(down.received()) >= 2 }, 10*time.Second, time.Millisecond)
	refusing := newHook(t, nil)
	g.endpoint("wh-2", refusing.URL+"/canary-path?key=canary-key")
	refusing.Close()
	g.events(2)
	require.Eventually(t, func() bool {
		return slices.ContainsFunc(g.deliveries(), func(o license.Outgoing) bool { return o.EndpointID == "wh-2" && o.Attempts > 0 })
	}, 10*time.Second, time.Millisecond)
	l.stop()
	var warned []string
	for line := range strings.Lines(l.log.String()) {
		if strings.Contains(line, "level=WARN") && strings.Contains(line, "a delivery has not arrived") {
			warned = append(warned, line)
		}
	}
	require.Len(t, warned, 2)
	require.Contains(t, warned[1], "host="+strings.TrimPrefix(refusing.URL, "http://")+" ")
	require.Contains(t, warned[1], "connection refused")
	require.Contains(t, warned[0], "tenant=acme ")
	require.Contains(t, warned[0], "host="+strings.TrimPrefix(down.URL, "http://")+" ")
	require.Contains(t, warned[0], "status=503")
	require.NotContains(t, l.log.String(), "canary")
}

func TestWhichFailuresAreWarnedOf(t *testing.T) {
	var log strings.Builder
	d := New(Config{Logger: slog.New(slog.NewTextHandler(&log, nil))})
	defer d.Close(t.Context())
	g := newDrain(d, nil, testGroup)
	tell := func(tenant, endpoint string, result notify.Result, why string) string {
		log.Reset()
		g.tell(&license.Delivery{URL: "https://hook.example/path", Outgoing: license.Outgoing{
			Sequence: 5, TenantID: core.TenantID(tenant), EndpointID: core.EndpointID(endpoint), Kind: "user.created",
		}}, 2, notify.Outcome{Result: result, Status: 503, Err: errors.New(why)})
		return log.String()
	}
	require.Contains(t, tell("acme", "wh-1", notify.Retry, "not\nnow"), `level=WARN msg="a delivery has not arrived" group=7 sequence=5 tenant=acme `+
		`kind=user.created endpoint=wh-1 host=hook.example attempt=2 result=retry status=503 error="not now"`)
	for i, c := range []struct {
		tenant, endpoint string
		result           notify.Result
		why              string
		warns            bool
	}{
		{"acme", "wh-1", notify.Retry, "another reason", false},
		{"bmw", "wh-1", notify.Retry, "", true},
		{"acme", "wh-2", notify.Retry, "", true},
		{"acme", "wh-1", notify.Failed, "", true},
		{"acme", "wh-1", notify.Delivered, "", false},
		{"acme", "wh-1", notify.Retry, "", true},
		{"acme", "", notify.Retry, "busy at 10:15", true},
		{"bmw", "", notify.Retry, "busy at 11:20h", false},
		{"acme", "", notify.Retry, "full at 10:15", true},
	} {
		require.Equal(t, c.warns, tell(c.tenant, c.endpoint, c.result, c.why) != "", i)
	}
	require.EqualValues(t, 5, testutil.ToFloat64(d.metrics.attempts.WithLabelValues("webhook", "retry")))
}

// TestComplaints checks that the same complaint comes once an hour, or once it has been mended.
func TestComplaints(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c complaints
		require.True(t, c.begin("a"))
		time.Sleep(time.Hour - time.Second)
		require.False(t, c.begin("a"))
		require.True(t, c.begin("b"))
		time.Sleep(time.Second)
		require.True(t, c.begin("a"))
		require.False(t, c.begin("a"))
		require.Len(t, c.last, 2)
		time.Sleep(complaintInterval)
		require.True(t, c.begin("b"))
		require.Len(t, c.last, 1, "who complained long ago may be gone")
		c.end("b")
		require.True(t, c.begin("b"))
	})
}
