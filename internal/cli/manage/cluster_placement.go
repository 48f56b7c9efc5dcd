package manage

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
)

const placementPath = "/v1/cluster/placement?consistency=linearizable"

// placementView is the reply to GET /v1/cluster/placement.
type placementView struct {
	Revision uint64        `json:"revision"`
	Groups   []placedGroup `json:"groups"`
	Moving   []tenantPlace `json:"moving"`
}

type placedGroup struct {
	ID      uint32   `json:"id"`
	Region  string   `json:"region"`
	Nodes   []string `json:"nodes"`
	Tenants int64    `json:"tenants"`
}

// tenantPlace is where a tenant is, and where it is going.
type tenantPlace struct {
	TenantID string `json:"tenant_id"`
	Group    uint32 `json:"group"`
	Move     *struct {
		From     uint32 `json:"from"`
		To       uint32 `json:"to"`
		Stage    string `json:"stage"`
		Attempts int64  `json:"attempts"`
		Canceled bool   `json:"canceled"`
		Since    string `json:"since"`
	} `json:"move"`
}

// progress says what the move of a tenant is at.
func (p *tenantPlace) progress() string {
	m := p.Move
	switch {
	case p.Group == m.To:
		return fmt.Sprintf("%s is in group %d; group %d has yet to delete its copy", p.TenantID, m.To, m.From)
	case m.Canceled:
		return fmt.Sprintf("%s stays in group %d; group %d has yet to delete its copy", p.TenantID, m.From, m.To)
	case m.Stage == "copying":
		return fmt.Sprintf("%s is being copied from group %d to group %d (attempt %d)", p.TenantID, m.From, m.To, m.Attempts)
	case m.Attempts > 0:
		return fmt.Sprintf("%s is still in group %d: attempt %d to copy it to group %d failed", p.TenantID, m.From, m.Attempts, m.To)
	}
	return fmt.Sprintf("%s waits for the leader of group %d to copy it to group %d", p.TenantID, m.From, m.To)
}

func newClusterGroupsCommand() *cobra.Command {
	op := &operator{}
	cmd := &cobra.Command{
		Use:   "groups",
		Short: "List the license groups and the tenants that move",
		Long: `Lists each license group with its region, the nodes that it belongs on and how many
tenants it has, and then the tenants that are being moved.
` + operatorEnvironment,
		Example: `  cloudlicenses cluster groups`,
		Args:    cmdutil.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := op.connect(); err != nil {
				return err
			}
			var now placementView
			if err := op.call(cmd.Context(), http.MethodGet, placementPath, nil, &now); err != nil {
				return err
			}
			if op.output == cmdutil.OutputJSON {
				return cmdutil.PrintJSON(cmd.OutOrStdout(), now)
			}
			var status clusterStatus
			if err := op.call(cmd.Context(), http.MethodGet, "/v1/cluster", nil, &status); err != nil {
				return err
			}
			return now.print(cmd.OutOrStdout(), status.Nodes)
		},
	}
	op.addTo(cmd)
	return cmd
}

// print lists the groups, those that are not wholly in their regions, and the tenants that move.
func (p *placementView) print(w io.Writer, nodes []nodeStatus) error {
	groups := cmdutil.Table{Header: []string{"GROUP", "REGION", "NODES", "TENANTS"}}
	var remarks strings.Builder
	for _, g := range p.Groups {
		groups.Add(fmt.Sprint(g.ID), g.Region, strings.Join(g.Nodes, " "), fmt.Sprint(g.Tenants))
		var outside []string
		for _, n := range nodes {
			if n.Region != g.Region && slices.Contains(g.Nodes, n.ID) {
				outside = append(outside, n.ID)
			}
		}
		if len(outside) > 0 {
			fmt.Fprintf(&remarks, "Group %d has replicas outside %s: %s.\n", g.ID, g.Region, strings.Join(outside, ", "))
		}
	}
	for i := range p.Moving {
		fmt.Fprintln(&remarks, p.Moving[i].progress()+".")
	}
	if err := groups.Print(w); err != nil {
		return err
	}
	_, err := io.WriteString(w, remarks.String())
	return err
}

func newClusterAddGroupCommand() *cobra.Command {
	op := &operator{}
	var region string
	var wait time.Duration
	cmd := &cobra.Command{
		Use:   "add-group",
		Short: "Add a license group",
		Long: `Adds a license group on the nodes of a region that hold the fewest. New tenants go to the
group of their region that has the fewest; 'cluster move-tenant' brings others there.
A group can't be removed.
` + operatorEnvironment,
		Example: `  cloudlicenses cluster add-group
  cloudlicenses cluster add-group --region us-east`,
		Args: cmdutil.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := op.connect(); err != nil {
				return err
			}
			added, err := op.addGroup(cmd.Context(), region, wait)
			if err != nil {
				return err
			}
			if op.output == cmdutil.OutputJSON {
				return cmdutil.PrintJSON(cmd.OutOrStdout(), added)
			}
			if len(added.Nodes) == 1 {
				_, _ = fmt.Fprintf(cmd.ErrOrStderr(), "Its data is on one disk only. It gets more replicas once %s has three nodes.\n", added.Region)
			}
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "Group %d is ready in %s, on %s.\n", added.ID, added.Region, strings.Join(added.Nodes, ", "))
			return err
		},
	}
	op.addTo(cmd)
	cmd.Flags().StringVar(&region, "region", "", "region of the group (default: that of the node that is asked)")
	cmd.Flags().DurationVar(&wait, "wait", time.Minute, "how long to wait until the group has a leader")
	return cmd
}

