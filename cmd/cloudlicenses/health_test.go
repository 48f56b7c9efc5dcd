package main

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/freeport"
)

// freeAddress is an address of this machine that nobody listens on.
func freeAddress(t *testing.T) string {
	t.Helper()
	address, err := freeport.Addr()
	require.NoError(t, err)
	return address
}

// testNode is a node that runs in the test's process, with what it was started by.
type testNode struct {
	*running
	args        []string
	http, admin string
}

// startNodes starts the nodes of one cluster, each with more.
func startNodes(t *testing.T, count int, more ...string) []*testNode {
	t.Helper()
	nodes := newNodes(t, count, more...)
	for _, n := range nodes {
		n.run(t)
	}
	return nodes
}

// newNodes returns the nodes of one cluster, which don't run yet.
func newNodes(t *testing.T, count int, more ...string) []*testNode {
	t.Helper()
	dir, seed := t.TempDir(), freeAddress(t)
	nodes := make([]*testNode, count)
	for i := range nodes {
		gossip := seed
		if i > 0 {
			gossip = freeAddress(t)
		}
		id := fmt.Sprintf("n%d", i+1)
		n := &testNode{http: freeAddress(t), admin: freeAddress(t)}
		n.args = append([]string{
			"server", "--node-id", id, "--data-dir", filepath.Join(dir, id), "--insecure", "--join", seed,
			"--http", n.http, "--admin", n.admin, "--raft", freeAddress(t), "--gossip", gossip,
		}, more...)
		nodes[i] = n
	}
	return nodes
}

func (n *testNode) run(t *testing.T, more ...string) {
	n.running = start(t, slices.Concat(n.args, more)...)
}

// health is what /readyz or /healthz replies.
type health struct {
	code              int // 0: no answer
	Status            string
	Reasons, Warnings []string
}

func askHealth(url string) (h health) {
	client := http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	resp, err := client.Get(url)
	if err != nil {
		return h
	}
	defer func() { _ = resp.Body.Close() }()
	if json.NewDecoder(resp.Body).Decode(&h) == nil {
		h.code = resp.StatusCode
	}
	return h
}

// becomes waits until a health address replies with a status code.
func becomes(t *testing.T, url string, code int) (h health) {
	t.Helper()
	require.Eventually(t, func() bool { h = askHealth(url); return h.code == code }, time.Minute, 20*time.Millisecond, "%s: want %d", url, code)
	return h
}

// A node that has not joined its cluster refuses connections on its public port, so that
// clients turn to another node at once. If that takes long, it answers with the reason.
func TestStartingNodeRefusesConnections(t *testing.T) {
	t.Parallel()
	n := startNodes(t, 1, "--bootstrap-expect", "2")[0]
	becomes(t, "http://"+n.admin+"/healthz", 200)
	_, err := net.Dial("tcp", n.http)
	require.ErrorIs(t, err, syscall.ECONNREFUSED)
	code, _, errs := runCommand(t, "server", "--node-id", "n2", "--data-dir", t.TempDir(), "--bootstrap-expect", "1", "--insecure", "--http", n.http,
		"--raft", "127.0.0.1:0", "--gossip", "127.0.0.1:0")
	require.Equal(t, exitFailed, code)
	require.Contains(t, errs, "is in use: --http", "the port is taken all the same")

	h := becomes(t, "http://"+n.http+"/healthz", 503)
	require.Equal(t, []string{"the node has not joined its cluster yet"}, h.Reasons)
	n.drain(t)
	_, err = net.Dial("tcp", n.http)
	require.ErrorIs(t, err, syscall.ECONNREFUSED)
}

// Load balancers are told about the node that they ask, not about every group: group i has its
// only replica on node i.
func TestHealthIsTheNodesOwn(t *testing.T) {
	t.Parallel()
	nodes := startNodes(t, 3, "--bootstrap-expect", "3", "--groups", "2", "--replicas", "1")
	for _, n := range nodes {
		require.Empty(t, becomes(t, "http://"+n.admin+"/readyz", 200).Warnings)
		require.Equal(t, 200, askHealth("http://"+n.http+"/healthz").code, "its public port is open by then")
	}
	nodes[0].drain(t)
	for _, n := range nodes[1:] {
		require.Equal(t, 200, askHealth("http://"+n.http+"/healthz").code)
		require.Eventually(t, func() bool {
			h := askHealth("http://" + n.admin + "/readyz")
			return h.code == 200 && len(h.Warnings) == 1 &&
				h.Warnings[0] == "license group 1 has no leader: it has 0 of 1 replicas and needs 1; n1 was stopped"
		}, time.Minute, 20*time.Millisecond, "%v", askHealth("http://"+n.admin+"/readyz"))
	}
	nodes[1].drain(t)
	last := nodes[2]
	h := becomes(t, "http://"+last.http+"/healthz", 503)
	require.Equal(t, []string{"no license group has a leader that this node reaches"}, h.Reasons)
	for _, reason := range []string{
		"directory group 0 has no leader: it has 1 of 3 replicas and needs 2; n1 was stopped; n2 was stopped",
		"license group 2 has no leader: it has 0 of 1 replicas and needs 1; n2 was stopped",
	} {
		require.Eventually(t, func() bool {
			h = askHealth("http://" + last.admin + "/readyz")
			return h.code == 503 && slices.Contains(h.Reasons, reason)
		}, time.Minute, 20*time.Millisecond, "%v", h)
	}
	last.drain(t)
}

// TestFormingSaysWhatIsMissing: nodes for a new cluster, replicas for a restarted one.
func TestFormingSaysWhatIsMissing(t *testing.T) {
	t.Parallel()
	says := func(n *testNode, what string) {
		t.Helper()
		require.Eventually(t, func() bool { return strings.Contains(n.stderr.String(), what) }, time.Minute, 50*time.Millisecond, "%s", n.stderr)
	}
	nodes := startNodes(t, 2, "--bootstrap-expect", "3", "--groups", "1")
	says(nodes[1], "2 of 3 nodes have met")
	for _, n := range nodes {
		n.drain(t)
	}

	nodes = startNodes(t, 3, "--bootstrap-expect", "3", "--groups", "1")
	for _, n := range nodes {
		becomes(t, "http://"+n.http+"/healthz", 200)
	}
	for _, n := range nodes {
		n.drain(t)
	}
	for _, n := range nodes[1:] {
		require.NoError(t, os.RemoveAll(n.args[4]))
	}
	for _, n := range nodes {
		n.run(t)
	}
	for _, n := range nodes {
		says(n, "license group 1 has no leader: it has 1 of 3 replicas and needs 2; n2 runs, but its replica does not answer")
	}
	for _, n := range nodes {
		n.drain(t)
	}
}
