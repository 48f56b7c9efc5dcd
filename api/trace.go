package api

import (
	"time"

	"github.com/valyala/fasthttp"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/trace"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/tracing"
)

// parent returns the caller's span, which is not valid if the request names none.
func (c *call) parent() trace.SpanContext {
	return tracing.Parent(c.ctx.Request.Header.Peek(headerTraceParent))
}

// beginTrace starts the request's span, if it is sampled.
func (c *call) beginTrace(start time.Time) {
	cfg := &c.server.cfg
	if cfg.Tracer == nil {
		return
	}
	if parent := c.parent(); cfg.Sampler.Takes(parent, start) {
		c.traced, _ = cfg.Tracer.Start(trace.ContextWithRemoteSpanContext(c.server.ctx, parent), "HTTP",
			trace.WithSpanKind(trace.SpanKindServer), trace.WithTimestamp(start))
	}
}

// endTrace ends the request's span, if it has one. The span says what the log would: nothing of the
// path, query, headers or body, where keys and the names of persons are.
func (c *call) endTrace(now time.Time) {
	if c.traced == nil {
		return
	}
	span, status := trace.SpanFromContext(c.traced), c.ctx.Response.StatusCode()
	span.SetAttributes(attribute.Int("http.response.status_code", status), attribute.String("cloudlicenses.request_id", string(c.id.text[:])))
	if c.route != nil && c.route.path != "" {
		span.SetName(c.route.method + " " + c.route.path)
		span.SetAttributes(attribute.String("http.request.method", string(c.ctx.Method())), attribute.String("http.route", c.route.path))
	}
	if c.tenant != "" {
		span.SetAttributes(attribute.String("cloudlicenses.tenant", string(c.tenant)))
	}
	if c.code != core.OK {
		span.SetAttributes(attribute.String("cloudlicenses.code", string(c.code)))
	}
	if status >= fasthttp.StatusInternalServerError {
		span.SetStatus(codes.Error, string(c.code))
	}
	span.End(trace.WithTimestamp(now))
}
