package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/plant"
)

// trial is a scene between real processes in which one planted bug must show
// itself.
type trial struct {
	plant string
	scene func(*faultRun, context.Context) error
	// flaws by which the bug counts as caught; a crash of the planted process
	// alone proves nothing unless it is among them.
	flaws []flaw
	root  bool // it needs root, and gets a network namespace for each node
}

// trials has a scene for each bug that such a scene shows reliably, the longest first.
var trials = []trial{
	{plant.LocalExpiry, (*faultRun).sceneLocalExpiry, []flaw{flawDiverged, flawExpiry, flawLost}, false},
	{plant.NoDedup, (*faultRun).sceneNoDedup, []flaw{flawDoubled}, false},
	{plant.AckBeforeCommit, (*faultRun).sceneAckBeforeCommit, []flaw{flawLost, flawHistory, flawDiverged}, false},
	{plant.SkipFsync, (*faultRun).sceneSkipFsync, []flaw{flawLost, flawHistory, flawDiverged, flawExit, flawRecovery}, false},
	{plant.AckAhead, (*faultRun).sceneAckAhead, []flaw{flawLost, flawHistory, flawDiverged}, true},
	{plant.TornCut, (*faultRun).sceneTornCut, []flaw{flawDiverged, flawDoubled, flawCharge, flawHistory, flawOver, flawLost, flawChain}, false},
	{plant.HalfSnapshot, (*faultRun).sceneHalfSnapshot, []flaw{flawDiverged, flawLost, flawHistory, flawExit, flawRecovery}, false},
	{plant.StaleRead, (*faultRun).sceneStaleRead, []flaw{flawStale, flawHistory}, false},
	{plant.WrongNode, (*faultRun).sceneWrongNode, []flaw{flawRecovery}, false},
	{plant.LateReplies, (*faultRun).sceneLateReplies, []flaw{flawStale}, true},
	{plant.TicketsLost, (*faultRun).sceneTicketsLost, []flaw{flawPlace}, false},
	{plant.OfferNotKept, (*faultRun).sceneOfferNotKept, []flaw{flawOvertaken, flawOver}, false},
}

// prove runs every trial with its bug planted, and with --control without:
// the first must be caught, the second must find nothing.
func prove(ctx context.Context, opt options, dir string) error {
	tried := slices.ContainsFunc(trials, func(t trial) bool { return t.plant == opt.only })
	drilled := slices.ContainsFunc(drills, func(d drillTests) bool { return d.plant == opt.only })
	if opt.only != "" && !tried && !drilled {
		return fmt.Errorf("no bug is called %q", opt.only)
	}
	binary, err := build(opt, dir)
	if err != nil {
		return err
	}
	if opt.binary == "" && !opt.keep {
		defer func() { _ = os.Remove(binary) }()
	}
	var mu sync.Mutex
	var failed []string
	var running errgroup.Group
	running.SetLimit(trialsAtOnce)
	for _, t := range trials {
		if opt.only != "" && opt.only != t.plant {
			continue
		}
		if t.root && os.Geteuid() != 0 {
			fmt.Printf("%-18s left out: it needs root\n", t.plant)
			continue
		}
		running.Go(func() error {
			if ctx.Err() == nil && !t.prove(ctx, opt, binary, dir) {
				mu.Lock()
				defer mu.Unlock()
				failed = append(failed, t.plant)
			}
			return ctx.Err()
		})
	}
	if err := running.Wait(); err != nil {
		return err
	}
	failed = append(failed, drill(ctx, opt.only)...)
	if len(failed) > 0 {
		return fmt.Errorf("not as expected: %s", strings.Join(failed, ", "))
	}
	return nil
}

// prove runs the trial with its bug, and with --control without, and reports whether each run
// ended as it must.
func (t trial) prove(ctx context.Context, opt options, binary, dir string) bool {
	expected := true
	for _, planted := range []bool{true, false} {
		if !planted && !opt.control {
			continue
		}
		began := time.Now()
		verdict := t.run(ctx, opt, binary, dir, planted)
		fmt.Printf("%-18s planted=%-5t %s (%.0f s)\n", t.plant, planted, orOK(verdict), time.Since(began).Seconds())
		expected = expected && verdict == ""
	}
	return expected
}

func orOK(verdict string) string {
	if verdict == "" {
		return "as expected"
	}
	return verdict
}

// trialsAtOnce is how many trials run at the same time, since they mostly wait.
// trialWithin bounds one trial.
const (
	trialsAtOnce = 2
	trialWithin  = 4 * time.Minute
)

// run plays the scene and returns what is wrong with its end; "": nothing.
func (t trial) run(parent context.Context, opt options, binary, dir string, planted bool) string {
	ctx, cancel := context.WithTimeout(parent, trialWithin)
	defer cancel()
	opt.groups, opt.nodes, opt.perPool, opt.netns, opt.plant = 1, 3, 150, t.root, ""
	opt.noSnapshots = t.plant == plant.TornCut       // a snapshot could take the place of the torn state
	opt.disk = opt.disk || t.plant == plant.AckAhead // its scene pauses disks, which takes no strace
	name := t.plant + "-control"
	if planted {
		opt.plant, name = t.plant, t.plant
	}
	f := &faultRun{opt: opt, dir: filepath.Join(dir, name), found: newFindings(), clock: clock{time.Now()}}
	f.found.quiet = planted
	if err := os.MkdirAll(f.dir, 0o700); err != nil {
		return err.Error()
	}
	defer f.close()
	began := time.Now()
	if err := f.open(ctx, binary, 40); err != nil {
		return "cannot start: " + err.Error()
	}
	playing, caught := context.WithCancel(ctx)
	defer caught()
	if planted {
		f.found.told = func(kind flaw) {
			if slices.Contains(t.flaws, kind) {
				caught()
			}
		}
	}
	if err := t.scene(f, playing); err != nil && playing.Err() == nil {
		if !planted || !slices.Contains(t.flaws, flawRecovery) {
			return "scene failed: " + err.Error()
		}
		f.found.add(flawRecovery, "%v", err)
	}
	if playing.Err() == nil {
		f.judge(playing, monthsOf(began, time.Now()))
	}
	return t.verdict(f.found, planted)
}

func (t trial) verdict(found *findings, planted bool) string {
	all := found.list()
	if !planted {
		if len(all) == 0 {
			return ""
		}
		return fmt.Sprintf("FOUND %d flaws without the bug, first %s: %s", len(all), all[0].Flaw, all[0].Detail)
	}
	for _, x := range all {
		if slices.Contains(t.flaws, x.Flaw) {
			fmt.Printf("%-18s caught: %s: %.160s\n", t.plant, x.Flaw, strings.ReplaceAll(x.Detail, "\n", " "))
			return ""
		}
	}
	return fmt.Sprintf("NOT CAUGHT (%d other findings)", len(all))
}
