package manage

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

func newClusterSkipEntryCommand() *cobra.Command {
	var dataDir string
	var group uint32
	var entry uint64
	var force bool
	cmd := &cobra.Command{
		Use:   "skip-entry",
		Short: "Let a halted group skip a log entry",
		Long: `For a group that has stopped because one log entry makes its state machine panic
on every replica. 'cluster status' names the nodes, the group and the entry.
Run this on each of those nodes' machines, then restart them one at a time.

The commands in the entry never take effect. Replicas skip it once a majority
has this approval and all others have halted at it, too. So all must be running.`,
		Example: `  cloudlicenses cluster skip-entry --data-dir /var/lib/cloudlicenses --group 2 --entry 48113`,
		Args:    cmdutil.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if dataDir == "" || entry == 0 || !cmd.Flags().Changed("group") {
				return cmdutil.Usagef("--data-dir, --group and --entry are required")
			}
			if err := cluster.ApproveSkip(dataDir, cluster.GroupID(group), entry, force); err != nil {
				return err
			}
			_, err := fmt.Fprintf(cmd.OutOrStdout(), "This node may skip entry %d of group %d. Restart it, and do the same on the other halted nodes.\n", entry, group)
			return err
		},
	}
	cmd.Flags().StringVar(&dataDir, "data-dir", "", "data folder of a node whose replica has halted")
	cmd.Flags().Uint32Var(&group, "group", 0, "the halted group; 0 is the directory")
	cmd.Flags().Uint64Var(&entry, "entry", 0, "index of the log entry")
	cmd.Flags().BoolVar(&force, "force", false, "don't wait for replicas that are down; what only they acknowledged is lost, and their data folders must be emptied")
	return cmd
}

// halts is trouble for a group with halted replicas.
func halts(g *mgmt.Group) string {
	var nodes []string
	var halt *mgmt.ReplicaHalt
	for _, r := range g.Replicas {
		if r.Halt != nil {
			nodes, halt = append(nodes, r.Node), r.Halt
		}
	}
	if halt == nil {
		return ""
	}
	where := "%s on " + strings.Join(nodes, ", ") + " (" + halt.Reason + ")."
	switch {
	case g.Leader != nil:
		return "Replica halted: " + where + " Restart the node, and see the runbook CloudlicensesReplicaHalted."
	case halt.Entry == 0:
		return "Stopped by a panic: " + where + " Its tenants can't check out. Restart these nodes one at a time."
	}
	return "Stopped by a panic: " + where + fmt.Sprintf(" Its tenants can't check out. Restart these nodes one at a time. "+
		"If they halt again, run 'cluster skip-entry --data-dir DIR --group %d --entry %d' on each and restart it.", g.ID, halt.Entry)
}
