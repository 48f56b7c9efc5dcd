package main

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"
)

// report is what a run came to; also written as JSON.
type report struct {
	Seed     uint64  `json:"seed"`
	Commit   string  `json:"commit"`
	Nodes    int     `json:"nodes"`
	Seconds  float64 `json:"seconds"`
	Plant    string  `json:"plant,omitempty"`
	Settings string  `json:"settings"`

	Granted    int64 `json:"granted"`
	Overage    int64 `json:"overage_seats"`
	Refused    int64 `json:"refused"`
	Returned   int64 `json:"returned"`
	Heartbeats int64 `json:"heartbeats"`
	Reads      int64 `json:"linearizable_reads"`
	GaugeReads int64 `json:"gauge_reads"` // linearizable as well, at every node all the time
	OwnReads   int64 `json:"own_write_reads"`
	Replays    int64 `json:"replays"`
	Attempts   int64 `json:"attempts"`
	// Settled operations had an open outcome first; Late ones took effect
	// without anybody being told, Doubtful ones might have.
	Settled  int64 `json:"unknown_settled"`
	Doubtful int64 `json:"doubtful"`
	Late     int   `json:"took_effect_untold"`
	Expiries int64 `json:"expiries_watched"`

	Seats     *seatTally     `json:"seats,omitempty"`
	Contracts *contractTally `json:"contracts,omitempty"`
	Jobs      *jobTally      `json:"jobs,omitempty"`

	Pools      int `json:"pools"`
	Operations int `json:"operations_checked"`

	Injected  map[string]int `json:"faults_injected"`
	Effective map[string]int `json:"faults_effective"`
	// Idle lists the kinds that were to be injected and never took effect.
	Idle      []string `json:"faults_never_effective"`
	Elections int64    `json:"elections"`
	// FormedSeconds is the time from the first start until every group had a leader and all of its voters.
	FormedSeconds float64 `json:"formed_seconds"`
	// Longest is the longest time in which a group acknowledged no write, in
	// milliseconds, by the kind of the latest fault.
	Longest map[string]float64 `json:"longest_without_service_ms"`
	Strikes []strike           `json:"strikes"`

	Lost        int `json:"lost"`
	Doubled     int `json:"doubled"`
	OverGranted int `json:"over_granted"`
	Stale       int `json:"stale"`

	Anomalies map[flaw]int `json:"anomalies"`
	Findings  []finding    `json:"findings"`
	Failed    bool         `json:"failed"`
}

// outagesOf collects the outages after one kind of fault, in milliseconds,
// shortest first.
func (r *report) outagesOf(fault string) []float64 {
	var all []float64
	for _, s := range r.Strikes {
		for _, o := range s.Outages {
			if o.Fault == fault {
				all = append(all, o.Millis)
			}
		}
	}
	slices.Sort(all)
	return all
}

// secondsOf collects how long the faults of a kind lasted, shortest first.
func (r *report) secondsOf(kind string) []float64 {
	var all []float64
	for _, s := range r.Strikes {
		if s.Kind == kind {
			all = append(all, float64(s.TookMillis)/1e3)
		}
	}
	slices.Sort(all)
	return all
}

// percentile returns the smallest value that at least p of 100 do not exceed.
func percentile(sorted []float64, p int) float64 {
	return sorted[(len(sorted)*p+99)/100-1]
}

// tellFindings sums the findings up.
func (r *report) tellFindings(f *findings) {
	r.Lost, r.Doubled, r.OverGranted, r.Stale = f.of(flawLost), f.of(flawDoubled)+f.of(flawCharge), f.of(flawOver)+f.of(flawHistory), f.of(flawStale)
	r.Anomalies, r.Findings = f.counts(), f.list()
	r.Failed = len(r.Findings) > 0
}

// tellTally copies what clients did.
func (r *report) tellTally(t *tally) {
	r.Granted, r.Overage, r.Refused, r.Returned = t.granted.Load(), t.overage.Load(), t.refused.Load(), t.returned.Load()
	r.Heartbeats, r.Reads, r.OwnReads, r.Replays = t.heartbeats.Load(), t.reads.Load(), t.freshReads.Load(), t.replays.Load()
	r.Attempts, r.Settled, r.Doubtful = t.attempts.Load(), t.settled.Load(), t.doubtful.Load()
}

