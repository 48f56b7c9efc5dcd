package invoicing

import (
	"context"
	"errors"
	"maps"
	"sync"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// Costs are summed from records, at about 0.3 µs each and at the pace of a report, and
// every open page of a tenant requests the same sums. Requests that arrive within costsKept of
// the start of a read share its result. Pages read half a second after a change, and must see it.
const costsKept = 400 * time.Millisecond

// manyReads is the number of reads from which expired ones are evicted.
const manyReads = 100

// errUnread means that a read ended without a result.
var errUnread = errors.New("the reading of costs was broken off")

// costsRead is one read of a tenant's costs. The result fields are set before done is
// closed and never written afterwards.
type costsRead struct {
	done  chan struct{}
	began time.Time
	costs billing.Costs
	fresh shard.Freshness
	err   error
}

// answers reports whether a read began recently enough to be shared, and hasn't failed.
func (r *costsRead) answers(now time.Time) bool {
	if now.Sub(r.began) >= costsKept {
		return false
	}
	select {
	case <-r.done:
		return r.err == nil
	default:
		return true
	}
}

type costsOf struct {
	tenant core.TenantID
	period billing.Month
}

// Costs reads the costs of tenants, and shares each read between requests. It is safe for
// concurrent use.
type Costs struct {
	shard *shard.Shard
	mu    sync.Mutex
	reads map[costsOf]*costsRead
}

// NewCosts returns a reader of costs through s.
func NewCosts(s *shard.Shard) *Costs { return &Costs{shard: s, reads: make(map[costsOf]*costsRead)} }

// join returns the read to wait for, and whether the caller has to perform it.
func (c *Costs) join(of costsOf, now time.Time) (read *costsRead, mine bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if read = c.reads[of]; read != nil && read.answers(now) {
		return read, false
	}
	if len(c.reads) >= manyReads {
		maps.DeleteFunc(c.reads, func(_ costsOf, old *costsRead) bool { return !old.answers(now) })
	}
	read = &costsRead{done: make(chan struct{}), began: now}
	c.reads[of] = read
	return read, true
}

// Tenant returns a tenant's costs for a month so far. The result's slices are shared
// and must not be modified.
func (c *Costs) Tenant(ctx context.Context, id core.TenantID, period billing.Month, opt shard.ReadOptions) (billing.Costs, shard.Freshness, error) {
	if opt != (shard.ReadOptions{}) {
		return readCosts(ctx, c.shard, id, period, opt)
	}
	read, mine := c.join(costsOf{id, period}, time.Now())
	if mine {
		// The read continues for the others if this caller goes away.
		bounded, cancel := shard.WithDeadline(ctx)
		defer cancel()
		deadline, _ := bounded.Deadline()
		whole, stop := context.WithDeadline(context.WithoutCancel(ctx), deadline)
		defer stop()
		defer close(read.done)
		read.err = errUnread // in case readCosts panics
		read.costs, read.fresh, read.err = readCosts(whole, c.shard, id, period, opt)
		return read.costs, read.fresh, read.err
	}
	select {
	case <-read.done:
	case <-ctx.Done():
		return billing.Costs{}, shard.Freshness{}, ctx.Err()
	}
	if read.err != nil { // perhaps because the reading caller had less time left
		return readCosts(ctx, c.shard, id, period, opt)
	}
	fresh := read.fresh
	if fresh.StalenessMillis >= 0 {
		fresh.StalenessMillis += time.Since(read.began).Milliseconds()
	}
	return read.costs, fresh, nil
}
