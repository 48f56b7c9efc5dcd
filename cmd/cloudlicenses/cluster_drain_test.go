package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDrain(t *testing.T) {
	nodes := startNodes(t, 3, "--bootstrap-expect", "3", "--groups", "2")
	for _, n := range nodes {
		becomes(t, "http://"+n.admin+"/readyz", 200)
	}
	operate(t, nodes[0])
	drained := func(id string) bool { return strings.Contains(mustRun(t, "cluster", "status"), id+": drained.") }
	require.Contains(t, mustRun(t, "cluster", "drain", "n1", "--wait", "1m"), "stop it now")
	require.NotContains(t, mustRun(t, "cluster", "status"), "n1:leader")
	require.True(t, drained("n1"))
	_, _, refused := runCommand(t, "cluster", "drain", "n2", "--wait", "1ms")
	require.Contains(t, refused, "don't stop n2 while n1 is drained, too: groups 0, 1, 2 would lose the majority")
	require.Contains(t, mustRun(t, "cluster", "drain", "n1", "--cancel"), "may lead")
	require.False(t, drained("n1"))
	require.Contains(t, mustRun(t, "cluster", "drain", "n2", "--wait", "1m"), "stop it now") // one of the two leads something
	require.NotContains(t, mustRun(t, "cluster", "status"), "n2:leader")
	nodes[1].drain(t)
	code, _, errs := runCommand(t, "cluster", "drain", "n3", "--wait", "1ms")
	require.Equal(t, exitFailed, code)
	require.Regexp(t, "don't stop n3.*: groups 0, 1, 2 would lose the majority", errs)
	code, _, errs = runCommand(t, "cluster", "drain", "n9")
	require.Equal(t, exitFailed, code)
	require.Contains(t, errs, "there is no node n9")
	nodes[0].drain(t)
	nodes[2].drain(t)
}

func TestDrainWaitsForReplicasThatAreBehind(t *testing.T) {
	status := func(committed, atN3 uint64) *clusterStatus {
		return &clusterStatus{Groups: []groupStatus{{ID: 1, Leader: new("n1"), CommitIndex: committed, Replicas: []replicaStatus{
			{Node: "n1", Role: "leader", AppliedIndex: committed},
			{Node: "n2", Role: "follower", AppliedIndex: committed - 1},
			{Node: "n3", Role: "follower", AppliedIndex: atN3},
		}}}}
	}
	earlier := status(900, 10)
	require.Equal(t, "don't stop n2 yet: replicas are still catching up (group 1 on n3)", status(1000, 899).needs("n2", earlier))
	require.Empty(t, status(1000, 899).needs("n3", earlier), "the one that lags may be stopped")
	require.Empty(t, status(1000, 900).needs("n2", earlier))
}
