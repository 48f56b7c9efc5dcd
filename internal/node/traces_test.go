package node

import (
	"errors"
	"log/slog"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
)

func TestTracesURL(t *testing.T) {
	for endpoint, want := range map[string]string{
		"http://127.0.0.1:1":           "http://127.0.0.1:1/v1/traces",
		"http://127.0.0.1:1/v1/traces": "http://127.0.0.1:1/v1/traces",
		"https://127.0.0.1/otlp/":      "https://127.0.0.1/otlp/v1/traces",
	} {
		got, err := (&TraceConfig{OTLPEndpoint: endpoint}).exportURL()
		require.NoError(t, err)
		require.Equal(t, want, got)
	}
	for _, endpoint := range []string{"https://me:hunter2@127.0.0.1", "https://127.0.0.1?key=hunter2", "me:hunter2@127.0.0.1", "http://hunter2 /"} {
		_, err := (&TraceConfig{OTLPEndpoint: endpoint}).exportURL()
		require.ErrorContains(t, err, "--otlp-endpoint")
		require.NotContains(t, err.Error(), "hunter2")
	}
}

func TestTracesAreOffWithoutAnEndpoint(t *testing.T) {
	t.Setenv("OTEL_EXPORTER_OTLP_ENDPOINT", "http://127.0.0.1:1")
	off, err := startTraces(&Config{Traces: TraceConfig{TraceSample: 1, TraceLimit: 20}})
	require.NoError(t, err)
	require.Zero(t, off)
}

// TestSpansNameTheirNode: those that wait are sent when the node stops.
func TestSpansNameTheirNode(t *testing.T) {
	receiver, log := clitest.Play(t, clitest.Script{"POST /v1/traces": {""}}), &clitest.LockedBuffer{}
	cfg := &Config{ID: "n7", Version: "v1.2.3", Region: "eu-west", Logger: cmdutil.NewLogger(log, slog.LevelInfo), Traces: TraceConfig{OTLPEndpoint: receiver.URL, TraceLimit: 1}}
	on, err := startTraces(cfg)
	require.NoError(t, err)
	_, span := on.tracer.Start(t.Context(), "checkout")
	span.End()
	on.stop()
	require.Len(t, receiver.Changed(), 1, log)
	for key, value := range map[string]string{"service.name": "cloudlicenses", "service.version": "v1.2.3", "service.instance.id": "n7", "cloud.region": "eu-west"} {
		require.Regexp(t, "(?s)"+key+".{4}"+value, receiver.Changed()[0]) // in protobuf
	}
	otelErrors{cfg.Logger}.Handle(errors.New("401 Unauthorized (body: hunter2)"))
	require.Contains(t, log.String(), `"error":"401 Unauthorized"}`)
}
