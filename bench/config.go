//go:build linux

package bench

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/slow"
)

// Scenarios that alternate checkouts and returns.
const (
	// Hot is the scenario in which all callers use one pool.
	Hot = "hot"
	// Spread is the scenario in which the callers spread over many pools.
	Spread = "spread"
)

// Routes that requests can take.
const (
	// RouteLeader sends requests to the leader of the tenant's group.
	RouteLeader = "leader"
	// RouteAny spreads the callers over all nodes, which forward the requests.
	RouteAny = "any"
)

// The ways to reach the cluster.
const (
	ModeHTTP   = "http"
	ModeEngine = "engine"
)

// Config configures what to measure, and how.
type Config struct {
	// Binary is the cloudlicenses executable used to start servers.
	Binary string
	// PeersBinary is the bench-peers executable; empty: not available.
	PeersBinary string
	// Dir is the parent of the data directories; empty: the system's temporary directory.
	Dir string
	// Out is the directory for profiles, which is created if it is missing.
	Out string
	// Commit is the commit that Binary was built from.
	Commit string

	Scenarios []string
	Callers   []int
	Pools     int // in the Spread scenario
	Duration  time.Duration
	Warmup    time.Duration
	// Rate is in operations per second; 0: closed loop.
	Rate float64
	// HalfRate measures each load again in an open loop, at half of its highest rate so
	// far.
	HalfRate bool
	Seed     uint64

	// Mode is ModeHTTP or ModeEngine.
	Mode  string
	Nodes int
	// Groups are the numbers of license groups to measure with.
	Groups []int
	// Tenants is the number of tenants that share the load.
	Tenants int
	TLS     bool
	Route   string
	// Batch is the number of operations per request; 0: single operations.
	Batch int
	// Gathered makes all callers share the Go client, which sends what they want together.
	Gathered bool
	// Verified lets those callers take turns with ones that verify every grant; verifies says that it is their turn.
	Verified, verifies bool
	// Echo also measures an echo of the HTTP edge, EngineBaseline the engine on plain
	// raft-boltdb, and Peers other systems.
	Echo           bool
	EngineBaseline bool
	Peers          []string
	// Against is the executable of another release, and Floor the least that a replicated server can do. They and the peers take
	// turns with the cluster, for so many Rounds; 0: one.
	Against string
	Floor   bool
	Rounds  int
	// Delays are what this process runs under; its parent adds them.
	Delays slow.Delays
	// Profile is the profile to take during each measurement: one of Profiles, or empty
	// for none. It is taken of the leader, or of this process if the engine runs in it.
	Profile string

	// URL, Host and APIKey select a running cluster to measure instead of starting one.
	// The tenant must have licenses for the products Product-0000 and so on, as many as
	// Pools. CAFile is the CA of the cluster's certificates; empty: one that the system
	// trusts.
	URL, Host, APIKey string
	Product           string
	CAFile            string

	// Sizes are the sizes of the scenarios other than Hot and Spread.
	Sizes Sizes

	// Progress is informed of the run's progress; nil: nobody is.
	Progress Progress
}

// Sizes are the sizes of the scenarios other than Hot and Spread.
type Sizes struct {
	Leases int // scenario million
	// Scenario billing: the vendor's customers, and their total number of overage records.
	BilledTenants, BilledRecords int
	Dashboards                   int           // scenario dashboards
	Kills                        int           // scenario kills
	Moves, MovedLeases           int           // scenario moves
	Idle                         time.Duration // scenario idle
	Elections                    time.Duration // scenario elections
	// Scenario steady: the larger number of tenants, and for how long they are measured.
	SteadyTenants int
	Steady        time.Duration
	// Scenario fleet: the smaller number of live leases, and for how long each is measured.
	FleetLeases int
	Fleet       time.Duration
	// Scenario monday: the workstations that start within the morning, the products that they use, and the single
	// sign-ons at once.
	Workstations, Products, SignOns int
	Morning                         time.Duration
	// The WorkstationScenarios: the workstations, the longest pause between two heartbeats of one, and
	// the limits of each node. Scenario connections has no limit of cores, and neither has 0.
	Connected int
	Beat      time.Duration
	Node      NodeSize
	NodeCores float64
	// SnapshotEntries is the number of log entries between two snapshots; 0: the engine's
	// default.
	SnapshotEntries int
}

