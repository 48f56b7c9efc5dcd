//go:build linux

package bench

import (
	"fmt"
	"math/rand/v2"
	"slices"
)

// What an operation and an idle node cost, as measured on two cores; see docs/reference/scale.md.
const (
	leaderMicros   = 48.7 // of processor time, for a checkout or a return at full load
	followerMicros = 8.5  // likewise, at each of two followers
	// aloneShare and peerShare are what an idle node uses of a core: by itself, and for each other node.
	aloneShare = 0.013
	peerShare  = 0.0011
	// groupRate is the most that one group commits in a second, in batches.
	groupRate = 161_000
	// usable is the share of the processors that may be busy before latency grows.
	usable = 0.75
)

// scaleDraws is how many clusters are drawn for each row; the median counts.
const scaleDraws = 51

// Scale is what a cluster of some size carries, by simulation.
type Scale struct {
	Nodes, Groups, Tenants int
	// Even is the operations per second if all tenants are alike, and Skewed if they differ as companies
	// do: the largest has twice the load of the second, three times that of the third, and so on.
	Even, Skewed float64
	// Full is what limits the latter.
	Full string
	// Own is the share of the processors that the cluster needs for itself.
	Own float64
}

// Simulate places tenants on the groups of a cluster, as the directory does, and finds the load at which the first
// node or group is full.
func Simulate(nodes, cores, tenants int, seed uint64) Scale {
	s := Scale{Nodes: nodes, Groups: nodes, Tenants: tenants}
	own := aloneShare + peerShare*float64(nodes-1)
	s.Own = own / float64(cores)
	room := (float64(cores)*usable - own) * 1e6 // microseconds a second
	alike, differ := make([]float64, tenants), make([]float64, tenants)
	for i := range tenants {
		alike[i], differ[i] = 1, 1/float64(i+1)
	}
	random := rand.New(rand.NewPCG(seed, uint64(nodes)))
	type outcome struct {
		rate float64
		full string
	}
	draws := make([]outcome, scaleDraws)
	for i := range draws {
		random.Shuffle(tenants, func(a, b int) { differ[a], differ[b] = differ[b], differ[a] })
		draws[i].rate, draws[i].full = limit(differ, nodes, room)
	}
	slices.SortFunc(draws, func(a, b outcome) int { return int(a.rate - b.rate) })
	s.Skewed, s.Full = draws[scaleDraws/2].rate, draws[scaleDraws/2].full
	s.Even, _ = limit(alike, nodes, room)
	return s
}

// limit returns the highest rate of all tenants together, and what is full then. Each node leads a group, and has
// replicas of the next two.
func limit(weights []float64, nodes int, room float64) (rate float64, full string) {
	groups := make([]float64, nodes)
	sum := 0.0
	for i, w := range weights { // a new tenant goes to the group with the fewest
		groups[i%nodes] += w
		sum += w
	}
	busiest, largest := 0.0, slices.Max(groups)/sum
	for i := range groups {
		load := groups[i] * leaderMicros
		for next := 1; next <= 2 && next < nodes; next++ {
			load += groups[(i+next)%nodes] * followerMicros
		}
		busiest = max(busiest, load/sum)
	}
	if groupRate/largest < room/busiest {
		return groupRate / largest, "the largest group"
	}
	return room / busiest, "the busiest node"
}

// Row returns the cells of a table, in the order of ScaleHeader.
func (s *Scale) Row() []string {
	return []string{
		fmt.Sprint(s.Nodes), fmt.Sprint(s.Tenants), fmt.Sprintf("%.0f", s.Even), fmt.Sprintf("%.0f", s.Skewed), s.Full, fmt.Sprintf("%.1f %%", 100*s.Own),
	}
}

// ScaleHeader names the columns of Row.
var ScaleHeader = []string{"NODES", "TENANTS", "OPS/S, TENANTS ALIKE", "OPS/S, A FEW LARGE ONES", "FULL FIRST", "FOR THE CLUSTER ITSELF"}
