package shard

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/tracing"
)

// The wait between two attempts to reach a leader doubles each time, with a jitter of
// 50–150 %. A failover takes about 400 ms, so the first waits are short.
const (
	firstRetryWait = 4 * time.Millisecond
	maxRetryWait   = 64 * time.Millisecond
)

// maxPooledBuffer keeps a single huge command from pinning its memory in the pool.
const maxPooledBuffer = 64 << 10

var buffers = sync.Pool{New: func() any { b := make([]byte, 0, 1024); return &b }}

// batchBuffers are for the commands of a batch, however large. Single commands don't keep them in use,
// so they are freed when no more batches come.
var batchBuffers = sync.Pool{New: func() any { return new([]byte) }}

func noCancel() {}

// deadlineOf returns ctx's deadline, or now + RequestTimeout if it has none.
func deadlineOf(ctx context.Context) time.Time {
	if deadline, has := ctx.Deadline(); has {
		return deadline
	}
	return time.Now().Add(core.RequestTimeout)
}

// WithDeadline bounds ctx by RequestTimeout if it has no deadline.
func WithDeadline(ctx context.Context) (context.Context, context.CancelFunc) {
	if _, has := ctx.Deadline(); has {
		return ctx, noCancel
	}
	return context.WithTimeout(ctx, core.RequestTimeout)
}

// tryShare is how long first attempts share one context. A context per attempt would need
// a timer each, at five times the cost of everything else in this package's hot path.
const tryShare = 50 * time.Millisecond

// firstTries hands out the contexts of first attempts, which expire at the request's deadline or
// up to 2 × tryShare before. Canceling the caller's context does not abort a first attempt in flight.
//
// An attempt has no shorter limit, since a slow command would then be applied again. The engine
// ends the attempt when the leader is replaced or stops answering.
type firstTries struct {
	mu      sync.Mutex // serializes replacing current
	current atomic.Pointer[sharedTry]
}

type sharedTry struct {
	ctx    context.Context
	cancel context.CancelFunc // never called: others may still be waiting on ctx
	until  time.Time          // no longer handed out from then on
	ends   time.Time
}

// context returns a context for a first attempt that must end by deadline.
func (f *firstTries) context(ctx context.Context, deadline time.Time) (context.Context, context.CancelFunc) {
	now := time.Now()
	try := f.current.Load()
	if try == nil || !now.Before(try.until) {
		try = f.next(now)
	}
	if early := deadline.Sub(try.ends); early < 0 || early > 2*tryShare {
		return context.WithDeadline(context.WithoutCancel(ctx), deadline)
	}
	return tracing.Carry(try.ctx, ctx), noCancel
}

func (f *firstTries) next(now time.Time) *sharedTry {
	f.mu.Lock()
	defer f.mu.Unlock()
	if try := f.current.Load(); try != nil && now.Before(try.until) {
		return try
	}
	try := &sharedTry{until: now.Add(tryShare), ends: now.Add(core.RequestTimeout - tryShare)}
	try.ctx, try.cancel = context.WithDeadline(context.Background(), try.ends)
	f.current.Store(try)
	return try
}

// encode appends header and payload to b, in the header's format.
func encode(b []byte, header fsm.Header, payload msgp.Marshaler) ([]byte, error) {
	if header.Format < max(header.Since, fsm.OldestServedFormat) || header.Format < fsm.LatestFormat && payload != nil && header.Format < fsm.Needs(payload) {
		return nil, ErrUpgrading
	}
	b = header.Append(b)
	if payload == nil {
		return b, nil
	}
	b, err := fsm.Append(b, payload, header.Format)
	if err != nil {
		return nil, fmt.Errorf("encode %T: %w", payload, err)
	}
	return b, nil
}

// propose encodes and commits a command, retrying while there is no leader or the outcome
// is unknown. try is how many tries of the request had no answer before; it returns how many have had none.
func (s *Shard) propose(ctx context.Context, group cluster.GroupID, header fsm.Header, payload msgp.Marshaler, try int) (cluster.Reply, int, error) {
	if header.Format == 0 {
		header.Format = s.Format()
	}
	pooled, _ := buffers.Get().(*[]byte) // the pool holds nothing else
	command, err := encode((*pooled)[:0], header, retried(payload, try))
	if err != nil {
		return cluster.Reply{}, try, err
	}
	first, cancel := s.tries.context(ctx, deadlineOf(ctx))
	reply, err := s.engine.Propose(first, group, command)
	cancel()
	if err == nil {
		// The engine may still hold on to a command that was not answered.
		if cap(command) <= maxPooledBuffer {
			*pooled = command
		}
		buffers.Put(pooled)
		return reply, try, nil
	}
	err = settle(ctx, deadlineOf(first), err, func(ctx context.Context) (err error) {
		try++
		if command, err = encode(nil, header, retried(payload, try)); err != nil {
			return err
		}
		reply, err = s.engine.Propose(ctx, group, command)
		return err
	})
	return reply, try, reached(group, err)
}

