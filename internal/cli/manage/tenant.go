package manage

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// NewTenantCommand returns the command `tenant`.
func NewTenantCommand() *cobra.Command {
	return cmdutil.NewGroup("tenant", "Create, change and delete tenants",
		"Commands for tenants (customers). They connect to a node's admin address.\n"+operatorEnvironment,
		newTenantCreateCommand(), newTenantListCommand(), newTenantShowCommand(), newTenantSetCommand(), newTenantDeleteCommand(),
		newResetFactorCommand("tenant", "mercedes ann@mercedes.com"), newRotateDataKeyCommand("tenant", "mercedes"))
}

// createTenant is the body of POST /v1/tenants.
type createTenant struct {
	ID       string         `json:"id"`
	Company  string         `json:"company,omitempty"`
	Region   string         `json:"region,omitempty"`
	Plan     string         `json:"plan,omitempty"`
	Owner    string         `json:"owner_email,omitempty"`
	Licenses *createLicense `json:"licenses,omitempty"`
}

// createLicense describes the licenses for a new tenant.
type createLicense struct {
	Product    string `json:"product"`
	Commit     int64  `json:"commit"`
	MaxOverage int64  `json:"max_overage"`
	Count      int64  `json:"count,omitempty"`
}

// createdTenant is the reply, and the command's output as JSON.
type createdTenant struct {
	TenantID  string `json:"tenant_id"`
	LicenseID string `json:"license_id,omitempty"`
	APIKey    string `json:"api_key"`
}

// print prints the tenant and its URL as a table.
func (c *createdTenant) print(w io.Writer, url string, licenses int64) error {
	t := cmdutil.Table{Header: []string{"TENANT", "URL", "LICENSE", "API KEY (not shown again)"}}
	t.Add(c.TenantID, url, c.LicenseID, c.APIKey)
	if err := t.Print(w); err != nil || licenses == 0 {
		return err
	}
	_, err := fmt.Fprintf(w, "Created %d licenses; the first is %s.\n", licenses, c.LicenseID)
	return err
}

func newTenantCreateCommand() *cobra.Command {
	op := &operator{}
	var req createTenant
	var lic createLicense
	cmd := &cobra.Command{
		Use:   "create",
		Short: "Create a verified tenant with an API key and, optionally, licenses",
		Long: `Creates a tenant that is active immediately, and prints its URL and its first API
key. The key has the scopes license:checkout and license:return, and is not shown
again. If the tenant already exists, the command fails.

Applications connect to the tenant's URL, so its host name must resolve to the nodes.

--license adds a license issued by the operator's own vendor, with --commit seats
at no extra charge and up to --max-overage more. With --count K, the tenant gets K
licenses, for products PRODUCT-0000, PRODUCT-0001, and so on. To change or revoke them
later, use the vendors' API with a key from
'vendor create --id operator --name Operator --with-key'.

--owner-email sends an invitation to the tenant's owner, who can then create API keys
and invite other users. Without an owner, nobody can log in.
` + operatorEnvironment,
		Example: `  cloudlicenses tenant create --id acme --license cad --commit 5 --max-overage 15
  cloudlicenses tenant create --id acme --owner-email ann@acme.com
  cloudlicenses tenant create --id load --license p --commit 10 --max-overage 0 --count 1000 --output json`,
		Args: cmdutil.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := completeTenant(cmd, &req, &lic); err != nil {
				return err
			}
			if err := op.connect(); err != nil {
				return err
			}
			var created struct {
				createdTenant
				URL string `json:"tenant_url"`
			}
			if err := op.call(cmd.Context(), http.MethodPost, "/v1/tenants", req, &created); err != nil {
				return err
			}
			if op.output == cmdutil.OutputJSON {
				return cmdutil.PrintJSON(cmd.OutOrStdout(), created.createdTenant)
			}
			return created.print(cmd.OutOrStdout(), created.URL, lic.Count)
		},
	}
	op.addTo(cmd)
	fs := cmd.Flags()
	fs.StringVar(&req.ID, "id", "", "tenant ID, which is also its subdomain (required)")
	fs.StringVar(&req.Company, "company", "", "company name (default: the tenant ID)")
	fs.StringVar(&req.Region, "region", "", "region that stores the tenant's data (default: the region of the node at --admin)")
	fs.StringVar(&req.Owner, "owner-email", "", "email address of the tenant's owner, who gets an invitation (default: none)")
	fs.StringVar(&req.Plan, "plan", string(core.DefaultPlan), "plan: "+strings.Join(core.PlanNames(), ", "))
	fs.StringVar(&lic.Product, "license", "", "product to create a license for")
	fs.Int64Var(&lic.Commit, "commit", 0, "number of committed seats (with --license)")
	fs.Int64Var(&lic.MaxOverage, "max-overage", 0, "number of additional overage seats (with --license)")
	fs.Int64Var(&lic.Count, "count", 0, "create this many licenses, for products PRODUCT-0000, … (with --license)")
	return cmd
}

