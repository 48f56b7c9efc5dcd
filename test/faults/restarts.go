package main

import (
	"context"
	"fmt"
	"syscall"
	"time"
)

// restartKinds hurt nodes while they start.
var restartKinds = []faultKind{
	{"stop-replay", 2, (*nemesis).stopReplay},
	{"restart-often", 1, (*nemesis).restartOften},
}

// stopReplay ends a node by force and then, again and again, in the first moments
// of the starts that follow, in which it replays its log.
func (n *nemesis) stopReplay(ctx context.Context) (strike, error) {
	p, _, err := n.victim(ctx, n.rng.IntN(2) == 0)
	if err != nil {
		return strike{}, err
	}
	s := strike{Target: p.id}
	if err := p.Kill(); err != nil {
		return s, err
	}
	stopped := 0
	for range 4 + n.rng.IntN(4) {
		if err := p.start(); err != nil {
			return s, err
		}
		sleep(ctx, n.between(10*time.Millisecond, 700*time.Millisecond))
		sig := syscall.SIGTERM
		if n.rng.IntN(3) == 0 {
			sig = syscall.SIGKILL
		}
		p.ExpectExit()
		if p.Signal(sig) == nil {
			stopped++
		}
		if err := p.AwaitExit(drainWithin); err != nil {
			n.found.add(flawExit, "stopped while it starts: %v\n%s", err, p.logTail(8))
			if p.Signal(syscall.SIGQUIT) == nil { // so that its log says what it waits for
				_ = p.AwaitExit(drainWithin)
			}
			p.End()
		}
	}
	s.Effective, s.Detail = stopped > 0, fmt.Sprintf("%d times", stopped)
	return s, p.start()
}

// restartOften ends a node by force and starts it many times in a row: each life
// leaves something behind that the next one has to read.
func (n *nemesis) restartOften(ctx context.Context) (strike, error) {
	p, _, err := n.victim(ctx, n.rng.IntN(2) == 0)
	if err != nil {
		return strike{}, err
	}
	s := strike{Target: p.id}
	lives := 9 + n.rng.IntN(4)
	for range lives {
		if err := p.Kill(); err != nil {
			return s, err
		}
		if err := p.start(); err != nil {
			return s, err
		}
		sleep(ctx, n.between(300*time.Millisecond, 1200*time.Millisecond))
	}
	s.Effective, s.Detail = p.Running(), fmt.Sprintf("%d times", lives)
	return s, nil
}
