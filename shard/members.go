package shard

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/panics"
)

// settledMember is how long a node must have been there before it gets replicas by itself. The nodes that a
// restore has named only wait for each other.
const settledMember = 10 * time.Second

// Admit gets a node's new data folder its incarnation; see cluster.Config.
func (s *Shard) Admit(ctx context.Context, node string) (uint32, error) {
	ctx, cancel := WithDeadline(ctx)
	defer cancel()
	header := fsm.Header{Op: directory.OpAdmitNode.Op, Format: fsm.OldestServedFormat} // the node has no replica to tell it the cluster's
	var admitted directory.Admitted
	w, err := s.commitIn(ctx, DirectoryGroup, header, &directory.AdmitNode{ID: node}, &admitted)
	if _, _, err = decided(&admitted, w, err); err != nil {
		return 0, fmt.Errorf("have node %s admitted: %w", node, err)
	}
	return admitted.Incarnation, nil
}

// KeepPlaced makes this node follow the cluster's placement. While it leads the directory, it also gives
// replicas to groups that have too few, and dismisses nodes that have none left. It returns when ctx ends.
func (s *Shard) KeepPlaced(ctx context.Context) {
	jobs := panics.NewJobs(s.logger)
	defer func() { <-jobs.Stop() }()
	jobs.Go("members", func(ctx context.Context) {
		s.WhileLeading(ctx, ResumeEvery, "the nodes' groups can't be placed", s.tendMembers)
	})
	s.Every(ctx, ResumeEvery, "this node can't follow the cluster's placement", s.followPlacement)
}

func (s *Shard) followPlacement(ctx context.Context) error {
	r, _, err := ReadDirectory(ctx, s, directory.QueryCluster, nil, ReadOptions{})
	if err != nil {
		return err
	}
	if s.record.Store(&r.Init); r.Init.Revision <= s.node.Revision() {
		return s.followRenames(ctx, &r.Init)
	}
	to := cluster.Placement{Revision: r.Init.Revision, Groups: placedNow(&r.Init, r.Init.Directory), Folders: map[string]cluster.Folder{}}
	to.Founders = map[cluster.GroupID]map[string]uint32{}
	for _, g := range r.Init.Groups {
		founders := map[string]uint32{}
		for _, n := range g.Founders {
			founders[n.ID] = n.Incarnation
		}
		to.Founders[cluster.GroupID(g.ID)] = founders
	}
	for _, n := range r.Init.Nodes {
		to.Folders[n.ID] = cluster.Folder{Incarnation: n.Incarnation, Leaves: n.State == directory.NodeLeaves, Gone: n.State == directory.NodeGone}
	}
	return errors.Join(s.node.Place(to), s.followRenames(ctx, &r.Init))
}

// tendMembers does what nobody has to ask for.
func (s *Shard) tendMembers(ctx context.Context) error {
	now, err := s.members(ctx)
	if err != nil {
		return err
	}
	for _, n := range now.record.Nodes {
		if n.State == directory.NodeLeaves && s.holdsNothing(ctx, n.ID) {
			if _, _, err := DoDirectory(ctx, s, directory.OpDismissNode, &directory.DismissNode{ID: n.ID}); err != nil {
				return fmt.Errorf("dismiss node %s: %w", n.ID, err)
			}
			s.logger.Info("a node has left the cluster", "member", n.ID)
			return nil
		}
	}
	expected := now.record.Expected
	complete := !slices.ContainsFunc(expected, func(id string) bool { return now.planner.nodes[id].State != "alive" })
	for id, m := range now.planner.nodes {
		if time.Since(m.Since) < settledMember && (!complete || !slices.Contains(expected, id)) {
			m.State = "new" // it keeps what it has, and gets nothing yet
			now.planner.nodes[id] = m
		}
	}
	_, err = s.change(ctx, now, now.planner.plan(now.placed, false), now.leaving)
	return err
}

// holdsNothing reports whether no group needs a node any more. It still learns the directory.
func (s *Shard) holdsNothing(ctx context.Context, node string) bool {
	led := 0
	for _, g := range s.node.Groups(ctx) {
		if g.Leader != "" {
			led++
		}
		for _, r := range g.Replicas {
			learns := g.ID == DirectoryGroup && (r.Role == "learner" || r.Role == "unknown")
			if r.Node == node && !learns {
				return false
			}
		}
	}
	return led == len(s.node.Placement())+1
}

// membership is the cluster's nodes and groups at a moment.
type membership struct {
	record  *directory.Init
	placed  placed
	leaving []string
	planner planner
}

func (s *Shard) members(ctx context.Context) (*membership, error) {
	r, _, err := ReadDirectory(ctx, s, directory.QueryCluster, nil, ReadOptions{Linearizable: true})
	if err != nil {
		return nil, fmt.Errorf("read the cluster's placement: %w", err)
	}
	m := &membership{record: &r.Init, planner: planner{nodes: map[string]cluster.Member{}, regions: map[cluster.GroupID]string{}, replicas: s.node.Replicas()}}
	voters := r.Init.Directory
	if len(voters) == 0 {
		voters = s.node.Voters(DirectoryGroup)
	}
	m.placed = placedNow(&r.Init, voters)
	m.planner.asked = int(r.Init.Replicas)
	members := s.nodesBy(&r.Init)
	for _, n := range members {
		switch r.Init.Node(n.ID).State {
		case directory.NodeLeaves:
			m.leaving = append(m.leaving, n.ID)
		case directory.NodeStays:
			if n.State == "alive" && !n.Ready {
				n.State = "new" // it may turn out that it can't join
			}
			m.planner.nodes[n.ID] = n
		case directory.NodeGone:
		}
	}
	for _, nodes := range m.placed { // one that is away may not be known by gossip
		for _, id := range nodes {
			if _, known := m.planner.nodes[id]; !known && r.Init.Node(id).State == directory.NodeStays {
				m.planner.nodes[id] = cluster.Member{ID: id, State: "dead"}
			}
		}
	}
	for _, g := range r.Init.Groups {
		if !stretched(&g, members) {
			m.planner.regions[cluster.GroupID(g.ID)] = g.Region
		}
	}
	return m, nil
}

