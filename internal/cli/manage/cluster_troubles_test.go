package manage

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

func TestDifference(t *testing.T) {
	for replicas, want := range map[string]string{
		"n1: n2: n3:":                "",
		"n1:n2,n3 n2:n1 n3:n1":       "From another time than the majority: n1.",
		"n1:n2 n2:n1 n3:":            "no majority agrees: %s. Data folders from different times: n1 from n2.",
		"n1:n2,n3 n2:n1,n3 n3:n1,n2": "no majority agrees: %s. Data folders from different times: n1 from n2, n1 from n3, n2 from n3.",
		"n1:n3,n4,n5 n2:n3,n4,n5 n3:n1,n2 n4:n1,n2 n5:n1,n2": "From another time than the majority: n1, n2.",
	} {
		var g mgmt.Group
		for r := range strings.FieldsSeq(replicas) {
			node, others, _ := strings.Cut(r, ":")
			g.Replicas = append(g.Replicas, mgmt.Replica{Node: node, DiffersFrom: strings.Fields(strings.ReplaceAll(others, ",", " "))})
		}
		require.Contains(t, difference(&g, nil), want)
		require.Equal(t, want == "", difference(&g, nil) == "")
		require.Equal(t, want != "", strings.Contains(difference(&g, []string{"n1"}), "than the majority: n1"), "if another group has outvoted n1")
	}
}

func TestTroubles(t *testing.T) {
	// Each group is its leader, or -, and then its replicas; a replica in capitals does
	// not answer, and one with a + is a learner.
	for _, c := range []struct {
		nodes, groups string
		want          []string
	}{
		{"n1 n2 n3", "n1:n1,n2,n3 n2:n1,n2,n3", []string{"All is well: nodes 3, groups 2."}},
		{"n1 n2 n3=dead", "n1:n1,n2,N3 n2:n1,n2,N3", []string{
			"One step from an outage: groups 0, 1. Missing: n3 (dead since T). Start it, or a node with its ID and an empty data folder, with --join and without --bootstrap-expect 1.",
		}},
		{"n1 n2", "n1:n1,n2,N3", []string{
			"One step from an outage: group 0. Missing: n3 (does not answer). Start it, or a node with its ID and an empty data folder, with --join and without --bootstrap-expect 1.",
		}},
		{"n1 n2 n3", "n1:n1,n2,n3 n1:n1,n2,N3", []string{
			"One step from an outage: group 1. Missing: n3 (does not answer). Keep its data folder, and start it if it is stopped. If it runs, it may still be loading its groups: see its log.",
		}},
		{"n1 n2=left n3=dead", "-:n1,N2,N3", []string{
			"Without a majority: group 0. Its tenants can't check out. Missing: n2 (left since T), n3 (dead since T). Start them; if their data is lost, see 'cluster recover --help' and 'cluster restore --help'.",
		}},
		{"n1 n2 n3 n4 n5=dead", "n1:n1,n2,n3,n4,N5", []string{
			"Short of a replica: group 0. Missing: n5 (dead since T). Start it, or a node with its ID and an empty data folder, with --join and without --bootstrap-expect 1.",
		}},
		{"n1 n2 n3", "n1:n1,n2+,n3+", []string{"One step from an outage: group 0, until nodes that have just joined have copied the state."}},
		{"n1 n2 n3 n4", "n1:n1,n2,n3,n4+", []string{"All is well: nodes 4, groups 1."}},
		{"n1 n2", "n1:n1,n2,N4,N3", []string{
			"One step from an outage: group 0. Missing: n3 (does not answer), n4 (does not answer). Start it, or a node with its ID and an empty data folder, with --join and without --bootstrap-expect 1.",
		}},
		{"n1 n2", "n1:n1,n2", []string{"On two nodes only: group 0. If either is away, their tenants can't check out: add a third node."}},
		{"n1", "n1:n1 n1:n1", []string{"On one disk only: groups 0, 1. If that disk fails, only a backup can bring the data back."}},
		{"n1 n2 n3=dead", "-:n1,n2,N3 n2:n1,n2,N3", []string{
			"Without a leader: group 0. Its tenants can't check out. If this lasts, compare the nodes' clocks, disks and logs.",
			"One step from an outage: group 1. Missing: n3 (dead since T). Start it, and keep its data folder.",
		}},
	} {
		var nodes, groups []any
		for n := range strings.FieldsSeq(c.nodes) {
			id, state, away := strings.Cut(n, "=")
			if !away {
				state = "alive"
			}
			nodes = append(nodes, map[string]any{"id": id, "state": state, "since": "T"})
		}
		for i, g := range strings.Fields(c.groups) {
			leader, members, _ := strings.Cut(g, ":")
			var replicas []any
			for r := range strings.SplitSeq(members, ",") {
				role := "follower"
				if strings.ToLower(r) != r {
					role = "unknown"
				}
				if strings.HasSuffix(r, "+") {
					role = "learner"
				}
				replicas = append(replicas, map[string]any{"node": strings.Trim(strings.ToLower(r), "+"), "role": role})
			}
			group := map[string]any{"id": i, "leader": leader, "replicas": replicas}
			if leader == "-" {
				group["leader"] = nil
			}
			groups = append(groups, group)
		}
		b, err := json.Marshal(map[string]any{"nodes": nodes, "groups": groups})
		require.NoError(t, err)
		var status clusterStatus
		require.NoError(t, json.Unmarshal(b, &status))
		require.Equal(t, c.want, status.troubles(), c)
	}
	status := clusterStatus{
		Nodes:  []mgmt.Node{{ID: "n1", State: "alive"}, {ID: "n2", State: "dead", Since: "2026-12-24T20:19:17.307723495Z"}, {ID: "n3", State: "dead"}},
		Groups: []mgmt.Group{{ID: 0}, {ID: 1}},
		since:  map[string]string{"leader 0 ": "T2", "leader 1 ": "T1", "node n3 dead": "T0"},
	}
	for i := range status.Groups {
		require.NoError(t, json.Unmarshal([]byte(`[{"node":"n1","role":"follower"},{"node":"n2","role":"unknown"},{"node":"n3","role":"unknown"}]`), &status.Groups[i].Replicas))
	}
	require.Len(t, status.troubles(), 1)
	require.Contains(t, status.troubles()[0], "groups 0, 1 (since T1). Its tenants can't check out. Missing: n2 (dead since 2026-12-24T20:19:17Z), n3 (dead since T0).")
	status = clusterStatus{}
	status.warnings = map[string][]string{"n2": {"certificate node.crt expires on 2027-01-01: renew it"}, "n1": nil}
	require.Equal(t, []string{"n2: certificate node.crt expires on 2027-01-01: renew it."}, status.troubles())
}

