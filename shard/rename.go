package shard

import (
	"context"
	"fmt"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// RenameRegion gives a region another name. It can be repeated, and does not wait for the nodes to follow.
func (s *Shard) RenameRegion(ctx context.Context, from, to string) error {
	r, _, err := ReadDirectory(ctx, s, directory.QueryCluster, nil, ReadOptions{Linearizable: true})
	switch {
	case err != nil:
		return err
	case r.Init.HasGroupIn(from), slices.ContainsFunc(s.nodesBy(&r.Init), func(m cluster.Member) bool { return m.Region == from }):
		_, _, err = DoDirectory(ctx, s, directory.OpRenameRegion, &directory.RenameRegion{From: from, To: to})
		return err
	case slices.ContainsFunc(r.Init.Renames, func(done directory.Rename) bool { return done.From == from && done.To == to }):
		return nil
	}
	return &Refusal{Code: core.NotFound, Detail: core.WhyNoRegion.Text(from)}
}

// nodes returns the members with their regions' names as of a second ago.
func (s *Shard) nodes() []cluster.Member { return s.nodesBy(s.record.Load()) }

// nodesBy returns the members with the names that their regions have in a record, which may be nil. So a node that
// has yet to follow a rename does not seem to be outside its groups' region.
func (s *Shard) nodesBy(record *directory.Init) []cluster.Member {
	members := s.node.Members()
	if record != nil {
		for i, m := range members {
			members[i].Region = record.RegionOf(m.ID, m.Region)
		}
	}
	return members
}

// followRenames gives this node's region the name that it has in the directory.
func (s *Shard) followRenames(ctx context.Context, record *directory.Init) error {
	from := s.node.Region()
	if record.RegionOf(s.node.ID(), from) == from {
		return nil
	}
	// A replica that is behind may not know yet that this node is exempt.
	r, _, err := ReadDirectory(ctx, s, directory.QueryCluster, nil, ReadOptions{Linearizable: true})
	if err != nil {
		return err
	}
	to := r.Init.RegionOf(s.node.ID(), from)
	if to == from {
		return nil
	}
	s.region.Store(&to)
	if err := s.node.RenameRegion(to); err != nil {
		return fmt.Errorf("store the region's new name: %w", err)
	}
	return nil
}