// tellStrikes counts the faults.
func (r *report) tellStrikes(n *nemesis) {
	r.Strikes = n.strikes
	r.Injected, r.Effective = map[string]int{}, map[string]int{}
	for _, s := range n.strikes {
		r.Injected[s.Kind]++
		if s.Effective {
			r.Effective[s.Kind]++
		}
	}
	for _, k := range n.kinds {
		if r.Effective[k.name] == 0 {
			r.Idle = append(r.Idle, k.name)
		}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	r.Longest = maps.Clone(n.longest)
}

// print writes the report for people.
func (r *report) print(w io.Writer) {
	p := func(format string, args ...any) { _, _ = fmt.Fprintf(w, format+"\n", args...) }
	p("")
	p("seed %d · commit %s · %d nodes · %.0f s · %s", r.Seed, r.Commit, r.Nodes, r.Seconds, r.Settings)
	p("operations   ok %d (%d granted with %d overage seats, %d returned, %d heartbeats, %d reads, %d own-write reads, %d replays)",
		r.Granted+r.Returned+r.Heartbeats+r.Reads+r.OwnReads+r.Replays, r.Granted, r.Overage, r.Returned, r.Heartbeats, r.Reads, r.OwnReads, r.Replays)
	p("             refused %d · unknown, then settled %d · doubtful %d, of which took effect %d · expiries %d", r.Refused, r.Settled, r.Doubtful, r.Late, r.Expiries)
	p("gauges       %d reads of known counters, at every node and group", r.GaugeReads)
	if s := r.Seats; s != nil {
		p("seats        %d granted, %d refused, %d reads · %d tickets: %d served, %d left, %d continued by another leader", s.Granted, s.Refused, s.Reads, s.Tickets, s.Waited, s.Left, s.AcrossLeaders)
		p("             %d borrowed, %d extended, %d returned early · %d reserved · %d over a limit · %d shared · %d lingering", s.Borrowed, s.Extended, s.ReturnedEarly, s.Reserved, s.Limited, s.Shared, s.Lingered)
	}
	if c := r.Contracts; c != nil {
		p("contracts    %d granted, %d refused · %d amendments, %d add-ons revoked, %d licenses revoked for a successor, %d leases changed pools, %d changes accepted",
			c.Granted, c.Refused, c.Amendments, c.AddOns, c.Successors, c.Moved, c.Accepted)
	}
	if j := r.Jobs; j != nil {
		p("jobs         %d granted, %d of them after a wait, %d refused", j.Granted, j.Waited, j.Refused)
	}
	p("histories    %d pools, %d operations checked", r.Pools, r.Operations)
	p("faults       effective/injected · longest time in which a group acknowledged no write · how long it lasted: median, longest")
	for _, kind := range slices.Sorted(maps.Keys(r.Injected)) {
		took := r.secondsOf(kind)
		p("             %-22s %3d/%-3d %7.0f ms %6.1f s %6.1f s", kind, r.Effective[kind], r.Injected[kind], r.Longest[kind], percentile(took, 50), percentile(took, 100))
	}
	if len(r.Idle) > 0 {
		p("             never took effect: %s", strings.Join(r.Idle, ", "))
	}
	p("elections    %d · the cluster formed in %.1f s", r.Elections, r.FormedSeconds)
	for _, fault := range []string{"kill", "pause", "drain", "drain-wait", "isolate", "one-way", "hang", "disks"} {
		if all := r.outagesOf(fault); len(all) > 0 {
			p("unavailable  after %-11s median %4.0f ms · p99 %4.0f ms · worst %4.0f ms (n = %d)", fault+":", percentile(all, 50), percentile(all, 99), all[len(all)-1], len(all))
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(r.Anomalies)) {
		p("anomalies    %-22s %d", kind, r.Anomalies[kind])
	}
	p("promises     lost %d · doubled %d · over-granted %d · stale %d · all findings %d", r.Lost, r.Doubled, r.OverGranted, r.Stale, len(r.Findings))
	if r.Failed {
		// Once more, for whoever has only the end of the output.
		p("first        %.400s", r.Findings[0].Detail)
		if len(r.Strikes) > 0 {
			p("last fault %.400s", tellStrike(r.Strikes[len(r.Strikes)-1]))
		}
		p("FAILED: repeat with --seed %d", r.Seed)
		return
	}
	p("PASSED")
}

// write writes the report as JSON.
func (r *report) write(path string) error {
	b, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(path, append(b, '\n'), 0o644)
}

// headCommit names the tree under test; "unknown" outside a checkout.
func headCommit() string {
	out, err := exec.Command("git", "rev-parse", "--short=12", "HEAD").Output()
	if err != nil {
		return "unknown"
	}
	commit := strings.TrimSpace(string(out))
	if exec.Command("git", "diff", "--quiet", "HEAD").Run() != nil {
		commit += "+changes"
	}
	return commit
}

// monthsOf returns the UTC months that a run touched.
func monthsOf(from, to time.Time) []string {
	const layout = "2006-01"
	months := []string{from.UTC().Format(layout)}
	if last := to.UTC().Format(layout); last != months[0] {
		months = append(months, last)
	}
	return months
}
