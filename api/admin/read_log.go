package admin

import (
	"context"
	"errors"
	"sync"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// What operators read about a tenant's people is in that tenant's audit log, before they get the reply. A read is
// never refused for that: if the tenant's group takes no writes, the record waits in this node's memory.

const (
	// maxReads bounds the reads that a node knows to be recorded, and those that wait.
	maxReads = 1 << 16
	// retryReads is how often those that wait are tried.
	retryReads = 5 * time.Second
)

// read is what one record covers.
type read struct {
	tenant         core.TenantID
	operator, what string
}

type timedRead struct {
	read
	atMillis int64
}

// readLog holds what a node knows of operators' reads.
type readLog struct {
	covered *lru.Cache[read, int64] // until when, in Unix ms

	mu      sync.Mutex
	waiting []timedRead // the oldest first
}

func newReadLog() *readLog {
	covered, _ := lru.New[read, int64](maxReads) // fails only for a size below 1
	return &readLog{covered: covered}
}

func (l *readLog) waits() []timedRead {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.waiting
}

// noteRead records that the operator reads a kind of a tenant's personal data.
func (c *Call) noteRead(tenant core.TenantID, what string) {
	s, l := c.server, c.server.reads
	r := timedRead{read{tenant, c.name(), what}, s.shard.Now().UnixMilli()}
	if until, _ := l.covered.Get(r.read); r.atMillis < until || tenant == "" {
		return
	}
	l.covered.Add(r.read, r.atMillis+core.OperatorReadSpan.Milliseconds())
	if len(l.waits()) == 0 && s.recordRead(context.WithoutCancel(c.R.Context()), r) { // only the first one waits for an outage
		return
	}
	s.logger.Warn("an operator's read is not in the tenant's audit log yet", "operator", r.operator, "tenant", tenant, "read", what)
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.waiting) < maxReads {
		l.waiting = append(l.waiting, r)
	}
}

// recordRead reports whether a read is recorded, or its tenant is gone.
func (s *Server) recordRead(ctx context.Context, r timedRead) bool {
	ctx, cancel := context.WithTimeout(ctx, logPatience)
	defer cancel()
	logged, _, err := shard.Do(ctx, s.shard, r.tenant, license.OpLogRead, &license.OperatorRead{Operator: r.operator, What: r.what, AtMillis: r.atMillis})
	if err == nil {
		s.reads.covered.Add(r.read, logged.UntilMillis) // another node's record ends sooner
	}
	return err == nil || errors.Is(err, shard.ErrTenantNotFound)
}

// RecordReads records the reads that had to wait, until ctx ends.
func (s *Server) RecordReads(ctx context.Context) {
	tick := time.NewTicker(retryReads)
	defer tick.Stop()
	for {
		s.recordWaiting(ctx)
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// recordWaiting tries each read that waits. A group that fails once is left alone, so that it holds up no other.
func (s *Server) recordWaiting(ctx context.Context) {
	l := s.reads
	tried, failed := l.waits(), map[uint32]bool{}
	var left []timedRead
	for _, r := range tried {
		placed, _ := s.shard.Tenant(ctx, r.tenant) // one that is unknown counts for group 0
		if failed[placed.Group] || !s.recordRead(ctx, r) {
			failed[placed.Group], left = true, append(left, r)
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.waiting = append(left, l.waiting[len(tried):]...)
}