// unreached is the error of a group that did not answer in time.
type unreached struct {
	group cluster.GroupID
	err   error
}

func (u *unreached) Error() string { return u.err.Error() }

func (u *unreached) Unwrap() error { return u.err }

// reached wraps err in *unreached if the group did not answer.
func reached(group cluster.GroupID, err error) error {
	if errors.Is(err, cluster.ErrNoLeader) || errors.Is(err, cluster.ErrOutcomeUnknown) {
		return &unreached{group, err}
	}
	return err
}

// retried returns the payload for a retry. An earlier attempt may still sit in the socket
// buffers of a paused leader; the retry's number keeps it from taking effect once a later
// attempt has been refused.
func retried(payload msgp.Marshaler, try int) msgp.Marshaler {
	c, ok := payload.(*license.Checkout)
	if !ok || try == 0 {
		return payload
	}
	again := *c
	again.Try = uint8(min(try, math.MaxUint8))
	return &again
}

// proposeAll is propose for several commands of one tenant.
func (s *Shard) proposeAll(ctx context.Context, at placement, tenant core.TenantID, cmds []Command, try int) ([]cluster.Reply, int, error) {
	pooled, _ := batchBuffers.Get().(*[]byte) // the pool holds nothing else
	header := fsm.Header{Format: s.Format(), Epoch: at.epoch, Tenant: tenant}
	commands, encoded, err := encodeAll((*pooled)[:0], header, cmds, try)
	if err != nil {
		return nil, try, err
	}
	first, cancel := s.tries.context(ctx, deadlineOf(ctx))
	replies, err := s.engine.ProposeAll(first, at.group, commands)
	cancel()
	if err == nil { // as in propose
		*pooled = encoded
		batchBuffers.Put(pooled)
	} else {
		err = settle(ctx, deadlineOf(first), err, func(ctx context.Context) (err error) {
			try++
			if commands, _, err = encodeAll(nil, header, cmds, try); err != nil {
				return err
			}
			replies, err = s.engine.ProposeAll(ctx, at.group, commands)
			return err
		})
	}
	if err == nil && len(replies) != len(cmds) {
		err = fmt.Errorf("%d results for %d commands", len(replies), len(cmds))
	}
	return replies, try, err
}

// encodeAll appends a tenant's encoded commands to b, one after the other, for attempt
// number try (0 is the first).
func encodeAll(b []byte, header fsm.Header, cmds []Command, try int) (commands [][]byte, encoded []byte, err error) {
	encoded = slices.Grow(b, 256*len(cmds))
	ends := make([]int, len(cmds))
	for i, cmd := range cmds {
		header.Op, header.Since = cmd.Op, cmd.Since
		if encoded, err = encode(encoded, header, retried(cmd.Payload, try)); err != nil {
			return nil, nil, err
		}
		ends[i] = len(encoded)
	}
	commands = make([][]byte, len(cmds))
	for i, from := 0, len(b); i < len(ends); from, i = ends[i], i+1 {
		commands[i] = encoded[from:ends[i]:ends[i]]
	}
	return commands, encoded, nil
}

// settle retries attempt, whose first try failed with err, until it succeeds, fails for
// good, or ctx or the deadline expires. It then returns ErrOutcomeUnknown if any try may
// have taken effect, otherwise the error of the last one.
func settle(ctx context.Context, deadline time.Time, err error, attempt func(context.Context) error) error {
	unknown := false
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	for wait := firstRetryWait; ; wait = min(2*wait, maxRetryWait) {
		switch {
		case errors.Is(err, cluster.ErrOutcomeUnknown), errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
			unknown = true
		case errors.Is(err, cluster.ErrNoLeader), errors.Is(err, cluster.ErrNoGroup):
		default:
			return unsettled(err, unknown)
		}
		pause := wait/2 + rand.N(wait)
		if time.Until(deadline) <= pause {
			return unsettled(err, unknown)
		}
		timer := time.NewTimer(pause)
		select {
		case <-ctx.Done():
			timer.Stop()
			return unsettled(err, unknown)
		case <-timer.C:
		}
		if err = attempt(ctx); err == nil {
			return nil
		}
	}
}

// unsettled maps err to an error that callers can act on.
func unsettled(err error, unknown bool) error {
	switch {
	case unknown && !errors.Is(err, cluster.ErrOutcomeUnknown):
		return fmt.Errorf("%w (last try: %w)", cluster.ErrOutcomeUnknown, err)
	case errors.Is(err, cluster.ErrNoGroup):
		return fmt.Errorf("%w: %w", cluster.ErrNoLeader, err)
	default:
		return err
	}
}

// settleRead is settle for a read, which never has an effect.
func settleRead(ctx context.Context, deadline time.Time, err error, attempt func(context.Context) error) error {
	if err = settle(ctx, deadline, err, attempt); errors.Is(err, cluster.ErrOutcomeUnknown) {
		return fmt.Errorf("%w: no answer (%v)", cluster.ErrNoLeader, err) //nolint:errorlint // a read has no unknown outcome to tell of
	}
	return err
}
