package shard_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses"
	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// placedOn returns a scripted cluster whose record has the groups 1 and 2 on the nodes. Only n0 is there.
func placedOn(t *testing.T, nodes ...string) *shardtest.Script {
	s := shardtest.NewScript(t).Join()
	shardtest.DirectoryCommand(s, directory.OpAddGroup, nil)
	shardtest.DirectoryCommand(s, directory.OpPlaceGroups, nil)
	s.Init.Revision, s.Init.Groups = 4, groupsOn("n0")
	require.Eventually(t, func() bool { // until it counts as ready
		_, err := s.Shard.AddGroup(t.Context(), 0, "")
		return err == nil
	}, time.Minute, time.Millisecond)
	s.Commands()
	s.Init.Groups = groupsOn(nodes...)
	return s
}

func groupsOn(nodes ...string) []directory.Group {
	return []directory.Group{{ID: 1, Region: "eu-central", Nodes: nodes}, {ID: 2, Region: "eu-central", Nodes: nodes}}
}

func TestAddGroup(t *testing.T) {
	t.Parallel()
	s := placedOn(t, "n0")
	var added directory.Group
	add := func(id uint32, region string) (err error) {
		added, err = s.Shard.AddGroup(t.Context(), id, region)
		return err
	}
	third := directory.Group{ID: 3, Region: "eu-central", Nodes: []string{"n0"}}
	require.Equal(t, []any{&directory.AddGroup{Revision: 4, Group: third}}, s.EachFailure(func() error { return add(3, "") }))
	require.Equal(t, third, added)
	require.Empty(t, s.EachFailure(func() error { return add(2, "eu-central") }), "it is there")
	require.Equal(t, s.Init.Groups[1], added)

	notNext := &shard.Refusal{Code: cloudlicenses.InvalidField, Detail: cloudlicenses.WhyOutOfRange.In("id", 3, 3)}
	require.Equal(t, notNext, add(2, "us"))
	require.Equal(t, notNext, add(4, ""))
	require.Equal(t, &shard.Refusal{Code: cloudlicenses.RegionUnavailable, Detail: cloudlicenses.WhyRegionWithoutNode.Text("us")}, add(0, "us"))
	s.Init.Groups[1].ID = cluster.MaxGroups - 1
	require.NoError(t, add(0, ""))
	s.Init.Groups[1].ID++
	require.Equal(t, &shard.Refusal{Code: cloudlicenses.InvalidField, Detail: cloudlicenses.WhyOutOfRange.In("id", 1, cluster.MaxGroups)}, add(0, ""))
	s.Init.Groups = groupsOn("n2", "n0", "n1")
	require.Equal(t, &shard.Refusal{Code: cloudlicenses.RegionUnavailable, Detail: cloudlicenses.WhyNodesAway.Text(1, "n1, n2")}, add(0, ""))
	s.Uses = 1
	require.ErrorIs(t, add(0, ""), shard.ErrUpgrading)
}

func TestRemoveNode(t *testing.T) {
	t.Parallel()
	s, ctx := placedOn(t, "n0", "n1"), t.Context()
	var moves []shard.Move
	remove := func(node string, stay bool) (err error) {
		moves, err = s.Shard.RemoveNode(ctx, node, stay)
		return err
	}
	placed := func(leaving ...string) []any {
		return []any{&directory.PlaceGroups{Revision: 4, Groups: groupsOn("n0"), Directory: []string{"n0"}, Leaving: leaving}}
	}
	require.Equal(t, placed("n1"), s.EachFailure(func() error { return remove("n1", false) }))
	away := []shard.Move{{Group: 1, From: "n1"}, {Group: 2, From: "n1"}}
	require.Equal(t, away, moves)
	require.Equal(t, &shard.Refusal{Code: cloudlicenses.AlreadyExists, Detail: cloudlicenses.WhyMajorityNeedsNode.Text("n0", "0, 1, 2")}, remove("n0", false))
	s.Init.Groups[1].Nodes = []string{"n0", "n1", "n2"}
	require.Equal(t, &shard.Refusal{Code: cloudlicenses.AlreadyExists, Detail: cloudlicenses.WhyMajorityNeedsNode.Text("n1", "2")}, remove("n1", false), "half is too few")

	s.Init.Groups, s.Init.Nodes = groupsOn("n0", "n1"), []directory.Node{{ID: "n1", State: directory.NodeGone}}
	require.Equal(t, &shard.Refusal{Code: cloudlicenses.NotFound, Detail: cloudlicenses.WhyNoNode.Text("n1")}, remove("n1", false))
	for dry, want := range map[bool][]any{true: nil, false: placed()} {
		moves, err := s.Shard.Rebalance(ctx, dry)
		require.NoError(t, err)
		require.Equal(t, away, moves)
		require.Equal(t, want, s.Commands())
	}

	s.Init.Groups, s.Init.Nodes = groupsOn("n1"), []directory.Node{{ID: "n1", State: directory.NodeGone}}
	s.Init.Groups[1].Region = "us"
	moves, err := s.Shard.Rebalance(ctx, true)
	require.NoError(t, err)
	require.Equal(t, []shard.Move{{Group: 1, From: "n1", To: "n0"}, {Group: 2, From: "n1"}}, moves, "no group leaves its region")

	s.Init.Groups, s.Init.Nodes = groupsOn("n0"), nil
	require.Empty(t, s.EachFailure(func() error { return remove("n0", true) }), "it stays anyway")
	s.Init.Nodes = []directory.Node{{ID: "n0", State: directory.NodeLeaves}}
	require.Empty(t, s.EachFailure(func() error { return remove("n0", false) }), "it leaves already")
	require.Equal(t, placed(), s.EachFailure(func() error { return remove("n0", true) }))

	for detail, tries := range map[string]int{cloudlicenses.WhyPlacementChanged.Text(): 5, "another reason": 1} {
		shardtest.DirectoryCommand(s, directory.OpPlaceGroups, func(*directory.PlaceGroups) directory.Ack {
			return directory.Ack{Code: cloudlicenses.AlreadyExists, Detail: detail}
		})
		require.True(t, shard.IsRefusal(remove("n0", true)))
		require.Len(t, s.Commands(), tries, detail)
	}
}

