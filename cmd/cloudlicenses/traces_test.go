package main

import (
	"errors"
	"log/slog"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTracesURL(t *testing.T) {
	for endpoint, want := range map[string]string{
		"http://127.0.0.1:1":           "http://127.0.0.1:1/v1/traces",
		"http://127.0.0.1:1/v1/traces": "http://127.0.0.1:1/v1/traces",
		"https://127.0.0.1/otlp/":      "https://127.0.0.1/otlp/v1/traces",
	} {
		got, err := (&traceConfig{OTLPEndpoint: endpoint}).tracesURL()
		require.NoError(t, err)
		require.Equal(t, want, got)
	}
	for _, endpoint := range []string{"https://me:hunter2@127.0.0.1", "https://127.0.0.1?key=hunter2", "me:hunter2@127.0.0.1", "http://hunter2 /"} {
		_, err := (&traceConfig{OTLPEndpoint: endpoint}).tracesURL()
		require.ErrorContains(t, err, "--otlp-endpoint")
		require.NotContains(t, err.Error(), "hunter2")
	}
}

func TestTracesAreOffWithoutTheKey(t *testing.T) {
	t.Setenv("OTEL_EXPORTER_OTLP_ENDPOINT", "http://127.0.0.1:1")
	cfg, err := parseServer(t, "", []string{"CLOUDLICENSES_TRACE_SAMPLE=1"})
	require.NoError(t, err)
	require.Equal(t, traceConfig{TraceSample: 1, TraceLimit: 20}, cfg.traceConfig)
	off, err := startTraces(&nodeConfig{traces: cfg.traceConfig}, "")
	require.NoError(t, err)
	require.Zero(t, off)
}

// TestSpansNameTheirNode: those that wait are sent when the node stops.
func TestSpansNameTheirNode(t *testing.T) {
	receiver, log := play(t, script{"POST /v1/traces": {""}}), &lockedBuffer{}
	cfg := &nodeConfig{id: "n7", region: "eu-west", logger: newLogger(log, slog.LevelInfo), traces: traceConfig{OTLPEndpoint: receiver.url, TraceLimit: 1}}
	on, err := startTraces(cfg, "v1.2.3")
	require.NoError(t, err)
	_, span := on.tracer.Start(t.Context(), "checkout")
	span.End()
	on.stop()
	require.Len(t, receiver.changed(), 1, log)
	for key, value := range map[string]string{"service.name": "cloudlicenses", "service.version": "v1.2.3", "service.instance.id": "n7", "cloud.region": "eu-west"} {
		require.Regexp(t, "(?s)"+key+".{4}"+value, receiver.changed()[0]) // in protobuf
	}
	otelErrors{cfg.logger}.Handle(errors.New("401 Unauthorized (body: hunter2)"))
	require.Contains(t, log.String(), `"error":"401 Unauthorized"}`)
}
