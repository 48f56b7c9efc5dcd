//go:build linux

package benchcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cloudlicenses/cloudlicenses/bench"
	"github.com/cloudlicenses/cloudlicenses/bench/load"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/files"
)

// benchReportFile is the name of the report in the --out folder.
const benchReportFile = "bench.json"

// benchFlags are the flags of `bench` that do not belong to its configuration.
type benchFlags struct {
	rate   string
	out    string
	full   bool
	short  bool
	output cmdutil.OutputFormat
}

const benchExamples = `  # The README's table, in about ten minutes:
  cloudlicenses bench --short

  # Scenarios hot and spread with 1 to 256 callers, and an echo server for comparison:
  cloudlicenses bench --echo

  # Five rounds that alternate with the last release, and the median ratios:
  cloudlicenses bench --scenario hot --callers 256 --against ./cloudlicenses-1.0

  # Cloud disks in three zones, in turn with the floor and two peers:
  sudo cloudlicenses bench --sync 2ms --round-trip 600us --scenario spread --tenants 3 --callers 8 --floor --peers postgres,etcd

  # Latency at half of the highest rate, in an open loop:
  cloudlicenses bench --scenario spread --callers 256 --rate half

  # Five times as many workstations as a node has connections for:
  cloudlicenses bench --scenario connections --connected 1500 --node-files 600

  # A CPU profile of the leader:
  cloudlicenses bench --scenario hot --callers 256 --profile cpu --out profiles
  go tool pprof -http :6060 profiles/*.cpu.pprof
  # (for --profile allocs, add -sample_index=alloc_space)

  # The engine without HTTP, with 1 to 16 license groups, and plain raft-boltdb for comparison:
  cloudlicenses bench --mode engine --callers 256 --groups 1,2,4,8,16 --engine-baseline

  # A running cluster, using a tenant created for the measurement:
  cloudlicenses tenant create --id load --license cad --commit 1000 --max-overage 0 --count 10
  cloudlicenses bench --url http://127.0.0.1:8080 --host load.localhost --api-key clsk_load_… --product cad --pools 10

  # Performance before and after a change:
  cloudlicenses bench --out before
  cloudlicenses bench --out after
  cloudlicenses bench compare before/bench.json after/bench.json`

// NewCommand returns the command `bench`.
func NewCommand() *cobra.Command {
	cfg := bench.Config{Sizes: bench.DefaultSizes}
	var flags benchFlags
	cmd := &cobra.Command{
		Use:   "bench",
		Short: "Measure the performance of a cluster",
		Long: `Puts a cluster under load and reports its throughput, latency and resource usage.

By default, bench starts three server processes on loopback, with their data in a new
folder in --dir, which must be on a real disk. At the end, it stops the servers and
removes the folder. To measure a running cluster instead, use --url.

Each caller checks out a seat, returns it, and starts again; each checkout and each
return is one operation. By default, callers run in a closed loop: they send the next
request as soon as the last one is answered. With --rate, they run in an open loop:
operations are due at a fixed rate, however long earlier ones take, and latency is
measured from the time when an operation is due.

After each measurement, bench checks that the cluster's counters, its leases and the
seats held by the callers agree. If they don't, the measurement fails.

Scenarios (--scenario):
` + benchScenarios() + `
Each result includes the machine, the commit of this program, the cluster's settings,
and the CPU seconds that the servers and the client used per 100,000 operations. If the
servers run in this process, the client's figure covers both. If the cluster's disk is
on this machine, the result also includes the median time of an append with fdatasync,
measured just before.

The client shares the processors with the servers. Compare results only with others
from the same run, such as those of --floor, --against and --peers, not with results from another
machine. With --floor, the cluster's p50 is also given in limits: the limit is the p50 of the
floor's lone caller, who waits for one sync and one round trip.`,
		Example: benchExamples,
		Args:    cmdutil.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := checkBenchFlags(cmd.Flags(), cfg.Scenarios); err != nil {
				return err
			}
			if flags.short {
				shorten(cmd.Flags(), &cfg)
			}
			if err := completeBench(&cfg, &flags); err != nil {
				return err
			}
			ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM)
			defer stop()
			if mustDelay(&cfg) {
				return runDelayed(ctx, cmd, &cfg)
			}
			return runBench(ctx, cfg, &flags, cmd.OutOrStdout(), cmd.ErrOrStderr())
		},
	}
	cmd.Flags().SortFlags = false
	addBenchFlags(cmd.Flags(), &cfg, &flags)
	cmd.AddCommand(newBenchCompareCommand(), newBenchScaleCommand(), newEchoServerCommand(), newFloorServerCommand(), newTLSServerCommand(), newThrottleCommand(), newBystanderCommand())
	return cmd
}

