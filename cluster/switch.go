package cluster

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// A cluster serves only in Config.OldestFormat or later. Its nodes open older data, and switch it once all of them
// are there. A node that doesn't know that format is no member and gets no calls, so there is no rolling upgrade from it.

var errUnswitched = errors.New("the cluster has not switched its data yet: run 'cluster status' at a node that has its data")

// Switch is what a cluster with older data has to do before it serves.
type Switch struct {
	From, To uint8
	// Missing are the nodes that it waits for: they are away, or run a release that doesn't know the format To.
	Missing []string
}

func (s *Switch) String() string {
	text := fmt.Sprintf("the data is in format %d, and the cluster serves once it has switched to format %d", s.From, s.To)
	if len(s.Missing) == 0 {
		return text
	}
	return fmt.Sprintf("%s, for which it waits for %s: start all nodes with this release, or run 'cluster upgrade --finish' if those are gone for good",
		text, strings.Join(s.Missing, ", "))
}

// AwaitedSwitch returns nil if the data needs no switch, and until this node has opened its directory.
func (n *Node) AwaitedSwitch() *Switch {
	if n.directory.Load() == nil {
		return nil
	}
	own := n.Format()
	n.mu.Lock()
	defer n.mu.Unlock()
	if used := max(own, n.announcedFormat(n.placed)); used < n.cfg.OldestFormat {
		return &Switch{From: used, To: n.cfg.OldestFormat, Missing: n.missingNodes()}
	}
	return nil
}

// announcedFormat returns the format that a cluster is known to have reached, also to a node whose replica is new or
// behind. Nodes that are starting announce format 1. The caller holds n.mu.
func (n *Node) announcedFormat(p *placement) uint8 {
	used := p.Format
	for _, m := range n.members {
		used = max(used, m.meta.Used)
	}
	return used
}

// refuseOlder reports whether a node is too old to be a member, and remembers it while it runs. The caller holds n.mu.
func (ms *meetings) refuseOlder(id string, m *meta, left bool) bool {
	delete(ms.older, id)
	if m.Format >= ms.node.cfg.OldestFormat {
		return false
	}
	if known := ms.node.members[id]; known != nil { // it has gone back to that release
		known.gone = true
	}
	if !left {
		ms.older[id] = *m
	}
	return true
}

// olderNodes describes the nodes that refuseOlder remembers.
func (ms *meetings) olderNodes() (described []string) {
	n := ms.node
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(ms.older)) {
		described = append(described, fmt.Sprintf("node %q at %s runs an older release (%s), which doesn't know format %d, so this node can't work with it: "+
			"stop all nodes, then start all with this release", id, ms.older[id].Raft, ms.older[id].Version, n.cfg.OldestFormat))
	}
	return described
}
