package cluster

import (
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

var (
	descMembers = prometheus.NewDesc("cloudlicenses_members",
		"Nodes by their state (alive, suspect, dead, left), as this node sees them.", []string{"state"}, nil)
	descLag = prometheus.NewDesc("cloudlicenses_replica_lag_seconds",
		"How long ago this node's replica was known to be up to date; it grows while the group has no leader.", []string{"group"}, nil)
	descApplied = prometheus.NewDesc("cloudlicenses_replica_applied_index",
		"The last log entry that this node's replica has applied.", []string{"group"}, nil)
	descHalted = prometheus.NewDesc("cloudlicenses_replica_halted",
		"1 while this node's replica is stopped after a panic of its state machine.", []string{"group"}, nil)
	descDamaged = prometheus.NewDesc("cloudlicenses_replica_damaged",
		"1 while this node's replica has a damaged file.", []string{"group"}, nil)
	descWaits = prometheus.NewDesc("cloudlicenses_disk_awaited_bytes",
		"The most disk space that background work of this node is waiting for.", nil, nil)
	descClock = prometheus.NewDesc("cloudlicenses_clock_offset_seconds",
		"How far this node's clock is ahead of the median of all nodes; negative: behind.", nil, nil)
	descSlow = prometheus.NewDesc("cloudlicenses_disk_slow",
		"1 while this node's log writes are much slower than other nodes', take half a second, or don't return.", nil, nil)
	descSegments = prometheus.NewDesc("cloudlicenses_log_segments",
		"Files of this node's Raft log.", nil, nil)
)

// StateMetrics returns the metrics that are read from the node at each scrape.
func (n *Node) StateMetrics() prometheus.Collector { return stateMetrics{n} }

type stateMetrics struct{ node *Node }

// Describe implements prometheus.Collector.
func (stateMetrics) Describe(c chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{descMembers, descLag, descApplied, descHalted, descDamaged, descWaits, descClock, descSlow, descSegments} {
		c <- d
	}
}

// Collect implements prometheus.Collector.
func (m stateMetrics) Collect(c chan<- prometheus.Metric) {
	n := m.node
	gauge := func(d *prometheus.Desc, value float64, labels ...string) {
		c <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, labels...)
	}
	members := map[string]float64{"alive": 0, "suspect": 0, "dead": 0, "left": 0}
	for _, member := range n.Members() {
		members[member.State]++
	}
	for state, count := range members {
		gauge(descMembers, count, state)
	}
	damaged := n.damage.All()
	for id := range damaged {
		gauge(descDamaged, 1, strconv.FormatUint(uint64(id), 10))
	}
	var awaited uint64
	for _, w := range n.space.Waits() {
		awaited = max(awaited, w.Bytes)
	}
	gauge(descWaits, float64(awaited))
	for _, g := range n.localGroups() {
		group, applied := strconv.FormatUint(uint64(g.id), 10), g.apply.applied.Load()
		lag := time.Duration(g.fresh.stalenessMillis(time.Now(), applied)) * time.Millisecond
		if lag < 0 { // not since the start
			lag = time.Since(n.began)
		}
		gauge(descLag, lag.Seconds(), group)
		gauge(descApplied, float64(applied), group)
		if damaged[g.id] == "" {
			gauge(descDamaged, 0, group)
		}
		halted := 0.0
		if g.reportedHalt() != nil && damaged[g.id] == "" {
			halted = 1
		}
		gauge(descHalted, halted, group)
	}
	gauge(descClock, n.fit.Clock().Ahead.Seconds())
	slow := 0.0
	if disk := n.fit.Disk(); disk.Slow || disk.Overdue {
		slow = 1
	}
	gauge(descSlow, slow)
	gauge(descSegments, float64(n.logs.Segments()))
}