// benchScenarios returns the list of scenarios for the help text.
func benchScenarios() string {
	var b strings.Builder
	for i, name := range bench.ScenarioNames() {
		fmt.Fprintf(&b, "  %-11s %s\n", name, bench.ScenarioTexts()[i])
	}
	return b.String()
}

func addBenchFlags(fs *pflag.FlagSet, cfg *bench.Config, flags *benchFlags) {
	fs.StringSliceVar(&cfg.Scenarios, "scenario", []string{bench.Hot, bench.Spread}, "scenarios to measure (see above)")
	fs.IntSliceVar(&cfg.Callers, "callers", []int{1, 16, 64, 256}, "numbers of concurrent callers to measure with; each caller has its own connection")
	fs.DurationVar(&cfg.Duration, "duration", 10*time.Second, "duration of each measurement")
	fs.DurationVar(&cfg.Warmup, "warmup", 2*time.Second, "warm-up time before each measurement")
	fs.StringVar(&flags.rate, "rate", "", "run an open loop with this many operations per second, or with 'half' of the highest rate that the scenario reaches in this run (default: closed loop)")
	fs.IntVar(&cfg.Pools, "pools", 1000, "number of license pools in scenario spread")
	fs.IntVar(&cfg.Tenants, "tenants", 1, "number of tenants that share the load")
	fs.IntVar(&cfg.Batch, "batch", 0, "use the batch endpoint with this many operations per request (1–1000)")
	fs.BoolVar(&cfg.Gathered, "gathered", false, "let all callers share one Go client, which batches concurrent calls")
	fs.BoolVar(&cfg.Verified, "verified", false, "with --gathered: alternate with callers that verify signed batches with the root key, and print the ratios")
	fs.StringVar(&cfg.Route, "route", bench.RouteLeader, "node that receives the requests: leader (of the tenant's group) or any (which forwards them)")
	fs.BoolVar(&cfg.TLS, "tls", false, "secure the cluster with certificates and use HTTPS")
	fs.IntVar(&cfg.Nodes, "nodes", 3, "number of nodes in the cluster")
	fs.IntSliceVar(&cfg.Groups, "groups", []int{3}, "numbers of license groups to measure with, each on a new cluster")
	fs.StringVar(&cfg.Mode, "mode", bench.ModeHTTP, "http, or engine: all nodes in this process, without HTTP")
	addDelayFlags(fs, &cfg.Delays)
	fs.BoolVar(&cfg.Echo, "echo", false, "also measure an echo server: the same HTTP server with nothing behind it")
	fs.BoolVar(&cfg.Floor, "floor", false, "alternate with a baseline: three processes that only write each request to two disks")
	fs.StringVar(&cfg.Against, "against", "", "alternate with a cluster that runs this executable, such as the last release")
	fs.IntVar(&cfg.Rounds, "rounds", 0, "how often to measure everything (default: 5 with --floor or --against, otherwise 1)")
	fs.BoolVar(&cfg.EngineBaseline, "engine-baseline", false, "also measure the same state machine on plain raft-boltdb, with one command per log entry")
	fs.StringSliceVar(&cfg.Peers, "peers", nil, "also measure other systems: "+strings.Join(bench.PeerNames, ", ")+" (requires bench-peers in the same folder as this program)")
	fs.StringVar(&cfg.Profile, "profile", "", "profile the leader (with --mode engine: this process) during each measurement and save the profile in --out: "+strings.Join(bench.Profiles, ", "))
	fs.BoolVar(&flags.full, "full", false, "measure the whole performance table with its own scenarios, and compare the results with the goals")
	fs.BoolVar(&flags.short, "short", false, "measure the README's table in about ten minutes: 5 rounds of 2s, alternating with verified batches and the peers")
	fs.StringVar(&cfg.URL, "url", "", "measure a running cluster instead: URL of one of its nodes")
	fs.StringVar(&cfg.Host, "host", "", "host name of the tenant, if it is not in the URL (with --url)")
	fs.StringVar(&cfg.APIKey, "api-key", "", "API key of the tenant (with --url; default: LICENSE_API_KEY)")
	fs.StringVar(&cfg.CAFile, "ca-file", "", "CA certificate of a secured cluster: ca.crt from 'cert create-ca' (with --url)")
	fs.StringVar(&cfg.Product, "product", "p", "name of the licensed products without their number: PRODUCT-0000, PRODUCT-0001, … (with --url)")
	fs.StringVar(&cfg.Dir, "dir", "", "folder for the data of the measured systems; must be on a real disk (default: the system's temporary folder)")
	fs.StringVar(&flags.out, "out", "", "folder for "+benchReportFile+", plots and profiles; created if missing")
	fs.Uint64Var(&cfg.Seed, "seed", 1, "random seed for the order in which pools are used")
	fs.IntVar(&cfg.Sizes.BilledTenants, "billed-tenants", cfg.Sizes.BilledTenants, "number of customers in scenario billing")
	fs.IntVar(&cfg.Sizes.BilledRecords, "billed-records", cfg.Sizes.BilledRecords, "total number of overage records in scenario billing")
	fs.IntVar(&cfg.Sizes.Dashboards, "dashboards", cfg.Sizes.Dashboards, "number of open event streams in scenario dashboards")
	fs.IntVar(&cfg.Sizes.Leases, "leases", cfg.Sizes.Leases, "number of live leases in scenario million")
	fs.IntVar(&cfg.Sizes.Kills, "kills", cfg.Sizes.Kills, "number of times the leader is killed in scenario kills")
	fs.IntVar(&cfg.Sizes.Moves, "moves", cfg.Sizes.Moves, "number of moves in scenario moves")
	fs.IntVar(&cfg.Sizes.MovedLeases, "moved-leases", cfg.Sizes.MovedLeases, "number of live leases in scenario moves")
	fs.DurationVar(&cfg.Sizes.Idle, "idle", cfg.Sizes.Idle, "duration of scenario idle")
	fs.DurationVar(&cfg.Sizes.Elections, "elections", cfg.Sizes.Elections, "duration of scenario elections")
	fs.DurationVar(&cfg.Sizes.Steady, "steady", cfg.Sizes.Steady, "duration of scenario steady; 10 tenants run for half as long")
	fs.IntVar(&cfg.Sizes.SteadyTenants, "steady-tenants", cfg.Sizes.SteadyTenants, "larger number of tenants in scenario steady")
	fs.DurationVar(&cfg.Sizes.Fleet, "fleet", cfg.Sizes.Fleet, "duration of each size of scenario fleet")
	fs.IntVar(&cfg.Sizes.FleetLeases, "fleet-leases", cfg.Sizes.FleetLeases, "smaller number of live leases in scenario fleet; a tenant has 100")
	fs.IntVar(&cfg.Sizes.Connected, "connected", cfg.Sizes.Connected, "number of workstations in scenarios connections and balanced, and at most in rush")
	fs.DurationVar(&cfg.Sizes.Beat, "beat", cfg.Sizes.Beat, "longest pause between a workstation's heartbeats, in place of 100s; its idle timeout and the scenario's length are scaled with it")
	fs.IntVar(&cfg.Sizes.Node.Files, "node-files", 0, "number of files that each node may open in scenarios with workstations (default: as many as this process)")
	fs.IntVar(&cfg.Sizes.Node.MemoryMiB, "node-memory", 0, "GOMEMLIMIT of each node in those scenarios, in MiB (default: the server's)")
	fs.Float64Var(&cfg.Sizes.NodeCores, "node-cores", cfg.Sizes.NodeCores, "share of a core that a throttled node gets; 0 for no limit")
	fs.IntVar(&cfg.Sizes.Workstations, "workstations", cfg.Sizes.Workstations, "number of workstations in scenario monday, each with a key of its own")
	fs.IntVar(&cfg.Sizes.Products, "products", cfg.Sizes.Products, "number of products in scenario monday")
	fs.IntVar(&cfg.Sizes.SignOns, "sign-ons", cfg.Sizes.SignOns, "number of single sign-ons at once in scenario monday")
	fs.DurationVar(&cfg.Sizes.Morning, "morning", cfg.Sizes.Morning, "time within which the workstations of scenario monday start")
	flags.output.AddTo(fs)
}

