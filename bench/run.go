//go:build linux

package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cloudlicenses/cloudlicenses/bench/load"
)

// Names of the systems in results.
const (
	systemCluster = "cloudlicenses"
	systemEcho    = "echo"
	systemEngine  = "engine"
	systemFloor   = "floor"
	// SystemAgainst is the cluster of Config.Against.
	SystemAgainst = "against"
)

// benchTenant and benchProduct are used in clusters that the benchmark starts.
const (
	benchTenant  = "bench"
	benchProduct = "p"
)

// runner makes one measurement after the other and adds them to a report.
type runner struct {
	cfg    Config
	own    string // Config.Binary, also while another release has its turn
	dir    string // this run's directory
	rigs   int    // clusters started so far
	report *Report
	// profiles counts the profiles written so far, by name.
	profiles map[string]int
	// peersFailed is reported at the end, so that the other systems are measured in all rounds.
	peersFailed error
}

// Run measures what cfg asks for. If an error ends the run, the report still holds what
// was measured before.
func Run(ctx context.Context, cfg Config) (*Report, error) {
	r, err := newRunner(cfg)
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(r.dir) }()
	if r.cfg.Echo {
		if err := r.echo(ctx, r.cfg.Callers); err != nil {
			return r.report, fmt.Errorf("echo: %w", err)
		}
	}
	if err := r.rounds(ctx); err != nil {
		return r.report, err
	}
	if r.cfg.EngineBaseline {
		if err := r.baseline(ctx, r.scenarios(), r.cfg.Callers); err != nil {
			return r.report, fmt.Errorf("baseline of the engine: %w", err)
		}
	}
	return r.report, r.peersFailed
}

// all measures each of the requested scenarios once.
func (r *runner) all(ctx context.Context) error {
	if err := r.loads(ctx); err != nil {
		return err
	}
	for _, name := range r.cfg.Scenarios {
		if study := studies[name]; study.run != nil {
			if err := study.run(r, ctx); err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
		}
	}
	return nil
}

func newRunner(cfg Config) (*runner, error) {
	if err := cfg.Check(); err != nil {
		return nil, err
	}
	if cfg.Progress == nil {
		cfg.Progress = silence{}
	}
	r := &runner{cfg: cfg, own: cfg.Binary, report: newReport(cfg.Commit), profiles: map[string]int{}}
	r.report.Delays = cfg.Delays
	if cfg.Out != "" {
		if err := os.MkdirAll(cfg.Out, 0o755); err != nil {
			return nil, err
		}
	}
	var err error
	r.dir, err = newFolder(cfg.Dir)
	return r, err
}

// scenarios returns the requested scenarios that are plain loads.
func (r *runner) scenarios() []string {
	return slices.DeleteFunc(slices.Clone(r.cfg.Scenarios), func(s string) bool { return s != Hot && s != Spread })
}

// loads measures the plain loads with each number of groups.
func (r *runner) loads(ctx context.Context) error {
	scenarios := r.scenarios()
	if len(scenarios) == 0 {
		return nil
	}
	for _, groups := range r.cfg.Groups {
		p := r.plan()
		p.groups = groups
		if err := r.run(ctx, p, scenarios, r.cfg.Callers); err != nil {
			return err
		}
	}
	return nil
}

// plan describes the system that a load runs on.
type plan struct {
	mode          string
	nodes, groups int
	tenants       int
	pools         int // per tenant
	tls           bool
	route         string
	batch         int
	gathered      bool   // callers share the Go client
	tell          string // what a sweep varies, shown instead of the number of tenants
	running       string // URL of a running cluster; empty: start one
	resolver      string // see rigConfig
	front         string // likewise
	small         NodeSize
}

// Usual values of a plan; a scheme lists only deviations from them.
const (
	usualNodes  = 3
	usualGroups = 3
)

// usual is a plan with an empty scheme.
var usual = plan{nodes: usualNodes, groups: usualGroups, tenants: 1, pools: 1}

