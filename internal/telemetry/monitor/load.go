package monitor

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

const (
	// Memory is how long a node remembers its load.
	Memory = 7 * 24 * time.Hour
	// maxTenants bounds the tenants whose failures a node counts apart in a minute.
	maxTenants = 100

	// Latencies are counted in buckets, each of which ends √2 times as late as the one before. The last ends
	// after 11 s, and also has what took longer.
	buckets     = 34
	firstBucket = 125 * time.Microsecond
)

var bucketEnds = func() (ends [buckets - 1]time.Duration) {
	for i := range ends {
		ends[i] = time.Duration(bucketEnd(float64(i)))
	}
	return ends
}()

// bucketEnd is in nanoseconds.
func bucketEnd(bucket float64) float64 { return float64(firstBucket) * math.Exp2(bucket/2) }

// Load is what was answered in a period.
type Load struct {
	From      time.Time
	Requests  int64
	Checkouts int64 // granted
	Failures  int64 // requests that the server could not serve
	// Latency counts the requests that granted checkouts, by bucket.
	Latency [buckets]int64
	// Failed has the failures of known tenants.
	Failed map[core.TenantID]int64 `json:",omitempty"`
}

func (l *Load) add(other *Load) {
	l.Requests += other.Requests
	l.Checkouts += other.Checkouts
	l.Failures += other.Failures
	for i, n := range other.Latency {
		l.Latency[i] += n
	}
	for tenant, n := range other.Failed {
		if l.Failed == nil {
			l.Failed = map[core.TenantID]int64{}
		}
		l.Failed[tenant] += n
	}
}

// Quantile estimates the time within which a part of the checkouts were granted; 0: there were none.
func (l *Load) Quantile(part float64) time.Duration {
	var all int64
	for _, n := range l.Latency {
		all += n
	}
	rank := part * float64(all)
	for i, n := range l.Latency {
		if n > 0 && rank <= float64(n) {
			return time.Duration(bucketEnd(float64(i-1) + rank/float64(n)))
		}
		rank -= float64(n)
	}
	return 0
}

// Sum adds up the loads that begin in the same step, and returns them oldest first.
func Sum(loads []Load, step time.Duration) []Load {
	sums := map[int64]*Load{}
	for i := range loads {
		from := loads[i].From.Truncate(step)
		if sums[from.Unix()] == nil {
			sums[from.Unix()] = &Load{From: from}
		}
		sums[from.Unix()].add(&loads[i])
	}
	all := make([]Load, 0, len(sums))
	for _, at := range slices.Sorted(maps.Keys(sums)) {
		all = append(all, *sums[at])
	}
	return all
}

// Meter counts a node's replies by the minute. Its zero value is ready.
type Meter struct {
	requests, checkouts atomic.Int64
	latency             [buckets]atomic.Int64

	mu      sync.Mutex
	minutes []Load // those with replies, oldest first
}

// Count counts a reply, which may have granted checkouts. It takes no lock.
func (m *Meter) Count(checkouts int, took time.Duration) {
	m.requests.Add(1)
	if checkouts > 0 {
		m.checkouts.Add(int64(checkouts))
		bucket, _ := slices.BinarySearch(bucketEnds[:], took)
		m.latency[bucket].Add(1)
	}
}

// Fail notes that a counted reply was a failure; an empty tenant is none that the node knows.
func (m *Meter) Fail(now time.Time, tenant core.TenantID) {
	m.mu.Lock()
	defer m.mu.Unlock()
	minute := m.minute(now)
	minute.Failures++
	if _, counted := minute.Failed[tenant]; tenant != "" && (counted || len(minute.Failed) < maxTenants) {
		minute.add(&Load{Failed: map[core.TenantID]int64{tenant: 1}})
	}
}

// Collect enters what was counted since the last call into the minute of now.
func (m *Meter) Collect(now time.Time) {
	counted := Load{Requests: m.requests.Swap(0), Checkouts: m.checkouts.Swap(0)}
	for i := range m.latency {
		counted.Latency[i] = m.latency[i].Swap(0)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if counted.Requests > 0 || counted.Checkouts > 0 {
		m.minute(now).add(&counted)
	}
	m.minutes = m.minutes[m.first(now.Add(-Memory)):]
}

// minute returns the minute of now, or the latest if the clock was set back. The caller holds m.mu.
func (m *Meter) minute(now time.Time) *Load {
	from := now.Truncate(time.Minute)
	if n := len(m.minutes); n == 0 || from.After(m.minutes[n-1].From) {
		m.minutes = append(m.minutes, Load{From: from})
	}
	return &m.minutes[len(m.minutes)-1]
}

// first returns the index of the first minute that does not end before a time. The caller holds m.mu.
func (m *Meter) first(from time.Time) int {
	i, _ := slices.BinarySearchFunc(m.minutes, from.Truncate(time.Minute), func(l Load, t time.Time) int { return l.From.Compare(t) })
	return i
}

// Since returns the load since a time in steps of whole minutes, without tenants.
func (m *Meter) Since(from time.Time, step time.Duration) []Load {
	m.mu.Lock()
	minutes := slices.Clone(m.minutes[m.first(from):])
	m.mu.Unlock()
	for i := range minutes {
		minutes[i].Failed = nil
	}
	return Sum(minutes, step)
}

// Failures returns the minutes with failures since a time.
func (m *Meter) Failures(from time.Time) (minutes []Load) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for i := m.first(from); i < len(m.minutes); i++ {
		if l := &m.minutes[i]; l.Failures > 0 {
			minutes = append(minutes, Load{From: l.From, Failures: l.Failures, Failed: maps.Clone(l.Failed)})
		}
	}
	return minutes
}

// MostFailed returns the tenants with failures, those with the most first.
func (l *Load) MostFailed() []core.TenantID {
	return slices.SortedFunc(maps.Keys(l.Failed), func(a, b core.TenantID) int {
		return cmp.Or(cmp.Compare(l.Failed[b], l.Failed[a]), cmp.Compare(a, b))
	})
}
