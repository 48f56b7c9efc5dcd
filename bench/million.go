//go:build linux

package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"
)

const (
	// millionTTL is the leases' TTL in seconds, which outlasts the study.
	millionTTL = 86_400
	// fillBatch is the number of operations per request, sent by fillCallers concurrent
	// callers.
	fillBatch   = 1000
	fillCallers = 4
	// restarts is the number of restarts to measure, alternately after a kill and after a
	// drain.
	restarts = 4
	// churnCallers send batches while snapshots are watched, so that the log grows until
	// the next snapshot; probeCallers send single operations.
	churnCallers = 2
	probeCallers = 8
	// snapshotsWanted is the number of snapshots to watch, for at most snapshotWatch.
	snapshotsWanted = 6
	snapshotWatch   = 2 * time.Minute
	// beforeSnapshot and afterSnapshot extend the time attributed to a snapshot: the
	// state is captured before the snapshot's directory appears.
	beforeSnapshot = 200 * time.Millisecond
	afterSnapshot  = 100 * time.Millisecond
	watchTick      = 2 * time.Millisecond
)

// million fills a cluster with live leases and measures their cost.
func (r *runner) million(ctx context.Context) error {
	p := r.http()
	p.batch = fillBatch
	return r.with(ctx, p, func(s *subject) error {
		t, ok := s.target.(*httpTarget)
		if !ok || s.rig == nil {
			return fmt.Errorf("only a cluster of its own can be filled")
		}
		t.ttl = millionTTL
		start := time.Now()
		figures := map[string]float64{"leases": float64(r.cfg.Sizes.Leases)}
		steps := []struct {
			what string
			do   func(context.Context, *subject, map[string]float64) error
		}{
			{"filling with leases", r.fill}, {"reading them back", r.readBack}, {"memory", memory},
			{"snapshots under load", r.watchSnapshots}, {"restarts", r.restart}, {"backup and restore", r.restore},
		}
		for _, step := range steps {
			r.cfg.Progress.Begin("million: "+step.what, 0)
			begin := time.Now()
			err := step.do(ctx, s, figures)
			if err != nil {
				r.cfg.Progress.End("failed")
				return fmt.Errorf("%s: %w", step.what, err)
			}
			r.cfg.Progress.End(fmt.Sprintf("%.1f s", time.Since(begin).Seconds()))
		}
		p.batch = 0
		r.note("million", p.scheme(), p, time.Since(start), figures)
		return nil
	})
}

// fill checks out the leases in batches.
func (r *runner) fill(ctx context.Context, s *subject, figures map[string]float64) error {
	begin := time.Now()
	err := r.fillWith(ctx, s, int64(r.cfg.Sizes.Leases))
	figures["fill_leases_per_second"] = float64(r.cfg.Sizes.Leases) / time.Since(begin).Seconds()
	return err
}

