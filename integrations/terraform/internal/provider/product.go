package provider

import (
	"context"

	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/cloudlicenses/cloudlicenses/integrations/terraform/internal/client"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

type productModel struct {
	ID            types.String `tfsdk:"id"`
	ProductID     types.String `tfsdk:"product_id"`
	Name          types.String `tfsdk:"name"`
	Version       types.String `tfsdk:"version"`
	MinLibVersion types.String `tfsdk:"min_lib_version"`
	Archived      types.Bool   `tfsdk:"archived"`
}

func newProduct() resource.Resource {
	return &managed[productModel]{
		name: "product", access: anyVendor,
		about: "A product in a vendor's catalog. Products can't be deleted: destroying one archives it and leaves its licenses in force, " +
			"and creating one takes over an archived product of that ID.",
		create: createProduct, read: readProduct,
		update: func(ctx context.Context, api *client.Client, c change[productModel]) error {
			return failure(api.ChangeProduct(ctx, c.plan.ID.ValueString(), c.plan.body()))
		},
		remove: func(ctx context.Context, api *client.Client, m *productModel) error {
			return failure(api.ChangeProduct(ctx, m.ID.ValueString(), mgmt.ProductChange{Archived: new(true)}))
		},
		attributes: map[string]schema.Attribute{
			"id":              stable("The same as `product_id`."),
			"product_id":      replacing(required("The ID by which applications check the product out.", isID)),
			"name":            required("The product's name."),
			"version":         optional("The range of versions that the portal proposes for a new license, such as `>=8.0.0`."),
			"min_lib_version": optional("The lowest version of a client library that may check the product out, under any of its licenses."),
			"archived":        flag("Whether the portal's form for new licenses hides the product.", false),
		},
	}
}

func (m *productModel) body() mgmt.ProductChange {
	return mgmt.ProductChange{
		Name: new(m.Name.ValueString()), Version: new(m.Version.ValueString()), MinLibVersion: new(m.MinLibVersion.ValueString()), Archived: new(m.Archived.ValueBool()),
	}
}

func createProduct(ctx context.Context, api *client.Client, c change[productModel]) error {
	m, id, body := c.plan, c.plan.ProductID.ValueString(), c.plan.body()
	old, err := api.Product(ctx, id)
	switch {
	case client.Gone(err):
		_, err = api.CreateProduct(ctx, mgmt.NewProduct{ProductID: id, Name: *body.Name, Version: body.Version, MinLibVersion: body.MinLibVersion, Archived: body.Archived})
	case err == nil && old.Archived:
		_, err = api.ChangeProduct(ctx, id, body)
	case err == nil:
		err = errExists("this product exists", id)
	}
	if err == nil {
		m.ID = m.ProductID
	}
	return err
}

func readProduct(ctx context.Context, api *client.Client, m *productModel) error {
	p, err := api.Product(ctx, m.ID.ValueString())
	m.ProductID, m.Name, m.Archived = m.ID, types.StringValue(p.Name), types.BoolValue(p.Archived)
	m.Version, m.MinLibVersion = textOrNull(p.Version), textOrNull(p.MinLibVersion)
	return err
}
