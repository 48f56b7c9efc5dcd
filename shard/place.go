package shard

import (
	"context"
	"errors"
	"strings"
	"sync"
	"time"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/panics"
)

// placementLife is how long a cached placement is used before the local directory replica
// is asked again. It bounds how long a suspension can go unnoticed, on top of the
// replica's own lag. Moves don't depend on it: the epoch in each command exposes a stale
// placement.
const placementLife = time.Second

// placement is where a tenant's commands go.
type placement struct {
	group cluster.GroupID
	epoch uint32
	until time.Time // when the cache entry expires
	index uint64    // the directory's applied index at the time of the read
	// moving means that a move was under way: a group may refuse the tenant for a moment.
	moving bool
}

// places caches the placements of tenants, and confirms with the directory's leader that
// a tenant is unknown before reporting so.
//
// Confirmations can't pile up: however many callers ask for unknown tenants, only one
// linearizable read is in flight at a time, and its index lets the local replica answer
// every caller who was waiting when it began.
type places struct {
	shard *Shard
	now   func() time.Time

	mu    sync.RWMutex
	known map[core.TenantID]placement

	barrierMu sync.Mutex
	running   *barrier // the read in flight
	waiting   *barrier // the next read, which new callers join
}

// barrier is one linearizable read of the directory, shared by its waiters.
type barrier struct {
	done    chan struct{}
	waiters int // guarded by barrierMu
	index   uint64
	err     error
}

func newPlaces(s *Shard) *places {
	return &places{shard: s, now: time.Now, known: map[core.TenantID]placement{}}
}

// find returns a tenant's placement from the cache, else from the local directory
// replica, else from the directory's leader.
func (p *places) find(ctx context.Context, tenant core.TenantID) (placement, error) {
	now := p.now()
	p.mu.RLock()
	at, ok := p.known[tenant]
	p.mu.RUnlock()
	if ok && (now.Before(at.until) || p.unchangedSince(at.index)) {
		return at, nil
	}
	if _, isVendor := tenant.Vendor(); !isVendor && tenant != core.OperatorsAccount && tenant.Validate() != nil {
		return placement{}, ErrTenantNotFound
	}
	ctx, cancel := WithDeadline(ctx)
	defer cancel()
	var result directory.TenantResult
	index, err := p.ask(ctx, tenant, cluster.ReadOptions{}, &result)
	switch {
	case ok && (err != nil || index < at.index):
		// known tenants keep working while the directory is unreachable or the replica
		// lags
		return at, nil
	case err != nil:
		return placement{}, err
	}
	if result.Code == core.OK && served(&result.Tenant) && result.Tenant.Epoch >= at.epoch {
		return p.keep(&result.Tenant, index), nil
	}
	return p.confirm(ctx, tenant)
}

// unchangedSince reports whether asking this node's replica of the directory would give the answer of an index again.
func (p *places) unchangedSince(index uint64) bool {
	return p.shard.node != nil && p.shard.node.Applied(DirectoryGroup) == index
}

// Group returns the group that a tenant's commands go to, from the cache alone. For a
// tenant that has not been looked up yet it returns the directory's group.
func (s *Shard) Group(tenant core.TenantID) cluster.GroupID {
	s.places.mu.RLock()
	defer s.places.mu.RUnlock()
	return s.places.known[tenant].group
}

// served reports whether a tenant's commands and reads are accepted at all. What a
// suspended tenant or one being deleted may not do is refused by its group. A vendor's
// account is closed unless the vendor is active.
func served(t *directory.Tenant) bool {
	_, isVendor := t.ID.Vendor()
	switch t.Status {
	case core.TenantActive:
		return true
	case core.TenantSuspended, core.TenantDeleting:
		return !isVendor
	case core.TenantPending:
	}
	return false
}

// Forget drops a tenant's cached placement, after its status has changed.
func (s *Shard) Forget(tenant core.TenantID) { s.places.forget(tenant) }

// Tenant reads a tenant from this node's directory replica, or from the leader if the
// replica is behind. It returns ErrTenantNotFound once the leader has confirmed that the
// tenant does not exist; concurrent requests for unknown tenants share one confirmation.
func (s *Shard) Tenant(ctx context.Context, id core.TenantID) (directory.Tenant, error) {
	if s.Secrets() == nil { // the node has not joined its cluster yet
		return directory.Tenant{}, ErrNoSecrets
	}
	ctx, cancel := WithDeadline(ctx)
	defer cancel()
	if _, err := s.places.find(ctx, id); err != nil {
		return directory.Tenant{}, err
	}
	for _, now := range []bool{false, true} {
		r, _, err := ReadDirectory(ctx, s, directory.QueryTenant, &directory.GetTenant{ID: id}, ReadOptions{Linearizable: now})
		switch {
		case err == nil && served(&r.Tenant):
			return r.Tenant, nil
		case err != nil && refusalOf(err) == nil:
			return directory.Tenant{}, err
		}
	}
	return directory.Tenant{}, ErrTenantNotFound
}

// refresh reads a tenant's placement from the directory's leader.
func (p *places) refresh(ctx context.Context, tenant core.TenantID) (placement, error) {
	ctx, cancel := WithDeadline(ctx)
	defer cancel()
	p.forget(tenant)
	return p.confirm(ctx, tenant)
}

