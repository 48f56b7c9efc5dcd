package shard

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/files/atomicfile"
)

// Restored returns the cluster's latest restore; zero: there was none, or this node does not know yet.
func (s *Shard) Restored() license.Restore {
	if r := s.record.Load(); r != nil {
		return license.Restore{AtMillis: r.RestoredMillis, AsOfMillis: r.AsOfMillis}
	}
	return license.Restore{}
}

// MayLead reports whether this node may open a term of a group. After a restore, a license group's first entry
// must name the new era, so it waits for the directory. It also waits for the switch of old data: leases get
// their fresh start when a term opens, and nobody can extend them before the switch.
func (s *Shard) MayLead(group cluster.GroupID) bool {
	if group == DirectoryGroup || s.record.Load() != nil {
		return true
	}
	switched := s.Format() >= fsm.OldestServedFormat || s.node.Holds(DirectoryGroup) && s.node.AwaitedSwitch() == nil
	return switched && s.node.Succeeds() == ""
}

// succeed makes the state that this node has taken over from an earlier cluster that of the present one, and
// returns the new birth record. It can be repeated. Until it is done, no other node joins, and no job runs.
func (s *Shard) succeed(ctx context.Context, birth *directory.Init, cfg BootConfig) (_ *directory.Init, err error) {
	from, id := s.node.Succeeds(), s.node.ClusterID()
	if err := s.FinishUpgrade(ctx); err != nil { // the earlier cluster may be from the release before
		return nil, err
	}
	if birth.ClusterID != id {
		if birth, err = s.takeOver(ctx, birth, cfg); err != nil {
			return nil, fmt.Errorf("take over the state of cluster %s: %w", from, err)
		}
	}
	s.record.Store(birth)
	if err := s.awaitGroups(ctx); err != nil {
		return nil, err
	}
	for _, g := range birth.Groups {
		for more := true; more; {
			told, _, err := DoGroup(ctx, s, cluster.GroupID(g.ID), license.OpTellRestore, &license.TellRestore{})
			if err != nil {
				return nil, fmt.Errorf("tell the accounts of group %d of the restore: %w", g.ID, err)
			}
			more = told.More
		}
	}
	if err := atomicfile.Write(filepath.Join(cfg.DataDir, clusterIDFile), []byte(id+"\n"), 0o644); err != nil {
		return nil, fmt.Errorf("write the cluster id: %w", err)
	}
	if err := s.node.Succeeded(); err != nil {
		return nil, fmt.Errorf("open the new cluster to other nodes: %w", err)
	}
	s.logger.Info("this cluster has taken over the state of another one", "from", from, "cluster_id", id)
	return birth, nil
}

// takeOver gives the directory the new cluster's id and era, and returns its record.
func (s *Shard) takeOver(ctx context.Context, birth *directory.Init, cfg BootConfig) (*directory.Init, error) {
	own, err := cfg.Keys.Unwrap(birth.Secrets, birth.ClusterID)
	if err != nil {
		return nil, err
	}
	origin := s.node.Origin()
	c := &directory.SucceedCluster{
		From: birth.ClusterID, ClusterID: s.node.ClusterID(), AsOfMillis: cmp.Or(origin.AsOfMillis, birth.AtMillis),
		Expected: origin.Nodes, Replicas: int64(min(origin.Replicas, len(origin.Nodes))),
	}
	if c.Secrets, err = cfg.Keys.Wrap(own, c.ClusterID); err != nil {
		return nil, err
	}
	c.RestoredMillis = s.eraAfter(max(c.AsOfMillis, birth.RestoredMillis))
	// A cluster of one region moves to that of the node. One of several keeps them apart.
	moves := !slices.ContainsFunc(birth.Groups, func(g directory.Group) bool { return g.Region == cfg.Region || g.Region != birth.Groups[0].Region })
	placement := s.node.Placement()
	for _, g := range birth.Groups {
		if moves {
			s.logger.Warn("a group moves to this node's region", "group", g.ID, "from", g.Region, "to", cfg.Region)
			g.Region = cfg.Region
		}
		c.Groups = append(c.Groups, directory.Group{ID: g.ID, Region: g.Region, Nodes: placement[cluster.GroupID(g.ID)]})
	}
	if _, _, err = DoDirectory(ctx, s, directory.OpSucceed, c); err != nil {
		return nil, err
	}
	result, _, err := ReadDirectory(ctx, s, directory.QueryCluster, nil, ReadOptions{Linearizable: true})
	return &result.Init, err
}

// eraAfter returns the time of a restore of a state that knows of the time latestMillis. Only the clock tells two restores of
// one backup apart. If it is behind the state, chance does.
func (s *Shard) eraAfter(latestMillis int64) int64 {
	if now := s.Now().UnixMilli(); now > latestMillis {
		return now
	}
	s.logger.Warn("this node's clock is behind the state that it takes over", "state", time.UnixMilli(latestMillis).UTC())
	return latestMillis + (time.Minute + rand.N(time.Hour)).Milliseconds() //nolint:gosec // nothing secret
}
