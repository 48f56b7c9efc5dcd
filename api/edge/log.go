package edge

import (
	"log/slog"
	"time"

	"github.com/valyala/fasthttp"
	"go.opentelemetry.io/otel/trace"
)

// slowRequest is the duration above which a request is logged.
const slowRequest = time.Second

// log logs a failed or slow request. All others, refusals of clients included, are logged only at
// level debug, so that strangers can't fill the log.
func (c *Call) log(took time.Duration) {
	status := c.HTTP.Response.StatusCode()
	name := "none"
	if c.Route != nil {
		name = c.Route.Name
	}
	level, message := slog.LevelDebug, "request"
	if status >= fasthttp.StatusInternalServerError || took > slowRequest {
		level, message = slog.LevelWarn, "request failed or slow"
	}
	if !c.server.logger.Enabled(c.server.ctx, level) || level == slog.LevelWarn && !c.server.lines.Whole(name, c.code, c.Err) {
		return
	}
	attrs := []slog.Attr{
		slog.String("route", name),
		slog.Int("status", status),
		slog.String("code", string(c.code)),
		slog.Int64("took_ms", took.Milliseconds()),
	}
	if c.Err != nil {
		attrs = append(attrs, slog.String("error", c.Err.Error()))
	}
	c.Logger().LogAttrs(c.server.ctx, level, message, attrs...)
}

// Logger returns the logger for lines about this request. They have the caller's trace id even if
// this node records no span, since the caller's own log has it too.
func (c *Call) Logger() *slog.Logger {
	attrs := []any{slog.String("tenant", string(c.Tenant)), slog.String("request_id", string(c.ID.Text[:]))}
	if c.traced != nil {
		own := trace.SpanContextFromContext(c.traced)
		attrs = append(attrs, slog.String("trace_id", own.TraceID().String()), slog.String("span_id", own.SpanID().String()))
	} else if parent := c.parent(); parent.IsValid() {
		attrs = append(attrs, slog.String("trace_id", parent.TraceID().String()))
	}
	return c.server.logger.With(attrs...)
}