// addGroup adds a group and waits for its leader. It names the id, so that a repeated request adds no other.
func (o *operator) addGroup(ctx context.Context, region string, patience time.Duration) (added placedGroup, err error) {
	var now placementView
	if err := o.call(ctx, http.MethodGet, placementPath, nil, &now); err != nil {
		return added, err
	}
	request := struct {
		ID     int    `json:"id"`
		Region string `json:"region,omitempty"`
	}{len(now.Groups) + 1, region}
	if err := o.call(ctx, http.MethodPost, "/v1/groups", &request, &added); err != nil {
		return added, err
	}
	return added, o.await(ctx, patience, func(s *clusterStatus) string {
		if slices.ContainsFunc(s.Groups, func(g groupStatus) bool { return g.ID == added.ID && g.Leader != nil }) {
			return ""
		}
		return fmt.Sprintf("group %d has been added, but has no leader yet: see 'cluster status'", added.ID)
	})
}

func newClusterMoveTenantCommand() *cobra.Command {
	op := &operator{}
	var group string
	var cancel bool
	var wait time.Duration
	cmd := &cobra.Command{
		Use:   "move-tenant TENANT",
		Short: "Move a tenant to another group",
		Long: `Moves a tenant with all its leases, charges and history to another license group of its
region. It goes on working while it is copied; at the end its requests wait for a
moment. The cluster finishes the move by itself: repeat the command to go on waiting.
` + operatorEnvironment,
		Example: `  cloudlicenses cluster move-tenant acme --to 4
  cloudlicenses cluster move-tenant acme --cancel`,
		Args: cmdutil.ExactArgs(1, "the ID of one tenant, and the group after --to"),
		RunE: func(cmd *cobra.Command, args []string) error {
			to, err := strconv.ParseUint(group, 10, 32)
			if cancel != (group == "") || !cancel && (err != nil || to == 0) {
				return cmdutil.Usagef("give either --to with the number of a license group (see 'cluster groups'), or --cancel")
			}
			if err := op.connect(); err != nil {
				return err
			}
			place, err := op.moveTenant(cmd, args[0], uint32(to), wait)
			if err != nil {
				return err
			}
			if op.output == cmdutil.OutputJSON {
				return cmdutil.PrintJSON(cmd.OutOrStdout(), place)
			}
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "%s is in group %d.\n", place.TenantID, place.Group)
			return err
		},
	}
	op.addTo(cmd)
	cmd.Flags().StringVar(&group, "to", "", "number of the license `GROUP` to move it to")
	cmd.Flags().BoolVar(&cancel, "cancel", false, "let it stay, unless it is there already")
	cmd.Flags().DurationVar(&wait, "wait", time.Hour, "how long to wait until the move is over")
	return cmd
}

// moveTenant moves a tenant or, if to is 0, cancels that. It returns where the tenant is once the move is over.
func (o *operator) moveTenant(cmd *cobra.Command, tenant string, to uint32, patience time.Duration) (place tenantPlace, err error) {
	ctx, path := cmd.Context(), "/v1/tenants/"+url.PathEscape(tenant)
	if to == 0 {
		err = o.call(ctx, http.MethodDelete, path+"/move", nil, &place)
	} else {
		err = o.call(ctx, http.MethodPost, path+"/move", map[string]uint32{"group": to}, &place)
	}
	if err != nil || place.Move == nil {
		return place, err
	}
	tell := progressOf(cmd)
	err = awaitReply(ctx, o, placementPath, patience, func(now *placementView) string {
		if at := slices.IndexFunc(now.Moving, func(p tenantPlace) bool { return p.TenantID == tenant }); at >= 0 {
			return tell(now.Moving[at].progress())
		}
		return ""
	})
	if err != nil {
		return place, fmt.Errorf("%w; the cluster goes on by itself: see 'cluster status', or repeat this command at any node to go on waiting", err)
	}
	place.Move = nil
	if err := o.call(ctx, http.MethodGet, path+"?consistency=linearizable", nil, &place); err != nil {
		return place, err
	}
	if to > 0 && place.Group != to {
		return place, fmt.Errorf("%s stays in group %d: the move was canceled, or failed too often; the log of that group's leader says why", tenant, place.Group)
	}
	return place, nil
}

// progressOf returns a function that shows what a command waits for, whenever that changes. It returns its
// argument.
func progressOf(cmd *cobra.Command) func(string) string {
	shown := ""
	return func(text string) string {
		if text != shown && text != "" {
			_, _ = fmt.Fprintln(cmd.ErrOrStderr(), text+" …")
		}
		shown = text
		return text
	}
}
