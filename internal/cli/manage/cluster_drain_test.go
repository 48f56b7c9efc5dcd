package manage

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

func TestDrain(t *testing.T) {
	nodes := clitest.StartNodes(t, 3, "--bootstrap-expect", "3", "--groups", "2")
	for _, n := range nodes {
		clitest.Becomes(t, "http://"+n.Admin+"/readyz", 200)
	}
	operate(t, nodes[0])
	drained := func(id string) bool {
		return strings.Contains(clitest.MustRun(t, "cluster", "status"), id+": drained.")
	}
	require.Contains(t, clitest.MustRun(t, "cluster", "drain", "n1", "--wait", "1m"), "stop it now")
	require.NotContains(t, clitest.MustRun(t, "cluster", "status"), "n1:leader")
	require.True(t, drained("n1"))
	_, _, refused := clitest.RunCommand(t, "cluster", "drain", "n2", "--wait", "1ms")
	require.Contains(t, refused, "don't stop n2 while n1 is drained, too: groups 0, 1, 2 would lose the majority")
	require.Contains(t, clitest.MustRun(t, "cluster", "drain", "n1", "--cancel"), "may lead")
	require.False(t, drained("n1"))
	require.Contains(t, clitest.MustRun(t, "cluster", "drain", "n2", "--wait", "1m"), "stop it now") // one of the two leads something
	require.NotContains(t, clitest.MustRun(t, "cluster", "status"), "n2:leader")
	nodes[1].Drain(t)
	code, _, errs := clitest.RunCommand(t, "cluster", "drain", "n3", "--wait", "1ms")
	require.Equal(t, cmdutil.ExitFailed, code)
	require.Regexp(t, "don't stop n3.*: groups 0, 1, 2 would lose the majority", errs)
	code, _, errs = clitest.RunCommand(t, "cluster", "drain", "n9")
	require.Equal(t, cmdutil.ExitFailed, code)
	require.Contains(t, errs, "there is no node n9")
	nodes[0].Drain(t)
	nodes[2].Drain(t)
}

func TestCallsEndWhenTheirNodeHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := &operator{Client: adminClient("http://n1", "", hangingNode{"n3"})}
		began := time.Now()
		_, err := o.drain(t.Context(), "n3", false, time.Second)
		require.ErrorIs(t, err, errNodeHangs)
		require.ErrorContains(t, err, `can't reach n3, whose state is "dead"`)
		require.Equal(t, time.Minute+probeInterval+probeTimeout, time.Since(began), "n1 was slow, and was waited for")
		_, err = o.fetchGroups(t.Context(), "http://n3", []uint32{0}, &countingStore{})
		require.ErrorIs(t, err, errNodeHangs, "a backup goes on to the next node")
	})
}

// hangingNode is a cluster in which one node answers nothing, and the others take a minute for the status.
type hangingNode struct{ host string }

func (h hangingNode) RoundTrip(r *http.Request) (*http.Response, error) {
	var answered <-chan time.Time
	if r.URL.Host != h.host {
		answered = time.After(map[string]time.Duration{"/v1/cluster": time.Minute}[r.URL.Path])
	}
	select {
	case <-r.Context().Done():
		return nil, context.Cause(r.Context())
	case <-answered:
		const status = `{"nodes":[{"id":"n3","state":"dead","admin":"http://n3"}]}`
		return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(status))}, nil
	}
}

func TestDrainWaitsForReplicasThatAreBehind(t *testing.T) {
	status := func(committed, atN3 int64) *clusterStatus {
		return &clusterStatus{Groups: []mgmt.Group{{ID: 1, Leader: new("n1"), CommitIndex: committed, Replicas: []mgmt.Replica{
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

func TestDrainWaitsForTheSuccessorsElection(t *testing.T) {
	const electing = "don't stop n1 yet: group 1 is electing a leader"
	led := ledGroups{}
	for i, step := range []struct {
		leader *string
		want   string
	}{{nil, ""}, {new("n2"), ""}, {nil, ""}, {new("n1"), ""}, {nil, electing}, {nil, electing}, {new("n2"), ""}} {
		require.Equal(t, step.want, led.electing("n1", &clusterStatus{Groups: []mgmt.Group{{ID: 1, Leader: step.leader}}}), i)
	}
}

func TestDrainAndStatusCountClocks(t *testing.T) {
	status := func(wrong ...string) *clusterStatus {
		s := &clusterStatus{wrongClocks: wrong, Groups: []mgmt.Group{{ID: 1, Leader: new("n2")}}}
		for _, id := range []string{"n1", "n2", "n3"} {
			s.Nodes = append(s.Nodes, mgmt.Node{ID: id, State: "alive"})
			s.Groups[0].Replicas = append(s.Groups[0].Replicas, mgmt.Replica{Node: id, Role: "follower"})
		}
		return s
	}
	needs := func(s *clusterStatus, node string) string { return s.needs(node, s) }
	require.Empty(t, needs(status("n3"), "n1"))
	require.Empty(t, needs(status("n3"), "n3"))
	require.Contains(t, needs(status("n3", "n1"), "n2"), "don't stop n2: group 1 would have no leader while the clock of n1 and n3 is off")
	require.Empty(t, needs(status("n3", "n1"), "n1"))
	require.Equal(t, []string{"One step from an outage: group 1. Only n2 has a clock that may lead."}, status("n1", "n3").troubles())
}
