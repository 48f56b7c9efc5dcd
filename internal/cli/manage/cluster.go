package manage

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

// NewClusterCommand returns the command `cluster`.
func NewClusterCommand() *cobra.Command {
	return cmdutil.NewGroup("cluster", "Inspect and manage a cluster",
		"Commands for a running cluster. They connect to a node's admin address.\n"+operatorEnvironment,
		newClusterStatusCommand(), newClusterTopCommand(), newClusterDoctorCommand(), newClusterJoinCommand(), newClusterUpgradeCommand(), newClusterTokenCommand(),
		newClusterAuditCommand(), newClusterRotateSigningKeyCommand(), newClusterRewrapCommand(), newClusterDrainCommand(), newClusterRebalanceCommand(), newClusterRemoveCommand(),
		newClusterGroupsCommand(), newClusterAddGroupCommand(), newClusterMoveTenantCommand(), newClusterRenameRegionCommand(),
		newClusterBackupCommand(), newClusterRestoreCommand(),
		newClusterRebuildCommand(), newClusterRecoverCommand(), newClusterSkipEntryCommand())
}

// clusterStatus is a cluster as one node sees it, and what askNodes adds.
type clusterStatus struct {
	mgmt.Cluster

	unready      map[string]string   // why a node's /readyz says no
	warnings     map[string][]string // what is wrong with a node alone
	notes        []string            // worth knowing and no trouble, each with its node
	certificates map[string][]string // the warnings about a node's certificates and keys
	unreached    []string            // nodes that are ready, and silent for the node that was asked
	wrongClocks  []string            // the nodes that lead nothing because of theirs
	since        map[string]string   // since when something is as it is, such as "node n3 dead"
}

func (o *operator) status(ctx context.Context) (*clusterStatus, error) {
	cluster, err := o.Cluster(ctx)
	return &clusterStatus{Cluster: cluster}, err
}

// statusNow is status for the commands of an outage, which don't wait for a node that can't answer.
func (o *operator) statusNow(ctx context.Context) (*clusterStatus, error) {
	now := *o
	now.Intercept = unlessUnready
	return now.status(ctx)
}

func newClusterStatusCommand() *cobra.Command {
	op := &operator{}
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show nodes, groups, leaders and replicas",
		Long:  "Says what is wrong and what to do about it, and shows the nodes and every group with its\nleader and replicas.\nThe table output also lists mails and webhooks that are pending or have failed.\n" + operatorEnvironment,
		Example: `  CLOUDLICENSES_ADMIN_TOKEN=$(cat data/n1/admin.token) cloudlicenses cluster status --admin http://127.0.0.1:8081
  cloudlicenses cluster status --admin-token-file data/n1/admin.token --output json`,
		Args: cmdutil.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := op.connect(); err != nil {
				return err
			}
			status, err := op.statusNow(cmd.Context())
			if err != nil {
				return err
			}
			if op.output == cmdutil.OutputJSON {
				return cmdutil.PrintJSON(cmd.OutOrStdout(), status)
			}
			status.askNodes(cmd.Context(), op)
			if err := status.print(cmd); err != nil {
				return err
			}
			patience := operatorTimeout
			if len(status.unready) > 0 || slices.ContainsFunc(status.Groups, func(g mgmt.Group) bool { return g.Leader == nil }) {
				patience = nodePatience
			}
			ctx, cancel := context.WithTimeout(cmd.Context(), patience)
			defer cancel()
			left, err := op.local().Outbox(ctx)
			if err != nil {
				if ctx.Err() != nil {
					err = errors.New("a group doesn't answer")
				}
				_, err = fmt.Fprintf(cmd.ErrOrStderr(), "\nThe outbox can't be read: %v\n", err)
				return err
			}
			return printOutbox(cmd.OutOrStdout(), left)
		},
	}
	op.addTo(cmd)
	return cmd
}

func (s *clusterStatus) print(cmd *cobra.Command) error {
	if _, err := fmt.Fprintln(cmd.OutOrStdout(), strings.Join(append(s.troubles(), s.allNotes()...), "\n")+"\n"); err != nil {
		return err
	}
	nodes := cmdutil.Table{Header: []string{"NODE", "STATE", "HTTP", "REGION", "ZONE", "VERSION"}}
	for _, n := range s.Nodes {
		state := n.State
		if n.Leaves {
			state += ", leaves"
		}
		nodes.Add(n.ID, state, n.HTTP, n.Region, n.Zone, n.Version)
	}
	if err := nodes.Print(cmd.OutOrStdout()); err != nil {
		return err
	}
	groups := cmdutil.Table{Header: []string{"GROUP", "KIND", "LEADER", "TERM", "COMMIT", "REPLICAS (applied)"}}
	for _, g := range s.Groups {
		replicas := make([]string, len(g.Replicas))
		for i, r := range g.Replicas {
			if r.Halt != nil {
				r.Role = "halted"
			}
			replicas[i] = fmt.Sprintf("%s:%s(%d)", r.Node, r.Role, r.AppliedIndex)
		}
		groups.Add(number(g.ID), g.Kind, mgmt.Value(g.Leader), number(g.Term), number(g.CommitIndex), strings.Join(replicas, " "))
	}
	if _, err := fmt.Fprintln(cmd.OutOrStdout()); err != nil {
		return err
	}
	return groups.Print(cmd.OutOrStdout())
}

func number(n int64) string { return strconv.FormatInt(n, 10) }

// printOutbox lists what is pending or has failed; it prints nothing if everything was delivered.
func printOutbox(w io.Writer, s mgmt.Outbox) error {
	left := cmdutil.Table{Header: []string{"OUTBOX OF GROUP", "MAILS", "WEBHOOKS", "OLDEST", "FAILED MAILS", "FAILED WEBHOOKS"}}
	for _, g := range s.Groups {
		if g.Pending == (mgmt.OutboxCounts{}) && g.Dead == (mgmt.OutboxCounts{}) {
			continue
		}
		left.Add(number(g.ID), number(g.Pending.Mails), number(g.Pending.Webhooks), mgmt.Value(g.OldestAt), number(g.Dead.Mails), number(g.Dead.Webhooks))
	}
	if len(left.Rows) == 0 {
		return nil
	}
	if _, err := fmt.Fprintln(w); err != nil {
		return err
	}
	return left.Print(w)
}

func newClusterJoinCommand() *cobra.Command {
	op := &operator{}
	cmd := &cobra.Command{
		Use:   "join ADDR [ADDR…]",
		Short: "Join a node to other nodes",
		Long: `Joins the node at --admin to other nodes by their gossip addresses, as
'server --join' does at startup.
` + operatorEnvironment,
		Example: `  cloudlicenses cluster join 10.0.0.2:7001 10.0.0.3:7001 --admin http://10.0.0.1:8081`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				return cmdutil.Usagef("specify at least one gossip address (host:port) to join")
			}
			for _, a := range args {
				if _, _, err := cmdutil.SplitAddress(a); err != nil {
					return cmdutil.Usagef("%q: %w", a, err)
				}
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := op.connect(); err != nil {
				return err
			}
			op.Intercept = unlessUnready
			reply, err := op.JoinCluster(cmd.Context(), mgmt.Join{Addresses: args})
			if err != nil {
				return err
			}
			if op.output == cmdutil.OutputJSON {
				return cmdutil.PrintJSON(cmd.OutOrStdout(), reply)
			}
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "%d of %d addresses answered.\n", reply.Joined, len(args))
			return err
		},
	}
	op.addTo(cmd)
	return cmd
}
