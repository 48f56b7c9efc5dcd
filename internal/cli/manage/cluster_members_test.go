package manage

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
)

// TestMembers lets a cluster of one node grow to four, spreads its groups, and removes a node that is lost.
func TestMembers(t *testing.T) {
	nodes := clitest.NewNodes(t, 4, "--groups", "2")
	nodes[0].Run(t, "--bootstrap-expect", "1")
	clitest.Becomes(t, "http://"+nodes[0].Admin+"/readyz", 200)
	operate(t, nodes[0])
	for _, n := range nodes[1:] {
		n.Run(t)
		clitest.Becomes(t, "http://"+n.Admin+"/readyz", 200)
	}
	// After ten seconds groups get replicas by themselves, so on a slow machine there may be less to plan.
	require.Regexp(t, "^GROUP +FROM +TO\n|nothing has to move", clitest.MustRun(t, "cluster", "rebalance", "--dry-run"))
	require.Eventually(t, func() bool {
		return strings.Contains(clitest.MustRun(t, "cluster", "rebalance"), "nothing has to move") && strings.Contains(clitest.MustRun(t, "cluster", "status"), "All is well")
	}, time.Minute, 50*time.Millisecond)
	status := clitest.MustRun(t, "cluster", "status")
	for _, group := range []string{"1 ", "2 "} {
		require.Regexp(t, `(?m)^`+group+`.*:(leader|follower).*:(leader|follower).*:(leader|follower)`, status)
	}

	nodes[3].Drain(t)
	require.Contains(t, clitest.MustRun(t, "cluster", "remove", "n4"), "n4 has left the cluster.")
	require.NotContains(t, clitest.MustRun(t, "cluster", "status"), "n4")
	require.Contains(t, clitest.MustRun(t, "cluster", "audit"), "cluster.remove")
	nodes[2].Drain(t)
	require.Eventually(t, func() bool {
		return regexp.MustCompile(`(?m)^n3 +left`).MatchString(clitest.MustRun(t, "cluster", "status"))
	}, time.Minute, 50*time.Millisecond)
	_, _, refused := clitest.RunCommand(t, "cluster", "add-group")
	require.Contains(t, refused, "too few replicas (1) while these nodes are away: n3")
	for node, problem := range map[string]string{
		"n9": "the cluster has no node n9",
		"n2": "without n2, these groups would have no majority: 0, 1, 2",
	} {
		code, _, errs := clitest.RunCommand(t, "cluster", "remove", node)
		require.Equal(t, cmdutil.ExitFailed, code)
		require.Contains(t, errs, problem)
	}
	code, _, errs := clitest.RunCommand(t, "cluster", "remove", "n3", "--wait", "1ms")
	if code != 0 { // it goes on without the command
		require.Contains(t, errs, "n3")
	}
	require.Eventually(t, func() bool { return !strings.Contains(clitest.MustRun(t, "cluster", "status"), "n3") }, time.Minute, 50*time.Millisecond)
	nodes[1].Drain(t)
	nodes[0].Drain(t)
}
