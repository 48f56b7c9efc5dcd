package tracing

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/propagation"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"
	"go.opentelemetry.io/otel/trace"
)

const (
	ids     = "-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-"
	sampled = "00" + ids + "01"
)

func TestParent(t *testing.T) {
	for _, header := range []string{sampled, "00" + ids + "00", "00" + ids + "03", "cc" + ids + "01", "cc" + ids + "01-later"} {
		want := trace.SpanContextFromContext(propagation.TraceContext{}.Extract(t.Context(), propagation.MapCarrier{"traceparent": header}))
		require.True(t, want.IsValid(), header)
		require.Equal(t, want.WithTraceFlags(want.TraceFlags()&trace.FlagsSampled), Parent([]byte(header)), header)
	}
	for _, header := range []string{
		"", sampled[:54], sampled + "-more", "cc" + ids + "01x", "ff" + ids + "01", "00" + ids + "0g", strings.ToUpper(sampled),
		strings.ReplaceAll(sampled, "-", "_"), "00-" + strings.Repeat("0", 32) + sampled[35:], sampled[:36] + strings.Repeat("0", 16) + "-01",
	} {
		require.False(t, Parent([]byte(header)).IsValid(), header)
	}
	require.Equal(t, sampled, string(AppendParent(nil, Parent([]byte(sampled)))))
}

func TestSampler(t *testing.T) {
	now, none, asks := time.Now(), trace.SpanContext{}, Parent([]byte(sampled))
	taken := func(s *Sampler, parent trace.SpanContext) (n int) {
		for range 10_000 {
			if s.Takes(parent, now) {
				n++
			}
		}
		return n
	}
	s := NewSampler(1, 5)
	require.Zero(t, taken(s, Parent([]byte("00"+ids+"00"))), "the caller has decided against it")
	require.Equal(t, 5, taken(s, asks))
	require.Equal(t, 5, taken(s, none), "callers have not used up the node's own budget")
	now = now.Add(time.Second - 1)
	require.Zero(t, taken(s, asks))
	now = now.Add(1)
	require.Equal(t, 5, taken(s, asks))

	require.Zero(t, taken(NewSampler(0, 5), none))
	require.InDelta(t, 1000, taken(NewSampler(0.1, 10_000), none), 250) // 8 standard deviations
}

func TestUntracedAllocatesNothing(t *testing.T) {
	s, header, ctx := NewSampler(0, 1), []byte("00"+ids+"00"), t.Context()
	require.Zero(t, testing.AllocsPerRun(100, func() {
		if s.Takes(Parent(header), time.Now()) || s.Takes(Parent(nil), time.Now()) || On(Carry(ctx, ctx)) {
			t.Error("it is traced")
		}
	}))
}

func TestParentWithOneWrongByte(t *testing.T) {
	for i := range len(sampled) {
		for _, wrong := range []byte("/:`gA") {
			header := []byte(sampled)
			header[i] = wrong
			require.False(t, Parent(header).IsValid(), "%s", header)
		}
	}
}

func TestSpansFollowTheirRequest(t *testing.T) {
	recorder := tracetest.NewSpanRecorder()
	request, root := sdktrace.NewTracerProvider(sdktrace.WithSpanProcessor(recorder)).Tracer("").Start(t.Context(), "request")
	gone, leave := context.WithCancel(request)
	leave()
	carried := Carry(t.Context(), gone)
	require.NoError(t, carried.Err())
	require.True(t, On(carried))
	_, child := Start(carried, "child", trace.WithSpanKind(trace.SpanKindClient))
	End(child, errors.New("broken"))
	End(root, nil)
	ended := recorder.Ended()
	require.Len(t, ended, 2)
	require.Equal(t, []any{"child", trace.SpanKindClient, "github.com/cloudlicenses/cloudlicenses"}, []any{ended[0].Name(), ended[0].SpanKind(), ended[0].InstrumentationScope().Name})
	require.Equal(t, t.Context(), Carry(t.Context(), request), "its span has ended")
	require.False(t, On(request))
	require.Equal(t, root.SpanContext(), ended[0].Parent())
	require.Equal(t, []sdktrace.Status{{Code: codes.Error, Description: "broken"}, {}}, []sdktrace.Status{ended[0].Status(), ended[1].Status()})
}
