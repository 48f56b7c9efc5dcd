//go:build linux

package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/bench"
	"github.com/cloudlicenses/cloudlicenses/bench/load"
)

func TestBenchUsage(t *testing.T) {
	t.Setenv("LICENSE_API_KEY", "")
	for want, args := range map[string][]string{
		"there are hot, spread, batch":         {"--scenario", "warm"},
		"--rate \"fast\"":                      {"--rate", "fast"},
		"--peers \"oracle\"":                   {"--peers", "oracle"},
		"--nodes can't be used with --url":     {"--url", "http://127.0.0.1:1", "--nodes", "5"},
		"--host requires --url":                {"--host", "load.localhost"},
		"--rate can't be used with --full":     {"--full", "--rate", "5"},
		"--profile can't be used with --full":  {"--full", "--profile", "cpu"},
		"a CA is of a secured cluster":         {"--url", "http://127.0.0.1:1", "--host", "a.localhost", "--api-key", "k", "--ca-file", "none"},
		"--leases requires --scenario million": {"--leases", "1000"},
		"can't be used with scenario kills":    {"--scenario", "kills", "--callers", "16"},
		"no profile \"heap\"":                  {"--profile", "heap"},
		"0 callers":                            {"--callers", "0"},
		"no route":                             {"--route", "detour"},
		"no mode":                              {"--mode", "telnet"},
		"knows no URL, TLS":                    {"--mode", "engine", "--tls"},
		"a batch of 5000":                      {"--batch", "5000"},
		"no API key":                           {"--url", "http://127.0.0.1:1"},
		"requires the old report and the new":  {"compare", "one.json"},
		"--nodes 0: want 1 to":                 {"scale", "--nodes", "3,0"},
		"--nodes 10000":                        {"scale", "--nodes", "10000"},
		"want --cores from 1":                  {"scale", "--cores", "0"},
		"--tenants from 1 to 10000":            {"scale", "--tenants", "0"},
		"and --tenants from 1":                 {"scale", "--tenants", "10001"},
	} {
		code, out, errs := runCommand(t, append([]string{"bench"}, args...)...)
		require.Equal(t, exitUsage, code, "%v: %s", args, errs)
		require.Contains(t, errs, want, "%v", args)
		require.Empty(t, out, "%v", args)
	}
}

// TestBenchScale checks that more nodes carry more, and that table and JSON have a row for each size.
func TestBenchScale(t *testing.T) {
	args := []string{"bench", "scale", "--nodes", "3,6", "--cores", "1", "--tenants", "1"}
	require.Regexp(t, `(?s)^NODES .*\n3 +3 .*\n6 +6 `, mustRun(t, args...))
	var rows []bench.Scale
	require.NoError(t, json.Unmarshal([]byte(mustRun(t, append(args, "--output", "json")...)), &rows))
	require.Len(t, rows, 2)
	require.Greater(t, rows[1].Even, rows[0].Even)
	require.GreaterOrEqual(t, rows[0].Even, rows[0].Skewed)
}

