//go:build linux

package bench

import (
	"fmt"
	"slices"

	"github.com/aclements/go-moremath/stats"

	"github.com/cloudlicenses/cloudlicenses/bench/load"
)

// significance is the p-value below which a change counts as real.
const significance = 0.05

// fewestSlices is the minimum sample size: with fewer, no difference can be significant.
const fewestSlices = 4

// Comparison is the comparison of two reports.
type Comparison struct {
	// OtherMachine names both machines, the old report's first, if they differ: the
	// machine may then be the cause of a change.
	OtherMachine string   `json:"other_machine,omitempty"`
	Changes      []Change `json:"changes"`
	// LeftOut lists what was not compared, and why.
	LeftOut []string `json:"left_out,omitempty"`
}

// Change is the change of a measurement between two reports.
type Change struct {
	Name string `json:"name"`
	// Old and New are the median operations per second, over the seconds of all runs with
	// the same name.
	Old float64 `json:"old_ops_per_second"`
	New float64 `json:"new_ops_per_second"`
	// P is the p-value of a two-sided Mann-Whitney U test over those seconds; N and M are
	// the sample sizes.
	P    float64 `json:"p"`
	N    int     `json:"n_old"`
	M    int     `json:"n_new"`
	Real bool    `json:"real"`
	// Unlike tells how the two loads differ; empty if they are the same.
	Unlike string `json:"unlike,omitempty"`
	// Median latencies in microseconds, for information.
	OldP50 float64 `json:"old_p50_us"`
	NewP50 float64 `json:"new_p50_us"`
}

// Verdict describes the change in words.
func (c *Change) Verdict() string {
	switch percent := 100 * (c.New/c.Old - 1); {
	case c.Unlike != "":
		return "? not the same load: " + c.Unlike
	case c.N < fewestSlices || c.M < fewestSlices:
		return fmt.Sprintf("? too few seconds to tell (n=%d+%d): %d of each at least", c.N, c.M, fewestSlices)
	case !c.Real:
		return fmt.Sprintf("~ no real change (p=%.3f, n=%d+%d)", c.P, c.N, c.M)
	case percent > 0:
		return fmt.Sprintf("faster by %.1f %% (p=%.3f, n=%d+%d)", percent, c.P, c.N, c.M)
	default:
		return fmt.Sprintf("slower by %.1f %% (p=%.3f, n=%d+%d)", -percent, c.P, c.N, c.M)
	}
}

// Compare compares the loads that both reports have, and lists what it leaves out: loads
// that only one of them has, and results without a throughput of their own.
func Compare(before, after *Report) *Comparison {
	c := &Comparison{Changes: []Change{}}
	if before.Machine != after.Machine || before.Delays != after.Delays {
		c.OtherMachine = fmt.Sprintf("%s, then %s", before.Where(), after.Where())
	}
	olds, oldNames := byName(before)
	news, newNames := byName(after)
	for _, name := range newNames {
		switch why := leftOut(news[name][0]); {
		case olds[name] == nil:
			c.LeftOut = append(c.LeftOut, name+": only in the new report")
		case why != "":
			c.LeftOut = append(c.LeftOut, name+": "+why)
		default:
			c.Changes = append(c.Changes, compare(name, olds[name], news[name]))
		}
	}
	for _, name := range oldNames {
		if news[name] == nil {
			c.LeftOut = append(c.LeftOut, name+": only in the old report")
		}
	}
	return c
}

// leftOut returns why a result has no throughput to compare, or "" if it has one.
func leftOut(r *load.Result) string {
	switch {
	case r.Operations == 0:
		return "not a load"
	case r.RateAsked > 0:
		return "the rate of an open loop is given"
	default:
		return ""
	}
}

// byName groups the results of a report by name, in order.
func byName(r *Report) (runs map[string][]*load.Result, names []string) {
	runs = map[string][]*load.Result{}
	for i := range r.Results {
		result := &r.Results[i]
		name := result.Name()
		if runs[name] == nil {
			names = append(names, name)
		}
		runs[name] = append(runs[name], result)
	}
	return runs, names
}

func compare(name string, before, after []*load.Result) Change {
	c := Change{Name: name, P: 1}
	olds, oldP50 := gather(before)
	news, newP50 := gather(after)
	c.N, c.M, c.OldP50, c.NewP50 = len(olds), len(news), oldP50, newP50
	c.Old, c.New = median(olds), median(news)
	c.Unlike = unlike(before[0], after[0])
	if c.Unlike != "" || c.N < fewestSlices || c.M < fewestSlices {
		return c
	}
	// The only error is for samples that are all equal, which means no change.
	if u, err := stats.MannWhitneyUTest(olds, news, stats.LocationDiffers); err == nil {
		c.P = u.P
	}
	c.Real = c.P < significance
	return c
}

// unlike tells how two loads differ, or returns "" if they are the same.
func unlike(before, after *load.Result) string {
	if before.Pools != after.Pools {
		return fmt.Sprintf("%s before, %d now", plural(before.Pools, "pool"), after.Pools)
	}
	return ""
}

// gather returns the seconds of several runs together, and the median of their medians.
func gather(runs []*load.Result) (perSecond []float64, p50 float64) {
	var medians []float64
	for _, r := range runs {
		perSecond = append(perSecond, r.PerSecond...)
		medians = append(medians, r.Latency.P50)
	}
	return perSecond, median(medians)
}

func median(values []float64) float64 {
	if len(values) == 0 {
		return 0
	}
	sorted := slices.Sorted(slices.Values(values))
	if n := len(sorted); n%2 == 0 {
		return (sorted[n/2-1] + sorted[n/2]) / 2
	}
	return sorted[len(sorted)/2]
}
