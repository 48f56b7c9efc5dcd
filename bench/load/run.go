//go:build linux

package load

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"sync"
	"time"
)

// progressEvery is how often Options.Progress is called.
const progressEvery = 200 * time.Millisecond

// Run puts target under load and verifies it afterwards. It returns an error if the load
// could not be run or the system's accounts are inconsistent; in the latter case the
// result is still complete. Failed operations are counted in the result. If there are
// any, the leases are not compared with what the callers hold, since the outcomes are
// unknown.
func Run(ctx context.Context, target Target, o Options) (Result, error) {
	if err := o.complete(); err != nil {
		return Result{}, err
	}
	r := newResult(&o)
	var err error
	if o.Dir != "" {
		if r.FsyncMicros, err = ProbeFsync(o.Dir); err != nil {
			return r, err
		}
	}
	workers, texts, err := engage(ctx, target, &o)
	if err != nil {
		return r, err
	}
	used, took, err := drive(ctx, workers, &o)
	if err == nil {
		gather(&r, workers, used, took, o.Duration)
		r.Errors = texts.texts
		err = ctx.Err()
	}
	if err == nil {
		if r.Account, err = account(ctx, target, workers, &r, &o); err != nil {
			err = fmt.Errorf("verify after the load: %w", err)
		}
	}
	if closeErr := dismiss(workers); closeErr != nil && err == nil {
		err = fmt.Errorf("seats given back after the load: %w", closeErr)
	}
	return r, err
}

// account checks that the system's counters and leases agree with each other and with the
// seats that the callers hold.
func account(ctx context.Context, target Target, workers []*worker, r *Result, o *Options) (Account, error) {
	a, err := target.Verify(ctx)
	if errors.Is(err, ErrNoAccount) {
		return a, nil
	}
	a.Held = o.Standing
	for _, w := range workers {
		if w.holds {
			a.Held += int64(o.Batch)
		}
	}
	if err == nil && len(r.Errors) == 0 && (a.Leases < a.Held || a.Leases > a.Held && !o.Shared) {
		err = fmt.Errorf("%d leases are live where the callers hold %d", a.Leases, a.Held)
	}
	return a, err
}

// newResult returns a result with everything that is known before the load.
func newResult(o *Options) Result {
	return Result{
		System: o.System, Scheme: o.Scheme, Scenario: o.Scenario,
		Callers: o.Callers, Pools: o.Pools, RateAsked: o.Rate, Batch: o.Batch,
		Started: time.Now().UTC().Truncate(time.Second),
		Commit:  o.Commit, Go: runtime.Version(), Machine: ThisMachine(), Settings: o.Settings,
	}
}

// engage connects all callers.
func engage(ctx context.Context, target Target, o *Options) ([]*worker, *errorTexts, error) {
	texts := &errorTexts{}
	workers := make([]*worker, 0, o.Callers)
	for i := range o.Callers {
		caller, err := target.Caller(ctx, i)
		if err != nil {
			return nil, nil, errors.Join(fmt.Errorf("caller %d: %w", i, err), dismiss(workers))
		}
		beater, beats := caller.(Beater)
		if o.Heartbeats > 0 && !beats {
			return nil, nil, errors.Join(errors.New("load with heartbeats, and callers that send none"), caller.Close(), dismiss(workers))
		}
		workers = append(workers, &worker{
			caller: caller, beater: beater, beats: o.Heartbeats,
			pools: rand.New(rand.NewPCG(o.Seed, uint64(i))), n: o.Pools,
			waits: newHistogram(), slices: make([]int64, int(o.Duration/time.Second)+1),
			errors: texts,
		})
	}
	return workers, texts, nil
}

// dismiss closes all callers concurrently.
func dismiss(workers []*worker) error {
	errs := make([]error, len(workers))
	var wg sync.WaitGroup
	for i, w := range workers {
		wg.Go(func() { errs[i] = w.caller.Close() })
	}
	wg.Wait()
	// Callers of the same system tend to fail in the same way, so a few errors are
	// enough.
	errs = slices.DeleteFunc(errs, func(err error) bool { return err == nil })
	return errors.Join(errs[:min(len(errs), maxErrors)]...)
}

