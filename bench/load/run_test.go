//go:build linux

package load

import (
	"context"
	"errors"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// desk is an in-memory system.
type desk struct {
	resumes func() time.Time // calls block until then; nil: none does
	inUse   atomic.Int64
	calls   atomic.Int64
	highest atomic.Int64 // the highest pool requested
	full    bool
	broken  error
	drift   int64 // added to the counter that Verify returns
	lost    int64 // subtracted from both leases and counter
	batch   int64 // seats per call; 0: one
	silent  bool
}

func (d *desk) Caller(context.Context, int) (Caller, error) { return &visitor{desk: d}, nil }

func (d *desk) Verify(context.Context) (Account, error) {
	if d.silent {
		return Account{}, ErrNoAccount
	}
	live := d.inUse.Load() - d.lost
	a := Account{Counted: live + d.drift, Leases: live}
	if a.Counted != a.Leases {
		return a, errors.New("counters and leases differ")
	}
	return a, nil
}

type visitor struct {
	desk  *desk
	holds bool
}

func (v *visitor) Checkout(pool int) error {
	if v.holds {
		return errors.New("a second seat")
	}
	v.desk.call(pool)
	switch {
	case v.desk.full:
		return ErrRefused
	case v.desk.broken != nil:
		return v.desk.broken
	}
	v.desk.inUse.Add(max(v.desk.batch, 1))
	v.holds = true
	return nil
}

func (d *desk) call(pool int) {
	if d.resumes != nil {
		time.Sleep(time.Until(d.resumes()))
	}
	d.calls.Add(1)
	d.highest.Store(max(d.highest.Load(), int64(pool)))
	time.Sleep(50 * time.Microsecond)
}

func (v *visitor) Return() error {
	if !v.holds {
		return errors.New("nothing to return")
	}
	v.desk.call(0)
	v.desk.inUse.Add(-max(v.desk.batch, 1))
	v.holds = false
	return nil
}

func (v *visitor) Close() error {
	if v.holds {
		return v.Return()
	}
	return nil
}

func TestClosedLoop(t *testing.T) { synctest.Test(t, closedLoop) }

func closedLoop(t *testing.T) {
	d := &desk{}
	var progress Progress
	var measuring atomic.Bool
	r, err := Run(t.Context(), d, Options{
		System: "desk", Scenario: "spread", Callers: 4, Pools: 10, Seed: 1,
		Duration: 1100 * time.Millisecond, Warmup: 100 * time.Millisecond,
		Progress: func(p Progress) { progress = p }, Measuring: func() { measuring.Store(true) },
	})
	require.NoError(t, err)
	require.Empty(t, r.Errors)
	require.Zero(t, r.Failed)
	require.Zero(t, r.Refused)
	require.Equal(t, d.inUse.Load()+r.Account.Held, r.Account.Leases, "what was held is given back")
	require.Zero(t, d.inUse.Load())
	require.Greater(t, r.Operations, int64(100))
	require.Less(t, r.Operations, d.calls.Load(), "the warm-up does not count")
	require.Len(t, r.PerSecond, 1)
	require.InDelta(t, float64(r.Operations)/1.1, r.OpsPerSecond, 1)
	require.InEpsilon(t, 50, r.Latency.P50, 0.01, "microseconds")
	require.Equal(t, int64(9), d.highest.Load())
	require.Equal(t, progress.Total, progress.Elapsed)
	require.NotEmpty(t, r.Machine.CPU)
	require.True(t, measuring.Load())
}

// In an open loop, the latency of operations that become due during a stall includes the
// wait. In a closed loop, the stall shows only once per caller, as an outlier.
func TestStallShowsInOpenLoopOnly(t *testing.T) {
	measure := func(t *testing.T, rate float64) Result {
		// The stall begins with the first call.
		d := &desk{resumes: sync.OnceValue(func() time.Time { return time.Now().Add(300 * time.Millisecond) })}
		r, err := Run(t.Context(), d, Options{Scenario: "hot", Callers: 8, Rate: rate, Duration: time.Second})
		require.NoError(t, err)
		require.Empty(t, r.Errors)
		return r
	}
	open := measure(t, 1000) // paced by a timer of the kernel, so in real time
	require.Greater(t, open.Latency.P90, 100_000.0, "30 % of the operations were due during the stall")
	require.Greater(t, open.Latency.P99, 200_000.0)
	require.InDelta(t, 1000, open.Operations, 10, "none is skipped")
	synctest.Test(t, func(t *testing.T) {
		closed := measure(t, 0)
		require.Less(t, closed.Latency.P99, 100_000.0)
		require.Greater(t, closed.Latency.Max, 200_000.0)
	})
}

func TestStallThatOutlastsTheWindow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		resumes := time.Now().Add(4 * time.Second)
		d := &desk{resumes: func() time.Time { return resumes }}
		r, err := Run(t.Context(), d, Options{Scenario: "hot", Callers: 1, Warmup: time.Second, Duration: time.Second})
		require.NoError(t, err)
		require.EqualValues(t, 2, r.Operations, "the stalled one, and the first that began in the window")
		require.InEpsilon(t, 4e6, r.Latency.Max, 0.01)
		require.InEpsilon(t, 3, r.Seconds, 0.01)
	})
}

// Reading the costs of a distant server takes several round trips.
func TestEdgeThatOutlastsTheWindow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, err := Run(t.Context(), &desk{}, Options{
			Scenario: "hot", Callers: 1, Duration: 10 * time.Millisecond, Edge: func(int64) { time.Sleep(30 * time.Millisecond) },
		})
		require.NoError(t, err)
		require.InEpsilon(t, 20_000, r.OpsPerSecond, 0.01)
	})
}

