package manage

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

// troubles says what is wrong with a cluster, since when, whom it hurts and what to do, a line each.
func (s *clusterStatus) troubles() []string {
	away := map[string]string{} // how nodes that don't run are described
	for _, n := range s.Nodes {
		if n.State != "alive" {
			since := cmp.Or(s.since["node "+n.ID+" "+n.State], cmp.Or(toSecond(n.Since), "before this node started"))
			away[n.ID] = fmt.Sprintf("%s (%s since %s)", n.ID, n.State, since)
		}
	}
	found := map[string][]string{} // groups, by what is wrong with them
	since := map[string]string{}   // the first of them
	odd := s.outvoted()
	for _, g := range s.Groups {
		trouble := cmp.Or(damage(&g), halts(&g), difference(&g, odd), s.unswitched(&g), weakness(&g, away, s.remedy()), s.lastRightClock(&g))
		if trouble == "" {
			continue
		}
		id := number(g.ID)
		found[trouble] = append(found[trouble], id)
		if leaderless := s.since["leader "+id+" "]; g.Leader == nil && leaderless != "" && (since[trouble] == "" || leaderless < since[trouble]) {
			since[trouble] = leaderless
		}
	}
	lines := make([]string, 0, len(found))
	for trouble, groups := range found {
		lines = append(lines, strings.Replace(trouble, "%s", groupList(groups)+sinceThen(since[trouble]), 1))
	}
	slices.Sort(lines)
	slices.Reverse(lines) // what has stopped comes first
	if len(s.unreached) > 0 {
		lines = slices.Insert(lines, 0, "The node at --admin doesn't reach nodes that run and are ready: "+strings.Join(slices.Sorted(slices.Values(s.unreached)), ", ")+
			". Don't restart them. The lines below are only its view, so ask one of them.")
	}
	for _, node := range slices.Sorted(maps.Keys(s.unready)) {
		lines = append(lines, node+" is not ready: "+s.unready[node]+".")
	}
	for _, node := range slices.Sorted(maps.Keys(s.warnings)) {
		for _, warning := range s.warnings[node] {
			lines = append(lines, node+": "+warning+".")
		}
	}
	for _, n := range s.Nodes {
		if n.Drained {
			lines = append(lines, fmt.Sprintf("%s: drained. 'cluster drain %[1]s' says whether it can be stopped; with --cancel it leads again.", n.ID))
		}
	}
	if len(lines) == 0 {
		return []string{fmt.Sprintf("All is well: nodes %d, groups %d.", len(s.Nodes), len(s.Groups))}
	}
	return lines
}

// allNotes returns what is worth knowing and no trouble, a line each. Scripts wait for "All is well", which notes leave standing.
func (s *clusterStatus) allNotes() []string {
	notes := slices.Clone(s.notes)
	for _, n := range s.Nodes {
		if n.UnsendableMails > 0 {
			notes = append(notes, fmt.Sprintf("Note: %s: it has no way to send email, and has %d waiting. Set --smtp-addr on every node.", n.ID, n.UnsendableMails))
		}
		if n.FoundsAlone && len(s.Nodes) > 1 {
			notes = append(notes, "Note: "+n.ID+": with --bootstrap-expect 1, it could found a second cluster if it lost its data folder. Remove that setting, and list all nodes in --join.")
		}
	}
	if unseen := s.unseen(); len(unseen) > 0 {
		notes = append(notes, "Note: not seen since the node at --admin started: "+strings.Join(unseen, ", ")+". If a node runs at a new address, name that with 'cluster join'.")
	}
	slices.Sort(notes)
	return notes
}

// unseen returns the nodes that have a replica of the directory, and that gossip hasn't met.
func (s *clusterStatus) unseen() (nodes []string) {
	if len(s.Groups) == 0 {
		return nil
	}
	for _, r := range s.Groups[0].Replicas {
		if r.Role == "unknown" && !slices.ContainsFunc(s.Nodes, func(n mgmt.Node) bool { return n.ID == r.Node }) {
			nodes = append(nodes, r.Node)
		}
	}
	return nodes
}

