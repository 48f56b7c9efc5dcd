package manage

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

// NewPlanCommand returns the command `plan`.
func NewPlanCommand() *cobra.Command {
	return cmdutil.NewGroup("plan", "Show plans",
		"Commands that show the limits and prices of plans. They connect to a node's admin\naddress. To change a tenant's plan, use 'tenant set --plan'.\n"+operatorEnvironment,
		newPlanListCommand(), newPlanShowCommand())
}

func planTable(plans ...mgmt.PlanOffer) *cmdutil.Table {
	t := &cmdutil.Table{Header: []string{"PLAN", "VENDORS", "SEATS", "PER MONTH", "SUPPORT"}}
	for _, p := range plans {
		price := "custom"
		if p.PriceMonthly != nil {
			price = p.PriceMonthly.String() + " " + p.Currency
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

func readPlans(cmd *cobra.Command, op *operator) (mgmt.PlanPage, error) {
	if err := op.connect(); err != nil {
		return mgmt.PlanPage{}, err
	}
	return op.ListPlans(cmd.Context())
}
