package manage

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

// NewBillingCommand returns the command `billing`.
func NewBillingCommand() *cobra.Command {
	return cmdutil.NewGroup("billing", "Show the platform's revenue, and set its fees and share",
		"Commands for the platform's revenue: plan fees, and its share of vendors' overage\nrevenue. They connect to a node's admin address.\n"+operatorEnvironment,
		newRevenueShareCommand(), newPlanFeesCommand(), newSetShareCommand(), newSetFeeCommand())
}

// periodFlag is the value of --period.
type periodFlag string

func (p *periodFlag) addTo(fs *pflag.FlagSet) {
	fs.StringVar((*string)(p), "period", "", "month of the statement, such as 2025-11 (default: the current month)")
}

func (p periodFlag) check() error {
	if _, err := time.Parse("2006-01", string(p)); err != nil && p != "" {
		return cmdutil.Usagef("--period %q: want a month such as 2025-11", string(p))
	}
	return nil
}

func percent(basisPoints int64) string {
	return fmt.Sprintf("%d.%02d %%", basisPoints/100, basisPoints%100)
}

func newRevenueShareCommand() *cobra.Command {
	op, period := &operator{}, periodFlag("")
	cmd := &cobra.Command{
		Use:   "revenue-share",
		Short: "Show the platform's share of a month's overage revenue",
		Long:  "Shows the platform's share of a month's overage revenue by vendor, with a total for\neach currency.\n" + operatorEnvironment,
		Example: `  cloudlicenses billing revenue-share --period $(date -u +%Y-%m)
  cloudlicenses billing revenue-share --output json`,
		Args: cmdutil.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := period.check(); err != nil {
				return err
			}
			if err := op.connect(); err != nil {
				return err
			}
			s, err := op.local().RevenueShare(cmd.Context(), mgmt.RevenueShareParams{Period: string(period)})
			if err != nil {
				return err
			}
			if op.output == cmdutil.OutputJSON {
				return cmdutil.PrintJSON(cmd.OutOrStdout(), s)
			}
			t := cmdutil.Table{Header: []string{"PERIOD", "VENDOR", "OVERAGE REVENUE", "RATE", "SHARE", "CURRENCY"}}
			for _, v := range s.Vendors {
				t.Add(s.Period, v.VendorID, v.OverageRevenue.String(), percent(v.BasisPoints), v.Share.String(), v.Currency)
			}
			for _, vendor := range s.Failed {
				t.Add(s.Period, vendor, "does not add up", "", "", "")
			}
			for _, total := range s.Totals {
				t.Add(s.Period, "total", "", "", total.Share.String(), total.Currency)
			}
			return t.Print(cmd.OutOrStdout())
		},
	}
	op.addTo(cmd)
	period.addTo(cmd.Flags())
	return cmd
}

func newPlanFeesCommand() *cobra.Command {
	op, period := &operator{}, periodFlag("")
	cmd := &cobra.Command{
		Use:     "statement [TENANT]",
		Short:   "Show a month's plan fees by tenant",
		Long:    "Shows a month's plan fees for all tenants or for one, with a line for each plan that a\ntenant had.\n" + operatorEnvironment,
		Example: `  cloudlicenses billing statement mercedes --period $(date -u +%Y-%m)`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 1 {
				return cmdutil.Usagef("want one tenant at most, not %s", strings.Join(args, " "))
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := period.check(); err != nil {
				return err
			}
			if err := op.connect(); err != nil {
				return err
			}
			fees, err := mgmt.All(op.PlanFees(cmd.Context(), mgmt.PlanFeesParams{Period: string(period)}))
			if err != nil {
				return err
			}
			if len(args) > 0 {
				if fees = feesOf(fees, args[0]); len(fees) == 0 {
					return fmt.Errorf("tenant %q has no plan fees in this month", args[0])
				}
			}
			if op.output == cmdutil.OutputJSON {
				return cmdutil.PrintJSON(cmd.OutOrStdout(), fees)
			}
			t := cmdutil.Table{Header: []string{"TENANT", "PLAN", "FROM", "TO", "AMOUNT", "CURRENCY"}}
			for _, f := range fees {
				for _, l := range f.Lines {
					t.Add(f.TenantID, l.Plan, l.Start, l.End, l.Amount.String(), f.Currency)
				}
				t.Add(f.TenantID, "total", "", "", f.Total.String(), f.Currency)
			}
			return t.Print(cmd.OutOrStdout())
		},
	}
	op.addTo(cmd)
	period.addTo(cmd.Flags())
	return cmd
}