func TestRateOfLessThanOneInTheWindow(t *testing.T) {
	r, err := Run(t.Context(), &desk{}, Options{Scenario: "hot", Callers: 1, Rate: 1, Warmup: time.Millisecond, Duration: time.Millisecond})
	require.NoError(t, err)
	require.EqualValues(t, 1, r.Operations)
	require.Positive(t, r.ClientCPU)
}

// A rate that exceeds the system's capacity shows as latency, not as a lower rate.
func TestOverload(t *testing.T) {
	r, err := Run(t.Context(), &desk{}, Options{Scenario: "hot", Callers: 1, Rate: 20_000, Duration: 20 * time.Millisecond, Warmup: 10 * time.Millisecond})
	require.NoError(t, err)
	require.Equal(t, int64(400), r.Operations+r.Failed)
	require.Greater(t, r.Latency.P50, 1000.0)
	require.Greater(t, r.Seconds, 0.03)
}

func TestRefusalsAreNoOperations(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, err := Run(t.Context(), &desk{full: true}, Options{Scenario: "hot", Callers: 2, Duration: 50 * time.Millisecond})
		require.NoError(t, err)
		require.Zero(t, r.Operations)
		require.Zero(t, r.Failed)
		require.Positive(t, r.Refused)
	})
}

func TestFailuresAreTold(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, err := Run(t.Context(), &desk{broken: errors.New("out of order")}, Options{Scenario: "hot", Callers: 2, Duration: 50 * time.Millisecond})
		require.NoError(t, err)
		require.Zero(t, r.Operations)
		require.Positive(t, r.Failed)
		require.Equal(t, []string{"out of order"}, r.Errors)
	})
}

func TestAccountsThatDisagreeAreAnError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, err := Run(t.Context(), &desk{drift: 1}, Options{Scenario: "hot", Callers: 2, Duration: 50 * time.Millisecond})
		require.ErrorContains(t, err, "counters and leases differ")
		require.Positive(t, r.Operations)
		require.Equal(t, r.Account.Leases+1, r.Account.Counted)
	})
}

// If a system's counters agree with its leases, but a lease is missing or superfluous,
// the comparison with the callers' seats reveals it.
func TestLeasesThatNobodyHoldsAreAnError(t *testing.T) {
	o := Options{Scenario: "hot", Callers: 2, Duration: 50 * time.Millisecond}
	for _, lost := range []int64{-1, 1} {
		r, err := Run(t.Context(), &desk{lost: lost}, o)
		require.ErrorContains(t, err, "leases are live where the callers hold")
		require.Equal(t, r.Account.Leases, r.Account.Held-lost)
	}
	o.Shared = true
	_, err := Run(t.Context(), &desk{lost: -1}, o)
	require.NoError(t, err, "another one's")
	_, err = Run(t.Context(), &desk{lost: 1}, o)
	require.Error(t, err)
	o.Shared = false
	_, err = Run(t.Context(), &desk{lost: 1, silent: true}, o)
	require.NoError(t, err)
}

// Operations are counted individually, whatever the batch size.
func TestBatches(t *testing.T) {
	var last Progress
	d := &desk{batch: 10}
	r, err := Run(t.Context(), d, Options{
		Scenario: "hot", Callers: 2, Batch: 10, Rate: 1000, Duration: 500 * time.Millisecond, Progress: func(p Progress) { last = p },
		// The last progress follows an edge. By the third call, one of the two callers has counted its first.
		Edge: func(int64) {
			assert.Eventually(t, func() bool { return d.calls.Load() > 2 }, time.Minute, time.Millisecond)
		},
	})
	require.NoError(t, err)
	require.Zero(t, r.Operations%10)
	require.Equal(t, int64(500), r.Operations+r.Failed, "a rate of operations, not of requests")
	require.Zero(t, last.Operations%10)
	require.Positive(t, last.Operations)
}

func TestLatencyUnits(t *testing.T) {
	h := newHistogram()
	for i := 1; i <= 1000; i++ {
		record(h, time.Duration(i)*time.Microsecond)
	}
	record(h, 24*time.Hour)
	l := latencyOf(h)
	require.InEpsilon(t, 500, l.P50, 0.01)
	require.InEpsilon(t, 900, l.P90, 0.01)
	require.InEpsilon(t, 990, l.P99, 0.01)
	require.InEpsilon(t, longestWait/1000, l.Max, 0.01)
}

func TestParseStat(t *testing.T) {
	p, ok := parseStat("42 (a (b) c) S 7 42 42 0 -1 4194304 1 2 3 4 11 22 33 44 20 0 1 0 5 6 7\n")
	require.True(t, ok)
	require.Equal(t, process{parent: 7, childTicks: 77}, p)
	_, ok = parseStat("42 (short) S 7")
	require.False(t, ok)
}

func TestParseBusy(t *testing.T) {
	require.InDelta(t, 3.1, parseBusy("cpu  100 10 50 9999 999 20 30 100 7 7"), 1e-9)
	require.Zero(t, parseBusy("cpu  a"))
	require.Positive(t, machineBusy())
}

// A server's CPU time includes that of its children.
func TestCPUTimeOfThisProcess(t *testing.T) {
	self := cpuUsed([]int{os.Getpid()})
	require.Positive(t, self.client)
	require.GreaterOrEqual(t, self.servers, self.client, "it is read later")
	require.LessOrEqual(t, self.servers, cpuUsed(nil).client+1e-5, "which is in microseconds")
	require.Greater(t, CPUSeconds([]int{os.Getppid()}), self.servers)
}