// NodeSize makes a node small. 0 leaves a limit as it is.
type NodeSize struct {
	Files     int // that it may open
	MemoryMiB int // GOMEMLIMIT
}

// DefaultSizes are the sizes used for the performance table.
var DefaultSizes = Sizes{
	Leases: 1_000_000, BilledTenants: 1000, BilledRecords: 1_000_000, Dashboards: 1000, Kills: 50, Moves: 20, MovedLeases: 100_000,
	Idle: time.Minute, Elections: 5 * time.Minute, SteadyTenants: 10_000, Steady: 10 * time.Minute, FleetLeases: 100_000, Fleet: 2 * time.Minute,
	Workstations: 20_000, Products: 5000, SignOns: 200, Morning: 5 * time.Minute, Connected: 6000, Beat: 20 * time.Second,
	NodeCores: 0.1,
}

// Progress receives the progress of a run.
type Progress interface {
	// Begin begins a measurement that takes about total; 0: unknown.
	Begin(what string, total time.Duration)
	// At reports the time elapsed and the current figures.
	At(elapsed time.Duration, how string)
	// End ends the measurement with a one-line result.
	End(result string)
}

// silence is a Progress that ignores everything.
type silence struct{}

func (silence) Begin(string, time.Duration) {}
func (silence) At(time.Duration, string)    {}
func (silence) End(string)                  {}

// Check rejects settings that can't be measured.
func (c *Config) Check() error {
	for _, s := range c.Scenarios {
		if names := ScenarioNames(); !slices.Contains(names, s) {
			return fmt.Errorf("no scenario %q: there are %s", s, strings.Join(names, ", "))
		}
	}
	for _, n := range c.Callers {
		if n < 1 {
			return fmt.Errorf("%d callers: want 1 or more", n)
		}
	}
	for _, n := range c.Groups {
		if n < 1 || n > cluster.MaxGroups {
			return fmt.Errorf("%d groups: want 1–%d", n, cluster.MaxGroups)
		}
	}
	if c.Profile != "" && !slices.Contains(Profiles, c.Profile) {
		return fmt.Errorf("no profile %q: there are %s", c.Profile, strings.Join(Profiles, ", "))
	}
	switch {
	case len(c.Scenarios) == 0:
		return errors.New("no scenario to measure")
	case len(c.Callers) == 0:
		return errors.New("no number of callers to measure with")
	case len(c.Groups) == 0:
		return errors.New("no number of groups to measure with")
	case c.Pools < 1:
		return fmt.Errorf("%d pools: want 1 or more", c.Pools)
	case c.Tenants < 1:
		return fmt.Errorf("%d tenants: want 1 or more", c.Tenants)
	case c.Duration <= 0:
		return fmt.Errorf("a duration of %s: want more than nothing", c.Duration)
	case c.Warmup < 0:
		return fmt.Errorf("a warm-up of %s: want 0s or more", c.Warmup)
	case c.Rate < 0 || c.Rate > highestRate || math.IsNaN(c.Rate):
		return fmt.Errorf("a rate of %g/s: want up to %d", c.Rate, int(highestRate))
	case c.Route != RouteLeader && c.Route != RouteAny:
		return fmt.Errorf("no route %q: there are %s and %s", c.Route, RouteLeader, RouteAny)
	case c.Mode != ModeHTTP && c.Mode != ModeEngine:
		return fmt.Errorf("no mode %q: there are %s and %s", c.Mode, ModeHTTP, ModeEngine)
	case c.Batch < 0 || c.Batch > 1000:
		return fmt.Errorf("a batch of %d: want 1–1000", c.Batch)
	case c.Nodes < 1 || c.Nodes > cluster.MaxReplicas:
		return fmt.Errorf("%d nodes: want 1–%d, each with a copy of every group", c.Nodes, cluster.MaxReplicas)
	case c.CAFile != "" && strings.HasPrefix(c.URL, "http:"):
		return errors.New("a CA is of a secured cluster: give its https URL")
	case c.URL != "" && c.TLS:
		return errors.New("TLS secures a cluster that is started here: of a running one, give its https URL")
	case c.Mode == ModeEngine && (c.URL != "" || c.TLS || c.Batch > 0 || c.Gathered || c.Route != RouteLeader):
		return errors.New("the engine without HTTP knows no URL, TLS, batch, client and route")
	case c.Verified && (!c.Gathered || c.URL != ""):
		return errors.New("verified calls are those of the Go client, to a cluster that is started here: add gathered, and leave the URL out")
	case c.Gathered && (c.Batch > 0 || c.Route != RouteLeader):
		return errors.New("the Go client makes batches of its own and finds the leader: leave batch and route out")
	}
	if c.URL != "" {
		if _, err := c.runningCluster(); err != nil {
			return err
		}
	}
	if err := c.checkSizes(); err != nil {
		return err
	}
	return c.checkTogether()
}

