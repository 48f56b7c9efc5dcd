package client

import (
	"encoding/hex"
	"encoding/json/v2"
	"maps"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	otlp "go.opentelemetry.io/proto/otlp/trace/v1"
)

// logLines returns the log of a process that has ended. Each line must be a JSON object that has no
// key twice, and the keys of every line.
func logLines(t *testing.T, p *process) (lines []map[string]any) {
	t.Helper()
	for text := range strings.Lines(p.output.String()) {
		var line map[string]any
		require.NoError(t, json.Unmarshal([]byte(text), &line), text)
		require.Subset(t, slices.Collect(maps.Keys(line)), []string{"time", "level", "msg", "node"}, text)
		_, err := time.Parse(time.RFC3339Nano, line["time"].(string))
		require.NoError(t, err)
		lines = append(lines, line)
	}
	return lines
}

// pipeline is what the configuration in deploy/loki does with a line.
type pipeline struct {
	extracts         map[string]string // by name, the line's key
	labels, metadata []string
}

func alloyPipeline(t *testing.T) pipeline {
	text, err := os.ReadFile("../../deploy/loki/config.alloy")
	require.NoError(t, err)
	require.Contains(t, string(text), "_SYSTEMD_UNIT=cloudlicenses.service")
	stage := func(name string) map[string]string {
		block := regexp.MustCompile(`stage\.` + name + ` \{\s+\w+ = \{([^}]+)\}`).FindSubmatch(text)
		require.NotNil(t, block, name)
		values := map[string]string{}
		for _, pair := range regexp.MustCompile(`(\w+) += "(.*)",`).FindAllSubmatch(block[1], -1) {
			values[string(pair[1])] = string(pair[2])
		}
		return values
	}
	return pipeline{stage("json"), slices.Sorted(maps.Keys(stage("labels"))), slices.Sorted(maps.Keys(stage("structured_metadata")))}
}

// TestLogs reads the logs of three nodes after a stranger's thousand requests, each of which asks
// for a trace, and after a checkout without a quorum.
func TestLogs(t *testing.T) {
	const flood, tracesPerSecond = 1000, 2
	r := startCollector(t)
	s := startServers(t, func(int) []string {
		return []string{"--insecure", "--log-level", "debug", "--otlp-endpoint", r.url, "--trace-sample", "0", "--trace-limit", "2"}
	})
	key := s.tenant("acme", 1000, 0)
	s.tenant("busy", 1, 0)
	began := time.Now()
	for n := range flood {
		require.Equal(t, http.StatusUnauthorized, s.ask(1, "busy", "", sampledAs(1+n), checkoutPath, checkoutBody).StatusCode)
	}
	allowed := tracesPerSecond * (1 + int(time.Since(began).Seconds()))
	s.ask(0, "acme", key, "", checkoutPath, checkoutBody)
	s.processes[1].stop()
	s.processes[2].stop()
	response := s.ask(0, "acme", key, sampledAs(5000), checkoutPath, checkoutBody)
	require.GreaterOrEqual(t, response.StatusCode, http.StatusInternalServerError)
	root := r.chain(t, traceID(5000), "POST "+checkoutPath)[0]
	require.Equal(t, otlp.Status_STATUS_CODE_ERROR, root.Status.GetCode())
	s.processes[0].stop()
	r.mu.Lock()
	defer r.mu.Unlock()
	require.LessOrEqual(t, len(r.traces)-1, allowed, "traces that the stranger got")

	var failed map[string]any
	written, leftOut := 0, 0
	for _, p := range s.processes {
		for _, secret := range []string{key, s.ready[0].AdminToken, "the-same-on-every-node", receiverToken, "alice"} {
			require.NotContains(t, p.output.String(), secret)
		}
		for _, line := range logLines(t, p) {
			more, isSum := line["more"].(float64)
			switch {
			case line["request_id"] == response.Header.Get("X-Request-Id"):
				failed = line
			case line["tenant"] == "busy" && isSum:
				leftOut += int(more)
			case line["tenant"] == "busy" && line["route"] == "checkout":
				require.NotEmpty(t, line["trace_id"], "also if it is not sampled")
				written++
			}
		}
	}
	require.Equal(t, flood, written+leftOut)
	require.Less(t, written, flood/2)
	require.Subset(t, failed, map[string]any{
		"level": "WARN", "node": "n1", "tenant": "acme", "trace_id": traceID(5000), "span_id": hex.EncodeToString(root.SpanId),
	})

	alloy := alloyPipeline(t)
	require.Equal(t, []string{"level", "node"}, alloy.labels)
	require.Equal(t, []string{"request_id", "tenant", "trace_id"}, alloy.metadata)
	for _, name := range slices.Concat([]string{"time"}, alloy.labels, alloy.metadata) {
		require.Contains(t, alloy.extracts, name)
	}
	for _, field := range alloy.extracts {
		require.NotEmpty(t, failed[field], field)
	}
}
