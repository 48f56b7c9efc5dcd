//go:build linux

package benchcmd

import (
	"encoding/json"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"
	"github.com/vbauerster/mpb/v8"

	"github.com/cloudlicenses/cloudlicenses/bench"
	"github.com/cloudlicenses/cloudlicenses/bench/load"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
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
		"--sync can't be used with --url":      {"--url", "http://127.0.0.1:1", "--sync", "2ms"},
		"want at most 250ms":                   {"--sync", "1h"},
		"the engine runs in this one":          {"--round-trip", "1ms", "--mode", "engine"},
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
		code, out, errs := clitest.RunCommand(t, append([]string{"bench"}, args...)...)
		require.Equal(t, cmdutil.ExitUsage, code, "%v: %s", args, errs)
		require.Contains(t, errs, want, "%v", args)
		require.Empty(t, out, "%v", args)
	}
}

// TestBenchScale checks that more nodes carry more, and that table and JSON have a row for each size.
func TestBenchScale(t *testing.T) {
	args := []string{"bench", "scale", "--nodes", "3,6", "--cores", "1", "--tenants", "1"}
	require.Regexp(t, `(?s)^NODES .*\n3 +3 .*\n6 +6 `, clitest.MustRun(t, args...))
	var rows []bench.Scale
	require.NoError(t, json.Unmarshal([]byte(clitest.MustRun(t, append(args, "--output", "json")...)), &rows))
	require.Len(t, rows, 2)
	require.Greater(t, rows[1].Even, rows[0].Even)
	require.GreaterOrEqual(t, rows[0].Even, rows[0].Skewed)
	require.NoError(t, json.Unmarshal([]byte(clitest.MustRun(t, strings.Fields("bench scale --nodes 1,4 --cores 2 --tenants 5 --seed 7 -o json")...)), &rows))
	require.Equal(t, []bench.Scale{bench.Simulate(1, 2, 5, 7), bench.Simulate(4, 2, 20, 7)}, rows)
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
	code, out, errs := clitest.RunCommand(t, "bench", "compare", before, after)
	require.Equal(t, cmdutil.ExitOK, code, errs)
	require.Contains(t, out, "cloudlicenses hot, 16 callers")
	require.Contains(t, out, "faster by 9.8 % (p=0.002, n=6+6)")
	code, out, errs = clitest.RunCommand(t, "bench", "compare", before, before)
	require.Equal(t, cmdutil.ExitOK, code, errs)
	require.Contains(t, out, "no real change")
	require.NotContains(t, out, "different machines")
	code, _, errs = clitest.RunCommand(t, "bench", "compare", before, filepath.Join(t.TempDir(), "none.json"))
	require.Equal(t, cmdutil.ExitFailed, code)
	require.Contains(t, errs, "none.json")
	require.Regexp(t, "^1 .*none.json", clitest.Said(t, "bench compare none.json "+after))

	other := clitest.FileWith(t, `{"machine":{"cpu":"other"},"results":[{"system":"a"},{"system":"b"},
		{"system":"cloudlicenses","scenario":"hot","callers":16,"operations":1,"per_second":[200],"latency_us":{"p50":7}}]}`)
	require.Regexp(t, `^0 The reports are from different machines or delays: .*\n\nMEASUREMENT\|OLD OPS/S\|NEW OPS/S\|OLD P50 µs\|NEW P50 µs\|CHANGE\n`+
		`cloudlicenses hot, 16 callers\|102\|200\|0\|7\|\? too few.*\nnot compared: a.*\nnot compared: b.*\n$`, clitest.Said(t, "bench compare "+before+" "+other))
	require.Contains(t, clitest.Said(t, "bench compare -o json "+before+" "+other), `"new_ops_per_second": 200`)
	require.Regexp(t, "^1 .*no measurements to compare: a.*: only in the new report; ", clitest.Said(t, "bench compare "+before+" "+clitest.FileWith(t, `{"results":[{"system":"a"}]}`)))
}

func TestBenchRate(t *testing.T) {
	var half, fixed bench.Config
	require.NoError(t, completeBench(&half, &benchFlags{rate: "half"}))
	require.True(t, half.HalfRate)
	require.NoError(t, completeBench(&fixed, &benchFlags{rate: "2.5", out: "results"}))
	require.Equal(t, []any{false, 2.5, "results"}, []any{fixed.HalfRate, fixed.Rate, fixed.Out})
	require.ErrorContains(t, completeBench(&fixed, &benchFlags{rate: "0"}), "want operations per second")
}