// A node that one group has outvoted ends before its other groups have a majority against it.
func TestAnOutvotedNodeIsTheOddOneEverywhere(t *testing.T) {
	s := statusOf("n1 n2 n3", "n2:n1,n2,n3 n2:n1,n2,n3")
	s.Groups[0].Replicas[0].DiffersFrom, s.Groups[1].Replicas[0].DiffersFrom = []string{"n2", "n3"}, []string{"n2"}
	require.Len(t, s.troubles(), 1)
	require.Contains(t, s.troubles()[0], "Replicas differ: groups 0, 1. From another time than the majority: n1.")
}

func TestLearnersOutvoteNobody(t *testing.T) {
	g := statusOf("", "n1:n1,n2,n3+,n4+").Groups[0]
	g.Replicas[0].DiffersFrom = []string{"n2", "n3", "n4"}
	require.Contains(t, difference(&g, []string{"n2"}), "no majority agrees")
}

// TestSinceWhenATroubleLasts: a group with a leader has none to tell, and one that is unknown hides no other.
func TestSinceWhenATroubleLasts(t *testing.T) {
	s := statusOf("n3=dead", "-:n1,n2,n4 -:n1,n2,n4 -:n1,n2,n4 n1:n1,n2,n3")
	s.since = map[string]string{"leader 0 ": "T1", "leader 1 ": "T2", "leader 3 ": "T0"}
	require.Regexp(t, `^Without a leader: groups 0, 1, 2 \(since T1\)\. .*\nOne step from an outage: group 3\. Missing: n3 \(dead since before this node started\)`, strings.Join(s.troubles(), "\n"))
}