// The wait between two looks for a tenant that moves doubles each time.
const (
	firstMoveWait = 2 * time.Millisecond
	maxMoveWait   = 16 * time.Millisecond
)

// answerTime is how much of a request's time is kept for the answer while its tenant moves.
const answerTime = time.Second

// search follows one request's tenant after a group has answered that it isn't there. The zero value is
// ready for use.
type search struct {
	wait     time.Duration
	deadline time.Time
	final    bool // the latest placement was confirmed while the tenant did not move
}

// next returns where to try again. While the tenant moves it waits, until there is too little time left for an
// answer; then, or if the tenant isn't where it belongs, the error is ErrTenantMoving.
func (f *search) next(ctx context.Context, p *places, tenant core.TenantID) (placement, error) {
	if f.deadline.IsZero() {
		f.deadline = deadlineOf(ctx).Add(-answerTime)
	}
	if f.wait > 0 {
		if f.final || time.Until(f.deadline) < f.wait {
			return placement{}, ErrTenantMoving
		}
		select {
		case <-time.After(f.wait):
		case <-ctx.Done():
			return placement{}, ErrTenantMoving
		}
	}
	f.wait = min(max(firstMoveWait, 2*f.wait), maxMoveWait)
	at, err := p.refresh(ctx, tenant)
	f.final = !at.moving
	return at, err
}

// recheckTimeout bounds how long a read waits for the directory to confirm a placement that looks outdated.
const recheckTimeout = 250 * time.Millisecond

// findAfter is find for a read that has to include the write that an X-Applied-Index stands for. If that was
// in another license group, the tenant may have moved there.
func (p *places) findAfter(ctx context.Context, tenant core.TenantID, applied string) (placement, error) {
	at, err := p.find(ctx, tenant)
	if err != nil || !strings.Contains(applied, "g") {
		return at, err
	}
	if index, malformed := ParseAppliedIndex(applied, at.group); index == 0 && malformed == nil {
		ctx, cancel := context.WithTimeout(ctx, recheckTimeout)
		defer cancel()
		if now, unknown := p.confirm(ctx, tenant); unknown == nil {
			at = now
		}
	}
	return at, nil
}

// confirm returns the placement as of a linearizable read that began after the call, or
// ErrTenantNotFound.
func (p *places) confirm(ctx context.Context, tenant core.TenantID) (placement, error) {
	index, err := p.barrier(ctx)
	if err != nil {
		return placement{}, err
	}
	var result directory.TenantResult
	if index, err = p.ask(ctx, tenant, cluster.ReadOptions{MinIndex: index}, &result); err != nil {
		return placement{}, err
	}
	if result.Code != core.OK || !served(&result.Tenant) {
		p.forget(tenant)
		return placement{}, ErrTenantNotFound
	}
	return p.keep(&result.Tenant, index), nil
}

// keep caches a tenant's placement, read at the given directory index.
func (p *places) keep(t *directory.Tenant, index uint64) placement {
	at := placement{group: cluster.GroupID(t.Group), epoch: t.Epoch, until: p.now().Add(placementLife), index: index, moving: t.Move != nil}
	p.mu.Lock()
	p.known[t.ID] = at
	p.mu.Unlock()
	return at
}

func (p *places) forget(tenant core.TenantID) {
	p.mu.Lock()
	delete(p.known, tenant)
	p.mu.Unlock()
}

// ask reads a tenant from the directory, and returns the index at which it was read.
func (p *places) ask(ctx context.Context, tenant core.TenantID, opt cluster.ReadOptions, into *directory.TenantResult) (uint64, error) {
	reply, err := p.shard.ask(ctx, DirectoryGroup, fsm.Header{Op: directory.QueryTenant.Op}, &directory.GetTenant{ID: tenant}, opt)
	if err != nil {
		return 0, err
	}
	return reply.Index, decode(reply.Value, into)
}

// barrier returns an applied index of the directory that covers every write acknowledged
// before the call.
func (p *places) barrier(ctx context.Context) (uint64, error) {
	p.barrierMu.Lock()
	b := p.waiting
	if b == nil {
		b = &barrier{done: make(chan struct{})}
		p.waiting = b
		if p.running == nil {
			p.startBarrier()
		}
	}
	b.waiters++
	p.barrierMu.Unlock()
	select {
	case <-b.done:
		return b.index, b.err
	case <-ctx.Done():
		return 0, errors.Join(cluster.ErrNoLeader, ctx.Err())
	}
}

// startBarrier starts the waiting barrier's read. The caller holds barrierMu.
func (p *places) startBarrier() {
	b := p.waiting
	p.running, p.waiting = b, nil
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), core.RequestTimeout)
		defer cancel()
		header := fsm.Header{Op: directory.QueryCluster.Op}
		b.err = panics.Catch(p.shard.logger, panics.Handler, func() error {
			reply, err := p.shard.ask(ctx, DirectoryGroup, header, nil, cluster.ReadOptions{Linearizable: true})
			b.index = reply.Index
			return err
		})
		p.barrierMu.Lock()
		p.running = nil
		if p.waiting != nil {
			p.startBarrier()
		}
		p.barrierMu.Unlock()
		close(b.done)
	}()
}
