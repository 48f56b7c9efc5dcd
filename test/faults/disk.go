package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"strings"
	"time"
)

// diskKinds need strace, which tampers with a server's calls.
var diskKinds = []faultKind{
	{"disk-error", 1, func(n *nemesis, ctx context.Context) (strike, error) {
		return n.tamper(ctx, syncCalls, fmt.Sprintf("error=EIO:when=%d", 2+n.rng.IntN(10)), true)
	}},
	{"disk-stall", 1, func(n *nemesis, ctx context.Context) (strike, error) {
		return n.tamper(ctx, syncCalls, "delay_enter=500000:when=3..6", false)
	}},
	{"die-at-sync", 1, func(n *nemesis, ctx context.Context) (strike, error) { return n.dieAt(ctx, syncCalls, 14) }},
	{"die-at-write", 1, func(n *nemesis, ctx context.Context) (strike, error) { return n.dieAt(ctx, writeCalls, 1000) }},
	{"die-at-rename", 1, func(n *nemesis, ctx context.Context) (strike, error) { return n.dieAt(ctx, renameCalls, 4) }},
	{"die-at-link", 1, func(n *nemesis, ctx context.Context) (strike, error) { return n.dieAt(ctx, linkCalls, 6) }},
	{"die-while-forming", 1, (*nemesis).dieForming},
}

// Calls that change what is on a disk, as strace names them.
const (
	syncCalls   = "fsync,fdatasync"
	writeCalls  = "write,pwrite64"
	renameCalls = "rename,renameat,renameat2"
	linkCalls   = "link,linkat"
)

// tamperedFor is how long a tampered node is given to meet its fate.
const tamperedFor = 12 * time.Second

// dieAt ends a node at one of its first calls of a kind, small numbers being as
// likely as large ones. Each thread of the node counts for itself.
func (n *nemesis) dieAt(ctx context.Context, calls string, most int) (strike, error) {
	return n.tamper(ctx, calls, fmt.Sprintf("signal=SIGKILL:when=%d", n.upTo(most)), true)
}

// upTo returns a random number from 1 to most, of any size with equal chance.
func (n *nemesis) upTo(most int) int {
	return int(math.Exp(n.rng.Float64() * math.Log(float64(most)+0.99)))
}

// tracer is the command line of strace that spoils some calls of what follows. -D
// keeps the server our own child. A seccomp filter leaves its other calls at full
// speed, but loses the signals that strace is to inject.
func tracer(trace, calls, inject string) []string {
	argv := []string{"strace", "-D", "-f", "-qq", "-o", trace, "-e", "trace=" + calls, "-e", "inject=" + calls + ":" + inject}
	if !strings.HasPrefix(inject, "signal") {
		argv = append(argv, "--seccomp-bpf")
	}
	return argv
}

// tamper restarts a node under a tracer that spoils some of its calls. Where
// fatal, the node must end by itself: after a failed fsync nobody knows what is on
// the disk.
func (n *nemesis) tamper(ctx context.Context, calls, inject string, fatal bool) (strike, error) {
	p, _, err := n.victim(ctx, n.rng.IntN(2) == 0)
	if err != nil {
		return strike{}, err
	}
	s := strike{Target: p.id, Detail: calls + " " + inject}
	if err := p.Kill(); err != nil {
		return s, err
	}
	trace := p.logPath + ".strace"
	_ = os.Remove(trace)
	if err = p.start(tracer(trace, calls, inject)...); err != nil {
		return s, err
	}
	p.ExpectExit()
	if fatal {
		err = p.AwaitExit(tamperedFor)
	} else {
		sleep(ctx, 6*time.Second)
	}
	log, _ := os.ReadFile(trace)
	s.Effective = strings.Contains(string(log), "(INJECTED)") || strings.Contains(string(log), "(DELAYED)") || strings.HasPrefix(inject, "signal") && err == nil
	if err != nil && s.Effective && strings.HasPrefix(inject, "error") {
		n.found.add(flawExit, "%s goes on after a failed fsync\n%s", p.id, p.logTail(8))
	}
	if p.Running() {
		if err := p.Kill(); err != nil {
			return s, err
		}
	}
	return s, p.start()
}

// dieForming forms a small cluster beside the one under test, one node of which
// dies at one of its first calls and is started again. It must come to serve.
func (n *nemesis) dieForming(ctx context.Context) (s strike, err error) {
	calls := []string{syncCalls, writeCalls, renameCalls}[n.rng.IntN(3)]
	inject := fmt.Sprintf("signal=SIGKILL:when=%d", n.upTo(40))
	dir, err := os.MkdirTemp(n.rig.cfg.dir, "forming-")
	if err != nil {
		return s, err
	}
	young, err := newRig(rigConfig{dir: dir, binary: n.rig.cfg.binary, nodes: 3, founders: 3, groups: 1, env: n.rig.cfg.env, found: n.found})
	if err != nil {
		return s, err
	}
	victim := young.nodes[n.rng.IntN(3)]
	s.Target, s.Detail = "a new cluster's "+victim.id, calls+" "+inject
	broken := n.found.of(flawRecovery)
	defer func() {
		young.close()
		if n.found.of(flawRecovery) == broken {
			err = errors.Join(err, os.RemoveAll(dir))
		}
	}()
	for _, p := range young.nodes {
		var wrap []string
		if p == victim {
			wrap = tracer(p.logPath+".strace", calls, inject)
		}
		if err := p.start(wrap...); err != nil {
			return s, err
		}
	}
	victim.ExpectExit()
	s.Effective = victim.AwaitExit(tamperedFor) == nil
	if victim.Running() { // or it would die later, with nobody to start it
		if err := victim.Kill(); err != nil {
			return s, err
		}
	}
	if err := victim.start(); err != nil {
		return s, err
	}
	err = await(ctx, "ready files", readyWithin, young.readToken)
	if err == nil {
		err = young.awaitHealthy(ctx)
	}
	if err != nil {
		n.found.add(flawRecovery, "a cluster whose %s died at %s while it formed: %v; see %s", victim.id, s.Detail, err, dir)
	}
	return s, nil
}
