package agent

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestPanicsAreAnsweredAndLogged(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		var log journal
		logged := func(function string) {
			require.Regexp(t, `ERROR msg="recovered from a panic".*stack=.*`+function, strings.Join(log.news(), ""))
		}
		s.allot("lease-1", 2, time.Hour)
		relay := NewRelay(tenantURL, nil, time.Minute, log.logger()) // without a transport, sending panics
		d := &door{t: t, handler: NewServer(relay, false, log.logger()).Handler}
		for _, body := range []string{oneSeat, seat(`"wait_seconds":1`)} { // sent by a goroutine, and by the handler
			require.Equal(t, "internal", d.do(500, opCheckout, body).text("code"))
			logged("roundTrip")
		}

		relay.up.transport = s.door
		lease := s.do(201, opCheckout, oneSeat)
		broken := &call{who: caller{key: "key"}, process: func() context.Context { panic("broken") }}
		require.Equal(t, 500, relay.start(t.Context(), broken, &operation{kind: opHeartbeat, fields: parsed([]byte(about(lease)))})().status)
		logged("adopt")
		d.do(201, opCheckout, oneSeat)
	})
}

func TestPanicOfACommand(t *testing.T) {
	var log journal
	server, listener, err := Control{Dir: t.TempDir()}.Listen(&Site{log: log.logger()}) // it has no clock
	require.NoError(t, err)
	defer listener.Close()
	w := httptest.NewRecorder()
	server.Handler.ServeHTTP(w, httptest.NewRequest(http.MethodPost, "/settle", strings.NewReader("{}")))
	require.Equal(t, 500, w.Code)
	require.Contains(t, log.lines[0], "(*Site).settle")
}

func TestBackgroundWorkSurvivesPanics(t *testing.T) {
	inBubble(t, func(t *testing.T, _ *testSite) {
		var log journal
		relay := NewRelay(tenantURL, nil, time.Minute, log.logger()) // without a transport, sending panics
		relay.leases["broken"] = nil
		defer serve(t, relay).stop()
		defer serve(t, &Site{log: log.logger(), queue: []*ticket{nil}}).stop()
		process, end := context.WithCancel(t.Context())
		onEnd(log.logger(), process, func() { panic("broken") })
		end()

		after(4 * sweepEvery)
		relay.mu.Lock()
		clear(relay.leases)
		relay.mu.Unlock()
		logged := strings.Join(log.news(), "")
		require.Contains(t, logged, "job=keys")
		require.Contains(t, logged, `job="process end"`)
		require.Equal(t, 4, strings.Count(logged, "job=sweep"), "each sweep is started again")
	})
}
