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

type vendorModel struct {
	ID          types.String `tfsdk:"id"`
	VendorID    types.String `tfsdk:"vendor_id"`
	EndLicenses types.Bool   `tfsdk:"end_licenses_on_destroy"`
	Name        types.String `tfsdk:"name"`
	Domain      types.String `tfsdk:"domain"`
}

func newAcceptedVendor() resource.Resource {
	return &managed[vendorModel]{
		name: "accepted_vendor", access: tenantUser,
		about: "A tenant's acceptance of a vendor that has offered it a license: the licenses that wait come into force, with their fees. " +
			"Destroying it blocks the vendor. To accept a vendor before its first offer, use `cloudlicenses_vendor_rules`.",
		create: acceptVendor, read: readVendor,
		// Only end_licenses_on_destroy can change, which the server doesn't keep.
		update: func(context.Context, *client.Client, change[vendorModel]) error { return nil },
		remove: func(ctx context.Context, api *client.Client, m *vendorModel) error {
			return failure(api.BlockVendor(ctx, m.ID.ValueString(), mgmt.VendorBlock{EndLicenses: new(m.EndLicenses.ValueBool())}))
		},
		attributes: map[string]schema.Attribute{
			"id":                      stable("The same as `vendor_id`."),
			"vendor_id":               replacing(required("The vendor's ID.", isID)),
			"end_licenses_on_destroy": flag("Whether destroying the resource also revokes the vendor's licenses, for good.", false),
			"name":                    stable("The vendor's name."),
			"domain":                  stable("The domain that the vendor has proved to own. Null if an operator has created the vendor."),
		},
	}
}

func (m *vendorModel) take(v *mgmt.LinkedVendor) {
	m.ID, m.VendorID, m.Name, m.Domain = types.StringValue(v.VendorID), types.StringValue(v.VendorID), types.StringValue(v.Name), textOrNull(mgmt.Value(v.Domain))
	m.EndLicenses = types.BoolValue(m.EndLicenses.ValueBool()) // null after an import
}

func acceptVendor(ctx context.Context, api *client.Client, c change[vendorModel]) error {
	vendor, err := api.AcceptVendor(ctx, c.plan.VendorID.ValueString())
	if client.Gone(err) {
		return fmt.Errorf("%s has offered the tenant no license yet; cloudlicenses_vendor_rules accepts vendors in advance: %w", c.plan.VendorID, err)
	}
	if err == nil {
		c.plan.take(&vendor)
	}
	return err
}

func readVendor(ctx context.Context, api *client.Client, m *vendorModel) error {
	vendor, err := client.Find(api.ListLinkedVendors(ctx), func(v mgmt.LinkedVendor) bool { return v.VendorID == m.ID.ValueString() && v.Status == "accepted" })
	m.take(&vendor)
	return err
}