// usage is CPU time, in seconds, and the number of operations done in it. In an open loop
// that falls behind, these are not the operations that were due in it.
type usage struct {
	servers, client, machine float64
	operations               int64
	over                     time.Duration // between the two readings
}

// drive runs the workers through warm-up and measurement. took is the time from the start
// of the measurement until its last operation.
func drive(ctx context.Context, workers []*worker, o *Options) (used usage, took time.Duration, err error) {
	start := time.Now()
	span := &window{from: start.Add(o.Warmup), to: start.Add(o.Warmup + o.Duration)}
	work := func(w *worker) { w.closed(ctx, span) }
	if o.Rate > 0 {
		due, err := pace(ctx, span, o.Warmup, o.Rate/float64(o.Batch))
		if err != nil {
			return used, 0, err
		}
		work = func(w *worker) { w.open(ctx, span, due) }
	}
	var wg sync.WaitGroup
	for _, w := range workers {
		wg.Go(func() { work(w) })
	}
	idle := make(chan struct{})
	var end time.Time
	go func() {
		defer close(idle)
		wg.Wait()
		end = time.Now()
	}()
	used = watch(ctx, workers, o, span, idle)
	<-idle
	if answered := span.answered.Load(); o.Rate == 0 && answered != nil {
		end = *answered
	}
	return used, max(o.Duration, end.Sub(span.from)), nil
}

// watch measures the CPU time used in the window and reports the progress. idle is closed when all workers have ended.
func watch(ctx context.Context, workers []*worker, o *Options, span *window, idle <-chan struct{}) usage {
	start := span.from.Add(-o.Warmup)
	tick := time.NewTicker(progressEvery)
	defer tick.Stop()
	var before usage
	var read time.Time
	var finish <-chan time.Time
	begin := time.After(time.Until(span.from))
	for {
		select {
		case <-begin:
			read, before = time.Now(), used(workers, o)
			span.began.Store(true)
			finish = time.After(time.Until(span.to))
			if o.Measuring != nil {
				go o.Measuring()
			}
		case <-finish:
			if span.empty() {
				<-idle
			}
			over, after := time.Since(read), used(workers, o)
			tell(workers, o, start)
			return usage{
				after.servers - before.servers, after.client - before.client, after.machine - before.machine,
				after.operations - before.operations, over,
			}
		case <-tick.C:
			tell(workers, o, start)
		case <-ctx.Done():
			return usage{}
		}
	}
}

// used returns the usage so far, at the start or end of the measurement.
func used(workers []*worker, o *Options) usage {
	u := cpuUsed(o.Servers)
	u.operations = done(workers, o)
	if o.Edge != nil {
		o.Edge(u.operations)
	}
	return u
}

// done returns the number of operations so far, including the warm-up.
func done(workers []*worker, o *Options) (n int64) {
	for _, w := range workers {
		n += w.done.Load() * int64(o.Batch)
	}
	return n
}

func tell(workers []*worker, o *Options, start time.Time) {
	if o.Progress == nil {
		return
	}
	p := Progress{Total: o.Warmup + o.Duration, Operations: done(workers, o)}
	p.Elapsed = min(time.Since(start), p.Total)
	o.Progress(p)
}

// gather adds up the workers' numbers.
func gather(r *Result, workers []*worker, used usage, took, window time.Duration) {
	all, batch := newHistogram(), int64(r.Batch)
	var perSecond []int64
	for _, w := range workers {
		all.Merge(w.waits)
		r.Operations += w.ops * batch
		r.Refused += w.refused * batch
		r.Failed += w.failed * batch
		if perSecond == nil {
			perSecond = make([]int64, len(w.slices))
		}
		for i, n := range w.slices {
			perSecond[i] += n * batch
		}
	}
	// The last slice is not a full second.
	for _, n := range perSecond[:len(perSecond)-1] {
		r.PerSecond = append(r.PerSecond, float64(n))
	}
	r.Latency = latencyOf(all)
	r.Seconds = took.Seconds()
	r.OpsPerSecond = float64(r.Operations) / r.Seconds
	r.OthersCPU = max(0, used.machine-used.servers-used.client) / max(window, used.over).Seconds()
	if used.operations > 0 {
		r.ServerCPU = used.servers * 1e5 / float64(used.operations)
		r.ClientCPU = used.client * 1e5 / float64(used.operations)
	}
}
