package manage

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

// newInviteOwnerCommand returns the command for a "tenant" or "vendor".
func newInviteOwnerCommand(kind, example string) *cobra.Command {
	op := &operator{}
	cmd := &cobra.Command{
		Use:   "invite-owner ID EMAIL",
		Short: "Invite the owner of a " + kind + " that nobody has logged in to",
		Long: `Emails an invitation to become the ` + kind + `'s owner, and withdraws earlier ones. Use it
to correct an address, or if a link has expired. Once somebody has accepted an invitation,
the command fails: the owner invites further users.
` + operatorEnvironment,
		Example: "  cloudlicenses " + kind + " invite-owner " + example,
		Args:    cmdutil.ExactArgs(2, "the "+kind+"'s ID and the owner's email address"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := op.connect(); err != nil {
				return err
			}
			invite := op.InviteTenantOwner
			if kind == "vendor" {
				invite = op.InviteVendorOwner
			}
			invited, err := invite(cmd.Context(), args[0], mgmt.NewOwner{Email: args[1]})
			if err != nil {
				return err
			}
			warnOfWaitingMail(cmd, invited)
			if op.output == cmdutil.OutputJSON {
				return cmdutil.PrintJSON(cmd.OutOrStdout(), invited)
			}
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "%s is invited.\n", invited.Email)
			return err
		},
	}
	op.addTo(cmd)
	return cmd
}

func warnOfWaitingMail(cmd *cobra.Command, invited mgmt.InvitedOwner) {
	if invited.Waits {
		cmd.PrintErrf("Warning: the invitation to %s waits, because the node has no way to send email. Set --smtp-addr on every node.\n", invited.Email)
	}
}
