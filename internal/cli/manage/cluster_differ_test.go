package manage

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
)

// TestFoldersFromDifferentTimes puts n2 and n3 back from copies, and lets them give the ids of leases that n1
// knows to others. n1 ends when it comes back, and the operator is told.
func TestFoldersFromDifferentTimes(t *testing.T) {
	nodes := clitest.NewNodes(t, 3, "--bootstrap-expect", "3", "--groups", "1")
	for _, n := range nodes {
		n.Args = append(n.Args, "--join", nodes[1].Args[slices.Index(nodes[1].Args, "--gossip")+1]) // n1 is not always there
	}
	start := func(nodes []*clitest.TestNode) {
		for _, n := range nodes {
			n.Run(t)
		}
		for _, n := range nodes {
			clitest.Becomes(t, "http://"+n.Admin+"/readyz", 200)
		}
	}
	stop := func() {
		for _, n := range nodes {
			n.Drain(t)
		}
	}
	checkOut := func(user string, count int) {
		for i := range count {
			clitest.MustRun(t, "checkout", "--product", "cad", "--user", fmt.Sprint(user, i+1))
		}
	}
	start(nodes)
	operate(t, nodes[1])
	made := createdTenant{}
	require.NoError(t, json.Unmarshal([]byte(clitest.MustRun(t, "tenant", "create", "--id", "acme", "--license", "cad", "--commit", "20", "--max-overage", "0", "-o", "json")), &made))
	t.Setenv("LICENSE_SERVER_URL", "http://acme.localhost"+nodes[1].HTTP[strings.LastIndex(nodes[1].HTTP, ":"):])
	t.Setenv("LICENSE_API_KEY", made.APIKey)
	stop()
	copies := t.TempDir()
	require.NoError(t, os.CopyFS(copies, os.DirFS(filepath.Dir(nodes[0].Args[4]))))
	start(nodes)
	checkOut("late-", 8)
	stop()
	for _, n := range nodes[1:] {
		require.NoError(t, os.RemoveAll(n.Args[4]))
		require.NoError(t, os.Rename(filepath.Join(copies, n.Args[2]), n.Args[4]))
	}
	start(nodes[1:])
	checkOut("other-", 5)

	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	odd := exec.CommandContext(ctx, os.Args[0], nodes[0].Args...)
	odd.Env = append(os.Environ(), clitest.AsBinary+"=1")
	out, err := odd.CombinedOutput()
	require.EqualError(t, err, "exit status 1")
	require.Contains(t, string(out), "is from another time than those of n2, n3")
	status := clitest.MustRun(t, "cluster", "status")
	t.Log(string(out), status)
	require.Regexp(t, `Replicas differ: group.*From another time than the majority: n1\.`, status)
	require.Regexp(t, `cloudlicenses_replicas_differing\{group="\d"\} 1`, scrape(t, nodes[1]))

	require.NoError(t, os.RemoveAll(nodes[0].Args[4]))
	start(nodes[:1])
	require.Eventually(t, func() bool { return strings.Contains(clitest.MustRun(t, "cluster", "status"), "All is well") }, time.Minute, 50*time.Millisecond)
	require.Contains(t, clitest.MustRun(t, "checkout", "--product", "cad", "--user", "ann"), "lease-6 ")
	stop()
}

func scrape(t *testing.T, n *clitest.TestNode) string {
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+n.Admin+"/metrics", nil)
	require.NoError(t, err)
	req.Header.Set("Authorization", "Bearer "+os.Getenv(cmdutil.AdminTokenEnv))
	resp, err := http.DefaultClient.Do(req)
	require.NoError(t, err)
	defer func() { _ = resp.Body.Close() }()
	b, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	return string(b)
}