// fillWith checks out so many leases, a multiple of fillBatch.
func (r *runner) fillWith(ctx context.Context, s *subject, want int64) error {
	begin := time.Now()
	var done atomic.Int64
	var group errgroup.Group
	for i := range fillCallers {
		group.Go(func() error {
			caller, err := s.target.Caller(ctx, i)
			if err != nil {
				return err
			}
			c, ok := caller.(*httpCaller)
			if !ok {
				return fmt.Errorf("%T is no caller over HTTP", caller)
			}
			for n := done.Add(fillBatch); n <= want && ctx.Err() == nil; n = done.Add(fillBatch) {
				err := c.Checkout(int(n) % s.plan.pools)
				for giveUp := time.Now().Add(readyWithin); errors.Is(err, errOverloaded) && ctx.Err() == nil && time.Now().Before(giveUp); {
					time.Sleep(awaitTick) // a slow machine sheds load, and filling isn't what is judged
					err = c.Checkout(int(n) % s.plan.pools)
				}
				if err != nil {
					return err
				}
				c.held = c.held[:0] // keep the leases until the end
				r.cfg.Progress.At(time.Since(begin), fmt.Sprintf("%d", n))
			}
			return c.Close()
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	return ctx.Err()
}

// readBack compares counters and leases with the number of acknowledged checkouts.
func (r *runner) readBack(ctx context.Context, s *subject, figures map[string]float64) error {
	begin := time.Now()
	err := hasLeases(ctx, s, int64(r.cfg.Sizes.Leases))
	figures["read_back_seconds"] = time.Since(begin).Seconds()
	return err
}

func hasLeases(ctx context.Context, s *subject, want int64) error {
	a, err := s.target.Verify(ctx)
	if err == nil && a.Leases != want {
		err = fmt.Errorf("%d leases are live, %d were acknowledged", a.Leases, want)
	}
	return err
}

// memory reads the resident memory of each node.
func memory(_ context.Context, s *subject, figures map[string]float64) error {
	var sum, most float64
	for _, n := range s.rig.servers {
		kib, err := procField(n.PID(), "status", "VmRSS:")
		if err != nil {
			return err
		}
		sum += kib / 1024
		most = max(most, kib/1024)
	}
	figures["memory_per_node_mib"] = sum / float64(len(s.rig.servers))
	figures["memory_most_mib"] = most
	return nil
}

// span is a period of time.
type span struct{ from, to time.Time }

func (s span) meets(o span) bool { return s.from.Before(o.to) && o.from.Before(s.to) }

// probe is a single operation made while snapshots are being taken.
type probe struct {
	span
	took time.Duration
}

// watchSnapshots sends writes until enough snapshots have been taken, and finds the
// longest operation that overlapped with one.
func (r *runner) watchSnapshots(ctx context.Context, s *subject, figures map[string]float64) error {
	ctx, stop := context.WithTimeout(ctx, snapshotWatch)
	defer stop()
	t, ok := s.target.(*httpTarget)
	if !ok {
		return fmt.Errorf("%T is no cluster over HTTP", s.target)
	}
	batches, single := t.copyWith(batchOperations), t.copyWith(0)
	var group errgroup.Group
	for i := range churnCallers {
		group.Go(func() error { return churn(ctx, batches, i, nil) })
	}
	probes := make([][]probe, probeCallers)
	for i := range probeCallers {
		group.Go(func() error { return churn(ctx, single, churnCallers+i, &probes[i]) })
	}
	spans := s.rig.snapshots(ctx, func(n int) {
		if n >= snapshotsWanted {
			stop()
		}
	})
	if err := group.Wait(); err != nil {
		return err
	}
	var during, outside time.Duration
	count := 0
	for _, own := range probes {
		for _, p := range own {
			count++
			met := false
			for _, snapshot := range spans {
				met = met || p.meets(snapshot)
			}
			if met {
				during = max(during, p.took)
			} else {
				outside = max(outside, p.took)
			}
		}
	}
	figures["snapshots"] = float64(len(spans))
	figures["probes"] = float64(count)
	figures["longest_with_snapshot_ms"] = millis(during)
	figures["longest_without_snapshot_ms"] = millis(outside)
	if len(spans) == 0 {
		return fmt.Errorf("no snapshot was taken within %s", snapshotWatch)
	}
	return nil
}

// churn checks out and returns until ctx ends. If probes is not nil, every operation is
// appended to it.
func churn(ctx context.Context, t *httpTarget, i int, probes *[]probe) error {
	caller, err := t.Caller(ctx, i)
	if err != nil {
		return err
	}
	for n := i; ctx.Err() == nil; n++ {
		for _, do := range []func() error{func() error { return caller.Checkout(n % t.perTenant) }, caller.Return} {
			begin := time.Now()
			if err := do(); err != nil {
				return err
			}
			end := time.Now()
			if probes != nil {
				*probes = append(*probes, probe{span{begin, end}, end.Sub(begin)})
			}
		}
	}
	return caller.Close()
}

// snapshots watches the directories of all nodes for snapshots in progress until ctx
// ends, and reports their number to seen.
func (c *rig) snapshots(ctx context.Context, seen func(n int)) []span {
	tick := time.NewTicker(watchTick)
	defer tick.Stop()
	open := map[string]time.Time{}
	var spans []span
	for {
		now := time.Now()
		current := map[string]bool{}
		for _, s := range c.servers {
			// the pattern is well-formed
			folders, _ := filepath.Glob(filepath.Join(s.dir, "snapshots", "*", "*.tmp"))
			for _, f := range folders {
				current[f] = true
				if _, ok := open[f]; !ok {
					open[f] = now
				}
			}
		}
		for f, since := range open {
			if !current[f] {
				spans = append(spans, span{since.Add(-beforeSnapshot), now.Add(afterSnapshot)})
				delete(open, f)
				seen(len(spans))
			}
		}
		select {
		case <-ctx.Done():
			return spans
		case <-tick.C:
		}
	}
}

// restart stops the nodes in turn, alternately with kill -9 and with a drain, and
// measures how long each takes from its start until it is ready.
func (r *runner) restart(ctx context.Context, s *subject, figures map[string]float64) error {
	for i := range restarts {
		n := s.rig.servers[i%len(s.rig.servers)]
		sig, name := syscall.SIGKILL, "restart_after_kill_seconds"
		if i%2 == 1 {
			sig, name = syscall.SIGTERM, "restart_after_drain_seconds"
		}
		if err := n.stop(sig); err != nil {
			return err
		}
		begin := time.Now()
		if err := n.start(); err != nil {
			return err
		}
		err := await(ctx, "node that serves again", readyWithin, func() error {
			if !n.Running() {
				return fmt.Errorf("%s has ended: %s", n.id, n.lastLines(lastWords))
			}
			_, err := s.rig.admin(n).Fetch(ctx, "/readyz")
			return err
		})
		if err != nil {
			return err
		}
		figures[name] = max(figures[name], time.Since(begin).Seconds())
		r.cfg.Progress.At(0, fmt.Sprintf("%s: %.1f s", strings.ReplaceAll(name, "_", " "), time.Since(begin).Seconds()))
		if err := s.rig.awaitReady(ctx, n); err != nil {
			return err
		}
	}
	folder, err := folderBytes(s.rig.servers[0].dir)
	figures["data_folder_mib"] = folder / (1 << 20)
	return err
}

// folderBytes returns the total size of the files in a directory, counting hard-linked
// files once.
func folderBytes(dir string) (float64, error) {
	seen := map[uint64]bool{}
	var sum float64
	err := filepath.WalkDir(dir, func(_ string, e os.DirEntry, err error) error {
		if err != nil {
			return nil //nolint:nilerr // files come and go under a running node
		}
		info, err := e.Info()
		if err != nil || !info.Mode().IsRegular() {
			return nil //nolint:nilerr // see above
		}
		if stat, ok := info.Sys().(*syscall.Stat_t); ok && !seen[stat.Ino] {
			seen[stat.Ino] = true
			sum += float64(stat.Blocks) * 512
		}
		return nil
	})
	return sum, err
}
