package provider

import (
	"context"
	"errors"
	"maps"
	"net/url"

	"github.com/hashicorp/terraform-plugin-framework-validators/stringvalidator"
	"github.com/hashicorp/terraform-plugin-framework/datasource"

	"github.com/cloudlicenses/cloudlicenses/integrations/terraform/internal/client"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

func licenseFields() fields {
	return fields{
		"license_id":         textField("The license's ID."),
		"status":             textField("`generated`, `waiting_for_tenant`, `provisioned`, `suspended`, `revoked` or `expired`."),
		"vendor_id":          textField("The vendor. Only for tenants."),
		"tenant_id":          textField("The customer's tenant. Only for vendors."),
		"crm_account_id":     textField("The customer's account in the CRM. Only for vendors."),
		"crm_opportunity_id": textField("The opportunity in the CRM."),
		"product_id":         textField("The product's ID."),
		"product_name":       textField("The product's name."),
		"version":            textField("The range of application versions that the license covers. Null means any."),
		"total_licenses":     numberField("The most seats in use at a time."),
		"commit_qty":         numberField("The seats that the monthly fee covers."),
		"max_overage":        numberField("The seats beyond those."),
		"in_use":             numberField("The seats in use now. Null until the tenant has the license, as are the other counts."),
		"commit_in_use":      numberField("The committed seats in use now."),
		"overage_in_use":     numberField("The overage seats in use now."),
		"available":          numberField("The seats that are free now."),
		"commit_fee_monthly": numberField("The monthly fee. Null for those who may not see prices."),
		"overage_per_use":    numberField("The price of one use of an overage seat."),
		"currency":           textField("The currency of both prices."),
		"start_date":         textField("The contract's first day."),
		"end_date":           textField("The contract's last day. Null means no end."),
	}
}

// flatten gives the vendors' form of a license, which is nested, the names of the tenants'.
func flatten(license client.Object) client.Object {
	for _, part := range []string{"customer", "entitlement", "pricing", "contract", "pool"} {
		members, _ := license[part].(client.Object)
		maps.Copy(license, members)
	}
	if product, ok := license["product"].(client.Object); ok {
		license["product_id"], license["product_name"], license["version"] = product["id"], product["name"], product["version"]
	}
	return license
}

func newLicenseSource() datasource.DataSource {
	all := licenseFields()
	all["license_id"] = argument("The license's ID.", isID)
	return &source{
		name: "license", about: "A license of the tenant or the vendor, with the seats in use.", access: anybody, fields: all,
		fetch: func(ctx context.Context, api *client.Client, arguments url.Values) (client.Object, error) {
			license, err := api.Get(ctx, "/licenses/"+url.PathEscape(arguments.Get("license_id")), nil)
			return flatten(license), err
		},
	}
}

func newLicensesSource() datasource.DataSource {
	return &source{
		name: "licenses", about: "The licenses of the tenant or the vendor, with the seats in use.", access: anybody, fetch: fetchLicenses,
		fields: fields{
			"product_id": filter("Only those of this product.", isID),
			"status": filter("Only those with this status, such as `provisioned`.",
				stringvalidator.OneOf("generated", "waiting_for_tenant", "provisioned", "suspended", "revoked", "expired")),
			"vendor_id":      filter("Only those of this vendor. For tenants.", isID),
			"tenant_id":      filter("Only those of this tenant. For vendors.", isID),
			"crm_account_id": filter("Only those of this CRM account. For vendors.", isCRMAccount),
			"licenses":       listField("The licenses that match.", licenseFields()),
		},
	}
}

func fetchLicenses(ctx context.Context, api *client.Client, arguments url.Values) (client.Object, error) {
	// The server filters for vendors only.
	there, here := arguments, url.Values(nil)
	foreign := arguments.Has("vendor_id")
	if !api.IsVendor() {
		there, here = nil, arguments
		foreign = arguments.Has("tenant_id") || arguments.Has("crm_account_id")
	}
	if foreign {
		return nil, errors.New("vendor_id is a filter for tenants; tenant_id and crm_account_id are filters for vendors")
	}
	all, err := mgmt.All(api.List(ctx, "/licenses", there))
	var licenses []any
	for _, license := range all {
		wanted := true
		for name := range here {
			wanted = wanted && license[name] == here.Get(name)
		}
		if wanted {
			licenses = append(licenses, flatten(license))
		}
	}
	return client.Object{"licenses": licenses}, err
}
