package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// TestRecover loses the disks of two of three nodes. The third one becomes a new cluster, which the others
// join with empty folders.
func TestRecover(t *testing.T) {
	nodes := startNodes(t, 3, "--bootstrap-expect", "3", "--groups", "2")
	for _, n := range nodes {
		becomes(t, "http://"+n.admin+"/readyz", 200)
	}
	left, folder := nodes[0], nodes[0].args[4]
	operate(t, left)
	made := createdTenant{}
	require.NoError(t, json.Unmarshal([]byte(mustRun(t, "tenant", "create", "--id", "acme", "--license", "cad", "--commit", "2", "--max-overage", "0", "-o", "json")), &made))
	serve := func(n *testNode) {
		t.Setenv("LICENSE_SERVER_URL", "http://acme.localhost"+n.http[strings.LastIndex(n.http, ":"):])
	}
	serve(left)
	t.Setenv("LICENSE_API_KEY", made.APIKey)
	require.Contains(t, mustRun(t, "checkout", "--product", "cad", "--user", "ann"), "lease-1 ")
	require.Regexp(t, "^1 .*a node runs on the data folder .* copy it before", said(t, "cluster recover --data-dir "+folder))
	for _, n := range nodes {
		n.drain(t)
	}
	for _, n := range nodes[1:] {
		require.NoError(t, os.RemoveAll(n.args[4]))
	}

	id := strings.TrimSpace(readText(t, filepath.Join(folder, "cluster.id")))
	shown := mustRun(t, "cluster", "recover", "--data-dir", folder)
	require.Contains(t, shown, "--confirm "+id)
	require.Contains(t, shown, time.Now().UTC().Format(time.DateOnly))
	code, _, errs := runCommand(t, "cluster", "recover", "--data-dir", folder, "--confirm", "other")
	require.Equal(t, exitUsage, code, errs)
	misused(t, "cluster recover --unsafe --confirm other --data-dir "+folder, "is not the cluster's ID")
	require.Contains(t, mustRun(t, "cluster", "recover", "--data-dir", folder, "--confirm", id), "the new cluster")
	require.Contains(t, mustRun(t, "cluster", "recover", "--data-dir", folder, "--unsafe"), "the new cluster", "it can be repeated")

	left.run(t)
	becomes(t, "http://"+left.admin+"/readyz", 200)
	require.NotEqual(t, id, strings.TrimSpace(readText(t, filepath.Join(folder, "cluster.id"))))
	mustRun(t, "return", "lease-1")
	require.Contains(t, mustRun(t, "checkout", "--product", "cad", "--user", "bob"), "lease-2000000001 ", "other nodes may have given lease-2")
	require.Regexp(t, "cluster.succeed +success +"+id, mustRun(t, "cluster", "audit"))
	nodes[1].run(t)
	nodes[2].run(t)
	require.Eventually(t, func() bool {
		status := mustRun(t, "cluster", "status")
		return strings.Count(status, "n2:follower") == 3 && strings.Count(status, "n3:follower") == 3
	}, time.Minute, 50*time.Millisecond)
	left.drain(t)
	serve(nodes[1])
	mustRun(t, "return", "lease-2000000001")
	nodes[1].drain(t)
	nodes[2].drain(t)
}

// operate makes commands speak to a node.
func operate(t *testing.T, n *testNode) {
	t.Helper()
	t.Setenv(adminTokenEnv, strings.TrimSpace(readText(t, filepath.Join(n.args[4], "admin.token"))))
	t.Setenv(adminURLEnv, "http://"+n.admin)
}

func readText(t *testing.T, path string) string {
	t.Helper()
	b, err := os.ReadFile(path)
	require.NoError(t, err)
	return string(b)
}