// TestBenchFlagsReachTheConfiguration gives each flag a value of its own.
func TestBenchFlagsReachTheConfiguration(t *testing.T) {
	var cfg bench.Config
	var flags benchFlags
	fs := pflag.NewFlagSet("bench", pflag.ContinueOnError)
	addBenchFlags(fs, &cfg, &flags)
	require.NoError(t, fs.Parse(strings.Fields(`--scenario a --callers 1 --duration 2s --warmup 3s --rate b --pools 4 --tenants 5 --batch 6 --gathered --route c --nodes 7
		--groups 8 --mode d --echo --peers e --profile f --url g --host h --api-key i --ca-file j --product k --dir l --out m --seed 9 --billed-tenants 10
		--billed-records 11 --dashboards 12 --leases 13 --kills 14 --moves 15 --moved-leases 16 --idle 17s --elections 18s --full`)))
	require.Equal(t, bench.Config{
		Scenarios: []string{"a"}, Callers: []int{1}, Duration: 2 * time.Second, Warmup: 3 * time.Second, Pools: 4, Tenants: 5, Batch: 6, Gathered: true, Route: "c", Nodes: 7,
		Groups: []int{8}, Mode: "d", Echo: true, Peers: []string{"e"}, Profile: "f", URL: "g", Host: "h", APIKey: "i", CAFile: "j", Product: "k", Dir: "l", Seed: 9,
		Sizes: bench.Sizes{BilledTenants: 10, BilledRecords: 11, Dashboards: 12, Leases: 13, Kills: 14, Moves: 15, MovedLeases: 16, Idle: 17 * time.Second, Elections: 18 * time.Second},
	}, cfg)
	require.Equal(t, benchFlags{rate: "b", out: "m", full: true, output: cmdutil.OutputTable}, flags)

	t.Setenv("LICENSE_API_KEY", "of the environment")
	for own, want := range map[string]string{"own": "own", "": "of the environment"} {
		running := bench.Config{URL: "g", APIKey: own}
		require.NoError(t, completeBench(&running, &benchFlags{}))
		require.Equal(t, want, running.APIKey)
		require.FileExists(t, running.Binary)
		require.Empty(t, running.PeersBinary)
	}
}

func TestBenchRefusesFlagsWithoutEffect(t *testing.T) {
	check := func(scenario string, names ...string) error {
		fs := NewCommand().Flags()
		for _, name := range names {
			fs.Lookup(name).Changed = true
		}
		return checkBenchFlags(fs, strings.Fields(scenario))
	}
	for name := range strings.FieldsSeq("full nodes groups tenants") {
		require.ErrorContains(t, check("hot", "url", name), "--"+name+" can't be used with --url")
	}
	for name := range strings.FieldsSeq("host api-key ca-file product") {
		require.ErrorContains(t, check("hot", name), "--"+name+" requires --url")
		require.NoError(t, check("hot", "url", name))
	}
	for name := range strings.FieldsSeq("scenario rate batch gathered mode route tls nodes groups tenants echo engine-baseline peers profile") {
		require.ErrorContains(t, check("hot", "full", name), "--"+name+" can't be used with --full")
		require.NoError(t, check("hot", name))
	}
	for pair := range strings.FieldsSeq("leases:million billed-tenants:billing billed-records:billing dashboards:dashboards kills:kills moves:moves moved-leases:moves idle:idle elections:elections workstations:monday morning:monday") {
		name, scenario, _ := strings.Cut(pair, ":")
		require.EqualError(t, check("hot", name), "--"+name+" requires --scenario "+scenario)
		require.NoError(t, check("hot "+scenario, name))
		require.NoError(t, check("hot", "full", name))
	}
	require.NoError(t, check("kills hot", "callers"))
	require.NoError(t, check("", "callers"))
}

// TestBenchKeepsItsResults measures the engine for a moment.
func TestBenchKeepsItsResults(t *testing.T) {
	out := t.TempDir()
	// A run fails unless an operation ends within the duration, and each waits for the disk.
	const line = "bench --mode engine --nodes 1 --groups 1 --scenario hot --callers 1 --pools 1 --duration 2s --warmup 0s --dir "
	code, printed, errs := clitest.RunCommand(t, strings.Fields(line+t.TempDir()+" -o json --out "+out)...)
	if strings.Contains(errs, "is in memory") {
		t.Skip("the temporary folder is on no disk")
	}
	require.Equal(t, cmdutil.ExitOK, code, errs)
	require.Contains(t, errs, "hot", "the progress")
	require.JSONEq(t, clitest.ReadText(t, filepath.Join(out, "bench.json")), printed)
	commit := cmdutil.BuildCommit()
	require.Contains(t, printed, `"commit": "`+commit+`"`)

	require.Regexp(t, `^0 SYSTEM\|.*\nengine\|(?s:.*)\nMeasured on `, clitest.Said(t, line+t.TempDir()))
}

func TestBenchProgressOnATerminal(t *testing.T) {
	screen := &clitest.LockedBuffer{}
	progress := &benchProgress{w: io.Discard, bars: mpb.New(mpb.WithOutput(screen), mpb.WithAutoRefresh(), mpb.WithRefreshRate(10*time.Millisecond))}
	shows := func(pattern string) {
		t.Helper()
		require.Eventually(t, func() bool { return regexp.MustCompile(pattern).MatchString(screen.String()) }, 20*time.Second, 10*time.Millisecond, "%s in %s", pattern, screen)
	}
	progress.Begin("hot", time.Second)
	progress.At(time.Second/2, "499/s")
	shows(`hot +\[=+>-+\].*499/s`)
	progress.End("500/s")
	shows("hot: 500/s\n")
	progress.close()
}

func TestEchoServer(t *testing.T) {
	address := clitest.FreeAddress(t)
	r := clitest.Start(t, "bench", "echo-server", "--http", address)
	require.Eventually(t, func() bool {
		reply, err := http.Post("http://"+address+"/api/v1/licenses/checkout", "application/json", strings.NewReader(`{"product_id":"cad","user":"ann"}`))
		return err == nil && reply.Body.Close() == nil && reply.StatusCode == http.StatusCreated
	}, 20*time.Second, 10*time.Millisecond)
	r.Drain(t)
}
