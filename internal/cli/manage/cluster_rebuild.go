package manage

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

func newClusterRebuildCommand() *cobra.Command {
	op := &operator{}
	var only int64
	var wait time.Duration
	cmd := &cobra.Command{
		Use:   "rebuild NODE",
		Short: "Replace a node's replicas with copies of healthy ones",
		Long: `Rebuilds the replicas of a running node one at a time, the damaged ones first. For each,
a healthy leader checks its own files. The replica then gives up its vote, is deleted,
copies the leader's state, and votes again. The node goes on serving requests.

A replica that its group can't do without is left as it is.
` + operatorEnvironment,
		Example: `  cloudlicenses cluster rebuild n2
  cloudlicenses cluster rebuild n2 --group 3`,
		Args: cmdutil.ExactArgs(1, "the ID of a node"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := op.connect(); err != nil {
				return err
			}
			status, err := op.status(cmd.Context())
			if err != nil {
				return err
			}
			groups := status.groupsAt(args[0])
			if len(groups) == 0 {
				return fmt.Errorf("there is no node %s", args[0])
			}
			if cmd.Flags().Changed("group") {
				groups = []int64{only}
			}
			var done []string
			for _, group := range groups {
				if err := op.rebuild(cmd.Context(), args[0], group, wait, progressOf(cmd)); err != nil {
					return err
				}
				done = append(done, number(group))
			}
			if op.output == cmdutil.OutputJSON {
				return cmdutil.PrintJSON(cmd.OutOrStdout(), map[string]any{"node": args[0], "groups": groups})
			}
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "%s has rebuilt %s.\n", args[0], groupList(done))
			return err
		},
	}
	op.addTo(cmd)
	cmd.Flags().Int64Var(&only, "group", 0, "rebuild only this group; 0 is the directory")
	cmd.Flags().DurationVar(&wait, "wait", time.Hour, "how long to wait for each step")
	return cmd
}

// groupsAt returns the groups that have a replica on a node, first those where it is damaged.
func (s *clusterStatus) groupsAt(node string) []int64 {
	var damaged, others []int64
	for _, g := range s.Groups {
		switch at := slices.IndexFunc(g.Replicas, func(r mgmt.Replica) bool { return r.Node == node }); {
		case at < 0:
		case g.Replicas[at].Damage != "":
			damaged = append(damaged, g.ID)
		default:
			others = append(others, g.ID)
		}
	}
	return append(damaged, others...)
}

// rebuild rebuilds one replica, and returns once it is back in service.
func (o *operator) rebuild(ctx context.Context, node string, group int64, wait time.Duration, tell func(string) string) error {
	err := o.await(ctx, min(wait, operatorPatience), func(s *clusterStatus) string {
		if slices.ContainsFunc(s.Groups, func(g mgmt.Group) bool { return g.ID == group && g.Leader == nil }) {
			return fmt.Sprintf("group %d has no leader to copy from: start the missing nodes; if most replicas have halted, see 'cluster recover --help'", group)
		}
		return ""
	})
	if err != nil {
		return err
	}
	attempt := func(ctx context.Context) (mgmt.RebuildState, error) {
		return o.RebuildReplica(ctx, mgmt.Rebuild{Node: node, Group: group})
	}
	err = awaitReply(ctx, attempt, wait, func(r mgmt.RebuildState) string {
		if r.WaitsFor == "" {
			return ""
		}
		return tell(fmt.Sprintf("group %d waits for %s", group, r.WaitsFor))
	})
	if err != nil {
		return err
	}
	return o.await(ctx, wait, func(s *clusterStatus) string {
		back := func(r mgmt.Replica) bool {
			return r.Node == node && r.Role != "unknown" && r.AppliedIndex > 0 && !r.Joining
		}
		if slices.ContainsFunc(s.Groups, func(g mgmt.Group) bool { return g.ID == group && slices.ContainsFunc(g.Replicas, back) }) {
			return ""
		}
		return tell(fmt.Sprintf("%s is copying group %d", node, group))
	})
}

// damage says which replicas of a group are damaged, with %s in place of its name; empty: none.
func damage(g *mgmt.Group) string {
	var nodes, missing []string
	healthy := false
	for _, r := range g.Replicas {
		switch {
		case r.Damage != "":
			nodes = append(nodes, r.Node)
		case r.Role == "unknown":
			missing = append(missing, r.Node)
		case r.Role != "learner":
			healthy = true
		}
	}
	if len(nodes) == 0 {
		return ""
	}
	text := "Damaged: %s on " + strings.Join(nodes, ", ") + ". "
	if g.Leader == nil {
		text += "Its tenants can't check out. "
	}
	switch {
	case len(missing) > 0:
		return text + "Keep all data folders, and start " + strings.Join(missing, ", ") + ". Then run 'cluster rebuild " + nodes[0] + "'."
	case healthy && g.Leader != nil:
		return text + "Run 'cluster rebuild " + nodes[0] + "'."
	}
	return text + "Keep all data folders, and see the runbook CloudlicensesReplicaDamaged."
}
