package provider

import (
	"context"

	"github.com/hashicorp/terraform-plugin-framework-validators/int64validator"
	"github.com/hashicorp/terraform-plugin-framework-validators/mapvalidator"
	"github.com/hashicorp/terraform-plugin-framework-validators/numbervalidator"
	"github.com/hashicorp/terraform-plugin-framework-validators/setvalidator"
	"github.com/hashicorp/terraform-plugin-framework-validators/stringvalidator"
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/mapdefault"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/cloudlicenses/cloudlicenses/integrations/terraform/internal/client"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

// A tenant's rules on overage and on vendors, which are parts of its settings.

// singletonID is the ID of the resources that a tenant has one of.
const singletonID = "default"

func patchSettings(ctx context.Context, api *client.Client, change mgmt.TenantSettingsChange, id *types.String) error {
	_, err := api.ChangeSettings(ctx, change)
	if err == nil {
		*id = types.StringValue(singletonID)
	}
	return err
}

type overageModel struct {
	ID          types.String `tfsdk:"id"`
	Deny        types.Bool   `tfsdk:"deny"`
	DenyWaiting types.Bool   `tfsdk:"deny_waiting"`
	DenyKept    types.Bool   `tfsdk:"deny_while_kept"`
	Caps        types.Set    `tfsdk:"caps"`
}

var capTypes = map[string]attr.Type{
	"license_id": types.StringType, "key_id": types.StringType, "max_uses": types.Int64Type, "max_cost": types.NumberType, "currency": types.StringType,
}

func newOverageRules() resource.Resource {
	return &managed[overageModel]{
		name: "overage_rules", access: tenantUser,
		about:  "All of a tenant's limits on paid overage. A tenant has one such resource; destroying it lifts the limits.",
		create: createOverage, read: readOverage,
		update: func(ctx context.Context, api *client.Client, c change[overageModel]) error {
			return putOverage(ctx, api, c.plan)
		},
		remove: func(ctx context.Context, api *client.Client, _ *overageModel) error {
			return putOverage(ctx, api, &overageModel{})
		},
		attributes: map[string]schema.Attribute{
			"id":              stable("Always `default`."),
			"deny":            flag("Whether every checkout that needs an overage seat is refused.", false),
			"deny_waiting":    flag("Whether checkouts that wait get no overage seats.", false),
			"deny_while_kept": flag("Whether overage is refused while committed seats are reserved, linger or are offered to a ticket.", false),
			"caps": schema.SetNestedAttribute{
				Optional: true, Validators: []validator.Set{setvalidator.NoNullValues()},
				MarkdownDescription: "Caps for each calendar month (UTC). Each names a license or a key, and has `max_uses`, `max_cost` or both.",
				NestedObject: schema.NestedAttributeObject{Attributes: map[string]schema.Attribute{
					"license_id": optional("The license whose overage is capped.", stringvalidator.ExactlyOneOf(sibling("key_id"))),
					"key_id":     optional("The API key whose overage is capped."),
					"max_uses": schema.Int64Attribute{
						Optional: true, MarkdownDescription: "The most overage uses in a month.",
						Validators: []validator.Int64{int64validator.AtLeast(0), int64validator.AtLeastOneOf(sibling("max_cost"))},
					},
					"max_cost": schema.NumberAttribute{
						Optional: true, MarkdownDescription: "The most that overage may cost in a month.",
						Validators: []validator.Number{numbervalidator.AlsoRequires(sibling("currency"))},
					},
					"currency": optional("The currency of `max_cost`, and required with it.", isCurrency, stringvalidator.AlsoRequires(sibling("max_cost"))),
				}},
			},
		},
	}
}

func createOverage(ctx context.Context, api *client.Client, c change[overageModel]) error {
	s, err := api.Settings(ctx)
	if err != nil {
		return err
	}
	if s.Overage.Deny || s.Overage.DenyWaiting || s.Overage.DenyWhileKept || len(s.Overage.Caps) > 0 {
		return errExists("the tenant has a set of overage rules", singletonID)
	}
	return putOverage(ctx, api, c.plan)
}

func putOverage(ctx context.Context, api *client.Client, m *overageModel) error {
	caps := []mgmt.NewOverageCap{}
	for _, element := range m.Caps.Elements() {
		limit := element.(types.Object).Attributes()
		text := func(name string) *string { return limit[name].(types.String).ValueStringPointer() }
		caps = append(caps, mgmt.NewOverageCap{
			LicenseID: text("license_id"), KeyID: text("key_id"), Currency: text("currency"),
			MaxUses: limit["max_uses"].(types.Int64).ValueInt64Pointer(), MaxCost: amountOf(limit["max_cost"].(types.Number)),
		})
	}
	overage := mgmt.TenantSettingsChangeOverage{
		Deny: new(m.Deny.ValueBool()), DenyWaiting: new(m.DenyWaiting.ValueBool()), DenyWhileKept: new(m.DenyKept.ValueBool()), Caps: caps,
	}
	return patchSettings(ctx, api, mgmt.TenantSettingsChange{Overage: overage}, &m.ID)
}

func readOverage(ctx context.Context, api *client.Client, m *overageModel) error {
	s, err := api.Settings(ctx)
	var caps []attr.Value
	for _, limit := range s.Overage.Caps {
		caps = append(caps, types.ObjectValueMust(capTypes, map[string]attr.Value{
			"license_id": textOrNull(limit.LicenseID), "key_id": textOrNull(limit.KeyID),
			"max_uses": types.Int64PointerValue(limit.MaxUses), "max_cost": numberOf(mgmt.Value(limit.MaxCost)), "currency": textOrNull(limit.Currency),
		}))
	}
	m.ID, m.Deny = types.StringValue(singletonID), types.BoolValue(s.Overage.Deny)
	m.DenyWaiting, m.DenyKept = types.BoolValue(s.Overage.DenyWaiting), types.BoolValue(s.Overage.DenyWhileKept)
	if caps != nil || !m.Caps.IsNull() {
		m.Caps = types.SetValueMust(types.ObjectType{AttrTypes: capTypes}, caps)
	}
	return err
}

type vendorRulesModel struct {
	ID            types.String `tfsdk:"id"`
	AcceptDomains types.Set    `tfsdk:"accept_domains"`
	Defaults      types.Map    `tfsdk:"default_vendors"`
}

func newVendorRules() resource.Resource {
	return &managed[vendorRulesModel]{
		name: "vendor_rules", access: tenantUser,
		about: "Which vendors a tenant accepts in advance, and whose license a checkout gets. A tenant has one such resource; " +
			"vendors that it has accepted stay accepted when it is changed or destroyed.",
		create: createVendorRules, read: readVendorRules,
		update: func(ctx context.Context, api *client.Client, c change[vendorRulesModel]) error {
			return putVendorRules(ctx, api, c.plan)
		},
		remove: func(ctx context.Context, api *client.Client, _ *vendorRulesModel) error {
			return putVendorRules(ctx, api, &vendorRulesModel{})
		},
		attributes: map[string]schema.Attribute{
			"id":             stable("Always `default`."),
			"accept_domains": texts("Vendors that have proved to own one of these domains, or one below it, are accepted, now and later."),
			"default_vendors": schema.MapAttribute{
				Optional: true, Computed: true, ElementType: types.StringType, Default: mapdefault.StaticValue(mapOf(nil)),
				Validators:          []validator.Map{mapvalidator.NoNullValues(), mapvalidator.KeysAre(isID), mapvalidator.ValueStringsAre(isID)},
				MarkdownDescription: "Vendor IDs by product ID: whose license a checkout gets that names no vendor, where several have the product.",
			},
		},
	}
}

func createVendorRules(ctx context.Context, api *client.Client, c change[vendorRulesModel]) error {
	s, err := api.Settings(ctx)
	if err != nil {
		return err
	}
	if len(s.Vendors.AcceptDomains)+len(s.Vendors.Defaults) > 0 {
		return errExists("the tenant has a set of vendor rules", singletonID)
	}
	return putVendorRules(ctx, api, c.plan)
}

func putVendorRules(ctx context.Context, api *client.Client, m *vendorRulesModel) error {
	vendors := mgmt.TenantSettingsChangeVendors{AcceptDomains: textsOf(m.AcceptDomains), Defaults: textMapOf(m.Defaults)}
	return patchSettings(ctx, api, mgmt.TenantSettingsChange{Vendors: vendors}, &m.ID)
}

func readVendorRules(ctx context.Context, api *client.Client, m *vendorRulesModel) error {
	s, err := api.Settings(ctx)
	m.ID, m.Defaults = types.StringValue(singletonID), mapOf(s.Vendors.Defaults)
	m.AcceptDomains = spelledSet(m.AcceptDomains, s.Vendors.AcceptDomains, normalDomain)
	return err
}
