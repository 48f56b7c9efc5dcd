package provider

import (
	"context"
	"fmt"
	"maps"
	"net/url"

	"github.com/hashicorp/terraform-plugin-framework-validators/stringvalidator"
	"github.com/hashicorp/terraform-plugin-framework/datasource"
	"github.com/hashicorp/terraform-plugin-framework/datasource/schema"

	"github.com/cloudlicenses/cloudlicenses/integrations/terraform/internal/client"
)

func newCostsSource() datasource.DataSource {
	sums := fields{
		"currency":     textField("The currency of the amounts."),
		"commit_fee":   numberField("The fees for committed seats."),
		"overage_cost": numberField("The overage so far."),
		"total":        numberField("Both together."),
	}
	product := fields{
		"product_id":        textField("The product's ID."),
		"product_name":      textField("The product's name."),
		"license_id":        textField("The license's ID."),
		"commit_qty":        numberField("The committed seats."),
		"overage_checkouts": numberField("The overage uses charged."),
	}
	maps.Copy(product, sums)
	return &source{
		name: "costs", about: "A tenant's costs of a month, by vendor and product.", access: tenantUser,
		fields: fields{
			"period": schema.StringAttribute{Optional: true, Computed: true, MarkdownDescription: "The month (UTC), such as `2027-01`. Default: the current one."},
			"totals": listField("The sums, one for each currency.", sums),
			"vendors": listField("The costs by vendor.", fields{
				"vendor_id":   textField("The vendor's ID."),
				"vendor_name": textField("The vendor's name."),
				"products":    listField("The costs by license.", product),
			}),
		},
		fetch: func(ctx context.Context, api *client.Client, arguments url.Values) (client.Object, error) {
			return api.Get(ctx, "/costs", arguments)
		},
	}
}

func newUsageSource() datasource.DataSource {
	totals := fields{
		"checkouts":         numberField("The granted checkouts."),
		"overage_checkouts": numberField("Those of them that took overage seats."),
		"overage_uses":      numberField("The overage seats charged."),
		"refusals":          numberField("The refused requests."),
		"turned_away":       numberField("The users who found no seat, each once a day."),
		"peak_in_use":       numberField("The most seats in use at a time."),
		"overage_peak":      numberField("The most overage seats in use at a time."),
		"seat_hours":        numberField("Seats times the hours that they were held."),
	}
	point := fields{"start": textField("When the period begins."), "unique_users": numberField("The different users who checked seats out.")}
	maps.Copy(point, totals)
	return &source{
		name: "usage", about: "The use of a license by hour, day or month, for its tenant or its vendor.", access: tenantUser | anyVendor, fetch: fetchUsage,
		fields: fields{
			"license_id": argument("The license's ID.", isID),
			"start_date": argument("The first day (UTC), such as `2027-01-01`."),
			"end_date":   argument("The last day."),
			"resolution": filter("`hour`, `day` or `month`, for at most 744 hours, 366 days or 60 months. Default: `day`.", stringvalidator.OneOf("hour", "day", "month")),
			"totals":     schema.SingleNestedAttribute{Computed: true, Attributes: totals, MarkdownDescription: "The sums and peaks of all periods."},
			"series":     listField("The periods in which the license was used.", point),
		},
	}
}

func fetchUsage(ctx context.Context, api *client.Client, arguments url.Values) (usage client.Object, err error) {
	id := arguments.Get("license_id")
	if !api.IsVendor() {
		query := maps.Clone(arguments)
		query.Del("license_id")
		return api.Get(ctx, "/licenses/"+url.PathEscape(id)+"/usage", query)
	}
	usage, err = client.Find(api.List(ctx, "/analytics/usage", arguments), func(item client.Object) bool { return item["license_id"] == id })
	if client.Gone(err) {
		return nil, fmt.Errorf("the vendor has no license %s that has come into force", id)
	}
	return usage, err
}