// plan returns the plan that the flags ask for.
func (r *runner) plan() plan {
	return plan{
		mode: r.cfg.Mode, nodes: r.cfg.Nodes, groups: r.cfg.Groups[0], tenants: r.cfg.Tenants, pools: r.cfg.Pools / r.cfg.Tenants,
		tls: r.cfg.TLS, route: r.cfg.Route, batch: r.cfg.Batch, gathered: r.cfg.Gathered, running: r.cfg.URL,
	}
}

// scheme describes how a plan differs from the usual one.
func (p plan) scheme() string {
	var parts []string
	add := func(unusual bool, format string, a ...any) {
		if unusual {
			parts = append(parts, fmt.Sprintf(format, a...))
		}
	}
	add(p.running != "", "running cluster")
	add(p.nodes != usualNodes, "%d nodes", p.nodes)
	add(p.groups != usualGroups, "%s", plural(p.groups, "group"))
	add(p.tell != "", "%s", p.tell)
	add(p.tenants > 1 && p.tell == "", "%d tenants", p.tenants)
	add(p.tls, "TLS")
	add(p.route == RouteAny, "any node")
	add(p.batch > 0, "batch of %d", p.batch)
	add(p.gathered, "%s", schemeGathered)
	return strings.Join(parts, ", ")
}

func plural(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return strconv.Itoa(n) + " " + noun + "s"
}

// settings returns a plan's settings for the result.
func (p plan) settings() map[string]string {
	if p.running != "" {
		return map[string]string{"url": p.running, "route": p.route}
	}
	s := map[string]string{"nodes": strconv.Itoa(p.nodes), "groups": strconv.Itoa(p.groups), "tenants": strconv.Itoa(p.tenants)}
	if p.mode == ModeHTTP {
		s["route"], s["tls"] = p.route, strconv.FormatBool(p.tls)
	}
	if p.small != (NodeSize{}) {
		s["node_files"], s["node_memory_mib"] = strconv.Itoa(p.small.Files), strconv.Itoa(p.small.MemoryMiB)
	}
	return s
}

// subject is the system under load.
type subject struct {
	target load.Target
	system string
	plan   plan
	rig    *rig  // server processes started by the benchmark; nil: none
	pids   []int // of servers that are not part of a rig
}

// run measures scenarios with various numbers of callers on a newly started system.
func (r *runner) run(ctx context.Context, p plan, scenarios []string, callers []int) error {
	return r.with(ctx, p, func(s *subject) error {
		for _, scenario := range scenarios {
			if err := r.load(ctx, s, scenario, callers); err != nil {
				return err
			}
		}
		return nil
	})
}

// with starts the system described by a plan, calls do, and stops the system.
func (r *runner) with(ctx context.Context, p plan, do func(*subject) error) error {
	what := "starting " + strings.TrimSpace(p.mode+" "+p.scheme())
	if p.running != "" {
		what = "connecting to " + p.running
	}
	r.cfg.Progress.Begin(what, 0)
	s, stop, err := r.start(ctx, p)
	if err != nil {
		r.cfg.Progress.End("failed")
		return err
	}
	r.cfg.Progress.End("")
	err = do(s)
	if err != nil && s.rig != nil {
		err = errors.Join(err, s.rig.deaths())
	}
	return errors.Join(err, stop())
}

