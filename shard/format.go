package shard

import (
	"context"
	"fmt"
	"time"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
)

// formatPatience is how long every node must have known a later format before the cluster uses
// it: gossip may still be spreading the news that a node went back to its earlier release.
const formatPatience = 10 * time.Second

// Format returns the format in which this node sends commands and queries. What needs a later one fails with
// ErrUpgrading. So does every command while it is below fsm.OldestServedFormat, which is only before Boot returns.
func (s *Shard) Format() fsm.Format { return fsm.Format(s.engine.Format()) }

// CatchUp returns once this node's replica of the directory has all that its leader has committed: the
// cluster's format may have risen without the node having heard of it.
func (s *Shard) CatchUp(ctx context.Context) error {
	_, now, err := ReadDirectory(ctx, s, directory.QueryCluster, nil, ReadOptions{Linearizable: true})
	if err == nil {
		_, _, err = ReadDirectory(ctx, s, directory.QueryCluster, nil, ReadOptions{MinIndex: now.Applied})
	}
	if err != nil {
		return fmt.Errorf("read the cluster's format: %w", err)
	}
	return nil
}

// RaiseFormats raises the cluster's format while this node leads the directory, as soon as every
// node knows a later one. It returns when ctx ends.
func (s *Shard) RaiseFormats(ctx context.Context) {
	var known knownSince
	s.WhileLeading(ctx, ResumeEvery, "the cluster's format can't be raised yet", func(ctx context.Context) error {
		next := fsm.Format(s.node.CommonFormat())
		if !known.longEnough(time.Now(), next > s.Format()) {
			return nil
		}
		return s.raise(ctx, next)
	})
}

// knownSince is when every node was first and last found to know a later format.
type knownSince struct{ first, last time.Time }

// longEnough notes whether every node knows a later format now, and reports whether all have known
// one for formatPatience.
func (k *knownSince) longEnough(now time.Time, known bool) bool {
	if !known {
		*k = knownSince{}
		return false
	}
	if now.Sub(k.last) > formatPatience/2 { // this node may not have led meanwhile
		k.first = now
	}
	k.last = now
	return now.Sub(k.first) >= formatPatience
}

// FinishUpgrade makes the cluster use the newest format that all present nodes know, although some
// are away or hold the present one. Those that are away need a release that knows it.
func (s *Shard) FinishUpgrade(ctx context.Context) error {
	return s.switchTo(ctx, fsm.Format(s.node.PresentFormat()))
}

// switchData switches the data of an old release, if all nodes are there. No hold counts: it would keep the cluster from serving.
func (s *Shard) switchData(ctx context.Context, awaited *cluster.Switch) error {
	if len(awaited.Missing) > 0 || !s.HasLeader(DirectoryGroup) {
		return nil
	}
	return s.switchTo(ctx, fsm.OldestServedFormat)
}

// switchTo makes the cluster use a format, and returns once this node does.
func (s *Shard) switchTo(ctx context.Context, f fsm.Format) error {
	if f <= s.Format() {
		return nil
	}
	ctx, cancel := WithDeadline(ctx)
	defer cancel()
	if err := s.raise(ctx, f); err != nil {
		return err
	}
	return s.awaitFormat(ctx, f)
}

// awaitFormat returns once this node's replica of the directory has the entry that began a format.
func (s *Shard) awaitFormat(ctx context.Context, f fsm.Format) error {
	for s.Format() < f {
		select {
		case <-ctx.Done():
			return fmt.Errorf("%w: the cluster uses format %d, and this node has not heard of it: %w", cluster.ErrNotCaughtUp, f, context.Cause(ctx))
		case <-time.After(bootPoll):
		}
	}
	return nil
}

// raise commits an entry in a later format, which changes nothing else. From then on every node
// uses that format.
func (s *Shard) raise(ctx context.Context, f fsm.Format) error {
	var ack directory.Ack
	header := fsm.Header{Op: directory.OpLead.Op, Format: f}
	if _, err := s.commitIn(ctx, DirectoryGroup, header, &directory.Lead{}, &ack); err != nil {
		return fmt.Errorf("use format %d: %w", f, err)
	}
	s.logger.Info("the cluster uses a new format: nodes can't go back to the release before", "format", f)
	return nil
}