// benchSizes maps flags that apply to only some scenarios to their names, separated by " or ".
var benchSizes = map[string]string{
	"leases": "million", "billed-tenants": "billing", "billed-records": "billing", "dashboards": "dashboards",
	"kills": "kills", "moves": "moves", "moved-leases": "moves", "idle": "idle", "elections": "elections",
	"steady": "steady", "steady-tenants": "steady", "fleet": "fleet", "fleet-leases": "fleet",
	"workstations": "monday", "products": "monday", "sign-ons": "monday", "morning": "monday",
	"connected": "connections or rush or balanced", "beat": withWorkstations, "node-files": withWorkstations, "node-memory": withWorkstations,
	"node-cores": strings.TrimPrefix(withWorkstations, "connections or "),
}

var withWorkstations = strings.Join(bench.WorkstationScenarios, " or ")

// checkBenchFlags returns an error for flags that would have no effect.
func checkBenchFlags(fs *pflag.FlagSet, scenarios []string) error {
	url, full := fs.Changed("url"), fs.Changed("full")
	for _, rule := range []struct {
		broken bool
		flags  []string
		why    string
	}{
		{url, []string{"full", "short", "nodes", "groups", "tenants", "sync", "round-trip", "caller-round-trip"}, "can't be used with --url: it applies only to a cluster that bench starts"},
		{!url, []string{"host", "api-key", "ca-file", "product"}, "requires --url: it applies only to a running cluster"},
		{full, []string{"scenario", "rate", "batch", "gathered", "verified", "mode", "route", "tls", "nodes", "groups", "tenants", "echo", "floor", "against", "rounds", "engine-baseline", "peers", "profile", "sync", "round-trip", "caller-round-trip"}, "can't be used with --full, which measures everything"},
		{fs.Changed("short"), []string{"full", "scenario", "callers", "rate", "batch", "gathered", "verified", "mode", "groups", "echo", "floor", "against", "engine-baseline", "peers"}, "can't be used with --short, which has its own measurements"},
	} {
		for _, name := range rule.flags {
			if rule.broken && fs.Changed(name) {
				return cmdutil.Usagef("--%s %s", name, rule.why)
			}
		}
	}
	if full {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(benchSizes)) {
		asked := func(scenario string) bool { return slices.Contains(scenarios, scenario) }
		if fs.Changed(name) && !slices.ContainsFunc(strings.Split(benchSizes[name], " or "), asked) {
			return cmdutil.Usagef("--%s requires --scenario %s", name, benchSizes[name])
		}
	}
	own := func(scenario string) bool { return !bench.SettledCallers(scenario) }
	if fs.Changed("callers") && len(scenarios) > 0 && !slices.ContainsFunc(scenarios, own) {
		return cmdutil.Usagef("--callers can't be used with scenario %s, which sets the number itself", scenarios[0])
	}
	return nil
}

