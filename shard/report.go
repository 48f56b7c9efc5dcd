package shard

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Reader reads for one report, from whichever replicas are at hand, so that a report
// works without a leader unless its options ask for one. It records which state the
// report is based on.
type Reader struct {
	// Options may change between two reads.
	Options ReadOptions

	shard   *Shard
	indexes map[cluster.GroupID]uint64 // the lowest index read per group
	stale   int64                      // in ms, of the stalest answer; -1: unknown
	worked  time.Duration              // time spent since the last pause
}

const (
	// reportStretch is how long a report reads before it pauses, and reportRest how many
	// times as long the pause is: reports share the CPUs with checkouts, which must not
	// notice.
	reportStretch = time.Millisecond / 2
	reportRest    = 5
)

// rest pauses a report that has read for reportStretch. The pauses of a node's reports
// are serialized, so that many reports together read no faster than a single one.
func (r *Reader) rest(ctx context.Context) error {
	if r.worked < reportStretch {
		return nil
	}
	select {
	case r.shard.resting <- struct{}{}:
		defer func() { <-r.shard.resting }()
	case <-ctx.Done():
		return ctx.Err()
	}
	// a slow group is no reason for a long pause
	pause := time.NewTimer(reportRest * min(r.worked, 10*reportStretch))
	defer pause.Stop()
	r.worked = 0
	select {
	case <-pause.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// NewReader returns a reader for one report.
func (s *Shard) NewReader(opt ReadOptions) *Reader {
	return &Reader{shard: s, Options: opt, indexes: make(map[cluster.GroupID]uint64)}
}

// drew records which state an answer is based on.
func (r *Reader) drew(group cluster.GroupID, reply *cluster.Reply) {
	if index, known := r.indexes[group]; !known || reply.Index < index {
		r.indexes[group] = reply.Index
	}
	r.stale = Staler(r.stale, reply.StalenessMillis)
}

// Groups returns the license groups that the report has read from.
func (r *Reader) Groups() (groups []cluster.GroupID) {
	for group := range r.indexes {
		if group != DirectoryGroup {
			groups = append(groups, group)
		}
	}
	return groups
}

// Freshness names every group that the report has read from, the directory last.
func (r *Reader) Freshness() Freshness {
	var parts []string
	for _, group := range slices.SortedFunc(maps.Keys(r.indexes), func(a, b cluster.GroupID) int { return cmp.Compare(a-1, b-1) }) {
		parts = append(parts, FormatAppliedIndex(group, r.indexes[group]))
	}
	return Freshness{Applied: JoinAppliedIndexes(parts...), StalenessMillis: r.stale}
}

// ask queries a group.
func (r *Reader) ask(ctx context.Context, group cluster.GroupID, header fsm.Header, payload msgp.Marshaler, linearizable bool) (cluster.Reply, error) {
	minIndex, err := ParseAppliedIndex(r.Options.MinIndex, group)
	if err != nil {
		return cluster.Reply{}, err
	}
	if err := r.rest(ctx); err != nil {
		return cluster.Reply{}, err
	}
	began := time.Now()
	reply, err := r.shard.ask(ctx, group, header, payload, cluster.ReadOptions{Linearizable: linearizable, MinIndex: minIndex})
	r.worked += time.Since(began)
	return reply, err
}

// FromDirectory is ReadDirectory for a report.
func FromDirectory[P, R any, PM fsm.Message[P], RM fsm.Message[R]](ctx context.Context, r *Reader, q directory.Query[P, R], query PM) (RM, error) {
	answer := RM(new(R))
	return answer, r.whole(ctx, DirectoryGroup, fsm.Header{Op: q.Op, Since: q.Since}, query, answer)
}

// FromGroup is ReadGroup for a report.
func FromGroup[P, R any, PM fsm.Message[P], RM fsm.Message[R]](ctx context.Context, r *Reader, group cluster.GroupID, q license.Query[P, R], query PM) (RM, error) {
	answer := RM(new(R))
	return answer, r.whole(ctx, group, fsm.Header{Op: q.Op, Since: q.Since}, query, answer)
}

// whole answers a query that names no tenant.
func (r *Reader) whole(ctx context.Context, group cluster.GroupID, header fsm.Header, query msgp.Marshaler, answer msgp.Unmarshaler) error {
	reply, err := r.ask(ctx, group, header, query, r.Options.Linearizable)
	if err != nil {
		return err
	}
	r.drew(group, &reply)
	return answered(reply.Value, answer)
}

// Tenant returns a tenant or a vendor's account, whatever its status.
func (r *Reader) Tenant(ctx context.Context, id core.TenantID) (directory.Tenant, error) {
	result, err := FromDirectory(ctx, r, directory.QueryTenant, &directory.GetTenant{ID: id})
	if refusalOf(err) != nil {
		err = ErrTenantNotFound
	}
	return result.Tenant, err
}

// errPlacement means that the replica does not hold the tenant under that epoch.
var errPlacement = errors.New("the replica does not hold the tenant")

// FromAccount is Read for a report. It also works for suspended tenants: charges remain
// charges.
func FromAccount[P, R any, PM fsm.Message[P], RM fsm.Message[R]](ctx context.Context, r *Reader, id core.TenantID, q license.Query[P, R], query PM) (RM, error) {
	answer := RM(new(R))
	return answer, r.account(ctx, id, fsm.Header{Op: q.Op, Since: q.Since}, query, answer)
}

// account answers a query from the tenant's group. A replica that does not know the
// tenant yet is behind, so the leader is asked instead.
func (r *Reader) account(ctx context.Context, id core.TenantID, header fsm.Header, query msgp.Marshaler, answer msgp.Unmarshaler) error {
	t, err := r.Tenant(ctx, id)
	if err != nil {
		return err
	}
	err = r.placed(ctx, &t, header, query, answer, r.Options.Linearizable)
	for moved := (search{}); errors.Is(err, errPlacement); {
		var now placement
		if now, err = moved.next(ctx, r.shard.places, id); err != nil {
			return err
		}
		t.Group, t.Epoch = uint32(now.group), now.epoch
		err = r.placed(ctx, &t, header, query, answer, true)
	}
	return err
}

func (r *Reader) placed(ctx context.Context, t *directory.Tenant, header fsm.Header, query msgp.Marshaler, answer msgp.Unmarshaler, linearizable bool) error {
	group := cluster.GroupID(t.Group)
	header.Epoch, header.Tenant = t.Epoch, t.ID
	reply, err := r.ask(ctx, group, header, query, linearizable)
	if err != nil {
		return err
	}
	err = answered(reply.Value, answer)
	switch {
	case RefusedWith(err, core.StalePlacement):
		return fmt.Errorf("read %s: %w", t.ID, errPlacement)
	case RefusedWith(err, core.TenantMoving):
		return fmt.Errorf("read %s: %w", t.ID, ErrTenantMoving)
	case err == nil || refusalOf(err) != nil:
		r.drew(group, &reply)
	}
	return err
}
