package shard_test

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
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

	notNext := &shard.Refusal{Code: core.InvalidField, Detail: core.WhyOutOfRange.In("id", 3, 3)}
	require.Equal(t, notNext, add(2, "us"))
	require.Equal(t, notNext, add(4, ""))
	require.Equal(t, &shard.Refusal{Code: core.RegionUnavailable, Detail: core.WhyRegionWithoutNode.Text("us")}, add(0, "us"))
	s.Init.Groups[1].ID = cluster.MaxGroups - 1
	require.NoError(t, add(0, ""))
	s.Init.Groups[1].ID++
	require.Equal(t, &shard.Refusal{Code: core.InvalidField, Detail: core.WhyOutOfRange.In("id", 1, cluster.MaxGroups)}, add(0, ""))
	s.Init.Groups = groupsOn("n2", "n0", "n1")
	require.Equal(t, &shard.Refusal{Code: core.RegionUnavailable, Detail: core.WhyNodesAway.Text(1, "n1, n2")}, add(0, ""))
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
	require.Equal(t, &shard.Refusal{Code: core.AlreadyExists, Detail: core.WhyMajorityNeedsNode.Text("n0", "0, 1, 2")}, remove("n0", false))
	s.Init.Groups[1].Nodes = []string{"n0", "n1", "n2"}
	require.Equal(t, &shard.Refusal{Code: core.AlreadyExists, Detail: core.WhyMajorityNeedsNode.Text("n1", "2")}, remove("n1", false), "half is too few")

	s.Init.Groups, s.Init.Nodes = groupsOn("n0", "n1"), []directory.Node{{ID: "n1", State: directory.NodeGone}}
	require.Equal(t, &shard.Refusal{Code: core.NotFound, Detail: core.WhyNoNode.Text("n1")}, remove("n1", false))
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

	for detail, tries := range map[string]int{core.WhyPlacementChanged.Text(): 5, "another reason": 1} {
		shardtest.DirectoryCommand(s, directory.OpPlaceGroups, func(*directory.PlaceGroups) directory.Ack {
			return directory.Ack{Code: core.AlreadyExists, Detail: detail}
		})
		require.True(t, shard.IsRefusal(remove("n0", true)))
		require.Len(t, s.Commands(), tries, detail)
	}
}

func TestNodeIsAdmittedWithoutAReplica(t *testing.T) {
	s := shardtest.NewScript(t)
	s.Uses = 1 // it has not heard from the cluster yet
	shardtest.DirectoryCommand(s, directory.OpAdmitNode, func(c *directory.AdmitNode) directory.Admitted {
		return map[string]directory.Admitted{"n1": {Incarnation: 3}, "n2": {Code: core.AlreadyExists}}[c.ID]
	})
	incarnation, err := s.Shard.Admit(t.Context(), "n1")
	require.NoError(t, err)
	require.EqualValues(t, 3, incarnation)
	_, err = s.Shard.Admit(t.Context(), "n2")
	require.True(t, shard.RefusedWith(err, core.AlreadyExists))
}

func TestRegionOfGroups(t *testing.T) {
	t.Parallel()
	s := shardtest.NewScript(t).Join().Shard
	require.Equal(t, []string{"eu-central"}, s.Regions())
	require.Equal(t, []bool{true, false, false}, []bool{s.Within(t.Context(), 1, "eu-central"), s.Within(t.Context(), 1, "us"), s.Within(t.Context(), 3, "eu-central")})
	require.Equal(t, []bool{false, true, false}, []bool{s.Spans(1, "eu-central"), s.Spans(1, "us"), s.Spans(3, "us")})
}

// TestRegionsToSignUpIn are those that have a group of their own, the node's first.
func TestRegionsToSignUpIn(t *testing.T) {
	t.Parallel()
	c := shardtest.New(t)
	c.Regions, c.Replicas = [3]string{"us", "eu", "asia"}, 1 // the groups are on the first two
	c.Start(0, 1, 2)
	for i, want := range [][]string{{"us", "eu"}, {"eu", "us"}, {"eu", "us"}} {
		require.Equal(t, want, c.Shards[i].Regions())
	}
	require.Equal(t, []bool{false, true}, []bool{c.Shards[0].Spans(1, "us"), c.Shards[0].Spans(2, "us")})
	require.True(t, c.Shards[0].Within(t.Context(), 2, "eu"), "whatever holds the other groups")
}