// highestRate is far more than any of the systems can reach.
const highestRate = 10_000_000

// longestDelay lets a cluster form in the time that a run allows for it.
const longestDelay = 250 * time.Millisecond

// leastCores is what a node can be throttled to.
const leastCores = 0.05

// WorkstationScenarios give each workstation a client of its own.
var WorkstationScenarios = []string{"connections", "surge", "crowd", "farm", "outage", "rush", "balanced"}

// checkSizes rejects sizes that the requested scenarios can't use.
func (c *Config) checkSizes() error {
	s := &c.Sizes
	if slices.ContainsFunc(c.Scenarios, func(s string) bool { return slices.Contains(WorkstationScenarios, s) }) {
		switch {
		case s.Connected < 1:
			return fmt.Errorf("%d connected workstations: want 1 or more", s.Connected)
		case s.Beat < 100*time.Millisecond || s.Beat > usualBeat:
			return fmt.Errorf("a heartbeat every %s: want 100ms to %s", s.Beat, usualBeat)
		case !(s.NodeCores == 0 || s.NodeCores >= leastCores):
			return fmt.Errorf("%g cores for a node: want %g or more, or 0 for no limit", s.NodeCores, leastCores)
		case s.Node.Files < 0 || s.Node.MemoryMiB < 0:
			return fmt.Errorf("a node with %d files and %d MiB: want 0 or more of each", s.Node.Files, s.Node.MemoryMiB)
		}
	}
	for _, size := range []struct {
		scenario, what string
		ok             bool
	}{
		{"million", fmt.Sprintf("%d leases: want a multiple of %d", s.Leases, fillBatch), s.Leases > 0 && s.Leases%fillBatch == 0},
		{"billing", fmt.Sprintf("%d billed tenants: want 1 or more", s.BilledTenants), s.BilledTenants > 0},
		{"billing", fmt.Sprintf("%d billed records: want 1 or more of each tenant", s.BilledRecords), s.BilledRecords >= s.BilledTenants},
		{"dashboards", fmt.Sprintf("%d dashboards: want 1 or more", s.Dashboards), s.Dashboards > 0},
		{"kills", fmt.Sprintf("%d kills: want 1 or more", s.Kills), s.Kills > 0},
		{"moves", fmt.Sprintf("%d moves: want 1 or more", s.Moves), s.Moves > 0},
		{"moves", fmt.Sprintf("%d moved leases: want a multiple of %d", s.MovedLeases, fillBatch), s.MovedLeases > 0 && s.MovedLeases%fillBatch == 0},
		{"idle", fmt.Sprintf("an idle time of %s: want a second or more", s.Idle), s.Idle >= time.Second},
		{"elections", fmt.Sprintf("%s of elections: want a second or more", s.Elections), s.Elections >= time.Second},
		{"steady", fmt.Sprintf("%d steady tenants: want more than %d", s.SteadyTenants, fewTenants), s.SteadyTenants > fewTenants},
		{"steady", fmt.Sprintf("a steady load of %s: want a multiple of %d seconds", s.Steady, steadyParts), s.Steady > 0 && s.Steady%(steadyParts*time.Second) == 0},
		{"fleet", fmt.Sprintf("%d leases of a fleet: want a multiple of %d", s.FleetLeases, fleetPerTenant), s.FleetLeases > 0 && s.FleetLeases%fleetPerTenant == 0},
		{"fleet", fmt.Sprintf("a fleet's time of %s: want a second or more", s.Fleet), s.Fleet >= time.Second},
		{"monday", fmt.Sprintf("%d workstations: want 1 or more", s.Workstations), s.Workstations > 0},
		{"monday", fmt.Sprintf("%d products: want 1 or more", s.Products), s.Products > 0},
		{"monday", fmt.Sprintf("%d sign-ons: want 0 or more", s.SignOns), s.SignOns >= 0},
		{"monday", fmt.Sprintf("a morning of %s: want %d seconds or more", s.Morning, quietPart), s.Morning >= quietPart*time.Second},
	} {
		if !size.ok && slices.Contains(c.Scenarios, size.scenario) {
			return errors.New(size.what)
		}
	}
	return nil
}