// completeBench fills in the parts of the configuration that are not set by flags directly.
func completeBench(cfg *bench.Config, flags *benchFlags) error {
	var err error
	if cfg.Binary, err = os.Executable(); err != nil {
		return err
	}
	if peers := filepath.Join(filepath.Dir(cfg.Binary), "bench-peers"); files.Exists(peers) {
		cfg.PeersBinary = peers
	}
	cfg.Commit = cmdutil.BuildCommit()
	cfg.Out = flags.out
	if cfg.Rounds == 0 && (cfg.Floor || cfg.Against != "") {
		cfg.Rounds = bench.Rounds
	}
	if cfg.Against != "" {
		if _, err := exec.LookPath(cfg.Against); err != nil {
			return cmdutil.Usagef("--against: %v", err)
		}
	}
	for _, name := range cfg.Peers {
		if !slices.Contains(bench.PeerNames, name) {
			return cmdutil.Usagef("--peers %q: want one or more of %s", name, strings.Join(bench.PeerNames, ", "))
		}
	}
	switch flags.rate {
	case "":
	case "half":
		cfg.HalfRate = true
	default:
		if cfg.Rate, err = strconv.ParseFloat(flags.rate, 64); err != nil || cfg.Rate <= 0 { // too high a rate is reported later
			return cmdutil.Usagef("--rate %q: want operations per second, or half", flags.rate)
		}
	}
	if cfg.URL != "" {
		if cfg.APIKey = cmp.Or(cfg.APIKey, os.Getenv("LICENSE_API_KEY")); cfg.APIKey == "" {
			return cmdutil.Usagef("no API key: set the tenant's API key with --api-key or LICENSE_API_KEY")
		}
	}
	return nil
}

