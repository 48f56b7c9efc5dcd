//go:build linux

package load

import (
	"errors"
	"time"
)

// Options configure a load and name its result.
type Options struct {
	// System, Scheme and Scenario name the result, such as "postgres",
	// "row per seat" and "spread".
	System, Scheme, Scenario string

	// Callers is the number of concurrent callers.
	Callers int
	// Pools is the number of pools, from which callers choose one at random for each
	// checkout; 1 makes a single hot pool. 0 means 1.
	Pools int
	// Batch is the number of operations per call of a Caller; 0 means 1.
	Batch int
	// Shared means that others use the pools as well, so there may be more leases than
	// the callers hold.
	Shared bool
	// Standing is how many leases live throughout the load, and Heartbeats the share of the operations that extend one.
	// With a share above 0, callers must be Beaters.
	Standing   int64
	Heartbeats float64
	// Duration is the length of the measurement, which follows Warmup.
	Duration, Warmup time.Duration
	// Rate is the number of operations per second that become due, regardless of how long
	// earlier ones take (open loop); 0: each caller sends its next request as soon as it
	// has a reply (closed loop).
	Rate float64
	// Seed determines the order in which pools are chosen.
	Seed uint64

	// Servers are the processes whose CPU time, including that of their descendants, is
	// attributed to the system; none: the system runs in this process.
	Servers []int
	// Dir is where the system keeps its data; its disk is probed before the load. Empty:
	// no probe.
	Dir string
	// Commit is the commit of the build under load.
	Commit string
	// Settings are copied to the result.
	Settings map[string]string

	// Progress is called a few times a second, from one goroutine; nil: never.
	Progress func(Progress)
	// Measuring is called after the warm-up, from a goroutine of its own; nil: never. It
	// is for anything that has to happen during a measurement, such as taking a profile.
	Measuring func()
	// Edge is called at the start and at the end of the measurement, with the number of
	// operations done so far; nil: never. It is for additional figures, and should take
	// no more than a few milliseconds.
	Edge func(operations int64)
}

// Progress is the progress of a run.
type Progress struct {
	// Elapsed and Total include the warm-up.
	Elapsed, Total time.Duration
	// Operations done so far, including the warm-up.
	Operations int64
}

// complete validates the options and fills in defaults.
func (o *Options) complete() error {
	o.Pools, o.Batch = max(o.Pools, 1), max(o.Batch, 1)
	switch {
	case o.Callers < 1:
		return errors.New("load without callers")
	case o.Duration <= 0:
		return errors.New("load without a duration")
	case o.Rate < 0:
		return errors.New("load at a negative rate")
	}
	return nil
}
