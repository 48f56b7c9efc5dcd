package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/plant"
)

// options are the flags.
type options struct {
	seed     uint64
	duration time.Duration
	nodes    int
	groups   int
	clients  int
	rate     int // operations a second
	perPool  int // operations in one pool's history
	race     bool
	binary   string
	release  string
	dir      string
	report   string
	keep     bool
	netns    bool
	secure   bool
	// noSnapshots leaves snapshots to the default, which a short run does not reach.
	noSnapshots bool
	disk        bool
	aged        bool
	plant       string
	prove       bool
	control     bool
	only        string
	upgrade     bool
	conditions
}

// entitlements are those of the tenants, in turn: small, so that clients are
// refused.
var entitlements = []entitlement{{3, 4}, {2, 0}, {1, 2}, {4, 3}, {0, 3}, {2, 2}}

// faultRun is one run against one cluster.
type faultRun struct {
	opt       options
	dir       string
	found     *findings
	clock     clock
	network   *network
	rig       *rig
	tenants   []*tenant
	work      *workload
	prober    *prober
	gauges    []*gauge
	watchers  *expiryWatch
	seats     *seatWork     // nil: none
	contracts *contractWork // nil: none
	jobs      *jobWork      // nil: none
	stormed   time.Duration // for about how long clients worked under faults
	report    report
}

// build compiles the server as a user would, with what the run needs.
func build(opt options, dir string) (string, error) {
	if opt.binary != "" {
		return filepath.Abs(opt.binary)
	}
	source, err := sourceFolder()
	if err != nil {
		return "", err
	}
	binary := filepath.Join(dir, "cloudlicenses")
	args := []string{"build", "-o", binary}
	if opt.race {
		args = append(args, "-race")
	}
	if opt.plant != "" || opt.prove || opt.aged {
		args = append(args, "-tags", "plant")
	}
	cmd := exec.Command("go", append(args, "./cmd/cloudlicenses")...)
	cmd.Dir = source
	cmd.Stdout, cmd.Stderr = os.Stderr, os.Stderr
	if err := cmd.Run(); err != nil {
		return "", fmt.Errorf("go %s: %w", strings.Join(args, " "), err)
	}
	return binary, nil
}

// sourceFolder is where the module under test lies.
func sourceFolder() (string, error) {
	mod, err := exec.Command("go", "env", "GOMOD").Output()
	if err != nil {
		return "", fmt.Errorf("go env GOMOD: %w", err)
	}
	return filepath.Dir(strings.TrimSpace(string(mod))), nil
}

// open starts the cluster and its tenants.
func (f *faultRun) open(ctx context.Context, binary string, pools int) error {
	cfg := rigConfig{dir: f.dir, binary: binary, release: f.opt.release, upgrade: f.opt.upgrade, nodes: f.opt.nodes, founders: f.opt.nodes, groups: f.opt.groups, secure: f.opt.secure, found: f.found, flags: []string{"--snapshot-entries", strconv.Itoa(f.opt.snapshotEntries())}}
	cfg.conditions, cfg.slowable = f.opt.conditions, f.opt.disk
	if f.opt.noSnapshots {
		cfg.flags = nil
	}
	if f.opt.plant != "" {
		cfg.env = []string{"CLOUDLICENSES_PLANT=" + f.opt.plant}
	}
	if f.opt.aged {
		cfg.env = append(cfg.env, plant.Aged+"=1")
	}
	var err error
	if f.opt.netns {
		cfg.nodes = max(cfg.nodes, 4) // two on each side of a cut
		if f.network, err = newNetwork(cfg.nodes, f.opt.roundTrip); err != nil {
			return err
		}
		cfg.network = f.network
	}
	if f.rig, err = newRig(cfg); err != nil {
		return err
	}
	began := time.Now()
	if err := f.rig.start(ctx); err != nil {
		return err
	}
	f.report.FormedSeconds = time.Since(began).Seconds()
	// Two tenants for each group, and a pool more each for the prober.
	count := 2 * f.opt.groups
	for i := range count {
		spec := tenantSpec{fmt.Sprintf("tenant-%d", i+1), entitlements[i%len(entitlements)], 1 + (pools+count-1)/count}
		if i < f.opt.groups { // the prober's lease must be no overage
			spec.entitlement.Commit = max(spec.entitlement.Commit, 1)
		}
		t, err := f.rig.createTenant(ctx, spec)
		if err != nil {
			return err
		}
		f.tenants = append(f.tenants, t)
	}
	if f.prober, err = newProber(ctx, f.rig, f.tenants); err != nil {
		return err
	}
	f.work = f.newWorkload()
	f.gauges, err = newGauges(ctx, f.rig, f.work)
	return err
}

// newWorkload lines the pools up so that neighbors belong to different tenants.
func (f *faultRun) newWorkload() *workload {
	w := &workload{gate: f.rig.gate, found: f.found, clock: f.clock, limit: f.opt.perPool, run: fmt.Sprintf("u%d", f.opt.seed%10000)}
	for i := range len(f.tenants[0].pools) - 1 { // the last is the prober's
		for _, t := range f.tenants {
			w.pools = append(w.pools, t.pools[i])
		}
	}
	return w
}