// TestFoundingIsRepeated checks that the directory's leader proposes a birth record until there is one.
func TestFoundingIsRepeated(t *testing.T) {
	t.Parallel()
	s := shardtest.NewScript(t).Join()
	var answers []core.Code
	shardtest.DirectoryQuery(s, directory.QueryCluster, func(*fsm.Nothing) directory.ClusterResult {
		if len(answers) > 0 || !s.AtLeader {
			return directory.ClusterResult{Code: core.NotFound}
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
	boot := func(codes ...core.Code) error {
		answers = codes
		return s.Shard.Boot(t.Context(), shard.BootConfig{Keys: s.Shard.Keys(), Region: "us", Domain: "example.test", DataDir: t.TempDir()})
	}
	require.NoError(t, boot(core.AlreadyExists, core.OK))
	require.Empty(t, answers)
	require.True(t, shard.RefusedWith(boot(core.InvalidField), core.InvalidField))

	shardtest.DirectoryCommand(s, directory.OpLead, func(*directory.Lead) (ok directory.Ack) { s.Uses = fsm.LatestFormat; return ok })
	s.Uses = 1
	require.Len(t, s.EachFailure(func() error { return s.Shard.FinishUpgrade(t.Context()) }), 1)
	require.Empty(t, s.EachFailure(func() error { return s.Shard.FinishUpgrade(t.Context()) }), "the newest format is in use")
}

// TestBootWaitsForALeader, and ends with any other failure or with its context.
func TestBootWaitsForALeader(t *testing.T) {
	t.Parallel()
	s := shardtest.NewScript(t).Join()
	cfg := shard.BootConfig{Keys: s.Shard.Keys(), Region: "us", DataDir: t.TempDir()}
	var err error
	s.Leaderless(shard.DirectoryGroup)
	s.Run(time.Minute, func(ctx context.Context) { err = s.Shard.Boot(ctx, cfg) })
	require.ErrorIs(t, err, context.Canceled)
	boot := func() error { return s.Shard.Boot(t.Context(), cfg) }
	s.Before = func(cluster.GroupID, bool) error { return shardtest.ErrBroken }
	require.ErrorIs(t, boot(), shardtest.ErrBroken)

	// Its proposal gets no answer, and another node founds the cluster meanwhile.
	asked := 0
	shardtest.DirectoryQuery(s, directory.QueryCluster, func(*fsm.Nothing) directory.ClusterResult {
		return directory.ClusterResult{Code: map[int]core.Code{1: core.NotFound}[asked], Init: s.Init}
	})
	s.Before = func(cluster.GroupID, bool) error {
		asked++
		return map[int]error{2: cluster.ErrOutcomeUnknown, 3: cluster.ErrClosed}[asked]
	}
	require.NoError(t, boot())
	require.Equal(t, "us", s.Shard.Region())
	require.Regexp(t, `^WARN msg="founding the cluster is delayed" error=.+ INFO msg="cluster is open" cluster_id=c-1 groups=0$`, strings.Join(s.Logged(), " "))

	s.Init.ClusterID, cfg.DataDir = "c-2", t.TempDir()
	s.Init.Secrets, err = cfg.Keys.Wrap(secrets.New(), "c-2")
	require.NoError(t, err)
	require.ErrorIs(t, boot(), shard.ErrOtherCluster, "the node knows its cluster without the file")
}

// TestFormatRisesByItself once all nodes have known a later one for ten seconds.
func TestFormatRisesByItself(t *testing.T) {
	t.Parallel()
	s := shardtest.NewScript(t).Join()
	shardtest.DirectoryCommand(s, directory.OpLead, nil)
	s.Run(time.Minute, s.Shard.RaiseFormats)
	s.Uses = 1
	s.Run(10500*time.Millisecond, s.Shard.RaiseFormats)
	require.Empty(t, s.Commands())
	s.Run(11500*time.Millisecond, s.Shard.RaiseFormats)
	require.Equal(t, []any{&directory.Lead{}}, s.Commands())
	require.Equal(t, fsm.LatestFormat, s.Header.Format)
	require.Equal(t, []string{fmt.Sprint(`INFO msg="the cluster uses a new format: nodes can't go back to the release before" format=`, fsm.LatestFormat)}, s.Logged())

	var err error
	s.Run(time.Second, func(ctx context.Context) { err = s.Shard.FinishUpgrade(ctx) })
	require.ErrorIs(t, err, cluster.ErrNotCaughtUp, "this node's replica stays behind")
}

// TestStateIsTakenOver checks that groups keep their regions, unless they have only one, and that each restore has its own time.
func TestStateIsTakenOver(t *testing.T) {
	t.Parallel()
	s := shardtest.NewScript(t).Join()
	keys := s.Shard.Keys()
	wrapped, err := keys.Wrap(s.Shard.Secrets(), "c-0")
	require.NoError(t, err)
	earlier := &directory.Init{ClusterID: "c-0", AtMillis: 5, Secrets: wrapped, Groups: groupsOn("lost")}
	s.Init.Groups = groupsOn("n0")
	shardtest.DirectoryCommand(s, directory.OpLead, func(*directory.Lead) (ok directory.Ack) { s.Uses = fsm.LatestFormat; return ok })
	shardtest.Command(s, license.OpTellRestore, nil)
	var times []int64
	shardtest.DirectoryCommand(s, directory.OpSucceed, func(c *directory.SucceedCluster) (ok directory.Ack) {
		own, err := keys.Unwrap(c.Secrets, "c-1")
		require.NoError(t, err)
		require.Equal(t, s.Shard.Secrets(), own)
		c.Secrets, times = nil, append(times, c.RestoredMillis)
		return ok
	})
	cfg := shard.BootConfig{Keys: keys, DataDir: t.TempDir(), Region: "asia"}
	succeed := func() error {
		s.Uses = 1
		birth, err := shard.Succeed(s.Shard, t.Context(), earlier, cfg)
		require.True(t, err != nil || birth.ClusterID == "c-1")
		return err
	}
	told := []any{shardtest.Sent{Group: 1, Payload: &license.TellRestore{}}, shardtest.Sent{Group: 2, Payload: &license.TellRestore{}}}
	for had, want := range map[[2]string][2]string{{"eu", "asia"}: {"eu", "asia"}, {"eu", "us"}: {"eu", "us"}, {"eu", "eu"}: {"asia", "asia"}} {
		groups := groupsOn("n0")
		earlier.Groups[0].Region, earlier.Groups[1].Region, groups[0].Region, groups[1].Region = had[0], had[1], want[0], want[1]
		require.Equal(t, append([]any{
			&directory.Lead{}, &directory.SucceedCluster{From: "c-0", ClusterID: "c-1", Groups: groups, RestoredMillis: s.Now.UnixMilli(), AsOfMillis: 5},
		}, told...), s.EachFailure(succeed))
	}

	earlier.RestoredMillis, times = s.Now.Add(time.Hour).UnixMilli(), nil // the clock is wrong, or was then
	for range 3 {
		require.NoError(t, succeed())
	}
	require.Greater(t, slices.Min(times), earlier.RestoredMillis)
	require.NotEqual(t, slices.Min(times), slices.Max(times))

	s.Commands()
	earlier.ClusterID, cfg.DataDir = "c-1", t.TempDir()
	require.Equal(t, append([]any{&directory.Lead{}}, told...), s.EachFailure(succeed), "only its end was missing")
	id, err := os.ReadFile(filepath.Join(cfg.DataDir, "cluster.id"))
	require.NoError(t, err)
	require.Equal(t, "c-1\n", string(id))
}

// TestStretchedGroupsTakeTenants: a cluster with a node in each of three regions has no others.
func TestStretchedGroupsTakeTenants(t *testing.T) {
	t.Parallel()
	c := shardtest.New(t)
	c.Regions = [3]string{"us", "eu", "asia"}
	c.Start(0, 1, 2)
	require.Empty(t, c.Shards[0].Outside(t.Context(), "asia"))
	require.Empty(t, c.Shards[0].Guests())
}

// TestNodeGetsReplicasOnceItHasSettled, which is ten seconds after it has come.
func TestNodeGetsReplicasOnceItHasSettled(t *testing.T) {
	t.Parallel()
	s := placedOn(t, "n1")
	s.Init.Directory, s.Init.Nodes = []string{"n0", "n2"}, []directory.Node{{ID: "n1", State: directory.NodeGone}}
	for there, nodes := range map[time.Duration][]string{10*time.Second - 1: nil, 10 * time.Second: {"n0"}} {
		synctest.Test(t, func(t *testing.T) {
			time.Sleep(time.Until(s.Node.Members()[0].Since) + there)
			require.NoError(t, shard.TendMembers(s.Shard, t.Context()))
		})
		require.Equal(t, []any{&directory.PlaceGroups{Revision: 4, Groups: groupsOn(nodes...), Directory: []string{"n0", "n2"}}}, s.Commands())
	}
	s.Leaderless(shard.DirectoryGroup)
	var err error
	s.Run(time.Minute, func(ctx context.Context) { _, err = s.Shard.Rebalance(ctx, true) })
	require.ErrorIs(t, err, cluster.ErrNoLeader, "no plan is made of what a replica has")
	s.Before = func(cluster.GroupID, bool) error { return shardtest.ErrBroken }
	s.Run(1500*time.Millisecond, s.Shard.KeepPlaced)
	require.ElementsMatch(t, []string{
		`WARN msg="the nodes' groups can't be placed" error="read the cluster's placement: read from group 0: the disk is broken"`,
		`WARN msg="this node can't follow the cluster's placement" error="read from group 0: the disk is broken"`,
	}, s.Logged())
}

func TestNodeFollowsThePlacement(t *testing.T) {
	t.Parallel()
	s := shardtest.NewScript(t).Join()
	s.Init.Revision, s.Init.Directory = 5, []string{"n0", "n3"}
	s.Init.Nodes = []directory.Node{{ID: "n1", Incarnation: 2, State: directory.NodeLeaves}, {ID: "n2", State: directory.NodeGone}, {ID: "n3", Incarnation: 3}}
	s.Init.Groups = append(groupsOn("n0"),
		directory.Group{ID: 3, Nodes: []string{"n0", "n3"}, Founders: []directory.Node{{ID: "n0"}, {ID: "n3", Incarnation: 3}}},
		directory.Group{ID: 4, Nodes: []string{"n0"}, Founders: []directory.Node{{ID: "n0", Incarnation: 1}}}, // with another data folder
	)
	require.NoError(t, shard.FollowPlacement(s.Shard, t.Context()))
	type group struct{ Nodes, Founders []string }
	var stored struct {
		Revision int
		Groups   []group
		Folders  map[string]cluster.Folder
	}
	text, err := os.ReadFile(filepath.Join(s.Dir, "placement.json"))
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &stored))
	require.Equal(t, 5, stored.Revision)
	one, both := []string{"n0"}, []string{"n0", "n3"}
	require.Equal(t, []group{{both, nil}, {one, nil}, {one, nil}, {both, both}, {one, nil}}, stored.Groups)
	require.Equal(t, map[string]cluster.Folder{"n1": {Incarnation: 2, Leaves: true}, "n2": {Gone: true}, "n3": {Incarnation: 3}}, stored.Folders)
	require.Equal(t, []cluster.GroupID{1, 2, 3, 4}, s.Shard.LicenseGroups())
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
	require.Equal(t, []string{`INFO msg="a node has left the cluster" member=n1`}, s.Logged())
}
