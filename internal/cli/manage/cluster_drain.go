package manage

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

func newClusterDrainCommand() *cobra.Command {
	op := &operator{}
	var cancel bool
	var wait time.Duration
	cmd := &cobra.Command{
		Use:   "drain NODE",
		Short: "Prepare a node for a stop",
		Long: `Makes a node hand over the groups that it leads, and says whether the others can
do without it and without other drained nodes. A replica counts once it has caught up
and its node is ready, and each group needs one with a right clock.
The node goes on serving requests, and leads nothing until it is restarted, or until
--cancel. The exit code is 0 once it can be stopped.
` + operatorEnvironment,
		Example: `  cloudlicenses cluster drain n2 --wait 5m && ssh n2 systemctl stop cloudlicenses
  cloudlicenses cluster drain n2 --cancel`,
		Args: cmdutil.ExactArgs(1, "the ID of a node"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := op.connect(); err != nil {
				return err
			}
			warnings, err := op.drain(cmd.Context(), args[0], cancel, wait)
			if err != nil {
				return err
			}
			for _, warning := range warnings {
				cmd.PrintErrf("Warning: %s: %s.\n", args[0], warning)
			}
			text := args[0] + " leads nothing, and every group keeps a majority without it: stop it now."
			if cancel {
				text = args[0] + " may lead groups again."
			}
			if op.output == cmdutil.OutputJSON {
				return cmdutil.PrintJSON(cmd.OutOrStdout(), struct {
					Node    string `json:"node"`
					Drained bool   `json:"drained"`
				}{args[0], !cancel})
			}
			_, err = fmt.Fprintln(cmd.OutOrStdout(), text)
			return err
		},
	}
	op.addTo(cmd)
	cmd.Flags().BoolVar(&cancel, "cancel", false, "let the node lead groups again")
	cmd.Flags().DurationVar(&wait, "wait", 10*time.Second, "how long to wait until the node can be stopped")
	return cmd
}

// allowedLag is about how far a replica may be behind and count as caught up. One with a slow disk always is by a few syncs.
const allowedLag = 3 * time.Second

// drain drains a node, or cancels that. It returns once the node can be stopped, with the warnings about the
// certificates and keys that it would start with.
func (o *operator) drain(ctx context.Context, node string, cancel bool, wait time.Duration) (warnings []string, err error) {
	status, err := o.status(ctx)
	if err != nil {
		return nil, err
	}
	at := slices.IndexFunc(status.Nodes, func(n mgmt.Node) bool { return n.ID == node && n.Admin != "" })
	if at < 0 {
		return nil, fmt.Errorf("there is no node %s", node)
	}
	its := *o
	its.URL = status.Nodes[at].Admin
	if _, err := its.Drain(ctx, mgmt.Drain{Cancel: &cancel}); err != nil {
		if state := status.Nodes[at].State; state != "alive" {
			return nil, fmt.Errorf("can't reach %s, whose state is %q: %w", node, state, err)
		}
		return nil, fmt.Errorf("node %s: %w", node, err)
	}
	if cancel {
		return nil, nil
	}
	asOf, led := time.Now(), ledGroups{}
	led.electing(node, status)
	err = o.await(ctx, wait, func(s *clusterStatus) string {
		s.askNodes(ctx, o)
		warnings = s.certificates[node]
		lack := cmp.Or(s.needs(node, status), led.electing(node, s))
		if time.Since(asOf) > allowedLag {
			status, asOf = s, time.Now()
		}
		return lack
	})
	return warnings, err
}

// ledGroups are the groups that a node has led during its drain.
type ledGroups map[int64]bool

// electing notes the groups that a node leads, and names one that it has left without a leader; empty: there is none.
// The successor may still need the node's vote.
func (led ledGroups) electing(node string, s *clusterStatus) (lack string) {
	for _, g := range s.Groups {
		if g.Leader != nil {
			led[g.ID] = led[g.ID] || *g.Leader == node
		} else if led[g.ID] {
			lack = fmt.Sprintf("don't stop %s yet: group %d is electing a leader", node, g.ID)
		}
	}
	return lack
}

// needs says why a node can't be stopped now; empty: it can. Other drained nodes may be stopped at any moment,
// and one that isn't ready may follow its leaders and yet serve nobody.
// Under load no follower has the very latest entry, so it must have what was committed in an earlier status.
func (s *clusterStatus) needs(node string, earlier *clusterStatus) string {
	var leads, majority, clocks, behind []string
	committed := map[int64]int64{}
	for _, g := range earlier.Groups {
		committed[g.ID] = g.CommitIndex
	}
	uncounted, while := s.uncounted(node)
	for _, g := range s.Groups {
		id := number(g.ID)
		if g.Leader != nil && *g.Leader == node {
			leads = append(leads, id)
		}
		others, voters, member, clock := 0, 0, false, false
		var lagging []string
		for _, r := range g.Replicas {
			member = member || r.Node == node
			if r.Role == "learner" {
				continue
			}
			voters++
			if r.Node != node && r.Role != "unknown" && !slices.Contains(uncounted, r.Node) {
				others++
				clock = clock || !slices.Contains(s.wrongClocks, r.Node)
				if r.Behind || r.AppliedIndex < committed[g.ID] {
					lagging = append(lagging, r.Node)
				}
			}
		}
		if member && others < voters/2+1 {
			majority = append(majority, id)
		} else if member && !clock {
			clocks = append(clocks, id)
		} else if member && others-len(lagging) < voters/2+1 {
			behind = append(behind, "group "+id+" on "+strings.Join(lagging, ", "))
		}
	}
	switch {
	case len(majority) > 0:
		return fmt.Sprintf("don't stop %s%s: %s would lose the majority; 'cluster drain %[1]s --cancel' takes this drain back", node, while, groupList(majority))
	case len(clocks) > 0:
		return fmt.Sprintf("don't stop %s: %s would have no leader while the clock of %s is off; fix it, or take this drain back with 'cluster drain %[1]s --cancel'",
			node, groupList(clocks), strings.Join(slices.Sorted(slices.Values(s.wrongClocks)), " and "))
	case len(behind) > 0:
		return fmt.Sprintf("don't stop %s yet: replicas are still catching up (%s)", node, strings.Join(behind, "; "))
	case len(leads) > 0:
		return fmt.Sprintf("%s still leads %s", node, groupList(leads))
	}
	return ""
}

// uncounted returns the other nodes that a drain can't rely on, and a clause that says why.
func (s *clusterStatus) uncounted(node string) (nodes []string, while string) {
	var drained, clauses []string
	for _, n := range s.Nodes {
		switch why := s.unready[n.ID]; {
		case n.ID == node:
		case n.Drained:
			drained = append(drained, n.ID)
		case why != "":
			nodes, clauses = append(nodes, n.ID), append(clauses, n.ID+" is not ready ("+why+")")
		}
	}
	switch {
	case len(drained) == 1:
		clauses = append(clauses, drained[0]+" is drained, too")
	case len(drained) > 1:
		clauses = append(clauses, strings.Join(drained, ", ")+" are drained, too")
	}
	if len(clauses) > 0 {
		while = " while " + strings.Join(clauses, " and ")
	}
	return append(nodes, drained...), while
}
