package cluster

import "time"

// Crowding is what the nodes tell each other of having more clients than room or processor time.
type Crowding struct{ node *Node }

// Crowding returns this node's part in it.
func (n *Node) Crowding() Crowding { return Crowding{n} }

// Tell tells the other nodes whether this one is crowded.
func (c Crowding) Tell(crowded bool) {
	if c.node.crowded.Swap(crowded) != crowded {
		c.node.tellMetaWithin(time.Nanosecond)
	}
}

// At reports whether a member with that HTTP base URL is crowded. Behind a balancer, all have the same.
func (c Crowding) At(url string) bool {
	c.node.mu.Lock()
	defer c.node.mu.Unlock()
	for _, m := range c.node.members {
		if m.meta.Crowded && !m.gone && m.meta.HTTP == url {
			return true
		}
	}
	return false
}
