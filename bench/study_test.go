//go:build linux

package bench

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/bench/load"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

// TestEngine puts the engine under load with two different numbers of groups, and its
// baseline.
func TestEngine(t *testing.T) {
	cfg := quickConfig(t)
	cfg.Mode, cfg.Groups, cfg.Tenants, cfg.EngineBaseline = ModeEngine, []int{1, 2}, 2, true
	cfg.Scenarios, cfg.Profile, cfg.Out = []string{Spread}, "cpu", t.TempDir()
	report, err := Run(t.Context(), cfg)
	require.NoError(t, err)
	require.Len(t, report.Results, 3)
	for i := range report.Results {
		r := &report.Results[i]
		require.Positive(t, r.Operations, r.Name())
		require.Zero(t, r.Failed, "%s: %v", r.Name(), r.Errors)
		requireAccount(t, r)
		require.Positive(t, r.ClientCPU, r.Name())
	}
	require.Equal(t, "1 group, 2 tenants", report.Results[0].Scheme)
	require.Equal(t, schemePlain, report.Results[2].Scheme)
	profiles, err := filepath.Glob(filepath.Join(cfg.Out, "*.cpu.pprof"))
	require.NoError(t, err)
	require.Len(t, profiles, 3)
	for _, p := range profiles {
		info, err := os.Stat(p)
		require.NoError(t, err)
		require.Positive(t, info.Size())
	}
}

// Seats held in the engine are included in both counters and leases.
func TestEngineVerifies(t *testing.T) {
	e, err := startEngine(t.Context(), engineConfig{dir: t.TempDir(), nodes: 1, groups: 1})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, e.stop()) })
	target, err := e.target(t.Context(), 1, 3)
	require.NoError(t, err)
	caller, err := target.Caller(t.Context(), 0)
	require.NoError(t, err)
	require.NoError(t, caller.Checkout(2))
	account, err := target.Verify(t.Context())
	require.NoError(t, err)
	require.Equal(t, load.Account{Counted: 1, Leases: 1}, account)
	require.NoError(t, caller.Close())
	account, err = target.Verify(t.Context())
	require.NoError(t, err)
	require.Zero(t, account)
}

func TestSteady(t *testing.T) {
	t.Parallel()
	cfg := quickConfig(t)
	cfg.Scenarios, cfg.Nodes, cfg.Sizes = []string{"steady"}, 1, Sizes{SteadyTenants: 12, Steady: 10 * time.Second}
	report, err := Run(t.Context(), cfg)
	require.NoError(t, err)
	few, many := &report.Results[0], &report.Results[1]
	requireSound(t, few)
	requireSound(t, many)
	require.Equal(t, []int{10, 12}, []int{few.Pools, many.Pools})
	require.InDelta(t, many.PerSecond[4]/max(1, few.PerSecond[4]), many.Figures[figureAgainstFew], 1e-9)
	require.InDelta(t, many.PerSecond[9]/max(1, many.PerSecond[0]), many.Figures[figureLastToFirst], 1e-9)
	require.Contains(t, many.Figures, figureStored) // 0 if the load fits into the space that the logs have reserved
	require.InEpsilon(t, 10*many.ServerCPU, many.Figures["busiest_node_cpu_us_per_operation"], 0.2, "one node has all of it")
}

func TestFleet(t *testing.T) {
	t.Parallel()
	cfg := quickConfig(t)
	cfg.Scenarios, cfg.Sizes = []string{"fleet"}, Sizes{FleetLeases: 300, Fleet: 2 * time.Second}
	report, err := Run(t.Context(), cfg)
	require.NoError(t, err)
	require.Len(t, report.Results, 2)
	for i, leases := range []float64{300, 3000} {
		r := &report.Results[i]
		require.Zero(t, r.Failed+r.Refused, r.Errors)
		requireAccount(t, r)
		require.InDelta(t, leases, float64(r.Account.Leases), 20, "most operations are heartbeats")
		require.InEpsilon(t, leases*0.011, r.RateAsked, 1e-9)
		require.Equal(t, []string{"true", RouteAny}, []string{r.Settings["tls"], r.Settings["route"]})
		require.Positive(t, r.Figures["memory_per_node_mib"])
	}
}

