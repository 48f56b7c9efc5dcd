// Package tracing has what the layers of a node need to add spans to a request's trace. Whether a
// request has a trace is decided once, by a Sampler; for all others nothing here allocates.
package tracing

import (
	"context"

	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/trace"
)

// Scope names the instrumentation in every span.
const Scope = "github.com/cloudlicenses/cloudlicenses"

// On reports whether ctx belongs to a request that is being traced. Callers ask before they
// build a span's options, which allocates.
func On(ctx context.Context) bool { return trace.SpanFromContext(ctx).IsRecording() }

// Start starts a child of the span in ctx.
func Start(ctx context.Context, name string, options ...trace.SpanStartOption) (context.Context, trace.Span) {
	return trace.SpanFromContext(ctx).TracerProvider().Tracer(Scope).Start(ctx, name, options...)
}

// End ends a span, as failed if err is not nil.
func End(span trace.Span, err error) {
	if err != nil {
		span.SetStatus(codes.Error, err.Error())
	}
	span.End()
}

// Carry returns to with the span of from, if that is being traced.
func Carry(to, from context.Context) context.Context {
	if span := trace.SpanFromContext(from); span.IsRecording() {
		return trace.ContextWithSpan(to, span)
	}
	return to
}
