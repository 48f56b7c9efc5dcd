package provider

import (
	"context"
	"encoding/json"
	"net/url"

	"github.com/hashicorp/terraform-plugin-framework/datasource"
	"github.com/hashicorp/terraform-plugin-framework/datasource/schema"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"
	"github.com/hashicorp/terraform-plugin-framework/types"
	"github.com/hashicorp/terraform-plugin-go/tftypes"

	"github.com/cloudlicenses/cloudlicenses/integrations/terraform/internal/client"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

// fields are the attributes of a data source, or of an object in it.
type fields = map[string]schema.Attribute

// source is a data source whose arguments are texts, and whose results are named as in the API.
type source struct {
	name   string
	about  string
	access access
	fields fields
	// fetch gets the arguments that are set. Members of its result that are no fields are ignored.
	fetch func(context.Context, *client.Client, url.Values) (client.Object, error)

	client *client.Client
}

func (s *source) Metadata(_ context.Context, _ datasource.MetadataRequest, resp *datasource.MetadataResponse) {
	resp.TypeName = typeName + "_" + s.name
}

func (s *source) Schema(_ context.Context, _ datasource.SchemaRequest, resp *datasource.SchemaResponse) {
	resp.Schema = schema.Schema{MarkdownDescription: s.about, Attributes: s.fields}
}

func (s *source) Configure(_ context.Context, req datasource.ConfigureRequest, resp *datasource.ConfigureResponse) {
	if c, ok := req.ProviderData.(*client.Client); ok {
		s.client = c
		if err := s.access.check(c); err != nil {
			resp.Diagnostics.AddError("Cannot use "+typeName+"_"+s.name, err.Error())
		}
	}
}

func (s *source) Read(ctx context.Context, req datasource.ReadRequest, resp *datasource.ReadResponse) {
	arguments := url.Values{}
	for name, field := range s.fields {
		if field.IsRequired() || field.IsOptional() {
			var value types.String
			if resp.Diagnostics.Append(req.Config.GetAttribute(ctx, path.Root(name), &value)...); known(value) {
				arguments.Set(name, value.ValueString())
			}
		}
	}
	if resp.Diagnostics.HasError() {
		return
	}
	result, err := s.fetch(ctx, s.client, arguments)
	if err != nil {
		resp.Diagnostics.AddError("Cannot read "+typeName+"_"+s.name, err.Error())
		return
	}
	for name := range arguments {
		result[name] = arguments.Get(name)
	}
	resp.State.Raw = valueOf(req.Config.Raw.Type(), result)
}

// valueOf converts decoded JSON to a value of this type. What is missing is null.
func valueOf(t tftypes.Type, decoded any) tftypes.Value {
	var value any
	switch t := t.(type) {
	case tftypes.Object:
		if object, ok := decoded.(client.Object); ok {
			members := map[string]tftypes.Value{}
			for name, member := range t.AttributeTypes {
				members[name] = valueOf(member, object[name])
			}
			value = members
		}
	case tftypes.List:
		items, _ := decoded.([]any)
		objects, _ := decoded.([]client.Object)
		for _, object := range objects {
			items = append(items, object)
		}
		elements := make([]tftypes.Value, len(items))
		for i, item := range items {
			elements[i] = valueOf(t.ElementType, item)
		}
		value = elements
	default:
		if value = decoded; t.Is(tftypes.Number) {
			number, _ := decoded.(json.Number)
			value = parseNumber(number)
		}
		if tftypes.ValidateValue(t, value) != nil {
			value = nil
		}
	}
	return tftypes.NewValue(t, value)
}

// listing fetches all items of a list as the field name.
func listing(name string) func(context.Context, *client.Client, url.Values) (client.Object, error) {
	return func(ctx context.Context, api *client.Client, _ url.Values) (client.Object, error) {
		items, err := mgmt.All(api.List(ctx, "/"+name, nil))
		return client.Object{name: items}, err
	}
}

func argument(about string, checks ...validator.String) schema.Attribute {
	return schema.StringAttribute{Required: true, MarkdownDescription: about, Validators: checks}
}

func filter(about string, checks ...validator.String) schema.Attribute {
	return schema.StringAttribute{Optional: true, MarkdownDescription: about, Validators: checks}
}

func textField(about string) schema.Attribute {
	return schema.StringAttribute{Computed: true, MarkdownDescription: about}
}

func numberField(about string) schema.Attribute {
	return schema.NumberAttribute{Computed: true, MarkdownDescription: about}
}

func boolField(about string) schema.Attribute {
	return schema.BoolAttribute{Computed: true, MarkdownDescription: about}
}

func listField(about string, of fields) schema.Attribute {
	return schema.ListNestedAttribute{Computed: true, MarkdownDescription: about, NestedObject: schema.NestedAttributeObject{Attributes: of}}
}
