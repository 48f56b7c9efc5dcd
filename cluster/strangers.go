package cluster

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"
)

// Two clusters meet when a node has the wrong data folder, when old disks turn up after a restore, and when a node that
// lost its disk founds a cluster again. They never merge. A node ends in two cases, and deletes nothing in either:
//
//   - It knows that its cluster is empty, and doesn't know that of the other. It then yields for good: a service
//     manager would start it again, and it would answer clients for an empty cluster until the next meeting.
//   - It has no other node of its own cluster, didn't found that alone, and the other one is in service and not empty.

// strangerMemory is how long a meeting counts. A cluster that misses a node calls it every rejoinInterval.
const strangerMemory = 3 * rejoinInterval

// stranger is a node of another cluster, as it last described itself.
type stranger struct {
	id string
	meta
	met time.Time
}

func (s *stranger) String() string {
	return fmt.Sprintf("node %q at %s belongs to cluster %s", s.id, s.Raft, s.Cluster)
}

// meetings is what a node knows of other clusters, and what it tells them of its own.
type meetings struct {
	node      *Node
	strangers map[string]*stranger // the node's mu
	older     map[string]meta      // the running nodes that don't know Config.OldestFormat (switch.go); the node's mu
	empty     atomic.Bool          // see noteEmptiness
	warned    time.Time            // only used by watch
}

// emptiable is a directory's machine that can tell whether its cluster never had an account.
type emptiable interface{ Empty() bool }

// knownEmpty reports whether this node knows that its cluster never had an account, and succeeds none. A replica that
// may be behind knows nothing.
func (ms *meetings) knownEmpty() bool {
	n := ms.node
	g := n.directory.Load()
	if g == nil || g.halted() != nil {
		return false
	}
	stale := g.fresh.stalenessMillis(time.Now(), g.apply.applied.Load())
	current := g.isLeader() || stale >= 0 && stale <= (2*idleAnnounce).Milliseconds()
	machine, tells := g.machine.(emptiable)
	return current && tells && machine.Empty() && n.ownMeta().Predecessor == ""
}

// noteEmptiness updates what this node tells others of that, and reports whether it has changed.
func (ms *meetings) noteEmptiness() bool {
	empty := ms.knownEmpty()
	return ms.empty.Swap(empty) != empty
}

// shortID is the random end of a cluster's id. A node's metadata has no room for a second whole one.
func shortID(cluster string) string { return cluster[max(0, len(cluster)-12):] }

// apart reports whether two nodes belong to different clusters.
func (m *meta) apart(other *meta) bool {
	return m.Cluster != "" && other.Cluster != "" && m.Cluster != other.Cluster
}

// meet remembers a stranger, and returns why gossip keeps it out.
func (ms *meetings) meet(id string, m meta) error {
	n := ms.node
	n.mu.Lock()
	defer n.mu.Unlock()
	met := &stranger{id, m, time.Now()}
	ms.strangers[id] = met
	return fmt.Errorf("%s, and this one to %s: they stay apart", met, n.identity.ClusterID)
}

// recent returns the strangers in order of id, and whether another node of this cluster is there. Members are
// strangers too if they were let in before one of the clusters had its id.
func (ms *meetings) recent() (strangers []*stranger, company bool) {
	n := ms.node
	own := n.ownMeta()
	n.mu.Lock()
	defer n.mu.Unlock()
	for id, m := range n.members {
		switch {
		case id == n.cfg.NodeID || m.gone:
		case own.apart(&m.meta):
			ms.strangers[id] = &stranger{id, m.meta, time.Now()}
		default:
			company = true
			if s := ms.strangers[id]; s != nil && s.Raft == m.meta.Raft { // it has come back with another folder
				delete(ms.strangers, id)
			}
		}
	}
	maps.DeleteFunc(ms.strangers, func(_ string, s *stranger) bool { return time.Since(s.met) > strangerMemory })
	for _, id := range slices.Sorted(maps.Keys(ms.strangers)) {
		strangers = append(strangers, ms.strangers[id])
	}
	return strangers, company
}

// Strangers describes the nodes that this one has just met and stays apart from: those of other clusters or of old releases.
func (n *Node) Strangers() (described []string) {
	strangers, _ := n.meetings.recent()
	for _, s := range strangers {
		text := fmt.Sprintf("%s, and this one to %s: they stay apart", s, n.ClusterID())
		if s.Empty {
			text += "; that cluster never had an account"
		} else {
			text += "; keep both data folders, and stop the node that is in the wrong cluster"
		}
		described = append(described, text)
	}
	return append(described, n.meetings.olderNodes()...)
}

// weigh returns why this node has to end because of another cluster; nil: it stays.
func (ms *meetings) weigh() error {
	n := ms.node
	strangers, company := ms.recent()
	own, dir := n.ClusterID(), n.cfg.DataDir
	for _, s := range strangers {
		switch {
		case slices.ContainsFunc(strangers, func(other *stranger) bool { return other.Cluster == s.Cluster && other.Empty }):
		case ms.knownEmpty():
			return ms.yield(s.Cluster)
		case company || n.fit.clock.alone.Load():
		case s.Predecessor == shortID(own):
			return fmt.Errorf("data folder %s belongs to cluster %s, but %s, which was restored or recovered from it: "+
				"if that cluster replaces this one, set this folder aside, and start the node with an empty one; "+
				"if it is only a trial, stop it, and start this node again", dir, own, s)
		case s.Ready:
			return fmt.Errorf("data folder %s belongs to cluster %s, but %s, and both may have accounts: "+
				"keep both data folders, and check --data-dir and --join of both nodes", dir, own, s)
		}
	}
	return nil
}

// yield marks the data folder, so that the node doesn't start on it again.
func (ms *meetings) yield(to string) error {
	n := ms.node
	n.mu.Lock()
	defer n.mu.Unlock()
	n.identity.YieldedTo = to
	return errors.Join(errYielded(n.cfg.DataDir, &n.identity), n.storeIdentity(n.identity))
}

func errYielded(dir string, id *identity) error {
	return fmt.Errorf("data folder %s belongs to cluster %s, which never had an account and has yielded to cluster %s: "+
		"to join that one, set this folder aside, and start the node with an empty one, with --join and without --bootstrap-expect 1",
		dir, id.ClusterID, id.YieldedTo)
}

// watch ends the node if another cluster calls for that, and otherwise warns of it now and then.
func (ms *meetings) watch() {
	n := ms.node
	if err := ms.weigh(); err != nil {
		n.fail(err)
		return
	}
	if time.Since(ms.warned) <= lonelyWarning {
		return
	}
	for _, text := range n.Strangers() {
		ms.warned = time.Now()
		n.log.Warn(text)
	}
}
