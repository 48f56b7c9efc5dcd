//go:build linux

package bench

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/bench/load"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/servertest"
)

// serverBinary is the server, built once for all tests.
var serverBinary string

func TestMain(m *testing.M) { os.Exit(servertest.Run(m, &serverBinary)) }

func quickConfig(t *testing.T) Config {
	return Config{
		Binary: serverBinary, Dir: t.TempDir(), Commit: "test",
		Scenarios: []string{Hot, Spread}, Callers: []int{2}, Pools: 20, Duration: 200 * time.Millisecond, Warmup: 20 * time.Millisecond,
		Mode: ModeHTTP, Nodes: 3, Groups: []int{1}, Tenants: 1, Route: RouteLeader, Seed: 1,
	}
}

// keepLeaders is for tests that count forwarded requests: a busy machine must not cause an election.
func keepLeaders(t *testing.T) { t.Setenv("CLOUDLICENSES_ELECTION_TIMEOUT", "2s") }

func requireSound(t *testing.T, r *load.Result) {
	t.Helper()
	require.Positive(t, r.Operations, r.Name())
	require.Zero(t, r.Failed, "%s: %v", r.Name(), r.Errors)
	require.Zero(t, r.Refused, r.Name())
	requireAccount(t, r)
	require.Positive(t, r.ServerCPU, r.Name())
	require.Positive(t, r.Latency.P50, r.Name())
}

// requireAccount requires that a system has exactly the leases that its callers hold. The
// echo and the floor have no accounts.
func requireAccount(t *testing.T, r *load.Result) {
	t.Helper()
	if r.System != systemEcho && r.System != systemFloor {
		require.Equal(t, load.Account{Counted: r.Account.Held, Leases: r.Account.Held, Held: r.Account.Held}, r.Account, r.Name())
	}
}

// TestCluster puts three server processes and the echo under load.
func TestCluster(t *testing.T) {
	keepLeaders(t)
	cfg := quickConfig(t)
	cfg.Echo, cfg.HalfRate = true, true
	report, err := Run(t.Context(), cfg)
	require.NoError(t, err)
	require.Len(t, report.Results, 5)
	for i := range report.Results {
		requireSound(t, &report.Results[i])
	}
	hot, half := report.Results[1], report.Results[2]
	require.Equal(t, Hot, hot.Scenario)
	require.Greater(t, hot.FsyncMicros, 1.0)
	require.NotContains(t, hot.Figures, "forwarded_requests")
	require.InEpsilon(t, hot.OpsPerSecond/2, half.RateAsked, 0.001)
	left, err := filepath.Glob(filepath.Join(cfg.Dir, "*"))
	require.NoError(t, err)
	require.Empty(t, left, "data folders are removed")
}

func TestTurns(t *testing.T) {
	cfg := quickConfig(t)
	cfg.Scenarios, cfg.Nodes, cfg.Floor, cfg.Rounds = []string{Hot}, 1, true, 2
	cfg.Against = filepath.Join(t.TempDir(), "other")
	script := fmt.Sprintf("#!/bin/sh\necho $1 >>$0.calls\nexec %s \"$@\"\n", serverBinary)
	require.NoError(t, os.WriteFile(cfg.Against, []byte(script), 0o700))
	report, err := Run(t.Context(), cfg)
	require.NoError(t, err)
	var order []string
	for i := range report.Results {
		requireSound(t, &report.Results[i])
		order = append(order, report.Results[i].System)
	}
	require.Equal(t, []string{systemCluster, SystemAgainst, systemFloor, systemFloor, systemFloor, systemFloor, SystemAgainst, systemCluster}, order, "the floor also has a lone caller")
	calls, err := os.ReadFile(cfg.Against + ".calls")
	require.NoError(t, err)
	require.Equal(t, 2, strings.Count(string(calls), "server"))
	require.Len(t, report.Ratios, 2)
}

// TestGoClient lets callers share the Go client, also of a cluster with TLS.
func TestGoClient(t *testing.T) {
	cfg := quickConfig(t)
	cfg.Gathered, cfg.Verified, cfg.TLS, cfg.Nodes, cfg.Callers = true, true, true, 1, []int{32}
	report, err := Run(t.Context(), cfg)
	require.NoError(t, err)
	require.Len(t, report.Results, 4)
	require.Len(t, report.Ratios, 2)
	require.Equal(t, systemVerified, report.Ratios[0].Other)
	for i := range report.Results {
		requireSound(t, &report.Results[i])
		require.Equal(t, "1 nodes, 1 group, TLS, gathered", report.Results[i].Scheme)
	}
}

