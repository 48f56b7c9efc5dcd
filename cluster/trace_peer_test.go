package cluster

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"
	"go.opentelemetry.io/otel/trace"

	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/tracing"
)

func TestBadEnvelopes(t *testing.T) {
	n, parent := &Node{}, make([]byte, tracing.ParentBytes)
	_, err := n.answer(context.Background(), methodTraced, 1, parent)
	require.ErrorIs(t, err, errShortFrame)
	_, err = n.answer(context.Background(), methodTraced, 1, append(parent, byte(methodTraced)))
	require.ErrorIs(t, err, errUnknownMethod)
}

// recordedTracer returns a tracer, and the spans that it has ended.
func recordedTracer() (trace.Tracer, *tracetest.SpanRecorder) {
	spans := tracetest.NewSpanRecorder()
	return sdktrace.NewTracerProvider(sdktrace.WithSpanProcessor(spans)).Tracer("test"), spans
}

// described returns a line for each span: its parent, name, kind, attributes and error.
func described(spans *tracetest.SpanRecorder) (lines []string) {
	names := map[trace.SpanID]string{}
	for _, s := range spans.Started() {
		names[s.SpanContext().SpanID()] = s.Name()
	}
	for _, s := range spans.Ended() {
		line := fmt.Sprint(names[s.Parent().SpanID()], ">", s.Name(), " ", s.SpanKind())
		for _, a := range s.Attributes() {
			line += fmt.Sprint(" ", strings.TrimPrefix(string(a.Key), "cloudlicenses."), "=", a.Value.AsInterface())
		}
		lines = append(lines, strings.TrimSpace(line+" "+s.Status().Description))
	}
	return lines
}

func TestSpansOfForwardedRequests(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		tracer, spans := recordedTracer()
		s.change = func(c *Config) { c.Tracer = tracer }
		leader, other := s.lone(), s.open("n2")
		traced := func(request func(ctx context.Context), want ...string) {
			t.Helper()
			spans.Reset()
			ctx, span := tracer.Start(t.Context(), "request")
			defer span.End()
			other.hears("n1", 1, 0)
			request(ctx)
			require.Equal(t, want, described(spans))
		}
		const forwarded, forward = "forward>forwarded server group=1", "request>forward client group=1 leader=n1"
		traced(func(ctx context.Context) {
			require.NoError(t, failureOf(other.ProposeAll(ctx, 1, make([][]byte, 2))))
		},
			"propose>commit internal log_index=4 commands=2", "propose>apply internal log_index=4 commands=2",
			"forwarded>propose internal group=1 commands=2", forwarded, forward)
		traced(func(ctx context.Context) {
			require.NoError(t, failureOf(other.Query(ctx, 1, nil, ReadOptions{Linearizable: true})))
		},
			"forwarded>query internal group=1 linearizable=true", forwarded, forward)
		traced(func(ctx context.Context) {
			require.Error(t, failureOf(leader.Query(ctx, 1, nil, ReadOptions{MinIndex: 9})))
		},
			"request>query internal group=1 linearizable=false replica has not caught up")

		leader.fit.clock.off.Store(true) // the entry is refused when it is to be stamped
		const failed = " group has no leader"
		traced(func(ctx context.Context) { require.Error(t, failureOf(other.Propose(ctx, 1, nil))) },
			"forwarded>propose internal group=1 commands=1"+failed, forwarded+failed, forward+failed)
		traced(func(context.Context) {
			require.NoError(t, failureOf(leader.answer(t.Context(), methodTraced, 1, append(append(make([]byte, tracing.ParentBytes), byte(methodQuery)), make([]byte, 9)...))))
		})
	})
}

func TestTimesOfAnEntrysSpans(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tracer, spans := recordedTracer()
		ctx, request := tracer.Start(t.Context(), "request")
		defer request.End()
		l := &line{gate: make(chan struct{})}
		defer close(l.gate)
		b, sent, one := startBatcher(t, l, func() error { return nil }), time.Now(), [][]byte{nil}
		go func() { require.NoError(t, b.propose(ctx, one, make([]Reply, 1))) }()
		time.Sleep(3 * time.Second)
		synctest.Wait()
		b.applied(b.onWay[0].data, one, 4, sent.Add(time.Second))
		synctest.Wait()
		var times []time.Duration
		for _, s := range spans.Ended() {
			times = append(times, s.StartTime().Sub(sent), s.EndTime().Sub(sent))
		}
		require.Equal(t, []time.Duration{0, time.Second, time.Second, 3 * time.Second}, times)
	})
}
