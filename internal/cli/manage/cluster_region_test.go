package manage

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
)

func TestRenameRegion(t *testing.T) {
	nodes := clitest.NewNodes(t, 3, "--groups", "1", "--bootstrap-expect", "3")
	start := func(some []*clitest.TestNode, flags ...string) {
		for _, n := range some {
			n.Run(t, flags...)
		}
		for _, n := range some {
			clitest.Becomes(t, "http://"+n.Admin+"/readyz", 200)
		}
	}
	says := func(line, want string) {
		require.Eventually(t, func() bool { return strings.Contains(clitest.Said(t, line), want) }, time.Minute, 50*time.Millisecond, "%s: %s", line, want)
	}
	start(nodes)
	nodes[0].AwaitLog(t, "--region is not set", 1)
	operate(t, nodes[0])
	clitest.MustRun(t, "tenant", "create", "--id", "acme")

	// Folders of earlier releases have no region, and take any.
	for _, n := range nodes {
		n.Drain(t)
		path := filepath.Join(n.Args[4], "node.json")
		clitest.WriteText(t, path, strings.Replace(clitest.ReadText(t, path), `,"region":"eu-central"`, "", 1))
	}
	start(nodes, "--region", "us-east")
	says("cluster status", "run 'cluster rename-region eu-central us-east'")
	for range 2 {
		clitest.MustRun(t, "cluster", "rename-region", "eu-central", "us-east")
	}
	says("tenant list", "us-east")
	require.Regexp(t, "^1 .*has no region moon", clitest.Said(t, "cluster rename-region moon mars"))
	require.Contains(t, clitest.Said(t, "cluster rename-region us-east a/b"), "must be a region")

	nodes[2].Drain(t)
	clitest.MustRun(t, "cluster", "rename-region", "us-east", "ohio")
	clitest.MustRun(t, "tenant", "create", "--id", "bolt")
	_, offered := clitest.Ask(t, "http://"+nodes[0].HTTP, "localhost", "GET", "/api/v1/regions", "", "")
	require.Equal(t, []any{"ohio"}, offered["items"])
	start(nodes[2:], "--region", "us-east")
	nodes[2].AwaitLog(t, "region has been renamed", 1)
	require.NotContains(t, clitest.MustRun(t, "cluster", "status"), "outside its region")
	require.Regexp(t, `1 +ohio +n1 n2 n3 +2\n`, clitest.MustRun(t, "cluster", "groups"))
	for _, n := range nodes {
		n.Drain(t)
	}
}
