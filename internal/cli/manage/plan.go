package manage

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// NewPlanCommand returns the command `plan`.
func NewPlanCommand() *cobra.Command {
	return cmdutil.NewGroup("plan", "Show plans",
		"Commands that show the limits and prices of plans. They connect to a node's admin\naddress. To change a tenant's plan, use 'tenant set --plan'.\n"+operatorEnvironment,
		newPlanListCommand(), newPlanShowCommand())
}

// planInfo is a plan in replies of the admin address.
type planInfo struct {
	Plan       string       `json:"plan"`
	MaxVendors *int64       `json:"max_vendors"`
	MaxSeats   *int64       `json:"max_seats"`
	Price      *json.Number `json:"price_monthly"`
	Currency   string       `json:"currency"`
	Support    string       `json:"support"`
}

// planPage is the reply to GET /v1/plans.
type planPage struct {
	Items []planInfo `json:"items"`
}

func planTable(plans ...planInfo) *cmdutil.Table {
	t := &cmdutil.Table{Header: []string{"PLAN", "VENDORS", "SEATS", "PER MONTH", "SUPPORT"}}
	for _, p := range plans {
		price := "custom"
		if p.Price != nil {
			price = p.Price.String() + " " + p.Currency
		}
		t.Add(p.Plan, limitText(p.MaxVendors), limitText(p.MaxSeats), price, p.Support)
	}
	return t
}

func limitText(limit *int64) string {
	if limit == nil {
		return "unlimited"
	}
	return fmt.Sprint(*limit)
}

func newPlanListCommand() *cobra.Command {
	op := &operator{}
	cmd := &cobra.Command{
		Use:     "list",
		Short:   "List all plans",
		Long:    "Lists all plans, smallest first.\n" + operatorEnvironment,
		Example: `  cloudlicenses plan list`,
		Args:    cmdutil.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			page, err := readPlans(cmd, op)
			if err != nil {
				return err
			}
			if op.output == cmdutil.OutputJSON {
				return cmdutil.PrintJSON(cmd.OutOrStdout(), page.Items)
			}
			return planTable(page.Items...).Print(cmd.OutOrStdout())
		},
	}
	op.addTo(cmd)
	return cmd
}

func newPlanShowCommand() *cobra.Command {
	op := &operator{}
	cmd := &cobra.Command{
		Use:     "show PLAN",
		Short:   "Show a plan",
		Long:    "Shows the limits and the price of a plan.\n" + operatorEnvironment,
		Example: `  cloudlicenses plan show startup`,
		Args:    cmdutil.ExactArgs(1, "the plan's name"),
		RunE: func(cmd *cobra.Command, args []string) error {
			page, err := readPlans(cmd, op)
			if err != nil {
				return err
			}
			for _, p := range page.Items {
				if p.Plan != args[0] {
					continue
				}
				if op.output == cmdutil.OutputJSON {
					return cmdutil.PrintJSON(cmd.OutOrStdout(), p)
				}
				return planTable(p).Print(cmd.OutOrStdout())
			}
			return cmdutil.Usagef("unknown plan %q: want one of %s", args[0], strings.Join(core.PlanNames(), ", "))
		},
	}
	op.addTo(cmd)
	return cmd
}

func readPlans(cmd *cobra.Command, op *operator) (planPage, error) {
	var page planPage
	if err := op.connect(); err != nil {
		return page, err
	}
	return page, op.call(cmd.Context(), http.MethodGet, "/v1/plans", nil, &page)
}
