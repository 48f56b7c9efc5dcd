package cluster

import "time"

// SetCrowded tells the other nodes whether this one has more clients than it has room or processor time for.
func (n *Node) SetCrowded(crowded bool) {
	if n.crowded.Swap(crowded) != crowded {
		n.tellMetaWithin(time.Nanosecond)
	}
}

// Crowded reports whether a member with that HTTP base URL has said so. Behind a balancer, all have the same.
func (n *Node) Crowded(url string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, m := range n.members {
		if m.meta.Crowded && !m.gone && m.meta.HTTP == url {
			return true
		}
	}
	return false
}
