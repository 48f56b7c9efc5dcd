//go:build linux

package bench

import (
	"context"
	"errors"
	"path/filepath"
	"strconv"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// A handshake costs its client more than the node. So that the nodes are the only bottleneck, each gets a share of a core:
// it is stopped whenever it has used more. A cgroup's quota does the same, but needs root. The throttle is a process of
// its own, since the clients' garbage collection would keep it waiting.

const (
	// throttleTick is how long a node runs between two looks at its processor time.
	throttleTick = time.Millisecond
	// longestStop is well below an election timeout. What a node still owes after it, it pays with the next one.
	longestStop = 50 * time.Millisecond
	// mostOwed bounds that. A node has more to pay only if the throttle itself was late, which must not stall it.
	mostOwed = 3 * longestStop
	// lateTick is the delay of a timer from which the clients were short of processor time.
	lateTick = 20 * time.Millisecond
	// saturatedAt is the share of the time, lost to such delays, from which they were a bottleneck too.
	saturatedAt = 0.1
)

// Throttle limits each of some processes to a share of a core, until ctx ends.
func Throttle(ctx context.Context, share float64, pids []int) {
	var all sync.WaitGroup
	for _, pid := range pids {
		all.Go(func() {
			var owed time.Duration // for how long it must be stopped; negative: it has saved that
			for at, used := time.Now(), processorTime(pid); pause(ctx, throttleTick) == nil; {
				now, total := time.Now(), processorTime(pid)
				owed += time.Duration(float64(total-used)/share) - now.Sub(at)
				owed = min(max(owed, -longestStop), mostOwed)
				at, used = now, total
				if owed > 0 && syscall.Kill(pid, syscall.SIGSTOP) == nil {
					time.Sleep(min(owed, longestStop))
					_ = syscall.Kill(pid, syscall.SIGCONT) // it fails if the process has ended
				}
			}
		})
	}
	all.Wait()
}

// throttled calls do while each node has a share of a core, or no limit for 0. It notes how busy nodes and clients were.
func (r *runner) throttled(ctx context.Context, c *rig, figures map[string]float64, do func() error) (err error) {
	pids, begin := c.pids(), time.Now()
	before := map[int]time.Duration{0: processorTime(0)}
	throttle := &process{
		argv:    []string{r.own, "bench", "throttle", "--cores", strconv.FormatFloat(r.cfg.Sizes.NodeCores, 'f', -1, 64)},
		logPath: filepath.Join(c.cfg.dir, "throttle.log"),
	}
	for _, pid := range pids {
		before[pid], throttle.argv = processorTime(pid), append(throttle.argv, "--pid", strconv.Itoa(pid))
	}
	if r.cfg.Sizes.NodeCores > 0 {
		if err := throttle.start(); err != nil {
			return err
		}
	}
	watching, stop := context.WithCancel(ctx)
	late := make(chan time.Duration)
	go func() { late <- lateness(watching) }()
	err = do()
	stop()
	took := float64(time.Since(begin))
	cores := func(pid int) float64 { return float64(processorTime(pid)-before[pid]) / took }
	for _, pid := range pids {
		figures["busiest_node_cores"] = max(figures["busiest_node_cores"], cores(pid))
	}
	figures["clients_cores"], figures[figureSaturated] = cores(0), 0
	if float64(<-late) > saturatedAt*took {
		figures[figureSaturated] = 1
	}
	if r.cfg.Sizes.NodeCores > 0 && !throttle.Running() {
		err = errors.Join(err, errors.New("the throttle has ended: "+throttle.lastLines(lastWords)))
	}
	return errors.Join(err, throttle.stop(syscall.SIGTERM))
}

const figureSaturated = "clients_saturated"

// lateness returns for how long this process's timers were late, until ctx ends.
func lateness(ctx context.Context) (sum time.Duration) {
	for at := time.Now(); pause(ctx, lateTick) == nil; at = time.Now() {
		if late := time.Since(at) - lateTick; late > lateTick {
			sum += late
		}
	}
	return sum
}

// processorTime returns what a process has used, or this one for 0. It is 0 for one that has ended.
func processorTime(pid int) time.Duration {
	const scheduled = 2 // the kind of clock that clock_getcpuclockid(3) names
	var t unix.Timespec
	_ = unix.ClockGettime(int32(^pid<<3|scheduled), &t)
	return time.Duration(t.Nano())
}
