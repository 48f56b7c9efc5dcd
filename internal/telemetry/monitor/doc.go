// Package monitor remembers what a node has answered, and tells incidents from that and from what nodes have
// observed. It is all in memory: the operators' portal needs no Prometheus, and no quorum either.
package monitor
