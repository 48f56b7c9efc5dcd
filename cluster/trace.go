package cluster

import (
	"context"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/trace"

	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/tracing"
)

// A trace follows a request to the leader in an envelope, the payload of methodTraced:
//
//	+-------------------------+-----------+---------+
//	| traceparent, 55 bytes   | method u8 | payload |
//	+-------------------------+-----------+---------+
//
// The leader takes it off before it proposes anything, so no log entry has a part of it.

// Attributes of the spans.
const (
	keyGroup    = attribute.Key("cloudlicenses.group")
	keyLeader   = attribute.Key("cloudlicenses.leader")
	keyCommands = attribute.Key("cloudlicenses.commands")
	keyIndex    = attribute.Key("cloudlicenses.log_index")
)

// forward is callUntil for a request to a leader, with a span if it is being traced.
func (p *peer) forward(ctx context.Context, abandon <-chan struct{}, leader string, m method, group GroupID, payload ...[]byte) ([]byte, error) {
	if !tracing.On(ctx) {
		return p.callUntil(ctx, abandon, m, group, payload...)
	}
	ctx, span := tracing.Start(ctx, "forward", trace.WithSpanKind(trace.SpanKindClient),
		trace.WithAttributes(keyGroup.Int64(int64(group)), keyLeader.String(leader)))
	envelope := append(tracing.AppendParent(nil, span.SpanContext()), byte(m))
	reply, err := p.callUntil(ctx, abandon, methodTraced, group, append([][]byte{envelope}, payload...)...)
	tracing.End(span, err)
	return reply, err
}

// answerTraced answers the request in an envelope.
func (n *Node) answerTraced(ctx context.Context, group GroupID, payload []byte) ([]byte, error) {
	if len(payload) <= tracing.ParentBytes {
		return nil, errShortFrame
	}
	parent, m := tracing.Parent(payload[:tracing.ParentBytes]), method(payload[tracing.ParentBytes])
	payload = payload[tracing.ParentBytes+1:]
	if m != methodPropose && m != methodProposeAll && m != methodQuery {
		return nil, errUnknownMethod
	}
	if n.cfg.Tracer == nil || !parent.IsValid() {
		return n.answer(ctx, m, group, payload)
	}
	ctx, span := n.cfg.Tracer.Start(trace.ContextWithRemoteSpanContext(ctx, parent), "forwarded",
		trace.WithSpanKind(trace.SpanKindServer), trace.WithAttributes(keyGroup.Int64(int64(group))))
	reply, err := n.answer(ctx, m, group, payload)
	tracing.End(span, err)
	return reply, err
}

// propose commits commands on this replica, which must lead.
func (g *group) propose(ctx context.Context, commands [][]byte) ([]Reply, error) {
	if !tracing.On(ctx) {
		return g.commit(ctx, commands)
	}
	ctx, span := tracing.Start(ctx, "propose", trace.WithAttributes(keyGroup.Int64(int64(g.id)), keyCommands.Int(len(commands))))
	replies, err := g.commit(ctx, commands)
	tracing.End(span, err)
	return replies, err
}

// query reads from this replica.
func (g *group) query(ctx context.Context, query []byte, opt ReadOptions) (Reply, error) {
	if !tracing.On(ctx) {
		return g.read(ctx, query, opt)
	}
	ctx, span := tracing.Start(ctx, "query",
		trace.WithAttributes(keyGroup.Int64(int64(g.id)), attribute.Bool("cloudlicenses.linearizable", opt.Linearizable)))
	reply, err := g.read(ctx, query, opt)
	tracing.End(span, err)
	return reply, err
}

// entryTimes says when an entry with a traced command passed its stations. The goroutines that
// send and apply entries only note these; the caller makes the spans once it has its answer.
type entryTimes struct {
	sent      time.Time // to Raft
	committed time.Time // and the machine has begun with it
	applied   time.Time
}

// traceEntry adds the spans of a finished batch to the trace in ctx.
func (b *batcher) traceEntry(ctx context.Context, done *batch) {
	b.mu.Lock()
	times := *done.times
	b.mu.Unlock()
	if times.applied.IsZero() {
		return // it failed, as the caller's span says
	}
	entry := trace.WithAttributes(keyIndex.Int64(int64(done.index)), keyCommands.Int(len(done.commands)))
	_, span := tracing.Start(ctx, "commit", trace.WithTimestamp(times.sent), entry)
	span.End(trace.WithTimestamp(times.committed))
	_, span = tracing.Start(ctx, "apply", trace.WithTimestamp(times.committed), entry)
	span.End(trace.WithTimestamp(times.applied))
}
