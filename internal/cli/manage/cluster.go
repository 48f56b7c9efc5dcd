package manage

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
)

// NewClusterCommand returns the command `cluster`.
func NewClusterCommand() *cobra.Command {
	return cmdutil.NewGroup("cluster", "Inspect and manage a cluster",
		"Commands for a running cluster. They connect to a node's admin address.\n"+operatorEnvironment,
		newClusterStatusCommand(), newClusterTopCommand(), newClusterDoctorCommand(), newClusterJoinCommand(), newClusterUpgradeCommand(), newClusterTokenCommand(),
		newClusterAuditCommand(), newClusterRotateSigningKeyCommand(), newClusterRewrapCommand(), newClusterDrainCommand(), newClusterRebalanceCommand(), newClusterRemoveCommand(),
		newClusterGroupsCommand(), newClusterAddGroupCommand(), newClusterMoveTenantCommand(),
		newClusterBackupCommand(), newClusterRestoreCommand(),
		newClusterRecoverCommand(), newClusterSkipEntryCommand())
}

// clusterStatus is the reply to GET /v1/cluster.
type clusterStatus struct {
	Format uint8         `json:"format"`
	Nodes  []nodeStatus  `json:"nodes"`
	Groups []groupStatus `json:"groups"`

	warnings map[string][]string // what is wrong with a node alone
	since    map[string]string   // since when something is as it is, such as "node n3 dead"
}

type nodeStatus struct {
	ID          string `json:"id"`
	State       string `json:"state"`
	HTTP        string `json:"http"`
	Admin       string `json:"admin,omitempty"`
	Region      string `json:"region"`
	Zone        string `json:"zone"`
	Version     string `json:"version"`
	Format      uint8  `json:"format"`
	HoldsFormat bool   `json:"holds_format"`
	Since       string `json:"since,omitempty"`
	Leaves      bool   `json:"leaves,omitempty"`
	Drained     bool   `json:"drained,omitempty"`
}

type groupStatus struct {
	ID          uint32          `json:"id"`
	Kind        string          `json:"kind"`
	Leader      *string         `json:"leader"`
	Term        uint64          `json:"term"`
	CommitIndex uint64          `json:"commit_index"`
	Replicas    []replicaStatus `json:"replicas"`
}

type replicaStatus struct {
	Node         string        `json:"node"`
	Role         string        `json:"role"`
	AppliedIndex uint64        `json:"applied_index"`
	DiffersFrom  []string      `json:"differs_from,omitempty"`
	Behind       bool          `json:"behind,omitempty"`
	Halt         *cluster.Halt `json:"halt,omitempty"`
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
			var status clusterStatus
			if err := op.call(cmd.Context(), http.MethodGet, "/v1/cluster", nil, &status); err != nil {
				return err
			}
			if op.output == cmdutil.OutputJSON {
				return cmdutil.PrintJSON(cmd.OutOrStdout(), status)
			}
			status.askNodes(cmd.Context(), op)
			if err := status.print(cmd); err != nil {
				return err
			}
			var left outboxStatus
			patience := operatorTimeout
			if slices.ContainsFunc(status.Groups, func(g groupStatus) bool { return g.Leader == nil }) {
				patience = nodePatience
			}
			ctx, cancel := context.WithTimeout(cmd.Context(), patience)
			defer cancel()
			if err := op.call(ctx, http.MethodGet, "/v1/outbox", nil, &left); err != nil {
				_, err = fmt.Fprintf(cmd.ErrOrStderr(), "\nThe outbox can't be read: %v\n", err) // a group may have no leader
				return err
			}
			return left.print(cmd.OutOrStdout())
		},
	}
	op.addTo(cmd)
	return cmd
}

func (s *clusterStatus) print(cmd *cobra.Command) error {
	if _, err := fmt.Fprintln(cmd.OutOrStdout(), strings.Join(s.troubles(), "\n")+"\n"); err != nil {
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
		leader := ""
		if g.Leader != nil {
			leader = *g.Leader
		}
		replicas := make([]string, len(g.Replicas))
		for i, r := range g.Replicas {
			if r.Halt != nil {
				r.Role = "halted"
			}
			replicas[i] = fmt.Sprintf("%s:%s(%d)", r.Node, r.Role, r.AppliedIndex)
		}
		groups.Add(strconv.FormatUint(uint64(g.ID), 10), g.Kind, leader, strconv.FormatUint(g.Term, 10),
			strconv.FormatUint(g.CommitIndex, 10), strings.Join(replicas, " "))
	}
	if _, err := fmt.Fprintln(cmd.OutOrStdout()); err != nil {
		return err
	}
	return groups.Print(cmd.OutOrStdout())
}

// outboxStatus is the reply to GET /v1/outbox.
type outboxStatus struct {
	Groups []struct {
		ID       uint32       `json:"id"`
		Pending  outboxCounts `json:"pending"`
		Dead     outboxCounts `json:"dead"`
		OldestAt *string      `json:"oldest_at"`
	} `json:"groups"`
}

type outboxCounts struct {
	Mails    int64 `json:"mails"`
	Webhooks int64 `json:"webhooks"`
}

// print lists what is pending or has failed; it prints nothing if everything was delivered.
func (s *outboxStatus) print(w io.Writer) error {
	left := cmdutil.Table{Header: []string{"OUTBOX OF GROUP", "MAILS", "WEBHOOKS", "OLDEST", "FAILED MAILS", "FAILED WEBHOOKS"}}
	for _, g := range s.Groups {
		if g.Pending == (outboxCounts{}) && g.Dead == (outboxCounts{}) {
			continue
		}
		oldest := ""
		if g.OldestAt != nil {
			oldest = *g.OldestAt
		}
		number := func(n int64) string { return strconv.FormatInt(n, 10) }
		left.Add(number(int64(g.ID)), number(g.Pending.Mails), number(g.Pending.Webhooks), oldest, number(g.Dead.Mails), number(g.Dead.Webhooks))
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
			request := struct {
				Addresses []string `json:"addresses"`
			}{args}
			var reply struct {
				Joined int `json:"joined"`
			}
			if err := op.call(cmd.Context(), http.MethodPost, "/v1/cluster/join", request, &reply); err != nil {
				return err
			}
			if op.output == cmdutil.OutputJSON {
				return cmdutil.PrintJSON(cmd.OutOrStdout(), reply)
			}
			_, err := fmt.Fprintf(cmd.OutOrStdout(), "%d of %d addresses answered.\n", reply.Joined, len(args))
			return err
		},
	}
	op.addTo(cmd)
	return cmd
}
