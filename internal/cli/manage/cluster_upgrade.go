package manage

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

func newClusterUpgradeCommand() *cobra.Command {
	op := &operator{}
	var hold, finish bool
	cmd := &cobra.Command{
		Use:   "upgrade",
		Short: "Show, hold or finish an upgrade to a new release",
		Long: `Shows how far the upgrade of a cluster is. Replace the nodes' binary one node
at a time. Until all run the new release, any node can go back to the one
before. Shortly after the last one is replaced, the cluster starts to use what
the new release adds, and there is no way back.

With --hold the node at --admin keeps the cluster from doing so, even after a
restart, until --hold=false or --finish. With --finish the cluster does so now,
even if nodes are down or have --hold set. All running nodes must have the new release.

From a release before 1.0, stop all nodes, then start all with the new one. They serve
once all are there, or after --finish.
` + operatorEnvironment,
		Example: `  cloudlicenses cluster upgrade --admin http://10.0.0.1:8081
  cloudlicenses cluster upgrade --hold
  cloudlicenses cluster upgrade --finish`,
		Args: cmdutil.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			holds := cmd.Flags().Changed("hold")
			if holds && finish {
				return cmdutil.Usagef("use either --hold or --finish")
			}
			if err := op.connect(); err != nil {
				return err
			}
			var status clusterStatus
			var err error
			switch {
			case holds:
				status.Cluster, err = op.UpgradeCluster(cmd.Context(), mgmt.Upgrade{Hold: &hold})
			case finish:
				status.Cluster, err = op.UpgradeCluster(cmd.Context(), mgmt.Upgrade{Finish: &finish})
			default:
				status.Cluster, err = op.Cluster(cmd.Context())
			}
			if err != nil {
				return err
			}
			if op.output == cmdutil.OutputJSON {
				return cmdutil.PrintJSON(cmd.OutOrStdout(), status)
			}
			return status.printUpgrade(cmd)
		},
	}
	op.addTo(cmd)
	cmd.Flags().BoolVar(&hold, "hold", false, "keep the cluster as it is, so that nodes can go back to the release before")
	cmd.Flags().BoolVar(&finish, "finish", false, "start to use what the new release adds now")
	return cmd
}

// printUpgrade lists what each node runs, and says what the cluster waits for.
func (s *clusterStatus) printUpgrade(cmd *cobra.Command) error {
	nodes := cmdutil.Table{Header: []string{"NODE", "STATE", "VERSION", "KNOWS FORMAT", "HOLDS"}}
	newest := s.Format
	for _, n := range s.Nodes {
		newest = max(newest, n.Format)
	}
	var waiting, holding []string
	there := map[string]bool{}
	for _, n := range s.Nodes {
		there[n.ID] = true
		holds := ""
		if n.HoldsFormat {
			holds = "yes"
			holding = append(holding, n.ID)
		}
		if n.Format < newest || n.State != "alive" {
			waiting = append(waiting, n.ID)
		}
		nodes.Add(n.ID, n.State, n.Version, number(n.Format), holds)
	}
	for _, g := range s.Groups {
		for _, r := range g.Replicas {
			if !there[r.Node] {
				there[r.Node] = true
				waiting = append(waiting, r.Node)
				nodes.Add(r.Node, "unknown", "", "", "")
			}
		}
	}
	if err := nodes.Print(cmd.OutOrStdout()); err != nil {
		return err
	}
	state := fmt.Sprintf("The cluster uses format %d", s.Format)
	switch {
	case newest == s.Format && len(holding) > 0:
		state += fmt.Sprintf(", and is held there by %s.", strings.Join(holding, ", "))
	case newest == s.Format:
		state += ", the newest that its nodes know."
	case len(waiting) > 0 && len(holding) > 0:
		state += fmt.Sprintf(", held by %s. These still run the earlier release or are away: %s.", strings.Join(holding, ", "), strings.Join(waiting, ", "))
	case len(waiting) > 0:
		state += fmt.Sprintf(". It will use %d once these run the new release: %s.", newest, strings.Join(waiting, ", "))
	case len(holding) > 0:
		state += fmt.Sprintf(", held by %s. To use %d: cluster upgrade --finish", strings.Join(holding, ", "), newest)
	default:
		state += fmt.Sprintf(", and will use %d in a moment.", newest)
	}
	_, err := fmt.Fprintln(cmd.OutOrStdout(), "\n"+state)
	return err
}