// start starts the system described by a plan; stop stops it and removes its data.
func (r *runner) start(ctx context.Context, p plan) (s *subject, stop func() error, err error) {
	if p.running != "" {
		t, err := r.running(ctx)
		if err == nil && p.gathered {
			err = t.shareClients("")
		}
		return &subject{target: t, system: systemCluster, plan: p}, func() error { return nil }, err
	}
	r.rigs++
	dir := filepath.Join(r.dir, strconv.Itoa(r.rigs))
	remove := func() error { return os.RemoveAll(dir) }
	if p.mode == ModeEngine {
		e, err := startEngine(ctx, engineConfig{dir: dir, nodes: p.nodes, groups: p.groups})
		if err != nil {
			return nil, nil, errors.Join(err, remove())
		}
		stop = func() error { return errors.Join(e.stop(), remove()) }
		t, err := e.target(ctx, p.tenants, p.pools)
		if err != nil {
			return nil, nil, errors.Join(err, stop())
		}
		return &subject{target: t, system: systemEngine, plan: p}, stop, nil
	}
	c, err := startRig(ctx, rigConfig{
		binary: r.cfg.Binary, dir: dir, nodes: p.nodes, groups: p.groups, secured: p.tls, snapshotEntries: r.cfg.Sizes.SnapshotEntries, resolver: p.resolver,
		small: p.small, front: p.front,
	})
	if err != nil {
		return nil, nil, errors.Join(err, remove())
	}
	stop = func() error { c.stop(); return remove() }
	t, err := c.populate(ctx, p)
	var rootKey string
	if err == nil && r.cfg.verifies {
		rootKey, err = t.rootKey()
	}
	if err == nil && p.gathered {
		err = t.shareClients(rootKey)
	}
	if err != nil {
		return nil, nil, errors.Join(err, stop())
	}
	return &subject{target: t, system: systemCluster, plan: p, rig: c}, stop, nil
}

// baseline measures the engine's baseline.
func (r *runner) baseline(ctx context.Context, scenarios []string, callers []int) error {
	dir := filepath.Join(r.dir, "baseline")
	defer func() { _ = os.RemoveAll(dir) }()
	p, err := startPlain(ctx, dir)
	if err != nil {
		return err
	}
	t, err := p.target(ctx, r.cfg.Pools)
	for _, scenario := range scenarios {
		for _, n := range callers {
			if err != nil {
				break
			}
			o := r.options(systemEngine, scenario, n)
			o.Scheme, o.Dir, o.Settings = schemePlain, r.dir, usualPlain.settings()
			_, err = r.measure(ctx, &subject{target: t, system: systemEngine}, o)
		}
	}
	return errors.Join(err, p.stop())
}

// schemePlain names the engine's baseline.
const schemePlain = "plain raft-boltdb, a command per entry"

// options returns the options for a scenario according to the flags.
func (r *runner) options(system, scenario string, callers int) load.Options {
	o := load.Options{
		System: system, Scenario: scenario, Callers: callers, Pools: 1,
		Duration: r.cfg.Duration, Warmup: r.cfg.Warmup, Rate: r.cfg.Rate, Seed: r.cfg.Seed, Commit: r.cfg.Commit,
	}
	if scenario != Hot {
		o.Pools = r.cfg.Pools
	}
	return o
}

// load measures a scenario with each number of callers, and if requested at half of its
// highest rate.
func (r *runner) load(ctx context.Context, s *subject, scenario string, callers []int) error {
	for _, n := range callers {
		if _, err := r.measure(ctx, s, r.optionsOf(s, scenario, n)); err != nil {
			return err
		}
	}
	if !r.cfg.HalfRate {
		return nil
	}
	return r.half(ctx, s, scenario)
}

// half measures a scenario in an open loop, at half of the highest rate it has reached so
// far. If a load was measured several times, its median result counts.
func (r *runner) half(ctx context.Context, s *subject, scenario string) error {
	var best load.Result
	for _, result := range r.report.typical().Results {
		if result.System == s.system && result.Scheme == s.plan.scheme() && result.Scenario == scenario &&
			result.RateAsked == 0 && result.OpsPerSecond > best.OpsPerSecond {
			best = result
		}
	}
	if best.Operations == 0 {
		return fmt.Errorf("half of the highest rate of %s: there is none yet", scenario)
	}
	o := r.optionsOf(s, scenario, best.Callers)
	o.Rate = best.OpsPerSecond / 2
	_, err := r.measure(ctx, s, o)
	return err
}

