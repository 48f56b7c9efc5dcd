package manage

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

// NewTenantCommand returns the command `tenant`.
func NewTenantCommand() *cobra.Command {
	return cmdutil.NewGroup("tenant", "Create, change and delete tenants",
		"Commands for tenants (customers). They connect to a node's admin address.\n"+operatorEnvironment,
		newTenantCreateCommand(), newTenantListCommand(), newTenantShowCommand(), newTenantSetCommand(), newTenantLimitsCommand(), newTenantDeleteCommand(),
		newInviteOwnerCommand("tenant", "mercedes ann@mercedes.com"), newResetFactorCommand("tenant", "mercedes ann@mercedes.com"), newRotateDataKeyCommand("tenant", "mercedes"))
}

// tenantFlags are the flags of `tenant create`.
type tenantFlags struct {
	id, company, region, plan, owner string
	product                          string
	commit, maxOverage, count        int64
}

// createdTenant is the command's output as JSON.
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
	var f tenantFlags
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
and invite other users. Without an owner, nobody can log in: 'tenant invite-owner' adds one.
` + operatorEnvironment,
		Example: `  cloudlicenses tenant create --id acme --license cad --commit 5 --max-overage 15
  cloudlicenses tenant create --id acme --owner-email ann@acme.com
  cloudlicenses tenant create --id load --license p --commit 10 --max-overage 0 --count 1000 --output json`,
		Args: cmdutil.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := f.check(cmd); err != nil {
				return err
			}
			if err := op.connect(); err != nil {
				return err
			}
			made, err := op.CreateTenant(cmd.Context(), f.request())
			if err != nil {
				return err
			}
			warnOfWaitingMail(cmd, made.InvitedOwner)
			created := createdTenant{made.TenantID, made.LicenseID, made.APIKey}
			if op.output == cmdutil.OutputJSON {
				return cmdutil.PrintJSON(cmd.OutOrStdout(), created)
			}
			return created.print(cmd.OutOrStdout(), made.TenantURL, f.count)
		},
	}
	op.addTo(cmd)
	fs := cmd.Flags()
	fs.StringVar(&f.id, "id", "", "tenant ID, which is also its subdomain (required)")
	fs.StringVar(&f.company, "company", "", "company name (default: the tenant ID)")
	fs.StringVar(&f.region, "region", "", "region that stores the tenant's data (default: the region of the node at --admin)")
	fs.StringVar(&f.owner, "owner-email", "", "email address of the tenant's owner, who gets an invitation (default: none)")
	fs.StringVar(&f.plan, "plan", string(core.DefaultPlan), "plan: "+strings.Join(core.PlanNames(), ", "))
	fs.StringVar(&f.product, "license", "", "product to create a license for")
	fs.Int64Var(&f.commit, "commit", 0, "number of committed seats (with --license)")
	fs.Int64Var(&f.maxOverage, "max-overage", 0, "number of additional overage seats (with --license)")
	fs.Int64Var(&f.count, "count", 0, "create this many licenses, for products PRODUCT-0000, … (with --license)")
	return cmd
}

func (f *tenantFlags) request() mgmt.NewTenant {
	r := mgmt.NewTenant{ID: f.id, Plan: f.plan, Company: mgmt.Optional(f.company), Region: mgmt.Optional(f.region), OwnerEmail: mgmt.Optional(f.owner)}
	if f.product != "" {
		r.Licenses = mgmt.NewTenantLicenses{Product: f.product, Commit: &f.commit, MaxOverage: &f.maxOverage, Count: mgmt.Optional(f.count)}
	}
	return r
}

// check checks the flags against each other.
func (f *tenantFlags) check(cmd *cobra.Command) error {
	switch {
	case f.id == "":
		return cmdutil.Usagef("--id is missing: set the tenant's ID")
	case !slices.Contains(core.PlanNames(), f.plan):
		return cmdutil.Usagef("--plan %q: want one of %s", f.plan, strings.Join(core.PlanNames(), ", "))
	case f.commit < 0:
		return cmdutil.Usagef("--commit %d: want 0 or more", f.commit)
	case f.maxOverage < 0:
		return cmdutil.Usagef("--max-overage %d: want 0 or more", f.maxOverage)
	}
	if err := core.TenantID(f.id).Validate(); err != nil {
		return cmdutil.Usagef("--id %q: %w", f.id, err)
	}
	if f.product != "" {
		if cmd.Flags().Changed("count") && f.count < 1 {
			return cmdutil.Usagef("--count %d: want 1 or more", f.count)
		}
		if f.commit == 0 && f.maxOverage == 0 {
			return cmdutil.Usagef("--license %s would have no seats: set --commit or --max-overage", f.product)
		}
		return nil
	}
	for _, name := range []string{"commit", "max-overage", "count"} {
		if cmd.Flags().Changed(name) {
			return cmdutil.Usagef("--%s needs --license PRODUCT", name)
		}
	}
	return nil
}

func tenantTable(tenants ...mgmt.Tenant) *cmdutil.Table {
	t := &cmdutil.Table{Header: []string{"TENANT", "CUSTOMER", "COMPANY", "REGION", "PLAN", "STATUS", "GROUP", "CREATED"}}
	for _, i := range tenants {
		t.Add(i.ID, i.CustomerID, i.Company, i.Region, i.Plan, i.Status, fmt.Sprint(i.Group), mgmt.Value(i.CreatedAt))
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
			tenants, err := mgmt.All(op.ListTenants(cmd.Context()))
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
			t, err := op.ShowTenant(cmd.Context(), args[0])
			if err != nil {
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
