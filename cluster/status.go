package cluster

import (
	"cmp"
	"context"
	"encoding/binary"
	"math"
	"slices"
	"sort"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// announced is what a leader last announced about a group.
type announced struct {
	group       GroupID
	term, index uint64
	at          time.Time
}

// announcementBytes is the size of one group's part of an announcement: group (u32), term
// (u64), applied index (u64), age in microseconds (u32).
const announcementBytes = 4 + 8 + 8 + 4

// announce tells all nodes which index each of these groups, led by this node, had applied
// when its leadership was confirmed. Replicas measure their staleness against it, and nodes
// without a replica learn who leads.
func (n *Node) announce(groups []*group) {
	confirmed := n.confirmed(groups)
	if len(confirmed) == 0 {
		return
	}
	for _, p := range n.alivePeers() {
		if p.telling.Swap(true) {
			continue // an unreachable peer must not hold up the others
		}
		go func() {
			defer p.telling.Store(false)
			p.tell(n.ctx, methodAnnounce, func() []byte { return encodeAnnouncement(n.cfg.NodeID, confirmed, time.Now()) })
		}()
	}
}

// encodeAnnouncement encodes an announcement, with each entry's age at the time of sending.
func encodeAnnouncement(node string, groups []announced, now time.Time) []byte {
	b := binary.BigEndian.AppendUint16(nil, uint16(len(node)))
	b = append(b, node...)
	for _, g := range groups {
		b = binary.BigEndian.AppendUint32(b, uint32(g.group))
		b = binary.BigEndian.AppendUint64(b, g.term)
		b = binary.BigEndian.AppendUint64(b, g.index)
		b = binary.BigEndian.AppendUint32(b, uint32(min(now.Sub(g.at).Microseconds(), math.MaxUint32)))
	}
	return b
}

// news returns the groups that are due for an announcement: on every pulse while a group's
// index grows, else every idleAnnounce. Only the pulse may call it.
func (n *Node) news(now time.Time) (groups []*group) {
	for _, g := range n.localGroups() {
		if !g.isLeader() {
			continue
		}
		term, index := g.raft.CurrentTerm(), g.apply.applied.Load()
		if g.told.term == term && g.told.index == index && now.Sub(g.told.at) < idleAnnounce-TickInterval/2 {
			continue
		}
		g.told = announced{g.id, term, index, now}
		groups = append(groups, g)
	}
	return groups
}

// confirmed returns those of the groups whose leadership by this node was just confirmed.
func (n *Node) confirmed(groups []*group) (all []announced) {
	ctx, cancel := context.WithTimeout(n.ctx, TickInterval+n.starved.timeout())
	defer cancel()
	var mu sync.Mutex
	var wg sync.WaitGroup
	for _, g := range groups {
		at := time.Now() // taken before the index, so that freshness is never overstated
		now := announced{g.id, g.leads.Load(), g.apply.applied.Load(), at}
		wg.Go(func() {
			if g.verify.check(ctx) != nil {
				return
			}
			g.fresh.hear(now.index, at) // counts for its staleness if it loses leadership
			mu.Lock()
			defer mu.Unlock()
			all = append(all, now)
		})
	}
	wg.Wait()
	return all
}

// heard handles a leader's announcement that was in transit for onWay.
func (n *Node) heard(b []byte, onWay time.Duration) {
	if len(b) < 2 || len(b) < 2+int(binary.BigEndian.Uint16(b)) {
		return
	}
	cut := 2 + int(binary.BigEndian.Uint16(b))
	from := string(b[2:cut])
	now := time.Now().Add(-onWay)
	for b = b[cut:]; len(b) >= announcementBytes; b = b[announcementBytes:] {
		id := GroupID(binary.BigEndian.Uint32(b))
		term, index := binary.BigEndian.Uint64(b[4:]), binary.BigEndian.Uint64(b[12:])
		age := time.Duration(binary.BigEndian.Uint32(b[20:])) * time.Microsecond
		n.mu.Lock()
		g := n.groups[id]
		current := n.noteLeader(id, from, term, now)
		n.mu.Unlock()
		if g != nil && current {
			g.fresh.hear(index, now.Add(-age))
			g.leaderApplied.Store(index)
		}
	}
}

// noteLeader records who leads a group in a term, and reports whether no later term is known. at is
// when the leader said so; zero: it has not. The caller holds n.mu.
func (n *Node) noteLeader(id GroupID, node string, term uint64, at time.Time) bool {
	known := n.leaders[id]
	if term < known.term {
		return false
	}
	if node != known.node {
		if known.succeeded != nil {
			close(known.succeeded)
		}
		known = heardLeader{node: node, succeeded: make(chan struct{})}
	}
	if term > known.term || at.After(known.at) {
		known.term, known.at = term, at
	}
	n.leaders[id] = known
	return true
}

func (n *Node) localGroups() []*group {
	n.mu.Lock()
	defer n.mu.Unlock()
	groups := make([]*group, 0, len(n.groups))
	for _, g := range n.groups {
		groups = append(groups, g)
	}
	sort.Slice(groups, func(i, j int) bool { return groups[i].id < groups[j].id })
	return groups
}

// ownStatus is a replica's status as reported by its own node.
type ownStatus struct {
	Group   GroupID `json:"group"`
	Role    string  `json:"role"`
	Leader  string  `json:"leader"`
	Term    uint64  `json:"term"`
	Commit  uint64  `json:"commit"`
	Applied uint64  `json:"applied"`
	// Reached is the last index that the replica is done with, whatever the entry's type.
	Reached uint64 `json:"reached"`
	// Servers maps the ids in the configuration known to this replica to whether they vote;
	// learners don't.
	Servers map[string]bool `json:"servers"`
	// Differs lists the nodes whose replicas are from another time than this one.
	Differs  []string        `json:"differs,omitempty"`
	Behind   bool            `json:"behind,omitempty"`
	Halt     *Halt           `json:"halt,omitempty"`
	Waiting  bool            `json:"waiting,omitempty"` // at Halt's entry, which it may still apply
	Marks    map[uint64]mark `json:"marks,omitempty"`
	Damage   string          `json:"damage,omitempty"`
	Placed   bool            `json:"placed,omitempty"` // it is to vote
	Arriving bool            `json:"arriving,omitempty"`
	Stopping bool            `json:"stopping,omitempty"`
	Yields   bool            `json:"yields,omitempty"` // to a rebuild
}

func (n *Node) ownStatus() []ownStatus {
	var all []ownStatus
	for _, g := range n.localGroups() {
		s := ownStatus{
			Group: g.id, Leader: n.LeaderOf(g.id), Term: g.raft.CurrentTerm(), Commit: g.raft.CommitIndex(),
			Applied: g.apply.applied.Load(), Servers: map[string]bool{}, Differs: g.comparer.others(),
			Behind: g.behind(), Halt: g.reportedHalt(), Marks: g.marks.all(),
			Damage: n.damage.of(g.id), Placed: slices.Contains(n.Voters(g.id), n.cfg.NodeID), Arriving: g.arriving.Load(),
			Stopping: n.fit.stopping.Load(), Yields: g.yields(),
		}
		s.Reached = max(s.Applied, g.log.Synced(g.raft.AppliedIndex()))
		switch g.raft.State() {
		case raft.Leader:
			s.Role = "leader"
		case raft.Candidate:
			s.Role = "candidate"
		default:
			s.Role = "follower"
		}
		if s.Halt != nil {
			s.Role, s.Leader, s.Reached, s.Waiting = "unknown", "", s.Applied, s.Halt.waiting
		}
		if f := g.raft.GetConfiguration(); f.Error() == nil {
			for _, server := range f.Configuration().Servers {
				s.Servers[string(server.ID)] = server.Suffrage == raft.Voter
			}
		}
		all = append(all, s)
	}
	for id, reason := range n.unopened() {
		all = append(all, ownStatus{Group: id, Role: "unknown", Halt: &Halt{Reason: reason}, Damage: reason})
	}
	return all
}

// Groups asks every node for its replicas (briefly) and returns all groups in
// order of id, also those of which no replica answers.
func (n *Node) Groups(ctx context.Context) []GroupStatus {
	groups := n.mergeStatus(n.askStatus(ctx))
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.placed == nil {
		return groups
	}
	for _, placed := range n.placed.Groups {
		at, answers := slices.BinarySearchFunc(groups, placed.ID, func(g GroupStatus, id GroupID) int { return cmp.Compare(g.ID, id) })
		if answers {
			continue
		}
		silent := GroupStatus{ID: placed.ID}
		for _, node := range slices.Sorted(slices.Values(placed.Nodes)) {
			silent.Replicas = append(silent.Replicas, ReplicaStatus{Node: node, Role: "unknown"})
		}
		groups = slices.Insert(groups, at, silent)
	}
	return groups
}

// askStatus returns the replicas of this node and of those that answer at once.
func (n *Node) askStatus(ctx context.Context) map[string][]ownStatus {
	answers := map[string][]ownStatus{n.cfg.NodeID: n.ownStatus()}
	var mu sync.Mutex
	n.askPeers(ctx, methodStatus, func(id string, reply []byte) {
		var s []ownStatus
		if Unmarshal(reply, &s) != nil {
			return
		}
		mu.Lock()
		answers[id] = s
		mu.Unlock()
	})
	return answers
}

// statusPatience is how long a node has to answer "at once".
const statusPatience = 500 * time.Millisecond

// statusAt asks another node for its replica of the group.
func (g *group) statusAt(ctx context.Context, node string) (s ownStatus, answers bool) {
	p := g.node.peerByID(node)
	if p == nil {
		return s, false
	}
	b, err := p.call(ctx, methodStatus, 0)
	var replicas []ownStatus
	if err != nil || Unmarshal(b, &replicas) != nil {
		return s, false
	}
	s, answers = replicasOf(map[string][]ownStatus{node: replicas}, g.id)[node]
	return s, answers
}

// askPeers asks every other node the same (briefly). take gets their replies, several at a time.
func (n *Node) askPeers(ctx context.Context, m method, take func(id string, reply []byte), payload ...[]byte) {
	ctx, cancel := context.WithTimeout(ctx, statusPatience)
	defer cancel()
	var asked sync.WaitGroup
	for id, p := range n.alivePeers() {
		asked.Go(func() {
			if reply, err := p.call(ctx, m, 0, payload...); err == nil {
				take(id, reply)
			}
		})
	}
	asked.Wait()
}

// knowsBetter reports whether a's view of a group's servers takes precedence over b's: the
// leader's first, then that of the later term, then that of the higher commit index.
func knowsBetter(a, b ownStatus) bool {
	if lead := a.Role == "leader"; lead != (b.Role == "leader") {
		return lead
	}
	if a.Term != b.Term {
		return a.Term > b.Term
	}
	return a.Commit > b.Commit
}

// mergeStatus combines the nodes' views; the highest term determines the leader.
func (n *Node) mergeStatus(answers map[string][]ownStatus) []GroupStatus {
	groups := map[GroupID]*GroupStatus{}
	servers := map[GroupID]map[string]bool{}
	teller := map[GroupID]ownStatus{} // whose view of the servers is used
	for _, own := range answers {
		for _, s := range own {
			g := groups[s.Group]
			if g == nil {
				g = &GroupStatus{ID: s.Group}
				groups[s.Group] = g
			}
			g.CommitIndex = max(g.CommitIndex, s.Commit)
			if best, ok := teller[s.Group]; !ok || knowsBetter(s, best) {
				teller[s.Group], servers[s.Group] = s, s.Servers
			}
			if s.Term > g.Term {
				g.Term, g.Leader = s.Term, ""
			}
			if s.Term == g.Term && s.Leader != "" {
				g.Leader = s.Leader
			}
		}
	}
	list := make([]GroupStatus, 0, len(groups))
	for id, g := range groups {
		if own, answers := replicasOf(answers, id)[g.Leader]; answers && own.Role == "leader" && own.Leader == "" {
			g.Leader = "" // it is elected, but can't answer, as with a wrong clock
		}
		for node, votes := range servers[id] {
			r := ReplicaStatus{Node: node, Role: "unknown", DiffersFrom: differsFrom(answers, id, node)}
			for _, s := range answers[node] {
				if s.Group != id {
					continue
				}
				r.Role, r.AppliedIndex, r.Behind, r.Halt, r.Damage = s.Role, s.Reached, s.Behind, s.Halt, s.Damage
				if r.Joining = s.Arriving || s.Placed && !votes; !votes {
					r.Role = "learner"
				}
			}
			g.Replicas = append(g.Replicas, r)
		}
		sort.Slice(g.Replicas, func(i, j int) bool { return g.Replicas[i].Node < g.Replicas[j].Node })
		list = append(list, *g)
	}
	sort.Slice(list, func(i, j int) bool { return list[i].ID < list[j].ID })
	return list
}
