package server

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
)

// TestRemovedGroup: if a group's folder and snapshots are gone, the log alone can't restore
// its state.
func TestRemovedGroup(t *testing.T) {
	nodes := clitest.StartNodes(t, 1, "--bootstrap-expect", "1", "--groups", "1", "--snapshot-entries", "5")
	n := nodes[0]
	folder := n.Args[4]
	clitest.Becomes(t, "http://"+n.HTTP+"/healthz", 200)
	token, err := os.ReadFile(filepath.Join(folder, "admin.token"))
	require.NoError(t, err)
	t.Setenv(cmdutil.AdminTokenEnv, string(token[:len(token)-1]))
	t.Setenv(cmdutil.AdminURLEnv, "http://"+n.Admin)
	for i := range 40 {
		clitest.MustRun(t, "tenant", "create", "--id", "acme-"+string(rune('a'+i%26))+string(rune('a'+i/26)), "--license", "cad", "--commit", "1", "--max-overage", "0")
	}
	require.Eventually(t, func() bool {
		s, _ := filepath.Glob(filepath.Join(folder, "snapshots", "1", "*", "meta.json"))
		return len(s) > 0
	}, time.Minute, 20*time.Millisecond)
	n.Drain(t)
	require.NoError(t, os.RemoveAll(filepath.Join(folder, "groups", "1")))
	require.NoError(t, os.RemoveAll(filepath.Join(folder, "snapshots", "1")))
	cmd := exec.CommandContext(t.Context(), os.Args[0], n.Args...)
	cmd.Env = append(os.Environ(), clitest.AsBinary+"=1")
	cmd.WaitDelay = time.Second
	time.AfterFunc(20*time.Second, func() { _ = cmd.Process.Kill() })
	out, err := cmd.CombinedOutput()
	require.Error(t, err)
	require.Contains(t, string(out), "its log begins at")
	require.NotContains(t, string(out), "goroutine ")
}

// TestStartBesideAGroupInTrouble: a starting node serves the groups that have a leader, even
// if others have none.
func TestStartBesideAGroupInTrouble(t *testing.T) {
	t.Parallel()
	nodes := clitest.StartNodes(t, 3, "--bootstrap-expect", "3", "--groups", "2", "--replicas", "1")
	for _, n := range nodes {
		clitest.Becomes(t, "http://"+n.Admin+"/readyz", 200)
	}
	nodes[1].Drain(t) // with the only replica of group 2
	nodes[2].Drain(t)
	nodes[2].Run(t)
	h := clitest.Becomes(t, "http://"+nodes[2].Admin+"/readyz", 200)
	require.Len(t, h.Warnings, 1)
	require.Contains(t, h.Warnings[0], "license group 2 has no leader")
	nodes[0].Drain(t)
	nodes[2].Drain(t)
}
