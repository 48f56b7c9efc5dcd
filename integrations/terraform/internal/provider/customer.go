package provider

import (
	"context"
	"fmt"

	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/cloudlicenses/cloudlicenses/integrations/terraform/internal/client"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

type customerModel struct {
	ID            types.String `tfsdk:"id"`
	CRMAccount    types.String `tfsdk:"crm_account_id"`
	AutoProvision types.Bool   `tfsdk:"auto_provision"`
	TenantID      types.String `tfsdk:"tenant_id"`
	TenantURL     types.String `tfsdk:"tenant_url"`
	Company       types.String `tfsdk:"company_name"`
}

func newCustomer() resource.Resource {
	return &managed[customerModel]{
		name: "customer", access: anyVendor,
		about: "A vendor's settings for a customer. A CRM account becomes a customer by its first license, once the tenant exists and has accepted the vendor. " +
			"Destroying the resource resets the settings; the customer and its licenses stay.",
		create: putCustomer, read: readCustomer, update: putCustomer,
		remove: func(ctx context.Context, api *client.Client, m *customerModel) error {
			return failure(api.UpdateCustomer(ctx, m.ID.ValueString(), mgmt.CustomerChange{AutoProvision: nil}))
		},
		attributes: map[string]schema.Attribute{
			"id":             stable("The CRM account, as the server spells it."),
			"crm_account_id": replacingUnlessSpelled(required("The customer's account in the vendor's CRM.", isCRMAccount), normalCRMID),
			"auto_provision": schema.BoolAttribute{
				Optional: true, MarkdownDescription: "Whether new licenses come into force as soon as they are generated. Default: as in the vendor's settings.",
			},
			"tenant_id":    stable("The customer's tenant."),
			"tenant_url":   stable("That tenant's URL."),
			"company_name": stable("The name that the tenant has given itself."),
		},
	}
}

func (m *customerModel) take(c *mgmt.Customer) {
	m.ID, m.CRMAccount, m.AutoProvision = types.StringValue(c.CRMAccountID), spelled(m.CRMAccount, c.CRMAccountID, normalCRMID), types.BoolPointerValue(c.AutoProvision)
	m.TenantID, m.TenantURL, m.Company = types.StringValue(c.TenantID), types.StringValue(c.TenantURL), types.StringValue(c.CompanyName)
}

func putCustomer(ctx context.Context, api *client.Client, c change[customerModel]) error {
	customer, err := api.UpdateCustomer(ctx, c.plan.CRMAccount.ValueString(), mgmt.CustomerChange{AutoProvision: c.plan.AutoProvision.ValueBoolPointer()})
	if client.Gone(err) {
		return fmt.Errorf("%s is no customer yet: it needs a license, and a tenant that has accepted the vendor: %w", c.plan.CRMAccount, err)
	}
	if err == nil {
		c.plan.take(&customer)
	}
	return err
}

func readCustomer(ctx context.Context, api *client.Client, m *customerModel) error {
	customer, err := client.Find(api.ListCustomers(ctx), func(c mgmt.Customer) bool { return sameCRMID(c.CRMAccountID, m.ID.ValueString()) })
	m.take(&customer)
	return err
}
