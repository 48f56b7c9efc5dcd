package shard

import (
	"context"
	"fmt"

	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Read answers a query from the tenant's group. If the query is refused, the error is a
// *Refusal and the answer has the details.
func Read[P, R any, PM fsm.Message[P], RM fsm.Message[R]](ctx context.Context, s *Shard, tenant core.TenantID, q license.Query[P, R], query PM, opt ReadOptions) (RM, Freshness, error) {
	answer := RM(new(R))
	fresh, err := s.read(ctx, fsm.Header{Op: q.Op, Since: q.Since, Tenant: tenant}, query, answer, opt)
	return answer, fresh, err
}

// ReadNow is a linearizable Read.
func ReadNow[P, R any, PM fsm.Message[P], RM fsm.Message[R]](ctx context.Context, s *Shard, tenant core.TenantID, q license.Query[P, R], query PM) (RM, error) {
	answer, _, err := Read[P, R, PM, RM](ctx, s, tenant, q, query, ReadOptions{Linearizable: true})
	return answer, err
}

// ReadDirectory is Read for a directory query.
func ReadDirectory[P, R any, PM fsm.Message[P], RM fsm.Message[R]](ctx context.Context, s *Shard, q directory.Query[P, R], query PM, opt ReadOptions) (RM, Freshness, error) {
	answer := RM(new(R))
	header := fsm.Header{Op: q.Op, Since: q.Since}
	fresh, err := s.readIn(ctx, DirectoryGroup, header, query, answer, opt)
	if IsRefusal(err) && !opt.Linearizable { // confirm it at the leader, as in read
		opt.Linearizable = true
		fresh, err = s.readIn(ctx, DirectoryGroup, header, query, answer, opt)
	}
	return answer, fresh, err
}

// ReadGroup is Read for a query that names no tenant, such as for the hash of a group's
// state.
func ReadGroup[P, R any, PM fsm.Message[P], RM fsm.Message[R]](ctx context.Context, s *Shard, group cluster.GroupID, q license.Query[P, R], query PM, opt ReadOptions) (RM, Freshness, error) {
	answer := RM(new(R))
	fresh, err := s.readIn(ctx, group, fsm.Header{Op: q.Op, Since: q.Since}, query, answer, opt)
	return answer, fresh, err
}

// ReadPlaced is ReadNow for a tenant that need not be active; the caller already knows
// its placement.
func ReadPlaced[P, R any, PM fsm.Message[P], RM fsm.Message[R]](ctx context.Context, s *Shard, t *directory.Tenant, q license.Query[P, R], query PM) (RM, error) {
	answer := RM(new(R))
	header := fsm.Header{Op: q.Op, Since: q.Since, Epoch: t.Epoch, Tenant: t.ID}
	_, err := s.readIn(ctx, cluster.GroupID(t.Group), header, query, answer, ReadOptions{Linearizable: true})
	return answer, err
}

// read answers a query from the group of the tenant in the header. If a replica that may lag
// refuses it, the leader is asked to confirm, so that a lagging node never denies what exists.
// Rate limiting is the exception: each replica counts the queries that it answers.
func (s *Shard) read(ctx context.Context, header fsm.Header, query msgp.Marshaler, answer msgp.Unmarshaler, opt ReadOptions) (Freshness, error) {
	ctx, cancel := WithDeadline(ctx)
	defer cancel()
	at, err := s.places.findAfter(ctx, header.Tenant, opt.MinIndex)
	if err != nil {
		return Freshness{}, err
	}
	linearizable, minIndexText := opt.Linearizable, opt.MinIndex
	for moved := (search{}); ; {
		minIndex, err := ParseAppliedIndex(minIndexText, at.group)
		if err != nil {
			return Freshness{}, err
		}
		header.Epoch = at.epoch
		reply, err := s.ask(ctx, at.group, header, query, cluster.ReadOptions{Linearizable: linearizable, MinIndex: minIndex})
		if err != nil {
			return Freshness{}, err
		}
		code, err := resultCode(reply.Value)
		switch {
		case err != nil:
			return Freshness{}, err
		case len(code) > 0 && !linearizable && core.Code(code) != core.RateLimited:
			linearizable = true
			continue
		case core.Code(code) != core.StalePlacement:
			return freshness(at.group, reply), answered(reply.Value, answer)
		}
		if at, err = moved.next(ctx, s.places, header.Tenant); err != nil {
			return Freshness{}, err
		}
	}
}

// readIn answers a query from a group; the header names the tenant, if any.
func (s *Shard) readIn(ctx context.Context, group cluster.GroupID, header fsm.Header, query msgp.Marshaler, answer msgp.Unmarshaler, opt ReadOptions) (Freshness, error) {
	ctx, cancel := WithDeadline(ctx)
	defer cancel()
	minIndex, err := ParseAppliedIndex(opt.MinIndex, group)
	if err != nil {
		return Freshness{}, err
	}
	reply, err := s.ask(ctx, group, header, query, cluster.ReadOptions{Linearizable: opt.Linearizable, MinIndex: minIndex})
	if err != nil {
		return Freshness{}, err
	}
	return freshness(group, reply), answered(reply.Value, answer)
}

// answered decodes an answer and returns the refusal in it, if any.
func answered(value []byte, into msgp.Unmarshaler) error {
	code, _ := resultCode(value) // an answer that can't be a refusal has no code
	if err := decode(value, into); err != nil || len(code) == 0 {
		return err
	}
	r := &Refusal{Code: core.Code(code)}
	if says, ok := into.(interface {
		Refusal() (core.Code, string)
	}); ok {
		_, r.Detail = says.Refusal()
	}
	return r
}

func freshness(group cluster.GroupID, reply cluster.Reply) Freshness {
	return Freshness{Applied: FormatAppliedIndex(group, reply.Index), StalenessMillis: reply.StalenessMillis, LeaderURL: reply.LeaderURL}
}

// ask sends a query and retries while there is no leader: a read changes nothing, so it
// is always safe to repeat.
func (s *Shard) ask(ctx context.Context, group cluster.GroupID, header fsm.Header, payload msgp.Marshaler, opt cluster.ReadOptions) (cluster.Reply, error) {
	header.Format = max(s.Format(), fsm.OldestServedFormat) // every node reads that, and a query switches nothing
	b, err := encode(make([]byte, 0, 128), header, payload)
	if err != nil {
		return cluster.Reply{}, err
	}
	ctx, cancel := WithDeadline(ctx)
	defer cancel()
	reply, err := s.engine.Query(ctx, group, b, opt)
	if err != nil {
		err = settleRead(ctx, deadlineOf(ctx), err, func(ctx context.Context) (err error) {
			reply, err = s.engine.Query(ctx, group, b, opt)
			return err
		})
	}
	if err != nil {
		return cluster.Reply{}, fmt.Errorf("read from group %d: %w", group, reached(group, err))
	}
	return reply, nil
}