// TestConnections has more workstations than a node has places for connections.
func TestConnections(t *testing.T) {
	t.Parallel()
	cfg := quickConfig(t)
	cfg.Scenarios, cfg.Nodes, cfg.Sizes = []string{"connections"}, 1, Sizes{Connected: 120, Beat: time.Second, Node: NodeSize{Files: 200, MemoryMiB: 512}}
	report, err := Run(t.Context(), cfg)
	require.NoError(t, err)
	figures := map[string]map[string]float64{}
	for _, r := range report.Results {
		figures[r.Scheme] = r.Figures
		require.Zero(t, r.Figures["seats_lost"]+r.Figures["checkouts_failed"]+r.Figures["newcomer_failed"], r.Scheme)
	}
	require.Positive(t, figures["bare TLS server"]["cpu_us_per_handshake"])
	for _, scheme := range []string{"HTTP/2", "HTTP/1.1"} {
		require.Greater(t, figures[scheme]["new_connections_per_heartbeat"], figures["shared connections"]["new_connections_per_heartbeat"], scheme)
		require.Positive(t, figures[scheme]["cpu_us_per_heartbeat"], scheme)
		require.Positive(t, figures[scheme]["bystander_p99_ms"], scheme)
	}
}

// TestOverload tells short versions of the stories, of one node with a fifth of a core.
func TestOverload(t *testing.T) {
	t.Parallel()
	cfg := quickConfig(t)
	cfg.Scenarios, cfg.Nodes = []string{"surge", "farm", "outage", "rush"}, 1
	cfg.Sizes = Sizes{Connected: 40, Beat: 300 * time.Millisecond, NodeCores: 0.2}
	report, err := Run(t.Context(), cfg)
	require.NoError(t, err)
	require.Len(t, report.Results, 7, "all but the last measure the capacity first")
	for i, r := range report.Results[:6] {
		require.Contains(t, r.Figures, figureSaturated)
		if i%2 == 1 {
			require.Positive(t, r.Figures["workstations"], r.Scenario)
			require.Positive(t, r.Figures["bystander_p99_ms"], r.Scenario)
			require.InDelta(t, r.Figures[figureServed]/report.Results[i-1].Figures[figureServed], r.Figures["served_of_capacity"], 1e-9, r.Scenario)
			require.Zero(t, r.Figures["bystander_failed"]+r.Figures["elections"], r.Scenario)
		}
	}
	rush := report.Results[6].Figures
	require.Positive(t, rush["checkout_longest_ms"])
	require.Zero(t, rush["checkout_failed"])
}

// TestThrottleStopsAndContinues: a process that never waits is found stopped, and runs again afterward.
func TestThrottleStopsAndContinues(t *testing.T) {
	s := new(server)
	s.argv, s.logPath = []string{"sh", "-c", "while :; do :; done"}, filepath.Join(t.TempDir(), "log")
	require.NoError(t, s.start())
	defer func() { require.NoError(t, s.Kill()) }()
	r := &runner{own: serverBinary, cfg: Config{Sizes: Sizes{NodeCores: leastCores}}}
	require.NoError(t, r.throttled(t.Context(), &rig{cfg: rigConfig{dir: t.TempDir()}, servers: []*server{s}}, map[string]float64{}, func() error {
		return await(t.Context(), "stop", time.Minute, func() error {
			status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", s.PID()))
			if err == nil && !strings.Contains(string(status), "(stopped)") {
				err = errors.New("it runs")
			}
			return err
		})
	}))
	used := processorTime(s.PID())
	require.Eventually(t, func() bool { return processorTime(s.PID()) > used+longestStop }, time.Minute, time.Millisecond)
}

// TestMonday has more sign-ons at once than a provider has places.
func TestMonday(t *testing.T) {
	t.Parallel()
	cfg := quickConfig(t)
	cfg.Scenarios, cfg.Nodes, cfg.Sizes = []string{"monday"}, 1, Sizes{Workstations: 50, Products: 7, SignOns: core.MaxSSORequests + 6, Morning: 5 * time.Second}
	report, err := Run(t.Context(), cfg)
	require.NoError(t, err)
	f := report.Results[2].Figures
	require.Equal(t, []float64{50, 70, scrapes}, []float64{f["checkouts"], f["sign_ons"], f["scrapes"]})
	require.Positive(t, f["neighbor_p99_ratio"])
	require.Contains(t, report.judge(), Goal{Measure: "Monday morning: refused", Goal: "0", Figure: "0, with 50 checkouts and 70 single sign-ons", Verdict: met})
}

