package manage

import (
	"cmp"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

// NewVendorCommand returns the command `vendor`.
func NewVendorCommand() *cobra.Command {
	return cmdutil.NewGroup("vendor", "Create, change and show vendors",
		"Commands for software vendors. They connect to a node's admin address.\n"+operatorEnvironment,
		newVendorCreateCommand(), newVendorListCommand(), newVendorShowCommand(), newVendorSetCommand(),
		newInviteOwnerCommand("vendor", "vector-de ann@vector.com"), newResetFactorCommand("vendor", "vector-de ann@vector.com"), newRotateDataKeyCommand("vendor", "vector-de"))
}

func vendorTable(vendors ...mgmt.Vendor) *cmdutil.Table {
	t := &cmdutil.Table{Header: []string{"VENDOR", "NAME", "LICENSE PREFIX", "REGION", "STATUS", "CREATED"}}
	for _, v := range vendors {
		t.Add(v.ID, v.Name, v.LicensePrefix, v.Region, v.Status, mgmt.Value(v.CreatedAt))
	}
	return t
}

func newVendorCreateCommand() *cobra.Command {
	op := &operator{}
	var id, name, region, prefix, owner string
	var withKey bool
	cmd := &cobra.Command{
		Use:   "create",
		Short: "Create a vendor",
		Long: `Creates a vendor: a company that licenses its software to tenants. The vendor's ID
and license prefix are reserved for it. The IDs of its licenses have the form
lic-<prefix>-<tenant>-<year>-<nnn>. For 'tenant create --license', you don't need to
create a vendor: it uses the operator's own.

--owner-email invites the vendor's owner, who can then sell licenses in the portal and
invite other users. Without an owner, nobody can log in.

--with-key also creates an API key and prints it. The key is not shown again. The
vendor's CRM uses it to access the API and to create further keys. A vendor with
an owner doesn't need it, because its users can create keys.

If the vendor already exists with the same attributes, the command prints it.
--with-key then creates another key, and an owner who hasn't accepted gets a new link.
If the attributes differ, the command fails.
` + operatorEnvironment,
		Example: `  cloudlicenses vendor create --id vector-de --name "Vector Informatik GmbH" --license-prefix vector --owner-email ann@vector.com`,
		Args:    cmdutil.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if id == "" {
				return cmdutil.Usagef("--id is missing: set the vendor's ID")
			}
			if err := op.connect(); err != nil {
				return err
			}
			v, err := op.CreateVendor(cmd.Context(), mgmt.NewVendor{
				ID: id, Name: new(cmp.Or(name, id)), Region: mgmt.Optional(region), LicensePrefix: mgmt.Optional(prefix), WithKey: mgmt.Optional(withKey),
				OwnerEmail: mgmt.Optional(owner),
			})
			if err != nil {
				return err
			}
			warnOfWaitingMail(cmd, v.InvitedOwner)
			return op.printVendor(cmd, v)
		},
	}
	op.addTo(cmd)
	cmd.Flags().StringVar(&id, "id", "", "vendor ID (required)")
	cmd.Flags().StringVar(&name, "name", "", "vendor name (default: the ID)")
	cmd.Flags().StringVar(&region, "region", "", "region that stores the vendor's account (default: the node's region)")
	cmd.Flags().StringVar(&prefix, "license-prefix", "", "prefix of the vendor's license IDs: a–z and 0–9 (default: the vendor ID up to its first hyphen)")
	cmd.Flags().StringVar(&owner, "owner-email", "", "email address of the vendor's owner, who gets an invitation (default: none)")
	cmd.Flags().BoolVar(&withKey, "with-key", false, "create an API key for the vendor and print it")
	return cmd
}

func newVendorListCommand() *cobra.Command {
	op := &operator{}
	cmd := &cobra.Command{
		Use:     "list",
		Short:   "List all vendors",
		Long:    "Lists all vendors.\n" + operatorEnvironment,
		Example: `  cloudlicenses vendor list`,
		Args:    cmdutil.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := op.connect(); err != nil {
				return err
			}
			vendors, err := mgmt.All(op.ListVendors(cmd.Context()))
			if err != nil {
				return err
			}
			if op.output == cmdutil.OutputJSON {
				return cmdutil.PrintJSON(cmd.OutOrStdout(), vendors)
			}
			return vendorTable(vendors...).Print(cmd.OutOrStdout())
		},
	}
	op.addTo(cmd)
	return cmd
}

func newVendorShowCommand() *cobra.Command {
	op := &operator{}
	cmd := &cobra.Command{
		Use:     "show ID",
		Short:   "Show a vendor",
		Long:    "Shows a vendor. With --output json, this includes the group that stores its account.\n" + operatorEnvironment,
		Example: `  cloudlicenses vendor show vector-de`,
		Args:    cmdutil.ExactArgs(1, "the vendor's ID"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := op.connect(); err != nil {
				return err
			}
			v, err := op.ShowVendor(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			return op.printVendor(cmd, v)
		},
	}
	op.addTo(cmd)
	return cmd
}

func newVendorSetCommand() *cobra.Command {
	op := &operator{}
	var name, status string
	trusted := false
	cmd := &cobra.Command{
		Use:   "set ID",
		Short: "Change a vendor's name or status, or vouch for it",
		Long: `Changes a vendor's name or status. While a vendor is suspended, its API keys and
sessions do not work. Its licenses continue, except that those of tenants that haven't
accepted the vendor yet are revoked.

Tenants have to accept a vendor that signed up by itself before its licenses count,
unless an operator vouches for it by --trusted.
` + operatorEnvironment,
		Example: `  cloudlicenses vendor set vector-de --status suspended`,
		Args:    cmdutil.ExactArgs(1, "the vendor's ID"),
		RunE: func(cmd *cobra.Command, args []string) error {
			change := mgmt.VendorChange{Name: mgmt.Optional(name), Status: status}
			if cmd.Flags().Changed("trusted") {
				change.Trusted = &trusted
			}
			if change == (mgmt.VendorChange{}) {
				return cmdutil.Usagef("nothing to change: set --name, --status or --trusted")
			}
			if err := op.connect(); err != nil {
				return err
			}
			v, err := op.SetVendor(cmd.Context(), args[0], change)
			if err != nil {
				return err
			}
			return op.printVendor(cmd, v)
		},
	}
	op.addTo(cmd)
	cmd.Flags().StringVar(&name, "name", "", "new name")
	cmd.Flags().StringVar(&status, "status", "", "status: active or suspended")
	cmd.Flags().BoolVar(&trusted, "trusted", false, "tenants need not accept the vendor")
	return cmd
}

func (o *operator) printVendor(cmd *cobra.Command, v mgmt.Vendor) error {
	if o.output == cmdutil.OutputJSON {
		return cmdutil.PrintJSON(cmd.OutOrStdout(), v)
	}
	if err := vendorTable(v).Print(cmd.OutOrStdout()); err != nil || v.APIKey == "" {
		return err
	}
	_, err := fmt.Fprintln(cmd.OutOrStdout(), "API key:", v.APIKey)
	return err
}