// TestBenchTables: what was measured is printed as tables, and what was not is named.
func TestBenchTables(t *testing.T) {
	report := &bench.Report{
		Commit: "abc", Go: "go1", Machine: load.Machine{CPU: "CPU", Cores: 2, Kernel: "6"},
		Results: []load.Result{
			{
				System: "cloudlicenses", Scheme: "h2", Scenario: "hot", Callers: 16, RateAsked: 500, Operations: 1, OpsPerSecond: 499.6, Latency: load.Latency{P50: 1, P99: 2, P999: 3, Max: 4},
				FsyncMicros: 5, ServerCPU: 6.25, ClientCPU: 7.5, OthersCPU: 0.1, Refused: 8, Failed: 9,
				Figures: map[string]float64{"allocations_per_operation": 10, "allocated_bytes_per_operation": 11, "disk_bytes_per_operation": 12, "wire_bytes_per_operation": 13, "commands_per_log_entry": 14, "gc_seconds": 0.125},
			},
			{System: "cloudlicenses", Scenario: "spread", Callers: 1, Operations: 1},
			{System: "cloudlicenses", Scenario: "idle", Figures: map[string]float64{"cpu_cores": 0.011, "disk_bytes_per_operation": 3}},
		},
		Goals: []bench.Goal{{Measure: "latency", Goal: "1 ms", Figure: "2 ms", Verdict: "missed"}}, Missing: []string{"peers: not built"},
	}
	var out strings.Builder
	require.NoError(t, printBench(&out, report))
	require.Equal(t, `SYSTEM SCHEME SCENARIO CALLERS OPS/S P50 µs P99 µs P99.9 µs MAX µs FSYNC µs SERVERS s/100k CLIENT s/100k OTHERS cores REFUSED FAILED
cloudlicenses h2 hot at 500/s 16 500 1 2 3 4 5 6.25 7.50 0.1 8 9
cloudlicenses - spread 1 0 0 0 0 0 - - 0.00 0.0 0 0

COST PER OPERATION ALLOCATIONS ALLOCATED bytes DISK bytes LOOPBACK bytes COMMANDS per entry
cloudlicenses (h2) hot, 16 callers, open loop 10.0 11.0 12.0 13.0 14.0

SCENARIO SCHEME FIGURE VALUE
hot h2 gc_seconds 0.13
idle - cpu_cores 0.01
idle - disk_bytes_per_operation 3

MEASURE GOAL FIGURE VERDICT
latency 1 ms 2 ms missed

missing: peers: not built
Measured on CPU, 2 cores, Linux 6 with go1, commit abc
`, regexp.MustCompile(` +`).ReplaceAllString(out.String(), " "))

	var told strings.Builder
	progress := newBenchProgress(t.Context(), &told)
	progress.Begin("hot", time.Second)
	progress.At(time.Second, "half")
	progress.End("500/s")
	progress.Begin("idle", time.Second)
	progress.End("")
	progress.close()
	require.Equal(t, "hot: 500/s\n", told.String(), "a line per result where there is no terminal")
}

func TestBenchCompare(t *testing.T) {
	write := func(name, perSecond string) string {
		path := filepath.Join(t.TempDir(), name)
		require.NoError(t, os.WriteFile(path, []byte(`{"results":[{"system":"cloudlicenses","scenario":"hot","callers":16,"operations":1,"per_second":[`+perSecond+`]}]}`), 0o600))
		return path
	}
	before, after := write("before.json", "100,101,102,103,104,105"), write("after.json", "110,111,112,113,114,115")
	code, out, errs := runCommand(t, "bench", "compare", before, after)
	require.Equal(t, exitOK, code, errs)
	require.Contains(t, out, "cloudlicenses hot, 16 callers")
	require.Contains(t, out, "faster by 9.8 % (p=0.002, n=6+6)")
	code, out, errs = runCommand(t, "bench", "compare", before, before)
	require.Equal(t, exitOK, code, errs)
	require.Contains(t, out, "no real change")
	code, _, errs = runCommand(t, "bench", "compare", before, filepath.Join(t.TempDir(), "none.json"))
	require.Equal(t, exitFailed, code)
	require.Contains(t, errs, "none.json")
}

func TestBenchRate(t *testing.T) {
	var half, fixed bench.Config
	require.NoError(t, completeBench(&half, &benchFlags{rate: "half"}))
	require.True(t, half.HalfRate)
	require.NoError(t, completeBench(&fixed, &benchFlags{rate: "2.5", out: "results"}))
	require.Equal(t, []any{false, 2.5, "results"}, []any{fixed.HalfRate, fixed.Rate, fixed.Out})
	require.ErrorContains(t, completeBench(&fixed, &benchFlags{rate: "0"}), "want operations per second")
}