// checkTogether rejects combinations of settings that make no sense.
func (c *Config) checkTogether() error {
	isLoad := func(s string) bool { return s == Hot || s == Spread }
	loads := slices.ContainsFunc(c.Scenarios, isLoad)
	sweeps := loads || slices.ContainsFunc(c.Scenarios, func(s string) bool { return studies[s].sweeps })
	rated := c.Rate > 0 || c.HalfRate
	study := slices.IndexFunc(c.Scenarios, func(s string) bool { return !isLoad(s) })
	switch {
	case c.URL != "" && study >= 0:
		return fmt.Errorf("scenario %s wants a cluster that is started for it: of a running one, measure %s and %s", c.Scenarios[study], Hot, Spread)
	case c.URL != "" && c.Profile != "":
		return errors.New("a running cluster is profiled at its own admin addresses (/debug/pprof)")
	case c.Profile != "" && c.Out == "":
		return errors.New("a profile needs a folder to be written to: name one with --out")
	case !loads && (c.Batch > 0 || c.Gathered || c.Mode == ModeEngine || c.EngineBaseline || len(c.Peers) > 0):
		return fmt.Errorf("batch, the Go client, mode, the engine's baseline and peers are of the scenarios %s and %s: name one of them, too", Hot, Spread)
	case rated && !sweeps:
		return fmt.Errorf("scenario %s has a rate of its own, or none", c.Scenarios[0])
	case c.Profile != "" && !sweeps && !slices.Contains(c.Scenarios, "monday") && !slices.Contains(c.Scenarios, "connections"):
		return fmt.Errorf("scenario %s is not profiled", c.Scenarios[0])
	case len(c.Peers) > 0 && (rated || c.Batch > 0):
		return errors.New("peers are measured in a closed loop, without batches: leave rate and batch out to compare them")
	case c.Echo && c.Batch > 0:
		return errors.New("the echo knows no batches")
	case c.Floor && (c.Batch > 0 || !loads):
		return fmt.Errorf("the floor is compared with the scenarios %s and %s, without batches", Hot, Spread)
	case c.Against != "" && (c.URL != "" || c.Mode == ModeEngine || slices.Contains(c.Scenarios, "groups")):
		return errors.New("another release is measured as server processes that are started here: leave URL and engine out")
	case max(c.Delays.Sync, c.Delays.RoundTrip, c.Delays.CallerRoundTrip) > longestDelay:
		return fmt.Errorf("%s: want at most %s each", c.Delays, longestDelay)
	case max(c.Delays.RoundTrip, c.Delays.CallerRoundTrip) > 0 && (c.Mode == ModeEngine || c.EngineBaseline || slices.Contains(c.Scenarios, "groups")):
		return errors.New("round trips are added between processes, and the engine runs in this one: leave one of them out")
	case c.Rounds < 0:
		return fmt.Errorf("%d rounds: want 1 or more", c.Rounds)
	case c.Tenants > 1 && slices.Contains(c.Scenarios, Hot):
		return errors.New("hot is one pool of one tenant: measure several tenants with spread")
	case c.Pools < c.Tenants:
		return fmt.Errorf("%d pools of %d tenants: want one of each at least", c.Pools, c.Tenants)
	}
	return nil
}