func feesOf(fees []mgmt.PlanFee, tenant string) []mgmt.PlanFee {
	var of []mgmt.PlanFee
	for _, f := range fees {
		if f.TenantID == tenant {
			of = append(of, f)
		}
	}
	return of
}

func newSetShareCommand() *cobra.Command {
	op := &operator{}
	cmd := &cobra.Command{
		Use:   "set-share VENDOR PERCENT|default",
		Short: "Set the platform's share of a vendor's overage revenue",
		Long: "Sets the platform's share of a vendor's overage revenue: a percentage with up to two\ndecimals, or \"default\" for the default rate.\n" +
			operatorEnvironment,
		Example: `  cloudlicenses billing set-share vector-de 2.75`,
		Args:    cmdutil.ExactArgs(2, "the vendor's ID and the rate in percent"),
		RunE: func(cmd *cobra.Command, args []string) error {
			points, err := basisPoints(args[1])
			if err != nil {
				return err
			}
			if err := op.connect(); err != nil {
				return err
			}
			set, err := op.SetRevenueShare(cmd.Context(), args[0], mgmt.RevenueShareChange{BasisPoints: points})
			if err != nil {
				return err
			}
			if op.output == cmdutil.OutputJSON {
				return cmdutil.PrintJSON(cmd.OutOrStdout(), set)
			}
			rate := defaultRate
			if set.BasisPoints != 0 {
				rate = percent(set.BasisPoints)
			}
			t := cmdutil.Table{Header: []string{"VENDOR", "RATE"}}
			t.Add(set.VendorID, rate)
			return t.Print(cmd.OutOrStdout())
		},
	}
	op.addTo(cmd)
	return cmd
}

func newSetFeeCommand() *cobra.Command {
	op := &operator{}
	cmd := &cobra.Command{
		Use:   "set-fee TENANT AMOUNT",
		Short: "Set a tenant's monthly fee for the enterprise plan",
		Long: "Sets a tenant's monthly fee for the enterprise plan, in USD before tax. It applies from\ntoday, or from next month if it is higher. " +
			"The tenant is told by mail.\n" + operatorEnvironment,
		Example: `  cloudlicenses billing set-fee mercedes 1500`,
		Args:    cmdutil.ExactArgs(2, "the tenant's ID and the fee"),
		RunE: func(cmd *cobra.Command, args []string) error {
			amount, err := core.ParseMoney(args[1], core.PlanCurrency)
			if err != nil {
				return cmdutil.Usagef("fee %q: want an amount such as 1500 or 1499.99", args[1])
			}
			if err := op.connect(); err != nil {
				return err
			}
			set, err := op.SetEnterpriseFee(cmd.Context(), args[0], mgmt.EnterpriseFeeChange{PriceMonthly: json.Number(amount.String())})
			if err != nil {
				return err
			}
			if op.output == cmdutil.OutputJSON {
				return cmdutil.PrintJSON(cmd.OutOrStdout(), set)
			}
			fee, t := set.EnterpriseFee, cmdutil.Table{Header: []string{"TENANT", "FROM", "MONTHLY FEE", "CURRENCY"}}
			t.Add(set.TenantID, "today", fee.PriceMonthly.String(), fee.Currency)
			if fee.Next != nil {
				t.Add(set.TenantID, fee.Next.From, fee.Next.PriceMonthly.String(), fee.Currency)
			}
			return t.Print(cmd.OutOrStdout())
		},
	}
	op.addTo(cmd)
	return cmd
}

// defaultRate selects the platform's default rate for a vendor. It is a word, so that an empty
// variable in a script can't select it by accident.
const defaultRate = "default"

// basisPoints parses a percentage with at most two decimals, without using floats; 0 means the
// default rate.
func basisPoints(text string) (int64, error) {
	if text == defaultRate {
		return 0, nil
	}
	whole, decimals, _ := strings.Cut(strings.TrimSuffix(text, "%"), ".")
	points, err := strconv.ParseUint(whole+(decimals + "00")[:2], 10, 32)
	if err != nil || whole == "" || len(decimals) > 2 || points > core.MaxShareRate || points < core.MinShareRate {
		return 0, cmdutil.Usagef("rate %q: want %d to %d percent, with two decimals at most, or %s", text,
			core.MinShareRate/100, core.MaxShareRate/100, defaultRate)
	}
	return int64(points), nil
}