// TestCallersGoToANewLeader: a cluster spreads its leaders a minute after its start. Requests that are
// forwarded from then on would make it look slower than it is.
func TestCallersGoToANewLeader(t *testing.T) {
	keepLeaders(t)
	r, err := newRunner(quickConfig(t))
	require.NoError(t, err)
	require.NoError(t, r.with(t.Context(), r.http(), func(s *subject) error {
		target := s.target.(*httpTarget)
		other := (target.place[0].Load() + 1) % int32(len(target.addrs))
		follower := s.rig.at(target.addrs[other])

		// Within a measurement, one forwarded request is enough.
		target.place[0].Store(other)
		plain, err := target.Caller(t.Context(), 0)
		require.NoError(t, err)
		require.NoError(t, plain.Checkout(0))
		require.NoError(t, plain.Close())
		require.EqualValues(t, 1, target.forwarded.Swap(0), "the checkout, and not the return")

		target.place[0].Store(other)
		shared, err := s.gathered()
		require.NoError(t, err)
		alone, err := r.measure(t.Context(), s, r.optionsOf(s, Hot, 1))
		require.NoError(t, err)
		require.NotContains(t, alone.Figures, "forwarded_requests")

		// The Go client learns of the leader from a forwarded request, and needs the follower no more.
		caller, err := shared.target.Caller(t.Context(), 0)
		require.NoError(t, err)
		require.NoError(t, caller.Checkout(0))
		require.NoError(t, follower.stop(syscall.SIGKILL))
		return caller.Return()
	}))
}

// TestSecuredCluster sends batches to any node of a cluster with TLS.
func TestSecuredCluster(t *testing.T) {
	cfg := quickConfig(t)
	cfg.TLS, cfg.Route, cfg.Batch, cfg.Scenarios = true, RouteAny, 10, []string{Spread}
	report, err := Run(t.Context(), cfg)
	require.NoError(t, err)
	r := report.Results[0]
	requireSound(t, &r)
	require.Positive(t, r.Figures["forwarded_requests"])
	require.Equal(t, 10, r.Batch)
	require.Zero(t, r.Operations%10)
}

// Both counts include seats that are held while they are read.
func TestVerifyReadsWhatIsHeld(t *testing.T) {
	c, err := startRig(t.Context(), rigConfig{binary: serverBinary, dir: t.TempDir(), nodes: 1, groups: 1})
	require.NoError(t, err)
	t.Cleanup(c.stop)
	tenant, err := c.createTenant(t.Context(), benchTenant, benchProduct, 150)
	require.NoError(t, err)
	target := c.target([]Tenant{tenant}, 150)
	target.batch = 120
	caller, err := target.Caller(t.Context(), 0)
	require.NoError(t, err)
	require.NoError(t, caller.Checkout(100))
	account, err := target.Verify(t.Context())
	require.NoError(t, err)
	require.Equal(t, load.Account{Counted: 120, Leases: 120}, account)
	require.NoError(t, caller.Close())
	account, err = target.Verify(t.Context())
	require.NoError(t, err)
	require.Zero(t, account)
}

// TestRunningCluster puts a cluster under load that the run has not started, and whose
// tenant already has another lease.
func TestRunningCluster(t *testing.T) {
	c, err := startRig(t.Context(), rigConfig{binary: serverBinary, dir: t.TempDir(), nodes: 1, groups: 1})
	require.NoError(t, err)
	t.Cleanup(c.stop)
	tenant, err := c.createTenant(t.Context(), benchTenant, "cad", 5)
	require.NoError(t, err)
	target := c.target([]Tenant{tenant}, 5)
	target.product = "cad"
	target.prepare()
	other, err := target.Caller(t.Context(), 0)
	require.NoError(t, err)
	require.NoError(t, other.Checkout(3))
	cfg := quickConfig(t)
	cfg.URL, cfg.Host, cfg.APIKey, cfg.Product, cfg.Pools = "http://"+c.servers[0].http, tenant.ID+"."+domain, tenant.Key, "cad", 5
	cfg.Groups, cfg.Batch = []int{usualGroups}, 2
	report, err := Run(t.Context(), cfg)
	require.NoError(t, err)
	require.Len(t, report.Results, 2)
	for _, r := range report.Results {
		require.Positive(t, r.Operations, r.Name())
		require.Zero(t, r.Failed, "%s: %v", r.Name(), r.Errors)
		require.Equal(t, r.Account.Held+1, r.Account.Leases, r.Name())
		require.Zero(t, r.FsyncMicros, "its disk is not here")
		require.Equal(t, "running cluster, batch of 2", r.Scheme)
	}
	for want, spoil := range map[string]func(*Config){
		"401 unauthenticated: ":           func(c *Config) { c.APIKey = "clsk_bench_wrong" },
		"add --host TENANT.DOMAIN":        func(c *Config) { c.Host = "" },
		"paint-0000, of --product and":    func(c *Config) { c.Product = "paint" },
		"cad-0005, of --product and":      func(c *Config) { c.Pools = 6 },
		"connect: connection refused":     func(c *Config) { c.URL = "http://127.0.0.1:1" },
		"want one such as http://127.0.0": func(c *Config) { c.URL = "127.0.0.1:8080" },
	} {
		spoiled := cfg
		spoil(&spoiled)
		_, err := Run(t.Context(), spoiled)
		require.ErrorContains(t, err, want)
	}
	require.NoError(t, other.Close())
}

