package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// TestRemovedGroup: if a group's folder and snapshots are gone, the log alone can't restore
// its state.
func TestRemovedGroup(t *testing.T) {
	nodes := startNodes(t, 1, "--bootstrap-expect", "1", "--groups", "1", "--snapshot-entries", "5")
	n := nodes[0]
	folder := n.args[4]
	becomes(t, "http://"+n.http+"/healthz", 200)
	token, err := os.ReadFile(filepath.Join(folder, "admin.token"))
	require.NoError(t, err)
	t.Setenv(adminTokenEnv, string(token[:len(token)-1]))
	t.Setenv(adminURLEnv, "http://"+n.admin)
	for i := range 40 {
		mustRun(t, "tenant", "create", "--id", "acme-"+string(rune('a'+i%26))+string(rune('a'+i/26)), "--license", "cad", "--commit", "1", "--max-overage", "0")
	}
	require.Eventually(t, func() bool {
		s, _ := filepath.Glob(filepath.Join(folder, "snapshots", "1", "*", "meta.json"))
		return len(s) > 0
	}, time.Minute, 20*time.Millisecond)
	n.drain(t)
	require.NoError(t, os.RemoveAll(filepath.Join(folder, "groups", "1")))
	require.NoError(t, os.RemoveAll(filepath.Join(folder, "snapshots", "1")))
	cmd := exec.CommandContext(t.Context(), os.Args[0], n.args...)
	cmd.Env = append(os.Environ(), asBinary+"=1")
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
	nodes := startNodes(t, 3, "--bootstrap-expect", "3", "--groups", "2", "--replicas", "1")
	for _, n := range nodes {
		becomes(t, "http://"+n.admin+"/readyz", 200)
	}
	nodes[1].drain(t) // with the only replica of group 2
	nodes[2].drain(t)
	nodes[2].run(t)
	h := becomes(t, "http://"+nodes[2].admin+"/readyz", 200)
	require.Len(t, h.Warnings, 1)
	require.Contains(t, h.Warnings[0], "license group 2 has no leader")
	nodes[0].drain(t)
	nodes[2].drain(t)
}