// TestStudies runs small versions of the studies and checks their figures.
func TestStudies(t *testing.T) {
	t.Parallel()
	cfg := quickConfig(t)
	cfg.Sizes = Sizes{Leases: 5000, BilledTenants: 3, BilledRecords: 60, Dashboards: 6, Kills: 2, Moves: 2, MovedLeases: 2000, Idle: time.Second, Elections: time.Second, SnapshotEntries: 50}
	figures := map[string]map[string]float64{}
	for nodes, scenarios := range map[int][]string{1: {"billing", "dashboards", "idle", "moves"}, 3: {"million", "kills", "elections"}} {
		cfg.Nodes, cfg.Scenarios = nodes, scenarios
		report, err := Run(t.Context(), cfg)
		require.NoError(t, err)
		for _, r := range report.Results {
			figures[r.Scenario] = r.Figures
			require.Equal(t, report.Go, r.Go, r.Name())
			require.False(t, r.Started.Before(report.Started), r.Name())
		}
	}
	million := figures["million"]
	require.InDelta(t, 5000, million["leases"], 0)
	for _, name := range []string{
		"fill_leases_per_second", "memory_per_node_mib", "snapshots", "probes", "longest_with_snapshot_ms",
		"restart_after_kill_seconds", "restart_after_drain_seconds", "data_folder_mib",
		"backup_seconds", "backup_mib", "restore_until_served_seconds", "restore_until_replicated_seconds",
	} {
		require.Positive(t, million[name], name)
	}
	require.InDelta(t, 60, figures["billing"]["records"], 0)
	for _, name := range []string{"export_csv_seconds", "export_json_seconds", "p99_us", "p99_beside_exports_us", "exports_beside"} {
		require.Positive(t, figures["billing"][name], name)
	}
	for _, name := range []string{"p50_us", "p50_us_with_dashboards", "server_cpu_seconds_per_100k_with_dashboards", "told_bytes_per_second"} {
		require.Positive(t, figures["dashboards"][name], name)
	}
	require.Contains(t, figures["idle"], "cpu_percent_of_one_core")
	require.InDelta(t, 2, figures["kills"]["kills"], 0)
	require.Positive(t, figures["kills"]["operations"])
	require.Positive(t, figures["kills"]["without_service_median_ms"])
	require.GreaterOrEqual(t, figures["kills"]["without_service_worst_ms"], figures["kills"]["without_service_median_ms"])
	require.Zero(t, figures["kills"]["lost"]+figures["kills"]["doubled"])
	require.InDelta(t, 2, figures["moves"]["moves"], 0)
	require.Positive(t, figures["moves"]["pause_median_ms"])
	require.Contains(t, figures["elections"], "elections")
}

// Leases that the cluster lost, and leases that nobody was granted, are found.
func TestKillsAccountFindsFaults(t *testing.T) {
	c, err := startRig(t.Context(), rigConfig{binary: serverBinary, dir: t.TempDir(), nodes: 1, groups: 1})
	require.NoError(t, err)
	t.Cleanup(c.stop)
	tenant, err := c.createTenant(t.Context(), benchTenant, benchProduct, 2)
	require.NoError(t, err)
	k := &killing{rig: c, target: c.target([]Tenant{tenant}, 2)}
	conns := []*conn{newConn(k.target.addrs[0], nil)}
	t.Cleanup(conns[0].close)
	lease, err := k.insist(conns, 0, "checkout", "once", `{"product_id":"p-0000","user":"u"}`, 201)
	require.NoError(t, err)
	again, err := k.insist(conns, 0, "checkout", "once", `{"product_id":"p-0000","user":"u"}`, 201)
	require.NoError(t, err)
	require.Equal(t, lease, again, "the same key gets the same lease")
	k.held = []map[string]bool{{lease: true}}
	lost, doubled, err := k.account(t.Context())
	require.NoError(t, err)
	require.Zero(t, lost+doubled)
	k.held = []map[string]bool{{"lease-4711": true}}
	lost, doubled, err = k.account(t.Context())
	require.NoError(t, err)
	require.Equal(t, 1, lost)
	require.Equal(t, 1, doubled)
}

// TestSpreadLeaders: elections are counted once no handover is to come.
func TestSpreadLeaders(t *testing.T) {
	for leaders, want := range map[string]bool{ // of the directory and the license groups; -: none
		"aabc": true, "aa": true, "aab": true, "aabca": true,
		"aaab": false, "abbb": false, "caa": false, "aab-": false, "aabcaa": false,
	} {
		var groups []mgmt.Group
		for id, node := range strings.Split(leaders, "") {
			groups = append(groups, mgmt.Group{ID: int64(id)})
			if node != "-" {
				groups[id].Leader = &node
			}
		}
		require.Equal(t, want, isSpread(groups, 3), leaders)
	}
}
