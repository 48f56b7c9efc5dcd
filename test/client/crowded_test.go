//go:build linux

package client

import (
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// TestACrowdedLeaderGetsOnlyBusyConnections fills the room of a leader, and asks a follower.
func TestACrowdedLeaderGetsOnlyBusyConnections(t *testing.T) {
	t.Parallel()
	const files, room, direct, proxy = 400, 100, "127.0.0.1", "127.0.0.9"
	s := &servers{t: t, port: freePorts(t, nodes*portsOfNode), folder: t.TempDir()}
	for i := range nodes {
		s.processes[i] = startAs(t, "sh", "-c", `ulimit -n "$0" && exec "$@"`, strconv.Itoa(files), binary, "server", "--insecure",
			"--node-id", fmt.Sprint("n", i+1), "--data-dir", t.TempDir(), "--groups", "1", "--election-timeout", "2s", "--trusted-proxies", proxy+"/32",
			"--http", s.address(i, 0), "--admin", s.address(i, 1), "--raft", s.address(i, 2), "--gossip", s.address(i, 3),
			"--bootstrap-expect", strconv.Itoa(nodes), "--join", s.address(0, 3), "--join-token", "the-same-on-every-node")
	}
	for i := range nodes {
		s.ready[i] = s.processes[i].await()
	}
	key := s.tenant("acme", 100_000, 0)
	connection := func(from string) *http.Client {
		transport := &http.Transport{DialContext: apitest.DialerAt(t, from).DialContext}
		t.Cleanup(transport.CloseIdleConnections)
		return &http.Client{Transport: transport}
	}
	named := func(c *http.Client, node string, write bool) (leader string) {
		method, path, body := "GET", "/api/v1/licenses?consistency=linearizable", ""
		if write {
			method, path, body = "POST", "/api/v1/licenses/checkout", `{"product_id":"cad","user":"ann"}`
		}
		request, err := http.NewRequestWithContext(t.Context(), method, node+path, strings.NewReader(body))
		require.NoError(t, err)
		request.Host = "acme.localhost"
		request.Header.Set("Authorization", "Bearer "+key)
		response, err := c.Do(request)
		require.NoError(t, err)
		defer response.Body.Close()
		text, err := io.ReadAll(response.Body)
		require.NoError(t, err)
		require.Less(t, response.StatusCode, 300, "%s", text)
		return response.Header.Get("X-Leader")
	}
	once := func(node string, write bool) string {
		c := connection(direct)
		defer c.CloseIdleConnections()
		return named(c, node, write)
	}

	follower := "http://" + s.address(0, 0)
	if once(follower, true) == "" {
		follower = "http://" + s.address(1, 0)
	}
	leader := once(follower, true)
	require.NotEmpty(t, leader)
	require.Equal(t, leader, once(follower, false))
	require.Equal(t, leader, named(connection(proxy), follower, true))

	for range room + 1 {
		named(connection(direct), leader, true)
	}
	waitFor(t, time.Minute, "the follower to hear of it", func() bool { return once(follower, true) == "" })
	require.Empty(t, once(follower, false))
	busy, shared := connection(direct), connection(proxy)
	waitFor(t, time.Minute, "a busy connection to be sent on", func() bool { return named(busy, follower, true) == leader })
	for range 3 {
		require.Empty(t, named(shared, follower, true))
	}
}
