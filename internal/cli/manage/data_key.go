package manage

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

// newRotateDataKeyCommand returns the command for the accounts of a "tenant" or "vendor".
func newRotateDataKeyCommand(kind, example string) *cobra.Command {
	op := &operator{}
	var all bool
	cmd := &cobra.Command{
		Use:   "rotate-data-key [ID ...]",
		Short: "Replace the key that encrypts a " + kind + "'s data",
		Long: `Replaces the key that encrypts what nodes store for a ` + kind + `. New data is encrypted with
the new key at once. The rest follows in the background on each node, which then deletes
the old key. Meanwhile nothing is interrupted.
` + operatorEnvironment,
		Example: "  cloudlicenses " + kind + " rotate-data-key " + example + "\n  cloudlicenses " + kind + " rotate-data-key --all",
		RunE: func(cmd *cobra.Command, ids []string) error {
			if all == (len(ids) > 0) {
				return cmdutil.Usagef("name one or more %ss, or all of them by --all", kind)
			}
			if err := op.connect(); err != nil {
				return err
			}
			rotate, list := op.RotateTenantDataKey, op.tenantIDs
			if kind == "vendor" {
				rotate, list = op.RotateVendorDataKey, op.vendorIDs
			}
			if all {
				var err error
				if ids, err = list(cmd.Context()); err != nil {
					return err
				}
			}
			for _, id := range ids {
				if err := rotate(cmd.Context(), id); err != nil {
					return fmt.Errorf("%s: %w", id, err)
				}
				if op.output == cmdutil.OutputJSON {
					continue
				}
				if _, err := fmt.Fprintln(cmd.OutOrStdout(), id, "has a new data key."); err != nil {
					return err
				}
			}
			if op.output == cmdutil.OutputJSON {
				return cmdutil.PrintJSON(cmd.OutOrStdout(), ids)
			}
			return nil
		},
	}
	op.addTo(cmd)
	cmd.Flags().BoolVar(&all, "all", false, "replace the keys of all "+kind+"s")
	return cmd
}

func (o *operator) tenantIDs(ctx context.Context) ([]string, error) {
	tenants, err := mgmt.All(o.ListTenants(ctx))
	ids := make([]string, len(tenants))
	for i, t := range tenants {
		ids[i] = t.ID
	}
	return ids, err
}

func (o *operator) vendorIDs(ctx context.Context) ([]string, error) {
	vendors, err := mgmt.All(o.ListVendors(ctx))
	ids := make([]string, len(vendors))
	for i, v := range vendors {
		ids[i] = v.ID
	}
	return ids, err
}