// completeTenant checks the flags of `tenant create` against each other.
func completeTenant(cmd *cobra.Command, req *createTenant, lic *createLicense) error {
	switch {
	case req.ID == "":
		return cmdutil.Usagef("--id is missing: set the tenant's ID")
	case !slices.Contains(core.PlanNames(), req.Plan):
		return cmdutil.Usagef("--plan %q: want one of %s", req.Plan, strings.Join(core.PlanNames(), ", "))
	case lic.Commit < 0:
		return cmdutil.Usagef("--commit %d: want 0 or more", lic.Commit)
	case lic.MaxOverage < 0:
		return cmdutil.Usagef("--max-overage %d: want 0 or more", lic.MaxOverage)
	}
	if err := core.TenantID(req.ID).Validate(); err != nil {
		return cmdutil.Usagef("--id %q: %w", req.ID, err)
	}
	if lic.Product != "" {
		if cmd.Flags().Changed("count") && lic.Count < 1 {
			return cmdutil.Usagef("--count %d: want 1 or more", lic.Count)
		}
		if lic.Commit == 0 && lic.MaxOverage == 0 {
			return cmdutil.Usagef("--license %s would have no seats: set --commit or --max-overage", lic.Product)
		}
		req.Licenses = lic
		return nil
	}
	for _, name := range []string{"commit", "max-overage", "count"} {
		if cmd.Flags().Changed(name) {
			return cmdutil.Usagef("--%s needs --license PRODUCT", name)
		}
	}
	return nil
}

// tenantInfo is a tenant in replies of the admin address.
type tenantInfo struct {
	ID         string `json:"id"`
	CustomerID string `json:"customer_id"`
	Company    string `json:"company"`
	Region     string `json:"region"`
	Plan       string `json:"plan"`
	Status     string `json:"status"`
	Group      uint32 `json:"group"`
	URL        string `json:"url"`
	CreatedAt  string `json:"created_at"`
}

func tenantTable(tenants ...tenantInfo) *cmdutil.Table {
	t := &cmdutil.Table{Header: []string{"TENANT", "CUSTOMER", "COMPANY", "REGION", "PLAN", "STATUS", "GROUP", "CREATED"}}
	for _, i := range tenants {
		t.Add(i.ID, i.CustomerID, i.Company, i.Region, i.Plan, i.Status, fmt.Sprint(i.Group), i.CreatedAt)
	}
	return t
}

func newTenantListCommand() *cobra.Command {
	op := &operator{}
	cmd := &cobra.Command{
		Use:     "list",
		Short:   "List all tenants",
		Long:    "Lists all tenants, each with the group that stores its data.\n" + operatorEnvironment,
		Example: `  cloudlicenses tenant list --output json`,
		Args:    cmdutil.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := op.connect(); err != nil {
				return err
			}
			tenants, err := listAll[tenantInfo](cmd.Context(), op, "/v1/tenants")
			if err != nil {
				return err
			}
			if op.output == cmdutil.OutputJSON {
				return cmdutil.PrintJSON(cmd.OutOrStdout(), tenants)
			}
			return tenantTable(tenants...).Print(cmd.OutOrStdout())
		},
	}
	op.addTo(cmd)
	return cmd
}

func newTenantShowCommand() *cobra.Command {
	op := &operator{}
	cmd := &cobra.Command{
		Use:     "show ID",
		Short:   "Show a tenant",
		Long:    "Shows a tenant and the group that stores its data.\n" + operatorEnvironment,
		Example: `  cloudlicenses tenant show mercedes`,
		Args:    cmdutil.ExactArgs(1, "the tenant's ID"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := op.connect(); err != nil {
				return err
			}
			var t tenantInfo
			if err := op.call(cmd.Context(), http.MethodGet, "/v1/tenants/"+url.PathEscape(args[0])+"?consistency=linearizable", nil, &t); err != nil {
				return err
			}
			if op.output == cmdutil.OutputJSON {
				return cmdutil.PrintJSON(cmd.OutOrStdout(), t)
			}
			return tenantTable(t).Print(cmd.OutOrStdout())
		},
	}
	op.addTo(cmd)
	return cmd
}
