//go:build linux

package bench

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/bench/load"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

// study is a scenario that does more than alternate checkouts and returns.
type study struct {
	name string
	// text describes what it measures.
	text string
	run  func(*runner, context.Context) error
	// sweeps means that it measures loads, which can also run in an open loop.
	sweeps bool
	// settled means that it determines the number of callers itself, whatever was
	// requested.
	settled bool
}

// studyList returns the studies in the order of the table.
func studyList() []study {
	return []study{
		{"batch", "hot and spread, as single operations and in batches of 100", (*runner).batch, true, false},
		{"million", "a million live leases: memory, restart, snapshots, restore", (*runner).million, false, true},
		{"billing", "a month's export of many overage records, with checkouts at the same time", (*runner).billing, false, true},
		{"dashboards", "checkouts while many event streams are open", (*runner).dashboards, false, true},
		{"idle", "CPU time of an idle cluster", (*runner).idle, false, true},
		{"kills", "the leader killed repeatedly under load", (*runner).kills, false, true},
		{"moves", "a tenant with many leases moved between groups under load", (*runner).moves, false, true},
		{"elections", "elections during minutes of full load", (*runner).elections, false, false},
		{"steady", "10 and 10,000 tenants under full load for minutes", (*runner).steady, false, false},
		{"fleet", "100,000 live leases with heartbeats, over TLS at any node; then ten times that", (*runner).fleet, false, true},
		{"connections", "thousands of workstations with a TLS connection each, beside a bare TLS server", (*runner).connections, false, true},
		{"surge", "a throttled leader with 30 s of TLS handshakes waiting", (*runner).surge, false, true},
		{"crowd", "three throttled nodes with 2.5 times the workstations that their leader can serve", (*runner).crowd, false, true},
		{"farm", "100 workstations at a throttled leader, beside a flood of jobs with a wrong key", (*runner).farm, false, true},
		{"outage", "a throttled leader's workstations lose their network for 27 s", (*runner).outage, false, true},
		{"rush", "1,500 new clients check out at once at a throttled leader", (*runner).rush, false, true},
		{"balanced", "workstations at throttled nodes behind HAProxy, which ends TLS (requires haproxy)", (*runner).balanced, false, true},
		{"monday", "a company's workstations start and its people sign on, while another tenant is under load", (*runner).monday, false, true},
		{"groups", "the engine with 1 to 16 groups under the same load", (*runner).groups, true, false},
		{"tenants", "1 to 10,000 tenants", (*runner).tenants, true, false},
		{"pools", "1 to 1,000,000 pools", (*runner).pools, true, false},
		{"tls", "HTTPS; compare with hot and spread", (*runner).tls, true, false},
		{"forwarding", "requests to any node; compare with spread, which asks the leader", (*runner).forwarding, true, false},
		{"nodes", "five nodes; compare with spread, which has three", (*runner).nodes, true, false},
	}
}

// studies by name.
var studies = map[string]study{}

func init() {
	for _, s := range studyList() {
		studies[s.name] = s
	}
}

// ScenarioNames returns the names of all scenarios, plain loads first.
func ScenarioNames() []string {
	names := []string{Hot, Spread}
	for _, s := range studyList() {
		names = append(names, s.name)
	}
	return names
}

// ScenarioTexts returns a description of each scenario, in the order of ScenarioNames.
func ScenarioTexts() []string {
	texts := []string{"everybody wants a seat of one pool", "everybody wants a seat of one of --pools pools"}
	for _, s := range studyList() {
		texts = append(texts, s.text)
	}
	return texts
}

// SettledCallers reports whether a scenario determines its number of callers itself,
// regardless of Config.Callers.
func SettledCallers(scenario string) bool { return studies[scenario].settled }

// many returns the largest number of callers requested, which sweeps use.
func (r *runner) many() int {
	most := 1
	for _, n := range r.cfg.Callers {
		most = max(most, n)
	}
	return most
}

// http returns the flags' plan, over HTTP and without batches.
func (r *runner) http() plan {
	p := r.plan()
	p.mode, p.batch, p.gathered = ModeHTTP, 0, false
	return p
}

const (
	// batchOperations is the number of operations per request in the study.
	batchOperations = 100
	// batchCallers is the maximum number of callers that send batches.
	batchCallers = 64
)

func (r *runner) batch(ctx context.Context) error {
	p := r.http()
	if err := r.run(ctx, p, []string{Hot, Spread}, []int{r.many()}); err != nil {
		return err
	}
	p.batch = batchOperations
	return r.run(ctx, p, []string{Hot, Spread}, []int{min(r.many(), batchCallers)})
}

// groupCounts are the numbers of groups that the engine is measured with. The number of
// tenants is the same for all of them, and so is the load.
var groupCounts = []int{1, 2, 4, 8, 16}

func (r *runner) groups(ctx context.Context) error {
	for _, n := range groupCounts {
		p := r.plan()
		p.mode, p.route, p.tls, p.batch, p.gathered = ModeEngine, RouteLeader, false, 0, false
		p.groups, p.tenants = n, groupCounts[len(groupCounts)-1]
		p.pools = max(r.cfg.Pools/p.tenants, 1)
		if err := r.run(ctx, p, []string{Spread}, []int{r.many()}); err != nil {
			return err
		}
	}
	return nil
}