// optionsOf returns the options for a scenario of a subject according to the flags.
func (r *runner) optionsOf(s *subject, scenario string, callers int) load.Options {
	o := r.options(s.system, scenario, callers)
	o.Scheme, o.Batch, o.Dir, o.Settings = s.plan.scheme(), s.plan.batch, r.dir, s.plan.settings()
	if s.plan.running != "" {
		// neither its disks nor its build are known here
		o.Shared, o.Dir, o.Commit = true, "", ""
	}
	if scenario != Hot {
		o.Pools = s.plan.tenants * s.plan.pools
	}
	if o.Servers = s.pids; s.pids != nil {
		o.Settings = map[string]string{"nodes": strconv.Itoa(len(s.pids))}
	}
	if s.rig != nil {
		o.Servers = s.rig.pids()
	}
	return o
}

// measure makes one measurement and adds the result to the report.
func (r *runner) measure(ctx context.Context, s *subject, o load.Options) (load.Result, error) {
	what := (&load.Result{System: o.System, Scheme: o.Scheme, Scenario: o.Scenario, Callers: o.Callers, RateAsked: o.Rate}).Name()
	total := o.Warmup + o.Duration
	r.cfg.Progress.Begin(what, total)
	if t, ok := s.target.(*httpTarget); ok && t.place != nil { // a cluster spreads its leaders after a while
		if err := t.findLeaders(); err != nil {
			return load.Result{}, err
		}
	}
	var last load.Progress
	o.Progress = func(p load.Progress) {
		if p.Elapsed > last.Elapsed {
			r.cfg.Progress.At(p.Elapsed, fmt.Sprintf("%.0f/s", float64(p.Operations-last.Operations)/(p.Elapsed-last.Elapsed).Seconds()))
		}
		last = p
	}
	profiled := r.profile(ctx, s, &o)
	var edges []costs
	o.Edge = func(operations int64) {
		if c, err := s.costs(ctx); err == nil { // if it fails, the figures are omitted
			c.operations = float64(operations)
			edges = append(edges, c)
		}
	}
	result, err := load.Run(ctx, s.target, o)
	result.Figures = map[string]float64{}
	if len(edges) == 2 {
		result.Figures = edges[1].since(edges[0])
	}
	if t, ok := s.target.(*httpTarget); ok {
		if away := t.forwarded.Swap(0); away > 0 {
			result.Figures["forwarded_requests"] = float64(away)
		}
	}
	if err == nil {
		err = profiled()
	}
	if err == nil && result.Operations == 0 {
		why := "within the time"
		if len(result.Errors) > 0 {
			why = result.Errors[0]
		}
		err = fmt.Errorf("no operation succeeded: %s", why)
	}
	r.cfg.Progress.End(summary(&result, err))
	if err != nil {
		return result, fmt.Errorf("%s: %w", what, err)
	}
	r.report.Results = append(r.report.Results, result)
	return result, nil
}

// summary returns a result as a single line.
func summary(r *load.Result, err error) string {
	if err != nil {
		return "failed"
	}
	s := fmt.Sprintf("%.0f/s, p50 %.0f µs, p99 %.0f µs", r.OpsPerSecond, r.Latency.P50, r.Latency.P99)
	if r.Failed > 0 && len(r.Errors) > 0 {
		s += fmt.Sprintf(", %d failed: %s", r.Failed, r.Errors[0])
	}
	return s
}

// note adds a result that is not from a load.
func (r *runner) note(scenario, scheme string, p plan, took time.Duration, figures map[string]float64) {
	r.report.Results = append(r.report.Results, load.Result{
		System: systemCluster, Scheme: scheme, Scenario: scenario, Batch: 1, Seconds: took.Seconds(),
		Started: time.Now().Add(-took).UTC().Truncate(time.Second), Commit: r.cfg.Commit, Go: r.report.Go, Machine: r.report.Machine,
		Settings: p.settings(), Figures: figures,
	})
}
