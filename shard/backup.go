package shard

import (
	"context"
	"fmt"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
)

// Keys returns the holder of the key in --kek-file, or nil until Boot has opened the cluster's secrets.
func (s *Shard) Keys() *secrets.Keys { return s.keys.Load() }

// HasSpace is cluster.Node.HasSpace.
func (s *Shard) HasSpace(group cluster.GroupID, what string, bytes uint64) bool {
	return s.node.HasSpace(group, what, bytes)
}

// Capture stores the state of this node's replica of a group, with everything that was acknowledged before
// the call. The caller releases it.
func (s *Shard) Capture(ctx context.Context, group cluster.GroupID) (*cluster.Capture, error) {
	if !s.node.Holds(group) {
		return nil, cluster.ErrNoGroup
	}
	var now Freshness
	var err error
	if group == DirectoryGroup {
		_, now, err = ReadDirectory(ctx, s, directory.QueryCluster, nil, ReadOptions{Linearizable: true})
	} else {
		_, now, err = ReadGroup(ctx, s, group, license.QueryOutboxState, nil, ReadOptions{Linearizable: true})
	}
	if err != nil {
		return nil, err
	}
	index, err := ParseAppliedIndex(now.Applied, group)
	if err != nil {
		return nil, err
	}
	captured, err := s.node.Capture(ctx, group, index)
	if err != nil {
		return nil, fmt.Errorf("capture group %d: %w", group, err)
	}
	return captured, nil
}