// runBench runs the benchmark, then prints and saves the results, even if something failed.
func runBench(ctx context.Context, cfg bench.Config, flags *benchFlags, stdout, stderr io.Writer) error {
	progress := newBenchProgress(ctx, stderr)
	cfg.Progress = progress
	measure := bench.Run
	if flags.full {
		measure = bench.Full
	} else if flags.short {
		measure = bench.Short
	}
	report, err := measure(ctx, cfg)
	progress.close()
	if report == nil {
		return cmdutil.UsageError{Err: err}
	}
	if flags.out != "" && len(report.Results) > 0 {
		err = errors.Join(err, report.Write(filepath.Join(flags.out, benchReportFile)))
		_, plotErr := report.Plot(flags.out)
		err = errors.Join(err, plotErr)
	}
	switch {
	case err != nil && len(report.Results)+len(report.Missing) == 0:
		return err
	case flags.output == cmdutil.OutputJSON:
		return errors.Join(err, cmdutil.PrintJSON(stdout, report))
	}
	return errors.Join(err, printBench(stdout, report))
}

// printBench prints a report as tables.
func printBench(w io.Writer, report *bench.Report) error {
	loads := &cmdutil.Table{Header: []string{"SYSTEM", "SCHEME", "SCENARIO", "CALLERS", "OPS/S", "P50 µs", "P99 µs", "P99.9 µs", "MAX µs", "FSYNC µs", "SERVERS s/100k", "CLIENT s/100k", "OTHERS cores", "REFUSED", "FAILED"}}
	figures := &cmdutil.Table{Header: []string{"SCENARIO", "SCHEME", "FIGURE", "VALUE"}}
	costs := &cmdutil.Table{Header: []string{"COST PER OPERATION", "ALLOCATIONS", "ALLOCATED bytes", "DISK bytes", "LOOPBACK bytes", "COMMANDS per entry"}}
	for i := range report.Results {
		r := &report.Results[i]
		if r.Operations > 0 {
			loads.Add(benchRow(r)...)
			if r.Figures["allocations_per_operation"] > 0 {
				costs.Add(benchCosts(r)...)
			}
		}
		scenario := r.Scenario
		if r.System == bench.SystemAgainst {
			scenario += " (against)"
		}
		for _, name := range slices.Sorted(maps.Keys(r.Figures)) {
			if r.Operations == 0 || !slices.Contains(benchCostNames, name) {
				figures.Add(scenario, r.Scheme, name, strconv.FormatFloat(math.Round(r.Figures[name]*100)/100, 'f', -1, 64))
			}
		}
	}
	goals := &cmdutil.Table{Header: []string{"MEASURE", "GOAL", "FIGURE", "VERDICT"}}
	for _, g := range report.Goals {
		goals.Add(g.Measure, g.Goal, g.Figure, g.Verdict)
	}
	var err error
	for _, t := range []*cmdutil.Table{loads, costs, figures, benchRatios(report), goals, benchHeadlines(report)} {
		if len(t.Rows) > 0 {
			err = errors.Join(err, t.Print(w))
			_, blank := fmt.Fprintln(w)
			err = errors.Join(err, blank)
		}
	}
	for _, m := range report.Missing {
		_, missing := fmt.Fprintln(w, "missing:", m)
		err = errors.Join(err, missing)
	}
	_, last := fmt.Fprintf(w, "Measured on %s with %s, commit %s\n", report.Where(), report.Go, report.Commit)
	return errors.Join(err, last)
}

func benchRatios(report *bench.Report) *cmdutil.Table {
	t := &cmdutil.Table{Header: []string{"MEDIAN RATIO OF", "TO", "ROUNDS", "OPS/S", "P50", "P99", "SERVERS' CPU", "DISK bytes", "RANGE OF OPS/S", "P50 IN LIMITS"}}
	for _, r := range report.Ratios {
		row := []string{r.Name, r.Other, strconv.Itoa(r.Rounds)}
		for _, ratio := range []float64{r.OpsPerSecond, r.P50, r.P99, r.ServerCPU, r.DiskBytes} {
			row = append(row, ratioText(ratio))
		}
		t.Add(append(row, fmt.Sprintf("%.2f to %.2f", r.OpsRange[0], r.OpsRange[1]), ratioText(r.Limits))...)
	}
	return t
}

// ratioText is empty for a ratio that was not measured.
func ratioText(ratio float64) string {
	if ratio == 0 {
		return ""
	}
	return fmt.Sprintf("%.2f", ratio)
}

