package edge

import (
	"fmt"
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/valyala/fasthttp"
	"go.opentelemetry.io/otel/codes"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"

	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/tracing"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

func TestUnsampledRequestAllocatesNothingForTraceOrLog(t *testing.T) {
	c := &Call{server: &Server{logger: slog.New(slog.DiscardHandler), ctx: t.Context()}, HTTP: &fasthttp.RequestCtx{}}
	sampleNothing(&c.server.cfg)
	c.HTTP.Request.Header.Set("traceparent", "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-00")
	require.True(t, c.parent().IsValid())
	require.Zero(t, testing.AllocsPerRun(100, func() {
		c.beginTrace(time.Now())
		c.endTrace(time.Now())
		c.log(time.Millisecond)
	}))
}

// TestSpansAndLogLines: both name the route and the outcome, and nothing of the path.
func TestSpansAndLogLines(t *testing.T) {
	var log apitest.LockedBuffer
	spans, p := tracetest.NewSpanRecorder(), apitest.NewPool(t, 1, 0)
	node := apitest.NewProbe(t, func(cfg *apitest.Config) {
		cfg.Tracer, cfg.Sampler = sdktrace.NewTracerProvider(sdktrace.WithSpanProcessor(spans)).Tracer("test"), tracing.NewSampler(1, 1000)
		cfg.Logger = slog.New(slog.NewJSONHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug}))
	})
	const traceID = "4bf92f3577b34da6a3ce929d0e0e4736"
	parent := apitest.Header{wire.HeaderTraceParent, "00-" + traceID + "-00f067aa0ba902b7-01"}
	node.Failing = 1
	id := node.Ask(p.Host(), p.Key, "GET", "/api/v1/licenses/secret", "", parent).Wants(t, 503, "storage_full").Header.Get(wire.HeaderRequestID)
	other := node.Ask("localhost", "", "GET", "/api/v1/plans", "", parent).Wants(t, 200, "").Header.Get(wire.HeaderRequestID)
	var got []string
	var failed sdktrace.ReadOnlySpan
	for _, span := range spans.Ended() {
		if span.SpanKind().String() != "server" {
			continue
		}
		text := fmt.Sprint(span.Name(), " ", span.Status().Code, " ", span.Parent().SpanID())
		for _, a := range span.Attributes() {
			text += fmt.Sprintf(" %s=%v", a.Key, a.Value.AsInterface())
		}
		if got = append(got, text); failed == nil {
			failed = span
		}
	}
	require.Equal(t, []string{
		"GET /api/v1/licenses/{id} Error 00f067aa0ba902b7 http.response.status_code=503 cloudlicenses.request_id=" + id +
			" http.request.method=GET http.route=/api/v1/licenses/{id} cloudlicenses.tenant=" + string(p.Tenant) + " cloudlicenses.code=storage_full",
		"GET /api/v1/plans Unset 00f067aa0ba902b7 http.response.status_code=200 cloudlicenses.request_id=" + other + " http.request.method=GET http.route=/api/v1/plans",
	}, got)
	require.Regexp(t, fmt.Sprintf(`"level":"WARN","msg":"request failed or slow","tenant":%q,"request_id":%q,"trace_id":%q,"span_id":"%s",`+
		`"route":"license","status":503,"code":"storage_full","took_ms":\d+,"error":"read from group`, p.Tenant, id, traceID, failed.SpanContext().SpanID()), log.String())

	c := edgeOf(node.Server).Acquire(&fasthttp.RequestCtx{})
	c.HTTP.Request.Header.Set(parent.Name, parent.Value)
	c.log(time.Second)
	c.log(1001 * time.Millisecond)
	require.Regexp(t, `"DEBUG","msg":"request",.*"trace_id":"`+traceID+`","route":"none","status":200,"code":"","took_ms":1000}\n.*"WARN".*"took_ms":1001}\n$`, log.String())
}

// TestSpansWithoutARoute have the request's times, and are errors from status 500 on.
func TestSpansWithoutARoute(t *testing.T) {
	spans, began := tracetest.NewSpanRecorder(), time.Now().Add(-time.Minute)
	for i, row := range []struct {
		route  *Route
		status int
		want   sdktrace.Status
	}{{nil, 499, sdktrace.Status{}}, {&Route{Name: "portal"}, 500, sdktrace.Status{Code: codes.Error, Description: "overloaded"}}} {
		c := tenantsCall()
		c.server.cfg.Tracer, c.server.cfg.Sampler = sdktrace.NewTracerProvider(sdktrace.WithSpanProcessor(spans)).Tracer("test"), tracing.NewSampler(1, 1000)
		c.beginTrace(began)
		c.Route, c.code = row.route, "overloaded"
		c.HTTP.SetStatusCode(row.status)
		c.endTrace(began.Add(time.Second))
		span := spans.Ended()[i]
		require.Equal(t, []any{"HTTP", row.want, began, began.Add(time.Second)}, []any{span.Name(), span.Status(), span.StartTime(), span.EndTime()})
	}
}

// sampleNothing turns tracing on, for no request.
func sampleNothing(cfg *Config) {
	cfg.Tracer, cfg.Sampler = sdktrace.NewTracerProvider().Tracer("test"), tracing.NewSampler(0, 1)
}