func TestNodeIsAdmittedInItsFormat(t *testing.T) {
	s := shardtest.NewScript(t)
	s.Uses = 1 // it has not heard from the cluster yet
	shardtest.DirectoryCommand(s, directory.OpAdmitNode, func(c *directory.AdmitNode) directory.Admitted {
		return map[string]directory.Admitted{"n1": {Incarnation: 3}, "n2": {Code: cloudlicenses.AlreadyExists}}[c.ID]
	})
	for format, want := range map[uint8]uint32{1: 0, 2: 3} {
		incarnation, err := s.Shard.Admit(t.Context(), "n1", format)
		require.NoError(t, err)
		require.Equal(t, want, incarnation)
	}
	_, err := s.Shard.Admit(t.Context(), "n2", 2)
	require.True(t, shard.RefusedWith(err, cloudlicenses.AlreadyExists))
}

func TestRegionOfGroups(t *testing.T) {
	t.Parallel()
	s := shardtest.NewScript(t).Join().Shard
	require.Equal(t, []string{"eu-central"}, s.Regions())
	require.Equal(t, []bool{true, false, false}, []bool{s.Within(t.Context(), 1, "eu-central"), s.Within(t.Context(), 1, "us"), s.Within(t.Context(), 3, "eu-central")})
	require.Equal(t, []bool{false, true, false}, []bool{s.Spans(1, "eu-central"), s.Spans(1, "us"), s.Spans(3, "us")})
}

// TestFoundingIsRepeated checks that the directory's leader proposes a birth record until there is one.
func TestFoundingIsRepeated(t *testing.T) {
	t.Parallel()
	s := shardtest.NewScript(t).Join()
	var answers []cloudlicenses.Code
	shardtest.DirectoryQuery(s, directory.QueryCluster, func(*fsm.Nothing) directory.ClusterResult {
		if len(answers) > 0 || !s.AtLeader {
			return directory.ClusterResult{Code: cloudlicenses.NotFound}
		}
		return directory.ClusterResult{Init: s.Init}
	})
	shardtest.DirectoryCommand(s, directory.OpInit, func(c *directory.Init) (ack directory.Ack) {
		_, err := s.Shard.Keys().Unwrap(c.Secrets, c.ClusterID)
		require.NoError(t, err)
		require.Equal(t, &directory.Init{ClusterID: c.ClusterID, Domain: "example.test", Groups: groupsOn("n0"), Secrets: c.Secrets, AtMillis: c.AtMillis, AllLicenses: true}, c)
		require.NotZero(t, c.AtMillis)
		require.NotEmpty(t, c.ClusterID)
		ack.Code, answers = answers[0], answers[1:]
		return ack
	})
	boot := func(codes ...cloudlicenses.Code) error {
		answers = codes
		return s.Shard.Boot(t.Context(), shard.BootConfig{Keys: s.Shard.Keys(), Region: "us", Domain: "example.test", DataDir: t.TempDir()})
	}
	require.NoError(t, boot(cloudlicenses.AlreadyExists, cloudlicenses.OK))
	require.Empty(t, answers)
	require.True(t, shard.RefusedWith(boot(cloudlicenses.InvalidField), cloudlicenses.InvalidField))

	shardtest.DirectoryCommand(s, directory.OpLead, func(*directory.Lead) (ok directory.Ack) { s.Uses = fsm.LatestFormat; return ok })
	s.Uses = 1
	require.Len(t, s.EachFailure(func() error { return s.Shard.FinishUpgrade(t.Context()) }), 1)
	require.Empty(t, s.EachFailure(func() error { return s.Shard.FinishUpgrade(t.Context()) }), "the newest format is in use")
}

// TestNodeLeavesOnceItHoldsNothing checks what the directory's leader does by itself about a node that leaves.
func TestNodeLeavesOnceItHoldsNothing(t *testing.T) {
	t.Parallel()
	s := placedOn(t, "n0")
	shardtest.DirectoryCommand(s, directory.OpDismissNode, nil)
	tend := func() error { return shard.TendMembers(s.Shard, t.Context()) }
	require.Empty(t, s.EachFailure(tend))
	s.Init.Nodes = []directory.Node{{ID: "n2"}, {ID: "n0", State: directory.NodeLeaves}, {ID: "n1", State: directory.NodeLeaves}}
	require.Equal(t, []any{&directory.DismissNode{ID: "n1"}}, s.EachFailure(tend))
	s.Uses = 1
	require.Empty(t, s.EachFailure(tend), "not before the upgrade")
}