func TestRefusalAndUnknownPool(t *testing.T) {
	c, err := startRig(t.Context(), rigConfig{binary: serverBinary, dir: t.TempDir(), nodes: 1, groups: 1})
	require.NoError(t, err)
	t.Cleanup(c.stop)
	tenant, err := c.createTenant(t.Context(), benchTenant, benchProduct, 1)
	require.NoError(t, err)
	target := c.target([]Tenant{tenant}, 2)
	caller, err := target.Caller(t.Context(), 0)
	require.NoError(t, err)
	require.ErrorContains(t, caller.Checkout(1), "product_not_found")
	require.NoError(t, caller.Checkout(0))
	require.NoError(t, caller.Close())
}

func TestConfigErrors(t *testing.T) {
	for want, spoil := range map[string]func(*Config){
		"no scenario \"warm\"": func(c *Config) { c.Scenarios = []string{"warm"} },
		"0 callers":            func(c *Config) { c.Callers = []int{0} },
		"no route":             func(c *Config) { c.Route = "detour" },
		"a batch of 1001":      func(c *Config) { c.Batch = 1001 },
		"a rate of +Inf":       func(c *Config) { c.Rate = math.Inf(1) },
		"a rate of NaN":        func(c *Config) { c.Rate = math.NaN() },
		"0 kills":              func(c *Config) { c.Scenarios = []string{"kills"} },
		"1500 leases":          func(c *Config) { c.Scenarios, c.Sizes.Leases = []string{"million"}, 1500 },
		"one of each":          func(c *Config) { c.Scenarios, c.Tenants = []string{Spread}, 21 },
		"one pool of one":      func(c *Config) { c.Tenants = 2 },
		"peers are measured":   func(c *Config) { c.Peers, c.Rate = []string{"redis"}, 5 },
		"0 pools":              func(c *Config) { c.Pools = 0 },
		"with --out":           func(c *Config) { c.Profile = "cpu" },
		"(/debug/pprof)":       func(c *Config) { c.Profile, c.Out, c.URL = "cpu", "out", "http://a.localhost:1" },
		"scenario idle wants": func(c *Config) {
			c.Scenarios, c.Sizes.Idle, c.URL = []string{Hot, "idle"}, time.Second, "http://a.localhost:1"
		},
		"name one of them":  func(c *Config) { c.Scenarios, c.Batch = []string{"tls"}, 10 },
		"a rate of its own": func(c *Config) { c.Scenarios, c.HalfRate, c.Sizes.Idle = []string{"idle"}, true, time.Second },
		"no such file":      func(c *Config) { c.Dir = filepath.Join(c.Dir, "none") },
	} {
		cfg := quickConfig(t)
		spoil(&cfg)
		_, err := Run(t.Context(), cfg)
		require.ErrorContains(t, err, want)
	}
}

func TestFolderInMemoryIsRefused(t *testing.T) {
	_, err := newFolder("/dev/shm")
	require.ErrorContains(t, err, "in memory")
}

func TestParseHead(t *testing.T) {
	r, n, err := parseHead([]byte("HTTP/1.1 201 Created\r\nX-LEADER: http://a:1\r\ncontent-length:  12\r\n"))
	require.NoError(t, err)
	require.Equal(t, 201, r.status)
	require.Equal(t, "http://a:1", string(r.leader))
	require.Equal(t, 12, n)
	for _, head := range []string{"", "HTTP/1.1 2", "HTTP/1.1 abc\r\nContent-Length: 1\r\n", "HTTP/1.1 200 OK\r\n", "HTTP/1.1 200 OK\r\nContent-Length: x\r\n"} {
		_, _, err := parseHead([]byte(head))
		require.Error(t, err, head)
	}
	require.False(t, isHeader([]byte(strings.Repeat("c", 14)), "content-length"))
}

func TestShortForm(t *testing.T) {
	cfg := quickConfig(t)
	cfg.Nodes, cfg.Callers = 1, []int{8}
	report, err := Short(t.Context(), cfg)
	require.NoError(t, err)
	require.Len(t, report.Missing, len(PeerNames))
	require.Len(t, report.Results, 6)
	ops := func(i int) float64 { return report.Results[i].OpsPerSecond }
	require.Equal(t, []Headline{{systemCluster, ops(4), ops(5), ops(1), report.Results[0].Latency.P50}, {systemVerified, ops(2), ops(3), 0, 0}}, report.Headlines)
	require.Equal(t, [2]float64{ops(4) / ops(2), ops(4) / ops(2)}, report.Ratios[0].OpsRange)
}
