package manage

import (
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

// difference says which replicas of a group are from different times, with %s in place of its name; empty: none.
// known are nodes that were outvoted in some group: they end before all their groups have been compared.
func difference(g *mgmt.Group, known []string) string {
	var odd, pairs []string
	for i, r := range g.Replicas {
		if outvoted(g, &g.Replicas[i]) || len(r.DiffersFrom) > 0 && slices.Contains(known, r.Node) {
			odd = append(odd, r.Node)
		}
		for _, other := range r.DiffersFrom {
			if r.Node < other {
				pairs = append(pairs, r.Node+" from "+other)
			}
		}
	}
	switch {
	case len(odd) > 0:
		return "Replicas differ: %s. From another time than the majority: " + strings.Join(odd, ", ") +
			". What only it has is not in the cluster. Set its data folder aside, and start it with an empty one."
	case len(pairs) > 0:
		return "Replicas differ, and no majority agrees: %s. Data folders from different times: " + strings.Join(pairs, ", ") +
			". Start the nodes that are missing; if all are there, stop them, choose the folder to keep, and see 'cluster recover --help'."
	}
	return ""
}

// outvoted returns the nodes that a majority of some group differs from.
func (s *clusterStatus) outvoted() (nodes []string) {
	for _, g := range s.Groups {
		for i := range g.Replicas {
			if outvoted(&g, &g.Replicas[i]) {
				nodes = append(nodes, g.Replicas[i].Node)
			}
		}
	}
	return nodes
}

// outvoted reports whether most voters differ from a replica, and not from each other.
func outvoted(g *mgmt.Group, r *mgmt.Replica) bool {
	voters, against := 0, 0
	for _, other := range g.Replicas {
		if other.Role == "learner" {
			continue
		}
		voters++
		alsoDiffers := func(node string) bool { return slices.Contains(r.DiffersFrom, node) }
		if alsoDiffers(other.Node) && !slices.ContainsFunc(other.DiffersFrom, alsoDiffers) {
			against++
		}
	}
	return against > voters/2
}
