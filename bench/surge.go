//go:build linux

package bench

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"
)

const (
	// surgeCallers is how many heartbeats are on their way at a time while the capacity is measured. With
	// no more than that, the cluster has recovered.
	surgeCallers  = 32
	recoverWithin = 10 * time.Minute
)

// surge has each heartbeat open a connection. It finds how many the cluster serves, and then sends twice as many.
func (r *runner) surge(ctx context.Context) error {
	wiring := wiring{name: "a handshake for each heartbeat", closes: true}
	return r.withWorkstations(ctx, "surge", wiring, func(_ *subject, w *workstations, figures map[string]float64) error {
		capacity := w.rate(ctx, r.cfg.Sizes.Beat/2, func(until context.Context) {
			var callers sync.WaitGroup
			for range surgeCallers {
				callers.Go(func() {
					for until.Err() == nil {
						w.ask(until, true)
					}
				})
			}
			callers.Wait()
		})
		if capacity == 0 {
			return errors.New("no heartbeat succeeded")
		}
		var offered float64
		served := w.rate(ctx, 2*r.cfg.Sizes.Beat, func(until context.Context) {
			begin := time.Now()
			for i := 0.0; pause(until, time.Until(begin.Add(time.Duration(i/(2*capacity)*1e9)))) == nil; i++ {
				w.ask(until, false)
				offered = i / time.Since(begin).Seconds() // less than intended once no workstation is idle
			}
		})
		ended := time.Now()
		err := await(ctx, "recovery", recoverWithin, func() error {
			if left := w.waiting.Load(); left > surgeCallers {
				return fmt.Errorf("%d heartbeats wait", left)
			}
			return nil
		})
		figures["capacity_per_second"], figures["recovery_seconds"] = capacity, time.Since(ended).Seconds()
		figures["offered_at_twice_per_second"], figures["served_at_twice_per_second"] = offered, served
		return err
	})
}

// ask has a workstation send an extra heartbeat, as soon as one is idle.
func (w *workstations) ask(ctx context.Context, wait bool) {
	done := make(chan struct{})
	select {
	case w.extra <- done:
	case <-ctx.Done():
	}
	if wait {
		select {
		case <-done:
		case <-ctx.Done():
		}
	}
}

// rate returns how many heartbeats succeed in a second while send runs, which is for so long.
func (w *workstations) rate(ctx context.Context, length time.Duration, send func(until context.Context)) float64 {
	until, cancel := context.WithTimeout(ctx, length)
	defer cancel()
	begin, before := time.Now(), w.beats.Load()
	send(until)
	return float64(w.beats.Load()-before) / time.Since(begin).Seconds()
}
