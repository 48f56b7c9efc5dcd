package manage

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"

	"github.com/spf13/cobra"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
)

// NewVendorCommand returns the command `vendor`.
func NewVendorCommand() *cobra.Command {
	return cmdutil.NewGroup("vendor", "Create, change and show vendors",
		"Commands for software vendors. They connect to a node's admin address.\n"+operatorEnvironment,
		newVendorCreateCommand(), newVendorListCommand(), newVendorShowCommand(), newVendorSetCommand(),
		newResetFactorCommand("vendor", "vector-de ann@vector.com"), newRotateDataKeyCommand("vendor", "vector-de"))
}

// vendorInfo is a vendor in requests to and replies of the admin address.
type vendorInfo struct {
	ID            string `json:"id"`
	Name          string `json:"name"`
	LicensePrefix string `json:"license_prefix,omitempty"` // default: chosen by the server
	Region        string `json:"region,omitempty"`         // default: the node's region
	Status        string `json:"status,omitempty"`
	Group         uint32 `json:"group,omitempty"` // where its account is stored
	Epoch         uint32 `json:"epoch,omitempty"`
	AutoProvision bool   `json:"auto_provision,omitempty"`
	Host          string `json:"white_label_host,omitempty"`
	CreatedAt     string `json:"created_at,omitempty"`
	WithKey       bool   `json:"with_key,omitempty"` // in requests only
	APIKey        string `json:"api_key,omitempty"`
}

func vendorTable(vendors ...vendorInfo) *cmdutil.Table {
	t := &cmdutil.Table{Header: []string{"VENDOR", "NAME", "LICENSE PREFIX", "REGION", "STATUS", "CREATED"}}
	for _, v := range vendors {
		t.Add(v.ID, v.Name, v.LicensePrefix, v.Region, v.Status, v.CreatedAt)
	}
	return t
}

func newVendorCreateCommand() *cobra.Command {
	op := &operator{}
	var vendor vendorInfo
	cmd := &cobra.Command{
		Use:   "create",
		Short: "Create a vendor",
		Long: `Creates a vendor: a company that licenses its software to tenants. The vendor's ID
and license prefix are reserved for it. The IDs of its licenses have the form
lic-<prefix>-<tenant>-<year>-<nnn>. For 'tenant create --license', you don't need to
create a vendor: it uses the operator's own.

--with-key also creates an API key and prints it. The key is not shown again. The
vendor's CRM uses it to access the API and to create further keys. Vendors that sign
up themselves don't need one, because their users can create keys.

If the vendor already exists with the same attributes, the command prints it, and
--with-key creates another key. If the attributes differ, the command fails.
` + operatorEnvironment,
		Example: `  cloudlicenses vendor create --id vector-de --name "Vector Informatik GmbH" --license-prefix vector --with-key`,
		Args:    cmdutil.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if vendor.ID == "" {
				return cmdutil.Usagef("--id is missing: set the vendor's ID")
			}
			if err := op.connect(); err != nil {
				return err
			}
			vendor.Name = cmp.Or(vendor.Name, vendor.ID)
			return op.vendor(cmd, http.MethodPost, "/v1/vendors", vendor)
		},
	}
	op.addTo(cmd)
	cmd.Flags().StringVar(&vendor.ID, "id", "", "vendor ID (required)")
	cmd.Flags().StringVar(&vendor.Name, "name", "", "vendor name (default: the ID)")
	cmd.Flags().StringVar(&vendor.Region, "region", "", "region that stores the vendor's account (default: the node's region)")
	cmd.Flags().StringVar(&vendor.LicensePrefix, "license-prefix", "", "prefix of the vendor's license IDs: a–z and 0–9 (default: the vendor ID up to its first hyphen)")
	cmd.Flags().BoolVar(&vendor.WithKey, "with-key", false, "create an API key for the vendor and print it")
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
			vendors, err := listAll[vendorInfo](cmd.Context(), op, "/v1/vendors")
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
			return op.vendor(cmd, http.MethodGet, vendorPath(args[0])+"?consistency=linearizable", nil)
		},
	}
	op.addTo(cmd)
	return cmd
}

func newVendorSetCommand() *cobra.Command {
	op := &operator{}
	var change struct {
		Name    string `json:"name,omitempty"`
		Status  string `json:"status,omitempty"`
		Trusted *bool  `json:"trusted,omitempty"`
	}
	trusted := false
	cmd := &cobra.Command{
		Use:   "set ID",
		Short: "Change a vendor's name or status, or vouch for it",
		Long: `Changes a vendor's name or status. While a vendor is suspended, its API keys and
sessions do not work. Its licenses continue, but for those that wait for tenants to
accept the vendor: they are revoked.

Tenants have to accept a vendor that signed up by itself before its licenses count,
unless an operator vouches for it by --trusted.
` + operatorEnvironment,
		Example: `  cloudlicenses vendor set vector-de --status suspended`,
		Args:    cmdutil.ExactArgs(1, "the vendor's ID"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("trusted") {
				change.Trusted = &trusted
			}
			if change.Name == "" && change.Status == "" && change.Trusted == nil {
				return cmdutil.Usagef("nothing to change: set --name, --status or --trusted")
			}
			if err := op.connect(); err != nil {
				return err
			}
			return op.vendor(cmd, http.MethodPatch, vendorPath(args[0]), change)
		},
	}
	op.addTo(cmd)
	cmd.Flags().StringVar(&change.Name, "name", "", "new name")
	cmd.Flags().StringVar(&change.Status, "status", "", "status: active or suspended")
	cmd.Flags().BoolVar(&trusted, "trusted", false, "tenants need not accept the vendor")
	return cmd
}

func vendorPath(id string) string { return "/v1/vendors/" + url.PathEscape(id) }

// vendor sends a request whose reply is a vendor, and prints it.
func (o *operator) vendor(cmd *cobra.Command, method, path string, body any) error {
	var v vendorInfo
	if err := o.call(cmd.Context(), method, path, body, &v); err != nil {
		return err
	}
	if o.output == cmdutil.OutputJSON {
		return cmdutil.PrintJSON(cmd.OutOrStdout(), v)
	}
	if err := vendorTable(v).Print(cmd.OutOrStdout()); err != nil || v.APIKey == "" {
		return err
	}
	_, err := fmt.Fprintln(cmd.OutOrStdout(), "API key:", v.APIKey)
	return err
}
