package edge

import (
	"time"

	"github.com/valyala/fasthttp"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/trace"

	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/tracing"
)

// parent returns the caller's span, which is not valid if the request names none.
func (c *Call) parent() trace.SpanContext {
	return tracing.Parent(c.HTTP.Request.Header.Peek(wire.HeaderTraceParent))
}

// beginTrace starts the request's span, if it is sampled.
func (c *Call) beginTrace(start time.Time) {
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
func (c *Call) endTrace(now time.Time) {
	if c.traced == nil {
		return
	}
	span, status := trace.SpanFromContext(c.traced), c.HTTP.Response.StatusCode()
	span.SetAttributes(attribute.Int("http.response.status_code", status), attribute.String("cloudlicenses.request_id", string(c.ID.Text[:])))
	if c.Route != nil && c.Route.Path != "" {
		span.SetName(c.Route.Method + " " + c.Route.Path)
		span.SetAttributes(attribute.String("http.request.method", string(c.HTTP.Method())), attribute.String("http.route", c.Route.Path))
	}
	if c.Tenant != "" {
		span.SetAttributes(attribute.String("cloudlicenses.tenant", string(c.Tenant)))
	}
	if c.code != core.OK {
		span.SetAttributes(attribute.String("cloudlicenses.code", string(c.code)))
	}
	if status >= fasthttp.StatusInternalServerError {
		span.SetStatus(codes.Error, string(c.code))
	}
	span.End(trace.WithTimestamp(now))
}