// remedy says what to do about nodes whose replicas are missing. It offers an empty folder only if the node doesn't run, and every group has a leader and no damage.
func (s *clusterStatus) remedy() string {
	switch {
	case slices.ContainsFunc(slices.Collect(maps.Keys(s.warnings)), s.silent):
		return ". Keep its data folder, and see below."
	case slices.ContainsFunc(s.Groups, func(g mgmt.Group) bool { return g.Leader == nil || damage(&g) != "" }):
		return ". Start it, and keep its data folder."
	case slices.ContainsFunc(s.alive(), s.lacksReplica):
		return ". Keep its data folder, and start it if it is stopped. If it runs, it may still be loading its groups: see its log."
	}
	return ". Start it, or a node with its ID and an empty data folder, with --join and without --bootstrap-expect 1."
}

// lacksReplica reports whether one of a node's replicas doesn't answer.
func (s *clusterStatus) lacksReplica(n mgmt.Node) bool {
	return slices.ContainsFunc(s.Groups, func(g mgmt.Group) bool {
		return slices.ContainsFunc(g.Replicas, func(r mgmt.Replica) bool { return r.Node == n.ID && r.Role == "unknown" })
	})
}

// toSecond cuts a time's fractions of a second off.
func toSecond(at string) string {
	if parsed, err := time.Parse(time.RFC3339Nano, at); err == nil {
		return parsed.UTC().Format(time.RFC3339)
	}
	return at
}

// sinceThen is for the end of a clause; empty: nobody knows.
func sinceThen(at string) string {
	if at == "" {
		return ""
	}
	return " (since " + at + ")"
}

// unswitched says if a group has no leader because the cluster has yet to switch old data, with %s in place of its name.
func (s *clusterStatus) unswitched(g *mgmt.Group) string {
	if g.Leader != nil || s.Groups[0].Leader == nil || s.Format >= int64(fsm.OldestServedFormat) {
		return ""
	}
	return "Waiting for the switch of an earlier release's data: %s. Its tenants can't check out. 'cluster upgrade' names the nodes that it waits for."
}

// weakness says what is wrong with a group, with %s in place of its name; empty: nothing.
func weakness(g *mgmt.Group, away map[string]string, remedy string) string {
	voters, learners := 0, 0
	var missing, behind []string
	for _, r := range g.Replicas {
		switch {
		case r.Role == "unknown" || away[r.Node] != "":
			missing = append(missing, cmp.Or(away[r.Node], r.Node+" (does not answer)"))
		case r.Role == "learner":
			learners++
		default:
			voters++
			if r.Behind {
				behind = append(behind, r.Node)
			}
		}
	}
	slices.Sort(missing)
	spare := voters - (len(g.Replicas)-learners)/2 - 1
	who := strings.Join(missing, ", ")
	switch {
	case g.Leader == nil && spare < 0:
		return "Without a majority: %s. Its tenants can't check out. Missing: " + who + ". Start them; if their data is lost, see 'cluster recover --help' and 'cluster restore --help'."
	case g.Leader == nil:
		return "Without a leader: %s. Its tenants can't check out. If this lasts, compare the nodes' clocks, disks and logs."
	case len(missing) > 0 && spare > 0:
		return "Short of a replica: %s. Missing: " + who + remedy
	case len(missing) > 0:
		return "One step from an outage: %s. Missing: " + who + remedy
	case len(behind) > 0:
		return "Catching up: %s on " + strings.Join(behind, ", ") + ". Stop no other node until that is done."
	case learners > 0 && spare == 0:
		return "One step from an outage: %s, until nodes that have just joined have copied the state."
	case len(g.Replicas) == 1:
		return "On one disk only: %s. If that disk fails, only a backup can bring the data back."
	case voters == 2 && learners == 0:
		return "On two nodes only: %s. If either is away, their tenants can't check out: add a third node."
	}
	return ""
}

// lastRightClock says if only one of a group's voters may lead it, with %s in place of the group's name.
func (s *clusterStatus) lastRightClock(g *mgmt.Group) string {
	var right []string
	voters := 0
	for _, r := range g.Replicas {
		if r.Role == "learner" {
			continue
		}
		if voters++; !slices.Contains(s.wrongClocks, r.Node) {
			right = append(right, r.Node)
		}
	}
	if len(right) != 1 || voters == 1 {
		return ""
	}
	return "One step from an outage: %s. Only " + right[0] + " has a clock that may lead."
}

func groupList(ids []string) string {
	if len(ids) == 1 {
		return "group " + ids[0]
	}
	return "groups " + strings.Join(ids, ", ")
}