// change commits a placement if it differs from the present one.
func (s *Shard) change(ctx context.Context, now *membership, next placed, leaving []string) ([]Move, error) {
	moves := now.placed.moves(next)
	slices.Sort(leaving)
	before := slices.Sorted(slices.Values(now.leaving))
	if len(moves) == 0 && slices.Equal(before, leaving) {
		return moves, nil
	}
	c := &directory.PlaceGroups{Revision: now.record.Revision, Directory: next[DirectoryGroup], Leaving: leaving}
	for _, g := range now.record.Groups {
		g.Nodes = next[cluster.GroupID(g.ID)]
		c.Groups = append(c.Groups, g)
	}
	if _, _, err := DoDirectory(ctx, s, directory.OpPlaceGroups, c); err != nil {
		return nil, fmt.Errorf("place the groups: %w", err)
	}
	return moves, nil
}

// Rebalance spreads the groups' replicas over the nodes and zones of their regions, and returns what moves. The moves go on
// after it has returned. With dry, nothing does.
func (s *Shard) Rebalance(ctx context.Context, dry bool) ([]Move, error) {
	return s.replan(ctx, func(now *membership) ([]Move, error) {
		next := now.planner.plan(now.placed, true)
		if dry {
			return now.placed.moves(next), nil
		}
		return s.change(ctx, now, next, now.leaving)
	})
}

// AddGroup adds a license group on the nodes of a region that hold the fewest, and returns it. It does not wait
// for the group's first leader. id is the next one, or 0; if that group exists, nothing changes. Without a
// region it is this node's.
func (s *Shard) AddGroup(ctx context.Context, id uint32, region string) (added directory.Group, err error) {
	region = cmp.Or(region, s.Region())
	_, err = s.replan(ctx, func(now *membership) ([]Move, error) {
		next := now.record.NextGroup()
		added = directory.Group{ID: cmp.Or(id, next), Region: region}
		switch known := now.record.Group(added.ID); {
		case known != nil && known.Region == region:
			added = *known
			return nil, nil
		case added.ID != next:
			return nil, &Refusal{Code: core.InvalidField, Detail: core.WhyOutOfRange.In("id", next, next)}
		case added.ID > cluster.MaxGroups:
			return nil, &Refusal{Code: core.InvalidField, Detail: core.WhyOutOfRange.In("id", 1, cluster.MaxGroups)}
		}
		group := cluster.GroupID(added.ID)
		now.planner.regions[group] = region
		now.planner.fill(now.placed, group)
		if added.Nodes = slices.Sorted(slices.Values(now.placed[group])); len(added.Nodes) == 0 {
			return nil, &Refusal{Code: core.RegionUnavailable, Detail: core.WhyRegionWithoutNode.Text(region)}
		}
		if away := strings.Join(now.planner.away(group), ", "); away != "" && len(added.Nodes) < now.planner.replicas {
			return nil, &Refusal{Code: core.RegionUnavailable, Detail: core.WhyNodesAway.Text(len(added.Nodes), away)}
		}
		_, _, err := DoDirectory(ctx, s, directory.OpAddGroup, &directory.AddGroup{Revision: now.record.Revision, Group: added})
		return nil, err
	})
	return added, err
}

// RemoveNode moves a node's replicas to others and then ends its membership. It returns what moves, and does
// not wait. With stay, a node that leaves stays after all.
func (s *Shard) RemoveNode(ctx context.Context, node string, stay bool) ([]Move, error) {
	return s.replan(ctx, func(now *membership) ([]Move, error) {
		_, there := now.planner.nodes[node]
		leaves := slices.Contains(now.leaving, node)
		switch {
		case !there && !leaves:
			return nil, &Refusal{Code: core.NotFound, Detail: core.WhyNoNode.Text(node)}
		case stay:
			return s.change(ctx, now, now.placed, slices.DeleteFunc(slices.Clone(now.leaving), func(id string) bool { return id == node }))
		case leaves:
			return []Move{}, nil
		}
		delete(now.planner.nodes, node)
		next := now.planner.plan(now.placed, false)
		if lost := now.planner.withoutMajority(next); lost != "" {
			return nil, &Refusal{Code: core.AlreadyExists, Detail: core.WhyMajorityNeedsNode.Text(node, lost)}
		}
		return s.change(ctx, now, next, append(slices.Clone(now.leaving), node))
	})
}

// replans is how often a change is planned anew because of another one at the same time.
const replans = 5

func (s *Shard) replan(ctx context.Context, plan func(*membership) ([]Move, error)) (moves []Move, err error) {
	for range replans {
		var now *membership
		if now, err = s.members(ctx); err != nil {
			return nil, err
		}
		moves, err = plan(now)
		if r := refusalOf(err); r == nil || r.Detail != core.WhyPlacementChanged.Text() {
			break
		}
	}
	return moves, err
}

// withoutMajority lists the groups most of whose replicas would be on nodes that are not there.
func (p *planner) withoutMajority(next placed) string {
	var groups []string
	for _, id := range sortedGroups(next) {
		there := 0
		for _, node := range next[id] {
			if p.nodes[node].State == "alive" {
				there++
			}
		}
		if there <= len(next[id])/2 {
			groups = append(groups, fmt.Sprint(id))
		}
	}
	return strings.Join(groups, ", ")
}
