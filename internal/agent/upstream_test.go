package agent

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestTransportForAServer(t *testing.T) {
	proxy := func(*http.Request) (*url.URL, error) { return nil, errors.New("by the proxy") }
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, `{}`) }))
	defer server.Close()
	local, err := ParseServerURL(strings.Replace(server.URL, "127.0.0.1", "acme.LOCALHOST", 1))
	require.NoError(t, err)
	up := newUpstream(local, ForServer(&http.Transport{Proxy: proxy}), nil)
	require.Equal(t, "200", up.do(t.Context(), "GET", pathJWKS, http.Header{}, nil, time.Minute).outcome())

	up = newUpstream(&url.URL{Scheme: "https", Host: "acme.example.com"}, up.transport, nil)
	require.Contains(t, up.do(t.Context(), "GET", pathJWKS, http.Header{}, nil, time.Minute).body.text("detail"), "by the proxy")
}

func TestGatheredCallsAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		up, who, op := newUpstream(tenantURL, nil, nil), caller{}, &operation{kind: opReturn}
		up.gathered[who] = nil // a request is on its way
		var last <-chan reply
		for range 20_000 {
			last = up.send(who, op)
		}
		require.Empty(t, last)
		require.Equal(t, "503 overloaded", (<-up.send(who, op)).outcome())
		time.Sleep(6 * time.Second)
		require.Len(t, up.next(who), 1000)
		require.Len(t, up.gathered[who], 19_000)
		time.Sleep(time.Millisecond)
		require.Empty(t, up.next(who))
		require.Equal(t, "503 no_leader", (<-last).outcome())
		require.Empty(t, up.gathered)

		const room = 1<<20 - len(`{"operations":[,,]}`)
		for _, size := range []int{1000, room - 1000, 1000, room - 998, 1 << 21} {
			up.gathered[who] = append(up.gathered[who], &pending{item: make([]byte, size), since: time.Now()})
		}
		for _, want := range []int{2, 1, 1, 1, 0} {
			require.Len(t, up.next(who), want)
		}
	})
}

// The replies of a batch are awaited in turn, so some are picked up late.
func TestReplyInTimeCountsLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for range 20 {
			wait := within(quiet, time.Second, func() reply { return reply{status: http.StatusOK} }, nil)
			time.Sleep(2 * time.Second)
			require.Equal(t, "200", wait().outcome())
		}
	})
}
