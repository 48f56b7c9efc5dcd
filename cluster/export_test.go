package cluster

import (
	"strings"
	"time"

	"github.com/hashicorp/raft"
	"github.com/prometheus/client_golang/prometheus"
)

// LogRange returns the first and last index in a replica's log.
func (n *Node) LogRange(id GroupID) (first, last uint64) {
	g := n.group(id)
	first, _ = g.log.FirstIndex()
	last, _ = g.log.LastIndex()
	return first, last
}

// Term returns the current term of a replica.
func (n *Node) Term(id GroupID) uint64 { return n.group(id).raft.CurrentTerm() }

// Pause makes a node take the last moments for a time in which its process did not run.
func (n *Node) Pause() { n.ticked.Add(-int64(2 * longPause)) }

// HandOver gives a group to another node.
func (n *Node) HandOver(id GroupID) error {
	return n.group(id).raft.LeadershipTransfer().Error()
}

// AskForVote asks a peer for its vote in the next term, for a candidate that then fails.
func (n *Node) AskForVote(id GroupID, peer, address, candidate string) error {
	g := n.group(id)
	last, err := g.log.LastIndex()
	if err != nil {
		return err
	}
	term := g.raft.CurrentTerm()
	return g.capped.RequestVote(raft.ServerID(peer), raft.ServerAddress(address), &raft.RequestVoteRequest{
		ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(candidate), Addr: []byte(candidate),
		Term: term + 1, LastLogIndex: last, LastLogTerm: term, LeadershipTransfer: true,
	}, &raft.RequestVoteResponse{})
}

// TellToCampaign makes a peer a candidate at once, as a handover does.
func (n *Node) TellToCampaign(id GroupID, peer string) error {
	request := &raft.TimeoutNowRequest{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(n.ID())}
	return n.group(id).capped.TimeoutNow(raft.ServerID(peer), "", request, &raft.TimeoutNowResponse{})
}

// OnRequestVote calls heard with each request for a replica's vote.
func (n *Node) OnRequestVote(id GroupID, heard func(candidate string, lastIndex uint64)) {
	n.group(id).raft.RegisterObserver(raft.NewObserver(nil, false, func(o *raft.Observation) bool {
		if request, ok := o.Data.(raft.RequestVoteRequest); ok {
			heard(string(request.ID), request.LastLogIndex)
		}
		return false
	}))
}

// Durable returns how far a replica's log would go after a power cut.
func (n *Node) Durable(id GroupID) uint64 { return n.group(id).log.Durable.Load() }

// Gathered returns each metric's value, or a histogram's number of observations, by its name and labels.
func Gathered(registry *prometheus.Registry) map[string]float64 {
	all := map[string]float64{}
	for _, f := range failureless(registry.Gather()) {
		for _, m := range f.GetMetric() {
			name := strings.TrimPrefix(f.GetName(), "cloudlicenses_")
			for _, label := range m.GetLabel() {
				name += " " + label.GetValue()
			}
			all[name] = m.GetCounter().GetValue() + m.GetGauge().GetValue() + float64(m.GetHistogram().GetSampleCount())
		}
	}
	return all
}

const EntriesInFlight = entriesInFlight

// OnWay returns how many entries a group has in flight, once the last has been for entryGap; until then 0.
func OnWay(n *Node, id GroupID) int {
	b := n.group(id).batch
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.onWay) == 0 || time.Since(b.onWay[len(b.onWay)-1].taken) < entryGap {
		return 0
	}
	return len(b.onWay)
}