// close ends and removes all that the run made.
func (f *faultRun) close() {
	if f.rig != nil {
		f.rig.close()
	}
	if f.network != nil {
		f.network.close()
	}
	if !f.opt.keep && (f.found.quiet || len(f.found.list()) == 0) {
		_ = os.RemoveAll(f.dir)
		return
	}
	fmt.Fprintln(os.Stderr, "logs, data and histories are kept in", f.dir)
}

// storm is the main part: clients, faults and expiry watchers at once.
func (f *faultRun) storm(parent context.Context) error {
	hard, cancel := context.WithTimeout(parent, f.opt.duration+3*rewrittenWithin) // the last fault may be tightKind
	defer cancel()
	ctx, stop := context.WithTimeout(hard, f.opt.duration)
	defer stop()
	before, err := f.rig.terms(ctx)
	if err != nil {
		return err
	}
	nem := &nemesis{rig: f.rig, prober: f.prober, gauges: f.gauges, work: f.work, tenants: f.tenants, found: f.found, clock: f.clock, kinds: f.kinds(),
		rng: rand.New(rand.NewPCG(f.opt.seed, 1)), struck: func(s strike) { fmt.Println(tellStrike(s)) }, inOrder: f.opt.upgrade}
	if f.seats != nil {
		nem.seated = append(nem.seated, f.seats.tenant)
	}
	if f.jobs != nil {
		nem.seated = append(nem.seated, f.jobs.tenant)
	}
	for name := range strings.FieldsFuncSeq(f.opt.only, func(r rune) bool { return r == ',' }) {
		if !slices.ContainsFunc(nem.kinds, func(k faultKind) bool { return k.name == name }) {
			return fmt.Errorf("no fault of this run is called %q", name)
		}
	}
	if f.opt.duration >= expiryTTL*time.Second { // else no lease would end in it
		if f.watchers, err = newExpiryWatch(ctx, f.rig, f.found, f.work, nem.calmSince); err != nil {
			return err
		}
	}
	clients := f.work.start(ctx, hard, f.opt.clients, f.opt.rate, f.opt.seed)
	guests, began := f.seats.start(ctx, hard, f.opt.seed), time.Now()
	customers, jobs := f.contracts.start(ctx, hard, f.opt.seed), f.jobs.start(ctx, hard, f.opt.seed)
	watching := f.watchers.start(ctx, hard)
	gauging := f.startGauges(ctx, hard, nem.outage)
	var striking sync.WaitGroup
	striking.Go(func() {
		nem.rampage(ctx, hard)
		stop() // before its time where the cluster did not come back
	})
	f.progress(ctx)
	f.stormed = time.Since(began).Round(time.Minute / 4)
	striking.Wait()
	clients.Wait()
	guests.Wait()
	customers.Wait()
	jobs.Wait()
	gauging.Wait()
	fmt.Printf("%s clients have settled; waiting for the last expiries\n", f.stamp())
	watching.Wait()
	f.report.tellStrikes(nem)
	if after, err := f.rig.terms(hard); err == nil {
		f.report.Elections = int64(after) - int64(before)
	}
	return nil
}

// startGauges starts them all; outage hears how long each write took.
func (f *faultRun) startGauges(ctx, hard context.Context, outage func(string, time.Duration)) *sync.WaitGroup {
	var all sync.WaitGroup
	for _, g := range f.gauges {
		g.outage = outage
		running := g.start(ctx, hard)
		all.Go(func() {
			running.Wait()
		})
	}
	return &all
}

// kinds are the faults this run may use.
func (f *faultRun) kinds() []faultKind {
	if f.opt.upgrade {
		return upgradeSteps
	}
	kinds := slices.Concat(faultKinds, addressKinds, clockKinds, restartKinds)
	if !f.opt.wrongClock { // with a second one, no clock need be right
		kinds = append(kinds, skewKinds...)
	}
	kinds = slices.Concat(kinds, memberKinds, moveKinds, damageKinds)
	if f.opt.disk {
		kinds = append(kinds, slowKinds...)
	}
	if f.rig.cfg.secured() {
		kinds = append(kinds, keyKinds...)
	}
	if f.network != nil {
		kinds = append(kinds, partitionKinds...)
	}
	if f.opt.plant == plant.MachinePanic {
		kinds = append(kinds, haltKind)
	}
	if f.opt.disk {
		kinds = append(kinds, diskKinds...)
	}
	if os.Geteuid() == 0 {
		kinds = append(kinds, rootKinds...)
		if f.opt.disk {
			kinds = append(kinds, powerKinds...)
		}
		if f.opt.duration >= longRun || f.opt.only != "" {
			kinds = append(kinds, tightKind)
		}
	}
	if f.opt.only == "" {
		return kinds
	}
	return slices.DeleteFunc(kinds, func(k faultKind) bool {
		return !slices.Contains(strings.Split(f.opt.only, ","), k.name)
	})
}