func benchRow(r *load.Result) []string {
	whole := func(v float64) string { return strconv.FormatFloat(v, 'f', 0, 64) }
	scenario := r.Scenario
	if r.RateAsked > 0 {
		scenario += " at " + whole(r.RateAsked) + "/s"
	}
	servers, fsync := "", "" // empty for another machine, or servers in the client's process
	if r.ServerCPU > 0 {
		servers = fmt.Sprintf("%.2f", r.ServerCPU)
	}
	if r.FsyncMicros > 0 {
		fsync = whole(r.FsyncMicros)
	}
	return []string{
		r.System, r.Scheme, scenario, strconv.Itoa(r.Callers), whole(r.OpsPerSecond),
		whole(r.Latency.P50), whole(r.Latency.P99), whole(r.Latency.P999), whole(r.Latency.Max), fsync,
		servers, fmt.Sprintf("%.2f", r.ClientCPU), fmt.Sprintf("%.1f", r.OthersCPU), strconv.FormatInt(r.Refused, 10), strconv.FormatInt(r.Failed, 10),
	}
}

// benchCostNames are the figures of a load that are printed in a separate table.
var benchCostNames = []string{"allocations_per_operation", "allocated_bytes_per_operation", "disk_bytes_per_operation", "wire_bytes_per_operation", "commands_per_log_entry"}

func benchCosts(r *load.Result) []string {
	row := []string{r.Name()}
	for _, name := range benchCostNames {
		row = append(row, strconv.FormatFloat(r.Figures[name], 'f', 1, 64))
	}
	return row
}

func newBenchCompareCommand() *cobra.Command {
	var output cmdutil.OutputFormat
	cmd := &cobra.Command{
		Use:   "compare OLD.json NEW.json",
		Short: "Compare two reports",
		Long: `Compares the closed-loop measurements that two reports have in common, and shows which
changes in throughput are statistically significant. The command applies a two-sided
Mann-Whitney U test to the operations in each second of the old and the new
measurement. A change counts as real if p < 0.05.

Both reports need at least four seconds of a measurement. Repeated measurements in a
report are combined. Batches, groups and other special settings are part of a
measurement's name, so only measurements with the same settings are compared.

The command also lists what it can't compare: measurements with a different number of
pools, open loops (because their rate is fixed), and measurements that only one report
has.

The seconds of one run are not independent, because other programs on the machine
affect many of them. Measure on a machine that is otherwise idle, and repeat
measurements with surprising results.`,
		Example: `  cloudlicenses bench compare before/bench.json after/bench.json`,
		Args:    cmdutil.ExactArgs(2, "the old report and the new one"),
		RunE: func(cmd *cobra.Command, args []string) error {
			before, err := bench.ReadReport(args[0])
			if err != nil {
				return err
			}
			after, err := bench.ReadReport(args[1])
			if err != nil {
				return err
			}
			compared := bench.Compare(before, after)
			if len(compared.Changes) == 0 {
				return fmt.Errorf("the reports have no measurements to compare: %s", strings.Join(compared.LeftOut, "; "))
			}
			if output == cmdutil.OutputJSON {
				return cmdutil.PrintJSON(cmd.OutOrStdout(), compared)
			}
			if compared.OtherMachine != "" {
				if _, err := fmt.Fprintf(cmd.OutOrStdout(), "The reports are from different machines or delays: %s. This may be the cause of changes.\n\n", compared.OtherMachine); err != nil {
					return err
				}
			}
			t := cmdutil.Table{Header: []string{"MEASUREMENT", "OLD OPS/S", "NEW OPS/S", "OLD P50 µs", "NEW P50 µs", "CHANGE"}}
			for _, c := range compared.Changes {
				t.Add(c.Name, fmt.Sprintf("%.0f", c.Old), fmt.Sprintf("%.0f", c.New), fmt.Sprintf("%.0f", c.OldP50), fmt.Sprintf("%.0f", c.NewP50), c.Verdict())
			}
			if err := t.Print(cmd.OutOrStdout()); err != nil {
				return err
			}
			for _, what := range compared.LeftOut {
				if _, err := fmt.Fprintln(cmd.OutOrStdout(), "not compared:", what); err != nil {
					return err
				}
			}
			return nil
		},
	}
	output.AddTo(cmd.Flags())
	return cmd
}
