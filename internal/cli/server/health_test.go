package server

import (
	"net"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
)

// A node that has not joined its cluster refuses connections on its public port, so that
// clients turn to another node at once. If that takes long, it answers with the reason.
func TestStartingNodeRefusesConnections(t *testing.T) {
	t.Parallel()
	n := clitest.StartNodes(t, 1, "--bootstrap-expect", "2")[0]
	clitest.Becomes(t, "http://"+n.Admin+"/healthz", 200)
	_, err := net.Dial("tcp", n.HTTP)
	require.ErrorIs(t, err, syscall.ECONNREFUSED)
	code, _, errs := clitest.RunCommand(t, "server", "--node-id", "n2", "--data-dir", t.TempDir(), "--bootstrap-expect", "1", "--insecure", "--http", n.HTTP,
		"--raft", "127.0.0.1:0", "--gossip", "127.0.0.1:0")
	require.Equal(t, cmdutil.ExitFailed, code)
	require.Contains(t, errs, "is in use: --http", "the port is taken all the same")

	h := clitest.Becomes(t, "http://"+n.HTTP+"/healthz", 503)
	require.Equal(t, []string{"the node has not joined its cluster yet"}, h.Reasons)
	n.Drain(t)
	_, err = net.Dial("tcp", n.HTTP)
	require.ErrorIs(t, err, syscall.ECONNREFUSED)
}

// Load balancers are told about the node that they ask, not about every group: group i has its
// only replica on node i.
func TestHealthIsTheNodesOwn(t *testing.T) {
	t.Parallel()
	nodes := clitest.StartNodes(t, 3, "--bootstrap-expect", "3", "--groups", "2", "--replicas", "1")
	for _, n := range nodes {
		require.Empty(t, clitest.Becomes(t, "http://"+n.Admin+"/readyz", 200).Warnings)
		require.Equal(t, 200, clitest.AskHealth("http://"+n.HTTP+"/healthz").Code, "its public port is open by then")
	}
	nodes[0].Drain(t)
	for _, n := range nodes[1:] {
		require.Equal(t, 200, clitest.AskHealth("http://"+n.HTTP+"/healthz").Code)
		require.Eventually(t, func() bool {
			h := clitest.AskHealth("http://" + n.Admin + "/readyz")
			return h.Code == 200 && len(h.Warnings) == 1 &&
				h.Warnings[0] == "license group 1 has no leader: it has 0 of 1 replicas and needs 1; n1 was stopped"
		}, time.Minute, 20*time.Millisecond, "%v", clitest.AskHealth("http://"+n.Admin+"/readyz"))
	}
	nodes[1].Drain(t)
	last := nodes[2]
	h := clitest.Becomes(t, "http://"+last.HTTP+"/healthz", 503)
	require.Equal(t, []string{"no license group has a leader that this node reaches"}, h.Reasons)
	for _, reason := range []string{
		"directory group 0 has no leader: it has 1 of 3 replicas and needs 2; n1 was stopped; n2 was stopped",
		"license group 2 has no leader: it has 0 of 1 replicas and needs 1; n2 was stopped",
	} {
		require.Eventually(t, func() bool {
			h = clitest.AskHealth("http://" + last.Admin + "/readyz")
			return h.Code == 503 && slices.Contains(h.Reasons, reason)
		}, time.Minute, 20*time.Millisecond, "%v", h)
	}
	last.Drain(t)
}

// TestFormingSaysWhatIsMissing: nodes for a new cluster, replicas for a restarted one.
func TestFormingSaysWhatIsMissing(t *testing.T) {
	t.Parallel()
	says := func(n *clitest.TestNode, what string) {
		t.Helper()
		require.Eventually(t, func() bool { return strings.Contains(n.Stderr.String(), what) }, time.Minute, 50*time.Millisecond, "%s", n.Stderr)
	}
	nodes := clitest.StartNodes(t, 2, "--bootstrap-expect", "3", "--groups", "1")
	says(nodes[1], "2 of 3 nodes have met")
	for _, n := range nodes {
		n.Drain(t)
	}

	nodes = clitest.StartNodes(t, 3, "--bootstrap-expect", "3", "--groups", "1")
	for _, n := range nodes {
		clitest.Becomes(t, "http://"+n.HTTP+"/healthz", 200)
	}
	for _, n := range nodes {
		n.Drain(t)
	}
	for _, n := range nodes[1:] {
		require.NoError(t, os.RemoveAll(n.Args[4]))
	}
	for _, n := range nodes {
		n.Run(t)
	}
	for _, n := range nodes {
		says(n, "license group 1 has no leader: it has 1 of 3 replicas and needs 2; n2 runs, but its replica does not answer")
	}
	for _, n := range nodes {
		n.Drain(t)
	}
}