func (f *faultRun) stamp() string {
	return fmt.Sprintf("%6.1f s", float64(f.clock.now())/1e9)
}

// progress prints a line every ten seconds until ctx ends.
func (f *faultRun) progress(ctx context.Context) {
	t := time.NewTicker(10 * time.Second)
	defer t.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-t.C:
			w := &f.work.tally
			fmt.Printf("%s granted %d · refused %d · returned %d · settled %d · doubtful %d · pools %d/%d · findings %d\n", f.stamp(),
				w.granted.Load(), w.refused.Load(), w.returned.Load(), w.settled.Load(), w.doubtful.Load(), f.work.cursor.Load(), len(f.work.pools), len(f.found.list()))
		}
	}
}

func tellStrike(s strike) string {
	var line strings.Builder
	fmt.Fprintf(&line, "%6.1f s %s of %s", s.AtSeconds, s.Kind, s.Target)
	if !s.Effective {
		line.WriteString(", without effect")
	}
	for _, o := range s.Outages {
		fmt.Fprintf(&line, " · group %s back after %.0f ms", o.Group, o.Millis)
	}
	if s.Detail != "" {
		line.WriteString(" · " + s.Detail)
	}
	return line.String() + fmt.Sprintf(" · whole again after %d ms", s.WholeMillis)
}

// lastWords is longer than a server works on a request (5 s): what clients
// gave up on has taken effect after it, or never will.
const lastWords = 6 * time.Second

// judge reads every replica and checks every promise.
func (f *faultRun) judge(ctx context.Context, months []string) {
	sleep(ctx, lastWords)
	if f.seats != nil {
		if err := f.seats.emptyQueue(ctx); err != nil {
			f.found.add(flawRecovery, "%v", err)
		}
	}
	f.rig.quiesce(ctx)
	for _, t := range f.tenants {
		late, read := f.judgeTenant(ctx, t, months)
		if !read {
			continue // without the audit log the history of a doubt is open
		}
		f.report.Late += len(late)
		f.checkHistories(t, late)
	}
	for _, g := range f.gauges {
		f.judgeTenant(ctx, g.tenant, months)
		f.report.GaugeReads += g.reads.Load()
	}
	if f.watchers != nil {
		f.judgeTenant(ctx, f.watchers.tenant, months)
		f.report.Expiries = f.watchers.seen.Load()
	}
	if f.seats != nil {
		f.judgeSeats(ctx, months)
	}
	if f.contracts != nil {
		f.judgeContracts()
		f.judgeJobs(ctx, months)
	}
	if f.report.Granted = f.work.tally.granted.Load(); f.report.Granted == 0 {
		f.found.add(flawNoFault, "nothing was granted: the run tested nothing")
	}
}

// judgeTenant compares every replica with what clients were told and returns
// what took effect without anybody being told; false: a replica can't be read.
// Each of first gets every replica before.
func (f *faultRun) judgeTenant(ctx context.Context, t *tenant, months []string, first ...func(string, *replicaView)) (late map[string]mgmt.Audit, read bool) {
	views, err := f.rig.readAll(ctx, t, months)
	if err != nil {
		f.found.add(flawRecovery, "read %s on every replica: %v", t.id, err)
		return nil, false
	}
	f.work.mu.Lock()
	j := newJudge(f.found, t, f.work.grants)
	f.work.mu.Unlock()
	var head mgmt.AuditProof
	for node, v := range views {
		for _, look := range first {
			look(node, v)
		}
		late = j.look(node, v)
		if v.proof.Records == head.Records && v.proof != head { // our own reads add records; quiesce has compared the heads before them
			f.found.add(flawDiverged, "%s: audit heads differ between replicas: %+v, %+v", t.id, head, v.proof)
		}
		head = v.proof
	}
	return late, true
}

// checkHistories looks for a linearization of each pool, two pools at a time.
func (f *faultRun) checkHistories(t *tenant, late map[string]mgmt.Audit) {
	slots := make(chan struct{}, 2)
	var wg sync.WaitGroup
	for _, p := range t.pools {
		history := p.history(late)
		if len(history) == 0 {
			continue
		}
		f.report.Pools++
		f.report.Operations += len(history)
		wg.Add(1)
		slots <- struct{}{}
		go func() {
			defer wg.Done()
			defer func() { <-slots }()
			result := p.entitlement.linearizable(history)
			if result == porcupine.Ok {
				return
			}
			path, err := p.dump(f.dir, late)
			if err != nil {
				path = err.Error()
			}
			kind := map[porcupine.CheckResult]flaw{porcupine.Illegal: flawHistory, porcupine.Unknown: flawUndecided}[result]
			f.found.add(kind, "pool %s of %s (%d operations): see %s", p.product, t.id, len(history), path)
		}()
	}
	wg.Wait()
}
