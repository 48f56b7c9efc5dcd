package manage

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

// newResetFactorCommand returns the command for users of a "tenant" or "vendor".
func newResetFactorCommand(kind, example string) *cobra.Command {
	op := &operator{}
	cmd := &cobra.Command{
		Use:   "reset-factor ID EMAIL",
		Short: "Remove the second factor of a user who has lost it",
		Long: `Removes the second factor of a user, who can then log in with the password alone and
set up a new one. This is for an owner whom no other owner can help. Make sure first
that the request comes from the person: the user gets an email, and the ` + kind + `'s audit
log records it.
` + operatorEnvironment,
		Example: "  cloudlicenses " + kind + " reset-factor " + example,
		Args:    cmdutil.ExactArgs(2, "the "+kind+"'s ID and the user's email address"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := op.connect(); err != nil {
				return err
			}
			reset := op.ResetTenantTOTP
			if kind == "vendor" {
				reset = op.ResetVendorTOTP
			}
			user, err := reset(cmd.Context(), args[0], mgmt.TOTPReset{Email: args[1]})
			if err != nil {
				return err
			}
			if op.output == cmdutil.OutputJSON {
				return cmdutil.PrintJSON(cmd.OutOrStdout(), user)
			}
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "%s can log in without a second factor.\n", args[1])
			return err
		},
	}
	op.addTo(cmd)
	return cmd
}
