//go:build linux

package load

import (
	"fmt"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
)

// Result is the result of one measurement. Its JSON form is what `cloudlicenses bench`
// saves and compares, and what bench-peers prints, one result per line.
type Result struct {
	System   string `json:"system"`
	Scheme   string `json:"scheme,omitempty"`
	Scenario string `json:"scenario"`
	Callers  int    `json:"callers"`
	Pools    int    `json:"pools"`
	// RateAsked is the requested rate in operations per second; 0: closed loop.
	RateAsked float64 `json:"rate_asked,omitempty"`
	// Batch is the number of operations per request. Operations are always counted
	// individually, whereas latencies are those of requests.
	Batch int `json:"operations_per_request"`

	// Operations is the number of successful checkouts, heartbeats and returns.
	Operations int64 `json:"operations"`
	// OpsPerSecond is Operations / Seconds.
	OpsPerSecond float64 `json:"ops_per_second"`
	// PerSecond is the number of operations completed in each full second of the run.
	PerSecond []float64 `json:"per_second,omitempty"`
	// Refused is the number of checkouts that found no seat; they don't count as
	// operations.
	Refused int64 `json:"refused"`
	// Failed is the number of operations that ended in an error; Errors has the first few
	// texts.
	Failed int64    `json:"failed"`
	Errors []string `json:"errors,omitempty"`
	// Latency of the operations, measured in an open loop from when they were due,
	// otherwise from when they were sent.
	Latency Latency `json:"latency_us"`
	// Seconds is the length of the measurement.
	Seconds float64 `json:"seconds"`

	// ServerCPU and ClientCPU are CPU seconds per 100,000 operations. If the system runs
	// in the client's process, ServerCPU is 0 and ClientCPU includes both.
	ServerCPU float64 `json:"server_cpu_seconds_per_100k"`
	ClientCPU float64 `json:"client_cpu_seconds_per_100k"`
	// OthersCPU is the average number of cores that were busy with anything else: the
	// higher it is, the less reliable are the other figures.
	OthersCPU float64 `json:"others_cpu_cores"`
	// FsyncMicros is the median time of a 4 KiB append + fdatasync on the system's disk,
	// measured just before the load; 0: not measured.
	FsyncMicros float64 `json:"fsync_us,omitempty"`

	Started  time.Time         `json:"started"`
	Commit   string            `json:"commit,omitempty"`
	Go       string            `json:"go"`
	Machine  Machine           `json:"machine"`
	Settings map[string]string `json:"settings,omitempty"`
	// Account is the result of Verify after the load, before the callers returned the
	// seats they held.
	Account Account `json:"account"`
	// Figures are further measurements, by names that end in their units.
	Figures map[string]float64 `json:"figures,omitempty"`
}

// Latency holds quantiles in microseconds, accurate to 1 %.
type Latency struct {
	P50  float64 `json:"p50"`
	P90  float64 `json:"p90"`
	P99  float64 `json:"p99"`
	P999 float64 `json:"p99_9"`
	Max  float64 `json:"max"`
}

// The range of the histograms, in nanoseconds. Longer waits are recorded as the longest.
const (
	shortestWait       = int64(time.Microsecond)
	longestWait        = int64(10 * time.Minute)
	significantFigures = 2
)

func newHistogram() *hdrhistogram.Histogram {
	return hdrhistogram.New(shortestWait, longestWait, significantFigures)
}

// record adds a wait to h.
func record(h *hdrhistogram.Histogram, wait time.Duration) {
	// The value is within bounds, so this can't fail.
	_ = h.RecordValue(min(max(int64(wait), shortestWait), longestWait))
}

// latencyOf returns the quantiles of h, whose values are in nanoseconds.
func latencyOf(h *hdrhistogram.Histogram) Latency {
	if h.TotalCount() == 0 {
		return Latency{}
	}
	micros := func(percentile float64) float64 { return float64(h.ValueAtPercentile(percentile)) / 1000 }
	return Latency{P50: micros(50), P90: micros(90), P99: micros(99), P999: micros(99.9), Max: float64(h.Max()) / 1000}
}

// Name describes the measurement in a few words. Runs with the same name are comparable.
func (r *Result) Name() string {
	name := r.System
	if r.Scheme != "" {
		name += " (" + r.Scheme + ")"
	}
	name += " " + r.Scenario
	switch r.Callers {
	case 0: // not a load
	case 1:
		name += ", 1 caller"
	default:
		name += fmt.Sprintf(", %d callers", r.Callers)
	}
	if r.RateAsked > 0 {
		name += ", open loop"
	}
	return name
}