func (r *runner) tenants(ctx context.Context) error {
	for _, n := range []int{1, 10, 100, 1000, 10_000} {
		p := r.http()
		p.tenants, p.pools, p.tell = n, 1, plural(n, "tenant")
		if err := r.run(ctx, p, []string{Spread}, []int{r.many()}); err != nil {
			return err
		}
	}
	return nil
}

func (r *runner) pools(ctx context.Context) error {
	for _, n := range []int{1, 1000, 10_000, 100_000, 1_000_000} {
		p := r.http()
		p.tenants, p.pools, p.tell = 1, n, plural(n, "pool")
		if err := r.run(ctx, p, []string{Spread}, []int{r.many()}); err != nil {
			return err
		}
	}
	return nil
}

func (r *runner) tls(ctx context.Context) error {
	p := r.http()
	p.tls = true
	return r.run(ctx, p, []string{Hot, Spread}, []int{1, r.many()})
}

func (r *runner) forwarding(ctx context.Context) error {
	p := r.http()
	p.route = RouteAny
	return r.run(ctx, p, []string{Spread}, []int{1, r.many()})
}

func (r *runner) nodes(ctx context.Context) error {
	p := r.http()
	p.nodes = 5
	return r.run(ctx, p, []string{Spread}, []int{1, r.many()})
}

// longestSettle is how long a cluster is left alone before it counts as idle, unless the
// measurement itself is shorter.
const longestSettle = 10 * time.Second

// idle measures the CPU time used by a cluster that has pools but gets no requests.
func (r *runner) idle(ctx context.Context) error {
	p := r.http()
	return r.with(ctx, p, func(s *subject) error {
		settle := min(longestSettle, r.cfg.Sizes.Idle)
		r.cfg.Progress.Begin("idle", settle+r.cfg.Sizes.Idle)
		if err := pause(ctx, settle); err != nil {
			return err
		}
		before, start := load.CPUSeconds(s.rig.pids()), time.Now()
		if err := pause(ctx, r.cfg.Sizes.Idle); err != nil {
			return err
		}
		took := time.Since(start)
		percent := 100 * (load.CPUSeconds(s.rig.pids()) - before) / took.Seconds()
		r.note("idle", p.scheme(), p, took, map[string]float64{"cpu_percent_of_one_core": percent})
		r.cfg.Progress.End(fmt.Sprintf("%.1f %% of one core", percent))
		return nil
	})
}

// pause waits, unless ctx ends.
func pause(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-timer.C:
		return nil
	}
}

// elections counts the elections during some minutes of full load.
func (r *runner) elections(ctx context.Context) error {
	return r.with(ctx, r.http(), func(s *subject) error {
		if r.cfg.Sizes.Elections >= leaderRest/2 { // a shorter run ends before the first handover
			if err := s.rig.awaitSpread(ctx); err != nil {
				return err
			}
		}
		before, err := s.rig.terms(ctx)
		if err != nil {
			return err
		}
		o := r.optionsOf(s, Spread, r.many())
		o.Scenario, o.Duration, o.Rate = "elections", r.cfg.Sizes.Elections, 0
		if _, err = r.measure(ctx, s, o); err != nil {
			return err
		}
		after, err := s.rig.terms(ctx)
		if err != nil {
			return err
		}
		result := &r.report.Results[len(r.report.Results)-1]
		result.Figures["elections"] = after - before
		return nil
	})
}

// leaderRest is how long a cluster waits before a node hands a group over to one that leads fewer.
const leaderRest = time.Minute

// awaitSpread waits until the cluster has spread its leaders. Each handover begins a term, as an election does.
func (c *rig) awaitSpread(ctx context.Context) error {
	return await(ctx, "even spread of leaders", time.Duration(c.cfg.groups+1)*leaderRest, func() error {
		groups, err := c.state(ctx)
		if err == nil && !isSpread(groups, c.cfg.nodes) {
			err = errors.New("a node leads two groups more than another, or a group has no leader")
		}
		return err
	})
}

// isSpread reports whether all license groups are led, and no node leads two more of them than another.
func isSpread(groups []mgmt.Group, nodes int) bool {
	leads := map[string]int{}
	for _, g := range groups {
		if g.Leader == nil {
			return false
		}
		if g.ID != 0 { // the directory
			leads[*g.Leader]++
		}
	}
	counts := append(slices.Collect(maps.Values(leads)), make([]int, nodes-len(leads))...)
	return slices.Max(counts)-slices.Min(counts) < 2
}

// state returns the state of the groups from the first node that answers.
func (c *rig) state(ctx context.Context) (groups []mgmt.Group, err error) {
	for _, s := range c.servers {
		if !s.Running() {
			continue
		}
		var view mgmt.Cluster
		if view, err = c.admin(s).Cluster(ctx); err == nil {
			return view.Groups, nil
		}
	}
	return nil, fmt.Errorf("no node tells the state of the cluster: %w", err)
}

// terms returns the sum of all groups' terms, which every election increases by at least
// 1.
func (c *rig) terms(ctx context.Context) (sum float64, err error) {
	groups, err := c.state(ctx)
	for _, g := range groups {
		sum += float64(g.Term)
	}
	return sum, err
}
